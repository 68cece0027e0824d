#include "schema/protobuf/elements.h"

#include <type_traits>

#include "base/text.h"

namespace catamaran::schema::protobuf {
namespace {

template <class Parent>
void AppendElements(Parent* parent, pb::RepeatedPtrField<pb::DescriptorProto>* messages,
                    Elements* all) {
  for (auto& type : *parent->mutable_enum_type()) all->enums.push_back(&type);
  for (pb::DescriptorProto& message : *messages) {
    all->messages.push_back(&message);
    for (auto& field : *message.mutable_field()) all->fields.push_back(&field);
    AppendElements(&message, message.mutable_nested_type(), all);
  }
}

template <class Element>
void AppendOptions(Element* element, const std::string& scope, std::vector<ElementOptions>* all) {
  const auto append = [all](auto* parts, const std::string& their_scope) {
    for (auto& part : *parts) AppendOptions(&part, their_scope, all);
  };
  if constexpr (std::is_same_v<Element, pb::FileDescriptorProto>) {
    append(element->mutable_message_type(), scope);
    append(element->mutable_enum_type(), scope);
    append(element->mutable_service(), scope);
    append(element->mutable_extension(), scope);
  } else if constexpr (std::is_same_v<Element, pb::DescriptorProto>) {
    const std::string inner = Cat(scope, ".", element->name());
    append(element->mutable_oneof_decl(), inner);
    append(element->mutable_field(), inner);
    append(element->mutable_enum_type(), inner);
    append(element->mutable_extension(), inner);
    append(element->mutable_nested_type(), inner);
  } else if constexpr (std::is_same_v<Element, pb::EnumDescriptorProto>) {
    append(element->mutable_value(), scope);
  } else if constexpr (std::is_same_v<Element, pb::ServiceDescriptorProto>) {
    append(element->mutable_method(), Cat(scope, ".", element->name()));
  }
  if (element->has_options()) {
    auto* options = element->mutable_options();
    all->push_back({options, options->mutable_uninterpreted_option(), scope});
    if constexpr (std::is_same_v<Element, pb::FieldDescriptorProto>) all->back().field = element;
  }
}

}  // namespace

Elements ElementsOf(pb::FileDescriptorProto* file) {
  Elements all;
  AppendElements(file, file->mutable_message_type(), &all);
  return all;
}

std::vector<ElementOptions> OptionsIn(pb::FileDescriptorProto* file) {
  std::vector<ElementOptions> all;
  AppendOptions(file, file->package().empty() ? "" : "." + file->package(), &all);
  return all;
}

}  // namespace catamaran::schema::protobuf
