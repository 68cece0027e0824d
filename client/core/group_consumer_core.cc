#include "client/core/group_consumer_core.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace catamaran::client::core {
namespace {

// The pause until the consumer's metadata matches the group's assignment, or the assignment matches
// the topics.
constexpr Duration kRestartPause = std::chrono::milliseconds(200);
constexpr Duration kIdleLeaveTime = std::chrono::seconds(2);

absl::Status NotAssigned(const TopicPartition& name) {
  return MakeError(Reason::kInvalidArgument,
                   absl::StrCat(name.topic, "-", name.partition.value(),
                                " isn't assigned to this member of the group."),
                   {{"topic", name.topic}, {"partition", absl::StrCat(name.partition.value())}});
}

absl::Status NoPosition(const TopicPartition& name) {
  return MakeError(
      Reason::kOffsetOutOfRange,
      absl::StrCat("The group has no committed offset for ", name.topic, "-",
                   name.partition.value(),
                   ", and offset_reset is 'error'. Seek to the position from which to read."),
      {{"topic", name.topic}, {"partition", absl::StrCat(name.partition.value())}});
}

StartPosition PlaceOf(const PartitionProgress& progress) {
  StartPosition place = StartPosition::At(*progress.position, progress.position_epoch);
  place.tombstones_from = progress.tombstones_from;
  return place;
}

TopicPartition WhereOf(const absl::Status& error) {
  TopicPartition name;
  const std::optional<ErrorDetail> detail = GetErrorDetail(error);
  if (!detail.has_value()) return name;
  for (const auto& [key, value] : detail->metadata) {
    if (key == "topic") name.topic = value;
    if (key == "partition") name.partition = PartitionIndex(std::atoi(value.c_str()));
  }
  return name;
}

}  // namespace

GroupConsumerCore::GroupConsumerCore(GroupConsumerCoreOptions options, Random random)
    : options_(std::move(options)),
      reading_(options_.reading, random.Fork()),
      member_(options_.member, random.Fork()) {}

void GroupConsumerCore::Subscribe(GroupSubscription subscription, MonotonicTime now) {
  subscription_ = std::move(subscription);
  if (!polling_) poll_ended_ = now;
  left_idle_ = false;  // it joins again
  reading_.KeepTopics(subscription_.topics, now);
  member_.Subscribe(subscription_, now);
}

template <class Send>
void GroupConsumerCore::Note(const Send& send, Asked* asked) {
  *asked = {send.request, reading_.AddressOf(send.coordinator)};
  // It's asked although it's fenced, since no other broker answers: it might be back.
  if (reading_.IsFenced(asked->address)) *asked = Asked();
}

// A broker that hangs would keep these requests until they time out.
void GroupConsumerCore::LeaveFencedBrokers(MonotonicTime now) {
  const auto give_up = [&](Asked* asked, auto on_answer) {
    if (asked->request == kNoMemberRequest || !reading_.IsFenced(asked->address)) return;
    const Asked lost = std::exchange(*asked, Asked());
    const std::string why = absl::StrCat("the broker at ", lost.address, " was fenced");
    (member_.*on_answer)(lost.request, absl::UnavailableError(why), now);
  };
  give_up(&heartbeat_, &MemberCore::OnHeartbeat);
  give_up(&commit_, &MemberCore::OnCommit);
  give_up(&positions_, &MemberCore::OnPositions);
}

GroupConsumerCore::Output GroupConsumerCore::Advance(MonotonicTime now) {
  LeaveIfIdle(now);
  LeaveFencedBrokers(now);
  Output output;
  do {
    released_ = false;
    MemberCore::Output member = member_.Advance(now);
    for (const GroupPartition& partition : member.lost) Lose(partition.name);
    for (const GroupPartition& partition : member.revoked) Revoke(partition.name, now);
    for (const MemberCore::Taken& taken : member.taken) Take(taken, now);
    if (member.heartbeat.has_value()) output.heartbeats.push_back(*std::move(member.heartbeat));
    if (member.commit.has_value()) output.commits.push_back(*std::move(member.commit));
    if (member.fetch_positions.has_value()) {
      output.fetch_positions.push_back(*std::move(member.fetch_positions));
    }
    for (CommitOutcome& outcome : member.committed) output.committed.push_back(std::move(outcome));
    output.wake_at = member.wake_at;
  } while (released_);  // the coordinator must learn this at once
  for (const SendHeartbeat& send : output.heartbeats) Note(send, &heartbeat_);
  for (const SendCommit& send : output.commits) Note(send, &commit_);
  for (const SendFetchPositions& send : output.fetch_positions) Note(send, &positions_);
  RestartReading(now);
  output.reading = reading_.Advance(now);
  output.wake_at = std::min({output.wake_at, output.reading.wake_at, NextWake()});
  return output;
}

