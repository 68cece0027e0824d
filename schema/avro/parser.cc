#include "schema/avro/parser.h"

#include <algorithm>
#include <cmath>
#include <span>
#include <tuple>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "schema/avro/decimal.h"
#include "schema/avro/values.h"
#include "schema/json_tree.h"

namespace catamaran::schema::avro {
namespace {

// For all defaults of a schema together; encoder.cc says what a step is.
constexpr int64_t kDefaultStepsMax = 4'000'000;

// Members that are never custom properties. Java drops them where they mean nothing.
constexpr std::string_view kTypeKeywords[] = {"aliases",   "doc",  "fields",  "items", "name",
                                              "namespace", "size", "symbols", "type",  "values"};
constexpr std::string_view kFieldKeywords[] = {"aliases", "default", "doc",
                                               "name",    "order",   "type"};

// What other languages call a type, and what Avro has for it.
constexpr std::pair<std::string_view, std::string_view> kForeignTypes[] = {
    {"integer int32 short", R"("int" or "long")"},
    {"int64 bigint", R"("long")"},
    {"number real", R"("double", "int" or "long")"},
    {"bool", R"("boolean")"},
    {"str text varchar", R"("string")"},
    {"binary blob", R"("bytes")"},
    {"object struct dict", R"(a "record" with "name" and "fields", or a "map" with "values")"},
    {"list", R"({"type": "array", "items": ...})"},
    {"union", R"(an array of types, such as ["null", "string"])"},
    {"date", R"({"type": "int", "logicalType": "date"})"},
    {"time time-millis", R"({"type": "int", "logicalType": "time-millis"})"},
    {"datetime timestamp timestamp-millis",
     R"({"type": "long", "logicalType": "timestamp-millis"})"},
    {"timestamp-micros", R"({"type": "long", "logicalType": "timestamp-micros"})"},
    {"uuid", R"({"type": "string", "logicalType": "uuid"})"},
    {"decimal numeric",
     R"({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2})"}};

const Json* MemberOf(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

const std::string* TextOf(const Json& object, const char* name) {
  const Json* member = MemberOf(object, name);
  return member == nullptr ? nullptr : member->get_ptr<const std::string*>();
}

std::string Quoted(std::string_view text) { return Cat("\"", Shown(text.substr(0, 100)), "\""); }

std::optional<Kind> KindNamed(std::string_view name) {
  const auto found = std::find(kKindNames.begin(), kKindNames.end(), name);
  if (found == kKindNames.end() || name == "union") return std::nullopt;
  return static_cast<Kind>(found - kKindNames.begin());
}

// By an object's member "type".
std::optional<Kind> KindOfObject(std::string_view type) {
  return type == "error" ? Kind::kRecord : KindNamed(type);
}

std::string AdviceForUnknown(const std::string& name) {
  const std::string lower = absl::AsciiStrToLower(name);
  std::string meant;
  if (const auto kind = KindNamed(lower); kind && IsPrimitive(*kind)) meant = Quoted(lower);
  for (const auto& [names, avro_type] : kForeignTypes) {
    for (const std::string_view foreign : Split(names, ' ')) {
      if (foreign == lower) meant = avro_type;
    }
  }
  const std::string own = "Define it, or add a reference to its schema";
  if (meant.empty()) return own;
  // "Date" can also be the name of a record.
  return name == lower ? Cat("Write ", meant) : Cat(own, ". For Avro's own type, write ", meant);
}

// Java takes the letters of all scripts. We have no table of them, and take all that isn't ASCII.
bool IsValidName(std::string_view name) {
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '_' || c >= 0x80;
  };
  return !name.empty() && !absl::ascii_isdigit(static_cast<unsigned char>(name[0])) &&
         std::all_of(name.begin(), name.end(), is_allowed);
}

// Old versions of Java didn't check namespaces, and registries can turn off all checks. The decoder
// writes names into JSON as they are.
bool IsPrintableAsName(std::string_view name) {
  const auto needs_escape = [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; };
  return !name.empty() && std::none_of(name.begin(), name.end(), needs_escape);
}

std::string FullName(std::string_view name, std::string_view space) {
  if (space.empty() || name.find('.') != std::string_view::npos) return std::string(name);
  return Cat(space, ".", name);
}

// `json` has a "name".
std::string DefinedName(const Json& json, std::string_view space) {
  if (const std::string* own = TextOf(json, "namespace")) space = *own;
  const std::string name = FullName(*TextOf(json, "name"), space);
  return name.rfind('.') == 0 ? name.substr(1) : name;  // ".Car" is in no namespace
}

// The one spelling of an alias of a type in `space`.
std::string ShortAlias(std::string_view alias, std::string_view space) {
  return std::string(NamespaceOf(alias) == space ? SimpleNameOf(alias) : alias);
}

// Java takes a number in quotes as the default of a float or a double.
std::string DefaultText(const Type& type, const Json& value) {
  if (IsFloating(type.kind) && value.is_string()) {
    const std::optional<double> number = ParseNumber<double>(*value.get_ptr<const std::string*>());
    if (number && std::isfinite(*number)) return Json(*number).dump();
  }
  return value.dump();
}

void KeepProperties(const Json& object, std::span<const std::string_view> keywords,
                    Attributes* attributes) {
  for (const auto& [name, value] : *object.get_ptr<const Json::object_t*>()) {
    if (std::find(keywords.begin(), keywords.end(), name) != keywords.end()) continue;
    attributes->properties.emplace_back(name, value.dump());
  }
}

// A decimal with an invalid precision or scale is plain bytes, as the specification says.
void KeepLogicalType(const Json& json, Type* type) {
  if (const std::string* name = TextOf(json, "logicalType")) type->logical_type = *name;
  const bool has_bytes = type->kind == Kind::kBytes || type->kind == Kind::kFixed;
  if (type->logical_type != "decimal" || !has_bytes || type->size > kDecimalBytesMax) return;
  const auto number_of = [&](const char* name) {
    const Json* member = MemberOf(json, name);
    return ParseNumber<size_t>(member == nullptr ? "0" : member->dump());
  };
  const size_t precision = std::min(number_of("precision").value_or(0), kDecimalDigitsMax);
  const std::optional<size_t> scale = number_of("scale");
  if (!scale || *scale > precision) return;
  type->precision = precision;
  type->scale = *scale;
}

void InitializeType(Kind kind, Type* type) {
  type->kind = kind;
  type->name = KindName(kind);
  type->is_empty = kind == Kind::kNull;
}

// All schemas share the primitives that have no properties.
const Type* PlainPrimitive(Kind kind) {
  static const Type* const primitives = [] {
    auto* types = new std::array<Type, kPrimitiveKinds>;
    for (size_t i = 0; i < types->size(); ++i) InitializeType(static_cast<Kind>(i), &(*types)[i]);
    return types->data();
  }();
  return &primitives[static_cast<size_t>(kind)];
}

bool HaveSameProperties(const Attributes& a, const Attributes& b) {
  auto some = a.properties, others = b.properties;
  std::sort(some.begin(), some.end());
  std::sort(others.begin(), others.end());
  return some == others && a.default_value == b.default_value;
}

// As in Java, docs and aliases don't count. The named types inside are each known only once.
bool AreSameTypes(const Type& a, const Type& b) {
  const auto are_same = [](const Type* some, const Type* other) {
    return some == other || (some && other && !IsNamed(some->kind) && AreSameTypes(*some, *other));
  };
  const auto are_same_fields = [&](const Field& some, const Field& other) {
    return some.name == other.name && some.order == other.order &&
           HaveSameProperties(some, other) && are_same(some.type, other.type);
  };
  return std::tie(a.kind, a.size, a.symbols) == std::tie(b.kind, b.size, b.symbols) &&
         HaveSameProperties(a, b) && are_same(a.items, b.items) &&
         std::equal(a.branches.begin(), a.branches.end(), b.branches.begin(), b.branches.end(),
                    are_same) &&
         std::equal(a.fields.begin(), a.fields.end(), b.fields.begin(), b.fields.end(),
                    are_same_fields);
}

// Where a text first defines each name, for the uses that come before it.
struct Definition {
  const Json* json;
  std::string outer_space;
};
using Definitions = absl::flat_hash_map<std::string, Definition>;

void CollectDefinitions(const Json& json, std::string_view space, Definitions* all) {
  if (json.is_array()) {
    for (const Json& branch : json) CollectDefinitions(branch, space, all);
  }
  const std::string* type = TextOf(json, "type");
  const std::optional<Kind> kind = type == nullptr ? std::nullopt : KindOfObject(*type);
  if (kind == Kind::kArray || kind == Kind::kMap) {
    const Json* items = MemberOf(json, kind == Kind::kArray ? "items" : "values");
    if (items != nullptr) CollectDefinitions(*items, space, all);
  }
  if (!kind || !IsNamed(*kind) || TextOf(json, "name") == nullptr) return;
  const std::string name = DefinedName(json, space);
  if (name.size() > kNameBytesMax) return;
  all->try_emplace(name, Definition{&json, std::string(space)});
  const Json* fields = MemberOf(json, "fields");
  if (kind != Kind::kRecord || fields == nullptr) return;
  for (const Json& field : *fields) {
    if (const Json* of = MemberOf(field, "type")) CollectDefinitions(*of, NamespaceOf(name), all);
  }
}

class Parser {
 public:
  Parser(Grammar grammar, TypeGraph* graph) : grammar_(grammar), graph_(*graph) {}

