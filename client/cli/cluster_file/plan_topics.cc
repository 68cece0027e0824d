// The plan for the settings of the cluster and of brokers, and for topics.
#include "absl/strings/match.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/refusal.h"

namespace catamaran::cli::cluster_file {
namespace {

// Both have kKeepingSettings, or else the answer isn't known.
bool KeepsFewerRecords(const Settings& before, const Settings& after) {
  if (before == after) return false;
  for (const char* name : kKeepingSettings) {
    if (!before.contains(name) || !after.contains(name)) return true;
  }
  const auto has = [](const Settings& settings, const char* policy) {
    return settings.at("cleanup.policy").find(policy) != std::string::npos;
  };
  const auto limit = [&has](const Settings& settings, const char* policy, const char* name) {
    std::string_view text = StripSpaces(settings.at(name));
    const int64_t number = ParseNumber<int64_t>(text).value_or(0);
    return has(settings, policy) && number >= 0 ? number : INT64_MAX;
  };
  const auto falls = [&](const char* policy, const char* name) {
    return limit(after, policy, name) < limit(before, policy, name);
  };
  return falls("delete", "retention.ms") || falls("delete", "retention.bytes") ||
         falls("compact", "delete.retention.ms") || falls("compact", "min.compaction.lag.ms");
}

bool HasValue(const Settings& settings, const char* name, const char* value) {
  return settings.contains(name) &&
         absl::EqualsIgnoreCase(Cat(StripSpaces(settings.at(name))), value);
}

// Of a topic's own settings, since no default ends its tiering.
bool EndsTiering(const Settings& settings) {
  return HasValue(settings, "remote.storage.enable", "false") &&
         HasValue(settings, "remote.log.delete.on.disable", "true");
}

class TopicPlanner {
 public:
  TopicPlanner(const Model& file, const Snapshot& now, Plan* plan)
      : file_(file), now_(now), plan_(plan) {}

  void PlanCluster() {
    for (const auto& [name, value] : now_.model.settings->settings) {
      if (plan_->deletes || file_.settings->settings.contains(name)) continue;
      plan_->kept.push_back({Change::Verb::kDelete, "setting", name});
    }
    const Edit edit = EditOfCluster(file_, now_, plan_->deletes);
    if (edit.details.empty()) return;
    changes_cluster_ = true;
    Change change{Change::Verb::kChange, "settings", "", edit.details};
    std::vector<std::string> losing;
    for (const auto& [name, topic] : *now_.model.topics) {
      const Topic* const wanted = file_.topics ? Lookup(*file_.topics, name) : nullptr;
      if (LosesRecords(name, (wanted ? *wanted : topic).settings)) losing.push_back(name);
    }
    const Settings before = KeepingDefaults(now_.effective);
    const Settings after = KeepingDefaults(now_.effective_after);
    if (before != after && !now_.sees_all) losing.push_back("those that you can't see");
    if (before != after && !losing.empty()) {
      change.deletes_records = true;
      change.details.push_back(
          Cat("topics that keep fewer records: ", PrintableCut(Join(losing, ", "), 200)));
    }
    plan_->steps.push_back({Stage::kSettings,
                            SetSettings{.change = edit.change},
                            {std::move(change)},
                            file_.settings->place});
  }

  void PlanBrokers() {
    const auto step = [](BrokerId id, Change::Verb verb, const Edit& edit, const Place& place) {
      return Step{Stage::kSettings,
                  SetSettings{SetSettings::Of::kBroker, "", id, edit.change},
                  {{verb, "settings of broker", Cat(id.value()), edit.details}},
                  place};
    };
    for (const auto& [id, wanted] : *file_.brokers) {
      const Scope* const broker = Lookup(*now_.model.brokers, id);
      const Edit edit = EditOf(broker ? broker->settings : Settings(), wanted.settings);
      if (edit.details.empty()) continue;
      plan_->steps.push_back(step(id, Change::Verb::kChange, edit, wanted.place));
    }
    for (const auto& [id, broker] : *now_.model.brokers) {
      if (file_.brokers->contains(id)) continue;
      plan_->AddDeletion(step(id, Change::Verb::kDelete, EditOf(broker.settings, {}), {}));
    }
  }

  void PlanTopics() {
    int64_t partitions = 0;
    for (const auto& [name, topic] : *now_.model.topics) partitions += topic.partitions;
    const int64_t before = partitions;
    for (const auto& [name, wanted] : *file_.topics) {
      const Topic* const topic = Lookup(*now_.model.topics, name);
      topic == nullptr ? Create(name, wanted) : Alter(name, *topic, wanted);
      partitions += std::max(wanted.partitions - (topic ? topic->partitions : 0), topic ? 0 : 1);
    }
    const std::string* const limit = Lookup(now_.effective_after, "limits.partitions");
    if (limit && partitions > before && partitions > ParseInt64(*limit).value_or(INT64_MAX)) {
      plan_->refusals.push_back(
          Impossible(0, Cat("There would be ", partitions, " partitions, and limits.partitions is ",
                            *limit, ".")));
    }
    const std::set<std::string> used = TopicsOfQueues();
    for (const auto& [name, facts] : now_.topics) {
      if (file_.topics->contains(name) || used.contains(name)) continue;
      Change change{Change::Verb::kDelete, "topic", name, {"with all its records"}};
      if (now_.model.topics->at(name).settings.contains("remote.storage.enable") ||
          HasValue(now_.effective, "topic.remote.storage.enable", "true")) {
        change.details.push_back(
            Cat("any objects stay in the bucket, in CLUSTER_ID/", facts.id.uuid.ToString(), "/"));
      }
      plan_->AddDeletion({Stage::kDeleteTopics, DeleteTopic{name, facts.id}, {change}});
    }
  }

