#include "migrate/votes.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace catamaran::migrate {
namespace {

// The checkpoint has the offsets 0 and 1, in epoch 1.
class ContinueEpochsTest : public testing::Test {
 protected:
  static BatchRun RunOf(bool is_proven, int32_t epoch, int64_t from, int64_t to) {
    BatchRun run;
    run.proof = is_proven ? BatchRun::Proof::kBindEntry : BatchRun::Proof::kNone;
    run.epoch = LeaderEpoch(epoch);
    run.begin.offset = Offset(from);
    run.end.offset = Offset(to);
    return run;
  }
  static BatchRun Proven(int32_t epoch, int64_t from, int64_t to) {
    return RunOf(true, epoch, from, to);
  }
  static BatchRun Unproven(int32_t epoch, int64_t from, int64_t to) {
    return RunOf(false, epoch, from, to);
  }
  static storage::EpochStart Starts(int32_t epoch, int64_t offset) {
    return {LeaderEpoch(epoch), Offset(offset)};
  }

  static std::vector<storage::EpochStart> EpochsWith(std::vector<BatchRun> runs) {
    std::vector<BatchRun*> pointers;
    for (BatchRun& run : runs) pointers.push_back(&run);
    storage::EpochHistory epochs;
    epochs.Assign(LeaderEpoch(1), Offset(0));
    ContinueEpochs(pointers, Offset(2), &epochs);
    return epochs.entries();
  }
};

TEST_F(ContinueEpochsTest, BreakWithinAnEpochLeavesNoDoubt) {
  EXPECT_THAT(EpochsWith({Unproven(1, 4, 6), Unproven(3, 6, 8)}),
              testing::ElementsAre(Starts(1, 0), Starts(3, 6)));
}

TEST_F(ContinueEpochsTest, BreakBetweenTwoEpochsEndsThem) {
  EXPECT_THAT(EpochsWith({Proven(2, 2, 4), Proven(4, 6, 8), Proven(5, 8, 10)}),
              testing::ElementsAre(Starts(1, 0), Starts(2, 2)));
}

// A repeated conversion would otherwise refuse that run, since the history names another epoch.
TEST_F(ContinueEpochsTest, UnprovenRunBehindTheirEndClearsThem) {
  EXPECT_THAT(EpochsWith({Unproven(3, 4, 6), Proven(4, 6, 8)}), testing::IsEmpty());
  EXPECT_THAT(EpochsWith({Proven(3, 4, 6), Unproven(3, 6, 8)}), testing::IsEmpty());
}

}  // namespace
}  // namespace catamaran::migrate
