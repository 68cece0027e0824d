// Restorer: what it finds out before it changes something.
#include "base/error.h"
#include "client/cli/backup/record_files.h"
#include "client/cli/backup/restorer.h"
#include "client/cli/cluster_file/execute.h"
#include "client/cli/cluster_file/parse.h"
#include "client/cli/open_names.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

// What a cluster's file says about allow.everyone.if.no.acl.found. nullopt: it doesn't set it.
std::optional<bool> HasOpenNames(const cluster_file::Model& file) {
  const std::string* const value =
      file.settings ? cluster_file::Lookup(file.settings->settings, kOpenNamesSetting) : nullptr;
  return value == nullptr ? std::nullopt : std::optional(*value == "true");
}

}  // namespace

std::vector<absl::Status> Restorer::Prepare() {
  if (const absl::Status chosen = Choose(); !chosen.ok()) return {chosen};
  Refusals refusals;
  CheckBackup(&refusals);
  CheckTopics(&refusals);
  if (!refusals.empty()) return refusals;
  absl::Status status = PlanFoundation(&refusals);
  if (status.ok()) status = CheckStayGuarded(&refusals);
  if (status.ok()) status = PlanReaders();
  if (status.ok()) status = CheckReadersRest(&refusals);
  if (!status.ok()) refusals.push_back(status);
  return refusals;
}

absl::StatusOr<const cluster_file::Model*> Restorer::ClusterFile(int64_t number) {
  if (!files_.contains(number)) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string text, folder_.LoadClusterFile(manifest_, number));
    CATAMARAN_ASSIGN_OR_RETURN(files_[number], cluster_file::ParseFile(text));
  }
  return &files_.at(number);
}

absl::Status Restorer::Choose() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto copies,
                             ChooseCopies(manifest_, options_.topics, options_.copy));
  std::set<std::string> names;
  for (const Copy* copy : copies) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto* const file, ClusterFile(copy->cluster_file));
    if (!file->topics || !file->topics->contains(copy->topic))
      return absl::DataLossError(Cat("The backup lacks the settings of topic ", copy->topic, "."));
    const std::string& name = options_.new_name.empty() ? copy->topic : options_.new_name;
    cluster_file::Settings& settings =
        files_.at(copy->cluster_file).topics->at(copy->topic).settings;
    for (const auto& [setting, value] : options_.settings) settings[setting] = value;
    RestoredTopic& topic = topics_.emplace_back();
    topic.copy = AsRestored(*copy);
    topic.source = {topic.copy.get(), file, name};
    topic.records = topic.saved_records = manifest_.RecordsOf(*copy);
    names.insert(copy->topic);
    if (copy->ending != Ending::kNone)
      clients_.console->Note(Cat("Copy ", copy->number, " of topic ", copy->topic, " (",
                                 NameOf(copy->ending), ") has its state of ",
                                 FormatTimestamp(copy->saved_at), "."));
  }
  // After a mistake, the latest copy can be of the empty topic that a producer has created.
  for (const Copy& other : manifest_.copies) {
    const int64_t records = manifest_.RecordsOf(other);
    if (options_.copy != 0 || records == 0 || (!is_whole() && !names.contains(other.topic)) ||
        other.ending == Ending::kNone || IsIn(copies, &other))
      continue;
    clients_.console->Warn(Cat("Copy ", other.number, " of topic ", other.topic, " (",
                               NameOf(other.ending), ", ", Plural(records, "record"),
                               ") isn't restored. --topic ", other.topic, " --copy ", other.number,
                               " does that."));
  }
  return absl::OkStatus();
}

std::unique_ptr<Copy> Restorer::AsRestored(const Copy& saved) const {
  auto copy = std::make_unique<Copy>(saved);
  for (auto& [setting, value] : copy->keeping.values) {
    if (options_.settings.contains(setting)) value = options_.settings.at(setting);
  }
  for (size_t i = 0; i < copy->partitions.size(); ++i) {
    SavedPartition& partition = copy->partitions[i];
    const Offset first = manifest_.FirstOffsetOf(saved, i);
    const Offset start = options_.includes_deleted ? first : std::max(first, partition.log_start);
    partition.is_trimmed = std::exchange(partition.start, start) < start;
  }
  return copy;
}

