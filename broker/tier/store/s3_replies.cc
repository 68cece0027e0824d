#include "broker/tier/store/s3_replies.h"

#include <re2/re2.h>
#include <tinyxml2.h>

#include "absl/algorithm/container.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "base/error.h"
#include "base/http/url.h"
#include "base/text.h"
#include "broker/tier/store/upload_settings.h"

namespace catamaran::broker {
namespace {

using Xml = tinyxml2::XMLConstHandle;

constexpr size_t kErrorBytesMax = 64 << 10;

// Lists of codes have spaces between them.
constexpr char kRefusedKeyCodes[] =
    "ExpiredToken InvalidAccessKeyId InvalidToken InvalidTokenId TokenRefreshRequired";
constexpr char kTransientCodes[] =
    "BadDigest IDPCommunicationError IncompleteBody InternalError InvalidIdentityToken "
    "OperationAborted RequestTimeout SlowDown Throttling XAmzContentSHA256Mismatch";
constexpr int kTransientStatuses[] = {307, 408, 429, 500, 502, 503, 504};

constexpr char kAddressAdvice[] =
    "Check that tier.url has the host and port of the S3 API, and the bucket in its path.";
constexpr std::pair<const char*, const char*> kAdviceByCodes[] = {
    {"NoSuchBucket InvalidBucketName", "Create the bucket, or correct its name in tier.url."},
    {kRefusedKeyCodes,
     "The store doesn't know these keys, or they have expired. Check tier.keys_file, or the role."},
    {"SignatureDoesNotMatch",
     "Check the secret key in tier.keys_file, and that no proxy changes the requests."},
    {"AccessDenied AllAccessDisabled",
     "Allow s3:PutObject, s3:GetObject and s3:DeleteObject on the objects, and s3:ListBucket on "
     "the bucket."},
    {"AuthorizationHeaderMalformed IllegalLocationConstraintException InvalidRegion "
     "PermanentRedirect",
     "Set tier.region to the bucket's region."},
    {"RequestTimeTooSkewed", "Correct the clock of this broker, or of the store."},
    {"QuotaExceeded XMinioAdminBucketQuotaExceeded XMinioStorageFull",
     "Give the bucket more space, or a higher quota."},
    {"InvalidObjectState",
     "Remove the lifecycle rule that has archived the object. Restore the object, and copy it onto "
     "its own key with a storage class that serves reads at once."},
    {"NoSuchKey", kAddressAdvice},  // for a listing: the server took the bucket's name for a key
};

bool IsAmong(std::string_view code, std::string_view codes) {
  return absl::c_linear_search(Split(codes, ' '), code);
}

// It has no elements if the text isn't whole XML.
class XmlDocument {
 public:
  explicit XmlDocument(std::string_view text) { document_.Parse(text.data(), text.size()); }
  Xml Root(const char* name) const {
    return Xml(document_.Error() ? nullptr : document_.FirstChildElement(name));
  }

