#include "client/cli/record/record_reader.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text_file.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using Piece = RecordTemplate::Piece;
using Mode = RecordReaderOptions::Mode;

// Once this many bytes were read, they're removed from the buffer.
constexpr size_t kCompactBytes = 1 << 20;

int CountOf(std::string_view text, std::string_view part) {
  int count = 0;
  for (size_t at = text.find(part); at != text.npos; at = text.find(part, at + part.size())) {
    ++count;
  }
  return count;
}

// Decodes the bytes in `text`. Returns nullopt and sets `why` if it isn't well-formed.
std::optional<std::string> DecodeBytes(std::string_view text, FieldEncoding encoding,
                                       std::string* why) {
  std::optional<std::string> bytes =
      encoding == FieldEncoding::kHex ? FromHex(text) : FromBase64(text);
  if (!bytes.has_value()) {
    *why = encoding == FieldEncoding::kHex ? "it isn't valid hex" : "it isn't valid base64";
  }
  return bytes;
}

// Reads the output of {json}: a string, null, or {"base64":"..."}.
bool ReadJsonBytes(std::string_view text, InputRecord* record,
                   std::optional<std::string_view>* bytes, std::string* why) {
  std::optional<Value> value = ReadJson(text, why);
  if (!value.has_value()) return false;
  if (value->is_null()) return true;
  if (const std::string* string = value->string(); string != nullptr) {
    *bytes = record->Keep(*string);
    return true;
  }
  const Value* encoded =
      value->object() != nullptr && value->object()->size() == 1 ? value->Find("base64") : nullptr;
  std::optional<std::string> decoded;
  if (encoded != nullptr && encoded->string() != nullptr) decoded = FromBase64(*encoded->string());
  if (!decoded.has_value()) {
    *why = "it must be a JSON string, null, or {\"base64\":\"...\"}";
    return false;
  }
  *bytes = record->Keep(std::move(*decoded));
  return true;
}

// Reads a key or value of a template.
bool ReadBytes(std::string_view text, const Piece& piece, InputRecord* record, std::string* why) {
  std::optional<std::string_view>& bytes =
      *piece.field == RecordField::kKey ? record->key : record->value;
  if (piece.encoding == FieldEncoding::kJson) {
    return ReadJsonBytes(text, record, &bytes, why);
  }
  // An empty key means that the record has no key: `consume` writes such records this way.
  if (text.empty() && *piece.field == RecordField::kKey) return true;
  if (piece.encoding == FieldEncoding::kPlain) {
    bytes = text;
    return true;
  }
  std::optional<std::string> decoded = DecodeBytes(text, piece.encoding, why);
  if (!decoded.has_value()) return false;
  bytes = record->Keep(std::move(*decoded));
  return true;
}

bool ReadPartition(std::string_view text, InputRecord* record, std::string* why) {
  std::optional<int64_t> number = ParseInt64(text);
  if (!number.has_value() || *number < 0 || *number > INT32_MAX) {
    *why = "it isn't a valid partition number";
    return false;
  }
  record->partition = PartitionIndex(static_cast<int32_t>(*number));
  return true;
}

bool ReadTime(std::string_view text, TimeRule rule, InputRecord* record, std::string* why) {
  if (text.empty() || text == "-1" || text == "-") return true;  // the forms of "no time"
  absl::StatusOr<TimestampMs> time = ParseTime(text, rule);
  if (!time.ok()) {
    *why = std::string(time.status().message().data(), time.status().message().size());
    why->pop_back();  // the sentence continues
    return false;
  }
  record->timestamp = *time;
  return true;
}

bool ReadField(std::string_view text, const Piece& piece, TimeRule rule, InputRecord* record,
               std::string* why) {
  switch (*piece.field) {
    case RecordField::kKey:
    case RecordField::kValue:
      return ReadBytes(text, piece, record, why);
    case RecordField::kHeaders:
      return ReadHeaders(text, piece.encoding, record, why);
    case RecordField::kPartition:
      return ReadPartition(text, record, why);
    case RecordField::kTime:
      return ReadTime(text, rule, record, why);
    case RecordField::kTopic:
    case RecordField::kOffset:
      return true;  // the command and the broker determine these
  }
  return true;
}

std::string_view NameOf(RecordField field) {
  constexpr std::string_view kNames[] = {"%t", "%p", "%o", "%k", "%v", "%h", "%T"};
  return kNames[static_cast<size_t>(field)];
}

