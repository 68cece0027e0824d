#include "schema/protobuf/option_text.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "base/utf8.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/checker.h"
#include "schema/protobuf/well_known.h"

namespace catamaran::schema::protobuf {
namespace {

std::string ScalarLiteral(const Field& field, const Value& value) {
  if (field.cpp_type() == Field::CPPTYPE_STRING) return StringLiteral(value.bytes);
  if (field.enum_type()) {
    const auto* constant = field.enum_type()->FindValueByNumber(static_cast<int>(value.bits));
    if (constant) return std::string(constant->name());
  }
  std::string text = NumberText(field, value.bits);
  if (field.type() != Field::TYPE_FLOAT && field.type() != Field::TYPE_DOUBLE) return text;
  // The parser takes no `inf` as an option's value, and no integer beyond 64 bits.
  if (text.ends_with("Infinity")) return text[0] == '-' ? "-1e999" : "1e999";
  if (text == "NaN") return "nan";
  return text.find_first_of(".e") == std::string::npos ? text + ".0" : text;
}

// Whether the value means the same as none.
bool IsImplied(const Value& value) {
  const Field& field = *value.field;
  if (field.is_repeated() || value.bits != 0 || !value.bytes.empty()) return false;
  return !HasPresence(field) || field.containing_type()->options().map_entry();
}

}  // namespace

std::string StringLiteral(std::string_view bytes) {
  return Cat("\"",
             IsUtf8(bytes) ? absl::Utf8SafeCEscape(ToAbsl(bytes)) : absl::CEscape(ToAbsl(bytes)),
             "\"");
}

std::vector<OptionPrinter::Option> OptionPrinter::Print(const pb::Message& options) {
  const std::string bytes = options.SerializePartialAsString();
  if (bytes.empty()) return {};
  const Value whole{.bytes = bytes};
  const pb::Descriptor* standard = &StandardTypeOf(options);
  const pb::Descriptor* custom =
      pool_ ? pool_->FindMessageTypeByName(standard->full_name()) : nullptr;
  std::vector<Option> printed;
  for (const pb::Descriptor* type : {standard, custom}) {
    if (type == nullptr) continue;
    const Decoded decoded(*type, {&whole, 1});
    for (Values values : decoded.Fields()) {
      const Field* field = values[0].field;
      if (field->is_extension() != (type == custom)) continue;
      for (std::string& value : Elements(values, 1)) printed.push_back({field, std::move(value)});
    }
  }
  return printed;
}

// What is too deep or too long is printed only until the text is sure to be refused.
std::vector<std::string> OptionPrinter::Elements(Values values, size_t depth) {
  const Field& field = *values[0].field;
  std::vector<std::string> elements;
  if (depth > kDepthMax + 1) return elements;
  ForEachElement(values, [&](Values element) {
    if (bytes_ > kTextBytesMax) return false;
    const pb::Descriptor* type = field.message_type();
    elements.push_back(type ? Aggregate(*type, element, depth) : ScalarLiteral(field, element[0]));
    bytes_ += (field.is_extension() ? field.full_name() : field.name()).size();
    if (!type) bytes_ += elements.back().size();
    return true;
  });
  if (field.is_map()) std::sort(elements.begin(), elements.end());
  return elements;
}

std::string OptionPrinter::Aggregate(const pb::Descriptor& type, Values parts, size_t depth) {
  std::vector<std::string> members;
  const Decoded decoded(type, parts);
  for (Values values : decoded.Fields()) {
    const Field& field = *values[0].field;
    if (!field.message_type() && IsImplied(values.back())) continue;
    const bool is_group = field.type() == Field::TYPE_GROUP && !field.is_extension();
    const std::string name = is_group ? Cat(field.message_type()->name()) : MemberName(field);
    for (const std::string& value : Elements(values, depth + 1)) {
      members.push_back(Cat(name, ": ", value));
    }
  }
  return members.empty() ? "{}" : Cat("{ ", absl::StrJoin(members, ", "), " }");
}

}  // namespace catamaran::schema::protobuf
