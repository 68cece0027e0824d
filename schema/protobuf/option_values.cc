#include "schema/protobuf/option_values.h"

#include <bit>
#include <limits>
#include <memory>
#include <optional>
#include <span>

#include "base/varint.h"
#include "schema/protobuf/well_known.h"

namespace catamaran::schema::protobuf {
namespace {

using Option = pb::UninterpretedOption;

class FirstProblem : public versions::ProtobufErrors {
 public:
  void InText(int, int, std::string_view message) override {
    if (text.empty()) text = message;
  }
  void InElement(std::string_view, const pb::Message*, ErrorLocation, std::string_view) override {}

  std::string text;
};

std::string NameOf(const Option& option) {
  std::string name;
  for (const Option::NamePart& part : option.name()) {
    if (!name.empty()) name.push_back('.');
    name += part.is_extension() ? Cat("(", part.name_part(), ")") : part.name_part();
  }
  return name;
}

bool IsSet(std::string_view encoded, std::span<const Field* const> path) {
  WireReader reader(encoded);
  uint64_t bits;
  std::string_view bytes;
  for (Tag tag; reader.ReadTag(&tag) && reader.ReadValue(tag, &bits, &bytes);) {
    if (static_cast<int>(tag.number) != path[0]->number()) continue;
    if (path.size() == 1 || (tag.type == WireTypeOf(*path[0]) && IsSet(bytes, path.subspan(1)))) {
      return true;
    }
  }
  return false;
}

template <class Integer>
std::optional<uint64_t> OptionInteger(const Option& option, bool is_zigzag = false) {
  using Range = std::numeric_limits<Integer>;
  const bool fits = option.has_positive_int_value()
                        ? option.positive_int_value() <= uint64_t{Range::max()}
                        : Range::is_signed && option.has_negative_int_value() &&
                              option.negative_int_value() >= int64_t{Range::min()};
  if (!fits) return std::nullopt;
  const uint64_t bits = option.positive_int_value() + option.negative_int_value();  // One is 0.
  return is_zigzag ? ZigZagEncode(static_cast<int64_t>(bits)) : bits;
}

template <class Real, class Bits>
std::optional<uint64_t> OptionReal(const Option& option) {
  const auto bits = [](auto value) { return std::bit_cast<Bits>(static_cast<Real>(value)); };
  if (option.has_double_value()) return bits(option.double_value());
  if (option.has_positive_int_value()) return bits(option.positive_int_value());
  if (option.has_negative_int_value()) return bits(option.negative_int_value());
  return std::nullopt;
}

std::optional<uint64_t> OptionNumber(const Field& field, const Option& option) {
  const std::string& word = option.identifier_value();
  switch (field.cpp_type()) {
    case Field::CPPTYPE_DOUBLE:
      return OptionReal<double, uint64_t>(option);
    case Field::CPPTYPE_FLOAT:
      return OptionReal<float, uint32_t>(option);
    case Field::CPPTYPE_INT32:
      return OptionInteger<int32_t>(option, field.type() == Field::TYPE_SINT32);
    case Field::CPPTYPE_INT64:
      return OptionInteger<int64_t>(option, field.type() == Field::TYPE_SINT64);
    case Field::CPPTYPE_UINT32:
      return OptionInteger<uint32_t>(option);
    case Field::CPPTYPE_UINT64:
      return OptionInteger<uint64_t>(option);
    case Field::CPPTYPE_ENUM:
      if (const auto* constant = field.enum_type()->FindValueByName(word)) {
        return static_cast<uint64_t>(constant->number());
      }
      return std::nullopt;
    default:
      if (word != "true" && word != "false") return std::nullopt;
      return word == "true";
  }
}

// The field with `content`, which is a number's encoding, a string or a message.
std::string Tagged(const Field& field, std::string_view content) {
  std::string bytes;
  const WireType type = WireTypeOf(field);
  AppendTag(&bytes, field.number(), type);
  if (type == WireType::kBytes) AppendNumber(&bytes, WireType::kVarint, content.size());
  bytes.append(content);
  if (type == WireType::kGroup) AppendTag(&bytes, field.number(), WireType::kGroupEnd);
  return bytes;
}

}  // namespace

OptionEncoder::OptionEncoder(const pb::FileDescriptor& file, const WeakFields& weak_fields,
                             FileErrors* errors)
    : pool_(*file.pool()), weak_fields_(weak_fields), errors_(*errors) {
  SeeImport(file);
  for (int i = 0; i < file.dependency_count(); ++i) SeeImport(*file.dependency(i));
}

void OptionEncoder::SeeImport(const pb::FileDescriptor& file) {
  if (!files_.insert(&file).second) return;
  std::string_view package = file.package();
  while (packages_.emplace(package).second) package = package.substr(0, package.rfind('.'));
  for (int i = 0; i < file.public_dependency_count(); ++i) SeeImport(*file.public_dependency(i));
}

bool OptionEncoder::IsVisible(const std::string& full_name) const {
  return packages_.contains(full_name) ||
         files_.contains(pool_.FindFileContainingSymbol(full_name));
}

// Returns the full name, or nothing. The innermost scope that has the name's first word decides.
std::string OptionEncoder::Resolve(const std::string& name, std::string scope) const {
  const std::string first = name.substr(0, name.find('.'));
  if (first.empty()) scope.clear();
  for (; !scope.empty(); scope.resize(scope.rfind('.'))) {
    const std::string found = Cat(scope, ".", first).substr(1);
    if (IsVisible(found) &&
        (first == name || packages_.contains(found) || pool_.FindMessageTypeByName(found) ||
         pool_.FindEnumTypeByName(found) || pool_.FindServiceByName(found))) {
      break;
    }
  }
  const std::string full_name = Cat(scope, first.empty() ? "" : ".", name).erase(0, 1);
  return IsVisible(full_name) ? full_name : "";
}

const Field* OptionEncoder::FieldNamed(const std::string& full_name) const {
  const Field* extension = pool_.FindExtensionByName(full_name);
  return extension != nullptr ? extension : pool_.FindFieldByName(full_name);
}

const Field* OptionEncoder::FindExtension(pb::Message* message, const std::string& name) const {
  const pb::Descriptor* type = message->GetDescriptor();
  const std::string own_name = Cat(".", type->full_name());
  const std::string full_name = Resolve(name, own_name.substr(0, own_name.rfind('.')));
  if (const Field* field = FieldNamed(full_name)) {
    return field->containing_type() == type ? field : nullptr;
  }
  // An item of a message set can have the name of its type.
  const pb::Descriptor* item = pool_.FindMessageTypeByName(full_name);
  if (item == nullptr || !type->options().message_set_wire_format()) return nullptr;
  for (int i = 0; i < item->extension_count(); ++i) {
    const Field* extension = item->extension(i);
    if (extension->containing_type() == type && extension->message_type() == item) return extension;
  }
  return nullptr;
}

const pb::Descriptor* OptionEncoder::FindAnyType(const pb::Message&, const std::string& prefix,
                                                 const std::string& name) const {
  const bool is_known = prefix == "type.googleapis.com/" || prefix == "type.googleprod.com/";
  return is_known && IsVisible(name) ? pool_.FindMessageTypeByName(name) : nullptr;
}

std::string OptionEncoder::FindPath(const ElementOptions& element, const Option& option,
                                    std::vector<const Field*>* path) const {
  const pb::Descriptor* type = &StandardTypeOf(*element.options);
  if (const pb::Descriptor* imported = pool_.FindMessageTypeByName(type->full_name())) {
    type = imported;
  }
  if (option.name(0).name_part() == "uninterpreted_option") return "has a reserved name.";
  for (const Option::NamePart& part : option.name()) {
    if (type == nullptr) return "names a field of something that isn't a single message.";
    const Field* field = part.is_extension() ? FieldNamed(Resolve(part.name_part(), element.scope))
                                             : type->FindFieldByName(part.name_part());
    if (field == nullptr) return "is unknown. Check its name, and import the file that defines it.";
    if (field->containing_type() != type) {
      return Cat("is not a field or extension of ", type->full_name(), ".");
    }
    path->push_back(field);
    type = field->is_repeated() ? nullptr : field->message_type();
  }
  return "";
}

std::string OptionEncoder::EncodeMessage(const pb::Descriptor& type, const Option& option,
                                         std::string* bytes) {
  if (!option.has_aggregate_value()) return "is a message. Write its fields in braces.";
  const std::unique_ptr<pb::Message> message(factory_.GetPrototype(&type)->New());
  FirstProblem problem;
  pb::TextFormat::Parser parser;
  parser.RecordErrorsTo(&problem);
  parser.SetFinder(this);
  if (!parser.ParseFromString(option.aggregate_value(), message.get())) {
    return Cat("has an invalid value: ", problem.text);
  }
  *bytes = message->SerializePartialAsString();
  return CheckValue(*message);
}

// Refuses the values that would abort version 0.4.0, and those that only later libraries take.
std::string OptionEncoder::CheckValue(const pb::Message& message) const {
  if (const auto weak = weak_fields_.find(message.GetDescriptor()); weak != weak_fields_.end()) {
    return Cat("can't have a message with the weak field ", weak->second->full_name(),
               ". Remove the option weak.");
  }
  const pb::Reflection& access = *message.GetReflection();
  std::vector<const Field*> fields;
  access.ListFields(message, &fields);
  for (const Field* field : fields) {
    const bool is_list = field->is_repeated();
    for (int i = 0; i < (is_list ? access.FieldSize(message, field) : 1); ++i) {
      if (field->message_type() != nullptr) {
        std::string problem = CheckValue(is_list ? access.GetRepeatedMessage(message, field, i)
                                                 : access.GetMessage(message, field));
        if (!problem.empty()) return problem;
      } else if (field->enum_type() != nullptr && field->is_extension()) {
        const int number = is_list ? access.GetRepeatedEnumValue(message, field, i)
                                   : access.GetEnumValue(message, field);
        if (field->enum_type()->FindValueByNumber(number) == nullptr) {
          return Cat("has the number ", number, ", which ", field->enum_type()->name(), " lacks.");
        }
      }
    }
  }
  return "";
}

bool OptionEncoder::Append(const ElementOptions& element, const Option& option,
                           std::string* encoded) {
  const auto refuse = [&](FileErrors::ErrorLocation location, std::string_view problem) {
    errors_.InElement(kRootName, &option, location,
                      Cat("Option \"", NameOf(option), "\" ", problem));
    return false;
  };
  std::vector<const Field*> path;
  std::string problem = FindPath(element, option, &path);
  if (!problem.empty()) return refuse(FileErrors::OPTION_NAME, problem);
  const Field& field = *path.back();
  if (!field.is_repeated() && IsSet(*encoded, path)) {
    return refuse(FileErrors::OPTION_NAME, "was already set.");
  }
  std::string bytes;
  if (field.message_type() != nullptr) {
    problem = EncodeMessage(*field.message_type(), option, &bytes);
  } else if (field.cpp_type() == Field::CPPTYPE_STRING) {
    if (!option.has_string_value()) problem = "needs a string in quotes.";
    bytes = option.string_value();
  } else if (const std::optional<uint64_t> bits = OptionNumber(field, option)) {
    AppendNumber(&bytes, WireTypeOf(field), *bits);
  } else {
    problem =
        Cat("needs a value of type ",
            field.enum_type() ? Cat(field.enum_type()->full_name()) : Cat(field.type_name()), ".");
  }
  if (!problem.empty()) return refuse(FileErrors::OPTION_VALUE, problem);
  for (size_t at = path.size(); at-- > 0;) bytes = Tagged(*path[at], bytes);
  encoded->append(bytes);
  return true;
}

}  // namespace catamaran::schema::protobuf
