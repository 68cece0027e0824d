// Users, ACLs and quotas. Each function authorizes the caller first. A change is all or nothing, is
// audited, and has the errors of UpdateSecurityCommand and MetadataService::Submit. When it has
// succeeded, this broker applies it. A front that answers for each entry checks the entries first,
// with metadata/image/security_rules.h.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/service/service_context.h"
#include "metadata/image/commands.h"
#include "metadata/image/security_rules.h"

namespace catamaran::broker {

inline constexpr size_t kPasswordBytesMin = 8;
inline constexpr size_t kPasswordBytesMax = 1024;
inline constexpr size_t kHashedUsersPerCallMax = 1'000;

// UsersRef includes the users' keys, which only ExportPasswordHashes can put into an answer.
using UsersRef = std::shared_ptr<const metadata::SecurityState::Users>;
using QuotasRef = std::shared_ptr<const metadata::SecurityState::Quotas>;

// The caller's groups, as principals: its token's and the stored user's. Needs no right.
absl::StatusOr<std::set<std::string>> OwnGroups(const ServiceContext& context,
                                                const Caller& caller);
// Needs Describe on the cluster.
absl::StatusOr<UsersRef> ListUsers(const ServiceContext& context, const Caller& caller);
// Creates, changes and deletes users, in order. broker/security/scram.h makes credentials from a
// salted password. Needs Alter on the cluster. Replies with all users after the change.
void ChangeUsers(const ServiceContext& context, const Caller& caller,
                 std::vector<metadata::UserChange> changes, metadata::CommandOptions options,
                 Reply<UsersRef> reply);
// Like ChangeUsers for one user, who also gets credentials of each hash for `password`.
void ChangeUserWithPassword(const ServiceContext& context, const Caller& caller,
                            metadata::UserChange change, std::string password,
                            metadata::CommandOptions options, Reply<UsersRef> reply);
// The users with a password whose names follow `after`, at most kHashedUsersPerCallMax. Only for
// an administrator. Audited.
absl::StatusOr<std::vector<metadata::User>> ExportPasswordHashes(const ServiceContext& context,
                                                                 const Caller& caller,
                                                                 std::string_view after);
// Gives users these credentials and this newest hash. Needs Alter on the cluster. Replies with the
// names of those that had others.
void ImportPasswordHashes(const ServiceContext& context, const Caller& caller,
                          const std::vector<metadata::User>& users,
                          metadata::CommandOptions options, Reply<std::vector<std::string>> reply);

// Sorted. Needs Describe on the cluster.
absl::StatusOr<std::vector<metadata::Acl>> ListAcls(const ServiceContext& context,
                                                    const Caller& caller,
                                                    const metadata::Acl& filter);
// Both need Alter on the cluster. metadata::Matches tells which filter has removed an ACL.
void CreateAcls(const ServiceContext& context, const Caller& caller,
                std::vector<metadata::Acl> acls, metadata::CommandOptions options,
                Reply<metadata::SecurityAnswer> reply);
void DeleteAcls(const ServiceContext& context, const Caller& caller,
                std::vector<metadata::Acl> filters, metadata::CommandOptions options,
                Reply<metadata::SecurityAnswer> reply);

struct AccessQuestion {
  std::string principal;            // empty: the caller
  std::vector<std::string> groups;  // "Group:ops", besides those of the stored user
  std::string host;                 // empty: the caller's
  metadata::AclOperation operation = metadata::AclOperation::kAny;
  metadata::AclResource resource = metadata::AclResource::kAny;
  std::string name;
};
// Needs Describe on the cluster, unless the caller asks about itself as it is. Then it gets the
// deciding ACLs only with that right. kInvalidArgument.
absl::StatusOr<AccessExplanation> CheckAccess(const ServiceContext& context, const Caller& caller,
                                              const AccessQuestion& question);

// Ends the token with which the caller has logged in, on all brokers. It needs no right.
void LogOut(const ServiceContext& context, const Caller& caller,
            Reply<metadata::SecurityAnswer> reply);

// Needs DescribeConfigs on the cluster.
absl::StatusOr<QuotasRef> ListQuotas(const ServiceContext& context, const Caller& caller);
// Needs AlterConfigs on the cluster. Replies with all quotas after the change.
void ChangeQuotas(const ServiceContext& context, const Caller& caller,
                  std::vector<metadata::QuotaChange> changes, metadata::CommandOptions options,
                  Reply<QuotasRef> reply);

}  // namespace catamaran::broker
