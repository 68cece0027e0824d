#include <bit>
#include <cmath>
#include <limits>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "base/text.h"
#include "base/varint.h"
#include "schema/json_text.h"
#include "schema/protobuf/json.h"

namespace catamaran::schema::protobuf {
namespace {

// JSON can spell an integer as 1e3 or 1000.0, which is taken where a double is exact.
template <class Integer>
std::optional<uint64_t> IntegerBits(std::string_view text, bool is_zigzag = false) {
  std::optional<Integer> integer = ParseNumber<Integer>(text);
  if (!integer) {
    const std::optional<double> real = ParseNumber<double>(text);
    if (!real || *real != std::trunc(*real) || std::abs(*real) >= 0x1p53) return std::nullopt;
    integer = ParseNumber<Integer>(Cat(static_cast<int64_t>(*real)));
    if (!integer) return std::nullopt;
  }
  return is_zigzag ? ZigZagEncode(static_cast<int64_t>(*integer)) : static_cast<uint64_t>(*integer);
}

template <class Real, class Bits>
std::optional<uint64_t> RealBits(std::string_view text) {
  const std::optional<Real> real = ParseNumber<Real>(text);  // It takes NaN and Infinity, too.
  if (!real) return std::nullopt;
  return std::bit_cast<Bits>(*real);
}

// `text` is without its quotes.
std::optional<uint64_t> NumberBits(const Field& field, const std::string& text) {
  switch (field.cpp_type()) {
    case Field::CPPTYPE_DOUBLE:
      return RealBits<double, uint64_t>(text);
    case Field::CPPTYPE_FLOAT:
      return RealBits<float, uint32_t>(text);
    case Field::CPPTYPE_INT32:
      return IntegerBits<int32_t>(text, field.type() == Field::TYPE_SINT32);
    case Field::CPPTYPE_INT64:
      return IntegerBits<int64_t>(text, field.type() == Field::TYPE_SINT64);
    case Field::CPPTYPE_UINT32:
      return IntegerBits<uint32_t>(text);
    case Field::CPPTYPE_UINT64:
      return IntegerBits<uint64_t>(text);
    case Field::CPPTYPE_ENUM:
      if (const auto* constant = field.enum_type()->FindValueByName(text)) {
        return static_cast<uint64_t>(constant->number());
      }
      return IsNullValue(field) && text == "null" ? 0 : IntegerBits<int32_t>(text);
    default:
      if (text != "true" && text != "false") return std::nullopt;
      return text == "true";
  }
}

void AppendSecondsAndNanos(std::string* out, int64_t seconds, int64_t nanos) {
  for (const auto& [number, value] : {std::pair(1, seconds), std::pair(2, nanos)}) {
    if (value == 0) continue;
    AppendTag(out, number, WireType::kVarint);
    AppendNumber(out, WireType::kVarint, static_cast<uint64_t>(value));
  }
}

bool AppendTimestamp(std::string* out, const std::string& text) {
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) return false;
  const int64_t seconds = absl::ToUnixSeconds(time);
  if (seconds < kTimestampSecondsMin || seconds > kTimestampSecondsMax) return false;
  AppendSecondsAndNanos(out, seconds,
                        absl::ToInt64Nanoseconds(time - absl::FromUnixSeconds(seconds)));
  return true;
}

bool AppendDuration(std::string* out, std::string_view text) {
  if (!text.ends_with('s')) return false;
  const int64_t sign = text.starts_with('-') ? -1 : 1;
  text.remove_suffix(1);
  text.remove_prefix(sign < 0);
  const size_t point = text.find('.');
  std::string fraction(point == std::string_view::npos ? "" : text.substr(point + 1));
  if (fraction.size() > 9) return false;
  fraction.resize(9, '0');
  const std::optional<uint64_t> seconds = ParseNumber<uint64_t>(text.substr(0, point));
  const std::optional<uint32_t> nanos = ParseNumber<uint32_t>(fraction);
  if (!seconds || !nanos || *seconds > uint64_t{kDurationSecondsMax}) return false;
  AppendSecondsAndNanos(out, sign * static_cast<int64_t>(*seconds), sign * *nanos);
  return true;
}

void AppendFieldMask(std::string* out, std::string_view text) {
  std::string path;
  for (char c : Cat(text, ",")) {
    if (absl::ascii_isupper(c)) path.push_back('_');
    if (c != ',') {
      path.push_back(absl::ascii_tolower(c));
    } else if (!path.empty()) {
      AppendBytesField(out, 1, path);
      path.clear();
    }
  }
}

ValueKind KindOfJson(std::string_view json) {
  if (json.starts_with('{')) return kStructKind;
  if (json.starts_with('[')) return kListKind;
  if (json.starts_with('"')) return kStringKind;
  if (json == "true" || json == "false") return kBoolKind;
  return json == "null" ? kNullKind : kNumberKind;
}

// For other fields, null means that they are absent.
bool TakesNull(const Field& field) {
  const pb::Descriptor* type = field.message_type();
  return !field.is_repeated() &&
         (type ? JsonFormOf(*type) == pb::Descriptor::WELLKNOWNTYPE_VALUE : IsNullValue(field));
}

// Encodes valid JSON. A function that returns false has set the fault.
class JsonEncoder {
 public:
  JsonEncoder(const Checker& checker, Fault* fault) : checker_(checker), fault_(*fault) {}