// Matches `text` against pieces that alternate between literals and fields.
bool ReadPieces(std::string_view text, const std::vector<Piece>& pieces, TimeRule rule,
                InputRecord* record, std::string* why) {
  for (size_t i = 0; i < pieces.size(); ++i) {
    const Piece& piece = pieces[i];
    if (!piece.field.has_value()) {
      if (text.substr(0, piece.literal.size()) != piece.literal) {
        *why = Cat("\"", Printable(piece.literal), "\" of the template isn't there");
        return false;
      }
      text.remove_prefix(piece.literal.size());
      continue;
    }
    bool last = i + 1 == pieces.size();
    size_t end = last ? text.size() : text.find(pieces[i + 1].literal);
    if (end == text.npos) {
      *why = Cat("\"", Printable(pieces[i + 1].literal), "\" of the template isn't there");
      return false;
    }
    if (!ReadField(text.substr(0, end), piece, rule, record, why)) {
      *why = Cat(NameOf(*piece.field), ": ", *why);
      return false;
    }
    text.remove_prefix(end);
  }
  if (text.empty()) return true;
  *why = Cat("\"", PrintableCut(text, 20), "\" is left over behind the template");
  return false;
}

bool MayBeginWith(std::string_view input, std::string_view mark) {
  return input.substr(0, mark.size()) == mark.substr(0, input.size());
}

// Rejects input that can't be lines of text, based on its first bytes. Returns false if it needs
// more of them.
absl::StatusOr<bool> CheckIsText(std::string_view input, bool finished) {
  struct NoText {
    std::string_view mark;
    std::string_view advice;
  };
  constexpr NoText kKinds[] = {
      {"\x1F\x8B\x08", "The input is gzip data: unpack it with zcat."},
      {"PK\x03\x04", "The input is a zip archive or a spreadsheet: unpack it, or save it as text."},
      {"\xFF\xFE", "The input is UTF-16 text: convert it with iconv -f UTF-16 -t UTF-8."},
      {"\xFE\xFF", "The input is UTF-16 text: convert it with iconv -f UTF-16 -t UTF-8."}};
  constexpr size_t kBytesMax = 4;
  for (const NoText& kind : kKinds) {
    if (!MayBeginWith(input, kind.mark)) continue;
    if (input.size() < kBytesMax && !finished) return false;
    if (input.size() < kBytesMax) continue;
    // Other data can begin with the same bytes as UTF-16. In UTF-16 text, every other byte is
    // usually zero.
    if (kind.mark.size() == 2 && (input[2] == 0) == (input[3] == 0)) continue;
    return MakeError(Reason::kInvalidRecord,
                     Cat(kind.advice, " (--value-file stores all its bytes as one record.)"));
  }
  return true;
}

}  // namespace

void InputRecord::Clear() {
  partition.reset();
  key.reset();
  value.reset();
  headers.clear();
  timestamp = kNoTimestamp;
  line = 0;
  storage.clear();
}

absl::Status ValidateReadable(const RecordTemplate& format) {
  bool any = false;
  bool field_before = false;
  for (const Piece& piece : format.pieces()) {
    bool field = piece.field.has_value();
    if (field && field_before) {
      return MakeError(Reason::kInvalidArgument,
                       "Two fields of the template have no separator. Put a character between "
                       "them, such as '%k\\t%v\\n'.");
    }
    any |= field;
    field_before = field;
  }
  if (any) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   "The template has no field to read: use %k, %v, %h, %p or %T.");
}

bool ReadHeaders(std::string_view text, FieldEncoding encoding, InputRecord* record,
                 std::string* why) {
  if (encoding == FieldEncoding::kJson) {
    return ReadJsonHeaders(text, record, why);
  }
  if (text.empty()) return true;
  for (const std::string& part : Split(text, ',')) {
    std::string_view kept = record->Keep(part);
    size_t equals = kept.find('=');
    RecordHeader header{kept.substr(0, equals), std::nullopt};
    if (header.key.empty() || !IsUtf8(header.key)) {
      *why = "the name of a header must be UTF-8 and not empty";
      return false;
    }
    if (equals != kept.npos) {
      header.value = kept.substr(equals + 1);
      if (encoding != FieldEncoding::kPlain) {
        std::optional<std::string> bytes = DecodeBytes(*header.value, encoding, why);
        if (!bytes.has_value()) return false;
        header.value = record->Keep(std::move(*bytes));
      }
    }
    record->headers.push_back(header);
  }
  return true;
}

