// The difference between a file and a cluster, as steps in a safe order. Pure.
#pragma once

#include <variant>

#include "client/cli/cluster_file/model.h"
#include "client/cli/cluster_file/snapshot.h"

namespace catamaran::cli::cluster_file {

// One stage ends before the next begins.
enum class Stage : uint8_t {
  kAcls,  // denials first; not those of the caller
  kPasswords,
  kUserGroups,
  kRegistry,
  kSchemas,  // before a topic checks them
  kSubjects,
  kUnprotect,  // a broker takes that only as a call of its own
  // A topic gets its own retention before the cluster's falls, and loses it after that has risen.
  kTopicSettings,
  kSettings,
  kTopicResets,
  kProtect,  // the stages above might shorten the topic's retention
  kTopics,
  kGroups,
  kQueues,
  kOffsets,
  kMirrors,  // after the topics and schemas that are this cluster's own
  kDeleteQueues,
  kDeleteTopics,
  kDeleteSchemas,
  kLockRegistry,
  kQuotas,      // they could slow down the steps above
  kTakeRights,  // the remaining steps need only the right to alter the cluster
  kLockOut,     // can take that right, or the login, from the caller: at most one step
};

struct SetSettings {
  enum class Of : uint8_t { kCluster, kBroker, kTopic, kGroup };
  Of of = Of::kCluster;
  std::string name;
  BrokerId broker = kNoBroker;
  client::ConfigChange change;
};
struct AddPartitions {
  std::string topic;
  int32_t count = 0;
};
struct DeleteTopic {
  std::string topic;
  TopicId id;
};
struct SetQueue {
  client::NewQueue queue;
  bool is_new = false;
  std::vector<std::string> reset;      // settings
  std::vector<std::string> forgotten;  // topics
};
struct DeleteQueue {
  std::string queue;
};
struct SetOffsets {
  Reader reader;
  Positions positions;
};
struct ReserveIds {
  int32_t last_id = 0;
};
struct SetSchemaSettings {
  std::string subject;  // empty: the registry
  client::SchemaSettings settings;
};
// In the mode IMPORT, after which the subject has `mode` again.
struct SetVersions {
  std::string subject;
  client::SchemaMode mode = client::SchemaMode::kUnset;
  std::map<int32_t, Version> added;
  std::optional<int32_t> deleted = {};
};
struct SetUser {
  client::UserChange change;
  bool gets_random_password = false;
};
struct DeleteUser {
  std::string name;
};
struct SetAcls {
  std::vector<client::Acl> acls;
  bool removes = false;
};
struct SetQuota {
  client::QuotaEntity entity;
  client::QuotaLimits set;
  std::vector<std::string> remove;
};
struct SetMirror {
  std::string source;
  Mirror mirror;
  bool is_new = false;
  bool selects = false;  // its selection is new
};
struct DeleteMirror {
  std::string source;
};
using Action =
    std::variant<SetSettings, client::NewTopic, AddPartitions, DeleteTopic, SetQueue, DeleteQueue,
                 SetOffsets, ReserveIds, SetSchemaSettings, SetVersions, PasswordHashes, SetUser,
                 DeleteUser, SetAcls, SetQuota, SetMirror, DeleteMirror>;

// For people and scripts.
struct Change {
  enum class Verb : uint8_t { kCreate, kChange, kDelete };
  Verb verb = Verb::kChange;
  std::string kind;  // "topic"
  std::string name;
  std::vector<std::string> details = {};
  // MakePlan sets it wherever that might be so. NoteLosses (losses.h) makes it exact.
  bool deletes_records = false;

  std::string What() const;  // "topic cars"
};

struct Step {
  Stage stage = Stage::kAcls;
  Action action;
  std::vector<Change> changes;  // at least one
  Place place = {};
  int64_t round = 0;  // steps of the same stage and round can run at once
};

struct Plan {
  // Without `deletes`, its changes are kept instead.
  void AddDeletion(Step step);

  bool deletes = false;
  std::vector<Step> steps;
  std::vector<Change> kept;
  std::vector<std::string> waiting;    // left out until a mirror has created topics: "queue mails"
  std::vector<absl::Status> refusals;  // if there is one, no step can run
  std::vector<std::string> warnings;
};

// `deletes`: also deletes what the file owns and its sections lack.
Plan MakePlan(const Model& file, const Snapshot& now, bool deletes);

// ---- for the parts of the plan ----

struct Edit {
  client::ConfigChange change;       // sets all that is wanted, since some settings affect others
  std::vector<std::string> details;  // empty: nothing changes
};
// `cluster`: for a topic, the cluster's settings, which have its defaults.
Edit EditOf(const Settings& now, const Settings& wanted, const Settings& cluster = {});
Edit EditOfCluster(const Model& file, const Snapshot& now, bool deletes);

bool IsAboutCaller(const client::Acl& acl, const Snapshot& now);

// Returns the file for the other parts, which then leave alone what the mirrors copy.
Model PlanMirrors(Model file, const Snapshot& now, Plan* plan);
void PlanSettingsAndTopics(const Model& file, const Snapshot& now, Plan* plan);
void PlanQueuesAndGroups(const Model& file, const Snapshot& now, Plan* plan);
void PlanOffsets(const Model& file, const Snapshot& now, Plan* plan);
void PlanSchemas(const Model& file, const Registry& now, Plan* plan);
void PlanSecurity(const Model& file, const Snapshot& now, Plan* plan);

}  // namespace catamaran::cli::cluster_file
