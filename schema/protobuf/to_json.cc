#include <algorithm>
#include <map>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "google/protobuf/util/field_mask_util.h"
#include "google/protobuf/util/time_util.h"
#include "schema/json_text.h"
#include "schema/protobuf/json.h"
#include "schema/protobuf/values.h"

namespace catamaran::schema::protobuf {
namespace {

constexpr int32_t kNanosMax = 999'999'999;

// The library doesn't check the ranges, so the caller must.
template <class TimeMessage>
std::string TimeText(int64_t seconds, int32_t nanos) {
  TimeMessage message;
  message.set_seconds(seconds);
  message.set_nanos(nanos);
  return pb::util::TimeUtil::ToString(message);
}

// These three return nullopt for a value that the type's string can't express.
std::optional<std::string> TimestampText(const Decoded& message) {
  const auto seconds = static_cast<int64_t>(message.Last(1).bits);
  const auto nanos = static_cast<int32_t>(message.Last(2).bits);
  if (seconds < kTimestampSecondsMin || seconds > kTimestampSecondsMax) return std::nullopt;
  if (nanos < 0 || nanos > kNanosMax) return std::nullopt;
  return TimeText<pb::Timestamp>(seconds, nanos);
}

std::optional<std::string> DurationText(const Decoded& message) {
  const auto seconds = static_cast<int64_t>(message.Last(1).bits);
  const auto nanos = static_cast<int32_t>(message.Last(2).bits);
  if (seconds < -kDurationSecondsMax || seconds > kDurationSecondsMax) return std::nullopt;
  if (nanos < -kNanosMax || nanos > kNanosMax) return std::nullopt;
  if ((seconds < 0 && nanos > 0) || (seconds > 0 && nanos < 0)) return std::nullopt;
  return TimeText<pb::Duration>(seconds, nanos);
}

std::optional<std::string> FieldMaskText(const Decoded& message) {
  pb::FieldMask mask;
  for (const Value& path : message.Of(1)) {
    if (path.bytes.empty() || path.bytes.find(',') != std::string_view::npos) return std::nullopt;
    mask.add_paths(std::string(path.bytes));
  }
  std::string text;
  if (!pb::util::FieldMaskUtil::ToJsonString(mask, &text)) return std::nullopt;
  return text;
}

// Prints messages that have passed CheckMessage. A function that returns false has set the fault.
class JsonPrinter {
 public:
  JsonPrinter(const Checker& checker, std::string* out, Fault* fault)
      : checker_(checker), out_(*out), fault_(*fault) {}

  bool Message(const pb::Descriptor& type, Values parts, size_t depth) {
    if (!CheckValueDepth(depth, &fault_)) return false;
    const Decoded message(type, parts);
    std::optional<std::string> text;
    switch (JsonFormOf(type)) {
      case pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED:
        break;
      case pb::Descriptor::WELLKNOWNTYPE_ANY:
        return Any(type, message, depth);
      case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
        text = TimestampText(message);
        break;
      case pb::Descriptor::WELLKNOWNTYPE_DURATION:
        text = DurationText(message);
        break;
      case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK:
        text = FieldMaskText(message);
        break;
      case pb::Descriptor::WELLKNOWNTYPE_VALUE:
        for (Values kind : message.Fields()) {
          if (kind[0].field->number() != kNullKind) return Content(*kind[0].field, kind, depth);
        }
        return Put("null");
      default:  // The wrappers, Struct and ListValue stand for their only field.
        return Content(*type.field(0), message.Of(1), depth);
    }
    return text ? String(*text) : Put("{") && Members(type, message, depth) && Put("}");
  }

 private:
  bool Put(std::string_view text) {
    out_.append(text);
    return out_.size() <= kJsonBytesMax ||
           fault_.Set(Cat("makes the JSON longer than ", kJsonBytesMax, " bytes"));
  }

  bool String(std::string_view text) {
    AppendJsonString(&out_, text);
    return Put("");
  }

  bool Comma() { return out_.back() == '{' || out_.back() == '[' || Put(","); }
  bool Name(std::string_view name) { return Comma() && String(name) && Put(":"); }

