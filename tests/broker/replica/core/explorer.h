// A small world of one partition with three replicas, in which every order of events is tried: the
// real bookkeeping of leaders (broker/replica/core/in_sync.h), the real agreement of logs and the
// real rules of the controller (metadata/image/partition_rules.h) over logs that are lists of
// numbers.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/replica/core/in_sync.h"
#include "metadata/image/image.h"
#include "metadata/image/partition_rules.h"
#include "tests/broker/replica/core/search.h"

namespace catamaran::broker::explorer {

inline constexpr int kReplicas = 3;

struct Bounds {
  int records = 2;     // that producers send
  int epochs = 3;      // leader epochs past which nobody is elected any more
  int crashes = 2;     // of processes and machines together
  int power_cuts = 2;  // of them, machines: what isn't synced is gone
  bool sync = true;    // the topic's durability
  int min_in_sync = 2;
  // Restarts without proof that an async topic outlives: fewer than min_in_sync (KIP-966).
  int unproven_max = 1;
  int damages = 0;  // of a follower's log, which nothing mends
  // The last replica begins outside the in-sync set: a shorter way to how one joins.
  bool one_outside = false;
  int held = 0;  // of `records`, those that all replicas hold from the beginning
};

struct Entry {
  int32_t epoch = 0;
  int32_t record = 0;
  bool operator==(const Entry&) const = default;
};

struct Replica {
  bool up = true;
  std::vector<Entry> log;
  size_t synced = 0;          // Invariant: <= log.size()
  size_t high_watermark = 0;  // Invariant: <= log.size()
  metadata::PartitionState view;
  std::optional<InSync> leader;  // while it leads in its view
  uint64_t session = 0;          // with the leader of its view; 0: none
  bool damaged = false;          // it does nothing more with its log, and is to copy it anew
  bool may_rebuild = false;      // said the leader of its view

  bool Leads(int self) const { return up && view.leader == BrokerId(self); }
};

// What a leader has asked of the controller, which hasn't decided.
struct Asked {
  InSyncProposal proposal;
  bool awaited = true;  // by the leader
};

struct World {
  metadata::PartitionState truth;  // the controller's
  std::array<Replica, kReplicas> replicas;
  std::array<bool, kReplicas> fenced{};
  std::array<int64_t, kReplicas> broker_epochs{};
  std::vector<Entry> committed;  // acknowledged or readable, by offset
  std::vector<Asked> proposals;
  uint64_t last_session = 0;
  int records = 0;
  int crashes = 0;
  int power_cuts = 0;
  int unproven = 0;
  int damages = 0;
  MonotonicTime later{std::chrono::seconds(1)};  // the last time at which somebody lagged
  std::string violation;

  // Equal for worlds that nothing can tell apart.
  std::string Key() const;
};

World Begin(const Bounds& bounds);

using Step = StepTo<World>;
// Everything that may happen next.
std::vector<Step> Next(const World& world, const Bounds& bounds);

Exploration Explore(const Bounds& bounds, size_t worlds_max);

}  // namespace catamaran::broker::explorer
