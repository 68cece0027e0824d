// Runs seeds of whole Raft groups in virtual time (tests/raft/README.md). `--help` lists the flags.
#include <algorithm>
#include <string_view>
#include <vector>

#include "tests/raft/sim/group.h"
#include "tests/sim/harness/campaign.h"

namespace catamaran::raft::sim {
namespace {

// What a campaign with --coverage must have seen.
constexpr std::string_view kMustBeSeen[] = {
    "append refused",
    "change committed",
    "change rejected",
    "change unknown",
    "client lost patience",
    "damaged snapshot found",
    "fault crash",
    "fault disk lost",
    "fault full disk",
    "fault leader isolated",
    "fault one-way cut",
    "fault partition",
    "fault pause",
    "fault quick restart",
    "fault slow disk",
    "fault stranger",
    "fault stream closed",
    "keeper advises",
    "message for a wiped replica refused",
    "message of a removed replica refused",
    "message of another cluster refused",
    "old message held back",
    "proposal found overwritten",
    "proposal refused as overload",
    "proposal refused in transfer",
    "read index asked for by a follower",
    "removed replica told so",
    "slow write",
    "snapshot chunk sent",
    "snapshot damaged",
    "snapshot installed",
    "snapshot taken",
    "snapshot to send is gone",
    "torn write",
    "transfer begun",
    "vote asked for",
    "vote asked for by transfer",
};

int Main(int argc, char** argv) {
  Plan (*make_plan)(uint64_t seed) = MakePlan;
  campaign::Simulation simulation{
      .name = "catamaran_raft_sim",
      .usage =
          "  --speed           five nodes under a steady load (seed 1, or the one of --seed)\n"
          "  --many-learners   three voters and 200 learners\n"
          "  --readers         clients that write nothing\n",
      .must_be_seen = kMustBeSeen};
  simulation.take_flag = [&make_plan](std::string_view flag) {
    make_plan = flag == "--speed"           ? MakeSpeedPlan
                : flag == "--many-learners" ? MakeManyLearnersPlan
                : flag == "--readers"       ? MakeReadersPlan
                                            : nullptr;
    return make_plan != nullptr;
  };
  simulation.run = [&make_plan](uint64_t seed, bool verbose) {
    const RunResult result = Group(make_plan(seed), verbose).Run();
    return campaign::SeedResult{.violation = result.violation,
                                .trace_hash = result.trace_hash,
                                .events = result.events,
                                .virtual_time = Duration(result.virtual_time),
                                .counts = {{"messages", result.messages},
                                           {"elections", result.elections},
                                           {"operations committed", result.committed},
                                           {"read", result.reads},
                                           {"rejected", result.rejected},
                                           {"unknown", result.unknown}},
                                .coverage = {result.coverage.begin(), result.coverage.end()}};
  };
  std::vector<std::string_view> arguments(argv + 1, argv + argc);
  if (std::count(arguments.begin(), arguments.end(), "--speed") > 0) {
    arguments.insert(arguments.begin(), "--seed=1");
  }
  return campaign::Run(simulation, arguments);
}

}  // namespace
}  // namespace catamaran::raft::sim

int main(int argc, char** argv) { return catamaran::raft::sim::Main(argc, argv); }
