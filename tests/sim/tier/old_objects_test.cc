// Repairs and restores in a bucket that version 0.4.0 has written.
#include "base/varint.h"
#include "metadata/image/tier_records.h"
#include "storage/segment/checkpoint_file.h"
#include "tests/sim/tier/histories_fixture.h"

namespace catamaran::sim {
namespace {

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

}  // namespace
}  // namespace catamaran::sim
