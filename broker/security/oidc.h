// Checks the tokens of an OIDC provider (JWT, RFC 7519 and 8725). JwsKey verifies the signatures.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "broker/security/options.h"

namespace catamaran::broker {

// Returns each item of the configured list, and also its whole text, since an audience can have a
// comma.
std::vector<std::string_view> AudiencesOf(const OidcOptions& options);

struct OidcIdentity {
  std::string name;                 // without "User:"
  std::vector<std::string> groups;  // with "Group:"
  TimestampMs expires{0};
};

// Where the provider's keys are, from its discovery document. An error if that names another
// issuer.
absl::StatusOr<std::string> KeysUrlOf(std::string_view discovery, std::string_view issuer);

// Thread-safe.
class OidcVerifier {
 public:
  static constexpr size_t kKeysMax = 64;
  static constexpr size_t kGroupsMax = 200;
  static constexpr size_t kNameBytesMax = 255;
  static constexpr Duration kFetchInterval = std::chrono::seconds(10);

  // `fetch_keys` must not block. It's called for an unknown key, at most once in kFetchInterval.
  OidcVerifier(OidcOptions options, const Clock* clock, std::function<void()> fetch_keys);

  // Takes a JWK set, and returns the number of usable keys. Without any, the old keys stay.
  absl::StatusOr<size_t> SetKeys(std::string_view json);
  // Changes with the keys. What was verified before must be verified again.
  int64_t keys_version() const { return keys_version_.load(); }

  // kUnauthenticated, kLoginExpired, or kOverloaded while the token's key might still arrive.
  absl::StatusOr<OidcIdentity> Verify(std::string_view token);

 private:
  struct Keys;
  absl::Status OnUnknownKey();

  const OidcOptions options_;
  const Clock* const clock_;
  const std::function<void()> fetch_keys_;
  std::atomic<int64_t> keys_version_{0};
  Mutex mu_;
  std::shared_ptr<const Keys> keys_ ABSL_GUARDED_BY(mu_);
  MonotonicTime next_fetch_at_ ABSL_GUARDED_BY(mu_);
  bool awaits_keys_ ABSL_GUARDED_BY(mu_) = true;  // none were set since the last `fetch_keys`
};

}  // namespace catamaran::broker
