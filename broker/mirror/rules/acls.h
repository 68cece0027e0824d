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

// What this cluster's settings say about copies of ACLs.
struct AclTerms {
  bool copies_networks = false;  // metadata/image/acl_networks.h
  bool has_open_names = false;   // metadata/image/open_names.h
};

// Whether the source's ACLs keep somebody from reading that name, even with open names there.
bool IsGuardedAt(const AclSet& source, metadata::AclResource resource, const std::string& name);

// An ACL that only keeps its name from being open: it denies an operation that no call needs.
metadata::Acl PlaceholderFor(metadata::AclResource resource, const std::string& name,
                             const std::string& mirror);
inline constexpr char kPlaceholderNote[] =
    "A denial of cluster-action to User:* keeps a name closed that would be open to everybody "
    "here (allow.everyone.if.no.acl.found). Give its applications their rights with 'catamaran acl "
    "allow'.";

// With open names, a name that no ACL covers is open, also if the source guards it. These are the
// placeholders that `here` lacks to prevent that: for the source's ACLs on transactional ids, and
// for its names and prefixes that overlap the selection. They name no mirror, so none removes them.
AclSet LackingPlaceholders(const AclSet& source, const Selection& selection, const AclSet& here);
// "topic 'payments.*'"
std::string NamesUnder(const metadata::Acl& acl);
// Adds commands for as many `placeholders` as the cluster has room for, or else a problem.
void PlanPlaceholders(const AclSet& placeholders, const AclSet& here, AclPlan* plan);

// Each of `names` gets a literal copy of the ACLs that cover it at the source, and loses the other
// ones that `mirror` has added. With open names, a placeholder replaces the last of them, and
// stands in for ACLs that guard the name and can't be copied.
AclPlan PlanAcls(const AclSet& source, const AclNames& names, const AclSet& here,
                 const std::string& mirror, AclTerms terms = {});

// The ACLs of `here` that cover one of `names`, while no such ACL covers it at the source. Those
// that `mirror` has added are left out, since PlanAcls removes them. So are placeholders.
AclSet AclsOnlyHere(const AclSet& source, const AclNames& names, const AclSet& here,
                    const std::string& mirror);

}  // namespace catamaran::broker::mirror
