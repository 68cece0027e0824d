#include "broker/replica/driver/space_budget.h"

#include "broker/replica/driver/space_forecast.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

TEST(SpaceBudget, ABurstBetweenTwoChecksStopsAtTheReserve) {
  SpaceBudget budget(/*reserve=*/100);
  EXPECT_TRUE(budget.Take(1'000'000));  // before the first check nobody knows
  budget.Refill({.free_bytes = 2'000'400, .total_bytes = 9'000'000});
  budget.Refill({.free_bytes = 400, .total_bytes = 9'000'000});
  EXPECT_FALSE(budget.full());
  EXPECT_TRUE(budget.Take(200));
  EXPECT_TRUE(budget.Take(100));
  EXPECT_FALSE(budget.Take(1));
  EXPECT_TRUE(budget.full());
  EXPECT_EQ(budget.space().total_bytes, 9'000'000u);
}

TEST(SpaceBudget, MarkersCanUseHalfOfTheReserve) {
  SpaceBudget budget(100);
  budget.Refill({.free_bytes = 110, .total_bytes = 2'000});
  EXPECT_FALSE(budget.Take(30));
  EXPECT_TRUE(budget.TakeWithReserve(30));
  EXPECT_TRUE(budget.TakeWithReserve(30));
  EXPECT_FALSE(budget.TakeWithReserve(1));
}

TEST(SpaceBudget, WhatMayNotBeWrittenYetIsHeldBack) {
  SpaceBudget budget(100);
  budget.Refill({.free_bytes = 1'100, .total_bytes = 2'000});
  EXPECT_TRUE(budget.Take(600));
  budget.Refill({.free_bytes = 1'100, .total_bytes = 2'000});  // the 600 aren't on the disk yet
  EXPECT_FALSE(budget.Take(500));
  EXPECT_TRUE(budget.Take(400));
  budget.Refill({.free_bytes = 100, .total_bytes = 2'000});
  EXPECT_TRUE(budget.full());
  // Space came back: producers are taken again, nothing else has to happen.
  budget.Refill({.free_bytes = 2'000, .total_bytes = 2'000});
  EXPECT_FALSE(budget.full());
  EXPECT_TRUE(budget.Take(1'900));
}

TEST(SpaceBudget, WithoutAReserveTheDiskItselfDecides) {
  SpaceBudget budget(0);
  budget.Refill({.free_bytes = 0, .total_bytes = 2'000});
  EXPECT_TRUE(budget.Take(1));
  EXPECT_FALSE(budget.full());
}

TEST(SpaceForecast, GoesByTheLastHour) {
  using std::chrono::minutes;
  SpaceForecast forecast;
  EXPECT_EQ(forecast.FullIn(), std::nullopt);
  MonotonicTime now{minutes(7)};
  int64_t free = 1'000'000;
  const auto pass = [&](int count, int64_t bytes) {
    for (int i = 0; i < count; ++i) {
      forecast.Add(now, free);
      now = now + minutes(1);
      free -= bytes;
    }
  };
  pass(9, 1'000);
  EXPECT_EQ(forecast.FullIn(), std::nullopt) << "too little to go by";
  pass(2, 1'000);
  EXPECT_EQ(forecast.FullIn(), minutes(990));
  pass(70, 0);
  EXPECT_EQ(forecast.FullIn(), std::nullopt) << "it no longer fills";
  free = -1;
  pass(1, 0);
  EXPECT_EQ(forecast.FullIn(), minutes(0));
}

TEST(SpaceBudget, ItIsFullUntilTheLargestRejectedBatchFits) {
  for (const uint64_t reserve : {uint64_t{0}, uint64_t{100}}) {
    SpaceBudget budget(reserve);
    budget.Refill({.free_bytes = 600, .total_bytes = 2'000});
    if (budget.Take(1'000)) budget.NoteRejected(1'000);  // by the disk itself
    budget.Refill({.free_bytes = 900, .total_bytes = 2'000});
    EXPECT_TRUE(budget.full());
    budget.Refill({.free_bytes = 1'100, .total_bytes = 2'000});
    EXPECT_FALSE(budget.full());
  }
}

}  // namespace
}  // namespace catamaran::broker
