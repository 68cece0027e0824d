#include "broker/security/oidc.h"

#include <jansson.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/jws_key.h"

namespace catamaran::broker {

struct ProviderKey {
  std::string id;
  std::string only_algorithm;  // empty: each that the key supports
  JwsKey verifier;
};

namespace {

constexpr int64_t kNotBeforeToleranceMs = 60'000;

// jansson's getters take null and values of other types, and then return null or 0.
using JsonOwner = std::shared_ptr<json_t>;

// Null unless it's an object in which no name is repeated.
JsonOwner ParseJsonObject(std::string_view text) {
  JsonOwner json(json_loadb(text.data(), text.size(), JSON_REJECT_DUPLICATES, nullptr),
                 [](json_t* parsed) { json_decref(parsed); });
  return json_is_object(json.get()) ? json : nullptr;
}

std::string_view JsonText(const json_t* value) {
  return json_is_string(value) ? json_string_value(value) : "";
}
std::string_view JsonText(const json_t* object, const char* name) {
  return JsonText(json_object_get(object, name));
}

// The elements of an array, or the value itself.
std::vector<const json_t*> JsonList(const json_t* value) {
  if (value == nullptr || json_is_null(value)) return {};
  if (!json_is_array(value)) return {value};
  std::vector<const json_t*> list;
  for (size_t i = 0; i < json_array_size(value); ++i) list.push_back(json_array_get(value, i));
  return list;
}

bool JsonListHas(const json_t* list, std::string_view text) {
  const std::vector<const json_t*> values = JsonList(list);
  return !text.empty() && std::any_of(values.begin(), values.end(),
                                      [&](const json_t* value) { return JsonText(value) == text; });
}

// Without padding. Abseil's decoder alone would also take spaces and dots.
bool IsBase64Url(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  });
}

// Empty if it's invalid. Some providers pad the numbers of their keys, although RFC 7515 doesn't.
std::string FromBase64Url(std::string_view text) {
  text = text.substr(0, text.find_last_not_of('=') + 1);
  std::string bytes;
  return IsBase64Url(text) && absl::WebSafeBase64Unescape(ToAbsl(text), &bytes) ? bytes : "";
}

// ---- keys ----

std::optional<JwsKey> JwsKeyOf(const json_t* json) {
  const auto number = [json](const char* name) { return FromBase64Url(JsonText(json, name)); };
  const std::string_view type = JsonText(json, "kty");
  if (type == "RSA") return JwsKey::Rsa(number("n"), number("e"));
  if (type == "EC") return JwsKey::Curve(JsonText(json, "crv"), number("x"), number("y"));
  return std::nullopt;
}

std::optional<ProviderKey> ImportKey(const json_t* json) {
  const std::string_view use = JsonText(json, "use");
  const json_t* operations = json_object_get(json, "key_ops");
  if (!use.empty() && use != "sig") return std::nullopt;
  if (operations != nullptr && !JsonListHas(operations, "verify")) return std::nullopt;
  if (json_object_get(json, "d") != nullptr) return std::nullopt;  // anybody could sign with it
  std::optional<JwsKey> key = JwsKeyOf(json);
  const std::string_view only = JsonText(json, "alg");
  if (!key || (!only.empty() && !key->Supports(only))) return std::nullopt;
  return ProviderKey{std::string(JsonText(json, "kid")), std::string(only), *std::move(key)};
}

bool IsSignedBy(std::string_view token, std::string_view algorithm, const ProviderKey& key) {
  if (!key.only_algorithm.empty() && algorithm != key.only_algorithm) return false;
  const size_t dot = token.rfind('.');
  const std::string signature = FromBase64Url(token.substr(dot + 1));
  return key.verifier.Verifies(algorithm, token.substr(0, dot), signature);
}

// ---- tokens ----

absl::Status InvalidJwt(std::string_view why) {
  return MakeError(Reason::kUnauthenticated, Cat("The token isn't valid: ", why, "."));
}

absl::Status CheckJwtHeader(const json_t* header) {
  if (json_object_get(header, "crit") != nullptr) return InvalidJwt("it has a critical extension");
  std::string type = absl::AsciiStrToLower(ToAbsl(JsonText(header, "typ")));
  if (type.starts_with("application/")) type.erase(0, type.find('/') + 1);
  if (json_object_get(header, "typ") != nullptr && type != "jwt" && type != "at+jwt") {
    return InvalidJwt("its type is neither JWT nor at+jwt");
  }
  return absl::OkStatus();
}

