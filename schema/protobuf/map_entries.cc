#include "schema/protobuf/map_entries.h"

#include <algorithm>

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

bool DeclaresEntry(const pb::FileDescriptorProto& file) {
  return HasMessage(file.message_type(), [](const pb::DescriptorProto& message) {
    const auto& options = message.options().uninterpreted_option();
    return std::any_of(options.begin(), options.end(), [](const pb::UninterpretedOption& option) {
      return option.name_size() == 1 && option.name(0).name_part() == "map_entry";
    });
  });
}

}  // namespace catamaran::schema::protobuf
