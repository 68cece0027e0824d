#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

TEST(MaintainerTest, ALogWithACheckpointInEveryTurnIsCompactedToo) {
  Pair pair;
  for (int i = 0; i < 60; ++i) {
    for (int segments = 0; segments < 2; ++segments) {
      pair.Produce("k", std::string(400, 'v'), [](auto) {});
      pair.Settle();
    }
    pair.Run(1);
  }
  EXPECT_TRUE(pair.core(kFirst).log()->compactor().is_compacted());
}

}  // namespace
}  // namespace catamaran::broker
