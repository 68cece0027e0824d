#include "schema/protobuf/compatibility.h"

#include <deque>
#include <set>

#include "base/text.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/checker.h"

namespace catamaran::schema::protobuf {
namespace {

// Messages of one name in several packages can pair up in many ways.
constexpr size_t kComparedFieldsMax = 2'000'000;

// Without the package.
std::string LocalName(const pb::Descriptor& type) {
  const std::string_view package = type.file()->package();
  return std::string(type.full_name().substr(package.empty() ? 0 : package.size() + 1));
}

std::string TypeText(const Field& field) {
  if (const pb::Descriptor* type = field.message_type()) {
    if (!field.is_map()) return Cat(field.type_name(), " ", type->full_name());
    return Cat("map<", TypeText(*type->map_key()), ", ", TypeText(*type->map_value()), ">");
  }
  return field.enum_type() ? Cat("enum ", field.enum_type()->full_name()) : Cat(field.type_name());
}

const char* LabelText(const Field& field) {
  return field.is_repeated() ? "repeated" : field.is_required() ? "required" : "optional";
}

enum class FieldKind : uint8_t { kScalar, kMap, kMessage, kGroup };

FieldKind KindOf(const Field& field) {
  if (field.message_type() == nullptr) return FieldKind::kScalar;
  if (field.is_map()) return FieldKind::kMap;
  return field.type() == Field::TYPE_GROUP ? FieldKind::kGroup : FieldKind::kMessage;
}

// The types that can read each other's values.
std::string_view ScalarGroupOf(const Field& field) {
  switch (field.type()) {
    case Field::TYPE_SINT32:
    case Field::TYPE_SINT64:
      return "sint32 or sint64";
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
      return "string or bytes";
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32:
      return "fixed32 or sfixed32";
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64:
      return "fixed64 or sfixed64";
    case Field::TYPE_FLOAT:
    case Field::TYPE_DOUBLE:
      return field.type_name();
    default:
      return "int32, int64, uint32, uint64, bool or an enum";
  }
}

// Whether `read` has room for every value of `written`, which is of the same scalar group.
bool HoldsValuesOf(const Field& read, const Field& written) {
  const auto range_of = [](const Field& field) -> std::pair<int64_t, uint64_t> {
    switch (field.cpp_type()) {
      case Field::CPPTYPE_BOOL:
        return {0, 1};
      case Field::CPPTYPE_INT32:
      case Field::CPPTYPE_ENUM:
        return {INT32_MIN, INT32_MAX};
      case Field::CPPTYPE_UINT32:
        return {0, UINT32_MAX};
      case Field::CPPTYPE_INT64:
        return {INT64_MIN, INT64_MAX};
      default:
        return {0, UINT64_MAX};  // also for what isn't an integer: its group has one range
    }
  };
  const auto room = range_of(read), values = range_of(written);
  return room.first <= values.first && room.second >= values.second;
}

const Field* FieldOrExtension(const pb::Descriptor& type, int number) {
  const Field* field = type.FindFieldByNumber(number);
  return field ? field : type.file()->pool()->FindExtensionByNumber(&type, number);
}

std::string PathOf(const Field& field) {
  return Cat(LocalName(*field.containing_type()), ".", MemberName(field));
}

// The rules are about the reader and the writer. The texts are about the older and the newer.
class FileComparison {
 public:
  explicit FileComparison(bool is_reader_newer) : is_reader_newer_(is_reader_newer) {}

  std::vector<Incompatibility> Run(const pb::FileDescriptor& reader,
                                   const pb::FileDescriptor& writer) && {
    if (reader.package() != writer.package()) {
      const std::string_view older = Older(reader, writer).package();
      Add("package", "PACKAGE_CHANGED",
          Cat("The package changed from \"", older, "\" to \"", Newer(reader, writer).package(),
              "\"."),
          older.empty() ? "Remove the package statement." : Cat("Keep the package ", older, "."));
    }
    for (int i = 0; i < writer.message_type_count(); ++i) {
      const pb::Descriptor& written = *writer.message_type(i);
      Declared(reader.FindMessageTypeByName(written.name()), written);
    }
    // A queue, since a chain of types can be thousands long.
    while (!queue_.empty() && found_.size() < kIncompatibilitiesMax) {
      const auto [read, written] = queue_.front();
      queue_.pop_front();
      Messages(*read, *written);
      if (compared_ <= kComparedFieldsMax) continue;
      Add(LocalName(*read), "TOO_COMPLEX", "The schemas have too many pairs of types to compare.",
          "Change fewer imports in one version.");
      break;
    }
    return std::move(found_);
  }

 private:
  using Pair = std::pair<const pb::Descriptor*, const pb::Descriptor*>;  // reader's, writer's

