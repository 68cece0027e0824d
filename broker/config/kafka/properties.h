// Reads Java's properties format, in which Kafka's server.properties is written. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace catamaran::broker {

inline constexpr size_t kPropertiesBytesMax = 1 << 20;
inline constexpr size_t kPropertiesMax = 10'000;

// Key and value are UTF-8, without their escapes. The value can be a secret.
struct Property {
  std::string key;
  std::string value;
  int line = 0;               // where it begins, from 1
  std::string remark = {};    // a sentence, if these bytes might not mean what they seem to
  bool follows_mark = false;  // Kafka ignores it, since it takes a byte order mark as a key's start
  std::vector<std::string> continuations = {};  // its lines after the first, as they are written
};

// The properties in the file's order, with each repetition of a key. The file is Latin-1, as in
// Kafka. Unlike Kafka, this skips UTF-8's byte order mark.
// kInvalidConfig: a file past the limits above, one in UTF-16, or a malformed \u escape. No message
// quotes the file.
absl::StatusOr<std::vector<Property>> ReadProperties(std::string_view text);

// The first placeholder of a template or a config provider in `text`, such as ${ID} or {{ id }},
// without a default value that it has. Empty: there is none.
std::string FindPlaceholder(std::string_view text);

}  // namespace catamaran::broker
