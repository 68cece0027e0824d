// What real stores do: they deny reads, archive objects and fall silent. And what must work without
// the bucket.
#include "broker/service/admin/loss_findings.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/replay.h"
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

class TierStoresTest : public TieringFixture {
 protected:
  TierStoresTest() : TieringFixture(1) {}

  void AppendAt(TimestampMs time) {
    BatchBuilder builder({});
    for (int64_t at = ends_[0]; at < ends_[0] + 10; ++at)
      builder.Add(time, std::nullopt, Cat(at, std::string(1'000, ' ')));
    Append(builder.Build().value());
  }
  // -2: it fails.
  int64_t TryFind(TimestampMs time) {
    const broker::OffsetQuery query{.partition = {Id().topic}, .at_or_after = time};
    const auto found =
        Await<broker::FoundOffset>([&](auto done) { FindOffset(Leader(), {}, query, done); });
    return found.ok() ? found->offset.value() : -2;
  }
  // Of the fetches of 20 s that each wait for 500 ms.
  int EmptyAnswers() {
    v1::FetchRequest request;
    request.set_max_wait_ms(500);
    int count = 0;
    for (const MonotonicTime end = world_.Now() + 20s; world_.Now() < end; Run(500ms))
      count += Fetch(0, request).ok();
    return count;
  }
  absl::StatusOr<v1::FetchResponse> FetchBriefly(int64_t offset, int wait_ms) {
    v1::FetchRequest request;
    request.set_max_wait_ms(wait_ms);
    return Fetch(offset, request);
  }
  // Asks for each chunk below `end`, and finishes none. About 18 fill the cache for 5 s.
  void AbandonReads(int64_t end) {
    bucket_.on_send = [](BrokerId, const HttpCall&) { return Duration(20ms); };
    for (int64_t at = 0; at < end; at += 10) EXPECT_TRUE(FetchBriefly(at, 1).ok());
    Run(500ms);  // for the pages
  }
  // What health would advise if the topic were damaged, and followed a mirror.
  std::string AdviceForDamagedCopy(std::string_view name) {
    const metadata::ImageRef image = Running().metadata()->image();
    const TopicId topic = image->FindTopic(name)->id;
    internal::v1::MetadataRecord record;
    metadata::WriteTopicMirror(topic, {.mirror = "old"}, &record);
    metadata::ImageBuilder builder(image);
    EXPECT_EQ(builder.Replay(record), absl::OkStatus());
    broker::Losses::View losses;
    losses.unreadable[{topic, PartitionIndex(0)}].range = {Offset(0), Offset(10)};
    broker::StorageTrouble trouble;
    AddLosses(losses, *builder.Build().value().image, BrokerId(1), &trouble);
    return trouble.losses[broker::HealthKind::kRecordsUnreadable][BrokerId(1)].action;
  }
};

// As after a change to a KMS key for which the broker lacks kms:Decrypt.
TEST_F(TierStoresTest, ADeniedReadBackLeavesOneObjectHoweverLongItLasts) {
  Create({}, {1});
  WriteAndWait(20);
  refuses_ = [this, old = bucket_.s3.objects](const HttpCall& call) {
    const std::string key = KeyOf(call);
    return call.method == "GET" && bucket_.s3.objects.contains(key) && !old.contains(key);
  };
  const int64_t uploaded = At(1).counters().Get(broker::Counter::kTierUploadedBytes);
  Write(20);
  Run(2min);
  EXPECT_EQ(Keys().size(), 2u);
  EXPECT_LE(Keys("/check/").size(), 1u);
  EXPECT_LT(At(1).counters().Get(broker::Counter::kTierUploadedBytes) - uploaded, 30'000);
  EXPECT_THAT(Findings(), HasSubstr("kms:Decrypt"));
  refuses_ = [](const HttpCall&) { return false; };
  Run(10s);
  EXPECT_EQ(State().end(), Offset(40));
  EXPECT_EQ(Findings(), "");
}

TEST_F(TierStoresTest, UploadsPauseForLongerAndLongerIfOnlyTheProbeIsReadBack) {
  Create({}, {1});
  refuses_ = [](const HttpCall& call) {
    return call.method == "GET" && KeyOf(call).find("/0/") != std::string::npos;
  };
  Write(20);
  Run(2min);
  EXPECT_LE(Keys().size(), 8u) << "40 with the usual pauses";
  EXPECT_THAT(Findings(), HasSubstr("uploads pause for"));
  refuses_ = [](const HttpCall&) { return false; };
  Run(2min);
  EXPECT_EQ(State().end(), Offset(20));
  EXPECT_EQ(Findings(), "");
}

TEST_F(TierStoresTest, ARepairEndsThePauseOfUploads) {
  Create({}, {1});
  WriteAndWait(20);
  refuses_ = [old = bucket_.s3.objects](const HttpCall& call) {
    const std::string key = KeyOf(call);
    return call.method == "GET" && key.find("/0/") != std::string::npos && !old.contains(key);
  };
  Write(20);
  Run(2min);
  refuses_ = [](const HttpCall&) { return false; };
  WriteAndWait(20);
  ASSERT_EQ(State().end(), Offset(20));
  EXPECT_THAT(Findings(), HasSubstr("'catamaran tier repair' ends it"));
  EXPECT_EQ(Repair(false), "");
  EXPECT_EQ(State().end(), Offset(60));
}

TEST_F(TierStoresTest, ADamagedCopyIsDeletedOnlyAfterARepairAndNeverIfItIsProtected) {
  Create({}, {1});
  WriteAndWait(20);
  EXPECT_THAT(AdviceForDamagedCopy("t"), testing::ContainsRegex("tier repair.*delete the topic"));
  Change(metadata::CreateTopicCommand{.name = "plain"});
  EXPECT_THAT(AdviceForDamagedCopy("plain"), HasSubstr("delete the topic"));
  Change(metadata::UpdateTopicConfigCommand{"plain", {{"protected", "true"}}});
  EXPECT_THAT(AdviceForDamagedCopy("plain"), testing::Not(HasSubstr("delete the topic")));
}

TEST_F(TierStoresTest, TheDailyCheckFindsOneArchivedObjectUntilItIsRestored) {
  Create({}, {1});
  WriteAndWait(400);
  const std::string key = KeyWith(0);  // it has no page that leads to other objects
  bucket_.s3.archived = {key};
  PassDays(2);
  EXPECT_THAT(Findings(), HasSubstr("has archived 1 of the partition's objects, and " + key));
  EXPECT_FALSE(State().is_damaged());
  bucket_.s3.restored = {key};
  Run(70s);
  EXPECT_EQ(Findings(), "");
  EXPECT_EQ(ReadFrom(0), "0-399");
}

TEST_F(TierStoresTest, ABusyBucketGivesAReaderNoEmptyAnswersBetweenItsErrors) {
  Create({}, {1});
  WriteAndWait(100);
  const auto serve = std::exchange(
      bucket_.serve, [](BrokerId, const HttpCall&) { return S3Refusal(503, "SlowDown"); });
  EXPECT_LE(EmptyAnswers(), 2) << "until the first download has failed";
  EXPECT_EQ(EmptyAnswers(), 0);
  bucket_.serve = serve;
  EXPECT_EQ(ReadFrom(0), "0-99");
}

TEST_F(TierStoresTest, ASilentBucketGivesAReaderErrorsAfterFourSeconds) {
  Create({}, {1});
  WriteAndWait(100);
  bucket_.faults.lost = 1;
  EXPECT_LE(EmptyAnswers(), 4);
  EXPECT_EQ(EmptyAnswers(), 0);
}

TEST_F(TierStoresTest, AReaderThatWaitsForRoomInTheCacheGetsNoError) {
  Create({}, {1});
  WriteAndWait(700);
  AbandonReads(500);
  const MonotonicTime began = world_.Now();
  absl::StatusOr<v1::FetchResponse> fetched = FetchBriefly(550, 100);
  while (fetched.ok() && fetched->records().empty() && world_.Now() < began + 30s)
    fetched = FetchBriefly(550, 100);
  ASSERT_EQ(fetched.status(), absl::OkStatus());
  EXPECT_FALSE(fetched->records().empty());
  EXPECT_GT(world_.Now() - began, 5s) << "it has waited";
}

TEST_F(TierStoresTest, LookUpsPassTheChunksThatConsumersWaitFor) {
  Create({}, {1});
  WriteAndWait(700);
  AbandonReads(580);
  const auto waits = [this](int64_t at) { return FetchBriefly(at, 1).value().records().empty(); };
  ASSERT_TRUE(waits(580) && waits(590));
  Run(2s);
  EXPECT_EQ(TryFind(began_ + 595), 595) << "its chunk was at the end of the queue";
  EXPECT_TRUE(waits(580));
  Run(3s);
  EXPECT_EQ(TryFind(began_ + 605), 605) << "nobody has asked for its chunk";
}

TEST_F(TierStoresTest, ATimeThatOnlyTheDiskCanHaveIsFoundWithoutTheBucket) {
  Create({{"local.retention.bytes", "100000"}}, {1});
  WriteAndWait(300);
  const int64_t local = LocalStart(1);
  ASSERT_GT(local, 0);
  ASSERT_EQ(State().end(), Offset(300));
  refuses_ = [](const HttpCall&) { return true; };
  Kill(1);
  StartAll();
  for (int64_t at = local; at < 300; at += 7) EXPECT_EQ(TryFind(began_ + at), at);
  EXPECT_EQ(TryFind(began_ + local - 1), -2);
}

TEST_F(TierStoresTest, ALateTimestampInTheBucketComesBeforeThoseOnTheDisk) {
  Create({{"local.retention.bytes", "100000"}}, {1});
  Write(10);
  AppendAt(began_ + 280);
  for (int i = 0; i < 4; ++i) WriteAndWait(70);  // so that later releases pass it unread
  ASSERT_GT(LocalStart(1), 60);
  EXPECT_EQ(TryFind(began_ + 280), 10);
  EXPECT_EQ(TryFind(began_ + 281), 281);
}

TEST_F(TierStoresTest, OldRecordsLeaveTheDiskByTheirOwnTimeOnceTheyAreUploaded) {
  constexpr int64_t kDayMs = 86'400'000;
  Create({{"local.retention.bytes", "-2"},
          {"local.retention.ms", Cat(kDayMs)},
          {"retention.ms", Cat(365 * kDayMs)}},
         {1});
  refuses_ = [](const HttpCall& call) { return call.method == "PUT"; };
  for (int i = 0; i < 12; ++i) AppendAt(began_ - 100 * kDayMs);
  WriteAndWait(100);
  EXPECT_EQ(LocalStart(1), 0);
  refuses_ = [](const HttpCall&) { return false; };
  Run(20s);
  EXPECT_EQ(LocalStart(1), 120) << "today's records stay";
  EXPECT_EQ(ReadFrom(0), "0-219");
}

TEST_F(TierStoresTest, DownloadsWaitForTheirTurnOnlyWhileProducersWrite) {
  Create({}, {1}, 2);
  WriteAndWait(400);
  Leader().replicas->SetOldReadsPercent(1);
  const auto delayed = [this] { return At(1).counters().Get(broker::Counter::kFetchDelayed); };
  EXPECT_EQ(ReadFrom(200), "200-399");
  EXPECT_EQ(delayed(), 0);
  EXPECT_EQ(ReadFrom(0, {}, [this] { Write(10, 1); }), "0-399");
  EXPECT_GT(delayed(), 0);
}

}  // namespace
}  // namespace catamaran::sim