 private:
  static Settings KeepingDefaults(const Settings& cluster) {
    Settings defaults;
    for (const char* name : kKeepingSettings) {
      if (const std::string* value = Lookup(cluster, Cat("topic.", name))) defaults[name] = *value;
    }
    return defaults;
  }

  bool LosesRecords(const std::string& topic, const Settings& wanted) const {
    if (EndsTiering(wanted) && !EndsTiering(now_.model.topics->at(topic).settings)) return true;
    Settings before = now_.topics.at(topic).effective;
    before.erase("durability");
    Settings after = KeepingDefaults(now_.effective_after);
    for (const auto& [name, value] : before) {
      if (wanted.contains(name)) {
        after[name] = wanted.at(name);
      } else if (!now_.model.topics->at(topic).settings.contains(name)) {
        after.emplace(name, value);  // for a caller that can't read the defaults
      }
    }
    return KeepsFewerRecords(before, after);
  }

  // A queue that stays keeps its topics, also that for dead letters, which the cluster has created.
  std::set<std::string> TopicsOfQueues() const {
    std::set<std::string> topics;
    for (const client::QueueSummary& queue : now_.queues) {
      const Queue* const wanted = file_.queues ? Lookup(*file_.queues, queue.name) : nullptr;
      if (file_.queues && wanted == nullptr && now_.model.queues->contains(queue.name)) continue;
      if (!wanted || !wanted->settings.contains(kDeadLetterTopic)) {
        topics.insert(queue.dead_letter_topic);
      }
      if (!wanted) KeepSources(queue.name, queue.topics, &topics);
    }
    if (!file_.queues) return topics;
    for (const auto& [name, queue] : *file_.queues) {
      const std::string* const letters = Lookup(queue.settings, kDeadLetterTopic);
      topics.insert(letters ? *letters : Cat("dlq.", name));
      KeepSources(name, queue.topics, &topics);
    }
    return topics;
  }

  void KeepSources(const std::string& queue, const std::vector<std::string>& sources,
                   std::set<std::string>* topics) const {
    for (const std::string& topic : sources) {
      if (file_.topics->contains(topic) || !now_.topics.contains(topic)) continue;
      if (!topics->insert(topic).second) continue;
      plan_->warnings.push_back(Cat("Topic ", topic, " isn't in the file, but stays, since queue ",
                                    Printable(queue), " reads it."));
    }
  }

  void Create(const std::string& name, const Topic& wanted) {
    Change change{Change::Verb::kCreate, "topic", name};
    if (wanted.partitions > 0) change.details.push_back(Cat("partitions: ", wanted.partitions));
    if (wanted.replication_factor > 0) {
      change.details.push_back(Cat("replication_factor: ", wanted.replication_factor));
    }
    for (const std::string& each : EditOf({}, wanted.settings).details) {
      change.details.push_back(each);
    }
    plan_->steps.push_back(
        {Stage::kTopics,
         client::NewTopic{name, wanted.partitions, wanted.replication_factor, wanted.settings},
         {std::move(change)},
         wanted.place});
  }

  void Alter(const std::string& name, const Topic& topic, const Topic& wanted) {
    if (wanted.partitions > topic.partitions) {
      plan_->steps.push_back({Stage::kTopics,
                              AddPartitions{name, wanted.partitions},
                              {{Change::Verb::kChange,
                                "topic",
                                name,
                                {Cat("partitions: ", topic.partitions, " -> ", wanted.partitions),
                                 "keys might go to other partitions"}}},
                              wanted.place});
    } else if (wanted.partitions != 0 && wanted.partitions < topic.partitions) {
      plan_->refusals.push_back(
          Impossible(wanted.place.line, Cat("Topic ", name, " has ", topic.partitions,
                                            " partitions, and partitions can't be removed.")));
    }
    if (wanted.replication_factor != 0 && wanted.replication_factor != topic.replication_factor) {
      plan_->refusals.push_back(
          Impossible(wanted.place.line,
                     Cat("Topic ", name, " has the replication factor ", topic.replication_factor,
                         ", not ", wanted.replication_factor, "."),
                     "catamaran partition reassign changes the replicas. Or leave the key out."));
    }
    AlterSettings(name, topic.settings, wanted);
  }

  void AlterSettings(const std::string& name, Settings before, const Topic& wanted) {
    const TopicFacts& facts = now_.topics.at(name);
    before.erase("durability");
    if (wanted.settings.contains("durability")) {
      before["durability"] = facts.effective.at("durability");
    }
    std::optional<int64_t> version = facts.version;
    const auto add = [&](Stage stage, const Settings& from, const Settings& to) {
      Edit edit = EditOf(from, to, now_.effective_after);
      if (edit.details.empty()) return;
      edit.change.expected_version = std::exchange(version, std::nullopt);
      plan_->steps.push_back({stage,
                              SetSettings{SetSettings::Of::kTopic, name, kNoBroker, edit.change},
                              {{Change::Verb::kChange, "topic", name, edit.details,
                                LosesRecords(name, wanted.settings)}},
                              wanted.place});
    };
    Settings between = wanted.settings;
    if (changes_cluster_) between.insert(before.begin(), before.end());
    add(Stage::kTopicSettings, before, between);
    add(Stage::kTopicResets, between, wanted.settings);
  }

  const Model& file_;
  const Snapshot& now_;
  Plan* const plan_;
  bool changes_cluster_ = false;
};

}  // namespace

void PlanSettingsAndTopics(const Model& file, const Snapshot& now, Plan* plan) {
  TopicPlanner planner(file, now, plan);
  if (file.settings) planner.PlanCluster();
  if (file.brokers) planner.PlanBrokers();
  if (file.topics) planner.PlanTopics();
}

}  // namespace catamaran::cli::cluster_file
