// Where a bucket is, from tier.url and tier.region. Pure.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace catamaran::broker {

struct BucketAddress {
  std::string folder;  // of a file:// URL, which has nothing else
  std::string url;     // "https://logs.s3.eu-west-1.amazonaws.com", "http://minio:9000/logs"
  std::string prefix;  // of all keys. Empty, or it ends with '/'
  std::string region;
  std::string sts_url;  // only for Amazon
};

// kInvalidConfig. The message doesn't repeat the URL, which might have a password.
absl::StatusOr<BucketAddress> ParseBucketAddress(std::string_view url, std::string_view region);

}  // namespace catamaran::broker
