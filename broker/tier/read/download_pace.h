// Lets downloads for consumers yield to writes. Pure.
#pragma once

#include <cstdint>

#include "base/clock.h"

namespace catamaran::broker::tier {

// About what one processor can download, check and send to a consumer while it still has time for
// other work. storage.old_reads_percent is a part of this.
inline constexpr int64_t kDownloadBytesPerProcessorSecond = 50'000'000;
// No download holds up the next one for longer, however large it is.
inline constexpr Duration kDownloadPauseMax = std::chrono::milliseconds(500);

// Spaces the starts of downloads evenly while producers write. It saves up no credit: a burst of
// downloads would take all processors for a moment, and that moment is the writers' 99th
// percentile. The rate grows with the broker's processors, and by twice the rate of its writes, so
// that a consumer can always catch up. The PieceCache owns it, and uses it on the tier's executor.
class DownloadPace {
 public:
  explicit DownloadPace(int64_t processors) : processors_(processors) {}

  // `percent` is WriteLoad::old_reads_percent. The result can be in the past.
  MonotonicTime NextTurn(int64_t percent) const { return percent < 100 ? turn_ : MonotonicTime(); }
  void OnStarted(MonotonicTime now, int64_t percent, int64_t bytes);
  // About once a second, with WriteLoad::written_bytes.
  void MeasureWrites(MonotonicTime now, int64_t written_bytes);

 private:
  const int64_t processors_;
  MonotonicTime turn_;  // Invariant: at most kDownloadPauseMax after the last start
  int64_t written_per_second_ = 0;
  // The last measurement.
  MonotonicTime measured_at_;
  int64_t written_bytes_ = 0;
};

}  // namespace catamaran::broker::tier
