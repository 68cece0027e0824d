// YAML as a tree with lines. Every scalar is text, so a topic named off or 1e3 keeps its name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace catamaran::cli::cluster_file {

inline constexpr size_t kYamlDepthMax = 16;
inline constexpr size_t kYamlValuesMax = 5'000'000;

struct Node {
  // kNull: nothing, ~ or null, without quotes.
  enum class Kind : uint8_t { kNull, kText, kList, kMap };
  Kind kind = Kind::kNull;
  int line = 0;     // from 1; in a map, that of its key
  std::string key;  // in a map; unique there
  std::string text;
  std::vector<Node> children;
};

// Reads one document, in UTF-8 or with a byte order mark. Refuses aliases and tags. INVALID_FILE.
absl::StatusOr<Node> ReadYaml(std::string_view text);

}  // namespace catamaran::cli::cluster_file
