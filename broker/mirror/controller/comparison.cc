#include "broker/mirror/controller/comparison.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/kafka_wire/records.h"
#include "broker/mirror/rules/adoption.h"
#include "broker/mirror/rules/settings.h"
#include "broker/mirror/rules/tables.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/group_config.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/open_names.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::broker::mirror {
namespace {

bool IsFrom(const metadata::TopicState& ours, const metadata::Mirror& mirror,
            const SourceTopic& theirs) {
  return ours.mirror && ours.mirror->IsOf(mirror) &&
         (ours.mirror->source_id.uuid.is_nil() || ours.mirror->source_id == theirs.id);
}

// Removes the ACLs of topics that were deleted here. The next one with such a name would inherit
// them. With open names, they stay for a topic that is yet to be created, or that can be undeleted.
// If they are all that guards another topic with that name, a placeholder takes their place. It
// names no mirror, and so is no orphan itself.
metadata::UpdateSecurityCommand RemoveOrphanedAcls(const Comparison& now) {
  constexpr auto kTopic = metadata::AclResource::kTopic;
  const auto is_ours = [&now](const metadata::TopicRef& topic) {
    return topic != nullptr && topic->mirror && topic->mirror->mirror == now.mirror.name;
  };
  const bool has_open_names = HasOpenNames(*now.image);
  std::map<std::string_view, bool> in_trash;  // whether one with that name is ours
  for (const auto& [directory, topic] : now.image->trash()) in_trash[topic->name] |= is_ours(topic);
  metadata::UpdateSecurityCommand command;
  const AclSet& here = *now.image->security()->acls;
  for (auto next = here.lower_bound({kTopic, metadata::AclPattern::kLiteral});
       next != here.end() && next->resource == kTopic &&
       next->pattern == metadata::AclPattern::kLiteral &&
       command.remove_acls.size() + command.add_acls.size() < kAclChangesAtOnce;) {
    const std::string& name = next->name;
    const auto first = next;
    while (next != here.end() && next->resource == kTopic && next->pattern == first->pattern &&
           next->name == name)
      ++next;
    const auto is_copied = [&now](const metadata::Acl& acl) {
      return acl.mirror == now.mirror.name;
    };
    const metadata::TopicRef topic = now.image->FindTopic(name);
    const auto deleted = in_trash.find(name);
    const bool can_come = (deleted != in_trash.end() && deleted->second) ||
                          (topic == nullptr && now.source.topics.contains(name));
    if (is_ours(topic) || (has_open_names && can_come)) continue;
    std::copy_if(first, next, std::back_inserter(command.remove_acls), is_copied);
    const bool has_records = topic != nullptr || deleted != in_trash.end();
    // Another mirror might remove its own in the same moment.
    const auto can_go = [](const metadata::Acl& acl) { return !acl.mirror.empty(); };
    if (has_open_names && has_records && std::any_of(first, next, is_copied) &&
        std::all_of(first, next, can_go) && metadata::IsOpenPrefix(here, kTopic, name))
      command.add_acls.push_back(PlaceholderFor(kTopic, name, /*mirror=*/""));
  }
  return command;
}

AclTerms TermsOfAcls(const metadata::MetadataImage& image) {
  return {.copies_networks =
              DynamicValue(image.configs(), kNoBroker, metadata::kMirroredNetworksName) != "false",
          .has_open_names = HasOpenNames(image)};
}

// Whether the records of that topic of the source can be under its name here (A6 in
// broker/security/README.md). Unavailable: the next snapshot can tell.
absl::Status CheckCopyStaysGuarded(const Comparison& now, const std::string& name) {
  if (!IsOpenTopic(*now.image, name)) return absl::OkStatus();
  if (now.source.hides_acls) {
    return metadata::OpenTopicError(
        name,
        "The source might guard it: the mirror can't read its ACLs, which needs Describe on that "
        "cluster.");
  }
  if (!now.source.acls.has_value())
    return absl::UnavailableError("No ACL covers it here, and the source's ACLs aren't read yet.");
  // A copy of the ACLs must also keep those out who can read the topic, but not write or delete it.
  constexpr auto kTopic = metadata::AclResource::kTopic;
  if (now.mirror.copies_acls ? metadata::IsOpenName(*now.source.acls, kTopic, name)
                             : !IsGuardedAt(*now.source.acls, kTopic, name))
    return absl::OkStatus();
  if (now.mirror.copies_acls && now.image->FindTopic(name) == nullptr)
    return absl::UnavailableError("It waits until its ACLs are copied.");
  return metadata::OpenTopicError(name, "ACLs guard it at the source.");
}

// For a mirror that copies no ACLs, or can't read them. A copy's name can become open after its
// creation, or the source can begin to guard it. A stop of the copy would leave the records that it
// has already.
AclPlan CloseOpenCopies(const Comparison& now) {
  AclPlan plan;
  if (!HasOpenNames(*now.image)) return plan;
  for (const auto& [name, theirs] : now.source.topics) {
    const absl::Status guarded =
        now.CopyOf(name) != nullptr ? CheckCopyStaysGuarded(now, name) : absl::OkStatus();
    if (guarded.ok()) continue;
    if (!now.source.acls.has_value()) {
      if (now.source.hides_acls) plan.problems.Add(std::string(guarded.message()));
      continue;
    }
    if (plan.commands.empty() || plan.commands.back().add_acls.size() == kAclChangesAtOnce)
      plan.commands.emplace_back();
    plan.commands.back().add_acls.push_back(
        PlaceholderFor(metadata::AclResource::kTopic, name, now.mirror.name));
  }
  if (!plan.commands.empty()) plan.notes.Add(kPlaceholderNote);
  return plan;
}

// Its settings follow in the next round.
absl::StatusOr<std::optional<metadata::MirrorTopicCommand>> AsAdoption(
    metadata::MirrorTopicCommand command, const SourceTopic& theirs,
    const metadata::MetadataImage& image) {
  const metadata::TopicRef ours = image.FindTopic(command.name);
  CATAMARAN_ASSIGN_OR_RETURN(command.feeds, ReadDescent(*ours, theirs.settings));
  if (metadata::EffectiveTopicConfig(ours->configs, ClusterTopicDefaults(image.configs()))
          .takes_writes)
    return absl::FailedPreconditionError(
        Cat("To adopt it, stop its clients here, and run 'catamaran topic alter ", ours->name,
            " --set writes=off'."));
  command.version = ours->version;
  for (size_t i = 0; i < std::min(command.feeds.size(), theirs.partitions.size()); ++i) {
    CATAMARAN_RETURN_IF_ERROR(theirs.partitions[i].status);
    command.feeds[i].source_end = theirs.partitions[i].end;  // a forced leap begins there
  }
  for (const auto& [name, value] : ours->configs) {
    if (absl::c_linear_search(kCopiedSettings, name) ||
        absl::c_linear_search(kCopiedTableSettings, name))
      command.state.copied[name] = value;
  }
  return command;
}

bool HasStopped(const metadata::TopicState& topic, PartitionIndex index) {
  const auto& feed = topic.partitions[static_cast<size_t>(index.value())].feed;
  return feed && feed->has_stopped();
}

// A report has only the text of its feed's last error.
bool IsDenied(const FeedReport& feed) {
  return feed.trouble ==
         SourceError(kafka::FetchRequest::kApi, kafka::ErrorCode::kTopicAuthorizationFailed)
             .message();
}

// Adds the ends of all partitions that can catch up. False, with a remark: one isn't known.
bool AddEnds(const Comparison& now, OffsetSet* set, Remarks* remarks) {
  // If a topic waits for its ACLs, and the mirror has none left to change, it has reached its
  // limit.
  std::optional<bool> are_acls_settled;
  const auto lacks_room_for_acls = [&](const std::string& name) {
    if (!now.source.acls.has_value() || !absl::IsUnavailable(CheckCopyStaysGuarded(now, name)))
      return false;
    if (!are_acls_settled.has_value()) are_acls_settled = now.Acls().commands.empty();
    return *are_acls_settled;
  };
  for (const auto& [name, theirs] : now.source.topics) {
    const metadata::TopicRef ours = now.CopyOf(name);
    const metadata::TopicRef any = now.image->FindTopic(name);
    if (any != nullptr && any->mirror && any->mirror->IsOf(now.mirror) && !any->mirror->follows() &&
        !now.AwaitsAdoption(name))
      continue;
    const size_t present = ours != nullptr ? ours->partitions.size() : 0;
    if (present < theirs.partitions.size() && !now.NeedsPerson(name) &&
        !lacks_room_for_acls(name)) {
      remarks->Add(Cat("Group offsets wait for topic '", name,
                       "'. It isn't mirrored with all its partitions."));
      return false;
    }
    for (const Bounds& bounds : theirs.partitions) {
      const PartitionIndex index(bounds.partition);
      if (static_cast<size_t>(bounds.partition) >= present || HasStopped(*ours, index)) {
        set->stopped.insert(name);
      } else if (bounds.status.ok()) {
        set->ends[{ours->id, index}] = {bounds.epoch, bounds.end};
      } else {
        remarks->Add(Cat("Group offsets wait for topic '", name, "'. ", bounds.status.message()));
        return false;
      }
    }
  }
  for (const std::string& name : now.source.denied_topics) {
    if (!now.source.topics.contains(name)) set->stopped.insert(name);
  }
  for (const metadata::TopicRef& ours : TopicsOf(now.mirror, *now.image)) {
    for (int32_t index = 0; ours->mirror->follows() && index < std::ssize(ours->partitions);
         ++index) {
      const TopicPartitionId id{ours->id, PartitionIndex(index)};
      if (!set->ends.contains(id) && !HasStopped(*ours, id.partition)) set->unlisted.insert(id);
    }
  }
  return true;
}

// Whether the group is a queue of a topic that follows.
bool IsCopiedQueue(const Comparison& now, const std::string& name) {
  const SourceGroup& theirs = now.source.groups.at(name);
  const auto follows = [&now](const auto& topic) { return now.CopyOf(topic.first) != nullptr; };
  return theirs.is_queue && IsPrintableName(name) && absl::c_any_of(theirs.offsets, follows);
}

// What the copy of a queue's position has beyond its start (Q13 in docs/invariants.md). The set
// waits for the records up to `end`, which was read later. So only a source that has lost records
// is past that, and other records can have taken their offsets.
FinishedJobs FinishedJobsToCopy(const SourceGroup& theirs, const std::string& topic,
                                int32_t partition, Offset end) {
  const auto all = theirs.finished.find(topic);
  if (all == theirs.finished.end() || !all->second.contains(partition)) return {};
  const auto [below, before] = all->second.at(partition);
  return below <= end ? FinishedJobs{below, before} : FinishedJobs();
}

// Adds a remark if the queue lacks settings here. False: its offsets aren't copied either. With its
// offsets, a promotion by force at least skips none of its jobs.
bool ReviewQueue(const Comparison& now, const std::string& name, Remarks* remarks) {
  const SourceGroup& theirs = now.source.groups.at(name);
  const bool has_rules =
      IsCopiedQueue(now, name) && metadata::EffectiveQueueConfig(theirs.settings).jobs.any();
  const auto lacking = now.PlanQueue(name);
  if (absl::IsAlreadyExists(lacking.status())) {
    remarks->Add(Cat("Queue '", name, "' isn't copied. ", lacking.status().message()));
    return false;
  }
  if (!lacking.ok() || !lacking->empty())
    remarks->Add(Cat("Queue '", name, "' lacks its settings, so it might drop jobs that fail",
                     has_rules ? ", and ignores their times and its filter. " : ". ",
                     lacking.ok() ? "They aren't stored yet." : lacking.status().message()));
  return true;
}

}  // namespace

