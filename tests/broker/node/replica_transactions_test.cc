// What the shards of replicas do for transactions, and what is printed of a log that has some.
#include <gtest/gtest.h>

#include <filesystem>

#include "broker/process/aside_command.h"
#include "storage/aside.h"
#include "tests/broker/sim_broker.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::broker {
namespace {

// The tests end before the broker asks a coordinator about their transactions.
class ShardTransactionsTest : public testing::Test {
 protected:
  ShardTransactionsTest() {
    EXPECT_TRUE(broker_.Start().ok());
    EXPECT_TRUE(broker_.CreateTopic("t", 4).ok());
  }

  ReplicaShard& ShardOf(PartitionIndex partition) {
    const auto& shards = broker_.node().replicas().shards();
    return *shards[ShardKey("t", partition) % shards.size()];
  }
  absl::Status Write(int32_t index, storage::StageRequest request) {
    const TopicPartitionId partition{broker_.metadata().image()->FindTopic("t")->id,
                                     PartitionIndex(index)};
    ProduceCommand command;
    command.batch = std::move(request.bytes);
    command.transaction = request.transaction;
    const auto produce = [&](auto reply) {
      command.reply = std::move(reply);
      ShardOf(partition.partition).Produce(partition, std::move(command));
    };
    return broker_.Await<ProduceOutcome>(produce).status();
  }
  std::multiset<int32_t> PartitionsWithOpen() {
    const auto led = broker_.Await<std::vector<LedTransaction>>(
        [this](auto reply) { broker_.node().replicas().ListOpenTransactions(std::move(reply)); });
    std::multiset<int32_t> partitions;
    for (const LedTransaction& each : led.value())
      partitions.insert(each.partition.partition.value());
    return partitions;
  }

  const ProducerPair ann_ = storage::PairOf(1);
  const ProducerPair bob_ = storage::PairOf(2);
  SimBroker broker_{1};
};

TEST_F(ShardTransactionsTest, OpenOnesAreListedFromAllShardsAndAfterARestart) {
  for (const int32_t partition : {0, 1, 2})
    ASSERT_TRUE(Write(partition, storage::DataOf(ann_, 0, 1)).ok());
  ASSERT_TRUE(Write(1, storage::DataOf(bob_, 0, 1)).ok());
  EXPECT_EQ(PartitionsWithOpen(), (std::multiset{0, 1, 1, 2}));
  ASSERT_TRUE(Write(2, storage::CommitOf(ann_, 1)).ok());
  EXPECT_EQ(PartitionsWithOpen(), (std::multiset{0, 1, 1}));
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  EXPECT_EQ(PartitionsWithOpen(), (std::multiset{0, 1, 1}));
}

TEST_F(ShardTransactionsTest, OnlyAMarkerThatEndsOneCanUseAllOfTheReserve) {
  const auto reserve = [this](double share_of_free) {
    const auto free = static_cast<double>(broker_.disk.GetFreeSpace()->free_bytes);
    broker_.node().replicas().SetFreeBytesMin(static_cast<uint64_t>(free * share_of_free));
    broker_.world.RunFor(ReplicaManagerOptions().free_space_interval * 3 / 2);
  };
  reserve(1.5);
  EXPECT_EQ(ReasonOf(Write(0, storage::DataOf(bob_, 0, 1))), Reason::kStorageFull);
  EXPECT_TRUE(Write(0, storage::AbortOf(bob_, 1)).ok());
  reserve(0);
  ASSERT_TRUE(Write(0, storage::DataOf(ann_, 0, 1)).ok());
  reserve(3);
  EXPECT_EQ(ReasonOf(Write(0, storage::AbortOf(bob_, 2))), Reason::kStorageFull);
  EXPECT_TRUE(Write(0, storage::AbortOf(ann_, 1)).ok());
}

void ExpectTheRecordsBehindAGap(bool has_checkpoint) {
  std::string data = testing::TempDir() + "aside-XXXXXX";
  ASSERT_NE(mkdtemp(data.data()), nullptr);
  const auto fs = OpenPosixFileSystem(data);
  ASSERT_TRUE(WriteFileAtomically(**fs, "meta.properties", "").ok());
  storage::LogHarness log(**fs);
  ASSERT_TRUE(log.Open().ok());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(log.Append(storage::BatchSpec()).ok());
  ASSERT_TRUE(!has_checkpoint || log.Close().ok());
  log.Drop();
  const auto file = (*fs)->Open("topic-3/00000000000000000000.log", OpenMode::kReadWrite);
  const size_t bytes = storage::MakeBatch({}).size();
  ASSERT_TRUE((*file)->WriteAt(bytes, std::string(bytes, '\0')).ok());
  ASSERT_TRUE(storage::MoveLogAside(**fs, "topic-3").ok());
  char text[1'000] = {};
  std::FILE* const out = fmemopen(text, sizeof(text), "w");
  EXPECT_TRUE(RunAsideCommand({"list", data}, out).ok());
  EXPECT_EQ(RunAsideCommand({"read", data + "/aside/0/topic-3"}, out).message(),
            "The offsets 1 to 1 are damaged. All other records were printed.");
  std::fclose(out);
  for (const char* part : {"offsets 0 to 2", R"("offset":0,)", R"("offset":2,)"}) {
    EXPECT_NE(std::string_view(text).find(part), std::string_view::npos) << text;
  }
  std::filesystem::remove_all(data);
}

TEST(AsideCommandTest, ListsAndPrintsTheRecordsBehindAGap) {
  for (bool has_checkpoint : {false, true}) ExpectTheRecordsBehindAGap(has_checkpoint);
}

TEST(AsideCommandTest, PrintsNeitherMarkersNorAbortedRecords) {
  std::string directory = testing::TempDir() + "aside-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  const auto fs = OpenPosixFileSystem(directory);
  storage::LogHarness log(**fs);
  ASSERT_TRUE(log.Open().ok());
  const ProducerPair ann = storage::PairOf(1);
  absl::Status written;
  log.Stage({storage::DataOf(ann, 0, 1, "aborted", 0), storage::AbortOf(ann, 1),
             storage::DataOf(ann, 1, 2, "committed", 0), storage::CommitOf(ann, 2)},
            &written);
  ASSERT_TRUE(written.ok() && log.Close().ok());
  char text[1'000] = {};
  std::FILE* const out = fmemopen(text, sizeof(text), "w");
  EXPECT_TRUE(RunAsideCommand({"read", directory + "/topic-3"}, out).ok());
  std::fclose(out);
  EXPECT_STREQ(
      text,
      R"({"partition":3,"offset":2,"timestamp_ms":1000,"key":"committed","value":"","headers":[]})"
      "\n");
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace catamaran::broker
