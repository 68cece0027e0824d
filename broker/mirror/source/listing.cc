#include "broker/mirror/source/listing.h"

#include "base/error.h"

namespace catamaran::broker::mirror {

Listing::Listing(const absl::StatusOr<kafka::MetadataResponse>& answer) : status_(answer.status()) {
  if (!answer.ok()) return;
  for (const auto& topic : answer->topics) {
    Entry& entry = topics_[topic.name.value_or("")] = {&topic};
    for (const Partition& each : topic.partitions) entry.partitions[each.partition_index] = &each;
  }
}

absl::StatusOr<Listing::Partition> Listing::Find(const std::string& name, TopicId id,
                                                 PartitionIndex index) const {
  CATAMARAN_RETURN_IF_ERROR(status_);
  const Entry absent;
  const auto& [topic, partitions] = topics_.contains(name) ? topics_.at(name) : absent;
  if (topic != nullptr && topic->error_code != kafka::ErrorCode::kUnknownTopicOrPartition)
    CATAMARAN_RETURN_IF_ERROR(SourceError(kafka::MetadataRequest::kApi, topic->error_code));
  if (!partitions.contains(index.value()))
    return absl::NotFoundError(
        "The source no longer has it, so this can be the last copy. To keep it, promote the topic "
        "by force. Deleting it here erases it at once: 'catamaran topic delete TOPIC --dry-run' "
        "says how many records it has.");
  if (!id.uuid.is_nil() && topic->topic_id != id.uuid) {
    return absl::NotFoundError(
        "The source has deleted the topic, and created another with its name. This can be the last "
        "copy of the old one. To keep it, promote it by force. Deleting it here erases it at once, "
        "and the mirror then copies the new one: 'catamaran topic delete TOPIC --dry-run' says how "
        "many records it has.");
  }
  return *partitions.at(index.value());
}

}  // namespace catamaran::broker::mirror
