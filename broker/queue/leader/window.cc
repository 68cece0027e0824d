#include "broker/queue/leader/window.h"

#include <algorithm>
#include <functional>

#include "base/batch/filter.h"
#include "base/error.h"
#include "broker/replica/core/hidden_batches.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kQuickWindowBytesMax = 64 << 10;
constexpr int64_t kDecodedWindowBytesMax = 4 << 20;
// A small batch can decompress to millions of records or headers, which take many times more once
// they are listed. Above this, a window has only a part of the batch.
constexpr size_t kListedBytesMax = 32 << 20;
static_assert(kListedBytesMax > kDecodedWindowBytesMax, "such a part ends its window");
constexpr int64_t kFieldOverheadBytes = 32;

KeyHash HashOfKey(const std::optional<std::string_view>& key) {
  if (!key.has_value()) return KeyHash::kNone;
  return KeyHash(std::hash<std::string_view>()(*key) | 2);
}

size_t ListedBytesOf(const Record& record) {
  return sizeof(Record) + sizeof(Extent) + record.headers.size() * sizeof(RecordHeader);
}

size_t ContentBytesOf(const Record& record) {
  size_t bytes = record.key.value_or("").size() + record.value.value_or("").size();
  for (const RecordHeader& header : record.headers)
    bytes += header.key.size() + header.value.value_or("").size();
  return bytes;
}

}  // namespace

LogWindow::LogWindow(Offset from, const storage::ReadResult& data, bool shows_compaction)
    : asked_(from), from_(from), to_(std::max(from, data.next_offset)) {
  HiddenBatches hidden(data.aborted);
  for (const Buffer& run : data.batches_runs) {
    bytes_ += static_cast<int64_t>(run.size());
    for (size_t at = 0; at < run.size();) {
      const BatchHeader header = *ParseBatchHeader(run.view().substr(at));  // the read checked it
      const size_t begin = std::exchange(at, at + header.size_bytes());
      from_ = std::min(from_, header.base_offset);
      if (hidden.Hides(header)) continue;
      if (shows_compaction && IsThinned(header))
        thinned_.push_back({header.base_offset, header.next_offset()});
      if (header.record_count == 0) continue;
      has_thinned_batch_ |= header.record_count <= header.last_offset_delta;
      is_compressed_ |= header.codec() != Codec::kNone;
      batches_.push_back({header, run.Sub(begin, header.size_bytes())});
      Extend({header.base_offset, header.next_offset()});
    }
  }
}

void LogWindow::Extend(const Extent& extent) {
  Extent* const last = extents_.empty() ? nullptr : &extents_.back();
  if (last != nullptr && extent.key <= KeyHash::kNone && last->end == extent.first &&
      last->key == extent.key && last->terms == extent.terms) {
    last->end = extent.end;
  } else {
    extents_.push_back(extent);
  }
}

void LogWindow::Narrow(Offset from, Offset to) {
  is_narrow_ = true;
  from_ = std::clamp(from, from_, to_);
  to_ = std::clamp(to, from_, to_);
}

bool LogWindow::is_quick_to_decode() const {
  return !is_compressed_ && bytes_ <= kQuickWindowBytesMax;
}

absl::Status LogWindow::Decode(const metadata::QueueConfig& config, bool keeps_records,
                               size_t decompressed_bytes_max) {
  extents_.clear();
  is_decoded_ = keeps_records;
  int64_t decoded = 0;
  for (auto batch = batches_.begin(); batch != batches_.end(); ++batch) {
    if (decoded >= kDecodedWindowBytesMax) {
      to_ = std::min(to_, batch->header.base_offset);
      batches_.erase(batch, batches_.end());
      break;
    }
    CATAMARAN_ASSIGN_OR_RETURN(const int64_t memory,
                               DecodeBatch(config, decompressed_bytes_max, &*batch));
    decoded += memory;
  }
  bytes_ += keeps_records ? decoded : std::ssize(extents_) * int64_t{sizeof(Extent)};
  return absl::OkStatus();
}

