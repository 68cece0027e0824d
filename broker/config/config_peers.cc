// The settings that name the other brokers of the cluster.
#include <arpa/inet.h>

#include <algorithm>
#include <optional>
#include <set>

#include "base/error.h"
#include "base/text.h"
#include "broker/config/config.h"

namespace catamaran::broker {
namespace {

constexpr size_t kFoundersMax = 7;
constexpr size_t kSeedsMax = 32;
constexpr int kPeerPortAfterClient = 2;
constexpr int kReplicationPortAfterPeer = 1;
constexpr int kPortMax = 65'535;

absl::Status Invalid(std::string_view what) { return MakeError(Reason::kInvalidConfig, what); }

// Splits a text at commas and removes the spaces around the parts. An empty text has no parts.
std::vector<std::string_view> Parts(std::string_view text) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    std::string_view part = text.substr(0, comma);
    while (part.starts_with(' ')) part.remove_prefix(1);
    while (part.ends_with(' ')) part.remove_suffix(1);
    parts.push_back(part);
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return parts;
}

// OK if other brokers can connect to it.
absl::Status CheckEndpoint(std::string_view part, std::string_view endpoint) {
  const absl::StatusOr<HostPort> address = ParseHostPort(endpoint);
  if (!address.ok() || address->port == 0) {
    return Invalid(Cat("'", part, "' has no valid host and port."));
  }
  if (IsWildcard(address->host)) {
    return Invalid(
        Cat("'", address->host, "' is a wildcard address, and others can't connect to it."));
  }
  return absl::OkStatus();
}

HostPort PortAfter(HostPort address, int distance) {
  if (address.port == 0) return address;
  address.port += address.port + distance > kPortMax ? -distance : distance;
  return address;
}

}  // namespace

bool IsWildcard(const std::string& host) {
  in_addr four{};
  if (inet_aton(host.c_str(), &four) != 0) return four.s_addr == INADDR_ANY;  // "0" is valid, too
  in6_addr six{};
  if (inet_pton(AF_INET6, host.c_str(), &six) != 1) return false;
  return IN6_IS_ADDR_UNSPECIFIED(&six) ||
         (IN6_IS_ADDR_V4MAPPED(&six) && six.s6_addr32[3] == INADDR_ANY);
}

absl::StatusOr<std::vector<ConfiguredFounder>> ParseFounders(std::string_view text) {
  std::vector<ConfiguredFounder> founders;
  std::set<int32_t> nodes;
  std::set<std::string_view> endpoints;
  for (std::string_view part : Parts(text)) {
    const size_t at = part.find('@');
    if (at == std::string_view::npos) return Invalid(Cat("'", part, "' has no '@'."));
    const std::optional<int32_t> node = ParseNumber<int32_t>(part.substr(0, at));
    if (!node || *node < 0 || !nodes.insert(*node).second) {
      return Invalid(Cat("'", part, "' has no valid broker id, or the same id as another entry."));
    }
    CATAMARAN_RETURN_IF_ERROR(CheckEndpoint(part, part.substr(at + 1)));
    if (!endpoints.insert(part.substr(at + 1)).second) {
      return Invalid(Cat("'", part, "' has the same address as another entry."));
    }
    founders.push_back({*node, std::string(part.substr(at + 1))});
  }
  if (founders.size() > kFoundersMax) return Invalid("It has more than seven entries.");
  return founders;
}

absl::StatusOr<std::vector<std::string>> ParseSeeds(std::string_view text) {
  std::vector<std::string> seeds;
  for (std::string_view part : Parts(text)) {
    CATAMARAN_RETURN_IF_ERROR(CheckEndpoint(part, part));
    seeds.emplace_back(part);
  }
  if (seeds.size() > kSeedsMax) return Invalid("It has more than 32 entries.");
  return seeds;
}

std::optional<std::vector<int32_t>> ParseBrokerIds(std::string_view text) {
  std::vector<int32_t> ids;
  for (std::string_view part : Parts(text)) {
    if (ids.emplace_back(ParseNumber<int32_t>(part).value_or(-1)) < 0) return std::nullopt;
  }
  return ids;
}

HostPort PeerListenAddress(const BrokerConfig& config) {
  if (!config.listen_peer.empty()) return *ParseHostPort(config.listen_peer);
  return PortAfter(*ParseHostPort(config.listen_client), kPeerPortAfterClient);
}

HostPort ReplicationListenAddress(const BrokerConfig& config) {
  if (!config.listen_replication.empty()) return *ParseHostPort(config.listen_replication);
  return PortAfter(PeerListenAddress(config), kReplicationPortAfterPeer);
}

}  // namespace catamaran::broker
