// Reads a running cluster into a Model. It makes many calls, so it isn't of one moment.
#pragma once

#include "client/cli/cluster_file/calls.h"
#include "client/cli/cluster_file/model.h"

namespace catamaran::cli::cluster_file {

struct TopicFacts {
  TopicId id;
  int64_t version = 0;
  std::string durability;  // the effective one
};

struct Bounds {
  Offset start{0};
  Offset end{0};
};

// A cluster, and what a plan needs besides.
struct Snapshot {
  Model model;
  std::map<std::string, TopicFacts> topics;
  std::map<std::string, int32_t> partitions;  // also of the topics whose settings are hidden
  std::vector<client::QueueSummary> queues;
  Settings effective;        // of the cluster; empty if the caller can't read them
  Settings effective_after;  // likewise, with the file's settings
  std::map<client::TopicPartition, Bounds> bounds;  // of the file's offsets, if they exist
  std::set<std::string> other_hashes;               // users whose hashes aren't the file's
  std::string caller;                               // "User:ada"
  std::set<std::string> caller_groups;              // "Group:ops"
  bool is_unrestricted = false;                     // no ACL can deny the caller anything
  bool sees_all = false;                            // all topics and groups, with their settings
};

// Reads `sections`, which are of kSections or "offsets". What the caller isn't allowed to read is
// left out, and is named in Model::incomplete.
// `warns`: of queues that couldn't be restored from the result.
absl::StatusOr<Model> ReadForExport(const Clients& clients, const std::set<std::string>& sections,
                                    bool warns = true);

// Reads what `file` manages, and what its changes affect. `deletes`: see MakePlan.
absl::StatusOr<Snapshot> ReadForApply(const Clients& clients, const Model& file, bool deletes);

}  // namespace catamaran::cli::cluster_file
