#include "schema/protobuf/proto_text.h"

#include <algorithm>
#include <set>

#include "base/text_file.h"
#include "google/protobuf/io/tokenizer.h"
#include "google/protobuf/io/zero_copy_stream.h"
#include "schema/protobuf/elements.h"
#include "schema/protobuf/limits.h"

namespace catamaran::schema::protobuf {
namespace {

using Tokenizer = pb::io::Tokenizer;
using Places = std::set<std::pair<int, int>>;  // lines and columns, as the tokenizer counts them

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

bool HasUppercaseHexEscape(std::string_view literal) {
  for (size_t at = literal.find('\\'); at != literal.npos; at = literal.find('\\', at + 2)) {
    if (literal.substr(at + 1).starts_with('X')) return true;
  }
  return false;
}

// Follows the statements of a text, to find where later parsers differ from that of 3.21.
class Statements {
 public:
  // Returns why 3.21 refuses the token, or nothing.
  std::string_view Take(const Tokenizer::Token& token) {
    const std::string& text = token.text;
    if (token.type == Tokenizer::TYPE_STRING && HasUppercaseHexEscape(text)) {
      return "Invalid escape sequence in string literal. Write \\x for \\X.";
    }
    if (value_braces_ > 0 || (text == "{" && (Before(1) == "=" || Before(1) == "-"))) {
      value_braces_ += (text == "{") - (text == "}");
      return {};
    }
    if (text == "map_entry" && tokens_.size() == 1 && Before(1) == "option" && !is_in_extend_) {
      map_entries_.emplace(token.line, token.column);
    }
    const std::string_view problem = NumberProblem(token);
    tokens_.push_back(text);
    if (text == "{" || text == "}") is_in_extend_ = tokens_[0] == "extend";
    if (text == "{" || text == "}" || text == ";") tokens_.clear();
    return problem;
  }

  // Of the names of the option map_entry.
  const Places& map_entries() const { return map_entries_; }

 private:
  std::string_view Before(size_t steps) const {
    return steps <= tokens_.size() ? tokens_[tokens_.size() - steps] : std::string_view();
  }

  std::string_view NumberProblem(const Tokenizer::Token& token) const {
    const bool is_negative = Before(1) == "-" && Before(2) == "=";
    const bool is_negative_option =
        is_negative && !(Before(3) == "default" && (Before(4) == "[" || Before(4) == ",") &&
                         tokens_[0] != "extensions");
    if (token.type == Tokenizer::TYPE_IDENTIFIER && is_negative_option) {
      return "Invalid '-' symbol before identifier. For -inf, write -1e999.";
    }
    uint64_t value;
    const uint64_t max = is_negative_option ? uint64_t{1} << 63 : UINT64_MAX;
    if (token.type == Tokenizer::TYPE_INTEGER &&
        !Tokenizer::ParseInteger(token.text, max, &value)) {
      return "Integer out of range.";
    }
    return {};
  }

  std::vector<std::string> tokens_;  // of the statement so far, without the messages in options
  size_t value_braces_ = 0;
  bool is_in_extend_ = false;  // There, `option` is a field's type.
  Places map_entries_;
};

absl::Status CheckTokens(std::string_view text, bool can_be_empty, Statements* statements,
                         FileErrors* errors) {
  TextUntilError input(text, *errors);
  Tokenizer tokenizer(&input, errors);
  size_t braces = 0, angles = 0;  // The value of an option can nest with either.
  bool is_first = true;
  for (; tokenizer.Next() && errors->status().ok(); is_first = false) {
    const Tokenizer::Token& token = tokenizer.current();
    const auto refuse = [&](std::string_view problem) {
      errors->InText(token.line, token.column, problem);
    };
    braces += (token.text == "{") - (token.text == "}" && braces > 0);
    angles += (token.text == "<") - (token.text == ">" && angles > 0);
    if (braces + angles > kDepthMax) refuse(Cat("It is nested more than ", kDepthMax, " times."));
    if (token.type == Tokenizer::TYPE_IDENTIFIER && token.text.size() > kIdentifierBytesMax) {
      refuse(Cat("The name has more than ", kIdentifierBytesMax, " bytes."));
    }
    if (is_first && token.text == "edition") {
      refuse("Editions aren't supported. Use proto2 or proto3.");
    }
    if (const std::string_view problem = statements->Take(token); !problem.empty()) refuse(problem);
  }
  return is_first && !can_be_empty ? errors->Add("It's empty, or has only comments.")
                                   : errors->status();
}

// Later parsers refuse the option map_entry, which Java sends. So they see it as Map_entry.
std::string WithCapitals(std::string_view text, const Places& places) {
  std::string changed(text);
  int line = 0, column = 0;
  auto next = places.begin();
  for (char& c : changed) {
    if (next != places.end() && *next == std::pair(line, column)) {
      c = 'M';
      ++next;
    }
    line += c == '\n';
    column = c == '\n' ? 0 : c == '\t' ? column + 8 - column % 8 : column + 1;
  }
  return changed;
}

void UndoCapitals(const Places& places, FileErrors* errors, pb::FileDescriptorProto* file) {
  for (const ElementOptions& element : OptionsIn(file)) {
    for (pb::UninterpretedOption& option : *element.uninterpreted) {
      int line, column;
      if (errors->locations()->Find(&option, FileErrors::OPTION_NAME, &line, &column) &&
          places.contains({line, column})) {
        option.mutable_name(0)->set_name_part("map_entry");
      }
    }
  }
}

bool RunParser(std::string_view text, pb::compiler::Parser* parser, FileErrors* errors,
               pb::FileDescriptorProto* file) {
  TextUntilError input(text, *errors);
  Tokenizer tokenizer(&input, errors);
  return parser->Parse(&tokenizer, file);
}

}  // namespace

absl::Status ParseProtoText(std::string_view text, bool can_be_empty, FileErrors* errors,
                            pb::FileDescriptorProto* file) {
  text = WithoutByteOrderMark(text);
  // Only LF ends a comment. In a file whose lines end with CR, the first one would hide all the
  // rest.
  std::string changed;
  if (text.find('\n') > text.find_last_not_of(" \t\r\n")) {
    changed = text;
    std::replace(changed.begin(), changed.end(), '\r', '\n');
    text = changed;
  }
  Statements statements;
  CATAMARAN_RETURN_IF_ERROR(CheckTokens(text, can_be_empty, &statements, errors));
  const Places& map_entries = statements.map_entries();
  if (!map_entries.empty()) text = changed = WithCapitals(text, map_entries);
  pb::compiler::Parser parser;
  // A later parser sets its limit of depth only at a file's first message, which a message in the
  // group of an extension can precede.
  pb::FileDescriptorProto unused;
  RunParser("syntax = 'proto2'; message M {}", &parser, errors, &unused);
  parser.RecordErrorsTo(errors);
  parser.RecordSourceLocationsTo(errors->locations());
  if (!RunParser(text, &parser, errors, file)) return errors->Add("It can't be parsed.");
  if (!map_entries.empty()) UndoCapitals(map_entries, errors, file);
  file->clear_source_code_info();
  file->clear_weak_dependency();
  return errors->status();
}

}  // namespace catamaran::schema::protobuf
