#include "broker/service/groups.h"

#include <utility>

namespace catamaran::broker {
namespace {

// "ipv4:10.0.0.1:5000" -> "10.0.0.1"
std::string HostOf(const std::string& address) {
  const size_t family = address.find(':');
  const size_t port = address.rfind(':');
  return family == std::string::npos || port <= family
             ? address
             : address.substr(family + 1, port - family - 1);
}

}  // namespace

template <class Command>
void Groups::Submit(Command command) {
  std::string group = command.group;
  coordinators_->Submit(std::move(group), std::move(command));
}

void Groups::Locate(const CallContext& call, const std::string& group, bool create,
                    absl::AnyInvocable<void(absl::StatusOr<BrokerId>)> found) {
  coordinators_->Locate(
      group, create, call.deadline,
      [found = std::move(found)](const absl::StatusOr<GroupCoordinators::Place>& place) mutable {
        if (!place.ok()) return found(place.status());
        found(place->leader);
      });
}

void Groups::Heartbeat(const CallContext& call, HeartbeatCommand command) {
  command.client_host = HostOf(call.caller.address);
  Submit(std::move(command));
}

void Groups::Commit(const CallContext&, CommitCommand command) {
  command.reply =
      [context = context_, start = context_->clock->Now(),
       reply = std::move(command.reply)](absl::StatusOr<std::vector<absl::Status>> stored) mutable {
        context->counters->Observe(Histogram::kGroupCommit, context->clock->Now() - start);
        reply(std::move(stored));
      };
  Submit(std::move(command));
}

void Groups::FetchOffsets(const CallContext&, FetchOffsetsCommand command) {
  context_->catalog->service()->Refresh([this, command = std::move(command)](bool current) mutable {
    const absl::StatusOr<GroupCoordinators::Place> place = coordinators_->Find(command.group);
    if (!current) {
      command.reply(CoordinatorMoves("this broker can't reach the controller"));
    } else if (place.ok() && place->leader != context_->catalog->self()) {
      command.reply(CoordinatorMoves("another broker is now the coordinator"));
    } else {
      Submit(std::move(command));
    }
  });
}

void Groups::AlterOffsets(const CallContext&, AlterOffsetsCommand command) {
  Submit(std::move(command));
}

void Groups::DeleteOffsets(const CallContext&, DeleteOffsetsCommand command) {
  Submit(std::move(command));
}

void Groups::Describe(const CallContext&, DescribeGroupCommand command) {
  Submit(std::move(command));
}

void Groups::Delete(const CallContext&, DeleteGroupCommand command) { Submit(std::move(command)); }

void Groups::Join(const CallContext& call, ClassicJoinCommand command) {
  command.profile.client_host = HostOf(call.caller.address);
  Submit(std::move(command));
}

void Groups::Sync(const CallContext&, ClassicSyncCommand command) { Submit(std::move(command)); }

void Groups::Heartbeat(const CallContext&, ClassicHeartbeatCommand command) {
  Submit(std::move(command));
}

void Groups::Leave(const CallContext&, ClassicLeaveCommand command) { Submit(std::move(command)); }

void Groups::Visit(std::function<void(const GroupCoordinator&)> visit,
                   absl::AnyInvocable<void(bool all)> done) {
  coordinators_->Visit(std::move(visit), std::move(done));
}

}  // namespace catamaran::broker
