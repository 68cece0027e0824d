// One `backup restore`. README.md has the order of its steps.
#pragma once

#include "client/cli/backup/folder.h"
#include "client/cli/backup/selection.h"
#include "client/cli/cluster_file/plan.h"

namespace catamaran::cli::backup {

// As the flags of the command.
struct RestoreOptions {
  client::ClientOptions client;
  std::vector<std::string> topics;  // empty: the whole cluster
  std::string new_name;
  int64_t copy = 0;
  cluster_file::Settings settings;  // in place of the saved ones, for each topic
  bool includes_deleted = false;
  int32_t replication_factor = 0;
  bool sets_hashes = false;
  bool skips_offsets = false;
  bool skips_schemas = false;
  bool leaves_no_leap = false;
  bool deletes_records = false;
  bool accepts_loss = false;
};

struct RestoredTopic {
  enum class State : uint8_t { kNew, kBegun, kFinishing, kFinished };

  Source source;
  std::unique_ptr<Copy> copy;  // of `source`, as far as it's restored, and with the new settings
  State found = State::kNew;   // before this command
  State state = State::kNew;
  Uuid id;
  int64_t records = 0;                     // that were counted, or else those of the copy
  int64_t saved_records = 0;               // that it should have. An upper bound before Run()
  int64_t log_bytes = 0;                   // of its largest partition
  absl::Status failure;                    // then it stays read-only
  std::vector<std::string> lost;           // sentences
  std::vector<std::string> held;           // "retention.ms=1000": settings that aren't put back
  cluster_file::Settings former_defaults;  // that become its own settings
};

// On the command's thread. All methods block, and print warnings and progress. Its arguments must
// outlive it.
class Restorer {
 public:
  // `manifest` is the point to restore, and `last` the backup's last one.
  Restorer(const cluster_file::Clients& clients, const Folder& folder, const Manifest& manifest,
           const Manifest& last, const RestoreOptions& options)
      : clients_(clients), folder_(folder), manifest_(manifest), last_(last), options_(options) {}

  // Changes nothing. Returns all reasons why the restore can't begin.
  std::vector<absl::Status> Prepare();
  // After Prepare. A topic's own failure isn't the result: the others are finished.
  absl::Status Run();

  const std::vector<RestoredTopic>& topics() const { return topics_; }
  // Of the cluster's settings, schemas and rights.
  const std::vector<cluster_file::Step>& steps() const { return steps_; }
  // The queues and offsets of the topics that aren't finished.
  const cluster_file::Model& readers() const { return readers_; }

 private:
  using Refusals = std::vector<absl::Status>;

  bool is_whole() const { return options_.topics.empty(); }
  absl::StatusOr<const cluster_file::Model*> ClusterFile(int64_t number);
  absl::Status Choose();
  std::unique_ptr<Copy> AsRestored(const Copy& saved) const;
  void CheckBackup(Refusals* refusals);
  void CheckTopics(Refusals* refusals);
  absl::StatusOr<cluster_file::Model> Foundation();
  absl::Status PlanFoundation(Refusals* refusals);
  absl::Status CheckStayGuarded(Refusals* refusals);
  absl::Status PlanReaders();
  absl::Status CheckReadersRest(Refusals* refusals);

  enum class Asks : uint8_t { kState, kBeginning, kFinish };
  absl::Status Ask(RestoredTopic* topic, Asks asks) const;
  // For each topic that is in one of the states up to `latest`, and hasn't failed.
  void ForEach(std::string_view doing, RestoredTopic::State latest,
               const std::function<absl::Status(RestoredTopic*)>& job);
  void RestoreRecords();
  absl::Status RestoreReaders();
  absl::Status CreateQueues(std::vector<cluster_file::Step>* steps) const;
  void HoldCompactionBack(RestoredTopic* topic, cluster_file::Settings* settings) const;
  absl::Status RestoreSettings(RestoredTopic* topic, const cluster_file::Settings& cluster) const;
  absl::Status Finish(RestoredTopic* topic) const;
  absl::Status CheckEarlier(RestoredTopic* topic) const;

  const cluster_file::Clients& clients_;
  const Folder& folder_;
  const Manifest& manifest_;
  const Manifest& last_;
  const RestoreOptions& options_;
  std::map<int64_t, cluster_file::Model> files_;
  std::vector<RestoredTopic> topics_;
  std::vector<cluster_file::Step> steps_;
  cluster_file::Model readers_;
};

}  // namespace catamaran::cli::backup
