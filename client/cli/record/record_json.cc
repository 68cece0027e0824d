// Records from JSON lines.
#include "client/cli/record/record_reader.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"
#include "schema/json_text.h"
#include "schema/record_fields.h"

namespace catamaran::cli {
namespace {

const std::vector<std::string>& FieldNames() {
  static const auto* names = new std::vector<std::string>{
      "topic",         "partition",    "offset",          "timestamp_ms", "key",
      "key_base64",    "value_base64", "value",           "headers",      "leader_epoch",
      "key_schema_id", "key_decoded",  "value_schema_id", "value_decoded"};
  return *names;
}

const std::vector<std::string>& HeaderFieldNames() {
  static const auto* names =
      new std::vector<std::string>{"key", "key_base64", "value", "value_base64"};
  return *names;
}

// Rejects unknown fields, since a misspelled one would be lost silently. `subject` begins the
// sentence.
bool KnowsMembers(const Value::Object& object, const std::vector<std::string>& fields,
                  std::string_view subject, std::string* why) {
  for (const auto& [name, value] : object) {
    bool known = &fields == &FieldNames() && IsFieldOfRead(name);
    for (const std::string& field : fields) known |= field == name;
    if (known) continue;
    std::optional<std::string> nearest = Nearest(name, fields);
    *why = Cat(subject, " has an unknown field \"", Printable(name), "\"",
               nearest.has_value() ? Cat(" (did you mean \"", *nearest, "\"?)") : "");
    return false;
  }
  return true;
}

// "name" or "name_base64" of `object`. An absent one is null. `json` is the text of `object`.
bool ReadBytesMember(std::string_view json, const Value& object, std::string_view name,
                     InputRecord* record, std::optional<std::string_view>* bytes,
                     std::string* why) {
  const Value* plain = object.Find(name);
  const Value* encoded = object.Find(Cat(name, "_base64"));
  if (plain != nullptr && encoded != nullptr) {
    *why = Cat("it has both \"", name, "\" and \"", name, "_base64\"");
    return false;
  }
  if (encoded != nullptr && !encoded->is_null()) {
    std::optional<std::string> decoded;
    if (encoded->string() != nullptr) decoded = FromBase64(*encoded->string());
    if (!decoded.has_value()) {
      *why = Cat("\"", name, "_base64\" isn't a valid base64 string");
      return false;
    }
    *bytes = record->Keep(std::move(*decoded));
    return true;
  }
  if (plain == nullptr || plain->is_null()) return true;
  const std::string* string = plain->string();
  *bytes = record->Keep(string != nullptr
                            ? *string
                            : BytesOfRecordField(JsonPartOf(json, name).value_or("")).value_or(""));
  return true;
}

// Takes the JSON for a schema from `json`, the text of `object`, so that numbers keep their digits.
// False: the object has only bytes, or null.
bool TakeJsonMember(std::string_view json, const Value& object, std::string_view side,
                    InputRecord* record, std::optional<std::string_view>* bytes) {
  for (const std::string& name : {Cat(side, "_decoded"), std::string(side)}) {
    const Value* member = object.Find(name);
    if (member == nullptr || member->is_null()) continue;
    if (name == side && object.Find(Cat(side, "_base64")) != nullptr) return false;
    *bytes = record->Keep(member->string() != nullptr
                              ? *member->string()
                              : CompactJson(JsonPartOf(json, name).value_or("")));
    return true;
  }
  return false;
}

bool AddHeader(std::string_view key, std::optional<std::string_view> value, InputRecord* record,
               std::string* why) {
  if (!IsUtf8(key)) {
    *why = "the key of a header must be UTF-8";
    return false;
  }
  record->headers.push_back({key, value});
  return true;
}

bool ReadHeaderObject(std::string_view json, const Value& header, InputRecord* record,
                      std::string* why) {
  std::optional<std::string_view> key, value;
  if (header.object() == nullptr) {
    *why = "a header must be an object with \"key\" and \"value\"";
    return false;
  }
  if (!KnowsMembers(*header.object(), HeaderFieldNames(), "a header", why) ||
      !ReadBytesMember(json, header, "key", record, &key, why) ||
      !ReadBytesMember(json, header, "value", record, &value, why)) {
    return false;
  }
  if (!key.has_value()) {
    *why = "a header needs a \"key\"";
    return false;
  }
  return AddHeader(*key, value, record, why);
}

bool ReadHeadersMember(std::string_view json, const Value& headers, InputRecord* record,
                       std::string* why) {
  if (const Value::Array* array = headers.array()) {
    JsonParts element(TakeJsonValue(&json));
    for (const Value& header : *array) {
      element.Next();
      if (!ReadHeaderObject(element.value(), header, record, why)) return false;
    }
    return true;
  }
  if (headers.is_null()) return true;
  *why =
      "\"headers\" must be an array of {\"key\":...,\"value\":...}, which keeps their order and "
      "allows duplicate keys";
  return false;
}

// Whether `consume` has written the record.
bool IsConsumed(const Value& record) {
  return record.Find("offset") != nullptr && record.Find("leader_epoch") != nullptr;
}

// An integer from `min` (0, or -1 where that means "none") to `max`.
bool ReadWholeNumber(const Value& object, std::string_view name, int64_t min, int64_t max,
                     std::optional<int64_t>* number, std::string* why) {
  const Value* value = object.Find(name);
  if (value == nullptr || value->is_null()) return true;
  const int64_t* integer = value->integer();
  if (integer == nullptr || *integer < min || *integer > max) {
    *why = Cat("\"", name, "\" must be a whole number from 0 to ", std::to_string(max));
    return false;
  }
  if (*integer >= 0) *number = *integer;
  return true;
}

// A record that `consume` has written has a stored time, which isn't checked. Any other time is.
bool IsPlausibleIn(const Value& record, int64_t time, std::string* why) {
  if (IsConsumed(record)) return true;
  const std::string doubt = DoubtOfTime(time);
  if (doubt.empty()) return true;
  *why = Cat("\"timestamp_ms\" isn't a plausible time: ", doubt, " --any-time stores it as it is");
  return false;
}

}  // namespace

bool ReadJsonHeaders(std::string_view json, InputRecord* record, std::string* why) {
  std::optional<Value> value = ReadJson(json, why);
  return value.has_value() && ReadHeadersMember(json, *value, record, why);
}

bool ReadJsonRecord(std::string_view json, const RecordReaderOptions& options, InputRecord* record,
                    std::string* why) {
  std::optional<Value> value = ReadJson(json, why);
  if (!value.has_value()) return false;
  const Value::Object* object = value->object();
  if (object == nullptr) {
    *why = "it isn't a JSON object";
    return false;
  }
  json = TakeJsonValue(&json);  // without the spaces before it
  const auto read_side = [&](std::string_view side, bool encodes,
                             std::optional<std::string_view>* bytes) {
    return (encodes && TakeJsonMember(json, *value, side, record, bytes)) ||
           ReadBytesMember(json, *value, side, record, bytes, why);
  };
  std::optional<int64_t> partition, time;
  if (!KnowsMembers(*object, FieldNames(), "it", why) ||
      !read_side("key", options.encodes_key, &record->key) ||
      !read_side("value", options.encodes_value, &record->value) ||
      !ReadWholeNumber(*value, "partition", 0, INT32_MAX, &partition, why) ||
      !ReadWholeNumber(*value, "timestamp_ms", IsConsumed(*value) ? -1 : 0, INT64_MAX, &time,
                       why)) {
    return false;
  }
  if (partition.has_value()) record->partition = PartitionIndex(static_cast<int32_t>(*partition));
  if (time.has_value()) {
    if (options.time_rule == TimeRule::kPlausible && !IsPlausibleIn(*value, *time, why))
      return false;
    record->timestamp = TimestampMs(*time);
  }
  const Value* headers = value->Find("headers");
  return headers == nullptr ||
         ReadHeadersMember(JsonPartOf(json, "headers").value_or(""), *headers, record, why);
}

}  // namespace catamaran::cli
