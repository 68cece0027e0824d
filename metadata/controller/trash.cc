#include "metadata/controller/trash.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/open_names.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

void AddErasure(const TopicState& topic, Decision* decision) {
  decision->records.emplace_back().mutable_topic_removed()->set_topic_id(topic.id.uuid.ToBytes());
}

void AddUnaskedPurge(const TopicRef& topic, std::string cause, Decision* decision) {
  AddErasure(*topic, decision);
  decision->purges.push_back({topic, std::move(cause)});
}

// `deletion`: null gives the topic its name.
void AddPlace(const TopicState& topic, const std::string& name, const TopicDeletion* deletion,
              Decision* decision) {
  auto* const place = decision->records.emplace_back().mutable_topic_place();
  place->set_topic_id(topic.id.uuid.ToBytes());
  place->set_name(name);
  if (deletion != nullptr) WriteDeletion(*deletion, place->mutable_deletion());
}

void AddDeletion(const TopicState& topic, const std::string& principal, int64_t kept_ms,
                 const MetadataImage& image, const ControllerLimits& limits, Decision* decision) {
  TopicDeletion deletion{image.revision() + 1, principal, limits.now, kept_ms};
  if (limits.is_now_confirmed) deletion.purge_time = limits.now + kept_ms;
  AddPlace(topic, topic.name, &deletion, decision);
}

int64_t TrashRetentionMs(const MetadataImage& image) {
  return DynamicNumber(image.configs(), kNoBroker, kTrashRetentionName)
      .value_or(kTrashRetentionDefaultMs);
}

// Its source has the records, and its mirror or restore goes by the name.
bool IsUnfinishedCopy(const TopicState& topic) { return topic.mirror && topic.mirror->follows(); }

bool HasReplicaOn(const TopicState& topic, BrokerId broker) {
  return std::any_of(topic.partitions.begin(), topic.partitions.end(),
                     [broker](const PartitionState& one) { return Holds(one.replicas, broker); });
}

absl::Status CheckDeletionEnabled(const MetadataImage& image) {
  if (DynamicValue(image.configs(), kNoBroker, kDeletionEnabledName) != "false")
    return absl::OkStatus();
  return MakeError(Reason::kTopicInUse,
                   "The cluster refuses to delete topics, since delete.topic.enable is false. "
                   "Nothing was changed. To allow it, run 'catamaran config set cluster "
                   "delete.topic.enable=true'.",
                   {{"config", kDeletionEnabledName}});
}

absl::Status CheckMayDelete(const TopicState& topic, const MetadataImage& image) {
  CATAMARAN_RETURN_IF_ERROR(CheckDeletionEnabled(image));
  return IsProtected(topic.configs) ? ProtectionError(topic, "it can't be deleted")
                                    : absl::OkStatus();
}

absl::StatusOr<TopicRef> FindInTrash(const std::string& name, std::optional<TopicId> id,
                                     const MetadataImage& image) {
  CATAMARAN_RETURN_IF_ERROR(ValidateTopicName(name, /*internal=*/false));
  TopicRef found;
  if (id.has_value()) {
    found = image.FindTopic(*id);
  } else {
    for (const auto& [directory, topic] : image.trash()) {
      if (topic->name != name) continue;
      if (found == nullptr || topic->deletion->revision > found->deletion->revision) found = topic;
    }
  }
  if (found != nullptr && found->deletion && found->name == name) return found;
  return MakeError(Reason::kUnknownTopic,
                   Cat("The trash has no topic '", name, "'",
                       id.has_value() ? Cat(" with the id ", id->uuid.ToString()) : "",
                       ". It might have been purged or undeleted. 'catamaran topic list --deleted' "
                       "lists the trash."),
                   {{"topic", name}});
}

std::vector<TopicRef> TrashOf(const std::string& principal, const MetadataImage& image) {
  if (principal.empty()) return {};
  std::vector<TopicRef> topics = TrashByAge(image);
  std::erase_if(topics, [&](const TopicRef& one) { return one->deletion->principal != principal; });
  return topics;
}

