#include "tests/sim/mirror/verify.h"

#include "broker/mirror/service/mirrors.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {
namespace {

class VerifyTest : public MirroringFixture {
 protected:
  VerifyTest() : MirroringFixture(1, 3) {}

  std::string Differences(const std::string& topic = "") {
    const auto response = Verify(*this, topic);
    if (!response.ok()) return response.status().ToString();
    last_ = *response;
    notes_ = absl::StrJoin(last_.notes(), " ");
    return absl::StrJoin(last_.differences(), " ");
  }

  v1::VerifyMirrorResponse last_;
};

TEST_F(VerifyTest, SaysEqualAndWhatItHasLeftOut) {
  Write("ab");
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(Append(source, Batch("x", -1, 700'000)).ok());
  Write("c", 7);
  End(7, false);
  Commit(source, "g", 1);
  Follow();
  EXPECT_EQ(Differences(), "");
  EXPECT_EQ(last_.group_count(), 1);
  Purge(2);
  EXPECT_EQ(Differences("t"), "");
  EXPECT_EQ(last_.record_count(), 4);
  EXPECT_THAT(notes_, HasSubstr("The source has deleted offsets 0 to 1"));
  Fence();
  ASSERT_EQ(TryPromotion(), "");
  ASSERT_TRUE(Append(target, Batch("n")).ok());
  EXPECT_EQ(Differences("t"), "");
  EXPECT_EQ(Differences(), "");
}

TEST_F(VerifyTest, NamesWhatHasNotFollowedAndChangesNothing) {
  Set(source, {{"retention.ms", "604800000"}});
  Write("ab");
  Commit(source, "g", 1);
  Follow();
  Run();
  WhilePaused([&] {
    Write("c");
    Commit(source, "g", 2);
    Set(source, {{"retention.ms", "-1"}});
    EXPECT_EQ(Differences("t"), "The copy lacks offset 2.");
    EXPECT_EQ(Differences(),
              "Topic 't' is missing here, or has other partitions or settings. Group 'g' has other "
              "offsets here.");
    EXPECT_EQ(Offsets(), "t-0:1");
  });
  EXPECT_EQ(Differences(), "");
}

TEST_F(VerifyTest, ASourceThatIsDownOrHasAnotherTopicIsNotEqual) {
  Follow();
  source.KillAll();
  EXPECT_THAT(Differences("t"), HasSubstr("can't be compared"));
  EXPECT_NE(Differences(), "");
  source.StartAll();
  Change(source, metadata::DeleteTopicCommand{.name = "t"});
  Change(source, metadata::CreateTopicCommand{.name = "t", .partition_count = 2});
  EXPECT_THAT(Differences("t"), HasSubstr("has created its topic again"));
  EXPECT_EQ(ReasonOf(Verify(*this, "t", 2).status()), Reason::kUnknownPartition);
}

class MirrorHealthTest : public MirroringFixture {
 protected:
  std::string Finding(broker::HealthKind kind) {
    broker::StorageTrouble trouble;
    target.Any()->context().mirrors->AddFindings(&trouble);
    return trouble.losses[kind][BrokerId(1)].message;
  }
  int64_t Value(broker::Gauge gauge) { return target.At(1).counters().Get(gauge); }
};

TEST_F(MirrorHealthTest, ShowsASourceThatIsDownUntilTheMirrorIsDeleted) {
  using enum broker::HealthKind;
  Follow();
  Run(90s);
  EXPECT_LE(Value(broker::Gauge::kMirrorLag), 1) << "an idle topic is complete";
  EXPECT_EQ(Finding(kMirrorBehind) + Finding(kMirrorDiffers), "");
  source.KillAll();
  Run(100s);
  EXPECT_NEAR(Value(broker::Gauge::kMirrorLag), 100, 2);
  EXPECT_THAT(Finding(kMirrorBehind), HasSubstr("t-0 hasn't been complete for"));
  EXPECT_EQ(Value(broker::Gauge::kMirrorsDiffering), 1);
  ASSERT_EQ(Force(), "");
  v1::DeleteMirrorRequest request;
  request.set_source(kMirrorName);
  ASSERT_TRUE(target.Call(&broker::MirrorApi::DeleteMirror, request).ok());
  Run(2s);
  EXPECT_EQ(Finding(kMirrorBehind) + Finding(kMirrorDiffers), "");
  EXPECT_EQ(Value(broker::Gauge::kMirrorLag) + Value(broker::Gauge::kMirrorsDiffering), 0);
}

TEST_F(MirrorHealthTest, ShowsAStopAlsoAfterARestart) {
  Follow();
  WhilePaused([&] {
    Write("abc");
    Purge(3);
  });
  Restart(target);
  Run();
  EXPECT_THAT(Finding(broker::HealthKind::kMirrorStopped), HasSubstr("deleted the offsets 0 to 2"));
  EXPECT_EQ(Value(broker::Gauge::kMirrorStopped), 1);
  EXPECT_EQ(Value(broker::Gauge::kMirrorLagRecords), 3);
  AcceptLoss();
  EXPECT_EQ(Value(broker::Gauge::kMirrorStopped) + Value(broker::Gauge::kMirrorLagRecords), 0);
}

}  // namespace
}  // namespace catamaran::sim
