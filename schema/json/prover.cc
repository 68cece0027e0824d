#include "schema/json/prover.h"

#include <re2/re2.h>

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "schema/json/values.h"

namespace catamaran::schema::json {
namespace {

constexpr size_t kCheapSteps = 4;  // an answer that took no more isn't worth its memory
constexpr size_t kPairSteps = 8;   // for the memory of a pair of nodes
constexpr int64_t kPatternMemoryBytesMax = 128 << 10;
constexpr size_t kPatternSteps = 5000;  // to compile one; so this also limits their memory

// Patterns are ECMAScript's. RE2 refuses some of them, and reads these parts differently.
std::unique_ptr<RE2> CompilePattern(const std::string& pattern) {
  for (const char* part :
       {"[:", "[]", "[^]", "{,", "\\p", "\\P", "\\Q", "\\A", "\\z", "\\C", "\\a", "\\x{"}) {
    if (pattern.find(part) != std::string::npos) return nullptr;
  }
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kPatternMemoryBytesMax);
  auto compiled = std::make_unique<RE2>(pattern, options);
  return compiled->ok() ? std::move(compiled) : nullptr;
}

// What every match starts with.
std::string_view LiteralStart(std::string_view pattern) {
  if (!pattern.starts_with('^') || pattern.find('|') != std::string_view::npos) return "";
  size_t end = std::min(pattern.find_first_of("\\^$.*+?()[]{}", 1), pattern.size());
  if (end < pattern.size() &&
      std::string_view("*?{").find(pattern[end]) != std::string_view::npos) {
    do --end;
    while (end > 1 && (pattern[end] & 0xc0) == 0x80);  // the last character is optional
  }
  return end > 1 ? pattern.substr(1, end - 1) : "";
}

}  // namespace

std::optional<bool> IsMultiple(Number number, Number factor) {
  // Beyond that, a double can stand for several decimals.
  if (std::max(std::abs(number), factor) < 1e15L) return IsExactMultiple(number, factor);
  return number == factor ? std::optional(true) : std::nullopt;
}

bool CanOverlap(std::string_view pattern, std::string_view other) {
  const std::string_view a = LiteralStart(pattern), b = LiteralStart(other);
  return a.starts_with(b) || b.starts_with(a);
}

Prover::Prover() = default;
Prover::~Prover() = default;

bool Prover::IsAlike(Pair pair, std::vector<Pair>* parts) {
  const Node &a = *pair.first, &b = *pair.second;
  const auto one = [&](const Node* x, const Node* y) {
    if (x && y) parts->emplace_back(x, y);
    return Spend(x ? 1 : 0) && !x == !y;
  };
  const auto list = [&](const Nodes& x, const Nodes& y) {
    return std::equal(x.begin(), x.end(), y.begin(), y.end(), one);
  };
  const auto named = [&](const NamedNodes& x, const NamedNodes& y) {
    return x.size() == y.size() && std::equal(x.begin(), x.end(), y.begin(), [&](auto& p, auto& q) {
             return SpendOn(p.first) && p.first == q.first && one(p.second, q.second);
           });
  };
  return Spend(1 + std::min(a.weight, b.weight)) &&
         static_cast<const Demands&>(a) == static_cast<const Demands&>(b) &&
         named(a.properties, b.properties) && named(a.pattern_properties, b.pattern_properties) &&
         one(a.other_properties, b.other_properties) && list(a.first_items, b.first_items) &&
         one(a.other_items, b.other_items) && list(a.undecided, b.undecided) &&
         list(a.all_of, b.all_of) && list(a.any_of, b.any_of) && list(a.one_of, b.one_of) &&
         one(a.negated, b.negated) && one(a.condition, b.condition) && one(a.then, b.then) &&
         one(a.otherwise, b.otherwise);
}

bool Prover::IsSame(const Node& a, const Node& b) {
  if (const auto known = same_.find(Pair(&a, &b)); known != same_.end())
    return Spend(1) && known->second;
  std::vector<Pair> pairs;
  const size_t steps_before = steps_;
  if (!IsAlike({&a, &b}, &pairs)) {
    if (steps_ > steps_before + kCheapSteps) same_[{&a, &b}] = false;
    return false;
  }
  constexpr size_t kNoParent = SIZE_MAX;
  std::vector<size_t> parents(pairs.size(), kNoParent);
  absl::flat_hash_set<Pair> seen;
  for (size_t i = 0; i < pairs.size(); ++i) {
    const auto known = same_.find(pairs[i]);
    if (known != same_.end() ? !known->second
                             : seen.insert(pairs[i]).second && !IsAlike(pairs[i], &pairs)) {
      // The comparison will ask next about the pairs on the way to the difference.
      for (size_t at = i; at != kNoParent; at = parents[at]) same_[pairs[at]] = false;
      return same_[{&a, &b}] = false;
    }
    Spend(kPairSteps * (pairs.size() - parents.size()));
    parents.resize(pairs.size(), i);
  }
  for (const Pair& pair : seen) same_[pair] = true;
  return same_[{&a, &b}] = true;
}

std::optional<bool> Prover::Matches(const std::string& pattern, const std::string& text) {
  if (!SpendOn(pattern) || !SpendOn(text)) return std::nullopt;
  if (!text.starts_with(LiteralStart(pattern))) return false;
  // The dialects also disagree on what a space, a line and a character are.
  if (Shown(text) != text) return std::nullopt;
  const auto [entry, is_new] = patterns_.try_emplace(pattern);
  if (is_new && Spend(kPatternSteps + 10 * pattern.size())) entry->second = CompilePattern(pattern);
  const RE2* compiled = entry->second.get();
  if (!compiled || !Spend(text.size() * static_cast<size_t>(compiled->ProgramSize()) / 16)) {
    return std::nullopt;
  }
  return RE2::PartialMatch(text, *compiled);
}

}  // namespace catamaran::schema::json
