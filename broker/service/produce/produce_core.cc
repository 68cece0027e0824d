#include "broker/service/produce/produce_core.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/service/invalid_field.h"
#include "broker/service/streams/stream.h"
#include "metadata/image/batch_limit.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kOpenId = -1;
constexpr int64_t kNoticeId = -2;
// Logs remember a producer for a day after its last batch.
constexpr Duration kProducerSurelyKnown = std::chrono::minutes(10);

// Of a batch whose offsets the partition has forgotten.
constexpr ProduceOutcome kForgottenOutcome = {{Offset(-1), Offset(-1), TimestampMs(-1), true},
                                              LeaderEpoch(-1)};

bool IsRejection(const absl::Status& status) {
  return !status.ok() && OutcomeOf(status) == Outcome::kRejected;
}

}  // namespace

ProduceCore::ProduceCore(ProduceTerms terms, std::optional<produce::Layout> layout,
                         const ApiLimits& limits, BrokerId self, MonotonicTime now)
    : limits_(limits),
      terms_(std::move(terms)),
      next_message_id_(terms_.position.next_message_id),
      partition_count_(terms_.position.partition_count),
      layout_(std::move(layout)) {
  for (const auto& [partition, next] : terms_.position.next_sequences) {
    lanes_[partition].next = next;
  }
  Answer(kOpenId, now).news =
      produce::Opened{limits_.stream_window_bytes,
                      metadata::RequestLimitFor(terms_.topic->config.batch_limit,
                                                static_cast<int64_t>(limits_.request_bytes_max)),
                      terms_.notices ? kAliveInterval : Duration(0), terms_.cluster, self};
}

void ProduceCore::SetLayout(produce::Layout layout) {
  const bool is_known = layout_.has_value() && layout.leaders == layout_->leaders &&
                        layout.batch_bytes_max == layout_->batch_bytes_max;
  if (is_known || finished_) return;
  layout_ = std::move(layout);
  // Not as a sign of life, which a transport can drop. Without notices, the next answer has it.
  layout_is_told_ = terms_.notices;
  if (terms_.notices) output_.responses.emplace_back(Notice(produce::Alive())).layout = layout_;
}

// ---- messages arrive ----

bool ProduceCore::HasPartitionsFor(const Send& send) const {
  return send.partition_count <= topic_partitions() &&
         send.partition.value_or(PartitionIndex(0)).value() < topic_partitions();
}

void ProduceCore::Add(Message message, MonotonicTime now) {
  const int64_t id = message.send.message_id;
  if (takes_messages() && id != next_message_id_) {
    EndAfterAll(
        MakeError(Reason::kInvalidArgument,
                  absl::StrCat("The next message must have the id ", next_message_id_, ", not ", id,
                               ". Number the messages consecutively."),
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
  if (terms_.unordered && !send.partition.has_value()) {
    return InvalidField("send.partition", "isn't set. An unordered session needs it.");
  }
  const int32_t count = send.partition_count == 0 ? partition_count_ : send.partition_count;
  // A message that names its partition can get another id, and its count doesn't matter.
  const int32_t count_min = send.partition.has_value() ? 1 : partition_count_;
  if (count < count_min || count > topic_partitions()) {
    return InvalidField(
        "send.partition_count",
        absl::StrCat("is ", count, ". It can't be less than that of the previous message (",
                     partition_count_, "), or more than that of the topic (", topic_partitions(),
                     ")."));
  }
  const int32_t named = send.partition.value_or(PartitionIndex(0)).value();
  if (named < 0 || named >= topic_partitions()) {
    return MakeError(Reason::kUnknownPartition,
                     absl::StrCat("Topic '", topic().name, "' has ", topic_partitions(),
                                  " partitions, numbered from 0. It has no partition ", named, "."),
                     {{"topic", topic().name},
                      {"partition", absl::StrCat(named)},
                      {"partition_count", absl::StrCat(topic_partitions())}});
  }
  message->partition_count = std::max(count, partition_count_);
  const PartitionIndex keyless(static_cast<int32_t>(send.message_id % count));
  CATAMARAN_ASSIGN_OR_RETURN(message->parts,
                             Partition(*send.records, send.partition, keyless, count));
  return absl::OkStatus();
}

void ProduceCore::Reject(const Send& send, const absl::Status& why, MonotonicTime now) {
  if (!terms_.notices) return EndAfterAll(why, now);
  rejection_ = {{send.partition.value_or(PartitionIndex(-1))}, why};
  for (int32_t i = 0; i < send.records->size(); ++i) rejection_->part.indexes.push_back(i);
  EndAfterAll(absl::OkStatus(), now);
}

// ---- messages go to their leaders ----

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
    return std::ssize(lane.unanswered) < (is_known ? storage::kProducerBatchesRemembered : 1);
  });
}

std::optional<ProduceCore::Round> ProduceCore::TakeRound(MonotonicTime now) {
  if (waiting_.empty() || !handing_over_.empty() || failed_) return std::nullopt;
  Round round;
  // A message without room holds back all later ones, or in an unordered session those of its
  // partition, which have no room either.
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    if (HasRoom(*next, now)) {
      Take(std::move(*next), now, &round);
      next = waiting_.erase(next);
    } else {
      next = terms_.unordered ? std::next(next) : waiting_.end();
    }
  }
  if (round.messages.empty()) return std::nullopt;
  round.topic = terms_.topic;
  round.options = terms_.encode;
  return round;
}

