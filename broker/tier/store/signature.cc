#include "broker/tier/store/signature.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/http/url.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr char kSigningAlgorithm[] = "AWS4-HMAC-SHA256";

struct SignedUrl {
  std::string_view host;  // with its port, unless that is the scheme's default
  std::string_view path;
  std::string_view query;
};

SignedUrl PartsOfUrl(std::string_view url) {
  const std::string_view default_port = url.starts_with("https:") ? ":443" : ":80";
  url.remove_prefix(url.find("//") + 2);
  SignedUrl parts = {.path = "/"};
  if (const size_t mark = url.find('?'); mark != url.npos) {
    parts.query = url.substr(mark + 1);
    url = url.substr(0, mark);
  }
  const size_t slash = url.find('/');
  if (slash != url.npos) parts.path = url.substr(slash);
  parts.host = url.substr(0, slash);
  if (parts.host.ends_with(default_port)) parts.host.remove_suffix(default_port.size());
  return parts;
}

// As the server sees it: each name and value decoded and encoded again, and then sorted.
std::string CanonicalQuery(std::string_view query) {
  std::vector<std::pair<std::string, std::string>> parameters;
  for (const std::string_view part : Split(query, '&')) {
    if (part.empty()) continue;
    const size_t equals = part.find('=');
    const std::string_view value = equals == part.npos ? "" : part.substr(equals + 1);
    parameters.emplace_back(UrlEncoded(UrlDecoded(part.substr(0, equals))),
                            UrlEncoded(UrlDecoded(value)));
  }
  absl::c_sort(parameters);
  return absl::StrJoin(parameters, "&", absl::PairFormatter("="));
}

std::string HmacSha256(std::string_view key, std::string_view text) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       reinterpret_cast<unsigned char*>(hash.data()), nullptr);
  return hash;
}

}  // namespace

std::string Sha256Hex(std::string_view bytes) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return absl::BytesToHexString(hash);
}

void SignForS3(const AccessKeys& keys, std::string_view region, TimestampMs now, HttpCall* call) {
  const SignedUrl url = PartsOfUrl(call->url);
  const std::string time =
      absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromUnixMillis(now.value()), absl::UTCTimeZone());
  call->headers["Host"] = url.host;
  call->headers["x-amz-date"] = time;
  if (!keys.session_token.empty()) call->headers["x-amz-security-token"] = keys.session_token;

  std::map<std::string, std::string> sorted;
  for (const auto& [name, value] : call->headers) {
    absl::RemoveExtraAsciiWhitespace(&(sorted[absl::AsciiStrToLower(name)] = value));
  }
  std::string names;
  std::string lines;
  for (const auto& [name, value] : sorted) {
    names += Cat(names.empty() ? "" : ";", name);
    lines += Cat(name, ":", value, "\n");
  }
  const std::string request = Cat(call->method, "\n", url.path, "\n", CanonicalQuery(url.query),
                                  "\n", lines, "\n", names, "\n", sorted[kPayloadHeader]);

  const std::string scope = Cat(time.substr(0, time.find('T')), "/", region, "/s3/aws4_request");
  std::string key = "AWS4" + keys.secret;
  for (const std::string_view part : Split(scope, '/')) key = HmacSha256(key, part);
  const std::string signature =
      HmacSha256(key, Cat(kSigningAlgorithm, "\n", time, "\n", scope, "\n", Sha256Hex(request)));
  call->headers["Authorization"] =
      Cat(kSigningAlgorithm, " Credential=", keys.id, "/", scope, ", SignedHeaders=", names,
          ", Signature=", absl::BytesToHexString(signature));
}

}  // namespace catamaran::broker
