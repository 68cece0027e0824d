// Consumer groups that this broker coordinates. Commands and answers are the plain values of the
// coordinator (broker/coordinator/group/commands.h).
#pragma once

#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// Returns kInvalidArgument unless the name has 1 to 249 letters, digits, '.', '_' and '-'.
absl::Status CheckGroupName(const std::string& name);
// Returns kInvalidArgument unless `pattern` is a regular expression that a member can subscribe
// with.
absl::Status CheckTopicPattern(const std::string& pattern);

struct GroupListing {
  std::vector<GroupSummary> groups;
  bool is_whole = true;  // false: some groups are still being loaded, or rights aren't known
};

// Thread-safe. `context` and `coordinators` must outlive it and the calls. Each method calls the
// command's reply exactly once. kLeaderUnknown: another broker coordinates the group (see Locate).
class Groups {
 public:
  Groups(const ServiceContext* context, GroupCoordinators* coordinators)
      : context_(context), coordinators_(coordinators) {}

  // The first check of every method. It's public for fronts that look at a request's topics before
  // they have a command.
  absl::Status Authorize(const CallContext& call, Operation operation,
                         const std::string& group) const;

  // Finds the group's coordinator, if the caller has the right to `operation`. Waits for a while if
  // the group has none. `create`: the first group of a cluster creates the internal topic; without
  // it, the error is kUnknownTopic.
  void Locate(const CallContext& call, Operation operation, const std::string& group, bool create,
              Reply<BrokerId> found);
  // The brokers that coordinate groups, and kNoBroker if some groups have none.
  std::set<BrokerId> Coordinators() const;

  // Adds the caller's host to the command. The caller must be allowed to describe the topics that
  // it subscribes to by name or is assigned. Its pattern matches no others.
  void Heartbeat(const CallContext& call, HeartbeatCommand command);
  void Commit(const CallContext& call, CommitCommand command);
  // Returns committed offsets only after the controller has confirmed that this broker is still the
  // coordinator. A replaced coordinator can have outdated offsets. A consumer that resumed there
  // and committed through the new coordinator would move the group back.
  void FetchOffsets(const CallContext& call, FetchOffsetsCommand command);
  void AlterOffsets(const CallContext& call, AlterOffsetsCommand command);
  void DeleteOffsets(const CallContext& call, DeleteOffsetsCommand command);
  // Leaves out the topics that the caller can't describe.
  void Describe(const CallContext& call, DescribeGroupCommand command);
  void Delete(const CallContext& call, DeleteGroupCommand command);
  // Kafka's classic protocol. Join adds the caller's host to the command.
  void Join(const CallContext& call, ClassicJoinCommand command);
  void Sync(const CallContext& call, ClassicSyncCommand command);
  void Heartbeat(const CallContext& call, ClassicHeartbeatCommand command);
  void Leave(const CallContext& call, ClassicLeaveCommand command);
  // The groups that are coordinated here and that the caller can describe: as in Kafka, all of them
  // if it can describe the cluster. From each coordinator partition, lists the first `count_max`
  // whose names follow `after`. `topic` is as in ListGroupsRequest.
  void List(const CallContext& call, std::string after, size_t count_max,
            absl::AnyInvocable<void(GroupListing)> reply, const std::string& topic = "");

 private:
  template <class Command>
  void Submit(const CallContext& call, Operation operation, Command command);
  void HideTopics(const Caller& caller, GroupDescription* group) const;

  const ServiceContext* const context_;
  GroupCoordinators* const coordinators_;
};

}  // namespace catamaran::broker
