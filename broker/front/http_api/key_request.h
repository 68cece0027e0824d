// Turns requests for /api/topics/NAME/keys into calls of TableService (docs/develop/http.md). Pure.
// All functions fail with kInvalidArgument.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/front/http/http_message.h"
#include "catamaran/v1/table_service.pb.h"

namespace catamaran::broker {

// The ETag of a key: "VERSION@TOPIC_ID". A recreated topic repeats the versions, so the tag also
// names the topic. A client can leave that part out.
struct KeyTag {
  int64_t version = 0;
  std::string topic_id = {};  // 16 bytes. Empty: any topic

  std::string ToHeader() const;
};

// The header If-Match or If-None-Match.
struct KeyTags {
  bool is_any = false;  // "*"
  std::vector<KeyTag> tags = {};

  // `present` is null if the key doesn't exist.
  bool Match(const KeyTag* present) const;
};

struct KeyRead {
  v1::GetKeyRequest call;
  std::optional<KeyTags> if_match;
  std::optional<KeyTags> if_none_match;
  // The call's topic_id is that of If-None-Match. Another id is then a change, and no error.
  bool waits_in_tagged_topic = false;
};

struct KeyListing {
  v1::ListKeysRequest call;
  size_t cut = SIZE_MAX;  // of values
};

// `encoded_key` is the rest of the path after "keys/".
absl::StatusOr<KeyRead> ParseKeyRead(const HttpRequest& request, const std::string& topic,
                                     std::string_view encoded_key);
// For PUT and DELETE.
absl::StatusOr<v1::WriteKeysRequest> ParseKeyWrite(HttpRequest request, const std::string& topic,
                                                   std::string_view encoded_key);
absl::StatusOr<KeyListing> ParseKeyListing(const HttpRequest& request, const std::string& topic);

}  // namespace catamaran::broker
