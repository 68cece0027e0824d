#include "metadata/service/security_calls.h"

#include "metadata/image/security_records.h"

namespace catamaran::metadata {

void WriteSecurityCall(const UpdateSecurityCommand& command,
                       internal::v1::UpdateSecurityCall* out) {
  for (const UserChange& change : command.users) {
    internal::v1::UserChangeCall* user = out->add_users();
    user->set_name(change.name);
    user->set_expect(static_cast<int32_t>(change.expect));
    user->set_remove(change.remove);
    for (const auto& [hash, credential] : change.credentials) {
      WriteCredential(hash, credential, user->mutable_credentials());
    }
    for (const std::string& group : change.add_groups) user->add_add_groups(group);
    for (const std::string& group : change.remove_groups) user->add_remove_groups(group);
  }
  for (const Acl& acl : command.add_acls) WriteAcl(acl, out->add_add_acls());
  for (const Acl& filter : command.remove_acls) WriteAcl(filter, out->add_remove_acls());
  for (const QuotaChange& quota : command.quotas) WriteQuota(quota, out->add_quotas());
  out->set_secret(command.secret);
  if (command.logout.has_value()) WriteLogout(*command.logout, out->mutable_logout());
  out->set_now_ms(command.now.value());
}

std::optional<UpdateSecurityCommand> ReadSecurityCall(const internal::v1::UpdateSecurityCall& in) {
  UpdateSecurityCommand command;
  for (const internal::v1::UserChangeCall& user : in.users()) {
    const auto expect = EnumFrom<UserChange::Expect>(user.expect());
    if (expect > UserChange::Expect::kExisting) return std::nullopt;
    command.users.push_back(
        {.name = user.name(),
         .expect = expect,
         .remove = user.remove(),
         .credentials = ReadCredentials(user.credentials()),
         .add_groups = {user.add_groups().begin(), user.add_groups().end()},
         .remove_groups = {user.remove_groups().begin(), user.remove_groups().end()}});
  }
  for (const auto& acl : in.add_acls()) command.add_acls.push_back(ReadAcl(acl));
  for (const auto& filter : in.remove_acls()) command.remove_acls.push_back(ReadAcl(filter));
  for (const auto& quota : in.quotas()) command.quotas.push_back(ReadQuota(quota));
  command.secret = in.secret();
  if (in.has_logout()) command.logout = ReadLogout(in.logout());
  command.now = TimestampMs(in.now_ms());
  return command;
}

void WriteSecurityAnswer(const SecurityAnswer& answer, internal::v1::SecurityAnswer* out) {
  out->set_acls_added(answer.acls_added);
  for (const Acl& acl : answer.acls_removed) WriteAcl(acl, out->add_acls_removed());
}

SecurityAnswer ReadSecurityAnswer(const internal::v1::SecurityAnswer& in) {
  SecurityAnswer answer{.acls_added = in.acls_added()};
  for (const auto& acl : in.acls_removed()) answer.acls_removed.push_back(ReadAcl(acl));
  return answer;
}

}  // namespace catamaran::metadata
