#include "schema/json/unevaluated.h"

#include <optional>
#include <set>
#include <string_view>

namespace catamaran::schema::json {
namespace {

// For all nodes together, in bytes of names. A look at a subschema or a name counts kLookBytes.
constexpr int64_t kEvaluatedBytesMax = 16 << 20;
constexpr int64_t kLookBytes = 64;

struct Evaluated {
  std::set<std::string_view> names;
  std::set<std::string_view> patterns;
  bool operator==(const Evaluated&) const = default;
};

class EvaluatedFinder {
 public:
  explicit EvaluatedFinder(const Unevaluated& nodes) {
    for (const auto& [node, _] : nodes) with_keyword_.insert(node);
  }

  // What the subschemas of `root` evaluate: those that always apply, or also the alternatives and
  // conditions. nullopt: that can't be listed.
  std::optional<Evaluated> Find(const Node& root, bool with_alternatives) {
    Evaluated found;
    std::set<const Node*> seen = {&root};
    for (Nodes open = {&root}; !open.empty();) {
      const Node& node = *open.back();
      open.pop_back();
      const bool evaluates_all = node.other_properties != nullptr || with_keyword_.contains(&node);
      const bool is_unknown = (node.undecided_types & kObject) && node.keyword != "propertyNames";
      if (bytes_left_ < 0 || is_unknown || (evaluates_all && &node != &root)) return std::nullopt;
      Add(node.properties, &found.names);
      Add(node.pattern_properties, &found.patterns);
      for (const Node* part : with_alternatives ? node.Applied() : node.all_of) {
        bytes_left_ -= kLookBytes;
        if (seen.insert(part).second) open.push_back(part);
      }
    }
    return found;
  }

 private:
  void Add(const NamedNodes& nodes, std::set<std::string_view>* names) {
    for (const auto& [name, _] : nodes) {
      bytes_left_ -= kLookBytes + std::ssize(name);
      names->insert(name);
    }
  }

  std::set<const Node*> with_keyword_;
  int64_t bytes_left_ = kEvaluatedBytesMax;
};

}  // namespace

void ResolveUnevaluated(const Unevaluated& nodes, const Node& anything) {
  EvaluatedFinder finder(nodes);
  for (const auto& [node, rest] : nodes) {
    const std::optional<Evaluated> always = finder.Find(*node, /*with_alternatives=*/false);
    if (!always.has_value() || always != finder.Find(*node, /*with_alternatives=*/true)) {
      MarkUndecided(*node, "unevaluatedProperties", kObject);
      node->undecided.push_back(rest);
      continue;
    }
    for (const auto name : always->names) node->properties.emplace(name, &anything);
    for (const auto pattern : always->patterns)
      node->pattern_properties.emplace(pattern, &anything);
    node->other_properties = rest;
  }
}

}  // namespace catamaran::schema::json
