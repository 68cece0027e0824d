#include "metadata/controller/controller.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/controller/placement.h"
#include "metadata/controller/repeated_requests.h"
#include "metadata/controller/trash.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/group_config.h"
#include "metadata/image/kafka_settings.h"
#include "metadata/image/producer_id_ranges.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/table_rules.h"
#include "metadata/image/topic_config.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

using internal::v1::PartitionRecord;

absl::Status UnknownTopic(std::string_view name) {
  return MakeError(Reason::kUnknownTopic,
                   Cat("There is no topic '", name, "'. List the topics, or create it first."),
                   {{"topic", std::string(name)}});
}

// A topic with another name that is the same as `name` if '.' and '_' count as equal. nullptr:
// none. `candidate` has the length of `name`. This tries both characters at each such place from
// `from` on, and ends where no topic's name begins like that. So it doesn't compare the name with
// all topics.
TopicRef FindSameWhenFolded(const MetadataImage& image, const std::string& name,
                            std::string* candidate, size_t from = 0) {
  const size_t at = candidate->find_first_of("._", from);
  if (at == std::string::npos) return *candidate == name ? nullptr : image.FindTopic(*candidate);
  for (const char separator : {'.', '_'}) {
    (*candidate)[at] = separator;
    const std::string_view start = std::string_view(*candidate).substr(0, at + 1);
    const auto next = image.topics().lower_bound(start);
    if (next == image.topics().end() || next->first.compare(0, start.size(), start) != 0) continue;
    TopicRef found = FindSameWhenFolded(image, name, candidate, at + 1);
    if (found != nullptr) return found;
  }
  return nullptr;
}

// Kafka's metric names replace '.' by '_', so names that differ only in these characters are
// rejected, as in Kafka.
absl::Status CheckCollision(const MetadataImage& image, const std::string& name) {
  std::string candidate = name;
  const TopicRef other = FindSameWhenFolded(image, name, &candidate);
  if (other == nullptr) return absl::OkStatus();
  return MakeError(Reason::kInvalidTopicName,
                   Cat("Topic '", name, "' conflicts with '", other->name,
                       "': the names differ only in '.' and '_', which are the same in metric "
                       "names. Use another name."),
                   {{"topic", name}, {"existing", other->name}});
}

// Adds to `decision` the purges of the principal's trash that make room for `added` partitions.
absl::Status CheckPartitionCount(int64_t wanted, int64_t added, const std::string& principal,
                                 const MetadataImage& image, const ControllerLimits& limits,
                                 Decision* decision) {
  if (wanted < 1 || wanted > kPartitionsPerTopicMax) {
    return MakeError(
        Reason::kInvalidArgument,
        Cat("A topic can have 1 to ", kPartitionsPerTopicMax, " partitions, not ", wanted, "."),
        {{"partition_count", Cat(wanted)}, {"max", Cat(kPartitionsPerTopicMax)}});
  }
  const int64_t total = image.partition_count() + added;
  if (added == 0 || PurgeForPartitions(total - limits.partitions_max, principal, image, decision))
    return absl::OkStatus();
  return MakeError(
      Reason::kLimitExceeded,
      Cat("The cluster would have ", total, " partitions, and the limit is ", limits.partitions_max,
          ". Nothing was changed. Raise the limit with 'catamaran config set cluster "
          "limits.partitions=N', or erase topics whose records aren't needed: "
          "'catamaran topic delete TOPIC --purge --dry-run' says how many they have.",
          image.trash().empty()
              ? ""
              : " The trash counts, too. 'catamaran topic list --deleted' shows it."),
      {{"partitions", Cat(total)}, {"max", Cat(limits.partitions_max)}});
}

// Brokers that are down for a moment count: a topic that is created during a rolling restart needs
// as many replicas as others.
int64_t CountBrokersToPlaceOn(const MetadataImage& image, const std::vector<BrokerId>& gone) {
  return std::count_if(image.brokers().begin(), image.brokers().end(), [&gone](const auto& entry) {
    return MayBeBack(entry.first, entry.second, gone);
  });
}

