// Three real brokers lose the leader of a partition again and again while producers write with
// acks=all: nothing acknowledged may be missing at the end, stand twice or out of order.
//
//   cluster_faults replica_kills CATAMARAND [--kills=N] [--stops=N] [--cuts=N] [--moves=N]
//                  [--absences=N] [--rate=N] [--padding=BYTES] [--async] [broker flags ...]
//
// kills: kill -9. stops: SIGSTOP for a while. cuts: its cable is pulled (root and network
// namespaces). moves: a fourth broker joins in, all partitions go from broker to broker, and in the
// end one broker is decommissioned and its machine taken away. absences: a follower is away for a
// while and comes back. Printed: how long each loss kept the partition from acknowledging, and the
// latency of acknowledgements in between.
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/clock.h"
#include "base/error.h"
#include "client/admin.h"
#include "tests/cluster/kept_records.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::replica_kills {
namespace {

using client::Admin;
using std::chrono::seconds;

constexpr int kWriters = 2;
constexpr Duration kStopped = seconds(8);
constexpr Duration kAbsent = seconds(15);

enum class Loss : uint8_t { kKill, kStop, kCut };
const char* NameOf(Loss loss) {
  return loss == Loss::kKill ? "kill -9" : loss == Loss::kStop ? "SIGSTOP" : "cable pulled";
}

std::optional<Duration> Lose(BrokerGroup& group, Admin& admin, Loss loss,
                             const std::vector<std::unique_ptr<Writer>>& writers) {
  const auto topic = admin.DescribeTopic(kTopic);
  if (!topic.ok() || topic->partitions[0].leader == kNoBroker) {
    Problem("partition 0 has no leader");
    return std::nullopt;
  }
  const int leader = topic->partitions[0].leader.value();
  for (const auto& writer : writers) writer->ForgetTimes();
  const MonotonicTime began = SystemClock().Now();
  if (loss == Loss::kKill) group.Kill(leader);
  if (loss == Loss::kStop) group.Signal(leader, SIGSTOP);
  if (loss == Loss::kCut && !group.SetCable(leader, false).ok()) Problem("the cable sticks");
  // What was acknowledged at the very moment was under way before.
  for (const auto& writer : writers) writer->ForgetTimes();
  std::optional<MonotonicTime> again;
  const bool went_on = Await([&] {
    const auto now = admin.DescribeTopic(kTopic);
    if (!now.ok() || now->partitions[0].leader == BrokerId(leader)) {
      for (const auto& writer : writers) writer->ForgetTimes();
      return false;
    }
    again = writers[0]->AcknowledgedAfter(0, began);
    return again.has_value();
  });
  if (!went_on) {
    Problem(absl::StrCat(NameOf(loss), ": the partition doesn't go on"));
    return std::nullopt;
  }
  if (loss == Loss::kStop) {
    Pause(std::max(Duration(0), kStopped - (SystemClock().Now() - began)));
    group.Signal(leader, SIGCONT);
  }
  if (loss == Loss::kCut && !group.SetCable(leader, true).ok()) Problem("the cable sticks");
  if (loss == Loss::kKill && !group.Start(leader)) return std::nullopt;
  if (!Await([&] { return AllInSync(admin); })) Problem("not all replicas come into sync again");
  return *again - began;
}

// A follower of partition 0 is away for a while: what does its way back cost the others?
void MissOne(BrokerGroup& group, Admin& admin,
             const std::vector<std::unique_ptr<Writer>>& writers) {
  const auto topic = admin.DescribeTopic(kTopic);
  if (!topic.ok() || topic->partitions[0].leader == kNoBroker) return Problem("no leader");
  const int missed = topic->partitions[0].leader.value() % kReplicas + 1;
  TakeLatencies(writers);
  Pause(kAbsent);
  PrintLatencies("with all brokers", TakeLatencies(writers));
  group.Kill(missed);
  Pause(kAbsent);
  TakeLatencies(writers);
  const MonotonicTime began = SystemClock().Now();
  if (!group.Start(missed)) return;
  if (!Await([&] { return AllInSync(admin); })) return Problem("it isn't in sync again");
  PrintLatencies("while one catches up", TakeLatencies(writers));
  std::printf("away for %.0f s, in sync again %.0f ms after its start\n",
              Milliseconds(kAbsent) / 1e3, Milliseconds(SystemClock().Now() - began));
}

// The one that leads partition 0 leaves for good.
void Decommission(BrokerGroup& group, Admin& admin) {
  const auto topic = admin.DescribeTopic(kTopic);
  if (!topic.ok() || topic->partitions[0].leader == kNoBroker) return Problem("no leader");
  const BrokerId leaving = topic->partitions[0].leader;
  const MonotonicTime began = SystemClock().Now();
  if (const auto asked = admin.DecommissionBroker(leaving); !asked.ok()) {
    return Problem(asked.status().ToString());
  }
  const bool gone = Await(
      [&] { return ReasonOf(admin.DescribeBroker(leaving).status()) == Reason::kUnknownBroker; });
  if (!gone) return Problem("a broker that is to leave stays");
  std::printf("broker %d left in %.0f ms\n", leaving.value(),
              Milliseconds(SystemClock().Now() - began));
  group.Kill(leaving.value());
  if (!Await([&] { return AllInSync(admin); })) Problem("not all replicas are in sync without it");
  const auto quorum = admin.DescribeQuorum();
  if (!quorum.ok()) return Problem(quorum.status().ToString());
  for (const client::QuorumMember& member : quorum->members) {
    if (member.node_id == leaving) Problem("the broker that left is still in the quorum");
  }
}

void PrintTimes(Loss loss, std::vector<Duration> gaps) {
  if (gaps.empty()) return;
  std::sort(gaps.begin(), gaps.end());
  std::printf(
      "%s of a leader to the next acknowledgement: %zu times, median %.0f ms, max %.0f ms\n",
      NameOf(loss), gaps.size(), Milliseconds(gaps[gaps.size() / 2]), Milliseconds(gaps.back()));
}

}  // namespace

