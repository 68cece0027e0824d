// Four real brokers on disks and cables of their own, in a storm of faults, while producers write
// with acks=all and a reader follows: nothing acknowledged may be missing at the end, stand twice
// or out of order, and nothing that was read may change. Transactions move money between accounts
// meanwhile (transfers.h), and a consumer group reads and commits (group_members.h).
//
//   cluster_faults fault_storm CATAMARAND [flags ...] [broker flags ...]
//
//   --minutes=N           of faults: 1
//   --partitions=N        of the producers' topic. Each producer writes to all of them in turn: 4
//   --rate=N              records per second of each producer: 200, or one for each partition
//   --power-cuts=PERCENT  so many of the faults are power cuts, half of them of all machines. The
//                         others are of any kind: 0
//   --seed=N              1
//   --tables              also clients of tables, whose history must be linearizable, and a contest
//                         for a lock (tables/README.md). Needs Go
//   --tier                both topics are tiered with a local retention of one segment, and the
//                         bucket comes and goes (flaky_bucket.h). Needs two minutes or more
//   --from=CATAMARAND     the cluster begins with this program of the latest release. Before the
//                         faults, it's upgraded under load, and the upgrade is finalized
//   --lasting=PERCENT     this last part of the time has only faults that end no broker: 0
//   --companion=COMMAND   a program with more clients (companion.h). Its topics get the faults, too
//
// One fault after the other, drawn by the seed; after each all replicas must come into sync again
// by themselves. A broker that ended because of a fault is started again, as a supervisor would.
// Prints what each kind of fault cost, as a table for docs/start/reliability.md. Needs root,
// network namespaces and loop devices; without them it says so and exits with 77.
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/clock.h"
#include "base/random.h"
#include "client/admin.h"
#include "tests/cluster/companion.h"
#include "tests/cluster/disks.h"
#include "tests/cluster/file_damage.h"
#include "tests/cluster/flaky_bucket.h"
#include "tests/cluster/group_members.h"
#include "tests/cluster/kept_records.h"
#include "tests/cluster/login.h"
#include "tests/cluster/subcommand.h"
#include "tests/cluster/table_clients.h"
#include "tests/cluster/transfers.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::fault_storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kNodes = 4;
constexpr int kWriters = 2;
// Each producer writes to each partition at least this often.
constexpr int kVisitSecondsMax = 10;
// So that there are finished segments, indexes and checkpoints to damage.
constexpr int kSegmentBytes = 256 << 10;
constexpr int kTieredSegmentBytes = 64 << 10;

using Writers = std::vector<std::unique_ptr<Writer>>;

struct Plan {
  int minutes = 0;
  int32_t partitions = 0;
  int rate = 0;
  int power_cuts_percent = 0;
  int seed = 0;
  bool is_tiered = false;
  bool has_tables = false;
  int lasting_percent = 0;
  std::string old_binary, companion;
};

Plan TakePlan(Arguments& arguments) {
  Plan plan;
  plan.minutes = arguments.TakeNumber("minutes", 1);
  plan.partitions = arguments.TakeNumber("partitions", kPartitions, 1);
  plan.rate = arguments.TakeNumber("rate", std::max(200, plan.partitions),
                                   1 + (plan.partitions - 1) / kVisitSecondsMax);
  plan.power_cuts_percent = arguments.TakeNumber("power-cuts", 0, 0, 100);
  plan.seed = arguments.TakeNumber("seed", 1);
  plan.is_tiered = arguments.TakeSwitch("tier");
  plan.has_tables = arguments.TakeSwitch("tables");
  plan.lasting_percent = arguments.TakeNumber("lasting", 0, 0, 100);
  plan.old_binary = arguments.TakeText("from");
  plan.companion = arguments.TakeText("companion");
  return plan;
}

client::NewTopic TopicOf(const Plan& plan, const std::string& name) {
  const std::string segment = absl::StrCat(plan.is_tiered ? kTieredSegmentBytes : kSegmentBytes);
  client::NewTopic topic{.name = name,
                         .partition_count = name == kTopic ? plan.partitions : kPartitions,
                         .replication_factor = kReplicas,
                         .configs = {{"segment.bytes", segment}}};
  if (plan.is_tiered) {
    topic.configs["remote.storage.enable"] = "true";
    topic.configs["local.retention.bytes"] = segment;
  }
  return topic;
}

