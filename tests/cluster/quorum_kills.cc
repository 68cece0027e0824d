// Three real brokers whose leader of the quorum is killed (kill -9), stopped (SIGSTOP) or cut off
// (its cable pulled, each broker in a network namespace) again and again while clients change
// metadata:
//
//   cluster_faults quorum_kills CATAMARAND [--kills=N] [--stops=N] [--cuts=N] [--topics=N]
//                  [broker flags ...]
//
// --topics: how many are made at the most; then changes of the one topic go on alone. Default: as
// many as there's time for, a few hundred for each loss.
//
// Cuts need root; without it the exit code is 77.
//
// Demanded: no acknowledged topic is lost; compare-and-set changes of one topic are linearizable;
// at most one leader is confirmed per term, and `quorum status` never names a dead one as confirmed
// after a change was committed under another; every broker ends with the same metadata. Printed:
// how long it took from each kill to the next committed change.
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/thread_executor.h"
#include "client/admin.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::quorum_kills {
namespace {

using client::Admin;
using std::chrono::seconds;

constexpr int kNodes = 3;
constexpr int kWriters = 3;
constexpr int kRegisterClients = 3;

std::unique_ptr<Admin> Connect(std::vector<std::string> addresses) {
  client::ClientOptions options;
  options.bootstrap = std::move(addresses);
  options.connect_timeout = seconds(1);
  auto admin = Admin::Create(options);
  return admin.ok() ? *std::move(admin) : nullptr;
}

// ---- topics: what is acknowledged stays ----

struct Acknowledged {
  Mutex mu;
  std::set<std::string> names ABSL_GUARDED_BY(mu);
  std::set<std::string> refused ABSL_GUARDED_BY(mu);
};

void MakeTopics(Admin* admin, int writer, int topics, const std::atomic<bool>* stop,
                Acknowledged* all) {
  for (int i = 0; !*stop && i < topics; ++i) {
    const std::string name = absl::StrCat("w", writer, "-", i);
    const auto made = admin->CreateTopic({.name = name, .replication_factor = 1});
    MutexLock lock(&all->mu);
    if (made.ok()) all->names.insert(name);
    if (!made.ok() && OutcomeOf(made.status()) == Outcome::kRejected) all->refused.insert(name);
  }
}

// ---- a register: changes of one topic's settings, each on condition of the version before ----

struct Change {
  int64_t expected = 0;
  int64_t version = 0;  // after it
  // It was answered after a repetition, when somebody had changed the topic again: `version` is
  // that one's.
  bool superseded = false;
  MonotonicTime began, ended;
};

struct History {
  Mutex mu;
  std::vector<Change> changes ABSL_GUARDED_BY(mu);
  int unknown ABSL_GUARDED_BY(mu) = 0;
};

void ChangeRegister(Admin* admin, int client, const std::atomic<bool>* stop, History* history) {
  for (int i = 0; !*stop; ++i) {
    const auto now = admin->DescribeTopic("register");
    if (!now.ok()) continue;
    Change change;
    change.expected = now->version;
    change.began = SystemClock().Now();
    const std::string value = absl::StrCat(client * 1'000'000 + i + 1);
    const auto changed = admin->AlterTopicConfig(
        "register",
        {.set = {{"retention.ms", value}}, .remove = {}, .expected_version = change.expected});
    change.ended = SystemClock().Now();
    MutexLock lock(&history->mu);
    if (changed.ok()) {
      change.version = changed->version;
      change.superseded = std::none_of(
          changed->configs.begin(), changed->configs.end(), [&](const client::ConfigValue& config) {
            return config.name == "retention.ms" && config.value == value;
          });
      history->changes.push_back(change);
    } else if (OutcomeOf(changed.status()) == Outcome::kUnknown) {
      ++history->unknown;
    }
  }
}

// A compare-and-set history is linearizable when no two successes are from the same version, those
// whose version is known form a line (with gaps where others' outcome or version isn't), and the
// line agrees with real time.
void CheckHistory(History* history) {
  MutexLock lock(&history->mu);
  std::set<int64_t> expected;
  std::vector<const Change*> line;
  int hidden = history->unknown;
  for (const Change& change : history->changes) {
    if (!expected.insert(change.expected).second) {
      Problem(absl::StrCat("two changes from version ", change.expected, " succeeded"));
    }
    if (change.superseded) ++hidden;
    if (!change.superseded) line.push_back(&change);
  }
  std::sort(line.begin(), line.end(), [](auto* a, auto* b) { return a->version < b->version; });
  int gaps = 0;
  for (size_t i = 1; i < line.size(); ++i) {
    if (line[i]->expected < line[i - 1]->version) {
      Problem(absl::StrCat("version ", line[i]->version, " isn't made from the one before"));
    }
    if (line[i]->expected != line[i - 1]->version) ++gaps;
  }
  if (gaps > hidden) {
    Problem(absl::StrCat(gaps, " versions that nobody made, ", hidden, " changes unseen"));
  }
  // What had ended before another began has the lower version.
  std::vector<const Change*> by_end = line;
  std::vector<const Change*> by_begin = line;
  std::sort(by_end.begin(), by_end.end(), [](auto* a, auto* b) { return a->ended < b->ended; });
  std::sort(by_begin.begin(), by_begin.end(), [](auto* a, auto* b) { return a->began < b->began; });
  int64_t highest_ended = 0;
  size_t next = 0;
  for (const Change* change : by_begin) {
    while (next < by_end.size() && by_end[next]->ended < change->began) {
      highest_ended = std::max(highest_ended, by_end[next++]->version);
    }
    if (change->version < highest_ended) {
      Problem(absl::StrCat("version ", change->version, " was made after ", highest_ended,
                           " had been answered"));
    }
  }
  std::printf("register: %zu changes, %zu of them in one line, %d of unknown outcome, %d gaps\n",
              history->changes.size(), line.size(), history->unknown, gaps);
}

// ---- the leader ----

class Leaders {
 public:
  // The confirmed leader, and that there's never another in its term.
  std::optional<int> Ask(Admin& admin) {
    const auto quorum = admin.DescribeQuorum();
    if (!quorum.ok() || !quorum->leader) return std::nullopt;
    const int node = quorum->leader->node_id.value();
    const auto known = by_term_.emplace(quorum->term, node).first;
    if (known->second != node) {
      Problem(absl::StrCat("nodes ", known->second, " and ", node, " led in term ", quorum->term));
    }
    if (quorum->term < highest_) {
      Problem(absl::StrCat("term ", quorum->term, " was confirmed after ", highest_));
    }
    highest_ = std::max(highest_, quorum->term);
    return node;
  }
  int64_t terms() const { return highest_; }

