// The groups and queues of one partition of __consumer_offsets, and the output that is being
// gathered. All parts of a GroupCoordinator decide on this table. The table itself adds and removes
// groups, counts their memory, and writes their records. The coordinator owns it, on one thread.
//
// Invariants:
// - A name belongs to a group or to a queue, never to both.
// - `live` names exactly the groups with members, once a command has been decided.
// - Each group counts once in its owner's budget, and `classic_bytes` is the sum over all groups.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/budget.h"
#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/group.h"
#include "broker/coordinator/group/offset_store.h"
#include "broker/coordinator/group/options.h"
#include "broker/coordinator/group/records.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

class QueueKeeper;

// What a coordinator has decided since its last output.
struct GroupOutput {
  std::vector<GroupLogRecord> records;  // in this order; any prefix is consistent
  GroupAnswers answers;
  int64_t rebalances = 0;             // groups in which members' assignments changed
  std::vector<std::string> removals;  // for the log: which groups lose their offsets, and why
};

struct GroupTable {
  explicit GroupTable(GroupOptions group_options);
  ~GroupTable();

  Group* Find(const std::string& name);
  // kWrongGroupType: it's a queue's name. kLimitExceeded: there's no room for another group.
  absl::StatusOr<Group*> FindOrCreate(const std::string& name, const std::string& owner);
  // Removes a group without offsets from memory. Writes no record.
  void Erase(Group& group);
  // Removes the group's offsets, and also the group if it has no members. Writes their tombstones.
  void Remove(const std::string& name);
  // Whether the group has neither members nor offsets.
  bool IsVacant(const Group& group) const;

  // Accounts for the memory of the group's members.
  void CountMembers(Group& group);
  // By how much the memory of the group's classic members can grow.
  int64_t ClassicRoom(const Group& group) const;

  void MarkChanged(const Group& group) { changed.insert(group.name); }
  // Appends the records that the group and its members have marked as due.
  void WriteChanges(Group& group);
  // Appends the tombstones of a member's subscription and assignment.
  void WriteRemoval(const Group& group, const std::string& member_id);
  // The reply is called once the records of this output are stored.
  template <class Result>
  void Answer(GroupReply<Result> reply, absl::StatusOr<Result> answer) {
    Defer(&output.answers, std::move(reply), std::move(answer));
  }

  void CheckInvariants() const;

  const GroupOptions options;
  GroupOutput output;  // `offsets` and `queues` append their records here, too
  const LedgerRef own_groups = options.budgets->Open(BudgetKind::kGroups, kGroupsPerCoordinatorMax);
  OffsetStore offsets{options.position_bytes_max, &output.records, *options.budgets};
  const LedgerRef own_member_bytes =
      options.budgets->Open(BudgetKind::kMemberBytes, options.classic_bytes_max);
  const std::unique_ptr<QueueKeeper> queues;
  metadata::ImageRef image;
  std::map<std::string, Group> groups;
  int64_t classic_bytes = 0;      // of all classic members, after loading
  std::set<std::string> live;     // groups with members
  std::set<std::string> changed;  // to be settled and written with the next output
  bool needs_proof = false;       // an answer requires proof that this is still the coordinator
};

}  // namespace catamaran::broker
