#include "broker/security/oidc_fetch.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/http/http_client.h"
#include "base/http/url.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "base/thread_executor.h"

namespace catamaran::broker {
namespace {

bool IsPlainUrl(std::string_view url) { return url.starts_with("http://"); }

absl::StatusOr<std::string> ReadSetting(std::string_view key, const std::string& path) {
  const std::optional<std::string> text = path.empty() ? "" : ReadSecretFile(path);
  if (text.has_value()) return *text;
  return absl::UnavailableError(
      Cat("oidc.", key, " (", path, ") can't be read, or is larger than 1 MiB"));
}

}  // namespace

std::string DiscoveryUrlOf(const std::string& issuer) {
  return Cat(issuer, issuer.ends_with('/') ? "" : "/", ".well-known/openid-configuration");
}

absl::StatusOr<std::string> FetchFromProvider(const std::string& url, const std::string& ca_file,
                                              const std::atomic<bool>& stop,
                                              const ProviderForm* form, const std::string& token) {
  const auto failure = [&url](const std::string& why) {
    return absl::UnavailableError(Cat(Shown(url.substr(0, 200)), ": ", why));
  };
  if (!IsPrivateUrl(url)) return failure("only https is allowed, or http on loopback");
  HttpCall call = {.url = url, .ca_file = ca_file};
  if (form != nullptr) {
    call.method = "POST";
    call.headers["Content-Type"] = kFormContentType;
    call.body = Buffer::Copy(form->fields);
    if (!form->password.empty()) call.login = {form->user, form->password};
  }
  if (!token.empty()) call.headers["Authorization"] = "Bearer " + token;
  const absl::StatusOr<std::unique_ptr<HttpClient>> client = MakeCurlClient();
  const absl::StatusOr<HttpReply> reply =
      client.ok() ? SendAndWait(**client, std::move(call), stop) : client.status();
  if (!reply.ok()) return failure(Cat(reply.status().message()));
  if (reply->status == 200) return reply->body;
  // The refusal of a form says what is wrong with it (RFC 6749, section 5.2).
  return failure(Cat("the answer has HTTP status ", reply->status,
                     form == nullptr ? "" : Cat(": ", Shown(reply->body.substr(0, 200)))));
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