 private:
  std::map<int64_t, int> by_term_;
  int64_t highest_ = 0;
};

enum class Loss : uint8_t { kKill, kStop, kCut };
constexpr const char* kLossNames[] = {"kill -9", "SIGSTOP", "cutting off"};

struct Run {
  BrokerGroup* group = nullptr;
  std::unique_ptr<Admin> admin;  // of all
  std::map<Loss, std::vector<Duration>> times;
};

bool Report(const absl::Status& status, std::string_view what) {
  if (status.ok()) return true;
  Problem(absl::StrCat(std::string(what), ": ", status.ToString()));
  return false;
}

absl::Status Lose(BrokerGroup& group, int node, Loss loss) {
  if (loss == Loss::kCut) return group.SetCable(node, false);
  if (loss == Loss::kKill) group.Kill(node);
  if (loss == Loss::kStop) group.Signal(node, SIGSTOP);
  return absl::OkStatus();
}

// From the loss until a change is committed by the others.
std::optional<Duration> MeasureLoss(Run& run, int leader, Loss loss, int round) {
  std::vector<std::string> others;
  for (int node = 1; node <= kNodes; ++node) {
    if (node != leader) others.push_back(run.group->address(node));
  }
  const std::unique_ptr<Admin> admin = Connect(others);
  (void)admin->DescribeCluster();  // connected before the clock runs
  const MonotonicTime began = SystemClock().Now();
  if (!Report(Lose(*run.group, leader, loss), "lose")) return std::nullopt;
  const std::string name = absl::StrCat("round-", round);
  const auto made = admin->CreateTopic({.name = name, .replication_factor = 1});
  const Duration took = SystemClock().Now() - began;
  if (!Report(made.status(), "no change was committed after the leader's loss")) {
    return std::nullopt;
  }
  return took;
}

void LoseLeader(Run& run, Leaders& leaders, int round, Loss loss) {
  std::optional<int> leader;
  const MonotonicTime deadline = SystemClock().Now() + kPatience;
  while (!leader && SystemClock().Now() < deadline) leader = leaders.Ask(*run.admin);
  if (!leader) return Problem("nobody leads");
  const std::optional<Duration> took = MeasureLoss(run, *leader, loss, round);
  if (took) run.times[loss].push_back(*took);
  // Confirmed by the others now: never the one that is gone.
  const std::optional<int> next = leaders.Ask(*run.admin);
  if (next == *leader) Problem(absl::StrCat("node ", *leader, " leads though it's gone"));
  if (loss == Loss::kKill) run.group->Start(*leader);
  if (loss == Loss::kStop) run.group->Signal(*leader, SIGCONT);
  if (loss == Loss::kCut) Report(run.group->SetCable(*leader, true), "plug in");
}

// Every broker shows the same topics in the end, with all that were acknowledged and none that was
// refused. (Changes of unknown outcome may still be made for a while.)
void CheckTopics(Run& run, Acknowledged* all) {
  std::vector<std::set<std::string>> shown;
  const MonotonicTime deadline = SystemClock().Now() + kPatience;
  absl::Status asked;
  do {
    shown.clear();
    asked = absl::OkStatus();
    for (const std::string& address : run.group->addresses()) {
      // One whose cable was just plugged in may not be reached at once.
      const auto topics = Connect({address})->ListTopics();
      asked.Update(topics.status());
      shown.emplace_back();
      if (!topics.ok()) continue;
      for (const auto& topic : *topics) shown.back().insert(topic.name);
    }
  } while ((!asked.ok() || std::set(shown.begin(), shown.end()).size() > 1) &&
           SystemClock().Now() < deadline);
  if (!Report(asked, "list")) return;
  if (std::set(shown.begin(), shown.end()).size() > 1) {
    Problem("the brokers show different topics");
  }
  MutexLock lock(&all->mu);
  for (const std::set<std::string>& names : shown) {
    for (const std::string& name : all->names) {
      if (!names.contains(name)) Problem(absl::StrCat(name, " is lost"));
    }
    for (const std::string& name : all->refused) {
      if (names.contains(name)) Problem(absl::StrCat(name, " was refused, and is there"));
    }
  }
  std::printf("topics: %zu acknowledged, %zu refused, %zu there\n", all->names.size(),
              all->refused.size(), shown.front().size());
}

void PrintTimes(const char* what, std::vector<Duration> times) {
  if (times.empty()) return;
  std::sort(times.begin(), times.end());
  const auto at = [&](double share) {
    return Milliseconds(times[std::min(
        times.size() - 1, static_cast<size_t>(share * static_cast<double>(times.size())))]);
  };
  std::printf(
      "%s of the leader to the next committed change: %zu times, median %.0f ms, p99 %.0f ms, max "
      "%.0f ms\n",
      what, times.size(), at(0.5), at(0.99), Milliseconds(times.back()));
}

struct Losses {
  int kills = 0, stops = 0, cuts = 0;
};

// In a fixed order that mixes them.
std::vector<Loss> Rounds(const Losses& losses) {
  std::vector<std::pair<double, Loss>> places;
  const auto spread = [&places](int count, Loss loss) {
    for (int i = 0; i < count; ++i) places.emplace_back((i + 0.5) / count, loss);
  };
  spread(losses.kills, Loss::kKill);
  spread(losses.stops, Loss::kStop);
  spread(losses.cuts, Loss::kCut);
  std::stable_sort(places.begin(), places.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<Loss> rounds;
  for (const auto& [place, loss] : places) rounds.push_back(loss);
  return rounds;
}

}  // namespace

void Main(Arguments arguments) {
  const Losses losses{arguments.TakeNumber("kills", 0), arguments.TakeNumber("stops", 0),
                      arguments.TakeNumber("cuts", 0)};
  const int topics_max = arguments.TakeNumber("topics", std::numeric_limits<int>::max());
  if (Rounds(losses).empty()) return Problem("give --kills, --stops or --cuts");
  arguments.flags.push_back("--limits.partitions=1000000");
  BrokerGroup group(arguments.binary, kNodes, arguments.flags,
                    losses.cuts > 0 ? GroupNetwork::kNamespaces : GroupNetwork::kLoopback);
  if (!group.StartAll()) return;
  Run run;
  run.group = &group;
  run.admin = Connect(run.group->addresses());
  Report(run.admin->CreateTopic({.name = "register", .replication_factor = 1}).status(),
         "register");

  std::atomic<bool> stop{false};
  Acknowledged topics;
  History history;
  std::vector<std::unique_ptr<Admin>> admins;
  std::vector<std::unique_ptr<Executor>> threads;  // one of each client
  const auto run_client = [&threads](Task task) {
    threads.push_back(MakeThreadExecutor("client", SystemClock()));
    threads.back()->Post(std::move(task));
  };
  for (int i = 0; i < kWriters; ++i) {
    admins.push_back(Connect({run.group->addresses()[static_cast<size_t>(i % kNodes)],
                              run.group->addresses()[static_cast<size_t>((i + 1) % kNodes)]}));
    run_client([admin = admins.back().get(), i, most = topics_max / kWriters, &stop, &topics] {
      MakeTopics(admin, i, most, &stop, &topics);
    });
  }
  for (int i = 0; i < kRegisterClients; ++i) {
    admins.push_back(Connect({run.group->addresses()[static_cast<size_t>((i + 2) % kNodes)],
                              run.group->addresses()[static_cast<size_t>(i % kNodes)]}));
    run_client([admin = admins.back().get(), i, &stop, &history] {
      ChangeRegister(admin, i, &stop, &history);
    });
  }
  Leaders leaders;
  int round = 0;
  for (Loss loss : Rounds(losses)) {
    if (problems == 0) LoseLeader(run, leaders, round++, loss);
  }
  stop = true;
  threads.clear();  // waits for them
  CheckHistory(&history);
  CheckTopics(run, &topics);
  for (const auto& [loss, times] : run.times) PrintTimes(kLossNames[static_cast<int>(loss)], times);
  std::printf("%lld terms\n", static_cast<long long>(leaders.terms()));
}

}  // namespace catamaran::cluster::quorum_kills
