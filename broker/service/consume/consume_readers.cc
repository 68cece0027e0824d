// ConsumeReaders: its partitions, and the client's commands. Records: consume_records.cc.
#include "broker/service/consume/consume_readers.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace catamaran::broker {

void ConsumeReaders::Reader::DropFetch() {
  if (fetch != nullptr) std::exchange(fetch, nullptr)->Cancel();
  fetched.reset();
  expected_bytes = 0;
  was_dropped = is_idle = false;
  kind = FetchKind::kWaiting;
  answer_due = kNever;
}

// ---- partitions ----

void ConsumeReaders::Apply(const ConsumeMember::Changes& changes) {
  for (const auto& partition : changes.lost) End(partition.name);
  for (const auto& partition : changes.revoked) {
    Reader& reader = readers_.at(partition.name);
    reader.finishing = true;
    reader.DropFetch();
    MaybeRelease(partition.name);
  }
  for (const auto& taken : changes.taken) Begin(taken);
}

void ConsumeReaders::Begin(const client::core::MemberCore::Taken& taken) {
  Reader& reader = readers_[taken.partition.name];
  active_.insert(taken.partition.name);
  reader.topic_id = taken.partition.topic_id;
  reader.claim = taken.claim;
  reader.needs_start = !taken.position.has_value();
  if (!taken.position.has_value()) return;
  reader.next = taken.position->offset.value();
  reader.epoch = taken.position->leader_epoch;
  reader.tombstones_from = taken.position->tombstones_from;
}

void ConsumeReaders::End(const Name& name) {
  active_.erase(name);
  if (auto ended = readers_.extract(name)) ended.mapped().DropFetch();
}

void ConsumeReaders::MaybeRelease(const Name& name) {
  const Reader& reader = readers_.at(name);
  if (!reader.finishing || (reader.unacknowledged > 0 && expects_acknowledgments_)) return;
  member_->Release(name, reader.claim);
  End(name);
}

void ConsumeReaders::ExpectNoAcknowledgments() {
  expects_acknowledgments_ = false;
  for (auto it = readers_.begin(); it != readers_.end();) MaybeRelease(Name((it++)->first));
}

void ConsumeReaders::CancelFetches() {
  for (auto& [name, reader] : readers_) reader.DropFetch();
  shared_.CancelAll();
}

MonotonicTime ConsumeReaders::wake_at() const {
  const MonotonicTime now = context_->clock->Now();
  MonotonicTime wake = kNever;
  for (const Name& name : active_) {
    const Reader& reader = readers_.at(name);
    if (reader.again_at > now) wake = std::min(wake, reader.again_at);
    if (reader.fetched.has_value() && gather_until_ > now) wake = std::min(wake, gather_until_);
  }
  return wake;
}

MonotonicTime ConsumeReaders::unanswered_since() const {
  std::optional<MonotonicTime> since;
  for (const auto& [name, reader] : readers_) {
    if (reader.IsRead()) since = std::max(since.value_or(reader.answer_due), reader.answer_due);
  }
  return since.value_or(kNever);
}

std::vector<std::string> ConsumeReaders::Topics() const {
  std::vector<std::string> topics;
  for (const auto& [name, reader] : readers_) {
    if (topics.empty() || topics.back() != name.topic) topics.push_back(name.topic);
  }
  return topics;
}

// ---- the client's commands ----

ConsumeReaders::Reader* ConsumeReaders::FindReader(const client::core::GroupPartition& partition) {
  const auto it = readers_.find(partition.name);
  if (it == readers_.end()) return nullptr;
  const bool is_meant =
      partition.topic_id.uuid.is_nil() || partition.topic_id == it->second.topic_id;
  return is_meant ? &it->second : nullptr;
}

absl::Status ConsumeReaders::Acknowledge(int64_t message_id) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<ConsumeOutbox::Sent> acknowledged,
                             outbox_->Acknowledge(message_id, context_->clock->Now()));
  for (const ConsumeOutbox::Sent& sent : acknowledged) {
    Reader* const reader = FindReader({sent.name, {}});
    if (reader == nullptr || reader->claim != sent.claim) continue;
    // An acknowledgment of records from before a seek doesn't move the offset.
    if (reader->turn == sent.turn && sent.position.offset >= reader->progress) {
      member_->MarkHandled(sent.name, sent.claim, sent.position);
    }
    if (sent.amount.records > 0) --reader->unacknowledged;
    MaybeRelease(sent.name);
  }
  return absl::OkStatus();
}

void ConsumeReaders::NoteProgress(client::core::PositionOfPartition* progress) {
  Reader* const reader = FindReader(progress->partition);
  if (reader == nullptr) return;
  client::GroupPosition& position = progress->position;
  reader->progress = position.offset;
  if (!position.tombstones_from.has_value()) position.tombstones_from = reader->tombstones_from;
}

void ConsumeReaders::Seek(const consume::Positions& offsets, int64_t generation) {
  for (const auto& [partition, to] : offsets) {
    // Also a revoked one: its client acknowledges the earlier records without processing them.
    Reader* const reader = FindReader(partition);
    if (reader == nullptr) continue;
    reader->DropFetch();
    reader->next = to.offset.value();
    reader->epoch = to.leader_epoch;
    // With a leader epoch, the client continues what it has read, as after a pause.
    if (to.tombstones_from.has_value() || to.leader_epoch == kNoLeaderEpoch) {
      reader->tombstones_from = to.tombstones_from;
    }
    reader->progress = Offset(0);
    reader->doubted_since.reset();
    reader->needs_start = false;
    reader->stopped = false;
    reader->again_at = MonotonicTime();
    reader->generation = generation;
    ++reader->turn;
    active_.insert(partition.name);
    member_->MarkMoved(partition.name, reader->claim,
                       {to.offset, to.leader_epoch, "", reader->tombstones_from});
  }
}

void ConsumeReaders::Pause(const consume::Pause& pause) {
  for (const auto& [topic, partitions] : pause.partitions) {
    for (const int32_t partition : partitions) {
      const Name name{topic, PartitionIndex(partition)};
      Reader* const reader = FindReader({name, {}});
      if (reader == nullptr) continue;
      active_.insert(name);
      reader->paused = !pause.resume;
      if (reader->paused) reader->DropFetch();  // its records would take the room of others
    }
  }
}

}  // namespace catamaran::broker
