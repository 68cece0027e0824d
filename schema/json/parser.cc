#include "schema/json/parser.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "schema/json/drafts.h"
#include "schema/json/unevaluated.h"
#include "schema/json/uri.h"
#include "schema/json_tree.h"

namespace catamaran::schema::json {
namespace {

constexpr size_t kUriBytesMax = 1024;

const Json::object_t& MembersOf(const Json& object) {
  return *object.get_ptr<const Json::object_t*>();
}
const std::string& StringOf(const Json& string) { return *string.get_ptr<const std::string*>(); }

void SortMembers(Json& json) {
  if (!json.is_structured()) return;
  for (Json& part : json) SortMembers(part);
  auto* members = json.get_ptr<Json::object_t*>();
  if (!members) return;
  std::map<std::string, Json*> by_name;
  for (auto& [name, value] : *members) by_name[name] = &value;
  Json::object_t sorted;
  sorted.reserve(members->size());
  for (auto& [name, value] : by_name) sorted.emplace_back(name, std::move(*value));
  members->swap(sorted);
}

// A member of a sorted object, or an element of an array.
const Json* PartOf(const Json& json, std::string_view name) {
  if (json.is_array()) {
    const size_t index = ParseNumber<size_t>(name).value_or(json.size());
    return index < json.size() ? &json[index] : nullptr;
  }
  if (!json.is_object()) return nullptr;
  const Json::object_t& members = MembersOf(json);
  const auto found = std::partition_point(members.begin(), members.end(),
                                          [&](const auto& member) { return member.first < name; });
  return found != members.end() && found->first == name ? &found->second : nullptr;
}

Number NumberOf(const Json& number) {
  if (number.is_number_unsigned()) return number.get<uint64_t>();
  if (number.is_number_integer()) return number.get<int64_t>();
  return number.get<double>();
}

// 1.0 equals 1.
void UnifyNumbers(Json& json) {
  if (json.is_structured()) {
    for (Json& part : json) UnifyNumbers(part);
  } else if (json.is_number_float() && IsWhole(NumberOf(json))) {
    const Number number = NumberOf(json);
    if (number >= 0 && number < 0x1p64L) json = static_cast<uint64_t>(number);
    if (number < 0 && number >= -0x1p63L) json = static_cast<int64_t>(number);
  }
}

std::pair<std::string, Constant> ConstantOf(Json json) {
  UnifyNumbers(json);
  Constant constant;
  if (json.is_boolean()) constant.type = kBoolean;
  if (json.is_number()) constant = {IsWhole(NumberOf(json)) ? kInteger : kFraction, NumberOf(json)};
  if (json.is_structured()) constant = {json.is_array() ? kArray : kObject, Number(json.size())};
  if (json.is_string()) {
    constant = {kString, 0, StringOf(json)};
    for (char c : constant.string) constant.measure += (c & 0xc0) != 0x80;  // code points
  }
  return {json.dump(), std::move(constant)};
}

Types TypesNamed(const Json& name) {
  constexpr std::pair<std::string_view, Types> kNames[] = {
      {"null", kNull},       {"boolean", kBoolean},
      {"integer", kInteger}, {"number", kInteger | kFraction},
      {"string", kString},   {"array", kArray},
      {"object", kObject}};
  for (const auto& [known, types] : kNames) {
    if (name.is_string() && StringOf(name) == known) return types;
  }
  return 0;
}

size_t WeightOf(const Demands& demands) {
  constexpr size_t kStepBytes = 64;
  size_t bytes = demands.detail.size() + (demands.pattern ? demands.pattern->size() : 0);
  for (const std::string& name : demands.required) bytes += kStepBytes / 4 + name.size();
  if (demands.constants) {
    for (const auto& [text, _] : *demands.constants) bytes += kStepBytes / 4 + text.size();
  }
  return bytes / kStepBytes;
}

// What a keyword's value must be.
struct Shape {
  const char* name;
  bool (*fits)(const Json&);
};
constexpr Shape kAnyShape{"", [](const Json&) { return true; }};
constexpr Shape kStringShape{"a string", [](const Json& j) { return j.is_string(); }};
constexpr Shape kBooleanShape{"true or false", [](const Json& j) { return j.is_boolean(); }};
constexpr Shape kNumberShape{"a number", [](const Json& j) { return j.is_number(); }};
constexpr Shape kObjectShape{"an object", [](const Json& j) { return j.is_object(); }};
constexpr Shape kArrayShape{"an array", [](const Json& j) { return j.is_array(); }};
constexpr Shape kBranchesShape{"an array of at least one schema",
                               [](const Json& j) { return j.is_array() && !j.empty(); }};
constexpr Shape kFactorShape{"a number above 0",
                             [](const Json& j) { return j.is_number() && NumberOf(j) > 0; }};
constexpr Shape kCountShape{"an integer of at least 0", [](const Json& j) {
                              return j.is_number() && NumberOf(j) >= 0 && IsWhole(NumberOf(j));
                            }};
constexpr Shape kNamesShape{"an array of strings", [](const Json& j) {
                              return j.is_array() &&
                                     std::all_of(j.begin(), j.end(), kStringShape.fits);
                            }};
constexpr Shape kTypesShape{
    "null, boolean, integer, number, string, array or object in quotes, or an array of these",
    [](const Json& j) {
      return j.is_array() ? std::all_of(j.begin(), j.end(), TypesNamed) : TypesNamed(j) != 0;
    }};

// A document, or a part of one that has an `$id`. References are relative to it.
struct Resource {
  const Json* json;
  std::string uri;
  unsigned drafts;
  std::map<std::string, const Json*> anchors;
};

// A schema while it's read.
struct Place {
  const Json& json;
  Resource* resource;
  Node& node;
  mutable std::vector<const Json*> read = {};  // the values of the keywords that were looked at
};

struct Reference {
  Node* from;
  size_t slot;  // in `all_of`
  Resource* resource;
  std::string_view keyword, target;
};

// Keeps the first problem and reads on, so that the readers of keywords needn't return errors.
class GraphParser {
 public:
  explicit GraphParser(Graph* graph) : graph_(*graph) {}

