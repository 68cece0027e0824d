// The bytes of metadata in the Raft log, and batches larger than an entry.
#include "metadata/image/entry_codec.h"

#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "gtest/gtest.h"
#include "metadata/service/replicated_image.h"
#include "tests/docs/format_example.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

Record ControllerIs(int32_t broker) {
  Record record;
  record.mutable_controller_change()->set_controller_id(broker);
  return record;
}

std::string Joined(const std::vector<Buffer>& parts) {
  std::string bytes;
  for (const Buffer& part : parts) bytes += part.view();
  return bytes;
}

TEST(EntryCodec, WritesTheBytesOfTheFormatPage) {
  const std::vector<Buffer> entries = EncodeEntries(MetadataRevision(2), {ControllerIs(2)});
  ASSERT_EQ(entries.size(), 1u);
  EXPECT_EQ(entries[0].view(), FormatExample("metadata-entry"));
  ImageBuilder builder(std::make_shared<MetadataImage>());
  ASSERT_TRUE(builder.Replay(ControllerIs(1)).ok());
  EXPECT_EQ(Joined(EncodeSnapshot(*builder.Build()->image)), FormatExample("metadata-snapshot"));
}

TEST(EntryCodec, PartsALargeBatch) {
  std::vector<Record> records;
  for (int i = 0; i < 300; ++i) {
    records.emplace_back().mutable_topic_config()->set_value(std::string(10'000, 'v'));
  }
  const std::vector<Record> small(records.begin(), records.begin() + 3);
  EXPECT_EQ(WrapLargeBatch(small).size(), 3u);
  const std::vector<Record> wrapped = WrapLargeBatch(records);
  ASSERT_EQ(wrapped.size(), 302u);
  EXPECT_TRUE(wrapped.front().has_begin_batch());
  EXPECT_TRUE(wrapped.back().has_end_batch());
  const std::vector<Buffer> entries = EncodeEntries(MetadataRevision(7), wrapped);
  EXPECT_EQ(entries.size(), 3u);
  int64_t next = 7;
  for (const Buffer& entry : entries) {
    EXPECT_LE(entry.size(), kMetadataEntryBytesMax);
    auto decoded = DecodeEntry(entry);
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    EXPECT_EQ(decoded->first_revision(), next);
    next += decoded->records_size();
  }
  EXPECT_EQ(next, 7 + 302);
}

TEST(EntryCodec, RefusesWhatIsNoEntry) {
  internal::v1::MetadataEntry empty;
  empty.set_first_revision(1);
  for (const std::string& bytes : {std::string(), std::string("\xff\xff"), std::string(40, '\x0f'),
                                   empty.SerializeAsString()}) {
    EXPECT_EQ(ReasonOf(DecodeEntry(Buffer::Copy(bytes)).status()), Reason::kCorruptLog);
  }
}

Machine MachineWithTopics(int topics, int partitions) {
  Machine machine;
  machine.limits.partitions_max = 100'000;
  machine.RegisterBroker(1);
  for (int i = 0; i < topics; ++i) {
    EXPECT_TRUE(machine
                    .Run(CreateTopic("t" + std::to_string(i), partitions),
                         {.request_id = "r" + std::to_string(i)})
                    .ok());
  }
  return machine;
}

TEST(EntryCodec, SnapshotsComeBackHoweverTheyAreCut) {
  const Machine machine = MachineWithTopics(20, 3'000);
  const std::vector<Buffer> parts = EncodeSnapshot(*machine.image());
  EXPECT_GT(parts.size(), 1u);
  const std::string bytes = Joined(parts);
  for (size_t cut : {size_t{1'000}, size_t{1} << 20, bytes.size()}) {
    std::vector<Buffer> pieces;
    for (size_t at = 0; at < bytes.size(); at += cut) {
      pieces.push_back(Buffer::Copy(std::string_view(bytes).substr(at, cut)));
    }
    const auto image = DecodeSnapshot(pieces);
    ASSERT_TRUE(image.ok()) << image.status();
    EXPECT_TRUE(**image == *machine.image());
  }
  EXPECT_TRUE(**DecodeSnapshot({}) == MetadataImage());
}

TEST(EntryCodec, ADamagedSnapshotIsRefused) {
  const std::string bytes = Joined(EncodeSnapshot(*MachineWithTopics(2, 2).image()));
  for (size_t length = 1; length < bytes.size(); ++length) {
    const auto image = DecodeSnapshot({Buffer::Copy(std::string_view(bytes).substr(0, length))});
    EXPECT_EQ(ReasonOf(image.status()), Reason::kCorruptLog) << length;
  }
  EXPECT_EQ(ReasonOf(DecodeSnapshot({Buffer::Copy(bytes + bytes)}).status()), Reason::kCorruptLog);
}

// ---- the state machine ----

class ReplicatedImageTest : public ::testing::Test {
 protected:
  absl::Status Apply(const std::vector<Buffer>& payloads) {
    std::vector<raft::Entry> entries;
    for (const Buffer& payload : payloads) {
      index_ = index_ + 1;
      entries.push_back({index_, raft::Term(1), raft::EntryKind::kCommand, payload});
    }
    absl::Status result = absl::UnknownError("not called");
    machine_.Apply(std::move(entries), [&](absl::Status status) { result = std::move(status); });
    return result;
  }
  // A batch of three entries that makes a topic.
  std::vector<Buffer> LargeBatch() {
    std::vector<Record> records;
    auto* topic = records.emplace_back().mutable_topic();
    topic->set_name("big");
    topic->set_topic_id(Uuid::FromRandom(5, 6).ToBytes());
    for (int i = 0; i < 300; ++i) {
      auto* config = records.emplace_back().mutable_topic_config();
      config->set_topic_id(topic->topic_id());
      config->set_name("c" + std::to_string(i));
      config->set_value(std::string(10'000, 'v'));
    }
    return EncodeEntries(machine_.revision() + 1, WrapLargeBatch(std::move(records)));
  }
  std::vector<Buffer> One(Record record, Author author = {}) {
    return EncodeEntries(machine_.revision() + 1, {std::move(record)}, kMetadataEntryBytesMax,
                         author);
  }
  // Replaces the state by a history with one record of each of these reigns, and returns its
  // snapshot.
  raft::SnapshotParts Rewrite(const std::vector<uint64_t>& reigns) {
    machine_.Restore({}, {}, [](const absl::Status&) {});
    for (const uint64_t reign : reigns)
      EXPECT_TRUE(Apply(One(ControllerIs(1), {reign, machine_.AuthorFor(reign).follows})).ok());
    raft::SnapshotParts parts;
    machine_.TakeSnapshot([&](const auto& taken) { parts = *taken; });
    return parts;
  }

  int changes_ = 0;
  TopicsAndBrokers view_;
  ReplicatedImage machine_{[this](const ImageBuilder::Built& built) {
                             ++changes_;
                             ApplyDelta(*built.delta, view_);
                             EXPECT_TRUE(view_ == ViewOf(*built.image));
                           },
                           [] {}};
  raft::LogIndex index_;
};

TEST_F(ReplicatedImageTest, ASnapshotMustContinueTheHistory) {
  const auto is_fork = [this](const std::vector<uint64_t>& ours,
                              const std::vector<uint64_t>& theirs) {
    const raft::SnapshotParts parts = Rewrite(theirs);
    machine_.Restore({}, Rewrite(ours), [](const absl::Status&) {});
    return machine_.IsFork(parts, nullptr);
  };
  EXPECT_FALSE(is_fork({0, 7, 7}, {0, 7, 7}));
  EXPECT_FALSE(is_fork({0, 7, 7}, {0, 7, 7, 8}));
  EXPECT_FALSE(is_fork({0}, {0, 7}));
  EXPECT_TRUE(is_fork({0, 7, 7}, {0, 7}));
  EXPECT_TRUE(is_fork({0, 7, 7}, {0, 7, 8, 8}));
  EXPECT_TRUE(is_fork({0, 7}, {0, 0, 0}));
  EXPECT_TRUE(is_fork({0, 0}, {0, 7, 7}));
  std::vector<uint64_t> many(kReignsKept + 1);
  std::iota(many.begin(), many.end(), 1);
  EXPECT_FALSE(is_fork({1}, many));
  EXPECT_TRUE(is_fork({1, 1}, many));
}

TEST_F(ReplicatedImageTest, ASnapshotMustHaveWhatIsCommittedButNotApplied) {
  const raft::SnapshotParts parts = Rewrite({7, 8, 8});
  Rewrite({7});
  for (const uint64_t reign : {7, 8, 9}) {
    const raft::Entry entry{.payload = One(ControllerIs(1), {reign, 7}).front()};
    EXPECT_EQ(machine_.IsFork(parts, &entry), reign != 8);
  }
}

TEST_F(ReplicatedImageTest, AnEntryOfATermThatIsUsedAgainIsAFork) {
  Rewrite({7, 8});
  for (const Author author : {Author{9, 9}, Author{9, 7}, Author{7, 7}, Author{}})
    EXPECT_EQ(ReasonOf(Apply(One(ControllerIs(2), author))), Reason::kDirectoryMismatch);
  EXPECT_TRUE(Apply(One(ControllerIs(2), {9, 8})).ok());
}

// An older controller writes none, so its next entry would look like another history.
TEST_F(ReplicatedImageTest, AnEntryHasNoReignInAClusterThatKnowsNone) {
  for (const int32_t level : {15, 16}) {
    Record record;
    record.mutable_feature_level()->set_metadata_level(level);
    ASSERT_TRUE(Apply(One(record)).ok());
    EXPECT_EQ(machine_.AuthorFor(7).reign, level == 16 ? 7u : 0u);
  }
}

TEST_F(ReplicatedImageTest, ABatchShowsAtItsEndOnly) {
  ASSERT_TRUE(Apply(One(ControllerIs(1))).ok());
  const std::vector<Buffer> batch = LargeBatch();
  ASSERT_GT(batch.size(), 2u);
  for (size_t i = 0; i + 1 < batch.size(); ++i) {
    ASSERT_TRUE(Apply({batch[i]}).ok());
    EXPECT_TRUE(machine_.in_batch());
    EXPECT_EQ(machine_.image()->revision(), MetadataRevision(1));
    bool refused = false;
    machine_.TakeSnapshot([&](auto parts) { refused = !parts.ok(); });
    EXPECT_TRUE(refused);
  }
  ASSERT_TRUE(Apply({batch.back()}).ok());
  EXPECT_FALSE(machine_.in_batch());
  EXPECT_NE(machine_.image()->FindTopic("big"), nullptr);
  EXPECT_EQ(changes_, 2);
}

TEST_F(ReplicatedImageTest, ADroppedBatchNeverWas) {
  // What stands before the batch in the same Apply() isn't dropped with it.
  std::vector<Buffer> payloads = One(ControllerIs(1));
  std::vector<Record> begin(2);
  begin[0].mutable_begin_batch();
  begin[1] = ControllerIs(9);
  payloads.push_back(EncodeEntries(MetadataRevision(2), begin).front());
  ASSERT_TRUE(Apply(payloads).ok());
  Record abort;
  abort.mutable_abort_batch();
  ASSERT_TRUE(Apply(One(abort)).ok());
  EXPECT_FALSE(machine_.in_batch());
  EXPECT_EQ(machine_.image()->controller(), BrokerId(1));
  EXPECT_EQ(machine_.image()->revision(), MetadataRevision(4)) << "revisions count every record";
  ASSERT_TRUE(Apply(One(ControllerIs(2))).ok());
  EXPECT_EQ(machine_.image()->controller(), BrokerId(2));
  EXPECT_EQ(ReasonOf(Apply(One(abort))), Reason::kCorruptLog) << "there is nothing to drop";
}

TEST_F(ReplicatedImageTest, AGapStopsTheNode) {
  ASSERT_TRUE(Apply(One(ControllerIs(1))).ok());
  EXPECT_EQ(ReasonOf(Apply(EncodeEntries(MetadataRevision(3), {ControllerIs(2)}))),
            Reason::kCorruptLog);
  EXPECT_EQ(ReasonOf(Apply(EncodeEntries(MetadataRevision(1), {ControllerIs(2)}))),
            Reason::kCorruptLog);
}

TEST_F(ReplicatedImageTest, AnImageInPlaceOfRecordsIsADeltaToo) {
  Machine before;
  before.RegisterBroker(1);
  ASSERT_TRUE(before.Run(CreateTopic("stays", 2)).ok());
  ASSERT_TRUE(before.Run(CreateTopic("goes", 2)).ok());
  const auto restore = [&](const Machine& machine) {
    absl::Status result = absl::UnknownError("not called");
    machine_.Restore({}, EncodeSnapshot(*machine.image()),
                     [&](absl::Status status) { result = std::move(status); });
    return result;
  };
  ASSERT_TRUE(restore(before).ok());
  ASSERT_TRUE(before.Run(DeleteTopicCommand{.name = "goes", .purge = true}).ok());
  ASSERT_TRUE(before.Run(CreateTopic("goes", 4)).ok());
  before.RegisterBroker(2);
  ASSERT_TRUE(restore(before).ok());
  EXPECT_EQ(changes_, 2);
  EXPECT_EQ(view_.topics.at("goes")->partitions.size(), 4u);
  EXPECT_EQ(view_.brokers.size(), 2u);
}

}  // namespace
}  // namespace catamaran::metadata
