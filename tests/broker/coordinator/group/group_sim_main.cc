// Runs seeds of consumer groups in virtual time (README.md). `--help` lists the flags.
#include <string_view>
#include <vector>

#include "tests/broker/coordinator/group/classic_sim.h"
#include "tests/broker/coordinator/group/group_sim.h"
#include "tests/broker/coordinator/group/mixed_sim.h"
#include "tests/sim/harness/campaign.h"

int main(int argc, char** argv) {
  bool classic = false;
  bool mixed = false;
  bool transactions = false;
  catamaran::campaign::Simulation simulation{
      .name = "group_sim",
      .usage =
          "  --classic         the members use Kafka's classic protocol\n"
          "  --mixed           the members change between Kafka's two protocols\n"
          "  --transactions    the members process records in transactions\n"
          "In this program, the default of --start is 1.\n",
      .has_trace = false};
  simulation.take_flag = [&](std::string_view flag) {
    classic |= flag == "--classic";
    mixed |= flag == "--mixed";
    transactions |= flag == "--transactions";
    return flag == "--classic" || flag == "--mixed" || flag == "--transactions";
  };
  simulation.run = [&](uint64_t seed, bool) {
    using namespace catamaran::broker;
    if (mixed) return RunMixedSim(seed);
    return classic ? RunClassicSim(seed) : GroupSim(seed, transactions).Run();
  };
  std::vector<std::string_view> arguments = {"--start=1"};
  arguments.insert(arguments.end(), argv + 1, argv + argc);
  return catamaran::campaign::Run(simulation, arguments);
}
