#include "broker/front/api/produce_session.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/held_rights.h"
#include "broker/front/api/leader_append.h"
#include "broker/front/api/leader_call.h"

namespace catamaran::broker {
namespace {

// No session reaches this id. Resuming from a higher one could overflow.
constexpr int64_t kMessageIdMax = std::numeric_limits<int64_t>::max() / 2;
// Limits the records that are sent to other brokers in one round.
constexpr int64_t kRoundBytesMax = 4 << 20;
// Logs remember a producer for a day after its last batch.
constexpr Duration kProducerSurelyKnown = std::chrono::minutes(10);

// A session's sequences have no gaps. So a sequence below the expected one belongs to a batch that
// was stored, but too long ago for the partition to remember its offsets.
bool WasStoredBefore(const absl::Status& status) {
  if (ReasonOf(status) != Reason::kOutOfOrderSequence) return false;
  const int64_t expected = NumberIn(status, "expected_sequence");
  const int64_t received = NumberIn(status, "received_sequence");
  if (expected < 0 || received < 0) return false;
  constexpr int64_t kSequences = int64_t{1} << 31;  // they wrap around
  const int64_t ahead = (expected - received + kSequences) % kSequences;
  return ahead > 0 && ahead < kSequences / 2;
}

void FillForgottenReceipt(v1::ProduceResponse::PartitionResult* result) {
  result->clear_error();
  v1::Receipt* receipt = result->mutable_receipt();
  receipt->set_base_offset(-1);
  receipt->set_last_offset(-1);
  receipt->set_leader_epoch(-1);
  receipt->set_log_append_time_ms(-1);
  receipt->set_duplicate(true);
}

}  // namespace

void ProduceSessionHandler::OnMessage(v1::ProduceSessionRequest message) {
  using Kind = v1::ProduceSessionRequest;
  bool allocate = false;
  {
    MutexLock lock(&mu_);
    if (writer_ == nullptr || finished_) return;
    if (!opened_ && message.kind_case() == Kind::kOpen) {
      opened_ = true;
      absl::Status status = Open(message.open());
      if (!status.ok()) {
        Finish(status);
        return;
      }
      allocate = !message.open().has_resume();
      if (!allocate) {
        AnswerOpen();
        return;
      }
    } else if (!opened_ || message.kind_case() != Kind::kSend) {
      Finish(MakeError(Reason::kInvalidArgument,
                       "The first message of a session must be `open`, and every later one `send`.",
                       {{"field", "kind"}}));
      return;
    }
  }
  if (allocate) {
    ids_->Next([self = shared_from_this()](absl::StatusOr<ProducerId> id) {
      self->OnProducerId(std::move(id));
    });
    return;
  }
  OnSend(std::move(*message.mutable_send()));
}

absl::Status ProduceSessionHandler::Open(const v1::ProduceSessionRequest::Open& open) {
  CATAMARAN_ASSIGN_OR_RETURN(topic_,
                             FindTopic(*context_, call_.caller, Operation::kWrite, open.topic()));
  partition_count_ = static_cast<int32_t>(topic_->topic->partitions.size());
  CATAMARAN_RETURN_IF_ERROR(MakeAckPolicy(call_, context_->clock->Now(), open.acks(),
                                          open.durability(), open.timeout_ms())
                                .status());
  if (open.acks() == v1::ACKS_NONE) {
    return MakeError(Reason::kInvalidArgument,
                     "A session acknowledges every message. Use ACKS_LEADER or ACKS_ALL, or call "
                     "Produce instead.",
                     {{"field", "open.acks"}});
  }
  CATAMARAN_ASSIGN_OR_RETURN(encode_.codec, ToCodec(open.compression()));
  acks_ = open.acks();
  durability_ = open.durability();
  timeout_ms_ = open.timeout_ms();
  return open.has_resume() ? Resume(open.resume()) : absl::OkStatus();
}

absl::Status ProduceSessionHandler::Resume(const v1::ProduceSessionResume& resume) {
  if (resume.topic_id() != topic_->topic->id.uuid.ToBytes() ||
      resume.partition_count() != partition_count_) {
    return MakeError(
        Reason::kVersionMismatch,
        absl::StrCat("Topic '", topic_->topic->name, "' has ", partition_count_,
                     " partitions and the id ", topic_->topic->id.uuid.ToString(),
                     " now, so the session can't be resumed. Open a new one. Messages without an "
                     "answer might have been stored."),
        {{"topic", topic_->topic->name}, {"partition_count", absl::StrCat(partition_count_)}});
  }
  const v1::ProducerIdentity& producer = resume.producer();
  bool valid = producer.producer_id() >= 0 && producer.producer_epoch() >= 0 &&
               producer.producer_epoch() <= std::numeric_limits<int16_t>::max() &&
               resume.next_message_id() >= 0 && resume.next_message_id() <= kMessageIdMax;
  for (const auto& next : resume.next_sequences()) {
    valid = valid && next.partition() >= 0 && next.partition() < partition_count_ &&
            next.next_sequence() >= 0;
    sent_[next.partition()] = Sequence(next.next_sequence());
    begun_[next.partition()] = {};  // how long ago isn't known
  }
  if (!valid) {
    return MakeError(
        Reason::kInvalidArgument,
        "`open.resume` isn't valid. Pass the value from an answer of the session, unchanged.",
        {{"field", "open.resume"}});
  }
  // Checked at the opening. Otherwise a message could be rejected for its id while a later one is
  // stored, possibly as the first of its partition.
  CATAMARAN_RETURN_IF_ERROR(
      ids_->Check(ProducerId(producer.producer_id()), producer.producer_epoch()));
  encode_.producer_id = ProducerId(producer.producer_id());
  encode_.producer_epoch = ProducerEpoch(static_cast<int16_t>(producer.producer_epoch()));
  next_message_id_ = answered_id_ = resume.next_message_id();
  stored_ = sent_;
  resumed_ = true;
  return absl::OkStatus();
}

void ProduceSessionHandler::OnProducerId(absl::StatusOr<ProducerId> id) {
  MutexLock lock(&mu_);
  if (writer_ == nullptr || finished_) return;
  if (!id.ok()) {
    Finish(id.status());
    return;
  }
  encode_.producer_id = *id;
  encode_.producer_epoch = ProducerEpoch(0);
  AnswerOpen();
}

void ProduceSessionHandler::AnswerOpen() {
  v1::ProduceSessionResponse response;
  response.set_message_id(-1);
  response.set_window_bytes(context_->limits.stream_window_bytes);
  FillResume(response.mutable_resume());
  writer_->Send(std::move(response), 0);
  if (reads_done_) {
    Finish(absl::OkStatus());
    return;
  }
  wants_read_ = true;
  MaybeRead();
}

void ProduceSessionHandler::FillResume(v1::ProduceSessionResume* resume) const {
  resume->mutable_producer()->set_producer_id(encode_.producer_id.value());
  resume->mutable_producer()->set_producer_epoch(encode_.producer_epoch.value());
  resume->set_topic_id(topic_->topic->id.uuid.ToBytes());
  resume->set_partition_count(partition_count_);
  resume->set_next_message_id(answered_id_);
  for (const auto& [partition, sequence] : stored_) {
    auto* next = resume->add_next_sequences();
    next->set_partition(partition);
    next->set_next_sequence(sequence.value());
  }
}

absl::StatusOr<std::vector<PartitionRecords>> ProduceSessionHandler::Accept(
    const v1::ProduceSessionRequest::Send& send) {
  if (send.message_id() != next_message_id_) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("The next message must have the id ", next_message_id_, ", not ",
                                  send.message_id(), ". Number the messages without gaps."),
                     {{"field", "send.message_id"}, {"expected", absl::StrCat(next_message_id_)}});
  }
  // The partition count might have grown, but the session keeps the count that it started with.
  std::optional<PartitionIndex> partition;
  if (send.has_partition()) {
    partition = PartitionIndex(send.partition());
    CATAMARAN_RETURN_IF_ERROR(FindServer(*context_, call_, *topic_, *partition).status());
  }
  PartitionIndex keyless(static_cast<int32_t>(send.message_id() % partition_count_));
  return Partition(send.records(), partition, keyless, partition_count_);
}

