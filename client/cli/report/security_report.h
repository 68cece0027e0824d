// Users, ACLs and quotas as reports, and the words for them. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "client/cli/report/report.h"
#include "client/security.h"

namespace catamaran::cli {

inline constexpr std::pair<const char*, client::AclOperation> kAclOperations[] = {
    {"read", client::AclOperation::kRead},
    {"write", client::AclOperation::kWrite},
    {"create", client::AclOperation::kCreate},
    {"delete", client::AclOperation::kDelete},
    {"alter", client::AclOperation::kAlter},
    {"describe", client::AclOperation::kDescribe},
    {"describe-configs", client::AclOperation::kDescribeConfigs},
    {"alter-configs", client::AclOperation::kAlterConfigs},
    {"idempotent-write", client::AclOperation::kIdempotentWrite},
    {"cluster-action", client::AclOperation::kClusterAction},
    {"all", client::AclOperation::kAll}};

Report UsersReport(const std::vector<client::User>& users);
// `verb`: "Created".
Report UserReport(const client::User& user, std::string_view verb);
// Marks each ACL that can't match.
Report AclsReport(const std::vector<client::Acl>& acls);
// deny User:eve read on topic "payroll." (prefixed)
std::string AclText(const client::Acl& acl);
Report AccessReport(
    const std::vector<std::pair<client::AccessQuestion, client::AccessAnswer>>& checks);
Report QuotasReport(const std::vector<client::Quota>& quotas);
Report BudgetsReport(const std::vector<client::Budget>& budgets);

}  // namespace catamaran::cli
