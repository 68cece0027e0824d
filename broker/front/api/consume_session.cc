#include "broker/front/api/consume_session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/group_convert.h"
#include "broker/front/api/held_rights.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kCreditRecordsDefault = 1'000;
constexpr int64_t kCreditBytesDefault = 4 << 20;
constexpr Duration kSessionMin = std::chrono::seconds(1);
constexpr Duration kSessionMax = std::chrono::minutes(30);
constexpr Duration kLeaveTime = std::chrono::seconds(10);
constexpr Duration kRefusedLeaveTime = std::chrono::seconds(2);
// Acknowledged offsets are committed this soon, so that little is read again after a failure.
constexpr Duration kCommitInterval = std::chrono::milliseconds(200);

}  // namespace

ConsumeSession::ConsumeSession(const ApiContext* context, FetchApi* fetch, GroupApi* groups,
                               CallContext call, Writer writer)
    : context_(context),
      fetch_(fetch),
      groups_(groups),
      call_(std::move(call)),
      buffer_(*context, kConsumeBufferBytesMax),
      writer_(std::move(writer)) {}

// ---- client messages ----

void ConsumeSession::OnMessage(v1::ConsumeRequest message) {
  context_->executor->Post([self = shared_from_this(), message = std::move(message)] {
    if (self->writer_ != nullptr) self->Take(message);
  });
}

void ConsumeSession::Take(const v1::ConsumeRequest& message) {
  if (absl::Status status = Apply(message); !status.ok()) return Finish(status);
  Advance();
  if (writer_ != nullptr) writer_->ReadMore();
}

absl::Status ConsumeSession::Apply(const v1::ConsumeRequest& message) {
  if (message.has_open() == core_.has_value()) {
    return InvalidField("open",
                        "must be the first message of the stream, and must be sent only once.");
  }
  switch (message.kind_case()) {
    case v1::ConsumeRequest::kOpen:
      return Open(message.open());
    case v1::ConsumeRequest::kCredit:
      return AddCredit(message.credit());
    case v1::ConsumeRequest::kAcknowledge:
      return Acknowledge(message.acknowledge().message_id());
    case v1::ConsumeRequest::kCommit:
      return Commit(message.commit());
    case v1::ConsumeRequest::kSeek:
      return Seek(message.seek());
    case v1::ConsumeRequest::kPause:
      Pause(message.pause());
      return absl::OkStatus();
    case v1::ConsumeRequest::kAlive:
    case v1::ConsumeRequest::KIND_NOT_SET:
      break;
  }
  return InvalidField("kind", "isn't set. Set one of the message's kinds.");
}

absl::Status ConsumeSession::Open(const v1::ConsumeRequest::Open& open) {
  CATAMARAN_RETURN_IF_ERROR(CheckGroupName(open.group()));
  CATAMARAN_RETURN_IF_ERROR(
      context_->authorizer->Authorize(call_.caller, Operation::kRead, GroupNamed(open.group())));
  CATAMARAN_RETURN_IF_ERROR(IsReadCommitted(open.isolation_level()).status());
  if (open.offset_reset() < v1::OFFSET_RESET_UNSPECIFIED ||
      open.offset_reset() > v1::OFFSET_RESET_ERROR) {
    return InvalidField("offset_reset", "isn't a valid value. Use one of the values in the API.");
  }
  const Duration session = open.session_timeout_ms() == 0
                               ? kSessionTimeoutDefault
                               : Duration(std::chrono::milliseconds(open.session_timeout_ms()));
  if (session < kSessionMin || session > kSessionMax) {
    return InvalidField("session_timeout_ms",
                        "must be 1,000 to 1,800,000, or 0 for the default of 45,000.");
  }
  v1::ConsumeRequest::Credit credit = open.credit();
  if (credit.records() == 0) credit.set_records(kCreditRecordsDefault);
  if (credit.bytes() == 0) credit.set_bytes(kCreditBytesDefault);
  CATAMARAN_RETURN_IF_ERROR(AddCredit(credit));
  options_ = open;
  const uint64_t high = context_->random->Below(UINT64_MAX);
  member_id_ = Uuid::FromRandom(high, context_->random->Below(UINT64_MAX)).ToString();
  calls_.emplace(groups_, context_->clock, call_.caller, open.group(), member_id_);
  core_.emplace(client::core::MemberOptions{.commit_interval = kCommitInterval},
                Random(context_->random->Below(UINT64_MAX)));
  client::GroupSubscription wants;
  wants.topics = {open.topics().begin(), open.topics().end()};
  wants.topic_pattern = open.topic_pattern();
  wants.instance_id = open.instance_id();
  wants.rack = open.rack();
  wants.session_timeout = wants.rebalance_timeout = session;
  core_->Subscribe(std::move(wants), context_->clock->Now());
  return absl::OkStatus();
}

