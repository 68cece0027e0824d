// Runs seeds of whole metadata clusters in virtual time (README.md). `--help` lists the flags.
#include <string_view>

#include "tests/metadata/sim/cluster.h"
#include "tests/sim/harness/campaign.h"

namespace catamaran::metasim {
namespace {

// What a campaign with --coverage must have seen.
constexpr std::string_view kMustBeSeen[] = {
    "batch of several entries",
    "broker drained",
    "broker fenced",
    "broker undrained",
    "broker unfenced",
    "clean stop done",
    "compare-and-set done",
    "controller changed",
    "done: add partitions",
    "done: alter partition",
    "done: create topic",
    "done: delete topic",
    "done: drain",
    "done: elect leaders",
    "done: producer ids",
    "done: register schema",
    "refused: register schema VERSION_MISMATCH",
    "schema removed",
    "done: update config",
    "done: purge topic",
    "refused: delete topic TOPIC_IN_USE",
    "refused: purge topic UNKNOWN_TOPIC",
    "topic undeleted",
    "topic purged by its age",
    "brokers agreed on a setting",
    "done: update security",
    "election clean",
    "election eligible",
    "election last known",
    "election unclean",
    "fault clean stop",
    "fault clean stop of the controller",
    "fault connection reset",
    "fault crash",
    "fault crash of the controller",
    "fault cut from some",
    "fault cut from the controller only",
    "fault cut off",
    "fault cut one way",
    "fault directory lost",
    "fault failed write",
    "fault full store",
    "fault full store of the controller",
    "fault half-open connection",
    "fault messages held back",
    "fault pause",
    "fault pause of the controller",
    "fault power loss",
    "fault slow store",
    "fault torn write",
    "node stopped itself",
    "only copy given up",
    "partition without a leader",
    "refused: alter partition FENCED_EPOCH",
    "refused: alter partition NOT_ENOUGH_REPLICAS",
    "refused: alter partition NOT_LEADER",
    "refused: alter partition VERSION_MISMATCH",
    "refused: create topic LEADER_UNKNOWN",
    "refused: create topic OUTCOME_UNKNOWN",
    "refused: create topic STORAGE_FULL",
    "refused: create topic TOPIC_EXISTS",
    "refused: fence FENCED_EPOCH",
    "refused: unfence FENCED_EPOCH",
    "refused: update config VERSION_MISMATCH",
    "registered after a clean stop",
    "registered after a crash",
    "registered with another directory",
    "registration refused or lost",
    "repeated request answered alike",
    "state hash published",
    "watcher couldn't resume",
    "watcher fell behind",
    "watcher resumed",
};

int Main(int argc, char** argv) {
  campaign::Simulation simulation{.name = "catamaran_metadata_sim", .must_be_seen = kMustBeSeen};
  simulation.run = [](uint64_t seed, bool verbose) {
    const RunResult result = Cluster(MakePlan(seed), verbose).Run();
    return campaign::SeedResult{.violation = result.violation,
                                .trace_hash = result.trace_hash,
                                .events = result.events,
                                .virtual_time = result.virtual_time,
                                .counts = {{"images checked", result.steps},
                                           {"commands done", result.answers},
                                           {"refused", result.refusals},
                                           {"unknown", result.unknowns}},
                                .coverage = result.coverage};
  };
  return campaign::Run(simulation, {argv + 1, argv + argc});
}

}  // namespace
}  // namespace catamaran::metasim

int main(int argc, char** argv) { return catamaran::metasim::Main(argc, argv); }