void ProduceSessionHandler::OnSend(v1::ProduceSessionRequest::Send send) {
  auto slot = std::make_unique<Slot>();
  std::vector<StreamCredit> freed;  // declared before the lock, so destroyed after it
  {
    MutexLock lock(&mu_);
    if (refused_) return;
    absl::StatusOr<std::vector<PartitionRecords>> parts = Accept(send);
    if (!parts.ok()) {
      // Earlier messages still get their answers.
      slot->answered = true;
      slot->statuses = {parts.status()};
      slots_.push_back(std::move(slot));
      Flush(&freed);
      return;
    }
    slot->message_id = next_message_id_++;
    slot->bytes = RecordBytes(send.records());
    slot->parts = *std::move(parts);
    std::vector<Sequence> sequences;
    for (const PartitionRecords& part : slot->parts) {
      Sequence& next = sent_.try_emplace(part.partition.value(), Sequence(0)).first->second;
      sequences.push_back(next);
      next = AddSequence(next, static_cast<int32_t>(part.indexes.size()));
    }
    unanswered_bytes_ += slot->bytes;
    if (writer_ != nullptr) slot->credit = writer_->Account(slot->bytes);
    waiting_.push_back({slot.get(), std::move(send), std::move(sequences)});
    slots_.push_back(std::move(slot));
    wants_read_ = true;
  }
  Pump(/*may_encode=*/true);
}

