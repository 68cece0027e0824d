#include "client/cli/cluster_file/snapshot.h"

#include <algorithm>

#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/refusal.h"

namespace catamaran::cli::cluster_file {
namespace {

Settings WithOrigin(const std::vector<client::ConfigValue>& all, client::ConfigOrigin origin) {
  Settings settings;
  for (const client::ConfigValue& each : all) {
    if (each.origin == origin) settings[each.name] = each.value;
  }
  return settings;
}

Settings EffectiveOf(const std::vector<client::ConfigValue>& all) {
  Settings settings;
  for (const client::ConfigValue& each : all) settings[each.name] = each.value;
  return settings;
}

class ClusterReader {
 public:
  // `file`: null for an export.
  ClusterReader(const Clients& clients, const Model* file, bool warns = false)
      : clients_(clients), admin_(clients.admin), file_(file), warns_(warns) {}

  absl::StatusOr<Snapshot> Read(const std::set<std::string>& sections) {
    const auto has = [&sections](std::initializer_list<const char*> names) {
      return std::any_of(names.begin(), names.end(), [&](auto n) { return sections.contains(n); });
    };
    CATAMARAN_RETURN_IF_ERROR(ReadCaller());
    if (!now_.sees_all && has({"topics", "schemas", "queues", "groups", "offsets"})) {
      model_.incomplete.push_back(
          Cat(Printable(now_.caller), " might not see all topics, schemas, queues and groups."));
    }
    if (has({"schemas", "groups"})) {
      CATAMARAN_RETURN_IF_ERROR(ListConfigured(admin_, &groups_, &subjects_));
    }
    if (has({"topics", "queues", "groups", "offsets"})) {
      CATAMARAN_ASSIGN_OR_RETURN(now_.queues, clients_.queues->ListQueues());
    }
    // Topics need the cluster's settings only where the caller can read them.
    if (const absl::Status status = ReadSettings(); has({"settings"})) {
      CATAMARAN_RETURN_IF_ERROR(UnlessDenied("settings", status));
    } else if (!absl::IsPermissionDenied(status)) {
      CATAMARAN_RETURN_IF_ERROR(status);
    }
    if (has({"brokers"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("brokers", ReadBrokers()));
    if (has({"topics"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("topics", ReadTopics()));
    if (has({"schemas"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("schemas", ReadSchemas()));
    if (has({"queues", "groups"})) CATAMARAN_RETURN_IF_ERROR(ReadGroupsAndQueues());
    if (has({"users"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("users", ReadUsers()));
    if (has({"acls"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("acls", ReadAcls()));
    if (has({"quotas"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("quotas", ReadQuotas()));
    if (has({"mirrors"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("mirrors", ReadMirrors()));
    if (has({"offsets"})) CATAMARAN_RETURN_IF_ERROR(UnlessDenied("offsets", ReadOffsets()));
    if (!has({"settings"})) model_.settings.reset();
    if (file_ == nullptr && !has({"queues"})) model_.queues.reset();
    if (file_ == nullptr && !has({"groups"})) model_.groups.reset();
    return std::move(now_);
  }

 private:
  absl::Status UnlessDenied(std::string_view section, const absl::Status& status) {
    if (file_ != nullptr || !absl::IsPermissionDenied(status)) return status;
    model_.incomplete.push_back(
        Cat(Printable(now_.caller), " isn't allowed to read the section ", section, "."));
    return absl::OkStatus();
  }

  // Lists leave out what is denied, without a sign. So this looks at the caller's rights.
  absl::Status ReadCaller() {
    using client::AclOperation, client::AclResource;
    CATAMARAN_ASSIGN_OR_RETURN(const client::Identity identity, admin_->Login());
    now_.caller = identity.principal;
    now_.caller_groups = {identity.groups.begin(), identity.groups.end()};
    CATAMARAN_ASSIGN_OR_RETURN(const client::AccessAnswer cluster,
                               admin_->CheckAccess({.operation = AclOperation::kDescribe,
                                                    .resource = AclResource::kCluster}));
    // Only an administrator has a right without an ACL.
    now_.sees_all = now_.is_unrestricted =
        !cluster.enforced || (cluster.allowed && cluster.acls.empty());
    if (now_.is_unrestricted || !cluster.allowed) return absl::OkStatus();
    CATAMARAN_ASSIGN_OR_RETURN(const auto denials,
                               admin_->ListAcls({.effect = client::AclEffect::kDeny}));
    now_.sees_all = true;
    for (const AclResource resource : {AclResource::kTopic, AclResource::kGroup}) {
      for (const AclOperation right : {AclOperation::kDescribe, AclOperation::kDescribeConfigs}) {
        CATAMARAN_ASSIGN_OR_RETURN(
            const client::AccessAnswer any,
            admin_->CheckAccess({.operation = right, .resource = resource, .name = "*"}));
        const auto hides = [&](const client::Acl& acl) {
          return acl.resource == resource && IsAboutCaller(acl, now_) &&
                 (acl.operation == right || acl.operation == AclOperation::kAll);
        };
        now_.sees_all &= any.allowed && std::none_of(denials.begin(), denials.end(), hides);
      }
    }
    return absl::OkStatus();
  }

  absl::Status ReadSettings() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto config, admin_->DescribeClusterConfig());
    model_.settings = Scope{WithOrigin(config.settings, client::ConfigOrigin::kCluster)};
    Settings& defaults = model_.settings->broker_defaults;
    defaults = WithOrigin(config.settings, client::ConfigOrigin::kBroker);
    std::erase_if(defaults, [](const auto& each) {
      return !each.first.starts_with("topic.") && each.first != "groups.offsets_retention_ms";
    });
    now_.effective_after = now_.effective = EffectiveOf(config.settings);
    return absl::OkStatus();
  }

  absl::Status ReadBrokers() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto cluster, admin_->DescribeCluster());
    std::map<BrokerId, Scope> brokers;
    for (const client::BrokerDescription& broker : cluster.brokers) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto config, admin_->DescribeBrokerConfig(broker.broker_id));
      Settings own = WithOrigin(config.settings, client::ConfigOrigin::kBrokerOverride);
      if (!own.empty()) brokers[broker.broker_id].settings = std::move(own);
    }
    model_.brokers = std::move(brokers);
    return absl::OkStatus();
  }

  absl::Status ReadTopic(const std::string& name, Topic* topic, TopicFacts* facts) const {
    const absl::StatusOr<client::TopicDescription> found = admin_->DescribeTopic(name);
    if (ReasonOf(found.status()) == Reason::kUnknownTopic) return absl::OkStatus();
    CATAMARAN_RETURN_IF_ERROR(found.status());
    topic->partitions = static_cast<int32_t>(found->partitions.size());
    // Without its settings, the topic would be restored with others.
    if (found->configs.empty()) {
      if (file_ == nullptr || !file_->topics || !file_->topics->contains(name)) {
        return absl::OkStatus();
      }
      return MakeError(Reason::kPermissionDenied,
                       Cat(Printable(now_.caller),
                           " isn't allowed to describe the settings of topic ", name, "."));
    }
    for (const client::PartitionDescription& each : found->partitions) {
      const auto& replicas = each.target_replicas.empty() ? each.replicas : each.target_replicas;
      topic->replication_factor =
          std::max(topic->replication_factor, static_cast<int32_t>(replicas.size()));
    }
    topic->settings = WithOrigin(found->configs, client::ConfigOrigin::kTopic);
    Settings effective = EffectiveOf(found->configs);
    *facts = {found->topic_id, found->version, effective["durability"]};
    // The topic is older than the default, which it would get when it's created again.
    const std::string* const usual = Lookup(now_.effective, "topic.durability");
    if (usual != nullptr && *usual != effective["durability"]) {
      topic->settings["durability"] = effective["durability"];
    }
    return absl::OkStatus();
  }

  absl::Status ReadTopics() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto listed, admin_->ListTopics());
    std::vector<std::pair<Topic, TopicFacts>> read(listed.size());
    CATAMARAN_RETURN_IF_ERROR(RunAll(
        clients_.console, "Reading topics", listed.size(),
        [&](size_t i) { return ReadTopic(listed[i].name, &read[i].first, &read[i].second); }));
    model_.topics = std::map<std::string, Topic>();
    for (size_t i = 0; i < listed.size(); ++i) {
      now_.partitions[listed[i].name] = read[i].first.partitions;
      if (read[i].second.durability.empty()) continue;
      model_.topics->emplace(listed[i].name, std::move(read[i].first));
      now_.topics.emplace(listed[i].name, std::move(read[i].second));
    }
    return absl::OkStatus();
  }

  absl::Status ReadSchemas() {
    client::SchemaRegistry& schemas = *clients_.registry;
    CATAMARAN_ASSIGN_OR_RETURN(const auto settings, schemas.DescribeSettings(""));
    Registry registry{.settings = settings.own};
    registry.last_id = std::exchange(registry.settings.last_reserved_id, 0);
    CATAMARAN_ASSIGN_OR_RETURN(const auto versions, schemas.ListSchemas(/*include_deleted=*/true));
    for (const auto& [version, schema] : versions) {
      registry.subjects[version.subject].versions[version.version] = {schema, version.deleted};
      registry.last_id = std::max(registry.last_id, schema.id);
    }
    if (!versions.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(const int32_t last, LastSchemaId(admin_, versions[0].schema.id));
      registry.last_id = std::max(registry.last_id, last);
    }
    const std::vector<std::string> names(subjects_.begin(), subjects_.end());
    std::vector<client::SchemaSettings> own(names.size());
    CATAMARAN_RETURN_IF_ERROR(
        RunAll(clients_.console, "Reading subjects", names.size(), [&](size_t i) {
          const auto described = schemas.DescribeSettings(names[i]);
          if (described.ok()) own[i] = described->own;
          return described.status();
        }));
    for (size_t i = 0; i < names.size(); ++i) {
      if (own[i] != client::SchemaSettings()) registry.subjects[names[i]].settings = own[i];
    }
    model_.schemas = std::move(registry);
    return absl::OkStatus();
  }

  // A queue without topics can't be created. It's a group's settings until a client joins it.
  void AddGroup(const std::string& name, const std::vector<client::ConfigValue>& all,
                const client::QueueSummary* summary) {
    Settings own = WithOrigin(all, client::ConfigOrigin::kGroup);
    if (summary != nullptr && !summary->topics.empty() && !all.empty()) {
      Queue& queue = (*model_.queues)[name];
      queue.topics = summary->topics;
      if (warns_ && ReasonOf(summary->incomplete) == Reason::kUnknownTopic) {
        clients_.console->Warn(Printable(Cat("Queue ", name, " can't be restored as it is. ",
                                             std::string(summary->incomplete.message()))));
      }
      for (const client::ConfigValue& each : all) {
        if (!IsOfQueues(each.name)) continue;
        const bool is_own = own.erase(each.name) > 0;
        if (each.name == kQueueDeadRecords && !is_own) continue;  // feature level 24 refuses it
        if (each.name == kQueueTopics) {
          if (!each.value.empty()) queue.topics = cli::Split(each.value, ',');
        } else if (is_own || IsSetAtCreation(each.name)) {
          queue.settings[each.name] = each.value;
        }
      }
      for (std::string& topic : queue.topics) topic = std::string(StripSpaces(topic));
    }
    if (!own.empty()) (*model_.groups)[name].settings = std::move(own);
  }

  absl::Status ReadGroupsAndQueues() {
    std::map<std::string, const client::QueueSummary*> all;
    for (const std::string& name : groups_) all[name] = nullptr;
    for (const client::QueueSummary& queue : now_.queues) all[queue.name] = &queue;
    const std::vector<std::pair<std::string, const client::QueueSummary*>> names(all.begin(),
                                                                                 all.end());
    std::vector<std::vector<client::ConfigValue>> configs(names.size());
    CATAMARAN_RETURN_IF_ERROR(
        RunAll(clients_.console, "Reading groups", names.size(), [&](size_t i) {
          auto config = admin_->DescribeGroupConfig(names[i].first);
          if (config.ok()) configs[i] = std::move(config->settings);
          const bool is_hidden = !now_.sees_all && absl::IsPermissionDenied(config.status());
          return is_hidden ? absl::OkStatus() : config.status();
        }));
    model_.queues = std::map<std::string, Queue>();
    model_.groups = std::map<std::string, Scope>();
    for (size_t i = 0; i < names.size(); ++i) AddGroup(names[i].first, configs[i], names[i].second);
    return absl::OkStatus();
  }

  absl::Status ReadUsers() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto users, admin_->ListUsers());
    model_.users = std::map<std::string, User>();
    for (const client::User& user : users) {
      (*model_.users)[user.name] = {.groups = {user.groups.begin(), user.groups.end()},
                                    .has_password = !user.mechanisms.empty()};
    }
    return absl::OkStatus();
  }

  absl::Status ReadAcls() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto acls, admin_->ListAcls());
    model_.acls = Acls(acls.begin(), acls.end());
    return absl::OkStatus();
  }

  absl::Status ReadQuotas() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto quotas, admin_->ListQuotas());
    model_.quotas = std::map<QuotaKey, client::QuotaLimits>();
    for (const client::Quota& quota : quotas) {
      (*model_.quotas)[{quota.entity.user, quota.entity.client_id}] = quota.limits;
    }
    return absl::OkStatus();
  }

