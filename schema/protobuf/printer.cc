#include "schema/protobuf/printer.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "schema/protobuf/option_text.h"
#include "schema/protobuf/similar_names.h"

namespace catamaran::schema::protobuf {
namespace {

using FieldProto = pb::FieldDescriptorProto;
template <class T>
using List = pb::RepeatedPtrField<T>;

// Whether a type's name that starts with this word would be read as something else.
bool IsKeyword(std::string_view word) {
  constexpr std::string_view kKeywords =
      " bool bytes double enum extend extensions fixed32 fixed64 float group int32 int64 map "
      "message oneof option optional repeated required reserved sfixed32 sfixed64 sint32 sint64 "
      "stream string uint32 uint64 ";
  return kKeywords.find(Cat(" ", word, " ")) != std::string_view::npos;
}

// A file or a message.
struct Scope {
  std::string name;  // ".package.Message"
  const List<pb::DescriptorProto>& messages;
  // The maps and groups, which declare a message, with its index.
  std::map<const FieldProto*, int> declared;
  std::set<int> inline_messages;
  int next_message = 0;  // All before it are printed.
};

// A field, an extension, or a oneof with its fields.
struct Member {
  std::vector<const FieldProto*> fields;
  const pb::OneofDescriptorProto* oneof = nullptr;
};

void FindInlineMessages(const std::vector<Member>& members, bool with_maps, Scope* scope) {
  std::map<std::string, int> indexes;
  for (int i = 0; i < scope->messages.size(); ++i) {
    indexes[Cat(scope->name, ".", scope->messages[i].name())] = i;
  }
  for (const Member& member : members) {
    for (const FieldProto* field : member.fields) {
      const auto found = indexes.find(field->type_name());
      if (found == indexes.end()) continue;
      const pb::DescriptorProto& type = scope->messages[found->second];
      const bool is_map = with_maps && type.options().map_entry() && type.field_size() == 2 &&
                          field->label() == FieldProto::LABEL_REPEATED && !field->has_extendee();
      if ((is_map || field->type() == FieldProto::TYPE_GROUP) &&
          scope->inline_messages.insert(found->second).second) {
        scope->declared[field] = found->second;
      }
    }
  }
}

// The index of the first message that the argument declares, or -1.
int DeclaredIndex(const Scope& scope, const FieldProto* field) {
  const auto found = scope.declared.find(field);
  return found == scope.declared.end() ? -1 : found->second;
}

int DeclaredIndex(const Scope& scope, const Member& member) {
  for (const FieldProto* field : member.fields) {
    if (scope.declared.contains(field)) return DeclaredIndex(scope, field);
  }
  return -1;
}

// Makes the items that declare messages swap places, until they have the order of their messages.
template <class Item>
void KeepMessageOrder(const Scope& scope, std::vector<Item>* items) {
  std::map<int, Item> declaring;
  for (const Item& item : *items) {
    if (const int index = DeclaredIndex(scope, item); index >= 0) declaring.emplace(index, item);
  }
  auto next = declaring.begin();
  for (Item& item : *items) {
    if (DeclaredIndex(scope, item) >= 0) item = (next++)->second;
  }
}

class FilePrinter {
 public:
  FilePrinter(const pb::FileDescriptorProto& file, const pb::DescriptorPool* pool, Order order,
              bool declares_entries)
      : file_(file),
        package_(file.package().empty() ? "" : "." + file.package()),
        pool_(pool),
        is_uniform_(order == Order::kUniform),
        declares_entries_(declares_entries),
        options_(pool) {}

  std::string Print() && {
    Line("syntax = \"", IsProto3() ? "proto3" : "proto2", "\";");
    if (!package_.empty()) Line("package ", file_.package(), ";");
    Gap();
    Imports();
    Gap();
    OptionLines(file_.options(), package_);
    Gap();
    Scope scope{package_, file_.message_type()};
    Body({}, file_.extension(), file_.enum_type(), &scope);
    for (const auto* service : ByName(file_.service())) Service(*service);
    return std::move(out_);
  }