void ProduceSessionHandler::Pump(bool may_encode) {
  while (true) {
    Round round;
    {
      std::vector<StreamCredit> freed;
      MutexLock lock(&mu_);
      if (handing_over_) return;
      if (!waiting_.empty()) MaybeRefuse(absl::OkStatus(), &freed);
      round = TakeRound();
      if (round.messages.empty()) {
        MaybeRead();
        return;
      }
      handing_over_ = true;
    }
    if (!may_encode || round.topic->config.codec.value_or(round.options.codec) != Codec::kNone) {
      context_->RunOnPool([self = shared_from_this(), round = std::move(round)]() mutable {
        self->HandOver(std::move(round));
        self->Pump(/*may_encode=*/true);
      });
      return;
    }
    HandOver(std::move(round));
  }
}

void ProduceSessionHandler::Recheck(const absl::Status& login) {
  std::vector<StreamCredit> freed;
  MutexLock lock(&mu_);
  MaybeRefuse(login, &freed);
}

void ProduceSessionHandler::MaybeRefuse(const absl::Status& login,
                                        std::vector<StreamCredit>* freed) {
  if (refused_ || finished_ || writer_ == nullptr) return;
  absl::Status end = login;
  if (end.ok() && topic_ != nullptr) {
    end = CheckStillAllowed(*context_, call_.caller, Operation::kWrite,
                            TopicNamed(topic_->topic->name));
  }
  if (end.ok()) return;
  refused_ = true;
  // A slot without parts ends the stream. It takes the place of the first message that waits.
  Slot* const last = waiting_.empty() ? slots_.emplace_back(std::make_unique<Slot>()).get()
                                      : waiting_.front().slot;
  waiting_.clear();
  last->answered = true;
  last->parts.clear();
  last->statuses = {end};
  Flush(freed);
}

bool ProduceSessionHandler::IsServedHere(const Slot& slot) const {
  for (const PartitionRecords& part : slot.parts) {
    const absl::StatusOr<BrokerId> server = FindServer(*context_, call_, *topic_, part.partition);
    if (server.ok() && *server != context_->catalog->self()) return false;
  }
  return true;
}

// If only the leader acknowledged a batch, the next leader might not have it or know the producer.
// Every leader has the batches that all in-sync replicas acknowledged.
LeaderEpoch ProduceSessionHandler::EpochOf(int32_t partition) const {
  if (acks_ == v1::ACKS_ALL) return LeaderEpoch(0);
  return topic_->topic->partitions[static_cast<size_t>(partition)].leader_epoch;
}

