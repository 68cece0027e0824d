// What a replica does when its broker's wall clock is set.
#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

// A checkpoint would store that time, and after a power failure the records would look old.
TEST(ReplicaClockTest, AWriteBeforeTheNextRoundGetsNoTimeFromAClockThatWasSetBack) {
  Pair pair;
  pair.Write("k", "old");
  const TimestampMs right = pair.now().wall;
  pair.SetWallClockAhead(-600'000);
  pair.ConfirmClock(false);
  pair.Produce("k", "new", [](absl::StatusOr<ProduceOutcome>) {});
  pair.Settle();
  ASSERT_EQ(pair.core(kFirst).log()->end(), Offset(2));
  EXPECT_GE(pair.core(kFirst).log()->PartFrom(Offset(0), INT64_MAX).dates.appended, right);
}

}  // namespace
}  // namespace catamaran::broker
