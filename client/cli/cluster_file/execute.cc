#include "client/cli/cluster_file/execute.h"

#include <openssl/rand.h>

#include "absl/strings/match.h"
#include "base/mutex.h"
#include "catamaran/v1/security_service.pb.h"
#include "catamaran/v1/topic_service.pb.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/open_names.h"

namespace catamaran::cli::cluster_file {
namespace {

// The "config" or the "topic" that a broker's error names. Empty: none.
std::string NamedBy(const absl::Status& status, std::string_view kind) {
  for (const auto& [key, value] : DescribeFailure(status).metadata) {
    if (key == kind) return value;
  }
  return "";
}

std::string SettingNamedBy(const absl::Status& status) { return NamedBy(status, "config"); }

// The topics that aren't open once the steps before those of groups and queues have run. A broker
// refuses to copy guarded dead letters to an open one, and its check knows only today's ACLs.
class GuardedTopics {
 public:
  explicit GuardedTopics(const std::vector<Step>& steps) {
    for (const Step& step : steps) {
      if (step.stage >= Stage::kGroups) continue;
      const auto* const acls = std::get_if<SetAcls>(&step.action);
      if (acls != nullptr && !acls->removes) covered_.AddAll(acls->acls);
      const auto* const set = std::get_if<SetSettings>(&step.action);
      if (set == nullptr || set->of != SetSettings::Of::kCluster) continue;
      const std::string* const value = Lookup(set->change.set, kOpenNamesSetting);
      are_all_ |=
          value ? *value == "false" : IsIn<std::string>(set->change.remove, kOpenNamesSetting);
    }
  }

  // Whether the error is only about one of them being open.
  bool Settle(const absl::Status& status) const {
    return ReasonOf(status) == Reason::kInvalidArgument &&
           absl::StrContains(status.message(), kOpenNamesSetting) &&
           (are_all_ || covered_.HasTopic(NamedBy(status, "topic")));
  }

 private:
  CoveredNames covered_;
  bool are_all_ = false;  // a step turns open names off
};

absl::Status AtStep(const absl::Status& status, const Step& step) {
  return AtPlace(status, step.place, step.changes.size() == 1 ? step.changes[0].What() : "ACLs");
}

// Makes the calls of one step.
struct Performer {
  Performer(const Clients& clients, bool only_checks, StepResult* step_result)
      : admin(*clients.admin),
        registry(*clients.registry),
        queues(*clients.queues),
        checks(only_checks),
        answered(*step_result) {}

  absl::Status Keep(absl::StatusOr<client::TopicDescription> topic) const {
    if (topic.ok()) answered.topic = *std::move(topic);
    return topic.status();
  }
  absl::Status Keep(absl::StatusOr<client::ConfigDescription> config) const {
    if (config.ok()) answered.settings = std::move(config->settings);
    return config.status();
  }

  // An earlier step can end a protection, or give the topic a retention of its own. The preview of
  // the whole plan tells whether a protection stands in its way.
  absl::Status UnlessProtected(const absl::Status& status) const {
    const bool is_protected =
        ReasonOf(status) == Reason::kTopicInUse && SettingNamedBy(status) == kProtected;
    return checks && is_protected ? absl::OkStatus() : status;
  }

  // A check can't know what an earlier step will create.
  absl::Status UnlessCreatedEarlier(const absl::Status& status) const {
    const Reason reason = ReasonOf(status);
    const bool is_missing = reason == Reason::kUnknownTopic || reason == Reason::kUnknownQueue ||
                            reason == Reason::kUnknownPartition;
    return checks && is_missing ? absl::OkStatus() : status;
  }

  // For calls without a dry run.
  absl::Status CheckRight(client::AclOperation operation = client::AclOperation::kAlter) const {
    CATAMARAN_ASSIGN_OR_RETURN(
        const client::AccessAnswer answer,
        admin.CheckAccess({.operation = operation, .resource = client::AclResource::kCluster}));
    if (answer.allowed || !answer.enforced) return absl::OkStatus();
    return MakeError(Reason::kPermissionDenied, answer.explanation);
  }

