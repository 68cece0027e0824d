// What a run of the metadata simulation is made of; everything follows from the seed.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"
#include "metadata/service/broker_sessions.h"

namespace catamaran::metasim {

// Mean time between two faults of a kind; 0: never.
struct FaultPlan {
  Duration crash{0};           // of the process, any node
  Duration crash_leader{0};    // of the controller's process
  Duration power_loss{0};      // nobody is told
  Duration torn_write{0};      // the machine goes down in the middle of a write
  Duration failed_write{0};    // the node must stop itself
  Duration clean_stop{0};      // handed over, fenced as stopped cleanly
  Duration wipe{0};            // comes back with an empty directory
  Duration pause{0};           // no task runs for a while
  Duration cut_node{0};        // from all others
  Duration cut_one_way{0};     // one direction between two nodes
  Duration cut_controller{0};  // a node from the controller only
  Duration cut_some{0};        // a node from some of its peers
  Duration reset{0};           // a connection
  Duration half_open{0};       // a connection, which one end doesn't notice
  Duration clog{0};            // messages arrive late
  Duration slow_store{0};
  Duration full_store{0};
};

struct Plan {
  uint64_t seed = 0;
  int founders = 3;
  int nodes = 5;         // founders, too
  Duration turmoil{0};   // how long faults happen
  Duration commands{0};  // mean time between two commands of clients
  Duration reports{0};   // mean time between two reports of in-sync sets
  Duration down_max{0};  // how long a node stays away
  int down_nodes_max = 1;
  int topics_max = 12;
  bool security = false;  // clients also change users, ACLs and quotas
  bool schemas = false;   // and schemas
  bool mistakes = false;  // they use the trash and protect topics, and brokers' settings differ
  FaultPlan faults;
  metadata::SessionConfig sessions;
  Duration voter_dead_after{0};
  int64_t snapshot_after_entries = 0;
  int64_t entries_kept = 0;
  bool one_by_one = false;     // one entry per message, and one message on its way
  size_t entry_bytes_max = 0;  // so small that registrations and fencings are batches of entries
  size_t deltas_kept_max = 0;  // of the watch hubs
};

Plan MakePlan(uint64_t seed);

}  // namespace catamaran::metasim
