#include "tests/sim/http/sim_s3.h"

#include "absl/time/time.h"
#include "base/http/url.h"
#include "base/text.h"
#include "broker/tier/store/signature.h"
#include "broker/tier/store/upload_settings.h"

namespace catamaran::sim {
namespace {

// It has each character of base64 that needs an escape.
constexpr std::string_view kPageTokenStart = "+/=";

template <class... Parts>
std::string Element(const char* name, const Parts&... parts) {
  return Cat("<", name, ">", parts..., "</", name, ">");
}

std::string Parameter(std::string_view query, const std::string& name) {
  for (const std::string_view part : Split(query, '&')) {
    if (part.starts_with(name + "=")) return UrlDecoded(part.substr(name.size() + 1));
  }
  return "";
}

std::string Header(const HttpCall& call, const std::string& name) {
  return call.headers.contains(name) ? call.headers.at(name) : "";
}

// The key's id, the day, the region, and two constants.
std::vector<std::string> CredentialOf(const HttpCall& call) {
  const std::string authorization = Header(call, "Authorization");
  const auto parts = Split(Split(Split(authorization, '=').at(1), ',').at(0), '/');
  return {parts.begin(), parts.end()};
}

// Whether the call was signed with this secret, and hasn't changed since. Amazon's examples test
// the signature itself.
bool IsSignedWith(const HttpCall& call, const std::string& secret) {
  absl::Time time;
  if (!absl::ParseTime("%E4Y%m%dT%H%M%SZ", Header(call, "x-amz-date"), &time, nullptr))
    return false;
  HttpCall again = call;
  again.headers.erase("Authorization");
  const std::vector<std::string> credential = CredentialOf(call);
  broker::SignForS3({credential.at(0), secret}, credential.at(2),
                    TimestampMs(absl::ToUnixMillis(time)), &again);
  return again.headers == call.headers;
}

}  // namespace

HttpReply S3Refusal(int status, std::string_view code, std::string_view message) {
  return {.status = status,
          .body = Element("Error", Element("Code", code), Element("Message", message))};
}

HttpReply SimS3::Serve(const HttpCall& call) {
  if (call.url != kSimStsUrl) {
    const auto account = accounts.find(CredentialOf(call).at(0));
    if (account != accounts.end() && !IsSignedWith(call, account->second.secret))
      return S3Refusal(403, "SignatureDoesNotMatch");
  }
  if (!random_.Chance(trouble)) return ServeWell(call);
  const HttpReply refusals[] = {
      S3Refusal(503, "SlowDown"),
      S3Refusal(404, "NoSuchBucket"),
      S3Refusal(403, "AccessDenied", Header(call, "x-amz-security-token")),
      {.status = 404, .body = "<html>Not found</html>"},
      {.status = 200, .body = "<html>Welcome</html>"}};
  if (random_.OneIn(2)) return refusals[random_.Below(std::size(refusals))];
  HttpCall changed = call;
  if (call.headers.contains("Range"))
    changed.headers["Range"] = random_.OneIn(2) ? "" : "bytes=0-0";
  HttpReply reply = ServeWell(changed);
  if (call.method != "GET") return S3Refusal(500, "InternalError");
  if (call.url.find('?') != call.url.npos) reply.body.resize(random_.Below(reply.body.size()));
  return reply;
}

HttpReply SimS3::ServeWell(const HttpCall& call) {
  if (call.url == kSimStsUrl) return IssueKeys(call.body.view());
  if (!accounts.contains(CredentialOf(call).at(0))) return S3Refusal(403, "InvalidAccessKeyId");
  const Account& account = accounts.at(CredentialOf(call).at(0));
  if (Header(call, "x-amz-security-token") != account.session_token)
    return S3Refusal(400, "InvalidToken");
  if (clock_->Now() >= account.expires) return S3Refusal(400, "ExpiredToken");

  const std::string root = Cat(kSimBucketUrl, "/");
  if (!call.url.starts_with(root)) return S3Refusal(404, "NoSuchBucket");
  const std::string key = call.url.substr(root.size());
  if (key.starts_with('?')) return List(key.substr(1));
  if (call.method == "PUT") {
    objects[key] = call.body;
    HttpReply reply = {.headers = {{"etag", "1"}}};
    if (const std::string kind = Header(call, broker::kEncryptionHeader); !kind.empty())
      reply.headers[broker::kEncryptionHeader] = kind;
    return reply;
  }
  if (call.method == "DELETE") {
    objects.erase(key);
    return {.status = 204};
  }
  if (archived.contains(key) && !restored.contains(key))
    return S3Refusal(403, "InvalidObjectState");
  return objects.contains(key) ? Get(call, objects.at(key)) : S3Refusal(404, "NoSuchKey");
}

HttpReply SimS3::Get(const HttpCall& call, const Buffer& object) const {
  const std::string range = Header(call, "Range");
  if (range.empty()) return {.headers = {{"etag", "1"}}, .body = Cat(object.view())};
  const std::vector<std::string_view> ends = Split(Split(range, '=').at(1), '-');
  const size_t first = ParseNumber<size_t>(ends.at(0)).value();
  const Buffer part = object.Sub(first, ParseNumber<size_t>(ends.at(1)).value() + 1 - first);
  if (part.empty()) return S3Refusal(416, "InvalidRange");
  const std::string sent = Cat("bytes ", first, "-", first + part.size() - 1, "/", object.size());
  return {206, {{"etag", "1"}, {"content-range", sent}}, Cat(part.view())};
}

HttpReply SimS3::List(std::string_view query) {
  const int64_t asked = ParseNumber<int64_t>(Parameter(query, "max-keys")).value();
  const std::string prefix = Parameter(query, "prefix");
  const std::string token = Parameter(query, "continuation-token");
  if (!token.empty() && !token.starts_with(kPageTokenStart))
    return S3Refusal(400, "InvalidArgument");
  auto next = objects.lower_bound(token.empty() ? prefix : UrlDecoded(Split(token, ':').at(1)));
  const auto has_more = [&] { return next != objects.end() && next->first.starts_with(prefix); };
  std::string contents;
  for (int64_t left = random_.Between(0, std::min(asked, page_objects_max)); left > 0 && has_more();
       --left, ++next) {
    contents += Element(
        "Contents", Element("Key", UrlEncoded(next->first)), Element("Size", next->second.size()),
        Element("StorageClass", archived.contains(next->first) ? "GLACIER" : "STANDARD"));
  }
  if (has_more()) {
    contents += Element("NextContinuationToken", kPageTokenStart, random_.Next(), ":",
                        UrlEncoded(next->first));
  }
  return {.body = Element("ListBucketResult", Element("EncodingType", "url"),
                          Element("IsTruncated", has_more() ? "true" : "false"), contents)};
}

HttpReply SimS3::IssueKeys(std::string_view form) {
  if (const std::string token = Parameter(form, "WebIdentityToken"); token != web_token) {
    return {.status = 400,
            .body = Element("ErrorResponse", S3Refusal(400, "InvalidIdentityToken", token).body)};
  }
  const std::string id = Cat("issued-", ++issued_);
  const Account& account =
      accounts[id] = {"hush-" + id, "hush-token-" + id, clock_->Now() + std::chrono::hours(1)};
  const absl::Time expires = absl::FromUnixMillis(clock_->WallNow().value()) + absl::Hours(1);
  const std::string keys =
      Element("Credentials", Element("AccessKeyId", id), Element("SecretAccessKey", account.secret),
              Element("SessionToken", account.session_token),
              Element("Expiration", absl::FormatTime(expires, absl::UTCTimeZone())));
  return {.body = Element("AssumeRoleWithWebIdentityResponse",
                          Element("AssumeRoleWithWebIdentityResult", keys))};
}

}  // namespace catamaran::sim
