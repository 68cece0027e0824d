// Runs seeds of the whole system in virtual time (tests/README.md). `--help` lists the flags.
#include <cstdio>
#include <string>
#include <string_view>

#include "metadata/image/feature_level.h"
#include "tests/sim/harness/campaign.h"
#include "tests/sim/queues/trial.h"
#include "tests/sim/scenario.h"
#include "tests/sim/tables/trial.h"
#include "tests/sim/tier/trial.h"
#include "tests/sim/transactions/trial.h"

namespace catamaran::sim {
namespace {

constexpr int kBrokersMax = 7;
constexpr size_t kTraceLinesShown = 60;

// What a campaign with --coverage must have seen.
constexpr std::string_view kMustBeSeen[] = {
    "upgrade finalized",
    "fault power loss",
    "fault torn crash",
    "fault crash in recovery",
    "fault process kill",
    "fault clean restart",
    "fault pause",
    "fault cut one way",
    "fault cut two ways",
    "fault clog",
    "fault connection reset",
    "fault half-open connection",
    "fault disk full",
    "fault sync error",
    "fault write error",
    "fault name error",
    "fault read error",
    "fault wall clock jump",
    "fault wrong clock",
    "retry answered as duplicate",
    "producer epoch bumped",
    "producer reset its connection",
    "producer buffer full",
    "record unknown",
    "record rejected",
    "log recovered by a scan",
    "torn tail cut",
    "process restart after a failed sync",
    "retention removed a segment",
    "a log was compacted",
    "sync failure latched",
    "append failed",
    "fetch read the disk",
    "fetch answered from memory",
    "unsynced tail lost and replaced",
    "topic created again",
    "topic undeleted",
    "topics swapped",
    "topic purged",
    "topic grown",
    "topic reconfigured",
    "records deleted",
    "death while starting",
    "error STORAGE_FULL",
    "error OFFSET_OUT_OF_RANGE",
    "poll error TOPIC_ID_MISMATCH",
    "reader told of a deletion",
    "reader told of a loss",
    "kafka batch sent again",
    "kafka batches overlapped",
    "kafka batch behind a failed one",
    "kafka producer epoch bumped",
    "kafka assignment by the classic protocol",
    "kafka assignment by the consumer protocol",
    "kafka member fenced",
    "kafka member resumed at a commit",
    "kafka member read native records",
    "kafka incremental fetch",
    "kafka offset out of range",
};

// The same with --transactions, in a cluster.
constexpr std::string_view kMustBeSeenOfTransactions[] = {
    "transactions: TV1 committed",
    "transactions: TV1 aborted",
    "transactions: TV2 committed",
    "transactions: TV2 aborted",
    "transactions: Transact committed",
    "transactions: Transact aborted",
    "transactions: Transact answered as a duplicate",
    "transactions: writer stopped by another instance",
    "transactions: offsets refused",
    "transactions: offset was unstable",
    "transactions: timed out",
    "transactions: orphan aborted",
    "transactions: zombie fenced",
    "transactions: init with a pair",
    "transactions: new producer id",
    "transactions: held EndTxn",
    "transactions: held WriteMarkers",
    "transactions: held WritePart",
    "transactions: topic deleted",
    "transactions: Kafka's Fetch listed an aborted transaction",
    "a log was compacted",
    "retention removed a segment",
};

constexpr std::string_view kMustBeSeenOfTiers[] = {
    "tier: an object was committed",       "tier: an object was lost",
    "tier: an object was swept",           "tier: the store changed an upload",
    "tier: a broker had the wrong bucket", "tier: confirmed",
    "tier: released records were read",
};

struct Flags {
  int brokers = 1;
  bool moves = false;
  bool transactions = false;
  bool queues = false;
  bool jobs = false;
  bool tier = false;
  bool tables = false;
  std::string history_directory;
  Sabotage sabotage = Sabotage::kNone;

