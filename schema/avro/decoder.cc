// One walk over a binary value, compiled twice: to check it, and to write it as JSON.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>

#include "base/utf8.h"
#include "base/varint.h"
#include "schema/avro/decimal.h"
#include "schema/avro/values.h"
#include "schema/json_text.h"
#include "schema/schema.h"

namespace catamaran::schema::avro {
namespace {

// Names and empty values take no bytes in a record, so JSON could be any number of times longer.
constexpr size_t kJsonBytesFree = 1 << 20;
constexpr size_t kJsonBytesPerByte = 256;

template <class Number>
Number LoadLittleEndian(const char* at) {
  Number number;
  std::memcpy(&number, at, sizeof(number));
  return number;
}

// The last load overlaps those before it, which saves a loop over single bytes.
[[gnu::always_inline]] inline bool IsAscii(std::string_view text) {
  const char* at = text.data();
  const char* const end = at + text.size();
  uint64_t bits = 0;
  if (text.size() >= 8) {
    for (; end - at > 16; at += 16) {
      bits |= LoadLittleEndian<uint64_t>(at) | LoadLittleEndian<uint64_t>(at + 8);
    }
    if (end - at > 8) bits |= LoadLittleEndian<uint64_t>(at);
    bits |= LoadLittleEndian<uint64_t>(end - 8);
  } else {
    for (; at < end; ++at) bits |= static_cast<uint8_t>(*at);
  }
  return (bits & 0x8080808080808080) == 0;
}

// IsUtf8 takes a byte at a time, and many strings have only an accent or two.
bool IsUtf8InsideAscii(std::string_view text) {
  while (text.size() > 8 && IsAscii({text.data(), 8})) text.remove_prefix(8);
  while (text.size() > 8 && IsAscii({text.data() + text.size() - 8, 8})) text.remove_suffix(8);
  return IsUtf8(text);
}

// Each byte is the character with its number.
void AppendJsonBytes(std::string* out, std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte >= 0x80) text.push_back(static_cast<char>(0xc0 | byte >> 6));
    text.push_back(byte >= 0x80 ? static_cast<char>(byte & 0xbf) : c);
  }
  AppendJsonString(out, text);
}

void AppendJsonDecimal(std::string* out, const Type& type, std::string_view bytes) {
  if (const std::optional<std::string> number = DecimalText(type, bytes)) {
    out->append(*number);
    return;
  }
  out->append(Cat("{\"", kRawDecimal, "\":"));
  AppendJsonBytes(out, bytes);
  out->push_back('}');
}

template <class Number>
void AppendJsonNumber(std::string* out, Number number) {
  if (std::isnan(number)) {
    out->append("\"NaN\"");
  } else if (std::isinf(number)) {
    out->append(number > 0 ? "\"Infinity\"" : "\"-Infinity\"");
  } else {
    char digits[32];
    out->append(digits, std::to_chars(digits, digits + sizeof(digits), number).ptr);
  }
}

// Whether the encoder could take `json`, a value of `branch`, for another branch or for a wrapper.
bool NeedsWrapper(const Type& type, const Type& branch, std::string_view json) {
  if (branch.IsDecimal()) return json[0] == '{' || type.BranchesOf(Shape::kNumber) > 1;
  if (type.BranchesOf(ShapeOf(branch.kind)) > 1) return true;
  if (IsFloating(branch.kind)) return json[0] == '"' && type.BranchesOf(Shape::kString) > 0;
  if (!json.starts_with("{\"")) return false;
  return type.FindWrapped(json.substr(2, json.find('"', 2) - 2)).has_value();
}

template <bool kWritesJson>
class Decoder {
 public:
  explicit Decoder(std::string_view bytes)
      : at_(bytes.data()),
        end_(at_ + bytes.size()),
        json_bytes_max_(
            std::min(kJsonBytesMax, kJsonBytesFree + kJsonBytesPerByte * bytes.size())) {}

  absl::Status Run(const Type& root) {
    if (Value(root) && HasRoom() && IsAtEnd()) return absl::OkStatus();
    return mistake_.ToStatus(root);
  }

  std::string TakeJson() { return std::move(json_); }

