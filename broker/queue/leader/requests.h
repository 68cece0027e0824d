// The requests that wait at a queue's partitions.
#pragma once

#include <memory>
#include <vector>

#include "base/executor.h"
#include "broker/queue/leader/partition_core.h"

namespace catamaran::broker {

// An acquire request. It waits at all of its partitions until one has records or an error.
struct PendingAcquire {
  AcquireRequest request;
  QueueReply<AcquireAnswer> reply;  // null once it's answered
  Allowance allowance = {};
  int64_t bytes = 0;
  AcquireAnswer answer = {};
  MonotonicTime deadline = {};
  TimerId timer = kNoTimer;

  bool is_open() const { return reply != nullptr; }
  bool has_something() const { return answer.has_ready || !answer.partitions.empty(); }
  bool is_full() const {
    if (request.records_max == 0) return answer.has_ready;
    return allowance.is_used() || (allowance.taken > 0 && bytes >= request.bytes_max);
  }
  void Answer(Executor& executor) {
    if (!is_open()) return;
    if (timer != kNoTimer) executor.Cancel(timer);
    request.partitions = {};  // other partitions keep this object for a while
    std::exchange(reply, nullptr)(std::move(answer));
  }
};

// The part of a SettleRequest for one partition.
struct PendingSettle {
  std::vector<SettledRange> ranges;
  bool is_repeatable = false;
  absl::AnyInvocable<void(std::vector<absl::Status>)> reply;
  MonotonicTime deadline = {};
  std::vector<absl::Status> outcomes = {};  // empty until it's applied
  int64_t number = 0;                       // the write that must be stored before the reply
};

struct PendingInspection {
  QueueInspection inspection;
  QueueReply<QueueReport> reply;
  MonotonicTime deadline = {};
  bool has_compared = false;  // the state epochs of the request and the leader
  std::optional<int64_t> redriven = {};
  int64_t number = 0;  // the write that must be stored before the reply
  bool has_probed = false;
  bool has_probed_unstable = false;
};

}  // namespace catamaran::broker
