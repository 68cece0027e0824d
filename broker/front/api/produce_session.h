// ProduceSession: ordered, pipelined, idempotent produce for clients with nothing but stubs.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "broker/front/api/api_context.h"
#include "broker/front/api/encode.h"
#include "broker/front/api/stream.h"
#include "broker/service/producer_ids.h"
#include "catamaran/v1/producer_service.pb.h"

namespace catamaran::broker {

// Messages whose partitions are all led here go to their replicas as they arrive. If another broker
// leads a partition, messages go in rounds: those that arrive while a round is in flight form the
// next one. So a partition's records arrive in order, whichever broker leads it.
//
// Thread-safe. Invariants: answers leave in the order of the messages; messages are handed over in
// that order, one thread at a time; `resume` in an answer is the state after exactly the messages
// answered so far. A message with an unknown outcome or a temporary rejection is never answered:
// the stream ends with the error. The client resumes and resends it, and its sequences reveal a
// duplicate. A message with a permanently rejected part is answered and ends the session. The
// rejected part uses no sequences.
class ProduceSessionHandler final : public StreamSession<v1::ProduceSessionRequest>,
                                    public std::enable_shared_from_this<ProduceSessionHandler> {
 public:
  using Writer = StreamWriter<v1::ProduceSessionResponse>;
  ProduceSessionHandler(const ApiContext* context, ProducerIds* ids, CallContext call,
                        std::shared_ptr<Writer> writer)
      : context_(context), ids_(ids), call_(std::move(call)), writer_(std::move(writer)) {}

  void OnMessage(v1::ProduceSessionRequest message) override;
  void OnReadsDone() override;
  void OnSent(size_t) override {}
  void OnClosed() override;
  void Recheck(const absl::Status& login) override;

 private:
  struct Slot {
    int64_t message_id = 0;
    int64_t bytes = 0;
    bool answered = false;
    std::vector<PartitionRecords> parts;
    std::vector<v1::ProduceResponse::PartitionResult> results;
    std::vector<absl::Status> statuses;
    StreamCredit credit;  // of the message's bytes
  };
  // Accepted, and not handed over yet. Its slot is in `slots_`.
  struct Message {
    Slot* slot = nullptr;
    v1::ProduceSessionRequest::Send send;
    std::vector<Sequence> sequences;
  };
  struct Round {
    std::vector<Message> messages;
    CatalogTopicRef topic;
    EncodeOptions options;
    AckPolicy policy;
  };

  absl::Status Open(const v1::ProduceSessionRequest::Open& open) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Resume(const v1::ProduceSessionResume& resume) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnProducerId(absl::StatusOr<ProducerId> id);
  void AnswerOpen() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnSend(v1::ProduceSessionRequest::Send send);
  absl::StatusOr<std::vector<PartitionRecords>> Accept(const v1::ProduceSessionRequest::Send& send)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Hands over the messages that are ready. Encodes on this thread only if `may_encode`.
  void Pump(bool may_encode);
  Round TakeRound() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // If `login` is an error or the right is gone, no more messages are handed over, and the stream
  // ends after the answers to those that were.
  void MaybeRefuse(const absl::Status& login, std::vector<StreamCredit>* freed)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeAway(std::vector<Message>* messages) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsServedHere(const Slot& slot) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  LeaderEpoch EpochOf(int32_t partition) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsKnownAt(int32_t partition) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool MayAnswer(const Slot& slot) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool MayFollow(const Slot& slot, bool alone) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteBegun(const Slot& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void HandOver(Round round);
  void OnAnswer(Slot* slot, std::vector<v1::ProduceResponse::PartitionResult> results,
                std::vector<absl::Status> statuses);
  // Moves the credits of answered messages to `freed`, to be released outside the lock.
  void Flush(std::vector<StreamCredit>* freed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AnswerSlot(Slot* slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void MaybeRead() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Finish(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FillResume(v1::ProduceSessionResume* resume) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const ApiContext* const context_;
  ProducerIds* const ids_;
  const CallContext call_;
  Mutex mu_;
  std::shared_ptr<Writer> writer_ ABSL_GUARDED_BY(mu_);  // null once closed
  bool opened_ ABSL_GUARDED_BY(mu_) = false;
  bool finished_ ABSL_GUARDED_BY(mu_) = false;
  bool reads_done_ ABSL_GUARDED_BY(mu_) = false;
  bool wants_read_ ABSL_GUARDED_BY(mu_) = false;
  bool handing_over_ ABSL_GUARDED_BY(mu_) = false;  // a thread is in the middle of it
  bool failed_ ABSL_GUARDED_BY(mu_) = false;        // nothing more is handed over
  bool refused_ ABSL_GUARDED_BY(mu_) = false;       // by MaybeRefuse
  bool resumed_ ABSL_GUARDED_BY(mu_) = false;       // the first messages might be duplicates

  // Set by Open.
  CatalogTopicRef topic_ ABSL_GUARDED_BY(mu_);
  int acks_ ABSL_GUARDED_BY(mu_) = 0;
  int durability_ ABSL_GUARDED_BY(mu_) = 0;
  int32_t timeout_ms_ ABSL_GUARDED_BY(mu_) = 0;
  EncodeOptions encode_ ABSL_GUARDED_BY(mu_);
  int32_t partition_count_ ABSL_GUARDED_BY(mu_) = 0;

  int64_t next_message_id_ ABSL_GUARDED_BY(mu_) = 0;         // to be read
  std::map<int32_t, Sequence> sent_ ABSL_GUARDED_BY(mu_);    // next sequences, as handed out
  int64_t answered_id_ ABSL_GUARDED_BY(mu_) = 0;             // next one to be answered
  std::map<int32_t, Sequence> stored_ ABSL_GUARDED_BY(mu_);  // next sequences, as answered
  // For each partition that got a message of the session: when one was last known to be stored, and
  // by which leader.
  struct Begun {
    std::optional<MonotonicTime> stored;
    LeaderEpoch epoch = kNoLeaderEpoch;
  };
  std::map<int32_t, Begun> begun_ ABSL_GUARDED_BY(mu_);
  std::deque<std::unique_ptr<Slot>> slots_ ABSL_GUARDED_BY(mu_);
  int64_t unanswered_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::deque<Message> waiting_ ABSL_GUARDED_BY(mu_);
  size_t handed_over_ ABSL_GUARDED_BY(mu_) = 0;  // messages that have no answer yet
  bool away_ ABSL_GUARDED_BY(mu_) = false;       // they are a round sent to other brokers
};

}  // namespace catamaran::broker
