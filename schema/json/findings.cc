#include "schema/json/findings.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"

namespace catamaran::schema::json {
namespace {

constexpr size_t kPathBytesMax = 400;

std::string NumberText(Number number) {
  if (number == std::floor(number) && std::abs(number) < 0x1p64L) {
    return Cat(number < 0 ? "-" : "", static_cast<uint64_t>(std::abs(number)));
  }
  char digits[32];
  return {digits, std::to_chars(digits, std::end(digits), static_cast<double>(number)).ptr};
}

std::string ValuesText(const Case& c) {
  if (c.constant) return Excerpt(c.constant->first);
  if (c.type == kInteger) return "an integer";
  if (c.type == kFraction) return "a number with a fraction";
  return c.type == kString ? "a string" : c.type == kArray ? "an array" : "an object";
}

template <class Test>
bool AnyNode(const Case& c, Test test) {
  return std::any_of(c.nodes.begin(), c.nodes.end(), test);
}

}  // namespace

Findings::Findings(const Comparison& comparison, std::string_view root_name)
    : path{Excerpt(root_name)},
      is_reader_newer_(comparison.is_reader_newer),
      reader_(is_reader_newer_ ? "new" : "earlier"),
      writer_(is_reader_newer_ ? "earlier" : "new") {}

void Findings::Add(std::string_view rule, std::string problem, std::string advice) {
  std::string where;
  for (const std::string& step : path) where += step;
  if (where.size() > kPathBytesMax) where.replace(0, where.size() - kPathBytesMax, "...");
  const bool is_known = std::any_of(found.begin(), found.end(), [&](const Incompatibility& other) {
    return other.path == where && other.rule == rule;
  });
  if (is_known || found.size() == kIncompatibilitiesMax) return;
  found.push_back({std::move(where), std::string(rule), std::move(problem), std::move(advice)});
}

std::string Findings::Advice(std::string_view for_new_reader,
                             std::string_view for_new_writer) const {
  return std::string(is_reader_newer_ ? for_new_reader : for_new_writer);
}

void Findings::AddDemand(std::string_view rule, std::string_view demand) {
  Add(rule,
      Cat("The ", reader_, " schema demands ", demand, ", and the ", writer_,
          " schema doesn't guarantee that."),
      Advice("Remove this demand, or make it as wide as in the earlier schema.",
             Cat("Keep ", demand, " in the new schema.")));
}

void Findings::Type(const Case& c, const Node& reader) {
  const bool is_narrowed =
      !AnyNode(c, [&](const Node* node) { return reader.types & ~node->types; });
  Add(is_narrowed ? "TYPE_NARROWED" : "TYPE_CHANGED",
      Cat("The ", writer_, " schema allows ", ValuesText(c), " here, and the ", reader_,
          " schema doesn't."),
      Advice("Keep the earlier type, alone or in a list of types, or use a new property.",
             "Allow only the earlier type, or use a new property."));
}

void Findings::Enum(const Case& c) {
  if (!c.constant)
    return AddDemand("ENUM_ARRAY_NARROWED", "a value from a list (\"enum\" or \"const\")");
  Add("ENUM_ARRAY_NARROWED",
      Cat("The ", writer_, " schema allows ", ValuesText(c), ", and the ", reader_,
          " schema doesn't list this value."),
      Advice("Keep all earlier values in \"enum\".", "Add no values to \"enum\"."));
}

void Findings::Bound(const Case& c, const Node& reader, bool is_maximum) {
  constexpr const char* kEndings[] = {"imum", "Length", "Items", "Properties"};
  const Measure measure = MeasureOf(c.type);
  const auto side = is_maximum ? &Range::high : &Range::low;
  const Limit& limit = reader.ranges[measure].*side;
  const std::string keyword =
      Cat(limit.is_exclusive ? "exclusiveM" : "m", is_maximum ? "ax" : "in", kEndings[measure]);
  std::string rule;
  for (char letter : keyword) {
    if (letter < 'a') rule += '_';
    rule += absl::ascii_toupper(static_cast<uint8_t>(letter));
  }
  const bool had_one =
      AnyNode(c, [&](const Node* node) { return node->ranges[measure].*side != Limit{}; });
  AddDemand(Cat(rule, !had_one     ? "_ADDED"
                      : is_maximum ? "_DECREASED"
                                   : "_INCREASED"),
            Cat("\"", keyword, "\": ", NumberText(is_maximum ? limit.value : -limit.value)));
}

void Findings::MultipleOf(const Case& c, const Node& reader) {
  const char* rule = "MULTIPLE_OF_ADDED";
  for (const Node* node : c.nodes) {
    if (!node->multiple_of) continue;
    rule = IsMultiple(*reader.multiple_of, *node->multiple_of) == true ? "MULTIPLE_OF_EXPANDED"
                                                                       : "MULTIPLE_OF_CHANGED";
  }
  AddDemand(rule, Cat("\"multipleOf\": ", NumberText(*reader.multiple_of)));
}

void Findings::Pattern(const Case& c, const Node& reader) {
  const bool had_one = AnyNode(c, [](const Node* node) { return node->pattern.has_value(); });
  Add(had_one ? "PATTERN_CHANGED" : "PATTERN_ADDED",
      Cat("The ", reader_, " schema demands the pattern \"", Excerpt(*reader.pattern),
          "\", and the ", writer_, " schema doesn't have the same pattern."),
      Advice("Remove the pattern, or keep the earlier one, alone or in an \"anyOf\".",
             "Keep the earlier pattern."));
}

void Findings::UniqueItems() { AddDemand("UNIQUE_ITEMS_ADDED", "\"uniqueItems\": true"); }

void Findings::Required(std::string_view rule) {
  Add(rule,
      Cat("The ", reader_, " schema requires this property, and data of the ", writer_,
          " schema can lack it."),
      Advice(
          "Remove the property from \"required\". A default doesn't help, as validators ignore it.",
          "Keep the property in \"required\"."));
}

void Findings::AddedToOpenObject(bool is_required) {
  if (is_required) return Required("REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL");
  constexpr std::string_view kLenient =
      "If producers send only the properties that their schema names, make the subject lenient: "
      "`catamaran schema settings SUBJECT --lenient` (compatibilityPolicy=LENIENT in Confluent's "
      "API). ";
  Add("OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
      Cat("Only the ", reader_, " schema names this property. The object is open in the ", writer_,
          " schema (it has no \"additionalProperties\": false), so its data can have a property of "
          "this name with any value, which the ",
          reader_, " schema would refuse."),
      Cat(kLenient,
          Advice("Otherwise, close the object with \"additionalProperties\": false from the first "
                 "version on, in a new subject: a closed object can get optional properties.",
                 "Otherwise, keep the property, or close the object with \"additionalProperties\": "
                 "false.")));
}

void Findings::Forbidden(std::string_view rule, std::string_view what) {
  Add(rule,
      Cat("The ", writer_, " schema allows ", what, ", and the ", reader_, " schema doesn't."),
      Advice(Cat("Keep allowing ", what, "."), Cat("Don't allow ", what, " in the new schema.")));
}

void Findings::Narrowed(std::string_view rule, std::string_view what) {
  Add(rule,
      Cat("The ", writer_, " schema allows values for ", what, " that the ", reader_,
          " schema might refuse."),
      Cat("Allow ", Advice("at least", "at most"),
          " the values that the earlier schema allows for ", what, "."));
}

void Findings::NoAlternative(const Case& c, bool has_similar) {
  Add(has_similar ? "COMBINED_TYPE_SUBSCHEMAS_CHANGED" : "SUM_TYPE_NARROWED",
      Cat("The ", writer_, " schema allows ", ValuesText(c), " that no single alternative of the ",
          reader_, " schema is sure to accept."),
      Advice("Keep every earlier alternative in \"oneOf\" or \"anyOf\".",
             "Add no alternative, and widen none."));
}

void Findings::Overlap() {
  Add("COMBINED_TYPE_SUBSCHEMAS_CHANGED",
      Cat("A value of the ", writer_, " schema might match two alternatives of the ", reader_,
          " schema, and \"oneOf\" refuses such a value."),
      Advice(
          "Use \"anyOf\", or tell the alternatives apart by a required property with a \"const\".",
          "Keep the earlier \"oneOf\"."));
}

void Findings::Negation() {
  AddDemand("NOT_TYPE_EXTENDED", "that the value doesn't match \"not\"");
}

void Findings::Condition(const Node& reader) {
  if (reader.keyword == "if")
    return AddDemand("CONDITION_CHANGED", "the \"then\" or \"else\" of an \"if\"");
  AddDemand(
      reader.keyword == "dependentRequired" ? "DEPENDENCY_ARRAY_ADDED" : "DEPENDENCY_SCHEMA_ADDED",
      Cat("the dependencies of the property \"", Excerpt(*reader.condition->required.begin()),
          "\""));
}

void Findings::Undecided(const Node& reader) {
  Add("KEYWORD_NOT_COMPARABLE",
      Cat("The ", reader_, " schema has \"", reader.keyword, "\", and the ", writer_,
          " schema differs here. The registry can't tell whether that is compatible."),
      Advice("Leave this part of the schema unchanged, or remove the keyword.",
             "Leave this part of the schema unchanged."));
}

void Findings::TooComplex() {
  Add("TOO_COMPLEX", "The schemas are too deep, or have too many alternatives, to be compared.",
      "Change less in one version, or use fewer nested \"anyOf\" and \"oneOf\".");
}

}  // namespace catamaran::schema::json
