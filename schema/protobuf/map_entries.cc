#include "schema/protobuf/map_entries.h"

#include <algorithm>
#include <set>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "schema/protobuf/elements.h"
#include "schema/protobuf/values.h"

namespace catamaran::schema::protobuf {
namespace {

using Messages = pb::RepeatedPtrField<pb::DescriptorProto>;

bool IsNoEntry(const pb::DescriptorProto& message) { return !message.options().map_entry(); }

template <class Predicate>
bool HasMessage(const Messages& messages, const Predicate& predicate) {
  return std::any_of(messages.begin(), messages.end(), [&](const pb::DescriptorProto& message) {
    return predicate(message) || HasMessage(message.nested_type(), predicate);
  });
}

void PutEntriesLastIn(Messages* messages) {
  std::stable_partition(messages->pointer_begin(), messages->pointer_end(),
                        [](const pb::DescriptorProto* message) { return IsNoEntry(*message); });
  for (pb::DescriptorProto& message : *messages) PutEntriesLastIn(message.mutable_nested_type());
}

// Adds the messages that libprotobuf 3.21 lays out to parse the text of `value`, as
// ".package.Name".
void AddLaidOutTypes(const pb::Descriptor& type, const Value& value, std::set<std::string>* names) {
  for (std::vector<const pb::Descriptor*> left = {&type}; !left.empty();) {
    const pb::Descriptor& next = *left.back();
    left.pop_back();
    if (!names->insert(Cat(".", next.full_name())).second) continue;
    for (int i = 0; i < next.field_count(); ++i) {
      const Field& field = *next.field(i);
      const bool is_single = !field.is_repeated() && !field.real_containing_oneof();
      if (field.message_type() && (is_single || field.is_map()))
        left.push_back(field.message_type());
    }
  }
  const Decoded decoded(type, {&value, 1});
  for (Values values : decoded.Fields()) {
    for (const Value& part : values) {
      if (const auto* inner = part.field->message_type()) AddLaidOutTypes(*inner, part, names);
    }
  }
}

}  // namespace

bool HasMessageAfterEntry(const pb::FileDescriptorProto& file) {
  return HasMessage(file.message_type(), [](const pb::DescriptorProto& message) {
    return !std::is_partitioned(message.nested_type().begin(), message.nested_type().end(),
                                IsNoEntry);
  });
}

void PutEntriesLast(pb::FileDescriptorProto* file) {
  for (auto& message : *file->mutable_message_type())
    PutEntriesLastIn(message.mutable_nested_type());
}

absl::Status CheckEntriesPrecedeOptions(pb::FileDescriptorProto file,
                                        const pb::DescriptorPool& pool) {
  std::set<const pb::Message*> of_entries;
  for (const pb::DescriptorProto* message : ElementsOf(&file).messages) {
    if (!IsNoEntry(*message)) of_entries.insert(&message->options());
  }
  std::set<std::string> laid_out;
  for (const ElementOptions& element : OptionsIn(&file)) {
    const pb::Message& options = *element.options;
    if (const auto* type = pool.FindMessageTypeByName(options.GetDescriptor()->full_name())) {
      const std::string bytes = options.SerializePartialAsString();
      AddLaidOutTypes(*type, {.bytes = bytes}, &laid_out);
    }
    if (of_entries.contains(&options) && laid_out.contains(element.scope)) {
      return MakeError(Reason::kInvalidSchema,
                       Cat("An option uses the message ", element.scope.substr(1),
                           " before the entry of its map is declared. Move the option's types into "
                           "a schema that this one imports."));
    }
  }
  return absl::OkStatus();
}

bool DeclaresEntry(const pb::FileDescriptorProto& file) {
  return HasMessage(file.message_type(), [](const pb::DescriptorProto& message) {
    const auto& options = message.options().uninterpreted_option();
    return std::any_of(options.begin(), options.end(), [](const pb::UninterpretedOption& option) {
      return option.name_size() == 1 && option.name(0).name_part() == "map_entry";
    });
  });
}

}  // namespace catamaran::schema::protobuf