absl::Status ConsumeSession::AddCredit(const v1::ConsumeRequest::Credit& credit) {
  if (credit.records() < 0 || credit.bytes() < 0 ||
      credit_records_ + sent_records_ + credit.records() > kConsumeCreditRecordsMax ||
      credit_bytes_ + sent_bytes_ + credit.bytes() > kConsumeCreditBytesMax) {
    return InvalidField(
        "credit",
        absl::StrCat("exceeds the limit. The outstanding credit can be at most ",
                     kConsumeCreditRecordsMax, " records and ", kConsumeCreditBytesMax, " bytes."));
  }
  credit_records_ += credit.records();
  credit_bytes_ += credit.bytes();
  return absl::OkStatus();
}

absl::Status ConsumeSession::Acknowledge(int64_t message_id) {
  if (message_id > last_message_) {
    return InvalidField("message_id",
                        absl::StrCat("is ", message_id, ", but the last message that was sent is ",
                                     last_message_, "."));
  }
  while (!sent_.empty() && sent_.front().id <= message_id) {
    const Sent sent = std::move(sent_.front());
    sent_.pop_front();
    credit_records_ += sent.records;
    credit_bytes_ += sent.bytes;
    sent_records_ -= sent.records;
    sent_bytes_ -= sent.bytes;
    const auto reader = readers_.find(sent.name);
    if (reader == readers_.end() || reader->second.claim != sent.claim) continue;
    // An acknowledgement of records from before a seek doesn't move the offset.
    if (reader->second.turn == sent.turn) {
      core_->MarkHandled(sent.name, sent.claim, sent.position);
    }
    if (!sent.is_gap) --reader->second.unacknowledged;
    MaybeRelease(sent.name, reader->second);
  }
  return absl::OkStatus();
}

absl::Status ConsumeSession::Commit(const v1::ConsumeRequest::Commit& commit) {
  if (commit.offsets_size() > static_cast<int>(kOffsetsPerCommitMax)) {
    return InvalidField("offsets", absl::StrCat("has more than ", kOffsetsPerCommitMax,
                                                " offsets. Split the commit."));
  }
  std::vector<std::pair<Name, client::GroupPosition>> positions;
  for (const v1::PartitionOffset& offset : commit.offsets()) {
    CATAMARAN_ASSIGN_OR_RETURN(StoredOffset stored, ToStoredOffset(offset));
    positions.emplace_back(
        Name{offset.topic(), PartitionIndex(offset.partition())},
        client::GroupPosition{stored.offset, stored.leader_epoch, std::move(stored.metadata),
                              stored.tombstones_from});
  }
  core_->Commit(positions, context_->clock->Now());
  return absl::OkStatus();
}

ConsumeSession::Reader* ConsumeSession::FindReader(const std::string& topic, int32_t partition) {
  const auto it = readers_.find({topic, PartitionIndex(partition)});
  return it == readers_.end() || it->second.finishing ? nullptr : &it->second;
}

// Ignores a partition that the member has just lost, since the client can't know that yet.
absl::Status ConsumeSession::Seek(const v1::ConsumeRequest::Seek& seek) {
  for (const v1::PartitionOffset& offset : seek.offsets()) {
    CATAMARAN_ASSIGN_OR_RETURN(const StoredOffset stored, ToStoredOffset(offset));
    Reader* reader = FindReader(offset.topic(), offset.partition());
    if (reader == nullptr) continue;
    reader->next = offset.offset();
    reader->epoch = stored.leader_epoch;
    reader->tombstones_from = stored.tombstones_from;
    reader->doubted_since.reset();
    reader->late_bytes = 0;
    reader->needs_start = false;
    reader->stopped = false;
    reader->generation = seek.generation();
    ++reader->turn;
    core_->MarkHandled({offset.topic(), PartitionIndex(offset.partition())}, reader->claim,
                       {stored.offset, stored.leader_epoch, "", stored.tombstones_from});
    reader->fetched.reset();
    reader->again_at = MonotonicTime();
    if (reader->fetch != nullptr) std::exchange(reader->fetch, nullptr)->Cancel();
  }
  return absl::OkStatus();
}

void ConsumeSession::Pause(const v1::ConsumeRequest::Pause& pause) {
  for (const v1::TopicPartitions& topic : pause.partitions()) {
    for (int32_t partition : topic.partitions()) {
      Reader* reader = FindReader(topic.topic(), partition);
      if (reader == nullptr) continue;
      reader->paused = !pause.resume();
      if (!reader->paused) continue;
      reader->fetched.reset();  // it would take the room of others
      reader->late_bytes = 0;
    }
  }
}

// ---- the member ----