  absl::Status ReadMirrors() {
    CATAMARAN_ASSIGN_OR_RETURN(model_.mirrors, ListMirrors(admin_));
    return absl::OkStatus();
  }

  absl::Status ReadPositions(const Reader& reader, Positions* positions) const {
    if (reader.is_queue) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto queue, clients_.queues->DescribeQueue(reader.name));
      for (const client::QueuePartition& each : queue.partitions) {
        CATAMARAN_RETURN_IF_ERROR(each.status);
        (*positions)[each.partition] = {each.start_offset, "", {}, each.finished_jobs};
      }
      return absl::OkStatus();
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto group, admin_->DescribeGroup(reader.name));
    for (const client::GroupProgress& each : group.positions) {
      if (!each.committed.has_value()) continue;
      (*positions)[each.partition] = {each.committed->offset, each.committed->metadata};
    }
    return absl::OkStatus();
  }

  absl::Status ReadOffsets() {
    std::vector<Reader> readers;
    CATAMARAN_ASSIGN_OR_RETURN(const client::GroupList list, admin_->ListGroups());
    CATAMARAN_RETURN_IF_ERROR(list.incomplete);
    for (const client::GroupSummary& group : list.groups) readers.push_back({false, group.group});
    for (const client::QueueSummary& queue : now_.queues) readers.push_back({true, queue.name});
    std::erase_if(readers, [this](const Reader& each) {
      return file_ != nullptr && !file_->offsets->contains(each);
    });
    std::vector<Positions> positions(readers.size());
    CATAMARAN_RETURN_IF_ERROR(
        RunAll(clients_.console, "Reading offsets", readers.size(), [&](size_t i) {
          const absl::Status status = ReadPositions(readers[i], &positions[i]);
          const Reason reason = ReasonOf(status);
          const bool is_gone = reason == Reason::kUnknownGroup || reason == Reason::kUnknownQueue;
          return is_gone ? absl::OkStatus() : status;
        }));
    model_.offsets = std::map<Reader, Positions>();
    for (size_t i = 0; i < readers.size(); ++i) {
      model_.offsets->emplace(readers[i], std::move(positions[i]));
    }
    return absl::OkStatus();
  }

