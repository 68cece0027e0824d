#include "tests/sim/consume_client.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/service/record_walk.h"

namespace catamaran::sim {
namespace {

constexpr Duration kModelTick = std::chrono::milliseconds(10);
constexpr int kModelRecordsPerTick = 3;
constexpr int kModelTicksPerCommit = 40;
constexpr Duration kModelSilenceMax = std::chrono::seconds(5);
// Without `alive`, only gRPC's pings find a broker that hangs.
constexpr Duration kModelPingTimeout = std::chrono::seconds(30);

std::set<int32_t> NumbersIn(const google::protobuf::RepeatedPtrField<v1::TopicPartitions>& topics) {
  std::set<int32_t> numbers;
  for (const auto& topic : topics)
    numbers.insert(topic.partitions().begin(), topic.partitions().end());
  return numbers;
}

// The model needs only the offsets.
v1::ConsumeResponse::Records Unbatched(v1::ConsumeResponse::Records message) {
  const auto end = broker::WalkRecords({.batches_runs = {Buffer::Copy(message.batches())}}, {},
                                       [&](const Record& record, LeaderEpoch) {
                                         message.add_records()->set_offset(record.offset.value());
                                       });
  CATAMARAN_CHECK(end.ok(), "batches that pass through can be decoded");
  return message;
}

}  // namespace

ConsumeClient::ConsumeClient(World* world, std::vector<SimBroker*> brokers, ConsumeLedger* ledger,
                             Options options)
    : world_(world),
      brokers_(std::move(brokers)),
      ledger_(ledger),
      options_(options),
      broker_(options.broker) {
  Tick();
}

void ConsumeClient::Close() {
  if (state_ == State::kRunning) state_ = State::kClosing;
}

void ConsumeClient::Crash() {
  state_ = State::kGone;
  if (link_ != nullptr) std::exchange(link_, nullptr)->Cancel();
}

void ConsumeClient::Tick() {
  if (state_ >= State::kLeft) return;
  world_->Schedule(world_->Now() + kModelTick, "consume/tick", [this] { Tick(); });
  if (link_ == nullptr) Open();
  if (world_->Now() - heard_at_ > (options_.resumable ? kModelSilenceMax : kModelPingTimeout)) {
    return Move("silence");
  }
  if (state_ == State::kRunning) {
    for (int i = 0; i < kModelRecordsPerTick; ++i) Work();
    if (options_.resumable && is_assigned_ && world_->random().OneIn(kModelTicksPerCommit))
      Commit();
  } else if (is_assigned_ && !std::exchange(is_half_closed_, true)) {
    if (options_.resumable) Commit();
    link_->HalfClose();
  }
}

// ---- streams ----

void ConsumeClient::Open() {
  ++stream_;
  heard_at_ = world_->Now();
  link_ = ConsumeLink::Open(world_, brokers_[static_cast<size_t>(broker_ - 1)],
                            {[this](const auto& response) { OnResponse(response); },
                             [this](const auto& status) { OnEnd(status); }});
  v1::ConsumeRequest request;
  v1::ConsumeRequest::Open* open = request.mutable_open();
  open->set_group(kConsumingGroup);
  open->add_topics(kConsumedTopic);
  open->set_offset_reset(v1::OFFSET_RESET_EARLIEST);
  open->set_session_timeout_ms(
      static_cast<int32_t>(options_.session_timeout / std::chrono::milliseconds(1)));
  open->mutable_credit()->set_records(kModelCreditRecords);
  if (options_.takes_batches) open->add_batch_codecs(v1::COMPRESSION_NONE);
  open->set_resumable(options_.resumable);
  open->set_resume_token(token_);
  Fill(open->mutable_processed());
  link_->Write(std::move(request));
}

void ConsumeClient::Move(const std::string& why) {
  ends_.insert(why);
  std::exchange(link_, nullptr)->Cancel();
  broker_ = broker_ % static_cast<int>(brokers_.size()) + 1;
  is_assigned_ = is_half_closed_ = false;
  buffer_.clear();
  commits_.clear();
}

void ConsumeClient::OnEnd(const absl::Status& status) {
  if (status.ok() && !is_half_closed_) ledger_->Violate("a stream ended without a cause");
  if (status.ok()) state_ = State::kLeft;
  const Reason reason = ReasonOf(status);
  const bool is_expected = status.ok() || IsRetriable(reason) ||
                           OutcomeOf(status) == Outcome::kUnknown ||
                           (options_.resumable && reason == Reason::kFencedMemberEpoch);
  if (!is_expected) ledger_->Violate(Cat("a final error: ", status.ToString()));
  Move(status.ok() ? "OK" : std::string(ReasonName(reason)));
}

void ConsumeClient::OnResponse(const v1::ConsumeResponse& response) {
  heard_at_ = world_->Now();
  if (response.has_alive()) {
    if (!response.alive().resume_token().empty()) token_ = response.alive().resume_token();
    v1::ConsumeRequest reply;
    reply.mutable_alive();
    if (!is_half_closed_) link_->Write(std::move(reply));
  } else if (response.has_assignment()) {
    OnAssignment(response.assignment());
  } else if (response.has_records()) {
    if (!assigned_.contains(response.records().partition())) {
      ledger_->Violate("records of a partition that isn't assigned");
    }
    buffer_.push_back(Unbatched(response.records()));
  } else if (response.has_committed()) {
    OnCommitted(response.committed());
  } else if (response.has_stopping()) {
    Move("stopping");
  } else {
    ledger_->Violate(Cat("an unexpected message: ", response.ShortDebugString()));
  }
}

void ConsumeClient::OnAssignment(const v1::ConsumeResponse::Assignment& assignment) {
  token_ = assignment.resume_token();
  member_id_ = assignment.member_id();
  member_ids_.insert(member_id_);
  const bool is_new_member = !std::exchange(is_assigned_, true) && !assignment.resumed();
  const std::set<int32_t> partitions = NumbersIn(assignment.partitions());
  const std::set<int32_t> revoked = NumbersIn(assignment.revoked());
  for (const int32_t had : std::exchange(assigned_, partitions)) {
    if (is_new_member || revoked.contains(had) || !partitions.contains(had)) Forget(had);
  }
}

void ConsumeClient::Forget(int32_t partition) {
  processed_.erase(partition);
  if (hand_.has_value() && hand_->message.partition() == partition) hand_->counts = false;
}

// ---- records ----

void ConsumeClient::Work() {
  if (!hand_.has_value()) {
    if (buffer_.empty()) return;
    const bool counts = assigned_.contains(buffer_.front().partition());
    hand_ = Hand{std::move(buffer_.front()), 0, stream_, counts};
    buffer_.pop_front();
  }
  const int32_t partition = hand_->message.partition();
  const int64_t offset = hand_->message.records(hand_->done++).offset();
  const auto known = processed_.find(partition);
  const bool skips = hand_->counts && known != processed_.end() && offset < known->second;
  if (!skips) Process(partition, offset);
  if (!skips && hand_->counts && options_.resumable) processed_[partition] = offset + 1;
  if (hand_->done < hand_->message.records_size()) return;
  if (hand_->stream == stream_) {
    v1::ConsumeRequest request;
    request.mutable_acknowledge()->set_message_id(hand_->message.message_id());
    link_->Write(std::move(request));
  }
  hand_.reset();
}

void ConsumeClient::Process(int32_t partition, int64_t offset) {
  ConsumeLedger::Partition& state = ledger_->partitions[partition];
  if (offset > state.processed) {
    ledger_->Violate(Cat("records were skipped: ", offset, " after ", state.processed));
  }
  if (offset < state.processed) {
    ++ledger_->repeats;
    return;
  }
  if (offset > 0) {
    ledger_->pause_max = std::max(ledger_->pause_max, world_->Now() - state.processed_at);
  }
  state.processed = offset + 1;
  state.processed_at = world_->Now();
}

// ---- commits ----

void ConsumeClient::Fill(google::protobuf::RepeatedPtrField<v1::PartitionOffset>* offsets) const {
  for (const auto& [partition, next] : processed_) {
    v1::PartitionOffset* offset = offsets->Add();
    offset->set_topic(kConsumedTopic);
    offset->set_partition(partition);
    offset->set_offset(next);
  }
}

void ConsumeClient::Commit() {
  v1::ConsumeRequest request;
  request.mutable_commit()->set_commit_id(++last_commit_);
  request.mutable_commit()->set_acknowledged(true);
  Fill(request.mutable_commit()->mutable_offsets());
  commits_[last_commit_] = processed_;
  link_->Write(std::move(request));
}

void ConsumeClient::OnCommitted(const v1::ConsumeResponse::Committed& committed) {
  if (committed.commit_id() == 0) return;
  auto asked = commits_.extract(committed.commit_id());
  if (asked.empty()) return ledger_->Violate("an answer to no commit");
  for (const v1::PartitionOffsetResult& result : committed.results()) {
    if (result.has_error()) asked.mapped().erase(result.partition());
  }
  for (const auto& [partition, next] : asked.mapped()) {
    int64_t& confirmed = ledger_->partitions[partition].committed;
    confirmed = std::max(confirmed, next);
  }
}

}  // namespace catamaran::sim