RecordReader::RecordReader(RecordReaderOptions options) : options_(std::move(options)) {
  terminator_ = options_.mode == Mode::kDelimited ? options_.delimiter : "\n";
  if (options_.mode == Mode::kTemplate) {
    pieces_ = options_.format.pieces();
    if (!pieces_.empty() && !pieces_.back().field.has_value()) {
      terminator_ = pieces_.back().literal;
      pieces_.pop_back();
    }
    // If the template contains the terminator, the record ends only after one more.
    for (const Piece& piece : pieces_) terminators_inside_ += CountOf(piece.literal, terminator_);
  }
  CATAMARAN_CHECK(!terminator_.empty(), "the arguments' parser refuses an empty delimiter");
  const size_t line_end = terminator_.size() - 1;
  const bool ends_line = line_end > 0 && terminator_[line_end] == '\n' &&
                         terminator_[line_end - 1] != '\r' && terminators_inside_ == 0;
  if (ends_line && !options_.keep_delimiter) {
    windows_terminator_ = Cat(terminator_.substr(0, line_end), "\r\n");
  }
}

void RecordReader::ChooseTerminator() {
  const size_t windows = buffer_.find(windows_terminator_, searched_);
  const size_t plain = buffer_.find(terminator_, searched_);
  if (windows == plain) return;  // neither was found yet
  if (windows < plain) terminator_ = windows_terminator_;
  windows_terminator_.clear();
}

void RecordReader::Feed(std::string_view bytes) {
  if (at_ >= kCompactBytes || at_ == buffer_.size()) {
    buffer_.erase(0, at_);
    searched_ = std::max(searched_, at_) - at_;
    at_ = 0;
  }
  buffer_.append(bytes);
}

absl::StatusOr<bool> RecordReader::ReadStart() {
  if (!is_text()) return true;
  CATAMARAN_ASSIGN_OR_RETURN(const bool known, CheckIsText(buffer_, finished_));
  if (!known) return false;
  if (!MayBeginWith(buffer_, kByteOrderMark)) return true;
  if (buffer_.size() < kByteOrderMark.size()) return finished_;
  notes_.byte_order_mark = true;
  at_ = searched_ = kByteOrderMark.size();
  return true;
}

absl::StatusOr<bool> RecordReader::NextObject(std::string_view* frame) {
  const std::string_view rest = std::string_view(buffer_).substr(at_);
  JsonPiece piece;
  if (objects_.Next(rest, finished_, &piece, &notes_)) {
    *frame = piece.text;
    at_ += piece.consumed;
    frame_line_ = piece.line;
    return true;
  }
  if (!finished_) return false;
  at_ = buffer_.size();
  if (objects_.open_array_line() == 0) return false;
  return MakeError(Reason::kInvalidRecord,
                   Cat("The input ends inside the JSON array that starts in line ",
                       std::to_string(objects_.open_array_line()), ". Its end is missing. Record ",
                       std::to_string(records_read_), " was the last one read."));
}

absl::StatusOr<bool> RecordReader::NextFrame(std::string_view* frame,
                                             std::string_view* terminator) {
  std::string_view all = buffer_;
  if (!windows_terminator_.empty()) ChooseTerminator();
  while (true) {
    size_t end = all.find(terminator_, searched_);
    if (end == all.npos) break;
    searched_ = end + terminator_.size();
    if (seen_inside_ < terminators_inside_) {
      ++seen_inside_;
      continue;
    }
    *frame = all.substr(at_, end - at_);
    *terminator = all.substr(end, terminator_.size());
    at_ = searched_;
    seen_inside_ = 0;
    frame_line_ = lines_read_ + 1;
    lines_read_ += 1 + terminators_inside_;
    return true;
  }
  if (finished_ && at_ < all.size()) {
    *frame = all.substr(at_);
    *terminator = {};
    at_ = searched_ = all.size();
    seen_inside_ = 0;
    frame_line_ = lines_read_ + 1;
    return true;
  }
  // The terminator might be split at the end of the available input.
  size_t overlap = std::max(terminator_.size(), windows_terminator_.size()) - 1;
  if (all.size() > searched_ + overlap) searched_ = all.size() - overlap;
  return false;
}

