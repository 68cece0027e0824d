// Listeners and security, from the configuration's texts to plain values.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/config/config.h"
#include "broker/security/options.h"

namespace catamaran::broker {

// The defaults that replace those of the table of keys, because `config` requires logins.
struct LoginDefault {
  std::string_view key;
  std::string_view value;
};
std::vector<LoginDefault> LoginDefaultsOf(const BrokerConfig& config);
// For a data directory that a release without these defaults has used last. kInvalidConfig if one
// of them applies, since the broker would then deny what it has allowed so far. Pure.
absl::Status CheckNoLoginDefaults(const BrokerConfig& config);

// kInvalidConfig: keys that contradict each other, or what the production profile misses. Pure.
absl::Status CheckSecurity(const BrokerConfig& config);

// "scram-sha-512, plain"; nullopt if one is unknown.
std::optional<std::set<Mechanism>> ParseMechanisms(std::string_view text);

// These take a configuration that has passed CheckSecurity.
// The default one first, if it's on.
std::vector<ListenerOptions> ListenersOf(const BrokerConfig& config,
                                         ListenerOptions::Protocol protocol);
// Of all protocols, without the ports for brokers.
std::vector<ListenerOptions> AllListeners(const BrokerConfig& config);
// For the log: what is wrong with each listener that the configuration gives a mechanism which it
// can't offer without TLS.
std::vector<std::string> MechanismsWithoutTls(const BrokerConfig& config);
TlsMode TlsModeOf(std::string_view text);
// Reads the first administrator's password. kInvalidConfig if that fails.
absl::StatusOr<SecurityOptions> LoadSecurityOptions(const BrokerConfig& config);

}  // namespace catamaran::broker
