// Turns text into records: delimited values, templates or JSON lines. Push bytes in and take
// records out. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/ids.h"
#include "client/cli/record/input_notes.h"
#include "client/cli/record/offset_expression.h"
#include "client/cli/record/record_template.h"
#include "schema/json_splitter.h"

namespace catamaran::cli {

// Maximum size of a record's text, so that a missing delimiter doesn't fill the memory.
inline constexpr size_t kRecordTextBytesMax = 160u << 20;

// If records end with a line, the reader skips what editors add to text files: a byte order mark,
// the CR of CR LF, and blank lines that can't be records. notes() counts them. keep_delimiter keeps
// them all.
struct RecordReaderOptions {
  enum class Mode : uint8_t {
    kDelimited,  // a value, or key, key separator and value, up to each delimiter
    kTemplate,   // what `format` describes
    kJson,       // JSON objects: one a line, or as JsonSplitter finds them
  };
  Mode mode = Mode::kDelimited;
  std::string delimiter = "\n";              // kDelimited; not empty
  bool keep_delimiter = false;               // kDelimited: the delimiter stays part of the value
  std::optional<std::string> key_separator;  // kDelimited; not empty
  RecordTemplate format;                     // kTemplate
  TimeRule time_rule = TimeRule::kPlausible;
  bool skips_blank_lines = false;  // also where they could be records
  // kJson: the key or the value is JSON that a schema will encode.
  bool encodes_key = false;
  bool encodes_value = false;
};

// OK, or InvalidArgument: a template that can't be read back because two fields touch, or that has
// no field.
absl::Status ValidateReadable(const RecordTemplate& format);

// A record as it was read. The views live until the next call of the reader.
struct InputRecord {
  std::optional<PartitionIndex> partition;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::vector<RecordHeader> headers;
  TimestampMs timestamp = kNoTimestamp;
  int64_t line = 0;  // its first line in the input, from 1; 0: records don't end with a line

  void Clear();
  // Keeps `bytes` as long as the record.
  std::string_view Keep(std::string bytes) { return storage.emplace_back(std::move(bytes)); }

  std::deque<std::string> storage;
};

class RecordReader {
 public:
  explicit RecordReader(RecordReaderOptions options);

  void Feed(std::string_view bytes);
  // The input has ended: the remaining bytes are the last record.
  void Finish() { finished_ = true; }

  // True: `record` has the next record. False: more bytes are needed or, after Finish(), there are
  // no more records. kInvalidRecord: the message has the record's number, its first line (if
  // records end with a line) and the cause. The next call continues after that record.
  absl::StatusOr<bool> Next(InputRecord* record);

  const InputNotes& notes() const { return notes_; }

 private:
  bool has_lines() const { return terminator_ == "\n"; }
  bool is_text() const { return has_lines() && !options_.keep_delimiter; }

  // Takes a byte order mark off the input's start. False when the next bytes are needed for that.
  absl::StatusOr<bool> ReadStart();
  void ChooseTerminator();
  // The next record's text without its terminator.
  absl::StatusOr<bool> NextFrame(std::string_view* frame, std::string_view* terminator);
  absl::StatusOr<bool> NextObject(std::string_view* frame);
  absl::Status CheckLineEnds(std::string_view frame) const;
  // `frame` without the CR of each CR LF, which `record` keeps where it had to be copied.
  std::string_view WithoutCr(std::string_view frame, InputRecord* record);
  // False and the reason if the frame isn't a valid record.
  bool ReadFrame(std::string_view frame, std::string_view terminator, InputRecord* record,
                 std::string* why);
  absl::Status Refusal(std::string_view why) const;

  const RecordReaderOptions options_;
  std::string terminator_;          // ends a record's text ...
  std::string windows_terminator_;  // or this one, ";\r\n" for ";\n", if the first record ends so
  int terminators_inside_ = 0;      // ... after this many that are part of it
  std::vector<RecordTemplate::Piece> pieces_;  // kTemplate: those before the terminator

  std::string buffer_;
  size_t at_ = 0;         // Invariant: at_ <= buffer_.size(); what is before is read
  size_t searched_ = 0;   // no further terminator ends before here
  int seen_inside_ = 0;   // terminators of this record that are before searched_
  bool started_ = false;  // ReadStart is done
  bool finished_ = false;
  JsonSplitter objects_;  // kJson
  InputNotes notes_;
  int64_t records_read_ = 0;
  int64_t lines_read_ = 0;  // counted only where lines end records
  int64_t frame_line_ = 1;  // that the last frame begins in
};

// A JSON object as a record, with the fields of schema/record_fields.h. The time of a record that
// `consume` has written isn't checked for plausibility. Returns false and sets `why` if the object
// is invalid.
bool ReadJsonRecord(std::string_view json, const RecordReaderOptions& options, InputRecord* record,
                    std::string* why);

// The "headers" of such an object.
bool ReadJsonHeaders(std::string_view json, InputRecord* record, std::string* why);

// "name=value,other=value"; a name without "=" has a null value. Values in `encoding`.
bool ReadHeaders(std::string_view text, FieldEncoding encoding, InputRecord* record,
                 std::string* why);

}  // namespace catamaran::cli
