#include "broker/config/config_toml.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/versions/toml.h"
#include "broker/config/config.h"

namespace catamaran::broker {
namespace {

absl::Status Malformed(const std::string& file_name, int64_t line, std::string_view what) {
  return MakeError(Reason::kInvalidConfig, Cat(file_name, ":", line, ": ", what),
                   {{"file", file_name}, {"line", Cat(line)}});
}

absl::Status Flatten(const std::string& file_name, const std::string& prefix,
                     const toml::table& table, std::vector<FileValue>* values) {
  for (auto&& [name, node] : table) {
    std::string key = prefix.empty() ? std::string(name.str()) : Cat(prefix, ".", name.str());
    int64_t line = static_cast<int64_t>(node.source().begin.line);
    if (const toml::table* inner = node.as_table()) {
      CATAMARAN_RETURN_IF_ERROR(Flatten(file_name, key, *inner, values));
      continue;
    }
    FileValue value{key, "", line};
    if (const auto* text = node.as_string()) {
      value.text = text->get();
    } else if (const auto* number = node.as_integer()) {
      value.text = Cat(number->get());
    } else if (const auto* flag = node.as_boolean()) {
      value.text = flag->get() ? "true" : "false";
    } else if (const auto* real = node.as_floating_point()) {
      value.text = Cat(real->get());
    } else {
      return Malformed(file_name, line,
                       Cat("'", key.substr(0, 100), "' must be text, a number or a boolean."));
    }
    values->push_back(std::move(value));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<FileValue>> ReadToml(const std::string& file_name,
                                                const std::string& text) {
  if (text.size() > kConfigFileBytesMax) {
    return Malformed(file_name, 1, Cat("the file is larger than ", kConfigFileBytesMax, " bytes."));
  }
  const absl::StatusOr<std::string_view> decoded = DecodeTextFile(text);
  if (!decoded.ok()) {
    return Malformed(file_name, NumberIn(decoded.status(), "line"),
                     FromAbsl(decoded.status().message()));
  }
  toml::parse_result parsed = toml::parse(*decoded);
  if (!parsed) {
    return Malformed(file_name, static_cast<int64_t>(parsed.error().source().begin.line),
                     Cat("not TOML: ", parsed.error().description(), "."));
  }
  std::vector<FileValue> values;
  CATAMARAN_RETURN_IF_ERROR(Flatten(file_name, "", parsed.table(), &values));
  std::stable_sort(values.begin(), values.end(),
                   [](const FileValue& a, const FileValue& b) { return a.line < b.line; });
  return values;
}

}  // namespace catamaran::broker
