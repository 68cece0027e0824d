// Which of a source's ACLs hold here (N7). Pure.
#pragma once

#include "broker/mirror/rules/remarks.h"
#include "metadata/image/security.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kAclChangesAtOnce = 1'000;

using AclSet = metadata::SecurityState::Acls;
using AclNames = std::set<std::pair<metadata::AclResource, std::string>>;

struct AclPlan {
  // All changes of one name are in one command, so no right is ever without its denial.
  std::vector<metadata::UpdateSecurityCommand> commands;
  Remarks problems;
  Remarks notes;  // about what a person has to add
};

// Each of `names` gets a literal copy of the ACLs that cover it at the source, and loses the other
// ones that `mirror` has added.
AclPlan PlanAcls(const AclSet& source, const AclNames& names, const AclSet& here,
                 const std::string& mirror);

// The ACLs of `here` that cover one of `names`, while no such ACL covers it at the source. Those
// that `mirror` has added are left out, since PlanAcls removes them.
AclSet AclsOnlyHere(const AclSet& source, const AclNames& names, const AclSet& here,
                    const std::string& mirror);

}  // namespace catamaran::broker::mirror
