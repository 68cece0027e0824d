// Four real brokers on disks and cables of their own, in a storm of faults, while producers write
// with acks=all and a reader follows: nothing acknowledged may be missing at the end, stand twice
// or out of order, and nothing that was read may change. Transactions move money between accounts
// meanwhile (transfers.h).
//
//   cluster_faults fault_storm CATAMARAND [--minutes=N] [--rate=N] [--seed=N] [broker flags ...]
//
// One fault after the other, drawn by the seed; after each all replicas must come into sync again
// by themselves. A broker that ended because of a fault is started again, as a supervisor would.
// Prints what each kind of fault cost, as a table for docs/reliability.md. Needs root, network
// namespaces and loop devices; without them it says so and exits with 77.
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/clock.h"
#include "base/random.h"
#include "client/admin.h"
#include "tests/cluster/disks.h"
#include "tests/cluster/kept_records.h"
#include "tests/cluster/subcommand.h"
#include "tests/cluster/transfers.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::fault_storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kNodes = 4;
constexpr int kWriters = 2;

class Storm {
 public:
  Storm(BrokerGroup* group, Disks* disks, client::Admin* admin, uint64_t seed)
      : group_(group), disks_(disks), admin_(admin), random_(seed) {}

  void Run(MonotonicTime end, const std::vector<std::unique_ptr<Writer>>& writers,
           const Transfers& transfers);
  void Print(Duration took) const;

 private:
  struct Fault {
    const char* name;
    void (Storm::*happen)();
  };
  static const Fault kFaults[];

  void Kill();
  void KillAll();
  void Stop();
  void PullCable();
  void CutOneWay();
  void CutFromController();
  void FillDisk();
  void FailSyncs();
  void CutPower();
  void CutPowerOfAll();
  void RestartInTurn();
  void Move();