  // The first document is the root. `json` is sorted, and outlives the parser.
  void AddDocument(const std::string& name, const Json& json) {
    const unsigned drafts = resources_.empty() ? kAnyDraft : resources_.front().drafts;
    Resource* resource = AddResource(json, drafts);
    documents_.push_back(&json);
    path_ = {Cat(name, "#")};
    Name(resource, ResolveUri("", name));
    Read(json, resource);
    by_uri_.emplace(ResolveUri(resources_.front().uri, name), resource);
  }

  absl::Status Finish() {
    for (size_t i = 0; i < references_.size() && problem_.empty(); ++i) Link(references_[i]);
    if (problem_.empty() && !unevaluated_.empty())
      ResolveUnevaluated(unevaluated_, graph_.emplace_back());
    size_t index = 0;
    for (Node& node : graph_) {
      node.index = index++;
      node.weight = WeightOf(node);
      if (problem_.empty()) ChainLength(node, 0);
    }
    return problem_.empty() ? absl::OkStatus() : MakeError(Reason::kInvalidSchema, problem_);
  }

 private:
  void Fail(std::string problem) {
    if (problem_.empty()) problem_ = std::move(problem);
  }

  void FailHere(std::string_view step, std::string_view expected) {
    if (!problem_.empty()) return;
    std::string where;
    for (const std::string& earlier : path_) where += Cat(Excerpt(earlier), "/");
    if (step.empty()) where.pop_back();
    Fail(Cat("The JSON Schema isn't valid: ", where, Excerpt(step), " must be ", expected, "."));
  }

  Node& NewNode() {
    if (graph_.size() == kNodesMax) {
      Fail(Cat("The schema and its dependencies have more than ", kNodesMax,
               " subschemas. Remove definitions or references that it doesn't need."));
    }
    return graph_.emplace_back();
  }

  Node& NewPart(const Place& place, std::string_view keyword = "") {
    Node& part = NewNode();
    part.keyword = keyword;
    place.node.all_of.push_back(&part);
    return part;
  }

  Resource* AddResource(const Json& json, unsigned drafts) {
    return &resources_.emplace_back(Resource{&json, "", drafts, {}});
  }

  // Earlier names stay valid.
  void Name(Resource* resource, std::string uri) {
    if (uri.size() > kUriBytesMax) FailHere("$id", Cat("at most ", kUriBytesMax, " bytes long"));
    by_uri_.emplace(uri, resource);
    resource->uri = std::move(uri);
  }

