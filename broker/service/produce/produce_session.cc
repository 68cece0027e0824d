#include "broker/service/produce/produce_session.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "broker/routing/router.h"
#include "broker/service/produce/topic_layout.h"
#include "broker/service/streams/held_rights.h"

namespace catamaran::broker {
namespace {

// Leaves time for the `end` notice to get out before the broker closes the connection.
constexpr Duration kLastAnswersTime = kHandOverTime * 3 / 4;
// A broker that stops is fenced, too, but answers within this time.
constexpr Duration kFencedLeaderPatience = std::chrono::seconds(1);
// Encoding this much takes about as long as passing it to the stream's shard.
constexpr int64_t kEncodeInlineBytesMax = 32 << 10;

absl::Status Stopping() {
  return MakeError(Reason::kShuttingDown,
                   "The broker is stopping. Resume the session on another broker.");
}

bool LacksEarlierBatch(const PartitionResult& result) {
  const absl::Status& status = result.outcome.status();
  return !status.ok() && ReasonOf(status) == Reason::kOutOfOrderSequence &&
         NumberIn(status, "expected_sequence") < NumberIn(status, "received_sequence");
}

}  // namespace

// ---- events ----

void ProduceSessionHandler::OnMessage(produce::Request message) {
  if (MutexLock lock(&mu_); writer_ != nullptr) {
    inbox_.push_back(std::move(message));
    if (!begun_.has_value()) {
      begun_ = Now();
      CallAt(*begun_ + kAliveInterval, &ProduceSessionHandler::OnTick);
    }
  }
  Advance();
}

void ProduceSessionHandler::OnReadsDone() {
  if (MutexLock lock(&mu_); writer_ != nullptr) reads_done_ = true;
  Advance();
}

void ProduceSessionHandler::OnClosed() {
  MutexLock lock(&mu_);
  writer_ = nullptr;
  if (pipes_ != nullptr) pipes_->Close();
}

void ProduceSessionHandler::Recheck(const absl::Status& login) {
  if (MutexLock lock(&mu_); writer_ != nullptr) {
    if (!login.ok()) {
      EndAfterFlight(login, Advice::kNone);
    } else if (core_.has_value() && core_->takes_messages()) {
      CheckRight();
    }
  }
  Advance();
}

void ProduceSessionHandler::OnStopping() {
  if (MutexLock lock(&mu_); writer_ != nullptr) {
    EndAfterFlight(Stopping(), Advice::kUseAnotherBroker);
    CallAt(Now() + kLastAnswersTime, &ProduceSessionHandler::OnLastAnswersLate);
  }
  Advance();
}

void ProduceSessionHandler::Advance() {
  while (std::optional<ProduceCore::Round> round = Step()) {
    const metadata::TopicConfig& config = round->topic->config;
    const bool computes =
        config.codec.value_or(round->options.codec) != Codec::kNone || config.parses_schemas();
    if (!computes && round->bytes <= kEncodeInlineBytesMax) {
      HandOver(*std::move(round));
      continue;
    }
    // What would hold up the shard's partitions goes to the pool.
    const bool is_slow = computes || round->bytes > int64_t{kValidateInlineBytesMax};
    Task task = [self = shared_from_this(), round = *std::move(round)]() mutable {
      self->HandOver(std::move(round));
      self->Advance();
    };
    return is_slow ? context_->RunOnPool(std::move(task)) : shard_->Post(std::move(task));
  }
}

std::optional<ProduceCore::Round> ProduceSessionHandler::Step() {
  ProduceCore::Output output;  // its credits are released outside the lock
  std::optional<ProduceCore::Round> round;
  Wait begins = Wait::kNothing;
  if (MutexLock lock(&mu_); writer_ != nullptr) {
    if (wait_ == Wait::kNothing) begins = wait_ = ReadInbox();
    if (core_.has_value()) {
      if (core_->has_waiting()) CheckRight();
      if (core_->has_waiting()) CheckTopic();
      round = core_->TakeRound(Now());
      output = core_->TakeOutput();
      Emit(&output);
    }
  }
  if (begins == Wait::kMetadata) {
    context_->metadata->Refresh(
        std::bind_front(&ProduceSessionHandler::OnRefreshed, shared_from_this()));
  } else if (begins == Wait::kProducerId) {
    context_->producer_ids->Next(
        std::bind_front(&ProduceSessionHandler::OnProducerId, shared_from_this()));
  }
  return round;
}

void ProduceSessionHandler::Emit(ProduceCore::Output* output) {
  for (auto& response : output->responses) writer_->Send(std::move(response), 0);
  if (output->sign_of_life.has_value()) writer_->SendSignOfLife(*std::move(output->sign_of_life));
  if (output->read_more) writer_->ReadMore();
  if (output->finish.has_value()) Finish(*output->finish);
}

// ---- messages ----

ProduceSessionHandler::Wait ProduceSessionHandler::ReadInbox() {
  for (; !inbox_.empty() && writer_ != nullptr; inbox_.pop_front()) {
    produce::Request& message = inbox_.front();
    Wait wait = Wait::kNothing;
    if (!core_.has_value() && std::holds_alternative<produce::Open>(message)) {
      wait = OnOpen(std::get<produce::Open>(message));
    } else if (core_.has_value() && std::holds_alternative<produce::Send>(message)) {
      wait = OnSend(&std::get<produce::Send>(message));
    } else {
      EndAfterAll(
          MakeError(Reason::kInvalidArgument,
                    "The first message of a session must be `open`, and every later one `send`.",
                    {{"field", "kind"}}));
    }
    if (wait != Wait::kNothing) return wait;
    is_current_ = false;
  }
  if (reads_done_) EndAfterAll(absl::OkStatus());
  return Wait::kNothing;
}

ProduceSessionHandler::Wait ProduceSessionHandler::OnOpen(const produce::Open& open) {
  absl::StatusOr<ProduceTerms> terms = CheckOpen(*context_, call_.caller, open);
  if (!terms.ok()) {
    if (!is_current_ && MightBeOutdated(terms.status())) return Wait::kMetadata;
    Finish(terms.status());
    return Wait::kNothing;
  }
  if (!terms->resumed) {
    if (!producer_id_.has_value()) return Wait::kProducerId;
    terms->encode.producer_id = *producer_id_;
    terms->encode.producer_epoch = ProducerEpoch(0);
  }
  pipes_ = std::make_shared<LeaderPipes>(
      context_, call_, AckPolicy{terms->acks, terms->raise_to_sync}, terms->timeout);
  std::optional<produce::Layout> layout = NewLayout(*terms);
  core_.emplace(*std::move(terms), std::move(layout), context_->limits, context_->catalog->self(),
                Now());
  return Wait::kNothing;
}

ProduceSessionHandler::Wait ProduceSessionHandler::OnSend(ProduceCore::Send* send) {
  if (!core_->HasPartitionsFor(*send)) CheckTopic();
  if (!core_->takes_messages()) return Wait::kNothing;
  if (!is_current_ && (!core_->HasPartitionsFor(*send) ||
                       !KnowsSchemas(*context_, core_->catalog_topic(), *send->records))) {
    return Wait::kMetadata;
  }
  const int64_t bytes = RecordBytes(*send->records);
  core_->Add({.send = std::move(*send), .bytes = bytes, .credit = writer_->Account(bytes)}, Now());
  return Wait::kNothing;
}

void ProduceSessionHandler::OnRefreshed(bool current) {
  if (MutexLock lock(&mu_); writer_ != nullptr) {
    wait_ = Wait::kNothing;
    is_current_ = current;
    if (!current) {
      EndAfterAll(
          MakeError(Reason::kLeaderUnknown,
                    "This broker doesn't know the session's topic, partitions, producer id or "
                    "schemas, and can't "
                    "reach a controller to check whether they are new. Retry on another broker."));
    }
  }
  Advance();
}

void ProduceSessionHandler::OnProducerId(const absl::StatusOr<ProducerId>& id) {
  if (MutexLock lock(&mu_); id.ok()) {
    wait_ = Wait::kNothing;
    producer_id_ = *id;
  } else {
    Finish(id.status());
  }
  Advance();
}

void ProduceSessionHandler::CheckRight() {
  const absl::Status allowed = CheckStillAllowed(*context_, call_.caller, Operation::kWrite,
                                                 TopicNamed(core_->topic().name));
  if (!allowed.ok()) EndAfterFlight(allowed, Advice::kNone);
}

void ProduceSessionHandler::CheckTopic() {
  absl::StatusOr<CatalogTopicRef> topic =
      FindTopic(*context_, BrokerItself(), Operation::kWrite, core_->topic().id);
  const std::string& name = core_->topic().name;
  // An undelete can have given it another name.
  if (topic.ok() && (*topic)->topic->name == name) return core_->SetTopic(*std::move(topic));
  EndAfterFlight(MakeError(Reason::kUnknownTopic,
                           "Topic '" + name +
                               "' was deleted. If it has been created again, open a new session.",
                           {{"topic", name}}),
                 Advice::kNone);
}

// Nothing if the client wants none, or if the metadata hasn't changed since the last one.
std::optional<produce::Layout> ProduceSessionHandler::NewLayout(const ProduceTerms& terms) {
  if (!terms.report_layout) return std::nullopt;
  const metadata::ImageRef image = context_->metadata->image();
  if (layout_image_.lock() == image && layout_topic_ == terms.topic) return std::nullopt;
  layout_image_ = image;
  layout_topic_ = terms.topic;
  return LayoutOf(*image, *terms.topic, terms.encode.codec, context_->limits);
}

// ---- rounds ----

void ProduceSessionHandler::HandOver(ProduceCore::Round round) {
  std::vector<OutgoingBatch> batches;
  std::optional<int64_t> invalid;
  for (ProduceCore::Message& message : round.messages) {
    const int64_t id = message.send.message_id;
    auto done = [self = shared_from_this(), id, topic = round.topic,
                 credit = std::move(message.credit)](PartitionResults results) {
      if (absl::c_any_of(results, LacksEarlierBatch)) {
        return self->CheckLeaders(id, topic, std::move(results));
      }
      self->OnOutcome(id, std::move(results));
    };
    const size_t expected = batches.size() + message.parts.size();
    EncodeParts(*context_, *round.topic, *message.send.records, message.parts, round.options,
                message.sequences, std::move(done), &batches);
    if (batches.size() == expected) continue;
    invalid = id;
    break;
  }
  pipes_->Send(round.topic, std::move(batches));
  MutexLock lock(&mu_);
  core_->OnHandedOver(invalid, Now());
}

// A leader that was replaced, and doesn't know it yet, lacks what its successor has stored. Its
// error must not end the session.
void ProduceSessionHandler::CheckLeaders(int64_t message_id, CatalogTopicRef topic,
                                         PartitionResults results) {
  context_->metadata->Refresh([self = shared_from_this(), message_id, topic = std::move(topic),
                               results = std::move(results)](bool current) mutable {
    const metadata::ImageRef image = self->context_->metadata->image();
    for (PartitionResult& result : results) {
      if (!LacksEarlierBatch(result)) continue;
      const PartitionIndex partition = result.part.partition;
      const metadata::PartitionState* const now =
          image->FindPartition({topic->topic->id, partition});
      const auto& then = topic->topic->partitions[static_cast<size_t>(partition.value())];
      if (current && now != nullptr && now->leader_epoch == then.leader_epoch) continue;
      result.outcome =
          MakeError(Reason::kLeaderUnknown,
                    "The partition's leader might have been replaced. Resume the session, "
                    "and send the records again.");
    }
    self->OnOutcome(message_id, std::move(results));
  });
}

void ProduceSessionHandler::OnOutcome(int64_t message_id, PartitionResults results) {
  if (MutexLock lock(&mu_); writer_ != nullptr) {
    core_->OnOutcome(message_id, std::move(results), Now());
  }
  Advance();
}

// ---- time ----

void ProduceSessionHandler::CallAt(MonotonicTime when, void (ProduceSessionHandler::*event)()) {
  shard_->PostAt(when, [weak = weak_from_this(), event] {
    if (const auto self = weak.lock()) (*self.*event)();
  });
}

void ProduceSessionHandler::OnLastAnswersLate() {
  if (MutexLock lock(&mu_); writer_ != nullptr) EndNow(Stopping(), Advice::kUseAnotherBroker);
  Advance();
}

void ProduceSessionHandler::OnTick() {
  if (MutexLock lock(&mu_); writer_ != nullptr) Tick();
  Advance();
}

void ProduceSessionHandler::Tick() {
  const MonotonicTime now = Now();
  const MonotonicTime since = core_.has_value() ? core_->stalled_since() : *begun_;
  const Duration waited = since == kNever ? Duration(0) : now - since;
  if (waited >= kCutOffPatience && context_->is_cut_off()) {
    return EndNow(MakeError(Reason::kLeaderUnknown,
                            "This broker is cut off from its cluster, or the cluster has no "
                            "controller. Resume the session on another broker."),
                  Advice::kUseAnotherBroker);
  }
  if (!core_.has_value()) return CallAt(now + kAliveInterval, &ProduceSessionHandler::OnTick);
  if (waited >= kFencedLeaderPatience && AwaitsFencedLeader()) {
    return EndNow(MakeError(Reason::kOutcomeUnknown,
                            "A partition's leader was fenced before it answered. The records "
                            "might have been stored. Resume the session, and send them again."),
                  Advice::kNone);
  }
  if (core_->takes_messages()) CheckTopic();
  if (auto layout = NewLayout(core_->terms())) core_->SetLayout(*std::move(layout));
  core_->Tick(now);
  const bool is_patient = since != kNever && waited < kCutOffPatience;
  CallAt(std::min(core_->next_tick(), is_patient ? since + kCutOffPatience : kNever),
         &ProduceSessionHandler::OnTick);
}

bool ProduceSessionHandler::AwaitsFencedLeader() const {
  const metadata::ImageRef image = context_->metadata->image();
  return absl::c_any_of(pipes_->AwaitedLeaders(), [&image](BrokerId leader) {
    const auto found = image->brokers().find(leader);
    return found == image->brokers().end() || found->second.fenced;
  });
}

// ---- the end: as in the core, and at once while `open` has no answer ----

void ProduceSessionHandler::EndAfterAll(const absl::Status& status) {
  core_.has_value() ? core_->EndAfterAll(status, Now()) : Finish(status);
}

void ProduceSessionHandler::EndAfterFlight(const absl::Status& status, Advice advice) {
  core_.has_value() ? core_->EndAfterFlight(status, advice, Now()) : Finish(status);
}

void ProduceSessionHandler::EndNow(const absl::Status& status, Advice advice) {
  core_.has_value() ? core_->EndNow(status, advice, Now()) : Finish(status);
}

void ProduceSessionHandler::Finish(const absl::Status& status) {
  if (pipes_ != nullptr) pipes_->Close();
  if (writer_ != nullptr) std::exchange(writer_, nullptr)->Finish(status);
}

}  // namespace catamaran::broker
