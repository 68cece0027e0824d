// The seam for requests to HTTP servers. Real: libcurl. Simulated: tests/sim/http.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/clock.h"

namespace catamaran {

inline constexpr char kFormContentType[] = "application/x-www-form-urlencoded";

struct HttpCall {
  struct Login {  // for Basic authentication
    std::string user;
    std::string password;
  };

  std::string method = "GET";
  std::string url;          // http or https
  bool keeps_dots = false;  // ".." in the path is sent as it is
  std::map<std::string, std::string> headers;
  Buffer body;  // of a POST or PUT
  std::optional<Login> login;
  std::string ca_file;                                  // empty: the system's authorities
  Duration timeout = std::chrono::seconds(10);          // of the whole call
  Duration connect_timeout = std::chrono::seconds(10);  // includes the look-up of the host's name
  Duration silence_max{0};  // it also times out if no byte moves for about this long. 0: no limit
  size_t reply_bytes_max = 1 << 20;
};

struct HttpReply {
  int status = 200;
  std::map<std::string, std::string> headers;  // the names are in lower case
  std::string body;
};

// Thread-safe. Calls don't wait for each other, so the caller limits their number. It follows no
// redirection, so a login goes only to the call's URL. It uses the proxies of the environment,
// except for plain HTTP on loopback.
class HttpClient {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<HttpReply>)>;

  virtual ~HttpClient() = default;

  // `done` runs once, on any thread, and must be quick. It gets a whole reply with any status, or
  // - kInvalidArgument: the URL or a header isn't valid, and nothing was sent;
  // - kTlsFailed;
  // - kLimitExceeded: the reply is too large;
  // - kDeadlineExceeded;
  // - kOutcomeUnknown: there was no connection, or it broke.
  // After the last two, the server might still get the request. Messages are parts of sentences.
  virtual void Send(HttpCall call, Done done) = 0;
  // No `done` runs after this has returned, also not of later calls. The destructor stops, too.
  virtual void Stop() = 0;
};

// It has one thread, and keeps connections between calls. kNotSupported: libcurl is missing.
absl::StatusOr<std::unique_ptr<HttpClient>> MakeCurlClient();

// Blocks until the call has ended. kCancelled soon after `stop` is set.
absl::StatusOr<HttpReply> SendAndWait(HttpClient& client, HttpCall call,
                                      const std::atomic<bool>& stop = false);

// For implementations: the errors of Send that don't depend on a network.
absl::Status CheckHttpCall(const HttpCall& call);
absl::Status ReplyTooLarge(const HttpCall& call);

}  // namespace catamaran
