#include "client/cli/bundle/metrics.h"

#include "base/error.h"
#include "base/text.h"
#include "client/security.h"

namespace catamaran::cli {
namespace {

absl::StatusOr<std::string> AskForMetrics(HttpClient& http, HttpCall call) {
  const std::string url = call.url;
  absl::StatusOr<HttpReply> reply = SendAndWait(http, std::move(call));
  if (reply.ok() && reply->status == 200) return std::move(reply->body);
  return absl::UnavailableError(reply.ok() ? Cat(url, " answers with status ", reply->status)
                                           : Cat(url, ": ", reply.status().message()));
}

}  // namespace

absl::StatusOr<std::string> ReadMetrics(HttpClient& http, const std::string& address,
                                        const client::ClientOptions& options) {
  HttpCall plain;
  plain.url = Cat("http://", address, "/metrics");
  plain.timeout = options.request_timeout;
  plain.connect_timeout = options.connect_timeout;
  plain.reply_bytes_max = kMetricsBytesMax;
  if (!client::UsesTls(options)) return AskForMetrics(http, std::move(plain));

  HttpCall secure = plain;
  secure.url = Cat("https://", address, "/metrics");
  secure.ca_file = options.tls.ca_file;
  if (!options.login.user.empty()) secure.login = {options.login.user, options.login.password};
  if (options.login.token) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string token, options.login.token());
    secure.headers["Authorization"] = Cat("Bearer ", token);
  }
  absl::StatusOr<std::string> first = AskForMetrics(http, std::move(secure));
  if (first.ok()) return first;
  absl::StatusOr<std::string> second = AskForMetrics(http, std::move(plain));
  if (second.ok()) return second;
  return absl::UnavailableError(Cat(first.status().message(), "; ", second.status().message()));
}

}  // namespace catamaran::cli
