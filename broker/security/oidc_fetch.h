// Fetches an OIDC provider's keys in the background.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/executor.h"
#include "broker/security/oidc.h"

namespace catamaran::broker {

// Makes a request a POST.
struct ProviderForm {
  std::string fields;  // encoded as in a URL
  // For Basic authentication. Empty: none.
  std::string user;
  std::string password;
};

// Where the issuer describes itself.
std::string DiscoveryUrlOf(const std::string& issuer);

// Blocks for at most 10 s, or a second after `stop` is set. The answer must have status 200 and at
// most 1 MiB. Redirects aren't followed.
absl::StatusOr<std::string> FetchFromProvider(const std::string& url, const std::string& ca_file,
                                              const std::atomic<bool>& stop,
                                              const ProviderForm* form = nullptr,
                                              const std::string& token = "");

// A verifier, and a thread that keeps its keys current.
class OidcProvider {
 public:
  static constexpr Duration kRefreshInterval = std::chrono::minutes(5);
  // Gets the number of keys when they have changed or a failure has ended, and each failure.
  using Report = std::function<void(const absl::StatusOr<size_t>&)>;

  OidcProvider(const OidcOptions& options, Clock* clock, Report report);
  ~OidcProvider();

  OidcVerifier* verifier() { return &verifier_; }

 private:
  absl::StatusOr<size_t> FetchKeys();
  void RefreshSoon();
  void Refresh();

  const OidcOptions options_;
  Clock* const clock_;
  const Report report_;
  OidcVerifier verifier_;
  std::atomic<bool> stop_{false};
  std::atomic<bool> refresh_posted_{false};
  // Owned by the thread.
  TimerId timer_ = kNoTimer;
  bool failing_ = false;
  const std::unique_ptr<Executor> thread_;
};

}  // namespace catamaran::broker
