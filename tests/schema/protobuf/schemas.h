// What the tests of Protobuf schemas share.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "schema/formats.h"

namespace catamaran::schema {

using testing::HasSubstr;
using Imports = std::vector<Dependency>;

inline std::string Proto2(std::string_view body) { return Cat("syntax = \"proto2\"; ", body); }
inline std::string Proto3(std::string_view body) { return Cat("syntax = \"proto3\"; ", body); }

inline std::shared_ptr<const Schema> Parsed(const std::string& text, const Imports& imports = {}) {
  auto schema = ParseProtobuf({Format::kProtobuf, text, imports});
  CATAMARAN_CHECK(schema.ok(), Cat(schema.status().message(), "\n", text.substr(0, 2000)));
  return *schema;
}

inline auto ParsedAs(Grammar grammar, const std::string& text) {
  return ParseProtobuf({Format::kProtobuf, text, {}, grammar});
}

inline std::string Refusal(const std::string& text, const Imports& imports = {}) {
  const absl::Status status = ParseProtobuf({Format::kProtobuf, text, imports}).status();
  EXPECT_EQ(ReasonOf(status), Reason::kInvalidSchema);
  return std::string(status.message());
}

// `pattern` for 1 to `count`, with the number for each #.
inline std::string Repeated(std::string_view pattern, int count) {
  std::string text;
  for (int i = 1; i <= count; ++i) {
    for (char c : pattern) text += c == '#' ? Cat(i) : std::string(1, c);
  }
  return text;
}

}  // namespace catamaran::schema
