#include "broker/front/http_api/record_lines.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "broker/service/limits.h"
#include "schema/json_splitter.h"
#include "schema/json_text.h"
#include "schema/record_fields.h"

namespace catamaran::broker {
namespace {

absl::Status RefusalOfPosted(size_t number, std::string_view why) {
  return MakeError(Reason::kInvalidArgument,
                   Cat("Record ", number, " ", why, ". No record was stored."),
                   {{"record_index", Cat(number - 1)}});
}

// Lowers `options->headers_max` by the record's headers.
absl::Status AddPosted(std::string_view json, RecordFieldOptions* options,
                       std::vector<PostedRecord>* records, std::string* warning) {
  if (std::ssize(*records) == kRecordsPerRequestMax) {
    return MakeError(Reason::kRequestTooLarge,
                     Cat("A request can have at most ", kRecordsPerRequestMax,
                         " records. No record was stored. Send them in several requests."));
  }
  const size_t number = records->size() + 1;
  if (json.starts_with('{') ? !IsJson(json) : !IsUtf8(json)) {
    return RefusalOfPosted(number, "isn't valid JSON in UTF-8");
  }
  RecordFields fields;
  const absl::Status read = ReadRecordFields(json, *options, &fields);
  if (fields.headers.size() > options->headers_max) {
    return RefusalOfPosted(
        number, Cat("exceeds the limit of ", kPostedHeadersMax, " headers in a request"));
  }
  if (!read.ok()) {
    constexpr char kAdvice[] = R"(. Put your data into "value": {"key": ..., "value": ...})";
    return RefusalOfPosted(number,
                           Cat(read.message(), fields.unknown_field.empty() ? "" : kAdvice));
  }
  if (warning != nullptr && warning->empty() && !fields.time_doubt.empty()) {
    *warning = Cat("Record ", number, ": ", fields.time_doubt);
  }
  options->headers_max -= fields.headers.size();
  records->emplace_back().partition = fields.partition;
  v1::Record& record = records->back().record;
  if (fields.key.has_value()) record.set_key(*std::move(fields.key));
  if (fields.value.has_value()) record.set_value(*std::move(fields.value));
  if (fields.timestamp_ms.has_value()) record.set_timestamp_ms(*fields.timestamp_ms);
  for (RecordFields::Header& header : fields.headers) {
    v1::RecordHeader* const added = record.add_headers();
    added->set_key(std::move(header.key));
    if (header.value.has_value()) added->set_value(*std::move(header.value));
  }
  return absl::OkStatus();
}

void AppendDecoded(std::string* out, const char* side, const std::optional<DecodedPart>& part,
                   size_t cut) {
  if (!part.has_value()) return;
  absl::StrAppend(out, ",\"", side, "_schema_id\":", part->schema_id, ",");
  if (part->json.ok()) return AppendBytesField(out, Cat(side, "_decoded"), *part->json, cut);
  AppendBytesField(out, Cat(side, "_decode_error"), FromAbsl(part->json.status().message()),
                   SIZE_MAX);
}

}  // namespace

// Text stays text: it's cut between two characters.
void AppendBytesField(std::string* out, std::string_view name,
                      std::optional<std::string_view> bytes, size_t cut) {
  out->append("\"").append(name);
  if (!bytes.has_value()) return void(out->append("\":null"));
  std::string_view shown = bytes->substr(0, cut);
  const bool is_text = IsUtf8(*bytes);
  const auto continues = [&](size_t at) {
    return at < bytes->size() && ((*bytes)[at] & 0xc0) == 0x80;
  };
  while (is_text && continues(shown.size())) shown.remove_suffix(1);
  if (is_text) {
    AppendJsonString(&out->append("\":"), shown);
  } else {
    absl::StrAppend(out, "_base64\":\"", absl::Base64Escape(ToAbsl(shown)), "\"");
  }
  if (shown.size() == bytes->size()) return;
  absl::StrAppend(out, ",\"", ToAbsl(name), "_bytes\":", bytes->size());
}

absl::StatusOr<std::vector<PostedRecord>> ParseRecordLines(std::string_view text, bool encodes_key,
                                                           bool encodes_value,
                                                           std::string* warning) {
  RecordFieldOptions options = {encodes_key, encodes_value, size_t{kPostedHeadersMax},
                                /*needs_key_or_value=*/true};
  std::vector<PostedRecord> records;
  JsonSplitter objects;
  JsonNotes skipped;
  for (JsonPiece piece; objects.Next(text, /*finished=*/true, &piece, &skipped);) {
    CATAMARAN_RETURN_IF_ERROR(AddPosted(piece.text, &options, &records, warning));
    text.remove_prefix(piece.consumed);
  }
  if (objects.open_array_line() != 0) {
    return RefusalOfPosted(records.size() + 1, "isn't valid JSON: the array has no end");
  }
  if (!records.empty()) return records;
  return MakeError(Reason::kInvalidArgument,
                   R"(The body has no record. Send {"key": ..., "value": ...}, one in each line.)");
}

void AppendRecordLine(std::string* out, const RecordSource& source, const Record& record,
                      size_t cut, const DecodedRecord& decoded) {
  AppendJsonString(&out->append("{\"topic\":"), source.topic);
  absl::StrAppend(out, ",\"partition\":", source.partition.value(),
                  ",\"offset\":", record.offset.value(),
                  ",\"timestamp_ms\":", record.timestamp.value(), ",");
  AppendBytesField(out, "key", record.key, cut);
  AppendBytesField(&out->append(","), "value", record.value, cut);
  AppendDecoded(out, "key", decoded.key, cut);
  AppendDecoded(out, "value", decoded.value, cut);
  out->append(",\"headers\":[");
  for (const RecordHeader& header : record.headers) {
    AppendBytesField(&out->append(&header == record.headers.data() ? "{" : ",{"), "key", header.key,
                     cut);
    AppendBytesField(&out->append(","), "value", header.value, cut);
    out->append("}");
  }
  absl::StrAppend(out, "],\"leader_epoch\":", source.leader_epoch.value(), "}");
}

}  // namespace catamaran::broker
