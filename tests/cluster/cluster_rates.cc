// Measurements with real brokers. Each subcommand is described at the top of its file.
#include "tests/cluster/subcommand.h"

namespace catamaran::cluster {
// clang-format off
namespace group_rates { void Main(Arguments arguments); }
namespace metadata_rates { void Main(Arguments arguments); }
// clang-format on
}  // namespace catamaran::cluster

int main(int argc, char** argv) {
  namespace cluster = catamaran::cluster;
  return cluster::RunSubcommand(
      argc, argv,
      {{"group_rates", "", cluster::group_rates::Main},
       {"metadata_rates", "--partitions=N --seconds=N", cluster::metadata_rates::Main}});
}
