#include "broker/table/records.h"

#include <charconv>
#include <string_view>

#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr std::string_view kTtlHeader = "catamaran.ttl-ms";
constexpr std::string_view kTokenHeader = "catamaran.token";
constexpr std::string_view kRequestHeader = "catamaran.request";
constexpr std::string_view kExpiredHeader = "catamaran.expired";
// A record's lengths, offset and timestamp, and the first three headers at their longest.
constexpr size_t kFramingBytesMax = 192;
constexpr size_t kHalfIdDigits = 16;

bool ParseHalfId(std::string_view digits, uint64_t* half) {
  const char* const end = digits.data() + digits.size();
  return std::from_chars(digits.data(), end, *half, 16).ptr == end;
}

// 32 hexadecimal digits, a colon, and TableRecord::ids_from.
void ReadRequestHeader(std::string_view text, TableRecord* record) {
  constexpr size_t kDigits = 2 * kHalfIdDigits;
  if (text.size() <= kDigits || text[kDigits] != ':') return;
  const std::optional<int64_t> from = ParseNumber<int64_t>(text.substr(kDigits + 1));
  WriteId id;
  if (!from.has_value() || Offset(*from) > record->state.version ||
      !ParseHalfId(text.substr(0, kHalfIdDigits), &id.high) ||
      !ParseHalfId(text.substr(kHalfIdDigits, kHalfIdDigits), &id.low))
    return;
  record->id = id;
  record->ids_from = Offset(*from);
}

}  // namespace

TableRecord ToTableRecord(const Record& record, bool reads_headers) {
  TableRecord to{.key = std::string(*record.key),
                 .state = {.value = std::optional<std::string>(record.value),
                           .version = record.offset,
                           .token = record.offset,
                           .timestamp = record.timestamp}};
  if (!reads_headers) return to;
  for (const RecordHeader& header : record.headers) {
    const std::string_view text = header.value.value_or("");
    if (header.key == kRequestHeader) {
      ReadRequestHeader(text, &to);
    } else if (header.key == kTtlHeader && record.value.has_value()) {
      const int32_t ttl_ms = ParseNumber<int32_t>(text).value_or(0);
      if (ttl_ms >= kLeaseMsMin && ttl_ms <= kLeaseMsMax) to.state.ttl_ms = ttl_ms;
    } else if (header.key == kTokenHeader) {
      const Offset token(ParseNumber<int64_t>(text).value_or(-1));
      if (token >= Offset(0) && token < record.offset) to.state.token = token;
    }
  }
  return to;
}

void AddToBatch(const TableRecord& record, BatchBuilder* batch) {
  const KeyState& state = record.state;
  std::vector<RecordHeader> headers;
  std::string ttl, token, request;
  if (state.ttl_ms > 0) headers.push_back({kTtlHeader, ttl = Cat(state.ttl_ms)});
  if (state.token != state.version)
    headers.push_back({kTokenHeader, token = Cat(state.token.value())});
  if (record.id.has_value()) {
    request =
        absl::StrCat(absl::Hex(record.id->high, absl::kZeroPad16),
                     absl::Hex(record.id->low, absl::kZeroPad16), ":", record.ids_from.value());
    headers.push_back({kRequestHeader, request});
  }
  if (record.is_expiry) headers.push_back({kExpiredHeader, "true"});
  batch->Add(state.timestamp, record.key, state.value, headers);
}

size_t BatchBytesOf(const std::string& key, const std::optional<std::string>& value) {
  return kFramingBytesMax + key.size() + (value.has_value() ? value->size() : 0);
}

size_t BatchBytesOf(const std::vector<KeyChange>& changes) {
  size_t bytes = 0;
  for (const KeyChange& change : changes) bytes += BatchBytesOf(change.key, change.value);
  return bytes;
}

}  // namespace catamaran::broker
