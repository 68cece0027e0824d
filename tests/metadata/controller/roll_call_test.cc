// When the level of an older cluster can rise, and what the raise writes.
#include "metadata/controller/roll_call.h"

#include <chrono>
#include <optional>
#include <vector>

#include "base/error.h"
#include "gtest/gtest.h"
#include "metadata/image/safe_defaults.h"
#include "metadata/image/topic_places.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class RollCallTest : public testing::Test {
 protected:
  using Numbers = std::vector<int32_t>;
  static constexpr Duration kSilence = std::chrono::seconds(3);

  RollCallTest() { Found(17); }
  void Found(int32_t level) {
    machine_ = Machine();
    machine_.limits.first_feature_level = level;
    EXPECT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok());
    for (int32_t id = 1; id <= 3; ++id) machine_.RegisterBroker(id);
  }
  void Begin(const std::vector<BrokerId>& missing = {}) {
    call_.emplace(*machine_.image(), missing, kSilence, now_);
  }
  static RegisterBrokerCommand Upgraded(int32_t id) {
    RegisterBrokerCommand command;
    command.broker = BrokerId(id);
    return command;
  }
  void Ask(const Numbers& ids) {
    for (const int32_t id : ids) call_->OnCommand(BrokerId(id), Upgraded(id), now_);
  }
  Numbers Awaited() const {
    Numbers ids;
    for (const BrokerId id : call_->Awaited(now_)) ids.push_back(id.value());
    return ids;
  }
  bool MayRaise() const { return call_->MayRaise(now_); }

  Machine machine_;
  MonotonicTime now_{std::chrono::seconds(100)};
  std::optional<RollCall> call_;
};

TEST_F(RollCallTest, EveryBrokerOfTheImageMustAskAlsoAFencedOne) {
  machine_.Fence(3, /*stopped_cleanly=*/true);
  Begin();
  EXPECT_EQ(Awaited(), Numbers({1, 2, 3}));
  Ask({1, 2, 4});
  call_->OnCommand(BrokerId(3), CreateTopic("a"), now_);
  now_ = now_ + std::chrono::hours(1);
  EXPECT_EQ(Awaited(), Numbers({3}));
  EXPECT_FALSE(MayRaise());
  Ask({3});
  EXPECT_TRUE(MayRaise());
}

TEST_F(RollCallTest, ForgetsABrokerThatHasGoneBack) {
  Begin();
  Ask({1, 2, 3});
  call_->OnHeartbeat(BrokerId(1), now_);
  call_->OnCommand(BrokerId(2), AsOlder(Upgraded(2), 24), now_);
  call_->OnHeartbeat(BrokerId(4), now_);
  EXPECT_EQ(Awaited(), Numbers({1, 2}));
  EXPECT_FALSE(MayRaise());
  Ask({1, 2});
  EXPECT_TRUE(MayRaise());
}

TEST_F(RollCallTest, ANamedBrokerIsMissingOnlyWhileItIsSilent) {
  Begin({BrokerId(3), BrokerId(9)});
  Ask({1, 2});
  EXPECT_EQ(Awaited(), Numbers());
  EXPECT_FALSE(MayRaise()) << "its first heartbeat might be on its way";
  now_ = now_ + kSilence;
  EXPECT_TRUE(MayRaise());
  call_->OnHeartbeat(BrokerId(3), now_);
  EXPECT_EQ(Awaited(), Numbers({3}));
  EXPECT_FALSE(MayRaise());
  now_ = now_ + kSilence;
  EXPECT_TRUE(MayRaise());
}

TEST_F(RollCallTest, OnlyAnUpgradedBrokerGetsAFinalAnswer) {
  Begin();
  Ask({1});
  const absl::Status refusal = call_->RefusalOf(Upgraded(1), now_);
  ASSERT_EQ(ReasonOf(refusal), Reason::kUnsupportedVersion);
  EXPECT_EQ(GetErrorDetail(refusal)->metadata,
            (ErrorMetadata{{"feature_level", "17"}, {"awaited", "2, 3"}}));
  EXPECT_EQ(ReasonOf(call_->RefusalOf(AsOlder(Upgraded(2), 17), now_)), Reason::kLeaderUnknown);
  EXPECT_EQ(ReasonOf(call_->RefusalOf(CreateTopic("a"), now_)), Reason::kLeaderUnknown);
  Ask({2, 3});
  EXPECT_EQ(ReasonOf(call_->RefusalOf(Upgraded(3), now_)), Reason::kLeaderUnknown);
}

TEST_F(RollCallTest, ABrokerEpochShowsAnOlderVersion) {
  EXPECT_TRUE(ShowsOlderVersion(FenceBrokerCommand{BrokerId(1), 7, true}));
  EXPECT_FALSE(ShowsOlderVersion(FenceBrokerCommand{BrokerId(1), 0, true}));
  EXPECT_FALSE(ShowsOlderVersion(CreateTopic("a")));
  EXPECT_FALSE(ShowsOlderVersion(Upgraded(1)));
}

TEST_F(RollCallTest, TheRaiseTurnsTheTrashOffOnlyWhereThereWasNone) {
  for (int32_t level = 1; level < kFeatureLevelMin; ++level) {
    Found(level);
    ASSERT_TRUE(machine_.Run(RaiseFeatureLevelCommand{kFeatureLevelMin}).ok()) << level;
    EXPECT_EQ(machine_.image()->feature_level(), kFeatureLevelMin);
    ConfigValues expected;
    if (level < 19) expected[kTrashRetentionName] = "0";
    EXPECT_EQ(machine_.image()->configs().cluster.values, expected) << level;
    CheckRebuild(*machine_.image());
  }
}

TEST_F(RollCallTest, TheUpgradeIsFinalizedOnlyWhenAllBrokersHaveRegisteredAgain) {
  const auto raise = [this](int32_t level) {
    return machine_.Run(RaiseFeatureLevelCommand{level});
  };
  EXPECT_EQ(ReasonIn(raise(kFeatureLevelMin - 1)), Reason::kInvalidArgument);
  ASSERT_TRUE(raise(kFeatureLevelMin).ok());
  for (const int32_t id : {1, 2}) machine_.RegisterBroker(id);
  ASSERT_TRUE(raise(0).ok());
  EXPECT_EQ(machine_.image()->feature_level(), kFeatureLevelMin);
  EXPECT_EQ(NumberIn(raise(kFeatureLevelOfSafeDefaults).status(), "broker_id"), 3);
  machine_.RegisterBroker(3);
  ASSERT_TRUE(raise(0).ok());
  EXPECT_EQ(machine_.image()->feature_level(), kFeatureLevelMax);
}

}  // namespace
}  // namespace catamaran::metadata
