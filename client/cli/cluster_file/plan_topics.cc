// The plan for the settings of the cluster and of brokers, and for topics.
#include "absl/strings/match.h"
#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/refusal.h"

namespace catamaran::cli::cluster_file {
namespace {

// Whether the change is of a setting that a broker looks at when it previews a deletion. This says
// nothing about the values. It only counts where no broker can be asked, and there it errs on the
// safe side. `prefix`: "topic." for the cluster's defaults.
bool MightDeleteRecords(const Settings& now, const client::ConfigChange& change,
                        std::string_view prefix = "") {
  for (const char* each :
       {"cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms",
        "min.compaction.lag.ms", "remote.storage.enable", "remote.log.delete.on.disable"}) {
    const std::string name = Cat(prefix, each);
    const std::string* const before = Lookup(now, name);
    const std::string* const after = Lookup(change.set, name);
    if (after ? !before || *before != *after : IsIn(change.remove, name)) return true;
  }
  return false;
}

bool HasValue(const Settings& settings, const char* name, const char* value) {
  return settings.contains(name) &&
         absl::EqualsIgnoreCase(Cat(StripSpaces(settings.at(name))), value);
}

// The cluster sets these when a topic becomes such a table (metadata/image/table_rules.cc). So a
// file that leaves one out doesn't reset it.
bool IsFilledInForTable(const Settings& wanted, std::string_view name) {
  if (name == "cleanup.policy" && HasValue(wanted, "table", "read")) return true;
  return HasValue(wanted, "table", "write") &&
         (name == "cleanup.policy" || name == "min.compaction.lag.ms" || name == "segment.bytes" ||
          name == "segment.ms" || name == "unclean.leader.election.enable");
}

class TopicPlanner {
 public:
  TopicPlanner(const Model& file, const Snapshot& now, Plan* plan)
      : file_(file), now_(now), plan_(plan) {}

  void CompareBrokerDefaults() {
    for (const auto& [name, value] : file_.settings->broker_defaults) {
      const std::string* const here = Lookup(now_.effective_after, name);
      if (file_.settings->settings.contains(name) || (here && *here == value)) continue;
      plan_->warnings.push_back(
          Printable(Cat("The exported cluster had ", name, "=", value,
                        " from its brokers' configuration, but this cluster has ",
                        here ? *here : "its default", ". To keep the former value, run 'catamaran ",
                        "config set cluster ", ShellWord(Cat(name, "=", value)), "'.")));
    }
  }

  void PlanCluster() {
    CompareBrokerDefaults();
    if (!plan_->deletes) {
      const Edit whole = EditOfCluster(file_, now_, /*deletes=*/true);
      for (const std::string& name : whole.change.remove)
        plan_->kept.push_back({Change::Verb::kDelete, "setting", name});
    }
    const Edit edit = EditOfCluster(file_, now_, plan_->deletes);
    if (edit.details.empty()) return;
    changes_cluster_ = true;
    Change change{Change::Verb::kChange, "settings", "", edit.details};
    change.deletes_records =
        (!now_.sees_all || !now_.topics.empty()) &&
        MightDeleteRecords(now_.model.settings->settings, edit.change, "topic.");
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
      if (file_.brokers->contains(id) || file_.owns) continue;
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
          Impossible({}, Cat("There would be ", partitions,
                             " partitions, and limits.partitions is ", *limit, ".")));
    }
    const std::set<std::string> used = TopicsOfQueues();
    for (const auto& [name, facts] : now_.topics) {
      if (file_.topics->contains(name) || used.contains(name)) continue;
      if (Owns(file_, "topics", name)) Delete(name, facts.id);
    }
    if (still_protected_.empty()) return;
    plan_->warnings.push_back(Cat("These topics stay protected, although the file doesn't say so: ",
                                  PrintableCut(Join(still_protected_, ", "), 200),
                                  ". Only the setting protected: false ends a protection."));
  }