  int AnyNode() { return static_cast<int>(random_.Between(1, kNodes)); }
  // The leader of a partition, more often than not: there it hurts.
  int Victim();
  void Last(int seconds_max) { Pause(milliseconds(random_.Between(100, seconds_max * 1'000))); }
  void Demand(const absl::Status& status) {
    if (!status.ok()) Problem(status.ToString());
  }
  bool IsInSync() const { return AllInSync(*admin_) && AllInSync(*admin_, kAccounts); }
  // All brokers run, and all replicas are in sync.
  void AwaitRecovery(const char* fault);

  BrokerGroup* const group_;
  Disks* const disks_;
  client::Admin* const admin_;
  Random random_;
  int round_ = 0;
  std::map<std::string, std::vector<Duration>> silences_;  // by kind of fault
};

const Storm::Fault Storm::kFaults[] = {
    {"a broker is killed (kill -9)", &Storm::Kill},
    {"all brokers are killed", &Storm::KillAll},
    {"a broker stands still (SIGSTOP), up to 10 s", &Storm::Stop},
    {"a broker's cable is pulled, up to 10 s", &Storm::PullCable},
    {"a broker's messages to another are lost, up to 10 s", &Storm::CutOneWay},
    {"a broker and the controller can't reach each other, up to 10 s", &Storm::CutFromController},
    {"a disk is full, up to 5 s", &Storm::FillDisk},
    {"a disk fails to sync, up to 3 s", &Storm::FailSyncs},
    {"a machine loses power", &Storm::CutPower},
    {"all machines lose power", &Storm::CutPowerOfAll},
    {"all brokers are restarted in turn", &Storm::RestartInTurn},
    {"all partitions move to other brokers", &Storm::Move},
};

int Storm::Victim() {
  if (random_.OneIn(3)) return AnyNode();
  const auto topic = admin_->DescribeTopic(random_.OneIn(2) ? kTopic : kAccounts);
  if (!topic.ok()) return AnyNode();
  const auto& partition = topic->partitions[random_.Below(kPartitions)];
  return partition.leader == kNoBroker ? AnyNode() : partition.leader.value();
}

// ---- faults ----

void Storm::Kill() {
  const int node = Victim();
  group_->Kill(node);
  if (random_.OneIn(2)) Last(5);
  group_->Start(node);
}

void Storm::KillAll() {
  for (int node = 1; node <= kNodes; ++node) group_->Kill(node);
  group_->StartAll();
}

void Storm::Stop() {
  const int node = Victim();
  group_->Signal(node, SIGSTOP);
  Last(10);
  group_->Signal(node, SIGCONT);
}

void Storm::PullCable() {
  const int node = Victim();
  Demand(group_->SetCable(node, false));
  Last(10);
  Demand(group_->SetCable(node, true));
}

void Storm::CutOneWay() {
  const int from = Victim();
  const int to = from % kNodes + 1;
  Demand(group_->SetWay(from, to, false));
  Last(10);
  Demand(group_->SetWay(from, to, true));
}

void Storm::CutFromController() {
  const auto quorum = admin_->DescribeQuorum();
  if (!quorum.ok() || !quorum->leader.has_value()) return;
  const int controller = quorum->leader->node_id.value();
  const int node = controller % kNodes + 1;
  Demand(group_->SetWay(node, controller, false));
  Demand(group_->SetWay(controller, node, false));
  Last(10);
  Demand(group_->SetWay(node, controller, true));
  Demand(group_->SetWay(controller, node, true));
}

void Storm::FillDisk() {
  const int node = Victim();
  // To the last byte, or so that the broker's own files may still grow a little.
  Demand(disks_->Fill(node, random_.OneIn(2) ? 0 : 32 << 20));
  Last(5);
  disks_->Free(node);
}

// What became of the data that wasn't synced nobody knows, so the broker is started again.
void Storm::FailSyncs() {
  const int node = Victim();
  const std::string flag = absl::StrCat(group_->directory(), "/", group_->pid(node));
  std::ofstream(flag).close();
  Last(3);
  group_->Kill(node);
  std::filesystem::remove(flag);
  group_->Start(node);
}

void Storm::CutPower() {
  const int node = Victim();
  Demand(disks_->CutPower({node}));
  group_->Start(node);
}

void Storm::CutPowerOfAll() {
  std::vector<int> nodes;
  for (int node = 1; node <= kNodes; ++node) nodes.push_back(node);
  Demand(disks_->CutPower(nodes));
  group_->StartAll();
}

void Storm::RestartInTurn() {
  for (int node = 1; node <= kNodes; ++node) {
    group_->Signal(node, SIGTERM);
    group_->Wait(node);
    group_->Start(node);
    if (!Await([&] { return IsInSync(); })) Problem("a restarted broker isn't in sync");
  }
}

void Storm::Move() {
  MoveAll(*admin_, kNodes, ++round_);
  MoveAll(*admin_, kNodes, round_, kAccounts);
}

// ---- the storm ----

void Storm::AwaitRecovery(const char* fault) {
  const bool recovered = Await([&] {
    for (int node = 1; node <= kNodes; ++node) {
      if (group_->HasEnded(node)) group_->Spawn(node);
    }
    return IsInSync();
  });
  if (!recovered) Problem(absl::StrCat(fault, ": not all replicas come into sync again"));
}

void Storm::Run(MonotonicTime end, const std::vector<std::unique_ptr<Writer>>& writers,
                const Transfers& transfers) {
  while (SystemClock().Now() < end && problems == 0) {
    const Fault& fault = kFaults[random_.Below(std::size(kFaults))];
    for (const auto& writer : writers) writer->TakeLongestSilence();
    const MonotonicTime began = SystemClock().Now();
    (this->*fault.happen)();
    AwaitRecovery(fault.name);
    Duration silence{0};
    for (const auto& writer : writers) silence = std::max(silence, writer->TakeLongestSilence());
    silences_[fault.name].push_back(silence);
    const Duration in_sync = SystemClock().Now() - began;
    if (!transfers.AwaitNext()) Problem(absl::StrCat(fault.name, ": transfers don't continue"));
    std::printf(
        "%s: nothing acknowledged for %.0f ms, in sync after %.0f ms, transfers after %.0f ms\n",
        fault.name, Milliseconds(silence), Milliseconds(in_sync),
        Milliseconds(SystemClock().Now() - began));
    std::fflush(stdout);
  }
}

void Storm::Print(Duration took) const {
  std::printf(
      "\n| fault | times | some partition acknowledged nothing for (median, longest) |\n"
      "| --- | ---: | ---: |\n");
  size_t total = 0;
  for (const Fault& fault : kFaults) {
    const auto it = silences_.find(fault.name);
    if (it == silences_.end()) continue;
    std::vector<Duration> sorted = it->second;
    std::sort(sorted.begin(), sorted.end());
    total += sorted.size();
    std::printf("| %s | %zu | %.1f s, %.1f s |\n", fault.name, sorted.size(),
                Milliseconds(sorted[sorted.size() / 2]) / 1e3, Milliseconds(sorted.back()) / 1e3);
  }
  std::printf("\n%zu faults in %.0f minutes\n", total, Milliseconds(took) / 60e3);
}

void CheckReader(const Records& read, const Records& stored) {
  for (const auto& [place, value] : read) {
    const auto it = stored.find(place);
    if (it != stored.end() && it->second == value) continue;
    Problem(absl::StrCat("partition ", place.partition, " offset ", place.offset, " was read as ",
                         value, " and isn't that any more"));
  }
  std::printf("%zu records were read meanwhile, each as it is at the end\n", read.size());
}

}  // namespace

void Main(Arguments arguments) {
  const int minutes = arguments.TakeNumber("minutes", 1);
  const int rate = arguments.TakeNumber("rate", 200, 1);
  const int seed = arguments.TakeNumber("seed", 1);
  if (!std::filesystem::exists("/dev/loop-control"))
    Skip("this test needs the right to use loop devices.");
  BrokerGroup group(arguments.binary, kNodes, arguments.flags, GroupNetwork::kNamespaces);
  if (problems > 0) return;
  const auto disks = Disks::Make(&group);
  if (!disks.ok()) return Problem(disks.status().ToString());
  group.AllowExits();
  group.RunUnder({"env", absl::StrCat("LD_PRELOAD=", FAILING_SYNC),
                  absl::StrCat("CATAMARAN_FAILING_SYNCS=", group.directory())});
  if (!group.StartAll()) return;
  client::ClientOptions client;
  client.bootstrap = group.addresses();
  const auto admin = client::Admin::Create(client);
  if (!admin.ok()) return Problem(admin.status().ToString());
  for (const char* topic : {kTopic, kAccounts}) {
    const auto created = (*admin)->CreateTopic(
        {.name = topic, .partition_count = kPartitions, .replication_factor = kReplicas});
    if (!created.ok()) Problem(created.status().ToString());
  }
  std::vector<std::unique_ptr<Writer>> writers;
  for (int w = 0; w < kWriters; ++w) {
    writers.push_back(std::make_unique<Writer>(group.addresses(), w, rate));
  }
  LiveReader reader(group.addresses());
  Transfers transfers(group.addresses());
  // The internal topics get their replicas while all brokers run.
  if (!transfers.AwaitNext()) Problem("transfers don't begin");
  Storm storm(&group, disks->get(), admin->get(), static_cast<uint64_t>(seed));
  const MonotonicTime start = SystemClock().Now();
  storm.Run(start + std::chrono::minutes(minutes), writers, transfers);
  const Duration took = SystemClock().Now() - start;
  for (auto& writer : writers) writer->Finish();
  const Records stored = ReadAll(group.addresses());
  Check(writers, stored);
  CheckReader(reader.Finish(), stored);
  transfers.Finish();
  storm.Print(took);
  std::printf("seed %d\n", seed);
  for (int node = 1; node <= kNodes && problems > 0; ++node) {
    const std::string kept = absl::StrCat(group.directory(), "-", node, ".log");
    std::filesystem::copy_file(absl::StrCat(group.directory(), "/", node, ".log"), kept);
    std::printf("the whole log of broker %d is in %s\n", node, kept.c_str());
  }
}

}  // namespace catamaran::cluster::fault_storm
