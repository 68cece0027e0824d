// The plan for queues, the settings of groups, and offsets.
#include <algorithm>

#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/refusal.h"

namespace catamaran::cli::cluster_file {
namespace {

// After the plan. 0: there is no such topic.
int32_t PartitionsAfter(const Model& file, const Snapshot& now, const std::string& name) {
  const Topic* const wanted = file.topics ? Lookup(*file.topics, name) : nullptr;
  const int32_t* const count = Lookup(now.partitions, name);
  return std::max(wanted ? std::max(wanted->partitions, 1) : 0, count ? *count : 0);
}

// Whether the plan removes what the file lacks of this queue, or else the queue itself.
bool TrimsQueue(const Model& file, const Plan& plan, const std::string& name) {
  return plan.deletes && Owns(file, "queues", name);
}

// False also for null: there is no such topic, or its settings are hidden.
bool RefusesDeadLetters(const Topic* topic, const Settings& cluster) {
  if (topic == nullptr) return false;
  const auto value = [&](const char* setting) {
    const std::string* found = Lookup(topic->settings, setting);
    if (found == nullptr) found = Lookup(cluster, Cat("topic.", setting));
    return found != nullptr ? *found : std::string();
  };
  for (const char* check :
       {"schema.validation.key", "schema.validation.value", "confluent.key.schema.validation",
        "confluent.value.schema.validation"}) {
    if (!IsIn<std::string>({"", "off", "false"}, value(check))) return true;
  }
  return value("errors.deadletterqueue.group.enable") != "true" ||
         value("cleanup.policy").find("compact") != std::string::npos;
}

// `before`: null for a new queue. `wanted`: null if the file leaves the queue as it is.
void CheckDeadLetters(const std::string& name, const client::QueueSummary* before,
                      const Queue* wanted, const Model& file, const Snapshot& now, Plan* plan) {
  const Scope* const group = before ? nullptr : Lookup(*now.model.groups, name);
  const std::string* named = wanted ? Lookup(wanted->settings, kDeadLetterTopic) : nullptr;
  if (named == nullptr && group) named = Lookup(group->settings, kDeadLetterTopic);
  const std::string letters = named ? *named : before ? before->dead_letter_topic : "dlq." + name;
  const Topic* const topic = Lookup(*now.model.topics, letters);
  const Topic* const listed = file.topics ? Lookup(*file.topics, letters) : nullptr;
  const bool keeps_topics = before && !(wanted && TrimsQueue(file, *plan, name));
  const bool reads_them =
      (wanted && IsIn(wanted->topics, letters)) || (keeps_topics && IsIn(before->topics, letters));
  if (!reads_them && !RefusesDeadLetters(listed ? listed : topic, now.effective_after)) return;
  const std::string fault = Cat("Topic ", Quoted(letters), " can't take the dead letters of queue ",
                                Printable(name), ".");
  constexpr char kHint[] =
      "It needs errors.deadletterqueue.group.enable: true, no compaction and no checks of schemas, "
      "and the queue must not read it.";
  const bool was_so = before && letters == before->dead_letter_topic &&
                      (IsIn(before->topics, letters) || RefusesDeadLetters(topic, now.effective));
  if (!was_so) {
    const Line line = listed ? listed->place.line : wanted ? wanted->place.line : Line();
    plan->refusals.push_back(Impossible(line, fault, kHint));
  } else if (wanted || listed) {
    plan->warnings.push_back(Cat(fault, " ", kHint));
  }
}

// For each queue that exists after the plan.
void CheckAllDeadLetters(const Model& file, const Snapshot& now, Plan* plan) {
  std::set<std::string> existing;
  for (const client::QueueSummary& queue : now.queues) {
    const Queue* const wanted = file.queues ? Lookup(*file.queues, queue.name) : nullptr;
    const bool is_managed = file.queues && now.model.queues->contains(queue.name);
    if (wanted ? !is_managed : is_managed && TrimsQueue(file, *plan, queue.name)) continue;
    existing.insert(queue.name);
    CheckDeadLetters(queue.name, &queue, wanted, file, now, plan);
  }
  if (!file.queues) return;
  for (const auto& [name, wanted] : *file.queues) {
    if (!existing.contains(name)) CheckDeadLetters(name, nullptr, &wanted, file, now, plan);
  }
}

std::vector<std::string> WhatIsLeftOf(const std::string& name, const Snapshot& now) {
  std::vector<std::string> left;
  for (const client::QueueSummary& queue : now.queues) {
    if (queue.name != name) continue;
    const int64_t workers = queue.worker_count.value_or(0) + queue.member_count;
    const client::QueueCounts& counts = queue.counts;
    const int64_t records = counts.waiting + counts.locked + counts.delayed + counts.scheduled;
    if (workers > 0) left.push_back(Cat("workers: ", workers));
    if (records > 0) left.push_back(Cat("unfinished records: ", records));
  }
  return left;
}

void PlanQueue(const std::string& name, const Queue& listed, const Model& file, const Snapshot& now,
               Plan* plan) {
  const Queue* const queue = Lookup(*now.model.queues, name);
  Queue wanted = listed;
  // A queue that has ignored the headers with times keeps doing so.
  if (queue == nullptr && wanted.predates_times) wanted.settings[kQueueTimes] = "off";
  const Scope* const group = Lookup(*now.model.groups, name);
  // A new queue inherits what was set for its name.
  Settings before = queue ? queue->settings : group ? group->settings : Settings();
  std::erase_if(before, [&](const auto& each) {
    return !IsOfQueues(each.first) || each.first == kQueueTopics ||
           (IsSetAtCreation(each.first) && !wanted.settings.contains(each.first));
  });
  const Edit edit = EditOf(before, wanted.settings);
  SetQueue action{{name, wanted.topics, wanted.settings}, queue == nullptr, edit.change.remove};
  Change change{queue ? Change::Verb::kChange : Change::Verb::kCreate, "queue", name, edit.details};
  std::vector<std::string>& topics = action.queue.topics;
  const std::vector<std::string> had = queue ? queue->topics : std::vector<std::string>();
  for (const std::string& topic : had) {
    if (IsIn(wanted.topics, topic)) continue;
    // The queue would forget which of the topic's records are finished.
    (TrimsQueue(file, *plan, name) ? action.forgotten : topics).push_back(topic);
    if (plan->deletes || !Owns(file, "queues", name)) continue;
    plan->kept.push_back({Change::Verb::kDelete, "topic", Cat(topic, " in queue ", name)});
  }
  if (!std::is_permutation(had.begin(), had.end(), topics.begin(), topics.end())) {
    change.details.insert(change.details.begin(),
                          Cat("topics: ", queue ? Join(had, ",") + " -> " : "", Join(topics, ",")));
  }
  if (change.details.empty()) return;
  std::vector<std::string> needed;
  for (const std::string& topic : topics) {
    if (!IsIn(had, topic)) needed.push_back(topic);
  }
  // The cluster creates that of a new queue.
  const std::string* const letters = Lookup(wanted.settings, kDeadLetterTopic);
  if (queue && letters && !letters->empty() && *letters != before[kDeadLetterTopic]) {
    needed.push_back(*letters);
  }
  for (const std::string& topic : needed) {
    if (PartitionsAfter(file, now, topic) > 0) continue;
    plan->refusals.push_back(
        Impossible(wanted.place.line, Cat("Queue ", Printable(name), " needs topic ", Quoted(topic),
                                          ", which is neither in the file nor in the cluster.")));
  }
  std::erase_if(action.forgotten, [&](const auto& topic) { return !now.topics.contains(topic); });
  plan->steps.push_back({Stage::kQueues, std::move(action), {std::move(change)}, wanted.place});
}

void PlanGroups(const Model& file, const Snapshot& now, Plan* plan) {
  const auto is_queue = [&](const std::string& name) {
    return now.model.queues->contains(name) || (file.queues && file.queues->contains(name));
  };
  const auto step = [&](const std::string& name, Change::Verb verb, const Scope& wanted) {
    const Scope* const group = Lookup(*now.model.groups, name);
    Settings before = group ? group->settings : Settings();
    std::erase_if(before, [&](const auto& one) { return is_queue(name) && IsOfQueues(one.first); });
    const Edit edit = EditOf(before, wanted.settings);
    return Step{Stage::kGroups,
                SetSettings{SetSettings::Of::kGroup, name, kNoBroker, edit.change},
                {{verb, "settings of group", name, edit.details}},
                wanted.place};
  };
  for (const auto& [name, wanted] : *file.groups) {
    for (const auto& [setting, line] : wanted.place.settings) {
      if (!is_queue(name) || !IsOfQueues(setting)) continue;
      plan->refusals.push_back(Impossible(
          line, Cat(Quoted(name), " is a queue. Move this setting to the section queues.")));
    }
    Step change = step(name, Change::Verb::kChange, wanted);
    if (!change.changes[0].details.empty()) plan->steps.push_back(std::move(change));
  }
  for (const auto& [name, group] : *now.model.groups) {
    if (file.groups->contains(name) || !Owns(file, "groups", name)) continue;
    Step deletion = step(name, Change::Verb::kDelete, {});
    if (!deletion.changes[0].details.empty()) plan->AddDeletion(std::move(deletion));
  }
}

// False only if it's known that the queue won't obey the headers with times after the plan.
bool UsesFinishedJobs(const std::string& name, const Model& file, const Snapshot& now) {
  for (const auto* const queues : {&file.queues, &now.model.queues}) {
    const Queue* const queue = queues->has_value() ? Lookup(**queues, name) : nullptr;
    if (const std::string* times = queue ? Lookup(queue->settings, kQueueTimes) : nullptr)
      return *times != "off";
  }
  return true;
}

// A position without FinishedJobs says nothing about them. A queue gets its own by reading ahead.
bool IsStoredPosition(const Position* stored, const Position& wanted) {
  return stored != nullptr && stored->offset == wanted.offset &&
         stored->metadata == wanted.metadata &&
         (!wanted.finished.has_value() || stored->finished == wanted.finished);
}

std::string PositionText(const Position& position) {
  if (!position.finished.has_value()) return Cat(position.offset.value());
  return Cat(position.offset.value(), " with finished jobs below ",
             position.finished->below.value());
}

// nullopt: it's refused.
std::optional<Position> CheckedPosition(const Reader& reader,
                                        const client::TopicPartition& partition,
                                        const Position& wanted, const Model& file,
                                        const Snapshot& now, Plan* plan) {
  const std::string name = Cat(Printable(partition.topic), "-", partition.partition.value());
  if (partition.partition.value() >= PartitionsAfter(file, now, partition.topic)) {
    plan->refusals.push_back(Impossible(
        wanted.line, Cat("Partition ", name, " is neither in the file nor in the cluster.")));
    return std::nullopt;
  }
  const Bounds* const known = Lookup(now.bounds, partition);
  const Bounds bounds = known != nullptr ? *known : Bounds();
  // Q13 in docs/invariants.md: records that are written later must not count as finished.
  const Offset furthest = wanted.finished.has_value() ? wanted.finished->below : wanted.offset;
  if (furthest > bounds.end) {
    plan->refusals.push_back(
        Impossible(wanted.line,
                   Cat("Offset ", furthest.value(), " is past the end of ", name, ", which is ",
                       bounds.end.value(), "."),
                   "Apply the file without --offsets, restore the records, and then apply the "
                   "offsets. Records that were written again can have other offsets: see "
                   "docs/operate/backup.md."));
    return std::nullopt;
  }
  Position checked = wanted;
  if (reader.is_queue) checked.offset = std::max(wanted.offset, bounds.start);
  if (furthest <= checked.offset) checked.finished.reset();
  return checked;
}

}  // namespace

void PlanQueuesAndGroups(const Model& file, const Snapshot& now, Plan* plan) {
  if (file.groups) PlanGroups(file, now, plan);
  if (now.model.topics) CheckAllDeadLetters(file, now, plan);
  if (!file.queues) return;
  for (const auto& [name, wanted] : *file.queues) PlanQueue(name, wanted, file, now, plan);
  for (const auto& [name, queue] : *now.model.queues) {
    if (file.queues->contains(name) || !Owns(file, "queues", name)) continue;
    plan->AddDeletion({Stage::kDeleteQueues,
                       DeleteQueue{name},
                       {{Change::Verb::kDelete, "queue", name, WhatIsLeftOf(name, now)}}});
  }
}

void PlanOffsets(const Model& file, const Snapshot& now, Plan* plan) {
  for (const auto& [reader, positions] : *file.offsets) {
    const Positions* const stored = Lookup(*now.model.offsets, reader);
    const Place place{positions.begin()->second.line};
    const bool is_in_file = file.queues && file.queues->contains(reader.name);
    const bool goes = file.queues && TrimsQueue(file, *plan, reader.name) && !is_in_file;
    if (reader.is_queue && !is_in_file && (stored == nullptr || goes)) {
      plan->refusals.push_back(
          Impossible(place.line, Cat("There would be no queue ", Quoted(reader.name), ".")));
      continue;
    }
    SetOffsets action{reader};
    Change change{Change::Verb::kChange, reader.is_queue ? "offsets of queue" : "offsets of group",
                  reader.name};
    for (auto [partition, wanted] : positions) {
      const Position* const before = stored ? Lookup(*stored, partition) : nullptr;
      if (wanted.finished && !UsesFinishedJobs(reader.name, file, now)) wanted.finished.reset();
      if (IsStoredPosition(before, wanted)) continue;
      const auto position = CheckedPosition(reader, partition, wanted, file, now, plan);
      if (!position.has_value() || IsStoredPosition(before, *position)) continue;
      action.positions[partition] = *position;
      change.details.push_back(Cat(partition.topic, "-", partition.partition.value(), ": ",
                                   before ? Cat(PositionText(*before), " -> ") : "",
                                   PositionText(*position)));
    }
    if (action.positions.empty()) continue;
    if (reader.is_queue && stored) change.details.push_back("forgets attempts and dead records");
    plan->steps.push_back({Stage::kOffsets, std::move(action), {std::move(change)}, place});
  }
}

}  // namespace catamaran::cli::cluster_file