// A claim of this name, which can be a URL, or else a path such as "realm_access.roles".
const json_t* FindClaim(const json_t* claims, const std::string& name) {
  if (const json_t* whole = json_object_get(claims, name.c_str())) return whole;
  for (std::string_view step : Split(name, '.')) {
    claims = json_object_get(claims, std::string(step).c_str());
  }
  return claims;
}

// Claims count seconds, perhaps with a fraction.
std::optional<TimestampMs> TimeOfClaim(const json_t* claim) {
  if (!json_is_number(claim)) return std::nullopt;
  return TimestampMs(static_cast<int64_t>(std::clamp(json_number_value(claim), 0.0, 1e11) * 1000));
}

bool IsClaimedName(std::string_view name) {
  return !name.empty() && name != "*" && name.size() <= OidcVerifier::kNameBytesMax &&
         std::none_of(name.begin(), name.end(), absl::ascii_iscntrl);
}

// "CN=a" is, but base64 with its padding isn't.
bool LooksLikeSubject(std::string_view name) {
  return name.find_first_not_of('=', name.find('=')) != std::string_view::npos;
}

// Cognito's access tokens name their client instead of an audience.
bool IsForAudience(const json_t* claims, const OidcOptions& options) {
  const json_t* named = json_object_get(claims, "aud");
  if (named == nullptr) named = json_object_get(claims, "client_id");
  return absl::c_any_of(AudiencesOf(options),
                        [named](std::string_view one) { return JsonListHas(named, one); });
}

// No group is left out, since an ACL might deny it something.
absl::StatusOr<std::vector<std::string>> GroupsOf(const json_t* claims, const std::string& name) {
  if (json_object_get(json_object_get(claims, "_claim_names"), name.c_str()) != nullptr ||
      (name == "groups" && json_is_true(json_object_get(claims, "hasgroups")))) {
    return InvalidJwt(
        Cat("it says that its claim '", name,
            "' was left out, as providers do for "
            "users with many groups. Let the provider send only this application's groups"));
  }
  const json_t* claim = FindClaim(claims, name);
  std::vector<std::string_view> names;
  if (json_is_string(claim) && (name == "scope" || name == "scp")) {
    names = Split(JsonText(claim), ' ');
    std::erase(names, "");
  } else {
    for (const json_t* group : JsonList(claim)) names.push_back(JsonText(group));
  }
  if (names.size() > OidcVerifier::kGroupsMax || !absl::c_all_of(names, IsClaimedName)) {
    return InvalidJwt(
        Cat("its claim '", name, "' isn't a list of at most ", OidcVerifier::kGroupsMax, " names"));
  }
  std::vector<std::string> groups;
  for (std::string_view group : names) groups.push_back(Cat("Group:", group));
  return groups;
}

absl::StatusOr<OidcIdentity> IdentityOf(const json_t* claims, const OidcOptions& options,
                                        TimestampMs now) {
  if (JsonText(claims, "iss") != options.issuer) return InvalidJwt("its issuer isn't oidc.issuer");
  if (!IsForAudience(claims, options)) return InvalidJwt("its audience isn't oidc.audience");
  const std::optional<TimestampMs> expires = TimeOfClaim(json_object_get(claims, "exp"));
  if (!expires) return InvalidJwt("it has no expiry");
  if (*expires <= now) {
    return MakeError(Reason::kLoginExpired, "The token has expired. Get a new one.");
  }
  if (const json_t* claim = json_object_get(claims, "nbf")) {
    const std::optional<TimestampMs> begins = TimeOfClaim(claim);
    if (!begins || begins->value() > now.value() + kNotBeforeToleranceMs) {
      return InvalidJwt("its time hasn't begun. Check the clocks");
    }
  }
  OidcIdentity identity{std::string(JsonText(FindClaim(claims, options.user_claim))), {}, *expires};
  if (!IsClaimedName(identity.name) || LooksLikeSubject(identity.name)) {
    return InvalidJwt(Cat("its claim '", options.user_claim, "' isn't a valid user name"));
  }
  if (options.groups_claim.empty()) return identity;
  CATAMARAN_ASSIGN_OR_RETURN(identity.groups, GroupsOf(claims, options.groups_claim));
  return identity;
}

}  // namespace

