#include "client/cli/report/security_report.h"

#include <algorithm>

#include "client/cli/acl_check.h"
#include "client/cli/report/setting_units.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

std::string OperationName(client::AclOperation operation) {
  for (const auto& [name, value] : kAclOperations) {
    if (value == operation) return name;
  }
  return "unknown";
}

std::string ResourceName(client::AclResource resource) {
  switch (resource) {
    case client::AclResource::kTopic:
      return "topic";
    case client::AclResource::kGroup:
      return "group";
    case client::AclResource::kCluster:
      return "cluster";
    case client::AclResource::kTransactionalId:
      return "transactional-id";
    default:
      return "unknown";
  }
}

Row UserRow(const client::User& user) {
  return {Column("USER", "name", user.name), Column("GROUPS", "groups", user.groups),
          Column("MECHANISMS", "mechanisms", user.mechanisms)};
}

Row AclRow(const client::Acl& acl, bool is_wide, bool has_problems) {
  const bool is_prefix = acl.pattern == client::AclPattern::kPrefixed;
  const std::string pattern = is_prefix ? "prefixed" : "literal";
  const std::string problem = WhyAclCantMatch(acl);
  return {Column("PRINCIPAL", "principal", acl.principal),
          Column("EFFECT", "effect",
                 std::string(acl.effect == client::AclEffect::kDeny ? "deny" : "allow")),
          Column("OPERATION", "operation", OperationName(acl.operation)),
          Column("RESOURCE", "resource", ResourceName(acl.resource)),
          Column("NAME", "name", acl.name).As(is_prefix ? acl.name + "*" : acl.name),
          Column("PATTERN", "pattern", pattern).If(is_wide),
          Column("HOST", "host", acl.host),
          Column("PATTERN", pattern).If(!is_wide),
          Column("PROBLEM", problem.empty() ? "" : "Can't match. " + problem).If(has_problems),
          Field("problem", problem).If(!problem.empty())};
}

// Scripts count columns. So the pattern follows the host, except where it has always been shown.
Report TabulateAcls(const std::vector<client::Acl>& acls) {
  const bool has_problems = std::any_of(acls.begin(), acls.end(), [](const client::Acl& acl) {
    return !WhyAclCantMatch(acl).empty();
  });
  const auto tabulate = [&](bool is_wide) {
    return Tabulate(acls, [&](const auto& acl) { return AclRow(acl, is_wide, has_problems); });
  };
  Report report = tabulate(/*is_wide=*/true);
  report.wide = std::exchange(report.table, tabulate(/*is_wide=*/false).table);
  return report;
}

// As the flags take it.
Cell EntityCell(const char* heading, const char* field, const std::optional<std::string>& name) {
  return Column(heading, field, Value(name)).As(name == "" ? "*" : name.value_or(""));
}

Cell LimitCell(const char* heading, const std::string& name, const client::QuotaLimits& limits) {
  if (!limits.contains(name)) return Column(heading, name, Value()).Right();
  const std::string number = Cat(limits.at(name));
  const bool is_rate = name.ends_with("byte_rate");
  return Column(heading, name, Value(limits.at(name)))
      .As(is_rate ? WithUnit("bytes", FormatFixed(limits.at(name), 0)) + "/s" : number)
      .Right();
}

}  // namespace

Report UsersReport(const std::vector<client::User>& users) {
  return Within("users", Tabulate(users, UserRow));
}

Report UserReport(const client::User& user, std::string_view verb) {
  const std::string groups =
      user.groups.empty() ? "" : Cat(", member of ", Join(user.groups, ", "));
  return {DocumentOf(UserRow(user)),
          {user.name},
          Printable(Cat(verb, " user ", user.name, groups)) + ".\n"};
}

Report AclsReport(const std::vector<client::Acl>& acls) {
  return Within("acls", TabulateAcls(acls));
}

std::string AclText(const client::Acl& acl) {
  return Printable(
      Cat(acl.effect == client::AclEffect::kDeny ? "deny " : "allow ", acl.principal, " ",
          OperationName(acl.operation), " on ", ResourceName(acl.resource), " \"", acl.name,
          acl.pattern == client::AclPattern::kPrefixed ? "\" (prefixed)" : "\" (literal)"));
}

Report AccessReport(
    const std::vector<std::pair<client::AccessQuestion, client::AccessAnswer>>& checks) {
  Report report;
  Value::Array documents;
  bool all = true;
  for (const auto& [question, answer] : checks) {
    const Report acls = TabulateAcls(answer.acls);
    const std::string operation = OperationName(question.operation);
    const std::string resource = ResourceName(question.resource);
    const std::string verdict = answer.allowed ? "allowed" : "denied";
    all &= answer.allowed;
    documents.push_back(Members({{"operation", operation},
                                 {"resource", resource},
                                 {"name", question.name},
                                 {"allowed", answer.allowed},
                                 {"enforced", answer.enforced},
                                 {"explanation", answer.explanation},
                                 {"acls", acls.document}}));
    report.names.push_back(verdict);
    const std::string line = Cat(operation, " ", resource, question.name.empty() ? "" : " ",
                                 question.name, ": ", verdict, ". ", answer.explanation);
    report.Append({.table = Cat(Printable(line), "\n", answer.acls.empty() ? "" : acls.table)});
  }
  report.document = Members({{"allowed", all}, {"checks", std::move(documents)}});
  return report;
}

Report QuotasReport(const std::vector<client::Quota>& quotas) {
  return Within("quotas", Tabulate(quotas, [](const client::Quota& quota) {
                  return Row{EntityCell("USER", "user", quota.entity.user),
                             EntityCell("CLIENT", "client_id", quota.entity.client_id),
                             LimitCell("PRODUCE", "producer_byte_rate", quota.limits),
                             LimitCell("CONSUME", "consumer_byte_rate", quota.limits),
                             LimitCell("REQUEST-%", "request_percentage", quota.limits),
                             LimitCell("MUTATIONS/S", "controller_mutation_rate", quota.limits)};
                }));
}

Report BudgetsReport(const std::vector<client::Budget>& budgets) {
  return Within(
      "budgets", Tabulate(budgets, [](const client::Budget& budget) {
        const auto amount = [&budget](const char* heading, const char* key, int64_t value) {
          Cell cell = Column(heading, key, value).Right();
          if (!budget.kind.ends_with("_bytes")) return cell;
          return std::move(cell).As(FormatBytes(static_cast<double>(value)));
        };
        return Row{
            Column("PRINCIPAL", "principal", budget.principal),
            Column("BUDGET", "kind", budget.kind), amount("USED", "used", budget.used),
            amount("LIMIT", "limit", budget.limit),
            Column("BROKER", "broker_id", budget.broker == kNoBroker ? Value() : budget.broker)};
      }));
}

}  // namespace catamaran::cli
