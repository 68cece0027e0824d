// Rollbacks and copies of a cluster, together with lost objects: B8, B9 and Z8.
#include "broker/tier/histories.h"

#include <cstdlib>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "base/varint.h"
#include "metadata/image/tier_records.h"
#include "storage/segment/checkpoint_file.h"
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

// The other history's records have another filler, so a reader that gets one fails the test. The
// checker can't follow metadata that goes back.
class TierHistoriesTest : public TieringFixture {
 protected:
  explicit TierHistoriesTest(int brokers = 1) : TieringFixture(brokers) {
    is_checked_ = false;
    Create({{"local.retention.ms", "1000"}}, brokers == 1 ? std::vector{1} : std::vector{1, 2, 3});
  }

  void StopAll() {
    for (const auto& each : brokers_) each->Die(SimBroker::Death::kProcessOnly);
    Run(1s);
  }
  void Restart() {
    StopAll();
    StartAll();
  }
  // A copy of the cluster does `what` with the same bucket, and the original continues afterwards.
  // That is a rollback, too. With a snapshot, the other side's first uploads have our history's id.
  void Fork(const std::function<void()>& what, bool is_snapshot = false) {
    if (!is_snapshot) StopAll();
    std::vector<SimBroker::DiskCopy> copies;
    for (const auto& each : brokers_) copies.push_back(each->CopyDisks());
    const auto ends = ends_;
    const std::vector<std::string> before = Keys();
    StartAll();
    filler_ = 'x';
    what();
    StopAll();
    for (const std::string& key : Keys()) {
      if (!absl::c_linear_search(before, key)) theirs_.insert(key);
    }
    for (size_t i = 0; i < brokers_.size(); ++i) brokers_[i]->PutBack(copies[i]);
    filler_ = ' ';
    ends_ = ends;
    StartAll();
  }
  // The other side reaches a higher epoch, and a higher revision.
  void ForkAndWrite(int records) {
    Fork([&] {
      Restart();
      Restart();
      WriteAndWait(records);
    });
  }
  void Confirm() {
    EXPECT_EQ(Call(&broker::TierApi::ConfirmBucket, {}).status(), absl::OkStatus());
    Run(12s);
  }

  static broker::tier::ObjectName NameOf(const std::string& key) {
    return broker::tier::ObjectName::Parse(key.substr(key.rfind('/') + 1)).value();
  }
  std::vector<std::string> OurKeys() {
    std::vector<std::string> keys = Keys();
    std::erase_if(keys, [this](const std::string& key) { return theirs_.contains(key); });
    return keys;
  }
  std::string IdOf(const std::string& key) {
    return broker::tier::HistoryId(NameOf(key).history());
  }
  // Starts a restore of "t" as "saved", and accepts all losses.
  absl::StatusOr<v1::RestoreTopicResponse> RestoreAsSaved(v1::RestoreTopicRequest request = {}) {
    request.set_topic("t");
    request.set_new_name("saved");
    v1::RestoreTopicResponse response;
    for (int i = 0; i < 100; ++i, Run(1s)) {
      const auto notes = response.notes();
      CATAMARAN_ASSIGN_OR_RETURN(response, Call(&broker::TierApi::RestoreTopic, request));
      response.mutable_notes()->MergeFrom(notes);
      const bool has_lost = !response.partitions().empty() && response.partitions(0).has_lost();
      request.set_accept_loss_revision(has_lost ? response.revision() : 0);
      if (!response.finished()) continue;
      topic_ = "saved";
      Run(2s);
      return response;
    }
    return absl::DeadlineExceededError("the restore doesn't end: " + response.ShortDebugString());
  }
  // Writes 20 records. One leader leaves orphans of them, and the next one commits its own upload.
  void WriteWithOrphans() {
    const std::string part = Cat("/0/", absl::Dec(ends_[0], absl::kZeroPad20));
    refuses_ = [part](const HttpCall& call) {
      return call.method == "GET" && absl::StrContains(KeyOf(call), part);
    };
    WriteAndWait(20);
    StopAll();
    refuses_ = [](const HttpCall&) { return false; };
    StartAll();
    Run(20s);
    ASSERT_EQ(State().end(), Offset(ends_[0]));
    ASSERT_NE(IdOf(Keys(part).at(0)), IdOf(Keys(part).back()));
  }
  void Purge() { Change(metadata::DeleteTopicCommand{.name = "t", .purge = true}); }

  std::set<std::string> theirs_;  // keys
};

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
  DeleteBefore(40);
  WriteAndWait(20);  // its manifest lacks the deleted records
  ASSERT_EQ(broker::tier::DecodeRow(State().manifest).value().base, Offset(40));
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

// Builds objects of version 0.4.0. All 16 digits of a name are random, so each is its own history.
class TierOldObjectsTest : public TierHistoriesTest {
 protected:
  using Row = broker::tier::Row;

