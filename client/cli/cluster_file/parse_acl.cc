#include "client/cli/cluster_file/parse_acl.h"

#include "absl/strings/match.h"
#include "base/ip_network.h"
#include "client/cli/acl_check.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/report/security_report.h"

namespace catamaran::cli::cluster_file {
namespace {

std::string ReadAclPrincipal(const Node& node, ValueReader* reader) {
  const std::string principal = reader->Text(node);
  if (absl::StartsWithIgnoreCase(principal, "User:")) {
    return "User:" + reader->Name(node, principal.substr(5));
  }
  if (absl::StartsWithIgnoreCase(principal, "Group:")) {
    return "Group:" + reader->UserGroup(node, principal.substr(6));
  }
  reader->FailValue(node, "User:NAME, Group:NAME, or User:* for everybody");
  return "";
}

std::set<client::AclOperation> ReadAclOperations(const Node& node, ValueReader* reader) {
  const Node* const several = ValueReader::Child(node, "operations");
  if (several != nullptr && ValueReader::Child(node, "operation") != nullptr) {
    reader->Fail(node, "An ACL has either operation or operations.");
  }
  const Node& given = several != nullptr ? *several : reader->Required(node, "operation");
  std::set<client::AclOperation> operations;
  for (const Node& each : reader->Texts(given)) {
    operations.insert(reader->Choice(each, kAclOperations));
  }
  if (given.kind != Node::Kind::kText && given.children.empty()) {
    reader->Fail(given, "An ACL needs an operation.");
  }
  return operations;
}

// A denial gets the wider meaning of a * at the end, and an allowance keeps the narrower one. So
// no file of an earlier version gives a right that it didn't give then.
void JudgeAclEntry(const Node& node, bool is_exported, client::Acl* acl, ValueReader* reader) {
  const bool is_open = ValueReader::Child(node, "pattern") == nullptr && EndsInStar(acl->name);
  if (is_open && acl->effect == client::AclEffect::kDeny) {
    if (is_exported) {
      reader->Warn(node, Cat("The denial of ", Quoted(acl->name), " is read as a prefix. If it is ",
                             "from an export of version 0.4.0, it was a literal name there."));
    }
    acl->name.pop_back();
    acl->pattern = client::AclPattern::kPrefixed;
  }
  client::Acl judged = *acl;
  const bool stays_literal = acl->pattern == client::AclPattern::kLiteral && EndsInStar(acl->name);
  if (stays_literal && (is_open || acl->resource != client::AclResource::kTopic)) {
    judged.name.pop_back();
    reader->Warn(node, Cat("The name ", Quoted(acl->name), " is literal, so its * is only a ",
                           "character. For a prefix, write name: ", Quoted(judged.name),
                           ", pattern: prefixed."));
    judged.name = "*";  // only its principal is left to judge
  }
  const std::string why = WhyAclCantMatch(judged);
  if (why.empty()) return;
  const std::string message = Cat("This ACL can't match. ", why);
  is_exported ? reader->Warn(node, message) : reader->Fail(node, message);
}

}  // namespace

std::vector<client::Acl> ReadAclEntry(const Node& node, bool might_be_export, ValueReader* reader) {
  using client::AclEffect, client::AclPattern;
  static constexpr std::pair<const char*, AclPattern> kPatterns[] = {
      {"literal", AclPattern::kLiteral}, {"prefixed", AclPattern::kPrefixed}};
  static constexpr std::pair<const char*, AclEffect> kEffects[] = {{"allow", AclEffect::kAllow},
                                                                   {"deny", AclEffect::kDeny}};
  reader->Keys(node, {"principal", "effect", "operation", "operations", "resource", "name",
                      "pattern", "host"});
  client::Acl acl{.principal = ReadAclPrincipal(reader->Required(node, "principal"), reader),
                  .resource = reader->Choice(reader->Required(node, "resource"), kAclResources),
                  .pattern = AclPattern::kLiteral,
                  .effect = AclEffect::kAllow,
                  .host = reader->TextOr(node, "host", "*")};
  const Node* const effect = ValueReader::Child(node, "effect");
  if (effect != nullptr) acl.effect = reader->Choice(*effect, kEffects);
  if (const Node* pattern = ValueReader::Child(node, "pattern")) {
    acl.pattern = reader->Choice(*pattern, kPatterns);
  }
  if (acl.host != "*" && !IpNetwork::Parse(acl.host)) {
    reader->FailValue(reader->Optional(node, "host"),
                      "an IP address, or a network such as 10.0.0.0/8");
  }
  if (acl.resource != client::AclResource::kCluster) {
    const Node& name = reader->Required(node, "name");
    acl.name = reader->Name(name, reader->Text(name));
  } else {
    acl.name = reader->TextOr(node, "name", kClusterName);
    if (acl.name != kClusterName || acl.pattern != AclPattern::kLiteral) {
      reader->Fail(node, "An ACL for the cluster has no name and no pattern.");
    }
  }
  JudgeAclEntry(node, /*is_exported=*/might_be_export && effect != nullptr, &acl, reader);
  std::vector<client::Acl> acls;
  for (const client::AclOperation operation : ReadAclOperations(node, reader)) {
    acls.emplace_back(acl).operation = operation;
  }
  return acls;
}

}  // namespace catamaran::cli::cluster_file