std::vector<std::string_view> AudiencesOf(const OidcOptions& options) {
  std::vector<std::string_view> audiences = {options.audience};
  for (std::string_view one : Split(options.audience, ',')) {
    audiences.push_back(FromAbsl(absl::StripAsciiWhitespace(ToAbsl(one))));
  }
  return audiences;
}

absl::StatusOr<std::string> KeysUrlOf(std::string_view discovery, std::string_view issuer) {
  const JsonOwner json = ParseJsonObject(discovery);
  const std::string_view url = JsonText(json.get(), "jwks_uri");
  if (url.empty()) return absl::UnavailableError("the discovery document has no jwks_uri");
  if (const std::string_view named = JsonText(json.get(), "issuer"); named != issuer) {
    return absl::UnavailableError(
        Cat("the discovery document names another issuer, '", Shown(named.substr(0, 200)), "'"));
  }
  return std::string(url);
}

struct OidcVerifier::Keys {
  std::string json;
  std::vector<ProviderKey> usable;
};

OidcVerifier::OidcVerifier(OidcOptions options, const Clock* clock,
                           std::function<void()> fetch_keys)
    : options_(std::move(options)),
      clock_(clock),
      fetch_keys_(std::move(fetch_keys)),
      keys_(std::make_shared<Keys>()) {}

absl::StatusOr<size_t> OidcVerifier::SetKeys(std::string_view json) {
  const JsonOwner set = ParseJsonObject(json);
  const json_t* list = json_object_get(set.get(), "keys");
  auto keys = std::make_shared<Keys>();
  keys->json = json;
  for (size_t i = 0; i < json_array_size(list) && keys->usable.size() <= kKeysMax; ++i) {
    if (auto key = ImportKey(json_array_get(list, i))) keys->usable.push_back(*std::move(key));
  }
  if (keys->usable.empty() || keys->usable.size() > kKeysMax) {
    return absl::UnavailableError(Cat("the answer isn't a JWK set with 1 to ", kKeysMax,
                                      " public keys for signatures: RSA with 2048 to 8192 bits, "
                                      "P-256, P-384 or P-521"));
  }
  MutexLock lock(&mu_);
  awaits_keys_ = false;
  if (keys_->json != json) ++keys_version_;
  keys_ = keys;
  return keys->usable.size();
}

absl::StatusOr<OidcIdentity> OidcVerifier::Verify(std::string_view token) {
  const std::vector<std::string_view> parts = Split(token, '.');
  const bool well_formed = parts.size() == 3 && absl::c_all_of(parts, IsBase64Url);
  const JsonOwner header = well_formed ? ParseJsonObject(FromBase64Url(parts[0])) : nullptr;
  if (header == nullptr) return InvalidJwt("it isn't a signed JWT");
  CATAMARAN_RETURN_IF_ERROR(CheckJwtHeader(header.get()));
  std::shared_ptr<const Keys> keys;
  {
    MutexLock lock(&mu_);
    keys = keys_;
  }
  // OIDC lets a token leave out the key's id only if the provider has one key.
  const std::string_view id = JsonText(header.get(), "kid");
  bool key_is_known = false;
  for (const ProviderKey& key : keys->usable) {
    if (key.id != id && !(id.empty() && keys->usable.size() == 1)) continue;
    key_is_known = true;
    if (!IsSignedBy(token, JsonText(header.get(), "alg"), key)) continue;
    return IdentityOf(ParseJsonObject(FromBase64Url(parts[1])).get(), options_, clock_->WallNow());
  }
  return key_is_known ? InvalidJwt("its signature or algorithm is wrong") : OnUnknownKey();
}

absl::Status OidcVerifier::OnUnknownKey() {
  bool fetch = false;
  {
    MutexLock lock(&mu_);
    fetch = clock_->Now() >= next_fetch_at_;
    if (!fetch && !awaits_keys_) return InvalidJwt("the provider doesn't publish its key");
    if (fetch) next_fetch_at_ = clock_->Now() + kFetchInterval;
    awaits_keys_ = true;
  }
  if (fetch) fetch_keys_();
  return MakeError(Reason::kOverloaded,
                   "The token can't be checked yet: the broker is fetching the OIDC provider's "
                   "keys. Retry after a short pause. If this lasts, see the broker's log.");
}

}  // namespace catamaran::broker