 private:
  void Delete(const std::string& name, const TopicId& id) {
    const Settings& settings = now_.model.topics->at(name).settings;
    if (plan_->deletes && HasValue(settings, kProtected, "true")) {
      return plan_->refusals.push_back(Impossible(
          {}, Cat("Topic ", name, " isn't in the file, but is protected."),
          file_.owns
              ? "To delete it, first apply a file that gives it the setting protected: false."
              : "Without the key owns, --delete removes all topics that the file lacks. "
                "Add the topic, or name the prefixes that the file owns."));
    }
    Change change{Change::Verb::kDelete,
                  "topic",
                  name,
                  {"with all its records"},
                  /*deletes_records=*/true};
    if (settings.contains("remote.storage.enable") ||
        HasValue(now_.effective, "topic.remote.storage.enable", "true")) {
      change.details.push_back(
          Cat("any objects stay in the bucket, in CLUSTER_ID/", id.uuid.ToString(), "/"));
    }
    if (HasValue(settings, "table", "read") || HasValue(settings, "table", "write"))
      change.details.push_back(
          "versions and tokens can fall or repeat if the table is created again");
    plan_->AddDeletion({Stage::kDeleteTopics, DeleteTopic{name, id}, {change}});
  }

  // A queue that stays keeps its topics, also that for dead letters, which the cluster has created.
  std::set<std::string> TopicsOfQueues() const {
    std::set<std::string> topics;
    for (const client::QueueSummary& queue : now_.queues) {
      const Queue* const wanted = file_.queues ? Lookup(*file_.queues, queue.name) : nullptr;
      const bool is_owned = file_.queues && Owns(file_, "queues", queue.name);
      if (is_owned && wanted == nullptr && now_.model.queues->contains(queue.name)) continue;
      if (!wanted || !wanted->settings.contains(kDeadLetterTopic)) {
        topics.insert(queue.dead_letter_topic);
      }
      if (!wanted || !is_owned) KeepSources(queue.name, queue.topics, &topics);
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
      if (!topics->insert(topic).second || !Owns(file_, "topics", topic)) continue;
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
    if (wanted.settings.contains("durability")) before["durability"] = facts.durability;
    std::erase_if(before, [&wanted](const auto& each) {
      return IsFilledInForTable(wanted.settings, each.first) &&
             !wanted.settings.contains(each.first);
    });
    std::optional<int64_t> version = facts.version;
    const auto add = [&](Stage stage, const Settings& from, const Settings& to) {
      Edit edit = EditOf(from, to, now_.effective_after);
      if (edit.details.empty()) return;
      edit.change.expected_version = std::exchange(version, std::nullopt);
      plan_->steps.push_back({stage,
                              SetSettings{SetSettings::Of::kTopic, name, kNoBroker, edit.change},
                              {{Change::Verb::kChange, "topic", name, edit.details,
                                MightDeleteRecords(from, edit.change)}},
                              wanted.place});
    };
    // A protection begins and ends in steps of its own, and no other step names it.
    Settings after = wanted.settings;
    const bool was_protected = HasValue(before, kProtected, "true");
    const bool protects = HasValue(after, kProtected, "true");
    const bool unprotects = was_protected && HasValue(after, kProtected, "false");
    if (was_protected && !after.contains(kProtected)) still_protected_.push_back(name);
    if (was_protected || protects) before.erase(kProtected);
    if (protects || unprotects) after.erase(kProtected);
    if (unprotects) add(Stage::kUnprotect, {{kProtected, "true"}}, {{kProtected, "false"}});
    Settings between = after;
    if (changes_cluster_) between.insert(before.begin(), before.end());
    add(Stage::kTopicSettings, before, between);
    add(Stage::kTopicResets, between, after);
    if (protects && !was_protected) add(Stage::kProtect, {}, {{kProtected, "true"}});
  }

  const Model& file_;
  const Snapshot& now_;
  Plan* const plan_;
  bool changes_cluster_ = false;
  std::vector<std::string> still_protected_;
};

}  // namespace

void PlanSettingsAndTopics(const Model& file, const Snapshot& now, Plan* plan) {
  TopicPlanner planner(file, now, plan);
  if (file.settings) planner.PlanCluster();
  if (file.brokers) planner.PlanBrokers();
  if (file.topics) planner.PlanTopics();
}

}  // namespace catamaran::cli::cluster_file
