#include "storage/log/producer_state.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::storage {
namespace {

// epoch i16, count i8, last seen i64, id i64.
constexpr size_t kEncodedProducerBytes = 19;
// sequences i32, offsets i64, time i64.
constexpr size_t kEncodedBatchBytes = 32;
// Added to the count of a producer whose transaction fields follow.
constexpr int8_t kHasTransactionsFlag = 0x40;

absl::Status OutOfOrder(const BatchHeader& header, Sequence expected) {
  return MakeError(Reason::kOutOfOrderSequence,
                   Cat("Producer ", header.producer_id.value(), " sent sequence ",
                       header.base_sequence.value(), ", but ", expected.value(),
                       " was expected, so an earlier batch is missing. The batch was rejected. "
                       "Send the missing batch first, or start over with a new producer epoch."),
                   {{"producer_id", Cat(header.producer_id.value())},
                    {"expected_sequence", Cat(expected.value())},
                    {"received_sequence", Cat(header.base_sequence.value())}});
}

absl::Status Fenced(const BatchHeader& header, ProducerEpoch current) {
  return MakeError(Reason::kProducerFenced,
                   Cat("Producer ", header.producer_id.value(), " now has epoch ", current.value(),
                       ", and the batch is from epoch ", header.producer_epoch.value(),
                       ". The batch was rejected, because a newer instance of this producer is "
                       "running. Stop this one."),
                   {{"producer_id", Cat(header.producer_id.value())},
                    {"current_epoch", Cat(current.value())},
                    {"received_epoch", Cat(header.producer_epoch.value())}});
}

absl::Status TooManyProducers() {
  return MakeError(
      Reason::kLimitExceeded,
      Cat("The partition has reached its limit of ", kProducersPerPartitionMax,
          " idempotent producers, and none has been idle for ", kProducerIdleMinMs / 60'000,
          " minutes. Reuse producers, or use producers without idempotence."),
      {{"limit", Cat(kProducersPerPartitionMax)}});
}

absl::Status CheckTransaction(const ProducerEntry& entry, const BatchHeader& header,
                              TransactionNumber number) {
  const auto rejected = [&header](Reason reason, std::string_view why) {
    return MakeError(
        reason, Cat("The batch of producer ", header.producer_id.value(), " was rejected: ", why),
        {{"producer_id", Cat(header.producer_id.value())}});
  };
  if (!header.is_transactional()) {
    if (!entry.is_open()) return absl::OkStatus();
    return rejected(Reason::kInvalidTransactionState,
                    "it isn't transactional, but the producer has an open transaction in this "
                    "partition. End the transaction first.");
  }
  if (number <= entry.numbered.number) {
    return rejected(Reason::kTransactionPending,
                    "the transaction that it was permitted for has ended in this partition. Retry "
                    "after a short pause.");
  }
  if (entry.is_open() && header.producer_epoch > entry.epoch) {
    return rejected(Reason::kTransactionPending,
                    "the transaction of an earlier producer epoch is still open in this partition. "
                    "Retry after a short pause.");
  }
  return absl::OkStatus();
}

bool IsOutdated(const ProducerEntry& entry, const Marker& marker, std::optional<Offset> orphan_at) {
  if (marker.number == TransactionNumber(0)) {
    return marker.commits || !entry.is_open() || orphan_at != entry.open_from;
  }
  if (marker.number <= entry.numbered.number) return true;
  return entry.is_open() && marker.producer.epoch < entry.epoch;
}

void BeginProducerEpoch(ProducerEpoch epoch, ProducerEntry* entry) {
  entry->epoch = epoch;
  entry->batch_count = 0;
  entry->batches = {};
}

void EncodeTransactionFields(const ProducerEntry& entry, std::string* out) {
  AppendBigEndian<int64_t>(out, entry.open_from.value());
  AppendBigEndian<int64_t>(out, entry.ended_at.value());
  AppendBigEndian<int64_t>(out, entry.numbered.number.value());
  AppendBigEndian<int64_t>(out, entry.numbered.offset.value());
  AppendBigEndian<int16_t>(out, entry.numbered.epoch.value());
}

// Returns false if they are malformed.
bool DecodeTransactionFields(ByteReader* reader, ProducerEntry* entry) {
  entry->open_from = Offset(reader->ReadBigEndian<int64_t>());
  entry->ended_at = Offset(reader->ReadBigEndian<int64_t>());
  entry->numbered.number = TransactionNumber(reader->ReadBigEndian<int64_t>());
  entry->numbered.offset = Offset(reader->ReadBigEndian<int64_t>());
  entry->numbered.epoch = ProducerEpoch(reader->ReadBigEndian<int16_t>());
  return reader->ok() && entry->open_from >= kNoOffset &&
         (!entry->is_open() || entry->batch_count > 0) && entry->numbered.offset >= kNoOffset &&
         entry->numbered.offset <= entry->ended_at && entry->numbered.number.value() >= 0;
}

}  // namespace

