// How a record names its schemas, as Confluent's serializers do it (docs/formats.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/varint.h"
#include "schema/schema.h"

namespace catamaran::schema {

inline constexpr std::string_view kKeyHeader = "__key_schema_id";
inline constexpr std::string_view kValueHeader = "__value_schema_id";
inline constexpr size_t kGuidBytes = 16;

// A key or a value, taken apart. It points into the record.
struct Framed {
  int32_t id = 0;
  std::string_view guid;  // if it isn't empty, it names the schema instead of `id`
  Payload payload;
};

// The value of the last of a record's `headers` with this name.
template <class Headers>
std::optional<std::string_view> LastHeader(const Headers& headers, std::string_view name) {
  for (auto header = headers.rbegin(); header != headers.rend(); ++header) {
    if (header->key == name) return header->value;
  }
  return std::nullopt;
}

// `header` is the value of the record's last kKeyHeader or kValueHeader, and wins over a prefix.
// nullopt: the data names no schema.
inline std::optional<Framed> Unframe(std::string_view data,
                                     std::optional<std::string_view> header) {
  const std::string_view name = header.value_or(data);
  const bool has_guid = name.starts_with('\1');
  const size_t length = 1 + (has_guid ? kGuidBytes : sizeof(int32_t));
  if (name.size() < length || (!has_guid && name[0] != '\0')) return std::nullopt;
  Framed framed;
  if (has_guid) {
    framed.guid = name.substr(1, kGuidBytes);
  } else {
    framed.id = LoadBigEndian<int32_t>(name.data() + 1);
  }
  const std::string_view rest = name.substr(length);
  framed.payload = header ? Payload{rest, data} : Payload{std::nullopt, rest};
  return framed;
}

inline bool HasPrefixOf(int32_t id, std::string_view data) {
  return data.size() > sizeof(id) && data[0] == '\0' && LoadBigEndian<int32_t>(&data[1]) == id;
}

// `encoded` is from Schema::FromJson.
inline std::string Frame(int32_t id, std::string_view encoded) {
  std::string data(1, '\0');
  AppendBigEndian(&data, id);
  return data.append(encoded);
}

// Between 16 bytes and the text of a UUID. GuidBytes gives nullopt for any other text.
std::string GuidText(std::string_view bytes);
std::optional<std::string> GuidBytes(std::string_view text);

}  // namespace catamaran::schema
