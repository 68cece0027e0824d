// What one listener does for each call besides carrying it: identifies the caller, rechecks
// long-running calls, charges quotas, and puts the listener's addresses into answers.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "broker/front/call_quotas.h"
#include "broker/security/authenticator.h"
#include "broker/service/service_context.h"
#include "google/protobuf/message.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {

class GrpcAcceptor;

inline constexpr char kAuthorizationKey[] = "authorization";
inline constexpr char kClientIdKey[] = "catamaran-client-id";
inline constexpr char kClusterIdKey[] = "catamaran-cluster-id";
inline constexpr Duration kRecheckInterval = std::chrono::seconds(1);

// Thread-safe.
class Interceptor : public std::enable_shared_from_this<Interceptor> {
 public:
  // The parts must outlive the calls. With the defaults, the interceptor does nothing.
  struct Parts {
    ListenerOptions listener;
    const ServiceContext* service = nullptr;
    Executor* checks = nullptr;        // null: neither logins nor rights can end
    GrpcAcceptor* acceptor = nullptr;  // null: gRPC accepts the connections
  };
  explicit Interceptor(Parts parts);

  // Completes a caller that has only its address. The errors are those of Authenticator.
  absl::Status Identify(const grpc::ServerContextBase& context, Caller* caller);

  // Whether the connection of a call hasn't logged in yet.
  bool IsStranger(const grpc::ServerContextBase& context) const;
  bool requires_login() const {
    return parts_.acceptor != nullptr && parts_.listener.login == LoginMode::kRequired;
  }
  // The principal whose budgets the caller's work counts toward.
  const std::string& OwnerOf(const Caller& caller) const;

  // ---- long-running calls ----
  using Recheck = std::function<void(const absl::Status& login)>;
  bool rechecks() const { return parts_.checks != nullptr; }
  const ServiceContext& service() const { return *parts_.service; }
  // Calls `recheck` every kRecheckInterval while the result lives, and perhaps once more.
  std::shared_ptr<const void> KeepChecking(const Caller& caller, Recheck recheck);

  // ---- quotas ----
  const CallQuotas& quotas() const { return quotas_; }
  // Runs `task` on a shard after `pause`.
  void RunAfter(Duration pause, Task task) const;

  // ---- addresses ----
  void UseOwnAddresses(google::protobuf::Message* answer) const;
  grpc::Status ToGrpc(absl::Status status) const;

 private:
  struct Lasting {
    Caller caller;
    Recheck recheck;
  };

  absl::Status LogIn(const grpc::ServerContextBase& context, Caller* caller);
  Arrival ArrivalOf(const grpc::ServerContextBase& context, const std::string& address);
  std::shared_ptr<const PeerCertificate> Describe(std::string_view pem);
  void RecheckAll();
  void RecheckSoon() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Parts parts_;
  Authenticator* const authenticator_;
  const CallQuotas quotas_;

  Mutex mu_;
  std::vector<std::weak_ptr<const Lasting>> lasting_ ABSL_GUARDED_BY(mu_);
  bool recheck_is_due_ ABSL_GUARDED_BY(mu_) = false;
  // By PEM. To parse a certificate takes longer than most calls.
  std::map<std::string, std::shared_ptr<const PeerCertificate>, std::less<>> certificates_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