MonotonicTime GroupConsumerCore::NextWake() const {
  MonotonicTime wake = IdleAt();
  for (const auto& [name, part] : parts_) wake = std::min(wake, part.restart_at);
  return wake;
}

MonotonicTime GroupConsumerCore::IdleAt() const {
  if (polling_ || closing_ || left_idle_ || parts_.empty()) return kNever;
  return options_.poll_interval_max == kForever ? kNever : poll_ended_ + options_.poll_interval_max;
}

// ---- assigned and revoked partitions ----

void GroupConsumerCore::Take(const MemberCore::Taken& taken, MonotonicTime now) {
  const TopicPartition& name = taken.partition.name;
  Part part;
  part.partition = taken.partition;
  part.claim = taken.claim;
  if (taken.position.has_value()) {
    part.start = StartPosition::At(taken.position->offset, taken.position->leader_epoch);
    part.start.tombstones_from = taken.position->tombstones_from;
  } else if (options_.offset_reset == OffsetReset::kLatest) {
    part.start = StartPosition::Latest();
  } else if (options_.offset_reset == OffsetReset::kError) {
    part.awaits_seek = true;
    errors_[name] = NoPosition(name);
  }
  const absl::Status added = reading_.AddAssignment({name, part.start}, now);
  CATAMARAN_CHECK(added.ok(), "a partition that is read already");
  reading_.PinTopic(name, part.partition.topic_id);
  part.told = !options_.has_listener;
  ApplyPause(name, part);
  if (options_.has_listener) events_.push_back({Event::Kind::kAssigned, name});
  parts_.emplace(name, std::move(part));
}

void GroupConsumerCore::ApplyPause(const TopicPartition& name, const Part& part) {
  const bool paused = part.paused_by_user || part.awaits_seek || part.revoked;
  reading_.SetPaused(name, paused).IgnoreError();  // fails only if it isn't assigned
}

void GroupConsumerCore::Revoke(const TopicPartition& name, MonotonicTime now) {
  Part& part = parts_.at(name);
  part.revoked = true;
  ApplyPause(name, part);
  const bool asks = asks_user_ && (part.in_hands || (options_.has_listener && part.told));
  if (asks) {
    events_.push_back({Event::Kind::kRevoked, name});
  } else {
    Release(name, now);
  }
}

void GroupConsumerCore::Release(const TopicPartition& name, MonotonicTime now) {
  const Part& part = parts_.at(name);
  if (automatic()) MarkHandled(name, part);
  member_.Release(name, part.claim, now);
  Forget(name);
  released_ = true;
}

void GroupConsumerCore::Forget(const TopicPartition& name) {
  std::erase_if(events_, [&](const Pending& event) {
    return event.partition == name && event.kind != Event::Kind::kLost;
  });
  errors_.erase(name);
  reading_.RemoveAssignment(name);
  parts_.erase(name);
}

void GroupConsumerCore::Lose(const TopicPartition& name) {
  auto it = parts_.find(name);
  if (it == parts_.end()) return;
  const bool tell = options_.has_listener && it->second.told && asks_user_;
  Forget(name);
  if (tell) events_.push_back({Event::Kind::kLost, name});
}

