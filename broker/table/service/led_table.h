// Drives the core of one partition of a table, while this broker leads it in one leader epoch.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/lifeline.h"
#include "base/mutex.h"
#include "broker/replica/core/read_watch.h"
#include "broker/service/service_context.h"
#include "broker/table/round.h"
#include "broker/table/service/queries.h"

namespace catamaran::broker {

// The limit of a round's records in this topic, by BatchBytesOf.
size_t RoundBytesMax(const metadata::TopicConfig& config);

// Tables owns it, on the shard of its replica. Every method but sample() is called there, and
// every reply comes there, exactly once.
//
// Four things go on at the same time, each one at a time:
//   a *look*   reads the log from the core's position, and tells its end   (led_reading.cc)
//   a *proof*  has the metadata quorum confirm the leadership              (led_table.cc)
//   a *wait*   lasts until decided transactions have their markers here    (led_table.cc)
//   a *round*  appends the waiting writes and expiries as one batch        (led_writing.cc)
// An event only records what has happened. Advance() then begins what is due.
//
// Invariant K2: a look-up is answered after a proof and a look that both began after its arrival,
// from a whole core that has reached the end which that look has told. If a transaction
// holds that end back, the end is that of a wait, which also began after the arrival (T7).
class LedTable {
 public:
  // `broker_bytes` is the memory of all tables on this broker. It and `context` must outlive it.
  LedTable(const ServiceContext* context, Executor* shard, std::atomic<int64_t>* broker_bytes,
           CatalogTopicRef topic, PartitionIndex partition);
  LedTable(const LedTable&) = delete;
  ~LedTable();

  // Whether it can continue with this newer metadata, which it then uses.
  bool Follow(CatalogTopicRef topic);
  // Rejects all that waits. A round that is under way still gets its answers.
  void Close(const absl::Status& why);

  void Get(KeyQuery query, std::shared_ptr<CallCancellation> cancellation, Reply<KeyAnswer> reply);
  void List(PageQuery query, bool stale, Reply<PageAnswer> reply);
  void Write(TableWrite write, MonotonicTime deadline, Reply<WriteReceipt> reply);

  const CatalogTopicRef& topic() const { return topic_; }
  TableSample sample() const;  // on any thread
  void CheckInvariants() const;

 private:
  // A call that waits until the core is current.
  struct Waiter {
    uint64_t proof = 0;  // the number of the proof that it needs. 0: none
    uint64_t look = 0;   // likewise, until `end` is known
    enum class Wait : uint8_t { kNone, kNext, kRunning };
    Wait wait = Wait::kNone;  // the one that it needs
    std::optional<Offset> end;
    MonotonicTime deadline;
    absl::AnyInvocable<void(absl::Status)> then;
  };
  struct KeyCall {
    KeyQuery query;
    std::shared_ptr<CallCancellation> cancellation;  // can be null
    Reply<KeyAnswer> reply;
  };
  // By key and number.
  using Parked = std::map<std::pair<std::string, uint64_t>, KeyCall>;
  struct QueuedWrite {
    TableWrite write;
    MonotonicTime begin_by;
    MonotonicTime deadline;
    Reply<WriteReceipt> reply;
  };
  struct Decided {
    QueuedWrite call;  // its reply is null once it's answered
    absl::StatusOr<WriteReceipt> decision;
  };
  struct Flight {
    std::vector<Decided> writes;
    int64_t expiries = 0;
    bool is_at_replica = false;
  };
  struct Decoded {
    LogStretch stretch;
    LeaderEpoch epoch = kNoLeaderEpoch;  // of the record before stretch.next
    ProducerId unstable_producer = kNoProducerId;
  };

