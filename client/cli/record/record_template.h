// Templates for records as text, such as '%k\t%v\n', and records as JSON lines. A template can read
// what it wrote (client/cli/record/record_reader.h).
//
// clang-format off
//   %t topic   %p partition   %o offset   %k key   %v value   %h headers   %T time   %% per cent
//   %k{hex} %v{base64} %h{json}   the bytes as hex, base64 or JSON
//   %T{iso}                       RFC 3339
//   \n \t \r \0 \\ \xHH           one byte
// clang-format on
//
// In JSON, bytes that aren't UTF-8 are written as {"base64":"..."}, so nothing is lost. Only a
// plain %k or %v has the JSON of data with a schema.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/ids.h"

namespace catamaran::cli {

enum class RecordField : uint8_t {
  kTopic,
  kPartition,
  kOffset,
  kKey,
  kValue,
  kHeaders,
  kTime,
};
enum class FieldEncoding : uint8_t {
  kPlain,  // the bytes themselves; numbers in decimal, times in milliseconds
  kHex,
  kBase64,
  kJson,  // a JSON string, number, null, or an array of headers
  kIso,   // times only
};

class RecordTemplate {
 public:
  struct Piece {
    std::optional<RecordField> field;  // absent: `literal`
    FieldEncoding encoding = FieldEncoding::kPlain;
    std::string literal;
    bool operator==(const Piece&) const = default;
  };

  // InvalidArgument for an unknown token, modifier or escape. Neighbouring literals are one piece.
  static absl::StatusOr<RecordTemplate> Parse(std::string_view text);

  const std::vector<Piece>& pieces() const { return pieces_; }

 private:
  std::vector<Piece> pieces_;
};

// A key or a value that names a schema.
struct DecodedData {
  int32_t schema_id = 0;
  std::string json;
};

// A record to print. The views are valid during the call.
struct RecordView {
  std::string_view topic;
  PartitionIndex partition;
  Offset offset;
  LeaderEpoch leader_epoch;
  TimestampMs timestamp = kNoTimestamp;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  std::span<const RecordHeader> headers;
  const DecodedData* decoded_key = nullptr;
  const DecodedData* decoded_value = nullptr;

  // What people see and search.
  std::optional<std::string_view> shown_key() const {
    return decoded_key == nullptr ? key : decoded_key->json;
  }
  std::optional<std::string_view> shown_value() const {
    return decoded_value == nullptr ? value : decoded_value->json;
  }
};

void AppendRecord(std::string* out, const RecordTemplate& format, const RecordView& record);

// One JSON object and a line break. Keys and values that aren't UTF-8 are written as "key_base64"
// and "value_base64", so that nothing is lost. Decoded ones get further fields.
void AppendRecordJson(std::string* out, const RecordView& record);
// One YAML document, led by "---".
void AppendRecordYaml(std::string* out, const RecordView& record);
// "topic/partition/offset" and a line break.
void AppendRecordName(std::string* out, const RecordView& record);
// Partition, offset, time, key and value, made printable and aligned as far as possible in a
// stream.
void AppendRecordWide(std::string* out, const RecordView& record);

}  // namespace catamaran::cli
