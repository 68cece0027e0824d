// Restorer: its changes. restore_checks.cc has what comes before them.
#include "client/cli/backup/restorer.h"

#include "catamaran/v1/mirror_service.pb.h"
#include "client/cli/backup/partition_restorer.h"
#include "client/cli/backup/table_leap.h"
#include "client/cli/cluster_file/execute.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

using State = RestoredTopic::State;

// It would refuse the retention, and the deletion of a topic whose restore is given up.
constexpr char kProtectedSetting[] = "protected";
constexpr Duration kSealPause = std::chrono::milliseconds(20);
// Such partitions take little memory, and the broker syncs their writes together.
constexpr int64_t kSmallPartitionBytesMax = 128 << 10;
constexpr size_t kSmallPartitionsAtOnce = 128;

}  // namespace

absl::Status Restorer::Run() {
  for (RestoredTopic& topic : topics_) {
    if (topic.found >= State::kFinishing) topic.failure = CheckEarlier(&topic);
  }
  std::vector<bool> done;
  CATAMARAN_RETURN_IF_ERROR(cluster_file::RunSteps(clients_, steps_, &done));
  CATAMARAN_ASSIGN_OR_RETURN(const auto config, clients_.admin->DescribeClusterConfig());
  cluster_file::Settings cluster;
  for (const client::ConfigValue& each : config.settings) cluster[each.name] = each.value;
  for (RestoredTopic& topic : topics_) {
    if (topic.found < State::kFinishing)
      topic.former_defaults = FormerDefaults(topic.source, cluster);
  }
  ForEach("Creating topics", State::kNew,
          [this](RestoredTopic* topic) { return Ask(topic, Asks::kBeginning); });
  RestoreRecords();
  CATAMARAN_RETURN_IF_ERROR(RestoreReaders());
  ForEach("Finishing topics", State::kBegun, [&](RestoredTopic* topic) {
    CATAMARAN_RETURN_IF_ERROR(RestoreSettings(topic, cluster));
    return Ask(topic, Asks::kFinish);
  });
  ForEach("Finishing topics", State::kFinishing,
          [this](RestoredTopic* topic) { return Finish(topic); });
  return absl::OkStatus();
}

void Restorer::ForEach(std::string_view doing, State latest,
                       const std::function<absl::Status(RestoredTopic*)>& job) {
  cluster_file::RunJobs(clients_.console, doing, topics_.size(), [&](size_t i) {
    RestoredTopic& topic = topics_[i];
    if (topic.failure.ok() && topic.state <= latest) topic.failure = job(&topic);
    return absl::OkStatus();
  });
}

absl::Status Restorer::Ask(RestoredTopic* topic, Asks asks) const {
  const Copy& copy = *topic->source.copy;
  const cluster_file::Topic& saved = topic->source.saved();
  v1::RestoreBackupRequest request;
  request.set_topic(topic->source.name);
  request.set_source(
      Cat(manifest_.backup_id.ToString(), "/", copy.number, "/", copy.Total().digest));
  for (const SavedPartition& each : copy.partitions) {
    auto* const partition = request.add_partitions();
    partition->set_start_offset(each.start.value());
    partition->set_end_offset(each.end.value());
  }
  if (asks == Asks::kFinish && !options_.leaves_no_leap &&
      TableSettingOf(topic->source) == "write") {
    const TableLeap leap = PlanTableLeap(last_, copy, SystemClock().WallNow());
    for (int i = 0; i < request.partitions_size(); ++i)
      request.mutable_partitions(i)->set_end_offset(leap.ends[static_cast<size_t>(i)].value());
  }
  request.set_replication_factor(options_.replication_factor > 0 ? options_.replication_factor
                                                                 : saved.replication_factor);
  request.mutable_configs()->insert(saved.settings.begin(), saved.settings.end());
  request.mutable_configs()->insert(topic->former_defaults.begin(), topic->former_defaults.end());
  request.mutable_configs()->erase(kProtectedSetting);
  request.set_no_gap(options_.leaves_no_leap);
  request.set_finish(asks == Asks::kFinish);
  request.set_validate_only(asks == Asks::kState);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             clients_.admin->Call<v1::RestoreBackupResponse>(request));
  const Uuid id = Uuid::FromBytes(response.topic_id()).value_or(Uuid());
  if (!topic->id.is_nil() && id != topic->id)
    return MakeError(Reason::kUnknownTopic, "The topic was deleted, which ends its restore.");
  topic->id = id;
  topic->state = response.finished()    ? State::kFinished
                 : response.finishing() ? State::kFinishing
                 : id.is_nil()          ? State::kNew
                                        : State::kBegun;
  return absl::OkStatus();
}

