// The requests and results of a return (broker/mirror/return/README.md), and what the metadata says
// about one.
#pragma once

#include "base/lifeline.h"
#include "broker/mirror/rules/remarks.h"
#include "broker/mirror/selection.h"
#include "metadata/image/image.h"

namespace catamaran::broker::mirror {

// As in mirror_service.proto.
struct ReturnRequest {
  std::set<std::string> topics;     // empty: all that are promoted
  std::vector<std::string> groups;  // valid names and patterns
  bool only_checks = false;
  bool allows_scheduled_jobs = false;
  auto operator<=>(const ReturnRequest&) const = default;
};
struct ReturnResult {
  bool is_finished = false;
  Remarks obstacles;
  Remarks notes;
  int64_t records = 0;
  int32_t groups = 0;
  int32_t topics = 0;
};

// As ReturnRecords in mirrors.proto.
struct PartitionOrder {
  std::string mirror;
  TopicPartitionId partition;
  bool only_checks = false;
  std::vector<Offset> offsets;
  int64_t attempt = 0;
  auto operator<=>(const PartitionOrder&) const = default;
};
struct PartitionOutcome {
  bool is_finished = false;
  std::vector<std::string> obstacles;
  int64_t records = 0;
  std::vector<Offset> offsets;
  std::vector<std::string> notes;
};

// The open jobs of a queue in the returned topics, as in catamaran.v1.QueueCounts.
struct OpenJobs {
  int64_t scheduled = 0;
  int64_t next_due_ms = 0;
  int64_t waiting = 0;  // those that the queue hasn't read yet can be scheduled, too
};

// A group or queue of this cluster.
struct LocalGroup {
  using Offsets = std::map<int32_t, std::pair<Offset, std::string>>;  // with their metadata
  std::map<std::string, Offsets> offsets;                             // by topic
  bool is_queue = false;
  bool has_members = false;
  // The topics and partitions of those offsets that a mirror has copied, and no client has
  // committed here.
  std::set<std::pair<std::string, int32_t>> copied;
  OpenJobs jobs = {};

  // Without `jobs`, which change with time alone.
  bool operator==(const LocalGroup& other) const {
    return std::tie(offsets, is_queue, has_members, copied) ==
           std::tie(other.offsets, other.is_queue, other.has_members, other.copied);
  }
};
using LocalGroups = std::map<std::string, LocalGroup>;

// For ReadLocalGroups (local_groups.h).
struct GroupQuestion {
  std::set<std::string> topics;
  NameChoice groups;
  const Lifeline* life = nullptr;
  std::function<void(absl::StatusOr<LocalGroups>)> done;
};

inline bool HasBegun(const metadata::ReturnState& state) { return state.end >= Offset(0); }
// A partition that was added after the promotion counts as promoted at offset 0.
metadata::FeedState FeedOf(const metadata::TopicState& topic, int32_t partition);
bool HasWritesOff(const metadata::TopicState& topic);
// Its return has finished, and nobody has turned its writes on again.
bool IsReturned(const metadata::TopicState& topic);
// Later records at the source of a promoted partition are strays.
Offset ExpectedSourceEnd(const metadata::TopicState& topic, const metadata::FeedState& feed);
// A sentence, or nothing if no return has begun.
std::string DescribeReturn(const metadata::TopicState& topic);

}  // namespace catamaran::broker::mirror
