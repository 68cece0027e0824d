// The gRPC server for calls that other brokers forward (remote_channels.h sends them). A call names
// its original caller. The server has no port of its own: it shares the one for replication.
#pragma once

#include <cstddef>
#include <memory>

#include "base/net/descriptor.h"
#include "broker/front/grpc/server.h"

namespace catamaran::broker {

// The destructor cancels the calls and waits for their end, so the handlers must still answer.
class ForwardedServer {
 public:
  static std::unique_ptr<ForwardedServer> Start(const RpcParts& parts, size_t message_bytes_max);
  virtual ~ForwardedServer() = default;

  // Takes a connection from which nothing was read, and believes the callers that it names. So if
  // tls.brokers is required, it must be a tunnel from a broker that has proved itself.
  virtual void Serve(Descriptor connection) = 0;
};

}  // namespace catamaran::broker
