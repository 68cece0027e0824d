// Stores and compares the offsets of groups and queues that a mirror copies. A part of a
// GroupCoordinator, without a state of its own. broker/mirror/README.md has its invariants.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "broker/coordinator/group/expiry.h"
#include "broker/coordinator/group/group_table.h"

namespace catamaran::broker {

class OffsetCopier {
 public:
  OffsetCopier(GroupTable& table, GroupExpiry& expiry) : table_(table), expiry_(expiry) {}

  void CopyOffsets(CopyOffsetsCommand command, const Times& now);

 private:
  bool HasCopy(const CopiedOffset& copy) const;
  absl::Status StoreQueueStarts(ResetQueueCommand command, const Times& now);
  absl::Status StoreCopy(const std::string& name, const CopiedOffset& copy, int64_t stamp,
                         const Times& now);

  GroupTable& table_;
  GroupExpiry& expiry_;
};

}  // namespace catamaran::broker
