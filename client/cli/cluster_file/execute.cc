#include "client/cli/cluster_file/execute.h"

#include <openssl/rand.h>

#include "catamaran/v1/security_service.pb.h"
#include "client/cli/cluster_file/refusal.h"

namespace catamaran::cli::cluster_file {
namespace {

// Thread-safe.
struct Performer {
  absl::Status Perform(const Step& step) const {
    return AtPlace(std::visit(*this, step.action), step.place,
                   step.changes.size() == 1 ? step.changes[0].What() : "ACLs");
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
        return admin.AlterClusterConfig(set.change, checks).status();
      case SetSettings::Of::kBroker:
        return admin.AlterBrokerConfig(set.broker, set.change, checks).status();
      case SetSettings::Of::kTopic:
        return admin.AlterTopicConfig(set.name, set.change, checks).status();
      case SetSettings::Of::kGroup:
        break;
    }
    return admin.AlterGroupConfig(set.name, set.change, checks).status();
  }

  absl::Status operator()(const client::NewTopic& topic) const {
    return admin.CreateTopic(topic, checks).status();
  }
  absl::Status operator()(const AddPartitions& add) const {
    return admin.CreatePartitions(add.topic, add.count, checks).status();
  }
  absl::Status operator()(const DeleteTopic& deletion) const {
    return admin.DeleteTopic(deletion.topic, deletion.id, checks).status();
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
      for (const auto& [partition, position] : set.positions) starts[partition] = position.offset;
      CATAMARAN_RETURN_IF_ERROR(UnlessCreatedEarlier(CheckNoWorkers(&admin, name)));
      return UnlessCreatedEarlier(queues.ResetQueue(name, starts, checks));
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
    const auto after = registry.AlterSettings("", {.set = {.last_reserved_id = ids.last_id}});
    if (ReasonOf(after.status()) != Reason::kUnsupportedVersion) {
      CATAMARAN_RETURN_IF_ERROR(after.status());
    }
    if (!ids.is_needed || (after.ok() && after->own.last_reserved_id >= ids.last_id)) {
      return absl::OkStatus();
    }
    return MakeError(Reason::kUnsupportedVersion,
                     "This cluster can't reserve ids. Upgrade all brokers, then run 'catamaran "
                     "cluster finalize-upgrade'.");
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

  client::Admin& admin;
  client::SchemaRegistry& registry;
  client::QueueAdmin& queues;
  const bool checks;  // only validates
};

}  // namespace

absl::Status CheckSteps(const Clients& clients, const std::vector<Step>& steps) {
  const Performer performer{*clients.admin, *clients.registry, *clients.queues, /*checks=*/true};
  return RunAll(clients.console, "Checking", steps.size(),
                [&](size_t i) { return performer.Perform(steps[i]); });
}

absl::Status RunSteps(const Clients& clients, const std::vector<Step>& steps,
                      std::vector<bool>* done) {
  const Performer performer{*clients.admin, *clients.registry, *clients.queues, /*checks=*/false};
  done->assign(steps.size(), false);
  absl::Status status;
  for (size_t first = 0, end = 0; first < steps.size() && status.ok(); first = end) {
    while (end < steps.size() && steps[end].stage == steps[first].stage &&
           steps[end].round == steps[first].round) {
      ++end;
    }
    const auto results = RunJobs(clients.console, "Applying", end - first,
                                 [&](size_t i) { return performer.Perform(steps[first + i]); });
    for (size_t i = 0; i < results.size(); ++i) {
      if (!results[i].has_value()) continue;
      (*done)[first + i] = results[i]->ok();
      status.Update(*results[i]);
    }
    if (Interrupted()) break;
  }
  return status;
}

}  // namespace catamaran::cli::cluster_file