  // led_table.cc
  MonotonicTime Now() const { return context_->clock->Now(); }
  std::string Name() const { return PartitionName(topic_->topic->name, shape_.partition); }
  bool is_loaded() const { return core_ != nullptr && core_->is_whole(); }
  bool is_dropped() const { return drops_ > 0; }  // until it has been loaded within its limits
  void AdvanceSoon();
  void Advance();
  void WakeBy(MonotonicTime time);
  void OnTimer();
  absl::Status AdmitLookUp() const;
  void AwaitCurrent(bool needs_proof, absl::AnyInvocable<void(absl::Status)> then);
  void AwaitKey(KeyCall call, bool needs_proof);
  void AnswerOrPark(KeyCall call);
  KeyCall TakeParked(Parked::iterator parked);
  void Unpark(Parked::iterator parked, bool needs_proof);
  void UnparkAll();
  void ReleaseWaiters();
  void FailLookUps(const absl::Status& why);
  void Prove();
  void OnProof(bool current);
  void TellEnd(Waiter& waiter);
  void AwaitMarkers();
  void OnMarkers(const absl::StatusOr<PartitionView>& view);
  absl::Status WhyNotReady() const;
  TableMoment Moment() const;
  void Publish();

  // led_reading.cc
  bool knows_end() const;
  void MaybeLook();
  void OnFirstBounds(const absl::StatusOr<OffsetAnswer>& answer);
  void OnRead(const absl::Status& status, ReadOutcome outcome);
  static absl::StatusOr<Decoded> Decode(const ReadOutcome& outcome, Offset from, bool reads_headers,
                                        size_t decompressed_bytes_max);
  void OnDecoded(absl::StatusOr<Decoded> decoded);
  void OnLookFailed(const absl::Status& status);
  TableSample::Limit PassedLimit(bool has_grown) const;
  void DropIfTooLarge(bool has_grown);
  absl::Status TooLarge() const;
  void DropCore();

  // led_writing.cc
  bool CanBeginRound() const;
  void MaybeBeginRound();
  void NoteRefusal(const absl::Status& refusal);
  void Encode(const TableRound& round);
  void Append(Offset base, absl::StatusOr<std::string> batch);
  static void AnswerRound(Flight& flight, const absl::Status& status, Counters& counters);
  void OnRoundEnded(const absl::StatusOr<ProduceOutcome>& outcome);
  void ExpireWrites(MonotonicTime now);

  const ServiceContext* const context_;
  Executor* const shard_;
  std::atomic<int64_t>* const broker_bytes_;
  CatalogTopicRef topic_;
  const TableShape shape_;
  const LeaderEpoch epoch_;
  Lifeline lifeline_;
  bool advances_soon_ = false;
  MonotonicTime wake_at_ = kNever;
  TimerId timer_ = kNoTimer;

  std::unique_ptr<TableCore> core_;  // null before the first look, and after it was dropped
  int64_t counted_bytes_ = 0;        // its part of `broker_bytes_`
  TableSample::Limit reached_ = TableSample::Limit::kNone;
  MonotonicTime reached_until_;  // of a `write` table that has refused growth

  std::shared_ptr<ReadWatch> watch_;
  bool is_looking_ = false;
  uint64_t looks_begun_ = 0;
  uint64_t last_good_look_ = 0;
  uint64_t look_wanted_ = 0;
  MonotonicTime next_look_at_;
  int failed_looks_ = 0;  // in a row
  int drops_ = 0;         // for memory, in a row
  absl::Status look_failure_;
  LeaderEpoch last_read_epoch_ = kNoLeaderEpoch;
  ProducerId unstable_producer_ = kNoProducerId;

  uint64_t proofs_begun_ = 0;
  uint64_t proofs_ended_ = 0;
  uint64_t proof_wanted_ = 0;
  bool awaits_markers_ = false;
  bool wants_next_wait_ = false;
  std::vector<Waiter> waiters_;
  Parked parked_;  // they wait for a change of their key
  std::map<std::pair<MonotonicTime, uint64_t>, Parked::iterator> parked_until_;  // the same ones
  uint64_t parkings_ = 0;

  std::deque<QueuedWrite> writes_;
  std::shared_ptr<Flight> flight_;  // the round that is being committed
  // The next round needs a core that has reached this offset, after a look with this number.
  Offset round_from_{0};
  uint64_t round_look_ = 0;

  mutable Mutex mu_;
  TableSample sample_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
