// What a restore takes from a backup: copies, parts of the cluster's file, and retention. Pure.
#pragma once

#include "client/cli/backup/manifest.h"
#include "client/cli/cluster_file/model.h"

namespace catamaran::cli::backup {

inline constexpr const char* kRetentionSettings[] = {"retention.ms", "retention.bytes"};

// Removes what names a topic that the model lacks, since `cluster apply` would refuse the file.
// Returns a sentence for each queue that has changed.
std::vector<std::string> DropDangling(cluster_file::Model* model);

// The users who have a password, and whose hashes the model has or lacks.
int64_t CountPasswords(const cluster_file::Model& model, bool with_hashes);

// Without `topics`: the current copies. Otherwise the latest of each, or the copy `number`, unless
// that is 0. kUnknownTopic.
absl::StatusOr<std::vector<const Copy*>> ChooseCopies(const Manifest& manifest,
                                                      const std::vector<std::string>& topics,
                                                      int64_t number);

// A copy that becomes a topic. What it points to must outlive it.
struct Source {
  const cluster_file::Topic& saved() const { return file->topics->at(copy->topic); }

  const Copy* copy = nullptr;
  const cluster_file::Model* file = nullptr;  // of the copy. Invariant: it has the topic
  std::string name;                           // of the new topic
};

// The subjects TOPIC-key and TOPIC-value, and what they refer to. The registry and the subjects
// that it has `now` keep their settings.
cluster_file::Registry SubjectsOf(const std::vector<Source>& sources,
                                  const cluster_file::Registry& now);

// The groups' offsets in these topics, and the queues that read them. Queues and groups that exist
// `now` keep their settings and other topics. A renamed topic gets no queue.
cluster_file::Model ReadersOf(const std::vector<Source>& sources, const cluster_file::Model& now);

// K6: the defaults that the saved topic had, where those in the settings of `cluster` would keep
// other or fewer records.
cluster_file::Settings FormerDefaults(const Source& source, const cluster_file::Settings& cluster);

// K6: whether the setting, which is of kRetentionSettings, could delete records of the copy at
// once. `log_bytes`: of the largest new log.
bool DeletesAtOnce(const Copy& copy, int64_t log_bytes, std::string_view setting, int64_t limit,
                   TimestampMs now);

}  // namespace catamaran::cli::backup
