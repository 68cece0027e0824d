// Queues with scheduled jobs across a mirror, a promotion and a return (Q13 in docs/invariants.md).
#include "base/offset_point.h"
#include "broker/mirror/controller/comparison.h"
#include "broker/mirror/rules/settings.h"
#include "metadata/image/group_config.h"
#include "tests/sim/mirror/jobs_fixture.h"
#include "tests/sim/mirror/verify.h"

namespace catamaran::sim {
namespace {

class MirroredJobsTest : public JobsFixture {
 protected:
  using JobsFixture::JobsFixture;

  // "b" and "e" stay scheduled, and the other jobs are finished.
  void Schedule() {
    CreateQueue(source);
    Add(source, {{"a", {}}, {"b", 2h}, {"c", {}}, {"d", 1s}, {"e", 1h}, {"f", -1h}});
    Run(2s);
    ASSERT_EQ(Drain(source), "acdf");
    ASSERT_EQ(PositionAt(source), "1 6");
  }
  void ExpectScheduledJobsOnTime() {
    StepAllClocks(1h);
    EXPECT_EQ(Drain(target), "e");
    StepAllClocks(1h);
    EXPECT_EQ(Drain(target), "b");
  }
};

TEST_F(MirroredJobsTest, APromotionKeepsThemAndRepeatsNoFinishedOne) {
  Schedule();
  Follow();
  Run();
  EXPECT_EQ(PositionAt(target), "1 6");
  Add(source, {{"g", {}}});
  ASSERT_EQ(Drain(source), "g");
  Run();
  EXPECT_EQ(PositionAt(target), "1 7") << "it follows although the start stays";
  EXPECT_EQ(Problems(), "");
  EXPECT_THAT(Verify(*this).value().differences(), testing::IsEmpty());
  Fence();
  ASSERT_EQ(TryPromotion(), "");
  EXPECT_THAT(notes_, HasSubstr("keeps its scheduled jobs"));
  EXPECT_EQ(Drain(target), "");
  ExpectScheduledJobsOnTime();
}

TEST_F(MirroredJobsTest, VerifySeesAPositionThatOnlyHasTheSameStart) {
  Schedule();
  Add(source, {{"g", {}}});
  Follow();
  Run();
  WhilePaused([this] {
    ASSERT_EQ(Drain(source), "g");
    EXPECT_THAT(Verify(*this).value().differences(),
                testing::Contains(HasSubstr("'q' has other offsets here")));
  });
}

TEST_F(MirroredJobsTest, APromotionSeesAWorkerThatMovesNoStart) {
  Schedule();
  Add(source, {{"g", {}}});
  Follow();
  Fence();
  Run();
  v1::PromoteMirrorRequest request;
  request.set_source(kMirrorName);
  const auto answer = std::make_shared<v1::PromoteMirrorResponse>();
  broker::MirrorApi(&target.Any()->context())
      .PromoteMirror({}, request, [answer](const auto& response) { *answer = response.value(); });
  Run(1s);
  ASSERT_THAT(Work(source), testing::ElementsAre("g"));
  Run(6s);
  if (!answer->finished()) *answer = Promote().value();
  EXPECT_THAT(answer->obstacles(), testing::Contains(HasSubstr("has just changed its offsets")));
}

TEST_F(MirroredJobsTest, ACopyThatLagsPassesNoRecordThatItWritesItself) {
  Schedule();
  Follow();
  v1::UpdateMirrorRequest slow;
  slow.set_bytes_per_second(1'024);
  Update(slow);
  Run();
  for (int i = 0; i < 3; ++i) {
    jobs_["x"] = {};
    ASSERT_TRUE(Append(source, Batch("x", -1, 900'000)).ok());
  }
  ASSERT_EQ(Drain(source), "xxx");
  Run();
  ASSERT_EQ(PositionAt(source), "1 9");
  EXPECT_EQ(PositionAt(target), "1 6");
  source.KillAll();
  ASSERT_EQ(Force(), "");
  Add(target, {{"y", {}}});
  EXPECT_THAT(Drain(target), testing::MatchesRegex("x*y"));
  ExpectScheduledJobsOnTime();
}

TEST_F(MirroredJobsTest, APositionPastTheEndOfTheSourceKeepsOnlyItsStart) {
  Follow();
  Change(target, metadata::UpdateConfigCommand{.set = {{"share.times", "headers"}}, .group = "q"});
  const metadata::ImageRef image = target.image();
  broker::mirror::SourceSnapshot snapshot;
  snapshot.topics["t"] = {source.image()->FindTopic("t")->id,
                          {{.topic = "t", .partition = 0, .end = Offset(5)},
                           {.topic = "t", .partition = 1, .end = Offset(4)}}};
  const std::pair jobs(Offset(5), Now());
  snapshot.groups["q"] = {.offsets = {{"t", {{0, {Offset(1), ""}}, {1, {Offset(1), ""}}}}},
                          .is_queue = true,
                          .finished = {{"t", {{0, jobs}, {1, jobs}}}}};
  broker::mirror::Remarks remarks;
  const broker::mirror::Comparison comparison{snapshot, image->mirrors().at(kMirrorName), image};
  const auto offsets = comparison.Offsets(&remarks).value().offsets;
  ASSERT_EQ(offsets.size(), 2u);
  EXPECT_EQ(offsets[0].finished, (broker::FinishedJobs{jobs.first, jobs.second}));
  EXPECT_EQ(offsets[1].finished, broker::FinishedJobs());
  EXPECT_EQ(offsets[1].offset, Offset(1));
}

TEST_F(MirroredJobsTest, TheirSettingsFollowExactly) {
  const metadata::ConfigValues rules = {{"share.delay.ms", "1000"},
                                        {"share.expiry.ms", "9000"},
                                        {"share.filter", "type=Mail,sms"},
                                        {"share.times", "headers"}};
  CreateQueue(source, rules);
  Follow();
  Run();
  EXPECT_THAT(SettingsAt(target), testing::IsSupersetOf(rules));
  EXPECT_EQ(Problems(), "");
  Change(source, metadata::UpdateConfigCommand{
                     .remove = {"share.delay.ms", "share.expiry.ms", "share.filter", "share.times"},
                     .group = "q"});
  Run();
  EXPECT_EQ(metadata::EffectiveQueueConfig(SettingsAt(target)).jobs, metadata::JobRules());
}

TEST_F(MirroredJobsTest, NoneIsRepeatedIfTheirSettingsComeLate) {
  Schedule();
  Change(source, metadata::UpdateConfigCommand{.set = {{metadata::kDeadLetterTopicName, "dead"}},
                                               .group = "q"});
  Change(target, metadata::CreateTopicCommand{.name = "dead", .partition_count = 1});
  Follow();
  Run();
  EXPECT_THAT(Problems(), HasSubstr("ignores their times"));
  EXPECT_EQ(PositionAt(target), "1");
  Change(target, metadata::DeleteTopicCommand{.name = "dead"});
  Fence();
  Run();
  ASSERT_EQ(TryPromotion(), "");
  EXPECT_EQ(Drain(target), "");
  ExpectScheduledJobsOnTime();
}

TEST(MirroredJobSettings, StayIfTheSourceDoesNotKnowThem) {
  using broker::mirror::FollowQueueSettings;
  const metadata::ConfigValues theirs = {{"share.delivery.count.limit", "9"}};
  EXPECT_EQ(FollowQueueSettings(theirs, {{"share.times", "headers"}}).value(), theirs);
}

class ReturnedJobsTest : public MirroredJobsTest {
 protected:
  explicit ReturnedJobsTest(int targets = 1) : MirroredJobsTest(1, targets) {}

  void Move() {
    Follow();
    Fence();
    Run();
    ASSERT_EQ(TryPromotion(), "");
    Set(source, {{"writes", "on"}});
  }
  // Its obstacles. It keeps the notes.
  std::string TryReturn(bool allows_scheduled_jobs) {
    v1::ReturnMirrorRequest request;
    request.set_source(kMirrorName);
    request.set_allow_scheduled_jobs(allows_scheduled_jobs);
    v1::ReturnMirrorResponse response;
    while (!response.finished())
      response = target.Call(&broker::MirrorApi::ReturnMirror, request).value();
    notes_ = absl::StrJoin(response.notes(), " ");
    return absl::StrJoin(response.obstacles(), " ");
  }
};

// With three brokers, the controller can ask another one for the queue.
class ReturnedJobsAtAnySizeTest : public testing::WithParamInterface<int>, public ReturnedJobsTest {
 protected:
  ReturnedJobsAtAnySizeTest() : ReturnedJobsTest(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(Brokers, ReturnedJobsAtAnySizeTest, testing::Values(1, 3));

TEST_P(ReturnedJobsAtAnySizeTest, StopAReturnUnlessAPersonAllowsThem) {
  CreateQueue(source, {{"share.times", "off"}});
  Move();
  Change(target, metadata::UpdateConfigCommand{.set = {{"share.times", "headers"}}, .group = "q"});
  Add(target, {{"a", 2h}, {"b", {}}});
  Add(target, {{"c", 1h}}, /*partition=*/1);
  ASSERT_EQ(Drain(target), "b");
  Run(70s);  // until it no longer counts as a worker
  const std::string fact = Cat("Queue 'q' has 2 scheduled jobs, and the next is due at ",
                               FormatTimestamp(jobs_["c"].due), ". The source runs them at once");
  EXPECT_THAT(TryReturn(false), testing::AllOf(HasSubstr(fact), HasSubstr("--allow-scheduled")));
  EXPECT_FALSE(target.image()->FindTopic("t")->configs.contains("writes")) << "N6";
  ASSERT_EQ(TryReturn(true), "");
  EXPECT_THAT(notes_, HasSubstr(fact));
  for (auto& [name, job] : jobs_) job.due = TimestampMs(0);
  EXPECT_EQ(Drain(source), "abc");
}

TEST_F(ReturnedJobsTest, KeepTheirTimesAtASourceThatObeysThem) {
  Schedule();
  Move();
  Run();
  EXPECT_THAT(TryReturn(false), HasSubstr("The source obeys their times, but repeats"));
  ASSERT_EQ(TryReturn(true), "");
  EXPECT_EQ(Drain(source), "cdf");
  StepAllClocks(2h);
  EXPECT_EQ(Drain(source), "be");
}

TEST_F(ReturnedJobsTest, CanHideBehindOneThatWaits) {
  CreateQueue(source, {{"share.times", "off"}});
  Move();
  Change(target, metadata::UpdateConfigCommand{.set = {{"share.times", "headers"}}, .group = "q"});
  Add(target, {{"a", {}}});
  EXPECT_THAT(TryReturn(false), HasSubstr("1 waiting record, which can include scheduled jobs"));
  ASSERT_EQ(Drain(target), "a");
  Run(70s);
  EXPECT_EQ(TryReturn(false), "");
}

}  // namespace
}  // namespace catamaran::sim
