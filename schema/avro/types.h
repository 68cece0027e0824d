// An Avro schema as a graph of types, which has cycles if the schema is recursive. The parser
// builds it, and nothing changes it afterward.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/text.h"

namespace catamaran::schema::avro {

// The numbers stand in the order in which a reader can widen them.
enum class Kind : uint8_t {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kFixed,
  kArray,
  kMap,
  kUnion,
};
inline constexpr std::array<std::string_view, 14> kKindNames = {
    "null",   "boolean", "int",  "long",  "float", "double", "bytes",
    "string", "record",  "enum", "fixed", "array", "map",    "union"};
inline constexpr size_t kPrimitiveKinds = 8;

inline std::string_view KindName(Kind kind) { return kKindNames[static_cast<size_t>(kind)]; }
inline bool IsPrimitive(Kind kind) { return kind <= Kind::kString; }
inline bool IsNamed(Kind kind) { return kind >= Kind::kRecord && kind <= Kind::kFixed; }
inline bool IsFloating(Kind kind) { return kind == Kind::kFloat || kind == Kind::kDouble; }

// What a value is in JSON.
enum class Shape : uint8_t { kNull, kBoolean, kNumber, kString, kArray, kObject };
inline constexpr size_t kShapes = 6;

inline Shape ShapeOf(Kind kind) {
  if (kind == Kind::kNull) return Shape::kNull;
  if (kind == Kind::kBoolean) return Shape::kBoolean;
  if (kind <= Kind::kDouble) return Shape::kNumber;
  if (kind == Kind::kArray) return Shape::kArray;
  return kind == Kind::kRecord || kind == Kind::kMap ? Shape::kObject : Shape::kString;
}

// What types and fields have in common. Values are compact JSON, and empty if they are absent.
struct Attributes {
  std::string doc;
  std::string default_value;         // of a field or an enum
  std::vector<std::string> aliases;  // of a type: without a dot, if in the type's namespace
  std::vector<std::pair<std::string, std::string>> properties;  // also of logical types
};

struct Type;

struct Field : Attributes {
  std::string name;
  const Type* type = nullptr;
  std::string order;                // empty: ascending
  bool has_usable_default = false;  // an invalid one is printed, but no reader can use it
};

inline std::string_view SimpleNameOf(std::string_view full_name) {
  return full_name.substr(full_name.rfind('.') + 1);
}

inline std::string_view NamespaceOf(std::string_view full_name) {
  const size_t dot = full_name.rfind('.');
  return full_name.substr(0, dot == std::string_view::npos ? 0 : dot);
}

struct Type : Attributes {
  // The position of a field, a symbol or a branch.
  std::optional<size_t> Find(std::string_view part) const {
    const auto found = positions.find(ToAbsl(part));
    return found == positions.end() ? std::nullopt : std::optional(found->second);
  }

  // The branch that {"member": value} stands for. Null is never wrapped.
  std::optional<size_t> FindWrapped(std::string_view member) const {
    return member == "null" ? std::nullopt : Find(member);
  }

  size_t BranchesOf(Shape shape) const { return branches_by_shape[static_cast<size_t>(shape)]; }

  bool IsDecimal() const { return precision > 0; }

  Kind kind = Kind::kNull;
  bool is_empty = false;     // its only value takes no bytes
  bool is_imported = false;  // a dependency defines it
  bool is_error = false;     // a record that is spelled "error"
  size_t height = 0;         // records, arrays and maps inside each other, without recursion
  size_t size = 0;           // of a fixed
  std::string name;          // the full name, or else that of the kind

  std::string logical_type;
  size_t precision = 0;  // of a decimal, up to the limit of decimal.h
  size_t scale = 0;

  const Type* items = nullptr;  // of an array or a map
  std::vector<Field> fields;
  std::vector<const Field*> stored_fields;  // those that aren't empty
  std::vector<std::string> symbols;
  std::vector<const Type*> branches;
  std::array<uint32_t, kShapes> branches_by_shape{};  // a decimal is a string and a number
  absl::flat_hash_map<std::string, size_t> positions;
};

struct TypeGraph {
  std::deque<Type> types;  // a deque, since they point to each other
  const Type* root = nullptr;
  bool has_forward_names = false;  // then a printed text can be deeper than the parsed one
};

// For messages: the start of a UTF-8 text, in whole characters.
inline std::string Abridged(std::string_view text, size_t bytes_max = 100) {
  if (text.size() <= bytes_max) return std::string(text);
  while (bytes_max > 0 && (text[bytes_max] & 0xc0) == 0x80) --bytes_max;
  return Cat(text.substr(0, bytes_max), "...");
}

inline constexpr size_t kPathBytesMax = 400;

}  // namespace catamaran::schema::avro
