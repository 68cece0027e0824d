// What threads share without a common lock.
#include <gtest/gtest.h>

#include "base/budget.h"
#include "base/latest.h"
#include "base/net/loop_pool.h"
#include "tests/base/runtime_fixture.h"

namespace catamaran {
namespace {

constexpr int kStripedThreads = 4;

TEST(StripedTest, NoThreadGetsAnOlderValueThanAnotherHasSeen) {
  constexpr int kLast = 2'000;
  Latest<int> latest(std::make_shared<const int>(0));
  std::atomic<int> seen = 0;
  Gate done;
  LoopPool threads("readers", kStripedThreads);
  for (int i = 0; i < kStripedThreads; ++i) {
    threads.Next().Post([&] {
      for (int before = 0; before < kLast; before = seen) {
        const int now = *latest.Get();
        if (now < before) ADD_FAILURE() << now << " after " << before;
        seen.compare_exchange_strong(before, now);
      }
      done.Add();
    });
  }
  for (int value = 1; value <= kLast; ++value) latest.Set(std::make_shared<const int>(value));
  ASSERT_TRUE(done.WaitFor(kStripedThreads));
}

TEST(StripedTest, AnIdleThreadKeepsNoOldValue) {
  auto first = std::make_shared<const int>(1);
  const std::weak_ptr<const int> weak = first;
  Latest<int> latest(std::move(first));
  EXPECT_EQ(*latest.Get(), 1);
  latest.Set(std::make_shared<const int>(2));
  EXPECT_TRUE(weak.expired());
}

// More owners than a stripe remembers, so accounts are dropped and opened again meanwhile.
TEST(StripedTest, ALedgerAddsUpWhatAllThreadsDo) {
  const auto book = std::make_shared<BudgetBook>();
  const LedgerRef ledger = book->Open(BudgetKind::kCalls, 1'000'000);
  Gate done;
  LoopPool threads("owners", kStripedThreads);
  for (int i = 0; i < kStripedThreads; ++i) {
    threads.Next().Post([&] {
      for (int owner = 0; owner < 1'000; ++owner) {
        ledger->Add(std::to_string(owner), 1);
        ledger->Add("kept", 1);
        ledger->Add(std::to_string(owner), -1);
      }
      done.Add();
    });
  }
  ASSERT_TRUE(done.WaitFor(kStripedThreads));
  EXPECT_EQ(ledger->Used("kept"), kStripedThreads * 1'000);
  EXPECT_EQ(book->Uses().size(), 1u);
}

}  // namespace
}  // namespace catamaran
