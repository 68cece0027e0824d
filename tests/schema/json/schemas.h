// JSON Schemas for tests. Their texts have ' for ".
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "schema/formats.h"

namespace catamaran::schema {

using ::testing::HasSubstr;

inline std::string Quotes(std::string text) {
  std::replace(text.begin(), text.end(), '\'', '"');
  return text;
}

inline auto TryJsonSchema(const std::string& text, std::vector<Dependency> dependencies = {}) {
  for (Dependency& dependency : dependencies) dependency.text = Quotes(dependency.text);
  return ParseJsonSchema({Format::kJson, Quotes(text), std::move(dependencies)});
}

inline std::shared_ptr<const Schema> JsonSchemaOf(const std::string& text,
                                                  std::vector<Dependency> dependencies = {}) {
  const auto schema = TryJsonSchema(text, std::move(dependencies));
  EXPECT_TRUE(schema.ok()) << text.substr(0, 300) << ": " << schema.status();
  return schema.ok() ? *schema : *TryJsonSchema("false");
}

// The rules that are broken, with spaces between them. Empty: the reader can read the writer.
inline std::string BrokenRules(const std::string& writer, const std::string& reader,
                               const Comparison& comparison = {}) {
  std::string rules;
  for (const auto& reason : JsonSchemaOf(reader)->WhyCantRead(*JsonSchemaOf(writer), comparison)) {
    rules += Cat(rules.empty() ? "" : " ", reason.rule);
  }
  return rules;
}

// `part` for each number below `count`, with commas between them.
template <class Part>
std::string Listed(int count, Part part) {
  std::string text;
  for (int i = 0; i < count; ++i) text += Cat(i > 0 ? "," : "", part(i));
  return text;
}

}  // namespace catamaran::schema