void GroupConsumerCore::RestartReading(MonotonicTime now) {
  for (auto& [name, part] : parts_) {
    if (part.restart_at > now) continue;
    part.restart_at = kNever;
    const absl::StatusOr<PartitionProgress> progress = reading_.Progress(name);
    const bool begun = progress.ok() && progress->position.has_value();
    // Fails only if it isn't assigned.
    reading_.Seek(name, begun ? PlaceOf(*progress) : part.start, now).IgnoreError();
    reading_.PinTopic(name, part.partition.topic_id);
  }
}

void GroupConsumerCore::LeaveIfIdle(MonotonicTime now) {
  if (now < IdleAt()) return;
  left_idle_ = true;
  member_.Leave(/*keep_place=*/false, now, now + kIdleLeaveTime);
}

void GroupConsumerCore::Leave(bool tells, MonotonicTime now, MonotonicTime deadline) {
  closing_ = true;
  asks_user_ = tells && options_.has_listener;
  member_.Leave(/*keep_place=*/!subscription_.instance_id.empty(), now, deadline);
}

// ---- called on the user's thread ----

void GroupConsumerCore::BeginPoll(MonotonicTime now) {
  polling_ = true;
  if (std::exchange(left_idle_, false) && !closing_) member_.Subscribe(subscription_, now);
  for (auto& [name, part] : parts_) {
    part.in_hands = false;
    if (automatic()) MarkHandled(name, part);
  }
}

void GroupConsumerCore::EndPoll(MonotonicTime now) {
  polling_ = false;
  poll_ended_ = now;
}

GroupConsumerCore::Event GroupConsumerCore::NextEvent() {
  Event event;
  if (events_.empty()) return event;
  event.kind = events_.front().kind;
  while (!events_.empty() && events_.front().kind == event.kind) {
    const TopicPartition name = std::move(events_.front().partition);
    events_.pop_front();
    // From now on, if the partition is revoked while the listener runs, the user must be asked.
    if (event.kind == Event::Kind::kAssigned) parts_.at(name).told = true;
    event.partitions.push_back(name);
  }
  return event;
}

void GroupConsumerCore::EndEvent(const Event& event, MonotonicTime now) {
  for (const TopicPartition& name : event.partitions) {
    auto it = parts_.find(name);
    if (it == parts_.end()) continue;  // lost meanwhile
    if (event.kind == Event::Kind::kRevoked && it->second.revoked) Release(name, now);
  }
}

absl::Status GroupConsumerCore::Poll(MonotonicTime now, size_t records_max,
                                     std::vector<ConsumedRecord>* records, PolledBatches* batches) {
  // After a pause of the process, this member might no longer have the right to return these
  // records.
  for (const GroupPartition& partition : member_.TakeLost(now)) Lose(partition.name);
  if (!member_.status().ok()) return member_.status();
  // Also commits the start offset. Otherwise, after a crash, the next member might start at a later
  // log end.
  if (automatic()) {
    for (const auto& [name, part] : parts_) MarkHandled(name, part);
  }
  const absl::Status status = reading_.Poll(records_max, records, batches);
  MarkPolled(*records, batches->gaps);  // also a gap that is returned as an error
  if (!status.ok()) return WaitOut(status, now) ? absl::OkStatus() : status;
  if (!records->empty() || !batches->gaps.empty() || errors_.empty()) return absl::OkStatus();
  const absl::Status error = errors_.begin()->second;
  errors_.erase(errors_.begin());
  return error;
}

void GroupConsumerCore::MarkPolled(const std::vector<ConsumedRecord>& records,
                                   const std::vector<ReadGap>& gaps) {
  for (const ReadGap& gap : gaps) {
    auto it = parts_.find(gap.partition);
    if (it != parts_.end()) it->second.in_hands = true;
  }
  // Records of one partition are consecutive, and only the last one matters.
  for (size_t i = 0; i < records.size(); ++i) {
    const ConsumedRecord& record = records[i];
    const bool last = i + 1 == records.size() || records[i + 1].partition != record.partition ||
                      records[i + 1].topic != record.topic;
    if (!last) continue;
    auto it = parts_.find({std::string(record.topic), record.partition});
    if (it == parts_.end()) continue;
    it->second.in_hands = true;
  }
}

