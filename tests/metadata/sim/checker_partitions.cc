// Leaders, epochs and in-sync sets.
#include <algorithm>

#include "base/text.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/image/partition_rules.h"
#include "tests/metadata/sim/checker.h"

namespace catamaran::metasim {

using metadata::BrokerInfo;
using metadata::Holds;
using metadata::MetadataImage;
using metadata::PartitionState;
using metadata::TopicRef;
using metadata::TopicState;

namespace {

std::string Text(const metadata::BrokerList& ids) {
  std::string text;
  for (BrokerId id : ids) text += Cat(text.empty() ? "" : " ", id.value());
  return Cat("{", text, "}");
}

std::string Text(const PartitionState& state) {
  return Cat("leader ", state.leader.value(), " epoch ", state.leader_epoch.value(), "/",
             state.partition_epoch, " of ", Text(state.replicas), ", in sync ",
             Text(state.in_sync_replicas), ", eligible ", Text(state.eligible_leader_replicas),
             ", last known ", Text(state.last_known_eligible),
             state.move ? Cat(", on its way from ", Text(state.move->origin), " to ",
                              Text(state.move->target))
                        : "");
}

bool IsSubset(const metadata::BrokerList& set, const metadata::BrokerList& of) {
  return std::all_of(set.begin(), set.end(), [&of](BrokerId id) { return Holds(of, id); });
}

bool IsFenced(BrokerId id, const MetadataImage& image) {
  const auto it = image.brokers().find(id);
  return it == image.brokers().end() || it->second.fenced;
}

size_t MinInSyncOf(const TopicState& topic, const PartitionState& state) {
  return static_cast<size_t>(
      metadata::MinInSync(topic, {}, metadata::SettledReplicas(state).size()));
}

// Its directory was lost in this step.
bool HasLostDirectory(BrokerId id, const MetadataImage& before, const MetadataImage& after) {
  const auto was = before.brokers().find(id);
  const auto is = after.brokers().find(id);
  return was != before.brokers().end() && is != after.brokers().end() &&
         was->second.directory != is->second.directory;
}

}  // namespace

bool Checker::IsLeaving(BrokerId id, const MetadataImage& image) {
  const auto it = image.brokers().find(id);
  return it != image.brokers().end() && (it->second.draining || it->second.decommissioning);
}

void Checker::CheckPartitions(const Step& step) {
  for (const metadata::TopicRef& topic : step.after->stored_topics()) {
    const TopicRef old = step.before->FindTopic(topic->id);
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      CheckSets(*topic, i, step);
      if (old == nullptr || i >= old->partitions.size()) {
        partition_steps_[{{topic->id, i}, topic->partitions[i].partition_epoch}] =
            step.after->revision();
      } else if (!(old->partitions[i] == topic->partitions[i])) {
        CheckChange(*topic, i, old->partitions[i], step);
      }
    }
    if (old != nullptr && old->partitions.size() > topic->partitions.size()) {
      Fail(Cat("topic ", topic->name, " has lost partitions", Where(step)));
    }
  }
}

// M3.
void Checker::CheckSets(const TopicState& topic, size_t index, const Step& step) {
  const PartitionState& state = topic.partitions[index];
  const auto broken = [&](std::string_view what) {
    Fail(Cat("partition ", index, " of ", topic.name, ": ", what, ": ", Text(state), Where(step)));
  };
  if (state.leader != BrokerId(kNoBroker) && !Holds(state.in_sync_replicas, state.leader)) {
    broken("its leader isn't in sync");
  }
  for (const auto* set :
       {&state.in_sync_replicas, &state.eligible_leader_replicas, &state.last_known_eligible}) {
    if (!IsSubset(*set, state.replicas)) broken("a set isn't within its replicas");
  }
  for (BrokerId id : state.replicas) {
    const int sets = Holds(state.in_sync_replicas, id) + Holds(state.eligible_leader_replicas, id) +
                     Holds(state.last_known_eligible, id);
    if (sets > 1) broken(Cat("broker ", id.value(), " is in two sets"));
  }
  for (BrokerId id : state.in_sync_replicas) {
    if (IsFenced(id, *step.after)) broken(Cat("broker ", id.value(), " is in sync and fenced"));
  }
  // One that restarts while the others weren't heard stays eligible, or last known where not all
  // was synced, until a leader has it forgotten; there are no leaders of partitions here that
  // would.
  if (!topic.was_async && state.in_sync_replicas.size() >= MinInSyncOf(topic, state) &&
      !state.last_known_eligible.empty()) {
    broken("the minimum is in sync and others are still last known");
  }
  if (state.leader == kNoBroker && !state.in_sync_replicas.empty()) {
    broken("a replica is in sync and serves, and nobody leads");
  }
}