 private:
  tinyxml2::XMLDocument document_;
};

std::string TextIn(Xml parent, const char* name) {
  const tinyxml2::XMLElement* const child = parent.FirstChildElement(name).ToElement();
  return child == nullptr || child->GetText() == nullptr ? "" : child->GetText();
}

std::string HeaderIn(const HttpReply& reply, const std::string& name) {
  const auto header = reply.headers.find(name);
  return header == reply.headers.end() ? "" : Shown(header->second.substr(0, 100));
}

// `key` is the setting with the server's URL.
absl::Status NoReply(std::string_view server, std::string_view key, const absl::Status& error) {
  const Reason reason = ReasonOf(error);
  std::string advice = Cat("Check that the server runs, and the host and port in ", key,
                           ". A port with TLS needs https://.");
  if (reason == Reason::kTlsFailed) {
    advice = Cat("Set tier.ca to the authority of the server's certificate, or use http:// in ",
                 key, " if the port has no TLS.");
  } else if (reason == Reason::kDeadlineExceeded) {
    advice += " If the name servers are slow, raise tier.connect_timeout_ms.";
  }
  return StoreError(
      {.problem = Cat("The request to ", server, " failed: ", error.message(), "."),
       .advice = advice,
       // A connection that breaks in its handshake is a failure of TLS, too.
       .is_transient = reason != Reason::kInvalidArgument && reason != Reason::kLimitExceeded});
}

StoreTrouble RefusalIn(std::string_view server, const HttpReply& reply) {
  const XmlDocument document(std::string_view(reply.body).substr(0, kErrorBytesMax));
  Xml error = document.Root("Error");
  if (error.ToNode() == nullptr) error = document.Root("ErrorResponse").FirstChildElement("Error");
  const std::string code = Shown(TextIn(error, "Code").substr(0, 100));
  const std::string words = Shown(TextIn(error, "Message").substr(0, 600));
  return {
      .problem = Cat(server, " answered with HTTP status ", reply.status, code.empty() ? "" : ", ",
                     code, words.empty() ? "" : ": ", words, words.ends_with('.') ? "" : "."),
      .provider_code = code,
      .is_transient = IsAmong(code, kTransientCodes) ||
                      absl::c_linear_search(kTransientStatuses, reply.status)};
}

absl::StatusOr<StoreResult> ReadRefusal(const StoreRequest& request, const HttpReply& reply) {
  StoreTrouble trouble = RefusalIn("The store", reply);
  const std::string& code = trouble.provider_code;
  if (reply.status == 404 && code == "NoSuchKey") {
    if (request.verb == StoreRequest::Verb::kGet) return MissingObject(request.key);
    if (request.verb == StoreRequest::Verb::kDelete) return StoreResult();
  }
  if (code == "InvalidRange" && request.range) return ShortObject(request.key, *request.range);
  if (code.empty() && !trouble.is_transient) trouble.advice = kAddressAdvice;
  for (const auto& [codes, advice] : kAdviceByCodes) {
    if (IsAmong(code, codes)) trouble.advice = advice;
  }
  if (code == "AccessDenied" && request.verb == StoreRequest::Verb::kGet)
    trouble.advice += " Objects with SSE-KMS also need kms:Decrypt for their key.";
  if (reply.status == 413) {
    trouble.advice =
        "Let the store, and any proxy before it, take requests of twice tier.object_bytes.";
  }
  const std::string region = HeaderIn(reply, "x-amz-bucket-region");
  if (reply.status == 301 && !region.empty())
    trouble.advice = Cat("Set tier.region to ", region, ".");
  return StoreError(trouble);
}

absl::Status NotOfS3(std::string_view why) {
  return StoreError({.problem = Cat("The store's answer isn't valid: ", why, "."),
                     .advice = kAddressAdvice,
                     .is_transient = true});
}

absl::Status CheckObject(const StoreRequest& request, const HttpReply& reply) {
  if (!request.range.has_value()) {
    // Otherwise the end of the connection ended the body, and might have cut it.
    const bool is_framed =
        reply.headers.contains("content-length") || reply.headers.contains("transfer-encoding");
    return reply.status == 200 && is_framed ? absl::OkStatus()
                                            : NotOfS3("it might be a part of the object");
  }
  const ObjectRange range = *request.range;
  if (reply.status == 200 && range.position == 0 && reply.body.size() == range.length) {
    return absl::OkStatus();  // the range is the whole object
  }
  static const LazyRE2 kContentRange = {R"(bytes (\d+)-\d+/(\d+))"};
  uint64_t first = 0;
  uint64_t size = 0;
  if (!RE2::FullMatch(HeaderIn(reply, "content-range"), *kContentRange, &first, &size)) {
    return NotOfS3("it ignores the requested range");
  }
  if (size < range.end()) return ShortObject(request.key, range);
  if (first == range.position && reply.body.size() == range.length) return absl::OkStatus();
  return NotOfS3("it has another range than the requested one");
}

absl::StatusOr<StoreResult> ReadListing(const StoreRequest& request, std::string_view prefix,
                                        const HttpReply& reply) {
  const XmlDocument document(reply.body);
  const Xml listing = document.Root("ListBucketResult");
  const std::string truncated = TextIn(listing, "IsTruncated");
  ObjectPage page;
  if (truncated == "true") {
    page.next = TextIn(listing, "NextContinuationToken");
    if (page.next.empty() || page.next == request.page)
      return NotOfS3("the listing doesn't advance");
  } else if (truncated != "false") {
    return NotOfS3("it isn't a whole listing");
  }
  const bool is_encoded = TextIn(listing, "EncodingType") == "url";
  const std::string folder = Cat(prefix, request.key);
  for (Xml entry = listing.FirstChildElement("Contents"); entry.ToNode() != nullptr;
       entry = entry.NextSiblingElement("Contents")) {
    const std::string key = is_encoded ? UrlDecoded(TextIn(entry, "Key")) : TextIn(entry, "Key");
    const std::optional<uint64_t> size = ParseNumber<uint64_t>(TextIn(entry, "Size"));
    if (!key.starts_with(folder)) return NotOfS3("the listing is of another folder");
    if (!size.has_value()) return NotOfS3("the listing has an object without a size");
    // Some servers and consoles keep an entry for each folder.
    if (key.ends_with('/')) continue;
    page.objects.push_back(
        {key.substr(prefix.size()), *size, IsArchiveClass(TextIn(entry, "StorageClass"))});
  }
  return StoreResult{.page = std::move(page)};
}

}  // namespace

absl::StatusOr<StoreResult> ReadS3Reply(const StoreRequest& request, std::string_view prefix,
                                        absl::StatusOr<HttpReply> reply) {
  if (!reply.ok()) return NoReply("the store", "tier.url", reply.status());
  if (reply->status / 100 != 2) return ReadRefusal(request, *reply);
  // A web server that answers each path with its start page has no ETag, or has a body.
  const bool has_etag = reply->headers.contains("etag");
  switch (request.verb) {
    case StoreRequest::Verb::kPut:
      if (has_etag && reply->body.empty()) return StoreResult();
      break;
    case StoreRequest::Verb::kGet:
      if (!has_etag) break;
      CATAMARAN_RETURN_IF_ERROR(CheckObject(request, *reply));
      return StoreResult{.bytes = Buffer::FromString(std::move(reply->body))};
    case StoreRequest::Verb::kList:
      return ReadListing(request, prefix, *reply);
    case StoreRequest::Verb::kDelete:
      if (reply->body.empty()) return StoreResult();
      break;
  }
  return NotOfS3("it isn't about the object");
}

absl::StatusOr<AccessKeys> ReadStsReply(const absl::StatusOr<HttpReply>& reply) {
  if (!reply.ok()) return NoReply("STS", "tier.sts_url", reply.status());
  if (reply->status != 200) {
    StoreTrouble trouble = RefusalIn("STS", *reply);
    trouble.advice =
        "Check tier.role, and that it trusts the issuer, audience and subject of the token in "
        "tier.token_file.";
    return StoreError(trouble);
  }
  const XmlDocument document(reply->body);
  const Xml issued = document.Root("AssumeRoleWithWebIdentityResponse")
                         .FirstChildElement("AssumeRoleWithWebIdentityResult")
                         .FirstChildElement("Credentials");
  AccessKeys keys = {TextIn(issued, "AccessKeyId"), TextIn(issued, "SecretAccessKey"),
                     TextIn(issued, "SessionToken")};
  absl::Time expires;
  if (keys.id.empty() || keys.secret.empty() ||
      !absl::ParseTime(absl::RFC3339_full, TextIn(issued, "Expiration"), &expires, nullptr)) {
    return StoreError({.problem = "The answer of STS has no keys.",
                       .advice = "Check tier.sts_url.",
                       .is_transient = true});
  }
  keys.expires = TimestampMs(std::max<int64_t>(absl::ToUnixMillis(expires), 0));
  return keys;
}

bool RefusesKeys(const absl::Status& error) {
  return IsAmong(StoreTroubleOf(error).provider_code, kRefusedKeyCodes);
}

void RemoveSecret(const std::string& secret, absl::StatusOr<HttpReply>* reply) {
  if (!reply->ok() || (*reply)->status / 100 == 2) return;
  absl::StrReplaceAll({{secret, "(secret)"}}, &(*reply)->body);
}

}  // namespace catamaran::broker
