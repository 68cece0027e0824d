// The small facts that a comparison rests on, and its budget of steps. One thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "schema/json/graph.h"

namespace re2 {
class RE2;
}

namespace catamaran::schema::json {

inline constexpr size_t kStepsMax = 5'000'000;

// In this file, nullopt means that we can't tell.

// Takes both numbers as the decimals that were written, so 0.3 is a multiple of 0.1.
std::optional<bool> IsMultiple(Number number, Number factor);

// False proves that no text matches both.
bool CanOverlap(std::string_view pattern, std::string_view other);

class Prover {
 public:
  Prover();
  ~Prover();

  // False once the budget is used up. From then on, no answer counts.
  bool Spend(size_t steps) { return (steps_ += steps) <= kStepsMax; }
  bool SpendOn(std::string_view text) { return Spend(1 + text.size() / 64); }
  bool IsExhausted() const { return steps_ > kStepsMax; }

  // Whether both demand the same in the same way, through all references.
  bool IsSame(const Node& a, const Node& b);
  bool AllowsAll(const Node& node) { return IsSame(node, anything_); }

  std::optional<bool> Matches(const std::string& pattern, const std::string& text);

 private:
  using Pair = std::pair<const Node*, const Node*>;

  // Compares all but the nodes that `pair` points to, and adds those to `parts`.
  bool IsAlike(Pair pair, std::vector<Pair>* parts);

  const Node anything_{};
  size_t steps_ = 0;
  absl::flat_hash_map<Pair, bool> same_;
  std::map<std::string, std::unique_ptr<re2::RE2>> patterns_;  // null: RE2 can't stand in
};

}  // namespace catamaran::schema::json
