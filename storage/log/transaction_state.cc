#include "storage/log/transaction_state.h"

#include <iterator>

#include "base/error.h"

namespace catamaran::storage {

void TransactionState::Apply(const TransactionStep& step, const BatchHeader& header,
                             Segment* segment) {
  if (step.kind == TransactionStep::Kind::kNone) return;
  if (step.kind == TransactionStep::Kind::kWrites) {
    open_.try_emplace(step.first_offset, header.producer_id);
    return;
  }
  open_.erase(step.first_offset);
  AddEnded(header.base_offset, {step.first_offset, header.producer_id});
  if (step.kind == TransactionStep::Kind::kCommits) return;
  const AbortedTransaction aborted{header.producer_id, step.first_offset, header.base_offset};
  if (step.first_offset < segment->base) return spanning_.Add(aborted);
  segment->aborted.Add(aborted);
  ++segment->aborted_count;
}

void TransactionState::AddEnded(Offset marker, const StableEnd& first) {
  while (!ended_.empty() && ended_.rbegin()->second.offset >= first.offset) {
    ended_.erase(std::prev(ended_.end()));
  }
  ended_.emplace(marker, first);
  if (ended_.size() < kEndedTransactionsMax) return;
  const auto merged = std::next(ended_.begin(), kEndedTransactionsMax / 2);
  merged->second = ended_.begin()->second;
  ended_.erase(ended_.begin(), merged);
}

void TransactionState::SetHighWatermark(Offset high_watermark) {
  if (!ended_.empty()) ended_.erase(ended_.begin(), ended_.lower_bound(high_watermark));
}

void TransactionState::DropBefore(Offset log_start, Offset clean_end, ProducerMap* producers) {
  spanning_.DropBefore(std::max(log_start, clean_end));
  for (auto it = open_.begin(); it != open_.end() && it->first < log_start;) {
    ProducerEntry& entry = producers->at(it->second);
    if (entry.last_batch()->last_offset >= log_start) {
      ++it;
      continue;
    }
    entry.open_from = kNoOffset;
    it = open_.erase(it);
  }
}

void TransactionState::FindOpen(const ProducerMap& producers) {
  open_.clear();
  for (const auto& [id, entry] : producers) {
    if (entry.is_open()) open_.emplace(entry.open_from, id);
  }
}

StableEnd TransactionState::LastStable(Offset high_watermark) const {
  StableEnd stable{high_watermark, kNoProducerId};
  if (!open_.empty() && open_.begin()->first < stable.offset) {
    stable = {open_.begin()->first, open_.begin()->second};
  }
  if (ended_.empty()) return stable;
  const auto uncommitted = ended_.lower_bound(high_watermark);
  const bool holds = uncommitted != ended_.end() && uncommitted->second.offset < stable.offset;
  return holds ? uncommitted->second : stable;
}

void TransactionState::EncodeTo(std::string* out) const {
  AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(ended_.size()));
  for (const auto& [marker, first] : ended_) {
    AppendBigEndian<int64_t>(out, first.producer.value());
    AppendBigEndian<int64_t>(out, first.offset.value());
    AppendBigEndian<int64_t>(out, marker.value());
  }
  spanning_.EncodeTo(out);
}

absl::StatusOr<TransactionState> TransactionState::DecodeFrom(ByteReader* reader) {
  // The ended ones have the same form and order as aborted ones.
  CATAMARAN_ASSIGN_OR_RETURN(const AbortedIndex ended, AbortedIndex::DecodeFrom(reader));
  TransactionState state;
  for (const AbortedTransaction& each : ended.entries()) {
    state.AddEnded(each.marker, {each.first_offset, each.producer});
  }
  CATAMARAN_ASSIGN_OR_RETURN(state.spanning_, AbortedIndex::DecodeFrom(reader));
  return state;
}

}  // namespace catamaran::storage