void OffsetSet::DropStopped(const MirrorReport& report, const metadata::MetadataImage& image) {
  const size_t dropped = std::erase_if(ends, [&](const auto& entry) {
    const TopicPartitionId& id = entry.first;
    const metadata::TopicRef topic = image.FindTopic(id.topic);
    if (topic == nullptr || !topic->mirror->follows()) return false;
    if (!HasStopped(*topic, id.partition) &&
        !IsDenied(report.Of(*topic, static_cast<size_t>(id.partition.value()))))
      return false;
    stopped.insert(topic->name);
    return true;
  });
  if (dropped == 0) return;
  std::erase_if(offsets, [this](const CopiedOffset& one) { return !ends.contains(one.partition); });
  groups = 0;
  for (size_t i = 0; i < offsets.size(); ++i)
    groups += i == 0 || offsets[i].group != offsets[i - 1].group;
}

std::string ExplainStoppedTopics(const std::set<std::string>& stopped) {
  return Cat(
      "Group offsets don't wait for these topics, which can't catch up: ", ListOfNames(stopped),
      ". The offsets in them are old. A group that writes to one of them can be past records "
      "whose results this cluster lacks.");
}

std::string OffsetSet::Awaits(const MirrorReport& report,
                              const metadata::MetadataImage& image) const {
  for (const FeedReport& feed : report.feeds) {
    if (feed.source_epoch.has_value() && unlisted.contains(feed.partition))
      return "the source hasn't listed all partitions.";
  }
  for (const auto& [id, end] : ends) {
    const metadata::TopicRef topic = image.FindTopic(id.topic);
    if (topic == nullptr || !topic->mirror->follows())
      return "a topic was just deleted or promoted here.";
    const FeedReport& feed = report.Of(*topic, static_cast<size_t>(id.partition.value()));
    // Before that comparison, the same offsets can be other records.
    if (feed.source_epoch >= end.epoch && feed.stable >= end.start) continue;
    const std::string name = PartitionName(topic->name, id.partition);
    if (feed.source_epoch < end.epoch || feed.end < Offset(0))
      return Cat(name, " isn't following.");
    if (feed.end < end.start)
      return Cat(name, " is at offset ", feed.end.value(), " of ", end.start.value(), ".");
    return Cat(name, " has an open transaction from offset ", feed.stable.value(), ".");
  }
  return "";
}

