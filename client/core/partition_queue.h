// The batches of one partition that are being sent: their sequence numbers, their order during
// retries, and the result of batches with an unknown outcome. Owned by ProducerCore. No I/O, no
// clock.
//
// A batch gets its sequence number when it is first sent, and keeps it and its bytes during all
// retries. The broker ignores batches that it already has and rejects skipped sequences, so retries
// neither duplicate nor reorder records. If a sequence number can't be used anymore, because its
// batch failed permanently or the broker lost its state, the following batches need new sequence
// numbers with a higher epoch: a *restart*. It waits until no batch is being sent. A batch that
// might have been stored with its old number would then be stored twice, so it fails with
// kOutcomeUnknown. All batches that were never sent, or whose attempts were all rejected, continue.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/core/messages.h"
#include "client/core/record_accumulator.h"
#include "client/member/backoff.h"

namespace catamaran::client::core {

// A batch that was stored or has failed.
struct CompletedBatch {
  std::string topic;
  PartitionIndex partition;
  absl::Status status;
  Offset base_offset{-1};
  TimestampMs log_append_time = kNoTimestamp;
  int32_t record_count = 0;
  uint64_t first_record = 0;
  size_t batch_bytes = 0;
  size_t accounted_bytes = 0;  // to be released in the accumulator
  Duration latency{0};
  std::vector<RecordCallback> callbacks;
};

// Fails records that never reached a queue.
CompletedBatch FailedBatch(SealedBatch sealed, const absl::Status& status, MonotonicTime now);

class PartitionQueue {
 public:
  struct Options {
    bool idempotent = true;
    int in_flight_max = kInFlightPerPartitionMax;
    Duration delivery_timeout{0};
    BackoffOptions backoff;
  };
  PartitionQueue(const Options& options, std::string topic, PartitionIndex partition);

  void Enqueue(SealedBatch sealed);

  // ---- sending ----

  // Whether a batch can be sent now with `identity`, the producer's current one.
  bool CanSend(MonotonicTime now, const ProducerIdentity& identity) const;
  struct Sending {
    uint64_t batch_id = 0;
    Buffer bytes;
    bool retry = false;
  };
  // Returns the next batch, which is now in flight. CanSend() must be true. Absent: the batch
  // couldn't be encoded and has failed. Try the next one.
  std::optional<Sending> Send(const ProducerIdentity& identity);
  // Handles the result of a sent batch, also if it has failed in the meantime. `redirected`: a
  // broker that isn't the leader (anymore) rejected it, and the leader is known.
  struct Verdict {
    bool refresh_metadata = false;
    bool fenced = false;  // the producer needs a new identity
    // The batch was too large for its topic, and is sent as two. `first_record` is the number of
    // its first record.
    bool split = false;
    uint64_t first_record = 0;
  };
  Verdict OnResult(uint64_t batch_id, const AppendResult& result, bool redirected,
                   MonotonicTime now, Random& random);

  // ---- time and trouble ----

  // Fails batches that have waited for longer than the delivery timeout.
  void Expire(MonotonicTime now);
  // Fails all batches with `status`, or with kOutcomeUnknown if they might have been stored.
  void FailAll(const absl::Status& status);
  // The topic was recreated: its sequence numbers start over.
  void SetTopicId(TopicId id);
  // The new leader might lack the producer's state. Until it has stored a batch of the producer, it
  // would accept any sequence number as the first.
  void OnForgetfulLeader();
  // Ends a wait that an error of the previous leader caused.
  void OnNewLeader() {
    retry_at_ = MonotonicTime();
    failures_ = 0;
  }
  // True if a restart only needs an identity that differs from the current one.
  bool WantsRestart() const;
  // True if this identity is sufficient for a restart. Another topic id isn't enough: an undeleted
  // topic still knows the sequences that it got, and would take new batches for duplicates.
  bool CanRestartWith(const ProducerIdentity& identity) const {
    return !options_.idempotent || (identity.is_set() && !(identity == identity_));
  }
  void Restart(const ProducerIdentity& identity);

  // Moves completed batches to `done`, in order.
  void TakeDone(MonotonicTime now, std::vector<CompletedBatch>* done);

  bool empty() const { return batches_.empty(); }
  int in_flight() const { return in_flight_; }
  bool has_waiting() const;  // a batch that is neither in flight nor done
  // When a retry or the delivery timeout is due next.
  MonotonicTime next_wake(MonotonicTime now) const;
  const std::string& topic() const { return topic_; }
  PartitionIndex partition() const { return partition_; }
  TopicId topic_id() const { return topic_id_; }
  const ProducerIdentity& identity() const { return identity_; }

  void CheckInvariants() const;

 private:
  struct Batch {
    uint64_t id = 0;
    SealedBatch sealed;
    Buffer encoded;
    Sequence sequence = kNoSequence;
    bool in_flight = false;
    bool tried = false;       // sent at least once
    bool unresolved = false;  // an attempt wasn't answered: it might be stored
    bool done = false;
    bool too_early = false;  // rejected because an earlier batch isn't stored yet
    bool proves = false;     // when it's stored, the current leader knows the producer
    absl::Status status;     // while not done: the last error
    Offset base_offset{-1};
    TimestampMs log_append_time = kNoTimestamp;
  };

  static bool MayBeStored(const Batch& batch) { return batch.in_flight || batch.unresolved; }
  MonotonicTime DeadlineOf(const Batch& batch) const;
  size_t FirstOpen() const;     // index of the first batch that isn't done
  size_t FirstWaiting() const;  // index of the first one that is neither done nor in flight
  absl::Status Encode(Batch* batch);
  void Succeed(Batch* batch, const AppendResult& result);
  // Ends the batch with `status`, or with kOutcomeUnknown if it might be stored, and updates the
  // sequence numbers of later batches.
  void Fail(Batch* batch, const absl::Status& status);
  void RestartAt(uint64_t batch_id);
  // False: the batch can't be split, or must not be, because it might be stored as a whole.
  bool Split(std::deque<Batch>::iterator batch);
  void BackOff(Duration asked, MonotonicTime now, Random& random);

  const Options options_;
  const std::string topic_;
  const PartitionIndex partition_;

  TopicId topic_id_;
  std::optional<TopicId> next_topic_id_;  // becomes topic_id_ at the next restart
  ProducerIdentity identity_;             // of the current sequence numbers
  Sequence next_sequence_{0};
  // Whether the leader has stored a batch with this identity. Before that, it might accept any
  // sequence number as the first, so no second batch is sent.
  bool proven_ = false;
  std::deque<Batch> batches_;  // in the order of ids, which is also that of sequence numbers
  uint64_t last_id_ = 0;
  int in_flight_ = 0;  // Invariant: >= batches with in_flight; the rest failed before their answer
  // Batches from this id on can't be sent before a restart. Earlier ones still can.
  std::optional<uint64_t> restart_at_;
  int failures_ = 0;
  MonotonicTime retry_at_;
  std::optional<MonotonicTime> idle_since_;
};

}  // namespace catamaran::client::core
