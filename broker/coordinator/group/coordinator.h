// Coordinates the consumer groups of one partition of __consumer_offsets: a core without threads,
// clock or I/O. Its state is the result of replaying that partition, plus the decisions since then.
// The coordinator passes each command to the part that decides it (README.md lists them), settles
// the groups that have changed, and gathers the output.
//
//   coordinator.Replay(...);                 every record, from the log start to the log end
//   coordinator.FinishLoading(image, now);
//   coordinator.Handle(command, now); ...    any number of commands, also Tick
//   Output output = coordinator.TakeOutput(now);
//     Write output.records, as the partition's leader, to all in-sync replicas.
//     Only then call output.answers, with OK, and continue with the next commands.
//   If the write failed or its outcome is unknown: call the answers with the error, Close() the
//   coordinator, and load a new one.
//
// So every answer, also to a read, depends only on stored records, and proves that this broker
// still led the partition when the command arrived. One owner.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "broker/coordinator/group/admin.h"
#include "broker/coordinator/group/classic_requests.h"
#include "broker/coordinator/group/commits.h"
#include "broker/coordinator/group/consumer_requests.h"
#include "broker/coordinator/group/conversion.h"
#include "broker/coordinator/group/copied_offsets.h"
#include "broker/coordinator/group/expiry.h"
#include "broker/coordinator/group/group_table.h"
#include "broker/coordinator/group/loading.h"
#include "broker/coordinator/group/member_sessions.h"
#include "broker/coordinator/group/mixed_members.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

class GroupCoordinator {
 public:
  using Output = GroupOutput;
  using Command = GroupCommand;

  explicit GroupCoordinator(GroupOptions options = {}) : table_(std::move(options)) {}
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  // kCorruptLog: this partition's groups can't be served.
  absl::Status Replay(std::string_view key, std::optional<std::string_view> value) {
    return loader_.Replay(key, value);
  }
  void FinishLoading(metadata::ImageRef image, const Times& now);

  void Handle(GroupCommand command, const Times& now);
  // Answers a command that no coordinator has seen.
  static void Reject(GroupCommand command, const absl::Status& status);

  // Call it when topics, settings or the feature level have changed. Deletes the offsets of
  // `removed` topics.
  void SetTopics(metadata::ImageRef image, const std::vector<TopicId>& removed);
  // Ends sessions, waiting heartbeats and groups that have timed out. Call it again after
  // tick_interval().
  void Tick(const Times& now);
  Duration tick_interval() const;

  // The next output will have at least this many records.
  size_t pending_records() const { return table_.output.records.size(); }
  Output TakeOutput(const Times& now);
  // A record that changes nothing when it's replayed.
  static GroupLogRecord Mark() { return EncodeGroupRecord({}, std::nullopt); }
  // Answers all waiting requests with `reason`. Makes no calls afterwards.
  void Close(const absl::Status& reason);

  const std::map<std::string, Group>& groups() const { return table_.groups; }
  // Whether the group is idle, and counts for a limit that is nearly reached. It's as of the last
  // tick. The caller can then delete it with DeleteGroupCommand::for_room, if it has nothing
  // unread.
  bool IsSpare(const Group& group) const { return expiry_.IsSpare(group); }
  // The first `count_max` queues that follow `after` and pass the filter, by name.
  std::vector<QueueOutline> ListQueues(const std::string& after, size_t count_max,
                                       absl::FunctionRef<bool(const std::string&)> is_listed) const;
  // The transactions that have pending offsets. The cost doesn't depend on the number of groups.
  std::vector<PendingTransaction> PendingTransactions() const {
    return table_.offsets.PendingTransactions();
  }
  void CheckInvariants() const { table_.CheckInvariants(); }

 private:
  template <class QueueCommand>
  void RouteToKeeper(QueueCommand& command, const Times& now);
  // For commands that need an empty group: members whose time is over don't count.
  void RemoveLateMembers(const std::string& name, const Times& now);
  // Moves the members toward their targets.
  void Settle(Group& group, ConsumerGroup& consumers, const Times& now);

  // Each part uses only those above it.
  GroupTable table_;
  GroupLoader loader_{table_};
  GroupExpiry expiry_{table_};
  MemberSessions sessions_{table_, expiry_};
  MixedMembers mixed_{table_, sessions_};
  GroupConversion conversion_{table_, mixed_};
  ConsumerRequests consumers_{table_, sessions_, conversion_};
  ClassicRequests classic_{table_, sessions_, mixed_};
  OffsetCommits commits_{table_, expiry_, sessions_, mixed_};
  GroupAdmin admin_{table_, expiry_, sessions_};
  OffsetCopier copier_{table_, expiry_};

  std::set<TopicId> created_;  // topics, since the last output
  MonotonicTime proved_;       // when a record last proved that this is still the coordinator
  MonotonicTime ticked_;
};

}  // namespace catamaran::broker
