#include "broker/process/grpc_setup.h"

#include <atomic>

#include "absl/synchronization/mutex.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "base/net/foreign_tls.h"
#include "base/versions/grpc.h"
#include "broker/runtime/logging.h"
#include "broker/security/audit.h"

namespace catamaran::broker {
namespace {

struct GrpcAudit {
  Mutex mu;
  Audit* audit ABSL_GUARDED_BY(mu) = nullptr;
};
GrpcAudit& TheGrpcAudit() {
  static auto* const audit = new GrpcAudit();
  return *audit;
}

// The client's address isn't known there.
void AuditGrpcRefusal(std::string_view reason) {
  MutexLock lock(&TheGrpcAudit().mu);
  AuditIfCertificateRefused(
      TheGrpcAudit().audit, "",
      MakeError(Reason::kTlsFailed, Cat("gRPC says ", kCertificateRefusal, ": ", reason)));
}

// Any client can cause most of these messages, so at most one per second is logged. Otherwise they
// would displace important ones.
void LogGrpcError(std::string_view message) {
  static std::atomic<int64_t> next_at{0};
  const int64_t now = SystemClock().Now().since_start.count();
  int64_t at = next_at.load();
  const int64_t second = Duration(std::chrono::seconds(1)).count();
  if (now < at || !next_at.compare_exchange_strong(at, now + second)) return;
  Log(LogLevel::kWarning, "grpc", message);
}

}  // namespace

void AuditGrpcHandshakes(Audit* audit) {
  MutexLock lock(&TheGrpcAudit().mu);
  TheGrpcAudit().audit = audit;
}

void SetUpGrpc() {
  versions::RedirectGrpcLog(LogGrpcError);
  WatchForeignTls(AuditGrpcRefusal);
  // Debian's abseil checks all of gRPC's locks for deadlocks, under one global lock.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

}  // namespace catamaran::broker