  absl::StatusOr<const Type*> ParseText(std::string_view text, bool is_dependency) {
    const JsonDialect dialect = is_original() ? JsonDialect::kStrict : JsonDialect::kJava;
    CATAMARAN_ASSIGN_OR_RETURN(const Json json, ParseJsonTree(text, kDepthMax, dialect));
    is_in_dependency_ = is_dependency;
    definitions_.clear();
    defined_by_.clear();
    if (!is_original()) CollectDefinitions(json, "", &definitions_);
    const size_t first = graph_.types.size();
    CATAMARAN_ASSIGN_OR_RETURN(const Type* root, ParseType(json, ""));
    // Only now, since a default can be of a record that was still open.
    for (size_t i = first; i < graph_.types.size(); ++i) {
      CATAMARAN_RETURN_IF_ERROR(CheckDefaults(graph_.types[i]));
    }
    return root;
  }

 private:
  bool is_original() const { return grammar_ == Grammar::kOriginal; }
  // A dependency is stored, too.
  bool takes_flaws() const {
    return grammar_ == Grammar::kStored || (is_in_dependency_ && !is_original());
  }

  // Names that come before their definitions make the recursion deeper than the text.
  absl::StatusOr<const Type*> ParseType(const Json& json, std::string_view space) {
    if (depth_ > 2 * kDepthMax) return Invalid("types are nested more than ", kDepthMax, " times");
    const size_t known = named_.size();
    ++depth_;
    const absl::StatusOr<const Type*> type = ParseAnyType(json, space);
    --depth_;
    // A repeated definition is printed as a name, and no name can say "without a namespace".
    if (type.ok() && !is_original() && json.is_object() && IsNamed((*type)->kind) &&
        named_.size() == known) {
      const auto meant = named_.find(FullName((*type)->name, space));
      if (meant != named_.end() && meant->second != *type) {
        return Invalid("the type ", Quoted((*type)->name),
                       " is defined twice. Give it a namespace");
      }
    }
    return type;
  }

