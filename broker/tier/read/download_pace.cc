#include "broker/tier/read/download_pace.h"

#include <algorithm>

namespace catamaran::broker::tier {
namespace {

// A timer that is late by up to this doesn't lower the rate.
constexpr Duration kTurnLatenessMax = std::chrono::milliseconds(2);
constexpr int64_t kDownloadedPerWrittenByte = 2;

}  // namespace

void DownloadPace::OnStarted(MonotonicTime now, int64_t percent, int64_t bytes) {
  if (percent >= 100) return;
  const int64_t per_second = processors_ * kDownloadBytesPerProcessorSecond * percent / 100 +
                             kDownloadedPerWrittenByte * written_per_second_;
  const Duration pause = Duration(std::chrono::seconds(1)) * bytes / per_second;
  turn_ = std::min(std::max(turn_, now - kTurnLatenessMax) + pause, now + kDownloadPauseMax);
}

void DownloadPace::MeasureWrites(MonotonicTime now, int64_t written_bytes) {
  const int64_t ms = (now - measured_at_) / std::chrono::milliseconds(1);
  if (ms < 100) return;  // too short for a rate
  written_per_second_ = (written_bytes - written_bytes_) * 1000 / ms;
  measured_at_ = now;
  written_bytes_ = written_bytes;
}

}  // namespace catamaran::broker::tier
