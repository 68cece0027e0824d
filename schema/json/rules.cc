#include "schema/json/rules.h"

#include <bit>

#include "base/error.h"
#include "schema/json/pattern.h"
#include "schema/json/values.h"

namespace catamaran::schema::json {
namespace {

constexpr int64_t kCompiledPatternBytesMax = 256 << 10;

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
    return Refuse(Cat("the keyword \"", node.unknown_keyword,
                      "\", which means nothing there in the schema's draft. Correct it or $schema, "
                      "or start its name with x- if it's an annotation."));
  }
  if (node.undecided_types && node.keyword != "contains" && node.keyword != "propertyNames") {
    return Refuse(WhyUndecided(node.keyword));
  }
  rule.examined = ExaminedTypes(node);
  rule.applies_others = node.negated || !node.Applied().empty();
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
    rule.constants.insert(std::move(key));
  }
}

const RE2* Rules::Compile(const std::string& pattern) {
  if (const auto known = patterns_.find(pattern); known != patterns_.end()) return &known->second;
  if (patterns_.size() == kPatternsMax) {
    Refuse(Cat("more than ", kPatternsMax, " different patterns. Remove some."));
  }
  if (!status_.ok()) return nullptr;
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kCompiledPatternBytesMax);
  const std::optional<std::string> translated = PatternForRe2(pattern);
  const RE2& compiled =
      patterns_.try_emplace(pattern, translated.value_or(""), options).first->second;
  const std::string name = Cat("the pattern \"", Excerpt(pattern), "\". ");
  if (compiled.error_code() == RE2::ErrorPatternTooLarge ||
      compiled.error_code() == RE2::ErrorRepeatSize ||
      compiled.ProgramSize() > kPatternInstructionsMax) {
    Refuse(Cat(name, "It's too large. Limit a length with maxLength, and not with a count."));
  } else if (!translated.has_value() || !compiled.ok()) {
    Refuse(Cat(name, "Write it in ECMAScript's syntax, without lookaround and backreferences."));
  }
  return &compiled;
}

void Rules::Refuse(const std::string& why) {
  status_.Update(MakeError(Reason::kInvalidSchema, Cat("Records can't be validated with ", why)));
}

}  // namespace catamaran::schema::json
