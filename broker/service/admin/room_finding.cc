#include "broker/service/admin/room_finding.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/duration_text.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr size_t kLargestTopicsNamed = 3;

std::string RoomInWords(int64_t bytes) {
  const bool is_large = bytes >= 1 << 30;
  return absl::StrFormat("%.1f %s", static_cast<double>(bytes) / (is_large ? 1 << 30 : 1 << 20),
                         is_large ? "GiB" : "MiB");
}

std::string LargestTopicsText(const ReplicaSizes& replicas) {
  std::map<std::string, int64_t> sums;
  for (const ReplicaSize& replica : replicas) sums[replica.topic] += replica.bytes;
  std::vector<std::pair<std::string, int64_t>> topics(sums.begin(), sums.end());
  std::stable_sort(topics.begin(), topics.end(),
                   [](const auto& a, const auto& b) { return a.second > b.second; });
  topics.resize(std::min(topics.size(), kLargestTopicsNamed));
  std::string text;
  for (const auto& [name, bytes] : topics) {
    text += Cat(text.empty() ? " Its largest topics: " : ", ", name, " (", RoomInWords(bytes), ")");
  }
  return text.empty() ? "" : text + ".";
}

}  // namespace

HealthFinding FindingOfRoom(BrokerId broker, Duration full_in, const BrokerSizes& sizes) {
  const std::string disk = Cat("disk of broker ", broker.value());
  std::string message = full_in == Duration(0) ? Cat("The ", disk, " is full.")
                                               : Cat("At its present rate, the ", disk,
                                                     " will be full in ", InWords(full_in), ".");
  if (sizes.total_bytes > 0) {
    message += Cat(" ", RoomInWords(sizes.free_bytes), " of ", RoomInWords(sizes.total_bytes),
                   " are free.");
  }
  return {.severity = full_in < kRoomWarnedBelow ? HealthSeverity::kWarning : HealthSeverity::kInfo,
          .message = message + LargestTopicsText(sizes.replicas),
          .action =
              "A full disk refuses writes, and deletes no records. Enlarge the disk, add a broker, "
              "or move old records to a bucket. To give up old records permanently, set a topic's "
              "retention.ms or retention.bytes: 'catamaran topic alter' with --dry-run says what "
              "that deletes. 'catamaran broker describe ID' shows more topics.",
          .count = 1};
}

}  // namespace catamaran::broker
