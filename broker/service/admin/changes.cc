#include "broker/service/admin/changes.h"

#include <utility>

namespace catamaran::broker {
namespace {

// What each command needs.
struct NeededRight {
  using Right = std::pair<Operation, NamedResource>;
  Right operator()(const metadata::CreateTopicCommand& command) const {
    return {Operation::kCreate, TopicNamed(command.name)};
  }
  Right operator()(const metadata::DeleteTopicCommand& command) const {
    return {Operation::kDelete, TopicNamed(command.name)};
  }
  Right operator()(const metadata::CreatePartitionsCommand& command) const {
    return {Operation::kAlter, TopicNamed(command.name)};
  }
  Right operator()(const metadata::UpdateTopicConfigCommand& command) const {
    return {Operation::kAlterConfigs, TopicNamed(command.name)};
  }
  Right operator()(const metadata::UpdateConfigCommand& command) const {
    return {Operation::kAlterConfigs, command.group ? GroupNamed(*command.group) : kTheCluster};
  }
  template <class Command>
  Right operator()(const Command&) const {
    return {Operation::kAlter, kTheCluster};
  }
};

}  // namespace

void SubmitChange(const ServiceContext& context, const Caller& caller, AdminCommand command,
                  metadata::CommandOptions options, Reply<metadata::Answer> reply) {
  const auto [operation, resource] = std::visit(NeededRight(), command);
  const absl::Status allowed = context.authorizer->Authorize(caller, operation, resource);
  if (!allowed.ok()) return reply(allowed);
  context.metadata->Submit(
      std::visit([](auto& one) { return metadata::Command(std::move(one)); }, command),
      std::move(options), std::move(reply));
}

}  // namespace catamaran::broker