  template <class T>
  const T& Older(const T& read, const T& written) const {
    return is_reader_newer_ ? written : read;
  }
  template <class T>
  const T& Newer(const T& read, const T& written) const {
    return is_reader_newer_ ? read : written;
  }

  void Add(std::string path, const char* rule, std::string problem, std::string advice) {
    if (found_.size() == kIncompatibilitiesMax) return;
    found_.push_back({std::move(path), rule, std::move(problem), std::move(advice)});
  }

  void Enqueue(const pb::Descriptor* read, const pb::Descriptor* written) {
    if (seen_.emplace(read, written).second) queue_.emplace_back(read, written);
  }

  // Each message of the writer's own file can be a record's type.
  void Declared(const pb::Descriptor* read, const pb::Descriptor& written) {
    if (written.options().map_entry()) return;
    if (read == nullptr) {
      const std::string name = LocalName(written);
      return Add(name, "MESSAGE_REMOVED",
                 is_reader_newer_
                     ? Cat("The message ", name, " was removed, but records might have that type.")
                     : Cat("The message ", name, " is new, so older readers can't read it."),
                 is_reader_newer_ ? "Keep the message, even if no field uses it."
                                  : "Define the message in another schema, and import that.");
    }
    Enqueue(read, &written);
    for (int i = 0; i < written.nested_type_count(); ++i) {
      Declared(read->FindNestedTypeByName(written.nested_type(i)->name()), *written.nested_type(i));
    }
  }

  void Messages(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    const std::vector<const Field*> reads = FieldsOf(reader), writes = FieldsOf(writer);
    for (const Field* read : reads) {
      if (!read->is_extension()) {
        SameNumber(*read, writer.FindFieldByName(read->name()), "FIELD_NUMBER_CHANGED",
                   PathOf(*read));
      }
      const Field* written = FieldOrExtension(writer, read->number());
      if (written) {
        const std::string path = PathOf(Newer(*read, *written));
        if (Types(*read, *written, path)) Labels(*read, *written, path);
      } else if (read->is_required()) {
        Required(*read, "REQUIRED_FIELD_ADDED", /*is_new=*/is_reader_newer_);
      }
    }
    for (const Field* written : writes) {
      const Field* read = FieldOrExtension(reader, written->number());
      if (!read && written->is_required()) {
        Required(*written, "REQUIRED_FIELD_REMOVED", /*is_new=*/!is_reader_newer_);
      }
    }
    for (int i = 0; i < writer.real_oneof_decl_count(); ++i) {
      OneofMembers(reader, *writer.oneof_decl(i));
    }
    for (int i = 0; i < reader.real_oneof_decl_count(); ++i) Oneof(*reader.oneof_decl(i), writer);
    compared_ += reads.size() + writes.size();
  }

  // A record has only the numbers of fields and of enum values. So a name that moves to another
  // number loses its values, or gets those of another name.
  template <class Named>
  void SameNumber(const Named& read, const Named* written, const char* rule,
                  const std::string& path) {
    if (written == nullptr || written->number() == read.number()) return;
    const int older = Older(read, *written).number();
    Add(path, rule,
        Cat("The number of ", read.name(), " changed from ", older, " to ",
            Newer(read, *written).number(), ", so readers would miss or confuse its values."),
        Cat("Keep the number ", older, ". For another number, use another name."));
  }

  void Enums(const pb::EnumDescriptor* reader, const pb::EnumDescriptor* writer,
             const std::string& path) {
    if (reader == nullptr || writer == nullptr || compared_ > kComparedFieldsMax ||
        !seen_enums_.emplace(reader, writer).second)
      return;
    compared_ += static_cast<size_t>(reader->value_count());
    for (int i = 0; i < reader->value_count(); ++i) {
      const pb::EnumValueDescriptor& read = *reader->value(i);
      SameNumber(read, writer->FindValueByName(read.name()), "ENUM_NUMBER_CHANGED", path);
    }
  }

  void Required(const Field& field, const char* rule, bool is_new) {
    Add(PathOf(field), rule,
        Cat("The required field ", MemberName(field), is_new ? " was added." : " was removed."),
        is_new ? "Make the field optional." : "Keep the field.");
  }

