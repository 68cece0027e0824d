// The decisions of an open ProduceSession: the sequences of each message, when it goes to its
// leaders, and how it is answered. No locks, clock or calls: produce_session.h drives it.
//
// Messages are handed over in rounds: those that arrive while a round is encoded form the next one.
// leader_pipes.h then keeps the order of each partition, whichever broker leads it.
//
// Invariants:
// 1. Messages are handed over in the order of their ids, and answered in that order. In an
//    unordered session, both hold among the messages of each partition.
// 2. A message's partitions and sequences depend only on `resume` and the messages since. So every
//    attempt makes the same batches, and a leader recognizes a duplicate.
// 3. `resume` in an answer is the state after exactly the messages answered so far.
// 4. A rejected part uses no sequences, so the client gives the following ones to other records.
//    No message is handed over after a known failure, and a rejection is answered only when
//    nothing is in flight.
// 5. A partition has at most as many batches without an answer as its leader remembers. So a batch
//    that the leader has forgotten was acknowledged. Until the leader surely knows the producer,
//    the limit is one, since it accepts any sequence as the first.
// 6. `end` leaves a message out only if it was never handed over, or all its parts were rejected.
//
// clang-format off
//   failure                                 answer           the stream ends with
//   a part can never be stored              with the error   OK
//   no records, no such partition or count  with the error   OK; without notices: only the error
//   a part is rejected for now, or unknown  none             that error
//   a wrong message_id                      none             INVALID_ARGUMENT
//   the topic, login or right is gone       those in flight  that error
//   the broker stops or is cut off          those in time    that error, and use_another_broker
// clang-format on
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "broker/service/produce/messages.h"
#include "broker/service/produce/produce_terms.h"

namespace catamaran::broker {

class ProduceCore {
 public:
  using Send = produce::Send;

  struct Message {
    Send send;
    int64_t bytes = 0;    // RecordBytes
    StreamCredit credit;  // of these bytes
    // Set by the core.
    int32_t partition_count = 0;
    std::vector<PartitionRecords> parts;
    std::vector<Sequence> sequences;  // the first of each part
  };
  // To be encoded and passed to LeaderPipes. Then OnHandedOver follows.
  struct Round {
    std::vector<Message> messages;
    int64_t bytes = 0;
    CatalogTopicRef topic;
    EncodeOptions options;
  };
  // The driver must act on the fields in their order.
  struct Output {
    std::vector<produce::Event> responses;
    std::optional<produce::Event> sign_of_life;
    bool read_more = false;
    std::optional<absl::Status> finish;
    std::vector<StreamCredit> freed;
  };
  enum class Advice : uint8_t { kNone, kUseAnotherBroker };

  // Answers `open`, with `layout` if there is one. `terms` has a producer id.
  ProduceCore(ProduceTerms terms, std::optional<produce::Layout> layout, const ApiLimits& limits,
              BrokerId self, MonotonicTime now);

  // Sets a newer state of the same topic.
  void SetTopic(CatalogTopicRef topic) { terms_.topic = std::move(topic); }
  // Tells the client, unless only the revision is new.
  void SetLayout(produce::Layout layout);
  // Whether the topic has all the partitions that `send` expects. If not, Add rejects it
  // permanently.
  bool HasPartitionsFor(const Send& send) const;
  void Add(Message message, MonotonicTime now);

  // The messages that can go now. None while the previous round is being handed over.
  std::optional<Round> TakeRound(MonotonicTime now);
  // `invalid`: a part of this message couldn't be encoded, and the later messages didn't go.
  void OnHandedOver(std::optional<int64_t> invalid, MonotonicTime now);
  // Call it once for each message that was handed over, with an entry for each part.
  void OnOutcome(int64_t message_id, PartitionResults results, MonotonicTime now);

  // After any of these three, the core takes no more messages. EndAfterAll ends the stream with
  // `status` after the answers to all messages.
  void EndAfterAll(absl::Status status, MonotonicTime now);
  // Ends the stream after the answers to the messages that were handed over.
  void EndAfterFlight(absl::Status status, Advice advice, MonotonicTime now);
  // Ends the stream at once.
  void EndNow(absl::Status status, Advice advice, MonotonicTime now);

  // Call it at next_tick(), which is at most kAliveInterval ahead and never becomes earlier.
  void Tick(MonotonicTime now);
  MonotonicTime next_tick() const;

  Output TakeOutput();

  const ProduceTerms& terms() const { return terms_; }
  const CatalogTopic& catalog_topic() const { return *terms_.topic; }
  const metadata::TopicState& topic() const { return *terms_.topic->topic; }
  bool takes_messages() const { return !end_.has_value(); }
  bool has_waiting() const { return !waiting_.empty(); }
  // Since when messages have waited without any answer, or in an unordered session without their
  // own. kNever: there are none.
  MonotonicTime stalled_since() const;

 private:
  // A message that was handed over, and has no answer yet.
  struct Slot {
    int64_t bytes = 0;
    int32_t partition_count = 0;
    CatalogTopicRef topic;     // as of the hand-over
    PartitionResults results;  // empty while it is in flight
    MonotonicTime since;       // the hand-over
    bool IsStored() const;
  };
  // The session's use of one partition.
  struct Lane {
    Sequence next{0};                 // for the next message that arrives
    std::vector<int64_t> unanswered;  // the ids of its slots, in ascending order
    // When a batch was last known to be stored, and by which leader.
    std::optional<MonotonicTime> stored;
    LeaderEpoch epoch = kNoLeaderEpoch;
  };

  int32_t topic_partitions() const { return static_cast<int32_t>(topic().partitions.size()); }
  absl::Status Place(Message* message) const;
  void Reject(const Send& send, const absl::Status& why, MonotonicTime now);
  LeaderEpoch EpochOf(const CatalogTopic& topic, PartitionIndex partition) const;
  bool HasRoom(const Message& message, MonotonicTime now) const;
  void Take(Message message, MonotonicTime now, Round* round);
  void DropWaiting();
  void Flush(MonotonicTime now);
  bool IsAnswerable(const absl::Status& status) const;
  void AnswerSlot(int64_t message_id, MonotonicTime now);
  produce::Event& Answer(int64_t message_id, MonotonicTime now);
  produce::Event Notice(decltype(produce::Event::news) news) const;
  void Finish(absl::Status status);

  const ApiLimits limits_;
  ProduceTerms terms_;  // its position is that after the last answer

  int64_t next_message_id_;  // of the next message that arrives
  int32_t partition_count_;  // of the last message that arrived
  std::map<PartitionIndex, Lane> lanes_;
  // The messages without an answer. Of each partition, those in `slots_` come first.
  std::map<int64_t, Slot> slots_;  // by id
  std::deque<Message> waiting_;
  int64_t unanswered_bytes_ = 0;
  size_t in_flight_ = 0;  // slots without an outcome
  // The ids and partitions of the round that is being handed over. Empty: there is none.
  std::vector<std::pair<int64_t, PartitionIndex>> handing_over_;
  bool failed_ = false;  // nothing more is handed over
  bool wants_read_ = true;

  std::optional<absl::Status> end_;  // decided
  Advice advice_ = Advice::kNone;
  // The last answer, to the message after all those above.
  std::optional<PartitionResult> rejection_;
  bool finished_ = false;

  std::optional<produce::Layout> layout_;  // the newest
  bool layout_is_told_ = false;

  MonotonicTime quiet_since_;
  MonotonicTime progress_at_;
  Output output_;
};

}  // namespace catamaran::broker