  bool Members(const pb::Descriptor& type, const Decoded& message, size_t depth) {
    // Absent fields with presence print nothing, so they must cost no time either.
    std::vector<const Field*> fields = checker_.TableOf(type).without_presence;
    const size_t always = fields.size();
    for (Values values : message.Fields()) {
      if (HasPresence(*values[0].field)) fields.push_back(values[0].field);
    }
    std::inplace_merge(fields.begin(), fields.begin() + always, fields.end(),
                       [](const Field* a, const Field* b) { return a->number() < b->number(); });
    for (const Field* field : fields) {
      const std::string name = MemberName(*field);
      if (!Name(name) || !Content(*field, message.Of(field->number()), depth)) {
        return fault_.In(name);
      }
    }
    return true;
  }

  bool Content(const Field& field, Values values, size_t depth) {
    if (field.is_map()) return Map(*field.message_type(), values, depth + 1);
    if (!field.is_repeated()) return Element(field, values, depth);
    const auto print = [&](Values element) { return Comma() && Element(field, element, depth); };
    return Put("[") && ForEachElement(values, print) && Put("]");
  }

  bool Map(const pb::Descriptor& type, Values entries, size_t depth) {
    const Field& key_field = *type.map_key();
    std::map<std::string, const Value*> by_key;  // The last entry of a key wins.
    for (const Value& entry : entries) {
      const Value key = Decoded(type, {&entry, 1}).Last(1);
      const bool is_string = key_field.type() == Field::TYPE_STRING;
      by_key[is_string ? std::string(key.bytes) : NumberText(key_field, key.bits)] = &entry;
    }
    if (!Put("{")) return false;
    for (const auto& [key, entry] : by_key) {
      if (!Name(key) || !Element(*type.map_value(), Decoded(type, {entry, 1}).Of(2), depth)) {
        return false;
      }
    }
    return Put("}");
  }

  bool Element(const Field& field, Values values, size_t depth) {
    if (field.message_type()) return Message(*field.message_type(), values, depth + 1);
    const Value value = values.empty() ? Value{} : values.back();
    if (field.type() == Field::TYPE_STRING) return String(value.bytes);
    if (field.type() == Field::TYPE_BYTES) return String(absl::Base64Escape(ToAbsl(value.bytes)));
    if (field.enum_type()) {
      const auto* constant = field.enum_type()->FindValueByNumber(static_cast<int>(value.bits));
      if (constant) return IsNullValue(field) ? Put("null") : String(constant->name());
    }
    const std::string text = NumberText(field, value.bits);
    const bool is_quoted = field.cpp_type() == Field::CPPTYPE_INT64 ||
                           field.cpp_type() == Field::CPPTYPE_UINT64 || text == "NaN" ||
                           text.ends_with("Infinity");
    return is_quoted ? String(text) : Put(text);
  }

  bool Any(const pb::Descriptor& any, const Decoded& message, size_t depth) {
    const std::string_view url = message.Last(1).bytes;
    const Value content = message.Last(2);
    if (url.empty() && content.bytes.empty()) return Put("{}");
    if (!Put("{") || !Name("@type") || !String(url)) return false;
    const pb::Descriptor* type = TypeOfUrl(any, url);
    if (!type) return Name("value") && Element(*any.field(1), {&content, 1}, depth) && Put("}");
    if (!CheckMessage(checker_.TableOf(*type), content.bytes, depth + 1, &fault_)) return false;
    if (JsonFormOf(*type)) {
      return Name("value") && Message(*type, {&content, 1}, depth + 1) && Put("}");
    }
    return Members(*type, Decoded(*type, {&content, 1}), depth + 1) && Put("}");
  }

  const Checker& checker_;
  std::string& out_;
  Fault& fault_;
};

}  // namespace

absl::StatusOr<std::string> MessageToJson(const Checker& checker, const pb::Descriptor& type,
                                          std::string_view bytes) {
  std::string json;
  Fault fault;
  const Value message{.bytes = bytes};
  if (!CheckMessage(checker.TableOf(type), bytes, 1, &fault) ||
      !JsonPrinter(checker, &json, &fault).Message(type, {&message, 1}, 1)) {
    return fault.ToStatus(type);
  }
  return json;
}

}  // namespace catamaran::schema::protobuf
