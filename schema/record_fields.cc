#include "schema/record_fields.h"

#include <limits>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/offset_point.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/json_text.h"

namespace catamaran {
namespace {

using FieldBytes = std::optional<std::string>;

absl::Status BadField(const std::string& why) { return absl::InvalidArgumentError(why); }

bool IsFieldOfRead(std::string_view name) {
  for (const std::string_view side : {"key_", "value_"}) {
    if (!name.starts_with(side)) continue;
    name.remove_prefix(side.size());
    return name == "schema_id" || name.starts_with("decode");
  }
  return name == "topic" || name == "offset" || name == "leader_epoch" || name == "tstype" ||
         name == "broker";
}

bool IsTimeField(std::string_view name) {
  return name == "timestamp_ms" || name == "timestamp" || name == "ts";
}

FieldBytes BytesOfJson(std::string_view json) {
  if (json == "null") return std::nullopt;
  FieldBytes text = JsonStringOf(json);
  return text.has_value() ? std::move(text) : FieldBytes(json);
}

absl::StatusOr<FieldBytes> BytesOfField(const JsonParts& part) {
  if (part.value() == "null" || !part.name().ends_with("_base64")) return BytesOfJson(part.value());
  const FieldBytes bytes = JsonStringOf(part.value());
  if (std::string raw; bytes.has_value() && absl::Base64Unescape(*bytes, &raw)) {
    return FieldBytes(std::move(raw));
  }
  return BadField(Cat("has a \"", part.name(), "\" that isn't a valid base64 string"));
}

// Of a record or a header. `other` gets all further parts. Returns whether it has one of the two.
template <class Other>
absl::StatusOr<bool> ReadKeyAndValueFields(std::string_view object, FieldBytes* key,
                                           FieldBytes* value, const Other& other) {
  std::set<std::string> seen;
  for (JsonParts part(object); part.Next();) {
    const std::string& name = part.name();
    const bool is_key = name == "key" || name == "key_base64";
    const bool is_value = name == "value" || name == "value_base64" || name == "payload";
    const std::string field = is_key              ? "key"
                              : is_value          ? "value"
                              : IsTimeField(name) ? "timestamp_ms"
                                                  : name;
    if (!seen.insert(field).second) {
      return BadField(Cat("has \"", Shown(field.substr(0, 100)), "\" twice"));
    }
    if (!is_key && !is_value) {
      CATAMARAN_RETURN_IF_ERROR(other(part));
      continue;
    }
    FieldBytes& bytes = is_key ? *key : *value;
    CATAMARAN_ASSIGN_OR_RETURN(bytes, BytesOfField(part));
  }
  return seen.contains("key") || seen.contains("value");
}

template <class Number>
absl::Status ReadNumberField(const JsonParts& part, std::optional<Number>* number) {
  if (part.value() == "null" || part.value() == "-1") return absl::OkStatus();
  *number = ParseNumber<Number>(part.value());
  if (number->value_or(-1) >= 0) return absl::OkStatus();
  return BadField(Cat("has a \"", part.name(), "\" that isn't a whole number from 0 to ",
                      std::numeric_limits<Number>::max()));
}

absl::Status ReadTimeField(const JsonParts& part, RecordFields* record) {
  std::string doubt;
  if (const FieldBytes text = JsonStringOf(part.value()); text && part.name() == "timestamp") {
    const std::optional<TimestampMs> time = ParseTimestamp(*text);
    if (!time.has_value()) {
      return BadField(R"(has a "timestamp" that is neither milliseconds since 1970 )"
                      R"(nor a date with a time zone, such as 2026-11-21T13:00:00Z)");
    }
    record->timestamp_ms = time->value();
    doubt = DoubtOfTime(*text);
  } else {
    CATAMARAN_RETURN_IF_ERROR(ReadNumberField(part, &record->timestamp_ms));
    if (record->timestamp_ms.has_value()) doubt = DoubtOfTime(*record->timestamp_ms);
  }
  if (!doubt.empty()) {
    record->time_doubt = Cat("\"", part.name(), "\" isn't a plausible time: ", doubt);
  }
  return absl::OkStatus();
}

absl::Status MalformedHeaders() {
  return BadField(R"(has "headers" that aren't an array of {"key": TEXT, "value": ...}, )"
                  R"(nor an object such as {"trace": "7"})");
}

absl::Status AddHeaderField(FieldBytes key, FieldBytes value, size_t headers_max,
                            RecordFields* record) {
  if (!key.has_value() || !IsUtf8(*key)) return MalformedHeaders();
  record->headers.push_back({*std::move(key), std::move(value)});
  return record->headers.size() > headers_max ? BadField("has too many headers") : absl::OkStatus();
}

// Two forms that could mean something else are refused: an array can be the values of a repeated
// header, and "key" with "value" can be one header that lacks its brackets.
absl::Status ReadHeaderObject(std::string_view json, size_t headers_max, RecordFields* record) {
  if (JsonPartOf(json, "key").has_value() && JsonPartOf(json, "value").has_value()) {
    return BadField(R"(has "headers" with "key" and "value" outside of an array. )"
                    R"(Write [{"key": ..., "value": ...}])");
  }
  for (JsonParts member(json); member.Next();) {
    if (member.value().starts_with('[')) {
      return BadField(
          R"(has an array as the value of a header. )"
          R"(Write "headers" as [{"key": ..., "value": ...}], with one object for each value)");
    }
    CATAMARAN_RETURN_IF_ERROR(
        AddHeaderField(member.name(), BytesOfJson(member.value()), headers_max, record));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadHeaderFields(std::string_view json, size_t headers_max, RecordFields* record) {
  if (json.starts_with('{')) return ReadHeaderObject(json, headers_max, record);
  if (!json.starts_with('[')) return json == "null" ? absl::OkStatus() : MalformedHeaders();
  for (JsonParts element(json); element.Next();) {
    FieldBytes key, value;
    if (element.value().starts_with('{')) {
      const auto refuse = [](const JsonParts&) { return MalformedHeaders(); };
      CATAMARAN_RETURN_IF_ERROR(
          ReadKeyAndValueFields(element.value(), &key, &value, refuse).status());
    } else {  // as kcat writes them: a name, and then a string or null
      key = JsonStringOf(element.value());
      if (!element.Next()) return MalformedHeaders();
      value = JsonStringOf(element.value());
      if (!value.has_value() && element.value() != "null") return MalformedHeaders();
    }
    CATAMARAN_RETURN_IF_ERROR(
        AddHeaderField(std::move(key), std::move(value), headers_max, record));
  }
  return absl::OkStatus();
}

absl::Status ReadRecordFields(std::string_view json, const RecordFieldOptions& options,
                              RecordFields* record) {
  if (!json.starts_with('{')) {
    return BadField(R"(isn't an object such as {"key": ..., "value": ...})");
  }
  FieldBytes decoded_key, decoded_value;
  int marks_of_read = 0;
  const auto read_other = [&](const JsonParts& part) -> absl::Status {
    const std::string& name = part.name();
    if (name == "headers") return ReadHeaderFields(part.value(), options.headers_max, record);
    if (name == "partition") return ReadNumberField(part, &record->partition);
    if (IsTimeField(name)) return ReadTimeField(part, record);
    if (name == "key_bytes" || name == "value_bytes" ||
        (name == "key_decoded_bytes" && options.encodes_key) ||
        (name == "value_decoded_bytes" && options.encodes_value)) {
      return BadField("was shortened by the parameter `cut`. Read it again without that");
    }
    if (name == "offset" || name == "leader_epoch" || name == "tstype") ++marks_of_read;
    if (name == "key_decoded" && options.encodes_key) {
      decoded_key = *BytesOfField(part);
    } else if (name == "value_decoded" && options.encodes_value) {
      decoded_value = *BytesOfField(part);
    }
    if (IsFieldOfRead(name)) return absl::OkStatus();
    record->unknown_field = name;
    return BadField(Cat("has an unknown field \"", Shown(name.substr(0, 100)), "\""));
  };
  CATAMARAN_ASSIGN_OR_RETURN(const bool has_one,
                             ReadKeyAndValueFields(json, &record->key, &record->value, read_other));
  if (options.needs_key_or_value && !has_one && !decoded_key && !decoded_value) {
    return BadField(R"(has neither "key" nor "value". Write it as {"key": ..., "value": ...})");
  }
  if (decoded_key.has_value()) record->key = std::move(decoded_key);
  if (decoded_value.has_value()) record->value = std::move(decoded_value);
  if (marks_of_read >= 2) record->time_doubt.clear();  // a topic has had that time already
  return absl::OkStatus();
}

}  // namespace catamaran