absl::Status MakeRoomInTrash(const std::string& principal, const MetadataImage& image,
                             Decision* decision) {
  if (image.trash().size() < kTrashTopicsMax) return absl::OkStatus();
  const std::vector<TopicRef> own = TrashOf(principal, image);
  if (own.empty()) {
    return MakeError(Reason::kLimitExceeded,
                     Cat("The trash has ", kTrashTopicsMax,
                         " topics that others have deleted, which is its limit. Nothing was "
                         "deleted. Purge some with 'catamaran topic purge', or erase this topic at "
                         "once with 'catamaran topic delete --purge'."),
                     {{"max", Cat(kTrashTopicsMax)}});
  }
  AddUnaskedPurge(own.front(), Cat(principal, " deleted another topic, and the trash is full"),
                  decision);
  return absl::OkStatus();
}

Decision TendTrash(const TendTrashCommand& command, const MetadataImage& image,
                   const ControllerLimits& limits) {
  Decision decision{.answer = BrokerAnswer{}};
  std::set<TopicId> purged;
  if (command.for_room > 0 && !limits.filling.empty()) {
    const std::vector<TopicRef> by_age = TrashByAge(image);
    for (const BrokerId broker : limits.filling) {
      size_t left = command.for_room;
      for (auto topic = by_age.begin(); topic != by_age.end() && left > 0; ++topic) {
        if (!HasReplicaOn(**topic, broker)) continue;
        --left;
        if (!purged.insert((*topic)->id).second) continue;
        AddUnaskedPurge(*topic, Cat("the disk of broker ", broker.value(), " is nearly full"),
                        &decision);
      }
    }
  }
  if (!limits.is_now_confirmed) return decision;
  for (const auto& [directory, topic] : image.trash()) {
    if (purged.contains(topic->id)) continue;
    if (topic->deletion->purge_time == TimestampMs(0)) {
      TopicDeletion dated = *topic->deletion;
      dated.purge_time = limits.now + dated.kept_ms;
      AddPlace(*topic, topic->name, &dated, &decision);
    } else if (topic->deletion->purge_time <= limits.now) {
      AddUnaskedPurge(topic, "its time in the trash (trash.retention.ms) is over", &decision);
    }
  }
  return decision;
}

}  // namespace

bool PurgeForPartitions(int64_t partitions, const std::string& principal,
                        const MetadataImage& image, Decision* decision) {
  if (partitions <= 0) return true;
  if (!CheckDeletionEnabled(image).ok()) return false;
  // The limit might be this controller's own mistake.
  for (const SettingDifference& difference : FindDifferences(image)) {
    if (difference.name == "limits.partitions") return false;
  }
  const std::vector<TopicRef> own = TrashOf(principal, image);
  auto end = own.begin();
  while (partitions > 0 && end != own.end()) partitions -= std::ssize((*end++)->partitions);
  if (partitions > 0) return false;
  for (auto topic = own.begin(); topic != end; ++topic) {
    AddUnaskedPurge(*topic, Cat(principal, " created partitions, and limits.partitions is reached"),
                    decision);
  }
  return true;
}

bool TrashNeedsTending(const TendTrashCommand& command, const MetadataImage& image,
                       const ControllerLimits& limits) {
  return !TendTrash(command, image, limits).records.empty();
}