bool OffsetSet::IsUndoneBy(const OffsetSet& later) const {
  if (!absl::c_includes(later.unlisted, unlisted)) return true;
  return absl::c_any_of(ends, [&](const auto& entry) {
    const auto now = later.ends.find(entry.first);
    return now == later.ends.end() || now->second.start < entry.second.start ||
           now->second.epoch < entry.second.epoch;
  });
}

SurveyScope ScopeOf(const metadata::Mirror& mirror, const metadata::MetadataImage& image) {
  SurveyScope scope{.lists_denied = true};
  Selection& selection = scope.selection;
  if (!mirror.is_promoted) {
    selection.acls = mirror.copies_acls;
    scope.wants_acls = HasOpenNames(image);
    selection.topics = NameChoice::Of(SourceResource::kTopic, mirror.topics).value_or(NameChoice());
    selection.groups = NameChoice::Of(SourceResource::kGroup, mirror.groups).value_or(NameChoice());
  }
  for (const auto& [name, topic] : image.topics()) {
    if (Adopts(mirror, *topic) && selection.topics.Matches(name)) scope.adoptable.insert(name);
  }
  for (const metadata::TopicRef& topic : TopicsOf(mirror, image)) {
    if (scope.adoptable.contains(topic->name)) continue;
    selection.topics.names.insert(topic->name);
    if (!topic->mirror->follows()) scope.promoted.insert(topic->name);
    scope.has_adopted |= topic->mirror->follows() && topic->mirror->adopted_at != kNoTimestamp;
  }
  return scope;
}

