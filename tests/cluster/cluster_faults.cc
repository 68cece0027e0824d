// Real brokers under faults. Each subcommand is described at the top of its file.
#include "tests/cluster/subcommand.h"

namespace catamaran::cluster {
// clang-format off
namespace any_broker { void Main(Arguments arguments); }
namespace broker_failover { void Main(Arguments arguments); }
namespace fault_storm { void Main(Arguments arguments); }
namespace group_kills { void Main(Arguments arguments); }
namespace quorum_kills { void Main(Arguments arguments); }
namespace replica_kills { void Main(Arguments arguments); }
namespace slow_disk { void Main(Arguments arguments); }
namespace stuck_follower { void Main(Arguments arguments); }
// clang-format on
}  // namespace catamaran::cluster

int main(int argc, char** argv) {
  namespace cluster = catamaran::cluster;
  return cluster::RunSubcommand(
      argc, argv,
      {{"any_broker", "", cluster::any_broker::Main},
       {"broker_failover", "--partitions=N --topics=N --rounds=N", cluster::broker_failover::Main},
       {"fault_storm",
        "--minutes=N --partitions=N --rate=N --power-cuts=PERCENT --seed=N --tables --tier "
        "--from=CATAMARAND --lasting=PERCENT --companion=COMMAND",
        cluster::fault_storm::Main},
       {"group_kills", "--kills=N", cluster::group_kills::Main},
       {"quorum_kills", "--kills=N --stops=N --cuts=N --topics=N", cluster::quorum_kills::Main},
       {"replica_kills",
        "--kills=N --stops=N --cuts=N --moves=N --absences=N --rate=N --padding=BYTES --async",
        cluster::replica_kills::Main},
       {"slow_disk", "", cluster::slow_disk::Main},
       {"stuck_follower", "", cluster::stuck_follower::Main}});
}
