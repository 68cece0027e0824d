#include "broker/tier/store/s3_backend.h"

#include "base/http/url.h"
#include "base/text.h"
#include "broker/tier/store/s3_replies.h"
#include "broker/tier/store/signature.h"

namespace catamaran::broker {
namespace {

constexpr Duration kSilenceMax = std::chrono::seconds(15);
constexpr size_t kPageObjectsMax = 1000;
// A key has up to 1,024 bytes, and each byte can need an escape.
constexpr size_t kListingBytesMax = 4 << 20;

// It takes long for a large object. Valid keys and prefixes need no escapes in a path.
HttpCall CallFor(const S3Options& options, const StoreRequest& request) {
  const BucketAddress& bucket = options.address;
  const std::string key = bucket.prefix + request.key;
  // Where nobody can change a body on its way, its hash would only cost time, on both sides.
  const bool signs_body = request.bytes.empty() || !IsPrivateUrl(bucket.url);
  const std::string hash = signs_body ? Sha256Hex(request.bytes.view()) : "UNSIGNED-PAYLOAD";
  HttpCall call = {.url = Cat(bucket.url, "/", key),
                   .headers = {{kPayloadHeader, hash}},
                   .ca_file = options.ca_file,
                   .connect_timeout = options.connect_timeout,
                   .silence_max = kSilenceMax};
  switch (request.verb) {
    case StoreRequest::Verb::kPut:
      call.method = "PUT";
      call.headers.merge(UploadHeaders(options.uploads, request.bytes.view()));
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
      call.url =
          Cat(bucket.url, "/?",
              request.page.empty() ? "" : Cat("continuation-token=", UrlEncoded(request.page), "&"),
              "encoding-type=url&list-type=2&max-keys=",
              std::min(request.page_objects_max, kPageObjectsMax), "&prefix=", UrlEncoded(key));
      call.reply_bytes_max = kListingBytesMax;
      break;
    case StoreRequest::Verb::kDelete:
      call.method = "DELETE";
      break;
  }
  return call;
}

// A store that ignores the header would keep the records unencrypted, and no operator would know.
absl::Status CheckEncryption(const UploadSettings& settings, const HttpReply& reply) {
  if (settings.encryption.empty() || reply.headers.contains(kEncryptionHeader))
    return absl::OkStatus();
  return StoreError(
      {.problem = Cat("The store took an object, but didn't confirm its encryption with ",
                      settings.encryption, "."),
       .advice = "Turn on encryption in the store. If it encrypts all objects without being asked, "
                 "remove tier.encryption."});
}

// One attempt is one signed HTTP call. The pool prepares it and reads the file with the secret, the
// key source turns that into keys, and the executor signs the call and reads its reply. The
// ObjectStore owns the backend, which has no state besides that of its key source.
class S3Backend final : public StoreBackend {
 public:
  explicit S3Backend(S3Options options) : options_(std::move(options)) {}

  void Try(const StoreRequest& request, MonotonicTime deadline, Done done) override {
    const auto attempt = std::make_shared<Attempt>(Attempt{request, deadline, std::move(done)});
    const auto prepare = [this, attempt] {
      attempt->call = CallFor(options_, attempt->request);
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

  Duration connect_timeout() const override { return options_.connect_timeout; }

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
    SignForS3(keys, options_.address.region, options_.clock->WallNow(), &call);
    call.timeout = attempt->deadline - options_.clock->Now();
    options_.http->Send(std::move(call), [this, attempt](absl::StatusOr<HttpReply> reply) {
      options_.executor->Post(
          [this, attempt, got = std::move(reply)]() mutable { OnReply(*attempt, std::move(got)); });
    });
  }

  void OnReply(Attempt& attempt, absl::StatusOr<HttpReply> reply) {
    RemoveSecret(attempt.keys.session_token, &reply);
    const bool is_upload = attempt.request.verb == StoreRequest::Verb::kPut;
    const absl::Status encryption =
        is_upload && reply.ok() ? CheckEncryption(options_.uploads, *reply) : absl::OkStatus();
    absl::StatusOr<StoreResult> result =
        ReadS3Reply(attempt.request, options_.address.prefix, std::move(reply));
    if (result.ok() && !encryption.ok()) return attempt.done(encryption);
    if (result.ok()) return attempt.done(std::move(result));

    StoreTrouble trouble = StoreTroubleOf(result.status());
    const std::string more = is_upload ? UploadAdvice(options_.uploads, trouble.provider_code) : "";
    if (RefusesKeys(result.status())) {
      trouble.is_transient = options_.keys->Replace(attempt.keys.id);
      result = StoreError(trouble);
    } else if (!more.empty()) {
      trouble.advice += Cat(trouble.advice.empty() ? "" : " ", more);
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