void Restorer::CheckBackup(Refusals* refusals) {
  const auto lacks = [&](const std::string& what) {
    if (options_.accepts_loss) return;
    refusals->push_back(MakeFailure(absl::StatusCode::kFailedPrecondition, "BACKUP_INCOMPLETE",
                                    what, "Pass --accept-loss to restore what the backup has."));
  };
  for (const std::string& why : manifest_.lacks) {
    if (is_whole()) lacks(Cat("The cluster's file is incomplete. ", why));
  }
  for (RestoredTopic& topic : topics_) {
    const Copy& copy = *topic.source.copy;
    if (!copy.lacks.empty())
      topic.lost.push_back(Cat("The copy of topic ", copy.topic, " is incomplete. ", copy.lacks));
    if (!topic.source.file->incomplete.empty() && !is_whole() && !options_.skips_offsets)
      topic.lost.push_back(
          Cat("The backup might lack groups and queues of topic ", copy.topic, "."));
    for (const std::string& what : topic.lost) lacks(what);
    int64_t missed = 0;
    for (size_t i = 0; i < copy.partitions.size(); ++i) {
      if (copy.partitions[i].missed_before > copy.partitions[i].start)
        missed += copy.partitions[i].missed;
      if (options_.accepts_loss) continue;
      clients_.console->Progress(Cat("Looking at the files of ", copy.topic));
      for (const absl::Status& damage :
           GlanceAtFiles(FileSet::Of(folder_, manifest_, copy, i), copy.partitions[i]))
        refusals->push_back(WithHint(damage, "Put it back, or pass --accept-loss."));
    }
    if (missed > 0)
      topic.lost.push_back(Cat("Topic ", copy.topic, " had deleted ", Plural(missed, "offset"),
                               " before a run could save them. They stay a gap."));
  }
}

void Restorer::CheckTopics(Refusals* refusals) {
  ForEach("Checking topics", RestoredTopic::State::kNew,
          [this](RestoredTopic* topic) { return Ask(topic, Asks::kState); });
  for (RestoredTopic& topic : topics_) {
    topic.found = topic.state;
    if (topic.failure.ok()) continue;
    const Reason reason = ReasonOf(topic.failure);
    absl::Status refusal = topic.failure;
    if (reason == Reason::kTopicExists)
      refusal = WithHint(refusal,
                         "Restore beside it, with --topic and --as. Don't delete it: it can have "
                         "newer records than the backup.");
    if (reason == Reason::kReplicationUnavailable)
      refusal = WithHint(refusal, "Start more brokers, or pass --replication-factor.");
    if (reason == Reason::kPermissionDenied)
      refusal = WithHint(refusal, "A restore needs an administrator.");
    if (refusals->empty() || refusals->back() != refusal) refusals->push_back(refusal);
  }
}

// What records and their readers depend on.
absl::StatusOr<cluster_file::Model> Restorer::Foundation() {
  cluster_file::Model model;
  if (!is_whole()) {
    if (options_.skips_schemas) return model;
    std::vector<Source> sources;
    for (const RestoredTopic& topic : topics_) {
      if (topic.state < RestoredTopic::State::kFinishing) sources.push_back(topic.source);
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto now, cluster_file::ReadForExport(clients_, {"schemas"}));
    if (now.schemas) model.schemas = SubjectsOf(sources, *now.schemas);
    return model;
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto* const file, ClusterFile(manifest_.cluster_file));
  model = {.settings = file->settings,
           .brokers = file->brokers,
           .schemas = file->schemas,
           .groups = file->groups,
           .users = file->users,
           .acls = file->acls};
  if (options_.skips_schemas) model.schemas.reset();
  if (!options_.sets_hashes && CountPasswords(model, /*with_hashes=*/true) > 0) {
    clients_.console->Warn("The backup's passwords aren't restored without --password-hashes.");
    for (auto& [name, user] : *model.users) user.hashes.clear();
  }
  if (!model.brokers) return model;
  CATAMARAN_ASSIGN_OR_RETURN(const auto cluster, clients_.admin->DescribeCluster());
  std::erase_if(*model.brokers, [&](const auto& each) {
    const auto is_it = [&each](const auto& broker) { return broker.broker_id == each.first; };
    if (std::any_of(cluster.brokers.begin(), cluster.brokers.end(), is_it)) return false;
    clients_.console->Warn(Cat("The settings of broker ", each.first.value(),
                               " aren't restored, since this cluster has no such broker."));
    return true;
  });
  return model;
}

absl::Status Restorer::PlanFoundation(Refusals* refusals) {
  CATAMARAN_ASSIGN_OR_RETURN(const cluster_file::Model model, Foundation());
  CATAMARAN_ASSIGN_OR_RETURN(const auto now, cluster_file::ReadForApply(clients_, model, false));
  cluster_file::Plan plan = cluster_file::MakePlan(model, now, /*deletes=*/false);
  for (const std::string& warning : plan.warnings) clients_.console->Warn(warning);
  for (const absl::Status& refusal : plan.refusals) {
    const bool is_of_schemas = !is_whole();
    refusals->push_back(
        is_of_schemas ? WithHint(refusal, "--skip-schemas leaves the registry alone.") : refusal);
  }
  for (const cluster_file::Step& step : plan.steps) {
    if (!step.changes[0].deletes_records || options_.deletes_records) continue;
    refusals->push_back(
        MakeFailure(absl::StatusCode::kFailedPrecondition, "DELETES_RECORDS",
                    Cat("The backup's ", step.changes[0].What(),
                        " can delete records of this cluster's topics (",
                        Join(step.changes[0].details, "; "), ")."),
                    "Restore only topics, with --topic. Or pass --delete-records."));
  }
  steps_ = std::move(plan.steps);
  return refusals->empty() ? cluster_file::CheckSteps(clients_, steps_) : absl::OkStatus();
}