metadata::TopicRef Comparison::CopyOf(const std::string& name) const {
  const metadata::TopicRef ours = image->FindTopic(name);
  const auto theirs = source.topics.find(name);
  const bool is_copy =
      ours != nullptr && theirs != source.topics.end() && IsFrom(*ours, mirror, theirs->second);
  return is_copy && ours->mirror->follows() ? ours : nullptr;
}

bool Comparison::AwaitsAdoption(const std::string& name) const {
  const metadata::TopicRef ours = image->FindTopic(name);
  return ours != nullptr && source.topics.at(name).has_descent && Adopts(mirror, *ours);
}

absl::StatusOr<std::optional<metadata::MirrorTopicCommand>> Comparison::PlanTopic(
    const std::string& name) const {
  const SourceTopic& theirs = source.topics.at(name);
  const metadata::TopicRef ours = image->FindTopic(name);
  metadata::MirrorTopicCommand command{
      .name = name,
      .partition_count = static_cast<int32_t>(theirs.partitions.size()),
      .state = {mirror.name, mirror.cluster_id, theirs.id}};
  command.state.ignores_from = mirror.has_first_topics;
  if (AwaitsAdoption(name) || (ours == nullptr && !mirror.is_promoted))
    CATAMARAN_RETURN_IF_ERROR(CheckCopyStaysGuarded(*this, name));
  if (AwaitsAdoption(name)) return AsAdoption(command, theirs, *image);
  if (ours != nullptr && !(ours->mirror && ours->mirror->IsOf(mirror)))
    return absl::AlreadyExistsError(
        "This cluster has its own topic with that name. If the source has promoted a copy of it, "
        "use 'catamaran mirror alter --adopt'. Otherwise leave it out with '!NAME' in --topics. Or "
        "delete it, if 'catamaran topic delete TOPIC --dry-run' shows no records that you need.");
  if (ours != nullptr ? CopyOf(name) == nullptr : mirror.is_promoted) return std::nullopt;
  if (ours != nullptr) {
    command.version = ours->version;
    command.state = *ours->mirror;
  }
  const metadata::ConfigValues own = ours != nullptr ? ours->configs : metadata::ConfigValues();
  CATAMARAN_ASSIGN_OR_RETURN(command.set, FollowSettings(theirs.settings, own, &command.state));
  FollowTable(theirs.settings, own, &command.set, &command.state);
  if (mirror.copies_safeguards)
    FollowSafeguards(theirs.settings, own, !mirror.subjects.empty(), &command.set, &command.state);
  const bool is_current = ours != nullptr && command.set.empty() &&
                          command.state == *ours->mirror &&
                          ours->partitions.size() >= theirs.partitions.size();
  return is_current ? std::nullopt : std::optional(command);
}

