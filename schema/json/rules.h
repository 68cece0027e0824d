// What a validation needs beside a graph's nodes: tables and compiled patterns. Pure, and immutable
// once it's made.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "schema/json/graph.h"

namespace re2 {
class RE2;
}

namespace catamaran::schema::json {

inline constexpr size_t kPatternsMax = 500;
inline constexpr int kPatternInstructionsMax = 10'000;
inline constexpr size_t kSchemaInstructionsMax = 300'000;  // of all its patterns

struct PatternPart {
  std::shared_ptr<const re2::RE2> compiled;
  bool must_match = true;
};
using Pattern = std::vector<PatternPart>;

// A property in `properties` or `required`.
struct NamedProperty {
  std::string_view name;
  const Node* node = nullptr;
  bool is_required = false;
};

struct Rule {
  Types examined = 0;           // the values of which the node demands more than the type
  bool applies_others = false;  // to the value itself
  bool counts_properties = false;
  const Pattern* pattern = nullptr;
  std::vector<NamedProperty> named;
  absl::flat_hash_map<std::string_view, size_t> index_of_name;
  std::vector<uint32_t> guesses;  // by GuessOf, modulo its size: the index of such a name
  std::vector<std::pair<const Pattern*, const Node*>> pattern_properties;
  absl::flat_hash_set<std::string> constants;  // by Values::AppendKey
  size_t constant_bytes_max = 0;

  // Hashing a whole name would take a third of a validation's time.
  static size_t GuessOf(std::string_view name) {
    const auto byte = [name](size_t at) { return static_cast<uint8_t>(name[at]); };
    return name.empty() ? 0
                        : name.size() * 97 + byte(0) * 29U + byte(name.size() / 2) * 7U +
                              byte(name.size() - 1);
  }

  std::optional<size_t> IndexOf(std::string_view name) const {
    if (named.empty()) return std::nullopt;
    const size_t guess = guesses[GuessOf(name) & (guesses.size() - 1)];
    if (named[guess].name == name) return guess;
    const auto found = index_of_name.find(name);
    return found == index_of_name.end() ? std::nullopt : std::optional(found->second);
  }
};

class Rules {
 public:
  // `graph` outlives this.
  explicit Rules(const Graph& graph);

  // INVALID_SCHEMA if the root leads to a keyword that can't be validated.
  const absl::Status& status() const { return status_; }
  const Node& root() const { return root_; }
  const Rule& operator[](const Node& node) const { return rules_[node.index]; }

 private:
  void Prepare(const Node& node, Rule& rule);
  const Pattern* Compile(const std::string& pattern);
  void Refuse(const std::string& why);

  const Node& root_;
  std::vector<Rule> rules_;
  std::map<std::string_view, Pattern> patterns_;
  size_t pattern_count_ = 0, instructions_ = 0;
  absl::Status status_;
};

}  // namespace catamaran::schema::json
