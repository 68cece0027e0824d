#include "broker/tier/store/s3_backend.h"

#include <openssl/sha.h>

#include "absl/strings/escaping.h"
#include "base/crc32c.h"
#include "base/http/url.h"
#include "base/text.h"
#include "base/varint.h"
#include "broker/tier/store/s3_replies.h"

namespace catamaran::broker {
namespace {

constexpr Duration kConnectTimeout = std::chrono::seconds(3);
constexpr Duration kSilenceMax = std::chrono::seconds(15);
// A page has up to 1,000 keys of 1,024 bytes, and each byte can need an escape.
constexpr size_t kListingBytesMax = 4 << 20;

std::string Sha256Of(const Buffer& bytes) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return absl::BytesToHexString(hash);
}

std::string ChecksumOf(const Buffer& bytes) {
  std::string crc;
  AppendBigEndian(&crc, Crc32c(bytes.view()));
  return absl::Base64Escape(crc);
}

// It takes long for a large object. Valid keys and prefixes need no escapes in a path.
HttpCall CallFor(const BucketAddress& bucket, const StoreRequest& request) {
  const std::string key = bucket.prefix + request.key;
  // Where nobody can change a body on its way, its hash would only cost time, on both sides.
  const bool signs_body = request.bytes.empty() || !IsPrivateUrl(bucket.url);
  const std::string hash = signs_body ? Sha256Of(request.bytes) : "UNSIGNED-PAYLOAD";
  HttpCall call = {.url = Cat(bucket.url, "/", key),
                   .headers = {{"x-amz-content-sha256", hash}},
                   .connect_timeout = kConnectTimeout,
                   .silence_max = kSilenceMax};
  switch (request.verb) {
    case StoreRequest::Verb::kPut:
      call.method = "PUT";
      call.headers["Content-Type"] = "application/octet-stream";
      // A bucket with Object Lock requires a checksum.
      call.headers["x-amz-sdk-checksum-algorithm"] = "CRC32C";
      call.headers["x-amz-checksum-crc32c"] = ChecksumOf(request.bytes);
      call.body = request.bytes;
      break;
    case StoreRequest::Verb::kGet:
      if (const std::optional<ObjectRange>& range = request.range) {
        call.headers["Range"] = Cat("bytes=", range->position, "-", range->end() - 1);
        call.reply_bytes_max = std::max(call.reply_bytes_max, range->length);
      } else {
        call.reply_bytes_max = kObjectBytesMax;
      }
      break;
    case StoreRequest::Verb::kList:
      // Sorted by name, for the signature.
      call.url =
          Cat(bucket.url, "/?",
              request.page.empty() ? "" : Cat("continuation-token=", UrlEncoded(request.page), "&"),
              "encoding-type=url&list-type=2&max-keys=1000&prefix=", UrlEncoded(key));
      call.reply_bytes_max = kListingBytesMax;
      break;
    case StoreRequest::Verb::kDelete:
      call.method = "DELETE";
      break;
  }
  return call;
}

class S3Backend final : public StoreBackend {
 public:
  explicit S3Backend(S3Options options) : options_(std::move(options)) {}

  void Try(const StoreRequest& request, MonotonicTime deadline, Done done) override {
    const auto attempt = std::make_shared<Attempt>(Attempt{request, deadline, std::move(done)});
    const auto prepare = [this, attempt] {
      attempt->call = CallFor(options_.address, attempt->request);
      attempt->secret = options_.read_secret();
    };
    const auto send = [this, attempt] {
      options_.keys->Get(attempt->secret, [this, attempt](const absl::StatusOr<AccessKeys>& keys) {
        keys.ok() ? Send(attempt, *keys) : attempt->done(keys.status());
      });
    };
    // No read waits for the hash of an upload.
    const IoLane lane = request.bytes.empty() ? IoLane::kRead : IoLane::kCompute;
    options_.pool->Submit(lane, prepare, options_.executor, send);
  }

 private:
  struct Attempt {
    const StoreRequest& request;
    MonotonicTime deadline;
    Done done;
    HttpCall call;
    std::optional<std::string> secret;
    AccessKeys keys;
  };

  void Send(const std::shared_ptr<Attempt>& attempt, const AccessKeys& keys) {
    attempt->keys = keys;
    HttpCall& call = attempt->call;
    call.login = {keys.id, keys.secret, options_.address.region};
    if (!keys.session_token.empty()) call.headers["x-amz-security-token"] = keys.session_token;
    call.ca_file = options_.ca_file;
    call.timeout = attempt->deadline - options_.clock->Now();
    options_.http->Send(std::move(call), [this, attempt](absl::StatusOr<HttpReply> reply) {
      options_.executor->Post(
          [this, attempt, got = std::move(reply)]() mutable { OnReply(*attempt, std::move(got)); });
    });
  }

  void OnReply(Attempt& attempt, absl::StatusOr<HttpReply> reply) {
    RemoveSecret(attempt.keys.session_token, &reply);
    absl::StatusOr<StoreResult> result =
        ReadS3Reply(attempt.request, options_.address.prefix, std::move(reply));
    if (RefusesKeys(result.status())) {
      StoreTrouble trouble = StoreTroubleOf(result.status());
      trouble.is_transient = options_.keys->Replace(attempt.keys.id);
      result = StoreError(trouble);
    }
    attempt.done(std::move(result));
  }

  const S3Options options_;
};

}  // namespace

std::unique_ptr<StoreBackend> MakeS3Backend(S3Options options) {
  return std::make_unique<S3Backend>(std::move(options));
}

}  // namespace catamaran::broker