absl::StatusOr<metadata::ConfigValues> Comparison::PlanQueue(const std::string& name) const {
  if (!IsCopiedQueue(*this, name)) return metadata::ConfigValues();
  const auto is_local = [this](const std::string& topic) {
    const metadata::TopicRef found = image->FindTopic(topic);
    return found != nullptr && !(found->mirror && found->mirror->IsOf(mirror));
  };
  const metadata::ConfigValues ours = image->configs().OfGroup(name).values;
  if (absl::c_any_of(metadata::EffectiveQueueConfig(ours).topics, is_local))
    return absl::AlreadyExistsError(
        "A queue with that name reads this cluster's own topics. Delete it, or leave it out with "
        "'!NAME' in --groups.");
  CATAMARAN_ASSIGN_OR_RETURN(auto set, FollowQueueSettings(source.groups.at(name).settings, ours));
  // The controller would refuse the other settings with it. The next comparison after the upgrade
  // copies it.
  if (image->feature_level() < metadata::kFeatureLevelOfSafeDefaults)
    set.erase(metadata::kDeadRecordsName);
  if (absl::c_any_of(metadata::EffectiveQueueConfig(set).topics, is_local))
    return absl::PermissionDeniedError(
        "Its share.topics would name a topic that isn't this mirror's. Leave the queue out of "
        "--groups, and set it up here.");
  const auto dead = set.find(metadata::kDeadLetterTopicName);
  if (dead == set.end() || !is_local(dead->second)) return set;
  return absl::PermissionDeniedError(
      Cat("Its dead letters would go to this cluster's own topic '", dead->second,
          "'. To allow that, set it with 'catamaran queue alter --dead-letters'."));
}

bool Comparison::NeedsPerson(const std::string& name) const {
  if (source.denied_topics.contains(name) || (rejected_topics && rejected_topics->contains(name)))
    return true;
  const auto command = PlanTopic(name);
  if (command.ok()) return !command->has_value();  // the source has created the topic again
  if (absl::IsUnavailable(CheckCopyStaysGuarded(*this, name)) && CopyOf(name) == nullptr)
    return false;
  const bool has_invalid_settings =
      !source.topics.at(name).settings.empty() && !AwaitsAdoption(name);
  return has_invalid_settings || !absl::IsUnavailable(command.status());
}

