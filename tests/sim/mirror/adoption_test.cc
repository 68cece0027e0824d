// The way back: adoption and rewind.
#include "broker/service/access.h"
#include "broker/service/transactions/peer_calls.h"
#include "tests/sim/mirror/fixture.h"
#include "tests/sim/tier/sim_bucket.h"

namespace catamaran::sim {
namespace {

class AdoptionTest : public MirroringFixture {
 protected:
  explicit AdoptionTest(int sources = 1) : MirroringFixture(sources) {}

  // The target has what was written so far, misses `meanwhile`, and then takes "z".
  void FailOver(const std::function<void()>& meanwhile) {
    Follow();
    Run();
    target.KillAll();
    meanwhile();
    source.KillAll();
    target.StartAll();
    Run(3s);
    ASSERT_EQ(Force(), "");
    ASSERT_TRUE(Append(target, Batch("z")).ok());
    Reverse();
    source.StartAll();
    Run();
  }
  // With "a" in the bucket, and uploads paused.
  void SetUpTier() {
    source.At(1).UseBucket(&bucket_);
    Restart(source);
    ASSERT_TRUE(
        source.Call(&broker::TierApi::EnableTiering, v1::EnableTieringRequest())->enabled());
    Set(source, {{"remote.storage.enable", "true"}});
    Write("a");
    Run(1000s);
    Set(source, {{"remote.log.copy.disable", "true"}});
  }
  void Adopt(bool fences = true) {
    if (fences) Set(*follower, {{"writes", "off"}});
    v1::CreateMirrorRequest request;
    request.set_adopt(true);
    Follow(request);
    Run();
  }
  // "first differing last"
  std::string Named() {
    const v1::MirroredPartition one = Describe("t").value().mirrors(0).topics(0).partitions(0);
    const v1::MirrorRewind& cut = one.rewind();
    return one.has_rewind()
               ? Cat(cut.first_offset(), " ", cut.differing_offset(), " ", cut.last_offset())
               : "";
  }
  void Cut() {
    EXPECT_EQ(Rewind("t", Describe().value().revision()), absl::OkStatus());
    Run(20s);
  }
  std::string Aside() {
    return absl::StrJoin(follower->ReadAside("t"), " ", [](std::string* out, const auto& one) {
      *out += Cat(one.first, one.second.substr(0, 1));
    });
  }
  void TearDown() override { source.KillAll(); }