  // Null if the keyword is missing or wrong, or if the schema's draft doesn't have it.
  const Json* Get(const Place& place, std::string_view keyword, const Shape& shape,
                  unsigned drafts = kAnyDraft) {
    const Json* value = place.resource->drafts & drafts ? PartOf(place.json, keyword) : nullptr;
    if (value) place.read.push_back(value);
    if (!value || shape.fits(*value)) return value;
    FailHere(keyword, shape.name);
    return nullptr;
  }

  const Node* ReadAt(std::string step, const Json& json, const Place& parent) {
    path_.push_back(std::move(step));
    const Node* node = Read(json, parent.resource);
    path_.pop_back();
    return node;
  }

  const Node* One(const Place& place, const char* keyword, unsigned drafts = kAnyDraft) {
    const Json* json = Get(place, keyword, kAnyShape, drafts);
    return json ? ReadAt(keyword, *json, place) : nullptr;
  }

  Nodes List(const Place& place, const char* keyword, const Shape& shape,
             unsigned drafts = kAnyDraft) {
    Nodes nodes;
    if (const Json* list = Get(place, keyword, shape, drafts)) {
      for (const Json& json : *list) {
        nodes.push_back(ReadAt(Cat(keyword, "/", nodes.size()), json, place));
      }
    }
    return nodes;
  }

  NamedNodes Named(const Place& place, const char* keyword, unsigned drafts = kAnyDraft) {
    NamedNodes nodes;
    if (const Json* object = Get(place, keyword, kObjectShape, drafts)) {
      for (const auto& [name, json] : MembersOf(*object)) {
        nodes[name] = ReadAt(Cat(keyword, "/", name), json, place);
      }
    }
    return nodes;
  }

  const Node* Read(const Json& json, Resource* resource) {
    if (!problem_.empty()) return &graph_.front();
    if (const auto known = nodes_.find(&json); known != nodes_.end()) return known->second;
    Place place{json, resource, NewNode()};
    nodes_[&json] = &place.node;
    if (json.is_boolean()) {
      place.node.types = json.get<bool>() ? kAnyType : 0;
    } else if (json.is_object()) {
      ReadKeywords(place);
    } else {
      FailHere("", "a schema: an object, true or false");
    }
    return &place.node;
  }

  void ReadKeywords(Place& place) {
    ReadIdentity(place);
    for (const char* keyword : {"title", "description", "format"})
      Get(place, keyword, kStringShape);
    Named(place, "definitions");
    Named(place, "$defs");
    ReadReference(place, "$ref", kAnyDraft);
    if (!IsOnlyReference(place)) ReadDemands(place);
    for (const auto& [name, value] : MembersOf(place.json)) {
      if (absl::c_linear_search(place.read, &value) || IsAnnotation(name)) continue;
      place.node.unknown_keyword =
          Cat("\"", Excerpt(name), "\" at ", Excerpt(path_.front()), path_.size() > 2 ? "/..." : "",
              path_.size() > 1 ? Cat("/", Excerpt(path_.back())) : "",
              IsOnlyReference(place) ? ", beside $ref" : "");
      break;
    }
  }

  void ReadDemands(const Place& place) {
    ReadReference(place, "$recursiveRef", kDraft2019);
    ReadReference(place, "$dynamicRef", kDraft2020);
    ReadScalars(place);
    ReadRanges(place);
    ReadCombinations(place);
    ReadDependencies(place, "dependencies", kAnyDraft & ~kSince2019);
    ReadDependencies(place, "dependentRequired", kSince2019);
    ReadDependencies(place, "dependentSchemas", kSince2019);
    const bool is_combined = !place.node.all_of.empty();
    ReadObject(place, is_combined);
    ReadArray(place, is_combined);
  }

  // Before 2019-09, the keywords beside `$ref` don't count.
  static bool IsOnlyReference(const Place& place) {
    return !(place.resource->drafts & kSince2019) && PartOf(place.json, "$ref");
  }

