// A bucket that refuses or loses objects, and metadata that has gone back.
#include "storage/segment/cache_pool.h"
#include "tests/sim/stored_log.h"
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

class TierFailuresTest : public TieringFixture {
 protected:
  void ChangeObject(int64_t offset, size_t position) {
    Buffer& object = bucket_.s3.objects.at(KeyWith(offset));
    object = Buffer::FromString(std::string(object.view()).replace(position, 1, "!"));
    is_checked_ = false;
  }
};

TEST_F(TierFailuresTest, WhileTheBucketIsReadOnlyNoRecordLeavesTheDisks) {
  Create({{"local.retention.bytes", "-2"}});
  WriteAndWait(100);
  refuses_ = [](const HttpCall& call) { return call.method == "PUT"; };
  WriteAndWait(100);
  Set({{"local.retention.bytes", "0"}});
  Run(20s);
  EXPECT_EQ(LocalStart(1), 0);
  EXPECT_THAT(Findings(), HasSubstr("AccessDenied"));
  EXPECT_GT(At(1).counters().Get(broker::Gauge::kTierLag), 30);
  refuses_ = [](const HttpCall&) { return false; };
  Run(20s);
  EXPECT_EQ(LocalStart(1), 180);
  EXPECT_EQ(Findings(), "");
}

TEST_F(TierFailuresTest, AnEmptyBucketInThePlaceOfOursIsNoLoss) {
  Create();
  WriteAndWait(100);
  const auto serve = std::exchange(
      bucket_.serve, [this](BrokerId, const HttpCall& call) { return bucket_.other.Serve(call); });
  WriteAndWait(100);
  EXPECT_EQ(ReadFrom(0), "OVERLOADED");
  EXPECT_THAT(Findings(), HasSubstr("that a folder is mounted"));
  EXPECT_THAT(Repair(true), HasSubstr("that a folder is mounted"));
  EXPECT_THAT(Call(&broker::TierApi::EnableTiering, {}).status().ToString(), HasSubstr("--force"));
  EXPECT_THAT(bucket_.other.objects, testing::IsEmpty());
  bucket_.serve = serve;
  EXPECT_EQ(ReadFrom(0), "0-199");
}

TEST_F(TierFailuresTest, AnyObjectProvesTheBucketAfterItsMarkerIsLost) {
  Create({}, {1, 2, 3}, 2);
  WriteAndWait(100);
  Write(10, 1);
  Run(10s);
  is_checked_ = false;
  for (const char* part : {"/marker/", "/1/", "/catalog/"}) {
    for (const std::string& key : Keys(part)) checker_.Destroy(key);
  }
  EXPECT_THAT(Repair(false), HasSubstr("catamaran tier enable"));
  EXPECT_EQ(Call(&broker::TierApi::EnableTiering, {}).status(), absl::OkStatus());
  PassDays(2);
  EXPECT_EQ(Keys("/1/").size(), 1u);
  EXPECT_EQ(ReadFrom(0) + Findings(), "0-99");
}

TEST_F(TierFailuresTest, AnEmptiedBucketIsMarkedByForceAndFilledAgain) {
  Create({{"local.retention.bytes", "-2"}});
  WriteAndWait(100);
  for (const std::string& key : Keys("/")) checker_.Destroy(key);
  v1::EnableTieringRequest request;
  EXPECT_THAT(Call(&broker::TierApi::EnableTiering, request).status().ToString(),
              HasSubstr("--force"));
  request.set_force(true);
  EXPECT_EQ(Call(&broker::TierApi::EnableTiering, request).status(), absl::OkStatus());
  EXPECT_EQ(Repair(false), "");
  Run(10s);
  EXPECT_EQ(State().end(), Offset(100));
  EXPECT_EQ(Verify() + ReadFrom(0) + Findings(), "0-99");
}

