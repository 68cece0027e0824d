// Uploads, and the deletions that follow them.
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

class TierUploadsTest : public TieringFixture {
 protected:
  void HoldNextUpload(Duration time) {
    bucket_.on_send = [time](BrokerId, const HttpCall& call) mutable {
      const bool is_upload = call.method == "PUT" && call.url.find("/0/") != call.url.npos;
      return is_upload ? std::exchange(time, Duration(0)) : Duration(0);
    };
  }
};

TEST_F(TierUploadsTest, TheDisksKeepOneSegmentAndAnyBrokerDescribesIt) {
  Create();
  LeadAt(2);
  WriteAndWait(200);
  for (const int id : {1, 2, 3}) EXPECT_EQ(LocalStart(id), 180);
  EXPECT_EQ(ReadFrom(Earliest()), "0-199");
  v1::DescribeTierRequest request;
  request.set_topic("t");
  const auto partition =
      Call(&broker::TierApi::DescribeTier, request).value().topics(0).partitions(0);
  EXPECT_EQ(partition.local_start_offset(), 180);
  EXPECT_EQ(partition.uploaded_offset(), 200);
  EXPECT_EQ(partition.usage().bucket_bytes() / 10'000, 20);
  EXPECT_EQ(partition.usage().local_bytes() / 10'000, 2);
  EXPECT_EQ(partition.usage().problem() + Findings(), "");
}

TEST_F(TierUploadsTest, ALeaderThatLeavesAndReturnsDuringAPutOverwritesNothing) {
  Create();
  HoldNextUpload(15s);
  Write(100);
  Run(5s);
  ASSERT_EQ(State().end(), Offset(0));
  LeadAt(2);
  LeadAt(1);
  WriteAndWait(100);
  EXPECT_THAT(checker_.Unsettled(true), HasSubstr("orphan"));
  PassDays(2);
  EXPECT_EQ(checker_.Unsettled(true), "");
  EXPECT_EQ(ReadFrom(0), "0-199");
}

TEST_F(TierUploadsTest, ARepeatedOrDeposedCommitChangesNothing) {
  Create({{"local.retention.bytes", "-2"}});
  WriteAndWait(20);
  const metadata::TierState first = State();
  WriteAndWait(20);
  EXPECT_EQ(ReasonOf(Try(metadata::UpdateTierCommand{Id(), LeaderEpoch(0), first.revision, first})),
            Reason::kVersionMismatch);
  LeadAt(2);
  EXPECT_EQ(
      ReasonOf(Try(metadata::UpdateTierCommand{Id(), LeaderEpoch(0), State().revision, first})),
      Reason::kFencedEpoch);
  PassDays(2);
  EXPECT_EQ(Keys().size(), 2u);
  DeleteBefore(10);
  EXPECT_EQ(
      ReasonOf(Try(metadata::UpdateTierCommand{Id(), LeaderEpoch(1), State().revision, first})),
      Reason::kInvalidArgument);
}

TEST_F(TierUploadsTest, ReplicasWithOtherSegmentsLeaveNoOrphan) {
  Create({{"segment.ms", "3000"}, {"local.retention.bytes", "300000"}});
  for (const int absent : {2, 3, 1}) {  // it copies into one segment what the others have in three
    Kill(absent);
    for (int i = 0; i < 3; ++i) WriteAndWait(10);
    StartAll();
    LeadAt(absent);
    WriteAndWait(110);
  }
  EXPECT_EQ(ReadFrom(0), "0-419");
  DeleteBefore(420);
  PassDays(2);
  EXPECT_THAT(Keys(), testing::IsEmpty());
}

TEST_F(TierUploadsTest, ALeaderWithoutABucketDeletesNothing) {
  Create({{"retention.bytes", "150000"}});
  WriteAndWait(100);
  Kill(2);
  At(2).UseBucket(nullptr);
  StartAll();
  LeadAt(2);
  WriteAndWait(300);
  for (const int id : {1, 2, 3}) EXPECT_EQ(LocalStart(id), 60);
  EXPECT_EQ(ReadFrom(0), "OVERLOADED");
  EXPECT_THAT(Findings(), HasSubstr("Broker 2 has no bucket"));
}

TEST_F(TierUploadsTest, UploadsContinueFromAStartWithinABatchPastTheirEnd) {
  Create();
  WriteAndWait(20);
  Set({{"remote.log.copy.disable", "true"}});
  WriteAndWait(180);
  EXPECT_EQ(State().end(), Offset(20));
  DeleteBefore(45);
  Set({{"remote.log.copy.disable", "false"}});
  Run(20s);
  EXPECT_EQ(State().released, Offset(180));
  EXPECT_EQ(ReadFrom(Earliest()), "45-199");
}

TEST_F(TierUploadsTest, TheStartSurvivesARestartOfTheOnlyReplica) {
  Create({{"durability", "async"}}, {2});
  WriteAndWait(200);
  DeleteBefore(15);
  Kill(2);
  StartAll();
  EXPECT_EQ(LocalStart(2), 180);
  EXPECT_EQ(ReadFrom(Earliest()), "15-199");
}

TEST_F(TierUploadsTest, DeletedRecordsStayDeletedAfterAFailover) {
  Create();
  WriteAndWait(200);
  refuses_ = [](const HttpCall&) { return true; };  // a deletion needs no bucket
  DeleteBefore(70);
  Kill(1);
  refuses_ = [](const HttpCall&) { return false; };
  EXPECT_EQ(ReadFrom(69), "OFFSET_OUT_OF_RANGE");
  EXPECT_EQ(ReadFrom(Earliest()), "70-199");
}

TEST_F(TierUploadsTest, APartitionThatIsIdleForAWeekKeepsAll) {
  Create({{"local.retention.ms", "1000"}, {"retention.ms", Cat(9 * 86'400'000)}});
  WriteAndWait(200);
  const std::vector<std::string> keys = Keys();
  PassDays(7);
  EXPECT_EQ(Keys(), keys);
  EXPECT_LE(Keys("/catalog/").size(), 6u);
  LeadAt(2);
  EXPECT_EQ(LocalStart(2), 200);
  EXPECT_EQ(ReadFrom(0), "0-199");
  PassDays(2);
  EXPECT_EQ(Earliest(), 200);
  EXPECT_EQ(Keys(), keys) << "they have a day of grace";
  PassDays(2);
  EXPECT_THAT(Keys(), testing::IsEmpty());
  WriteAndWait(20);
  EXPECT_EQ(ReadFrom(200), "200-219");
}

TEST_F(TierUploadsTest, RetentionCountsEachByteOnce) {
  Create({{"retention.bytes", "200000"}, {"local.retention.bytes", "150000"}});
  WriteAndWait(400);
  EXPECT_EQ(ReadFrom(Earliest()), "200-399");
}

TEST_F(TierUploadsTest, AClockThatOthersContradictDeletesNothing) {
  Create({{"retention.ms", "86400000"}});
  WriteAndWait(200);
  At(1).node().clock().JumpWall(72h);
  WriteAndWait(100);
  EXPECT_EQ(State().end(), Offset(300));
  EXPECT_EQ(Earliest(), 0);
  At(1).node().clock().JumpWall(-72h);
  Run(20s);
  PassDays(4);
  EXPECT_EQ(Earliest(), 300);
}

TEST_F(TierUploadsTest, TieringBeginsWhenEveryReplicaHasToldItsStart) {
  Create({{"remote.storage.enable", "false"}});
  Write(200);
  DeleteBefore(30);
  Kill(1);
  Set({{"remote.storage.enable", "true"}});
  Run(20s);
  EXPECT_THAT(Findings(), HasSubstr("when all replicas are running"));
  EXPECT_EQ(LocalStart(2), 30);
  StartAll();
  Run(20s);
  EXPECT_EQ(LocalStart(2), 180);
  EXPECT_EQ(ReadFrom(Earliest()), "30-199");
}

TEST_F(TierUploadsTest, OnlyBothSettingsEndTiering) {
  Create();
  WriteAndWait(200);
  using Update = metadata::UpdateTopicConfigCommand;
  for (const metadata::Command& refused : std::vector<metadata::Command>{
           Update{"t", {{"remote.storage.enable", "false"}}},
           Update{"t", {}, {"remote.storage.enable"}}, Update{"t", {{"cleanup.policy", "compact"}}},
           metadata::UpdateConfigCommand{.set = {{"topic.cleanup.policy", "compact"}}},
           metadata::CreateTopicCommand{.name = "u",
           .configs = {{"remote.storage.enable", "true"}, {"cleanup.policy", "compact"}}}}) {
    EXPECT_EQ(ReasonOf(Try(refused)), Reason::kInvalidConfig);
  }
  Set({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  WriteAndWait(100);
  EXPECT_FALSE(Try(Update{"t", {}, {"remote.log.delete.on.disable"}}).ok());
  EXPECT_EQ(ReadFrom(Earliest()), "180-299");
  PassDays(1);
  EXPECT_THAT(Keys(), testing::IsEmpty());
  EXPECT_FALSE(Partition().tier);
  DeleteBefore(190);
  Set({{"remote.storage.enable", "true"}});
  WriteAndWait(100);
  EXPECT_EQ(LocalStart(1), 360);
  EXPECT_EQ(ReadFrom(Earliest()), "190-399");
}

TEST_F(TierUploadsTest, TheObjectsOfADeletedTopicStayAndExplainThemselves) {
  Create();
  WriteAndWait(200);
  Change(metadata::DeleteTopicCommand{.name = "t", .purge = true});
  PassDays(3);
  ASSERT_EQ(Keys().size(), 10u);
  const auto trailer =
      broker::tier::DecodeTrailer(bucket_.s3.objects.at(Keys().back()).view()).value();
  EXPECT_EQ(Cat(trailer.topic, " ", trailer.head.base.value(), " ", trailer.head.end.value()),
            "t 0 200");
}

TEST_F(TierUploadsTest, AfterAnUncleanElectionTheBucketWins) {
  Create({{"min.insync.replicas", "1"}}, {2, 3});
  WriteAndWait(40);
  Kill(3);
  WriteAndWait(160);
  Kill(2);
  At(3).Start([](const absl::Status&) {});
  Run(20s);
  Change(metadata::ElectLeadersCommand{.topic = "t", .unclean = true});
  Run(5s);
  WriteAndWait(100);
  StartAll();
  EXPECT_EQ(ReadFrom(0), "0-299");
  EXPECT_EQ(Partition().in_sync_replicas.size(), 2u);
}

}  // namespace
}  // namespace catamaran::sim
