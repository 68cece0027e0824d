// Keeps failing uploads from filling the bucket. Pure.
#pragma once

#include <map>
#include <string>

#include "absl/status/status.h"
#include "base/clock.h"

namespace catamaran::broker::tier {

// An upload that isn't read back leaves a whole object behind, and so would each retry. This class
// remembers such failures for Bucket::Store, which then takes two precautions:
// - After any failed upload, the broker is in doubt. Its next uploads begin with a probe of a few
//   bytes, until one probe is stored and read. That covers a missing right to read or to decrypt.
// - If only real objects aren't read back, their folder pauses for longer and longer.
//
// The TierContext owns it, and it's used on that executor. It's only in memory, so a restart or
// another leader tries again at once.
class FailedUploads {
 public:
  // So many objects of a folder in a row can fail to be read back before the first pause.
  static constexpr int kUnreadWithoutPause = 3;
  // The longest pause is so many times the first one.
  static constexpr int kPauseFactorMax = 120;
  // With more, all are forgotten. Folders of deleted partitions would stay otherwise.
  static constexpr size_t kFoldersMax = 20'000;

  bool needs_probe() const { return needs_probe_; }
  // While the folder pauses: its last error, which then also says for how long.
  absl::Status Admit(const std::string& folder, MonotonicTime now) const;

  void OnProbeRead() { needs_probe_ = false; }
  void OnFailed() { needs_probe_ = true; }
  // The store has taken an object, and `status` is the outcome of reading it back.
  void OnReadBack(const std::string& folder, const absl::Status& status, MonotonicTime now,
                  Duration first_pause);

 private:
  struct Unread {
    int objects = 0;  // in a row
    absl::Status error;
    MonotonicTime paused_until;
  };

  bool needs_probe_ = false;
  std::map<std::string, Unread> folders_;
};

}  // namespace catamaran::broker::tier
