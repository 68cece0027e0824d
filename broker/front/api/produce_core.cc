#include "broker/front/api/produce_core.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/stream.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kOpenId = -1;
constexpr int64_t kNoticeId = -2;
// Limits the records that are sent to other brokers in one round.
constexpr int64_t kRoundBytesMax = 4 << 20;
// Logs remember a producer for a day after its last batch.
constexpr Duration kProducerSurelyKnown = std::chrono::minutes(10);

// A session's sequences have no gaps. So a sequence below the expected one belongs to a batch that
// was stored, but too long ago for the partition to remember its offsets. A batch that reaches past
// the expected sequence is another one.
bool WasStoredBefore(const absl::Status& status, int records) {
  if (status.ok() || ReasonOf(status) != Reason::kOutOfOrderSequence) return false;
  const int64_t expected = NumberIn(status, "expected_sequence");
  const int64_t received = NumberIn(status, "received_sequence");
  if (expected < 0 || received < 0) return false;
  constexpr int64_t kSequences = int64_t{1} << 31;  // they wrap around
  const int64_t ahead = (expected - received + kSequences) % kSequences;
  return ahead >= records && ahead < kSequences / 2;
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

bool IsRejection(const absl::Status& status) {
  return !status.ok() && OutcomeOf(status) == Outcome::kRejected;
}

}  // namespace

ProduceCore::ProduceCore(ProduceTerms terms, const ApiLimits& limits, BrokerId self, bool forwards,
                         MonotonicTime now)
    : limits_(limits),
      self_(self),
      forwards_(forwards),
      terms_(std::move(terms)),
      next_message_id_(terms_.position.next_message_id),
      partition_count_(terms_.position.partition_count) {
  for (const auto& [partition, next] : terms_.position.next_sequences) {
    lanes_[partition].next = next;
  }
  v1::ProduceSessionResponse& opened = Answer(kOpenId, now);
  opened.set_window_bytes(limits_.stream_window_bytes);
  opened.set_message_bytes_max(static_cast<int64_t>(limits_.request_bytes_max));
  if (terms_.notices) opened.set_alive_interval_ms(kAliveInterval / std::chrono::milliseconds(1));
}

// ---- messages arrive ----

bool ProduceCore::HasPartitionsFor(const Send& send) const {
  return send.partition_count() <= topic_partitions() && send.partition() < topic_partitions();
}

void ProduceCore::Add(Message message, MonotonicTime now) {
  const int64_t id = message.send.message_id();
  if (takes_messages() && id != next_message_id_) {
    EndAfterAll(
        MakeError(Reason::kInvalidArgument,
                  absl::StrCat("The next message must have the id ", next_message_id_, ", not ", id,
                               ". Number the messages without gaps."),
                  {{"field", "send.message_id"}, {"expected", absl::StrCat(next_message_id_)}}),
        now);
  }
  if (takes_messages()) {
    if (const absl::Status placed = Place(&message); !placed.ok()) {
      Reject(message.send, placed, now);
    }
  }
  if (!takes_messages()) {
    output_.freed.push_back(std::move(message.credit));
    return;
  }
  for (const PartitionRecords& part : message.parts) {
    Sequence& next = lanes_[part.partition].next;
    message.sequences.push_back(next);
    next = AddSequence(next, static_cast<int32_t>(part.indexes.size()));
  }
  if (stalled_since() == kNever) progress_at_ = now;
  ++next_message_id_;
  partition_count_ = message.partition_count;
  unanswered_bytes_ += message.bytes;
  waiting_.push_back(std::move(message));
  wants_read_ = true;
}

