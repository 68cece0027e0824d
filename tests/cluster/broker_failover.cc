// Three real brokers, one of which is killed, stopped or ended while a client watches the metadata:
// how long until all that it led is known to be led by others.
//
//   cluster_faults broker_failover CATAMARAND [--partitions=N] [--topics=N] [--rounds=N] [broker
//   flags ...]
//
// A third of the N partitions (default 3,000, factor 3, empty) has to move each time, in one batch.
// They are spread over the topics (default: one).
// Rounds: kill -9 of a broker that isn't the controller, of the controller, SIGSTOP of one that
// isn't, and a controlled shutdown. Demanded, from what the watch tells: every partition gets a
// leader that lives, leader epochs rise with every change of leader, revisions rise, and nothing
// moves that needn't. Printed: the times; for the controlled shutdown, the longest that any
// partition was without a leader.
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/clock.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "base/thread_executor.h"
#include "catamaran/v1/cluster_service.grpc.pb.h"
#include "client/admin.h"
#include "grpcpp/grpcpp.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::broker_failover {
namespace {

using client::Admin;

constexpr int kNodes = 3;
constexpr int kMessageBytesMax = 256 << 20;

// What a client that watches one broker's metadata knows, and since when.
class Watcher {
 public:
  // Of topics whose names begin with `prefix`.
  Watcher(const std::string& address, std::string prefix) : prefix_(std::move(prefix)) {
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(kMessageBytesMax);
    channel_ = grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
    reader_ = MakeThreadExecutor("watch", SystemClock());
    reader_->Post([this] { Read(); });
  }
  ~Watcher() {
    context_.TryCancel();
    reader_.reset();  // when Read() has ended
  }

  int LedBy(int node) const {
    MutexLock lock(&mu_);
    return static_cast<int>(std::count_if(leaders_.begin(), leaders_.end(), [node](const auto& l) {
      return l.second.leader == node;
    }));
  }
  size_t known() const {
    MutexLock lock(&mu_);
    return leaders_.size();
  }
  // Since when `node` leads nothing and everything is led, as seen here; nullopt: it isn't so.
  std::optional<MonotonicTime> MovedFrom(int node) const {
    MutexLock lock(&mu_);
    for (const auto& [partition, state] : leaders_) {
      if (state.leader == node || state.leader < 0) return std::nullopt;
    }
    return changed_at_;
  }
  bool HasUnfenced(int node) const {
    MutexLock lock(&mu_);
    const auto it = brokers_.find(node);
    return it != brokers_.end() && it->second == v1::BROKER_STATE_RUNNING;
  }
  Duration longest_gap() const {
    MutexLock lock(&mu_);
    return longest_gap_;
  }
  int changes() const {
    MutexLock lock(&mu_);
    return changes_;
  }

 private:
  struct State {
    int leader = -1;
    int epoch = 0;
    std::optional<MonotonicTime> leaderless_since;
  };

  void Read() {
    auto stub = v1::ClusterService::NewStub(channel_);
    auto stream = stub->WatchMetadata(&context_, {});
    v1::WatchMetadataResponse response;
    while (stream->Read(&response)) Apply(response);
    (void)stream->Finish();
  }

  void Apply(const v1::WatchMetadataResponse& response) {
    const MonotonicTime now = SystemClock().Now();
    MutexLock lock(&mu_);
    if (response.revision() <= revision_) Problem("a revision doesn't rise");
    revision_ = response.revision();
    for (const auto& topic : response.snapshot().topics()) ApplyTopic(topic, now);
    for (const auto& broker : response.snapshot().brokers()) {
      brokers_[broker.broker_id()] = broker.state();
    }
    for (const auto& event : response.events()) {
      if (event.has_topic_updated()) ApplyTopic(event.topic_updated(), now);
      if (event.has_broker_updated()) {
        brokers_[event.broker_updated().broker_id()] = event.broker_updated().state();
      }
    }
  }

  void ApplyTopic(const v1::Topic& topic, MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (!topic.name().starts_with(prefix_)) return;
    for (const auto& partition : topic.partitions()) {
      const auto [it, inserted] = leaders_.try_emplace({topic.name(), partition.partition()});
      State& state = it->second;
      if (!inserted && partition.leader() != state.leader) {
        ++changes_;
        changed_at_ = now;
        if (partition.leader_epoch() <= state.epoch) Problem("a leader epoch doesn't rise");
      }
      if (partition.leader() < 0 && !state.leaderless_since) state.leaderless_since = now;
      if (partition.leader() >= 0 && state.leaderless_since) {
        longest_gap_ = std::max(longest_gap_, now - *state.leaderless_since);
        state.leaderless_since.reset();
      }
      state.leader = partition.leader();
      state.epoch = partition.leader_epoch();
    }
  }

