#include "schema/protobuf/files.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "base/versions/protobuf_parser.h"
#include "google/protobuf/compiler/parser.h"
#include "google/protobuf/io/tokenizer.h"
#include "google/protobuf/io/zero_copy_stream.h"
#include "schema/protobuf/built_in.h"
#include "schema/protobuf/limits.h"
#include "schema/protobuf/map_entries.h"
#include "schema/protobuf/printer.h"
#include "schema/protobuf/similar_names.h"

namespace catamaran::schema::protobuf {
namespace {

constexpr char kRootName[] = "default";  // as in Confluent's registry
constexpr char kConfluentOptions[] = "confluent/meta.proto";

std::string Excerpt(std::string_view text) { return Shown(text.substr(0, 300)); }

// The first error of a file.
class FileErrors : public versions::ProtobufErrors {
 public:
  explicit FileErrors(const std::string& name)
      : subject_(name == kRootName ? "The schema" : Cat("The import \"", Excerpt(name), "\"")) {}

  const absl::Status& status() const { return status_; }
  pb::compiler::SourceLocationTable* locations() { return &locations_; }
  // For text that the user hasn't written.
  void HideLines() { has_lines_ = false; }

  absl::Status Add(std::string_view problem, std::string_view place = "") {
    if (!status_.ok()) return status_;
    return status_ = MakeError(Reason::kInvalidSchema,
                               Cat(subject_, " isn't valid Protobuf", place, ": ", problem));
  }

  void InText(int line, int column, std::string_view message) override {
    const std::string place = Cat(" at line ", line + 1, ", column ", column + 1);
    Add(Excerpt(message), has_lines_ && line >= 0 ? place : "").IgnoreError();
  }

  void InElement(std::string_view element, const pb::Message* descriptor, ErrorLocation location,
                 std::string_view message) override {
    if (!status_.ok()) return;
    int line, column;
    if (has_lines_ && locations_.Find(descriptor, location, &line, &column)) {
      return InText(line, column, message);
    }
    Add(Excerpt(message), element == kRootName ? "" : Cat(" at ", Excerpt(element))).IgnoreError();
  }

 private:
  const std::string subject_;
  pb::compiler::SourceLocationTable locations_;
  bool has_lines_ = true;
  absl::Status status_;
};

// Ends soon after the first error. While the parser recovers from errors, it can skip closing
// braces, and so recurse deeper than CheckTokens has counted.
class TextUntilError : public pb::io::ZeroCopyInputStream {
 public:
  TextUntilError(std::string_view text, const FileErrors& errors) : text_(text), errors_(errors) {}

  bool Next(const void** data, int* size) override {
    const std::string_view block = text_.substr(at_, 256);
    if (block.empty() || !errors_.status().ok()) return false;
    *data = block.data();
    *size = static_cast<int>(block.size());
    at_ += block.size();
    return true;
  }
  void BackUp(int count) override { at_ -= count; }
  bool Skip(int) override { return false; }  // A tokenizer never skips.
  int64_t ByteCount() const override { return static_cast<int64_t>(at_); }

 private:
  const std::string_view text_;
  const FileErrors& errors_;
  size_t at_ = 0;
};

absl::Status CheckTokens(std::string_view text, bool can_be_empty, FileErrors* errors) {
  TextUntilError input(text, *errors);
  pb::io::Tokenizer tokenizer(&input, errors);
  size_t braces = 0, angles = 0;  // The value of an option can nest with either.
  bool is_first = true;
  for (; tokenizer.Next(); is_first = false) {
    const pb::io::Tokenizer::Token& token = tokenizer.current();
    const auto refuse = [&](const std::string& problem) {
      errors->InText(token.line, token.column, problem);
    };
    braces += (token.text == "{") - (token.text == "}" && braces > 0);
    angles += (token.text == "<") - (token.text == ">" && angles > 0);
    if (braces + angles > kDepthMax) refuse(Cat("It is nested more than ", kDepthMax, " times."));
    if (token.type == pb::io::Tokenizer::TYPE_IDENTIFIER &&
        token.text.size() > kIdentifierBytesMax) {
      refuse(Cat("The name has more than ", kIdentifierBytesMax, " bytes."));
    }
    if (is_first && token.text == "edition") {
      refuse("Editions aren't supported. Use proto2 or proto3.");
    }
  }
  return is_first && !can_be_empty ? errors->Add("It's empty, or has only comments.")
                                   : errors->status();
}

absl::Status ParseProtoText(std::string_view text, bool can_be_empty, FileErrors* errors,
                            pb::FileDescriptorProto* file) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  // Only LF ends a comment. In a file whose lines end with CR, the first one would hide all the
  // rest.
  std::string with_line_feeds;
  if (text.find('\n') > text.find_last_not_of(" \t\r\n")) {
    with_line_feeds = text;
    std::replace(with_line_feeds.begin(), with_line_feeds.end(), '\r', '\n');
    text = with_line_feeds;
  }
  CATAMARAN_RETURN_IF_ERROR(CheckTokens(text, can_be_empty, errors));
  TextUntilError input(text, *errors);
  pb::io::Tokenizer tokenizer(&input, errors);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(errors);
  parser.RecordSourceLocationsTo(errors->locations());
  if (!parser.Parse(&tokenizer, file)) return errors->Add("It can't be parsed.");
  file->clear_source_code_info();
  file->clear_weak_dependency();
  return errors->status();
}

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
    if (IsSerialized(text)) {
      files_.map_entries = MapEntries::kInDescriptor;
    } else {
      files_.root_proto = ProtoOf(*files_.root);
    }
    return std::move(files_);
  }

  bool had_custom_options() const { return limits_.had_custom_options(); }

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
    return Build(&file, &errors);
  }

  absl::Status Build(pb::FileDescriptorProto* file, FileErrors* errors) {
    for (const std::string& name : file->dependency()) {
      CATAMARAN_RETURN_IF_ERROR(Import(name, errors));
    }
    CATAMARAN_RETURN_IF_ERROR(
        limits_.Admit(file, keeps_custom_options_ && file->name() == kRootName));
    const pb::FileDescriptor* built = files_.pool->BuildFileCollectingErrors(*file, errors);
    if (built == nullptr) return errors->Add("It can't be built.");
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
  Files files_;
};

absl::StatusOr<Files> LoadWithOptions(std::string_view text, const Source& source,
                                      bool adds_confluent_options) {
  // The library interprets options before it validates their types, and crashes on invalid ones. So
  // a first pass goes without custom options.
  FileLoader loader(source, /*keeps_custom_options=*/false, adds_confluent_options);
  CATAMARAN_ASSIGN_OR_RETURN(Files files, loader.LoadRoot(text));
  if (!loader.had_custom_options()) return files;
  // With this file in the pool, no other can redefine the types of options.
  if (files.pool->FindFileByName("google/protobuf/descriptor.proto") == nullptr) {
    return FileErrors(kRootName).Add(
        "It uses a custom option that no import defines. Import the option's file.");
  }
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
