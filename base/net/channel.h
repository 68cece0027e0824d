// A TCP connection, plain or with TLS. It belongs to no loop, so it can move between threads.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/net/descriptor.h"
#include "base/net/event_loop.h"
#include "base/net/peer_certificate.h"
#include "base/net/tls.h"

namespace catamaran {

// Use it on one thread at a time. No call blocks.
class Channel {
 public:
  struct Progress {
    enum Next { kGoOn, kAwaitReadable, kAwaitWritable, kEnded, kBroken };
    size_t bytes = 0;
    Next next = kGoOn;  // always kGoOn if there are bytes
  };

  Channel();
  Channel(Descriptor plain);  // must be non-blocking
  Channel(Channel&&) noexcept;
  Channel& operator=(Channel&&) noexcept;
  ~Channel();

  bool is_open() const { return descriptor_.get() >= 0; }
  bool encrypted() const { return tls_ != nullptr; }
  const Descriptor& descriptor() const { return descriptor_; }
  // Of a channel without TLS, to start TLS on it.
  Descriptor TakeDescriptor() && { return std::move(descriptor_); }
  PeerCertificate peer() const;
  // With TLS: why Read has said kEnded or kBroken.
  std::string tls_failure() const;

  // Read until it says kAwaitReadable before you wait: TLS can hold bytes that the socket has
  // given. Wait for the state, as Asio's async_wait does, and not for a change of it.
  Progress Read(char* into, size_t bytes_max);
  // Bytes that it hasn't counted must be offered again.
  Progress Write(std::span<const iovec> pieces);
  // Tells the other side that nothing more follows.
  void EndWriting();

 private:
  friend class TlsHandshake;
  struct Tls;

  Descriptor descriptor_;
  std::unique_ptr<Tls> tls_;
};

// Call these on `loop`, which does the handshake's arithmetic: so it shouldn't be a shard. `done`
// runs there, never within the call. If the loop ends first, `done` is destroyed without a call.
// Its error is kTlsFailed.
using Secured = absl::AnyInvocable<void(absl::StatusOr<Channel>)>;
// A client needn't show a certificate. One that it shows must be valid, unless the client
// `can_log_in` in another way: peer() then has the refusal.
void AcceptTls(EventLoop& loop, Descriptor connection, std::shared_ptr<const TlsContext> context,
               MonotonicTime deadline, Secured done, bool can_log_in = false);
// The server's certificate must have exactly the DNS name `name`; a wildcard doesn't count.
void ConnectTls(EventLoop& loop, Descriptor connection, std::shared_ptr<const TlsContext> context,
                std::string name, MonotonicTime deadline, Secured done);
// As Kafka's clients do: the certificate can also have a wildcard or an IP address for `host`, or
// only a common name. The server learns a DNS name (SNI).
void ConnectTlsToHost(EventLoop& loop, Descriptor connection, const TlsContext& context,
                      const std::string& host, MonotonicTime deadline, Secured done);

}  // namespace catamaran
