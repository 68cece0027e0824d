#include "broker/mirror/controller/own_state.h"

#include "base/text.h"
#include "metadata/image/descent.h"
#include "metadata/image/open_names.h"
#include "metadata/image/security_rules.h"

namespace catamaran::broker::mirror {
namespace {

std::optional<Offset> CommittedIn(const SourceGroup& group, const std::string& topic,
                                  PartitionIndex partition) {
  const auto offsets = group.offsets.find(topic);
  if (offsets == group.offsets.end() || !offsets->second.contains(partition.value()))
    return std::nullopt;
  return offsets->second.at(partition.value()).first;
}

// One on each line.
std::string ListOfAcls(const AclSet& acls,
                       std::string (*describe)(const metadata::Acl&) = metadata::Describe) {
  constexpr size_t kShownMax = 20;
  std::string text;
  size_t shown = 0;
  for (const metadata::Acl& acl : acls) {
    if (shown++ == kShownMax) return Cat(text, "  and ", acls.size() - kShownMax, " more\n");
    text += Cat("  ", Shown(describe(acl)), "\n");
  }
  return text;
}

}  // namespace

bool OwnState::IsAdopted(const std::string& topic) const {
  const metadata::TopicRef ours = now.CopyOf(topic);
  return ours != nullptr && ours->mirror->adopted_at != kNoTimestamp;
}

void OwnState::AddConflict(const std::string& fact, std::string_view cure) const {
  if (conflicts == nullptr)
    return notes->Add(Cat(fact, "That stays, because of ", accepted_by, "."));
  conflicts->Add(Cat(fact, cure, " To keep what this cluster has, promote with --keep-own."));
}

std::set<std::string> OwnState::OfGroups(const CopiedGroups& here) const {
  const NameChoice selected = ScopeOf(now.mirror, *now.image).selection.groups;
  const SourceGroup absent;
  std::set<std::string> differing;  // the source has the group, too
  std::set<std::string> deleted;    // from before an adoption
  std::set<std::string> only_here;
  for (const auto* list : {&here.own, &here.before_adoption}) {
    for (const CopiedOffset& ours : *list) {
      const metadata::TopicRef topic = now.image->FindTopic(ours.partition.topic);
      if (topic == nullptr || !topics.contains(topic->name)) continue;
      const auto found = now.source.groups.find(ours.group);
      const SourceGroup& group = found != now.source.groups.end() ? found->second : absent;
      const std::optional<Offset> theirs =
          CommittedIn(group, topic->name, ours.partition.partition);
      // The source's offsets replace a queue's start, and offsets from before the adoption.
      const bool is_old = ours.is_queue ? IsAdopted(topic->name) : list == &here.before_adoption;
      if (theirs.has_value() && (ours.is_queue || is_old || *theirs == ours.offset)) continue;
      if (is_old && selected.Matches(ours.group)) {
        deleted.insert(ours.group);
      } else if (ours.is_queue || !group.has_offsets) {
        only_here.insert(ours.group);
      } else if (differing.insert(ours.group).second) {
        AddConflict(
            Cat("Group ", ListOfNames({ours.group}), " has committed the offset ",
                ours.offset.value(), " in ", PartitionName(topic->name, ours.partition.partition),
                " here, and the source has ", theirs ? Cat(theirs->value()) : "none", ". "),
            "If that was a test, run 'catamaran group delete GROUP --topic TOPIC' here, so "
            "that the group gets the source's offsets.");
      }
    }
  }
  if (!deleted.empty())
    AddConflict(Cat("These groups or queues have offsets from before the adoption here, which the "
                    "source doesn't have: ",
                    ListOfNames(deleted), ". "),
                "If they were deleted there, delete them here, too.");
  if (!only_here.empty())
    notes->Add(
        Cat("These groups or queues keep offsets that only this cluster has, or that aren't "
            "selected: ",
            ListOfNames(only_here), "."));
  differing.merge(deleted);
  return differing;
}

void OwnState::OfRights() const {
  OfAcls();
  OfOpenNames();
  OfUsers();
}

// An ACL has no time, so on an adopted topic each one counts as being from before the failover.
void OwnState::OfAcls() const {
  using enum metadata::AclResource;
  if (!now.source.acls.has_value()) return;
  AclNames adopted;
  AclNames others;
  for (const std::string& name : topics)
    (IsAdopted(name) ? adopted : others).insert({kTopic, name});
  for (const auto& [name, group] : now.source.groups) {
    for (const auto& [topic, offsets] : group.offsets) {
      if (topics.contains(topic)) (IsAdopted(topic) ? adopted : others).insert({kGroup, name});
    }
  }
  const AclSet& here = *now.image->security()->acls;
  if (!adopted.empty()) {
    const NameChoice selected = ScopeOf(now.mirror, *now.image).selection.groups;
    for (const metadata::Acl& acl : here) {
      if (acl.resource == kGroup && acl.pattern == metadata::AclPattern::kLiteral &&
          acl.name != metadata::kWildcard && selected.Matches(acl.name))
        others.insert({kGroup, acl.name});
    }
  }
  const AclSet revoked = AclsOnlyHere(*now.source.acls, adopted, here, now.mirror.name);
  if (!revoked.empty())
    AddConflict(Cat("These ACLs apply to adopted topics or their groups here, but not at the "
                    "source:\n",
                    ListOfAcls(revoked)),
                "If they were removed there, remove them here with 'catamaran acl remove'.");
  if (!now.mirror.copies_acls) {
    AclSet denials = AclsOnlyHere(here, adopted, *now.source.acls, now.mirror.name);
    std::erase_if(
        denials, [](const metadata::Acl& acl) { return acl.effect != metadata::AclEffect::kDeny; });
    if (!denials.empty())
      AddConflict(Cat("These denials apply to adopted topics or their groups at the source, but "
                      "not here:\n",
                      ListOfAcls(denials)),
                  "Add them here with 'catamaran acl deny'.");
    return;
  }
  AclSet added = AclsOnlyHere(*now.source.acls, others, here, now.mirror.name);
  std::erase_if(added, [&](const metadata::Acl& acl) { return revoked.contains(acl); });
  if (!added.empty())
    notes->Add(Cat("These ACLs apply to selected topics or groups here, but not at the source:\n",
                   ListOfAcls(added), "They stay."));
}

void OwnState::OfOpenNames() const {
  if (now.source.hides_acls && HasOpenNames(*now.image) && !now.mirror.is_promoted)
    return AddConflict(
        Cat("Names that the source guards might be open to everybody here (",
            metadata::kOpenNamesName, "), since the mirror's user can't read its ACLs. "),
        "Give that user Describe on that cluster.");
  AclSet opened = now.OpenedNames();
  std::erase_if(opened, [this](const metadata::Acl& acl) { return !now.LeavesToPerson(acl); });
  if (opened.empty()) return;
  AddConflict(Cat("ACLs guard these names at the source, and they are open to everybody here (",
                  metadata::kOpenNamesName, "):\n", ListOfAcls(opened, NamesUnder)),
              "Give their applications rights with 'catamaran acl allow', which closes the names "
              "to all others.");
}

// Each cluster salts its own passwords, so they can't be compared. One that the source has changed
// since its promotion counts as different until it's set here after the adoption.
void OwnState::OfUsers() const {
  std::optional<int64_t> promoted_at;  // the source's revision
  for (const std::string& name : topics) {
    if (!IsAdopted(name)) continue;
    const metadata::ConfigValues& settings = now.source.topics.at(name).settings;
    const auto given = settings.find(metadata::kPromotionRevisionName);
    promoted_at =
        std::min(promoted_at.value_or(INT64_MAX),
                 given == settings.end() ? 0 : ParseNumber<int64_t>(given->second).value_or(0));
  }
  if (!promoted_at.has_value()) return;
  if (!now.source.users.has_value())
    return AddConflict("The users aren't compared, since the source doesn't show them. ",
                       "Give the mirror's user Describe on that cluster.");
  const auto& theirs = *now.source.users;
  const auto& ours = *now.image->security()->users;
  const int64_t adopted_at =
      now.mirror.adopts_since > 0 ? now.mirror.adopts_since : now.mirror.revision;
  const bool shows_all = theirs.empty() || theirs.begin()->second.groups.has_value();
  std::set<std::string> only_here;
  std::set<std::string> only_there;
  std::set<std::string> other_groups;
  std::set<std::string> other_passwords;
  for (const auto& [name, user] : ours) {
    if (!theirs.contains(name) && (shows_all || !user.credentials.empty())) only_here.insert(name);
  }
  for (const auto& [name, user] : theirs) {
    const auto here = ours.find(name);
    if (here == ours.end()) {
      if (name != now.source.own_user) only_there.insert(name);
      continue;
    }
    if (user.groups.has_value() && *user.groups != here->second.groups) other_groups.insert(name);
    if (user.has_password == here->second.credentials.empty() ||
        (user.password_version > *promoted_at &&
         here->second.password_version.value() <= adopted_at))
      other_passwords.insert(name);
  }
  const auto add = [this](std::string_view fact, const std::set<std::string>& names,
                          std::string_view cure) {
    if (!names.empty()) AddConflict(Cat(fact, ": ", ListOfNames(names), ". "), cure);
  };
  add("These users exist here, but not at the source", only_here,
      "If they were deleted there, delete them here with 'catamaran user delete'.");
  add("These users exist at the source, but not here", only_there,
      "Create them with 'catamaran user create'.");
  add("These users are in other groups at the source", other_groups,
      "Give them the same groups here.");
  add("The source has changed or removed the passwords of these users", other_passwords,
      "Set or remove them here, too.");
  if (!shows_all)
    notes->Add("The source's version doesn't show its users' groups and changes of passwords.");
}

void OwnState::OfTopics() const {
  const SurveyScope scope = ScopeOf(now.mirror, *now.image);
  std::set<std::string> fenced;
  std::set<std::string> writable;
  for (const std::string& name : scope.adoptable) {
    const metadata::TopicRef ours = now.image->FindTopic(name);
    if (ours->internal || now.source.topics.contains(name) ||
        now.source.denied_topics.contains(name))
      continue;
    const auto writes = ours->configs.find(metadata::kWritesName);
    (writes != ours->configs.end() && writes->second == "off" ? fenced : writable).insert(name);
  }
  if (!fenced.empty())
    AddConflict(Cat("These selected topics wait for an adoption with writes=off, but the source "
                    "doesn't have them: ",
                    ListOfNames(fenced), ". "),
                "They were deleted there, or never copied, so this can be their last copy. Decide "
                "whether you need them, and leave them out with '!NAME' in --topics.");
  if (!writable.empty())
    notes->Add(Cat("Only this cluster has these selected topics: ", ListOfNames(writable), "."));
}

}  // namespace catamaran::broker::mirror
