// grpc.health.v1.Health, for the whole server. It needs no login. gRPC's own service would let a
// connection without a login keep thousands of calls open. Reflection describes it by
// proto/grpc/health/v1/health.proto.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/mutex.h"
#include "grpcpp/impl/codegen/service_type.h"

namespace catamaran::broker {

// Open health calls of one connection, where a login is required.
inline constexpr int kOpenHealthCallsMax = 8;

// Thread-safe. It must live as long as the server.
class HealthService final : public grpc::Service {
 public:
  explicit HealthService(bool limits_calls);

  // The service begins as not serving.
  void SetServing(bool serving);
  // Reports not serving from now on, whatever SetServing sets later.
  void Shutdown();

 private:
  class Call;

  const bool limits_calls_;
  Mutex mu_;
  bool is_serving_ ABSL_GUARDED_BY(mu_) = false;
  bool is_shut_down_ ABSL_GUARDED_BY(mu_) = false;
  std::map<std::string, int> open_ ABSL_GUARDED_BY(mu_);  // by connection; none is 0
  std::set<Call*> watches_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