  bool Message(const pb::Descriptor& type, std::string_view json, size_t depth, std::string* out) {
    if (!CheckValueDepth(depth, &fault_)) return false;
    const std::optional<std::string> text = JsonStringOf(json);
    switch (JsonFormOf(type)) {
      case pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED:
        break;
      case pb::Descriptor::WELLKNOWNTYPE_ANY:
        return Any(type, json, depth, out);
      case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
        if (json.starts_with('{')) break;
        return (text && AppendTimestamp(out, *text)) ||
               Needs("a time such as \"2026-01-31T12:00:00Z\"", json);
      case pb::Descriptor::WELLKNOWNTYPE_DURATION:
        if (json.starts_with('{')) break;
        return (text && AppendDuration(out, *text)) || Needs("a duration such as \"1.5s\"", json);
      case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK:
        if (!text) break;
        AppendFieldMask(out, *text);
        return true;
      case pb::Descriptor::WELLKNOWNTYPE_VALUE:
        return Content(*type.FindFieldByNumber(KindOfJson(json)), json, depth, out);
      default:  // The wrappers, Struct and ListValue stand for their only field.
        return Content(*type.field(0), json, depth, out);
    }
    return Members(type, json, /*is_in_any=*/false, depth, out);
  }

 private:
  bool Needs(std::string_view what, std::string_view json) {
    return fault_.Set(Cat("needs ", what, ", but has ", Shown(json.substr(0, 60)),
                          json.size() > 60 ? "..." : ""));
  }

  bool Refuse(std::string_view member, std::string problem) {
    return fault_.Set(std::move(problem)) || fault_.In(member);
  }

  bool Members(const pb::Descriptor& type, std::string_view json, bool is_in_any, size_t depth,
               std::string* out) {
    if (!json.starts_with('{')) return Needs("an object", json);
    const auto& by_name = checker_.TableOf(type).by_name;
    std::map<int, std::string> encoded;
    std::set<const pb::OneofDescriptor*> oneofs;
    for (JsonParts members(json); members.Next();) {
      const std::string& name = members.name();
      if (is_in_any && name == "@type") continue;
      const auto found = by_name.find(name);
      if (found == by_name.end()) return Refuse(name, "isn't in the schema");
      const Field& field = *found->second;
      if (members.value() == "null" && !TakesNull(field)) continue;
      if (encoded.contains(field.number())) return Refuse(name, "is given twice");
      if (const auto* oneof = field.real_containing_oneof();
          oneof && !oneofs.insert(oneof).second) {
        return Refuse(name, Cat("is given with another field of the oneof ", oneof->name()));
      }
      if (!Content(field, members.value(), depth, &encoded[field.number()])) return fault_.In(name);
    }
    for (const auto& [number, bytes] : encoded) out->append(bytes);
    return true;
  }

  bool Content(const Field& field, std::string_view json, size_t depth, std::string* out) {
    if (field.is_map()) return Map(field, json, depth + 1, out);
    if (!field.is_repeated()) return Element(field, json, HasPresence(field), depth, out);
    if (!json.starts_with('[')) return Needs("an array", json);
    std::string packed;
    for (JsonParts elements(json); elements.Next();) {
      uint64_t bits;
      if (!field.is_packed()) {
        if (!Element(field, elements.value(), /*keeps_zero=*/true, depth, out)) return false;
      } else if (Number(field, elements.value(), &bits)) {
        AppendNumber(&packed, WireTypeOf(field), bits);
      } else {
        return false;
      }
    }
    if (!packed.empty()) AppendBytesField(out, field.number(), packed);
    return true;
  }