  bool Types(const Field& read, const Field& written, const std::string& path) {
    const Field& older = Older(read, written);
    const auto refuse = [&](const char* rule, std::string_view allowed) {
      Add(path, rule,
          Cat("The type changed from ", TypeText(older), " to ", TypeText(Newer(read, written)),
              "."),
          Cat("Use ", allowed, ", or add a field with a new name and number."));
      return false;
    };
    if (KindOf(read) != KindOf(written)) return refuse("FIELD_KIND_CHANGED", TypeText(older));
    const pb::Descriptor* reader = read.message_type();
    const pb::Descriptor* writer = written.message_type();
    if (KindOf(read) == FieldKind::kScalar) {
      if (ScalarGroupOf(read) != ScalarGroupOf(written))
        return refuse("FIELD_SCALAR_KIND_CHANGED", TypeText(older));
      Enums(read.enum_type(), written.enum_type(), path);
      return HoldsValuesOf(read, written) || refuse("FIELD_RANGE_CHANGED", TypeText(older));
    }
    if (KindOf(read) == FieldKind::kMap) {
      return Types(*reader->map_key(), *writer->map_key(), path + ".key") &&
             Types(*reader->map_value(), *writer->map_value(), path + ".value");
    }
    if (LocalName(*reader) != LocalName(*writer)) {
      return refuse("FIELD_NAMED_TYPE_CHANGED", TypeText(older));
    }
    Enqueue(reader, writer);
    return true;
  }

  void Labels(const Field& read, const Field& written, const std::string& path) {
    if (read.is_repeated() == written.is_repeated() && read.is_required() == written.is_required())
      return;
    const bool is_number = !read.message_type() && read.cpp_type() != Field::CPPTYPE_STRING;
    const bool keeps_one_of_many = written.is_repeated() && !read.is_repeated();
    if (!is_number && !read.is_required() && !keeps_one_of_many) return;
    const char* older = LabelText(Older(read, written));
    Add(path,
        is_number            ? "FIELD_NUMERIC_LABEL_CHANGED"
        : read.is_required() ? "REQUIRED_FIELD_ADDED"
                             : "FIELD_LABEL_CHANGED",
        Cat("The field changed from ", older, " to ", LabelText(Newer(read, written)), "."),
        Cat("Keep the field ", older, ", and add another field with a new number."));
  }

  // The reader continues a oneof that it has by its name, or by one of its fields. Then it must
  // know all those fields, although they can be elsewhere.
  void OneofMembers(const pb::Descriptor& reader, const pb::OneofDescriptor& written) {
    const pb::OneofDescriptor* namesake = reader.FindOneofByName(written.name());
    bool is_continued = namesake != nullptr && namesake->index() < reader.real_oneof_decl_count();
    std::vector<const Field*> unknown;
    for (int i = 0; i < written.field_count(); ++i) {
      const Field* read = FieldOrExtension(reader, written.field(i)->number());
      if (read == nullptr) unknown.push_back(written.field(i));
      is_continued |= read != nullptr && read->real_containing_oneof() != nullptr;
    }
    if (!is_continued) return;
    for (const Field* field : unknown) {
      Add(PathOf(*field), "ONEOF_FIELD_REMOVED",
          Cat("The field ", MemberName(*field),
              is_reader_newer_ ? " was removed from" : " was added to", " the oneof ",
              written.name(), ", so a reader can't tell it from a oneof that isn't set."),
          is_reader_newer_ ? "Keep the field, and mark it as deprecated."
                           : "Put the field outside the oneof.");
    }
  }

  // A reader keeps one field of a oneof, so the writer must be unable to set two of them.
  void Oneof(const pb::OneofDescriptor& oneof, const pb::Descriptor& writer) {
    size_t plain_fields = 0;
    std::set<const pb::OneofDescriptor*> oneofs;
    for (int i = 0; i < oneof.field_count(); ++i) {
      const Field* written = FieldOrExtension(writer, oneof.field(i)->number());
      if (written && written->real_containing_oneof()) oneofs.insert(written->containing_oneof());
      if (written && !written->real_containing_oneof()) ++plain_fields;
    }
    if (plain_fields + oneofs.size() <= 1) return;
    Add(Cat(LocalName(*oneof.containing_type()), ".", oneof.name()),
        plain_fields > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
        Cat("Fields moved ", is_reader_newer_ ? "into" : "out of", " the oneof ", oneof.name(),
            ". A record can have several of them, and a reader would keep only one."),
        "Leave the fields where they were, and add fields with new numbers.");
  }

  const bool is_reader_newer_;
  size_t compared_ = 0;  // fields and enum values
  std::set<Pair> seen_;
  std::set<std::pair<const pb::EnumDescriptor*, const pb::EnumDescriptor*>> seen_enums_;
  std::deque<Pair> queue_;
  std::vector<Incompatibility> found_;
};

}  // namespace

std::vector<Incompatibility> CompareFiles(const pb::FileDescriptor& reader,
                                          const pb::FileDescriptor& writer, bool is_reader_newer) {
  return FileComparison(is_reader_newer).Run(reader, writer);
}

}  // namespace catamaran::schema::protobuf
