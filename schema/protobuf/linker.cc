#include "schema/protobuf/linker.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "google/protobuf/unknown_field_set.h"
#include "schema/protobuf/elements.h"
#include "schema/protobuf/limits.h"
#include "schema/protobuf/option_values.h"
#include "schema/protobuf/similar_names.h"
#include "schema/protobuf/values.h"
#include "schema/protobuf/well_known.h"

namespace catamaran::schema::protobuf {
namespace {

using FieldProto = pb::FieldDescriptorProto;
using Names = pb::RepeatedPtrField<std::string>;
using Ranges = pb::RepeatedPtrField<pb::DescriptorProto::ReservedRange>;

// EnumOptions.deprecated_legacy_json_field_conflicts. Without it, later pools refuse the values FOO
// and Foo also in proto2. To 3.21, it's an unknown field.
constexpr int kAllowsSimilarValues = 6;
// Of later pools.
constexpr size_t kReservedNameBytesMax = 65535;

bool IsNamed(const pb::UninterpretedOption& option, std::string_view name) {
  return !IsCustomOption(option) && option.name(0).name_part() == name;
}

bool AllowsAliases(const pb::UninterpretedOption& option) { return IsNamed(option, "allow_alias"); }

// Later pools lack php_generic_services, and refuse unverified_lazy for an extension. 3.21 aborts
// when it encodes a message with a weak field.
bool IsEncodedByUs(const ElementOptions& element, const pb::UninterpretedOption& option) {
  return IsCustomOption(option) || IsNamed(option, "php_generic_services") ||
         IsNamed(option, "weak") ||
         (element.field && element.field->has_extendee() && IsNamed(option, "unverified_lazy"));
}

// Later pools decide whether a field is a map before they interpret options, and also for a group.
void MarkEntries(const pb::RepeatedPtrField<FieldProto>& fields,
                 const pb::RepeatedPtrField<FieldProto>& extensions,
                 pb::RepeatedPtrField<pb::DescriptorProto>* messages) {
  std::set<std::string_view> group_names;
  for (const auto* list : {&fields, &extensions}) {
    for (const FieldProto& field : *list) {
      if (field.type() == FieldProto::TYPE_GROUP) group_names.insert(field.type_name());
    }
  }
  for (pb::DescriptorProto& message : *messages) {
    MarkEntries(message.field(), message.extension(), message.mutable_nested_type());
    for (const pb::UninterpretedOption& option : message.options().uninterpreted_option()) {
      if (IsNamed(option, "map_entry") && option.identifier_value() == "true" &&
          !group_names.contains(message.name())) {
        message.mutable_options()->set_map_entry(true);
      }
    }
  }
}

// Later libraries have deprecated the accessor.
bool IsWeak(const pb::FieldOptions& options) {
  const std::string bytes = options.SerializePartialAsString();
  const Value whole{.bytes = bytes};
  const Decoded decoded(StandardTypeOf(options), {&whole, 1});
  return decoded.Last(pb::FieldOptions::kWeakFieldNumber).bits != 0;
}

bool IsBackwards(const pb::DescriptorProto::ReservedRange& range) {
  return range.start() >= range.end();
}

template <class Some, class Other>
bool Overlap(const Some& some, const Other& other) {
  return some.end() > other.start() && other.end() > some.start();
}

// Later libraries don't know the option 42, and so would put it after 44 and 45.
void SortAsUnknownFields(pb::FileOptions* options) {
  pb::UnknownFieldSet fields;
  CATAMARAN_CHECK(fields.ParseFromString(options->SerializePartialAsString()), "it's well-formed");
  std::multimap<int, int> indexes;
  for (int i = 0; i < fields.field_count(); ++i) {
    indexes.emplace(std::min(fields.field(i).number(), 1000), i);  // Custom ones keep their order.
  }
  options->Clear();
  for (const auto& [unused, i] : indexes) {
    options->mutable_unknown_fields()->AddField(fields.field(i));
  }
}

class Linker {
 public:
  Linker(pb::FileDescriptorProto* file, FileErrors* errors)
      : file_(*file), elements_(ElementsOf(file)), errors_(*errors) {}

  // Takes from the file what the pool must not get.
  void Withhold() {
    MarkEntries({}, file_.extension(), file_.mutable_message_type());
    for (pb::DescriptorProto* message : elements_.messages) {
      CheckNumbersDiffer(message->field(), "Give it another.");
      WithholdRanges(message);
      WithholdNames(message, message->mutable_reserved_name());
    }
    for (pb::EnumDescriptorProto* type : elements_.enums) {
      const auto& options = type->options().uninterpreted_option();
      if (std::none_of(options.begin(), options.end(), AllowsAliases)) {
        CheckNumbersDiffer(type->value(), "Give it another, or set the option allow_alias.");
      }
      WithholdNames(type, type->mutable_reserved_name());
      if (file_.syntax() == "proto3") continue;
      type->mutable_options()->mutable_unknown_fields()->AddVarint(kAllowsSimilarValues, 1);
    }
    for (FieldProto* field : elements_.fields) {
      if (field->has_json_name()) json_names_[field] = field->json_name();
      field->clear_json_name();
    }
    for (const ElementOptions& element : OptionsIn(&file_)) WithholdOptions(element);
  }