  const Clients& clients_;
  client::Admin* const admin_;
  const Model* const file_;
  const bool warns_;  // see ReadForExport
  Snapshot now_;
  Model& model_ = now_.model;
  std::set<std::string> groups_;    // that might have settings
  std::set<std::string> subjects_;  // likewise
};

absl::Status ReadBounds(client::Admin* admin, const Model& file, Snapshot* now) {
  for (const auto& [reader, positions] : *file.offsets) {
    for (const auto& [partition, position] : positions) {
      const int32_t* const count = Lookup(now->partitions, partition.topic);
      if (count && partition.partition.value() < *count) now->bounds[partition] = {};
    }
  }
  for (auto next = now->bounds.begin(); next != now->bounds.end();) {
    std::vector<client::OffsetQuery> starts;
    std::vector<client::OffsetQuery> ends;
    for (; next != now->bounds.end() && starts.size() < kEntriesPerCallMax; ++next) {
      starts.push_back({next->first, client::StartPosition::Earliest()});
      ends.push_back({next->first, client::StartPosition::Latest()});
    }
    for (const auto* queries : {&starts, &ends}) {
      CATAMARAN_ASSIGN_OR_RETURN(
          const auto answers,
          admin->ListOffsets(*queries, client::IsolationLevel::kReadUncommitted));
      for (const client::OffsetAnswer& answer : answers) {
        CATAMARAN_RETURN_IF_ERROR(answer.status);
        Bounds& bounds = now->bounds[answer.partition];
        (queries == &starts ? bounds.start : bounds.end) = answer.offset;
      }
    }
  }
  return absl::OkStatus();
}

