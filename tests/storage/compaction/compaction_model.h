// What a compacted log must hold: every record that was ever appended, kept outside the log, and
// what a reader who knows only the log makes of it.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/crc32c.h"
#include "base/varint.h"
#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {

struct KeyedRecord {
  std::string key;
  std::optional<std::string> value;  // none: a tombstone
  bool operator==(const KeyedRecord&) const = default;
};

inline std::string MakeKeyedBatch(const std::vector<KeyedRecord>& records,
                                  BatchBuilderOptions options = {},
                                  TimestampMs timestamp = TimestampMs(1'000)) {
  BatchBuilder builder(options);
  for (const KeyedRecord& record : records) {
    builder.Add(timestamp, record.key,
                record.value ? std::optional<std::string_view>(*record.value) : std::nullopt);
  }
  auto batch = builder.Build();
  CATAMARAN_CHECK(batch.ok(), "a test batch doesn't build");
  return *std::move(batch);
}

// The end of a transaction, without a number.
inline std::string MakeMarker(ProducerId producer, ProducerEpoch epoch, bool commits) {
  return EncodeMarker({{producer, epoch}, TransactionNumber(0), commits}, TimestampMs(1'000));
}

inline std::string Stamped(std::string batch, Offset base, LeaderEpoch epoch = LeaderEpoch(1)) {
  PatchBaseOffset(batch.data(), base);
  PatchLeaderEpoch(batch.data(), epoch);
  return batch;
}

// What a batch and a log hold, as values of their own.
struct ReadRecord {
  Offset offset{0};
  KeyedRecord record;
};
inline std::vector<ReadRecord> RecordsOf(std::string_view batch) {
  std::vector<ReadRecord> records;
  const auto opened = BatchRecords::Open(batch, 1 << 24);
  CATAMARAN_CHECK(opened.ok(), opened.status().ToString());
  const auto all = opened->ReadAll();
  CATAMARAN_CHECK(all.ok(), all.status().ToString());
  for (const Record& record : *all) {
    records.push_back({record.offset, {std::string(record.key.value_or("")), std::nullopt}});
    if (record.value.has_value()) records.back().record.value = std::string(*record.value);
  }
  return records;
}
inline std::vector<std::string> BatchesOf(LogHarness& h, Offset from = Offset(0)) {
  auto batches = h.ReadBatches(from);
  CATAMARAN_CHECK(batches.ok(), batches.status().ToString());
  return *std::move(batches);
}
// Names of the files in the log's directory.
inline std::vector<std::string> FilesOf(FileSystem& fs) {
  std::vector<std::string> names;
  const auto listing = fs.List("topic-3");
  if (!listing.ok()) return names;
  for (const FileInfo& file : *listing) names.push_back(file.name);
  return names;
}

class CompactionModel {
 public:
  struct Entry {
    KeyedRecord record;
    TimestampMs appended{0};
    ProducerId transaction = kNoProducerId;  // while it's open
    Offset ended{-1};                        // where the end of its transaction stands
    bool aborted = false;
  };

  void Append(Offset base, const std::vector<KeyedRecord>& records, TimestampMs now,
              ProducerId transaction = kNoProducerId) {
    for (const KeyedRecord& record : records) {
      entries[base.value()] = {record, now, transaction, Offset(-1), false};
      base += 1;
    }
  }
  void EndTransaction(ProducerId producer, bool commits, Offset at) {
    for (auto& [offset, entry] : entries) {
      if (entry.transaction != producer) continue;
      entry.transaction = kNoProducerId;
      entry.ended = at;
      entry.aborted = !commits;
    }
  }
  // The first offset of a transaction that is open for who sees the log up to `end`; else `end`.
  Offset StableEnd(Offset end) const {
    for (const auto& [offset, entry] : entries) {
      const bool open = entry.transaction != kNoProducerId || entry.ended >= end;
      if (open) return std::min(Offset(offset), end);
    }
    return end;
  }
  void TruncateTo(Offset end) { entries.erase(entries.lower_bound(end.value()), entries.end()); }

  using State = std::map<std::string, std::string>;
  static void Apply(const KeyedRecord& record, State* state) {
    if (record.value.has_value()) {
      (*state)[record.key] = *record.value;
    } else {
      state->erase(record.key);
    }
  }
  // What all committed records from `start` on make.
  State StateFrom(Offset start) const {
    State state;
    for (auto it = entries.lower_bound(start.value()); it != entries.end(); ++it) {
      if (!it->second.aborted) Apply(it->second.record, &state);
    }
    return state;
  }

  // Offsets of the records that are there, each as it was appended; the log has no holes.
  void Check(LogHarness& h, size_t read_bytes = 1 << 20) const {
    PartitionLog& log = h.log();
    const auto batches = h.ReadBatches(log.log_start(), read_bytes);
    ASSERT_TRUE(batches.ok()) << batches.status();
    State state;
    std::set<int64_t> there;
    std::optional<Offset> next;
    for (const std::string& batch : *batches) {
      const BatchHeader header = *ParseBatchHeader(batch);
      ASSERT_TRUE(!next.has_value() || header.base_offset == *next) << "a hole";
      next = header.next_offset();
      if (header.is_control()) continue;
      for (const ReadRecord& record : RecordsOf(batch)) {
        const auto it = entries.find(record.offset.value());
        ASSERT_NE(it, entries.end()) << record.offset.value();
        ASSERT_EQ(record.record, it->second.record) << record.offset.value();
        if (record.offset < log.log_start()) continue;
        there.insert(record.offset.value());
        if (!it->second.aborted) Apply(it->second.record, &state);
      }
    }
    EXPECT_EQ(next.value_or(log.end()), log.end());
    EXPECT_EQ(state, StateFrom(log.log_start())) << "a reader of the log sees other values";
    CheckTombstones(h, there);
    for (auto it = entries.lower_bound(std::max(untouched_from, log.log_start()).value());
         it != entries.end(); ++it) {
      EXPECT_TRUE(there.contains(it->first)) << it->first << " wasn't stable and is gone";
    }
  }

  std::map<int64_t, Entry> entries;  // by offset
  Offset untouched_from{0};          // no run was allowed to go further
  int64_t delete_retention_ms = 0;

 private:
  // Whoever reads for less than the retention time sees every deletion.
  void CheckTombstones(LogHarness& h, const std::set<int64_t>& there) const {
    std::map<std::string, int64_t> last;
    for (const auto& [offset, entry] : entries) {
      if (!entry.aborted) last[entry.record.key] = offset;
    }
    for (const auto& [key, offset] : last) {
      const Entry& entry = entries.at(offset);
      if (entry.record.value || there.contains(offset) || Offset(offset) < h.log().log_start()) {
        continue;
      }
      EXPECT_GE(h.now - entry.appended, delete_retention_ms) << "the tombstone at " << offset;
    }
  }
};

}  // namespace catamaran::storage
