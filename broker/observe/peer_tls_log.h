// Tells the operator of connections between brokers that were refused, or have no TLS.
#pragma once

#include <functional>

#include "base/clock.h"
#include "broker/metrics/metrics.h"
#include "broker/peer/peer_tls.h"

namespace catamaran::broker {

// For PeerTls::report. Counts each refusal. A broker connects several times a second, so this logs
// the same line once in ten seconds, and at most 16 lines in that time.
std::function<void(const PeerTlsEvent&)> LogPeerTls(const Clock* clock, Counters* counters);

}  // namespace catamaran::broker