absl::StatusOr<Decision> Decide(const DeleteTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_ASSIGN_OR_RETURN(const TopicRef topic, FindForChange(image, command.name));
  if (command.id && *command.id != topic->id) {
    return MakeError(
        Reason::kTopicIdMismatch,
        Cat("Topic '", command.name, "' has the id ", topic->id.uuid.ToString(), ", not ",
            command.id->uuid.ToString(), ": it was deleted and recreated. Nothing was deleted."),
        {{"topic", command.name}, {"topic_id", topic->id.uuid.ToString()}});
  }
  CATAMARAN_RETURN_IF_ERROR(CheckMayDelete(*topic, image));
  Decision decision{.topic = topic->id};
  TopicDeletedAnswer answer{topic->id};
  if (!command.purge && !IsUnfinishedCopy(*topic)) answer.kept_ms = TrashRetentionMs(image);
  if (answer.kept_ms == 0) {
    AddErasure(*topic, &decision);
  } else {
    CATAMARAN_RETURN_IF_ERROR(MakeRoomInTrash(command.principal, image, &decision));
    AddDeletion(*topic, command.principal, answer.kept_ms, image, limits, &decision);
    for (const BrokerId broker : limits.filling) {
      if (HasReplicaOn(*topic, broker)) answer.filling.push_back(broker);
    }
  }
  decision.answer = std::move(answer);
  return decision;
}

absl::StatusOr<Decision> Decide(const UndeleteTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_ASSIGN_OR_RETURN(const TopicRef topic, FindInTrash(command.name, command.id, image));
  // The name can have a new owner, who must not get the former one's records.
  if (command.needs_deleter && topic->deletion->principal != command.principal) {
    return MakeError(Reason::kPermissionDenied,
                     Cat("Another principal has deleted topic '", command.name,
                         "'. Only that one, or one with the right to alter the cluster, can bring "
                         "it back."),
                     {{"topic", command.name}});
  }
  const std::string& name = command.new_name.empty() ? command.name : command.new_name;
  CATAMARAN_RETURN_IF_ERROR(CheckNewTopicName(name, image));
  if (IsOpenTopic(image, name) && !IsOpenTopic(image, command.name))
    return OpenTopicError(name, Cat("An ACL guards the records of '", command.name, "'."));
  Decision decision{.topic = topic->id};
  if (const TopicRef other = image.FindTopic(name); other != nullptr) {
    if (!command.swap) {
      return MakeError(Reason::kTopicExists,
                       Cat("Another topic has the name '", name,
                           "'. Nothing was changed. Bring this one back under another name, or "
                           "swap the two, which puts the other one into the trash."),
                       {{"topic", name}});
    }
    CATAMARAN_RETURN_IF_ERROR(CheckMayDelete(*other, image));
    if (IsUnfinishedCopy(*other)) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("Topic '", name,
                           "' follows a mirror or is being restored, so it can't go into the "
                           "trash. Nothing was changed. Delete it first, or use another name."),
                       {{"topic", name}});
    }
    // A swap erases nothing, also if the trash has been switched off since.
    const int64_t kept_ms = std::max(TrashRetentionMs(image), topic->deletion->kept_ms);
    AddDeletion(*other, command.principal, kept_ms, image, limits, &decision);
  }
  AddPlace(*topic, name, nullptr, &decision);
  if (image.feature_level() >= kFeatureLevelOfTrashStays) {
    const int64_t length_ms = std::max<int64_t>(limits.now - topic->deletion->time, 0);
    WriteTrashStay({limits.now, topic->trash_stay.length_ms + length_ms},
                   decision.records.back().mutable_topic_place()->mutable_trash_stay());
  }
  return decision;
}

absl::StatusOr<Decision> Decide(const PurgeTopicCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  CATAMARAN_ASSIGN_OR_RETURN(const TopicRef topic, FindInTrash(command.name, command.id, image));
  if (command.deletion.value_or(topic->deletion->revision) != topic->deletion->revision) {
    return MakeError(
        Reason::kVersionMismatch,
        Cat("Topic '", command.name,
            "' was undeleted and deleted again, and might have newer records. Nothing "
            "was purged. List the trash again, then retry."),
        {{"topic", command.name}, {"version", Cat(topic->deletion->revision.value())}});
  }
  CATAMARAN_RETURN_IF_ERROR(CheckDeletionEnabled(image));
  Decision decision{.topic = topic->id, .answer = TopicDeletedAnswer{topic->id}};
  AddErasure(*topic, &decision);
  return decision;
}

absl::StatusOr<Decision> Decide(const TendTrashCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  return TendTrash(command, image, limits);
}

}  // namespace catamaran::metadata