  // `built` is the pool's file, and `linked` its descriptor, which gets what was withheld.
  void Complete(const pb::FileDescriptor& built, pb::FileDescriptorProto* linked,
                Withheld* withheld) {
    const Elements copies = ElementsOf(linked);
    size_t next = 0;
    for (int i = 0; i < built.message_type_count(); ++i) {
      CompleteMessage(*built.message_type(i), copies, &next, withheld);
    }
    for (int i = 0; i < built.extension_count(); ++i) {
      CheckField(*built.extension(i), file_.extension(i));
    }
    for (size_t i = 0; i < copies.enums.size(); ++i) {
      PutBack(names_, elements_.enums[i], copies.enums[i]->mutable_reserved_name());
      if (copies.enums[i]->has_options()) ForgetSimilarValues(copies.enums[i]->mutable_options());
    }
    CompleteOptions(built, linked, &withheld->weak_fields);
    if (!errors_.status().ok()) return;  // The options can be malformed.
    for (pb::EnumDescriptorProto* type : copies.enums) {
      if (type->options().ByteSizeLong() == 0) type->clear_options();
    }
    if (linked->has_options()) SortAsUnknownFields(linked->mutable_options());
  }

 private:
  // For each repeated number, later pools visit all numbers, to suggest a free one.
  template <class Parts>
  void CheckNumbersDiffer(const Parts& parts, std::string_view advice) {
    std::map<int, std::string_view> names;
    for (const auto& part : parts) {
      const auto [first, is_new] = names.emplace(part.number(), part.name());
      if (is_new) continue;
      return errors_.InElement(
          OwnName(part.name()), &part, FileErrors::NUMBER,
          Cat("The number ", part.number(), " of \"", OwnName(part.name()),
              "\" has already been used by \"", OwnName(first->second), "\". ", advice));
    }
  }

  // Later pools refuse a range that ends before it starts.
  void WithholdRanges(pb::DescriptorProto* message) {
    Ranges& ranges = *message->mutable_reserved_range();
    if (std::none_of(ranges.begin(), ranges.end(), IsBackwards)) return;
    for (const auto& range : ranges) {
      if (!IsBackwards(range)) continue;
      const auto overlaps = [&](const auto& other) { return Overlap(range, other); };
      const auto& extensions = message->extension_range();
      if (range.start() <= 0 || std::any_of(ranges.begin(), ranges.end(), overlaps) ||
          std::any_of(extensions.begin(), extensions.end(), overlaps)) {
        errors_.InElement(message->name(), &range, FileErrors::NUMBER,
                          "Reserved range end number must be greater than start number.");
      }
    }
    ranges_[message] = ranges;
    ranges.erase(std::remove_if(ranges.begin(), ranges.end(), IsBackwards), ranges.end());
  }

  template <class Type>
  void WithholdNames(const Type* type, Names* names) {
    const auto is_long = [](const std::string& name) {
      return name.size() > kReservedNameBytesMax;
    };
    if (std::none_of(names->begin(), names->end(), is_long)) return;
    if (std::ssize(std::set<std::string_view>(names->begin(), names->end())) < names->size()) {
      errors_.InElement(type->name(), type, FileErrors::NAME, "A name is reserved twice.");
    }
    names_[type] = *names;
    names->erase(std::remove_if(names->begin(), names->end(), is_long), names->end());
  }

  void WithholdOptions(const ElementOptions& element) {
    auto& options = *element.uninterpreted;
    const auto first = std::stable_partition(
        options.pointer_begin(), options.pointer_end(),
        [&](const pb::UninterpretedOption* option) { return !IsEncodedByUs(element, *option); });
    auto& withheld = options_.emplace_back(options.pointer_end() - first);
    // They keep their addresses, by which errors find their lines.
    for (size_t at = withheld.size(); at-- > 0;) withheld[at].reset(options.ReleaseLast());
  }

  template <class List>
  static void PutBack(const std::map<const pb::Message*, List>& lists, const pb::Message* owner,
                      List* list) {
    if (const auto found = lists.find(owner); found != lists.end()) *list = found->second;
  }

  static void ForgetSimilarValues(pb::EnumOptions* options) {
    pb::UnknownFieldSet fields;
    std::string bytes;
    CATAMARAN_CHECK(fields.ParseFromString(options->SerializePartialAsString()),
                    "it's well-formed");
    fields.DeleteByNumber(kAllowsSimilarValues);
    CATAMARAN_CHECK(fields.SerializeToString(&bytes) && options->ParsePartialFromString(bytes),
                    "it was parsed before");
  }