TransactionStep ProducerEntry::Remember(const BatchHeader& header, TimestampMs now) {
  if (header.producer_epoch != epoch) BeginProducerEpoch(header.producer_epoch, this);
  if (batch_count == kProducerBatchesRemembered) {
    std::move(batches.begin() + 1, batches.end(), batches.begin());
    --batch_count;
  }
  RememberedBatch& batch = batches[batch_count++];
  batch.first_sequence = header.base_sequence;
  batch.last_sequence = header.last_sequence();
  batch.base_offset = header.base_offset;
  batch.last_offset = header.last_offset();
  batch.append_time = header.timestamp_type() == TimestampType::kLogAppendTime
                          ? header.max_timestamp
                          : kNoTimestamp;
  last_seen = now;
  if (!header.is_transactional()) return {};
  if (!is_open()) open_from = header.base_offset;
  return {TransactionStep::Kind::kWrites, open_from};
}

TransactionStep ProducerEntry::Remember(const Marker& marker, Offset offset, TimestampMs now) {
  if (marker.producer.epoch > epoch) BeginProducerEpoch(marker.producer.epoch, this);
  if (marker.number > TransactionNumber(0))
    numbered = {marker.number, offset, marker.producer.epoch};
  ended_at = offset;
  last_seen = now;
  if (!is_open()) return {};
  return {marker.commits ? TransactionStep::Kind::kCommits : TransactionStep::Kind::kAborts,
          std::exchange(open_from, kNoOffset)};
}

const ProducerEntry* ProducerOverlay::Find(const ProducerMap& base, ProducerId id) const {
  if (auto it = changed_.find(id); it != changed_.end()) return &it->second;
  if (auto it = base.find(id); it != base.end()) return &it->second;
  return nullptr;
}

absl::StatusOr<std::optional<Appended>> ProducerOverlay::Check(
    const ProducerMap& base, const BatchHeader& header, const TransactionTerms& terms) const {
  static constexpr ProducerEntry kUnknown;
  const ProducerEntry* entry = Find(base, header.producer_id);
  if (entry == nullptr) {
    if (base.size() + added_ >= kProducersPerPartitionMax) return TooManyProducers();
    entry = &kUnknown;
  }
  if (header.producer_epoch < entry->epoch) return Fenced(header, entry->epoch);
  CATAMARAN_RETURN_IF_ERROR(CheckTransaction(*entry, header, terms.number));
  if (entry->batch_count == 0 && !terms.starts_at_zero) return std::nullopt;
  if (entry->batch_count == 0 || header.producer_epoch > entry->epoch) {
    if (header.base_sequence != Sequence(0)) return OutOfOrder(header, Sequence(0));
    return std::nullopt;
  }
  for (int i = 0; i < entry->batch_count; ++i) {
    const RememberedBatch& batch = entry->batches[i];
    if (batch.first_sequence == header.base_sequence &&
        batch.last_sequence == header.last_sequence()) {
      return Appended{batch.base_offset, batch.last_offset, batch.append_time, true};
    }
  }
  const Sequence expected = AddSequence(entry->last_batch()->last_sequence, 1);
  if (header.base_sequence != expected) return OutOfOrder(header, expected);
  return std::nullopt;
}