  const std::string prefix_;
  std::shared_ptr<grpc::Channel> channel_;
  grpc::ClientContext context_;
  mutable Mutex mu_;
  std::map<std::pair<std::string, int>, State> leaders_ ABSL_GUARDED_BY(mu_);
  std::map<int, v1::BrokerState> brokers_ ABSL_GUARDED_BY(mu_);
  int64_t revision_ ABSL_GUARDED_BY(mu_) = -1;
  MonotonicTime changed_at_ ABSL_GUARDED_BY(mu_);
  Duration longest_gap_ ABSL_GUARDED_BY(mu_){0};
  int changes_ ABSL_GUARDED_BY(mu_) = 0;
  std::unique_ptr<Executor> reader_;
};

enum class End : uint8_t { kKill, kKillController, kStop, kShutDown };

const char* NameOf(End end) {
  switch (end) {
    case End::kKill:
      return "kill -9 of a broker";
    case End::kKillController:
      return "kill -9 of the controller";
    case End::kStop:
      return "SIGSTOP of a broker";
    case End::kShutDown:
      return "controlled shutdown";
  }
  return "";
}

struct Times {
  std::map<End, std::vector<Duration>> moved;
  Duration leaderless{0};  // at controlled shutdowns
};

std::optional<int> ControllerOf(Admin& admin) {
  const auto cluster = admin.DescribeCluster();
  if (!cluster.ok() || cluster->controller == kNoBroker) return std::nullopt;
  return cluster->controller.value();
}

struct Size {
  int partitions;
  int topics;
};

std::vector<std::string> MakeTopics(Admin& admin, const std::string& prefix, const Size& size) {
  std::vector<std::string> names;
  for (int i = 0; i < size.topics; ++i) {
    names.push_back(absl::StrCat(prefix, i));
    const int partitions = size.partitions / size.topics + (i < size.partitions % size.topics);
    const auto made = admin.CreateTopic(
        {.name = names.back(), .partition_count = partitions, .replication_factor = kNodes});
    if (!made.ok()) Problem(made.status().ToString());
  }
  return names;
}

void Round(BrokerGroup& group, End end, int round, const Size& size, Times* times) {
  client::ClientOptions options;
  options.bootstrap = group.addresses();
  const auto admin = Admin::Create(options);
  if (!admin.ok()) return Problem(admin.status().ToString());
  const std::string prefix = absl::StrCat("moves-", round, "-");
  const std::vector<std::string> topics = MakeTopics(**admin, prefix, size);
  if (problems > 0) return;
  const std::optional<int> controller = ControllerOf(**admin);
  if (!controller) return Problem("nobody is the controller");
  const int lost = end == End::kKillController ? *controller : *controller % kNodes + 1;
  Watcher watcher(group.address(lost % kNodes + 1), prefix);
  if (!Await([&] { return watcher.known() == static_cast<size_t>(size.partitions); })) {
    return Problem("the watch doesn't show the topics");
  }
  const int led = watcher.LedBy(lost);
  if (led < size.partitions / kNodes - size.topics) Problem("leaders aren't spread");

  const MonotonicTime began = SystemClock().Now();
  if (end == End::kKill || end == End::kKillController) group.Kill(lost);
  if (end == End::kStop) group.Signal(lost, SIGSTOP);
  if (end == End::kShutDown) group.Signal(lost, SIGTERM);
  std::optional<MonotonicTime> moved;
  if (!Await([&] { return (moved = watcher.MovedFrom(lost)).has_value(); })) {
    return Problem(absl::StrCat(NameOf(end), ": partitions weren't moved"));
  }
  times->moved[end].push_back(*moved - began);
  if (watcher.changes() != led) {
    Problem(absl::StrCat(watcher.changes(), " changes of leader for ", led, " partitions"));
  }
  if (end == End::kShutDown) times->leaderless = std::max(times->leaderless, watcher.longest_gap());

  if (end == End::kShutDown) group.Wait(lost);
  if (end == End::kStop) {
    group.Signal(lost, SIGCONT);
  } else {
    group.Start(lost);
  }
  if (!Await([&] { return watcher.HasUnfenced(lost); })) Problem("it isn't unfenced again");
  if (watcher.LedBy(lost) != 0) Problem("it leads what it isn't in sync for");
  for (const std::string& topic : topics) (void)(*admin)->DeleteTopic(topic);
}

void Print(const Times& times) {
  for (const auto& [end, all] : times.moved) {
    std::vector<Duration> sorted = all;
    std::sort(sorted.begin(), sorted.end());
    std::printf("%s to all leaders known: %zu times, median %.0f ms, max %.0f ms\n", NameOf(end),
                sorted.size(), Milliseconds(sorted[sorted.size() / 2]),
                Milliseconds(sorted.back()));
  }
  std::printf("controlled shutdown: no partition without a leader for more than %.1f ms\n",
              Milliseconds(times.leaderless));
}

}  // namespace

void Main(Arguments arguments) {
  const int topics = arguments.TakeNumber("topics", 1, 1);
  const Size size{arguments.TakeNumber("partitions", 3'000, kNodes * topics), topics};
  const int rounds = arguments.TakeNumber("rounds", 3, 1);
  arguments.flags.push_back("--cluster.leader_rebalance_interval_ms=0");
  arguments.flags.push_back("--limits.partitions=100000");
  BrokerGroup group(arguments.binary, kNodes, arguments.flags);
  if (!group.StartAll()) return;
  Times times;
  int number = 0;
  for (int round = 0; round < rounds && problems == 0; ++round) {
    for (End end : {End::kKill, End::kKillController, End::kStop, End::kShutDown}) {
      Round(group, end, ++number, size, &times);
    }
  }
  Print(times);
}

}  // namespace catamaran::cluster::broker_failover
