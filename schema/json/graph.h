// A JSON Schema as a graph of what it demands: without annotations, with references resolved, and
// with the drafts' spellings made one. Immutable once it's parsed.
#pragma once

#include <array>
#include <cmath>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"

namespace catamaran::schema::json {

// A set of types. Every value has exactly one: a number is an integer or a fraction.
using Types = unsigned;
inline constexpr Types kNull = 1, kBoolean = 2, kInteger = 4, kFraction = 8, kString = 16,
                       kArray = 32, kObject = 64, kAnyType = 127;

// Holds every double and every 64-bit integer exactly.
using Number = long double;

inline bool IsWhole(Number number) { return number == std::floor(number); }

// What a minimum and a maximum limit: a number itself, or the size of a value.
enum Measure : uint8_t { kAmount, kLength, kItems, kProperties, kMeasures };

// Null and the booleans count as amounts that nothing limits.
inline Measure MeasureOf(Types type) {
  return type == kString   ? kLength
         : type == kArray  ? kItems
         : type == kObject ? kProperties
                           : kAmount;
}

// A maximum, or a minimum with the opposite sign, so that one comparison serves both.
struct Limit {
  Number value = HUGE_VALL;
  bool is_exclusive = false;

  bool operator==(const Limit&) const = default;
  bool IsTighterThan(const Limit& other) const {
    return value < other.value || (value == other.value && is_exclusive && !other.is_exclusive);
  }
  void Tighten(const Limit& other) {
    if (other.IsTighterThan(*this)) *this = other;
  }
};

struct Range {
  Limit low, high;

  bool operator==(const Range&) const = default;
  bool Has(Number number) const {
    return !high.IsTighterThan({number}) && !low.IsTighterThan({-number});
  }
  void Tighten(const Range& other) {
    low.Tighten(other.low);
    high.Tighten(other.high);
  }
  bool IsEmpty() const {
    return Limit{high.value, low.is_exclusive || high.is_exclusive}.IsTighterThan({-low.value});
  }
};

// One of `enum`, or `const`.
struct Constant {
  Types type = kNull;
  Number measure = 0;
  std::string string;

  bool operator==(const Constant&) const = default;
};
// By a JSON text that is the same for equal values.
using Constants = std::map<std::string, Constant>;

// What a node demands without the help of other nodes.
struct Demands {
  Types types = kAnyType;
  Types undecided_types = 0;  // the values that `keyword` limits in a way that we only compare
  std::array<Range, kMeasures> ranges;
  std::optional<Constants> constants;
  std::optional<double> multiple_of;
  std::optional<std::string> pattern;
  std::set<std::string> required;
  bool has_unique_items = false;
  std::string_view keyword;  // that a condition or something undecided comes from
  std::string detail;        // what else must be equal for two undecided nodes to be

  bool operator==(const Demands&) const = default;
};

struct Node;
using Nodes = std::vector<const Node*>;
using NamedNodes = std::map<std::string, const Node*>;

// `anyOf`, `oneOf`, `not`, `if`, each dependency and most undecided keywords get a node of their
// own in `all_of`. So they're recognized as unchanged when a keyword beside them changes.
struct Node : Demands {
  size_t index = 0;             // in its graph
  size_t weight = 0;            // the steps that a look at all its demands takes
  std::string unknown_keyword;  // one that is neither parsed nor an annotation, with its place

  // For the parts of a value. Null allows everything.
  NamedNodes properties, pattern_properties;
  const Node* other_properties = nullptr;
  Nodes first_items;
  const Node* other_items = nullptr;
  Nodes undecided;
  Range contained;  // for `contains`: how many items must fit

  // For the value itself. Invariant: these form no cycle, and no chain longer than kChainMax.
  Nodes all_of, any_of, one_of;
  const Node* negated = nullptr;
  const Node* condition = nullptr;
  const Node* then = nullptr;
  const Node* otherwise = nullptr;

  // Those for the value itself, without `negated`.
  Nodes Applied() const {
    Nodes applied = all_of;
    applied.insert(applied.end(), any_of.begin(), any_of.end());
    applied.insert(applied.end(), one_of.begin(), one_of.end());
    for (const Node* node : {condition, then, otherwise}) {
      if (node) applied.push_back(node);
    }
    return applied;
  }
};

inline void MarkUndecided(Node& node, std::string_view keyword, Types types,
                          std::string_view detail = "") {
  node.keyword = keyword;
  node.undecided_types |= types;
  node.detail += Cat(keyword, detail, ";");
}

inline constexpr size_t kNodesMax = 100'000;
inline constexpr size_t kChainMax = 128;

// The first node is the root.
using Graph = std::deque<Node>;

// A user's text, for a message.
inline std::string Excerpt(std::string_view text) {
  constexpr size_t kBytesMax = 80;
  return Cat(Shown(text.substr(0, kBytesMax)), text.size() > kBytesMax ? "..." : "");
}

}  // namespace catamaran::schema::json
