// Decides which leaders a worker asks for records. A core: time is an argument, and requests are a
// returned value. README.md has the rules.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/queue/commands.h"

namespace catamaran::broker {

using PartitionsByLeader = std::map<BrokerId, std::vector<TopicPartitionId>>;

// AcquireRequest::patience. A new leader can need more than kQueueLeaseAtMost to load a partition.
inline constexpr Duration kAcquirePatience = std::chrono::seconds(5);
// This long after the end of its wait, a request no longer counts against the demand.
inline constexpr Duration kAcquireLateAfter = std::chrono::seconds(1);
// The pause after an error is as long as the errors have lasted, within these limits.
inline constexpr Duration kAcquirePauseMin = std::chrono::milliseconds(50);
inline constexpr Duration kAcquirePauseMax = std::chrono::seconds(2);
// The longest wait at a leader that isn't known to be healthy. A leader reports a delay only when
// the wait ends.
inline constexpr Duration kAcquireProbeWait = std::chrono::seconds(2);

struct Demand {
  int32_t records = 0;
  Duration wait{0};  // no request waits longer from now on
};

class LeaderTurns {
 public:
  struct Ask {
    uint64_t id = 0;
    BrokerId leader = kNoBroker;
    AcquireRequest request;  // without queue and holder
  };
  struct Output {
    std::vector<uint64_t> cancel;  // cancel these first; don't pass their answers to OnAnswer
    std::vector<Ask> asks;
  };

  // `first_turn`: any number. It chooses the leader to begin with.
  explicit LeaderTurns(uint32_t first_turn) : turn_(first_turn) {}

  void SetPartitions(const PartitionsByLeader& partitions);
  Output Plan(MonotonicTime now, Demand demand);
  void OnAnswer(MonotonicTime now, BrokerId from, const absl::StatusOr<AcquireAnswer>& answer);

  // When Plan() might decide something without another event.
  MonotonicTime WakeAt(MonotonicTime now) const;
  bool is_asking() const;
  // The number of records that requests in flight can still bring. Late requests don't count.
  int32_t Expected(MonotonicTime now) const;
  // The error of a partition that has been failing, or of a leader whose answer has been late,
  // since `since` or earlier. OK if there is none.
  absl::Status Trouble(MonotonicTime since) const;
  // The AcquireAnswer::delay of some leader's last answer.
  absl::Status Delay() const;
  // Likewise, if that answer is recent, and the leader's answers have had one for `time`.
  absl::Status LastingDelay(MonotonicTime now, Duration time) const;

 private:
  struct Failure {
    absl::Status status;
    MonotonicTime since;
    MonotonicTime retry_at;
  };
  struct Request {
    uint64_t id = 0;
    int32_t records = 0;
    MonotonicTime sent_at;
    Duration wait{0};
    MonotonicTime late_at() const { return sent_at + wait + kAcquireLateAfter; }
  };
  struct Leader {
    std::vector<TopicPartitionId> partitions;
    std::map<TopicPartitionId, Failure> failures;  // Invariant: only of `partitions`
    std::optional<Request> request;
    bool has_records = true;  // a guess from the last answer
    bool has_answered = false;
    MonotonicTime rests_until;
    absl::Status delay;
    MonotonicTime delay_since;
    MonotonicTime answered_at;
  };

  bool CanAsk(MonotonicTime now, const Leader& leader) const;
  bool Locks(const Leader& leader) const;
  Ask Begin(MonotonicTime now, BrokerId id, int32_t records);
  void Cancel(Leader* leader);

  std::map<BrokerId, Leader> leaders_;
  std::vector<uint64_t> cancelled_;
  Duration wait_{0};  // of the last demand
  size_t turn_;       // modulo the number of leaders: the leader that is asked next
  uint64_t last_id_ = 0;
};

}  // namespace catamaran::broker