TEST_F(TierFailuresTest, ALostHeadCostsOnlyItsOwnRecordsUntilItIsBack) {
  Create({{"local.retention.ms", "1000"}});
  WriteAndWait(100);
  LeadAt(2);
  WriteAndWait(10);
  ASSERT_EQ(LocalStart(2), 110);
  const auto lost = *bucket_.s3.objects.find(KeyWith(100));
  checker_.Destroy(lost.first);
  is_checked_ = false;
  WriteAndWait(40);
  EXPECT_EQ(State().end(), Offset(150));
  EXPECT_EQ(ReadFrom(0), "0-99 CORRUPT_LOG");
  EXPECT_EQ(Verify(), "100-109");
  const size_t objects = Keys().size();
  LeadAt(3);
  PassDays(3);
  EXPECT_EQ(Keys().size(), objects) << "the repairs that look again store nothing";
  EXPECT_THAT(Findings(), HasSubstr("offsets 100 to 109 of t-0"));
  EXPECT_EQ(ReadFrom(110), "110-149");
  bucket_.s3.objects.insert(lost);
  Run(90s);
  EXPECT_EQ(ReadFrom(0) + Findings(), "0-149");
}

TEST_F(TierFailuresTest, VerifyFindsChangedAndArchivedObjectsAndARepairKnowsThem) {
  Create();
  WriteAndWait(200);
  EXPECT_EQ(Verify(), "");
  refuses_ = [key = KeyWith(60)](const HttpCall& call) { return KeyOf(call) == key; };
  ChangeObject(20, 5'000);
  ChangeObject(120, 15'000);
  EXPECT_EQ(Verify(), "20-29 60-79 130-139");
  refuses_ = [](const HttpCall&) { return false; };
  EXPECT_EQ(Repair(false), "20-29 130-139");
  refuses_ = [](const HttpCall&) { return true; };
  EXPECT_THAT(Verify(), HasSubstr("AccessDenied"));
}

TEST_F(TierFailuresTest, AnUploadDuringAShortUnmountDoesNotCount) {
  Create();
  int left = 2;  // requests, from the first upload on
  bucket_.serve = [&, serve = bucket_.serve](BrokerId broker, const HttpCall& call) {
    if (left == 0 || (left == 2 && KeyOf(call).find("/0/") == std::string::npos))
      return serve(broker, call);
    --left;
    return bucket_.other.Serve(call);
  };
  WriteAndWait(20);
  EXPECT_EQ(bucket_.other.objects.size(), 1u);
  EXPECT_EQ(Keys(), std::vector{KeyWith(0)});
}

TEST_F(TierFailuresTest, WhatTheDisksStillHaveIsUploadedAgain) {
  Create({{"local.retention.bytes", "-2"}});
  WriteAndWait(200);
  checker_.Destroy(KeyWith(70));
  checker_.Destroy(KeyWith(199));  // with the head
  Set({{"local.retention.bytes", "0"}});
  Run(30s);
  EXPECT_EQ(LocalStart(1), 180);
  PassDays(3);
  EXPECT_EQ(checker_.Unsettled(true) + Findings(), "");
  EXPECT_EQ(ReadFrom(0), "0-199");
}

TEST_F(TierFailuresTest, AReaderRetriesADisksErrorIfTheBucketHasLostItsRecords) {
  Create({{"local.retention.bytes", "-2"}}, {1});
  WriteAndWait(60);
  checker_.Destroy(KeyWith(0));
  const auto fetch_while_the_disk_fails = [this](int64_t offset) {
    storage::TailPool().EvictAll();
    At(1).disk().SetFaults({.read_error = 1});
    const absl::Status status = Fetch(offset).status();
    At(1).disk().SetFaults({});
    Run(5s);
    return status.ok() ? "OK" : Cat(ReasonName(ReasonOf(status)));
  };
  EXPECT_EQ(fetch_while_the_disk_fails(40), "OK") << "the bucket has these";
  EXPECT_EQ(fetch_while_the_disk_fails(0), "STORAGE_FAILED");
  EXPECT_EQ(ReadFrom(0), "0-59");
}

TEST_F(TierFailuresTest, AChangedChunkIsReplacedAndNoLaterRepairTakesItBack) {
  Create({{"local.retention.bytes", "-2"}});
  WriteAndWait(40);
  ChangeObject(20, 15'000);
  Set({{"local.retention.ms", "1000"}});
  Run(30s);
  ASSERT_EQ(LocalStart(1), 40);
  Set({{"local.retention.ms", "-2"}});
  WriteAndWait(20);
  bucket_.s3.objects.erase(Keys().back());  // with the head
  EXPECT_EQ(Repair(false), "");
  PassDays(3);
  EXPECT_EQ(ReadFrom(0), "0-59");
}

TEST_F(TierFailuresTest, ARepairDownloadsAnOrphanButNotWhatWasCommitted) {
  Create();
  WriteAndWait(40);
  bool changes = true;
  bucket_.serve = [&, serve = bucket_.serve](BrokerId broker, HttpCall call) {
    if (call.body.size() > 20'000 && std::exchange(changes, false))
      call.body = Buffer::FromString(std::string(call.body.view()).replace(5'000, 1, "!"));
    return serve(broker, call);
  };
  WriteAndWait(360);
  is_checked_ = false;
  checker_.Destroy(KeyWith(40));   // only its changed twin is left
  checker_.Destroy(KeyWith(399));  // with the head
  std::set<std::string> downloaded;
  bucket_.on_send = [&](BrokerId, const HttpCall& call) {
    if (call.headers.contains("Range") && call.headers.at("Range").starts_with("bytes=0-"))
      downloaded.insert(KeyOf(call));
    return Duration(0);
  };
  EXPECT_EQ(Repair(false), "40-49");
  EXPECT_LE(downloaded.size(), 6u) << "of 19";
}

TEST_F(TierFailuresTest, ARepairTakesNoFailedUploadOfRecordsThatTheDisksHave) {
  Create();
  std::optional<HttpCall> failed;
  bucket_.serve = [&, serve = bucket_.serve](BrokerId broker, HttpCall call) {
    if (call.body.size() > 20'000 && !failed.has_value()) {
      failed = call;
      call.body = Buffer::FromString(std::string(call.body.view()).replace(15'000, 1, "!"));
    }
    return serve(broker, call);
  };
  // First the metadata names the committed upload, and then a later object does.
  for (const auto& [from, end] : {std::pair(0, 20), {20, 80}}) {
    Set({{"local.retention.bytes", "-2"}, {"local.retention.ms", "-2"}});
    failed.reset();
    WriteAndWait(end - from);
    for (const std::string& key : {KeyWith(from), KeyWith(end - 1)}) checker_.Destroy(key);
    EXPECT_EQ(Repair(false), "");
    Set({{"local.retention.ms", "1000"}});
    Run(30s);
    ASSERT_EQ(LocalStart(1), end);
    bucket_.s3.objects[KeyOf(failed.value())] =
        Buffer::FromString(std::string(failed->body.view()).replace(500, 1, "!"));  // a late PUT
    EXPECT_EQ(ReadFrom(0), Cat("0-", end - 1));
  }
}

TEST_F(TierFailuresTest, ARepairsManifestStaysForADayAfterAnUploadHasReplacedIt) {
  Create({{"local.retention.ms", "1000"}});
  WriteAndWait(60);
  checker_.Destroy(KeyWith(0));
  EXPECT_EQ(Repair(false), "0-19");
  EXPECT_EQ(Repair(true), "0-19 given up");
  PassDays(2);
  WriteAndWait(20);
  PassDays(1);
  EXPECT_EQ(Keys().size(), 4u);
  PassDays(1);
  EXPECT_EQ(Keys().size(), 3u);
}

TEST_F(TierFailuresTest, AStopAnswersAConfirmationThatWaits) {
  bucket_.on_send = [](BrokerId, const HttpCall&) { return 20s; };
  const auto confirmed = Await<bool>([this](auto done) {
    At(1).broker_node()->context().tier->Confirm(done);
    At(1).StopCleanly([] {});
  });
  EXPECT_EQ(ReasonOf(confirmed.status()), Reason::kOutcomeUnknown);
}

TEST_F(TierFailuresTest, TheScrubMissesAnObjectAndNothingIsDeletedUntilItIsBack) {
  Create();
  WriteAndWait(200);
  DeleteBefore(40);
  PassDays(1);
  const auto lost = *bucket_.s3.objects.find(KeyWith(60));
  checker_.Destroy(lost.first);
  PassDays(2);
  EXPECT_EQ(Keys().size(), 9u);
  LeadAt(2);
  WriteAndWait(100);
  EXPECT_THAT(Findings(), HasSubstr("offsets 60 to 79 of t-0"));
  EXPECT_EQ(LocalStart(2), 180);
  EXPECT_EQ(ReadFrom(40), "40-59 CORRUPT_LOG");
  bucket_.s3.objects.insert(lost);
  Run(90s);
  EXPECT_EQ(Findings(), "");
  EXPECT_EQ(ReadFrom(40), "40-299");
}

TEST_F(TierFailuresTest, APersonGivesUpOnlyWhatIsLost) {
  Create();
  WriteAndWait(400);
  ChangeObject(80, 5'000);
  EXPECT_EQ(ReadFrom(60), "60-79 CORRUPT_LOG");
  Run(5s);
  EXPECT_EQ(Repair(false), "80-89");
  checker_.Destroy(KeyWith(0));
  checker_.Destroy(KeyWith(170));  // with the pages for all before it
  EXPECT_EQ(Repair(true), "0-19 80-89 160-179") << "nobody has seen the new losses";
  EXPECT_EQ(Repair(false), "0-19 80-89 160-179");
  EXPECT_EQ(Earliest(), 0);
  EXPECT_EQ(Repair(true), "0-19 80-89 160-179 given up");
  WriteAndWait(100);
  PassDays(3);
  LeadAt(2);
  EXPECT_EQ(ReadFrom(Earliest()), "20-79 90-159 180-499");
  EXPECT_EQ(given_up_, "80-89;160-179;");
  EXPECT_EQ(Findings() + Repair(false), "");
}

TEST_F(TierFailuresTest, UploadsWaitAtABatchThatNoReplicaHas) {
  Create({{"local.retention.bytes", "-2"}}, {2});
  WriteAndWait(20);
  ASSERT_EQ(State().end(), Offset(20));
  Set({{"remote.log.copy.disable", "true"}});
  WriteAndWait(180);
  At(2).StopCleanly([] {});
  Run(10s);
  for (const auto& [name, bytes] : StoredLog::Read(At(2).disk(), "t-0").files) {
    if (!name.ends_with("000.log")) continue;
    const auto file = At(2).disk().Open("t-0/" + name, OpenMode::kCreate).value();
    ASSERT_TRUE(file->WriteAt(15'000, "!").ok() && file->WriteAt(45'000, "!").ok());
  }
  StartAll();
  Set({{"remote.log.copy.disable", "false"}});
  Run(20s);
  EXPECT_EQ(State().end(), Offset(40));
  EXPECT_EQ(ReadFrom(0), "0-39 CORRUPT_LOG") << "the bucket has the first damaged batch";
  Run(5s);
  checker_.Destroy(KeyWith(30));  // the disk still has these
  is_checked_ = false;
  EXPECT_EQ(Repair(true), "40-49") << "nobody has seen the loss";
  EXPECT_EQ(State().end(), Offset(40));
  EXPECT_EQ(Repair(true), "40-49 given up");
  Run(20s);
  EXPECT_EQ(ReadFrom(0), "0-39 50-199");
  EXPECT_EQ(given_up_, "40-49;");
}

TEST_F(TierFailuresTest, BesideACopyOfTheClusterNothingIsDeleted) {
  Create();
  WriteAndWait(200);
  DeleteBefore(100);
  PassDays(1);
  // It appears during the audit, so the controller hasn't seen it.
  bucket_.on_send = [this](BrokerId, const HttpCall& call) {
    if (KeyOf(call).ends_with("/0/"))
      bucket_.s3.objects[KeyOf(call).substr(0, 36) + "/catalog/0123456789abcdef"] =
          Buffer::Copy("theirs");
    return Duration(0);
  };
  PassDays(3);
  bucket_.on_send = [](BrokerId, const HttpCall&) { return Duration(0); };
  Set({{"retention.bytes", "150000"}});
  WriteAndWait(100);
  EXPECT_THAT(Findings(), HasSubstr("A copy of the cluster"));
  EXPECT_EQ(Cat(Keys().size(), " ", Earliest(), " ", LocalStart(1)), "15 100 180");
  EXPECT_TRUE(Call(&broker::TierApi::ConfirmBucket, {}).value().changed());
  PassDays(3);
  EXPECT_EQ(Cat(Keys().size(), " ", Earliest(), " ", LocalStart(1)), "8 140 240");
  EXPECT_EQ(Findings(), "");
}

TEST_F(TierFailuresTest, ALateCommandTiersNoTopicThatNoLongerAsksForIt) {
  Create({{"remote.storage.enable", "false"}});
  EXPECT_EQ(ReasonOf(Try(metadata::UpdateTierCommand{.partition = Id(),
                                                     .leader_epoch = Partition().leader_epoch,
                                                     .state = metadata::TierState()})),
            Reason::kInvalidArgument);
}

TEST_F(TierFailuresTest, CommitsOfTheTierDoNotPutOffTheSyncsOfAFollower) {
  Create({{"durability", "async"}, {"flush.ms", "8000"}, {"segment.bytes", "10000000"}});
  for (int second = 0; second < 12; ++second) {
    Write(10);
    Run(1s);
  }
  ASSERT_GT(State().end(), Offset(0));
  EXPECT_GT(LogAt(2)->synced_end(), Offset(0));
}

class TierRollbackTest : public TieringFixture {
 protected:
  TierRollbackTest() : TieringFixture(1) { is_checked_ = false; }
};

TEST_F(TierRollbackTest, AReaderOfAnOldEpochSkipsNoLostUpload) {
  Create({}, {1});
  WriteAndWait(110);
  Set({{"remote.log.copy.disable", "true"}});
  Write(40);
  const LeaderEpoch epoch = Partition().leader_epoch;
  Kill(1);
  StartAll();
  const raft::SimStoreDisk older = At(1).metadata_disk();
  Set({{"remote.log.copy.disable", "false"}});
  WriteAndWait(150);
  Kill(1);
  At(1).metadata_disk() = older;
  At(1).metadata_disk().Restart();
  StartAll();
  v1::FetchRequest request;
  request.set_last_read_epoch(epoch.value());
  const auto find_end = [&](auto done) { FindEndOfEpoch(Leader(), {}, {Id().topic}, epoch, done); };
  EXPECT_EQ(ReasonOf(Fetch(290, request).status()), Reason::kCorruptLog);
  EXPECT_EQ(ReasonOf(Await<broker::FoundOffset>(find_end).status()), Reason::kCorruptLog);
  EXPECT_EQ(Repair(false), "");
  EXPECT_EQ(NumberIn(Fetch(290, request).status(), "diverged_at"), 150);
  EXPECT_EQ(Await<broker::FoundOffset>(find_end).value().offset, Offset(150));
}

TEST_F(TierRollbackTest, ARepairAdoptsTheUploadsThatTheMetadataHasLost) {
  Create({}, {1});
  WriteAndWait(100);
  const raft::SimStoreDisk older = At(1).metadata_disk();
  WriteAndWait(200);
  Kill(1);
  At(1).metadata_disk() = older;
  At(1).metadata_disk().Restart();
  StartAll();
  EXPECT_THAT(Findings(),
              testing::AllOf(HasSubstr("rolled back"), HasSubstr("offsets 100 to 239")));
  EXPECT_EQ(ReadFrom(0), "0-99 CORRUPT_LOG");
  EXPECT_TRUE(Call(&broker::TierApi::ConfirmBucket, {}).value().changed());
  PassDays(3);
  EXPECT_EQ(Keys().size(), 15u);
  EXPECT_EQ(Repair(false), "");
  WriteAndWait(100);
  PassDays(3);
  EXPECT_EQ(ReadFrom(0), "0-399");
  EXPECT_EQ(Findings(), "");
}

}  // namespace
}  // namespace catamaran::sim