void ConsumeSession::Advance() {
  if (!core_.has_value() || writer_ == nullptr) return;
  client::core::MemberCore::Output output = core_->Advance(context_->clock->Now());
  std::vector<client::core::GroupPartition> gone = output.lost;
  for (const auto& partition : output.lost) End(partition.name);
  for (const auto& partition : output.revoked) {
    gone.push_back(partition);
    const auto it = readers_.find(partition.name);
    if (it == readers_.end()) continue;
    it->second.finishing = true;
    it->second.fetched.reset();
    if (it->second.fetch != nullptr) std::exchange(it->second.fetch, nullptr)->Cancel();
    MaybeRelease(partition.name, it->second);
  }
  for (const auto& taken : output.taken) Begin(taken);
  const bool joined = core_->epoch() != client::core::kMemberJoins;
  if (!gone.empty() || !output.taken.empty() || (joined && !told_assignment_)) {
    SendAssignment(gone);
  }
  for (const auto& outcome : output.committed) SendCommitted(outcome);
  Call(output);
  if (core_->is_out()) return Finish(refusal_.ok() ? core_->status() : refusal_);
  // Report the partitions that were released above at once.
  WakeAt(output.revoked.empty() ? output.wake_at : context_->clock->Now());
  Pump();
}

void ConsumeSession::Begin(const client::core::MemberCore::Taken& taken) {
  Reader& reader = readers_[taken.partition.name];
  reader = Reader();
  reader.topic_id = taken.partition.topic_id;
  reader.claim = taken.claim;
  reader.needs_start = !taken.position.has_value();
  if (!taken.position.has_value()) return;
  reader.next = taken.position->offset.value();
  reader.epoch = taken.position->leader_epoch;
  reader.tombstones_from = taken.position->tombstones_from;
}

void ConsumeSession::End(const Name& name) {
  const auto it = readers_.find(name);
  if (it == readers_.end()) return;
  if (it->second.fetch != nullptr) it->second.fetch->Cancel();
  readers_.erase(it);
}

// A client that has stopped sending can't acknowledge any more, so it isn't waited for.
void ConsumeSession::MaybeRelease(const Name& name, Reader& reader) {
  if (!reader.finishing || (reader.unacknowledged > 0 && !leaving_)) return;
  const Claim claim = reader.claim;
  End(name);
  core_->Release(name, claim, context_->clock->Now());
}

void ConsumeSession::SendAssignment(const std::vector<client::core::GroupPartition>& gone) {
  told_assignment_ = true;
  v1::ConsumeResponse response;
  v1::ConsumeResponse::Assignment* assignment = response.mutable_assignment();
  assignment->set_member_id(member_id_);
  const auto add = [](auto* list, const Name& name, TopicId topic_id) {
    if (list->empty() || list->rbegin()->topic() != name.topic) {
      v1::TopicPartitions* topic = list->Add();
      topic->set_topic(name.topic);
      topic->set_topic_id(topic_id.uuid.ToBytes());
    }
    list->rbegin()->add_partitions(name.partition.value());
  };
  for (const auto& [name, reader] : readers_) {
    if (!reader.finishing) add(assignment->mutable_partitions(), name, reader.topic_id);
  }
  for (const auto& partition : gone) {
    add(assignment->mutable_revoked(), partition.name, partition.topic_id);
  }
  Send(std::move(response), 0, kConsumeSmallMessageBytes);
}

void ConsumeSession::Send(v1::ConsumeResponse response, int64_t id, int64_t bytes) {
  if (writer_ == nullptr) return;
  on_the_way_.push_back({id, bytes});
  queued_bytes_ += bytes;
  writer_->Send(std::move(response), static_cast<size_t>(bytes) + 1);
}

void ConsumeSession::SendCommitted(const client::core::CommitOutcome& outcome) {
  v1::ConsumeResponse response;
  for (const client::PositionResult& stored : outcome.results) {
    v1::PartitionOffsetResult* result = response.mutable_committed()->add_results();
    result->set_topic(stored.partition.topic);
    result->set_partition(stored.partition.partition.value());
    if (!stored.status.ok()) ToProto(stored.status, result->mutable_error());
  }
  Send(std::move(response), 0, kConsumeSmallMessageBytes);
}

void ConsumeSession::Call(client::core::MemberCore::Output& output) {
  const auto answered = [self = shared_from_this()](MemberCalls::Event event) {
    self->context_->executor->Post([self, event = std::move(event)] {
      if (self->writer_ == nullptr && !self->broken_) return;
      event(*self->core_, self->context_->clock->Now());
      if (self->broken_) return self->StoreLast();
      self->Advance();
    });
  };
  if (output.heartbeat.has_value()) calls_->Heartbeat(*std::move(output.heartbeat), answered);
  if (output.commit.has_value()) calls_->Commit(*output.commit, answered);
  if (output.fetch_positions.has_value()) {
    calls_->FetchPositions(*output.fetch_positions, answered);
  }
}

