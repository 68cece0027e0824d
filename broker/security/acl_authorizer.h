// Decides by the ACLs in the metadata, with Kafka's rules (acl_index.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "broker/metrics/metrics.h"
#include "broker/security/audit.h"
#include "broker/security/options.h"
#include "broker/service/authorizer.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// In this order:
// 1. A login that has ended gets kLoginExpired, in every PermissionMode. kOff checks no more.
// 2. An administrator can do everything.
// 3. With kEnforce, everybody else gets the retriable kLeaderUnknown while the metadata isn't
//    confirmed.
// 4. The ACLs decide, or the name is open. A denial is counted and audited, and with kLog it's
//    then let through.
//
// Thread-safe. A question takes a lock only if it's its thread's first one after a change.
class AclAuthorizer final : public Authorizer {
 public:
  // `audit` can be null. The pointers must outlive it.
  AclAuthorizer(const SecurityOptions& options, const Clock* clock, Counters* counters,
                Audit* audit);
  ~AclAuthorizer() override;

  // Call it with each image, one at a time. After a change of ACLs it takes milliseconds, so don't
  // call it on a shard.
  void OnImage(const metadata::MetadataImage& image);
  // The last image has everything that was committed before `at`.
  void Confirm(MonotonicTime at);
  bool enforces() const { return mode_ == PermissionMode::kEnforce; }

  AccessExplanation Explain(const Caller& caller, Operation operation,
                            const NamedResource& resource) const override;

 private:
  struct View;
  enum class Verdict : uint8_t { kAllowed, kDenied, kLoginEnded, kUnconfirmed };

  absl::Status Decide(const Caller& caller, Operation operation,
                      const NamedResource& resource) const override;
  bool Allows(const Caller& caller, Operation operation,
              const NamedResource& resource) const override;
  Verdict Judge(const Caller& caller, Operation operation, const NamedResource& resource) const;
  // Valid until this thread's next call.
  const View& CurrentView() const;

  const PermissionMode mode_;
  const std::vector<std::string> admins_;
  const Duration stale_after_;
  const Clock* const clock_;
  Counters* const counters_;
  Audit* const audit_;

  std::atomic<MonotonicTime> confirmed_until_{MonotonicTime{Duration::min()}};
  std::atomic<int64_t> revision_{0};  // of the last image
  std::atomic<uint64_t> view_id_{0};  // of `view_`
  mutable Mutex mu_;
  std::shared_ptr<const View> view_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