void Main(Arguments arguments) {
  const int kills = arguments.TakeNumber("kills", 0);
  const int stops = arguments.TakeNumber("stops", 0);
  const int cuts = arguments.TakeNumber("cuts", 0);
  const int moves = arguments.TakeNumber("moves", 0);
  const int absences = arguments.TakeNumber("absences", 0);
  const int padding = arguments.TakeNumber("padding", 0);
  const int rate = arguments.TakeNumber("rate", 500, 1);
  const bool async = arguments.TakeSwitch("async");
  const int nodes = moves > 0 ? kReplicas + 1 : kReplicas;
  BrokerGroup group(arguments.binary, nodes, arguments.flags,
                    cuts > 0 ? GroupNetwork::kNamespaces : GroupNetwork::kLoopback);
  if (!group.StartAll()) return;
  client::ClientOptions client;
  client.bootstrap = group.addresses();
  const auto admin = Admin::Create(client);
  if (!admin.ok()) return Problem(admin.status().ToString());
  client::NewTopic topic{
      .name = kTopic, .partition_count = kPartitions, .replication_factor = kReplicas};
  if (async) topic.configs["durability"] = "async";
  if (const auto created = (*admin)->CreateTopic(topic); !created.ok()) {
    Problem(created.status().ToString());
  }
  std::vector<std::unique_ptr<Writer>> writers;
  for (int w = 0; w < kWriters; ++w) {
    writers.push_back(std::make_unique<Writer>(group.addresses(), w, rate, padding));
  }
  Pause(seconds(1));
  for (int i = 0; i < absences && problems == 0; ++i) MissOne(group, **admin, writers);
  for (const auto& [loss, times] : {std::pair{Loss::kKill, kills}, std::pair{Loss::kStop, stops},
                                    std::pair{Loss::kCut, cuts}}) {
    std::vector<Duration> gaps;
    for (int i = 0; i < times && problems == 0; ++i) {
      if (auto gap = Lose(group, **admin, loss, writers)) gaps.push_back(*gap);
    }
    PrintTimes(loss, std::move(gaps));
  }
  for (int i = 0; i < moves && problems == 0; ++i) MoveAll(**admin, nodes, i + 1);
  if (moves > 0 && problems == 0) Decommission(group, **admin);
  for (auto& writer : writers) writer->Finish();
  PrintLatencies("in all", TakeLatencies(writers));
  Check(writers, ReadAll(group.addresses()));
}

}  // namespace catamaran::cluster::replica_kills
