#include "schema/protobuf/similar_names.h"

#include <set>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "schema/protobuf/limits.h"

namespace catamaran::schema::protobuf {
namespace {

void UseStandInsIn(pb::DescriptorProto* message) {
  std::set<std::string> folded_names, json_names;
  // A stand-in would hide a conflict with these.
  std::set<std::string> taken(message->reserved_name().begin(), message->reserved_name().end());
  for (const auto& each : message->nested_type()) taken.insert(each.name());
  for (const auto& each : message->oneof_decl()) taken.insert(each.name());
  for (const auto& each : message->extension()) taken.insert(each.name());
  for (const auto& type : message->enum_type()) {
    taken.insert(type.name());
    for (const auto& value : type.value()) taken.insert(value.name());
  }
  // A map can't have a stand-in, since its entry is named after it. So the maps go first.
  for (const bool maps : {true, false}) {
    for (pb::FieldDescriptorProto& field : *message->mutable_field()) {
      if ((field.label() == field.LABEL_REPEATED && field.type_name().ends_with("Entry")) != maps) {
        continue;
      }
      const std::string json = DefaultJsonName(field.name());
      const bool is_similar = !folded_names.insert(absl::AsciiStrToLower(json)).second;
      if (!json_names.insert(json).second || !is_similar || maps || taken.contains(field.name()))
        continue;
      if (!field.has_json_name()) field.set_json_name(json);
      field.set_name(Cat(field.name(), "X", field.number(), std::string(kIdentifierBytesMax, '_')));
    }
  }
  for (pb::DescriptorProto& nested : *message->mutable_nested_type()) UseStandInsIn(&nested);
}

}  // namespace

std::string DefaultJsonName(std::string_view name) {
  std::string json;
  for (size_t at = 0; at < name.size(); ++at) {
    if (name[at] == '_') continue;
    json.push_back(at > 0 && name[at - 1] == '_' ? absl::ascii_toupper(name[at]) : name[at]);
  }
  return json;
}

void UseStandIns(pb::FileDescriptorProto* file) {
  if (file->syntax() != "proto3") return;
  for (pb::DescriptorProto& message : *file->mutable_message_type()) UseStandInsIn(&message);
}

std::string OwnName(std::string_view field_name) {
  if (field_name.size() <= kIdentifierBytesMax) return std::string(field_name);
  return std::string(field_name.substr(0, field_name.rfind('X')));
}

}  // namespace catamaran::schema::protobuf
