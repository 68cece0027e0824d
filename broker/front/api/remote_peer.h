// Asks another broker about transactions. PeerApi answers there.
#pragma once

#include <memory>

#include "broker/front/api/remote_calls.h"
#include "broker/service/transactions/peer.h"

namespace catamaran::broker {

// `calls` and `clock` must outlive it.
std::shared_ptr<TransactionPeer> MakeRemotePeer(RemoteCalls* calls, Clock* clock, BrokerId broker);

}  // namespace catamaran::broker
