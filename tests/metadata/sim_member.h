// A member of the metadata quorum on a simulated machine: what stays of it over its lives, and how
// its service is made for one.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "metadata/service/metadata_service.h"
#include "metadata/service/service_options.h"
#include "tests/raft/store/sim_store.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_network.h"

namespace catamaran::metadata {

struct SimMember {
  SimMember(int node, std::string the_host, uint64_t seed)
      : id{BrokerId(node), DirectoryId{Uuid::FromRandom(seed, static_cast<uint64_t>(node))}},
        host(std::move(the_host)),
        founders{{BrokerId(node), {}}},
        disk(seed) {}

  // `transport`: of this host. All must outlive the service.
  MetadataServiceOptions Options(sim::SimNode& process, Transport* transport, Executor* executor,
                                 IoPool* pool) {
    MetadataServiceOptions options;
    raft::RaftNodeOptions& quorum = options.quorum;
    quorum.self = id;
    quorum.listen_endpoint = host + ":raft";
    quorum.founders = founders;
    quorum.seeds = seeds;
    quorum.core = core;
    quorum.random_seed = process.world().random().Next();
    quorum.open_store = [this]() -> absl::StatusOr<std::unique_ptr<raft::LogStore>> {
      auto store = disk.Open({ClusterId(), id}, !disk_used);
      disk_used = disk_used || store.ok();
      return store;
    };
    quorum.executor = executor;
    quorum.pool = pool;
    quorum.clock = &process.clock();
    quorum.transport = transport;
    return options;
  }

  raft::ReplicaId id;
  std::string host;
  std::vector<raft::FounderSeed> founders;  // itself alone, unless it's changed
  std::vector<std::string> seeds;
  raft::Config core;
  raft::SimStoreDisk disk;
  bool disk_used = false;
};

}  // namespace catamaran::metadata
