#include "base/backward_search.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/random.h"

namespace catamaran {
namespace {

TEST(BackwardSearchTest, CrossesLargeGapsInFewWindows) {
  Random random(1);
  for (int trial = 0; trial < 500; ++trial) {
    std::vector<Offset> records;
    Offset end(0);
    for (int run = 0; run < 3; ++run) {
      for (int64_t left = random.Between(0, 20); left > 0; --left)
        records.push_back(std::exchange(end, end + random.Between(1, 3)));
      end = end + random.Between(0, int64_t{1} << random.Between(0, 34));
    }
    const int64_t count = random.Between(1, 50);
    BackwardSearch search(Offset(0), end, count);
    const auto first = [&] {
      return std::lower_bound(records.begin(), records.end(), search.from());
    };
    for (int windows = 0; search.NextWindow(); ++windows) {
      ASSERT_LT(windows, 120) << trial;
      for (auto it = first(); it != records.end(); ++it) search.Add(*it);
    }
    ASSERT_EQ(records.end() - first(), std::min(count, std::ssize(records))) << trial;
  }
}

TEST(BackwardSearchTest, ReadsFewOfTheRecordsBeforeAGap) {
  const Offset gap(5'000'000'000);
  BackwardSearch search(Offset(0), gap + 1'000'000'000, 2);
  for (int64_t read = 0; search.NextWindow();) {
    for (Offset at = search.from(); at < std::min(gap, search.until()); at = at + 1) {
      ASSERT_LT(++read, 1'100'000);
      search.Add(at);
    }
  }
  EXPECT_EQ(search.from(), gap - 2);
}

}  // namespace
}  // namespace catamaran