std::optional<OffsetSet> Comparison::Offsets(Remarks* remarks) const {
  OffsetSet set;
  if (!source.has_all_topics || !AddEnds(*this, &set, remarks)) return std::nullopt;
  for (const auto& [group, theirs] : source.groups) {
    if (!ReviewQueue(*this, group, remarks)) continue;
    // Without share.times=headers, a leader here would read past them.
    const bool copies_finished =
        !theirs.finished.empty() &&
        metadata::EffectiveQueueConfig(image->configs().OfGroup(group).values).jobs.obeys_headers;
    const size_t before = set.offsets.size();
    for (const auto& [name, offsets] : theirs.offsets) {
      const metadata::TopicRef ours = CopyOf(name);
      for (const auto& [partition, offset] : offsets) {
        const auto end =
            set.ends.find({ours != nullptr ? ours->id : TopicId(), PartitionIndex(partition)});
        if (end == set.ends.end()) continue;
        if (IsPrintableName(group) && offset.second.size() <= kOffsetMetadataBytesMax) {
          set.offsets.push_back({group, end->first, std::min(offset.first, end->second.start),
                                 offset.second, theirs.is_queue});
          if (copies_finished)
            set.offsets.back().finished =
                FinishedJobsToCopy(theirs, name, partition, end->second.start);
        } else {
          remarks->Add(Cat("Group '", Shown(group.substr(0, kGroupNameBytesMax)),
                           "' has a name or metadata that isn't valid here. Delete it, or select "
                           "other groups."));
        }
      }
    }
    set.groups += set.offsets.size() > before;
  }
  return set;
}

AclPlan Comparison::Acls(bool foresees) const {
  using enum metadata::AclResource;
  if (mirror.is_promoted) return {};
  if (!mirror.copies_acls) return foresees ? AclPlan() : CloseOpenCopies(*this);
  if (const metadata::UpdateSecurityCommand orphans = RemoveOrphanedAcls(*this);
      !orphans.remove_acls.empty() && !foresees)
    return {.commands = {orphans}};
  if (!source.acls.has_value()) return foresees ? AclPlan() : CloseOpenCopies(*this);
  const AclTerms terms = TermsOfAcls(*image);
  const bool looks_ahead = foresees || terms.has_open_names;
  AclNames names;
  for (const auto& [name, theirs] : source.topics) {
    if (CopyOf(name) != nullptr || (looks_ahead && image->FindTopic(name) == nullptr))
      names.insert({kTopic, name});
  }
  for (const auto& [name, group] : source.groups) {
    const auto is_mirrored = [&](const auto& topic) {
      return names.contains({kTopic, topic.first});
    };
    if (IsPrintableName(name) && absl::c_any_of(group.offsets, is_mirrored))
      names.insert({kGroup, name});
  }
  const auto plan_for = [&](const AclSet& present) {
    AclPlan plan = PlanAcls(*source.acls, names, present, mirror.name, terms);
    AclSet opened = OpenedNames();
    std::erase_if(opened, [&](const metadata::Acl& acl) {
      return LeavesToPerson(acl) || (acl.pattern == metadata::AclPattern::kLiteral &&
                                     names.contains({acl.resource, acl.name}));
    });
    PlanPlaceholders(opened, present, &plan);
    return plan;
  };
  if (foresees) return plan_for({});
  // A right is also withdrawn from what the source has deleted, but not from a group that has
  // moved.
  const AclSet& here = *image->security()->acls;
  const SurveyScope scope = ScopeOf(mirror, *image);
  for (const metadata::Acl& acl : here) {
    if (acl.mirror != mirror.name) continue;
    const metadata::TopicRef topic = image->FindTopic(acl.name);
    const bool follows = acl.resource == kTopic
                             ? topic != nullptr && topic->mirror && topic->mirror->IsOf(mirror) &&
                                   topic->mirror->follows()
                             : scope.promoted.empty() && scope.selection.groups.Matches(acl.name);
    if (follows) names.insert({acl.resource, acl.name});
  }
  return plan_for(here);
}

