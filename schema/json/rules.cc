#include "schema/json/rules.h"

#include <re2/re2.h>

#include <algorithm>
#include <bit>

#include "base/error.h"
#include "schema/json/pattern.h"
#include "schema/json/values.h"

namespace catamaran::schema::json {
namespace {

constexpr int64_t kCompiledPatternBytesMax = 256 << 10;

// RE2 has no limit for its parser, which a class such as \p{L} costs as much as 500 bytes.
size_t ParsingCost(std::string_view pattern) {
  size_t cost = pattern.size();
  for (size_t at = 1; at < pattern.size(); ++at) {
    if (pattern[at - 1] == '\\' && (pattern[at] == 'p' || pattern[at] == 'P')) cost += 500;
  }
  return cost;
}

// Some are null.
Nodes SubschemasOf(const Node& node) {
  Nodes parts = node.Applied();
  parts.insert(parts.end(), {node.negated, node.other_properties, node.other_items});
  parts.insert(parts.end(), node.first_items.begin(), node.first_items.end());
  parts.insert(parts.end(), node.undecided.begin(), node.undecided.end());
  for (const auto& [_, part] : node.properties) parts.push_back(part);
  for (const auto& [_, part] : node.pattern_properties) parts.push_back(part);
  return parts;
}

Types ExaminedTypes(const Node& node) {
  if (node.constants) return kAnyType;
  Types types = node.undecided_types;
  for (const Types type : {kInteger | kFraction, kString, kArray, kObject}) {
    if (node.ranges[MeasureOf(type)] != Range()) types |= type;
  }
  if (node.multiple_of) types |= kInteger | kFraction;
  if (node.pattern) types |= kString;
  if (node.has_unique_items || !node.first_items.empty() || node.other_items) types |= kArray;
  const size_t names =
      node.required.size() + node.properties.size() + node.pattern_properties.size();
  return names > 0 || node.other_properties ? types | kObject : types;
}

const char* WhyUndecided(std::string_view keyword) {
  if (keyword == "multipleOf") return "multipleOf with 2^53 or more. Remove it.";
  if (keyword == "$dynamicRef") {
    return "$dynamicRef or $recursiveRef with an anchor that is defined twice. Use $ref.";
  }
  return keyword == "unevaluatedItems"
             ? "unevaluatedItems beside a keyword that evaluates items. Use items."
             : "unevaluatedProperties beside a keyword that evaluates further properties. Name "
               "all of them in properties, and use additionalProperties.";
}

}  // namespace

Rules::Rules(const Graph& graph) : root_(graph.front()), rules_(graph.size()) {
  std::vector<bool> is_seen(graph.size());
  for (Nodes open = {&root_}; !open.empty() && status_.ok();) {
    const Node* const node = open.back();
    open.pop_back();
    if (node == nullptr || is_seen[node->index]) continue;
    is_seen[node->index] = true;
    Prepare(*node, rules_[node->index]);
    for (const Node* part : SubschemasOf(*node)) open.push_back(part);
  }
}

void Rules::Prepare(const Node& node, Rule& rule) {
  if (!node.unknown_keyword.empty()) {
    return Refuse(Cat("the keyword ", node.unknown_keyword,
                      ", which means nothing there in the schema's draft. Correct it or $schema, "
                      "or start its name with x- if it's only an annotation."));
  }
  if (node.undecided_types && node.keyword != "contains" && node.keyword != "propertyNames") {
    return Refuse(WhyUndecided(node.keyword));
  }
  rule.examined = ExaminedTypes(node);
  rule.applies_others = node.negated || !node.Applied().empty();
  rule.counts_properties = node.ranges[kProperties] != Range();
  if (node.pattern) rule.pattern = Compile(*node.pattern);
  for (const auto& [pattern, part] : node.pattern_properties) {
    rule.pattern_properties.emplace_back(Compile(pattern), part);
  }
  const auto named = [&rule](std::string_view name) -> NamedProperty& {
    const auto [entry, is_new] = rule.index_of_name.emplace(name, rule.named.size());
    return is_new ? rule.named.emplace_back(NamedProperty{name}) : rule.named[entry->second];
  };
  for (const auto& [name, part] : node.properties) named(name).node = part;
  for (const std::string& name : node.required) named(name).is_required = true;
  rule.guesses.resize(rule.named.empty() ? 0 : std::bit_ceil(8 * rule.named.size()));
  for (uint32_t index = 0; index < rule.named.size(); ++index) {
    rule.guesses[Rule::GuessOf(rule.named[index].name) % rule.guesses.size()] = index;
  }
  if (!node.constants) return;
  for (const auto& [text, _] : *node.constants) {
    std::string key;
    if (Values constant; constant.Read(text).ok()) constant.AppendKey(0, &key);
    rule.constant_bytes_max = std::max(rule.constant_bytes_max, key.size());
    rule.constants.insert(std::move(key));
  }
}

const Pattern* Rules::Compile(const std::string& pattern) {
  const auto [entry, is_new] = patterns_.try_emplace(pattern);
  if (!is_new || !status_.ok()) return &entry->second;
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kCompiledPatternBytesMax);
  const std::vector<Re2Pattern> parts = PatternsForRe2(pattern);
  bool is_valid = !parts.empty(), is_small = true;
  for (const Re2Pattern& part : parts) {
    instructions_ += ParsingCost(part.text);
    if (++pattern_count_ > kPatternsMax || instructions_ > kSchemaInstructionsMax) {
      Refuse(Cat("more than ", kPatternsMax,
                 " different patterns, or ones that are too large together. Remove some."));
      break;
    }
    entry->second.push_back({std::make_shared<RE2>(part.text, options), part.must_match});
    const RE2& compiled = *entry->second.back().compiled;
    is_valid = compiled.ok();
    is_small = compiled.error_code() != RE2::ErrorPatternTooLarge &&
               compiled.error_code() != RE2::ErrorRepeatSize &&
               compiled.ProgramSize() <= kPatternInstructionsMax;
    if (!is_valid || !is_small) break;
    instructions_ += static_cast<size_t>(compiled.ProgramSize());
  }
  const std::string name = Cat("the pattern \"", Excerpt(pattern), "\". ");
  if (!is_small) {
    Refuse(Cat(name, "It's too large. Limit a length with maxLength, and not with a count."));
  } else if (!is_valid) {
    Refuse(Cat(name,
               "Write it in ECMAScript's syntax, without backreferences, with no lookaround but a "
               "lookahead "
               "after a leading ^, and with \\p only for a category or a script."));
  }
  return &entry->second;
}

void Rules::Refuse(const std::string& why) {
  status_.Update(MakeError(Reason::kInvalidSchema, Cat("Records can't be validated with ", why)));
}

}  // namespace catamaran::schema::json
