// Selects records by their keys, values and headers, for the command line and for HTTP. Pure.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace catamaran {

// Matching takes linear time, whatever the pattern is. The error has only RE2's own words.
absl::StatusOr<std::shared_ptr<const re2::RE2>> CompileRecordPattern(std::string_view pattern);

// What people see of a record: the JSON of a key or value that was decoded, and else its bytes.
struct ShownRecord {
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::span<const RecordHeader> headers;
  bool is_key_decoded = false;
};

// A record must meet all conditions. The time to check that is linear in the record's size.
struct RecordFilter {
  // A decoded key is compared as JSON: spaces don't matter, and a string needs no quotes.
  std::optional<std::string> key;
  std::vector<std::string> headers;  // "name=value", or "name" for any value
  // These two also find a JSON object or array by its form without spaces between the tokens.
  std::string text;
  std::shared_ptr<const re2::RE2> pattern;
  // Where `text` and `pattern` can occur.
  bool in_key = true;
  bool in_value = true;
  bool in_headers = true;
  bool in_header_names = true;    // only with `in_headers`
  std::vector<std::string> path;  // to a part of a JSON value, which must be `wanted`
  std::string wanted;

  bool empty() const {
    return !key.has_value() && headers.empty() && text.empty() && !pattern && path.empty();
  }
  bool AcceptsShown(const ShownRecord& record) const;
  bool Accepts(const Record& record) const {
    return AcceptsShown({record.key, record.value, record.headers});
  }
};

}  // namespace catamaran
