#include "schema/protobuf/files.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "schema/protobuf/built_in.h"
#include "schema/protobuf/limits.h"
#include "schema/protobuf/linker.h"
#include "schema/protobuf/map_entries.h"
#include "schema/protobuf/printer.h"
#include "schema/protobuf/proto_text.h"
#include "schema/protobuf/similar_names.h"
#include "schema/protobuf/well_known.h"

namespace catamaran::schema::protobuf {
namespace {

constexpr char kConfluentOptions[] = "confluent/meta.proto";

// Every statement of a .proto file has a character that base64 lacks, and a comment starts with /.
bool IsSerialized(std::string_view text) {
  const auto is_base64 = [](char c) {
    return absl::ascii_isalnum(c) || c == '+' || c == '/' || c == '=' || c == '\n' || c == '\r';
  };
  text = FromAbsl(absl::StripAsciiWhitespace(ToAbsl(text)));
  return !text.empty() && text[0] != '/' && std::all_of(text.begin(), text.end(), is_base64);
}

absl::Status ParseSerialized(std::string_view text, FileErrors* errors,
                             pb::FileDescriptorProto* file) {
  errors->HideLines();
  std::string bytes;
  if (!absl::Base64Unescape(ToAbsl(text), &bytes) || !file->ParseFromString(bytes)) {
    return errors->Add("It is neither a .proto file nor a FileDescriptorProto in base64.");
  }
  if (file->syntax() != "" && file->syntax() != "proto2" && file->syntax() != "proto3") {
    return errors->Add("Editions aren't supported. Use proto2 or proto3.");
  }
  return Limits().Admit(file, /*keeps_custom_options=*/false);
}

void AppendMessages(const pb::Descriptor& type, std::vector<const pb::Descriptor*>* messages) {
  messages->push_back(&type);
  for (int i = 0; i < type.nested_type_count(); ++i) AppendMessages(*type.nested_type(i), messages);
}

// Builds the root and what it imports in one pool. The custom options of imports are ignored.
class FileLoader {
 public:
  FileLoader(const Source& source, bool keeps_custom_options, bool adds_confluent_options)
      : grammar_(source.grammar),
        keeps_custom_options_(keeps_custom_options),
        adds_confluent_options_(adds_confluent_options) {
    for (const Dependency& dependency : source.dependencies)
      texts_[dependency.name] = dependency.text;
    files_.pool = std::make_unique<pb::DescriptorPool>();
  }

  absl::StatusOr<Files> LoadRoot(std::string_view text) {
    started_.insert(kRootName);
    CATAMARAN_RETURN_IF_ERROR(Load(kRootName, text));
    files_.root = files_.pool->FindFileByName(kRootName);
    if (IsSerialized(text)) files_.map_entries = MapEntries::kInDescriptor;
    files_.json_names = std::move(withheld_.json_names);
    return std::move(files_);
  }

 private:
  absl::Status Load(const std::string& name, std::string_view text) {
    FileErrors errors(name);
    pb::FileDescriptorProto file;
    std::string printed;
    if (IsSerialized(text)) {
      // The pool gets only what the parser has made, and so nothing that .proto can't express.
      CATAMARAN_RETURN_IF_ERROR(ParseSerialized(text, &errors, &file));
      text = printed = PrintFile(file, nullptr, Order::kAsDeclared);
      if (name == kRootName) files_.root_proto = file;
      file.Clear();
    }
    const bool is_root = name == kRootName;
    CATAMARAN_RETURN_IF_ERROR(ParseProtoText(
        text, /*can_be_empty=*/!is_root || grammar_ == Grammar::kStored, &errors, &file));
    file.set_name(name);
    if (grammar_ != Grammar::kOriginal) UseStandIns(&file);
    if (is_root && DeclaresEntry(file)) files_.map_entries = MapEntries::kInText;
    const auto& imports = file.dependency();
    if (is_root && adds_confluent_options_ &&
        std::count(imports.begin(), imports.end(), kConfluentOptions) == 0) {
      file.add_dependency(kConfluentOptions);
    }
    CATAMARAN_RETURN_IF_ERROR(Build(&file, &errors));
    if (is_root && printed.empty()) files_.root_proto = std::move(file);
    return absl::OkStatus();
  }

  absl::Status Build(pb::FileDescriptorProto* file, FileErrors* errors) {
    for (const std::string& name : file->dependency()) {
      CATAMARAN_RETURN_IF_ERROR(Import(name, errors));
    }
    const bool keeps_custom_options = keeps_custom_options_ && file->name() == kRootName;
    CATAMARAN_RETURN_IF_ERROR(limits_.Admit(file, keeps_custom_options));
    // With this file in the pool, no other can redefine the types of options.
    if (keeps_custom_options && limits_.had_custom_options() &&
        files_.pool->FindFileByName(kDescriptorFile) == nullptr) {
      return errors->Add(
          "It uses a custom option that no import defines. Import the option's file.");
    }
    CATAMARAN_ASSIGN_OR_RETURN(const pb::FileDescriptor* built,
                               LinkFile(file, files_.pool.get(), &withheld_, errors));
    for (int i = 0; i < built->message_type_count(); ++i) {
      AppendMessages(*built->message_type(i), &files_.messages);
    }
    return absl::OkStatus();
  }

  absl::Status Import(const std::string& name, FileErrors* errors) {
    if (files_.pool->FindFileByName(name) != nullptr) return absl::OkStatus();
    if (!started_.insert(name).second) {
      return errors->Add(Cat("The imports of \"", Excerpt(name), "\" form a cycle. Remove one."));
    }
    if (const pb::FileDescriptor* well_known = WellKnownFile(name)) {
      pb::FileDescriptorProto file;
      well_known->CopyTo(&file);
      return Build(&file, errors);
    }
    if (const auto text = texts_.find(name); text != texts_.end()) return Load(name, text->second);
    if (const std::optional<std::string> text = CommonFileText(name)) return Load(name, *text);
    return errors->Add(Cat("It imports \"", Excerpt(name),
                           "\", but has no reference of that name. Register that file, and add a "
                           "reference to it."));
  }

  const Grammar grammar_;
  const bool keeps_custom_options_;
  const bool adds_confluent_options_;
  std::map<std::string_view, std::string_view> texts_;
  std::set<std::string> started_;
  Limits limits_;
  Withheld withheld_;
  Files files_;
};

absl::StatusOr<Files> LoadWithOptions(std::string_view text, const Source& source,
                                      bool adds_confluent_options) {
  return FileLoader(source, /*keeps_custom_options=*/true, adds_confluent_options).LoadRoot(text);
}

}  // namespace

absl::StatusOr<Files> LoadFiles(std::string_view text, const Source& source) {
  absl::StatusOr<Files> files = LoadWithOptions(text, source, /*adds_confluent_options=*/false);
  if (files.ok() || source.grammar == Grammar::kOriginal) return files;
  // Kafka Connect's converter uses Confluent's options without their import.
  if (text.find("confluent.") != text.npos && text.find("_meta") != text.npos) {
    files = LoadWithOptions(text, source, /*adds_confluent_options=*/true);
  }
  if (files.ok() || source.grammar == Grammar::kNew) return files;
  // Confluent's registry stores any option. None of them changes a record.
  return FileLoader(source, /*keeps_custom_options=*/false, false).LoadRoot(text);
}

}  // namespace catamaran::schema::protobuf