 private:
  bool IsProto3() const { return file_.syntax() == "proto3"; }

  template <class... Parts>
  void Line(const Parts&... parts) {
    if (wants_gap_ && !out_.ends_with("{\n")) out_.push_back('\n');
    wants_gap_ = false;
    out_.append(2 * depth_, ' ').append(Cat(parts..., "\n"));
  }

  void Gap() { wants_gap_ = true; }

  template <class... Parts>
  void Open(const Parts&... parts) {
    Gap();
    Line(parts..., " {");
    ++depth_;
  }

  void Close() {
    --depth_;
    wants_gap_ = false;
    Line("}");
    Gap();
  }

  template <class T, class Key>
  void SortIfUniform(std::vector<T>* items, Key key) const {
    if (!is_uniform_) return;
    // A multimap is stable, and compiles faster than a sort for each type.
    std::multimap<decltype(key(items->front())), T> sorted;
    for (T& item : *items) sorted.emplace(key(item), item);
    items->clear();
    for (auto& [unused, item] : sorted) items->push_back(std::move(item));
  }

  template <class T>
  static std::vector<const T*> Pointers(const List<T>& list) {
    return {list.pointer_begin(), list.pointer_end()};
  }

  template <class T>
  std::vector<const T*> ByName(const List<T>& list) const {
    std::vector<const T*> items = Pointers(list);
    SortIfUniform(&items, [](const T* item) { return item->name(); });
    return items;
  }

  // Whether `name` stands for `qualified` in `scope`. The innermost scope that has its first word
  // decides.
  bool Resolves(const std::string& name, std::string scope, const std::string& qualified) const {
    const std::string first = name.substr(0, name.find('.'));
    if (IsKeyword(first)) return false;
    while (!scope.empty() && !pool_->FindFileContainingSymbol(Cat(scope, ".", first).substr(1))) {
      scope.resize(scope.rfind('.'));
    }
    return Cat(scope, ".", name) == qualified;
  }

  std::string TypeName(const std::string& qualified, const std::string& scope) const {
    if (!pool_ || is_uniform_ || !qualified.starts_with('.')) return qualified;
    for (const std::string& prefix : {scope, package_, std::string()}) {
      if (!qualified.starts_with(prefix + ".")) continue;
      const std::string name = qualified.substr(prefix.size() + 1);
      if (Resolves(name, scope, qualified)) return name;
    }
    return qualified;
  }

  std::vector<std::string> Options(const pb::Message& options, const std::string& scope) {
    std::vector<std::string> texts;
    for (const auto& [field, value] : options_.Print(options)) {
      std::string name(field->name());
      if (field->is_extension()) {
        const std::string full(field->full_name());
        name = Cat(Resolves(full, scope, "." + full) ? "(" : "(.", full, ")");
      }
      texts.push_back(Cat(name, " = ", value));
    }
    return texts;
  }

  void OptionLines(const pb::Message& options, const std::string& scope) {
    for (const std::string& option : Options(options, scope)) Line("option ", option, ";");
  }

  static std::string Bracketed(const std::vector<std::string>& options) {
    return options.empty() ? "" : Cat(" [", absl::StrJoin(options, ", "), "]");
  }

  // Public imports come last, and oneofs follow the fields, since Confluent's Java client sends
  // them so, whatever the file had.
  void Imports() {
    const std::set<int> is_public(file_.public_dependency().begin(),
                                  file_.public_dependency().end());
    for (const bool wants_public : {false, true}) {
      std::vector<std::string> names;
      for (int i = 0; i < file_.dependency_size(); ++i) {
        if (is_public.contains(i) == wants_public) names.push_back(file_.dependency(i));
      }
      if (is_uniform_) std::sort(names.begin(), names.end());
      for (const std::string& name : names) {
        Line(wants_public ? "import public " : "import ", StringLiteral(name), ";");
      }
    }
  }

