#include "broker/security/oidc_fetch.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <dlfcn.h>

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "base/thread_executor.h"

namespace catamaran::broker {
namespace {

constexpr size_t kProviderAnswerBytesMax = 1 << 20;
constexpr int64_t kProviderTimeoutMs = 10'000;
constexpr char kCurlLibrary[] = "libcurl.so.4";

// Loaded at its first use: with the libraries that it brings, it adds 4 MB to an idle broker.
struct Curl {
  template <class Function>
  Function* Find(const char* name) const {
    return library == nullptr ? nullptr : reinterpret_cast<Function*>(dlsym(library, name));
  }
#define CATAMARAN_CURL_FUNCTION(name) \
  decltype(curl_##name)* name = Find<decltype(curl_##name)>("curl_" #name)

  void* library = dlopen(kCurlLibrary, RTLD_NOW | RTLD_LOCAL);
  CATAMARAN_CURL_FUNCTION(easy_init);
  CATAMARAN_CURL_FUNCTION(easy_setopt);
  CATAMARAN_CURL_FUNCTION(easy_perform);
  CATAMARAN_CURL_FUNCTION(easy_getinfo);
  CATAMARAN_CURL_FUNCTION(easy_cleanup);
#undef CATAMARAN_CURL_FUNCTION
};

size_t AppendToAnswer(char* bytes, size_t, size_t count, void* answer) {
  static_cast<std::string*>(answer)->append(bytes, count);
  return static_cast<std::string*>(answer)->size() > kProviderAnswerBytesMax ? 0 : count;
}

int AbortIfStopped(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(stop)->load() ? 1 : 0;
}

bool IsPlainUrl(std::string_view url) { return url.starts_with("http://"); }

absl::StatusOr<std::string> ReadSetting(std::string_view key, const std::string& path) {
  const std::optional<std::string> text = path.empty() ? "" : ReadSecretFile(path);
  if (text.has_value()) return *text;
  return absl::UnavailableError(
      Cat("oidc.", key, " (", path, ") can't be read, or is larger than 1 MiB"));
}

}  // namespace

bool IsSafeProviderUrl(std::string_view url) {
  if (!IsPlainUrl(url)) return url.starts_with("https://");
  url.remove_prefix(url.find('/') + 2);
  std::string host(url.substr(0, url.find('/')));
  const size_t colon = host.rfind(':');
  if (colon != std::string::npos && ParseNumber<uint16_t>(host.substr(colon + 1))) {
    host.resize(colon);
  }
  uint8_t address[4];
  return host == "localhost" || host == "[::1]" ||
         (inet_pton(AF_INET, host.c_str(), address) == 1 && address[0] == 127);
}

std::string DiscoveryUrlOf(const std::string& issuer) {
  return Cat(issuer, issuer.ends_with('/') ? "" : "/", ".well-known/openid-configuration");
}

absl::StatusOr<std::string> FetchFromProvider(const std::string& url, const std::string& ca_file,
                                              const std::atomic<bool>& stop,
                                              const ProviderForm* form, const std::string& token) {
  const auto failure = [&url](const std::string& why) {
    return absl::UnavailableError(Cat(Shown(url.substr(0, 200)), ": ", why));
  };
  if (!IsSafeProviderUrl(url)) return failure("only https is allowed, or http on loopback");
  static const Curl curl;
  CURL* const handle = curl.library == nullptr ? nullptr : curl.easy_init();
  if (handle == nullptr) return failure(Cat(kCurlLibrary, " can't be loaded: install libcurl4"));

  std::string answer;
  char error[CURL_ERROR_SIZE] = "an option of libcurl can't be set";
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl.easy_setopt(handle, option, value);
  };
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_USERAGENT, "catamaran");  // some firewalls block requests without one
  set(CURLOPT_TIMEOUT_MS, kProviderTimeoutMs);
  set(CURLOPT_SSLVERSION, int64_t{CURL_SSLVERSION_TLSv1_2});
  set(CURLOPT_NOPROXY, IsPlainUrl(url) ? "*" : nullptr);
  if (!ca_file.empty()) {
    set(CURLOPT_CAINFO, ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));  // instead of the system's
  }
  if (form != nullptr) set(CURLOPT_POSTFIELDS, form->fields.c_str());
  if (form != nullptr && !form->password.empty()) {
    set(CURLOPT_USERNAME, form->user.c_str());
    set(CURLOPT_PASSWORD, form->password.c_str());
  }
  if (!token.empty()) {
    set(CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    set(CURLOPT_XOAUTH2_BEARER, token.c_str());
  }
  set(CURLOPT_WRITEFUNCTION, &AppendToAnswer);
  set(CURLOPT_WRITEDATA, &answer);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &AbortIfStopped);
  set(CURLOPT_XFERINFODATA, &stop);
  set(CURLOPT_ERRORBUFFER, &error[0]);
  if (code == CURLE_OK) code = curl.easy_perform(handle);
  int64_t status = 0;
  curl.easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  curl.easy_cleanup(handle);

  if (answer.size() > kProviderAnswerBytesMax) return failure("the answer is larger than 1 MiB");
  if (code != CURLE_OK) return failure(Shown(error));
  if (status == 200) return answer;
  // The refusal of a form says what is wrong with it (RFC 6749, section 5.2).
  return failure(Cat("the answer has HTTP status ", status,
                     form == nullptr ? "" : Cat(": ", Shown(answer.substr(0, 200)))));
}

