// Images share what didn't change, and what they count follows from what they hold.
#include <map>
#include <string>
#include <vector>

#include "base/random.h"
#include "gtest/gtest.h"
#include "metadata/image/entry_codec.h"
#include "metadata/image/image.h"
#include "metadata/image/replay.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

// The whole state of a partition, one epoch later, with other replicas.
Record ReplicasChange(const TopicState& topic, size_t index, const std::vector<int32_t>& replicas) {
  Record record;
  auto* after = record.mutable_partition_change()->mutable_partition();
  after->set_topic_id(topic.id.uuid.ToBytes());
  after->set_partition(static_cast<int32_t>(index));
  after->set_leader(replicas[0]);
  after->set_leader_epoch(topic.partitions[index].leader_epoch.value() + 1);
  after->set_partition_epoch(topic.partitions[index].partition_epoch + 1);
  for (int32_t id : replicas) {
    after->add_replicas(id);
    after->add_in_sync_replicas(id);
  }
  return record;
}

ImageBuilder::Built ReplayOne(const ImageRef& image, const Record& record) {
  ImageBuilder builder(image);
  const absl::Status replayed = builder.Replay(record);
  EXPECT_TRUE(replayed.ok()) << replayed;
  return *builder.Build();
}

std::map<BrokerId, ReplicaCount> Recount(const MetadataImage& image) {
  std::map<BrokerId, ReplicaCount> counts;
  for (const auto& [name, topic] : image.topics()) {
    for (const PartitionState& partition : topic->partitions) {
      ++counts[partition.replicas[0]].preferred;
      for (BrokerId id : partition.replicas) ++counts[id].replicas;
    }
  }
  return counts;
}

TEST(ImageSharing, AChangedPartitionCopiesItsNeighboursOnly) {
  Machine machine;
  machine.RegisterBroker(1);
  ASSERT_TRUE(machine.Run(CreateTopic("big", 1'000)).ok());
  ASSERT_TRUE(machine.Run(CreateTopic("other", 10)).ok());
  const ImageRef before = machine.image();
  const uint64_t hash = before->StateHash();
  const TopicRef topic = before->FindTopic("big");
  const ImageRef after = ReplayOne(before, ReplicasChange(*topic, 500, {1, 2})).image;
  const TopicRef changed = after->FindTopic("big");

  EXPECT_EQ(after->FindTopic("other"), before->FindTopic("other"));
  EXPECT_EQ(changed, after->FindTopic(topic->id));
  size_t copied = 0;
  for (size_t i = 0; i < 1'000; ++i) {
    copied += &changed->partitions[i] == &topic->partitions[i] ? 0 : 1;
    EXPECT_EQ(changed->partitions[i] == topic->partitions[i], i != 500) << i;
  }
  EXPECT_EQ(copied, 64u);
  EXPECT_EQ(topic->partitions[500].replicas, BrokerList{BrokerId(1)});
  EXPECT_EQ(before->StateHash(), hash) << "an image never changes";
  EXPECT_NE(after->StateHash(), hash);
}

TEST(ImageSharing, ManyChangesRebuild) {
  // Many changes, one after another: what was shared again and again is what the records say.
  Machine machine;
  machine.RegisterBroker(1);
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(machine.Run(CreateTopic("t" + std::to_string(i * 7'919 % 200), 1 + i % 3)).ok());
  }
  ImageRef image = machine.image();
  Random random(4);
  std::vector<ImageRef> kept;
  std::vector<uint64_t> hashes;
  for (int step = 0; step < 2'000; ++step) {
    const TopicRef topic = image->FindTopic("t" + std::to_string(random.Below(200)));
    const size_t index = random.Below(topic->partitions.size());
    std::vector<int32_t> replicas{static_cast<int32_t>(random.Below(4))};
    for (int32_t id = 4; random.OneIn(2) && id < 9; ++id) replicas.push_back(id);
    image = ReplayOne(image, ReplicasChange(*topic, index, replicas)).image;
    if (step % 100 != 0) continue;
    kept.push_back(image);
    hashes.push_back(image->StateHash());
    EXPECT_EQ(image->replica_counts(), Recount(*image));
  }
  for (size_t i = 0; i < kept.size(); ++i) {
    EXPECT_EQ(kept[i]->StateHash(), hashes[i]);
    CheckRebuild(*kept[i]);
  }
}

TEST(ImageSharing, ReplicasAreCountedAsTopicsComeAndGo) {
  Machine machine;
  for (int32_t id = 0; id < 5; ++id) machine.RegisterBroker(id);
  Random random(5);
  for (int step = 0; step < 400; ++step) {
    const std::string name = "t" + std::to_string(random.Below(20));
    CreateTopicCommand create = CreateTopic(name, static_cast<int32_t>(1 + random.Below(90)));
    create.replication_factor = static_cast<int32_t>(1 + random.Below(4));
    if (random.OneIn(3)) {
      (void)machine.Run(DeleteTopicCommand{.name = name, .purge = true});
    } else if (random.OneIn(3)) {
      CreatePartitionsCommand more;
      more.name = name;
      more.partition_count = create.partition_count;
      (void)machine.Run(more);
    } else {
      (void)machine.Run(create);
    }
    ASSERT_EQ(machine.image()->replica_counts(), Recount(*machine.image()));
  }
  EXPECT_GT(machine.image()->partition_count(), 0);
  CheckRebuild(*machine.image());
  for (int i = 0; i < 20; ++i)
    (void)machine.Run(DeleteTopicCommand{.name = "t" + std::to_string(i), .purge = true});
  EXPECT_TRUE(machine.image()->replica_counts().empty());
}

TEST(ImageSharing, RecordsOneAfterAnotherAreTheRecords) {
  Machine machine;
  machine.RegisterBroker(1);
  CreateTopicCommand create = CreateTopic("a", 3);
  create.configs = {{"retention.ms", "1"}};
  CommandOptions options;
  options.request_id = "r1";
  ASSERT_TRUE(machine.Run(create, options).ok());
  ASSERT_TRUE(machine.Run(CreateTopic("b", 2)).ok());
  std::vector<std::string> expected;
  for (const Record& record : SnapshotRecords(*machine.image())) {
    expected.push_back(record.SerializeAsString());
  }
  std::vector<std::string> visited;
  Record scratch;
  VisitSnapshotRecords(*machine.image(), &scratch,
                       [&] { visited.push_back(scratch.SerializeAsString()); });
  EXPECT_EQ(visited, expected);
  const auto loaded = DecodeSnapshot(EncodeSnapshot(*machine.image()));
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_TRUE(**loaded == *machine.image());
}

}  // namespace
}  // namespace catamaran::metadata
