// What metadata of many partitions costs: replay, one change, a dead broker, snapshots, look-ups.
//   metadata_bench [PARTITIONS = 100000]
// Two images of as many partitions, factor 3 on three brokers: ten or more large topics, and topics
// of ten partitions.
//   metadata_bench PARTITIONS BROKERS [PARTITIONS_PER_TOPIC = 1000]
// The controller of a cluster of that size, without Raft: creating the topics, a broker's failure
// and return, snapshots.
// "kept" is the memory that stays allocated by what the line made (jemalloc's count).
#include <jemalloc/jemalloc.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/clock.h"
#include "base/random.h"
#include "base/text.h"
#include "metadata/controller/controller.h"
#include "metadata/controller/placement.h"
#include "metadata/image/entry_codec.h"
#include "metadata/image/replay.h"

namespace catamaran::metadata {
namespace {

constexpr int32_t kBrokers = 3;
constexpr int32_t kFactor = 3;

// Bytes that are allocated now.
size_t AllocatedBytes() {
  uint64_t epoch = 1;
  size_t size = sizeof(epoch);
  CATAMARAN_CHECK(mallctl("epoch", &epoch, &size, &epoch, size) == 0, "jemalloc's statistics");
  size_t bytes = 0;
  size = sizeof(bytes);
  CATAMARAN_CHECK(mallctl("stats.allocated", &bytes, &size, nullptr, 0) == 0, "its bytes");
  return bytes;
}

// A line of the table: from construction to Print().
class Line {
 public:
  explicit Line(const char* what) : what_(what), bytes_(AllocatedBytes()), begin_(Now()) {}

  void Stop() { took_ = static_cast<double>((Now() - begin_).count()) / 1e9; }
  // `operations` in the time; `per` of what the kept memory is told, 0: it isn't.
  void Print(size_t operations, size_t per = 0) {
    if (took_ == 0) Stop();
    const double kept = static_cast<double>(AllocatedBytes()) - static_cast<double>(bytes_);
    std::printf("  %-46s %10.3f ms %12.3f us each", what_, took_ * 1e3,
                took_ * 1e6 / static_cast<double>(operations));
    if (per > 0) {
      std::printf(" %10.2f MiB kept %8.0f B each", kept / (1 << 20),
                  kept / static_cast<double>(per));
    }
    std::printf("\n");
  }

 private:
  static MonotonicTime Now() { return SystemClock().Now(); }

