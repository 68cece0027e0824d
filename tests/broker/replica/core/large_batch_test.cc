// Two replicas: large batches take turns on their way to a follower.
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

TEST(ReplicaCopyTest, ALargeBatchWaitsForItsTurnAndTakesNoRoomFromOtherPartitions) {
  Pair pair;
  pair.Configure(ReplicaConfig());
  pair.Admit();
  ReadBudget::Place of_another_partition = pair.budget().JoinLine(true);
  const std::string value(4 * kUsualBatchBytesMax, 'x');
  for (const char* key : {"a", "b"}) pair.Produce(key, value, [](const auto&) {});
  pair.Run(3);
  EXPECT_EQ(pair.core(kSecond).log()->end(), Offset(0));
  int copies = 0;
  pair.on_copies = [&](size_t bytes) {
    if (bytes < value.size()) return;
    ++copies;
    EXPECT_TRUE(pair.budget().has_room());
    EXPECT_FALSE(pair.budget().IsFirst(pair.budget().JoinLine(true)));
  };
  of_another_partition = nullptr;
  pair.Run(5);
  EXPECT_EQ(copies, 2);
  EXPECT_EQ(pair.core(kSecond).log()->end(), Offset(2));
  EXPECT_TRUE(pair.budget().IsFirst(pair.budget().JoinLine(true)));
}

TEST(ReplicaCopyTest, ALargeBatchThatProducersWaitForPassesAllButOneThatCatchUp) {
  ReadBudget budget(1);
  std::vector<ReadBudget::Place> places;
  for (const bool hurries : {false, false, false, true, true})
    places.push_back(budget.JoinLine(hurries));
  for (const size_t next : {0u, 3u, 4u, 1u, 2u}) {
    EXPECT_TRUE(budget.IsFirst(places[next])) << next;
    places[next] = nullptr;
  }
}

}  // namespace
}  // namespace catamaran::broker
