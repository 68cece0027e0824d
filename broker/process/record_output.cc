#include "broker/process/record_output.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "base/batch/batch.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

// Only text that needs no escapes is printed as it is.
std::string JsonMember(std::string_view name, std::optional<std::string_view> bytes) {
  if (!bytes.has_value()) return Cat("\"", name, "\":null");
  const bool is_plain = std::all_of(bytes->begin(), bytes->end(), [](char c) {
    return c >= ' ' && c < 127 && c != '"' && c != '\\';
  });
  if (is_plain) return Cat("\"", name, "\":\"", *bytes, "\"");
  return Cat("\"", name, "_base64\":\"", absl::Base64Escape(ToAbsl(*bytes)), "\"");
}

// Up to the first header.
std::string StartOfJsonLine(const RecordSelection& selection, const Record& record) {
  std::string line =
      Cat("{\"partition\":", selection.partition.value(), ",\"offset\":", record.offset.value());
  if (!selection.transaction.empty())
    line += Cat(",", JsonMember("transaction", selection.transaction));
  if (record.timestamp.value() >= 0) line += Cat(",\"timestamp_ms\":", record.timestamp.value());
  line += Cat(",", JsonMember("key", record.key), ",", JsonMember("value", record.value),
              ",\"headers\":[");
  return line;
}

}  // namespace

absl::Status PrintOutput(std::string_view text, std::FILE* out) {
  if (std::fwrite(text.data(), 1, text.size(), out) == text.size() && std::fflush(out) == 0) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kStorageFailed, "The output couldn't be written, and is incomplete.");
}

absl::Status PrintJsonRecords(std::string_view batch, const RecordSelection& selection,
                              std::FILE* out) {
  CATAMARAN_ASSIGN_OR_RETURN(const BatchRecords records, BatchRecords::Open(batch, INT32_MAX));
  RecordIterator it = records.begin_reading();
  std::string lines;
  absl::Status printed;
  // The text can be many times larger than the batch, and so can that of one record.
  const auto add = [&](std::string_view text) {
    constexpr size_t kBufferedBytesMax = 1 << 20;
    lines += text;
    if (lines.size() >= kBufferedBytesMax)
      printed.Update(PrintOutput(std::exchange(lines, ""), out));
  };
  for (Record record; it.NextWithoutHeaders(&record) && record.offset < selection.to;) {
    if (record.offset < selection.from) continue;
    if (!it.ForEachHeader([](const RecordHeader&) {})) break;  // before a part of its line is out
    add(StartOfJsonLine(selection, record));
    const char* opening = "{";
    it.ForEachHeader([&](const RecordHeader& header) {
      add(Cat(std::exchange(opening, ",{"), JsonMember("key", header.key), ",",
              JsonMember("value", header.value), "}"));
    });
    add("]}\n");
    CATAMARAN_RETURN_IF_ERROR(printed);
  }
  CATAMARAN_RETURN_IF_ERROR(it.status());
  return PrintOutput(lines, out);
}

}  // namespace catamaran::broker
