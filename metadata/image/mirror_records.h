// The records of mirrors, and what is derived from their state. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "base/field_map.h"
#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/hash.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

void MapMirror(FieldMap<internal::v1::MirrorRecord> map, UpdateMirrorCommand& change);
void MapTopicMirror(FieldMap<internal::v1::TopicMirrorRecord> map, TopicMirror& state);
void MapFeed(FieldMap<internal::v1::FeedRecord> map, FeedState& state);

void WriteTopicMirror(TopicId topic, const TopicMirror& state, internal::v1::MetadataRecord* out);
void WriteFeed(TopicPartitionId id, const FeedState& state, internal::v1::MetadataRecord* out);
// Adds nothing for a cluster that never had a mirror.
void HashMirrors(const MetadataImage& image, StableHash& hash);

// kInvalidArgument.
absl::StatusOr<Mirror> FindMirror(const MetadataImage& image, const std::string& name);
// kUnknownTopic.
absl::StatusOr<TopicRef> FindMirrored(const MetadataImage& image, const Mirror& mirror,
                                      const std::string& name);
// By name, also the promoted ones.
std::vector<TopicRef> TopicsOf(const Mirror& mirror, const MetadataImage& image);
// Whether clients can write to all its partitions.
bool IsSealed(const TopicState& topic);
// Rises when the topic, one of its leaders or one of its feeds changes.
int64_t CountChanges(const TopicState& topic);

}  // namespace catamaran::metadata
