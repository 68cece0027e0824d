// Selects the records that `consume` prints. Pure.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/record/record_template.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace catamaran::cli {

// Matching takes linear time, whatever the pattern is. kInvalidArgument: the message has the fault.
absl::StatusOr<std::shared_ptr<const re2::RE2>> CompilePattern(std::string_view pattern);

// A record must meet all conditions.
struct RecordFilter {
  std::optional<std::string> key;
  std::vector<std::string> headers;         // "name=value", or "name" for any value
  std::shared_ptr<const re2::RE2> pattern;  // occurs in the key, the value or the value of a header

  bool empty() const { return !key.has_value() && headers.empty() && pattern == nullptr; }
  bool Accepts(const RecordView& record) const;
};

}  // namespace catamaran::cli