// In old Mac files, lines end only with CR: the whole file would be one record.
absl::Status RecordReader::CheckLineEnds(std::string_view frame) const {
  const bool is_whole_input = options_.mode != Mode::kJson && finished_ && lines_read_ == 0;
  const std::string_view line = frame.substr(0, frame.find_last_not_of('\r') + 1);
  if (!is_text() || !is_whole_input || line.find('\r') == line.npos) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidRecord,
      options_.mode == Mode::kTemplate
          ? "The input is a single line that contains a CR. If CR ends each record, end the "
            "template with \\r."
          : "The input is a single line that contains a CR. If CR ends each record, pass "
            "--delimiter '\\r'. If it is part of the value, pass --keep-delimiter.");
}

std::string_view RecordReader::WithoutCr(std::string_view frame, InputRecord* record) {
  if (frame.ends_with('\r')) {
    notes_.carriage_returns.Add(frame_line_ + terminators_inside_);
    frame = frame.substr(0, frame.find_last_not_of('\r') + 1);
  }
  if (terminators_inside_ == 0 || frame.find("\r\n") == frame.npos) return frame;
  std::string text;
  int64_t line = frame_line_;
  for (size_t i = 0; i < frame.size(); ++i) {
    if (frame.substr(i, 2) == "\r\n") {
      notes_.carriage_returns.Add(line);
    } else {
      text.push_back(frame[i]);
    }
    if (frame[i] == '\n') ++line;
  }
  return record->Keep(std::move(text));
}

bool RecordReader::ReadFrame(std::string_view frame, std::string_view terminator,
                             InputRecord* record, std::string* why) {
  if (options_.mode == Mode::kJson) {
    return ReadJsonRecord(frame, options_, record, why);
  }
  // The terminator follows the frame in the same buffer.
  if (options_.keep_delimiter) frame = {frame.data(), frame.size() + terminator.size()};
  if (is_text()) frame = WithoutCr(frame, record);
  if (options_.mode == Mode::kTemplate) {
    return ReadPieces(frame, pieces_, options_.time_rule, record, why);
  }
  if (!options_.key_separator.has_value()) {
    record->value = frame;
    return true;
  }
  size_t end = frame.find(*options_.key_separator);
  if (end == frame.npos) {
    *why = Cat("it has no key separator \"", Printable(*options_.key_separator), "\"");
    return false;
  }
  if (end > 0) record->key = frame.substr(0, end);
  record->value = frame.substr(end + options_.key_separator->size());
  return true;
}

absl::Status RecordReader::Refusal(std::string_view why) const {
  const std::string number = std::to_string(records_read_);
  ErrorMetadata metadata = {{"record_number", number}};
  if (has_lines()) metadata.emplace_back("line_number", std::to_string(frame_line_));
  return MakeError(
      Reason::kInvalidRecord,
      Cat(NameInput(records_read_, has_lines() ? frame_line_ : 0), " can't be read: ", why, "."),
      std::move(metadata));
}

absl::StatusOr<bool> RecordReader::Next(InputRecord* record) {
  std::string_view frame, terminator;
  while (true) {
    record->Clear();
    if (!started_) {
      CATAMARAN_ASSIGN_OR_RETURN(started_, ReadStart());
      if (!started_) return false;
    }
    CATAMARAN_ASSIGN_OR_RETURN(const bool found, options_.mode == Mode::kJson
                                                     ? NextObject(&frame)
                                                     : NextFrame(&frame, &terminator));
    if (!found && buffer_.size() - at_ > kRecordTextBytesMax) {
      const bool json = options_.mode == Mode::kJson;
      return MakeError(
          Reason::kInvalidRecord,
          Cat("Record ", std::to_string(records_read_ + 1), " has no end within ",
              std::to_string(kRecordTextBytesMax),
              json ? " bytes: a bracket or quote is missing." : " bytes: check --delimiter."));
    }
    if (!found) return false;
    CATAMARAN_RETURN_IF_ERROR(CheckLineEnds(frame));
    const bool is_blank = has_lines() && frame.find_first_not_of(" \t\r\n") == frame.npos;
    // After the last record of a multi-line template, a blank line doesn't start another one.
    const bool is_rest = is_blank && terminators_inside_ > 0 && terminator.empty();
    ++records_read_;
    std::string why;
    if (!is_rest && !(is_blank && options_.skips_blank_lines) &&
        ReadFrame(frame, terminator, record, &why)) {
      if (is_blank && is_text()) notes_.blank_records.Add(frame_line_);
      break;
    }
    if (!is_blank) return Refusal(why);
    notes_.blank.Add(frame_line_);
    --records_read_;
  }
  if (has_lines()) record->line = frame_line_;
  return true;
}

}  // namespace catamaran::cli