  std::vector<Member> MembersOf(const pb::DescriptorProto& message) const {
    std::vector<const FieldProto*> fields = Pointers(message.field());
    SortIfUniform(&fields, [](const FieldProto* field) { return field->number(); });
    std::vector<Member> members, oneofs;
    std::map<int, size_t> places;
    for (const FieldProto* field : fields) {
      const int index = field->has_oneof_index() ? field->oneof_index() : -1;
      if (field->proto3_optional() || index < 0 || index >= message.oneof_decl_size()) {
        members.push_back({{field}});
        continue;
      }
      if (places.emplace(index, oneofs.size()).second) {
        oneofs.push_back({{}, &message.oneof_decl(index)});
      }
      oneofs[places[index]].fields.push_back(field);
    }
    members.insert(members.end(), oneofs.begin(), oneofs.end());
    return members;
  }

  void Body(std::vector<Member> members, const List<FieldProto>& extensions,
            const List<pb::EnumDescriptorProto>& enums, Scope* scope) {
    std::vector<const FieldProto*> sorted = Pointers(extensions);
    SortIfUniform(&sorted, [](const FieldProto* field) {
      return std::pair(field->extendee(), field->number());
    });
    for (const FieldProto* extension : sorted) members.push_back({{extension}});
    FindInlineMessages(members, /*with_maps=*/!declares_entries_, scope);
    for (Member& member : members) KeepMessageOrder(*scope, &member.fields);
    KeepMessageOrder(*scope, &members);
    for (const Member& member : members) {
      MessagesBefore(DeclaredIndex(*scope, member), scope);
      const FieldProto& first = *member.fields[0];
      if (member.oneof) {
        Open("oneof ", member.oneof->name());
        OptionLines(member.oneof->options(), scope->name);
      } else if (first.has_extendee()) {
        Open("extend ", TypeName(first.extendee(), scope->name));
      }
      for (const FieldProto* field : member.fields) FieldLine(*field, member.oneof, *scope);
      if (member.oneof || first.has_extendee()) Close();
    }
    MessagesBefore(scope->messages.size(), scope);
    for (const auto* type : ByName(enums)) Enum(*type, scope->name);
  }

  void MessagesBefore(int end, Scope* scope) {
    for (int& next = scope->next_message; next < end; ++next) {
      if (scope->inline_messages.contains(next)) continue;
      Open("message ", scope->messages[next].name());
      MessageBody(scope->messages[next], scope->name);
    }
  }

  void MessageBody(const pb::DescriptorProto& message, const std::string& outer) {
    Scope scope{Cat(outer, ".", message.name()), message.nested_type()};
    OptionLines(message.options(), scope.name);
    Ranges("reserved ", message.reserved_range(), 1, Field::kMaxNumber);
    ReservedNames(message.reserved_name());
    Ranges("extensions ", message.extension_range(), 1, Field::kMaxNumber);
    Gap();
    Body(MembersOf(message), message.extension(), message.enum_type(), &scope);
    Close();
  }

  std::string TypeOf(const FieldProto& field, const Scope& scope) const {
    if (!field.type_name().empty()) return TypeName(field.type_name(), scope.name);
    return std::string(Field::TypeName(static_cast<Field::Type>(field.type())));
  }

  const char* LabelOf(const FieldProto& field) const {
    if (field.label() == FieldProto::LABEL_REPEATED) return "repeated ";
    if (field.label() == FieldProto::LABEL_REQUIRED) return "required ";
    return !IsProto3() || (field.proto3_optional() && !field.has_extendee()) ? "optional " : "";
  }

  std::string FieldOptions(const FieldProto& field, const Scope& scope) {
    std::vector<std::string> options = Options(field.options(), scope.name);
    if (field.has_json_name() && !field.has_extendee() &&
        field.json_name() != DefaultJsonName(field.name())) {
      options.insert(options.begin(), "json_name = " + StringLiteral(field.json_name()));
    }
    if (field.has_default_value()) {
      std::string value = field.default_value();
      if (field.type() == FieldProto::TYPE_STRING) value = StringLiteral(value);
      if (field.type() == FieldProto::TYPE_BYTES) value = Cat("\"", value, "\"");  // It's escaped.
      options.insert(options.begin(), "default = " + value);
    }
    return Bracketed(options);
  }