void Restorer::RestoreRecords() {
  using Job = std::pair<RestoredTopic*, size_t>;
  std::vector<Job> small, large;
  int64_t bytes = 0;
  for (RestoredTopic& topic : topics_) {
    if (!topic.failure.ok()) continue;
    // K7: an earlier command can have finished it with --accept-loss.
    if (topic.state == State::kFinished &&
        (options_.deletes_records || !topic.lost.empty() || topic.copy->keeping.compacts()))
      continue;
    const Copy& copy = *topic.source.copy;
    for (size_t i = 0; i < copy.partitions.size(); ++i) {
      const bool is_small = copy.partitions[i].tally.bytes <= kSmallPartitionBytesMax;
      (is_small ? small : large).emplace_back(&topic, i);
    }
    bytes += copy.Total().bytes * (topic.state == State::kBegun ? 2 : 1);
    topic.records = topic.saved_records = 0;
  }
  Activity activity;
  Leaders leaders(options_.client, clients_.admin, &activity);
  Mutex mutex;  // guards the topics' results
  const auto restore = [&](const Job& job) {
    RestoredTopic& topic = *job.first;
    const size_t index = job.second;
    const Copy& copy = *topic.source.copy;
    const RestoreOrder order{{topic.source.name, topic.id, static_cast<int32_t>(index)},
                             FileSet::Of(folder_, manifest_, copy, index),
                             copy.partitions[index],
                             options_.accepts_loss,
                             /*sends=*/topic.state != State::kFinished,
                             /*counts=*/topic.state != State::kFinishing,
                             /*is_new=*/topic.found == State::kNew};
    const RestoreOutcome outcome = RestorePartition(&leaders, &activity, order);
    MutexLock lock(&mutex);
    topic.saved_records += outcome.saved_records;
    topic.copy->partitions[index].oldest = outcome.oldest;
    if (!outcome.status.ok()) {
      const Failure why = DescribeFailure(outcome.status);
      return topic.failure.Update(
          MakeFailure(outcome.status.code(), why.reason,
                      Cat("Partition ", order.name.Text(), ": ", why.message),
                      IsDamage(outcome.status) ? "Put it back, or pass --accept-loss." : why.hint));
    }
    topic.records += outcome.records;
    topic.log_bytes = std::max(topic.log_bytes, outcome.log_bytes);
    for (const absl::Status& damage : outcome.damages)
      topic.lost.push_back(DescribeFailure(damage).message);
    if (outcome.records < outcome.saved_records)
      topic.lost.push_back(Cat("Partition ", order.name.Text(), " lacks ",
                               Plural(outcome.saved_records - outcome.records, "record"), "."));
  };
  for (const std::vector<Job>* jobs : {&small, &large}) {
    RunWork(clients_.console, &activity,
            {.doing = "Restoring and reading back",
             .partitions = jobs->size(),
             .bytes = bytes,
             .at_once = jobs == &small ? kSmallPartitionsAtOnce : kPartitionsAtOnce,
             .job = [&](size_t i) { restore((*jobs)[i]); }});
  }
}

absl::Status Restorer::RestoreReaders() {
  CATAMARAN_RETURN_IF_ERROR(PlanReaders());
  cluster_file::Model model = readers_;
  if (is_whole()) model.quotas = files_.at(manifest_.cluster_file).quotas;
  CATAMARAN_ASSIGN_OR_RETURN(const auto now, cluster_file::ReadForApply(clients_, model, false));
  cluster_file::Plan plan = cluster_file::MakePlan(model, now, /*deletes=*/false);
  if (!plan.refusals.empty()) return plan.refusals.front();
  for (const std::string& warning : plan.warnings) clients_.console->Warn(warning);
  CATAMARAN_RETURN_IF_ERROR(CreateQueues(&plan.steps));
  std::vector<bool> done;
  return cluster_file::RunSteps(clients_, plan.steps, &done);
}

// A new queue can't name a read-only topic for its dead letters. So it's created without one, and
// its step then changes it.
absl::Status Restorer::CreateQueues(std::vector<cluster_file::Step>* steps) const {
  std::set<std::string> read_only;
  for (const RestoredTopic& topic : topics_) {
    if (topic.state == State::kBegun) read_only.insert(topic.source.name);
  }
  return cluster_file::RunAll(clients_.console, "Creating queues", steps->size(), [&](size_t i) {
    auto* const set = std::get_if<cluster_file::SetQueue>(&(*steps)[i].action);
    if (set == nullptr || !set->is_new) return absl::OkStatus();
    client::NewQueue queue = set->queue;
    if (!read_only.contains(std::exchange(queue.configs[cluster_file::kDeadLetterTopic], "")))
      return absl::OkStatus();
    set->is_new = false;
    return clients_.queues->CreateQueue(queue, /*validate_only=*/false).status();
  });
}

// K6. Compaction can have been turned on by mistake, just before the point.
void Restorer::HoldCompactionBack(RestoredTopic* topic, cluster_file::Settings* settings) const {
  constexpr char kPolicy[] = "cleanup.policy";
  const Copy& copy = *topic->copy;
  if (!copy.predates_compaction || !copy.keeping.compacts() || options_.deletes_records ||
      options_.settings.contains(kPolicy) || TableSettingOf(topic->source) != "off")
    return;
  const std::string& policy = copy.keeping.values.at(kPolicy);
  topic->held.push_back(Cat(kPolicy, "=", policy));
  (*settings)[kPolicy] = "delete";
  if (policy.find("delete") != policy.npos) return;
  for (const char* setting : kRetentionSettings) (*settings)[setting] = "-1";
}

