// The real RemoteCalls: gRPC calls to other brokers, at their advertised addresses.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "base/net/tunnel.h"
#include "broker/routing/remote_calls.h"

namespace catamaran::broker {

struct RemoteChannelsOptions {
  // "host:port" where the broker takes forwarded calls; empty when it isn't known. Any thread.
  std::function<std::string(BrokerId)> address_of;
  // Makes the connection to an address, with TLS. Empty: gRPC connects, in plaintext. Any thread.
  std::function<absl::StatusOr<Tunnel>(const std::string&)> tunnel_to;
  // Calls under way, and the bytes of their requests.
  size_t calls_max = 10'000;
  int64_t inflight_bytes_max = 256 << 20;
};

// Calls that share one connection. A broker accepts this many at a time on a connection. More would
// wait unseen behind long polls, so they get another connection.
inline constexpr int kCallsPerConnection = 250;
// The time limit of a call without a deadline.
inline constexpr Duration kRemoteCallTimeMax = std::chrono::minutes(10);

class RemoteChannels final : public RemoteCalls {
 public:
  RemoteChannels(Clock* clock, RemoteChannelsOptions options);
  ~RemoteChannels() override;  // shuts down at once if that wasn't done

  CancelCall Call(BrokerId broker, Method method, const Caller& caller, std::string request,
                  MonotonicTime deadline, Done reply) override;
  absl::StatusOr<StreamCredit> ReserveParts(int64_t bytes) override;

  // Cancels the calls in flight to a broker that has failed. If it hangs, nothing else would end
  // them before their deadlines.
  void CancelCallsTo(BrokerId broker);
  // Rejects new calls (kShuttingDown) and cancels those still in flight after `grace`. Blocks until
  // the last call's reply has run.
  void Shutdown(Duration grace);

 private:
  struct Connection;
  struct OneCall;
  absl::Status CheckRoom(int64_t bytes, int share) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Admit(BrokerId broker, const std::string& address, bool has_room, OneCall* call)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::StatusOr<std::shared_ptr<Connection>> ConnectionTo(BrokerId broker,
                                                           const std::string& address)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void End(OneCall* call);
  int64_t& HeldLike(int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Clock* const clock_;
  const RemoteChannelsOptions options_;
  Mutex mu_;
  CondVar ended_;  // signaled when a call ends
  bool shutting_down_ ABSL_GUARDED_BY(mu_) = false;
  int64_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t large_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<OneCall*, std::shared_ptr<OneCall>> calls_ ABSL_GUARDED_BY(mu_);
  std::map<BrokerId, std::vector<std::shared_ptr<Connection>>> connections_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