// Sets the message's partition count and its parts.
absl::Status ProduceCore::Place(Message* message) const {
  const Send& send = message->send;
  const int32_t count = send.partition_count() == 0 ? partition_count_ : send.partition_count();
  // A message that names its partition can get another id, and its count doesn't matter.
  const int32_t count_min = send.has_partition() ? 1 : partition_count_;
  if (count < count_min || count > topic_partitions()) {
    return InvalidField(
        "send.partition_count",
        absl::StrCat("is ", count, ". It can't be less than that of the previous message (",
                     partition_count_, "), or more than that of the topic (", topic_partitions(),
                     ")."));
  }
  std::optional<PartitionIndex> named;
  if (send.has_partition()) {
    named = PartitionIndex(send.partition());
    if (send.partition() < 0 || send.partition() >= topic_partitions()) {
      return MakeError(
          Reason::kUnknownPartition,
          absl::StrCat("Topic '", topic().name, "' has ", topic_partitions(),
                       " partitions, numbered from 0. It has no partition ", send.partition(), "."),
          {{"topic", topic().name},
           {"partition", absl::StrCat(send.partition())},
           {"partition_count", absl::StrCat(topic_partitions())}});
    }
  }
  message->partition_count = std::max(count, partition_count_);
  const PartitionIndex keyless(static_cast<int32_t>(send.message_id() % count));
  CATAMARAN_ASSIGN_OR_RETURN(message->parts, Partition(send.records(), named, keyless, count));
  return absl::OkStatus();
}

void ProduceCore::Reject(const Send& send, const absl::Status& why, MonotonicTime now) {
  if (!terms_.notices) return EndAfterAll(why, now);
  rejection_.emplace();
  rejection_->set_partition(send.has_partition() ? send.partition() : -1);
  for (int i = 0; i < send.records_size(); ++i) rejection_->add_record_indexes(i);
  ToProto(why, rejection_->mutable_error());
  EndAfterAll(absl::OkStatus(), now);
}

// ---- messages go to their leaders ----

std::optional<BrokerId> ProduceCore::OtherLeaderOf(PartitionIndex partition) const {
  const BrokerId leader = topic().partitions[static_cast<size_t>(partition.value())].leader;
  if (!forwards_ || leader == self_ || leader == kNoBroker) return std::nullopt;
  return leader;
}

bool ProduceCore::IsServedHere(const Message& message) const {
  return absl::c_none_of(message.parts, [this](const PartitionRecords& part) {
    return OtherLeaderOf(part.partition).has_value();
  });
}

// If only the leader acknowledged a batch, the next leader might not have it or know the producer.
// Every leader has the batches that all in-sync replicas acknowledged.
LeaderEpoch ProduceCore::EpochOf(const CatalogTopic& topic, PartitionIndex partition) const {
  if (terms_.acks == Acks::kAll) return LeaderEpoch(0);
  return topic.topic->partitions[static_cast<size_t>(partition.value())].leader_epoch;
}

// Invariant 5.
bool ProduceCore::HasRoom(const Message& message, MonotonicTime now) const {
  return absl::c_all_of(message.parts, [&](const PartitionRecords& part) {
    const Lane& lane = lanes_.at(part.partition);
    const bool is_known = lane.stored.has_value() && now - *lane.stored < kProducerSurelyKnown &&
                          lane.epoch == EpochOf(*terms_.topic, part.partition);
    return lane.unanswered < (is_known ? storage::kProducerBatchesRemembered : 1);
  });
}

std::optional<ProduceCore::Round> ProduceCore::TakeRound(MonotonicTime now) {
  if (waiting_.empty() || handing_over_ || failed_ || !awaited_leaders_.empty()) {
    return std::nullopt;
  }
  Round round;
  while (!waiting_.empty() && IsServedHere(waiting_.front()) && HasRoom(waiting_.front(), now)) {
    TakeNext(&round);
  }
  // A local append in flight might be for a partition that another broker leads by now.
  if (in_flight_ == 0) TakeAway(&round, now);
  if (round.messages.empty()) return std::nullopt;
  round.topic = terms_.topic;
  round.options = terms_.encode;
  round.policy = {terms_.acks, terms_.raise_to_sync, now + terms_.timeout};
  handing_over_ = true;
  return round;
}

// Takes what fits into one request, since two requests to a leader could overtake each other.
void ProduceCore::TakeAway(Round* round, MonotonicTime now) {
  const auto bytes_max =
      std::min(kRoundBytesMax, static_cast<int64_t>(limits_.request_bytes_max / 2));
  size_t parts = 0;
  while (!waiting_.empty() && HasRoom(waiting_.front(), now)) {
    const Message& next = waiting_.front();
    parts += next.parts.size();
    const bool fits = round->bytes + next.bytes <= bytes_max && parts <= kPartitionsPerRequestMax;
    if (!fits && !round->messages.empty()) return;
    for (const PartitionRecords& part : next.parts) {
      if (const auto leader = OtherLeaderOf(part.partition)) awaited_leaders_.insert(*leader);
    }
    TakeNext(round);
  }
}

