#include "broker/front/http_api/record_lines.h"

#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "broker/service/limits.h"
#include "schema/json_text.h"
#include "schema/record_fields.h"

namespace catamaran::broker {
namespace {

// Its message continues "Record 3 ".
absl::Status BadRecord(const std::string& why) { return absl::InvalidArgumentError(why); }

// The part is "NAME" or "NAME_base64".
absl::StatusOr<std::optional<std::string>> BytesOfPart(const JsonParts& part) {
  if (part.value() == "null" || !part.name().ends_with("_base64")) {
    return BytesOfRecordField(part.value());
  }
  const std::optional<std::string> text = JsonStringOf(part.value());
  if (std::string bytes; text.has_value() && absl::Base64Unescape(*text, &bytes)) return bytes;
  return BadRecord(Cat("has a \"", part.name(), "\" that isn't a valid base64 string"));
}

std::string_view FieldOfPart(const JsonParts& part) {
  const std::string_view name = part.name();
  return name == "key_base64" || name == "value_base64" ? name.substr(0, name.find('_')) : name;
}

// Reads the key and the value of a record or a header. `other` gets all further parts.
template <class Message, class Other>
absl::Status ReadKeyAndValue(std::string_view object, Message* message, const Other& other) {
  std::set<std::string> seen;
  for (JsonParts part(object); part.Next();) {
    const std::string field(FieldOfPart(part));
    if (!seen.insert(field).second) return BadRecord(Cat("has \"", field, "\" twice"));
    if (field != "key" && field != "value") {
      CATAMARAN_RETURN_IF_ERROR(other(part));
      continue;
    }
    CATAMARAN_ASSIGN_OR_RETURN(std::optional<std::string> bytes, BytesOfPart(part));
    if (!bytes.has_value()) continue;
    *(field == "key" ? message->mutable_key() : message->mutable_value()) = *std::move(bytes);
  }
  if (seen.contains("key") || seen.contains("value")) return absl::OkStatus();
  return BadRecord(R"(has neither "key" nor "value". Write it as {"key": ..., "value": ...})");
}

absl::Status ReadPostedHeaders(std::string_view list, v1::Record* record, int64_t* headers) {
  const absl::Status malformed =
      BadRecord(R"(has "headers" that aren't an array of {"key": TEXT, "value": ...})");
  if (!list.starts_with('[')) return list == "null" ? absl::OkStatus() : malformed;
  for (JsonParts element(list); element.Next();) {
    if (++*headers > kPostedHeadersMax) {
      return BadRecord(Cat("exceeds the limit of ", kPostedHeadersMax, " headers in a request"));
    }
    if (!element.value().starts_with('{')) return malformed;
    v1::RecordHeader* const header = record->add_headers();
    CATAMARAN_RETURN_IF_ERROR(
        ReadKeyAndValue(element.value(), header, [&](const JsonParts&) { return malformed; }));
    if (!IsUtf8(header->key())) return malformed;
  }
  return absl::OkStatus();
}

absl::Status ReadPostedPart(const JsonParts& part, PostedRecord* posted, int64_t* headers) {
  const std::string& name = part.name();
  if (name == "headers") return ReadPostedHeaders(part.value(), &posted->record, headers);
  if (IsFieldOfRead(name)) return absl::OkStatus();
  if (name == "key_bytes" || name == "value_bytes") {
    return BadRecord("was shortened by the parameter `cut`. Read it again without that");
  }
  if (name != "partition" && name != "timestamp_ms") {
    return BadRecord(Cat("has the unknown field \"", Shown(name.substr(0, 100)),
                         R"(". Put your data into "value": {"key": ..., "value": ...})"));
  }
  if (part.value() == "null" || part.value() == "-1") return absl::OkStatus();
  const int64_t number = ParseNumber<int64_t>(part.value()).value_or(-1);
  if (number < 0 || (name == "partition" && number > INT32_MAX)) {
    return BadRecord(Cat("has a \"", name, "\" that isn't a whole number of 0 or more"));
  }
  if (name == "partition") {
    posted->partition = static_cast<int32_t>(number);
  } else {
    posted->record.set_timestamp_ms(number);
  }
  return absl::OkStatus();
}

class RecordLineParser {
 public:
  // An object, or an array of them.
  absl::Status Add(std::string_view value) {
    if (!IsJson(value)) return Refuse(records.size() + 1, "isn't valid JSON in UTF-8");
    if (!value.starts_with('[')) return AddObject(value);
    for (JsonParts element(value); element.Next();) {
      CATAMARAN_RETURN_IF_ERROR(AddObject(element.value()));
    }
    return absl::OkStatus();
  }

  std::vector<PostedRecord> records;

 private:
  static absl::Status Refuse(size_t number, std::string_view why) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("Record ", number, " ", why, ". No record was stored."),
                     {{"record_index", Cat(number - 1)}});
  }

  absl::Status AddObject(std::string_view object) {
    if (std::ssize(records) == kRecordsPerRequestMax) {
      return MakeError(Reason::kRequestTooLarge,
                       Cat("A request can have at most ", kRecordsPerRequestMax,
                           " records. No record was stored. Send them in several requests."));
    }
    PostedRecord& posted = records.emplace_back();
    if (!object.starts_with('{')) {
      return Refuse(records.size(), R"(isn't an object. Write it as {"key": ..., "value": ...})");
    }
    const absl::Status read = ReadKeyAndValue(object, &posted.record, [&](const JsonParts& part) {
      return ReadPostedPart(part, &posted, &headers_);
    });
    return read.ok() ? read : Refuse(records.size(), FromAbsl(read.message()));
  }

  int64_t headers_ = 0;
};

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

void AppendDecoded(std::string* out, const char* side, const std::optional<DecodedPart>& part,
                   size_t cut) {
  if (!part.has_value()) return;
  absl::StrAppend(out, ",\"", side, "_schema_id\":", part->schema_id, ",");
  if (part->json.ok()) return AppendBytesField(out, Cat(side, "_decoded"), *part->json, cut);
  AppendBytesField(out, Cat(side, "_decode_error"), FromAbsl(part->json.status().message()),
                   SIZE_MAX);
}

}  // namespace

absl::StatusOr<std::vector<PostedRecord>> ParseRecordLines(std::string_view text) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  RecordLineParser parser;
  for (std::string_view value; !(value = TakeJsonValue(&text)).empty();) {
    CATAMARAN_RETURN_IF_ERROR(parser.Add(value));
  }
  if (!parser.records.empty()) return std::move(parser.records);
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