bool CreateTopics(client::Admin& admin, const std::vector<client::NewTopic>& topics) {
  for (const client::NewTopic& topic : topics) {
    if (problems > 0) break;
    const auto created = admin.CreateTopic(topic);
    if (!created.ok()) Problem(created.status().ToString());
  }
  return problems == 0;
}

// The clients that must continue after each fault.
struct Clients {
  const Writers& writers;
  const Transfers& transfers;
  GroupMembers& members;
  Companion& companion;
};

std::vector<std::string> EnvironmentOf(const Plan& plan, const BrokerGroup& group) {
  std::vector<std::string> words = {"env", absl::StrCat("LD_PRELOAD=", FAILING_SYNC),
                                    absl::StrCat("CATAMARAN_FAILING_SYNCS=", group.directory())};
  if (plan.is_tiered) {
    words.push_back("CATAMARAN_TIER_URL=file://" + FlakyBucket::FolderOf(group));
    words.push_back("CATAMARAN_TIER_UPLOAD_AFTER_MS=1s");
  }
  return words;
}

// A disk is full only when a fault fills it, even if its broker has every partition and each record
// is a batch of its own. mkfs.ext4 makes an inode for each 16 KiB.
int64_t DiskBytes(const Plan& plan) {
  constexpr int64_t kBaseBytes = int64_t{2} << 30;
  constexpr int64_t kPartitionBytes = 256 << 10;
  constexpr int64_t kRecordBytes = 256;
  const int64_t records = int64_t{plan.minutes} * 60 * plan.rate * kWriters;
  return kBaseBytes + plan.partitions * kPartitionBytes + records * kRecordBytes;
}

class Storm {
 public:
  Storm(BrokerGroup* group, Disks* disks, client::Admin* admin, const Plan& plan)
      : group_(group),
        disks_(disks),
        admin_(admin),
        plan_(plan),
        random_(static_cast<uint64_t>(plan.seed)) {}

  // Restarts one broker after the other with `binary`, and finalizes the upgrade.
  void Upgrade(const std::string& binary, const Clients& clients);
  // With `is_lasting`, only faults that end no broker.
  void Run(MonotonicTime end, bool is_lasting, const Clients& clients);
  void Print(Duration took) const;

 private:
  struct Fault {
    const char* name;
    void (Storm::*happen)();
    bool ends_no_broker = false;
  };
  static const Fault kFaults[];

  void Kill();
  void KillAll();
  void Damage();
  void KillAllAndDamage();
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

