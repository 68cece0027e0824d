#include "broker/mirror/controller/own_state.h"

#include "base/text.h"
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
std::string ListOfAcls(const AclSet& acls) {
  constexpr size_t kShownMax = 20;
  std::string text;
  size_t shown = 0;
  for (const metadata::Acl& acl : acls) {
    if (shown++ == kShownMax) return Cat(text, "  and ", acls.size() - kShownMax, " more\n");
    text += Cat("  ", Shown(Describe(acl)), "\n");
  }
  return text;
}

}  // namespace

bool OwnState::IsAdopted(const std::string& topic) const {
  const metadata::TopicRef ours = now.CopyOf(topic);
  return ours != nullptr && ours->mirror->adopted_at != kNoTimestamp;
}

void OwnState::AddConflict(const std::string& fact, std::string_view cure) const {
  if (conflicts == nullptr) return notes->Add(Cat(fact, "That stays, because of --keep-own."));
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

// An ACL has no time, so on an adopted topic each one counts as being from before the failover.
void OwnState::OfAcls() const {
  using enum metadata::AclResource;
  if (!now.mirror.copies_acls || !now.source.acls.has_value()) return;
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
  AclSet added = AclsOnlyHere(*now.source.acls, others, here, now.mirror.name);
  std::erase_if(added, [&](const metadata::Acl& acl) { return revoked.contains(acl); });
  if (!added.empty())
    notes->Add(Cat("These ACLs apply to selected topics or groups here, but not at the source:\n",
                   ListOfAcls(added), "They stay."));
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
