// Notes the records that were deleted before a consumer group had committed them, for health and
// the log. Kafka's consumers jump over such a gap in silence, and their next commit erases the only
// sign of it. So a loss is remembered for a while. Pure; one owner.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "base/clock.h"
#include "broker/service/admin/findings.h"

namespace catamaran::broker {

// After the group was last seen behind a log start.
inline constexpr Duration kMissedRememberedFor = std::chrono::hours(24);

class MissedRecords {
 public:
  // What a group's committed offset faces in one partition.
  struct Sighting {
    std::string group;
    std::string partition;  // such as "orders-0"
    int64_t committed = 0;
    int64_t log_start = 0;     // or anything up to `committed`, if that offset can be read
    int64_t first_unread = 0;  // past deleted records, and past markers and aborted records
  };

  // Returns a line for the log if the group has missed further records, and otherwise "".
  std::string Note(const Sighting& sighting, MonotonicTime now);
  // Forgets old losses, and the groups that this broker no longer has.
  void Forget(absl::FunctionRef<bool(const std::string&)> has_group, MonotonicTime now);

  int64_t Of(const std::string& group) const;
  // Its count is that of the groups, and 0 if there is nothing to tell.
  HealthFinding Finding() const;

 private:
  struct Skip {
    int64_t end = 0;  // the offsets below it are counted, or had no records
    bool is_loss = false;
  };
  struct Losses {
    int64_t records = 0;
    std::string latest;  // the offsets and the partition
    MonotonicTime seen;
    // By partition. Invariant: only where the last sighting had offsets before the first unread.
    std::map<std::string, Skip> skips;
  };

  std::map<std::string, Losses> groups_;
};

}  // namespace catamaran::broker
