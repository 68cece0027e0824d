// Records as JSON lines, with the fields of `catamaran consume --output json`. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "catamaran/v1/records.pb.h"

namespace catamaran::broker {

// The maximum number of headers in all records of a request together.
inline constexpr int64_t kPostedHeadersMax = 500'000;

struct PostedRecord {
  v1::Record record;
  std::optional<int32_t> partition;
};

// Parses JSON objects as `catamaran produce --json` does (schema/record_fields.h): at least one,
// and at most kRecordsPerRequestMax. Fails with kInvalidArgument or kRequestTooLarge. `warning`
// gets printable ASCII about the first record whose time isn't plausible, if there is one.
absl::StatusOr<std::vector<PostedRecord>> ParseRecordLines(std::string_view text,
                                                           bool encodes_key = false,
                                                           bool encodes_value = false,
                                                           std::string* warning = nullptr);

// A key or a value that names a schema, as JSON.
struct DecodedPart {
  int32_t schema_id = 0;
  absl::StatusOr<std::string> json;  // or why it doesn't fit its schema
};
struct DecodedRecord {
  std::optional<DecodedPart> key;
  std::optional<DecodedPart> value;
  bool needed_schema = false;  // which can take long, also if nothing was decoded
};
// Returns null if the part wasn't decoded.
inline const std::string* JsonIn(const std::optional<DecodedPart>& part) {
  return part.has_value() && part->json.ok() ? &*part->json : nullptr;
}

// Appends the member `"NAME":` with text or null, or `"NAME_base64":` if the bytes aren't UTF-8.
// More than `cut` bytes are shortened, and `"NAME_bytes":` then has their size.
void AppendBytesField(std::string* out, std::string_view name,
                      std::optional<std::string_view> bytes, size_t cut);

struct RecordSource {
  std::string_view topic;
  PartitionIndex partition{0};
  LeaderEpoch leader_epoch{0};
};
// Appends the record without a line break. A key or value of more than `cut` bytes is shortened,
// and its size is added.
void AppendRecordLine(std::string* out, const RecordSource& source, const Record& record,
                      size_t cut, const DecodedRecord& decoded = {});

}  // namespace catamaran::broker
