// Consumer groups that this broker coordinates. Commands and answers are the plain values of the
// coordinator (broker/coordinator/group/commands.h).
#pragma once

#include <functional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// Thread-safe. `context` and `coordinators` must outlive it and the calls. Each method calls the
// command's reply exactly once. kLeaderUnknown: another broker coordinates the group (see Locate).
class Groups {
 public:
  Groups(const ServiceContext* context, GroupCoordinators* coordinators)
      : context_(context), coordinators_(coordinators) {}

  // Which broker coordinates a group. Waits for a while until there is one. `create`: the first
  // group of a cluster creates the internal topic; without it, the error is kUnknownTopic.
  void Locate(const CallContext& call, const std::string& group, bool create,
              absl::AnyInvocable<void(absl::StatusOr<BrokerId>)> found);

  // Adds the caller's host to the command.
  void Heartbeat(const CallContext& call, HeartbeatCommand command);
  void Commit(const CallContext& call, CommitCommand command);
  // Returns committed offsets only after the controller has confirmed that this broker is still the
  // coordinator. A replaced coordinator can have outdated offsets. A consumer that resumed there
  // and committed through the new coordinator would move the group back.
  void FetchOffsets(const CallContext& call, FetchOffsetsCommand command);
  void AlterOffsets(const CallContext& call, AlterOffsetsCommand command);
  void DeleteOffsets(const CallContext& call, DeleteOffsetsCommand command);
  void Describe(const CallContext& call, DescribeGroupCommand command);
  void Delete(const CallContext& call, DeleteGroupCommand command);
  // Kafka's classic protocol. Join adds the caller's host to the command.
  void Join(const CallContext& call, ClassicJoinCommand command);
  void Sync(const CallContext& call, ClassicSyncCommand command);
  void Heartbeat(const CallContext& call, ClassicHeartbeatCommand command);
  void Leave(const CallContext& call, ClassicLeaveCommand command);
  // Visits the groups of each partition that is coordinated here, then calls `done`. `all`: none of
  // these partitions is still being loaded.
  void Visit(std::function<void(const GroupCoordinator&)> visit,
             absl::AnyInvocable<void(bool all)> done);

 private:
  template <class Command>
  void Submit(Command command);

  const ServiceContext* const context_;
  GroupCoordinators* const coordinators_;
};

}  // namespace catamaran::broker