 private:
  [[gnu::always_inline]] bool Value(const Type& type) {
    switch (type.kind) {
      case Kind::kNull:
        return Write("null");
      case Kind::kBoolean:
        return Boolean();
      case Kind::kInt:
      case Kind::kLong:
        return Integer(type.kind);
      case Kind::kFloat:
        return Floating<float>();
      case Kind::kDouble:
        return Floating<double>();
      case Kind::kString: {
        std::string_view text;
        return String(&text);
      }
      case Kind::kBytes: {
        int64_t size = 0;
        return ReadLong(&size) && Bytes(type, size);
      }
      case Kind::kFixed:
        return Bytes(type, static_cast<int64_t>(type.size));
      case Kind::kEnum:
        return Symbol(type);
      case Kind::kUnion:
        return Branch(type);
      case Kind::kRecord:
      case Kind::kArray:
      case Kind::kMap:
        break;
    }
    if (depth_ == kValueDepthMax) return Fail("is nested more than ", kValueDepthMax, " times");
    ++depth_;
    const bool is_valid = type.kind == Kind::kRecord ? Record(type) : Blocks(type);
    --depth_;
    return is_valid;
  }

  bool Boolean() {
    std::string_view byte;
    if (!ReadBytes(1, &byte)) return false;
    if (byte[0] != 0 && byte[0] != 1) return Fail("is a boolean that is neither 0 nor 1");
    return Write(byte[0] == 1 ? "true" : "false");
  }

  [[gnu::always_inline]] bool Integer(Kind kind) {
    const char* const start = at_;
    int64_t number = 0;
    if (!ReadLong(&number)) return false;
    if (kind == Kind::kInt && (number != static_cast<int32_t>(number) || at_ - start > 5)) {
      return Fail("is an int of more than 32 bits");
    }
    if constexpr (kWritesJson) AppendJsonNumber(&json_, number);
    return true;
  }

  template <class Number>
  bool Floating() {
    std::string_view bytes;
    if (!ReadBytes(sizeof(Number), &bytes)) return false;
    if constexpr (kWritesJson) AppendJsonNumber(&json_, LoadLittleEndian<Number>(bytes.data()));
    return true;
  }

  [[gnu::always_inline]] bool String(std::string_view* text) {
    int64_t size = 0;
    if (!ReadLong(&size) || !ReadBytes(size, text)) return false;
    if (!IsAscii(*text) && !IsUtf8InsideAscii(*text)) return Fail("has a string that isn't UTF-8");
    if constexpr (kWritesJson) AppendJsonString(&json_, *text);
    return true;
  }

  bool Bytes(const Type& type, int64_t size) {
    std::string_view bytes;
    if (!ReadBytes(size, &bytes)) return false;
    if (kWritesJson && type.IsDecimal()) {
      AppendJsonDecimal(&json_, type, bytes);
    } else if (kWritesJson) {
      AppendJsonBytes(&json_, bytes);
    }
    return true;
  }

  bool Symbol(const Type& type) {
    size_t index = 0;
    if (!ReadIndex("symbol", type.symbols.size(), &index)) return false;
    if constexpr (kWritesJson) AppendJsonString(&json_, type.symbols[index]);
    return true;
  }

  [[gnu::noinline]] bool Branch(const Type& type) {
    size_t index = 0;
    if (!ReadIndex("branch", type.branches.size(), &index)) return false;
    const Type& branch = *type.branches[index];
    const size_t start = json_.size();
    if (!Value(branch)) return false;
    if (kWritesJson && NeedsWrapper(type, branch, std::string_view(json_).substr(start))) {
      json_.insert(start, Cat("{\"", branch.name, "\":")).push_back('}');
    }
    return true;
  }

  [[gnu::noinline]] bool Record(const Type& type) {
    if constexpr (kWritesJson) {
      Write("{");
      for (const Field& field : type.fields) {
        json_.append("\"").append(field.name).append("\":");
        if (!Value(*field.type) || !HasRoom()) return mistake_.InField(field.name);
        Write(",");
      }
      return Close('}');
    } else {
      // Empty fields aren't visited: a schema can nest any number of them.
      for (const Field* field : type.stored_fields) {
        if (!Value(*field->type)) [[unlikely]] {
          return mistake_.InField(field->name);
        }
      }
      return true;
    }
  }

