// Looks at this broker's node of the metadata quorum, and reacts when the cluster no longer accepts
// the broker or when its metadata store can't continue.
#pragma once

#include <atomic>
#include <functional>
#include <string_view>

#include "base/clock.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "broker/observe/serving_state.h"
#include "broker/process/front.h"
#include "broker/process/registration.h"
#include "metadata/service/metadata_service.h"
#include "raft/driver/raft_node.h"
#include "storage/data_directory.h"

namespace catamaran::broker {

// All must outlive the watch. The callbacks run on the metadata executor.
struct QuorumWatchOptions {
  metadata::MetadataService* metadata = nullptr;
  Executor* executor = nullptr;  // the metadata's
  Clock* clock = nullptr;
  IoPool* pool = nullptr;
  storage::DataDirectory* directory = nullptr;
  Front* front = nullptr;
  ServingState* state = nullptr;
  const Registration* registration = nullptr;
  LogFunction log;
  std::function<bool()> logs_lacked_room;  // to delete records, since the last call
  // See BrokerSeams.
  std::function<void(const raft::RaftNodeStatus&)> on_outdated;
  std::function<void(std::string_view why)> on_displaced;
};

// On the metadata executor, except where noted.
class QuorumWatch {
 public:
  explicit QuorumWatch(QuorumWatchOptions options) : options_(std::move(options)) {}

  // Looks at once and then a few times a second, until the metadata's node is destroyed.
  void Start();
  void Look();
  // Whether the other brokers reject this data directory permanently. Nothing continues then.
  bool outdated() const { return outdated_; }

  // Any thread: the status at the last look.
  raft::RaftNodeStatus Latest() const;
  // Any thread: whether this node has been without a leader of the quorum for at least so long.
  bool HasLackedLeaderFor(Duration time) const;

 private:
  void OnRemoved();
  void OnFailed(const absl::Status& failure);
  void TendSpare(bool full);

  const QuorumWatchOptions options_;
  bool outdated_ = false;
  bool removed_ = false;
  bool failed_ = false;
  std::atomic<MonotonicTime> led_at_{};  // the last look that found a leader
  mutable Mutex mu_;
  raft::RaftNodeStatus latest_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
