#include "broker/mirror/controller/omissions.h"

#include "base/text.h"
#include "broker/mirror/rules/settings.h"
#include "broker/mirror/source/hidden_names.h"
#include "metadata/image/batch_limit.h"

namespace catamaran::broker::mirror {

void Omissions::Add(std::string_view start, const std::set<std::string>& names,
                    std::string_view end) const {
  if (!names.empty())
    notes->Add(Cat(start, ": ", ListOfNames(names), ".", end.empty() ? "" : " ", end));
}

bool Omissions::OfSelection() const {
  const SourceSnapshot& source = now.source;
  Add("These topics aren't copied, since their names begin with __", source.reserved_topics,
      "If an application needs one, copy its records to a topic with another name.");
  if (source.might_hide) notes->Add(kMightHide);
  Add("These topics of the source aren't selected", source.unselected_topics);
  if (now.mirror.groups.empty())
    notes->Add("The mirror selects no groups, so their offsets aren't copied.");
  Add("These groups of the source aren't selected", source.unselected_groups);
  OfAcls();
  if (now.mirror.adopts_since > 0)
    notes->Add("Quotas aren't compared. Repeat here what was changed at the source.");
  return source.might_hide || !source.reserved_topics.empty();
}

// A group's ACLs are copied only while it has offsets in a mirrored topic.
void Omissions::OfAcls() const {
  const std::optional<AclSet>& acls = now.source.acls;
  if (!now.mirror.copies_acls) {
    if (!acls.has_value() || !acls->empty()) notes->Add("The mirror doesn't copy ACLs.");
    return;
  }
  if (!acls.has_value()) return;
  const NameChoice selected = ScopeOf(now.mirror, *now.image).selection.groups;
  const AclSet& here = *now.image->security()->acls;
  std::set<std::string> with_offsets;
  for (const auto& [name, group] : now.source.groups) {
    if (!group.offsets.empty()) with_offsets.insert(name);
  }
  std::set<std::string> groups;
  for (const metadata::Acl& acl : *acls) {
    if (acl.resource != metadata::AclResource::kGroup || here.contains(acl)) continue;
    const bool is_prefix = acl.pattern == metadata::AclPattern::kPrefixed;
    const auto first = with_offsets.lower_bound(acl.name);
    if (first != with_offsets.end() &&
        (is_prefix ? first->starts_with(acl.name) : *first == acl.name))
      continue;
    if (selected.names.contains(acl.name) || SelectedNameUnder(acl.name, is_prefix, selected))
      groups.insert(is_prefix ? acl.name + "*" : acl.name);
  }
  Add("The ACLs of these groups aren't copied, since they have no offsets in the topics", groups,
      "Add them here for clients that need them, such as the workers of Kafka Connect.");
}

void Omissions::OfDeletedGroups(const CopiedGroups& here) const {
  std::set<std::string> groups;
  for (const std::string& name : here.listed) {
    const auto theirs = now.source.groups.find(name);
    if (theirs == now.source.groups.end() || theirs->second.offsets.empty()) groups.insert(name);
  }
  Add("These groups have copied offsets that the source has deleted, or that are no longer "
      "selected",
      groups, "A clean promotion removes the deleted ones.");
}

void Omissions::OfRecords(const MirrorReport& report) const {
  std::set<std::string> younger;
  std::set<std::string> with_losses;
  std::set<std::string> with_risks;
  for (const std::string& name : topics) {
    const metadata::TopicRef ours = now.CopyOf(name);
    if (ours == nullptr) continue;
    const std::vector<Bounds>& theirs = now.source.topics.at(name).partitions;
    for (size_t i = 0; i < std::min(theirs.size(), ours->partitions.size()); ++i) {
      const metadata::CopyState& copied = ours->partitions[i].feed->copied;
      const Offset start = std::max(report.Of(*ours, i).start, copied.origin);
      if (theirs[i].status.ok() && theirs[i].start < start) younger.insert(name);
      if (copied.skip_to > std::max(copied.origin, Offset(0))) with_losses.insert(name);
      if (copied.trusted_before > Offset(0)) with_risks.insert(name);
    }
  }
  Add("The source has older records than this cluster in these topics", younger,
      "The mirror's --from has left them out, or they were deleted here. 'catamaran mirror "
      "describe SOURCE TOPIC' shows the offsets.");
  Add("These topics have skipped records that were lost before they were copied", with_losses);
  Add("These topics can have keys that the source has deleted, or records that it has aborted",
      with_risks, "Their keys differed or weren't compared, and --accept-loss has kept them.");
}

void Omissions::OfClients() const {
  for (const auto& [name, group] : now.source.groups) {
    if (group.is_queue && !group.offsets.empty())
      notes->Add(
          Cat("Queue ", ListOfNames({name}), " continues at its first unfinished records",
              group.finished.empty() ? "" : " that aren't scheduled, and keeps its scheduled jobs",
              ", so later ones can come again. "
              "Its earlier dead records can't be redriven here. The source can't show "
              "whether its gRPC workers have stopped."));
  }
  std::set<std::string> without_members;
  for (const auto& [name, group] : now.source.groups) {
    if (group.has_no_protocol && !group.offsets.empty()) without_members.insert(name);
  }
  Add("The source can't show whether the clients of these groups have stopped, since they commit "
      "without members",
      without_members);
}

void Omissions::OfOtherEffects() const {
  std::map<std::string, std::set<std::string>> names;  // by the effect
  const int64_t batch_limit = metadata::BatchLimitOf(now.image->configs());
  for (const auto& [name, theirs] : now.source.topics) {
    if (!topics.contains(name)) continue;
    for (const std::string& effect : OtherEffects(theirs.settings, batch_limit))
      names[effect].insert(name);
  }
  for (const auto& [effect, some] : names)
    Add("A copied setting has another effect here in these topics", some, effect);
}

void Omissions::OfSettings() const {
  OfOtherEffects();
  for (const std::string& name : topics) {
    const metadata::TopicRef ours = now.image->FindTopic(name);
    if (ours == nullptr || !ours->mirror) continue;
    for (const auto& [key, value] : ours->mirror->differing)
      notes->Add(Cat("Topic '", name, "' doesn't have the source's ", key, "=", value, "."));
  }
}

}  // namespace catamaran::broker::mirror
