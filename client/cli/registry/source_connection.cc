#include "client/cli/registry/source_connection.h"

#include "client/cli/failure.h"
#include "client/cli/interrupts.h"
#include "client/cli/text.h"
#include "schema/json_text.h"

namespace catamaran::cli {
namespace {

constexpr Duration kBusySourcePauseMax = std::chrono::seconds(2);

absl::Status TransferFailure(Reason reason, const std::string& message) {
  switch (reason) {
    case Reason::kDeadlineExceeded:
    case Reason::kInvalidArgument:
      return MakeError(reason, message);
    case Reason::kTlsFailed:
      return WithHint(MakeError(Reason::kTlsFailed, message),
                      "--source-ca sets the CA. Check that the port has TLS.");
    default:
      return MakeFailure(absl::StatusCode::kUnavailable, "SOURCE_UNAVAILABLE", message,
                         "Check the URL, and that the registry is running.");
  }
}

absl::Status RefusalOfSource(const std::string& url, int64_t status, std::string_view body) {
  const std::string said = PrintableCut(JsonTextOf(body, "message"), 300);
  const std::string message = Cat("The answer of ", PrintableCut(url, 300), " has HTTP status ",
                                  status, said.empty() ? "." : ": ", said);
  if (status == 401 || status == 403) {
    return WithHint(
        MakeError(status == 401 ? Reason::kUnauthenticated : Reason::kPermissionDenied, message),
        "Log in with --source-user or --source-token-file, as a user who can read all subjects "
        "and settings.");
  }
  return MakeFailure(
      status == 429 || status >= 500 ? absl::StatusCode::kUnavailable : absl::StatusCode::kUnknown,
      "SOURCE_FAILED", message,
      status / 100 == 3 ? "Redirections aren't followed. Pass the registry's own URL." : "");
}

}  // namespace

absl::Status CheckSourceUrl(std::string_view url) {
  const bool is_http = url.starts_with("http://") || url.starts_with("https://");
  // The messages don't repeat the URL, which can have a secret.
  if (url.find('@') != url.npos) {
    return MakeError(Reason::kInvalidArgument,
                     "The URL has a login, which other users of this machine could see. Pass "
                     "--source-user and --source-password-file instead.");
  }
  if (is_http && url.find_first_of("?# ") == url.npos) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   "The URL isn't valid: use http://HOST:PORT or https://HOST:PORT, with a path if "
                   "the registry has one.");
}

absl::StatusOr<std::unique_ptr<SourceConnection>> SourceConnection::Open(SourceOptions options) {
  options.url.erase(options.url.find_last_not_of('/') + 1);
  if (options.token.find_first_of("\r\n") != std::string::npos) {
    return MakeError(Reason::kInvalidArgument, "The source's token must be a single line.");
  }
  absl::StatusOr<std::unique_ptr<HttpClient>> http = MakeCurlClient();
  if (ReasonOf(http.status()) == Reason::kNotSupported) {
    return MakeFailure(absl::StatusCode::kInternal, "LIBRARY_MISSING",
                       "libcurl.so.4 can't be loaded.", "Install the package libcurl4.");
  }
  CATAMARAN_RETURN_IF_ERROR(http.status());
  return std::unique_ptr<SourceConnection>(
      new SourceConnection(std::move(options), *std::move(http)));
}

absl::StatusOr<HttpReply> SourceConnection::GetOnce(const std::string& url) {
  HttpCall call = {.url = url,
                   .keeps_dots = true,  // a subject can have the name ".."
                   .ca_file = options_.ca_file,
                   .timeout = options_.timeout,
                   .connect_timeout = options_.connect_timeout,
                   .reply_bytes_max = kSourceAnswerBytesMax};
  if (!options_.user.empty()) {
    call.login = {options_.user, options_.password};
  } else if (!options_.token.empty()) {
    call.headers["Authorization"] = "Bearer " + options_.token;
  }
  absl::StatusOr<HttpReply> reply = SendAndWait(*http_, std::move(call));
  if (reply.ok()) bytes_ += reply->body.size();
  if (ReasonOf(reply.status()) == Reason::kLimitExceeded || bytes_ > kSourceBytesMax) {
    return MakeFailure(absl::StatusCode::kUnknown, "SOURCE_TOO_LARGE",
                       Cat("The answer of ", PrintableCut(url, 300), " passes the limit of ",
                           FormatBytes(kSourceAnswerBytesMax), " for one answer, or of ",
                           FormatBytes(kSourceBytesMax), " for all."));
  }
  if (reply.ok()) return reply;
  return TransferFailure(ReasonOf(reply.status()), Cat("Reading ", PrintableCut(url, 300),
                                                       " failed: ", reply.status().message(), "."));
}

absl::StatusOr<std::optional<std::string>> SourceConnection::Get(const std::string& path) {
  const std::string url = options_.url + path;
  const MonotonicTime deadline = SystemClock().Now() + options_.timeout;
  for (Duration pause = kLookAgainAfter;; pause = std::min(2 * pause, kBusySourcePauseMax)) {
    CATAMARAN_ASSIGN_OR_RETURN(HttpReply reply, GetOnce(url));
    auto& [status, headers, body] = reply;
    if (status == 200) return std::optional(std::move(body));
    // Registries without modes or contexts differ in how they say so.
    if (status == 404 || status == 405 || status == 501) return std::optional<std::string>();
    const bool is_busy = status == 429 || (status >= 502 && status <= 504);
    if (!is_busy || SystemClock().Now() + pause > deadline) {
      return RefusalOfSource(url, status, body);
    }
    WaitInterruptible(pause);
  }
}

}  // namespace catamaran::cli
