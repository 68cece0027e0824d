// What the `acl` commands share: the flags that say who does what to which resources.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/report/security_report.h"

namespace catamaran::cli {

class AclCommand : public AdminCommand {
 protected:
  // Returns the argument PRINCIPAL.
  Flag DefineAcls(Flags& flags);
  // One for each operation and resource. What no flag says is left open, as in a filter.
  std::vector<client::Acl> Acls() const;
  // The same, but 'a*' also finds the literal name a*, which lists show alike. `only_literal`: it
  // doesn't find the prefix.
  std::vector<client::Acl> Filters(bool only_literal = false) const;
  // OK if each of Acls() has an operation and a resource.
  absl::Status CheckComplete() const;
  // The stored ACLs that match one of `filters`, each once.
  absl::StatusOr<std::vector<client::Acl>> Find(const std::vector<client::Acl>& filters);

  client::AclEffect effect_ = client::AclEffect::kAny;

 private:
  std::string principal_;
  std::string host_;
  std::vector<std::string> operations_;
  std::vector<std::string> topics_;
  std::vector<std::string> groups_;
  std::vector<std::string> transactional_ids_;
  std::vector<std::string> produced_;
  std::vector<std::string> consumed_;
  std::vector<std::string> queues_;
  bool cluster_ = false;
};

}  // namespace catamaran::cli