  absl::StatusOr<const Type*> ParseAnyType(const Json& json, std::string_view space) {
    if (const auto done = defined_by_.find(&json); done != defined_by_.end()) return done->second;
    if (json.is_string()) return Lookup(*json.get_ptr<const std::string*>(), space);
    if (json.is_array()) return ParseUnion(json, space);
    if (!json.is_object()) {
      return Invalid(Abridged(json.dump()), " isn't a type. Write a name, an object or an array");
    }
    const std::string* name = TextOf(json, "type");
    if (name == nullptr) return Invalid("an object needs a \"type\" that is a string");
    const std::optional<Kind> kind = KindOfObject(*name);
    if (!kind || (IsPrimitive(*kind) && json.size() == 1)) return Lookup(*name, space);

    Type& type = NewType(*kind);
    type.is_error = *name == "error";
    KeepProperties(json, kTypeKeywords, &type);
    if (!IsPrimitive(*kind)) {
      CATAMARAN_RETURN_IF_ERROR(IsNamed(*kind) ? ParseNamed(json, space, &type)
                                               : ParseItems(json, space, &type));
    }
    KeepLogicalType(json, &type);
    if (type.height > kDepthMax) return Invalid("types are nested more than ", kDepthMax, " times");
    if (!IsNamed(*kind)) return &type;
    const Type* first = named_[type.name];
    if (first == &type || (!is_original() && AreSameTypes(*first, type))) return first;
    return Invalid("the type ", Quoted(type.name),
                   " is defined twice. After its definition, write only its name");
  }