  void Restart(int node);
  // Finds the topics that the faults aim at, and that must come into sync.
  void ListTopics();
  const Fault& NextFault();
  int AnyNode() { return static_cast<int>(random_.Between(1, kNodes)); }
  // The leader of a partition, more often than not: there it hurts.
  int Victim();
  void Last(int seconds_max) { Pause(milliseconds(random_.Between(100, seconds_max * 1'000))); }
  void Demand(const absl::Status& status) {
    if (!status.ok()) Problem(status.ToString());
  }
  bool IsInSync() const {
    return std::all_of(topics_.begin(), topics_.end(),
                       [&](const auto& each) { return AllInSync(*admin_, each.name); });
  }
  // All brokers run, and all replicas are in sync.
  void AwaitRecovery(const char* fault);
  // Waits until each partition has acknowledged another record, so that a fault finds all in use.
  bool AwaitWrites(Writer& writer) const;

  BrokerGroup* const group_;
  Disks* const disks_;
  client::Admin* const admin_;
  const Plan plan_;
  std::vector<client::TopicDescription> topics_;
  Random random_;
  int round_ = 0;
  std::map<std::string, std::vector<Duration>> silences_;  // by kind of fault
};

const Storm::Fault Storm::kFaults[] = {
    {"a broker is killed (kill -9)", &Storm::Kill},
    {"all brokers are killed", &Storm::KillAll},
    {"a broker is killed, and files of its partitions are damaged", &Storm::Damage},
    {"all brokers are killed, and files of all partitions are damaged", &Storm::KillAllAndDamage},
    {"a broker stands still (SIGSTOP), up to 10 s", &Storm::Stop, true},
    {"a broker's cable is pulled, up to 10 s", &Storm::PullCable, true},
    {"a broker's messages to another are lost, up to 10 s", &Storm::CutOneWay, true},
    {"a broker and the controller can't reach each other, up to 10 s", &Storm::CutFromController,
     true},
    {"a disk is full, up to 5 s", &Storm::FillDisk},
    {"a disk fails to sync, up to 3 s", &Storm::FailSyncs},
    {"a machine loses power", &Storm::CutPower},
    {"all machines lose power", &Storm::CutPowerOfAll},
    {"all brokers are restarted in turn", &Storm::RestartInTurn},
    {"all partitions move to other brokers", &Storm::Move, true},
};

const Storm::Fault& Storm::NextFault() {
  if (plan_.power_cuts_percent == 0 || random_.Between(1, 100) > plan_.power_cuts_percent) {
    return kFaults[random_.Below(std::size(kFaults))];
  }
  const auto cut = random_.OneIn(2) ? &Storm::CutPower : &Storm::CutPowerOfAll;
  return *std::find_if(std::begin(kFaults), std::end(kFaults),
                       [&](const Fault& fault) { return fault.happen == cut; });
}

int Storm::Victim() {
  if (random_.OneIn(3)) return AnyNode();
  const auto topic = admin_->DescribeTopic(topics_[random_.Below(topics_.size())].name);
  if (!topic.ok()) return AnyNode();
  const auto& partition = topic->partitions[random_.Below(topic->partitions.size())];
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

void Storm::Damage() {
  const int node = Victim();
  group_->Kill(node);
  DamagePartitions(*group_, node, random_);
  group_->Start(node);
}

void Storm::KillAllAndDamage() {
  for (int node = 1; node <= kNodes; ++node) group_->Kill(node);
  for (int node = 1; node <= kNodes; ++node) DamagePartitions(*group_, node, random_);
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

void Storm::Restart(int node) {
  group_->Signal(node, SIGTERM);
  group_->Wait(node);
  group_->Start(node);
  if (!Await([&] { return IsInSync(); })) Problem("a restarted broker isn't in sync");
}

void Storm::RestartInTurn() {
  for (int node = 1; node <= kNodes; ++node) Restart(node);
}

void Storm::Move() {
  ++round_;
  for (const client::TopicDescription& topic : topics_)
    MoveAll(*admin_, kNodes, round_, topic.name, static_cast<int32_t>(topic.partitions.size()));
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

bool Storm::AwaitWrites(Writer& writer) const {
  writer.ForgetTimes();
  int32_t next = 0;
  return Await([&] {
    while (next < plan_.partitions && writer.AcknowledgedAfter(next, MonotonicTime())) ++next;
    return next == plan_.partitions;
  });
}

void Storm::ListTopics() {
  auto topics = admin_->ListTopics();
  Demand(topics.status());
  if (topics.ok()) topics_ = *std::move(topics);
}

void Storm::Upgrade(const std::string& binary, const Clients& clients) {
  ListTopics();
  group_->UpgradeTo(binary);
  for (int node = 1; node <= kNodes && problems == 0; ++node) {
    Restart(node);
    if (!AwaitWrites(*clients.writers.front()) || !clients.transfers.AwaitNext() ||
        !clients.members.AwaitNext(*admin_)) {
      return Problem(absl::StrCat("clients don't continue after the upgrade of broker ", node));
    }
    clients.companion.Await("upgrading");
  }
  if (problems > 0) return;
  const auto change = admin_->FinalizeUpgrade();
  if (!change.ok()) return Problem(change.status().ToString());
  std::printf("upgraded under load, from feature level %d to %d\n", change->previous_feature_level,
              change->feature_level);
}

void Storm::Run(MonotonicTime end, bool is_lasting, const Clients& clients) {
  const auto& [writers, transfers, members, companion] = clients;
  ListTopics();
  while (SystemClock().Now() < end && problems == 0) {
    const Fault& fault = NextFault();
    if (is_lasting && !fault.ends_no_broker) continue;
    if (!AwaitWrites(*writers.front())) return Problem("some partition acknowledges nothing");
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
    if (!members.AwaitNext(*admin_))
      Problem(absl::StrCat(fault.name, ": the group doesn't commit"));
    companion.Await(is_lasting ? "lasted" : "recovered");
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
  const Plan plan = TakePlan(arguments);
  if (!std::filesystem::exists("/dev/loop-control"))
    Skip("this test needs the right to use loop devices.");
  if (plan.has_tables && !TableClients::Build()) return;
  const bool is_upgrade = !plan.old_binary.empty();
  BrokerGroup group(is_upgrade ? plan.old_binary : arguments.binary, kNodes, arguments.flags,
                    GroupNetwork::kNamespaces);
  if (problems > 0) return;
  const auto disks = Disks::Make(&group, DiskBytes(plan));
  if (!disks.ok()) return Problem(disks.status().ToString());
  group.AllowExits();
  group.RunUnder(EnvironmentOf(plan, group));
  if (!group.StartAll()) return;
  const auto admin = client::Admin::Create(OptionsFor(group.addresses()));
  if (!admin.ok()) return Problem(admin.status().ToString());
  if (!CreateTopics(**admin, {TopicOf(plan, kTopic), TopicOf(plan, kAccounts)})) return;
  std::optional<FlakyBucket> bucket;
  if (plan.is_tiered) bucket.emplace(group, admin->get(), plan.partitions, plan.seed);
  Writers writers;
  for (int w = 0; w < kWriters; ++w) {
    writers.push_back(
        std::make_unique<Writer>(group.addresses(), w, plan.rate, /*padding=*/0, plan.partitions));
  }
  LiveReader reader(group.addresses(), kTopic, plan.partitions);
  Transfers transfers(group.addresses());
  GroupMembers members(group.addresses(), plan.partitions);
  // The internal topics get their replicas while all brokers run.
  if (!transfers.AwaitNext()) Problem("transfers don't begin");
  if (!members.AwaitNext(**admin)) Problem("the group doesn't begin");
  Storm storm(&group, disks->get(), admin->get(), plan);
  Companion companion(plan.companion, &group);
  const Clients clients{writers, transfers, members, companion};
  companion.Await("started");
  if (is_upgrade) storm.Upgrade(arguments.binary, clients);
  std::optional<TableClients> tables;
  if (plan.has_tables && CreateTopics(**admin, TableClients::Topics(kSegmentBytes)))
    tables.emplace(arguments.binary, group.addresses());
  companion.Await("upgraded");
  const MonotonicTime start = SystemClock().Now();
  const Duration length = std::chrono::minutes(plan.minutes);
  storm.Run(start + length * (100 - plan.lasting_percent) / 100, /*is_lasting=*/false, clients);
  storm.Run(start + length, /*is_lasting=*/true, clients);
  const Duration took = SystemClock().Now() - start;
  for (auto& writer : writers) writer->Finish();
  if (tables) tables->Finish();
  const Records replayed = bucket ? bucket->Finish() : Records();
  const Records stored = ReadAll(group.addresses(), kTopic, plan.partitions);
  Check(writers, stored);
  CheckReader(reader.Finish(), stored);
  if (bucket) CheckReader(replayed, stored);
  members.Finish(stored);
  transfers.Finish();
  companion.Await("ended");
  storm.Print(took);
  std::printf("%d partitions, seed %d\n", plan.partitions, plan.seed);
  for (int node = 1; node <= kNodes && problems > 0; ++node) {
    const std::string kept = absl::StrCat(group.directory(), "-", node, ".log");
    std::filesystem::copy_file(absl::StrCat(group.directory(), "/", node, ".log"), kept);
    std::printf("the whole log of broker %d is in %s\n", node, kept.c_str());
  }
}

}  // namespace catamaran::cluster::fault_storm