// Whether the leader certainly knows the producer. It forgets producers that are idle for long.
bool ProduceSessionHandler::IsKnownAt(int32_t partition) const {
  const auto begun = begun_.find(partition);
  return begun != begun_.end() && begun->second.stored.has_value() &&
         context_->clock->Now() - *begun->second.stored < kProducerSurelyKnown &&
         begun->second.epoch == EpochOf(partition);
}

// A leader accepts any sequence as the first of an unknown producer. So the second batch must wait
// until the first is stored, or it could take its place. `alone`: nothing is in flight.
bool ProduceSessionHandler::MayFollow(const Slot& slot, bool alone) const {
  for (const PartitionRecords& part : slot.parts) {
    const int32_t partition = part.partition.value();
    if (begun_.contains(partition) && !IsKnownAt(partition) && !alone) return false;
  }
  return true;
}

void ProduceSessionHandler::NoteBegun(const Slot& slot) {
  for (const PartitionRecords& part : slot.parts) {
    const int32_t partition = part.partition.value();
    if (!IsKnownAt(partition)) begun_[partition] = {std::nullopt, EpochOf(partition)};
  }
}

ProduceSessionHandler::Round ProduceSessionHandler::TakeRound() {
  Round round;
  if (waiting_.empty() || away_ || failed_ || finished_ || writer_ == nullptr) return round;
  // Use the current leaders or, if the topic was deleted, the last known ones. MaybeRefuse has
  // checked the caller's right.
  if (absl::StatusOr<CatalogTopicRef> now =
          FindTopic(*context_, BrokerItself(), Operation::kWrite, topic_->topic->id);
      now.ok()) {
    topic_ = *std::move(now);
  }
  while (!waiting_.empty() && IsServedHere(*waiting_.front().slot) &&
         MayFollow(*waiting_.front().slot, handed_over_ == 0 && round.messages.empty())) {
    NoteBegun(*waiting_.front().slot);
    round.messages.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  // A local append in flight might be for a partition that another broker leads by now.
  if (round.messages.empty() && handed_over_ == 0) {
    TakeAway(&round.messages);
    away_ = true;
  }
  handed_over_ += round.messages.size();
  round.topic = topic_;
  round.options = encode_;
  // Checked when the session was opened.
  round.policy = MakeAckPolicy({}, context_->clock->Now(), acks_, durability_, timeout_ms_).value();
  return round;
}

void ProduceSessionHandler::TakeAway(std::vector<Message>* messages) {
  const auto bytes_max =
      std::min(kRoundBytesMax, static_cast<int64_t>(context_->limits.request_bytes_max / 2));
  int64_t bytes = 0;
  size_t parts = 0;
  std::map<int32_t, int> taken;  // by partition
  while (!waiting_.empty()) {
    const Slot& slot = *waiting_.front().slot;
    bytes += slot.bytes;
    parts += slot.parts.size();
    bool fits = bytes <= bytes_max && parts <= kPartitionsPerRequestMax;
    for (const PartitionRecords& part : slot.parts) {
      // As in MayFollow(). Once the leader knows the producer, it detects retries of this many
      // batches. Retries come when the outcome of the round is unknown.
      const int32_t partition = part.partition.value();
      const int most = IsKnownAt(partition) ? storage::kProducerBatchesRemembered : 1;
      fits = fits && ++taken[partition] <= most;
    }
    if (!fits && !messages->empty()) break;
    messages->push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  for (const Message& message : *messages) NoteBegun(*message.slot);
}

void ProduceSessionHandler::HandOver(Round round) {
  std::vector<OutgoingBatch> batches;
  for (const Message& message : round.messages) {
    EncodeParts(
        *context_, *round.topic, message.send.records(), message.slot->parts, round.options,
        message.sequences,
        [self = shared_from_this(), slot = message.slot](
            std::vector<v1::ProduceResponse::PartitionResult> results,
            std::vector<absl::Status> statuses) {
          self->OnAnswer(slot, std::move(results), std::move(statuses));
        },
        &batches);
  }
  AppendAtLeaders(*context_, call_, round.topic, round.policy, std::move(batches));
  MutexLock lock(&mu_);
  handing_over_ = false;
}

void ProduceSessionHandler::OnAnswer(Slot* slot,
                                     std::vector<v1::ProduceResponse::PartitionResult> results,
                                     std::vector<absl::Status> statuses) {
  std::vector<StreamCredit> freed;
  {
    MutexLock lock(&mu_);
    slot->answered = true;
    slot->results = std::move(results);
    slot->statuses = std::move(statuses);
    for (size_t i = 0; i < slot->statuses.size(); ++i) {
      if (resumed_ && WasStoredBefore(slot->statuses[i])) {
        slot->statuses[i] = absl::OkStatus();
        FillForgottenReceipt(&slot->results[i]);
      }
      failed_ = failed_ || !slot->statuses[i].ok();
      if (slot->statuses[i].ok()) {
        begun_[slot->parts[i].partition.value()].stored = context_->clock->Now();
      }
    }
    if (--handed_over_ == 0) away_ = false;
    Flush(&freed);
  }
  Pump(/*may_encode=*/false);
}

// After a rejection, the client resumes and reuses the following sequences for other messages. So
// all messages that already have those sequences must complete first.
bool ProduceSessionHandler::MayAnswer(const Slot& slot) const {
  const bool refused = std::any_of(slot.statuses.begin(), slot.statuses.end(),
                                   [](const absl::Status& status) { return !status.ok(); });
  return slot.answered && (!refused || handed_over_ == 0);
}

void ProduceSessionHandler::Flush(std::vector<StreamCredit>* freed) {
  while (!slots_.empty() && MayAnswer(*slots_.front())) {
    std::unique_ptr<Slot> slot = std::move(slots_.front());
    slots_.pop_front();
    unanswered_bytes_ -= slot->bytes;
    freed->push_back(std::move(slot->credit));
    if (writer_ != nullptr && !finished_) AnswerSlot(slot.get());
  }
  if (reads_done_ && slots_.empty()) Finish(absl::OkStatus());
}

void ProduceSessionHandler::AnswerSlot(Slot* slot) {
  bool refused = false;
  for (const absl::Status& status : slot->statuses) {
    if (status.ok()) continue;
    if (slot->parts.empty() || OutcomeOf(status) == Outcome::kUnknown ||
        IsRetriable(ReasonOf(status))) {
      Finish(status);
      return;
    }
    refused = true;
  }
  answered_id_ = slot->message_id + 1;
  for (size_t i = 0; i < slot->parts.size(); ++i) {
    if (!slot->statuses[i].ok()) continue;
    const PartitionRecords& part = slot->parts[i];
    Sequence& next = stored_.try_emplace(part.partition.value(), Sequence(0)).first->second;
    next = AddSequence(next, static_cast<int32_t>(part.indexes.size()));
  }
  v1::ProduceSessionResponse response;
  response.set_message_id(slot->message_id);
  for (auto& result : slot->results) *response.add_results() = std::move(result);
  FillResume(response.mutable_resume());
  writer_->Send(std::move(response), 0);
  if (refused) Finish(absl::OkStatus());
}

void ProduceSessionHandler::MaybeRead() {
  if (!wants_read_ || reads_done_ || finished_ || writer_ == nullptr) return;
  if (unanswered_bytes_ >= context_->limits.stream_window_bytes) return;
  if (slots_.size() >= kStreamRequestsMax) return;
  wants_read_ = false;
  writer_->ReadMore();
}

void ProduceSessionHandler::Finish(const absl::Status& status) {
  if (finished_ || writer_ == nullptr) return;
  finished_ = true;
  writer_->Finish(status);
}

void ProduceSessionHandler::OnReadsDone() {
  std::vector<StreamCredit> freed;
  MutexLock lock(&mu_);
  reads_done_ = true;
  // An `open` that still waits for its id is answered first.
  if (!opened_ || encode_.producer_id != kNoProducerId) Flush(&freed);
}

void ProduceSessionHandler::OnClosed() {
  MutexLock lock(&mu_);
  writer_ = nullptr;
}

}  // namespace catamaran::broker
