// Mutual TLS between brokers, as tls.brokers sets it. README.md has the rules of the modes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/net/tls.h"

namespace catamaran::broker {

// For the operator.
struct PeerTlsEvent {
  enum Kind : uint8_t {
    kRefused,    // by either side
    kPlaintext,  // accepted, since the mode is kOptional and the other side has no TLS
  };
  Kind kind;
  bool incoming;
  std::string peer;  // its address
  std::string why;   // of kRefused
};

struct PeerTls {
  TlsMode mode = TlsMode::kOff;
  // Unless kOff. It has authorities, and outlives the transport.
  const TlsSource* source = nullptr;
  std::string name;  // the DNS name that makes a certificate a broker's
  // From several threads, none of them a shard.
  std::function<void(const PeerTlsEvent&)> report = [](const PeerTlsEvent&) {};
};

}  // namespace catamaran::broker