  // `next` is the message's index in Elements.
  void CompleteMessage(const pb::Descriptor& built, const Elements& copies, size_t* next,
                       Withheld* withheld) {
    const pb::DescriptorProto& parsed = *elements_.messages[*next];
    pb::DescriptorProto& copy = *copies.messages[(*next)++];
    PutBack(ranges_, &parsed, copy.mutable_reserved_range());
    PutBack(names_, &parsed, copy.mutable_reserved_name());
    if (file_.syntax() == "proto3") CheckSimilarNames(built, parsed);
    for (int i = 0; i < built.field_count(); ++i) {
      CheckField(*built.field(i), parsed.field(i));
      FieldProto& field = *copy.mutable_field(i);
      field.set_name(OwnName(field.name()));
      if (const auto name = json_names_.find(&parsed.field(i)); name != json_names_.end()) {
        field.set_json_name(withheld->json_names[built.field(i)] = name->second);
      }
    }
    for (int i = 0; i < built.extension_count(); ++i) {
      CheckField(*built.extension(i), parsed.extension(i));
    }
    for (int i = 0; i < built.nested_type_count(); ++i) {
      CompleteMessage(*built.nested_type(i), copies, next, withheld);
    }
  }

  void CheckSimilarNames(const pb::Descriptor& built, const pb::DescriptorProto& parsed) {
    std::map<std::string, const FieldProto*> by_name;
    for (const FieldProto& field : parsed.field()) {
      const auto [first, is_new] =
          by_name.emplace(absl::AsciiStrToLower(DefaultJsonName(field.name())), &field);
      if (is_new) continue;
      errors_.InElement(built.full_name(), &field, FileErrors::NAME,
                        Cat("The JSON camel-case name of field \"", OwnName(field.name()),
                            "\" conflicts with field \"", OwnName(first->second->name()),
                            "\". This is not allowed in proto3."));
    }
  }

  void CheckField(const Field& built, const FieldProto& parsed) {
    if (built.number() >= Field::kFirstReservedNumber &&
        built.number() <= Field::kLastReservedNumber) {
      errors_.InElement(built.full_name(), &parsed, FileErrors::NUMBER,
                        "Field numbers 19000 through 19999 are reserved for the protocol buffer "
                        "library implementation.");
    }
    if (built.type() == Field::TYPE_MESSAGE && built.message_type()->options().map_entry() &&
        !built.is_map()) {
      errors_.InElement(built.full_name(), &parsed, FileErrors::TYPE,
                        "A group with the option map_entry can't be the type of another field.");
    }
  }

  void CompleteOptions(const pb::FileDescriptor& built, pb::FileDescriptorProto* linked,
                       WeakFields* weak_fields) {
    const auto is_empty = [](const auto& options) { return options.empty(); };
    if (std::all_of(options_.begin(), options_.end(), is_empty)) return;
    const std::vector<ElementOptions> elements = OptionsIn(linked);
    CATAMARAN_CHECK(elements.size() == options_.size(), "the same elements have options");
    OptionEncoder encoder(built, *weak_fields, &errors_);
    for (size_t i = 0; i < elements.size(); ++i) {
      if (options_[i].empty()) continue;
      const ElementOptions& element = elements[i];
      std::string encoded = element.options->SerializePartialAsString();
      for (const auto& option : options_[i]) {
        if (!encoder.Append(element, *option, &encoded)) return;
      }
      const FieldProto* field = element.field;
      if (!element.options->ParseFromString(encoded)) {
        return errors_.Add("The value of an option is nested too deeply, or incomplete.")
            .IgnoreError();
      }
      if (field == nullptr) continue;
      if (IsWeak(field->options()) && !field->has_extendee()) {
        const pb::Descriptor* type = built.pool()->FindMessageTypeByName(element.scope.substr(1));
        const Field* weak = type->FindFieldByNumber(field->number());
        if (!weak->is_repeated() && !weak->real_containing_oneof())
          weak_fields->emplace(type, weak);
      }
      if (field->options().unverified_lazy() && field->type() != FieldProto::TYPE_MESSAGE) {
        errors_.InElement(field->name(), field, FileErrors::TYPE,
                          "Only a message can have the option unverified_lazy.");
      }
    }
  }

  pb::FileDescriptorProto& file_;
  const Elements elements_;
  FileErrors& errors_;
  std::map<const pb::Message*, Ranges> ranges_;  // all that a message has reserved
  std::map<const pb::Message*, Names> names_;    // all that a message or an enum has reserved
  std::map<const FieldProto*, std::string> json_names_;
  // In the order of OptionsIn.
  std::vector<std::vector<std::unique_ptr<pb::UninterpretedOption>>> options_;
};

}  // namespace

absl::StatusOr<const pb::FileDescriptor*> LinkFile(pb::FileDescriptorProto* file,
                                                   pb::DescriptorPool* pool, Withheld* withheld,
                                                   FileErrors* errors) {
  Linker linker(file, errors);
  linker.Withhold();
  CATAMARAN_RETURN_IF_ERROR(errors->status());
  const pb::FileDescriptor* built = pool->BuildFileCollectingErrors(*file, errors);
  if (built == nullptr) return errors->Add("It can't be built.");
  pb::FileDescriptorProto linked;
  built->CopyTo(&linked);
  linker.Complete(*built, &linked, withheld);
  CATAMARAN_RETURN_IF_ERROR(errors->status());
  file->Swap(&linked);
  return built;
}

}  // namespace catamaran::schema::protobuf