absl::StatusOr<int32_t> ChooseReplicationFactor(int32_t wanted, const MetadataImage& image,
                                                const std::vector<BrokerId>& gone) {
  const int64_t brokers = CountBrokersToPlaceOn(image, gone);
  if (wanted < 0) {
    return MakeError(
        Reason::kInvalidArgument,
        Cat("The replication factor is ", wanted, ". Use 1 or more, or 0 for the default."),
        {{"replication_factor", Cat(wanted)}});
  }
  if (UsableBrokers(image).empty()) {
    return MakeError(
        Reason::kNotEnoughReplicas,
        "No broker can store a new partition: all brokers are stopped, stopping or draining. Start "
        "a broker, or end a drain with 'catamaran broker undrain ID'. Then retry.");
  }
  if (wanted > brokers) {
    return MakeError(Reason::kReplicationUnavailable,
                     Cat("Replication factor ", wanted, " needs ", wanted, " brokers, but ",
                         brokers == 1 ? "only 1 is" : Cat("only ", brokers, " are"),
                         " available. Use a replication factor of at most ", brokers, "."),
                     {{"replication_factor", Cat(wanted)}, {"brokers", Cat(brokers)}});
  }
  if (wanted > 0) return wanted;
  return static_cast<int32_t>(std::min<int64_t>(brokers, kDefaultReplicationFactorMax));
}

// All replicas on unfenced brokers are in sync from the start: there are no records yet that they
// could lack.
void AddPartitions(TopicId topic, int32_t first, const std::vector<ReplicaList>& placed,
                   const MetadataImage& image, std::vector<Record>* records) {
  const std::vector<BrokerId> usable = UsableBrokers(image);
  for (size_t i = 0; i < placed.size(); ++i) {
    PartitionRecord* record = records->emplace_back().mutable_partition();
    record->set_topic_id(topic.uuid.ToBytes());
    record->set_partition(first + static_cast<int32_t>(i));
    record->set_leader_epoch(0);
    record->set_partition_epoch(0);
    for (BrokerId broker : placed[i]) {
      record->add_replicas(broker.value());
      if (std::binary_search(usable.begin(), usable.end(), broker)) {
        record->add_in_sync_replicas(broker.value());
      }
    }
    const auto& in_sync = record->in_sync_replicas();
    const auto serving = std::find_if(in_sync.begin(), in_sync.end(), [&image](int32_t id) {
      return !LacksCommonListener(image.brokers(), BrokerId(id));
    });
    record->set_leader(serving == in_sync.end() ? in_sync[0] : *serving);
  }
}

absl::Status CheckCounts(const CreateTopicCommand& command) {
  if (command.assignments.empty()) return absl::OkStatus();
  const auto given = static_cast<int64_t>(command.assignments.size());
  const auto factor = static_cast<int64_t>(command.assignments[0].size());
  if ((command.partition_count != 0 && command.partition_count != given) ||
      (command.replication_factor != 0 && command.replication_factor != factor)) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The assignment has ", given, " partitions with ", factor,
                         " replicas, which doesn't match the other fields. Set the same numbers, "
                         "or leave them out."),
                     {{"partition_count", Cat(given)}, {"replication_factor", Cat(factor)}});
  }
  return absl::OkStatus();
}

