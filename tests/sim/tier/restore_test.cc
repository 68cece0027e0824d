// Z1 to Z6 of broker/mirror/restore/README.md.
#include <cstdlib>

#include "base/batch/marker.h"
#include "base/versions/message_text.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/service/schemas/drafts.h"
#include "metadata/image/schema_rules.h"
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

class TierRestoreTest : public TieringFixture {
 protected:
  explicit TierRestoreTest(int brokers = 3) : TieringFixture(brokers) { request_.set_topic("t"); }

  metadata::ImageRef Image() { return Running().metadata()->image(); }
  void Delete() { Change(metadata::DeleteTopicCommand{.name = "t", .purge = true}); }
  // Each object has 20 records.
  void Upload(int objects) {
    for (int i = 0; i < objects; ++i) {
      Set({{"remote.log.copy.disable", "true"}});
      Write(20);
      Set({{"remote.log.copy.disable", "false"}});
      Run(3s);
    }
    Run(10s);
  }
  void WriteAs(int producer, bool is_transactional = true) {
    Append(NextBatch(0, {.producer_id = ProducerId(producer),
                         .producer_epoch = ProducerEpoch(0),
                         .base_sequence = Sequence(10 * batches_[producer]++),
                         .transactional = is_transactional}),
           0, TransactionNumber(is_transactional ? ended_[producer] + 1 : 0));
  }
  void End(int producer, bool commits) {
    Append(EncodeMarker(
        {{ProducerId(producer), ProducerEpoch(0)}, TransactionNumber(++ended_[producer]), commits},
        began_));
  }
  void StopCatalogs() {
    refuses_ = [](const HttpCall& call) {
      return call.method == "PUT" && KeyOf(call).find("/catalog/") != std::string::npos;
    };
  }
  void Register(const std::string& subject, const std::string& text,
                std::vector<metadata::SchemaReference> references = {}) {
    broker::SchemaDraft draft{.subject = subject,
                              .schema = {.text = text, .references = references}};
    ASSERT_EQ(broker::CompleteDraft(*Image(), false, &draft).status(), absl::OkStatus());
    Change(draft);
  }
  void Remove(const std::string& subject) {
    for (const bool permanent : {false, true})
      Change(metadata::DeleteSchemasCommand{subject, {1}, permanent});
  }

  absl::Status Ask() {
    CATAMARAN_ASSIGN_OR_RETURN(response_, Call(&broker::TierApi::RestoreTopic, request_));
    for (const std::string& note : response_.notes()) notes_ += note;
    return absl::OkStatus();
  }
  // What a consumer then reads, the lost offsets, or the error.
  std::string Restore() {
    for (int i = 0; i < 300; ++i) {
      const absl::Status status = Ask();
      request_.clear_accept_loss_revision();
      if (!status.ok()) return status.ToString();
      Run(1s);
      if (response_.finished()) return ReadFrom(Earliest());
      for (const v1::RestoredPartition& each : response_.partitions()) {
        if (each.has_lost())
          return Cat("lost ", each.lost().first_offset(), "-", each.lost().last_offset());
      }
    }
    return versions::OneLineText(response_);
  }
  std::string Accept(int64_t revision) {
    request_.set_accept_loss_revision(revision);
    return Restore();
  }
  std::string Health() {
    broker::StorageTrouble trouble;
    Leader().mirrors->AddFindings(&trouble);
    return trouble.losses.empty() ? "" : trouble.losses.begin()->second.begin()->second.message;
  }

  v1::RestoreTopicRequest request_;
  v1::RestoreTopicResponse response_;
  std::string notes_;
  std::map<int, int> batches_;  // by producer
  std::map<int, int> ended_;
};