// M4.
void Checker::CheckChange(const TopicState& topic, size_t index, const PartitionState& before,
                          const Step& step) {
  const PartitionState& after = topic.partitions[index];
  const auto broken = [&](std::string_view what) {
    Fail(Cat("partition ", index, " of ", topic.name, ": ", what, ": ", Text(before), " became ",
             Text(after), Where(step)));
  };
  partition_steps_[{{topic.id, index}, after.partition_epoch}] = step.after->revision();
  if (after.partition_epoch != before.partition_epoch + 1) {
    broken("its epoch doesn't rise by one");
  }
  if (after.leader_epoch < before.leader_epoch) broken("its leader epoch falls");
  if (after.leader != before.leader && after.leader_epoch <= before.leader_epoch) {
    broken("another leader under the same leader epoch");
  }
  CheckMove(topic, index, before, step);
  const bool knew = !before.in_sync_replicas.empty() || !before.eligible_leader_replicas.empty() ||
                    !before.last_known_eligible.empty();
  const bool knows = !after.in_sync_replicas.empty() || !after.eligible_leader_replicas.empty() ||
                     !after.last_known_eligible.empty();
  // A move can drop the emptied replica in the same step.
  const bool lost = std::any_of(before.replicas.begin(), before.replicas.end(), [&](BrokerId id) {
    return HasLostDirectory(id, *step.before, *step.after);
  });
  if (knew && !knows && !lost) {
    broken("nobody is known any more who may hold what was acknowledged");
  }
  CheckElection(topic, index, before, after, step);
}

metadata::LogEnd Checker::LogEndOf(const metadata::BrokerInfo& broker, PartitionIndex partition) {
  const int64_t mixed = broker.epoch * 31 + partition.value() * 7 + broker.id.value();
  return {broker.id, broker.epoch, LeaderEpoch(static_cast<int32_t>(mixed % 3)),
          Offset(1 + mixed % 11)};
}

// P11: of several replicas that may have lost something the longest leads.
void Checker::CheckLongest(const TopicState& topic, size_t index,
                           const std::vector<BrokerId>& known, const PartitionState& after,
                           const Step& step) {
  const auto end_of = [&](BrokerId id) {
    const metadata::LogEnd end =
        LogEndOf(step.after->brokers().at(id), PartitionIndex(static_cast<int32_t>(index)));
    return std::pair(end.last_epoch, end.end);
  };
  for (BrokerId id : known) {
    if (end_of(id) <= end_of(after.leader)) continue;
    Fail(Cat("broker ", after.leader.value(), " leads partition ", index, " of ", topic.name,
             " though ", id.value(), " has more", Where(step)));
  }
}

// P14: grows, catches up, then shrinks.
void Checker::CheckMove(const TopicState& topic, size_t index, const PartitionState& before,
                        const Step& step) {
  const PartitionState& after = topic.partitions[index];
  if (after.replicas == before.replicas) return;
  const auto broken = [&](std::string_view what) {
    Fail(Cat("partition ", index, " of ", topic.name, ": ", what, ": ", Text(before), " became ",
             Text(after), Where(step)));
  };
  const metadata::BrokerList& settled = metadata::SettledReplicas(before);
  for (BrokerId id : after.replicas) {
    if (Holds(before.replicas, id)) continue;
    Saw("replica added");
    if (!after.move || !Holds(after.move->target, id)) broken("a replica that nobody wants");
    if (Holds(after.in_sync_replicas, id)) broken("an empty replica counts");
  }
  if (before.move && !after.move) {
    Saw(after.replicas == before.move->origin ? "move cancelled" : "move ended");
    for (BrokerId id : after.replicas) {
      if (Holds(settled, id) || Holds(after.in_sync_replicas, id)) continue;
      broken("the move ended before all was copied");
    }
  }
  // An unclean election gives up what others hold; CheckElection() judges it. It may come in the
  // step that fences the last leader.
  const bool was_led = before.leader != kNoBroker && !IsFenced(before.leader, *step.after);
  const bool unclean = !was_led && after.leader != kNoBroker &&
                       !Holds(before.in_sync_replicas, after.leader) &&
                       !Holds(before.eligible_leader_replicas, after.leader);
  bool mattered = false;
  for (BrokerId id : before.replicas) {
    if (Holds(after.replicas, id)) continue;
    Saw("replica removed");
    // No broker of this simulation reports that it has verified its log.
    if (after.in_sync_replicas.size() < 2 && !Holds(settled, id) &&
        step.before->feature_level() >= metadata::kFeatureLevelOfVerifiedCancels) {
      broken("a new replica was removed that might have the last intact copy");
    }
    // Who has lost its directory, or resigns, is in sync no more for that.
    if (id == before.leader || HasLostDirectory(id, *step.before, *step.after)) continue;
    mattered = mattered || Holds(before.in_sync_replicas, id) ||
               Holds(before.eligible_leader_replicas, id) || Holds(before.last_known_eligible, id);
  }
  if (mattered && !unclean && after.in_sync_replicas.size() < MinInSyncOf(topic, after)) {
    broken("the move took the in-sync set below its minimum");
  }
}

