// What a ProduceSession takes and sends. proto/catamaran/v1/producer_service.proto explains the
// fields.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/service/produce/encode.h"

namespace catamaran::broker::produce {

// The state of a session after some message. A client can send any values.
struct Resume {
  int64_t producer_id = 0;
  int32_t producer_epoch = 0;
  std::string topic_id;
  int32_t partition_count = 0;
  int64_t next_message_id = 0;
  std::vector<std::pair<PartitionIndex, Sequence>> next_sequences;
};

struct Open {
  std::string topic;
  // An error means that the front found no valid value. It's the answer, unless the caller is
  // denied.
  absl::StatusOr<AckPolicy> policy;  // for a message that arrives at MonotonicTime()
  absl::StatusOr<Codec> codec;
  bool notices = false;
  std::optional<Resume> resume;
  bool unordered = false;
  bool report_layout = false;
};

struct Send {
  int64_t message_id = 0;
  std::optional<PartitionIndex> partition;
  int32_t partition_count = 0;
  std::unique_ptr<const NewRecords> records;
};

using Request = std::variant<std::monostate, Open, Send>;

struct Opened {
  int64_t window_bytes = 0;
  int64_t message_bytes_max = 0;
  Duration alive_interval{0};
  ClusterId cluster;
  BrokerId broker = kNoBroker;
};
struct Alive {};
struct End {
  std::vector<int64_t> maybe_stored;
  bool use_another_broker = false;
};

struct Layout {
  struct Leader {
    BrokerId id = kNoBroker;
    std::string address;
    std::vector<int32_t> partitions;
    bool operator==(const Leader&) const = default;
  };
  int64_t revision = 0;
  int64_t batch_bytes_max = 0;
  std::vector<Leader> leaders;
};

struct Event {
  int64_t message_id = 0;
  int32_t partition_count = 0;
  std::variant<std::monostate, Opened, Alive, End> news;
  std::optional<Resume> resume;  // of every answer
  PartitionResults results;
  std::optional<Layout> layout;
};

}  // namespace catamaran::broker::produce
