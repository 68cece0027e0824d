// Protobuf's wire format: tags, varints and lengths. Pure.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "google/protobuf/descriptor.h"
#include "schema/schema.h"

namespace catamaran::schema::protobuf {

namespace pb = google::protobuf;
using Field = pb::FieldDescriptor;

enum class WireType : uint8_t { kVarint, kFixed64, kBytes, kGroup, kGroupEnd, kFixed32 };

struct Tag {
  uint32_t number = 0;
  WireType type = WireType::kVarint;
};

// Of one value. Packed values are together one of kBytes.
inline WireType WireTypeOf(const Field& field) {
  switch (field.type()) {
    case Field::TYPE_DOUBLE:
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64:
      return WireType::kFixed64;
    case Field::TYPE_FLOAT:
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32:
      return WireType::kFixed32;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
    case Field::TYPE_MESSAGE:
      return WireType::kBytes;
    case Field::TYPE_GROUP:
      return WireType::kGroup;
    default:
      return WireType::kVarint;
  }
}

// Each function consumes what it reads, and returns false if that is malformed or cut off.
// They are inlined, so that a reader stays in registers.
class WireReader {
 public:
  explicit WireReader(std::string_view bytes) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  bool empty() const { return at_ == end_; }
  std::string_view rest() const { return {at_, static_cast<size_t>(end_ - at_)}; }

  [[gnu::always_inline]] bool ReadVarint(uint64_t* value) {
    if (at_ != end_ && static_cast<uint8_t>(*at_) < 0x80) [[likely]] {
      *value = static_cast<uint8_t>(*at_++);
      return true;
    }
    *value = 0;
    for (int shift = 0; shift < 64 && at_ != end_; shift += 7) {
      const auto byte = static_cast<uint8_t>(*at_++);
      *value |= uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return true;
    }
    return false;
  }

  [[gnu::always_inline]] bool ReadTag(Tag* tag) {
    uint64_t value;
    if (!ReadVarint(&value) || value > UINT32_MAX || value < 8 || (value & 7) > 5) return false;
    *tag = {static_cast<uint32_t>(value >> 3), static_cast<WireType>(value & 7)};
    return true;
  }

  [[gnu::always_inline]] bool ReadBytes(std::string_view* bytes) {
    uint64_t length;
    if (!ReadVarint(&length) || length > rest().size()) return false;
    *bytes = {at_, length};
    at_ += length;
    return true;
  }

  // Sets `bits` for a number. Otherwise sets `bytes`, for a group without its closing tag.
  [[gnu::always_inline]] bool ReadValue(Tag tag, uint64_t* bits, std::string_view* bytes,
                                        size_t depth = 0) {
    if (tag.type == WireType::kVarint) return ReadVarint(bits);
    if (tag.type == WireType::kBytes) return ReadBytes(bytes);
    if (tag.type == WireType::kFixed64) return ReadFixed<uint64_t>(bits);
    if (tag.type == WireType::kFixed32) return ReadFixed<uint32_t>(bits);
    if (tag.type != WireType::kGroup) return false;
    const auto [content_end, end] = FindGroupEnd(*this, tag.number, depth + 1);
    if (end == nullptr) return false;
    *bytes = {at_, content_end};
    at_ = end;
    return true;
  }

 private:
  template <class Number>
  bool ReadFixed(uint64_t* bits) {
    Number number;
    if (rest().size() < sizeof(number)) return false;
    std::memcpy(&number, at_, sizeof(number));
    at_ += sizeof(number);
    *bits = number;
    return true;
  }

  // Where the group's closing tag starts and ends, or nulls.
  [[gnu::noinline]] static std::pair<const char*, const char*> FindGroupEnd(WireReader reader,
                                                                            uint32_t number,
                                                                            size_t depth) {
    while (depth <= kValueDepthMax) {
      const char* const start = reader.at_;
      Tag tag;
      uint64_t bits;
      std::string_view bytes;
      if (!reader.ReadTag(&tag)) break;
      if (tag.type == WireType::kGroupEnd && tag.number == number) return {start, reader.at_};
      if (!reader.ReadValue(tag, &bits, &bytes, depth)) break;
    }
    return {};
  }

  const char* at_;
  const char* end_;
};

inline void AppendNumber(std::string* out, WireType type, uint64_t bits) {
  if (type == WireType::kVarint) {
    for (; bits >= 0x80; bits >>= 7) out->push_back(static_cast<char>(bits | 0x80));
    return out->push_back(static_cast<char>(bits));
  }
  const int width = type == WireType::kFixed32 ? 32 : 64;
  for (int shift = 0; shift < width; shift += 8) out->push_back(static_cast<char>(bits >> shift));
}

inline void AppendTag(std::string* out, int number, WireType type) {
  AppendNumber(out, WireType::kVarint,
               static_cast<uint64_t>(number) << 3 | static_cast<uint64_t>(type));
}

inline void AppendBytesField(std::string* out, int number, std::string_view bytes) {
  AppendTag(out, number, WireType::kBytes);
  AppendNumber(out, WireType::kVarint, bytes.size());
  out->append(bytes);
}

}  // namespace catamaran::schema::protobuf
