#include "client/cli/cluster_file/losses.h"

#include "client/cli/cluster_file/refusal.h"
#include "client/cli/report/deletion_report.h"

namespace catamaran::cli::cluster_file {
namespace {

// Null: the step changes no settings of such a thing, or only a protection.
const SetSettings* SettingsChangedBy(const Step& step, SetSettings::Of of) {
  const auto* const set = std::get_if<SetSettings>(&step.action);
  const bool is_protection = step.stage == Stage::kUnprotect || step.stage == Stage::kProtect;
  return set != nullptr && set->of == of && !is_protection ? set : nullptr;
}

// An empty topic is only known to be so if every partition has answered.
bool MightHaveRecords(const v1::TopicDeletionPreview& topic) {
  return topic.records() > 0 || topic.total_records() > 0 || !topic.incomplete().empty();
}

void WarnOfDeletedTopics(std::vector<const v1::TopicDeletionPreview*> topics, Plan* plan) {
  std::stable_sort(topics.begin(), topics.end(),
                   [](const auto* a, const auto* b) { return a->records() > b->records(); });
  topics.resize(std::min<size_t>(topics.size(), kPreviewedTopicsMax));
  for (const v1::TopicDeletionPreview* topic : topics) {
    if (!MightHaveRecords(*topic) && topic->readers().empty()) continue;
    for (std::string& each : DescribeDeletion(*topic, Deleted::kWholeTopic)) {
      plan->warnings.push_back(std::move(each));
    }
  }
}

}  // namespace

absl::StatusOr<Losses> PreviewSteps(client::Admin* admin, const std::vector<Step>& steps) {
  v1::PreviewDeletionRequest of_cluster;
  std::map<std::string, v1::PreviewDeletionRequest::TopicChange> topics;
  for (const Step& step : steps) {
    if (const SetSettings* set = SettingsChangedBy(step, SetSettings::Of::kCluster)) {
      of_cluster.mutable_set_cluster_configs()->insert(set->change.set.begin(),
                                                       set->change.set.end());
      for (const auto& name : set->change.remove) of_cluster.add_remove_cluster_configs(name);
    } else if (const SetSettings* own = SettingsChangedBy(step, SetSettings::Of::kTopic)) {
      auto& topic = topics[own->name];
      for (const auto& [name, value] : own->change.set)
        (*topic.mutable_set_configs())[name] = value;
      for (const std::string& name : own->change.remove) {
        topic.mutable_set_configs()->erase(name);
        topic.add_remove_configs(name);
      }
    } else if (const auto* deletion = std::get_if<DeleteTopic>(&step.action)) {
      topics[deletion->topic].set_delete_topic(true);
    }
  }
  Losses losses;
  if (topics.empty() && of_cluster.ByteSizeLong() == 0) return losses;
  auto next = topics.begin();
  do {
    const bool is_first = next == topics.begin();
    v1::PreviewDeletionRequest request = of_cluster;
    std::set<std::string> asked;
    for (; next != topics.end() && asked.size() < kPreviewedChangesMax; ++next) {
      next->second.set_topic(next->first);
      *request.add_topics() = next->second;
      asked.insert(next->first);
    }
    CATAMARAN_ASSIGN_OR_RETURN(const Losses part, admin->Call<Losses>(request));
    if (is_first) losses.set_unlisted_topic_count(part.unlisted_topic_count());
    // Each answer has all topics that the cluster's change reaches.
    for (const v1::TopicDeletionPreview& each : part.topics()) {
      if (topics.contains(each.topic()) ? asked.contains(each.topic()) : is_first) {
        *losses.add_topics() = each;
      }
    }
  } while (next != topics.end());
  return losses;
}

void NoteLosses(const Losses& losses, Plan* plan) {
  std::map<std::string, const v1::TopicDeletionPreview*> by_name;
  for (const v1::TopicDeletionPreview& each : losses.topics()) by_name[each.topic()] = &each;
  std::set<std::string> unprotected;
  std::map<std::string, Line> lines;  // of the topics with steps of their own
  std::vector<const v1::TopicDeletionPreview*> deleted;
  Step* of_cluster = nullptr;
  for (Step& step : plan->steps) {
    Change& change = step.changes[0];
    if (step.stage == Stage::kUnprotect) unprotected.insert(change.name);
    if (SettingsChangedBy(step, SetSettings::Of::kCluster)) of_cluster = &step;
    if (SettingsChangedBy(step, SetSettings::Of::kTopic)) {
      change.deletes_records = by_name.contains(change.name);
      lines[change.name] = step.place.line;
    }
    if (!std::holds_alternative<DeleteTopic>(step.action)) continue;
    const auto found = by_name.extract(change.name);
    change.deletes_records = !found || MightHaveRecords(*found.mapped());
    if (found) deleted.push_back(found.mapped());
    if (!change.deletes_records) {
      change.details[0] = "it has no records";
    } else if (found && found.mapped()->incomplete().empty()) {
      change.details[0] = Cat("with ", Plural(found.mapped()->records(), "record"), ", ",
                              FormatBytes(static_cast<double>(found.mapped()->bytes())));
    }
  }
  Losses by_settings;
  by_settings.set_unlisted_topic_count(losses.unlisted_topic_count());
  std::vector<std::string> by_cluster;
  for (const auto& [name, topic] : by_name) {
    const Line* const line = Lookup(lines, name);
    if (line == nullptr) by_cluster.push_back(name);
    *by_settings.add_topics() = *topic;
    by_settings.mutable_topics()->rbegin()->set_is_protected(false);
    if (!topic->is_protected() || unprotected.contains(name)) continue;
    plan->refusals.push_back(
        Impossible(line         ? *line
                   : of_cluster ? of_cluster->place.line
                                : Line(),
                   Cat("Topic ", name, " is protected, and would keep fewer records: ",
                       Join({topic->reasons().begin(), topic->reasons().end()}, "; "), "."),
                   "To end the protection, give the topic the setting protected: false."));
  }
  if (losses.unlisted_topic_count() > 0) by_cluster.push_back("some that aren't listed");
  if (of_cluster != nullptr) {
    Change& change = of_cluster->changes[0];
    change.deletes_records = !by_cluster.empty();
    if (change.deletes_records) {
      change.details.push_back(
          Cat("topics that keep fewer records: ", PrintableCut(Join(by_cluster, ", "), 200)));
    }
  }
  for (std::string& each : DescribeDeletions(by_settings))
    plan->warnings.push_back(std::move(each));
  WarnOfDeletedTopics(std::move(deleted), plan);
}

Value LossesDocument(const Losses& losses) {
  Value::Array topics;
  for (const v1::TopicDeletionPreview& topic : losses.topics()) {
    Value::Array readers;
    for (const v1::TopicDeletionPreview::Reader& each : topic.readers()) {
      readers.push_back(
          Members({{"name", each.name()},
                   {"is_queue", each.is_queue()},
                   {"unread_records",
                    each.has_unread_records() ? Value(each.unread_records()) : Value()}}));
    }
    topics.push_back(Members(
        {{"topic", topic.topic()},
         {"reasons", Value::Array(topic.reasons().begin(), topic.reasons().end())},
         {"jobs_at_risk", Value::Array(topic.jobs_at_risk().begin(), topic.jobs_at_risk().end())},
         {"records", topic.records()},
         {"bytes", topic.bytes()},
         {"bucket_records", topic.bucket_records()},
         {"bucket_bytes", topic.bucket_bytes()},
         {"is_upper_limit", topic.is_upper_limit()},
         {"incomplete", topic.incomplete()},
         {"readers", std::move(readers)}}));
  }
  return topics;
}

}  // namespace catamaran::cli::cluster_file