// P11: no running eligible replica has a longer log than the leader. Any other leader must continue
// the longest of theirs.
bool Checker::IsElectedByLogs(const TopicState& topic, size_t index, const PartitionState& before,
                              const PartitionState& after, const Step& step) {
  std::vector<BrokerId> running;
  for (BrokerId id : before.eligible_leader_replicas) {
    if (!IsFenced(id, *step.after)) running.push_back(id);
  }
  const bool is_eligible = Holds(before.eligible_leader_replicas, after.leader);
  const bool is_forced = unclean_asked_.contains(topic.name) || unclean_asked_.contains("");
  if (running.empty() || is_forced) return is_eligible;
  CheckLongest(topic, index, running, after, step);
  const auto log_of = [&](BrokerId id) {
    return LogEndOf(step.after->brokers().at(id), PartitionIndex(static_cast<int32_t>(index)));
  };
  return is_eligible || std::any_of(running.begin(), running.end(), [&](BrokerId id) {
           return log_of(id).last_epoch == log_of(after.leader).last_epoch;
         });
}

// P12, KIP-966: who may lead.
void Checker::CheckElection(const TopicState& topic, size_t index, const PartitionState& before,
                            const PartitionState& after, const Step& step) {
  if (after.leader == before.leader) return;
  if (after.leader == kNoBroker) return Saw("partition without a leader");
  if (Holds(before.in_sync_replicas, after.leader)) return Saw("election clean");
  if (IsLeaving(before.leader, *step.after) && Holds(after.in_sync_replicas, before.leader) &&
      Holds(before.in_sync_replicas, before.leader) && !IsLeaving(after.leader, *step.after)) {
    return Saw("election of who has just caught up");
  }
  // In this very step others came into sync, and the old leader went: its partition has moved, or
  // has another target by now, in which it isn't.
  if (before.move && !Holds(after.replicas, before.leader) &&
      Holds(after.in_sync_replicas, after.leader)) {
    if (!after.move && Holds(before.move->target, after.leader)) {
      return Saw("election at the end of a move");
    }
    if (after.move && !Holds(before.move->origin, before.leader) &&
        !Holds(before.move->target, before.leader)) {
      return Saw("election without who isn't wanted");
    }
  }
  if (IsElectedByLogs(topic, index, before, after, step)) return Saw("election eligible");
  if (!Holds(metadata::SettledReplicas(before), after.leader) &&
      !Holds(before.last_known_eligible, after.leader)) {
    Fail(Cat("broker ", after.leader.value(), " leads ", topic.name,
             " though it was only being added: ", Text(before), " became ", Text(after),
             Where(step)));
  }
  const auto config = topic.configs.find("unclean.leader.election.enable");
  const bool allowed = (config != topic.configs.end() && config->second == "true") ||
                       unclean_asked_.contains(topic.name) || unclean_asked_.contains("");
  // All who may hold what was acknowledged; one who lost its directory in this very step is missing
  // (one who did so earlier is in no set any more).
  std::vector<BrokerId> known = before.in_sync_replicas;
  for (const auto* set : {&before.eligible_leader_replicas, &before.last_known_eligible}) {
    known.insert(known.end(), set->begin(), set->end());
  }
  const bool all_back = std::all_of(known.begin(), known.end(), [&](BrokerId id) {
    return !IsFenced(id, *step.after) && !HasLostDirectory(id, *step.before, *step.after);
  });
  // Another one, too, whose log goes on where theirs end.
  const auto last_epoch_of = [&](BrokerId id) {
    const PartitionIndex partition(static_cast<int32_t>(index));
    return LogEndOf(step.after->brokers().at(id), partition).last_epoch;
  };
  LeaderEpoch latest(-1);
  for (BrokerId id : all_back ? known : std::vector<BrokerId>()) {
    latest = std::max(latest, last_epoch_of(id));
  }
  const bool goes_on =
      Holds(before.last_known_eligible, after.leader) ||
      (!known.empty() && (last_epoch_of(after.leader) == latest || latest == LeaderEpoch(-1)));
  if (goes_on && all_back && IsSubset(known, before.last_known_eligible)) {
    if (!allowed) CheckLongest(topic, index, known, after, step);
    if (known.size() > 1) Saw("election longest");
    return Saw("election last known");
  }
  if (!allowed) {
    Fail(Cat("broker ", after.leader.value(), " leads ", topic.name,
             " though it may lack acknowledged records: ", Text(before), " became ", Text(after),
             Where(step)));
  }
  Saw("election unclean");
}

}  // namespace catamaran::metasim
