#include "schema/json/cases.h"

#include <algorithm>

namespace catamaran::schema::json {
namespace {

// Returns false if it's there already.
bool AddOnce(Nodes& nodes, const Node* node) {
  if (std::find(nodes.begin(), nodes.end(), node) != nodes.end()) return false;
  nodes.push_back(node);
  return true;
}

void RoundToInteger(Limit& limit) {
  limit = {limit.is_exclusive ? std::ceil(limit.value) - 1 : std::floor(limit.value)};
}

Range RangeOf(const Case& c) {
  if (c.constant) return {{-c.constant->second.measure}, {c.constant->second.measure}};
  const Measure measure = MeasureOf(c.type);
  Range range;
  if (measure != kAmount) range.low = {0};
  for (const Node* node : c.nodes) {
    range.Tighten(node->ranges[measure]);
    if (measure == kProperties) range.low.Tighten({-Number(node->required.size())});
    if (measure == kItems && node->other_items && node->other_items->types == 0) {
      range.high.Tighten({Number(node->first_items.size())});
    }
  }
  if (c.type == kInteger) {
    RoundToInteger(range.low);
    RoundToInteger(range.high);
  }
  return range;
}

const Constants& NullAndBooleans() {
  static const auto& constants =
      *new Constants{{"null", {kNull}}, {"false", {kBoolean}}, {"true", {kBoolean}}};
  return constants;
}

}  // namespace

bool Cases::All(const Sent& sent, Visit visit) {
  Case start;
  start.is_lenient = sent.is_lenient;
  AddConditional(start, sent.conditional);
  return AllWith(std::move(start), sent.nodes, visit);
}

bool Cases::AllWith(Case start, Nodes more, Visit visit) {
  const size_t decided = start.nodes.size();
  std::vector<Draft> drafts;
  drafts.push_back({std::move(start), std::move(more), decided});
  while (!drafts.empty() && prover_.Spend(2)) {
    Draft draft = std::move(drafts.back());
    drafts.pop_back();
    Absorb(draft);
    if (draft.c.type == 0) continue;
    const Node* choice = nullptr;
    while (!choice && draft.decided < draft.c.nodes.size()) {
      const Node* node = draft.c.nodes[draft.decided++];
      if (!node->any_of.empty() || !node->one_of.empty()) choice = node;
    }
    if (!choice) {
      if (!AllOfEachType(draft.c, visit)) return false;
      continue;
    }
    for (const Node* branch : choice->Applied()) {
      if (!prover_.Spend(20 + draft.c.nodes.size() + draft.c.conditional.size())) return false;
      drafts.push_back({draft.c, {branch}, draft.decided});
      if (!choice->one_of.empty()) drafts.back().c.choices.emplace_back(choice, branch);
    }
  }
  return !prover_.IsExhausted();
}

void Cases::Absorb(Draft& draft) {
  Case& c = draft.c;
  while (!draft.pending.empty() && prover_.Spend(1 + c.nodes.size() / 32)) {
    const Node* node = draft.pending.back();
    draft.pending.pop_back();
    if (!AddOnce(c.nodes, node)) continue;
    c.type &= node->types;
    if (node->undecided_types == kAnyType) c.is_lenient = false;  // its names are unknown
    if (node->multiple_of && IsMultiple(*node->multiple_of, 1) == true) c.type &= ~kFraction;
    if (node->negated && prover_.AllowsAll(*node->negated)) c.type = 0;
    prover_.Spend(node->all_of.size());
    draft.pending.insert(draft.pending.end(), node->all_of.begin(), node->all_of.end());
    if (node->condition) AddConditional(c, node->Applied());
  }
}

void Cases::AddConditional(Case& c, Nodes nodes) {
  while (c.is_lenient && !nodes.empty() && prover_.Spend(1 + c.conditional.size() / 32)) {
    const Node* node = nodes.back();
    nodes.pop_back();
    if (!AddOnce(c.conditional, node)) continue;
    for (const Node* part : node->Applied()) nodes.push_back(part);
  }
}

bool Cases::AllOfEachType(Case& c, Visit visit) {
  if (c.constant) return VisitUnlessEmpty(c, visit);
  const Types types = c.type;
  const auto listing = std::find_if(c.nodes.begin(), c.nodes.end(),
                                    [](const Node* node) { return node->constants.has_value(); });
  const bool is_listed = listing != c.nodes.end();
  for (Types type : {kObject, kArray, kString, kInteger, kFraction}) {
    c.type = type;
    if (!is_listed && (types & type) && !VisitUnlessEmpty(c, visit)) return false;
  }
  c.is_lenient = false;  // a constant object has properties that no keyword names
  for (const auto& constant : is_listed ? *(*listing)->constants : NullAndBooleans()) {
    c.type = constant.second.type;
    c.constant = &constant;
    if (!prover_.Spend(1) || ((types & c.type) && !VisitUnlessEmpty(c, visit))) return false;
  }
  return true;
}

bool Cases::VisitUnlessEmpty(Case& c, Visit visit) {
  if (!prover_.Spend(1 + c.nodes.size())) return false;
  c.range = RangeOf(c);
  for (const Node* node : c.nodes) {
    if (Violates(c, *node)) return true;
  }
  return visit(c);
}

bool Cases::Violates(const Case& c, const Node& node) {
  if (!(c.type & node.types)) return true;
  Range range = c.range;
  if (c.type != kNull && c.type != kBoolean) range.Tighten(node.ranges[MeasureOf(c.type)]);
  if (range.IsEmpty()) return true;
  if (!c.constant) {
    return node.constants && prover_.Spend(node.weight) &&
           std::none_of(node.constants->begin(), node.constants->end(),
                        [&](const auto& constant) { return constant.second.type == c.type; });
  }
  const auto& [text, constant] = *c.constant;
  if (node.constants && prover_.SpendOn(text) && !node.constants->contains(text)) return true;
  if (node.pattern && c.type == kString)
    return prover_.Matches(*node.pattern, constant.string) == false;
  return node.multiple_of && (c.type & (kInteger | kFraction)) &&
         IsMultiple(constant.measure, *node.multiple_of) == false;
}

std::optional<bool> Cases::Matches(const std::string& pattern, const Property& property) {
  prover_.SpendOn(pattern);
  for (const std::string* matched : property.matched) {
    if (*matched == pattern) return true;
    if (prover_.SpendOn(*matched) && !CanOverlap(*matched, pattern)) return false;
  }
  for (const Node* node : property.unmatched) {
    if (prover_.SpendOn(pattern) && node->pattern_properties.contains(pattern)) return false;
  }
  return property.name ? prover_.Matches(pattern, *property.name) : std::nullopt;
}

bool Cases::Collect(const Node& node, const Property& property, Nodes* sure, Nodes* possible) {
  if (!prover_.SpendOn(property.name ? std::string_view(*property.name) : "")) return true;
  const size_t sure_before = sure->size();
  bool can_match = false;
  for (const auto& [pattern, schema] : node.pattern_properties) {
    const std::optional<bool> matches = Matches(pattern, property);
    if (matches != false) can_match = true;
    if (matches == true) sure->push_back(schema);
    if (!matches) possible->push_back(schema);
  }
  if (property.name) {
    const auto listed = node.properties.find(*property.name);
    if (listed != node.properties.end()) sure->push_back(listed->second);
  }
  if (sure->size() > sure_before) return true;
  const Node* others = node.other_properties;
  if (others) (can_match ? possible : sure)->push_back(others);
  return can_match || (property.name && node.required.contains(*property.name)) ||
         (others && others->types != 0 && !prover_.AllowsAll(*others));
}

std::optional<Sent> Cases::PropertyOf(const Case& c, const Property& property) {
  Sent sent{{}, c.is_lenient, {}};
  bool is_named = false;
  for (const Node* node : c.nodes)
    is_named |= Collect(*node, property, &sent.nodes, &sent.conditional);
  for (const Node* node : c.conditional) {
    is_named |= Collect(*node, property, &sent.conditional, &sent.conditional);
  }
  if (c.is_lenient && !is_named) return std::nullopt;
  if (!c.is_lenient) sent.conditional.clear();
  return sent;
}

Sent Cases::ItemOf(const Case& c, size_t index) {
  const auto items = [&](const Nodes& arrays) {
    prover_.Spend(arrays.size());
    Nodes found;
    for (const Node* node : arrays) {
      const Node* item =
          index < node->first_items.size() ? node->first_items[index] : node->other_items;
      if (item) found.push_back(item);
    }
    return found;
  };
  return {items(c.nodes), c.is_lenient, items(c.conditional)};
}

}  // namespace catamaran::schema::json
