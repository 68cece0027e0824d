// For the thread sanitizer: three brokers in one process serve Kafka producers and a consumer
// group, while one of them restarts.
#include "tests/broker/process/threaded_cluster.h"

namespace catamaran::broker::kafka {
namespace {

TEST(BrokerThreadsTest, KafkaClientsLoseNothingWhileTheirCoordinatorRestarts) {
  constexpr size_t kBrokers = 3;
  // Fewer calls than a window has, so that requests wait. Waiting joins and fetches leave some.
  const AdmissionOptions limits{
      .inflight_bytes_max = 48 << 10, .calls_max = kWindow - 1, .closed_at_first = true};
  ThreadedCluster cluster({.brokers = kBrokers, .limits = limits});
  ClusterClient& client = cluster.client();
  client.CreateTopic();
  cluster.StartProducers();
  cluster.StartConsumers();
  ASSERT_TRUE(cluster.AwaitPhase());

  client.FindLeaders(/*in_sync_min=*/kBrokers);
  const size_t restarted = client.FindCoordinator();
  cluster.Stop(restarted);
  ASSERT_TRUE(cluster.AwaitPhase());

  cluster.Start(restarted);
  client.FindLeaders(/*in_sync_min=*/kBrokers);
  client.ElectPreferredLeaders();
  ASSERT_TRUE(cluster.AwaitPhase());
  cluster.ExpectNothingLost();
}

}  // namespace
}  // namespace catamaran::broker::kafka
