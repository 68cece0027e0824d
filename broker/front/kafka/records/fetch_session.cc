#include "broker/front/kafka/records/fetch_session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/front/kafka/records/records.h"
#include "broker/replica/core/read_watch.h"

namespace catamaran::broker::kafka {
namespace {

// Rights also end with time, and the authorizer gets new metadata a moment after the fetch does.
constexpr Duration kReviewInterval = std::chrono::seconds(1);

int32_t NextPositive(int32_t number) { return number == INT32_MAX ? 1 : number + 1; }

void SortInTurn(FetchSession::Entries* entries) {
  std::sort(entries->begin(), entries->end(),
            [](const auto* a, const auto* b) { return a->second.turn < b->second.turn; });
}

class RingingWatch final : public ReadWatch {
 public:
  RingingWatch(std::shared_ptr<FetchBell> bell, FetchKey key)
      : bell_(std::move(bell)), key_(std::move(key)) {}

 private:
  void OnFired() override { bell_->Ring(key_); }

  const std::shared_ptr<FetchBell> bell_;
  const FetchKey key_;
};

}  // namespace

// ---- the request ----

void FetchSession::Close() {
  id_ = 0;
  wanted_.clear();
  due_ = std::vector<FetchKey>();  // and its memory
}

ErrorCode FetchSession::Begin(const FetchRequest& request, bool by_topic_id) {
  incremental_ = request.session_epoch > 0;
  if (incremental_) {
    if (id_ == 0 || request.session_id != id_) return ErrorCode::kFetchSessionIdNotFound;
    if (request.session_epoch != next_epoch_) return ErrorCode::kInvalidFetchSessionEpoch;
    if (by_topic_id != by_topic_id_) return ErrorCode::kFetchSessionTopicIdError;
  } else {
    id_ = 0;
    if (request.session_epoch == 0) id_ = last_id_ = NextPositive(last_id_);
  }
  by_topic_id_ = by_topic_id;
  next_epoch_ = NextPositive(request.session_epoch);
  const bool read_committed = request.isolation_level == 1;
  if (!incremental_ || read_committed != read_committed_ || request.rack_id != rack_) {
    reviewed_revision_ = -1;
  }
  read_committed_ = read_committed;
  rack_ = request.rack_id;
  return ErrorCode::kNone;
}

ErrorCode FetchSession::Update(const FetchRequest& request, bool by_topic_id) {
  ErrorCode error = Begin(request, by_topic_id);
  for (const auto& topic : request.forgotten_topics_data) {
    FetchKey key{topic.topic, topic.topic_id};
    for (int32_t partition : topic.partitions) {
      key.partition = partition;
      wanted_.erase(key);
    }
  }
  if (error == ErrorCode::kNone) error = Add(request);
  if (error != ErrorCode::kNone) Close();
  return error;
}

ErrorCode FetchSession::Add(const FetchRequest& request) {
  // A full request gives all its partitions new turns. The others are gone.
  const uint64_t gone_until = incremental_ ? 0 : last_turn_;
  size_t count = incremental_ ? wanted_.size() : 0;
  size_t named = 0;
  for (const FetchRequest::Topic& topic : request.topics) {
    FetchKey key{topic.topic, topic.topic_id};
    for (const FetchRequest::Partition& asked : topic.partitions) {
      key.partition = asked.partition;
      if (topic.topic.size() > kKeptNameBytesMax || ++named > kPartitionsMax)
        return ErrorCode::kInvalidRequest;
      Wanted& wanted = wanted_[key];
      if (asked.current_leader_epoch != wanted.asked.current_leader_epoch) wanted.watch = nullptr;
      wanted.asked = asked;
      if (wanted.turn <= gone_until) {
        if (++count > kPartitionsMax) return ErrorCode::kInvalidRequest;
        wanted.turn = ++last_turn_;
      }
      if (incremental_ && !IsQuiet(wanted)) due_.push_back(key);  // a full one is reviewed
    }
  }
  if (!incremental_) {
    std::erase_if(wanted_, [&](const Entry& entry) { return entry.second.turn <= gone_until; });
  }
  return ErrorCode::kNone;
}

// ---- what to read ----

bool FetchSession::IsBehind(const PartitionRead& read) const {
  const PartitionView& view = read.outcome.view;
  return read.outcome.data.next_offset < (read_committed_ ? view.last_stable : view.high_watermark);
}

bool FetchSession::IsQuiet(const Wanted& wanted) const {
  const PartitionRead& read = wanted.read;
  if (wanted.watch == nullptr || !wanted.watch->is_armed()) return false;
  if (!read.status.ok() || read.preferred != kNoBroker || IsBehind(read)) return false;
  const LeaderEpoch epoch(wanted.asked.last_fetched_epoch);
  return Offset(wanted.asked.fetch_offset) == read.outcome.data.next_offset &&
         (epoch.value() < 0 || epoch == read.last_epoch);
}

void FetchSession::Review(int64_t revision, MonotonicTime now,
                          absl::FunctionRef<bool(const Entry&)> still_served) {
  if (revision == reviewed_revision_ && now < review_at_) return;
  reviewed_revision_ = revision;
  review_at_ = now + kReviewInterval;
  due_.clear();
  for (Entry& entry : wanted_) {
    if (IsQuiet(entry.second)) {
      if (still_served(entry)) continue;
      entry.second.watch = nullptr;
    }
    due_.push_back(entry.first);
  }
}

FetchSession::Entries FetchSession::TakeDue() {
  bell_->TakeChanged(&due_);
  Entries entries;
  for (const FetchKey& key : std::exchange(due_, {})) {
    const auto it = wanted_.find(key);
    if (it != wanted_.end() && !IsQuiet(it->second)) entries.push_back(&*it);
  }
  SortInTurn(&entries);
  entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
  return entries;
}

void FetchSession::BeginRead(Entry* entry, TopicId topic) {
  Wanted& wanted = entry->second;
  if (!std::exchange(wanted.was_read, true)) read_.push_back(entry);
  if (wanted.watch != nullptr && wanted.topic == topic) return;
  wanted.read = {};
  wanted.watch = std::make_shared<RingingWatch>(bell_, entry->first);
  wanted.topic = topic;
}

// ---- the answer ----

FetchSession::Entries FetchSession::EndFetch() {
  Entries entries = std::exchange(read_, {});
  for (Entry* entry : entries) {
    entry->second.was_read = false;
    due_.push_back(entry->first);  // unless the next request continues at its end
  }
  if (!incremental_) {
    entries.clear();
    for (Entry& entry : wanted_) entries.push_back(&entry);
  }
  SortInTurn(&entries);
  return entries;
}

bool FetchSession::Tell(Entry* entry, const FetchResponse::Partition& result) {
  Wanted& wanted = entry->second;
  const bool has_records = !result.records->parts.empty();
  const bool news = has_records || result.error_code != ErrorCode::kNone ||
                    result.high_watermark != wanted.high_watermark ||
                    result.log_start_offset != wanted.log_start_offset ||
                    result.preferred_read_replica >= 0 || result.diverging_epoch.end_offset >= 0;
  wanted.high_watermark = result.high_watermark;
  wanted.log_start_offset = result.log_start_offset;
  if (has_records) wanted.turn = ++last_turn_;
  return news || !incremental_;
}

}  // namespace catamaran::broker::kafka
