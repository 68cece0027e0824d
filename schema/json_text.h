// JSON as text. Nothing here builds a tree, so numbers keep their digits, and memory doesn't grow
// with the number of values. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace catamaran {

// `text` must be UTF-8.
void AppendJsonString(std::string* out, std::string_view text);

bool IsJson(std::string_view text);
// Valid JSON, without the spaces between its tokens.
std::string CompactJson(std::string_view text);
// What the JSON string `value` stands for. nullopt: it's anything else.
std::optional<std::string> JsonStringOf(std::string_view value);

// Removes the spaces and the value at the start of `text`, and returns the value. It looks only at
// brackets and quotes, so the result can be invalid.
std::string_view TakeJsonValue(std::string_view* text);

// The members of an object or the elements of an array. Of any other text: none. Invalid JSON gives
// a finite number of wrong ones.
class JsonParts {
 public:
  explicit JsonParts(std::string_view value);

  bool Next();
  const std::string& name() const { return name_; }  // of an element: its index
  std::string_view value() const { return value_; }

 private:
  const bool is_object_;
  std::string_view rest_;
  size_t count_ = 0;
  std::string name_;
  std::string_view value_;
};

// The first part of `value` that has this name.
std::optional<std::string_view> JsonPartOf(std::string_view value, std::string_view name);
// The same if it's a string. Otherwise empty.
std::string JsonTextOf(std::string_view object, std::string_view name);

}  // namespace catamaran