  SimBucket bucket_{world};
};

TEST_F(AdoptionTest, OnlyAPersonSetsAsideWhatWasNeverCopied) {
  Write("ab");
  FailOver([&] { Write("cd"); });
  const int64_t earlier = source.image()->revision().value();
  Adopt();
  EXPECT_THAT(Progress().problem(), HasSubstr("promoted without the offsets 2 to 3"));
  EXPECT_EQ(Rewind("t", earlier), absl::OkStatus());
  AcceptLoss();
  Restart(source);
  Run();
  EXPECT_EQ(Named(), "2 2 3");
  EXPECT_EQ(Copied(), "0a 1b 2c 3d");
  EXPECT_FALSE(Append(source, Batch("x")).ok());
  Cut();
  EXPECT_EQ(Copied(), "0a 1b 1000000002z");
  Set(target, {{"writes", "off"}});
  EXPECT_EQ(TryPromotion(), "");
  EXPECT_EQ(Append(source, Batch("y")).value(), 1'000'000'003);
  Restart(source);
  Run(60s);
  EXPECT_EQ(Copied(), "0a 1b 1000000002z 1000000003y");
  EXPECT_EQ(Aside(), "2c 3d");
}

TEST_F(AdoptionTest, TheRolesChangeAgainWithoutACopy) {
  Write("ab");
  FailOver([] {});
  v1::DeleteMirrorRequest deletion;
  deletion.set_source(kMirrorName);
  for (SimCluster* next : {&source, &target, &source}) {
    follower = next;
    ASSERT_TRUE(next->Call(&broker::MirrorApi::DeleteMirror, deletion).ok());
    Adopt();
    Set(next == &source ? target : source, {{"writes", "off"}});
    ASSERT_EQ(TryPromotion(), "");
    ASSERT_TRUE(Append(*next, Batch("n")).ok());
    EXPECT_EQ(Aside(), "");
  }
  EXPECT_EQ(Copied(), "0a 1b 1000000002z 1000000003n 1000000004n 1000000005n");
}

TEST_F(AdoptionTest, TheForcedGapIsNoSignOfCompaction) {
  Set(source, {{"delete.retention.ms", "1000"}});
  Write("a");
  Write("b", 7);
  FailOver([] {});
  Adopt();
  Cut();
  EXPECT_EQ(Copied(), "0a 1000000002z");
  const auto log = source.Await<broker::OffsetAnswer>([&](auto&, auto done) {
    source.AtLeader(&broker::ReplicaManager::ListOffset, "t", 0,
                    {.wants_producers = true, .reply = done});
  });
  EXPECT_EQ(log.value().view.tombstones_from, std::nullopt);
}

TEST_F(AdoptionTest, ItNeedsTheFenceAllPartitionsAndACopyOfThisTopic) {
  FailOver([&] { Change(source, metadata::CreatePartitionsCommand{"t", 3}); });
  Adopt(/*fences=*/false);
  EXPECT_THAT(Problems(), HasSubstr("give the source's topic 3 partitions"));
  Change(target, metadata::CreatePartitionsCommand{"t", 4});
  Run();
  EXPECT_THAT(Problems(), HasSubstr("topic alter t --set writes=off"));
  Change(source, metadata::DeleteTopicCommand{"t"});
  Change(source, metadata::CreateTopicCommand{
                     .name = "t", .partition_count = 1, .configs = {{"writes", "off"}}});
  Run();
  EXPECT_THAT(Problems(), HasSubstr("isn't a promoted copy of this one"));
  EXPECT_FALSE(source.image()->FindTopic("t")->mirror);
}

TEST_F(AdoptionTest, ATransactionThatThePromotionAbortedIsSetAsideWhole) {
  Write("a");
  Write("b", 7);
  Write("c");
  FailOver([&] { End(7, /*commits=*/true); });
  Adopt();
  EXPECT_EQ(Named(), "1 1 3");
  Cut();
  EXPECT_EQ(Copied(), "0a 2c 1000000003z");
  EXPECT_EQ(Aside(), "1b 2c");
}

TEST_F(AdoptionTest, OurOwnTransactionsEndHereUntilTheRewind) {
  Write("a", 7);
  Write("b", 8);
  FailOver([] {});
  Adopt();
  const auto commits = [this](int64_t producer) {
    const auto& call = broker::kWriteMarkersCall;
    broker::MarkerOrder order;
    order.marker = {{ProducerId(producer), ProducerEpoch(0)}, TransactionNumber(1), true};
    order.participants.all.insert(
        TopicPartitionId{source.image()->FindTopic("t")->id, PartitionIndex(0)});
    const auto marked =
        source.Await<internal::v1::WriteMarkersResponse>([&](broker::BrokerNode& node, auto done) {
          node.handlers().peers->WriteMarkers({.caller = broker::BrokerItself()},
                                              ToMessage(call.map_request, order), done);
        });
    return !FromMessage(call.map_answer, marked.value())->all.empty();
  };
  EXPECT_TRUE(commits(7));
  EXPECT_EQ(Copied(), "0a");
  Cut();
  EXPECT_TRUE(commits(8)) << "its coordinator must not wait";
  EXPECT_EQ(Copied(), "1000000002z");
  EXPECT_EQ(Aside(), "0a 1b");
}

TEST_F(AdoptionTest, RetentionWaitsForThePerson) {
  FailOver([&] { Write("a"); });
  Adopt();
  Set(source, {{"retention.ms", "1000"}, {"segment.ms", "1000"}});
  Run(600s);
  Cut();
  EXPECT_EQ(Aside(), "0a");
}

TEST_F(AdoptionTest, NothingIsUploadedWhileItWaits) {
  SetUpTier();
  FailOver([&] { Write("b"); });
  Adopt();
  Set(source, {{"remote.log.copy.disable", "false"}});
  Run(1000s);
  Cut();
  Run(1000s);
  EXPECT_EQ(Copied(), "0a 1000000001z");
  EXPECT_EQ(source.image()->FindTopic("t")->partitions[0].tier->end(), Offset(1'000'000'002));
}

TEST_F(AdoptionTest, AnUploadedRecordIsNotRewound) {
  SetUpTier();
  FailOver([&] { Write("b"); });
  Set(source, {{"remote.log.copy.disable", "false"}});
  Run(1000s);
  Adopt();
  EXPECT_THAT(Progress().problem(), HasSubstr("some are tiered"));
  EXPECT_THAT(Rewind("t", Describe().value().revision()).ToString(),
              HasSubstr("tiered up to offset 1"));
  EXPECT_EQ(Copied(), "0a 1b");
}

TEST_F(AdoptionTest, ACompactedLogStartsOver) {
  Set(source,
      {{"cleanup.policy", "compact"}, {"min.cleanable.dirty.ratio", "0"}, {"segment.ms", "2000"}});
  Write("ab");
  FailOver([&] {
    Write("a");
    Run(30s);
    Write("c");
    Run(60s);
  });
  ASSERT_EQ(Copied(), "1b 2a 3c");
  for (SimCluster* side : {&source, &target}) Set(*side, {{"cleanup.policy", "delete"}});
  Adopt();
  EXPECT_EQ(Named(), "0 2 3");
  Cut();
  EXPECT_EQ(Copied(), "0a 1b 1000000002z");
  EXPECT_EQ(Aside(), "1b 2a 3c");
}

TEST_F(AdoptionTest, ALogThatWasDeletedPastTheCopyStartsOver) {
  Write("ab");
  FailOver([&] {
    Write("cd");
    Purge(4);
  });
  Adopt();
  Cut();
  EXPECT_EQ(Copied(), "0a 1b 1000000002z");
}

TEST_F(AdoptionTest, OldOffsetsAreReplacedAndTheLongerRetentionStays) {
  Set(source, {{"retention.ms", "604800000"}});
  Write("ab");
  Commit(source, "g", 2);
  FailOver([] {});
  Commit(target, "g", 1);
  Set(target, {{"retention.ms", "3600000"}, {"max.message.bytes", "4000"}});
  Adopt();
  EXPECT_EQ(Offsets(), "t-0:1 t-1:0");
  EXPECT_EQ(Setting("retention.ms"), "604800000");
  EXPECT_EQ(Setting("max.message.bytes"), "4000");
  Commit(source, "g", 2);
  Run();
  EXPECT_THAT(Problems(), HasSubstr("'g' has committed here"));
}

TEST_F(AdoptionTest, AFullDiskDelaysTheCutAndAPromotionCancelsIt) {
  Write("ab");
  FailOver([&] { Write("c"); });
  Adopt();
  source.At(1).disk().SetCapacity(1);
  Cut();
  EXPECT_EQ(Copied(), "0a 1b 2c");
  EXPECT_THAT(Progress().problem(), HasSubstr("needs room"));
  EXPECT_EQ(Force(), "");
  source.At(1).disk().SetCapacity(kSimDiskCapacityBytesDefault);
  Run(60s);
  EXPECT_EQ(Copied(), "0a 1b 2c");
}

TEST_F(AdoptionTest, ATopicThatIsPromotedAloneIsNotAdoptedAgain) {
  FailOver([&] { Write("c"); });
  Adopt();
  v1::PromoteMirrorRequest request;
  request.add_topics("t");
  request.set_force(true);
  EXPECT_EQ(TryPromotion(request), "");
  Fence();
  Run();
  EXPECT_EQ(Progress().state(), v1::MIRROR_STATE_FORCED);
  EXPECT_EQ(Copied(), "0c");
  EXPECT_EQ(source.Read("t")->view.log_end, Offset(2'000'000'001)) << "past the source's offsets";
}

class ClusterAdoptionTest : public AdoptionTest {
 protected:
  ClusterAdoptionTest() : AdoptionTest(3) {}
  metadata::PartitionState State() { return source.image()->FindTopic("t")->partitions[0]; }
  // As the leader does while too few replicas are in sync. All records are of the first epoch.
  void ReportLogStart() {
    const broker::PartitionView view = source.Read("t").value().view;
    const metadata::ImageRef image = source.image();
    const BrokerId leader = State().leader;
    const metadata::ReportLogEndsCommand::Log log{
        .partition = {image->FindTopic("t")->id, PartitionIndex(0)},
        .start = view.log_start,
        .committed = {LeaderEpoch(0), view.high_watermark}};
    Change(source,
           metadata::ReportLogEndsCommand{leader, image->brokers().at(leader).epoch, {log}});
  }
  // Begins a rewind, and returns the state in which a leader cuts its log.
  metadata::PartitionState BeginCut() {
    v1::ResumeMirrorRequest request;
    request.set_source(kMirrorName);
    request.set_topic("t");
    request.set_rewind_revision(Describe().value().revision());
    source.Any()->handlers().mirrors->ResumeMirror({}, request, [](auto) {});
    EXPECT_TRUE(world.RunUntil(
        [this] { return State().feed->join.step == metadata::Joining::kCutting; }, 10s));
    return State();
  }
};

TEST_F(ClusterAdoptionTest, ALeaderThatHasLostAFileLetsAnotherOneCut) {
  Write("ab");
  FailOver([&] { Write("c"); });
  Adopt();
  ASSERT_TRUE(source.At(State().leader.value()).disk().Remove("t-0/00000000000000000000.log").ok());
  Cut();
  Run(60s);
  EXPECT_EQ(Copied(), "0a 1b 1000000002z");
  EXPECT_THAT(Aside(), HasSubstr("2c 2c"));
  EXPECT_EQ(State().in_sync_replicas.size(), 3u);
}

TEST_F(ClusterAdoptionTest, AReplicaThatMissedTheRewindFollowsItBeforeItLeads) {
  Write("ab");
  FailOver([&] { Write("c"); });
  Adopt();
  const int leader = State().leader.value();
  const int absent = leader % 3 + 1 == source.image()->controller().value() ? (leader + 1) % 3 + 1
                                                                            : leader % 3 + 1;
  const int64_t revision = Describe().value().revision();
  source.At(absent).Die(SimBroker::Death::kPowerLoss);
  EXPECT_EQ(Rewind("t", revision), absl::OkStatus());
  Run(1s);
  EXPECT_FALSE(metadata::Holds(State().in_sync_replicas, BrokerId(absent)));
  Run();
  source.StartAll();
  Run();
  source.At(leader).Die(SimBroker::Death::kProcessOnly);
  Run(30s);
  EXPECT_EQ(Copied(), "0a 1b 1000000002z");
  EXPECT_EQ(Aside(), "2c 2c 2c");
  EXPECT_EQ(source.At(absent).counters().Get(broker::Counter::kLogCutsBelowHighWatermark), 0);
}

// In the epoch of an unclean election, a leader gives up the holes that absent replicas could fill.
TEST_F(ClusterAdoptionTest, TheLeaderOfARewindDoesNotCountAsElectedUncleanly) {
  Write("ab");
  FailOver([&] { Write("c"); });
  Adopt();
  const LeaderEpoch before = State().leader_epoch;
  const metadata::PartitionState cutting = BeginCut();
  EXPECT_GT(cutting.unclean_epoch, before) << "the old marks still count";
  EXPECT_GT(cutting.leader_epoch, cutting.unclean_epoch) << "it leads uncleanly";
}

// A replica that has lost its log start learns it from the metadata.
TEST_F(ClusterAdoptionTest, ARewindKeepsADeletionBelowItsCut) {
  Write("a");
  Write("b");
  FailOver([&] {
    Write("c");
    Purge(1);
  });
  Adopt();
  ReportLogStart();
  ASSERT_EQ(State().log_start, Offset(1));
  EXPECT_EQ(BeginCut().log_start, Offset(1)) << "the deletion is forgotten";
  Run(20s);
  EXPECT_EQ(Copied(), "1b 1000000002z");
}

TEST_F(ClusterAdoptionTest, ARewindForgetsADeletionPastItsCut) {
  Write("ab");
  FailOver([&] {
    Write("cd");
    Purge(3);
  });
  Adopt();
  ReportLogStart();
  ASSERT_EQ(State().log_start, Offset(3));
  EXPECT_EQ(BeginCut().log_start, Offset(0)) << "the deletion would take the new copy";
  Run(20s);
  EXPECT_EQ(Copied(), "0a 1b 1000000002z");
}

}  // namespace
}  // namespace catamaran::sim
