#include "client/cli/record/record_filter.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/error.h"
#include "client/cli/text.h"
#include "schema/json_text.h"

namespace catamaran::cli {
namespace {

bool HasWantedKey(const RecordView& record, const std::string& key) {
  if (record.decoded_key == nullptr) return record.key == key;
  const std::string json = CompactJson(record.decoded_key->json);
  return JsonStringOf(json) == key || (json == CompactJson(key) && IsJson(key));
}

}  // namespace

absl::StatusOr<std::shared_ptr<const RE2>> CompilePattern(std::string_view pattern) {
  auto compiled = std::make_shared<const RE2>(std::string(pattern), RE2::Quiet);
  if (compiled->ok()) return compiled;
  return MakeError(Reason::kInvalidArgument,
                   Cat("\"", Printable(pattern),
                       "\" isn't a valid regular expression: ", compiled->error(), "."));
}

bool RecordFilter::Accepts(const RecordView& record) const {
  if (key.has_value() && !HasWantedKey(record, *key)) return false;
  const auto any_header = [&record](const auto& test) {
    return std::any_of(record.headers.begin(), record.headers.end(), test);
  };
  for (std::string_view wanted : headers) {
    const size_t equals = wanted.find('=');
    const auto is_wanted = [&](const RecordHeader& header) {
      return header.key == wanted.substr(0, equals) &&
             (equals == wanted.npos || header.value == wanted.substr(equals + 1));
    };
    if (!any_header(is_wanted)) return false;
  }
  if (pattern == nullptr) return true;
  const auto matches = [this](std::optional<std::string_view> bytes) {
    return bytes.has_value() && RE2::PartialMatch({bytes->data(), bytes->size()}, *pattern);
  };
  return matches(record.shown_value()) || matches(record.shown_key()) ||
         any_header([&](const RecordHeader& header) { return matches(header.value); });
}

}  // namespace catamaran::cli