bool GroupConsumerCore::WaitOut(const absl::Status& error, MonotonicTime now) {
  const Reason reason = ReasonOf(error);
  if (reason != Reason::kUnknownTopic && reason != Reason::kUnknownPartition &&
      reason != Reason::kTopicIdMismatch) {
    return false;
  }
  auto it = parts_.find(WhereOf(error));
  if (it == parts_.end()) return false;
  it->second.restart_at = now + kRestartPause;
  return true;
}

void GroupConsumerCore::MarkHandled(const TopicPartition& name, const Part& part) {
  const absl::StatusOr<PartitionProgress> progress = reading_.Progress(name);
  if (part.in_hands || part.awaits_seek || !progress.ok() || !progress->position.has_value())
    return;
  member_.MarkHandled(
      name, part.claim,
      {*progress->position, progress->position_epoch, "", progress->tombstones_from});
}

CommitId GroupConsumerCore::Commit(MonotonicTime now) {
  for (auto& [name, part] : parts_) {
    // While it closes, only a listener commits, and that can't know whether the last Poll failed.
    const bool in_hands = std::exchange(part.in_hands, part.in_hands && closing_);
    MarkHandled(name, part);
    part.in_hands = in_hands;
  }
  return member_.Commit(now);
}

absl::StatusOr<std::optional<GroupPosition>> GroupConsumerCore::Committed(
    const TopicPartition& name) const {
  if (!parts_.contains(name)) return NotAssigned(name);
  return member_.StoredPosition(name);
}

absl::Status GroupConsumerCore::Seek(const TopicPartition& name, const StartPosition& position,
                                     MonotonicTime now) {
  auto it = parts_.find(name);
  if (it == parts_.end()) return NotAssigned(name);
  CATAMARAN_RETURN_IF_ERROR(reading_.Seek(name, position, now));
  Part& part = it->second;
  reading_.PinTopic(name, part.partition.topic_id);
  part.start = position;
  part.restart_at = kNever;
  part.awaits_seek = false;
  errors_.erase(name);
  ApplyPause(name, part);
  return absl::OkStatus();
}

absl::Status GroupConsumerCore::SetPaused(const TopicPartition& name, bool paused) {
  auto it = parts_.find(name);
  if (it == parts_.end()) return NotAssigned(name);
  it->second.paused_by_user = paused;
  ApplyPause(name, it->second);
  return absl::OkStatus();
}

// ---- answers ----

void GroupConsumerCore::NoteFailure(const absl::Status& status) {
  // The connection broke, or the broker is cut off from the others: the next request that any
  // broker can answer goes to another one.
  const std::optional<ErrorDetail> detail = GetErrorDetail(status);
  const Reason reason = ReasonOf(status);
  const bool is_cut_off = reason == Reason::kLeaderUnknown || reason == Reason::kOutcomeUnknown ||
                          reason == Reason::kShuttingDown || reason == Reason::kUnknownMember;
  if (!status.ok() && (!detail.has_value() || is_cut_off)) reading_.AddressFailed();
}

void GroupConsumerCore::OnHeartbeat(MemberRequest request,
                                    const absl::StatusOr<HeartbeatAnswer>& answer,
                                    MonotonicTime now) {
  NoteFailure(answer.status());
  member_.OnHeartbeat(request, answer, now);
}

void GroupConsumerCore::OnCommit(MemberRequest request, const CommitAnswer& answer,
                                 MonotonicTime now) {
  NoteFailure(answer.status());
  member_.OnCommit(request, answer, now);
}

void GroupConsumerCore::OnPositions(MemberRequest request, const FetchPositionsAnswer& answer,
                                    MonotonicTime now) {
  NoteFailure(answer.status());
  member_.OnPositions(request, answer, now);
}

absl::Status GroupConsumerCore::trouble() const {
  return member_.trouble().ok() ? reading_.trouble() : member_.trouble();
}

void GroupConsumerCore::CheckInvariants() const {
  member_.CheckInvariants();
  reading_.CheckInvariants();
  for (const GroupPartition& partition : member_.Reading()) {
    CATAMARAN_CHECK(parts_.contains(partition.name), "an assigned partition that isn't read");
  }
}

}  // namespace catamaran::client::core
