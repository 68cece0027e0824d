#include "client/cli/backup/saver.h"

#include <fnmatch.h>
#include <unistd.h>

#include "base/random.h"
#include "client/cli/backup/partition_saver.h"
#include "client/cli/backup/selection.h"
#include "client/cli/backup/vanished.h"
#include "client/cli/cluster_file/parse.h"
#include "client/cli/cluster_file/snapshot.h"
#include "client/cli/cluster_file/write.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

constexpr int kCopiesPerRunMax = 3;  // of one topic
constexpr Duration kProgressInterval = std::chrono::milliseconds(500);
constexpr size_t kVanishedNamedMax = 20;

// Kafka Streams deletes the records of such a topic as soon as it has read them.
bool IsRepartitionTopic(const Copy& copy) {
  return copy.topic.ends_with("-repartition") && copy.keeping.values.at("retention.ms") == "-1";
}

// Lives for one run, on the command's thread. While jobs run, `mu_` guards the manifest's copies.
class Saver {
 public:
  Saver(const cluster_file::Clients& clients, const Folder& folder, const SaveOptions& options)
      : clients_(clients),
        admin_(*clients.admin),
        console_(*clients.console),
        folder_(folder),
        options_(options),
        leaders_(options.client, clients.admin, &activity_) {}

  absl::StatusOr<Saved> Run() {
    CATAMARAN_RETURN_IF_ERROR(Resume());
    CATAMARAN_RETURN_IF_ERROR(Export());
    CheckOldCopies();
    RenewCompactedCopies();
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<size_t> open, MatchCopies());
    SetInterruptMode(InterruptMode::kFinish);
    for (int pass = 1; !open.empty() && !activity_.stops; ++pass) {
      CATAMARAN_RETURN_IF_ERROR(folder_.StoreProgress(manifest_));
      const absl::Status status = SaveCopies(open);
      if (!status.ok() || activity_.stops) {
        const absl::Status stored = folder_.StoreProgress(manifest_);
        if (!status.ok() || !stored.ok()) return status.ok() ? stored : status;
        saved_.is_interrupted = true;
        return std::move(saved_);
      }
      CATAMARAN_ASSIGN_OR_RETURN(open, Conclude(open, pass));
    }
    // All records are synced, and a signal must not cut the list of schemas short.
    SetInterruptMode(InterruptMode::kExit);
    CATAMARAN_RETURN_IF_ERROR(folder_.StoreProgress(manifest_));
    saved_.is_interrupted = Interrupted();
    if (saved_.is_interrupted) return std::move(saved_);
    CATAMARAN_RETURN_IF_ERROR(AddLaterSchemas());
    WarnOfVanished();
    CATAMARAN_RETURN_IF_ERROR(Finish());
    return std::move(saved_);
  }

 private:
  // K2.
  absl::Status Resume() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto cluster, admin_.DescribeCluster());
    CATAMARAN_ASSIGN_OR_RETURN(previous_, folder_.FindManifest());
    const std::optional<Manifest>& last = previous_;
    auto progress = folder_.FindProgress();
    if (!progress.ok() && (!IsDamage(progress.status()) || !last)) return progress.status();
    if (progress.ok() && progress->has_value() &&
        (!last || ((*progress)->backup_id == last->backup_id && (*progress)->run > last->run))) {
      manifest_ = **std::move(progress);
      console_.Note("Continuing an interrupted run.");
    } else {
      Random random(RandomSeedFromSystem());
      manifest_ = last.value_or(
          Manifest{Uuid::FromRandom(random.Next(), random.Next()), cluster.cluster_id});
      ++manifest_.run;
      if (!last) manifest_.first_point = manifest_.run;
      for (Copy& copy : manifest_.copies) {
        for (SavedPartition& each : copy.partitions) each.newly_missed = 0;
      }
    }
    if (manifest_.cluster_id != cluster.cluster_id)
      return MakeFailure(
          absl::StatusCode::kFailedPrecondition, "OTHER_CLUSTER",
          Cat("The folder has a backup of cluster ", Printable(manifest_.cluster_id),
              ", and this is cluster ", cluster.cluster_id, ". Nothing was changed."),
          "Pass a new folder.");
    for (const Copy& copy : manifest_.copies) saved_.added[copy.number] = -copy.Total().records;
    manifest_.saved_at = SystemClock().WallNow();
    manifest_.feature_level = cluster.feature_level;
    return folder_.StoreProgress(manifest_);
  }

  absl::StatusOr<cluster_file::Model> ReadPatiently(const std::set<std::string>& sections) {
    const MonotonicTime deadline = SystemClock().Now() + options_.client.request_timeout;
    absl::StatusOr<cluster_file::Model> model = cluster_file::ReadForExport(clients_, sections);
    // A coordinator or a queue's leader is changing.
    while (!model.ok() && IsRetriable(ReasonOf(model.status())) && SystemClock().Now() < deadline) {
      WaitInterruptible(kLookAgainAfter);
      model = cluster_file::ReadForExport(clients_, sections);
    }
    return model;
  }

  absl::StatusOr<cluster_file::Model> ReadModel() {
    std::set<std::string> sections(std::begin(cluster_file::kSections),
                                   std::end(cluster_file::kSections));
    sections.insert("offsets");
    // A restored topic is the cluster's own, so no mirror could continue it.
    sections.erase("mirrors");
    absl::StatusOr<cluster_file::Model> model = ReadPatiently(sections);
    sees_all_ = model.ok() && model->incomplete.empty();
    if (model.ok()) return model;
    const std::string why = DescribeFailure(model.status()).message;
    sections.erase("offsets");
    model = cluster_file::ReadForExport(clients_, sections);
    sees_all_ = model.ok() && model->incomplete.empty();
    if (model.ok()) model->incomplete.push_back(Cat("The offsets couldn't be read. ", why));
    return model;
  }

  // Leaves out the topics that are gone, or whose settings are hidden.
  absl::Status ReadKeeping(const std::vector<client::TopicDescription>& topics) {
    std::vector<Keeping> read(topics.size());
    CATAMARAN_RETURN_IF_ERROR(
        cluster_file::RunAll(&console_, "Reading retention", topics.size(), [&](size_t i) {
          const auto found = admin_.DescribeTopic(topics[i].name);
          if (ReasonOf(found.status()) == Reason::kUnknownTopic) return absl::OkStatus();
          if (!found.ok()) return found.status();
          for (const client::ConfigValue& each : found->configs) {
            if (std::count(std::begin(kKeepingSettings), std::end(kKeepingSettings), each.name) > 0)
              read[i].values[each.name] = each.value;
          }
          return absl::OkStatus();
        }));
    for (size_t i = 0; i < topics.size(); ++i) {
      if (read[i].values.size() == std::size(kKeepingSettings))
        keeping_[topics[i].name] = std::move(read[i]);
    }
    return absl::OkStatus();
  }

  std::string ClusterFileText() const {
    return cluster_file::ReadableYaml(cluster_file::FileDocument(model_));
  }

  // K9: saved records can name a schema that was registered after the export.
  absl::Status AddLaterSchemas() {
    if (!model_.schemas.has_value()) return absl::OkStatus();
    const std::string before = ClusterFileText();
    absl::StatusOr<cluster_file::Model> later = ReadPatiently({"schemas"});
    if (later.ok() && later->schemas.has_value()) {
      model_.schemas = std::move(later->schemas);
    } else {
      model_.incomplete.push_back(
          Cat("The latest schemas couldn't be read.",
              later.ok() ? "" : " " + DescribeFailure(later.status()).message));
      manifest_.lacks = model_.incomplete;
    }
    const std::string after = ClusterFileText();
    if (after == before) return absl::OkStatus();
    const int64_t replaced = manifest_.cluster_file;
    CATAMARAN_RETURN_IF_ERROR(folder_.AddClusterFile(after, &manifest_));
    for (Copy& copy : manifest_.copies) {
      if (copy.cluster_file == replaced) copy.cluster_file = manifest_.cluster_file;
    }
    return absl::OkStatus();
  }

  bool IsExcluded(const std::string& topic) const {
    return std::any_of(options_.excluded.begin(), options_.excluded.end(), [&](const auto& each) {
      return fnmatch(each.c_str(), topic.c_str(), 0) == 0;
    });
  }

  absl::StatusOr<std::vector<client::TopicDescription>> ListChosenTopics() {
    CATAMARAN_ASSIGN_OR_RETURN(auto topics, admin_.ListTopics());
    const size_t count =
        std::erase_if(topics, [&](const auto& each) { return IsExcluded(each.name); });
    if (!options_.excluded.empty())
      console_.Note(
          Cat("--exclude leaves ", Plural(static_cast<int64_t>(count), "topic"), " out."));
    return topics;
  }

  // Sets `topics_`. A topic's settings and offsets count only if it had one id all the while.
  absl::Status Export() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto before, ListChosenTopics());
    CATAMARAN_ASSIGN_OR_RETURN(model_, ReadModel());
    CATAMARAN_RETURN_IF_ERROR(ReadKeeping(before));
    CATAMARAN_ASSIGN_OR_RETURN(const auto after, admin_.ListTopics());
    if (!model_.topics.has_value()) model_.topics.emplace();
    std::map<std::string, Uuid> ids;
    for (const client::TopicDescription& each : before) ids[each.name] = each.topic_id.uuid;
    for (const client::TopicDescription& each : after) {
      if (!keeping_.contains(each.name) || !model_.topics->contains(each.name)) continue;
      if (ids[each.name] == each.topic_id.uuid) topics_[each.name] = each.topic_id.uuid;
    }
    for (const auto& [name, id] : ids) {
      if (topics_.contains(name)) continue;
      saved_.lost.push_back(Cat("Topic ", name, " was deleted during the run, or you aren't ",
                                "allowed to read its settings."));
    }
    std::erase_if(*model_.topics, [&](const auto& each) { return !topics_.contains(each.first); });
    for (const std::string& note : DropDangling(&model_)) console_.Warn(note);
    if (options_.saves_hashes) {
      CATAMARAN_ASSIGN_OR_RETURN(auto hashes, cluster_file::ExportHashes(&admin_));
      if (model_.users.has_value()) {
        for (auto& [name, user] : *model_.users) user.hashes = std::move(hashes[name]);
      }
    } else if (CountPasswords(model_, /*with_hashes=*/false) > 0) {
      console_.Note("The users' passwords aren't saved without --password-hashes.");
    }
    manifest_.lacks = model_.incomplete;
    return folder_.AddClusterFile(ClusterFileText(), &manifest_);
  }

  void CheckOldCopies() {
    std::erase_if(manifest_.copies, [this](const Copy& copy) {
      if (copy.ending == Ending::kNone) return IsExcluded(copy.topic);  // earlier points keep it
      if (access(folder_.PathOf(copy).c_str(), F_OK) == 0 || errno != ENOENT) return false;
      console_.Warn(Cat("The folder of the old copy ", copy.number, " of topic ", copy.topic,
                        " was removed, so the backup forgets that copy."));
      manifest_.forgotten.push_back(copy.number);
      return true;
    });
    for (Copy& copy : manifest_.copies) {
      const Uuid* const id = cluster_file::Lookup(topics_, copy.topic);
      const bool is_there = id != nullptr && *id == copy.topic_id;
      // It's back from the trash.
      if (is_there && (copy.ending == Ending::kDeleted || copy.ending == Ending::kRecreated))
        copy.ending = Ending::kNone;
      if (copy.ending != Ending::kNone) continue;
      if (is_there) {
        CheckFiles(&copy);
      } else if (id != nullptr || sees_all_) {
        EndCopy(&copy, id != nullptr ? Ending::kRecreated : Ending::kDeleted);
      }
    }
  }

  // Compaction's removals can't be repeated in a copy. So once they are over half of it, only the
  // earlier points keep that copy. Such new copies at most double what the runs read in all.
  void RenewCompactedCopies() {
    const auto is_compacted = [this](const Copy& copy) {
      return copy.ending == Ending::kNone && topics_.contains(copy.topic) &&
             keeping_.at(copy.topic).compacts() && copy.Total().bytes > 0;
    };
    if (std::none_of(manifest_.copies.begin(), manifest_.copies.end(), is_compacted)) return;
    client::ReplicaSizes largest;
    for (const auto& [broker, sizes] :
         admin_.ListReplicaSizes().value_or(std::map<BrokerId, client::ReplicaSizes>())) {
      for (const auto& [replica, bytes] : sizes)
        largest[replica] = std::max(largest[replica], bytes);
    }
    std::erase_if(manifest_.copies, [&](const Copy& copy) {
      if (!is_compacted(copy)) return false;
      int64_t bytes = 0;
      for (int32_t i = 0; i < std::ssize(copy.partitions); ++i) {
        const auto found = largest.find({copy.topic, PartitionIndex(i)});
        if (found == largest.end()) return false;
        bytes += found->second;
      }
      if (2 * bytes >= copy.Total().bytes) return false;
      console_.Note(Cat("Compaction has removed most of what was saved of topic ", copy.topic,
                        ". Only earlier points keep those records."));
      return true;
    });
  }

  // A mistake should be noticed while a point from before it exists.
  void WarnOfVanished() {
    if (!previous_.has_value() || !model_.incomplete.empty()) return;
    if (previous_->file_sums[previous_->cluster_file] ==
        manifest_.file_sums.at(manifest_.cluster_file))
      return;
    absl::StatusOr<std::string> text = folder_.LoadClusterFile(*previous_, previous_->cluster_file);
    auto before = text.ok() ? cluster_file::ParseFile(*text) : text.status();
    if (!before.ok())
      return console_.Warn(
          Cat("Point ", previous_->run, " is damaged. ", DescribeFailure(before.status()).message));
    if (before->topics.has_value()) {
      std::erase_if(*before->topics, [this](const auto& each) { return IsExcluded(each.first); });
      DropDangling(&*before);
    }
    std::vector<std::string> names = Vanished(*before, model_);
    if (names.empty()) return;
    saved_.vanished = names;
    if (names.size() > kVanishedNamedMax) {
      names[kVanishedNamedMax] = Cat("and ", names.size() - kVanishedNamedMax, " more");
      names.resize(kVanishedNamedMax + 1);
    }
    console_.Warn(Cat("Since point ", previous_->run, ", which keeps them, these have vanished: ",
                      Printable(Join(names, ", ")), "."));
  }

  void CheckFiles(Copy* copy) {
    for (size_t i = 0; i < copy->partitions.size(); ++i) {
      console_.Progress(Cat("Looking at the files of ", copy->topic));
      const auto damages =
          GlanceAtFiles(FileSet::Of(folder_, manifest_, *copy, i), copy->partitions[i]);
      if (damages.empty()) continue;
      saved_.lost.push_back(DescribeFailure(damages.front()).message);
      return EndCopy(copy, Ending::kDamaged);
    }
  }

  void EndCopy(Copy* copy, Ending ending) {
    constexpr const char* kWhy[] = {"",
                                    "was deleted",
                                    "was deleted and created again",
                                    "has lost or replaced records that were saved",
                                    "has removed tombstones before they were saved",
                                    "has a damaged file in the backup"};
    copy->ending = ending;
    console_.Warn(Cat("Topic ", copy->topic, " ", kWhy[static_cast<size_t>(ending)], ". Its copy ",
                      copy->number, " stays in the backup",
                      ending == Ending::kDeleted ? "." : ", and a new one begins."));
  }

  absl::StatusOr<size_t> AddCopy(const std::string& topic) {
    manifest_.copies.push_back({.number = ++manifest_.last_copy,
                                .topic = topic,
                                .topic_id = topics_.at(topic),
                                .cluster_file = manifest_.cluster_file,
                                .keeping = keeping_.at(topic),
                                .saved_at = manifest_.saved_at,
                                .lacks = "Its first run hasn't finished."});
    Copy& copy = manifest_.copies.back();
    copy.partitions.resize(static_cast<size_t>(model_.topics->at(topic).partitions));
    CATAMARAN_RETURN_IF_ERROR(folder_.AddFolderOf(copy));
    return manifest_.copies.size() - 1;
  }

  // Gives each topic a current copy, and returns their indexes.
  absl::StatusOr<std::vector<size_t>> MatchCopies() {
    std::map<std::string, size_t> current;
    for (size_t i = 0; i < manifest_.copies.size(); ++i) {
      if (manifest_.copies[i].ending == Ending::kNone) current[manifest_.copies[i].topic] = i;
    }
    std::vector<size_t> open;
    for (const auto& [name, topic] : *model_.topics) {
      if (!current.contains(name)) {
        CATAMARAN_ASSIGN_OR_RETURN(current[name], AddCopy(name));
      }
      Copy& copy = manifest_.copies[open.emplace_back(current[name])];
      copy.partitions.resize(
          std::max(copy.partitions.size(), static_cast<size_t>(topic.partitions)));
      if (access(folder_.PathOf(copy).c_str(), F_OK) != 0)
        CATAMARAN_RETURN_IF_ERROR(folder_.AddFolderOf(copy));
    }
    return open;
  }

  struct Job {
    size_t copy = 0;
    size_t partition = 0;
    client::OffsetAnswer target;
    Offset log_start{0};
  };

  absl::StatusOr<std::vector<Job>> LookUpTargets(const std::vector<size_t>& open) {
    std::vector<Job> jobs;
    for (const size_t copy : open) {
      for (size_t i = 0; i < manifest_.copies[copy].partitions.size(); ++i)
        jobs.push_back({copy, i});
    }
    for (size_t first = 0; first < jobs.size(); first += cluster_file::kEntriesPerCallMax) {
      std::vector<client::OffsetQuery> queries;
      for (size_t i = first; i < jobs.size() && i < first + cluster_file::kEntriesPerCallMax; ++i)
        queries.push_back({{manifest_.copies[jobs[i].copy].topic,
                            PartitionIndex(static_cast<int32_t>(jobs[i].partition))},
                           client::StartPosition::Earliest()});
      constexpr auto kAll = client::IsolationLevel::kReadUncommitted;
      CATAMARAN_ASSIGN_OR_RETURN(const auto starts, admin_.ListOffsets(queries, kAll));
      // A partition without a leader is waited for only once.
      std::vector<size_t> asked;
      std::vector<client::OffsetQuery> for_ends;
      for (size_t i = 0; i < starts.size(); ++i) {
        jobs[first + i].target = starts[i];
        jobs[first + i].log_start = starts[i].offset;
        if (!starts[i].status.ok()) continue;
        asked.push_back(first + i);
        for_ends.push_back({starts[i].partition, client::StartPosition::Latest()});
      }
      if (asked.empty()) continue;
      CATAMARAN_ASSIGN_OR_RETURN(const auto ends, admin_.ListOffsets(for_ends, kAll));
      for (size_t i = 0; i < ends.size(); ++i) jobs[asked[i]].target = ends[i];
    }
    return jobs;
  }

  absl::Status SaveCopies(const std::vector<size_t>& open) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Job> jobs, LookUpTargets(open));
    outcomes_.clear();
    waits_until_ = SystemClock().Now() + options_.client.request_timeout;
    RunWork(&console_, &activity_,
            {.doing = "Saving",
             .partitions = jobs.size(),
             .job = [&](size_t i) { SaveOne(jobs[i]); },
             .tick = [this] { MaybeStoreProgress(); }});
    MutexLock lock(&mu_);
    return written_;
  }

  // On a worker.
  void SaveOne(const Job& job) {
    Copy& copy = manifest_.copies[job.copy];
    {
      MutexLock lock(&mu_);
      if (outcomes_[job.copy].ending != Ending::kNone) return;
    }
    const SaveOrder order{{copy.topic, copy.topic_id, static_cast<int32_t>(job.partition)},
                          FileSet::Of(folder_, manifest_, copy, job.partition),
                          options_.codec,
                          job.target.offset,
                          job.log_start,
                          /*minds_deletions=*/!IsRepartitionTopic(copy),
                          waits_until_,
                          options_.client.request_timeout,
                          [&](const SavedPartition& saved) {
                            MutexLock lock(&mu_);
                            copy.partitions[job.partition] = saved;
                            has_news_ = true;
                          }};
    const SaveOutcome outcome =
        job.target.status.ok()
            ? SavePartition(&leaders_, &activity_, order, copy.partitions[job.partition])
            : SaveOutcome{.read = job.target.status};
    MutexLock lock(&mu_);
    CopyOutcome& all = outcomes_[job.copy];
    all.ending = std::max(all.ending, outcome.ending);
    if (!outcome.read.ok() && all.failed++ == 0) {
      all.is_deleted = ReasonOf(outcome.read) == Reason::kUnknownTopic;
      all.why = Cat("Partition ", order.name.Text(), ": ", DescribeFailure(outcome.read).message);
    }
    written_.Update(outcome.write);
    if (!written_.ok()) activity_.stops = true;
  }

  // It takes at most a tenth of the time.
  void MaybeStoreProgress() {
    const MonotonicTime start = SystemClock().Now();
    Manifest now;
    {
      MutexLock lock(&mu_);
      if (start < stores_at_ || !std::exchange(has_news_, false)) return;
      now = manifest_;
    }
    const absl::Status status = folder_.StoreProgress(now);
    stores_at_ = start + std::max(kProgressInterval, 10 * (SystemClock().Now() - start));
    MutexLock lock(&mu_);
    written_.Update(status);
    if (!written_.ok()) activity_.stops = true;
  }

  // Returns the copies that take the place of those that have ended.
  absl::StatusOr<std::vector<size_t>> Conclude(const std::vector<size_t>& open, int pass) {
    std::vector<size_t> again;
    for (const size_t index : open) {
      Copy& copy = manifest_.copies[index];
      const CopyOutcome& outcome = outcomes_[index];
      if (outcome.is_deleted) {
        saved_.lost.push_back(Cat("Topic ", copy.topic, " was deleted during the run."));
        EndCopy(&copy, Ending::kDeleted);
      } else if (outcome.ending != Ending::kNone && pass < kCopiesPerRunMax) {
        EndCopy(&copy, outcome.ending);
        CATAMARAN_ASSIGN_OR_RETURN(again.emplace_back(), AddCopy(std::string(copy.topic)));
      } else {
        copy.saved_at = manifest_.saved_at;
        copy.lacks = outcome.why;
        if (outcome.failed > 1) copy.lacks += Cat(" ", outcome.failed, " partitions have failed.");
        if (outcome.ending != Ending::kNone)
          copy.lacks = "Compaction or truncation has changed the topic while it was saved.";
        if (!model_.offsets.has_value()) continue;
        copy.cluster_file = manifest_.cluster_file;
        const bool had_compacted = copy.keeping.compacts();
        copy.keeping = keeping_.at(copy.topic);
        if (had_compacted || !copy.keeping.compacts() || saved_.added[copy.number] == 0) continue;
        copy.predates_compaction = true;
        console_.Warn(
            Cat("Topic ", copy.topic, " is compacted now. Earlier points keep all its records."));
      }
    }
    return again;
  }

  absl::Status Finish() {
    for (const Copy& copy : manifest_.copies) {
      saved_.added[copy.number] += copy.Total().records;
      int64_t missed = 0;
      for (const SavedPartition& each : copy.partitions) missed += each.newly_missed;
      if (missed > 0)
        saved_.lost.push_back(
            Cat("Topic ", copy.topic, " has deleted ", Plural(missed, "offset"),
                " before a run could save them. Unless 'tier repair' has given them up, run the "
                "backup more often, or raise the topic's retention."));
    }
    manifest_.DropUnusedFileSums();
    return folder_.FinishRun(manifest_, std::move(previous_));
  }

  struct CopyOutcome {
    Ending ending = Ending::kNone;
    bool is_deleted = false;
    int64_t failed = 0;  // partitions
    std::string why;     // of the first of them
  };

  const cluster_file::Clients& clients_;
  client::Admin& admin_;
  Console& console_;
  const Folder& folder_;
  const SaveOptions& options_;
  Activity activity_;
  Leaders leaders_;
  Saved saved_;
  Manifest& manifest_ = saved_.manifest;
  std::optional<Manifest> previous_;  // the last finished run's
  cluster_file::Model model_;
  std::map<std::string, Uuid> topics_;      // Invariant: the same as in `model_`
  std::map<std::string, Keeping> keeping_;  // Invariant: has each of `topics_`
  bool sees_all_ = false;                   // so a topic that isn't listed was deleted
  MonotonicTime waits_until_ = kNever;
  MonotonicTime stores_at_ = SystemClock().Now();

  Mutex mu_;
  std::map<size_t, CopyOutcome> outcomes_;  // of this pass, by index; guarded like the copies
  absl::Status written_ ABSL_GUARDED_BY(mu_);
  bool has_news_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace

absl::StatusOr<Saved> Save(const cluster_file::Clients& clients, const Folder& folder,
                           const SaveOptions& options) {
  return Saver(clients, folder, options).Run();
}

}  // namespace catamaran::cli::backup