  bool Take(std::string_view flag) {
    for (int count = 1; count <= kBrokersMax; ++count) {
      if (flag != "--brokers=" + std::to_string(count)) continue;
      brokers = count;
      return true;
    }
    for (int s = 1; s < kSabotages; ++s) {
      if (flag != "--sabotage=" + std::string(SabotageName(static_cast<Sabotage>(s)))) continue;
      sabotage = static_cast<Sabotage>(s);
      return true;
    }
    if (constexpr std::string_view kHistory = "--history="; flag.starts_with(kHistory)) {
      history_directory = flag.substr(kHistory.size());
      return tables;
    }
    moves |= flag == "--moves";
    transactions |= flag == "--transactions";
    jobs |= flag == "--jobs";
    queues |= flag == "--queues" || jobs;
    tier |= flag == "--tier";
    tables |= flag == "--tables";
    if (transactions + queues + tables > 1 || (tables && tier)) return false;
    return flag == "--moves" || flag == "--transactions" || flag == "--queues" ||
           flag == "--jobs" || flag == "--tier" || flag == "--tables";
  }

  RunResult Run(uint64_t seed, RunOptions options) const {
    Plan plan = MakePlan(seed, sabotage, brokers);
    plan.moves = moves;
    if (seed % 3 == 0) plan.feature_level = metadata::kFeatureLevelMin;
    if (transactions) {
      PlanTransactions(&plan);
      options.make_trial = MakeTransactionTrial;
    } else if (queues) {
      PlanQueues(&plan, jobs || seed % 2 == 0);
      options.make_trial = MakeQueueTrial;
    } else if (tables) {
      PlanTables(&plan);
      plan.history_directory = history_directory;
      options.make_trial = MakeTableTrial;
    }
    if (tier) PlanTier(&plan);
    return RunScenario(plan, options);
  }
};

std::string Usage() {
  std::string usage =
      "  --brokers=1..7    the size of the cluster (default 1)\n"
      "  --moves           reassign partitions\n"
      "  --transactions    run transactions of all kinds, and no other clients\n"
      "  --queues          run a queue with workers of all kinds, and no other clients\n"
      "  --jobs            like --queues, with jobs for later in all seeds, not only the even "
      "ones\n"
      "  --tables          run two tables with their clients, and no other clients\n"
      "  --history=DIR     after --tables: write each seed's history for tests/linearizability\n"
      "  --tier            tier the topics, in a bucket with faults of its own\n"
      "  --sabotage=NAME   plant one of these bugs:\n";
  for (int s = 1; s < kSabotages; ++s) {
    usage.append(22, ' ').append(SabotageName(static_cast<Sabotage>(s))).append("\n");
  }
  return usage;
}

int Main(int argc, char** argv) {
  Flags flags;
  campaign::Simulation simulation{
      .name = "catamaran_sim_run", .usage = Usage(), .must_be_seen = kMustBeSeen};
  simulation.take_flag = [&](std::string_view flag) {
    const bool is_valid = flags.Take(flag);
    if (flags.transactions) simulation.must_be_seen = kMustBeSeenOfTransactions;
    if (flags.queues) simulation.must_be_seen = MustBeSeenOfQueues();
    if (flags.tables) simulation.must_be_seen = MustBeSeenOfTables();
    if (flags.tier) simulation.must_be_seen = kMustBeSeenOfTiers;
    return is_valid;
  };
  simulation.run = [&flags](uint64_t seed, bool verbose) {
    const RunResult result = flags.Run(seed, {.verbose = verbose});
    return campaign::SeedResult{.violation = result.violation,
                                .trace_hash = result.trace_hash,
                                .events = result.events,
                                .virtual_time = result.virtual_time,
                                .counts = {{"records sent", result.records_sent},
                                           {"acknowledged", result.records_acknowledged},
                                           {"unknown", result.records_unknown},
                                           {"rejected", result.records_rejected},
                                           {"fetched", result.records_fetched},
                                           {"polled", result.records_polled}},
                                .coverage = result.coverage};
  };
  simulation.explain = [&flags](uint64_t seed) {
    const RunResult result = flags.Run(seed, {.trace_lines_kept = kTraceLinesShown});
    std::puts("last events of the run:");
    for (const std::string& line : result.last_trace) std::printf("  %s\n", line.c_str());
  };
  return campaign::Run(simulation, {argv + 1, argv + argc});
}

}  // namespace
}  // namespace catamaran::sim

int main(int argc, char** argv) { return catamaran::sim::Main(argc, argv); }