OidcProvider::OidcProvider(const OidcOptions& options, Clock* clock, Report report)
    : options_(options),
      clock_(clock),
      report_(std::move(report)),
      verifier_(options, clock, [this] { RefreshSoon(); }),
      thread_(MakeThreadExecutor("oidc", *clock)) {
  RefreshSoon();
}

OidcProvider::~OidcProvider() { stop_ = true; }

void OidcProvider::RefreshSoon() {
  if (!refresh_posted_.exchange(true)) thread_->Post([this] { Refresh(); });
}

absl::StatusOr<size_t> OidcProvider::FetchKeys() {
  if (!options_.keys_file.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string keys,
                               ReadSetting("keys_file", options_.keys_file));
    return verifier_.SetKeys(keys);
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string token,
                             ReadSetting("token_file", options_.token_file));
  if (absl::c_any_of(token, absl::ascii_iscntrl)) {
    return absl::UnavailableError("oidc.token_file must have one line");
  }
  const auto fetch = [&](const std::string& from) {
    return FetchFromProvider(from, options_.ca_file, stop_, /*form=*/nullptr, token);
  };
  std::string url = options_.keys_url;
  if (url.empty()) {
    const std::string& issuer = options_.issuer;
    CATAMARAN_ASSIGN_OR_RETURN(const std::string discovery, fetch(DiscoveryUrlOf(issuer)));
    CATAMARAN_ASSIGN_OR_RETURN(url, KeysUrlOf(discovery, issuer));
    if (IsPlainUrl(url) && !IsPlainUrl(issuer)) {
      return absl::UnavailableError("the discovery document's jwks_uri doesn't use https");
    }
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string keys, fetch(url));
  return verifier_.SetKeys(keys);
}

void OidcProvider::Refresh() {
  refresh_posted_ = false;
  if (timer_ != kNoTimer) thread_->Cancel(timer_);
  const int64_t version = verifier_.keys_version();
  const absl::StatusOr<size_t> keys = FetchKeys();
  if (stop_) return;
  if (!keys.ok() || failing_ || version != verifier_.keys_version()) report_(keys);
  failing_ = !keys.ok();
  const Duration pause = failing_ ? OidcVerifier::kFetchInterval : kRefreshInterval;
  timer_ = thread_->PostAt(clock_->Now() + pause, [this] { Refresh(); });
}

}  // namespace catamaran::broker