absl::StatusOr<int64_t> LogWindow::DecodeBatch(const metadata::QueueConfig& config,
                                               size_t decompressed_bytes_max, Batch* batch) {
  CATAMARAN_ASSIGN_OR_RETURN(BatchRecords opened,
                             BatchRecords::Open(batch->bytes.view(), decompressed_bytes_max));
  batch->opened = std::make_unique<BatchRecords>(std::move(opened));
  const bool has_rules = config.jobs.any();
  size_t listed = 0;
  size_t content = 0;
  RecordIterator records = batch->opened->begin_reading();
  for (Record record; records.NextWithoutHeaders(&record) && record.offset < to_;) {
    if (!Covers(record.offset)) continue;
    if (listed > kListedBytesMax && record.offset > asked_) {
      Narrow(from_, record.offset);
      break;
    }
    if (listed > kListedBytesMax) {  // this is the first batch, and nobody has asked for these
      Narrow(record.offset, to_);
      extents_.clear();
      batch->records.clear();
      listed = content = 0;
    }
    JobTerms terms;
    if (has_rules || is_decoded_) {
      terms.has_too_many_headers = records.has_too_many_headers();
      if (!terms.has_too_many_headers && !records.DecodeHeaders(&record)) break;
    }
    if (has_rules && !terms.has_too_many_headers) terms = TermsOf(record, config.jobs);
    listed += ListedBytesOf(record);
    content += ContentBytesOf(record);
    Extend({record.offset, record.offset + 1,
            config.orders_by_key ? HashOfKey(record.key) : KeyHash::kUnknown, terms});
    if (is_decoded_) batch->records.push_back(std::move(record));
  }
  CATAMARAN_RETURN_IF_ERROR(records.status());
  content = std::max(content, batch->opened->decompressed_bytes());
  if (!is_decoded_) batch->opened.reset();
  return static_cast<int64_t>(listed + content);
}

const LogWindow::Batch* LogWindow::BatchFrom(Offset offset) const {
  const auto it = std::partition_point(batches_.begin(), batches_.end(), [offset](const Batch& b) {
    return b.header.next_offset() <= offset;
  });
  return it == batches_.end() ? nullptr : &*it;
}

const Record* LogWindow::RecordAt(Offset offset) const {
  const Batch* const batch = BatchFrom(offset);
  if (batch == nullptr) return nullptr;
  const auto it = std::partition_point(batch->records.begin(), batch->records.end(),
                                       [offset](const Record& r) { return r.offset < offset; });
  return it != batch->records.end() && it->offset == offset ? &*it : nullptr;
}

LogExtents LogWindow::ExtentsOf(const Batch& batch) const {
  const Offset from = std::max(from_, batch.header.base_offset);
  const Offset to = std::min(to_, batch.header.next_offset());
  const auto first = std::partition_point(extents_.begin(), extents_.end(),
                                          [from](const Extent& e) { return e.end <= from; });
  const auto end =
      std::partition_point(first, extents_.end(), [to](const Extent& e) { return e.first < to; });
  return {from, to, {first, end}, thinned_};
}

const Extent* LogWindow::ExtentAt(Offset offset) const {
  const std::span<const Extent> rest = extents().From(offset);
  return !rest.empty() && rest.front().first <= offset ? &rest.front() : nullptr;
}

QueueRecord CopyOf(const Record& record) {
  using Text = std::optional<std::string>;
  QueueRecord copy = {.offset = record.offset,
                      .timestamp = record.timestamp,
                      .key = Text(record.key),
                      .value = Text(record.value)};
  for (const RecordHeader& header : record.headers) {
    copy.headers.emplace_back(header.key, Text(header.value));
  }
  return copy;
}

int64_t BytesOf(const QueueRecord& record) {
  const auto size = [](const std::optional<std::string>& text) {
    return kFieldOverheadBytes + (text.has_value() ? std::ssize(*text) : 0);
  };
  int64_t bytes = size(record.key) + size(record.value);
  for (const auto& [key, value] : record.headers) bytes += std::ssize(key) + size(value);
  return bytes;
}

}  // namespace catamaran::broker