  absl::StatusOr<const Type*> Lookup(const std::string& name, std::string_view space) {
    const std::optional<Kind> kind = KindNamed(name);
    if (kind && IsPrimitive(*kind)) return PlainPrimitive(*kind);
    const std::string meanings[] = {FullName(name, space), name};
    for (const std::string& each : meanings) {
      if (const auto found = named_.find(each); found != named_.end()) return found->second;
    }
    for (const std::string& each : meanings) {
      const auto later = definitions_.find(each);
      if (later == definitions_.end()) continue;
      graph_.has_forward_names = true;
      return ParseType(*later->second.json, later->second.outer_space);
    }
    if (kind) {
      return Invalid(Quoted(name), " needs an object of its own: {\"type\": ", Quoted(name),
                     ", ...}");
    }
    return Invalid("the type ", Quoted(FullName(name, space)), " is unknown. ",
                   AdviceForUnknown(name));
  }

  absl::StatusOr<const Type*> ParseUnion(const Json& json, std::string_view space) {
    Type& type = NewType(Kind::kUnion);
    for (const Json& element : json) {
      CATAMARAN_ASSIGN_OR_RETURN(const Type* branch, ParseType(element, space));
      if (branch->kind == Kind::kUnion) return Invalid("a union can't be a branch of a union");
      CATAMARAN_RETURN_IF_ERROR(AddPosition("branch", branch->name, &type));
      type.branches.push_back(branch);
      ++type.branches_by_shape[static_cast<size_t>(ShapeOf(branch->kind))];
      if (branch->IsDecimal()) ++type.branches_by_shape[static_cast<size_t>(Shape::kNumber)];
      type.height = std::max(type.height, branch->height);
    }
    return &type;
  }

  absl::Status ParseItems(const Json& json, std::string_view space, Type* type) {
    const char* const member = type->kind == Kind::kArray ? "items" : "values";
    const Json* items = MemberOf(json, member);
    if (items == nullptr) return Invalid("the ", type->name, " needs \"", member, "\"");
    CATAMARAN_ASSIGN_OR_RETURN(type->items, ParseType(*items, space));
    type->height = type->items->height + 1;
    return absl::OkStatus();
  }

  absl::Status ParseNamed(const Json& json, std::string_view space, Type* type) {
    const std::string* name = TextOf(json, "name");
    if (name == nullptr) return Invalid("the ", type->name, " needs a \"name\" that is a string");
    CATAMARAN_RETURN_IF_ERROR(Define(json, DefinedName(json, space), type));
    const std::string outer = std::exchange(place_, type->name);
    CATAMARAN_RETURN_IF_ERROR(ParseDocAndAliases(json, NamespaceOf(type->name), type));
    CATAMARAN_RETURN_IF_ERROR(type->kind == Kind::kRecord ? ParseFields(json, type)
                              : type->kind == Kind::kEnum ? ParseSymbols(json, type)
                                                          : ParseSize(json, type));
    place_ = outer;
    return absl::OkStatus();
  }

  absl::Status Define(const Json& json, std::string name, Type* type) {
    CATAMARAN_RETURN_IF_ERROR(CheckName(name, /*can_have_dots=*/true));
    if (const std::optional<Kind> kind = KindNamed(name); kind && IsPrimitive(*kind)) {
      return Invalid(Quoted(name), " is the name of a primitive type. Choose another one");
    }
    defined_by_[&json] = named_.try_emplace(name, type).first->second;
    type->name = std::move(name);
    return absl::OkStatus();
  }