void ConsumeSession::WakeAt(MonotonicTime when) {
  for (const auto& [name, reader] : readers_) {
    if (reader.again_at > context_->clock->Now()) when = std::min(when, reader.again_at);
  }
  if (when == wake_at_) return;
  if (timer_ != kNoTimer) context_->executor->Cancel(timer_);
  timer_ = kNoTimer;
  wake_at_ = when;
  if (when == kNever) return;
  timer_ = context_->executor->PostAt(when, [self = shared_from_this()] {
    self->timer_ = kNoTimer;
    self->wake_at_ = kNever;
    if (self->writer_ != nullptr) self->Advance();
  });
}

// ---- the end ----

void ConsumeSession::OnReadsDone() {
  context_->executor->Post([self = shared_from_this()] {
    if (self->writer_ != nullptr && !self->leaving_) self->Leave(kLeaveTime);
  });
}

void ConsumeSession::Recheck(const absl::Status& login) {
  context_->executor->Post([self = shared_from_this(), login] {
    if (self->writer_ == nullptr || self->leaving_) return;
    const absl::Status end = login.ok() ? self->CheckRights() : login;
    if (!end.ok()) self->Refuse(end);
  });
}

absl::Status ConsumeSession::CheckRights() const {
  if (!core_.has_value()) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(
      CheckStillAllowed(*context_, call_.caller, Operation::kRead, GroupNamed(options_.group())));
  for (const std::string& topic : options_.topics()) {
    CATAMARAN_RETURN_IF_ERROR(
        CheckStillAllowed(*context_, call_.caller, Operation::kRead, TopicNamed(topic)));
  }
  if (options_.topic_pattern().empty()) return absl::OkStatus();
  for (const auto& [name, reader] : readers_) {
    CATAMARAN_RETURN_IF_ERROR(
        CheckStillAllowed(*context_, call_.caller, Operation::kRead, TopicNamed(name.topic)));
  }
  return absl::OkStatus();
}

// If only a token has expired, the member still commits what was acknowledged and leaves. Otherwise
// its successor with a fresh token would wait for the partitions until the session ends.
void ConsumeSession::Refuse(const absl::Status& why) {
  refusal_ = why;
  if (core_.has_value() && ReasonOf(why) == Reason::kLoginExpired) {
    Caller leaver = call_.caller;
    leaver.expires = TimestampMs(0);
    calls_.emplace(groups_, context_->clock, leaver, options_.group(), member_id_);
  }
  Leave(kRefusedLeaveTime);
}

void ConsumeSession::Leave(Duration patience) {
  if (!core_.has_value()) return Finish(refusal_);
  leaving_ = true;
  const MonotonicTime now = context_->clock->Now();
  core_->Leave(/*keep_place=*/!options_.instance_id().empty(), now, now + patience);
  for (auto& [name, reader] : std::map(readers_)) {
    if (reader.finishing) MaybeRelease(name, readers_.at(name));
  }
  Advance();
}

void ConsumeSession::Finish(const absl::Status& status) {
  while (!readers_.empty()) End(Name(readers_.begin()->first));
  WakeAt(kNever);
  if (writer_ != nullptr) std::exchange(writer_, nullptr)->Finish(status);
}

// A client whose connection broke might still be handling records, so its partitions stay assigned
// until its session ends. The offsets that it acknowledged are committed.
void ConsumeSession::OnClosed() {
  context_->executor->Post([self = shared_from_this()] {
    if (self->writer_ == nullptr) return;
    self->broken_ = self->core_.has_value();
    if (self->broken_) self->StoreLast();
    self->Finish(absl::CancelledError());
  });
}

// Runs again after each outstanding answer, since a commit waits for the previous one.
void ConsumeSession::StoreLast() {
  core_->CommitSoon();
  const client::core::MemberCore::Output output = core_->Advance(context_->clock->Now());
  if (output.commit.has_value()) calls_->Commit(*output.commit, [](const auto&) {});
}

void ConsumeSession::OnSent(size_t) {
  context_->executor->Post([self = shared_from_this()] {
    if (self->on_the_way_.empty()) return;
    const OnTheWay sent = self->on_the_way_.front();
    self->on_the_way_.pop_front();
    const bool was_full = self->queued_bytes_ >= self->buffer_.bytes();
    self->queued_bytes_ -= sent.bytes;
    if (self->writer_ == nullptr) return;
    const bool handled = sent.id != 0 && self->options_.automatic_acknowledge();
    if (handled) (void)self->Acknowledge(sent.id);  // it was sent
    if (handled || was_full) self->Advance();
  });
}

}  // namespace catamaran::broker
