// Where a topic is: under its name or in the trash, and in which directories.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image/image.h"

namespace catamaran::internal::v1 {
class TopicDeletionRecord;
class TrashStayRecord;
}  // namespace catamaran::internal::v1

namespace catamaran::metadata {

// From this level on, the time in the trash doesn't count for the age of records.
inline constexpr int32_t kFeatureLevelOfTrashStays = 25;

inline constexpr char kTrashRetentionName[] = "trash.retention.ms";
inline constexpr char kDeletionEnabledName[] = "delete.topic.enable";
inline constexpr int64_t kTrashRetentionDefaultMs = 86'400'000;

// TopicState::directory() for a new topic: its name, unless another topic has that directory. Then
// it's the name's beginning, '+' and the id's beginning, which no topic can have as its name.
std::string DirectoryFor(const std::string& name, TopicId id, const MetadataImage& image);
bool IsValidDirectory(std::string_view directory);

// The topics in the trash, in the order of their deletions.
std::vector<TopicRef> TrashByAge(const MetadataImage& image);

// For a message about a partition that is in the way: a sentence with a space before it, or
// nothing.
std::string AdviceIfInTrash(const TopicState& topic);

void WriteDeletion(const TopicDeletion& deletion, internal::v1::TopicDeletionRecord* out);
TopicDeletion ReadDeletion(const internal::v1::TopicDeletionRecord& record);
void WriteTrashStay(const TrashStay& stay, internal::v1::TrashStayRecord* out);
TrashStay ReadTrashStay(const internal::v1::TrashStayRecord& record);

}  // namespace catamaran::metadata
