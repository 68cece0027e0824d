#include "schema/json/compatibility.h"

#include <algorithm>
#include <map>

#include "schema/json/cases.h"
#include "schema/json/findings.h"
#include "schema/json/prover.h"

namespace catamaran::schema::json {
namespace {

constexpr size_t kProofDepthMax = 300;        // for the stack
constexpr size_t kDiscriminatorDepthMax = 2;  // how deep a property that tells objects apart can be
constexpr size_t kFindingSteps = 50;

bool IsListed(const Case& c, const std::string& name) {
  return std::any_of(c.nodes.begin(), c.nodes.end(),
                     [&](const Node* node) { return node->properties.contains(name); });
}

bool IsRequired(const Case& c, const std::string& name) {
  return std::any_of(c.nodes.begin(), c.nodes.end(),
                     [&](const Node* node) { return node->required.contains(name); });
}

// In every method, true is a proof, and false is only the lack of one.
class Comparer {
 public:
  Comparer(const Comparison& comparison, std::string_view root_name)
      : findings_(comparison, root_name) {}

  std::vector<Incompatibility> Run(const Sent& sent, const Node& reader) {
    const bool fits = Fits(sent, reader);
    if (prover_.IsExhausted() || (!fits && findings_.found.empty())) findings_.TooComplex();
    return std::move(findings_.found);
  }

 private:
  enum class Verdict : uint8_t { kFits, kFails, kReported };
  using Verdicts = std::map<std::pair<const Node*, Sent>, Verdict>;

  // Whether a failure is reported, and so whether to look for more after it.
  bool IsReporting() const {
    return !is_quiet_ && findings_.found.size() < kIncompatibilitiesMax && !prover_.IsExhausted();
  }

  // Adds a finding, and returns false.
  template <class Method, class... Arguments>
  bool Fail(Method method, const Arguments&... arguments) {
    if (IsReporting() && prover_.Spend(kFindingSteps)) (findings_.*method)(arguments...);
    return false;
  }

  // Adds a result to `all`. Returns whether to continue.
  bool Keep(bool result, bool& all) const {
    all = all && result && !prover_.IsExhausted();
    return all || IsReporting();
  }

  bool Quietly(absl::FunctionRef<bool()> prove) {
    const bool was_quiet = std::exchange(is_quiet_, true);
    const bool result = prove();
    is_quiet_ = was_quiet;
    return result;
  }

  bool At(std::string step, absl::FunctionRef<bool()> prove) {
    findings_.path.push_back(std::move(step));
    const bool result = prove();
    findings_.path.pop_back();
    return result;
  }

  bool Deeper(absl::FunctionRef<bool()> prove) {
    if (depth_ == kProofDepthMax) prover_.Spend(kStepsMax);
    if (!prover_.Spend(1)) return false;
    ++depth_;
    const bool result = prove();
    --depth_;
    return result;
  }

  bool HasSame(const Nodes& nodes, const Node& reader) {
    return std::any_of(nodes.begin(), nodes.end(),
                       [&](const Node* node) { return prover_.IsSame(*node, reader); });
  }

  // A question that comes up again while it's open is about a smaller value, so by induction the
  // answer can be assumed. If it turns out wrong, all that was proved since then is forgotten.
  bool Fits(const Sent& sent, const Node& reader) {
    if (HasSame(sent.nodes, reader) || prover_.AllowsAll(reader)) return true;
    if (!prover_.Spend(10 + sent.nodes.size() + sent.conditional.size())) return false;
    const auto [entry, is_new] = verdicts_.try_emplace({&reader, sent}, Verdict::kFits);
    if (!is_new && (entry->second != Verdict::kFails || !IsReporting())) {
      return entry->second == Verdict::kFits;
    }
    const size_t proved_before = proved_.size();
    entry->second = Verdict::kFits;
    bool all = true;
    if (cases_.All(sent, [&](const Case& c) { return Keep(Accepts(c, reader), all); }) && all) {
      proved_.push_back(entry);
      return true;
    }
    for (; proved_.size() > proved_before; proved_.pop_back()) verdicts_.erase(proved_.back());
    entry->second = is_quiet_ ? Verdict::kFails : Verdict::kReported;
    return false;
  }

