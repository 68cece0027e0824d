#include "broker/service/admin/changes.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/author.h"
#include "broker/security/budgets.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/open_names.h"
#include "metadata/image/queue_author.h"
#include "metadata/image/table_rules.h"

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
  Right operator()(const metadata::UndeleteTopicCommand& command) const {
    return {Operation::kDelete, TopicNamed(command.name)};
  }
  Right operator()(const metadata::PurgeTopicCommand& command) const {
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

// The rights that an undelete needs besides deleting the name.
absl::Status AuthorizeUndelete(const Authorizer& authorizer, const Caller& caller,
                               metadata::UndeleteTopicCommand* command) {
  if (!command->new_name.empty() && command->new_name != command->name) {
    CATAMARAN_RETURN_IF_ERROR(authorizer.Authorize(caller, Operation::kAlter, kTheCluster));
    return command->swap
               ? authorizer.Authorize(caller, Operation::kDelete, TopicNamed(command->new_name))
               : absl::OkStatus();
  }
  command->needs_deleter = !authorizer.May(caller, Operation::kAlter, kTheCluster);
  return command->needs_deleter
             ? authorizer.Authorize(caller, Operation::kCreate, TopicNamed(command->name))
             : absl::OkStatus();
}

// The trash knows who has deleted a topic, and makes room only for that principal.
void SetPrincipal(const Caller& caller, AdminCommand& command) {
  if (caller.is_broker) return;
  std::visit(
      [&caller](auto& one) {
        if constexpr (requires { one.principal; }) one.principal = caller.principal;
      },
      command);
}

// Such a change needs the same right as a change of ACLs. For the mirrors' setting, so does the
// reset to its default.
bool GivesRights(const metadata::UpdateConfigCommand& command) {
  const auto turns_on = [&command](const char* name) {
    const auto setting = command.set.find(name);
    return setting != command.set.end() && setting->second == "true";
  };
  return turns_on(metadata::kOpenNamesName) || turns_on(metadata::kMirroredNetworksName) ||
         absl::c_linear_search(command.remove, metadata::kMirroredNetworksName);
}

// Topics have no owner, so no principal's budget counts the memory of tables. Tools repeat settings
// that they don't change, which needs no further right. `before` is null for a new topic.
absl::Status AuthorizeTableMemory(const ServiceContext& context, const Caller& caller,
                                  const metadata::ConfigValues& set,
                                  const metadata::ConfigValues* before) {
  using enum metadata::TableMode;
  // A `write` table is loaded beyond the limits, and no limit has applied to this topic's keys.
  const bool converts = before != nullptr && metadata::TableModeOf(set) == kWrite &&
                        metadata::TableModeOf(*before) != kWrite;
  if (!converts && !metadata::AsksForLargeTable(set, before ? *before : metadata::ConfigValues()))
    return absl::OkStatus();
  const absl::Status allowed =
      context.authorizer->Authorize(caller, Operation::kAlterConfigs, kTheCluster);
  if (!absl::IsPermissionDenied(allowed)) return allowed;
  const std::string what =
      converts ? "Giving an existing topic table=write"
               : Cat("A table.bytes above ", metadata::kUsualTableBytesMax >> 20, " MiB");
  return MakeError(ReasonOf(allowed), Cat(allowed.message(), " ", what, " needs that right."),
                   GetErrorDetail(allowed).value_or(ErrorDetail()).metadata);
}

absl::Status AuthorizeChange(const ServiceContext& context, const Caller& caller,
                             AdminCommand& command, metadata::CommandOptions& options) {
  const auto [operation, resource] = std::visit(NeededRight(), command);
  CATAMARAN_RETURN_IF_ERROR(context.authorizer->Authorize(caller, operation, resource));
  if (auto* undelete = std::get_if<metadata::UndeleteTopicCommand>(&command))
    return AuthorizeUndelete(*context.authorizer, caller, undelete);
  if (const auto* creation = std::get_if<metadata::CreateTopicCommand>(&command))
    return AuthorizeTableMemory(context, caller, creation->configs, nullptr);
  if (const auto* change = std::get_if<metadata::UpdateTopicConfigCommand>(&command)) {
    const absl::StatusOr<metadata::TopicRef> topic =
        FindTopic(context, *context.metadata->image(), caller, operation, change->name);
    const metadata::ConfigValues unknown;
    return AuthorizeTableMemory(context, caller, change->set,
                                topic.ok() ? &(*topic)->configs : &unknown);
  }
  auto* update = std::get_if<metadata::UpdateConfigCommand>(&command);
  if (update == nullptr) return absl::OkStatus();
  if (!update->group) {
    return GivesRights(*update)
               ? context.authorizer->Authorize(caller, Operation::kAlter, kTheCluster)
               : absl::OkStatus();
  }
  update->owner = OwnerOf(context.security, caller);
  return AuthorizeDeadLetterSettings(context, caller, *update, options);
}

// No setting of ours is a secret, but a tool can try to set one of Kafka's.
bool LooksSecret(const std::string& name) {
  const std::string lower = absl::AsciiStrToLower(name);
  for (const char* word : {"password", "secret", "jaas", "key", "token"}) {
    if (lower.find(word) != std::string::npos) return true;
  }
  return false;
}

std::string AuditedSettings(std::map<std::string, std::string> set,
                            std::vector<std::string> remove = {}) {
  set.erase(metadata::kDeadLetterAuthorName);
  std::erase(remove, metadata::kDeadLetterAuthorName);
  std::vector<std::string> parts;
  for (const auto& [name, value] : set) {
    parts.push_back(Cat(name, "=", LooksSecret(name) ? "(hidden)" : value));
  }
  for (const std::string& name : remove) parts.push_back(Cat("remove ", name));
  return absl::StrJoin(parts, ", ");
}

// What the audit log says about each command.
struct ChangesOfCommand {
  using Changes = std::vector<AuditedChange>;
  static std::string NameOfBroker(BrokerId id) { return Cat("broker ", id.value()); }

  Changes operator()(const metadata::CreateTopicCommand& command) const {
    return {{"create_topic", "topic", command.name, AuditedSettings(command.configs)}};
  }
  Changes operator()(const metadata::DeleteTopicCommand& command) const {
    return {{"delete_topic", "topic", command.name, command.purge ? "purge" : ""}};
  }
  Changes operator()(const metadata::UndeleteTopicCommand& command) const {
    const std::string& name = command.new_name.empty() ? command.name : command.new_name;
    return {{"undelete_topic", "topic", command.name,
             Cat("as ", Shown(name.substr(0, metadata::kTopicNameBytesMax)),
                 command.swap ? ", swap" : "")}};
  }
  Changes operator()(const metadata::PurgeTopicCommand& command) const {
    return {{"purge_topic", "topic", command.name, command.id.uuid.ToString()}};
  }
  Changes operator()(const metadata::CreatePartitionsCommand& command) const {
    return {{"create_partitions", "topic", command.name, Cat(command.partition_count, " in all")}};
  }
  Changes operator()(const metadata::UpdateTopicConfigCommand& command) const {
    return {{"update_config", "topic", command.name, AuditedSettings(command.set, command.remove)}};
  }
  Changes operator()(const metadata::UpdateConfigCommand& command) const {
    const std::string broker = command.broker == kNoBroker ? "" : NameOfBroker(command.broker);
    return {{"update_config", command.group ? "group" : "cluster", command.group.value_or(broker),
             AuditedSettings(command.set, command.remove)}};
  }
  Changes operator()(const metadata::ElectLeadersCommand& command) const {
    std::string detail = command.unclean ? "unclean" : "preferred";
    for (PartitionIndex index : command.partitions) detail += Cat(", partition ", index.value());
    return {{"elect_leaders", command.topic.empty() ? "cluster" : "topic", command.topic, detail}};
  }
  Changes operator()(const metadata::ReassignPartitionsCommand& command) const {
    Changes changes;
    for (const metadata::ReassignPartitionsCommand::Target& target : command.targets) {
      std::string detail = Cat("partition ", target.partition.value(),
                               target.replicas.empty() ? ": cancel" : " to brokers");
      for (BrokerId id : target.replicas) detail += Cat(" ", id.value());
      changes.push_back({"reassign_partition", "topic", target.topic, detail});
    }
    return changes;
  }
  Changes operator()(const metadata::DrainBrokerCommand& command) const {
    return {{command.draining ? "drain_broker" : "undrain_broker", "cluster",
             NameOfBroker(command.broker)}};
  }
  Changes operator()(const metadata::DecommissionBrokerCommand& command) const {
    return {{command.decommissioning ? "decommission_broker" : "recommission_broker", "cluster",
             NameOfBroker(command.broker)}};
  }
  Changes operator()(const metadata::RaiseFeatureLevelCommand& command) const {
    return {{"finalize_upgrade", "cluster", "",
             command.level == 0 ? "" : Cat("level ", command.level)}};
  }
};

// The controller's refusal of a name can tell the name of another topic.
absl::Status HideOtherTopic(const Authorizer& authorizer, const Caller& caller,
                            const absl::Status& refusal) {
  const ErrorDetail detail = GetErrorDetail(refusal).value_or(ErrorDetail());
  for (const auto& [key, name] : detail.metadata) {
    if (key != "existing" || authorizer.May(caller, Operation::kDescribe, TopicNamed(name)))
      continue;
    return MakeError(detail.reason, "The topic's name isn't available. Use another name.");
  }
  return refusal;
}

}  // namespace

void SubmitChange(const ServiceContext& context, const Caller& caller, AdminCommand command,
                  metadata::CommandOptions options, Reply<metadata::Answer> reply,
                  bool is_automatic) {
  const absl::Status allowed = AuthorizeChange(context, caller, command, options);
  if (!allowed.ok()) return reply(allowed);
  if (!is_automatic) SetPrincipal(caller, command);
  if (context.security.audit != nullptr && !options.validate_only) {
    reply = Audited(context.security.audit, caller, std::visit(ChangesOfCommand(), command),
                    std::move(reply));
  }
  context.metadata->Submit(
      std::visit([](auto& one) { return metadata::Command(std::move(one)); }, command),
      std::move(options),
      [&context, caller,
       reply = std::move(reply)](absl::StatusOr<metadata::Answer> answer) mutable {
        if (!answer.ok())
          return reply(HideOtherTopic(*context.authorizer, caller, answer.status()));
        reply(std::move(answer));
      });
}

}  // namespace catamaran::broker
