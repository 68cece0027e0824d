// Transactions for tests of a log: writing them, and reading as a client of Kafka does.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/batch/marker.h"
#include "gtest/gtest.h"
#include "storage/log/partition_log.h"

namespace catamaran::storage {

inline ProducerPair PairOf(int64_t id, int epoch = 0) {
  return {ProducerId(id), ProducerEpoch(static_cast<int16_t>(epoch))};
}

// One record of `number`'s transaction. Number 0: a plain batch.
inline StageRequest DataOf(ProducerPair producer, int32_t sequence, int64_t number,
                           const std::string& key = "k", size_t value_bytes = 20) {
  BatchBuilder builder({.producer_id = producer.id,
                        .producer_epoch = producer.epoch,
                        .base_sequence = Sequence(sequence),
                        .transactional = number > 0});
  builder.Add(TimestampMs(1'000), key, std::string(value_bytes, 'v'));
  return {*builder.Build(), {.number = TransactionNumber(number)}};
}
inline StageRequest MarkerOf(ProducerPair producer, int64_t number, bool commits) {
  return {EncodeMarker({producer, TransactionNumber(number), commits}, TimestampMs(2'000))};
}
inline StageRequest CommitOf(ProducerPair producer, int64_t number) {
  return MarkerOf(producer, number, true);
}
inline StageRequest AbortOf(ProducerPair producer, int64_t number) {
  return MarkerOf(producer, number, false);
}
inline StageRequest OrphanAbortOf(ProducerPair producer, Offset first_offset) {
  StageRequest request = AbortOf(producer, 0);
  request.transaction.orphan_at = first_offset;
  return request;
}

// Adds the offsets of the records that a client takes from one read. It knows only the producers
// and first offsets of the aborted transactions, and ends each at the producer's next abort marker.
inline void TakeCommitted(const ReadResult& read, Offset from, std::vector<int64_t>* offsets) {
  std::set<ProducerId> aborting;
  auto next = read.aborted.begin();
  for (const Buffer& run : read.batches_runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const BatchHeader header = *ParseBatchHeader(rest);
      const std::string_view batch = rest.substr(0, header.size_bytes());
      rest.remove_prefix(batch.size());
      for (; next != read.aborted.end() && next->first_offset <= header.last_offset(); ++next) {
        aborting.insert(next->producer);
      }
      if (header.is_control()) {
        if (!ParseMarker(batch)->commits) aborting.erase(header.producer_id);
        continue;
      }
      if (header.is_transactional() && aborting.contains(header.producer_id)) continue;
      const auto records = BatchRecords::Open(batch, 1 << 20)->ReadAll();
      for (const Record& record : *records) {
        if (record.offset >= from) offsets->push_back(record.offset.value());
      }
    }
  }
  EXPECT_TRUE(next == read.aborted.end()) << "an aborted transaction begins after the batches";
}

// The offsets of the committed records from `from` to before `limit`.
inline std::vector<int64_t> ReadCommitted(PartitionLog& log, Offset from, Offset limit,
                                          size_t read_bytes = 1 << 20) {
  std::vector<int64_t> offsets;
  while (from < limit) {
    const auto read = log.PlanRead(from, read_bytes, limit, /*lists_aborted=*/true)->Run();
    EXPECT_TRUE(read.ok()) << read.status();
    if (!read.ok() || read->bytes == 0) break;
    TakeCommitted(*read, from, &offsets);
    from = read->next_offset;
  }
  return offsets;
}

}  // namespace catamaran::storage