  absl::Status operator()(const SetSettings& set) const {
    switch (set.of) {
      case SetSettings::Of::kCluster:
        return UnlessProtected(Keep(admin.AlterClusterConfig(set.change, checks)));
      case SetSettings::Of::kBroker:
        return Keep(admin.AlterBrokerConfig(set.broker, set.change, checks));
      case SetSettings::Of::kTopic:
        return UnlessProtected(Keep(admin.AlterTopicConfig(set.name, set.change, checks)));
      case SetSettings::Of::kGroup:
        break;
    }
    return Keep(admin.AlterGroupConfig(set.name, set.change, checks));
  }

  absl::Status operator()(const client::NewTopic& topic) const {
    return Keep(admin.CreateTopic(topic, checks));
  }
  absl::Status operator()(const AddPartitions& add) const {
    return admin.CreatePartitions(add.topic, add.count, checks).status();
  }
  absl::Status operator()(const DeleteTopic& deletion) const {
    v1::DeleteTopicRequest request;
    request.set_name(deletion.topic);
    request.set_topic_id(deletion.id.uuid.ToBytes());
    request.set_validate_only(checks);
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin.Call<v1::DeleteTopicResponse>(request));
    answered.trash_retention_ms = response.trash_retention_ms();
    answered.warning = response.warning();
    return absl::OkStatus();
  }

  absl::Status operator()(const SetQueue& set) const {
    const client::NewQueue& queue = set.queue;
    if (set.is_new) {
      client::NewQueue created = queue;
      if (checks) created.configs = {{kDeadLetterTopic, ""}};  // an earlier step can prepare it
      CATAMARAN_RETURN_IF_ERROR(UnlessCreatedEarlier(queues.CreateQueue(created, checks).status()));
      if (!checks && set.reset.empty()) return absl::OkStatus();
    }
    client::ConfigChange change{queue.configs, set.reset};
    change.set[kQueueTopics] = Join(queue.topics, ",");
    CATAMARAN_RETURN_IF_ERROR(admin.AlterGroupConfig(queue.name, change, checks).status());
    if (checks || set.forgotten.empty()) return absl::OkStatus();
    return ForgetTopics(&admin, queue.name, set.forgotten);
  }
  absl::Status operator()(const DeleteQueue& deletion) const {
    return queues.DeleteQueue(deletion.queue, checks);
  }

  absl::Status operator()(const SetOffsets& set) const {
    const std::string& name = set.reader.name;
    if (set.reader.is_queue) {
      std::map<client::TopicPartition, Offset> starts;
      std::map<client::TopicPartition, client::FinishedJobs> finished;
      for (const auto& [partition, position] : set.positions) {
        starts[partition] = position.offset;
        if (position.finished.has_value()) finished[partition] = *position.finished;
      }
      CATAMARAN_RETURN_IF_ERROR(UnlessCreatedEarlier(CheckNoWorkers(&admin, name)));
      return UnlessCreatedEarlier(queues.ResetQueueToPositions(name, starts, finished, checks));
    }
    client::GroupPositionChange change;
    for (const auto& [partition, position] : set.positions) {
      change.set.push_back({partition, {position.offset, kNoLeaderEpoch, position.metadata}});
    }
    const auto results = admin.AlterGroupPositions(name, change, checks);
    if (ReasonOf(results.status()) == Reason::kGroupNotEmpty) {
      return MakeError(Reason::kGroupNotEmpty, "The group has members. Stop them first.");
    }
    if (!results.ok()) return UnlessCreatedEarlier(results.status());
    for (const client::PositionResult& result : *results) {
      CATAMARAN_RETURN_IF_ERROR(UnlessCreatedEarlier(result.status));
    }
    return absl::OkStatus();
  }