  void FieldLine(const FieldProto& field, bool is_in_oneof, const Scope& scope) {
    const char* label = is_in_oneof ? "" : LabelOf(field);
    const std::string rest = Cat(" = ", field.number(), FieldOptions(field, scope));
    const int index = DeclaredIndex(scope, &field);
    if (index < 0) return Line(label, TypeOf(field, scope), " ", field.name(), rest, ";");
    const pb::DescriptorProto& type = scope.messages[index];
    if (field.type() == FieldProto::TYPE_GROUP) {
      Open(label, "group ", type.name(), rest);
      return MessageBody(type, scope.name);
    }
    Line("map<", TypeOf(type.field(0), scope), ", ", TypeOf(type.field(1), scope), "> ",
         field.name(), rest, ";");
  }

  // A range has a line of its own, as clients split and join these statements.
  template <class Range>
  void Ranges(const char* keyword, const List<Range>& list, int past_end, int max) {
    std::vector<std::pair<int64_t, int64_t>> ranges;
    for (const Range& range : list)
      ranges.emplace_back(range.start(), int64_t{range.end()} - past_end);
    if (is_uniform_) std::sort(ranges.begin(), ranges.end());
    for (const auto& [first, last] : ranges) {
      Line(keyword, first, first == last ? "" : last == max ? " to max" : Cat(" to ", last), ";");
    }
  }

  void ReservedNames(const List<std::string>& list) {
    std::vector<std::string> names(list.begin(), list.end());
    if (is_uniform_) std::sort(names.begin(), names.end());
    for (const std::string& name : names) Line("reserved ", StringLiteral(name), ";");
  }

  void Enum(const pb::EnumDescriptorProto& type, const std::string& scope) {
    Open("enum ", type.name());
    OptionLines(type.options(), scope);
    Ranges("reserved ", type.reserved_range(), 0, INT32_MAX);
    ReservedNames(type.reserved_name());
    Gap();
    std::vector<const pb::EnumValueDescriptorProto*> values = Pointers(type.value());
    // The first value is the default, and the first of a number is its name in JSON.
    SortIfUniform(&values, [&](const pb::EnumValueDescriptorProto* value) {
      return value == &type.value(0) ? INT64_MIN : int64_t{value->number()};
    });
    for (const auto* value : values) {
      Line(value->name(), " = ", value->number(), Bracketed(Options(value->options(), scope)), ";");
    }
    Close();
  }

  void Service(const pb::ServiceDescriptorProto& service) {
    const std::string scope = Cat(package_, ".", service.name());
    Open("service ", service.name());
    OptionLines(service.options(), scope);
    for (const auto* method : ByName(service.method())) {
      const std::string head =
          Cat("rpc ", method->name(), method->client_streaming() ? "(stream " : "(",
              TypeName(method->input_type(), scope), ") returns ",
              method->server_streaming() ? "(stream " : "(", TypeName(method->output_type(), scope),
              ")");
      const std::vector<std::string> options = Options(method->options(), scope);
      if (options.empty()) {
        Line(head, ";");
        continue;
      }
      Open(head);
      for (const std::string& option : options) Line("option ", option, ";");
      Close();
    }
    Close();
  }

  const pb::FileDescriptorProto& file_;
  const std::string package_;  // with a dot before it, or empty
  const pb::DescriptorPool* const pool_;
  const bool is_uniform_;
  const bool declares_entries_;
  OptionPrinter options_;
  std::string out_;
  size_t depth_ = 0;
  bool wants_gap_ = false;
};

}  // namespace

std::string PrintFile(const pb::FileDescriptorProto& file, const pb::DescriptorPool* pool,
                      Order order, bool declares_entries) {
  return FilePrinter(file, pool, order, declares_entries).Print();
}

}  // namespace catamaran::schema::protobuf
