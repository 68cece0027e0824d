// Reads all that another registry has, through Confluent's REST API.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/schema_registry.h"

namespace catamaran::cli {

// Something that an import doesn't copy.
struct LeftOut {
  enum class Kind : uint8_t { kContext, kSetting, kSubject, kVersion };
  Kind kind;
  std::string what;  // "version 2 of cars-value"
  std::string why;   // a sentence
};

struct SourceContent {
  std::vector<client::VersionedSchema> versions;
  std::map<std::string, client::SchemaSettings> subjects;  // with what each sets itself
  client::SchemaSettings registry;
  std::vector<LeftOut> left_out;
  int32_t last_id = 0;  // the highest, also of what is left out or was deleted permanently
};

// See SourceConnection::Get.
using GetFromSource =
    std::function<absl::StatusOr<std::optional<std::string>>(const std::string& path)>;

// Also reads versions that are deleted, but not permanently. SOURCE_INVALID: an answer isn't that
// of a registry.
absl::StatusOr<SourceContent> ReadSource(const GetFromSource& get);

}  // namespace catamaran::cli