  [[gnu::noinline]] bool Blocks(const Type& type) {
    const bool is_map = type.kind == Kind::kMap;
    Write(is_map ? "{" : "[");
    for (size_t done = 0;;) {
      int64_t count = 0;
      int64_t size = 0;
      if (!ReadLong(&count)) return false;
      if (count == 0) return Close(is_map ? '}' : ']');
      if (count < 0 && !ReadLong(&size)) return false;
      const char* const start = at_;
      const auto bits = static_cast<uint64_t>(count);
      const uint64_t items = count < 0 ? -bits : bits;
      if (!Items(type, done, items)) return false;
      // Readers skip a block by its size, so they would see other values than we did.
      if (count < 0 && at_ - start != size) {
        return Fail("has a block of ", at_ - start, " bytes that claims ", size);
      }
      done += items;
    }
  }

  bool Items(const Type& type, size_t first, uint64_t count) {
    const bool is_map = type.kind == Kind::kMap;
    if (!is_map && type.items->is_empty) {
      if (count > empty_items_left_) {
        return Fail("exceeds the limit of ", kEmptyItemsMax, " items without bytes in one record");
      }
      empty_items_left_ -= count;
      if (!kWritesJson) return true;
    } else if (count > Left()) {
      return Fail("claims ", count, " items, but only ", Left(), " bytes follow");
    }
    for (size_t index = first; index < first + count; ++index) {
      std::string_view key;
      if (is_map && !(String(&key) && Write(":"))) return false;
      if (!Value(*type.items) || !HasRoom()) {
        return is_map ? mistake_.InEntry(key) : mistake_.InItem(index);
      }
      Write(",");
    }
    return true;
  }

  // ByteReader does the same, but in a call for each number.
  [[gnu::always_inline]] bool ReadLong(int64_t* number) {
    uint64_t bits = 0;
    const char* at = at_;
    for (int shift = 0; at != end_; shift += 7) {
      const auto byte = static_cast<uint8_t>(*at++);
      if (shift == 63 && byte > 1) return Fail("has a number of more than 64 bits");
      bits |= static_cast<uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) {
        at_ = at;
        *number = ZigZagDecode(bits);
        return true;
      }
    }
    return Fail("is cut off by the end of the record");
  }

  [[gnu::always_inline]] bool ReadBytes(int64_t size, std::string_view* bytes) {
    if (static_cast<uint64_t>(size) > Left()) {
      return Fail("has a length of ", size, ", but ", Left(), " bytes follow");
    }
    *bytes = {at_, static_cast<size_t>(size)};
    at_ += size;
    return true;
  }

  [[gnu::always_inline]] bool ReadIndex(const char* what, size_t count, size_t* index) {
    int64_t number = 0;
    if (!ReadLong(&number)) return false;
    *index = static_cast<size_t>(number);
    return *index < count ||
           Fail("has the ", what, " index ", number, ", but its type has ", count);
  }

  size_t Left() const { return static_cast<size_t>(end_ - at_); }
  bool IsAtEnd() { return at_ == end_ || Fail("is followed by ", Left(), " more bytes"); }

  bool HasRoom() {
    return !kWritesJson || json_.size() <= json_bytes_max_ ||
           Fail("takes the JSON of this record over its limit of ", json_bytes_max_, " bytes");
  }

  bool Write([[maybe_unused]] std::string_view text) {
    if constexpr (kWritesJson) json_.append(text);
    return true;
  }

  bool Close(char bracket) {
    if (kWritesJson && json_.back() == ',') json_.pop_back();
    return Write({&bracket, 1});
  }

  template <class... Parts>
  [[gnu::cold, gnu::noinline]] bool Fail(Parts... parts) {
    return mistake_.Is(Cat(parts...));
  }

  const char* at_;
  const char* const end_;
  const size_t json_bytes_max_;
  size_t depth_ = 0;
  size_t empty_items_left_ = kEmptyItemsMax;
  std::string json_;
  Mistake mistake_;
};

}  // namespace

absl::Status CheckValue(const Type& type, std::string_view bytes) {
  return Decoder<false>(bytes).Run(type);
}

absl::StatusOr<std::string> DecodeValue(const Type& type, std::string_view bytes) {
  Decoder<true> decoder(bytes);
  CATAMARAN_RETURN_IF_ERROR(decoder.Run(type));
  return decoder.TakeJson();
}

}  // namespace catamaran::schema::avro