void ProduceCore::Take(Message message, MonotonicTime now, Round* round) {
  const int64_t id = message.send.message_id;
  for (const PartitionRecords& part : message.parts) {
    lanes_.at(part.partition).unanswered.push_back(id);
    handing_over_.emplace_back(id, part.partition);
  }
  slots_[id] = {message.bytes, message.partition_count, terms_.topic, {}, now};
  ++in_flight_;
  round->bytes += message.bytes;
  round->messages.push_back(std::move(message));
}

void ProduceCore::OnHandedOver(std::optional<int64_t> invalid, MonotonicTime now) {
  const auto round = std::exchange(handing_over_, {});
  if (!invalid.has_value() || finished_) return;
  failed_ = true;
  for (const auto& [id, partition] : round) {
    if (id <= *invalid) continue;
    std::erase(lanes_.at(partition).unanswered, id);
    in_flight_ -= slots_.erase(id);
  }
  Flush(now);
}

// ---- answers ----

void ProduceCore::OnOutcome(int64_t message_id, PartitionResults results, MonotonicTime now) {
  if (finished_) return;
  for (auto& [part, outcome] : results) {
    if (terms_.resumed && WasStoredBefore(outcome.status(), std::ssize(part.indexes))) {
      outcome = kForgottenOutcome;
    }
    failed_ = failed_ || !outcome.ok();
  }
  Slot& slot = slots_.at(message_id);
  CATAMARAN_CHECK(slot.results.empty() && !results.empty(), "a message has one outcome");
  slot.results = std::move(results);
  --in_flight_;
  if (terms_.unordered) {
    const Lane& lane = lanes_.at(slot.results.front().part.partition);
    while (!lane.unanswered.empty() && slots_.at(lane.unanswered.front()).IsStored()) {
      AnswerSlot(lane.unanswered.front(), now);
    }
  }
  Flush(now);
}

bool ProduceCore::Slot::IsStored() const {
  return !results.empty() &&
         absl::c_all_of(results, [](const PartitionResult& each) { return each.outcome.ok(); });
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
  while (!slots_.empty() && !slots_.begin()->second.results.empty()) {
    const auto& [id, first] = *slots_.begin();
    if (first.IsStored()) {
      AnswerSlot(id, now);
      continue;
    }
    if (in_flight_ > 0) return;  // invariant 4
    for (const auto& [part, outcome] : first.results) {
      if (!IsAnswerable(outcome.status())) return Finish(outcome.status());
    }
    AnswerSlot(id, now);
    return Finish(absl::OkStatus());
  }
  if (!end_.has_value() || !slots_.empty() || !waiting_.empty()) return;
  if (rejection_.has_value()) {
    Answer(next_message_id_, now).results.push_back(*std::move(rejection_));
  }
  Finish(*end_);
}

void ProduceCore::AnswerSlot(int64_t message_id, MonotonicTime now) {
  Slot slot = std::move(slots_.extract(message_id).mapped());
  unanswered_bytes_ -= slot.bytes;
  SessionPosition& position = terms_.position;
  position.partition_count = std::max(position.partition_count, slot.partition_count);
  for (const auto& [part, outcome] : slot.results) {
    const PartitionIndex partition = part.partition;
    Lane& lane = lanes_.at(partition);
    std::erase(lane.unanswered, message_id);
    if (!outcome.ok()) continue;
    lane.stored = now;
    lane.epoch = EpochOf(*slot.topic, partition);
    Sequence& next = position.next_sequences.try_emplace(partition, Sequence(0)).first->second;
    next = AddSequence(next, static_cast<int32_t>(part.indexes.size()));
  }
  Answer(message_id, now).results = std::move(slot.results);
}

produce::Event& ProduceCore::Answer(int64_t message_id, MonotonicTime now) {
  quiet_since_ = progress_at_ = now;
  SessionPosition& position = terms_.position;
  position.next_message_id = std::max(position.next_message_id, message_id + 1);
  produce::Resume resume = {terms_.encode.producer_id.value(),
                            terms_.encode.producer_epoch.value(),
                            topic().id.uuid.ToBytes(),
                            position.partition_count,
                            position.next_message_id,
                            {position.next_sequences.begin(), position.next_sequences.end()}};
  output_.responses.push_back({message_id, topic_partitions(), {}, std::move(resume)});
  if (!std::exchange(layout_is_told_, true)) output_.responses.back().layout = layout_;
  return output_.responses.back();
}

produce::Event ProduceCore::Notice(decltype(produce::Event::news) news) const {
  return {kNoticeId, topic_partitions(), std::move(news)};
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
  produce::End end;
  for (const auto& [id, slot] : slots_) {
    const auto is_rejected = [](const auto& each) { return IsRejection(each.outcome.status()); };
    if (slot.results.empty() || !absl::c_all_of(slot.results, is_rejected)) {
      end.maybe_stored.push_back(id);
    }
  }
  if (advice_ == Advice::kUseAnotherBroker) {
    end.use_another_broker = true;
    status = *end_;
    // Without the notice, a client concludes from a rejection that its first message wasn't stored.
    if (!terms_.notices && !end.maybe_stored.empty()) {
      status = MakeError(Reason::kOutcomeUnknown,
                         absl::StrCat(std::string(status.message()),
                                      " Messages without an answer might have been stored."));
    }
  }
  if (terms_.notices) output_.responses.push_back(Notice(std::move(end)));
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
  if (terms_.notices) output_.sign_of_life = Notice(produce::Alive());
}

MonotonicTime ProduceCore::next_tick() const { return quiet_since_ + kAliveInterval; }

MonotonicTime ProduceCore::stalled_since() const {
  if (terms_.unordered && !slots_.empty()) return slots_.begin()->second.since;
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
