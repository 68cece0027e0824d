#include "broker/mirror/controller/obstacles.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "base/text.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/rules/tables.h"

namespace catamaran::broker::mirror {
namespace {

std::string ShownGroup(const std::string& name) {
  return Cat("Group '", Shown(name.substr(0, kGroupNameBytesMax)), "'");
}

bool HasOffsets(const SourceSnapshot& snapshot, const std::string& group, const std::string& topic,
                const SourceGroup::Offsets& offsets) {
  const auto found = snapshot.groups.find(group);
  return found != snapshot.groups.end() && found->second.offsets.contains(topic) &&
         found->second.offsets.at(topic) == offsets;
}

// Without subscriptions, a group that shows no offsets might commit its first ones at any time.
bool MightRead(const SourceGroup& group, const std::set<std::string>& topics) {
  bool is_known = !group.subscriptions.empty();
  for (const std::string& bytes : group.subscriptions) {
    const std::optional<std::vector<std::string>> names = ParseConsumerTopics(bytes);
    is_known &= names.has_value() && !names->empty();
    if (names &&
        absl::c_any_of(*names, [&](const std::string& name) { return topics.contains(name); }))
      return true;
  }
  return !group.offsets.empty() || (!is_known && !group.has_offsets);
}

}  // namespace

void Obstacles::OfSource(const PromotionRequest& request) const {
  found->AddAll(now.source.failures);
  now.FindDenied(found, request.topics.empty() ? request.topics : topics);
  OfHiddenNames(request.topics.empty());
  if (!now.source.has_all_topics) return;
  OfGroups();
  now.FindOffsetsPastEnds(found);
  if (!request.writers_stopped) OfFences();
  for (const std::string& name : topics) {
    if (!now.source.denied_topics.contains(name)) OfTopic(name);
  }
  for (const auto& [name, theirs] : now.source.topics) {
    if (!request.topics.empty() && !topics.contains(name)) continue;
    const auto command = now.PlanTopic(name);
    if (!command.ok()) {
      found->Add(Cat("Topic '", name, "' isn't up to date. ", command.status().message()));
    } else if (command->has_value() || (now.CopyOf(name) != nullptr && !topics.contains(name))) {
      found->Add(Cat("Topic '", name,
                     "' is new or has changed at the source. Wait until the mirror has followed."));
    }
  }
}

// A hidden topic doesn't matter to the promotion of others, but a hidden group might read them.
void Obstacles::OfHiddenNames(bool is_whole) const {
  if (!now.source.might_hide) return;
  if (!is_whole && ScopeOf(now.mirror, *now.image).selection.groups.patterns.empty()) return;
  found->Add(Cat(kMightHide, " Grant that right, or select topics and groups by their names with ",
                 "'catamaran mirror alter ", now.mirror.name, "'."));
}

void Obstacles::OfTopic(const std::string& name) const {
  const metadata::TopicRef ours = now.CopyOf(name);
  if (ours == nullptr || ours->partitions.size() > now.source.topics.at(name).partitions.size())
    return found->Add(Cat("The source no longer has topic '", name,
                          "', so this can be the last copy. To keep it, promote it by force. "
                          "Deleting it here erases it at once."));
  // Afterwards, no topic with several partitions could become a `write` table.
  NoteLostTable(*ours, found);
  for (size_t i = 0; i < ours->partitions.size(); ++i) {
    const Bounds& bounds = now.source.topics.at(name).partitions[i];
    const std::string partition = Cat(name, "-", i);
    const metadata::FeedState& state = *ours->partitions[i].feed;
    if (state.stop.reason != metadata::FeedStop::kNone)
      return found->Add(
          Cat(partition, " has stopped. ", ExplainStop(state, now.mirror.name, name)));
    if (state.doubt.is_open())
      return found->Add(Cat("The keys of ", partition, " aren't compared yet. ", kDoubtExplanation,
                            " 'catamaran mirror describe' shows when that has ended. To take the "
                            "risk instead, run 'catamaran mirror resume ",
                            now.mirror.name, " ", name, " --accept-loss'."));
    if (!bounds.status.ok())
      return found->Add(Cat("The end of ", partition, " isn't known. ", bounds.status.message()));
    if (bounds.stable < bounds.end || bounds.epoch_end > bounds.end) {
      return found->Add(Cat("The source has an open transaction or unfinished writes in ",
                            partition, ", from offset ", bounds.stable.value(),
                            ". Wait until they have ended."));
    }
  }
}

void Obstacles::OfFences() const {
  std::vector<std::string> open;
  for (const std::string& name : topics) {
    if (now.CopyOf(name) != nullptr && !now.source.topics.at(name).unfenced.empty())
      open.push_back(name);
  }
  if (open.empty()) return;
  constexpr size_t kNamedMax = 50;
  const std::string& first = open.front();
  const bool is_ours = now.source.topics.at(first).settings.contains(metadata::kWritesName);
  found->Add(Cat(
      "The source still accepts writes to ",
      absl::StrJoin(absl::MakeSpan(open).subspan(0, kNamedMax), ", "),
      open.size() > kNamedMax ? Cat(" and ", open.size() - kNamedMax, " more topics") : "",
      ". Stop its clients, then run there, for each topic:\n",
      is_ours
          ? Cat("  catamaran --brokers ... topic alter ", first, " --set writes=off")
          : Cat("  kafka-acls.sh ... --add --deny-principal 'User:*' --operation Write --topic ",
                first,
                "\nSuper users can still write. With allow.everyone.if.no.acl.found, a topic's "
                "first ACL locks everybody out. So if it has none yet, first allow 'User:*' the "
                "operation All on it.\n"
                "If the source has no ACLs, or that user can't describe the cluster, add "
                "--writers-stopped instead.")));
}

void Obstacles::OfGroups() const {
  for (const auto& [name, group] : now.source.groups) {
    if (group.has_consumers && MightRead(group, topics))
      found->Add(Cat(ShownGroup(name),
                     " has members at the source. Stop them. Static members, and those of Kafka "
                     "Streams, count until their session ends."));
  }
}

void Obstacles::OfChanges(const SourceSnapshot& before) const {
  for (const std::string& name : topics) {
    const auto is_same = [](const Bounds& a, const Bounds& b) {
      return a.end == b.end && a.epoch == b.epoch;
    };
    if (!absl::c_equal(before.topics.at(name).partitions, now.source.topics.at(name).partitions,
                       is_same))
      found->Add(
          Cat("Topic '", name,
              "' has just got records or another leader at the source. Stop all its writers."));
  }
  for (const auto& [one, other] :
       {std::pair(&before, &now.source), std::pair(&now.source, &before)}) {
    for (const auto& [name, group] : one->groups) {
      for (const auto& [topic, offsets] : group.offsets) {
        if (!HasOffsets(*other, name, topic, offsets) ||
            group.finished != other->groups.at(name).finished)
          found->Add(Cat(ShownGroup(name),
                         " has just changed its offsets at the source. Stop its clients."));
      }
    }
  }
}

void Obstacles::OfAcls(Remarks* notes) const {
  const AclPlan plan = now.Acls();
  found->AddAll(plan.problems.all());
  notes->AddAll(plan.notes.all());
  if (plan.commands.empty()) return;
  const metadata::UpdateSecurityCommand& first = plan.commands.front();
  found->Add(Cat("The ACLs of '",
                 (first.add_acls.empty() ? first.remove_acls : first.add_acls).front().name,
                 "' aren't the source's. Wait until the mirror has followed."));
}

void Obstacles::OfCopies(const MirrorReport& report) const {
  for (const std::string& name : topics) {
    const metadata::TopicRef ours = now.CopyOf(name);
    for (const Bounds& bounds : now.source.topics.at(name).partitions) {
      const FeedReport& feed = report.Of(*ours, static_cast<size_t>(bounds.partition));
      if (feed.source_epoch == bounds.epoch && feed.stable == bounds.end && feed.end == bounds.end)
        continue;
      found->Add(Cat(name, "-", bounds.partition, " hasn't caught up with the source's offset ",
                     bounds.end.value(), ". ",
                     feed.trouble.empty() ? "Wait until 'catamaran mirror describe' shows no lag."
                                          : feed.trouble));
      break;
    }
  }
  for (const auto& [group, theirs] : now.source.groups) {
    for (const auto& [name, offsets] : theirs.offsets) {
      const std::vector<Bounds>& all = now.source.topics.at(name).partitions;
      for (const auto& [partition, offset] : offsets) {
        const auto at = static_cast<size_t>(partition);
        if (at >= all.size() ||
            report.Of(*now.CopyOf(name), at).start <= std::max(offset.first, all[at].start))
          continue;
        found->Add(Cat(
            ShownGroup(group), " hasn't read records of '", name,
            "' that only the source has. Let it read them, or move or delete its offsets there."));
      }
    }
  }
}

}  // namespace catamaran::broker::mirror
