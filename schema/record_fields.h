// The fields of a record that is written as a JSON object, for the command line and for HTTP. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace catamaran {

struct RecordFieldOptions {
  // A schema will encode the key or the value. "key_decoded" or "value_decoded" then replaces it.
  bool encodes_key = false;
  bool encodes_value = false;
  size_t headers_max = SIZE_MAX;    // reading stops with one more
  bool needs_key_or_value = false;  // one of these fields, which can be null
};

struct RecordFields {
  struct Header {
    std::string key;
    std::optional<std::string> value;
  };
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<Header> headers;
  std::optional<int32_t> partition;
  std::optional<int64_t> timestamp_ms;
  // Not empty: the time is a number that isn't plausible, and the record isn't the output of a
  // read. Sentences that name the field, and the unit that was probably meant.
  std::string time_doubt;
  std::string unknown_field;  // of the record, if that is the error
};

// Reads "key" and "value": the text of a string, none for null, and any other JSON exactly as it's
// written. "key_base64" and "value_base64" have bytes instead. "headers" is an array of objects
// with the same fields, an object of names and values, or an array of names and values in turn. In
// "partition" and "timestamp_ms", -1 means none. "timestamp" is that number, or a date. The fields
// that a read adds are ignored, so that its output can be stored again. That includes `kcat -J`,
// which has "payload" for the value and "ts" for the time.
//
// If `json` begins with a bracket, it must be valid JSON. An error's message continues "Record 3 ".
absl::Status ReadRecordFields(std::string_view json, const RecordFieldOptions& options,
                              RecordFields* record);
// Reads only "headers", in the same way.
absl::Status ReadHeaderFields(std::string_view json, size_t headers_max, RecordFields* record);

}  // namespace catamaran
