// Messages between processes, as an interface: ordered connections with limits between named
// endpoints. The real implementations use TCP between brokers (broker/peer) and a loopback within
// the process (base/loopback_transport.h). tests/sim/sim_network.h simulates them.
//
// Messages arrive complete, in the order in which they were sent, and at most once. If a connection
// breaks, an unknown number of the last messages is lost. A connection doesn't always notice that
// the other side is gone (half-open), so set a deadline if you wait for an answer.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/executor.h"

namespace catamaran {

inline constexpr size_t kConnectionSendBytesMaxDefault = 16 * 1024 * 1024;

// A copy of all parts in one buffer. A single part is shared.
inline Buffer JoinParts(const std::vector<Buffer>& parts) {
  if (parts.size() == 1) return parts.front();
  std::string joined;
  for (const Buffer& part : parts) joined.append(part.view());
  return Buffer::FromString(std::move(joined));
}

// What happens on one side of a connection. All run on that side's executor, never within a call
// of Connection, and none runs after the Connection was closed or destroyed by its owner.
struct ConnectionEvents {
  absl::AnyInvocable<void(Buffer message)> on_message;
  // After Send() has returned kOverloaded: there is space again.
  absl::AnyInvocable<void()> on_writable;
  // The last event: the other side closed, there is no listener, or the connection broke. Always
  // absl::UnavailableError without a Reason, so that OutcomeOf() says "unknown": the last messages
  // might have arrived. The owner then destroys the Connection.
  absl::AnyInvocable<void(absl::Status why)> on_closed;
  // A part of a large message has arrived, so the other side is alive. Not every transport tells.
  absl::AnyInvocable<void()> on_progress;
};

// One side of a connection. Call all methods and the destructor on the executor of its events. It
// can be destroyed within one of them. The destructor closes.
class Connection {
 public:
  virtual ~Connection() = default;

  // Queues a message, also while the connection is still being made. kOverloaded if more than the
  // limit would be in flight (sent, and not yet taken by the network): wait for on_writable.
  // kRequestTooLarge if it could never fit. kShuttingDown after Close or on_closed.
  virtual absl::Status Send(Buffer message) = 0;

  // Like Send(), for a message in several parts that arrives as one. A connection over the network
  // doesn't copy large parts, so several connections can send the same bytes.
  virtual absl::Status SendParts(const std::vector<Buffer>& parts) {
    return Send(JoinParts(parts));
  }

  // True until the other side has accepted it. It can wait for its turn for long, but the transport
  // ends it if the other side doesn't answer. Not every transport tells.
  virtual bool is_opening() const { return false; }

  // Messages that were sent before are still delivered. No event of this side runs afterwards.
  virtual void Close() = 0;
};

// Accepts an incoming connection and returns the handlers of its events. Runs on the listener's
// executor, as do the events. To reject the connection, destroy it.
using Acceptor = absl::AnyInvocable<ConnectionEvents(std::unique_ptr<Connection> connection)>;

// Accepts connections to an endpoint until it is destroyed. Accepted connections stay open. Destroy
// it on the listener's executor, or when that no longer runs anything.
class Listener {
 public:
  virtual ~Listener() = default;

  // The endpoint passed to Listen. For "host:0", it has the port that the system chose.
  virtual std::string endpoint() const = 0;
};

// Thread-safe. Outlives its connections and listeners.
class Transport {
 public:
  virtual ~Transport() = default;

  // absl::AlreadyExistsError if there is already a listener with this name.
  virtual absl::StatusOr<std::unique_ptr<Listener>> Listen(const std::string& endpoint,
                                                           Executor* executor,
                                                           Acceptor acceptor) = 0;

  // Returns immediately. Call it on `executor`. If the connection fails, on_closed is called.
  virtual std::unique_ptr<Connection> Connect(const std::string& endpoint, Executor* executor,
                                              ConnectionEvents events) = 0;
};

}  // namespace catamaran