  void ReadIdentity(Place& place) {
    const bool is_document = place.resource->json == &place.json;
    unsigned drafts = place.resource->drafts;
    if (const Json* uri = Get(place, "$schema", kStringShape)) drafts = DraftOf(StringOf(*uri));
    if (is_document) place.resource->drafts = drafts;
    const Json* id = Get(place, drafts == kDraft4 ? "id" : "$id", kStringShape);
    if (id && (is_document || !IsOnlyReference(place))) {
      const std::vector<std::string_view> parts = Split(StringOf(*id), '#');
      if (!parts[0].empty()) {
        std::string uri = ResolveUri(place.resource->uri, parts[0]);
        if (!is_document) place.resource = AddResource(place.json, drafts);
        Name(place.resource, std::move(uri));
      }
      if (parts.size() > 1) place.resource->anchors.emplace(parts[1], &place.json);
    }
    if (const Json* anchor = Get(place, "$anchor", kStringShape, kSince2019)) {
      place.resource->anchors.emplace(StringOf(*anchor), &place.json);
    }
    if (const Json* anchor = Get(place, "$dynamicAnchor", kStringShape, kDraft2020)) {
      place.resource->anchors.emplace(StringOf(*anchor), &place.json);
      ++dynamic_anchors_[StringOf(*anchor)];
    }
    if (Get(place, "$recursiveAnchor", kBooleanShape, kDraft2019)) ++dynamic_anchors_[""];
  }

  void ReadReference(const Place& place, std::string_view keyword, unsigned drafts) {
    if (const Json* target = Get(place, keyword, kStringShape, drafts)) {
      // The slot is taken now, so that `all_of` tells whether the schema combines others.
      references_.push_back(
          {&place.node, place.node.all_of.size(), place.resource, keyword, StringOf(*target)});
      place.node.all_of.push_back(nullptr);
    }
  }

  void ReadScalars(const Place& place) {
    Node& node = place.node;
    if (const Json* type = Get(place, "type", kTypesShape)) {
      node.types = 0;
      for (const Json& name : *type) node.types |= TypesNamed(name);  // a string is its only part
    }
    if (const Json* values = Get(place, "enum", kArrayShape)) {
      node.constants.emplace();
      for (const Json& value : *values) node.constants->insert(ConstantOf(value));
    }
    if (const Json* value = Get(place, "const", kAnyShape, kSince6)) {
      (node.constants ? NewPart(place) : node).constants = Constants{ConstantOf(*value)};
    }
    if (const Json* factor = Get(place, "multipleOf", kFactorShape)) {
      node.multiple_of = factor->get<double>();
      // Two integers beyond 2^53 can be one double.
      if (*node.multiple_of >= 0x1p53) MarkUndecided(node, "multipleOf", kInteger, factor->dump());
    }
    if (const Json* pattern = Get(place, "pattern", kStringShape))
      node.pattern = StringOf(*pattern);
  }

  void ReadRanges(const Place& place) {
    auto& ranges = place.node.ranges;
    ranges[kAmount] = {ReadLimit(place, "minimum", "exclusiveMinimum", -1),
                       ReadLimit(place, "maximum", "exclusiveMaximum", 1)};
    const auto count = [&](const char* keyword, Number sign) {
      const Json* json = Get(place, keyword, kCountShape);
      return json ? Limit{sign * NumberOf(*json)} : Limit{};
    };
    ranges[kLength] = {count("minLength", -1), count("maxLength", 1)};
    ranges[kItems] = {count("minItems", -1), count("maxItems", 1)};
    ranges[kProperties] = {count("minProperties", -1), count("maxProperties", 1)};
  }

  Limit ReadLimit(const Place& place, const char* keyword, const char* exclusive, Number sign) {
    Limit limit;
    if (const Json* json = Get(place, keyword, kNumberShape)) limit.value = sign * NumberOf(*json);
    const Json* flag = Get(place, exclusive, kAnyShape, kDraft4);
    if (flag && flag->is_boolean()) {
      limit.is_exclusive = flag->get<bool>() && std::isfinite(limit.value);
    } else if (place.resource->drafts == kDraft4) {
      Get(place, exclusive, kBooleanShape);
    } else if (const Json* json = Get(place, exclusive, kNumberShape)) {
      limit.Tighten({sign * NumberOf(*json), true});
    }
    return limit;
  }