  bool FitsQuietly(const Sent& sent, const Node& reader) {
    return Quietly([&] { return Fits(sent, reader); });
  }

  bool Accepts(const Case& c, const Node& reader) {
    if (HasSame(c.nodes, reader)) return true;
    if (!(c.type & reader.types)) return Fail(&Findings::Type, c, reader);
    return Deeper([&] {
      bool all = true;
      for (auto check :
           {&Comparer::AcceptsScalar, &Comparer::AcceptsRange, &Comparer::AcceptsRequired,
            &Comparer::AcceptsListedProperties, &Comparer::AcceptsOtherProperties,
            &Comparer::AcceptsItems, &Comparer::AcceptsAllOf, &Comparer::AcceptsAlternative,
            &Comparer::AcceptsNegation, &Comparer::AcceptsCondition}) {
        if (!Keep((this->*check)(c, reader), all)) break;
      }
      return all;
    });
  }

  bool AcceptsQuietly(const Case& c, const Node& reader) {
    return Quietly([&] { return Accepts(c, reader); });
  }

  bool AcceptsScalar(const Case& c, const Node& reader) {
    if (c.type & reader.undecided_types) return Fail(&Findings::Undecided, reader);
    if (reader.constants && !(c.constant && prover_.SpendOn(c.constant->first) &&
                              reader.constants->contains(c.constant->first))) {
      return Fail(&Findings::Enum, c);
    }
    if (reader.pattern && c.type == kString && !Matches(c, *reader.pattern)) {
      return Fail(&Findings::Pattern, c, reader);
    }
    if (reader.multiple_of && (c.type & (kInteger | kFraction)) &&
        !Divides(c, *reader.multiple_of)) {
      return Fail(&Findings::MultipleOf, c, reader);
    }
    return true;
  }

  bool Matches(const Case& c, const std::string& pattern) {
    for (const Node* node : c.nodes) {
      if (prover_.SpendOn(pattern) && node->pattern == pattern) return true;
    }
    return c.constant && prover_.Matches(pattern, c.constant->second.string) == true;
  }

  static bool Divides(const Case& c, Number factor) {
    for (const Node* node : c.nodes) {
      if (node->multiple_of && IsMultiple(*node->multiple_of, factor) == true) return true;
    }
    if (c.constant && IsMultiple(c.constant->second.measure, factor) == true) return true;
    return c.type == kInteger && IsMultiple(1, factor) == true;
  }

  bool AcceptsRange(const Case& c, const Node& reader) {
    if (c.type == kNull || c.type == kBoolean) return true;
    const Range& range = reader.ranges[MeasureOf(c.type)];
    bool all = true;
    if (range.low.IsTighterThan(c.range.low)) all = Fail(&Findings::Bound, c, reader, false);
    if (range.high.IsTighterThan(c.range.high)) all = Fail(&Findings::Bound, c, reader, true);
    return all;
  }

  // Whether the writer's schema says nothing about the values.
  bool IsOpen(const Sent& sent) {
    return std::all_of(sent.nodes.begin(), sent.nodes.end(),
                       [&](const Node* node) { return prover_.AllowsAll(*node); });
  }

  bool AcceptsRequired(const Case& c, const Node& reader) {
    if (c.type != kObject) return true;
    if (!prover_.Spend((reader.required.size() + reader.weight) * c.nodes.size())) return false;
    bool all = true;
    for (const std::string& name : reader.required) {
      if (IsRequired(c, name)) continue;
      if (!IsReporting()) return false;
      const std::optional<Sent> sent = cases_.PropertyOf(c, {&name});
      const char* rule = IsListed(c, name) ? "REQUIRED_ATTRIBUTE_ADDED"
                         : !sent || IsOpen(*sent)
                             ? "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"
                             : "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL";
      all = At(Cat(".", Excerpt(name)), [&] { return Fail(&Findings::Required, rule); });
    }
    return all;
  }

