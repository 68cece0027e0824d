#include "client/cli/record/deliveries.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "client/cli/record/input_notes.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// The index in its batch of the record that caused the rejection; -1 if no record did.
int64_t BlamedIndex(const absl::Status& status) {
  switch (ReasonOf(status)) {
    case Reason::kRecordTooLarge:  // larger batches were split before
      return 0;
    case Reason::kInvalidRecord:
    case Reason::kInvalidTimestamp:
      return NumberIn(status, "record_index");
    default:
      return -1;
  }
}

}  // namespace

absl::Status NameRecord(const absl::Status& status, int64_t record, int64_t line) {
  ErrorMetadata metadata;
  if (std::optional<ErrorDetail> detail = GetErrorDetail(status)) metadata = detail->metadata;
  metadata.emplace_back("record_number", std::to_string(record));
  if (line > 0) metadata.emplace_back("line_number", std::to_string(line));
  std::string message(status.message());
  // The broker counts the records of a batch, which the user has never seen.
  const std::string in_batch = Cat("Record ", NumberIn(status, "record_index"), " ");
  if (message.starts_with(in_batch)) {
    constexpr std::string_view kOfBatch = "of the batch ";
    message.erase(0, in_batch.size());
    message.replace(0, message.starts_with(kOfBatch) ? kOfBatch.size() : 0, "It ");
    message.resize(std::min(message.size(), message.find(" Fix the record and send")));
  }
  return MakeError(ReasonOf(status), Cat(NameInput(record, line), " was rejected. ", message),
                   std::move(metadata));
}

std::string DescribeFailed(const DeliveryCounts& counts) {
  const int64_t failed = counts.rejected + counts.unknown;
  if (failed == 0) return "";
  std::vector<std::string> parts;
  if (counts.rejected > 0) {
    parts.push_back(Cat(Plural(counts.rejected, "record"),
                        counts.rejected == 1 ? " wasn't" : " weren't", " stored"));
  }
  if (counts.unknown > 0) {
    parts.push_back(Cat(Plural(counts.unknown, "record"), " might have been stored"));
  }
  const InputPlace& first = counts.first_failed;
  const InputPlace& last = counts.last_failed;
  const bool has_lines = first.line > 0;
  const std::string from = std::to_string(has_lines ? first.line : first.record);
  const std::string to = std::to_string(has_lines ? last.line : last.record);
  const std::string_view unit = has_lines ? "line" : "record";
  // There might be batches of other partitions in between.
  const bool in_a_row = last.record - first.record + 1 == failed;
  const std::string where = first.record == last.record
                                ? Cat(unit, " ", from)
                                : Cat(in_a_row ? "" : "some of ", unit, "s ", from, " to ", to);
  return Cat(Join(parts, ", "), ": ", where, " of the input.");
}

std::string DescribeStop(const InputPlace& last) {
  const std::string where = last.line > 0 ? Cat("line ", std::to_string(last.line))
                                          : Cat("record ", std::to_string(last.record));
  return Cat("Stopped reading the input after ", where, ": nothing after it was stored.");
}

void Deliveries::Add(int64_t record, int64_t line,
                     const absl::StatusOr<client::Delivery>& delivery) {
  MutexLock lock(&mutex_);
  if (!delivery.ok()) {
    bool unknown = OutcomeOf(delivery.status()) == catamaran::Outcome::kUnknown;
    ++(unknown ? counts_.unknown : counts_.rejected);
    InputPlace& first = counts_.first_failed;
    if (first.record == 0 || record < first.record) first = {record, line};
    if (record > counts_.last_failed.record) counts_.last_failed = {record, line};
    if (first_failure_.ok()) {
      first_failure_ = delivery.status();
      blamed_in_ = BlamedIndex(first_failure_);
    }
    if (blamed_in_ >= 0 && blamed_in_-- == 0) {
      first_failure_ = NameRecord(first_failure_, record, line);
    }
    return;
  }
  ++counts_.stored;
  PartitionTally& tally = tallies_[delivery->partition.value()];
  ++tally.records;
  if (delivery->offset >= Offset(0)) {
    if (delivery->offset <= tally.last) counts_.some_lost = true;
    if (delivery->offset <= tally.first) tally = {.records = 1};  // the topic was recreated
    if (tally.first < Offset(0)) tally.first = delivery->offset;
    tally.last = delivery->offset;
  }
  if (keep_receipts_) receipts_.push_back({record, *delivery});
}

DeliveryCounts Deliveries::counts() const {
  MutexLock lock(&mutex_);
  return counts_;
}

absl::Status Deliveries::first_failure() const {
  MutexLock lock(&mutex_);
  return first_failure_;
}

std::map<int32_t, PartitionTally> Deliveries::tallies() const {
  MutexLock lock(&mutex_);
  return tallies_;
}

std::vector<Receipt> Deliveries::TakeReceipts() {
  MutexLock lock(&mutex_);
  return std::exchange(receipts_, {});
}

}  // namespace catamaran::cli