  void ReadCombinations(const Place& place) {
    for (const Node* part : List(place, "allOf", kBranchesShape)) place.node.all_of.push_back(part);
    if (Nodes any = List(place, "anyOf", kBranchesShape); !any.empty()) NewPart(place).any_of = any;
    if (Nodes one = List(place, "oneOf", kBranchesShape); !one.empty()) NewPart(place).one_of = one;
    if (const Node* negated = One(place, "not")) NewPart(place).negated = negated;
    const Node* then = One(place, "then", kSince7);
    const Node* otherwise = One(place, "else", kSince7);
    if (const Node* condition = One(place, "if", kSince7)) {
      Node& part = NewPart(place, "if");
      part.condition = condition;
      part.then = then;
      part.otherwise = otherwise;
    }
  }

  // A dependency is a condition: if the value is an object with this property, then ...
  void ReadDependencies(const Place& place, std::string_view keyword, unsigned drafts) {
    const Json* object = Get(place, keyword, kObjectShape, drafts);
    if (!object) return;
    for (const auto& [name, json] : MembersOf(*object)) {
      if (!problem_.empty()) return;
      const std::string step = Cat(keyword, "/", name);
      const bool has_names =
          keyword == "dependencies" ? json.is_array() : keyword == "dependentRequired";
      if (has_names && !kNamesShape.fits(json)) return FailHere(step, kNamesShape.name);
      Node& part = NewPart(place, has_names ? "dependentRequired" : "dependentSchemas");
      Node& condition = NewNode();
      condition.types = kObject;
      condition.required = {name};
      part.condition = &condition;
      part.then = has_names ? &Require(json, NewNode()) : ReadAt(step, json, place);
    }
  }

  static Node& Require(const Json& names, Node& node) {
    for (const Json& name : names) node.required.insert(StringOf(name));
    return node;
  }

  void ReadObject(const Place& place, bool is_combined) {
    Node& node = place.node;
    if (const Json* names = Get(place, "required", kNamesShape)) Require(*names, node);
    node.properties = Named(place, "properties");
    node.pattern_properties = Named(place, "patternProperties");
    node.other_properties = One(place, "additionalProperties");
    ReadUnevaluated(place, "unevaluatedProperties", kObject, is_combined, &node.other_properties);
    if (const Node* names = One(place, "propertyNames", kSince6)) {
      Node& part = NewPart(place);
      MarkUndecided(part, "propertyNames", kObject);
      part.undecided = {names};
    }
  }

  void ReadArray(const Place& place, bool is_combined) {
    Node& node = place.node;
    const Json* items = Get(place, "items", kAnyShape, kAnyDraft & ~kDraft2020);
    if (items && items->is_array()) {
      node.first_items = List(place, "items", kArrayShape);
      node.other_items = One(place, "additionalItems");
    } else {
      node.first_items = List(place, "prefixItems", kArrayShape, kDraft2020);
      node.other_items = One(place, "items");
    }
    if (const Json* is_unique = Get(place, "uniqueItems", kBooleanShape)) {
      node.has_unique_items = is_unique->get<bool>();
    }
    const Json* least = Get(place, "minContains", kCountShape, kSince2019);
    const Json* most = Get(place, "maxContains", kCountShape, kSince2019);
    const Node* contained = One(place, "contains", kSince6);
    if (contained) {
      Node& part = NewPart(place);
      MarkUndecided(part, "contains", kArray,
                    Cat(least ? least->dump() : "1", "-", most ? most->dump() : ""));
      part.undecided = {contained};
      part.contained = {{least ? -NumberOf(*least) : -1}, most ? Limit{NumberOf(*most)} : Limit{}};
    }
    ReadUnevaluated(place, "unevaluatedItems", kArray, is_combined || contained, &node.other_items);
  }

  // Where no other schema evaluates parts of the value, the keyword means `additional...`.
  void ReadUnevaluated(const Place& place, const char* keyword, Types type, bool is_combined,
                       const Node** others) {
    const Node* rest = One(place, keyword, kSince2019);
    if (!rest || *others) return;
    if (is_combined && type == kObject) {
      unevaluated_.emplace_back(&place.node, rest);
    } else if (is_combined) {
      MarkUndecided(place.node, keyword, type);
      place.node.undecided.push_back(rest);
    } else {
      *others = rest;
    }
  }

  // A dependency is also found by its name alone, whatever `$id` the referrer has.
  Resource* FindResource(Resource* from, std::string_view uri) {
    if (uri.empty()) return from;
    auto found = by_uri_.find(ResolveUri(from->uri, uri));
    if (found == by_uri_.end()) found = by_uri_.find(ResolveUri("", uri));
    return found == by_uri_.end() ? nullptr : found->second;
  }