  // Stores the 20 records after `leaves`, adds their leaf, and returns the new head.
  Row PutObject(std::vector<Row>* leaves, LeaderEpoch epoch, char filler) {
    const Offset base = leaves->empty() ? Offset(0) : leaves->back().end;
    const Offset end = base + 20;
    BatchBuilder builder({.base_offset = base});
    for (int64_t at = base.value(); at < end.value(); ++at)
      builder.Add(began_ + at, std::nullopt, Cat(at, std::string(10, filler)));
    std::string batch = builder.Build().value();
    PatchLeaderEpoch(batch.data(), epoch);
    storage::ReadResult read;
    read.batches_runs.push_back(Buffer::FromString(std::move(batch)));

    broker::tier::ObjectWriter writer;
    const std::vector<Row> chunks = {writer.AddChunk(base, read, end, {began_, began_}).value()};
    // Without that bit, one number in 256 would be low, like those of later versions.
    const broker::tier::ObjectName name{base, end, epoch, NewName() | uint64_t{1} << 24};
    writer.SetName(name);
    leaves->push_back(writer.AddLeaf(chunks));
    const Row head = writer.AddHead(*leaves, /*page_rows=*/64);
    bucket_.s3.objects[KeyOfObject(name)] = writer.Finish({stored_, "t", head, leaves->back()});
    return head;
  }

  std::string KeyOfObject(const broker::tier::ObjectName& name) const {
    return Cat(cluster_, "/", broker::tier::FolderOf(stored_), name.ToString());
  }
  uint64_t NewName() { return 1 + random_.Below(UINT64_MAX); }

  std::string cluster_ = Running().metadata()->image()->cluster_id().uuid.ToString();
  TopicPartitionId stored_ = Id();
  Random random_{uint64_t{4}};
};

// A running cluster as version 0.4.0 has left it: without runs, and without a confirmation.
class TierOldMetadataTest : public TierOldObjectsTest {
 protected:
  // Replaces each upload with an old object that has the same offsets.
  void WriteOld(int objects) {
    for (int i = 0; i < objects; ++i) {
      WriteAndWait(20);
      metadata::TierState state = State();
      const Row uploaded = broker::tier::DecodeRow(state.manifest).value();
      const Row head = PutObject(&leaves_, state.uploaded.epoch, filler_);
      ASSERT_EQ(head.end, state.end());
      state.manifest = broker::tier::EncodeRow(head);
      state.bytes = head.bytes;
      CommitWithoutRuns(state);
      bucket_.s3.objects.erase(KeyOfObject(uploaded.object));
      Restart();
    }
  }
  void CommitWithoutRuns(metadata::TierState state) {
    state.runs.clear();
    Change(metadata::UpdateTierCommand{Id(), Partition().leader_epoch, state.revision, state});
  }
  // The other side reaches a higher epoch.
  void ForkConfirmAndForget(int objects) {
    const std::vector<Row> ours = leaves_;
    Fork([&] {
      Restart();
      Restart();
      WriteOld(objects);
    });
    leaves_ = ours;
    Confirm();
    metadata::BucketState state = *Running().metadata()->image()->bucket();
    state.catalogs.insert(state.catalogs.begin(), state.abandoned.begin(), state.abandoned.end());
    state.abandoned.clear();
    Change(metadata::UpdateBucketCommand{state});
  }

  std::vector<Row> leaves_;
};

TEST_F(TierOldMetadataTest, ObjectsWithoutAProofWaitForAPerson) {
  WriteOld(3);
  checker_.Destroy(Keys().back());
  WriteAndWait(20);
  EXPECT_EQ(State().end(), Offset(60));
  EXPECT_THAT(Findings(), HasSubstr("offsets 0 to 59"));
  EXPECT_EQ(Repair(false), "40-59");
  EXPECT_EQ(ReadFrom(0), "0-39 CORRUPT_LOG");
  EXPECT_EQ(State().end(), Offset(80));
}

TEST_F(TierOldMetadataTest, APersonChoosesBetweenRivals) {
  WriteOld(1);
  ForkConfirmAndForget(1);
  WriteOld(2);
  Set({{"local.retention.ms", "-2"}});
  WriteAndWait(20);
  checker_.Destroy(OurKeys().back());
  EXPECT_EQ(Repair(false), "0-59");
  PassDays(3);
  ASSERT_EQ(histories_.at(0).id(), IdOf(OurKeys().back()));
  EXPECT_EQ(Repair(false, {histories_[0].id()}), "");
  EXPECT_EQ(ReadFrom(0) + Findings(), "0-79");
}

