// Rollbacks and copies of a cluster, together with lost objects: B8, B9 and Z8.
#include <cstdlib>

#include "tests/sim/tier/histories_fixture.h"

namespace catamaran::sim {
namespace {

TEST_F(TierHistoriesTest, TheRepairOfALostHeadTakesNothingOfAnAbandonedHistory) {
  WriteAndWait(100);
  ForkAndWrite(100);
  Confirm();
  WriteAndWait(160);
  Restart();
  Set({{"local.retention.ms", "-2"}});
  WriteAndWait(10);
  checker_.Destroy(OurKeys().back());  // the disk has its records
  WriteAndWait(10);
  EXPECT_EQ(State().end(), Offset(280));
  PassDays(3);
  EXPECT_EQ(ReadFrom(0) + Findings(), "0-279");
}

TEST_F(TierHistoriesTest, AnAbandonedObjectFillsNoHoleUnlessAPersonChoosesIt) {
  WriteAndWait(40);
  ForkAndWrite(20);
  Confirm();
  WriteAndWait(20);
  checker_.Destroy(OurKeys().back());
  EXPECT_EQ(Repair(false), "40-59");
  ASSERT_EQ(histories_.size(), 1u);
  EXPECT_EQ(histories_[0].id(), IdOf(*theirs_.begin()));
  EXPECT_EQ(histories_[0].newest_record_ms(), began_.value() + 59);
  PassDays(3);
  EXPECT_EQ(ReadFrom(0), "0-39 CORRUPT_LOG");
  EXPECT_EQ(Repair(false, {histories_[0].id()}), "") << "the sweep has waited";
  EXPECT_THAT(Fetch(40).value().records(0).value(), testing::StartsWith("40x"));
}

TEST_F(TierHistoriesTest, ARestoreTakesTheConfirmedHistoryAlsoOfADeletedTopic) {
  WriteAndWait(40);
  ForkAndWrite(200);
  Confirm();
  WriteAndWait(60);
  Purge();
  const auto restored = RestoreAsSaved();
  ASSERT_EQ(restored.status(), absl::OkStatus());
  EXPECT_THAT(restored->notes(), testing::Contains(HasSubstr(IdOf(*theirs_.begin()))));
  EXPECT_EQ(restored->partitions(0).end_offset(), 100);
  EXPECT_EQ(ReadFrom(0), "0-99");
}

TEST_F(TierHistoriesTest, BeforeTheConfirmationARestoreSavesTheUploadsAfterTheBackup) {
  WriteAndWait(40);
  ForkAndWrite(60);
  ASSERT_THAT(Findings(), HasSubstr("rolled back"));
  EXPECT_EQ(RestoreAsSaved().value().partitions(0).end_offset(), 100);
  Confirm();
  EXPECT_EQ(Findings(), "");
}

TEST_F(TierHistoriesTest, WhereTwoHistoriesCompeteARestoreNeedsAChoice) {
  WriteAndWait(40);
  ForkAndWrite(100);
  WriteAndWait(60);
  const std::string ours = IdOf(OurKeys().back());
  EXPECT_THAT(RestoreAsSaved().status().ToString(),
              testing::AllOf(HasSubstr(ours), HasSubstr(IdOf(*theirs_.begin()))));
  v1::RestoreTopicRequest request;
  request.add_histories("0000000a");
  EXPECT_THAT(RestoreAsSaved(request).status().ToString(), HasSubstr("No partition"));
  request.set_histories(0, ours);
  EXPECT_EQ(RestoreAsSaved(request).status(), absl::OkStatus());
  EXPECT_EQ(ReadFrom(0), "0-99");
}

TEST_F(TierHistoriesTest, DeletedRecordsOfTwoHistoriesNeedAChoice) {
  WriteAndWait(40);
  ForkAndWrite(60);
  Confirm();
  WriteAndWait(120);
  const std::string ours = IdOf(OurKeys().back());
  DeleteBefore(160);
  Run(5s);
  v1::RestoreTopicRequest request;
  request.set_include_deleted(true);
  EXPECT_THAT(RestoreAsSaved(request).status().ToString(), HasSubstr(ours));
  request.add_histories(ours);
  ASSERT_EQ(RestoreAsSaved(request).status(), absl::OkStatus());
  EXPECT_EQ(ReadFrom(0), "0-159");
}

TEST_F(TierHistoriesTest, UploadsThatNoCatalogNamesNeedAChoiceAfterAConfirmation) {
  WriteAndWait(40);
  const std::string ours = IdOf(Keys().back());
  Fork([&] {
    Run(10s);
    refuses_ = [](const HttpCall& call) {
      return call.method == "PUT" && absl::StrContains(KeyOf(call), "catalog/");
    };
    WriteAndWait(20);
  });
  refuses_ = [](const HttpCall&) { return false; };
  ForkAndWrite(0);
  Confirm();
  Purge();
  EXPECT_THAT(RestoreAsSaved().status().ToString(), HasSubstr(ours));
  v1::RestoreTopicRequest request;
  request.add_histories(ours);
  EXPECT_EQ(RestoreAsSaved(request).value().partitions(0).end_offset(), 40);
}

TEST_F(TierHistoriesTest, AHistoryThatARepairNamesCanBeLookedAt) {
  WriteAndWait(40);
  ForkAndWrite(20);
  Confirm();
  WriteAndWait(40);
  checker_.Destroy(OurKeys().at(2));
  ASSERT_EQ(Repair(false), "40-59");
  v1::RestoreTopicRequest request;
  request.add_histories(histories_.at(0).id());
  ASSERT_EQ(RestoreAsSaved(request).status(), absl::OkStatus());
  EXPECT_THAT(Fetch(40).value().records(0).value(), testing::StartsWith("40x"));
}

TEST_F(TierHistoriesTest, TheOtherHistoryStaysForADayAfterTheConfirmation) {
  WriteAndWait(40);
  Fork([&] { WriteAndWait(20); });
  Restart();
  WriteAndWait(60);
  PassDays(2);
  Confirm();
  PassDays(1);
  EXPECT_THAT(Keys(), testing::IsSupersetOf(theirs_));
  PassDays(2);
  EXPECT_EQ(Keys(), OurKeys());
}

TEST_F(TierHistoriesTest, RecordsThatTheEndOfTieringHasDeletedComeBack) {
  WriteAndWait(100);
  Set({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  Run(5s);
  v1::RestoreTopicRequest request;
  request.set_include_deleted(true);
  ASSERT_EQ(RestoreAsSaved(request).status(), absl::OkStatus());
  EXPECT_EQ(ReadFrom(0), "0-99");
}

// Neither the head nor a run names the two leaders that have uploaded the deleted records.
TEST_F(TierHistoriesTest, AnOrphanAmongDeletedRecordsIsNoLoss) {
  WriteAndWait(20);
  WriteWithOrphans();
  Restart();
  WriteAndWait(20);
  DeleteBefore(60);
  WriteAndWait(20);  // its manifest lacks the deleted records
  ASSERT_EQ(broker::tier::DecodeRow(State().manifest).value().base, Offset(60));
  v1::RestoreTopicRequest request;
  request.set_include_deleted(true);
  ASSERT_EQ(RestoreAsSaved(request).status(), absl::OkStatus());
  EXPECT_EQ(ReadFrom(0), "0-79");
}

// The parameter is the log start offset. At 20, no run proves the first object. At 60, there are no
// runs, and the restore must find the head.
class TierOrphansTest : public TierHistoriesTest, public testing::WithParamInterface<int> {};

TEST_P(TierOrphansTest, DeletedRecordsComeBackWithoutAChoiceOrALoss) {
  WriteAndWait(20);
  Restart();
  WriteAndWait(20);
  DeleteBefore(20);
  WriteWithOrphans();  // their manifests lack the first object
  if (GetParam() > 20) DeleteBefore(GetParam());
  Run(5s);
  v1::RestoreTopicRequest request;
  request.set_include_deleted(true);
  ASSERT_EQ(RestoreAsSaved(request).status(), absl::OkStatus());
  EXPECT_EQ(ReadFrom(0), "0-59");
}
INSTANTIATE_TEST_SUITE_P(Starts, TierOrphansTest, testing::Values(20, 60));

class TierHistoriesFaultsTest : public TierHistoriesTest, public testing::WithParamInterface<int> {
 protected:
  TierHistoriesFaultsTest() : TierHistoriesTest(GetParam() % 5 == 4 ? 3 : 1) {}

  void WriteSome() {
    Write(10 * static_cast<int>(random_.Between(1, 7)));
    Run(20s);
  }
  // Only the offsets of its own leaf are excused, and only those that have left the disks.
  void LoseAnObject() {
    const std::vector<std::string> keys = OurKeys();
    if (keys.empty()) return;
    const std::string& key = random_.OneIn(2) ? keys.back() : keys[random_.Below(keys.size())];
    const auto leaf = broker::tier::DecodeTrailer(bucket_.s3.objects.at(key).view()).value().leaf;
    for (int64_t at = leaf ? leaf->base.value() : 0; leaf && at < leaf->end.value(); at += 10) {
      if (at < State().released.value()) excused_.insert(at);
    }
    checker_.Destroy(key);
  }
  void Step() {
    switch (random_.Below(9)) {
      case 0:
        return Restart();
      case 1:
        return Fork(
            [this] {
              for (int64_t i = random_.Between(1, 4); i > 0; --i)
                random_.OneIn(2) ? Restart() : WriteSome();
              WriteSome();
            },
            /*is_snapshot=*/random_.OneIn(3));
      case 2:
        return Confirm();
      case 3:
      case 4:
        return LoseAnObject();
      case 5:
        if (random_.OneIn(2)) return PassDays(2);
        Repair(false);
        return;
      case 6:
        return Set({{"local.retention.ms", random_.OneIn(2) ? "-2" : "1000"}});
      default:
        return WriteSome();
    }
  }
  // The first offsets of the batches that a consumer doesn't get.
  std::set<int64_t> Unread() {
    std::set<int64_t> unread;
    for (int64_t at = 0; at < ends_[0]; at += 10) unread.insert(at);
    for (int64_t at = 0; at < ends_[0]; at += 10) {
      for (int tries = 0; tries < 2 && unread.contains(at); ++tries) {
        const v1::FetchResponse fetched = Fetch(at).value_or(v1::FetchResponse());
        for (const v1::StoredRecord& record : fetched.records()) {
          EXPECT_EQ(StripSpaces(record.value()).substr(0, 8), Cat(record.offset())) << "B8";
          unread.erase(record.offset());
        }
      }
    }
    return unread;
  }

  Random random_{static_cast<uint64_t>(GetParam())};
  std::set<int64_t> excused_;  // the first offsets of batches
};

TEST_P(TierHistoriesFaultsTest, ReadersGetOnlyOurRecordsAndAllThatStillExist) {
  WriteSome();
  for (int i = 0; i < 16 && !HasFailure(); ++i) {
    Step();
    Run(5s);
    if (random_.OneIn(3)) Unread();
    for (const auto& each : brokers_) each->broker_node()->context().tier->CheckInvariants();
  }
  Confirm();
  // A restore has no disks to help it, so it can lack more.
  if (random_.OneIn(2)) {
    const bool is_purged = random_.OneIn(2);
    if (is_purged) Purge();
    if (const auto restored = RestoreAsSaved(); restored.ok()) {
      Unread();
    } else if (!is_purged || !absl::StrContains(restored.status().message(), "with --history")) {
      EXPECT_THAT(restored.status().ToString(), HasSubstr("has no objects"));
    }
    topic_ = "t";
    if (is_purged) return;
  }
  Verify();  // nobody repairs by hand
  Run(20s);
  WriteSome();
  EXPECT_EQ(State().end(), Offset(ends_[0])) << "B9: the uploads wait";
  Restart();  // the cache can still have a lost object's records
  const std::set<int64_t> unread = Unread();
  EXPECT_THAT(unread, testing::IsSubsetOf(excused_)) << "B9";
  EXPECT_EQ(unread.empty(), Findings().empty());
  Repair(false);
  Repair(true);
  PassDays(3);
  EXPECT_EQ(Verify() + Findings(), "");
  EXPECT_EQ(Unread(), unread);
}

// CATAMARAN_HISTORY_SEEDS=FIRST-LAST runs others.
auto HistorySeeds() {
  const char* const text = std::getenv("CATAMARAN_HISTORY_SEEDS");
  const std::vector<std::string_view> bounds = Split(text == nullptr ? "0-9" : text, '-');
  return testing::Range(ParseNumber<int32_t>(bounds.at(0)).value(),
                        ParseNumber<int32_t>(bounds.at(1)).value() + 1);
}
INSTANTIATE_TEST_SUITE_P(Seeds, TierHistoriesFaultsTest, HistorySeeds());

}  // namespace
}  // namespace catamaran::sim
