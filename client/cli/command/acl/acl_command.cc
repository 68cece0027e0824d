#include "client/cli/command/acl/acl_command.h"

#include "client/cli/acl_check.h"
#include "client/cli/cluster_file/model.h"

namespace catamaran::cli {

Flag AclCommand::DefineAcls(Flags& flags) {
  const Flag principal = flags.Argument("PRINCIPAL", &principal_);
  flags
      .Plain("--producer-of", "TOPIC", &produced_,
             "What a producer needs: write to this topic, and use the ids of --transactional-id")
      .Completes(Names::kTopics);
  flags
      .Plain("--consumer-of", "TOPIC", &consumed_,
             "What a consumer needs: read this topic, and the groups of --group")
      .Completes(Names::kTopics);
  flags.Plain(
      "--queue", "QUEUE", &queues_,
      "What a team needs for a queue, besides --consumer-of for its topics: create, work on, "
      "change and delete it, and create, write and read its topic dlq.QUEUE");
  std::vector<std::string> names;
  for (const auto& [name, operation] : kAclOperations) names.push_back(name);
  flags.Plain("--operation", "OPERATION", &operations_, Cat("One of ", Join(names, ", ")))
      .OneOf(names);
  flags
      .Plain("--topic", "TOPIC", &topics_,
             "A topic. For topics, groups and ids, a * at the end makes a prefix, as in 'orders-*'")
      .Completes(Names::kTopics);
  flags.Plain("--group", "GROUP", &groups_, "A consumer group").Completes(Names::kGroups);
  flags.Plain("--transactional-id", "ID", &transactional_ids_,
              "A writer's name, or a Kafka producer's transactional.id");
  flags.Switch("--cluster", &cluster_, "The cluster");
  flags.Plain("--host", "ADDRESS", &host_,
              "The IP address that the principal connects from. In an ACL, also a network, such as "
              "10.0.0.0/8");
  return principal;
}

std::vector<client::Acl> AclCommand::Acls() const {
  using client::AclOperation;
  using client::AclResource;
  const bool is_whole =
      principal_.empty() || principal_.starts_with("User:") || principal_.starts_with("Group:");
  std::vector<client::Acl> acls;
  const auto add = [&](AclOperation operation, AclResource resource,
                       const std::vector<std::string>& names) {
    for (std::string name : names) {
      const bool is_prefix = EndsInStar(name);
      if (is_prefix) name.pop_back();
      const client::AclPattern pattern = name.empty() ? client::AclPattern::kAny
                                         : is_prefix  ? client::AclPattern::kPrefixed
                                                      : client::AclPattern::kLiteral;
      const client::Acl acl = {is_whole ? principal_ : "User:" + principal_,
                               operation,
                               resource,
                               name,
                               pattern,
                               effect_,
                               host_};
      if (!IsIn(acls, acl)) acls.push_back(acl);
    }
  };
  add(AclOperation::kWrite, AclResource::kTopic, produced_);
  if (!produced_.empty())
    add(AclOperation::kWrite, AclResource::kTransactionalId, transactional_ids_);
  add(AclOperation::kRead, AclResource::kTopic, consumed_);
  if (!consumed_.empty()) add(AclOperation::kRead, AclResource::kGroup, groups_);
  for (const std::string& queue : queues_) {
    for (AclOperation operation :
         {AclOperation::kRead, AclOperation::kAlterConfigs, AclOperation::kDelete}) {
      add(operation, AclResource::kGroup, {queue});
    }
    for (AclOperation operation :
         {AclOperation::kCreate, AclOperation::kWrite, AclOperation::kRead}) {
      add(operation, AclResource::kTopic, {"dlq." + queue});
    }
  }
  std::vector<AclOperation> operations;
  for (const auto& [name, operation] : kAclOperations) {
    if (IsIn<std::string>(operations_, name)) operations.push_back(operation);
  }
  if (operations.empty()) operations = {AclOperation::kAny};
  for (AclOperation operation : operations) {
    add(operation, AclResource::kTopic, topics_);
    if (consumed_.empty() || !operations_.empty()) add(operation, AclResource::kGroup, groups_);
    if (produced_.empty() || !operations_.empty()) {
      add(operation, AclResource::kTransactionalId, transactional_ids_);
    }
    if (cluster_) add(operation, AclResource::kCluster, {""});
    const bool has_resource =
        cluster_ || !topics_.empty() || !groups_.empty() || !transactional_ids_.empty();
    if (!has_resource && (acls.empty() || !operations_.empty()))
      add(operation, AclResource::kAny, {""});
  }
  return acls;
}

std::vector<client::Acl> AclCommand::Filters(bool only_literal) const {
  std::vector<client::Acl> filters;
  for (client::Acl acl : Acls()) {
    const bool is_prefix = acl.pattern == client::AclPattern::kPrefixed;
    if (!is_prefix || !only_literal) filters.push_back(acl);
    if (!is_prefix) continue;
    acl.name.push_back('*');
    acl.pattern = client::AclPattern::kLiteral;
    filters.push_back(acl);
  }
  return filters;
}

absl::Status AclCommand::CheckComplete() const {
  for (const client::Acl& acl : Acls()) {
    if (acl.operation != client::AclOperation::kAny && acl.resource != client::AclResource::kAny)
      continue;
    return WrongUsage(
        "Pass --producer-of, --consumer-of or --queue, or pass --operation together with --topic, "
        "--group, "
        "--transactional-id or --cluster.");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<client::Acl>> AclCommand::Find(const std::vector<client::Acl>& filters) {
  std::vector<client::Acl> all;
  cluster_file::Acls seen;
  for (const client::Acl& filter : filters) {
    CATAMARAN_ASSIGN_OR_RETURN(auto found, admin_->ListAcls(filter));
    std::erase_if(found, [&seen](const client::Acl& acl) { return !seen.insert(acl).second; });
    all.insert(all.end(), found.begin(), found.end());
  }
  return all;
}

}  // namespace catamaran::cli
