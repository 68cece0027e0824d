#include "client/cli/record/printed_positions.h"

#include <gtest/gtest.h>

namespace catamaran::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const client::TopicPartition kFirst = {"cars", PartitionIndex(0)};
const client::TopicPartition kSecond = {"cars", PartitionIndex(1)};
constexpr MonotonicTime kStart{seconds(100)};

client::GroupPosition At(int64_t offset) { return {Offset(offset), LeaderEpoch(3), ""}; }

using Positions = PrintedPositions::Positions;

TEST(PrintedPositions, WhatTheReaderHasNotTakenIsNotRead) {
  PrintedPositions positions;
  positions.Begin(kFirst, At(5));
  EXPECT_EQ(positions.TakeNew(), (Positions{{kFirst, At(5)}})) << "no record is claimed by it";
  positions.Add(kFirst, At(10), 100);
  positions.Add(kFirst, At(20), 200);
  positions.OnTaken(150, kStart);
  positions.Settle(kStart, Duration(0));
  EXPECT_EQ(positions.TakeNew(), (Positions{{kFirst, At(10)}}));
  EXPECT_FALSE(positions.is_settled());
  positions.OnTaken(200, kStart);
  positions.Settle(kStart, Duration(0));
  EXPECT_EQ(positions.TakeNew(), (Positions{{kFirst, At(20)}}));
  EXPECT_TRUE(positions.is_settled());
  EXPECT_TRUE(positions.TakeNew().empty());
}

// head(1) takes a whole buffer, prints two lines of it and leaves.
TEST(PrintedPositions, AReaderThatLeavesAtOnceHasReadNothing) {
  PrintedPositions positions;
  positions.Begin(kFirst, At(0));
  positions.Add(kFirst, At(10'000), 48'894);
  positions.OnTaken(48'894, kStart);
  positions.Settle(kStart + milliseconds(999), seconds(1));
  EXPECT_EQ(positions.All(), (Positions{{kFirst, At(0)}}));
  positions.Settle(kStart + seconds(1), seconds(1));
  EXPECT_EQ(positions.All(), (Positions{{kFirst, At(10'000)}}));
}

TEST(PrintedPositions, PartitionsOfOnePieceCountTogether) {
  PrintedPositions positions;
  positions.Add(kFirst, At(3), 10);
  positions.Add(kSecond, At(7), 20);
  positions.Add(kSecond, At(8), 20);
  positions.Add(kFirst, At(4), 20);
  EXPECT_EQ(positions.All(), (Positions{{kFirst, At(3)}, {kSecond, At(7)}}));
  positions.OnTaken(20, kStart);
  positions.Settle(kStart, Duration(0));
  EXPECT_EQ(positions.Of({kSecond}), (Positions{{kSecond, At(8)}}));
  positions.Forget(kSecond);
  EXPECT_EQ(positions.All(), (Positions{{kFirst, At(4)}}));
}

TEST(PrintedPositions, APartitionThatIsLostLeavesNothingBehind) {
  PrintedPositions positions;
  positions.Begin(kFirst, At(0));
  positions.Add(kFirst, At(1), 10);
  positions.Forget(kFirst);
  positions.OnTaken(10, kStart);
  positions.Settle(kStart, Duration(0));
  EXPECT_TRUE(positions.All().empty());
}

TEST(PrintedPositions, ManyPiecesAreJoined) {
  constexpr auto kMany = static_cast<int64_t>(PrintedPositions::kPiecesMax) * 3;
  PrintedPositions positions;
  positions.Begin(kFirst, At(0));
  for (int64_t i = 1; i <= kMany; ++i) positions.Add(kFirst, At(i), i);
  const auto read_after = [&](int64_t taken) {
    positions.OnTaken(taken, kStart);
    positions.Settle(kStart, Duration(0));
    return positions.All()[0].second.offset.value();
  };
  EXPECT_EQ(read_after(500), 500);
  EXPECT_LE(read_after(kMany - 1), kMany - 1) << "late, but never early";
  EXPECT_EQ(read_after(kMany), kMany);
}

}  // namespace
}  // namespace catamaran::cli