  absl::Status ParseFields(const Json& json, Type* type) {
    const Json* fields = MemberOf(json, "fields");
    if (fields == nullptr || !fields->is_array()) {
      return Invalid("a record needs \"fields\" that are an array");
    }
    type->fields.resize(fields->size());
    size_t height = 0;
    for (size_t i = 0; i < fields->size(); ++i) {
      Field& field = type->fields[i];
      CATAMARAN_RETURN_IF_ERROR(ParseField((*fields)[i], type, &field));
      if (!field.type->is_empty) type->stored_fields.push_back(&field);
      height = std::max(height, field.type->height);
    }
    type->height = height + 1;
    type->is_empty = type->stored_fields.empty();
    return absl::OkStatus();
  }

  absl::Status ParseField(const Json& json, Type* record, Field* field) {
    place_ = record->name;
    const std::string* name = TextOf(json, "name");
    if (name == nullptr) return Invalid("each field needs a \"name\" that is a string");
    CATAMARAN_RETURN_IF_ERROR(CheckName(*name));
    CATAMARAN_RETURN_IF_ERROR(AddPosition("field", *name, record));
    field->name = *name;
    place_ = Cat(record->name, ".", *name);
    const Json* type = MemberOf(json, "type");
    if (type == nullptr) return Invalid("the field needs a \"type\"");
    CATAMARAN_ASSIGN_OR_RETURN(field->type, ParseType(*type, NamespaceOf(record->name)));
    if (const Json* value = MemberOf(json, "default")) {
      field->default_value = DefaultText(*field->type, *value);
    }
    if (MemberOf(json, "order") != nullptr) {
      const std::string* text = TextOf(json, "order");
      const std::string order = text == nullptr ? "" : absl::AsciiStrToLower(*text);
      if (order != "ascending" && order != "descending" && order != "ignore") {
        return Invalid("\"order\" must be \"ascending\", \"descending\" or \"ignore\"");
      }
      if (order != "ascending") field->order = order;
    }
    KeepProperties(json, kFieldKeywords, field);
    return ParseDocAndAliases(json, std::nullopt, field);
  }

  absl::Status ParseSymbols(const Json& json, Type* type) {
    CATAMARAN_ASSIGN_OR_RETURN(type->symbols, ParseStrings(json, "symbols"));
    for (const std::string& each : type->symbols) {
      CATAMARAN_RETURN_IF_ERROR(CheckName(each));
      CATAMARAN_RETURN_IF_ERROR(AddPosition("symbol", each, type));
    }
    const std::string* symbol = TextOf(json, "default");
    // Before Avro 1.9, it was a custom property.
    if (symbol != nullptr && !type->Find(*symbol) && takes_flaws()) return absl::OkStatus();
    std::erase_if(type->properties, [](const auto& entry) { return entry.first == "default"; });
    if (symbol != nullptr) {
      if (!type->Find(*symbol)) return Invalid("the default ", Quoted(*symbol), " isn't a symbol");
      type->default_value = Json(*symbol).dump();
    }
    return absl::OkStatus();
  }

  absl::Status ParseSize(const Json& json, Type* type) {
    const Json* member = MemberOf(json, "size");
    const int32_t size = member == nullptr ? -1 : ParseNumber<int32_t>(member->dump()).value_or(-1);
    if (size < 0) return Invalid("a fixed needs a \"size\" from 0 to 2147483647");
    type->size = static_cast<size_t>(size);
    type->is_empty = size == 0;
    return absl::OkStatus();
  }

