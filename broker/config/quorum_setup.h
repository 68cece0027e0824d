// Creates the options of this broker's metadata quorum node from the configuration and the data
// directory.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "broker/config/config.h"
#include "raft/driver/raft_node.h"
#include "storage/data_directory.h"

namespace catamaran::broker {

// The address that clients get, given where this broker listens.
HostPort AdvertisedClient(const BrokerConfig& config, const HostPort& listening);
// `advertised`: what the configuration says for this listener. Can be empty.
HostPort AdvertisedKafka(const BrokerConfig& config, const std::string& advertised,
                         const HostPort& listening);
// The host that others get if the configuration has none: `listening`, or this machine's name if
// that is a wildcard.
std::string AdvertisedHost(const std::string& listening);

// Sets what the configuration decides; Broker (broker/process/broker.h) sets the rest. The store is
// opened under the configured data directory, `directory`, which must outlive the node: it frees
// its spare file if the disk is too full to open the store.
raft::RaftNodeOptions MakeQuorumOptions(const BrokerConfig& config,
                                        storage::DataDirectory* directory);

}  // namespace catamaran::broker
