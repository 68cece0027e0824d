#include "broker/tier/store/bucket_address.h"

#include <re2/re2.h>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

// With kObjectKeyBytesMax, below the 1,024 bytes that S3 allows.
constexpr size_t kPrefixBytesMax = 256;
// The server if it isn't Amazon, the bucket, and the prefix. No character needs an escape.
constexpr char kBucketPattern[] =
    R"((?:s3:/|(https?://(?:[\w.-]+|\[[[:xdigit:]:.]+\])(?::\d{1,5})?)))"
    R"(/(\w[\w.-]{0,254})((?:/[\w-][\w.-]*)*)/?)";

absl::Status InvalidAddress(std::string_view message) {
  return MakeError(Reason::kInvalidConfig, message);
}

}  // namespace

absl::StatusOr<BucketAddress> ParseBucketAddress(std::string_view url, std::string_view region) {
  if (url.starts_with("file:///")) return BucketAddress{.folder = Cat(url.substr(7))};
  std::string server;
  std::string bucket;
  std::string path;
  if (!RE2::FullMatch(Cat(url), kBucketPattern, &server, &bucket, &path) ||
      path.size() > kPrefixBytesMax) {
    return InvalidAddress(
        Cat("'tier.url' isn't a valid address of a bucket: use s3://BUCKET/PREFIX for Amazon, "
            "http[s]://HOST:PORT/BUCKET/PREFIX for another server, or file:///FOLDER. The prefix "
            "is optional. It has up to ",
            kPrefixBytesMax,
            " letters, digits and '-_.', with single slashes between names. Keys belong into "
            "'tier.keys_file'."));
  }
  if (!RE2::FullMatch(Cat(region), R"([\w-]{0,63})")) {
    return InvalidAddress("'tier.region' isn't a valid region: use a name such as eu-west-1.");
  }
  BucketAddress address = {.url = Cat(server, "/", bucket),
                           .prefix = path.empty() ? "" : path.substr(1) + "/",
                           .region = region.empty() ? "us-east-1" : Cat(region)};
  if (!server.empty()) return address;
  if (region.empty()) {
    return InvalidAddress("'tier.url' with s3:// needs 'tier.region', such as eu-west-1.");
  }
  const char* const top = region.starts_with("cn-")     ? "com.cn"
                          : region.starts_with("eusc-") ? "eu"
                                                        : "com";
  const std::string domain = Cat(region, ".amazonaws.", top);
  // Amazon's certificate covers only one name in front of its own.
  address.url = RE2::FullMatch(bucket, "[a-z0-9-]{3,63}") ? Cat("https://", bucket, ".s3.", domain)
                                                          : Cat("https://s3.", domain, "/", bucket);
  address.sts_url = Cat("https://sts.", domain, "/");
  return address;
}

}  // namespace catamaran::broker
