// Schemas and their settings as text, and the difference of two texts. Pure.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "client/schema_registry.h"
#include "schema/schema.h"

namespace catamaran::cli {

// The names of Confluent's API, by the number of the enumerator. 0 is a value that isn't set.
std::span<const std::string_view> WordsOf(client::SchemaFormat);
std::span<const std::string_view> WordsOf(client::SchemaCompatibility);
std::span<const std::string_view> WordsOf(client::SchemaMode);

// Empty: it isn't set, or only a newer version knows it.
template <class Enum>
std::string WordOf(Enum value) {
  const size_t number = static_cast<size_t>(value);
  return std::string(number < WordsOf(value).size() ? WordsOf(value)[number] : "");
}

// In any case, and with - for _.
bool IsSameWord(std::string_view typed, std::string_view word);

template <class Enum>
std::optional<Enum> ParseWord(std::string_view typed) {
  const std::span<const std::string_view> words = WordsOf(Enum{});
  for (size_t number = 1; number < words.size(); ++number) {
    if (IsSameWord(typed, words[number])) return static_cast<Enum>(number);
  }
  return std::nullopt;
}

// A number from 1, or "latest".
std::optional<int32_t> ParseSchemaVersion(std::string_view word);
// NAME=SUBJECT or NAME=SUBJECT:VERSION.
std::optional<client::SchemaReference> ParseReference(std::string_view word);
std::string ReferenceText(const client::SchemaReference& reference);
std::optional<client::SchemaFormat> FormatOfFile(std::string_view path);

// `description` has its dependencies. kInvalidSchema.
absl::StatusOr<std::shared_ptr<const schema::Schema>> ParseDescribed(
    const client::SchemaDescription& description);

// Lines that are safe for a terminal. JSON is indented, and keeps its order and its digits.
std::string ReadableText(const client::Schema& schema);

// The hunks of `diff -u`. Both texts end with a line break, or are empty. If more than
// kDiffEditsMax lines differ, all from the first to the last of them are shown as replaced.
inline constexpr int kDiffEditsMax = 2000;
std::string DiffLines(std::string_view before, std::string_view after);

}  // namespace catamaran::cli