  bool AcceptsListedProperties(const Case& c, const Node& reader) {
    if (c.type != kObject) return true;
    std::set<std::string> names;
    const auto add = [&](const Node& node) {
      for (const auto& [name, _] : node.properties) {
        if (prover_.SpendOn(name)) names.insert(name);
      }
      for (const std::string& name : node.required) {
        if (prover_.SpendOn(name)) names.insert(name);
      }
    };
    add(reader);
    if (reader.other_properties || !reader.pattern_properties.empty()) {
      for (const Node* node : c.nodes) add(*node);
      for (const Node* node : c.conditional) add(*node);
    }
    bool all = true;
    for (const std::string& name : names) {
      const bool fits =
          At(Cat(".", Excerpt(name)), [&] { return AcceptsProperty(c, reader, name); });
      if (!Keep(fits, all)) break;
    }
    return all;
  }

  bool AcceptsProperty(const Case& c, const Node& reader, const std::string& name) {
    const auto listed = reader.properties.find(name);
    bool is_other = listed == reader.properties.end();
    if (!is_other && !PropertyFits(c, reader, {&name}, *listed->second)) return false;
    for (const auto& [pattern, schema] : reader.pattern_properties) {
      const std::optional<bool> matches = prover_.Matches(pattern, name);
      if (matches == true) is_other = false;
      if (matches != false && !PropertyFits(c, reader, {&name, {&pattern}}, *schema)) return false;
    }
    return !is_other || !reader.other_properties ||
           PropertyFits(c, reader, {&name, {}, {&reader}}, *reader.other_properties);
  }