  static const Json* FindFragment(const Resource& resource, const std::string& fragment) {
    if (fragment.empty()) return resource.json;
    if (!fragment.starts_with('/')) {
      const auto found = resource.anchors.find(fragment);
      return found == resource.anchors.end() ? nullptr : found->second;
    }
    const Json* json = resource.json;
    for (const std::string& step : PointerSteps(fragment)) json = json ? PartOf(*json, step) : json;
    return json;
  }

  void Link(Reference reference) {
    const std::string_view target = reference.target;
    const std::string_view uri = target.substr(0, target.find('#'));
    const std::string fragment(target.substr(std::min(uri.size() + 1, target.size())));
    Resource* resource = FindResource(reference.resource, uri);
    const Json* json = resource ? FindFragment(*resource, fragment) : nullptr;
    if (!json) {
      return Fail(Cat(
          "The ", reference.keyword, " \"", Excerpt(target), "\" can't be resolved. ",
          resource
              ? "Correct the part after #, or add the definition."
              : "Nothing is fetched: register that schema, and add a reference with this name."));
    }
    path_ = {std::string(target)};
    const bool is_dynamic = reference.keyword != "$ref" && dynamic_anchors_[fragment] > 1;
    reference.from->all_of[reference.slot] = is_dynamic ? Dynamic() : Read(*json, resource);
  }

  // A reference whose target depends on the way to it. It's unchanged only if all texts are.
  const Node* Dynamic() {
    if (dynamic_) return dynamic_;
    dynamic_ = &NewNode();
    for (const Json* json : documents_)
      MarkUndecided(*dynamic_, "$dynamicRef", kAnyType, json->dump());
    return dynamic_;
  }

  // A validator would never end on a cycle, and the comparison relies on there being none.
  size_t ChainLength(const Node& node, size_t above) {
    if (!problem_.empty()) return 0;
    size_t& length = chain_lengths_[&node];
    if (length == 0 && above < kChainMax) {
      size_t below = node.negated ? ChainLength(*node.negated, above + 1) : 0;
      for (const Node* part : node.Applied())
        below = std::max(below, ChainLength(*part, above + 1));
      length = below + 1;
    }
    if (length == 0 || above + length > kChainMax) {
      Fail(Cat("The schema's references form a cycle, or a chain of more than ", kChainMax,
               " schemas, that never enters a property or an item. Remove one of them."));
    }
    return length;
  }

  Graph& graph_;
  std::vector<const Json*> documents_;
  std::deque<Resource> resources_;
  std::map<std::string, Resource*> by_uri_;
  std::map<const Json*, const Node*> nodes_;
  std::vector<Reference> references_;
  Unevaluated unevaluated_;
  std::map<std::string, size_t> dynamic_anchors_;  // how often each name is defined
  Node* dynamic_ = nullptr;
  std::map<const Node*, size_t> chain_lengths_;
  std::vector<std::string> path_;
  std::string problem_;
};

}  // namespace

absl::Status ParseGraph(const Source& source, Parsed* parsed) {
  const JsonDialect dialect =
      source.grammar == Grammar::kOriginal ? JsonDialect::kStrict : JsonDialect::kEqualRepeats;
  CATAMARAN_ASSIGN_OR_RETURN(Json root, ParseJsonTree(source.text, kDepthMax, dialect));
  parsed->text = root.dump();
  SortMembers(root);
  parsed->normalized_text = root.dump();
  const Json* title = PartOf(root, "title");
  if (title && title->is_string()) parsed->title = StringOf(*title);

  GraphParser parser(&parsed->graph);
  parser.AddDocument("", root);
  std::deque<Json> documents;
  for (const Dependency& dependency : source.dependencies) {
    absl::StatusOr<Json> json = ParseJsonTree(dependency.text, kDepthMax, dialect);
    if (!json.ok()) {
      return MakeError(Reason::kInvalidSchema, Cat("The reference \"", Excerpt(dependency.name),
                                                   "\" isn't valid. ", json.status().message()));
    }
    SortMembers(documents.emplace_back(std::move(*json)));
    parser.AddDocument(dependency.name, documents.back());
  }
  return parser.Finish();
}

}  // namespace catamaran::schema::json