  const char* what_;
  size_t bytes_;
  MonotonicTime begin_;
  double took_ = 0;
};

ImageBuilder::Built ReplayAll(const ImageRef& base, const std::vector<Record>& records) {
  ImageBuilder builder(base);
  for (const Record& record : records) {
    const absl::Status replayed = builder.Replay(record);
    CATAMARAN_CHECK(replayed.ok(), replayed.ToString());
  }
  absl::StatusOr<ImageBuilder::Built> built = builder.Build();
  CATAMARAN_CHECK(built.ok(), built.status().ToString());
  return *std::move(built);
}

std::vector<Record> BrokerRecords(int32_t brokers, Random& random) {
  std::vector<Record> records;
  records.emplace_back().mutable_cluster()->set_cluster_id(random.NextUuid().ToBytes());
  for (int32_t id = 0; id < brokers; ++id) {
    auto* broker = records.emplace_back().mutable_broker();
    broker->set_broker_id(id);
    broker->set_broker_epoch(id + 1);
    broker->set_directory_id(random.NextUuid().ToBytes());
    broker->set_address("broker-" + std::to_string(id) + ".example:7400");
  }
  return records;
}

std::vector<Record> TopicRecords(const MetadataImage& image, int32_t topics, int32_t partitions,
                                 Random& random) {
  const std::vector<ReplicaList> placed =
      PlaceReplicas(CountLoads(image), kFactor, topics * partitions, random.Next());
  std::vector<Record> records;
  for (int32_t t = 0; t < topics; ++t) {
    const std::string id = random.NextUuid().ToBytes();
    auto* topic = records.emplace_back().mutable_topic();
    topic->set_name("orders-of-customer-" + std::to_string(t));
    topic->set_topic_id(id);
    for (int32_t p = 0; p < partitions; ++p) {
      auto* partition = records.emplace_back().mutable_partition();
      partition->set_topic_id(id);
      partition->set_partition(p);
      const ReplicaList& replicas = placed[static_cast<size_t>(t) * partitions + p];
      for (BrokerId broker : replicas) {
        partition->add_replicas(broker.value());
        partition->add_in_sync_replicas(broker.value());
      }
      partition->set_leader(replicas[0].value());
    }
  }
  return records;
}

// The next in line leads.
Record LeaderChange(const TopicState& topic, size_t index) {
  const PartitionState& before = topic.partitions[index];
  Record record;
  auto* after = record.mutable_partition_change()->mutable_partition();
  after->set_topic_id(topic.id.uuid.ToBytes());
  after->set_partition(static_cast<int32_t>(index));
  const bool first = before.leader == before.replicas[0];
  after->set_leader(before.replicas[first ? 1 : 0].value());
  after->set_leader_epoch(before.leader_epoch.value() + 1);
  after->set_partition_epoch(before.partition_epoch + 1);
  for (BrokerId broker : before.replicas) after->add_replicas(broker.value());
  for (BrokerId broker : before.in_sync_replicas) after->add_in_sync_replicas(broker.value());
  return record;
}

// Places of partitions, all different, in random order.
std::vector<TopicPartitionId> RandomPartitions(const MetadataImage& image, Random& random) {
  std::vector<TopicPartitionId> all;
  for (const auto& [name, topic] : image.topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      all.push_back({topic->id, PartitionIndex(static_cast<int32_t>(i))});
    }
  }
  for (size_t i = all.size(); i > 1; --i) std::swap(all[i - 1], all[random.Below(i)]);
  return all;
}

std::vector<Record> Changes(const MetadataImage& image, const std::vector<TopicPartitionId>& all,
                            size_t count) {
  std::vector<Record> records;
  for (size_t i = 0; i < count && i < all.size(); ++i) {
    const TopicRef topic = image.FindTopic(all[i].topic);
    records.push_back(LeaderChange(*topic, static_cast<size_t>(all[i].partition.value())));
  }
  return records;
}

void TableOfChanges(const ImageRef& image, const std::vector<TopicPartitionId>& all) {
  {
    std::vector<std::vector<Record>> single;
    for (size_t i = 0; i < 1'000; ++i) single.push_back(Changes(*image, {all[i]}, 1));
    ImageRef current = image;
    Line line("1,000 batches of one change, one after another");
    for (const std::vector<Record>& records : single) current = ReplayAll(current, records).image;
    line.Print(single.size(), single.size());
  }
  {
    const std::vector<Record> records = Changes(*image, all, 1);
    std::vector<ImageBuilder::Built> held;
    held.reserve(100);
    Line line("the same change 100 times, each image kept");
    for (size_t i = 0; i < held.capacity(); ++i) held.push_back(ReplayAll(image, records));
    line.Print(held.size(), held.size());
  }
  for (size_t count : {size_t{1'000}, all.size() / kBrokers}) {
    const std::vector<Record> records = Changes(*image, all, count);
    const std::string what = std::to_string(records.size()) + " changes in one batch";
    Line line(what.c_str());
    const ImageBuilder::Built built = ReplayAll(image, records);
    line.Print(records.size(), records.size());
    Line diff("  difference of the two images");
    const auto delta = DiffImages(*image, *built.image);
    diff.Print(1);
    CATAMARAN_CHECK(delta->topics_updated.size() == built.delta->topics_updated.size(), "equal");
  }
}

void TableOfSnapshots(const ImageRef& image, size_t partitions) {
  Line encode("snapshot: encode");
  std::vector<Buffer> parts = EncodeSnapshot(*image);
  encode.Print(partitions, partitions);
  size_t bytes = 0;
  for (const Buffer& part : parts) bytes += part.size();
  std::printf("  %-46s %10.2f MiB, %zu parts\n", "snapshot: size",
              static_cast<double>(bytes) / (1 << 20), parts.size());
  Line decode("snapshot: decode and load");
  const absl::StatusOr<ImageRef> loaded = DecodeSnapshot(parts);
  decode.Print(partitions, partitions);
  CATAMARAN_CHECK(loaded.ok(), loaded.status().ToString());
  Line hash("state hash");
  const uint64_t before = image->StateHash();
  hash.Print(partitions);
  CATAMARAN_CHECK((*loaded)->StateHash() == before, "the snapshot holds the image");
  Line equal("comparison with the loaded image");
  CATAMARAN_CHECK(**loaded == *image, "the snapshot holds the image");
  equal.Print(partitions);
  Line diff("difference from the loaded image");
  CATAMARAN_CHECK(DiffImages(*image, **loaded)->topics_updated.empty(), "the images are equal");
  diff.Print(partitions);
}

void TableOfReads(const ImageRef& image, const std::vector<TopicPartitionId>& all, Random& random) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : image->topics()) names.push_back(name);
  constexpr size_t kLookUps = 1'000'000;
  uint64_t found = 0;
  {
    Line line("topic by name");
    for (size_t i = 0; i < kLookUps; ++i) {
      found += image->FindTopic(names[random.Below(names.size())]) != nullptr ? 1 : 0;
    }
    line.Print(kLookUps);
  }
  {
    Line line("topic by id");
    for (size_t i = 0; i < kLookUps; ++i) {
      found += image->FindTopic(all[random.Below(all.size())].topic) != nullptr ? 1 : 0;
    }
    line.Print(kLookUps);
  }
  {
    Line line("partition");
    for (size_t i = 0; i < kLookUps; ++i) {
      found += image->FindPartition(all[random.Below(all.size())]) != nullptr ? 1 : 0;
    }
    line.Print(kLookUps);
  }
  CATAMARAN_CHECK(found == 3 * kLookUps, "all are there");
  Line count("loads of the brokers, counted");
  CATAMARAN_CHECK(CountLoads(*image).size() == kBrokers, "they're counted");
  count.Print(all.size());
  {
    constexpr size_t kCommands = 100;
    Line line("create a topic of one partition: decide, replay");
    for (size_t i = 0; i < kCommands; ++i) {
      CreateTopicCommand command;
      command.name = "new-" + std::to_string(i);
      command.replication_factor = kFactor;
      ControllerLimits limits;
      limits.partitions_max = 1'000'000;
      const absl::StatusOr<Decision> decision = Handle(command, {}, *image, limits, random);
      CATAMARAN_CHECK(decision.ok(), decision.status().ToString());
      ReplayAll(image, decision->records);
    }
    line.Print(kCommands);
  }
}

void Table(int32_t topics, int32_t partitions) {
  Random random(7);
  const size_t count = static_cast<size_t>(topics) * static_cast<size_t>(partitions);
  std::printf("%d topics of %d partitions, factor %d\n", topics, partitions, kFactor);
  const ImageRef start =
      ReplayAll(std::make_shared<const MetadataImage>(), BrokerRecords(kBrokers, random)).image;
  ImageRef image;
  {
    const std::vector<Record> records = TopicRecords(*start, topics, partitions, random);
    Line line("create: replay in one batch");
    image = ReplayAll(start, records).image;
    line.Print(count, count);
  }
  const std::vector<TopicPartitionId> all = RandomPartitions(*image, random);
  TableOfChanges(image, all);
  TableOfSnapshots(image, count);
  TableOfReads(image, all, random);
}

void TableOfPlacement() {
  std::vector<BrokerLoad> brokers(100);
  for (int32_t i = 0; i < 100; ++i) {
    brokers[i].id = BrokerId(i);
    brokers[i].rack = "rack-" + std::to_string(i % 5);
  }
  std::printf("placement on 100 brokers in 5 racks\n");
  for (int32_t count : {1, 100, 10'000}) {
    const std::string what = std::to_string(count) + " partitions of factor 3";
    Line line(what.c_str());
    const std::vector<ReplicaList> placed = PlaceReplicas(brokers, kFactor, count, 1);
    line.Print(placed.size());
  }
}

// The steps of MetadataService for a command, without its quorum.
class LoneController {
 public:
  explicit LoneController(int32_t brokers) {
    limits_.partitions_max = INT32_MAX;
    image_ = ReplayAll(image_, BrokerRecords(brokers, random_)).image;
    Run(ClaimControllerCommand{BrokerId(0)});
  }

  void Run(const Command& command) { image_ = ReplayAll(image_, Decide(command)).image; }

  // Prints each step. The controller takes all of them, and decodes and replays twice.
  void Measure(const char* what, const Command& command) {
    std::printf("%s\n", what);
    Line decide("decide");
    std::vector<Record> records = WrapLargeBatch(Decide(command));
    const size_t count = std::max<size_t>(records.size(), 1);
    decide.Print(count, count);
    Line encode("encode");
    const std::vector<Buffer> entries = EncodeEntries(image_->revision() + 1, records);
    encode.Print(count);
    Line decode("decode");
    size_t bytes = 0;
    for (const Buffer& entry : entries) {
      CATAMARAN_CHECK(DecodeEntry(entry).ok(), "the entry can be read");
      bytes += entry.size();
    }
    decode.Print(count);
    Line replay("replay");
    const ImageRef next = ReplayAll(image_, records).image;
    replay.Print(count, count);
    image_ = next;
    std::printf("  %-46s %10.2f MiB, %zu records\n", "size in the log",
                static_cast<double>(bytes) / (1 << 20), records.size());
  }

  const ImageRef& image() const { return image_; }
  int64_t EpochOf(BrokerId broker) const { return image_->brokers().at(broker).epoch; }

 private:
  std::vector<Record> Decide(const Command& command) {
    absl::StatusOr<Decision> decision = Handle(command, {}, *image_, limits_, random_);
    CATAMARAN_CHECK(decision.ok(), decision.status().ToString());
    return std::move(decision->records);
  }

  Random random_{7};
  ControllerLimits limits_;
  ImageRef image_ = std::make_shared<const MetadataImage>();
};

// What the leaders ask for when the broker has caught up: a command for each of its replicas.
std::vector<Command> RejoinCommands(const LoneController& controller, BrokerId broker) {
  std::vector<Command> commands;
  for (const auto& [name, topic] : controller.image()->topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionState& state = topic->partitions[i];
      if (!Holds(state.replicas, broker)) continue;
      AlterPartitionCommand command;
      command.broker = state.leader;
      command.epoch = controller.EpochOf(state.leader);
      command.partition = {topic->id, PartitionIndex(static_cast<int32_t>(i))};
      command.leader_epoch = state.leader_epoch;
      command.partition_epoch = state.partition_epoch;
      for (BrokerId id : state.replicas) command.in_sync.push_back({id, controller.EpochOf(id)});
      commands.push_back(std::move(command));
    }
  }
  return commands;
}

void TableOfCluster(int32_t partitions, int32_t brokers, int32_t per_topic) {
  std::printf("%d partitions in topics of %d, factor %d, on %d brokers\n", partitions, per_topic,
              kFactor, brokers);
  const auto count = static_cast<size_t>(partitions);
  LoneController controller(brokers);
  Line create("create the topics: decide, replay");
  for (int32_t made = 0; made < partitions; made += per_topic) {
    CreateTopicCommand command;
    command.name = Cat("orders-of-customer-", made / per_topic);
    command.partition_count = std::min(per_topic, partitions - made);
    command.replication_factor = kFactor;
    controller.Run(command);
  }
  create.Print(count, count);
  TableOfSnapshots(controller.image(), count);

  const BrokerId broker(1);
  const int64_t epoch = controller.EpochOf(broker);
  controller.Measure("a broker fails", FenceBrokerCommand{broker, epoch, false});
  controller.Measure("it is unfenced",
                     UnfenceBrokerCommand{broker, epoch, controller.image()->revision()});
  const std::vector<Command> commands = RejoinCommands(controller, broker);
  std::printf("its %zu replicas get in sync\n", commands.size());
  Line rejoin("one command each: decide, replay");
  for (const Command& command : commands) controller.Run(command);
  rejoin.Print(std::max<size_t>(commands.size(), 1));
  controller.Measure("it gets its partitions back", ElectLeadersCommand{});
}

int Main(const std::vector<std::string>& arguments) {
  const auto number = [&arguments](size_t at, int32_t otherwise) {
    return at < arguments.size() ? ParseNumber<int32_t>(arguments[at]).value_or(0) : otherwise;
  };
  const int32_t partitions = number(0, 100'000);
  const int32_t brokers = number(1, kBrokers);
  const int32_t per_topic = number(2, 1'000);
  if (arguments.size() > 3 || partitions < 1'000 || brokers < kFactor || per_topic < 1 ||
      per_topic > kPartitionsPerTopicMax) {
    std::fprintf(stderr,
                 "Usage: metadata_bench [PARTITIONS [BROKERS [PARTITIONS_PER_TOPIC]]]\n"
                 "Use at least 1000 partitions and %d brokers, and 1 to %d partitions per topic.\n",
                 kFactor, kPartitionsPerTopicMax);
    return 2;
  }
  if (arguments.size() > 1) {
    TableOfCluster(partitions, brokers, per_topic);
    return 0;
  }
  const int32_t topics = std::max(10, (partitions - 1) / kPartitionsPerTopicMax + 1);
  Table(topics, partitions / topics);
  Table(partitions / 10, 10);
  TableOfPlacement();
  return 0;
}

}  // namespace
}  // namespace catamaran::metadata

int main(int argc, char** argv) {
  return catamaran::metadata::Main(std::vector<std::string>(argv + 1, argv + argc));
}