// The lost offsets have only the other side's object, and later ones show that there are two.
TEST_F(TierOldMetadataTest, ARepairTakesNoObjectByItselfWhereOthersHaveRivals) {
  WriteOld(1);
  ForkConfirmAndForget(2);
  WriteOld(1);
  ASSERT_EQ(State().released, Offset(40));
  Set({{"local.retention.ms", "-2"}, {"local.retention.bytes", "-2"}});
  WriteOld(2);
  for (const std::string& key : {OurKeys().at(1), OurKeys().at(3)}) checker_.Destroy(key);
  EXPECT_EQ(Repair(false), "0-39");
  EXPECT_EQ(Repair(false, {IdOf(Keys().front())}), "20-39");
}

TEST_F(TierOldMetadataTest, ARepairTakesOldObjectsWhereOnlyNewOnesHaveRivals) {
  WriteOld(2);
  Set({{"local.retention.ms", "-2"}, {"local.retention.bytes", "-2"}});
  WriteAndWait(20);  // the first upload after the old ones can pass for one of them
  WriteWithOrphans();
  Restart();
  WriteAndWait(20);
  CommitWithoutRuns(State());
  checker_.Destroy(Keys().back());
  EXPECT_EQ(Repair(false), "");
  EXPECT_EQ(ReadFrom(0), "0-99");
}

// The folder of a lost cluster of version 0.4.0. Its catalogs have neither runs nor a confirmation.
class TierOldBucketTest : public TierOldObjectsTest {
 protected:
  TierOldBucketTest() {
    cluster_ = "9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11";
    stored_.topic = TopicId{Uuid::FromString("5d0c7a31-42be-4f0a-8c11-7e2b9a6d3f40").value()};
    request_.set_folder(cluster_);
    request_.set_skip_schemas(true);
    ends_[0] = 60;
  }

  void PutCatalog(const Row& head, int64_t revision, int64_t start = 0) {
    const std::string id = stored_.topic.uuid.ToBytes();
    internal::v1::MetadataSnapshotPart part;
    auto* const topic = part.add_records()->mutable_topic();
    topic->set_name("t");
    topic->set_topic_id(id);
    part.add_records()->mutable_partition()->set_topic_id(id);
    auto* const tier = part.add_records()->mutable_tier();
    tier->set_topic_id(id);
    auto* const state = tier->mutable_state();
    state->set_revision(revision);
    state->set_has_begun(true);
    state->set_start_offset(start);
    state->set_released_offset(start);
    state->set_end_offset(head.end.value());
    state->set_last_epoch(head.last_epoch.value());
    state->set_manifest(broker::tier::EncodeRow(head));
    std::string body;
    AppendBigEndian(&body, began_.value());
    body += part.SerializeAsString();
    bucket_.s3.objects[Cat(cluster_, "/catalog/", absl::Hex(NewName(), absl::kZeroPad16))] =
        Buffer::FromString(storage::EncodeFrame(storage::FileKind::kTierCatalog, body));
  }

  v1::RestoreTopicRequest request_;
};

TEST_F(TierOldBucketTest, ARestoreBeginsAtTheCatalogsStartAndEndsAfterIt) {
  std::vector<Row> leaves;
  PutObject(&leaves, LeaderEpoch(0), ' ');
  PutCatalog(PutObject(&leaves, LeaderEpoch(0), ' '), /*revision=*/7, /*start=*/5);
  PutObject(&leaves, LeaderEpoch(1), ' ');
  ASSERT_EQ(RestoreAsSaved(request_).status(), absl::OkStatus());
  EXPECT_EQ(ReadFrom(Earliest()), "5-59");
}

// The abandoned side has the higher end, epoch and revision.
TEST_F(TierOldBucketTest, ARestoreNeedsAChoiceAfterAConfirmationThatWasNotStored) {
  std::vector<Row> ours;
  PutObject(&ours, LeaderEpoch(0), ' ');
  std::vector<Row> theirs = ours;
  for (int i = 0; i < 2; ++i) PutObject(&theirs, LeaderEpoch(2), 'x');
  const Row their_head = PutObject(&theirs, LeaderEpoch(2), 'x');
  PutObject(&ours, LeaderEpoch(1), ' ');
  const Row our_head = PutObject(&ours, LeaderEpoch(1), ' ');
  PutCatalog(our_head, /*revision=*/7);
  const std::string id = broker::tier::HistoryId(our_head.object.history());
  const auto names_both =
      testing::AllOf(HasSubstr("with --history"), HasSubstr(id),
                     HasSubstr(broker::tier::HistoryId(their_head.object.history())));
  EXPECT_THAT(RestoreAsSaved(request_).status().ToString(), names_both);
  PutCatalog(their_head, /*revision=*/9);
  EXPECT_THAT(RestoreAsSaved(request_).status().ToString(), names_both);
  request_.add_histories(id);
  const auto restored = RestoreAsSaved(request_);
  ASSERT_EQ(restored.status(), absl::OkStatus());
  EXPECT_EQ(restored->partitions(0).end_offset(), 60);
  EXPECT_EQ(ReadFrom(0), "0-59");
}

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
