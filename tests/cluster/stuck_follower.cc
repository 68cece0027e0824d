// One of three real brokers reads its sockets slowly, and then its disk hangs, while the other two
// send it many records. Partitions that have no replica on that broker must not wait for it, though
// they share their leaders' threads with those that do.
//
//   cluster_faults stuck_follower CATAMARAND [broker flags ...]
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/admin.h"
#include "client/producer.h"
#include "tests/cluster/kept_records.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::stuck_follower {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kStuck = 3;  // the broker
constexpr char kLoadTopic[] = "load";
constexpr int kRate = 200;  // records a second, to the other partitions
constexpr Duration kFaultTime = seconds(6);
// Less than any timeout that could end the wait for the stuck broker.
constexpr Duration kSilenceMax = milliseconds(2'500);

// Small writes, which a follower makes on its shard's thread, and then enough to fill the sockets.
void Load(client::Producer& producer) {
  constexpr int kSteps = 300;
  const std::string bytes(200'000, 'x');
  for (int step = 0; step < kSteps; ++step) {
    client::ProducerRecord record;
    record.topic = kLoadTopic;
    record.partition = PartitionIndex(step % kPartitions);
    record.value = std::string_view(bytes).substr(0, step < kSteps / 3 ? 100 : bytes.size());
    producer.TrySend(record).IgnoreError();  // its buffer can be full
    Pause(kFaultTime / kSteps);
  }
}

void Measure(const std::string& when, client::Producer& load,
             const std::vector<std::unique_ptr<Writer>>& writers) {
  TakeLatencies(writers);
  writers[0]->TakeLongestSilence();
  Load(load);
  PrintLatencies(when.c_str(), TakeLatencies(writers));
  const Duration silence = writers[0]->TakeLongestSilence();
  std::printf("  longest silence: %.0f ms\n", Milliseconds(silence));
  if (silence > kSilenceMax) Problem("other partitions waited");
}

bool WasMet(const std::string& flag) { return std::filesystem::file_size(flag) > 0; }

absl::Status CreateTopics(client::Admin& admin) {
  client::NewTopic others{.name = kTopic};
  client::NewTopic load{.name = kLoadTopic, .configs = {{"durability", "async"}}};
  for (int32_t p = 0; p < kPartitions; ++p) {
    const BrokerId leader(1 + p / 2);
    const BrokerId follower(2 - p / 2);
    others.assignments.push_back({leader, follower});
    load.assignments.push_back({leader, follower, BrokerId(kStuck)});
  }
  const absl::Status created = admin.CreateTopic(others).status();
  return created.ok() ? admin.CreateTopic(load).status() : created;
}

}  // namespace

void Main(Arguments arguments) {
  BrokerGroup group(arguments.binary, kReplicas, arguments.flags);
  group.RunUnder({"env", absl::StrCat("LD_PRELOAD=", STUCK_IO),
                  absl::StrCat("CATAMARAN_STUCK_IO=", group.directory())});
  group.Spawn(kStuck);
  group.RunUnder({});
  group.Spawn(1);
  group.Spawn(2);
  if (!group.AwaitAllReady()) return;
  client::ClientOptions client;
  client.bootstrap = {group.address(1), group.address(2)};
  const auto admin = client::Admin::Create(client);
  const auto load = client::Producer::Create(client, {});
  if (!admin.ok() || !load.ok()) return Problem("a client doesn't start");
  if (const auto created = CreateTopics(**admin); !created.ok()) {
    return Problem(created.ToString());
  }
  std::vector<std::unique_ptr<Writer>> writers;
  writers.push_back(std::make_unique<Writer>(client.bootstrap, 0, kRate));
  Measure("without a fault", **load, writers);
  for (const char* stuck : {"network", "disk"}) {
    const std::string flag = absl::StrCat(group.directory(), "/", stuck);
    std::ofstream(flag).close();
    Measure(absl::StrCat("with a follower whose ", stuck, " is stuck"), **load, writers);
    if (!WasMet(flag)) Problem("the fault had no effect");
    std::remove(flag.c_str());
    if (!(*load)->Flush(kPatience).ok()) Problem("the load isn't stored");
  }
  writers[0]->Finish();
  Check(writers, ReadAll(client.bootstrap));
}

}  // namespace catamaran::cluster::stuck_follower
