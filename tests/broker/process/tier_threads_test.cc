// For the thread sanitizer: three brokers upload records to a folder and delete them from their
// disks. A group reads them back while the producers go on, and a broker restarts.
#include "broker/tier/tier.h"
#include "storage/segment/segment.h"
#include "tests/broker/process/threaded_cluster.h"

namespace catamaran::broker::kafka {
namespace {

// Whether only the bucket has the first records of each partition.
bool HaveFirstRecordsLeftTheDisks(ThreadedCluster& cluster) {
  const metadata::TopicRef topic = cluster.first_broker().metadata().image()->FindTopic("t");
  const std::string first = storage::SegmentFileName(Offset(0), storage::kLogSuffix);
  for (size_t i = 0; i < topic->partitions.size(); ++i) {
    const metadata::TierRef& tier = topic->partitions[i].tier;
    if (!tier || tier->released == Offset(0)) return false;
    for (const BrokerMachine& machine : cluster.machines()) {
      const std::filesystem::path log = Cat(machine.directory, "/t-", i);
      if (!exists(log) || exists(log / first)) return false;
    }
  }
  return true;
}

TEST(TierThreadsTest, AGroupReadsWhatOnlyTheBucketHas) {
  constexpr size_t kBrokers = 3;
  ThreadedCluster cluster({.brokers = kBrokers, .has_bucket = true});
  // The call EnableTiering would first ask the other brokers, by gRPC.
  const auto enable = [&](auto done) {
    cluster.first_broker().node().context().tier->Enable(/*is_forced=*/false, done);
  };
  ASSERT_EQ(cluster.Repeat([&] { return ThreadedCluster::AwaitAnswer<absl::Status>(enable); }),
            absl::OkStatus());
  cluster.client().CreateTopic();
  ASSERT_EQ(cluster.ConfigureTopic({{"remote.storage.enable", "true"},
                                    {"local.retention.bytes", "0"},
                                    {"segment.bytes", "65536"}}),
            absl::OkStatus());
  cluster.StartProducers();
  while (!HaveFirstRecordsLeftTheDisks(cluster)) ASSERT_TRUE(cluster.AwaitPhase());

  cluster.StartConsumers();
  ASSERT_TRUE(cluster.AwaitPhase());
  cluster.client().FindLeaders(/*in_sync_min=*/kBrokers);
  cluster.Stop(0);
  ASSERT_TRUE(cluster.AwaitPhase());

  cluster.Start(0);
  cluster.client().FindLeaders(/*in_sync_min=*/kBrokers);
  cluster.client().ElectPreferredLeaders();
  ASSERT_TRUE(cluster.AwaitPhase());
  cluster.ExpectNothingLost();
}

}  // namespace
}  // namespace catamaran::broker::kafka
