// YAML as trees with lines. Every scalar is text, so a topic named off or 1e3 keeps its name.
// Aliases and merge keys are replaced by what they stand for. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace catamaran::cli::cluster_file {

inline constexpr size_t kYamlDepthMax = 16;
inline constexpr size_t kYamlValuesMax = 5'000'000;
// What anchors and aliases can copy, since a small file could otherwise expand to gigabytes.
inline constexpr size_t kYamlCopiedValuesMax = 1'000'000;
inline constexpr size_t kYamlCopiedBytesMax = 64 << 20;

struct Node {
  // kNull: nothing, ~ or null, without quotes. kBroken: its error has been reported.
  enum class Kind : uint8_t { kNull, kText, kList, kMap, kBroken };
  Kind kind = Kind::kNull;
  bool has_anchor = false;
  int line = 0;     // from 1; in a map, that of its key
  std::string key;  // in a map; unique there
  std::string text;
  std::vector<Node> children;
};

// What all texts of one run have used of the limits.
struct YamlUsage {
  size_t values = 0;
  size_t copied_values = 0;
  size_t copied_bytes = 0;
};

// `line` is 0 for an error of the whole text.
using YamlErrorSink = std::function<void(int line, std::string_view message)>;

// Returns the documents that aren't empty. `bytes` are for DecodeTextFile(). After an
// error of syntax or at a limit, it returns the documents before that one.
std::vector<Node> ReadYaml(std::string_view bytes, YamlUsage* usage, const YamlErrorSink& report);

}  // namespace catamaran::cli::cluster_file
