#include "schema/record_filter.h"

#include <re2/re2.h>

#include <algorithm>
#include <cstring>

#include "base/text.h"
#include "schema/json_text.h"

namespace catamaran {
namespace {

bool HasWantedKey(const ShownRecord& record, const std::string& key) {
  if (!record.is_key_decoded) return record.key == key;
  const std::string json = CompactJson(record.key.value_or(""));
  return JsonStringOf(json) == key || (json == CompactJson(key) && IsJson(key));
}

bool HasWantedHeader(const ShownRecord& record, std::string_view wanted) {
  const size_t equals = wanted.find('=');
  return std::any_of(record.headers.begin(), record.headers.end(), [&](const RecordHeader& header) {
    return header.key == wanted.substr(0, equals) &&
           (equals == wanted.npos || header.value == wanted.substr(equals + 1));
  });
}

bool StartsLikeJson(std::string_view bytes) {
  bytes = StripSpaces(bytes);
  return bytes.starts_with('{') || bytes.starts_with('[');
}

bool HasBytes(std::string_view bytes, std::string_view wanted) {
  return bytes.size() >= wanted.size() &&
         memmem(bytes.data(), bytes.size(), wanted.data(), wanted.size()) != nullptr;
}

template <class Test>
bool OccursIn(const ShownRecord& record, const RecordFilter& filter, const Test& test) {
  const auto in = [&test](std::optional<std::string_view> bytes) { return bytes && test(*bytes); };
  const auto in_header = [&](const RecordHeader& header) {
    return (filter.in_header_names && in(header.key)) || in(header.value);
  };
  return (filter.in_value && in(record.value)) || (filter.in_key && in(record.key)) ||
         (filter.in_headers &&
          std::any_of(record.headers.begin(), record.headers.end(), in_header));
}

// Spaces between tokens matter only to a search that has JSON's punctuation. Others save the copy.
bool HasWantedText(const ShownRecord& record, const RecordFilter& filter) {
  const std::string& text = filter.text;
  if (OccursIn(record, filter, [&](std::string_view bytes) { return HasBytes(bytes, text); })) {
    return true;
  }
  if (text.find_first_of(":,{}[]") == text.npos) return false;
  // Any other text might begin inside a string, whose spaces count.
  const bool is_outside = StartsLikeJson(text) || text.starts_with('"');
  const std::string compact = is_outside ? CompactJson(text) : text;
  return OccursIn(record, filter, [&](std::string_view bytes) {
    return StartsLikeJson(bytes) && HasBytes(CompactJson(bytes), compact);
  });
}

bool HasWantedPattern(const ShownRecord& record, const RecordFilter& filter) {
  const RE2& pattern = *filter.pattern;
  const bool spans_tokens = pattern.pattern().find_first_of(":,\"") != std::string::npos;
  return OccursIn(record, filter, [&](std::string_view bytes) {
    return RE2::PartialMatch({bytes.data(), bytes.size()}, pattern) ||
           (spans_tokens && StartsLikeJson(bytes) &&
            RE2::PartialMatch(CompactJson(bytes), pattern));
  });
}

}  // namespace

absl::StatusOr<std::shared_ptr<const RE2>> CompileRecordPattern(std::string_view pattern) {
  auto compiled = std::make_shared<const RE2>(std::string(pattern), RE2::Quiet);
  if (compiled->ok()) return compiled;
  return absl::InvalidArgumentError(compiled->error());
}

bool RecordFilter::AcceptsShown(const ShownRecord& record) const {
  if (key.has_value() && !HasWantedKey(record, *key)) return false;
  for (const std::string& header : headers) {
    if (!HasWantedHeader(record, header)) return false;
  }
  if (!text.empty() && !HasWantedText(record, *this)) return false;
  if (pattern != nullptr && !HasWantedPattern(record, *this)) return false;
  if (path.empty()) return true;
  std::optional<std::string_view> part = record.value;
  for (const std::string& name : path) part = JsonPartOf(part.value_or(""), name);
  return part.has_value() &&
         (part->starts_with('"') ? JsonStringOf(*part) == wanted : *part == wanted);
}

}  // namespace catamaran