  absl::Status operator()(const ReserveIds& ids) const {
    if (checks) return CheckRight();
    return registry.AlterSettings("", {.set = {.last_reserved_id = ids.last_id}}).status();
  }
  absl::Status operator()(const SetSchemaSettings& set) const {
    if (checks) return absl::OkStatus();
    return registry.AlterSettings(set.subject, {set.settings, true, true, true}).status();
  }
  absl::Status operator()(const SetVersions& set) const {
    if (checks) return set.added.empty() ? absl::OkStatus() : CheckRight();
    const auto set_mode = [&](client::SchemaMode mode) {
      return registry
          .AlterSettings(set.subject, {.set = {.mode = mode}, .reset_mode = true, .force = true})
          .status();
    };
    absl::Status status = set_mode(client::SchemaMode::kImport);
    if (status.ok()) status = ChangeVersions(set);
    // Also after a failure, since that mode refuses the registrations of producers.
    status.Update(set_mode(set.mode));
    return status;
  }
  absl::Status ChangeVersions(const SetVersions& set) const {
    for (const auto& [number, version] : set.added) {
      CATAMARAN_ASSIGN_OR_RETURN(
          const client::Registration registration,
          registry.RegisterSchema(set.subject, version.schema, /*normalize=*/false, number));
      const client::SchemaVersion& stored = registration.stored.version;
      if (stored.version != number || stored.id != version.schema.id) {
        return MakeError(Reason::kSchemaConflict,
                         Cat("The subject already has the schema of version ", number,
                             " as version ", stored.version, ", with id ", stored.id, "."));
      }
      if (!version.deleted) continue;
      CATAMARAN_RETURN_IF_ERROR(registry.DeleteSchemas(set.subject, number).status());
    }
    if (!set.deleted.has_value()) return absl::OkStatus();
    return registry.DeleteSchemas(set.subject, *set.deleted).status();
  }

  absl::Status operator()(const PasswordHashes& hashes) const {
    return checks ? absl::OkStatus() : ImportHashes(&admin, hashes, false).status();
  }
  absl::Status operator()(const SetUser& set) const {
    if (checks) return CheckRight();
    // Unlike Admin's functions, this creates the user or changes it.
    v1::UpdateUserRequest request;
    request.set_name(set.change.name);
    for (const std::string& group : set.change.add_groups) request.add_add_groups(group);
    for (const std::string& group : set.change.remove_groups) request.add_remove_groups(group);
    if (set.gets_random_password) {
      std::string bytes(32, '\0');
      if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), 32) != 1) {
        return absl::InternalError("The system has no random numbers for a password.");
      }
      request.set_password(ToBase64(bytes));
    }
    return admin.Call<v1::UpdateUserResponse>(request).status();
  }
  absl::Status operator()(const DeleteUser& deletion) const {
    return checks ? CheckRight() : admin.DeleteUser(deletion.name);
  }
  absl::Status operator()(const SetAcls& set) const {
    if (checks) return CheckRight();
    return set.removes ? admin.DeleteAcls(set.acls).status() : admin.CreateAcls(set.acls).status();
  }
  absl::Status operator()(const SetQuota& set) const {
    if (checks) return CheckRight(client::AclOperation::kAlterConfigs);
    return admin.AlterQuota(set.entity, set.set, set.remove).status();
  }

  absl::Status operator()(const SetMirror& set) const {
    if (!checks) return (set.is_new ? CreateMirror : UpdateMirror)(&admin, set.source, set.mirror);
    if (!set.selects) return absl::OkStatus();
    return CheckMirrorSource(&admin, set.source, set.mirror.selection, /*must_pass=*/set.is_new);
  }
  absl::Status operator()(const DeleteMirror& deletion) const {
    return checks ? absl::OkStatus() : RemoveMirror(&admin, deletion.source);
  }

  client::Admin& admin;
  client::SchemaRegistry& registry;
  client::QueueAdmin& queues;
  const bool checks;  // only validates
  StepResult& answered;
};

// False: the action doesn't set it.
bool DropSetting(const std::string& name, Action* action) {
  if (auto* set = std::get_if<SetSettings>(action)) return set->change.set.erase(name) > 0;
  if (auto* topic = std::get_if<client::NewTopic>(action)) return topic->configs.erase(name) > 0;
  if (auto* set = std::get_if<SetQueue>(action)) return set->queue.configs.erase(name) > 0;
  return false;
}

