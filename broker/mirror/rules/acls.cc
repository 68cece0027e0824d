#include "broker/mirror/rules/acls.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/source/hidden_names.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/open_names.h"
#include "metadata/image/security_rules.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::Acl;
using metadata::AclEffect;
using metadata::AclPattern;
using metadata::AclResource;

constexpr int64_t kMirroredAclsMax = metadata::kAclsMax * 9 / 10;  // the rest is for people

void ForEachAclOn(const AclSet& all, AclResource resource, AclPattern pattern,
                  const std::string& name, absl::FunctionRef<void(const Acl&)> visit) {
  for (auto it = all.lower_bound({resource, pattern, name});
       it != all.end() && it->resource == resource && it->pattern == pattern && it->name == name;
       ++it)
    visit(*it);
}

bool IsFence(const Acl& acl) {
  return acl.principal == metadata::kEverybody && acl.host == metadata::kWildcard &&
         acl.operation == metadata::AclOperation::kWrite && acl.effect == AclEffect::kDeny;
}

// The empty prefix stands for all names.
Acl PlaceholderForPrefix(AclResource resource, const std::string& prefix) {
  Acl acl =
      PlaceholderFor(resource, prefix.empty() ? std::string(metadata::kWildcard) : prefix, "");
  if (!prefix.empty()) acl.pattern = AclPattern::kPrefixed;
  return acl;
}

bool IsPlaceholder(const Acl& acl) {
  return acl == PlaceholderFor(acl.resource, acl.name, "") ||
         acl == PlaceholderForPrefix(acl.resource, acl.name);
}

std::string TooManyAcls() {
  return Cat("The cluster would have over ", kMirroredAclsMax,
             " ACLs. Give the topics and groups ACLs with prefixes here, and use --no-acls.");
}

// Finds the ACLs of a set that cover a name: by that name, by *, or by a prefix.
class CoveringAcls {
 public:
  explicit CoveringAcls(const AclSet& all) : all_(all) {
    for (const Acl& acl : all) {
      if (acl.pattern == AclPattern::kPrefixed) prefix_sizes_.insert(acl.name.size());
    }
  }

  void ForEach(AclResource resource, const std::string& name,
               absl::FunctionRef<void(const Acl&)> visit) const {
    ForEachAclOn(all_, resource, AclPattern::kLiteral, name, visit);
    ForEachAclOn(all_, resource, AclPattern::kLiteral, "*", visit);
    for (auto size = prefix_sizes_.begin(); size != prefix_sizes_.end() && *size <= name.size();
         ++size)
      ForEachAclOn(all_, resource, AclPattern::kPrefixed, name.substr(0, *size), visit);
  }

 private:
  const AclSet& all_;
  std::set<size_t> prefix_sizes_;
};

// Turns the source's ACLs into literal ones for one name at a time, and tells `plan` what it can't
// copy.
class AclNarrower {
 public:
  AclNarrower(const AclSet& source, bool copies_networks, AclPlan* plan)
      : source_(source), copies_networks_(copies_networks), plan_(*plan) {
    for (const Acl& acl : source) {
      if (acl.resource != AclResource::kTopic && acl.resource != AclResource::kGroup)
        plan_.notes.Add("The source's ACLs on the cluster and on transactional ids aren't copied.");
    }
  }

  AclSet To(AclResource resource, const std::string& name, const std::string& mirror) {
    AclSet all;
    bool lacks_denial = false;
    const auto take = [&](Acl acl) {
      if (IsFence(acl))
        return plan_.notes.Add(
            "A denial of writes to User:* counts as the fence, and isn't copied. If a topic is to "
            "stay read-only, set writes=off here.");
      if (acl.principal.starts_with(metadata::kGroupPrefix))
        plan_.notes.Add(Cat("The ACLs of ", Shown(acl.principal.substr(0, kSelectedNameBytesMax)),
                            " apply to the members that it has here."));
      if (std::exchange(acl.name, name) != name || acl.pattern != AclPattern::kLiteral)
        plan_.notes.Add(
            "ACLs with a prefix or * are copied for each mirrored name. They don't cover topics "
            "and groups that are created here.");
      acl.pattern = AclPattern::kLiteral;
      acl.mirror = mirror;
      if (const absl::Status valid = CheckCopy(acl); valid.ok()) {
        all.insert(std::move(acl));
      } else if (acl.effect == AclEffect::kAllow) {
        plan_.notes.Add(Cat("An ACL of the source isn't copied. ", valid.message()));
      } else {
        lacks_denial = true;
        plan_.problems.Add(Cat("No right on '", name,
                               "' is copied, since a denial isn't valid here. ", valid.message()));
      }
    };
    source_.ForEach(resource, name, take);
    if (lacks_denial)
      std::erase_if(all, [](const Acl& acl) { return acl.effect == AclEffect::kAllow; });
    return all;
  }