// A topic can get an open name only if it was open when it was saved, and its name still is. Only
// the backup knows the topic's former name and ACLs, so no broker can check this.
absl::Status Restorer::CheckStayGuarded(Refusals* refusals) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto config, clients_.admin->DescribeClusterConfig());
  bool opens = false;
  for (const client::ConfigValue& each : config.settings)
    opens |= each.name == kOpenNamesSetting && each.value == "true";
  CoveredNames here;  // after the foundation's steps
  if (is_whole()) {
    const cluster_file::Model& file = files_.at(manifest_.cluster_file);
    opens = HasOpenNames(file).value_or(opens);
    if (file.acls) here.AddAll(*file.acls);
  }
  if (!opens) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const auto acls, clients_.admin->ListAcls());
  here.AddAll(acls);
  std::map<const cluster_file::Model*, CoveredNames> saved;  // of the files that had open names
  for (const auto& [number, file] : files_) {
    if (file.acls && HasOpenNames(file) == true) saved[&file].AddAll(*file.acls);
  }
  for (const RestoredTopic& topic : topics_) {
    const auto& [copy, file, name] = topic.source;
    if (topic.state >= RestoredTopic::State::kFinishing || here.HasTopic(name)) continue;
    if (saved.contains(file) && !saved.at(file).HasTopic(copy->topic) &&
        !here.HasTopic(copy->topic))
      continue;
    refusals->push_back(MakeFailure(
        absl::StatusCode::kFailedPrecondition, "OPEN_NAME",
        Cat("No ACL covers topic ", name, ", so everybody could read it (", kOpenNamesSetting,
            "). The saved topic ", copy->topic, " isn't known to be open."),
        Cat("First add an ACL on ", name, " with 'catamaran acl allow'. It can allow everybody.")));
  }
  return absl::OkStatus();
}

absl::Status Restorer::PlanReaders() {
  std::vector<Source> sources;
  for (const RestoredTopic& topic : topics_) {
    if (topic.failure.ok() && topic.state < RestoredTopic::State::kFinishing)
      sources.push_back(topic.source);
  }
  CATAMARAN_ASSIGN_OR_RETURN(
      const auto now, cluster_file::ReadForExport(clients_, {"queues", "groups"}, /*warns=*/false));
  readers_ = ReadersOf(sources, now);
  if (options_.skips_offsets) readers_.offsets->clear();
  return absl::OkStatus();
}

// They would read the topic from its start as soon as it exists.
absl::Status Restorer::CheckReadersRest(Refusals* refusals) {
  std::vector<cluster_file::Reader> all;
  for (const auto& [reader, positions] : *readers_.offsets) all.push_back(reader);
  std::vector<uint8_t> is_busy(all.size());
  CATAMARAN_RETURN_IF_ERROR(
      cluster_file::RunAll(clients_.console, "Checking groups", all.size(), [&](size_t i) {
        absl::Status status;
        if (all[i].is_queue) {
          status = cluster_file::CheckNoWorkers(clients_.admin, all[i].name);
        } else {
          const auto group = clients_.admin->DescribeGroup(all[i].name);
          status = group.status();
          is_busy[i] = group.ok() && !group->members.empty();
        }
        const Reason reason = ReasonOf(status);
        if (reason == Reason::kGroupNotEmpty) is_busy[i] = true;
        return IsIn({Reason::kGroupNotEmpty, Reason::kUnknownGroup, Reason::kUnknownQueue}, reason)
                   ? absl::OkStatus()
                   : status;
      }));
  for (size_t i = 0; i < all.size(); ++i) {
    if (!is_busy[i]) continue;
    refusals->push_back(WithHint(
        MakeError(Reason::kGroupNotEmpty, Cat(all[i].is_queue ? "Queue " : "Group ", all[i].name,
                                              " has ", all[i].is_queue ? "workers" : "members",
                                              ", so its offsets can't be restored.")),
        "Stop them until the restore has ended, or pass --skip-offsets."));
  }
  return absl::OkStatus();
}

}  // namespace catamaran::cli::backup
