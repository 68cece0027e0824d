#include "broker/tier/failed_uploads.h"

#include "base/backoff.h"
#include "base/text.h"
#include "broker/tier/store/backend.h"

namespace catamaran::broker::tier {

absl::Status FailedUploads::Admit(const std::string& folder, MonotonicTime now) const {
  const auto it = folders_.find(folder);
  const bool pauses = it != folders_.end() && now < it->second.paused_until;
  return pauses ? it->second.error : absl::OkStatus();
}

void FailedUploads::OnReadBack(const std::string& folder, const absl::Status& status,
                               MonotonicTime now, Duration first_pause) {
  if (status.ok()) {
    folders_.erase(folder);
    return;
  }
  if (folders_.size() >= kFoldersMax) folders_.clear();
  Unread& unread = folders_[folder];
  if (++unread.objects < kUnreadWithoutPause) return;
  const Duration pause = std::min(DoublingPause(first_pause, unread.objects - kUnreadWithoutPause),
                                  kPauseFactorMax * first_pause);
  StoreTrouble trouble = StoreTroubleOf(status);
  trouble.problem += Cat(" The last ", unread.objects,
                         " uploads couldn't be read back. Each leaves an object in the bucket, so "
                         "uploads pause for ",
                         pause / std::chrono::seconds(1), " s.");
  trouble.advice += Cat(trouble.advice.empty() ? "" : " ", "The pause doubles up to ",
                        kPauseFactorMax * first_pause / std::chrono::minutes(1),
                        " minutes. Once the cause is fixed, 'catamaran tier repair' ends it for a "
                        "partition, and a restart of the broker for all its uploads.");
  unread.error = StoreError(trouble);
  unread.paused_until = now + pause;
}

}  // namespace catamaran::broker::tier
