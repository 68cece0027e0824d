// What a queue's workers send and get, in Receive, Pull and Settle.
// proto/catamaran/v1/queue_service.proto explains the fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/queue/commands.h"

namespace catamaran::broker::worker {

struct Delivery {
  std::string receipt;
  std::string topic;
  PartitionIndex partition{0};
  QueueRecord record;
};

struct DeletedRecords {
  std::string topic;
  PartitionIndex partition{0};
  Offset before{0};
  int64_t records = 0;
};

struct Settlement {
  std::string receipt;
  std::optional<Verdict> verdict;  // absent: the request has no valid one
  std::optional<int64_t> duration_ms;
  std::string reason;
};
// Has an error if the front has found more than kSettlementsPerRequestMax settlements.
using Settlements = absl::StatusOr<std::vector<Settlement>>;

// Further failures of a request have only their reason, so that the answer fits into the 4 MiB that
// gRPC's clients accept by default.
inline constexpr int kExplainedFailuresMax = 1'000;

// ---- Pull ----

struct PullRequest {
  std::string queue;
  std::vector<std::string> topics;
  int32_t records_max = 0;
  int32_t wait_ms = 0;
};
struct PullAnswer {
  std::vector<Delivery> deliveries;
  std::vector<DeletedRecords> deleted;
  Duration lock_duration{0};
};

// ---- Receive ----

struct Credit {
  int32_t records = 0;
};
struct Held {
  std::string receipt;
  int64_t held_ms = 0;
};
struct Open {
  std::string queue;
  std::vector<std::string> topics;
  std::optional<Credit> credit;
  int64_t processing_timeout_ms = 0;
  bool resumes = false;
  absl::StatusOr<std::vector<Held>> held = std::vector<Held>();  // an error if there are too many
};
struct Settle {
  int64_t settle_id = 0;
  Settlements settlements;
  int64_t message_bytes = 0;
};
using Request = std::variant<std::monostate, Open, Credit, Settle>;

struct Alive {
  Duration interval{0};
  absl::Status delay;
};
struct Settled {
  int64_t settle_id = 0;
  std::vector<absl::Status> outcomes;  // one for each settlement
};
struct Lost {
  std::vector<std::string> receipts;
};
using Event = std::variant<Alive, std::vector<Delivery>, Settled, DeletedRecords, Lost>;

}  // namespace catamaran::broker::worker
