#include "schema/json_text.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace catamaran {
namespace {

constexpr std::string_view kJsonSpaces = " \t\r\n";

void SkipAnyOf(std::string_view characters, std::string_view* text) {
  text->remove_prefix(std::min(text->find_first_not_of(characters), text->size()));
}

bool NeedsJsonEscape(char c) { return c == '"' || c == '\\' || static_cast<uint8_t>(c) < 0x20; }

// `at` is the opening quote. Returns the closing one, or the last character.
size_t EndOfJsonString(std::string_view text, size_t at) {
  for (++at; at < text.size() && text[at] != '"'; ++at) at += text[at] == '\\';
  return std::min(at, text.size() - 1);
}

size_t LengthOfJsonValue(std::string_view text) {
  if (text.empty()) return 0;
  if (text[0] != '"' && text[0] != '{' && text[0] != '[') {
    return std::min(text.find_first_of(" \t\r\n,]}", 1), text.size());
  }
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') at = EndOfJsonString(text, at);
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (depth == 0) return at + 1;
  }
  return text.size();
}

}  // namespace

void AppendJsonString(std::string* out, std::string_view text) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  out->push_back('"');
  while (true) {
    const auto plain =
        static_cast<size_t>(std::find_if(text.begin(), text.end(), NeedsJsonEscape) - text.begin());
    out->append(text.substr(0, plain));
    if (plain == text.size()) break;
    const char c = text[plain];
    if (c == '"' || c == '\\' || c == '\n') {
      out->append({'\\', c == '\n' ? 'n' : c});
    } else {
      const auto byte = static_cast<size_t>(c);
      out->append({'\\', 'u', '0', '0', kHexDigits[byte >> 4], kHexDigits[byte & 15]});
    }
    text.remove_prefix(plain + 1);
  }
  out->push_back('"');
}

// The library would take a null byte for the end.
bool IsJson(std::string_view text) {
  return text.find('\0') == std::string_view::npos && nlohmann::json::accept(text);
}

std::string CompactJson(std::string_view text) {
  std::string compact;
  for (size_t at = 0; at < text.size(); ++at) {
    const size_t last = text[at] == '"' ? EndOfJsonString(text, at) : at;
    if (kJsonSpaces.find(text[at]) == std::string_view::npos) {
      compact.append(text.substr(at, last + 1 - at));
    }
    at = last;
  }
  return compact;
}

std::optional<std::string> JsonStringOf(std::string_view value) {
  if (value.size() < 2 || value.front() != '"' || value.back() != '"') return std::nullopt;
  const std::string_view inside = value.substr(1, value.size() - 2);
  if (inside.find('\\') == std::string_view::npos) return std::string(inside);
  nlohmann::json parsed = nlohmann::json::parse(value, nullptr, /*allow_exceptions=*/false);
  if (!parsed.is_string()) return std::nullopt;
  return std::move(*parsed.get_ptr<std::string*>());
}

std::string_view TakeJsonValue(std::string_view* text) {
  SkipAnyOf(kJsonSpaces, text);
  const std::string_view value = text->substr(0, LengthOfJsonValue(*text));
  text->remove_prefix(value.size());
  return value;
}

JsonParts::JsonParts(std::string_view value) : is_object_(value.starts_with('{')) {
  if (is_object_ || value.starts_with('[')) rest_ = value.substr(1);
}

bool JsonParts::Next() {
  SkipAnyOf(" \t\r\n,", &rest_);
  if (rest_.empty() || rest_[0] == '}' || rest_[0] == ']') return false;
  if (is_object_) {
    name_ = JsonStringOf(TakeJsonValue(&rest_)).value_or("");
    SkipAnyOf(" \t\r\n:", &rest_);
  } else {
    name_ = std::to_string(count_++);
  }
  value_ = TakeJsonValue(&rest_);
  return true;
}

std::optional<std::string_view> JsonPartOf(std::string_view value, std::string_view name) {
  SkipAnyOf(kJsonSpaces, &value);
  for (JsonParts parts(value); parts.Next();) {
    if (parts.name() == name) return parts.value();
  }
  return std::nullopt;
}

std::string JsonTextOf(std::string_view object, std::string_view name) {
  return JsonStringOf(JsonPartOf(object, name).value_or("")).value_or("");
}

}  // namespace catamaran