absl::StatusOr<Decision> Decide(const CreateTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random) {
  // A user's topic name must not prevent a topic that the cluster itself needs.
  CATAMARAN_RETURN_IF_ERROR(command.internal ? ValidateTopicName(command.name, /*internal=*/true)
                                             : CheckNewTopicName(command.name, image));
  if (image.FindTopic(command.name) != nullptr) {
    return MakeError(Reason::kTopicExists, Cat("Topic '", command.name, "' already exists."),
                     {{"topic", command.name}});
  }
  CATAMARAN_RETURN_IF_ERROR(CheckCounts(command));
  int32_t count = command.partition_count;
  // Conditions hold only within a partition.
  if (count == 0)
    count = TableModeOf(command.configs) == TableMode::kWrite ? 1 : limits.default_partition_count;
  if (!command.assignments.empty()) count = static_cast<int32_t>(command.assignments.size());
  // Users' topics must not prevent it by their partitions either.
  Decision decision;
  CATAMARAN_RETURN_IF_ERROR(CheckPartitionCount(count, command.internal ? 0 : count,
                                                command.principal, image, limits, &decision));
  int32_t factor = command.replication_factor;
  if (factor == 0 && command.internal) {
    const int64_t brokers = CountBrokersToPlaceOn(image, limits.removed_from_quorum);
    factor = InternalFactor(static_cast<size_t>(brokers), limits);
  } else if (factor == 0) {
    factor = limits.default_replication_factor;
  }
  if (command.assignments.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(factor,
                               ChooseReplicationFactor(factor, image, limits.removed_from_quorum));
  } else {
    CATAMARAN_RETURN_IF_ERROR(CheckAssignment(command.assignments, image));
    factor = static_cast<int32_t>(command.assignments[0].size());
  }
  CATAMARAN_RETURN_IF_ERROR(ValidateTopicConfigs(command.configs));
  std::map<std::string, std::string> configs = command.configs;
  CATAMARAN_RETURN_IF_ERROR(SettleNewTable(command.name, &configs));
  CATAMARAN_RETURN_IF_ERROR(
      CheckTierSettings({command.name}, {}, configs, limits.topic_defaults, image));

  std::string directory;
  do {
    decision.topic = TopicId{random.NextUuid()};
    directory = DirectoryFor(command.name, decision.topic, image);
  } while (image.FindTopic(decision.topic) != nullptr ||
           image.FindTopicByDirectory(directory) != nullptr);
  auto* topic = decision.records.emplace_back().mutable_topic();
  topic->set_name(command.name);
  topic->set_topic_id(decision.topic.uuid.ToBytes());
  topic->set_internal(command.internal);
  if (directory != command.name) topic->set_directory(directory);
  AddPartitions(decision.topic, 0,
                command.assignments.empty() ? PlaceNew(image, limits, factor, count, random.Next())
                                            : command.assignments,
                image, &decision.records);
  SetFirstDurability(limits.topic_defaults, &configs);
  if (command.internal) PinInternalSettings(static_cast<size_t>(factor), &configs);
  for (const auto& [name, value] : configs) {
    auto* config = decision.records.emplace_back().mutable_topic_config();
    config->set_topic_id(decision.topic.uuid.ToBytes());
    config->set_name(name);
    config->set_value(value);
  }
  return decision;
}

absl::StatusOr<Decision> Decide(const CreatePartitionsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random) {
  CATAMARAN_ASSIGN_OR_RETURN(TopicRef topic, FindForChange(image, command.name));
  if (!command.of_mirror) {
    CATAMARAN_RETURN_IF_ERROR(CheckNotFollowing(*topic));
    CATAMARAN_RETURN_IF_ERROR(CheckCanAddPartitions(*topic));
  }
  int32_t present = static_cast<int32_t>(topic->partitions.size());
  if (command.partition_count <= present) {
    return MakeError(
        Reason::kInvalidArgument,
        Cat("Topic '", command.name, "' has ", present,
            " partitions, and the number can only grow. Use a new total above ", present, ", not ",
            command.partition_count, "."),
        {{"partition_count", Cat(command.partition_count)}, {"present", Cat(present)}});
  }
  Decision decision;
  const int32_t added = command.partition_count - present;
  CATAMARAN_RETURN_IF_ERROR(CheckPartitionCount(command.partition_count, added, command.principal,
                                                image, limits, &decision));
  int32_t factor =
      present == 0 ? 1 : static_cast<int32_t>(FinalReplicas(topic->partitions[0]).size());
  CATAMARAN_ASSIGN_OR_RETURN(factor,
                             ChooseReplicationFactor(factor, image, limits.removed_from_quorum));
  decision.topic = topic->id;
  if (!command.assignments.empty()) {
    if (command.assignments.size() != static_cast<size_t>(added)) {
      return MakeError(
          Reason::kInvalidArgument,
          Cat("The assignment is for ", command.assignments.size(), " partitions, but ", added,
              " are added. Assign exactly the new partitions."),
          {{"partition_count", Cat(added)}});
    }
    CATAMARAN_RETURN_IF_ERROR(
        CheckAssignment(command.assignments, image, present, static_cast<size_t>(factor)));
  }
  AddPartitions(topic->id, present,
                command.assignments.empty() ? PlaceNew(image, limits, factor, added, random.Next())
                                            : command.assignments,
                image, &decision.records);
  return decision;
}