TEST_F(TierRestoreTest, BeginsAtTheCatalogsStartAndEndsAfterIt) {
  Create({}, {1, 2, 3}, 2);
  Upload(3);
  DeleteBefore(25);
  Run(10s);
  StopCatalogs();
  Upload(2);
  Delete();
  const auto listed = Call(&broker::TierApi::ListStoredTopics, v1::ListStoredTopicsRequest());
  EXPECT_EQ(listed.value().topics().at(0).newest_record_ms(), began_.value() + 99);
  EXPECT_EQ(Restore(), "25-99");
  EXPECT_EQ(response_.partitions_size(), 2);
  Write(10);
  EXPECT_EQ(ends_[0], 1'000'000'110);
  Change(metadata::CreatePartitionsCommand{"t", 3});
  request_.set_accept_loss_revision(response_.revision());
  EXPECT_EQ(Ask(), absl::OkStatus());
}

TEST_F(TierRestoreTest, KeepsOldRecordsAndTakesWritesWhateverWasStored) {
  Create({{"retention.ms", "3600000"}});
  Upload(2);
  Set({{"writes", "off"}});
  Run(10s);
  const std::string folder = Id().topic.uuid.ToString();
  Delete();
  const std::vector<std::string> objects = Keys(folder);
  EXPECT_EQ(Restore(), "0-39");
  EXPECT_THAT(notes_, HasSubstr("retention.ms=-1 instead of 3600000"));
  PassDays(3);
  EXPECT_EQ(ReadFrom(0), "0-39");
  EXPECT_EQ(Keys(folder), objects);
  Write(10);
}

TEST_F(TierRestoreTest, NeedsNoCatalogAndPassesWhatRetentionHasSwept) {
  StopCatalogs();
  Create();
  Upload(5);
  DeleteBefore(40);
  PassDays(3);
  Delete();
  request_.set_partition_count(3);
  EXPECT_EQ(Restore(), "40-99");
  EXPECT_EQ(response_.partitions_size(), 3);
  EXPECT_THAT(notes_, HasSubstr("No catalog"));
}

TEST_F(TierRestoreTest, OneOfTwoTopicsWithANameIsChosenByItsFolder) {
  std::vector<std::string> folders;
  for (const int objects : {1, 4}) {
    ends_.clear();
    Create();
    Upload(objects);
    folders.push_back(Cat(Image()->cluster_id().uuid.ToString(), "/", Id().topic.uuid.ToString()));
    EXPECT_THAT(Restore(), HasSubstr("already exists"));
    Delete();
  }
  EXPECT_THAT(Restore(), testing::AllOf(HasSubstr(folders[0]), HasSubstr(folders[1])));
  request_.set_folder(folders[1] + "/0");
  EXPECT_THAT(Restore(), HasSubstr("A folder is"));
  request_.set_folder(folders[1]);
  request_.set_from_ms(began_.value() + 55);
  EXPECT_EQ(Restore(), "40-79");
  request_.set_folder(folders[0]);
  EXPECT_THAT(Restore(), HasSubstr("already exists"));
}

TEST_F(TierRestoreTest, TransactionsKeepTheirOutcomesWithoutTheirMarkers) {
  Create();
  for (const int producer : {1, 2, 1, 3}) WriteAs(producer);
  End(1, /*commits=*/true);
  End(2, /*commits=*/false);
  Run(20s);
  ASSERT_EQ(State().end(), Offset(30));
  Delete();
  EXPECT_EQ(Restore(), "0-9 20-29");
}

TEST_F(TierRestoreTest, AProducerCanStartOverOrContinue) {
  Create();
  for (const int producer : {1, 2}) WriteAs(producer, /*is_transactional=*/false);
  Run(20s);
  Delete();
  ASSERT_EQ(Restore(), "0-19");
  batches_ = {{1, 0}, {2, 5}};
  WriteAs(1, /*is_transactional=*/false);
  ASSERT_EQ(ends_[0], 1'000'000'030) << "it counts as a duplicate";
  WriteAs(2, /*is_transactional=*/false);
}

// The third object has a page of the first three, and the last one the head.
TEST_F(TierRestoreTest, EachLossStopsUntilItIsAcceptedOrPutBack) {
  Create();
  Upload(10);
  const std::vector<std::string> keys = {KeyWith(40), KeyWith(60), KeyWith(120), KeyWith(180)};
  Delete();
  const Buffer saved = bucket_.s3.objects.at(keys[2]);
  for (const std::string& key : keys) checker_.Destroy(key);
  ASSERT_EQ(Restore(), "lost 40-79");
  const int64_t first = response_.revision();
  Run(2s);
  EXPECT_THAT(Health(), HasSubstr("The restore of t-0 has stopped"));
  ASSERT_EQ(Accept(first), "lost 120-139");
  ASSERT_EQ(Accept(first), "lost 120-139");
  bucket_.s3.objects[keys[2]] = saved;
  Run(20s);
  ASSERT_EQ(Restore(), "lost 180-199");
  EXPECT_TRUE(Partition().is_fed());
  EXPECT_GT(LocalStart(Partition().leader.value()), 0) << "it's tiered during the copy";
  EXPECT_EQ(Accept(response_.revision()), "0-39 80-179");
  Run(2s);
  EXPECT_EQ(Health(), "");
}

TEST_F(TierRestoreTest, AFailedUploadHidesNoRecords) {
  StopCatalogs();
  Create();
  Upload(3);
  const std::string last = KeyWith(40);
  Delete();
  bucket_.s3.objects[last.substr(0, last.size() - 8) + "00000000"] =
      bucket_.s3.objects.at(last).Sub(0, 1'000);
  EXPECT_EQ(Restore(), "0-59");
}

TEST_F(TierRestoreTest, DeletedRecordsComeBackAndTheSweepWaitsForThat) {
  Create();
  Upload(4);
  DeleteBefore(65);
  LeadAt(2);
  Upload(1);  // its manifest lacks the first three objects
  const std::string folder = Id().topic.uuid.ToString();
  const std::string first = Keys(folder).front();
  refuses_ = [first](const HttpCall& call) { return call.method == "GET" && KeyOf(call) == first; };
  request_.set_new_name("saved");
  request_.set_include_deleted(true);
  ASSERT_EQ(Ask(), absl::OkStatus());
  PassDays(3);
  EXPECT_EQ(Keys(folder).size(), 5u);
  refuses_ = [](const HttpCall&) { return false; };
  Run(10s);
  topic_ = "saved";
  EXPECT_EQ(Restore(), "0-99");
  PassDays(2);
  EXPECT_EQ(Keys(folder).size(), 2u);
}

TEST_F(TierRestoreTest, RecordsThatHaveAllExpiredComeBackFromATime) {
  Create();
  Upload(3);
  DeleteBefore(40);
  Upload(1);
  DeleteBefore(80);
  request_.set_new_name(topic_ = "saved");
  request_.set_include_deleted(true);
  request_.set_from_ms(began_.value() + 25);
  EXPECT_EQ(Restore(), "20-79");
}

TEST_F(TierRestoreTest, ATimeHidesNoLossAmongDeletedRecords) {
  Create();
  Upload(4);
  DeleteBefore(60);
  Upload(1);
  is_checked_ = false;
  checker_.Destroy(Keys().at(1));
  request_.set_new_name("saved");
  request_.set_include_deleted(true);
  request_.set_from_ms(began_.value() + 25);
  ASSERT_EQ(Ask(), absl::OkStatus());
  EXPECT_EQ(response_.partitions(0).start_offset(), 20);
}

TEST_F(TierRestoreTest, AnOutageIsReportedAndADeletionCancels) {
  Create();
  Upload(2);
  const std::string key = KeyWith(0);
  Delete();
  refuses_ = [key](const HttpCall& call) { return KeyOf(call) == key; };
  ASSERT_EQ(Ask(), absl::OkStatus());
  Run(70s);
  EXPECT_THAT(Health(), testing::AllOf(HasSubstr("doesn't advance"), HasSubstr("AccessDenied")));
  const broker::Counters& counters = *Leader().counters;
  EXPECT_EQ(counters.Get(broker::Gauge::kMirrorLagRecords), 40);
  Delete();
  Run(2s);
  EXPECT_EQ(counters.Get(broker::Gauge::kMirrorLagRecords), 0);
}

TEST_F(TierRestoreTest, ItWaitsForItsUploadsAndAHalfCopyIsKnownAsOne) {
  Create();
  Upload(30);
  Delete();
  int uploads = 0;
  refuses_ = [&uploads](const HttpCall& call) {
    return call.method == "PUT" && KeyOf(call).find("/catalog/") == std::string::npos &&
           ++uploads > 1;
  };
  ASSERT_EQ(Ask(), absl::OkStatus());
  Run(70s);
  EXPECT_THAT(Health(), HasSubstr("can't leave the disks"));
  v1::RestoreTopicRequest half = request_;
  half.set_folder(Cat(Image()->cluster_id().uuid.ToString(), "/", Id().topic.uuid.ToString()));
  half.set_new_name("half");
  half.set_validate_only(true);
  EXPECT_THAT(Call(&broker::TierApi::RestoreTopic, half).value().notes(0),
              HasSubstr("itself being restored"));
  StopCatalogs();
  EXPECT_EQ(Restore(), "0-599");
}

TEST_F(TierRestoreTest, SchemasComeBackUnlessTheyConflict) {
  Register("z-wheel", R"({"type": "fixed", "name": "Wheel", "size": 1})");
  Register("t-value", R"({"type": "array", "items": "Wheel"})", {{"Wheel", "z-wheel", 1}});
  Create();
  Upload(1);
  Delete();
  for (const char* subject : {"t-value", "z-wheel"}) Remove(subject);
  Register("t-value", R"("int")");
  ASSERT_THAT(Restore(), HasSubstr("--skip-schemas"));
  EXPECT_EQ(Image()->FindTopic("t"), nullptr);
  EXPECT_EQ(Image()->schemas().versions.size(), 1u);
  Remove("t-value");
  EXPECT_EQ(Restore(), "0-19");
  EXPECT_TRUE(SubjectHasId(Image()->schemas(), "z-wheel", 1));
  EXPECT_TRUE(SubjectHasId(Image()->schemas(), "t-value", 2));
  EXPECT_EQ(Image()->schemas().settings.size(), 0u);
}

class TierRestoreFaultsTest : public TierRestoreTest, public testing::WithParamInterface<int> {
 protected:
  TierRestoreFaultsTest() : TierRestoreTest(GetParam() % 2 == 0 ? 1 : 3) {}
  int Pick(size_t count) { return 1 + static_cast<int>(random_.Below(count)); }

  Random random_{static_cast<uint64_t>(GetParam())};
};

TEST_P(TierRestoreFaultsTest, AConsumerReadsWhatItHasReadBefore) {
  Create({{"durability", random_.OneIn(2) ? "sync" : "async"}}, {1});
  Write(10);
  for (int i = 0; i < 60; ++i) {
    const int producer = Pick(3);
    WriteAs(producer);
    if (random_.OneIn(2)) End(producer, random_.OneIn(2));
  }
  for (const int producer : {1, 2, 3}) End(producer, random_.OneIn(2));
  DeleteBefore(Pick(9));
  Run(20s);
  ASSERT_EQ(State().end(), Offset(ends_[0]));
  const std::string before = ReadFrom(Earliest());
  Delete();
  ASSERT_EQ(Ask(), absl::OkStatus());
  bucket_.faults = {.delay_max = 1s, .refused = 0.2, .lost = 0.01};
  for (int i = 0; i < 8; ++i) {
    Run(1ms * Pick(5'000));
    At(Pick(brokers_.size()))
        .Die(random_.OneIn(2) ? SimBroker::Death::kPowerLoss : SimBroker::Death::kProcessOnly);
    Run(1ms * Pick(10'000));
    StartAll();
  }
  bucket_.faults = {};
  Run(60s);
  EXPECT_EQ(Restore(), before);
  const int64_t end = ends_[0];
  Write(10);
  EXPECT_EQ(ends_[0], end + 1'000'000'010);
}

int RestoreSeeds() {
  const char* const text = std::getenv("CATAMARAN_RESTORE_SEEDS");
  return text == nullptr ? 6 : ParseNumber<int32_t>(text).value();
}
INSTANTIATE_TEST_SUITE_P(Seeds, TierRestoreFaultsTest, testing::Range(0, RestoreSeeds()));

}  // namespace
}  // namespace catamaran::sim
