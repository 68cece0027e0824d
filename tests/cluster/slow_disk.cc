// The syncs of one of three real brokers take a second longer, while producers write with acks=all.
// Partitions must do without that disk within 10 s, and get their replicas back when it's quick
// again; nothing acknowledged may be missing at the end.
//
//   cluster_faults slow_disk CATAMARAND [broker flags ...]
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/clock.h"
#include "client/admin.h"
#include "tests/cluster/kept_records.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::slow_disk {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kWriters = 2;
constexpr int kRate = 200;  // records a second, of each
constexpr int kSlow = 2;    // the broker
constexpr Duration kSlowerBy = seconds(1);
// As docs/concepts/replication.md promises it.
constexpr Duration kPromised = seconds(10);
constexpr Duration kQuickAcknowledgement = milliseconds(500);

bool IsLeftOut(client::Admin& admin, BrokerId broker) {
  const auto topic = admin.DescribeTopic(kTopic);
  return topic.ok() &&
         std::all_of(topic->partitions.begin(), topic->partitions.end(),
                     [broker](const client::PartitionDescription& partition) {
                       const auto& in_sync = partition.in_sync_replicas;
                       return partition.leader != broker &&
                              std::find(in_sync.begin(), in_sync.end(), broker) == in_sync.end();
                     });
}

void SlowDown(BrokerGroup& group, client::Admin& admin,
              const std::vector<std::unique_ptr<Writer>>& writers) {
  const std::string flag = absl::StrCat(group.directory(), "/", group.pid(kSlow), ".slow");
  const MonotonicTime began = SystemClock().Now();
  std::ofstream(flag) << std::string(static_cast<size_t>(kSlowerBy / milliseconds(1)), '.');
  if (!Await([&] { return IsLeftOut(admin, BrokerId(kSlow)); })) {
    return Problem("partitions go on waiting for the slow disk");
  }
  const Duration took = SystemClock().Now() - began;
  std::printf("without the slow disk after %.1f s\n", Milliseconds(took) / 1e3);
  if (took > kPromised) Problem("that was too late");
  Pause(seconds(5));  // what was sent to the former leaders is answered
  TakeLatencies(writers);
  Pause(seconds(5));
  const std::vector<Duration> latencies = TakeLatencies(writers);
  PrintLatencies("without the slow disk", latencies);
  if (latencies.empty() || latencies[latencies.size() / 2] > kQuickAcknowledgement) {
    Problem("acknowledgements are still slow");
  }
  std::remove(flag.c_str());
  const MonotonicTime quick = SystemClock().Now();
  if (!Await([&] { return AllInSync(admin); })) return Problem("the replicas don't come back");
  std::printf("in sync again %.1f s after the disk was quick\n",
              Milliseconds(SystemClock().Now() - quick) / 1e3);
}

}  // namespace

void Main(Arguments arguments) {
  BrokerGroup group(arguments.binary, kReplicas, arguments.flags);
  group.RunUnder({"env", absl::StrCat("LD_PRELOAD=", FAILING_SYNC),
                  absl::StrCat("CATAMARAN_FAILING_SYNCS=", group.directory())});
  if (!group.StartAll()) return;
  client::ClientOptions client;
  client.bootstrap = group.addresses();
  const auto admin = client::Admin::Create(client);
  if (!admin.ok()) return Problem(admin.status().ToString());
  if (const auto created = (*admin)->CreateTopic(
          {.name = kTopic, .partition_count = kPartitions, .replication_factor = kReplicas});
      !created.ok()) {
    Problem(created.status().ToString());
  }
  std::vector<std::unique_ptr<Writer>> writers;
  for (int w = 0; w < kWriters; ++w) {
    writers.push_back(std::make_unique<Writer>(group.addresses(), w, kRate));
  }
  Pause(seconds(1));
  if (problems == 0) SlowDown(group, **admin, writers);
  for (auto& writer : writers) writer->Finish();
  Check(writers, ReadAll(group.addresses()));
}

}  // namespace catamaran::cluster::slow_disk
