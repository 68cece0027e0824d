#include "schema/avro/printer.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "schema/json_text.h"
#include "schema/schema.h"

namespace catamaran::schema::avro {
namespace {

// Deeper types are printed as names. No text that we parse has so many records inside each other.
constexpr size_t kPrintedRecordsDepthMax = kDepthMax;

// Each value is followed by a comma, which Close takes back.
class Printer {
 public:
  Printer(Style style, bool resolves)
      : is_normalized_(style == Style::kNormalized), resolves_(resolves) {}

  std::string Print(const Type& root) && {
    PrintType(root, "");
    text_.pop_back();
    return std::move(text_);
  }

 private:
  using Members = std::vector<std::pair<std::string, std::string>>;

  void PrintType(const Type& type, std::string_view space) {
    // Full names can make a text a hundred times longer. Such a one equals no text that we parse.
    if (resolves_ && is_normalized_ && text_.size() > 2 * kDependencyBytesMax) return String("");
    if (IsPrimitive(type.kind) && type.properties.empty()) return String(type.name);
    const bool is_elsewhere = (type.is_imported && !resolves_) || depth_ == kPrintedRecordsDepthMax;
    if (IsNamed(type.kind) && (is_elsewhere || !defined_.insert(&type).second)) {
      return String(Reference(type, space));
    }
    if (type.kind == Kind::kUnion) {
      text_ += '[';
      for (const Type* branch : type.branches) PrintType(*branch, space);
      return Close(']');
    }
    text_ += '{';
    Key("type").String(type.is_error ? "error" : KindName(type.kind));
    if (IsNamed(type.kind)) PrintDefinition(type, space);
    if (type.items != nullptr) {
      Key(type.kind == Kind::kArray ? "items" : "values").PrintType(*type.items, space);
    }
    PrintMembers(type.properties);
    PrintAliases(type.aliases);
    Close('}');
  }

  std::string_view Reference(const Type& type, std::string_view space) const {
    const std::string_view simple = SimpleNameOf(type.name);
    const bool is_kind = std::count(kKindNames.begin(), kKindNames.end(), simple) > 0;
    if (is_normalized_ || is_kind || NamespaceOf(type.name) != space) return type.name;
    return simple;
  }

  void PrintDefinition(const Type& type, std::string_view outer_space) {
    const std::string_view space = NamespaceOf(type.name);
    const bool is_full = is_normalized_ && !space.empty();
    Key("name").String(is_full ? std::string_view(type.name) : SimpleNameOf(type.name));
    if (!is_full && space != outer_space) Key("namespace").String(space);
    MaybeMember("doc", type.doc);
    if (type.kind == Kind::kFixed) Key("size").Value(Cat(type.size));
    if (type.kind == Kind::kEnum) Key("symbols").Strings(type.symbols);
    MaybeMember("default", type.default_value);
    if (type.kind != Kind::kRecord) return;
    Key("fields").text_ += '[';
    ++depth_;
    for (const Field& field : type.fields) PrintField(field, space);
    --depth_;
    Close(']');
  }

  void PrintField(const Field& field, std::string_view space) {
    text_ += '{';
    Key("name").String(field.name);
    Key("type").PrintType(*field.type, space);
    MaybeMember("doc", field.doc);
    MaybeMember("default", field.default_value);
    if (!field.order.empty()) Key("order").String(field.order);
    PrintAliases(field.aliases);
    PrintMembers(field.properties);
    Close('}');
  }

  void PrintAliases(std::vector<std::string> aliases) {
    if (is_normalized_) std::sort(aliases.begin(), aliases.end());
    if (!aliases.empty()) Key("aliases").Strings(aliases);
  }

  void PrintMembers(Members members) {
    if (is_normalized_) std::sort(members.begin(), members.end());
    for (const auto& [name, json] : members) Key(name).Value(json);
  }

  void MaybeMember(std::string_view name, std::string_view json) {
    if (!json.empty()) Key(name).Value(json);
  }

  void Value(std::string_view json) {
    if (is_normalized_ && json[0] == '[') {
      text_ += '[';
      for (JsonParts parts(json); parts.Next();) Value(parts.value());
      Close(']');
    } else if (is_normalized_ && json[0] == '{') {
      Members members;
      for (JsonParts parts(json); parts.Next();) members.emplace_back(parts.name(), parts.value());
      text_ += '{';
      PrintMembers(std::move(members));
      Close('}');
    } else {
      text_.append(json) += ',';
    }
  }

  void Strings(const std::vector<std::string>& strings) {
    text_ += '[';
    for (const std::string& string : strings) String(string);
    Close(']');
  }

  void String(std::string_view string) {
    AppendJsonString(&text_, string);
    text_ += ',';
  }

  Printer& Key(std::string_view name) {
    String(name);
    text_.back() = ':';
    return *this;
  }

  void Close(char bracket) {
    if (text_.back() == ',') text_.pop_back();
    text_.append({bracket, ','});
  }

  const bool is_normalized_;
  const bool resolves_;
  size_t depth_ = 0;
  absl::flat_hash_set<const Type*> defined_;
  std::string text_;
};

}  // namespace

std::string PrintSchema(const Type& root, Style style, bool resolves) {
  return Printer(style, resolves).Print(root);
}

}  // namespace catamaran::schema::avro
