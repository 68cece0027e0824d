// The values of an encoded message as a parser sees them, for printing records and options. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

struct Value {
  const Field* field = nullptr;
  uint64_t bits = 0;       // of a number
  std::string_view bytes;  // of anything else
  bool is_packed = false;
};

// Occurrences of one field, in the order of the wire.
using Values = std::span<const Value>;

class Decoded {
 public:
  // Merges the messages in `parts`. Leaves out unknown fields, members of a oneof that another has
  // replaced, and all that follows malformed bytes.
  Decoded(const pb::Descriptor& type, Values parts);

  Values Of(int number) const;
  // The value of a singular scalar, which is zero if it's absent.
  Value Last(int number) const { return Of(number).empty() ? Value{} : Of(number).back(); }
  // The fields that occur, ordered by number.
  std::vector<Values> Fields() const;

 private:
  std::vector<Value> values_;
};

// Calls `visit` with the Values of each element of a repeated field, or of the one of a singular
// field, until it returns false. Only a singular message has several, which are to be merged.
template <class Visit>
bool ForEachElement(Values values, Visit visit) {
  if (values.empty()) return true;
  const Field& field = *values[0].field;
  if (!field.is_repeated()) return visit(field.message_type() ? values : values.last(1));
  for (const Value& value : values) {
    if (!value.is_packed && !visit(Values(&value, 1))) return false;
    if (!value.is_packed) continue;
    WireReader reader(value.bytes);
    for (Value one{&field}; reader.ReadValue({0, WireTypeOf(field)}, &one.bits, &one.bytes);) {
      if (!visit(Values(&one, 1))) return false;
    }
  }
  return true;
}

// A number, a bool or an enum's number, as JSON spells it. Also NaN, Infinity and -Infinity.
std::string NumberText(const Field& field, uint64_t bits);

}  // namespace catamaran::schema::protobuf
