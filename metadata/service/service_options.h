// What a MetadataService (metadata_service.h) is made with.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "metadata/controller/disk_report.h"
#include "metadata/image/commands.h"
#include "metadata/image/entry_codec.h"
#include "metadata/service/broker_sessions.h"
#include "metadata/service/watch_hub.h"
#include "raft/driver/raft_node.h"

namespace catamaran::metadata {

struct MetadataServiceOptions {
  ControllerLimits limits;
  size_t pending_commands_max = 1'000;  // more are kOverloaded
  size_t commands_per_flight_max = 256;
  // A larger batch becomes several entries. Less than kMetadataEntryBytesMax only in tests.
  size_t entry_bytes_max = kMetadataEntryBytesMax;
  // A command that has no outcome after this is answered: kLeaderUnknown where it was never begun,
  // else kOutcomeUnknown.
  Duration command_timeout = std::chrono::seconds(15);
  SessionConfig sessions;
  // The brokers that the upgrade of an older cluster doesn't wait for, as an operator has named
  // them (metadata/controller/roll_call.h). Only the list of the quorum's leader counts.
  std::vector<BrokerId> missing_brokers;
  // Asked before each heartbeat of this node's broker, on the executor: whether it can serve. A
  // broker that can't loses its session like one that is gone. Empty: always.
  std::function<bool()> serving;
  // Asked before each heartbeat, on the executor: how the broker's disk keeps up. Empty: not known.
  std::function<DiskReport()> disk;
  // What this node's broker reports before it serves (agreed_settings.h). nullopt: it reports none.
  std::optional<ConfigValues> own_settings;
  // Asked on the executor: whether things can be deleted by their age at this time. Empty: always.
  std::function<bool(TimestampMs)> is_time_confirmed;
  // Called on the controller's executor, when the purge of a topic that no request has named is
  // committed. Can be empty.
  std::function<void(const TopicState&, const std::string& cause)> on_purged;
  // Gets each image on the executor, before image() or an answer shows it. Can be empty.
  std::function<void(const ImageRef&)> on_image;
  // How often the controller looks for partitions that their preferred leader could lead, and has
  // them led by it, unless the cluster has set it. 0: never.
  Duration leader_rebalance_interval = std::chrono::minutes(1);
  // Asked on the executor. Calls its argument once, on any thread. Empty: moves are planned without
  // sizes, and none by themselves.
  std::function<void(absl::AnyInvocable<void(std::shared_ptr<const ClusterSizes>)>)> measure;
  // Whether the controller levels a skew by itself, once nothing has changed for `rebalance_after`.
  bool rebalances = false;
  Duration rebalance_after = std::chrono::seconds(30);
  // Called on the executor when it has begun that, with the number of partitions. Can be empty.
  std::function<void(size_t)> on_rebalance;
  // After so many records, or so much time with any, the controller publishes its state's hash.
  int64_t state_hash_records = 10'000;
  Duration state_hash_interval = std::chrono::minutes(5);
  WatchHubOptions watch;
  // The node of the quorum. Its executor is the service's; so are its callbacks, but for
  // on_leadership, which is called, too.
  raft::RaftNodeOptions quorum;
};

}  // namespace catamaran::metadata