AclSet Comparison::OpenedNames() const {
  if (mirror.is_promoted || !HasOpenNames(*image) || !source.acls || !source.has_all_topics)
    return {};
  AclSet opened = LackingPlaceholders(*source.acls, ScopeOf(mirror, *image).selection,
                                      *image->security()->acls);
  std::erase_if(opened, [this](const metadata::Acl& acl) {
    return acl.resource == metadata::AclResource::kTopic &&
           acl.pattern == metadata::AclPattern::kLiteral && source.topics.contains(acl.name);
  });
  return opened;
}

// The image has no groups or transactional ids, so any topic in use counts against closing all of
// those. A mirror from before level 25 closes nothing, or the upgrade would lock applications out.
bool Comparison::LeavesToPerson(const metadata::Acl& placeholder) const {
  if (!mirror.copies_acls || !mirror.copies_safeguards) return true;
  const bool is_prefix = placeholder.pattern == metadata::AclPattern::kPrefixed;
  const bool is_all = !is_prefix && placeholder.name == metadata::kWildcard;
  if (!is_all && placeholder.resource != metadata::AclResource::kTopic) return false;
  const std::string start = is_all ? "" : placeholder.name;
  for (auto it = image->topics().lower_bound(start); it != image->topics().end(); ++it) {
    const auto& [name, topic] = *it;
    if (is_prefix || is_all ? !name.starts_with(start) : name != start) break;
    const bool follows = topic->mirror && topic->mirror->IsOf(mirror) && topic->mirror->follows();
    const bool is_of_topics = placeholder.resource == metadata::AclResource::kTopic;
    if (!follows && (is_of_topics ? IsOpenTopic(*image, name) : !topic->internal)) return true;
  }
  return false;
}

void Comparison::FindDenied(Remarks* remarks, const std::set<std::string>& only) const {
  std::set<std::string> topics = source.denied_topics;
  if (!only.empty())
    std::erase_if(topics, [&](const std::string& name) { return !only.contains(name); });
  const auto add = [&](std::string_view kind, const std::set<std::string>& names) {
    if (names.empty()) return;
    remarks->Add(Cat("The source hides these selected ", kind,
                     " from the mirror's user, so they can't be copied: ", ListOfNames(names),
                     ". An ACL can also hide a name that doesn't exist. Grant the rights that "
                     "'catamaran mirror check' names, or leave them out with '!NAME' in --",
                     kind, "."));
  };
  add("topics", topics);
  add("groups", source.denied_groups);
}

void Comparison::FindOffsetsPastEnds(Remarks* remarks) const {
  for (const auto& [group, theirs] : source.groups) {
    for (const auto& [name, offsets] : theirs.offsets) {
      if (theirs.is_queue || CopyOf(name) == nullptr) continue;
      for (const Bounds& bounds : source.topics.at(name).partitions) {
        const auto committed = offsets.find(bounds.partition);
        if (committed == offsets.end() || !bounds.status.ok() ||
            committed->second.first <= bounds.end)
          continue;
        remarks->Add(Cat("Group ", ListOfNames({group}), " has the offset ",
                         committed->second.first.value(), " in ", name, "-", bounds.partition,
                         " at the source, past the end ", bounds.end.value(),
                         ". There, its clients would follow auto.offset.reset. Here, they would "
                         "begin at the end. Reset that offset at the source."));
        break;
      }
    }
  }
}

void Comparison::FindStrays(Remarks* remarks) const {
  for (const auto& [name, theirs] : source.topics) {
    const metadata::TopicRef ours = image->FindTopic(name);
    if (ours == nullptr || !IsFrom(*ours, mirror, theirs) || ours->mirror->follows()) continue;
    if (AwaitsAdoption(name)) continue;
    if (IsReturned(*ours)) continue;
    for (const Bounds& bounds : theirs.partitions) {
      const metadata::PartitionState* here =
          image->FindPartition({ours->id, PartitionIndex(bounds.partition)});
      const Offset end =
          here != nullptr && here->feed ? ExpectedSourceEnd(*ours, *here->feed) : Offset(0);
      if (!bounds.status.ok() || end < Offset(0) || bounds.end <= end) continue;
      remarks->Add(Cat("The source has the offsets ", end.value(), " to ", bounds.end.value() - 1,
                       " of ", name, "-", bounds.partition,
                       ", which weren't copied before the promotion."));
    }
  }
}

}  // namespace catamaran::broker::mirror
