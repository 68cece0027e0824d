#include "broker/config/quorum_setup.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/runtime/logging.h"
#include "raft/store/rocks_log_store.h"

namespace catamaran::broker {
namespace {

constexpr int kHeartbeatsPerElectionTimeout = 10;

std::string AdvertisedPeer(const BrokerConfig& config, const HostPort& listening) {
  HostPort address{AdvertisedHost(listening.host), listening.port};
  if (!config.advertised_peer.empty()) {
    address = *ParseHostPort(config.advertised_peer);
    if (address.port == 0) address.port = listening.port;
  }
  return JoinHostPort(address);
}

absl::StatusOr<std::unique_ptr<raft::LogStore>> OpenStore(const raft::RocksStoreOptions& options,
                                                          storage::DataDirectory* directory) {
  auto store = raft::OpenRocksLogStore(options);
  if (ReasonOf(store.status()) == Reason::kStorageFull && directory->DropSpare()) {
    store = raft::OpenRocksLogStore(options);
  }
  return store;
}

}  // namespace

std::string AdvertisedHost(const std::string& listening) {
  if (!IsWildcard(listening)) return listening;
  char name[256] = "localhost";
  if (gethostname(name, sizeof(name) - 1) != 0) return "localhost";
  return name;
}

HostPort AdvertisedClient(const BrokerConfig& config, const HostPort& listening) {
  if (config.advertised_client.empty()) return {AdvertisedHost(listening.host), listening.port};
  HostPort address = *ParseHostPort(config.advertised_client);
  if (address.port == 0) address.port = listening.port;
  return address;
}

HostPort AdvertisedKafka(const BrokerConfig& config, const std::string& advertised,
                         const HostPort& listening) {
  HostPort address = listening;
  if (!advertised.empty()) address = *ParseHostPort(advertised);
  if (IsWildcard(address.host)) address.host = AdvertisedClient(config, listening).host;
  if (address.port == 0) address.port = listening.port;
  return address;
}

raft::RaftNodeOptions MakeQuorumOptions(const BrokerConfig& config,
                                        storage::DataDirectory* directory) {
  raft::RaftNodeOptions options;
  const storage::DirectoryIdentity& identity = directory->identity();
  options.self = {identity.node, identity.directory};
  const HostPort listening = PeerListenAddress(config);
  options.listen_endpoint = JoinHostPort(listening);
  options.advertised_endpoints = {AdvertisedPeer(config, listening)};
  const std::vector<ConfiguredFounder> founders = *ParseFounders(config.cluster_founders);
  for (const ConfiguredFounder& founder : founders) {
    options.founders.push_back({BrokerId(founder.node), {founder.endpoint}});
  }
  options.seeds = *ParseSeeds(config.cluster_seeds);
  options.expected_cluster = directory->former() ? directory->former()->cluster : identity.cluster;
  if (!config.cluster_id.empty()) {
    options.expected_cluster = ClusterId{*Uuid::FromString(config.cluster_id)};
  }
  if (options.founders.empty() && options.seeds.empty()) {
    options.founders = {{options.self.node, options.advertised_endpoints}};
  }
  const auto timeout = std::chrono::milliseconds(config.quorum_election_timeout_ms);
  options.core.election_timeout_min = timeout;
  options.core.heartbeat_interval = timeout / kHeartbeatsPerElectionTimeout;
  options.core.retransmit_after = timeout / 2;
  options.core.catch_up_round_max = timeout;
  options.keeper.target = static_cast<int>(config.quorum_voters);
  options.keeper.dead_after = std::chrono::milliseconds(config.quorum_dead_after_ms);

  raft::RocksStoreOptions store;
  store.path = Cat(config.data_directory, "/", storage::kMetadataDirectory);
  store.identity = {identity.cluster, options.self};
  // A directory that belongs to a cluster must have a store. If the store is missing, its votes are
  // lost.
  store.create_if_missing = identity.cluster.uuid.is_nil();
  store.on_warning = [](std::string_view text) { Log(LogLevel::kWarning, "metadata_store", text); };
  options.open_store = [store, directory] { return OpenStore(store, directory); };
  return options;
}

}  // namespace catamaran::broker