absl::StatusOr<Decision> Decide(const UpdateTopicConfigCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  return DecideTopicSettings(command, image, limits, /*of_mirror=*/false);
}

absl::StatusOr<Decision> Decide(const AllocateProducerIdsCommand& command,
                                const MetadataImage& image, const ControllerLimits&,
                                Random& random) {
  if (image.brokers().count(command.broker) == 0) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("Broker ", command.broker.value(), " isn't registered."),
                     {{"broker_id", Cat(command.broker.value())}});
  }
  const int64_t first = NextProducerIdBlock(image.next_producer_id(), random).value();
  if (first > INT64_MAX - kProducerIdsPerBlock) {
    return MakeError(Reason::kLimitExceeded, "All producer ids are used.");
  }
  Decision decision;
  auto* record = decision.records.emplace_back().mutable_producer_ids();
  record->set_broker_id(command.broker.value());
  record->set_next_producer_id(first + kProducerIdsPerBlock);
  decision.answer = ProducerIdBlock{ProducerId(first), kProducerIdsPerBlock};
  return decision;
}

}  // namespace

absl::StatusOr<Decision> Handle(const Command& command, const CommandOptions& options,
                                const MetadataImage& image, const ControllerLimits& limits,
                                Random& random) {
  CATAMARAN_RETURN_IF_ERROR(CheckRequestId(options.request_id));
  std::optional<Fingerprint> fingerprint;
  if (!options.request_id.empty() && !options.validate_only) fingerprint = TakeFingerprint(command);
  if (fingerprint) {
    const RequestResult* result = image.FindRequestResult(options.request_id);
    if (result != nullptr) return AnswerRepeated(*result, *fingerprint, command, image);
  }
  const bool changes_defaults = std::holds_alternative<UpdateConfigCommand>(command) ||
                                std::holds_alternative<ReportSettingsCommand>(command);
  const ControllerLimits in_force =
      changes_defaults ? limits : WithClusterLimits(image.configs(), limits);
  absl::StatusOr<Decision> decision =
      std::visit([&](const auto& c) { return Decide(c, image, in_force, random); }, command);
  if (!decision.ok() || !fingerprint) return decision;
  auto* record = decision->records.emplace_back().mutable_request_result();
  record->set_request_id(options.request_id);
  record->set_command(static_cast<int32_t>(fingerprint->number));
  record->set_fingerprint(fingerprint->hash.value());
  record->set_topic_id(decision->topic.uuid.ToBytes());
  record->set_topic_name(fingerprint->name);
  return decision;
}