void ProduceCore::TakeNext(Round* round) {
  const Message& message = round->messages.emplace_back(std::move(waiting_.front()));
  waiting_.pop_front();
  for (const PartitionRecords& part : message.parts) ++lanes_.at(part.partition).unanswered;
  slots_.push_back({message.bytes, message.partition_count, terms_.topic, {}, {}});
  round->bytes += message.bytes;
  ++in_flight_;
}

void ProduceCore::OnHandedOver(std::optional<int64_t> invalid, MonotonicTime now) {
  handing_over_ = false;
  if (!invalid.has_value() || finished_) return;
  failed_ = true;
  while (terms_.position.next_message_id + std::ssize(slots_) > *invalid + 1) {
    slots_.pop_back();
    --in_flight_;
  }
  Flush(now);
}

// ---- answers ----

void ProduceCore::OnOutcome(int64_t message_id, Results results, std::vector<absl::Status> statuses,
                            MonotonicTime now) {
  if (finished_) return;
  for (size_t i = 0; i < statuses.size(); ++i) {
    if (terms_.resumed && WasStoredBefore(statuses[i], results[i].record_indexes_size())) {
      statuses[i] = absl::OkStatus();
      FillForgottenReceipt(&results[i]);
    }
    failed_ = failed_ || !statuses[i].ok();
  }
  Slot& slot = slots_.at(static_cast<size_t>(message_id - terms_.position.next_message_id));
  CATAMARAN_CHECK(slot.statuses.empty() && !statuses.empty(), "a message has one outcome");
  slot.results = std::move(results);
  slot.statuses = std::move(statuses);
  --in_flight_;
  Flush(now);
}

// After a deletion, the client's next session can store the records in a new topic of that name.
bool ProduceCore::IsAnswerable(const absl::Status& status) const {
  if (status.ok()) return true;
  const Reason reason = ReasonOf(status);
  return IsRejection(status) && !IsRetriable(reason) &&
         !(terms_.notices && reason == Reason::kUnknownTopic);
}

void ProduceCore::Flush(MonotonicTime now) {
  if (finished_) return;
  if (in_flight_ == 0) awaited_leaders_.clear();
  while (!slots_.empty() && !slots_.front().statuses.empty()) {
    const std::vector<absl::Status>& statuses = slots_.front().statuses;
    if (absl::c_all_of(statuses, [](const absl::Status& status) { return status.ok(); })) {
      AnswerFirst(now);
      continue;
    }
    if (in_flight_ > 0) return;  // invariant 4
    for (const absl::Status& status : statuses) {
      if (!IsAnswerable(status)) return Finish(status);
    }
    AnswerFirst(now);
    return Finish(absl::OkStatus());
  }
  if (!end_.has_value() || !slots_.empty() || !waiting_.empty()) return;
  if (rejection_.has_value()) {
    *Answer(terms_.position.next_message_id++, now).add_results() = *std::move(rejection_);
  }
  Finish(*end_);
}

void ProduceCore::AnswerFirst(MonotonicTime now) {
  Slot slot = std::move(slots_.front());
  slots_.pop_front();
  unanswered_bytes_ -= slot.bytes;
  SessionPosition& position = terms_.position;
  position.partition_count = slot.partition_count;
  for (const v1::ProduceResponse::PartitionResult& result : slot.results) {
    const PartitionIndex partition(result.partition());
    Lane& lane = lanes_.at(partition);
    --lane.unanswered;
    if (result.has_error()) continue;
    lane.stored = now;
    lane.epoch = EpochOf(*slot.topic, partition);
    Sequence& next = position.next_sequences.try_emplace(partition, Sequence(0)).first->second;
    next = AddSequence(next, result.record_indexes_size());
  }
  v1::ProduceSessionResponse& response = Answer(position.next_message_id++, now);
  for (auto& result : slot.results) *response.add_results() = std::move(result);
}