absl::StatusOr<std::optional<Appended>> ProducerOverlay::Check(
    const ProducerMap& base, const Marker& marker, const TransactionTerms& terms) const {
  const ProducerEntry* known = Find(base, marker.producer.id);
  const ProducerEntry entry = known != nullptr ? *known : ProducerEntry();
  if (IsOutdated(entry, marker, terms.orphan_at)) {
    return Appended{entry.ended_at, entry.ended_at, kNoTimestamp, true};
  }
  if (known == nullptr && base.size() + added_ >= kProducersWithMarkersMax)
    return TooManyProducers();
  return std::nullopt;
}

ProducerEntry& ProducerOverlay::Change(const ProducerMap& base, ProducerId id) {
  auto [it, inserted] = changed_.try_emplace(id);
  if (inserted) {
    if (auto old = base.find(id); old != base.end()) {
      it->second = old->second;
    } else {
      ++added_;
    }
  }
  return it->second;
}

TransactionStep ProducerOverlay::Add(const ProducerMap& base, const BatchHeader& header,
                                     TimestampMs now, std::string_view bytes) {
  if (!header.is_control()) return Change(base, header.producer_id).Remember(header, now);
  const std::optional<Marker> marker = ParseMarker(bytes);
  if (!marker.has_value()) return {};
  return Change(base, header.producer_id).Remember(*marker, header.base_offset, now);
}

void ProducerOverlay::MergeInto(ProducerMap* base) {
  for (auto& [id, entry] : changed_) (*base)[id] = entry;
  changed_.clear();
  added_ = 0;
}

TransactionStep ReplayProducerBatch(const BatchHeader& header, TimestampMs now,
                                    ProducerMap* producers, std::string_view bytes) {
  if (!header.has_producer()) return {};
  if (header.is_control()) {
    const std::optional<Marker> marker = ParseMarker(bytes);
    if (!marker.has_value()) return {};
    return (*producers)[header.producer_id].Remember(*marker, header.base_offset, now);
  }
  ProducerEntry& entry = (*producers)[header.producer_id];
  // The leader had forgotten the producer. A transaction is open all the same.
  if (header.producer_epoch < entry.epoch && !header.is_transactional()) return {};
  return entry.Remember(header, now);
}

ProducerEntry EntryBelow(const ProducerEntry& entry, Offset end) {
  ProducerEntry below = entry;
  below.open_from = kNoOffset;
  while (below.batch_count > 0 && below.batches[below.batch_count - 1].last_offset >= end) {
    below.batches[--below.batch_count] = RememberedBatch();
  }
  if (below.numbered.offset >= end) below.numbered = RememberedMarker();
  if (below.ended_at >= end) below.ended_at = below.numbered.offset;
  // What was left out might have raised the epoch.
  const bool is_whole = below.batch_count == entry.batch_count && below.ended_at == entry.ended_at;
  if (below.batch_count == 0 && !is_whole) below.epoch = below.numbered.epoch;
  return below;
}

void LearnProducer(ProducerId id, const ProducerEntry& told, ProducerMap* producers) {
  if (told.batch_count == 0 && !told.has_marker()) return;
  ProducerEntry& known = (*producers)[id];
  if (told.numbered.offset > known.numbered.offset) known.numbered = told.numbered;
  known.ended_at = std::max(known.ended_at, told.ended_at);
  // Only its marker can end an open transaction, and that has the transaction's epoch.
  if (told.epoch > known.epoch && !known.is_open()) {
    BeginProducerEpoch(told.epoch, &known);
    known.last_seen = told.last_seen;
  }
  if (told.epoch != known.epoch) return;
  std::vector<RememberedBatch> all(known.batches.begin(),
                                   known.batches.begin() + known.batch_count);
  all.insert(all.end(), told.batches.begin(), told.batches.begin() + told.batch_count);
  std::sort(all.begin(), all.end(), [](const RememberedBatch& a, const RememberedBatch& b) {
    return a.base_offset < b.base_offset;
  });
  all.erase(std::unique(all.begin(), all.end()), all.end());
  const size_t kept = std::min<size_t>(all.size(), kProducerBatchesRemembered);
  known.batches = {};
  std::copy(all.end() - static_cast<ptrdiff_t>(kept), all.end(), known.batches.begin());
  known.batch_count = static_cast<int8_t>(kept);
  known.last_seen = std::max(known.last_seen, told.last_seen);
}

