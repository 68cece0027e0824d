// Asks another registry over HTTP or HTTPS. One thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/http/http_client.h"

namespace catamaran::cli {

inline constexpr size_t kSourceAnswerBytesMax = 16 << 20;
inline constexpr size_t kSourceBytesMax = 512 << 20;  // of all answers together

struct SourceOptions {
  std::string url;
  std::string ca_file;  // empty: the system's authorities
  std::string user;     // empty: no Basic login
  std::string password;
  std::string token;  // empty: no Bearer login
  Duration timeout;   // of one request, with its repetitions
  Duration connect_timeout;
};

// kInvalidArgument unless it's http or https, without a login, a query or a fragment.
absl::Status CheckSourceUrl(std::string_view url);

// It follows no redirection, so the login goes only to the URL that the user gave.
class SourceConnection {
 public:
  static absl::StatusOr<std::unique_ptr<SourceConnection>> Open(SourceOptions options);

  // The body for `path`, which can have a query. nullopt: the source has no such thing. Asks again
  // while the source says that it's busy.
  absl::StatusOr<std::optional<std::string>> Get(const std::string& path);

 private:
  SourceConnection(SourceOptions options, std::unique_ptr<HttpClient> http)
      : options_(std::move(options)), http_(std::move(http)) {}
  absl::StatusOr<HttpReply> GetOnce(const std::string& url);

  const SourceOptions options_;
  const std::unique_ptr<HttpClient> http_;
  size_t bytes_ = 0;
};

}  // namespace catamaran::cli
