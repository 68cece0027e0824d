// The index of a large segment stays small, and its readers still read little in vain.
#include <gtest/gtest.h>

#include "storage/segment/read_places.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

// An index of 1 GiB with batches of that size.
SparseIndex IndexOfGibibyte(uint64_t batch_bytes, size_t* memory_max = nullptr) {
  SparseIndex index;
  for (uint64_t i = 1; i * batch_bytes < (1u << 30); ++i) {
    index.MaybeAdd({Offset(static_cast<int64_t>(i)), i * batch_bytes, i}, 4'096);
    if (memory_max != nullptr) *memory_max = std::max(*memory_max, index.memory_bytes());
  }
  return index;
}

TEST(LargeIndexTest, StaysSmallAndLeavesNoGapBeyondASeeksReach) {
  for (const uint64_t batch_bytes : {4'096u, 16'000u, 300'000u, 600'000u}) {
    size_t memory_max = 0;
    const SparseIndex index = IndexOfGibibyte(batch_bytes, &memory_max);
    EXPECT_LE(memory_max, 80u << 10) << batch_bytes;
    uint64_t before = 0;
    for (const IndexEntry& entry : index.entries()) {
      ASSERT_LE(entry.position - std::exchange(before, entry.position), kIndexStrideBytesMax);
    }
    const Offset recent = index.entries().back().offset - 200;
    EXPECT_EQ(index.FloorOffset(recent, {}).offset, recent);
  }
}

TEST(LargeIndexTest, GuessesWhereBatchesOfOneSizeBegin) {
  const SparseIndex index = IndexOfGibibyte(300'000);
  for (uint64_t batch = 1; batch < 20; ++batch)
    EXPECT_EQ(index.FloorPosition(batch * 300'000 + 250'000, 4'096), batch * 300'000);
}

class LargeSegmentTest : public testing::Test {
 protected:
  static constexpr int kBatches = 3'000;  // of 4 KiB
  static constexpr size_t kReadBytes = 64 << 10;

  // The first segment is finished, and has all of them.
  LargeSegmentTest() {
    EXPECT_TRUE(logs_.Open().ok());
    std::vector<std::string> batches;
    for (int i = 0; i < kBatches + 200; ++i) {
      batches.push_back(MakeBatch({.value_bytes = 4'030}));
      if (batches.size() < 100) continue;
      absl::Status status;
      logs_.AppendAll(std::exchange(batches, {}), &status);
      EXPECT_TRUE(status.ok()) << status;
    }
    EXPECT_TRUE(logs_.Sync().ok() && logs_.Maintain().ok());
    DropCaches();
  }

  sim::SimFileSystem disk_{1};
  LogHarness logs_{disk_, {.segment_bytes = 12 << 20, .index_interval_bytes = 4'096}};
};

TEST_F(LargeSegmentTest, ManyReadersReadHardlyMoreThanTheyGet) {
  std::vector<Offset> readers;
  for (int i = 0; i < 20; ++i) readers.emplace_back(i * 101 + 7);
  const uint64_t before = disk_.bytes_read();
  uint64_t got = 0;
  for (int round = 0; round < 40; ++round) {
    for (Offset& next : readers) {
      const absl::StatusOr<ReadResult> read = logs_.Read(next, kReadBytes);
      ASSERT_TRUE(read.ok()) << read.status();
      ASSERT_EQ(ParseBatchHeader(read->batches_runs[0].view())->base_offset, next);
      got += read->bytes;
      next = read->next_offset;
    }
  }
  EXPECT_LE(disk_.bytes_read() - before, got + got / 8);
}

TEST_F(LargeSegmentTest, DamageHidesNoOtherBatchOfItsGap) {
  const uint64_t batch_bytes = MakeBatch({.value_bytes = 4'030}).size();
  const std::string path = "topic-3/" + SegmentFileName(Offset(0), kLogSuffix);
  for (int offset = 100; offset < 130; ++offset) ASSERT_TRUE(logs_.Read(Offset(offset), 1).ok());
  for (const int damaged : {103, 110})
    ASSERT_TRUE(disk_.FlipBit(path, damaged * batch_bytes + 9, 0));
  for (int offset = 130; offset >= 100; --offset) {
    EXPECT_EQ(logs_.Read(Offset(offset), 1).ok(), offset != 103 && offset != 110) << offset;
  }
}

TEST(ReadPlacesTest, KeepsAPlaceForEachReaderUpToItsBound) {
  ReadPlaces places;
  const auto at = [](size_t i) { return IndexEntry{Offset(static_cast<int64_t>(i)), i, i}; };
  for (size_t i = 1; i <= 100; ++i) places.Add(at(i), /*was_missing=*/false);
  EXPECT_EQ(places.Floor(Offset(50), {}), IndexEntry()) << "one reader needs few";
  EXPECT_EQ(places.Floor(Offset(500), {}), at(100));
  for (size_t i = 1; i <= 2 * ReadPlaces::kPlacesMax; ++i) places.Add(at(1'000 + i), true);
  EXPECT_EQ(places.Floor(Offset(1'000 + ReadPlaces::kPlacesMax), {}), IndexEntry());
  EXPECT_EQ(places.Floor(Offset(1'001 + ReadPlaces::kPlacesMax), {}).position,
            1'001 + ReadPlaces::kPlacesMax);
}

}  // namespace
}  // namespace catamaran::storage