  bool Map(const Field& field, std::string_view json, size_t depth, std::string* out) {
    if (!json.starts_with('{')) return Needs("an object", json);
    const pb::Descriptor& type = *field.message_type();
    for (JsonParts members(json); members.Next();) {
      std::string key, entry;
      AppendJsonString(&key, members.name());
      if (!Element(*type.map_key(), key, /*keeps_zero=*/true, depth, &entry) ||
          !Element(*type.map_value(), members.value(), /*keeps_zero=*/true, depth, &entry)) {
        return fault_.In(members.name());
      }
      AppendBytesField(out, field.number(), entry);
    }
    return true;
  }

  bool Element(const Field& field, std::string_view json, bool keeps_zero, size_t depth,
               std::string* out) {
    const WireType type = WireTypeOf(field);
    if (type == WireType::kGroup) {
      AppendTag(out, field.number(), type);
      if (!Message(*field.message_type(), json, depth + 1, out)) return false;
      AppendTag(out, field.number(), WireType::kGroupEnd);
    } else if (type == WireType::kBytes) {
      std::string bytes;
      if (!Bytes(field, json, depth, &bytes)) return false;
      if (keeps_zero || !bytes.empty()) AppendBytesField(out, field.number(), bytes);
    } else {
      uint64_t bits;
      if (!Number(field, json, &bits)) return false;
      if (!keeps_zero && bits == 0) return true;
      AppendTag(out, field.number(), type);
      AppendNumber(out, type, bits);
    }
    return true;
  }

  bool Bytes(const Field& field, std::string_view json, size_t depth, std::string* bytes) {
    if (field.message_type()) return Message(*field.message_type(), json, depth + 1, bytes);
    std::optional<std::string> text = JsonStringOf(json);
    if (field.type() == Field::TYPE_BYTES) {
      return (text &&
              (absl::Base64Unescape(*text, bytes) || absl::WebSafeBase64Unescape(*text, bytes))) ||
             Needs("a string in base64", json);
    }
    if (!text) return Needs("a string", json);
    *bytes = std::move(*text);
    return true;
  }

  bool Number(const Field& field, std::string_view json, uint64_t* bits) {
    const std::optional<uint64_t> number =
        NumberBits(field, JsonStringOf(json).value_or(std::string(json)));
    *bits = number.value_or(0);
    if (number) return true;
    const pb::EnumDescriptor* type = field.enum_type();
    return Needs(Cat("a value of type ", type ? Cat(type->name()) : Cat(field.type_name())), json);
  }

  bool Any(const pb::Descriptor& any, std::string_view json, size_t depth, std::string* out) {
    if (json.starts_with('{') && !JsonParts(json).Next()) return true;
    const std::optional<std::string> url = JsonStringOf(JsonPartOf(json, "@type").value_or(""));
    if (!url) return Needs("an object with \"@type\"", json);
    const pb::Descriptor* type = TypeOfUrl(any, *url);
    const std::optional<std::string_view> value = JsonPartOf(json, "value");
    std::string bytes;
    if (!type) {
      if (!value) return Needs("a \"@type\" that the schema defines or imports", *url);
      if (!Bytes(*any.field(1), *value, depth, &bytes)) return false;
    } else if (JsonFormOf(*type)) {
      if (!value) return Needs("an object with \"value\"", json);
      if (!Message(*type, *value, depth + 1, &bytes)) return false;
    } else if (!Members(*type, json, /*is_in_any=*/true, depth + 1, &bytes)) {
      return false;
    }
    AppendBytesField(out, 1, *url);
    if (!bytes.empty()) AppendBytesField(out, 2, bytes);
    return !type || CheckMessage(checker_.TableOf(*type), bytes, depth + 1, &fault_);
  }

  const Checker& checker_;
  Fault& fault_;
};

}  // namespace

absl::StatusOr<std::string> MessageFromJson(const Checker& checker, const pb::Descriptor& type,
                                            std::string_view json) {
  std::string bytes;
  Fault fault;
  if (json.size() > kJsonBytesMax) {
    fault.Set(Cat("has more than ", kJsonBytesMax, " bytes of JSON"));
  } else if (!IsJson(json)) {
    fault.Set("isn't valid JSON");
  } else if (JsonEncoder(checker, &fault).Message(type, TakeJsonValue(&json), 1, &bytes) &&
             CheckMessage(checker.TableOf(type), bytes, 1, &fault)) {  // for required fields
    return bytes;
  }
  return fault.ToStatus(type);
}

}  // namespace catamaran::schema::protobuf
