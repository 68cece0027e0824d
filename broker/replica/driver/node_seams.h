// What the replicas of a broker are built from.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/file_system.h"
#include "broker/metrics/metrics.h"
#include "broker/peer/peer_sink.h"
#include "metadata/service/metadata_service.h"
#include "storage/log/log_config.h"
#include "storage/segment/deleted_segment.h"
#include "storage/sync_service.h"

namespace catamaran::broker {

class ClockWatch;
class TierSink;

// A leader has moved the start of its log.
struct StartMove {
  std::string partition;  // its directory
  Offset from{0};
  Offset to{0};
  std::string cause;
  bool is_routine = false;  // the partition had another move within a minute
};

// The interfaces that a node is built from. All must outlive the node and everything that it has
// submitted.
struct NodeSeams {
  Clock* clock = nullptr;
  FileSystem* fs = nullptr;
  IoPool* pool = nullptr;
  storage::SyncService* sync = nullptr;
  metadata::MetadataService* metadata = nullptr;
  Counters* counters = nullptr;
  PeerSender* peers = nullptr;                               // null: there are no other brokers
  TierSink* tier = nullptr;                                  // the node sets it
  uint32_t salt = 0;                                         // DataDirectory::salt()
  std::shared_ptr<storage::RecoveryBudget> recovery_budget;  // the node sets it
  // Decides whether data can be deleted by age. Null: always.
  std::shared_ptr<const ClockWatch> clocks;
  // Called with what an operator should know, e.g. that a log failed. Thread-safe; can be empty.
  std::function<void(const std::string&)> warn;
  // Called when this broker starts or stops deleting by age, and with whether its clock is in
  // doubt. Thread-safe; can be empty.
  std::function<void(const std::string&, bool in_doubt)> on_clock;
  // Called for each deleted segment, with the directory of its partition and whether this broker
  // leads the partition. Thread-safe; can be empty.
  std::function<void(const std::string&, const storage::DeletedSegment&, bool)> on_deleted;
  // Thread-safe; can be empty.
  std::function<void(const StartMove&)> on_start_moved;
};

// How fast stored data is verified. Damage is found within one round: `round_min`, or longer if
// reading everything takes longer.
struct ScrubPace {
  int64_t bytes_per_second = 16 << 20;  // 0: never
  // From the start of a round to the start of the next. The first one starts sooner.
  Duration round_min = std::chrono::hours(24);
  bool grows_with_size = false;  // it's faster if a round would take over half of `round_min`
};
inline constexpr int kFirstScrubPart = 24;  // the first round starts after this part of `round_min`

}  // namespace catamaran::broker
