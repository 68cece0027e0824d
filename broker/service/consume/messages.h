// What a ConsumeSession takes and sends. proto/catamaran/v1/group_service.proto explains the
// fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "broker/service/consume/ready_records.h"
#include "client/member/member_messages.h"

namespace catamaran::broker::consume {

using Partition = client::core::GroupPartition;
using Positions = std::vector<client::core::PositionOfPartition>;

// ---- from the client. A StatusOr has the error of a field that its front couldn't translate. ----

enum class OffsetReset : uint8_t { kLatest, kEarliest, kError };

struct Credit {
  int32_t records = 0;
  int64_t bytes = 0;
};
struct Open {
  std::string group;
  client::GroupSubscription subscription;  // a session timeout of 0 means the default
  absl::StatusOr<std::optional<OffsetReset>> offset_reset;  // absent: the default
  absl::StatusOr<bool> read_committed;
  Credit credit;
  bool automatic_acknowledge = false;
  bool report_gaps = false;
  bool resumable = false;
  std::string resume_token;
  absl::StatusOr<Positions> processed;
  Duration resume_timeout{0};  // 0: the session timeout
  CodecSet batch_codecs;
};
struct Acknowledge {
  int64_t message_id = 0;
};
struct Commit {
  absl::StatusOr<Positions> offsets;
  int64_t commit_id = 0;
  bool acknowledged = false;
};
struct Seek {
  absl::StatusOr<Positions> offsets;
  int64_t generation = 0;
};
struct Pause {
  std::vector<std::pair<std::string, std::vector<int32_t>>> partitions;  // by topic
  bool resume = false;
};
struct AliveReply {};

using Request =
    std::variant<std::monostate, Open, Credit, Acknowledge, Commit, Seek, Pause, AliveReply>;

// ---- to the client ----

struct Assignment {
  std::string member_id;
  client::core::MemberEpoch member_epoch;
  std::vector<Partition> partitions;
  std::vector<Partition> revoked;
  std::string resume_token;
  bool resumed = false;
};
struct Records {
  int64_t message_id = 0;
  Partition partition;
  Offset high_watermark{0};
  int64_t generation = 0;
  std::vector<Buffer> wire;  // as in ReadyRecords::Part
  bool is_batches = false;
};
struct Committed {
  int64_t commit_id = 0;
  std::vector<client::PositionResult> results;
};
struct Stopped {
  Partition partition;
  int64_t offset = 0;
  absl::Status error;
};
struct Gap {
  enum class Cause : uint8_t { kDeleted = 1, kLost, kTombstones };  // the API's numbers
  int64_t message_id = 0;
  Partition partition;
  Cause cause = Cause::kDeleted;
  int64_t position = 0;
  int64_t resumes_at = 0;
  int64_t records = 0;
};
struct Alive {
  Duration interval{0};
  std::string resume_token;
};
struct Stopping {};

using Event = std::variant<Assignment, Records, Committed, Stopped, Gap, Alive, Stopping>;

}  // namespace catamaran::broker::consume
