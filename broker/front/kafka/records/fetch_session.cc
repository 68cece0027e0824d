#include "broker/front/kafka/records/fetch_session.h"

#include <algorithm>

#include "broker/front/kafka/records/records.h"

namespace catamaran::broker::kafka {
namespace {

int32_t NextPositive(int32_t number) { return number == INT32_MAX ? 1 : number + 1; }

}  // namespace

void FetchSession::Close() {
  id_ = 0;
  wanted_.clear();
}

ErrorCode FetchSession::Begin(const FetchRequest& request, bool by_topic_id) {
  incremental_ = request.session_epoch > 0;
  if (incremental_) {
    if (id_ == 0 || request.session_id != id_) return ErrorCode::kFetchSessionIdNotFound;
    if (request.session_epoch != next_epoch_) return ErrorCode::kInvalidFetchSessionEpoch;
    if (by_topic_id != by_topic_id_) return ErrorCode::kFetchSessionTopicIdError;
  } else {
    Close();
    if (request.session_epoch == 0) id_ = last_id_ = NextPositive(last_id_);
  }
  by_topic_id_ = by_topic_id;
  next_epoch_ = NextPositive(request.session_epoch);
  return ErrorCode::kNone;
}

ErrorCode FetchSession::Update(const FetchRequest& request, bool by_topic_id) {
  ErrorCode error = Begin(request, by_topic_id);
  for (const auto& topic : request.forgotten_topics_data) {
    Key key{topic.topic, topic.topic_id};
    for (int32_t partition : topic.partitions) {
      key.partition = partition;
      wanted_.erase(key);
    }
  }
  for (const FetchRequest::Topic& topic : request.topics) {
    for (const FetchRequest::Partition& asked : topic.partitions) {
      if (topic.topic.size() > kKeptNameBytesMax || wanted_.size() > kPartitionsMax) {
        error = ErrorCode::kInvalidRequest;
      }
      if (error != ErrorCode::kNone) break;
      Wanted& wanted = wanted_[{topic.topic, topic.topic_id, asked.partition}];
      wanted.asked = asked;
      if (wanted.turn == 0) wanted.turn = ++last_turn_;
    }
  }
  if (error != ErrorCode::kNone) Close();
  return error;
}

std::vector<FetchSession::Entry*> FetchSession::InTurn() {
  std::vector<Entry*> entries;
  entries.reserve(wanted_.size());
  for (Entry& entry : wanted_) entries.push_back(&entry);
  std::sort(entries.begin(), entries.end(),
            [](const Entry* a, const Entry* b) { return a->second.turn < b->second.turn; });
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
