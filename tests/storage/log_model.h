// What a log must hold, kept outside it: every batch that was ever handed to it, and what it
// acknowledged.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "storage/log/log_state.h"
#include "storage/log/producer_state.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::storage {

struct ModelBatch {
  std::string bytes;
  BatchHeader header;  // as stamped
};

class LogModel {
 public:
  // A batch is about to be appended at `base`.
  void Attempt(const std::string& batch, Offset base, LeaderEpoch epoch) {
    std::string stamped = batch;
    PatchBaseOffset(stamped.data(), base);
    PatchLeaderEpoch(stamped.data(), epoch);
    ModelBatch entry{stamped, *ParseBatchHeader(stamped)};
    batches.erase(batches.lower_bound(base.value()), batches.end());
    batches[base.value()] = entry;
    attempted_end = entry.header.next_offset();
  }

  // The state that the batches below `at` give.
  std::string ProducersAt(Offset at) const {
    ProducerMap producers;
    for (const auto& [base, header] : Headers()) {
      if (header.base_offset >= at) break;
      const std::string marker = header.is_control() ? batches.at(base).bytes : "";
      ReplayProducerBatch(header, TimestampMs(0), &producers, marker);
    }
    std::string out;
    EncodeProducers(producers, &out);
    return out;
  }
  // The log was read again without a checkpoint and ends at `log_end` now; what lies below `first`
  // is gone. If it `remembers`, it knows still what it had in memory of its producers.
  void ForgetBelow(Offset first, Offset log_end, bool remembers) {
    const std::map<int64_t, BatchHeader> all = Headers();
    remembered.clear();
    std::map<ProducerId, int> counts;
    for (auto it = all.rbegin(); remembers && it != all.rend(); ++it) {
      const BatchHeader& header = it->second;
      if (!header.has_producer() || ++counts[header.producer_id] > kProducerBatchesRemembered) {
        continue;
      }
      if (header.next_offset() <= log_end) remembered.emplace(it->first, header);
    }
    batches.erase(batches.begin(), batches.lower_bound(first.value()));
  }
  std::map<int64_t, BatchHeader> Headers() const {
    std::map<int64_t, BatchHeader> all = remembered;
    for (const auto& [base, batch] : batches) all.insert_or_assign(base, batch.header);
    return all;
  }
  std::vector<EpochStart> EpochsAt(Offset start, Offset at) const {
    EpochHistory epochs;
    for (const auto& [base, batch] : batches) {
      if (batch.header.base_offset < at) {
        epochs.Assign(batch.header.leader_epoch, batch.header.base_offset);
      }
    }
    epochs.TrimFront(start);
    return epochs.entries();
  }

  // The recovered log is a prefix of what was appended that has all that was promised; then the
  // model goes on from there.
  void CheckRecovered(LogHarness& h, Offset end_min) {
    PartitionLog& log = h.log();
    log.CheckInvariants();
    EXPECT_GE(log.end(), end_min) << "acknowledged batches are lost";
    EXPECT_LE(log.end(), attempted_end);
    EXPECT_GE(log.log_start(), log_start) << "the log start rolled back";
    EXPECT_LE(log.log_start(), log_start_attempted);
    EXPECT_EQ(log.synced_end(), log.end());
    CheckContent(h);
    batches.erase(batches.lower_bound(log.end().value()), batches.end());
    remembered.erase(remembered.lower_bound(log.end().value()), remembered.end());
    attempted_end = log.end();
    end = synced_end = log.end();
    log_start = log_start_attempted = log.log_start();
  }

  void CheckContent(LogHarness& h, size_t read_bytes = 1 << 20) {
    PartitionLog& log = h.log();
    auto read = h.ReadBatches(log.log_start(), read_bytes);
    ASSERT_TRUE(read.ok()) << read.status();
    Offset next = read->empty() ? log.end() : ParseBatchHeader(read->front())->base_offset;
    EXPECT_LE(next, log.log_start());
    for (const std::string& batch : *read) {
      const BatchHeader header = *ParseBatchHeader(batch);
      ASSERT_EQ(header.base_offset, next) << "a hole";
      auto it = batches.find(header.base_offset.value());
      ASSERT_NE(it, batches.end());
      EXPECT_EQ(header, it->second.header);
      EXPECT_EQ(Payload(batch), Payload(it->second.bytes));
      next = header.next_offset();
    }
    EXPECT_EQ(next, log.end());
    EXPECT_EQ(log.epochs(), EpochsAt(log.log_start(), log.end()));
    EXPECT_EQ(log.producers().EncodeProducerState(), ProducersAt(log.end()));
    CheckTransactions(log, read_bytes);
  }

  // A reader of committed records gets them all, up to the first open transaction.
  void CheckTransactions(PartitionLog& log, size_t read_bytes) const {
    Offset stable = log.end();
    std::vector<int64_t> committed;
    std::map<ProducerId, bool> commits;  // by the producer's next marker
    for (auto it = batches.rbegin(); it != batches.rend(); ++it) {
      const BatchHeader& header = it->second.header;
      if (header.base_offset >= log.end() || header.last_offset() < log.log_start()) continue;
      if (header.is_control()) {
        commits[header.producer_id] = ParseMarker(it->second.bytes)->commits;
      } else if (header.is_transactional() && !commits.contains(header.producer_id)) {
        stable = std::max(header.base_offset, log.log_start());
        committed.clear();
      } else if (!header.is_transactional() || commits[header.producer_id]) {
        const int64_t first = std::max(header.base_offset, log.log_start()).value();
        for (int64_t at = header.last_offset().value(); at >= first; --at) committed.push_back(at);
      }
    }
    std::reverse(committed.begin(), committed.end());
    ASSERT_EQ(log.LastStable(log.end()).offset, stable);
    if (!commits.empty()) {
      EXPECT_EQ(ReadCommitted(log, log.log_start(), stable, read_bytes), committed);
    }
  }

  std::map<int64_t, ModelBatch> batches;
  std::map<int64_t, BatchHeader> remembered;  // of producers' batches that may be gone
  Offset attempted_end{0};
  Offset end{0};         // of writes that were reported as done
  Offset synced_end{0};  // of syncs that were reported as done
  Offset log_start{0};
  Offset log_start_attempted{0};
};

}  // namespace catamaran::storage