size_t ExpireProducers(TimestampMs now, int64_t expiry_ms, ProducerMap* producers) {
  size_t expired = 0;
  for (auto it = producers->begin(); it != producers->end();) {
    auto current = it++;
    if (now - current->second.last_seen > expiry_ms && !current->second.is_open()) {
      producers->erase(current);
      ++expired;
    }
  }
  return expired;
}

size_t ForgetIdleProducers(TimestampMs seen_before, size_t count, ProducerMap* producers) {
  std::vector<std::pair<TimestampMs, ProducerId>> idle;
  for (const auto& [id, entry] : *producers) {
    if (entry.last_seen < seen_before && !entry.is_open()) idle.emplace_back(entry.last_seen, id);
  }
  if (idle.size() > count) {
    std::nth_element(idle.begin(), idle.begin() + static_cast<ptrdiff_t>(count), idle.end());
    idle.resize(count);
  }
  for (const auto& [seen, id] : idle) producers->erase(id);
  return idle.size();
}

void EncodeProducers(const ProducerMap& producers, std::string* out) {
  std::vector<ProducerId> ids;
  ids.reserve(producers.size());
  for (const auto& [id, entry] : producers) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(ids.size()));
  for (ProducerId id : ids) {
    const ProducerEntry& entry = producers.at(id);
    AppendBigEndian<int64_t>(out, id.value());
    AppendBigEndian<int16_t>(out, entry.epoch.value());
    AppendBigEndian<int64_t>(out, entry.last_seen.value());
    const bool has_transactions = entry.is_open() || entry.has_marker();
    AppendBigEndian<int8_t>(
        out,
        static_cast<int8_t>(entry.batch_count | (has_transactions ? kHasTransactionsFlag : 0)));
    for (int i = 0; i < entry.batch_count; ++i) {
      const RememberedBatch& batch = entry.batches[i];
      AppendBigEndian<int32_t>(out, batch.first_sequence.value());
      AppendBigEndian<int32_t>(out, batch.last_sequence.value());
      AppendBigEndian<int64_t>(out, batch.base_offset.value());
      AppendBigEndian<int64_t>(out, batch.last_offset.value());
      AppendBigEndian<int64_t>(out, batch.append_time.value());
    }
    if (has_transactions) EncodeTransactionFields(entry, out);
  }
}

absl::StatusOr<ProducerMap> DecodeProducers(ByteReader* reader) {
  const auto malformed = [] {
    return MakeError(Reason::kCorruptLog, "The producer state is malformed.");
  };
  ProducerMap producers;
  const auto count = reader->ReadBigEndian<uint32_t>();
  if (!reader->ok() || count > reader->remaining() / kEncodedProducerBytes) return malformed();
  producers.reserve(count);
  for (uint32_t i = 0; i < count; ++i) {
    const ProducerId id(reader->ReadBigEndian<int64_t>());
    ProducerEntry entry;
    entry.epoch = ProducerEpoch(reader->ReadBigEndian<int16_t>());
    entry.last_seen = TimestampMs(reader->ReadBigEndian<int64_t>());
    const auto flagged_count = reader->ReadBigEndian<int8_t>();
    entry.batch_count = static_cast<int8_t>(flagged_count & ~kHasTransactionsFlag);
    if (!reader->ok() || id.value() < 0 || entry.batch_count < 0 ||
        entry.batch_count > kProducerBatchesRemembered ||
        reader->remaining() < static_cast<size_t>(entry.batch_count) * kEncodedBatchBytes) {
      return malformed();
    }
    for (int b = 0; b < entry.batch_count; ++b) {
      RememberedBatch& batch = entry.batches[b];
      batch.first_sequence = Sequence(reader->ReadBigEndian<int32_t>());
      batch.last_sequence = Sequence(reader->ReadBigEndian<int32_t>());
      batch.base_offset = Offset(reader->ReadBigEndian<int64_t>());
      batch.last_offset = Offset(reader->ReadBigEndian<int64_t>());
      batch.append_time = TimestampMs(reader->ReadBigEndian<int64_t>());
    }
    const bool has_transactions = (flagged_count & kHasTransactionsFlag) != 0;
    if (has_transactions && !DecodeTransactionFields(reader, &entry)) return malformed();
    if (!producers.emplace(id, entry).second) return malformed();
  }
  return producers;
}

}  // namespace catamaran::storage