  // `schema` is one that `reader` has for the named property.
  bool PropertyFits(const Case& c, const Node& reader, const Property& property,
                    const Node& schema) {
    const std::optional<Sent> sent = cases_.PropertyOf(c, property);
    if (!sent) return true;
    const std::string& name = *property.name;
    const bool is_written = IsListed(c, name), is_read = reader.properties.contains(name);
    if (is_written && is_read) return Fits(*sent, schema);
    if (FitsQuietly(*sent, schema)) return true;
    if (is_read && IsOpen(*sent) && !c.is_lenient && !IsRequired(c, name)) {
      return Fail(&Findings::AddedToOpenObject, reader.required.contains(name));
    }
    if (schema.types == 0) {
      return Fail(&Findings::Forbidden, "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                  "this property");
    }
    return Fail(&Findings::Narrowed,
                is_read ? "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
                        : "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                "this property");
  }

  // The properties that neither schema lists.
  bool AcceptsOtherProperties(const Case& c, const Node& reader) {
    if (c.type != kObject) return true;
    for (const auto& [pattern, schema] : reader.pattern_properties) {
      if (!OthersFit(c, {nullptr, {&pattern}}, *schema, /*is_quiet=*/true)) {
        return Fail(&Findings::Narrowed, "PATTERN_PROPERTIES_NARROWED",
                    Cat("the properties that match \"", Excerpt(pattern), "\""));
      }
    }
    const Node* others = reader.other_properties;
    if (!others) return true;
    const Property rest{nullptr, {}, {&reader}};
    if (OthersFit(c, rest, *others, /*is_quiet=*/true)) return true;
    if (others->types == 0) {
      return Fail(&Findings::Forbidden, "ADDITIONAL_PROPERTIES_REMOVED", "additional properties");
    }
    Fail(&Findings::Narrowed, "ADDITIONAL_PROPERTIES_NARROWED", "additional properties");
    // The values of a map can be objects, and the change deep inside of them.
    if (IsReporting()) At(".*", [&] { return OthersFit(c, rest, *others, /*is_quiet=*/false); });
    return false;
  }

  // Each such property matches one of the writer's patterns, or none.
  bool OthersFit(const Case& c, const Property& property, const Node& schema, bool is_quiet) {
    const auto fits = [&](const Property& part) {
      const std::optional<Sent> sent = cases_.PropertyOf(c, part);
      return !sent || (is_quiet ? FitsQuietly(*sent, schema) : Fits(*sent, schema));
    };
    bool must_match = false;
    for (const Node* node : c.nodes) {
      for (const auto& [pattern, _] : node->pattern_properties) {
        const std::optional<bool> matches = cases_.Matches(pattern, property);
        if (matches == true) must_match = true;
        Property part = property;
        part.matched.push_back(&pattern);
        if (prover_.IsExhausted() || (matches != false && !fits(part))) return false;
      }
    }
    Property rest = property;
    rest.unmatched.insert(rest.unmatched.end(), c.nodes.begin(), c.nodes.end());
    return must_match || fits(rest);
  }

  bool AcceptsItems(const Case& c, const Node& reader) {
    if (c.type != kArray) return true;
    bool is_unique = c.range.high.value <= 1;
    size_t written = 0;
    for (const Node* node : c.nodes) {
      is_unique |= node->has_unique_items;
      written = std::max(written, node->first_items.size());
    }
    bool all = !reader.has_unique_items || is_unique || Fail(&Findings::UniqueItems);
    size_t last = std::max(written, reader.first_items.size());  // it stands for all later ones
    for (const Node* node : c.conditional) last = std::max(last, node->first_items.size());
    for (size_t i = 0; i <= last && Number(i) < c.range.high.value && prover_.Spend(1); ++i) {
      const bool fits = At(i < last ? Cat("[", i, "]") : "[]",
                           [&] { return AcceptsItem(c, reader, i, written); });
      if (!Keep(fits, all)) break;
    }
    return all;
  }

  // The writer lists the first `written` items.
  bool AcceptsItem(const Case& c, const Node& reader, size_t index, size_t written) {
    const bool is_written = index < written, is_read = index < reader.first_items.size();
    const Node* schema = is_read ? reader.first_items[index] : reader.other_items;
    if (!schema) return true;
    const Sent sent = cases_.ItemOf(c, index);
    if (is_written == is_read && schema->types != 0) return Fits(sent, *schema);
    if (FitsQuietly(sent, *schema)) return true;
    if (schema->types == 0) {
      return is_written
                 ? Fail(&Findings::Forbidden, "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL", "this item")
                 : Fail(&Findings::Forbidden, "ADDITIONAL_ITEMS_REMOVED", "additional items");
    }
    const char* rule = is_written     ? "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
                       : IsOpen(sent) ? "ITEM_ADDED_TO_OPEN_CONTENT_MODEL"
                                      : "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL";
    return Fail(&Findings::Narrowed, rule, "this item");
  }

  bool AcceptsAllOf(const Case& c, const Node& reader) {
    bool all = true;
    for (const Node* part : reader.all_of) {
      if (!Keep(Accepts(c, *part), all)) break;
    }
    return all;
  }

  bool AcceptsAlternative(const Case& c, const Node& reader) {
    if (reader.any_of.empty() && reader.one_of.empty()) return true;
    Nodes similar, possible;
    for (const Node* branch : reader.Applied()) {
      if (HasType(*branch, c.type)) similar.push_back(branch);
    }
    for (const Node* branch : similar) {
      if (similar.size() == 1 || !Excludes(c, *branch, 0)) possible.push_back(branch);
    }
    if (possible.size() == 1) return Accepts(c, *possible[0]);
    const auto match = std::find_if(possible.begin(), possible.end(),
                                    [&](const Node* branch) { return AcceptsQuietly(c, *branch); });
    if (match == possible.end()) return Fail(&Findings::NoAlternative, c, !possible.empty());
    for (const Node* other : possible) {
      if (reader.any_of.empty() && other != *match && !IsRuledOut(c, *other))
        return Fail(&Findings::Overlap);
    }
    return true;
  }

  // A quick look: false proves that the node refuses the type.
  bool HasType(const Node& node, Types type) {
    prover_.Spend(1);
    return (node.types & type) && (node.all_of.empty() || HasType(*node.all_of[0], type));
  }

  bool AcceptsNegation(const Case& c, const Node& reader) {
    return !reader.negated || Excludes(c, *reader.negated, 0) || IsRuledOut(c, *reader.negated) ||
           Fail(&Findings::Negation);
  }

  bool AcceptsCondition(const Case& c, const Node& reader) {
    if (!reader.condition) return true;
    Nodes if_true = {reader.condition}, if_false;
    for (const Node* node : c.nodes) {
      if (!node->condition || !prover_.IsSame(*node->condition, *reader.condition)) continue;
      if (node->then) if_true.push_back(node->then);
      if (node->otherwise) if_false.push_back(node->otherwise);
    }
    const auto holds = [&](const Nodes& known, const Node* branch) {
      return !branch || cases_.AllWith(c, known, [&](const Case& part) {
        return AcceptsQuietly(part, *branch);
      });
    };
    return ((Excludes(c, *reader.condition, 0) || holds(if_true, reader.then)) &&
            (holds(if_false, reader.otherwise) || AcceptsQuietly(c, *reader.condition))) ||
           Fail(&Findings::Condition, reader);
  }

  // Whether no value of the case is valid for `node`, which is `level` properties deep.
  bool Excludes(const Case& c, const Node& node, size_t level) {
    if (cases_.Violates(c, node)) return prover_.Spend(1);
    const auto excludes = [&](const Node* part) { return Excludes(c, *part, level); };
    const auto excludes_all = [&](const Nodes& branches) {
      return !branches.empty() && std::all_of(branches.begin(), branches.end(), excludes);
    };
    return Deeper([&] {
      return std::any_of(node.all_of.begin(), node.all_of.end(), excludes) ||
             excludes_all(node.any_of) || excludes_all(node.one_of) ||
             (node.negated && AcceptsQuietly(c, *node.negated)) ||
             (c.type == kObject && level < kDiscriminatorDepthMax &&
              HasDiscriminator(c, node, level));
    });
  }

  // A property that one side requires, and for which the two sides share no value.
  bool HasDiscriminator(const Case& c, const Node& node, size_t level) {
    const auto discriminates = [&](const std::string& name) {
      const auto listed = node.properties.find(name);
      const Node* schema = listed != node.properties.end()   ? listed->second
                           : node.pattern_properties.empty() ? node.other_properties
                                                             : nullptr;
      const std::optional<Sent> sent = cases_.PropertyOf(c, {&name});
      return !sent || cases_.All(*sent, [&](const Case& part) {
        return schema && Excludes(part, *schema, level + 1);
      });
    };
    if (std::any_of(node.required.begin(), node.required.end(), discriminates)) return true;
    for (const Node* writer : c.nodes) {
      for (const std::string& name : writer->required) {
        if (!prover_.SpendOn(name)) return false;
        if (!node.required.contains(name) && discriminates(name)) return true;
      }
    }
    return false;
  }

  // Whether the writer's own `not` or `oneOf` refuses all that is valid for `node`.
  bool IsRuledOut(const Case& c, const Node& node) {
    Nodes refused;
    for (const Node* writer : c.nodes) {
      if (writer->negated) refused.push_back(writer->negated);
    }
    for (const auto& [choice, match] : c.choices) {
      std::remove_copy(choice->one_of.begin(), choice->one_of.end(), std::back_inserter(refused),
                       match);
    }
    if (!prover_.Spend(c.nodes.size() + refused.size())) return false;
    return HasSame(refused, node) ||
           std::any_of(refused.begin(), refused.end(),
                       [&](const Node* wider) { return FitsQuietly({{&node}}, *wider); });
  }

  Prover prover_;
  Cases cases_{&prover_};
  Findings findings_;
  Verdicts verdicts_;
  std::vector<Verdicts::iterator> proved_;
  bool is_quiet_ = false;
  size_t depth_ = 0;
};

}  // namespace

std::vector<Incompatibility> Compare(const Node& reader, const Node& writer,
                                     const Comparison& comparison, std::string_view root_name) {
  return Comparer(comparison, root_name).Run({{&writer}, comparison.is_lenient}, reader);
}

}  // namespace catamaran::schema::json
