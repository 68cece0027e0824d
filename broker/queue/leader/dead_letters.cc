#include "broker/queue/leader/dead_letters.h"

#include "base/batch/batch.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr std::string_view kDeadLetterPrefix = "__dlq.errors.";

std::string_view NameInLetter(std::string_view header) {
  if (header == kDeliverAtHeader) return "__dlq.errors.deliver-at";
  return header == kExpireAtHeader ? "__dlq.errors.expire-at" : header;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> EncodeDeadLetters(const DeadLetters& dead,
                                                           size_t bytes_max, TimestampMs now) {
  std::vector<std::string> batches;
  BatchBuilder builder({});
  const BatchBuilder empty({});
  const std::string partition = Cat(dead.partition.value());
  for (const DeadLetter& letter : dead.letters) {
    const std::string offset = Cat(letter.record.offset.value());
    const std::string count = Cat(letter.record.delivery_count);
    std::vector<RecordHeader> headers = {
        {"__dlq.errors.topic", dead.topic},     {"__dlq.errors.partition", partition},
        {"__dlq.errors.offset", offset},        {"__dlq.errors.group", dead.queue},
        {"__dlq.errors.delivery.count", count}, {"__dlq.errors.message", letter.reason}};
    const size_t own = headers.size();
    for (const auto& [key, value] : letter.record.headers) {
      // Those of an earlier death, or of a producer, would be taken for ours.
      if (key.starts_with(kDeadLetterPrefix)) continue;
      headers.push_back({dead.renames_times ? NameInLetter(key) : std::string_view(key), value});
    }
    std::optional<std::string_view> key = letter.record.key;
    std::optional<std::string_view> value = letter.record.value;
    if (!letter.omitted.empty() || std::ssize(headers) > kRecordHeadersMax ||
        empty.SizeAfter(key, value, headers) > bytes_max) {
      key = value = std::nullopt;
      headers.resize(own);
      headers.push_back(
          {"__dlq.errors.omitted", letter.omitted.empty() ? "too large" : letter.omitted});
    }
    if (builder.record_count() > 0 && builder.SizeAfter(key, value, headers) > bytes_max) {
      CATAMARAN_ASSIGN_OR_RETURN(batches.emplace_back(), builder.Build());
    }
    builder.Add(now, key, value, headers);
  }
  CATAMARAN_ASSIGN_OR_RETURN(batches.emplace_back(), builder.Build());
  return batches;
}

}  // namespace catamaran::broker