  // `space` is that of a type. An alias can be any string, so that a bad name can be replaced.
  absl::Status ParseDocAndAliases(const Json& json, std::optional<std::string_view> space,
                                  Attributes* attributes) {
    if (const std::string* doc = TextOf(json, "doc")) attributes->doc = Json(*doc).dump();
    if (MemberOf(json, "aliases") == nullptr) return absl::OkStatus();
    CATAMARAN_ASSIGN_OR_RETURN(auto aliases, ParseStrings(json, "aliases"));
    absl::flat_hash_set<std::string> seen;
    for (std::string& alias : aliases) {
      if (space) alias = ShortAlias(alias, *space);
      CATAMARAN_RETURN_IF_ERROR(CheckLength(alias));
      if (seen.insert(alias).second) attributes->aliases.push_back(std::move(alias));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<std::string>> ParseStrings(const Json& json, const char* name) const {
    const Json* array = MemberOf(json, name);
    const auto is_string = [](const Json& element) { return element.is_string(); };
    if (array == nullptr || !array->is_array() ||
        !std::all_of(array->begin(), array->end(), is_string)) {
      return Invalid("\"", name, "\" must be an array of strings");
    }
    std::vector<std::string> strings;
    for (const Json& element : *array) strings.push_back(*element.get_ptr<const std::string*>());
    return strings;
  }

  absl::Status CheckLength(std::string_view name) const {
    if (name.size() <= kNameBytesMax) return absl::OkStatus();
    return Invalid("the name ", Quoted(name), " has more than ", kNameBytesMax, " bytes");
  }

  absl::Status CheckName(std::string_view name, bool can_have_dots = false) const {
    CATAMARAN_RETURN_IF_ERROR(CheckLength(name));
    if (takes_flaws() && !can_have_dots && IsPrintableAsName(name)) return absl::OkStatus();
    const std::vector<std::string_view> parts = Split(name, '.');
    if ((can_have_dots || parts.size() == 1) &&
        std::all_of(parts.begin(), parts.end(), takes_flaws() ? IsPrintableAsName : IsValidName)) {
      return absl::OkStatus();
    }
    return Invalid(Quoted(name),
                   " isn't a valid name. Use letters, digits and _, and don't start with a digit");
  }

  absl::Status AddPosition(const char* what, const std::string& name, Type* type) const {
    if (type->positions.emplace(name, type->positions.size()).second) return absl::OkStatus();
    return Invalid("the ", KindName(type->kind), " has the ", what, " ", Quoted(name), " twice");
  }

  absl::Status CheckDefaults(Type& type) {
    for (Field& field : type.fields) {
      if (field.default_value.empty()) continue;
      const std::string why = WhyInvalidDefault(field, /*as_java=*/false, &default_steps_left_);
      field.has_usable_default = why.empty();
      if (why.empty() || (takes_flaws() && default_steps_left_ >= 0) ||
          (!is_original() && WhyInvalidDefault(field, true, &default_steps_left_).empty())) {
        continue;
      }
      return MakeError(Reason::kInvalidSchema,
                       Cat("The default of ", Abridged(Cat(type.name, ".", field.name), 200),
                           " isn't valid. ", why));
    }
    return absl::OkStatus();
  }

  Type& NewType(Kind kind) {
    Type& type = graph_.types.emplace_back();
    InitializeType(kind, &type);
    type.is_imported = is_in_dependency_;
    return type;
  }

  template <class... Parts>
  absl::Status Invalid(const Parts&... parts) const {
    return MakeError(Reason::kInvalidSchema,
                     Cat("The schema isn't valid Avro", place_.empty() ? "" : " at ",
                         Abridged(place_, kPathBytesMax), ": ", parts..., "."));
  }

  const Grammar grammar_;
  TypeGraph& graph_;
  absl::flat_hash_map<std::string, const Type*> named_;
  Definitions definitions_;                                   // of the text that is being parsed
  absl::flat_hash_map<const Json*, const Type*> defined_by_;  // likewise
  size_t depth_ = 0;
  bool is_in_dependency_ = false;
  std::string place_;  // the type or the field that is being parsed
  int64_t default_steps_left_ = kDefaultStepsMax;
};

}  // namespace

absl::Status ParseTypes(const Source& source, TypeGraph* graph) {
  Parser parser(source.grammar, graph);
  absl::flat_hash_set<absl::string_view> texts;  // two names can stand for one schema
  for (const Dependency& dependency : source.dependencies) {
    if (!texts.insert(dependency.text).second) continue;
    const absl::Status status = parser.ParseText(dependency.text, /*is_dependency=*/true).status();
    if (status.ok()) continue;
    return MakeError(Reason::kInvalidSchema, Cat("The reference ", Quoted(dependency.name),
                                                 " can't be used. ", status.message()));
  }
  CATAMARAN_ASSIGN_OR_RETURN(graph->root, parser.ParseText(source.text, /*is_dependency=*/false));
  return absl::OkStatus();
}

}  // namespace catamaran::schema::avro