v1::ProduceSessionResponse& ProduceCore::Answer(int64_t message_id, MonotonicTime now) {
  quiet_since_ = progress_at_ = now;
  v1::ProduceSessionResponse& response = output_.responses.emplace_back();
  response.set_message_id(message_id);
  response.set_partition_count(topic_partitions());
  v1::ProduceSessionResume& resume = *response.mutable_resume();
  resume.mutable_producer()->set_producer_id(terms_.encode.producer_id.value());
  resume.mutable_producer()->set_producer_epoch(terms_.encode.producer_epoch.value());
  resume.set_topic_id(topic().id.uuid.ToBytes());
  resume.set_partition_count(terms_.position.partition_count);
  resume.set_next_message_id(terms_.position.next_message_id);
  for (const auto& [partition, sequence] : terms_.position.next_sequences) {
    auto* next = resume.add_next_sequences();
    next->set_partition(partition.value());
    next->set_next_sequence(sequence.value());
  }
  return response;
}

v1::ProduceSessionResponse ProduceCore::Notice() const {
  v1::ProduceSessionResponse notice;
  notice.set_message_id(kNoticeId);
  notice.set_partition_count(topic_partitions());
  return notice;
}

// ---- the end ----

void ProduceCore::EndAfterAll(absl::Status status, MonotonicTime now) {
  if (end_.has_value()) return;
  end_ = std::move(status);
  Flush(now);
}

void ProduceCore::EndAfterFlight(absl::Status status, Advice advice, MonotonicTime now) {
  if (advice_ == Advice::kNone) {
    end_ = std::move(status);
    advice_ = advice;
  }
  DropWaiting();
  Flush(now);
}

void ProduceCore::EndNow(absl::Status status, Advice advice, MonotonicTime now) {
  EndAfterFlight(std::move(status), advice, now);
  if (!finished_) Finish(*end_);
}

void ProduceCore::DropWaiting() {
  for (Message& message : waiting_) output_.freed.push_back(std::move(message.credit));
  waiting_.clear();
  rejection_.reset();
}

void ProduceCore::Finish(absl::Status status) {
  v1::ProduceSessionResponse notice = Notice();
  v1::ProduceSessionResponse::End& end = *notice.mutable_end();
  int64_t id = terms_.position.next_message_id;
  for (const Slot& slot : slots_) {
    const bool is_rejected = !slot.statuses.empty() && absl::c_all_of(slot.statuses, IsRejection);
    if (!is_rejected) end.add_maybe_stored(id);
    ++id;
  }
  if (advice_ == Advice::kUseAnotherBroker) {
    end.set_use_another_broker(true);
    status = *end_;
    // Without the notice, a client concludes from a rejection that its first message wasn't stored.
    if (!terms_.notices && !end.maybe_stored().empty()) {
      status = MakeError(Reason::kOutcomeUnknown,
                         absl::StrCat(std::string(status.message()),
                                      " Messages without an answer might have been stored."));
    }
  }
  if (terms_.notices) output_.responses.push_back(std::move(notice));
  output_.sign_of_life.reset();
  output_.finish = status;
  end_ = std::move(status);
  finished_ = true;
  DropWaiting();
  slots_.clear();
}

// ---- time and output ----

void ProduceCore::Tick(MonotonicTime now) {
  if (finished_ || now < next_tick()) return;
  quiet_since_ = now;
  if (terms_.notices) output_.sign_of_life.emplace(Notice()).mutable_alive();
}

MonotonicTime ProduceCore::next_tick() const { return quiet_since_ + kAliveInterval; }

MonotonicTime ProduceCore::stalled_since() const {
  return slots_.empty() && waiting_.empty() ? kNever : progress_at_;
}

ProduceCore::Output ProduceCore::TakeOutput() {
  if (takes_messages() && unanswered_bytes_ < limits_.stream_window_bytes &&
      slots_.size() + waiting_.size() < kStreamRequestsMax) {
    output_.read_more = std::exchange(wants_read_, false);
  }
  return std::exchange(output_, {});
}

}  // namespace catamaran::broker