absl::StatusOr<Decision> DecideTopicSettings(const UpdateTopicConfigCommand& command,
                                             const MetadataImage& image,
                                             const ControllerLimits& limits, bool of_mirror) {
  CATAMARAN_ASSIGN_OR_RETURN(TopicRef topic, FindForChange(image, command.name));
  if (command.expected_version && *command.expected_version != topic->version) {
    return MakeError(Reason::kVersionMismatch,
                     Cat("Topic '", command.name, "' is at version ", topic->version.value(),
                         ", not ", command.expected_version->value(),
                         ": it was changed in the meantime. Nothing was changed by this request. "
                         "Read the topic again, then retry."),
                     {{"topic", command.name}, {"version", Cat(topic->version.value())}});
  }
  if (command.set.size() + command.remove.size() > kTopicConfigsMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The request has too many settings. The limit is ", kTopicConfigsMax, "."),
                     {{"max", Cat(kTopicConfigsMax)}});
  }
  std::map<std::string, std::string> after = topic->configs;
  for (const auto& [name, value] : command.set) after[name] = value;
  for (const std::string& name : command.remove) {
    CATAMARAN_RETURN_IF_ERROR(CheckTopicConfigName(name));
    if (command.set.count(name) > 0) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("Setting '", name, "' is both set and removed. Do only one of them."),
                       {{"config", name}});
    }
    after.erase(name);
  }
  CATAMARAN_RETURN_IF_ERROR(ValidateTopicConfigs(command.set));
  CATAMARAN_RETURN_IF_ERROR(ValidateTopicConfigs(after));
  AlignDurability(command.set, &after);
  if (!of_mirror) CATAMARAN_RETURN_IF_ERROR(CheckKeysArePlaced(*topic, after));
  CATAMARAN_RETURN_IF_ERROR(SettleChangedTable(*topic, limits.topic_defaults, &after));
  CATAMARAN_RETURN_IF_ERROR(
      CheckTierSettings(*topic, limits.topic_defaults, after, limits.topic_defaults, image));
  const bool only_unprotects = command.remove.empty() && command.set.size() == 1;
  if (IsProtected(topic->configs) && !IsProtected(after) && !only_unprotects)
    return ProtectionError(*topic, "this request can't end the protection");
  CATAMARAN_RETURN_IF_ERROR(
      CheckProtection(*topic, limits.topic_defaults, after, limits.topic_defaults));

  Decision decision;
  decision.topic = topic->id;
  ChangeTopicConfigs(*topic, std::move(after), image, limits, &decision.records);
  return decision;
}

Answer AnswerOf(const Decision& decision, const MetadataImage& after) {
  if (decision.answer) return *decision.answer;
  if (const auto& group = decision.configs_of_group)
    return ConfigAnswer{after.configs().OfGroup(*group)};
  if (decision.configs_of) return ConfigAnswer{after.configs().Of(*decision.configs_of)};
  return TopicAnswer{after.FindTopic(decision.topic)};
}

absl::StatusOr<TopicRef> FindForChange(const MetadataImage& image, const std::string& name) {
  CATAMARAN_RETURN_IF_ERROR(ValidateTopicName(name, /*internal=*/false));
  TopicRef topic = image.FindTopic(name);
  if (topic == nullptr) return UnknownTopic(name);
  return topic;
}

absl::Status CheckNewTopicName(const std::string& name, const MetadataImage& image) {
  CATAMARAN_RETURN_IF_ERROR(ValidateTopicName(name, /*internal=*/false));
  // Stricter than Kafka: command lines, including ours, would take the name for a flag.
  if (name.starts_with('-')) {
    return MakeError(Reason::kInvalidTopicName,
                     Cat("'", name,
                         "' isn't a valid topic name: a name that starts with '-' looks like a "
                         "command-line flag. Start with a letter or a digit."),
                     {{"topic", name}});
  }
  return image.FindTopic(name) == nullptr ? CheckCollision(image, name) : absl::OkStatus();
}

absl::Status ValidateTopicName(std::string_view name, bool internal) {
  auto refuse = [&name](std::string_view why) {
    const std::string shown = Shown(name.substr(0, kTopicNameBytesMax));
    return MakeError(Reason::kInvalidTopicName,
                     Cat("'", shown, "' isn't a valid topic name: ", why), {{"topic", shown}});
  };
  if (name.empty()) return refuse("it is empty.");
  if (name.size() > kTopicNameBytesMax) {
    return refuse(
        Cat("it has ", name.size(), " characters, and the limit is ", kTopicNameBytesMax, "."));
  }
  if (name == "." || name == "..") return refuse("'.' and '..' are reserved.");
  for (char c : name) {
    bool allowed = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                   c == '.' || c == '_' || c == '-';
    if (!allowed) return refuse("use only letters, digits, '.', '_' and '-'.");
  }
  const bool is_reserved = name == "__consumer_offsets" || name == "__transaction_state" ||
                           name.starts_with("__catamaran");
  if (!internal && is_reserved) return refuse("it is reserved for an internal topic.");
  return absl::OkStatus();
}

}  // namespace catamaran::metadata
