// Records from JSON lines.
#include "client/cli/record/record_reader.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"
#include "schema/json_text.h"
#include "schema/record_fields.h"

namespace catamaran::cli {
namespace {

bool CheckJsonSyntax(std::string_view json, std::string* why) {
  if (IsJson(json)) return true;
  if (ReadJson(json, why).has_value()) *why = "it isn't valid JSON: it has a null byte";
  return false;
}

// Moves the fields into `record`, or explains the error of `read`.
bool TakeRecordFields(const absl::Status& read, RecordFields& fields, InputRecord* record,
                      std::string* why) {
  if (!read.ok()) {
    *why = Cat("it ", read.message());
    if (fields.unknown_field.empty()) return false;
    const std::optional<std::string> nearest = Nearest(
        fields.unknown_field, std::vector<std::string>{"key", "key_base64", "value", "value_base64",
                                                       "headers", "partition", "timestamp_ms"});
    if (nearest.has_value()) *why += Cat(" (did you mean \"", *nearest, "\"?)");
    return false;
  }
  const auto keep = [record](std::optional<std::string>& bytes) -> std::optional<std::string_view> {
    if (!bytes.has_value()) return std::nullopt;
    return record->Keep(std::move(*bytes));
  };
  if (fields.key.has_value()) record->key = keep(fields.key);
  if (fields.value.has_value()) record->value = keep(fields.value);
  for (RecordFields::Header& header : fields.headers) {
    record->headers.push_back({record->Keep(std::move(header.key)), keep(header.value)});
  }
  if (fields.partition.has_value()) record->partition = PartitionIndex(*fields.partition);
  if (fields.timestamp_ms.has_value()) record->timestamp = TimestampMs(*fields.timestamp_ms);
  return true;
}

}  // namespace

bool ReadJsonHeaders(std::string_view json, InputRecord* record, std::string* why) {
  if (!CheckJsonSyntax(json, why)) return false;
  RecordFields fields;
  const absl::Status read = ReadHeaderFields(TakeJsonValue(&json), SIZE_MAX, &fields);
  return TakeRecordFields(read, fields, record, why);
}

bool ReadJsonRecord(std::string_view json, const RecordReaderOptions& options, InputRecord* record,
                    std::string* why) {
  if (!CheckJsonSyntax(json, why)) return false;
  RecordFields fields;
  const absl::Status read = ReadRecordFields(
      json, {.encodes_key = options.encodes_key, .encodes_value = options.encodes_value}, &fields);
  if (!TakeRecordFields(read, fields, record, why)) return false;
  if (options.time_rule != TimeRule::kPlausible || fields.time_doubt.empty()) return true;
  *why = Cat(fields.time_doubt, " --any-time stores it as it is");
  return false;
}

}  // namespace catamaran::cli
