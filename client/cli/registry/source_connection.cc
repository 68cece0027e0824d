#include "client/cli/registry/source_connection.h"

#include <curl/curl.h>
#include <dlfcn.h>

#include "client/cli/failure.h"
#include "client/cli/interrupts.h"
#include "client/cli/text.h"
#include "schema/json_text.h"

namespace catamaran::cli {
namespace {

constexpr char kCurlLibrary[] = "libcurl.so.4";
constexpr Duration kBusySourcePauseMax = std::chrono::seconds(2);

// Loaded at its first use, since the libraries that it brings would delay every other command.
struct Curl {
  template <class Function>
  Function* Find(const char* name) const {
    return library == nullptr ? nullptr : reinterpret_cast<Function*>(dlsym(library, name));
  }

  void* library = dlopen(kCurlLibrary, RTLD_NOW | RTLD_LOCAL);
  decltype(curl_easy_init)* init = Find<decltype(curl_easy_init)>("curl_easy_init");
  decltype(curl_easy_setopt)* set = Find<decltype(curl_easy_setopt)>("curl_easy_setopt");
  decltype(curl_easy_perform)* perform = Find<decltype(curl_easy_perform)>("curl_easy_perform");
  decltype(curl_easy_getinfo)* info = Find<decltype(curl_easy_getinfo)>("curl_easy_getinfo");
  decltype(curl_easy_cleanup)* cleanup = Find<decltype(curl_easy_cleanup)>("curl_easy_cleanup");
};

const Curl& LoadCurl() {
  static const Curl curl;
  return curl;
}

size_t AppendToBody(char* bytes, size_t, size_t count, void* body) {
  return static_cast<std::string*>(body)->append(bytes, count).size() > kSourceAnswerBytesMax
             ? 0
             : count;
}

absl::Status TransferFailure(CURLcode code, const std::string& message) {
  switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
      return MakeError(Reason::kDeadlineExceeded, message);
    case CURLE_URL_MALFORMAT:
      return MakeError(Reason::kInvalidArgument, message);
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CONNECT_ERROR:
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
  void* const handle = LoadCurl().library == nullptr ? nullptr : LoadCurl().init();
  if (handle == nullptr) {
    return MakeFailure(absl::StatusCode::kInternal, "LIBRARY_MISSING",
                       Cat(kCurlLibrary, " can't be loaded."), "Install the package libcurl4.");
  }
  return std::unique_ptr<SourceConnection>(new SourceConnection(std::move(options), handle));
}

SourceConnection::~SourceConnection() { LoadCurl().cleanup(handle_); }

absl::StatusOr<int64_t> SourceConnection::GetOnce(const std::string& url, std::string* body) {
  const Curl& curl = LoadCurl();
  char error[CURL_ERROR_SIZE] = "an option of libcurl can't be set";
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl.set(handle_, option, value);
  };
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_PATH_AS_IS, 1L);  // a subject can have the name ".."
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_TIMEOUT_MS, options_.timeout / std::chrono::milliseconds(1));
  set(CURLOPT_CONNECTTIMEOUT_MS, options_.connect_timeout / std::chrono::milliseconds(1));
  set(CURLOPT_SSLVERSION, int64_t{CURL_SSLVERSION_TLSv1_2});
  if (!options_.ca_file.empty()) {
    set(CURLOPT_CAINFO, options_.ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));  // instead of the system's
  }
  if (!options_.user.empty()) {
    set(CURLOPT_USERNAME, options_.user.c_str());
    set(CURLOPT_PASSWORD, options_.password.c_str());
  } else if (!options_.token.empty()) {
    set(CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    set(CURLOPT_XOAUTH2_BEARER, options_.token.c_str());
  }
  set(CURLOPT_WRITEFUNCTION, &AppendToBody);
  set(CURLOPT_WRITEDATA, body);
  set(CURLOPT_ERRORBUFFER, &error[0]);
  if (code == CURLE_OK) code = curl.perform(handle_);
  curl.set(handle_, CURLOPT_ERRORBUFFER, static_cast<char*>(nullptr));
  bytes_ += body->size();
  if (body->size() > kSourceAnswerBytesMax || bytes_ > kSourceBytesMax) {
    return MakeFailure(absl::StatusCode::kUnknown, "SOURCE_TOO_LARGE",
                       Cat("The answer of ", PrintableCut(url, 300), " passes the limit of ",
                           FormatBytes(kSourceAnswerBytesMax), " for one answer, or of ",
                           FormatBytes(kSourceBytesMax), " for all."));
  }
  if (code != CURLE_OK) {
    return TransferFailure(
        code, Cat("Reading ", PrintableCut(url, 300), " failed: ", Printable(error), "."));
  }
  int64_t status = 0;
  curl.info(handle_, CURLINFO_RESPONSE_CODE, &status);
  return status;
}

absl::StatusOr<std::optional<std::string>> SourceConnection::Get(const std::string& path) {
  const std::string url = options_.url + path;
  const MonotonicTime deadline = SystemClock().Now() + options_.timeout;
  for (Duration pause = kLookAgainAfter;; pause = std::min(2 * pause, kBusySourcePauseMax)) {
    std::string body;
    CATAMARAN_ASSIGN_OR_RETURN(const int64_t status, GetOnce(url, &body));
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
