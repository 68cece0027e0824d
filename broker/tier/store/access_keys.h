// Where the keys for a bucket come from: a file, or STS in exchange for a token.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/executor.h"
#include "base/http/http_client.h"
#include "broker/tier/store/s3_replies.h"

namespace catamaran::broker {

// Used only on the store's executor.
class KeySource {
 public:
  using Done = absl::AnyInvocable<void(const absl::StatusOr<AccessKeys>&)>;

  virtual ~KeySource() = default;
  // `file` is the present content of the file with the keys or the token, if it can be read.
  // `done` runs once, perhaps before this returns. Errors: StoreError.
  virtual void Get(const std::optional<std::string>& file, Done done) = 0;
  // The store has refused the keys with this id. Returns whether Get would try for others.
  virtual bool Replace(const std::string& /*id*/) { return false; }
};

// Takes Amazon's credentials file, or a shell's variables. No error quotes the text.
absl::StatusOr<AccessKeys> ParseKeysFile(std::string_view text);
std::unique_ptr<KeySource> MakeFileKeys();

struct WebIdentityOptions {
  std::string sts_url;
  std::string ca_file;
  std::string role;     // some servers need none
  std::string session;  // names this broker in the provider's logs
  Duration connect_timeout = kStoreConnectTimeout;
  HttpClient* http = nullptr;
  Clock* clock = nullptr;
  Executor* executor = nullptr;
};
std::unique_ptr<KeySource> MakeWebIdentity(WebIdentityOptions options);

}  // namespace catamaran::broker
