#include "schema/protobuf/limits.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "base/text.h"
#include "schema/protobuf/checker.h"

namespace catamaran::schema::protobuf {
namespace {

// A serialized file has these as unknown fields, so its text must lose them, too.
bool IsNewerOption(const pb::UninterpretedOption& option) {
  constexpr std::array kNames = {"debug_redact",     "deprecated_legacy_json_field_conflicts",
                                 "edition_defaults", "feature_support",
                                 "retention",        "targets"};
  return option.name_size() > 0 && !option.name(0).is_extension() &&
         std::count(kNames.begin(), kNames.end(), option.name(0).name_part()) > 0;
}

}  // namespace

bool IsCustomOption(const pb::UninterpretedOption& option) {
  return option.name_size() != 1 || option.name(0).is_extension() || option.has_aggregate_value();
}

template <class Element>
void Limits::VisitOptions(Element* element) {
  if (!element->has_options()) return;
  ++elements_with_options_;
  auto& options = *element->mutable_options()->mutable_uninterpreted_option();
  int kept = 0;
  for (int i = 0; i < options.size(); ++i) {
    const pb::UninterpretedOption& option = options[i];
    if (IsNewerOption(option)) continue;
    had_custom_options_ |= IsCustomOption(option);
    if (IsCustomOption(option) && !keeps_custom_options_) continue;
    if (option.name_size() > static_cast<int>(kDepthMax)) {
      excess_ = Cat("an option whose name has more than ", kDepthMax, " parts");
    }
    const std::string& value = option.aggregate_value();
    option_messages_ += option.has_aggregate_value() + std::count(value.begin(), value.end(), '{') +
                        std::count(value.begin(), value.end(), '<');
    comparisons_ += static_cast<size_t>(kept) * option.name_size();
    options.SwapElements(kept++, i);  // The parser's table of lines knows options by address.
  }
  options.DeleteSubrange(kept, options.size() - kept);
}

template <class Elements>
void Limits::VisitOptionsOfAll(Elements* elements) {
  for (auto& element : *elements) VisitOptions(&element);
}

void Limits::VisitEnum(pb::EnumDescriptorProto* type) {
  const size_t ranges = type->reserved_range_size();
  comparisons_ += ranges * (ranges + type->value_size());
  ++elements_with_options_;  // LinkFile gives it one.
  VisitOptions(type);
  VisitOptionsOfAll(type->mutable_value());
}

void Limits::VisitMessage(pb::DescriptorProto* message, const std::string& scope) {
  if (!excess_.empty()) return;
  const std::string name = Cat(scope, ".", message->name());
  const size_t fields = message->field_size();
  const size_t ranges = message->reserved_range_size() + message->extension_range_size();
  const size_t required =
      std::count_if(message->field().begin(), message->field().end(),
                    [](const auto& field) { return field.label() == field.LABEL_REQUIRED; });
  if (++messages_ > kMessagesMax) excess_ = Cat("more than ", kMessagesMax, " messages");
  if (name.size() > kFullNameBytesMax) {
    excess_ = Cat("a message whose full name has more than ", kFullNameBytesMax, " bytes");
  }
  if (required > kRequiredFieldsMax) {
    excess_ = Cat("a message with more than ", kRequiredFieldsMax, " required fields");
  }
  comparisons_ += ranges * (ranges + fields);
  fields_max_ = std::max(fields_max_, fields);
  fields_ += fields;
  has_own_options_ |=
      !is_well_known_ && name.ends_with("Options") &&
      (name.starts_with("google.protobuf.") || name.starts_with(".google.protobuf."));
  VisitOptions(message);
  VisitOptionsOfAll(message->mutable_field());
  VisitOptionsOfAll(message->mutable_extension());
  VisitOptionsOfAll(message->mutable_oneof_decl());
  for (auto& range : *message->mutable_extension_range()) range.clear_options();
  for (auto& type : *message->mutable_enum_type()) VisitEnum(&type);
  for (auto& nested : *message->mutable_nested_type()) VisitMessage(&nested, name);
}

// The library compares each range with each range and field, and each option with the earlier ones
// of its element. For each message in an option's value, it initializes all fields. If a schema
// defines FieldOptions or the like itself, later pools visit all types that this reaches, for each
// element with options.
absl::Status Limits::Admit(pb::FileDescriptorProto* file, bool keeps_custom_options) {
  keeps_custom_options_ = keeps_custom_options;
  had_custom_options_ = false;
  has_own_options_ = false;
  is_well_known_ = file->name() == kDescriptorFile;
  if (file->package().size() > kFullNameBytesMax) {
    excess_ = Cat("a package name of more than ", kFullNameBytesMax, " bytes");
  }
  VisitOptions(file);
  VisitOptionsOfAll(file->mutable_extension());
  VisitOptionsOfAll(file->mutable_service());
  for (auto& service : *file->mutable_service()) VisitOptionsOfAll(service.mutable_method());
  for (auto& type : *file->mutable_enum_type()) VisitEnum(&type);
  for (auto& message : *file->mutable_message_type()) VisitMessage(&message, file->package());
  if (has_own_options_) own_options_reach_ = messages_ + fields_;  // Its imports came before it.
  if (comparisons_ + option_messages_ * fields_max_ > kComparisonsMax ||
      elements_with_options_ * own_options_reach_ > kComparisonsMax) {
    excess_ = "too many options, reserved ranges or extension ranges";
  }
  if (excess_.empty()) return absl::OkStatus();
  return MakeError(Reason::kInvalidSchema,
                   Cat("The schema, with its imports, has ", excess_, ". Make it smaller."));
}

}  // namespace catamaran::schema::protobuf
