#include "schema/protobuf/values.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include "absl/container/flat_hash_map.h"
#include "base/text.h"
#include "base/varint.h"

namespace catamaran::schema::protobuf {
namespace {

void AppendValues(const pb::Descriptor& type, std::string_view bytes, std::vector<Value>* values) {
  WireReader reader(bytes);
  for (Tag tag; reader.ReadTag(&tag);) {
    const int number = static_cast<int>(tag.number);
    Value value{type.FindFieldByNumber(number)};
    if (!reader.ReadValue(tag, &value.bits, &value.bytes)) return;
    if (!value.field) value.field = type.file()->pool()->FindExtensionByNumber(&type, number);
    if (!value.field) continue;
    value.is_packed = tag.type == WireType::kBytes && value.field->is_packable();
    if (value.is_packed || tag.type == WireTypeOf(*value.field)) values->push_back(value);
  }
}

void DropReplacedMembers(std::vector<Value>* values) {
  // From the end: the last member of each oneof, and null before any other member.
  absl::flat_hash_map<const pb::OneofDescriptor*, const Field*> winners;
  for (auto value = values->rbegin(); value != values->rend(); ++value) {
    const pb::OneofDescriptor* oneof = value->field->real_containing_oneof();
    if (oneof == nullptr) continue;
    const Field*& winner = winners.emplace(oneof, value->field).first->second;
    if (winner != value->field) winner = value->field = nullptr;
  }
  std::erase_if(*values, [](const Value& value) { return value.field == nullptr; });
}

template <class Real>
std::string RealText(Real real) {
  if (std::isnan(real)) return "NaN";
  if (std::isinf(real)) return real < 0 ? "-Infinity" : "Infinity";
  char text[32];
  return {text, std::to_chars(text, text + sizeof(text), real).ptr};
}

}  // namespace

Decoded::Decoded(const pb::Descriptor& type, Values parts) {
  for (const Value& part : parts) AppendValues(type, part.bytes, &values_);
  if (type.real_oneof_decl_count() > 0) DropReplacedMembers(&values_);
  const auto by_number = [](const Value& a, const Value& b) {
    return a.field->number() < b.field->number();
  };
  if (!std::is_sorted(values_.begin(), values_.end(), by_number)) {
    std::stable_sort(values_.begin(), values_.end(), by_number);
  }
}

Values Decoded::Of(int number) const {
  const auto after = [this](int last) {
    return std::partition_point(values_.begin(), values_.end(),
                                [&](const Value& value) { return value.field->number() <= last; });
  };
  return {after(number - 1), after(number)};
}

std::vector<Values> Decoded::Fields() const {
  std::vector<Values> fields;
  for (size_t at = 0; at < values_.size(); at += fields.back().size()) {
    fields.push_back(Of(values_[at].field->number()));
  }
  return fields;
}

std::string NumberText(const Field& field, uint64_t bits) {
  const auto low = static_cast<uint32_t>(bits);
  switch (field.type()) {
    case Field::TYPE_DOUBLE:
      return RealText(std::bit_cast<double>(bits));
    case Field::TYPE_FLOAT:
      return RealText(std::bit_cast<float>(low));
    case Field::TYPE_BOOL:
      return bits != 0 ? "true" : "false";
    case Field::TYPE_SINT32:
      return Cat(ZigZagDecode(low));
    case Field::TYPE_SINT64:
      return Cat(ZigZagDecode(bits));
    case Field::TYPE_UINT32:
    case Field::TYPE_FIXED32:
      return Cat(low);
    case Field::TYPE_UINT64:
    case Field::TYPE_FIXED64:
      return Cat(bits);
    case Field::TYPE_INT64:
    case Field::TYPE_SFIXED64:
      return Cat(static_cast<int64_t>(bits));
    default:
      return Cat(static_cast<int32_t>(low));
  }
}

}  // namespace catamaran::schema::protobuf