 private:
  absl::Status CheckCopy(const Acl& acl) const {
    CATAMARAN_RETURN_IF_ERROR(CheckAcl(acl));
    if (copies_networks_ || !NamesNetwork(acl)) return absl::OkStatus();
    return absl::FailedPreconditionError(Cat("An ACL for the network ", acl.host,
                                             " needs the cluster's setting ",
                                             metadata::kMirroredNetworksName, "=true."));
  }

  const CoveringAcls source_;
  const bool copies_networks_;
  AclPlan& plan_;
};

// Whether the source lets everybody do everything with the names that `guard` covers, as after the
// manual's recipe for a Kafka that allows everyone.
bool AllowsEverybody(const CoveringAcls& source, const Acl& guard) {
  bool allows_all = false;
  bool denies_some = false;
  source.ForEach(guard.resource, guard.name, [&](const Acl& acl) {
    const bool is_narrower = guard.pattern == AclPattern::kPrefixed &&
                             acl.pattern == AclPattern::kLiteral && acl.name != metadata::kWildcard;
    if (is_narrower || IsFence(acl) || IsPlaceholder(acl)) return;
    denies_some |= acl.effect != AclEffect::kAllow;
    allows_all |= acl.principal == metadata::kEverybody && acl.host == metadata::kWildcard &&
                  acl.operation == metadata::AclOperation::kAll;
  });
  return allows_all && !denies_some;
}

// The placeholders for the names under `acl` that move with `choice`. A prefix moves as a whole
// with any of its names. An ACL on all names reaches only as far as the patterns do.
std::vector<Acl> PlaceholdersWithin(const Acl& acl, const NameChoice& choice) {
  const auto stem = [](const NamePattern& pattern) {
    return pattern.text().substr(0, pattern.text().find('*'));
  };
  std::vector<Acl> all;
  if (acl.pattern == AclPattern::kPrefixed) {
    const auto name = choice.names.lower_bound(acl.name);
    const auto is_within = [&](const NamePattern& one) { return stem(one).starts_with(acl.name); };
    if ((name != choice.names.end() && name->starts_with(acl.name)) ||
        absl::c_any_of(choice.patterns, is_within) ||
        SelectedNameUnder(acl.name, /*is_prefix=*/true, choice))
      all.push_back(PlaceholderForPrefix(acl.resource, acl.name));
  } else if (acl.name == metadata::kWildcard) {
    for (const NamePattern& pattern : choice.patterns)
      all.push_back(PlaceholderForPrefix(acl.resource, stem(pattern)));
    for (const std::string& name : choice.names)
      all.push_back(PlaceholderFor(acl.resource, name, ""));
  } else if (choice.Matches(acl.name)) {
    all.push_back(PlaceholderFor(acl.resource, acl.name, ""));
  }
  return all;
}

size_t ChangesOf(const metadata::UpdateSecurityCommand& command) {
  return command.add_acls.size() + command.remove_acls.size();
}

// With too little `room` it only withdraws rights, and returns false. If that takes all of `own`,
// and the name `must_stay_closed`, it leaves a placeholder.
bool PlanName(const AclSet& wanted, const std::vector<Acl>& own, const AclSet& here,
              bool must_stay_closed, int64_t* room, metadata::UpdateSecurityCommand* command) {
  std::vector<Acl> added;
  absl::c_copy_if(wanted, std::back_inserter(added),
                  [&](const Acl& acl) { return !here.contains(acl); });
  const auto denies = [](const Acl& acl) { return acl.effect == AclEffect::kDeny; };
  const int64_t growth = std::ssize(added) - absl::c_count_if(own, [&](const Acl& acl) {
                           return !wanted.contains(acl);
                         });
  const bool fits = growth <= std::max<int64_t>(0, *room);
  const bool lacks_denial = !fits && absl::c_any_of(added, denies);
  const auto goes = [&](const Acl& acl) {
    if (!fits && must_stay_closed && IsPlaceholder(acl)) return false;
    return lacks_denial ? !denies(acl) : !wanted.contains(acl);
  };
  absl::c_copy_if(own, std::back_inserter(command->remove_acls), goes);
  if (!fits && must_stay_closed && !own.empty() && absl::c_all_of(own, goes))
    command->add_acls.push_back(PlaceholderFor(own[0].resource, own[0].name, own[0].mirror));
  if (!fits) return false;
  *room -= growth;
  command->add_acls.insert(command->add_acls.end(), added.begin(), added.end());
  return true;
}

}  // namespace

bool IsGuardedAt(const AclSet& source, AclResource resource, const std::string& name) {
  if (metadata::IsOpenName(source, resource, name)) return false;
  bool allows_all = false;
  bool denies_some = false;
  const auto hear = [&](const Acl& acl) {
    using enum metadata::AclOperation;
    if (acl.operation != kRead && acl.operation != kAll) return;
    denies_some |= acl.effect != AclEffect::kAllow;
    allows_all |= acl.principal == metadata::kEverybody && acl.host == metadata::kWildcard;
  };
  ForEachAclOn(source, resource, AclPattern::kLiteral, name, hear);
  ForEachAclOn(source, resource, AclPattern::kLiteral, "*", hear);
  for (size_t size = 1; size <= name.size(); ++size)
    ForEachAclOn(source, resource, AclPattern::kPrefixed, name.substr(0, size), hear);
  return !allows_all || denies_some;
}