// K6. The broker applies no retention yet, and an earlier attempt can have changed the settings.
absl::Status Restorer::RestoreSettings(RestoredTopic* topic,
                                       const cluster_file::Settings& cluster) const {
  using cluster_file::Lookup;
  const std::string& name = topic->source.name;
  cluster_file::Settings saved = topic->source.saved().settings;
  saved.insert(topic->former_defaults.begin(), topic->former_defaults.end());
  HoldCompactionBack(topic, &saved);
  const auto effective = [&](const char* setting) {
    const std::string* value = Lookup(saved, setting);
    if (value == nullptr) value = Lookup(cluster, Cat("topic.", setting));
    return value != nullptr ? *value : std::string();
  };
  CATAMARAN_ASSIGN_OR_RETURN(const auto described, clients_.admin->DescribeTopic(name));
  cluster_file::Settings own;
  for (const client::ConfigValue& each : described.configs) {
    if (each.origin == client::ConfigOrigin::kTopic) own[each.name] = each.value;
  }
  for (const char* setting : kRetentionSettings) {
    const int64_t limit = ParseInt64(StripSpaces(effective(setting))).value_or(0);
    if (options_.deletes_records ||
        effective("cleanup.policy").find("delete") == std::string::npos ||
        !DeletesAtOnce(*topic->source.copy, topic->log_bytes, setting, limit,
                       SystemClock().WallNow()))
      continue;
    topic->held.push_back(Cat(setting, "=", limit));
    saved[setting] = "-1";
  }
  client::ConfigChange change;
  for (const char* setting : kKeepingSettings) {
    const std::string* const wanted = Lookup(saved, setting);
    const std::string* const present = Lookup(own, setting);
    if (wanted != nullptr && (present == nullptr || *present != *wanted))
      change.set[setting] = *wanted;
    if (wanted == nullptr && present != nullptr) change.remove.push_back(setting);
  }
  const auto protect = [&](const std::string& value) {
    return clients_.admin->AlterTopicConfig(name, {.set = {{kProtectedSetting, value}}}).status();
  };
  if (!change.set.empty() || !change.remove.empty()) {
    if (own.contains(kProtectedSetting)) CATAMARAN_RETURN_IF_ERROR(protect("false"));
    CATAMARAN_RETURN_IF_ERROR(clients_.admin->AlterTopicConfig(name, change).status());
  }
  return saved.contains(kProtectedSetting) ? protect(saved.at(kProtectedSetting))
                                           : absl::OkStatus();
}

// Each leader seals its partition.
absl::Status Restorer::Finish(RestoredTopic* topic) const {
  const MonotonicTime deadline = SystemClock().Now() + options_.client.request_timeout;
  Mutex mutex;
  CondVar never;
  MutexLock lock(&mutex);
  while (topic->state != State::kFinished) {
    if (SystemClock().Now() > deadline)
      return MakeError(Reason::kDeadlineExceeded,
                       Cat("Topic ", topic->source.name,
                           " has all records, but some partitions don't take writes yet. See "
                           "'catamaran cluster health'."));
    never.WaitFor(&mutex, kSealPause);
    CATAMARAN_RETURN_IF_ERROR(Ask(topic, Asks::kFinish));
  }
  return absl::OkStatus();
}

// K7: a finished topic isn't restored again, although it can have deleted records since.
absl::Status Restorer::CheckEarlier(RestoredTopic* topic) const {
  if (options_.deletes_records) return absl::OkStatus();
  const std::vector<SavedPartition>& saved = topic->source.copy->partitions;
  std::vector<client::OffsetQuery> queries;
  for (size_t i = 0; i < saved.size(); ++i) {
    if (saved[i].tally.records == 0) continue;
    queries.push_back({{topic->source.name, PartitionIndex(static_cast<int32_t>(i))},
                       client::StartPosition::Earliest()});
  }
  for (size_t first = 0; first < queries.size(); first += cluster_file::kEntriesPerCallMax) {
    const auto begin = queries.begin() + static_cast<ptrdiff_t>(first);
    const size_t count = std::min(cluster_file::kEntriesPerCallMax, queries.size() - first);
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto answers,
        clients_.admin->ListOffsets({begin, begin + static_cast<ptrdiff_t>(count)}));
    for (const client::OffsetAnswer& answer : answers) {
      CATAMARAN_RETURN_IF_ERROR(answer.status);
      if (answer.offset <= saved[static_cast<size_t>(answer.partition.partition.value())].start)
        continue;
      topic->lost.push_back(Cat("Topic ", topic->source.name,
                                " has deleted records since it was restored. Restore them beside "
                                "it with --topic and --as."));
      return absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

}  // namespace catamaran::cli::backup