// Makes the dead letters of a queue or a group copy no records. False: they did so already.
bool DropCopies(Action* action) {
  constexpr char kCopies[] = "errors.deadletterqueue.copy.record.enable";
  const auto drop = [&kCopies](auto& set, std::vector<std::string>& reset) {
    std::erase(reset, kCopies);
    return std::exchange(set[kCopies], "false") != "false";
  };
  if (auto* set = std::get_if<SetQueue>(action)) return drop(set->queue.configs, set->reset);
  auto* const set = std::get_if<SetSettings>(action);
  return set != nullptr && set->of == SetSettings::Of::kGroup &&
         drop(set->change.set, set->change.remove);
}

// A broker names only the first invalid setting, so this asks again without that one. Likewise
// without copies that an earlier step makes possible. Fails if further checks are useless.
absl::Status CheckOneStep(const Clients& clients, const Step& step, const GuardedTopics& guarded,
                          StepResult* result) {
  constexpr size_t kFailuresOfStepMax = 20;
  Action action = step.action;
  while (result->failures.size() < kFailuresOfStepMax) {
    const absl::Status status =
        std::visit(Performer(clients, /*only_checks=*/true, result), action);
    if (status.ok()) break;
    if (guarded.Settle(status) && DropCopies(&action)) continue;
    result->failures.push_back(AtStep(status, step));
    const ExitCode code = ExitCodeOf(status);
    if (code == ExitCode::kUnavailable || code == ExitCode::kDeadline) return status;
    if (ReasonOf(status) != Reason::kInvalidConfig) break;
    if (!DropSetting(SettingNamedBy(status), &action)) break;
    // A change of nothing would be another error.
    const auto* const set = std::get_if<SetSettings>(&action);
    if (set != nullptr && set->change.set.empty()) break;
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<StepResult> CheckEachStep(const Clients& clients, const std::vector<Step>& steps) {
  std::vector<StepResult> results(steps.size());
  const GuardedTopics guarded(steps);
  Mutex sources;  // a broker checks only a few sources at once
  RunJobs(clients.console, "Checking", steps.size(), [&](size_t i) {
    if (steps[i].stage != Stage::kMirrors)
      return CheckOneStep(clients, steps[i], guarded, &results[i]);
    MutexLock lock(&sources);
    return CheckOneStep(clients, steps[i], guarded, &results[i]);
  });
  return results;
}

absl::Status CheckSteps(const Clients& clients, const std::vector<Step>& steps) {
  for (const StepResult& result : CheckEachStep(clients, steps)) {
    if (!result.failures.empty()) return result.failures.front();
  }
  return absl::OkStatus();
}

absl::Status RunSteps(const Clients& clients, const std::vector<Step>& steps,
                      std::vector<bool>* done, std::vector<StepResult>* results) {
  const auto perform = [&](size_t i) {
    StepResult result;
    const absl::Status status =
        std::visit(Performer(clients, /*only_checks=*/false, &result), steps[i].action);
    if (results != nullptr) (*results)[i] = std::move(result);
    return AtStep(status, steps[i]);
  };
  if (results != nullptr) results->assign(steps.size(), {});
  done->assign(steps.size(), false);
  absl::Status status;
  for (size_t first = 0, end = 0; first < steps.size() && status.ok(); first = end) {
    while (end < steps.size() && steps[end].stage == steps[first].stage &&
           steps[end].round == steps[first].round) {
      ++end;
    }
    const auto ends = RunJobs(clients.console, "Applying", end - first,
                              [&](size_t i) { return perform(first + i); });
    for (size_t i = 0; i < ends.size(); ++i) {
      if (!ends[i].has_value()) continue;
      (*done)[first + i] = ends[i]->ok();
      status.Update(*ends[i]);
    }
    if (Interrupted()) break;
  }
  return status;
}

}  // namespace catamaran::cli::cluster_file
