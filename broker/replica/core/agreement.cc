#include "broker/replica/core/agreement.h"

#include <algorithm>
#include <optional>

namespace catamaran::broker {
namespace {

Offset EndOf(const LogOutline& log, size_t epoch) {
  return epoch + 1 < log.epochs.size() ? log.epochs[epoch + 1].start_offset : log.end;
}

// Whether one log has an epoch only at offsets where the other one has earlier epochs. Damage can
// have raised the epoch of a last batch before it was converted, since no checksum covered it then.
bool EndsBeforeItBegins(const LogOutline& log, size_t epoch, const LogOutline& other, size_t same) {
  const Offset begins = other.epochs[same].start_offset;
  return same > 0 && log.epochs[epoch].start_offset < begins && EndOf(log, epoch) <= begins;
}

// The end of the newest epoch that both logs have, in the log where it ends first. Both have the
// same batches before it, and they have no later epoch in common.
std::optional<Offset> CommonEnd(const LogOutline& leader, const LogOutline& follower) {
  size_t l = leader.epochs.size();
  size_t f = follower.epochs.size();
  while (l > 0 && f > 0) {
    const LeaderEpoch ours = leader.epochs[l - 1].epoch;
    const LeaderEpoch theirs = follower.epochs[f - 1].epoch;
    if (ours == theirs && !EndsBeforeItBegins(leader, l - 1, follower, f - 1) &&
        !EndsBeforeItBegins(follower, f - 1, leader, l - 1)) {
      return std::min(EndOf(leader, l - 1), EndOf(follower, f - 1));
    }
    if (ours > theirs) {
      --l;
    } else {
      --f;
    }
  }
  return std::nullopt;
}

// A log's front is deleted only after it was committed, and a leader might not have deleted it yet.
// So the leader had the same records, unless its epoch there is later than the follower's first.
bool MayHaveHadTheSameBefore(const LogOutline& leader, const LogOutline& follower, bool held) {
  if (follower.start < leader.start || follower.start > leader.end) return false;
  // An empty log proves nothing: a later leader might never have had the deleted records.
  if (follower.epochs.empty()) return held || follower.start == leader.start;
  return std::none_of(
      leader.epochs.begin(), leader.epochs.end(), [&follower](const storage::EpochStart& epoch) {
        return epoch.start_offset < follower.start && epoch.epoch > follower.epochs.front().epoch;
      });
}

}  // namespace

Agreement Agree(const LogOutline& leader, const LogOutline& follower, bool held) {
  const auto may_begin_at = [&leader](Offset at) { return at >= leader.start && at <= leader.end; };
  if (const std::optional<Offset> common = CommonEnd(leader, follower)) {
    if (may_begin_at(*common) && *common >= follower.start) return {*common, false};
  } else if (MayHaveHadTheSameBefore(leader, follower, held)) {
    return {follower.start, false};
  }
  // The records that the follower has yet to delete are those that the leader deleted. It must not
  // start over: a crash midway would leave a log that is too short but can still be elected.
  if (held && follower.start <= leader.start && follower.end >= leader.start) {
    return {leader.start, false};
  }
  return {leader.start, true};
}

}  // namespace catamaran::broker
