// Words a broker's preview of a deletion for people. Pure: the broker decides what is deleted.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace catamaran::v1 {
class PreviewDeletionResponse;
class TopicDeletionPreview;
}  // namespace catamaran::v1

namespace catamaran::cli {

inline constexpr int kPreviewedReadersMax = 10;  // of a topic
inline constexpr int kPreviewedTopicsMax = 10;

// kWholeTopic needs no reasons, and queues then lose the place for their dead letters.
enum class Deleted : uint8_t { kRecords, kWholeTopic };

// Printable sentences: how many records and bytes go and why, how many of them are in the bucket,
// who hasn't read them, and which scheduled jobs are at risk. Each names the topic, and fits both
// before a question and in a warning. Of many readers, those with the most unread records are
// named.
std::vector<std::string> DescribeDeletion(const v1::TopicDeletionPreview& preview,
                                          Deleted deleted = Deleted::kRecords);

// The same for the topics with jobs at risk or that lose the most records, and sums for the others.
// Empty: nothing is deleted.
std::vector<std::string> DescribeDeletions(const v1::PreviewDeletionResponse& previews);

}  // namespace catamaran::cli