// The broker compares, so no hash leaves the cluster.
absl::Status CompareHashes(const Clients& clients, const Model& file, Snapshot* now) {
  std::vector<const std::pair<const std::string, User>*> users;
  for (const auto& user : *file.users) {
    if (!user.second.hashes.empty()) users.push_back(&user);
  }
  std::vector<size_t> differing(users.size());
  CATAMARAN_RETURN_IF_ERROR(
      RunAll(clients.console, "Comparing passwords", users.size(), [&](size_t i) {
        const auto& [name, user] = *users[i];
        const auto changed = ImportHashes(clients.admin, {{name, user.hashes}}, true);
        if (changed.ok()) differing[i] = changed->size();
        return AtPlace(changed.status(), {user.line}, Cat("user ", Printable(name)));
      }));
  for (size_t i = 0; i < users.size(); ++i) {
    if (differing[i] > 0) now->other_hashes.insert(users[i]->first);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Model> ReadForExport(const Clients& clients, const std::set<std::string>& sections,
                                    bool warns) {
  CATAMARAN_ASSIGN_OR_RETURN(Snapshot now, ClusterReader(clients, nullptr, warns).Read(sections));
  return std::move(now.model);
}

absl::StatusOr<Snapshot> ReadForApply(const Clients& clients, const Model& file, bool deletes) {
  std::set<std::string> sections;
  if (file.settings) sections.insert("settings");
  if (file.brokers) sections.insert("brokers");
  if (file.topics || file.settings || file.queues || file.mirrors || file.offsets) {
    sections.insert("topics");
  }
  if (file.schemas) sections.insert("schemas");
  if (file.queues || file.groups) sections.insert("groups");
  if (file.users) sections.insert("users");
  if (file.acls) sections.insert("acls");
  if (file.quotas) sections.insert("quotas");
  if (file.mirrors) sections.insert("mirrors");
  if (file.offsets) sections.insert("offsets");
  CATAMARAN_ASSIGN_OR_RETURN(Snapshot now, ClusterReader(clients, &file).Read(sections));
  if (file.offsets) CATAMARAN_RETURN_IF_ERROR(ReadBounds(clients.admin, file, &now));
  if (file.users) CATAMARAN_RETURN_IF_ERROR(CompareHashes(clients, file, &now));
  if (!file.settings) return now;
  const Edit edit = EditOfCluster(file, now, deletes);
  if (edit.details.empty()) return now;
  const auto after = clients.admin->AlterClusterConfig(edit.change, /*validate_only=*/true);
  // The check of the plan's steps reports an invalid setting, together with the other errors. A
  // protection might not stand in the way once the file's topics have their settings.
  const Reason reason = ReasonOf(after.status());
  if (reason == Reason::kInvalidConfig || reason == Reason::kTopicInUse) {
    for (const auto& [name, value] : edit.change.set) now.effective_after[name] = value;
    for (const std::string& name : edit.change.remove) now.effective_after.erase(name);
    return now;
  }
  CATAMARAN_RETURN_IF_ERROR(AtPlace(after.status(), file.settings->place, "settings"));
  now.effective_after = EffectiveOf(after->settings);
  return now;
}

}  // namespace catamaran::cli::cluster_file
