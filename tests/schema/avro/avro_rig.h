// What the tests of Avro share. Their JSON has ' for ", which keeps it readable in C++ strings.
#pragma once

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "schema/formats.h"

namespace catamaran::schema {

inline std::string Quotes(std::string json) {
  std::replace(json.begin(), json.end(), '\'', '"');
  return json;
}

inline Source AvroSource(const std::string& text, const std::vector<std::string>& dependencies) {
  Source source{.text = Quotes(text)};
  for (const std::string& other : dependencies) source.dependencies.push_back({"d", Quotes(other)});
  return source;
}

inline std::shared_ptr<const Schema> Avro(const std::string& text,
                                          const std::vector<std::string>& dependencies = {}) {
  const auto schema = ParseAvro(AvroSource(text, dependencies));
  CATAMARAN_CHECK(schema.ok(), schema.status().ToString());
  return *schema;
}

inline std::string RecordOf(const std::string& name, const std::string& fields) {
  return Cat("{'type':'record','name':'", name, "','fields':[", fields, "]}");
}

inline std::string FieldOf(const std::string& name, const std::string& type,
                           const std::string& rest = "") {
  return Cat("{'name':'", name, "','type':", type, rest.empty() ? "" : ",", rest, "}");
}

inline std::string ArrayOf(const std::string& items) {
  return Cat("{'type':'array','items':", items, "}");
}

inline std::string MapOf(const std::string& values) {
  return Cat("{'type':'map','values':", values, "}");
}

// make(0),make(1),...
template <class Make>
std::string ListOf(int count, Make make) {
  std::string list;
  for (int i = 0; i < count; ++i) list += Cat(i > 0 ? "," : "", make(i));
  return list;
}

// T0 has `fields`, and each further record has two of the one before it.
inline std::vector<std::string> Doublings(int count, const std::string& fields,
                                          const std::string& rest = "") {
  std::vector<std::string> records = {RecordOf("T0", fields)};
  for (int i = 1; i <= count; ++i) {
    const std::string inner = Cat("'T", i - 1, "'");
    records.push_back(
        RecordOf(Cat("T", i), Cat(FieldOf("a", inner, rest), ",", FieldOf("b", inner, rest))));
  }
  return records;
}

inline std::string Longs(std::initializer_list<int64_t> numbers) {
  std::string bytes;
  for (const int64_t number : numbers) AppendVarint64(&bytes, number);
  return bytes;
}

}  // namespace catamaran::schema