Acl PlaceholderFor(AclResource resource, const std::string& name, const std::string& mirror) {
  Acl acl = metadata::PlaceholderOf(
      {.resource = resource, .pattern = AclPattern::kLiteral, .name = name});
  acl.mirror = mirror;
  return acl;
}

AclSet LackingPlaceholders(const AclSet& source, const Selection& selection, const AclSet& here) {
  const NameChoice every_id{.patterns = {NamePattern("*")}};
  const CoveringAcls theirs(source);
  AclSet lacking;
  const Acl* last = nullptr;
  for (const Acl& acl : source) {
    const bool is_repeat = last != nullptr && last->resource == acl.resource &&
                           last->pattern == acl.pattern && last->name == acl.name;
    last = &acl;
    const NameChoice* choice = acl.resource == AclResource::kTopic             ? &selection.topics
                               : acl.resource == AclResource::kGroup           ? &selection.groups
                               : acl.resource == AclResource::kTransactionalId ? &every_id
                                                                               : nullptr;
    if (is_repeat || choice == nullptr) continue;
    for (Acl& guard : PlaceholdersWithin(acl, *choice)) {
      if (CheckAcl(guard).ok() && LeavesOpen(guard, here) && !AllowsEverybody(theirs, guard))
        lacking.insert(std::move(guard));
    }
  }
  return lacking;
}

std::string NamesUnder(const Acl& acl) {
  return Cat(acl.resource == AclResource::kTopic   ? "topic"
             : acl.resource == AclResource::kGroup ? "group"
                                                   : "transactional id",
             " '", Shown(acl.name.substr(0, kSelectedNameBytesMax)),
             acl.pattern == AclPattern::kPrefixed ? "*'" : "'");
}

void PlanPlaceholders(const AclSet& placeholders, const AclSet& here, AclPlan* plan) {
  int64_t room = kMirroredAclsMax - std::ssize(here);
  for (const auto& command : plan->commands) room -= std::ssize(command.add_acls);
  for (const Acl& acl : placeholders) {
    if (room-- <= 0) return plan->problems.Add(TooManyAcls());
    if (plan->commands.empty() || ChangesOf(plan->commands.back()) >= kAclChangesAtOnce)
      plan->commands.emplace_back();
    plan->commands.back().add_acls.push_back(acl);
    plan->notes.Add(kPlaceholderNote);
  }
}

AclPlan PlanAcls(const AclSet& source, const AclNames& names, const AclSet& here,
                 const std::string& mirror, AclTerms terms) {
  AclPlan plan;
  AclNarrower narrow(source, terms.copies_networks, &plan);
  metadata::UpdateSecurityCommand command;
  int64_t room = kMirroredAclsMax - std::ssize(here);
  bool is_full = false;
  for (const auto& [resource, name] : names) {
    if (name == metadata::kWildcard) continue;  // its ACLs would cover all groups
    std::vector<Acl> own;
    ForEachAclOn(here, resource, AclPattern::kLiteral, name, [&](const Acl& acl) {
      if (acl.mirror == mirror) own.push_back(acl);
    });
    if (is_full && own.empty()) continue;
    AclSet wanted = narrow.To(resource, name, mirror);
    // Without ACLs, the source might have closed the name to all, so this must not open it. And any
    // ACL there forbids what it doesn't allow, even if everybody can read.
    if (terms.has_open_names && wanted.empty() &&
        (!own.empty() || !metadata::IsOpenName(source, resource, name))) {
      const Acl placeholder = PlaceholderFor(resource, name, mirror);
      if (CheckAcl(placeholder).ok()) wanted.insert(placeholder);
      plan.notes.Add(kPlaceholderNote);
    }
    is_full |= !PlanName(wanted, own, here, terms.has_open_names, &room, &command);
    if (ChangesOf(command) >= kAclChangesAtOnce)
      plan.commands.push_back(std::exchange(command, {}));
  }
  if (ChangesOf(command) > 0) plan.commands.push_back(std::move(command));
  if (is_full) plan.problems.Add(TooManyAcls());
  return plan;
}

AclSet AclsOnlyHere(const AclSet& source, const AclNames& names, const AclSet& here,
                    const std::string& mirror) {
  const CoveringAcls theirs(source);
  const CoveringAcls ours(here);
  const auto without_name = [](Acl acl) {
    acl.pattern = AclPattern::kLiteral;
    acl.name.clear();
    return acl;
  };
  AclSet found;
  for (const auto& [resource, name] : names) {
    AclSet at_source;
    theirs.ForEach(resource, name, [&](const Acl& acl) { at_source.insert(without_name(acl)); });
    ours.ForEach(resource, name, [&](const Acl& acl) {
      if (acl.mirror != mirror && !IsPlaceholder(acl) && !at_source.contains(without_name(acl)))
        found.insert(acl);
    });
  }
  return found;
}

}  // namespace catamaran::broker::mirror
