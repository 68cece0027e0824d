#include "broker/service/consume/ready_records.h"

#include <string>
#include <utility>

#include "broker/replica/driver/read_window.h"

namespace catamaran::broker {
namespace {

// Smaller pieces are copied into one. That costs less than a slice of the transport for each.
constexpr int64_t kSharedPieceBytesMin = 32 << 10;

bool IsWithin(ConsumeAmount amount, ConsumeAmount limit) {
  return amount.records <= limit.records && amount.bytes <= limit.bytes;
}

}  // namespace

absl::StatusOr<ReadyRecords> ReadyRecords::TakePassing(storage::ReadResult* data, Offset from,
                                                       const PassingRule& rule) {
  ReadyRecords ready;
  ready.end_.offset = data->next_offset;
  if (rule.codecs.none()) return ready;
  ready.runs_ = ReadWindow::TakeRuns(data);
  HiddenBatches hidden(data->aborted);
  std::optional<Batch> last_decoded;
  for (size_t run = 0; run < ready.runs_.size(); ++run) {
    const std::string_view bytes = ready.runs_[run].view();
    ready.batch_bytes_ += std::ssize(bytes);
    for (size_t begin = 0; begin < bytes.size();) {
      CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(bytes.substr(begin)));
      const Batch batch = {run,
                           std::exchange(begin, begin + header.size_bytes()),
                           {header.record_count, static_cast<int64_t>(header.size_bytes())},
                           {header.next_offset(), header.leader_epoch}};
      ready.end_.epoch = header.leader_epoch;
      if (hidden.Hides(header) || header.record_count == 0) continue;
      if (header.base_offset >= from && begin <= bytes.size() &&
          rule.codecs[static_cast<size_t>(header.codec())] &&
          IsWithin(batch.amount, rule.batch_max)) {
        ready.batches_.push_back(batch);
      } else {
        ready.batches_.clear();
        last_decoded = batch;
      }
    }
  }
  if (last_decoded.has_value()) {
    const auto& [run, begin, amount, end] = *last_decoded;
    for (size_t i = 0; i < run; ++i) data->batches_runs.push_back(ready.runs_[i]);
    data->batches_runs.push_back(
        ready.runs_[run].Sub(0, begin + static_cast<size_t>(amount.bytes)));
    data->next_offset = end.offset;
  }
  if (ready.batches_.empty()) {
    ready.runs_.clear();
    ready.batch_bytes_ = 0;
  }
  return ready;
}

absl::Status ReadyRecords::Decode(const storage::ReadResult& data, const RecordLimits& limits) {
  if (data.batches_runs.empty()) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(records_, EncodedRecords::From(data, limits));
  const bool is_cut = records_.end().offset < data.next_offset;
  if (is_cut) {
    runs_.clear();
    batches_.clear();
    batch_bytes_ = 0;
  }
  if (is_cut || data.next_offset == end_.offset) end_ = records_.end();
  return absl::OkStatus();
}

bool ReadyRecords::Fits(ConsumeAmount credit) const {
  return IsWithin(records_.empty() ? batches_.front().amount : ConsumeAmount{1, 1}, credit);
}

ReadyRecords::Part ReadyRecords::Take(ConsumeAmount credit) {
  Part part;
  if (records_.empty()) {
    part = TakeBatches(credit);
  } else {
    EncodedRecords::Part records = records_.Take(credit.records, credit.bytes);
    part = {
        {std::move(records.wire)}, false, {records.records, records.payload_bytes}, records.end};
  }
  // The last record might be followed by markers, aborted or empty batches.
  if (empty()) part.end = end_;
  return part;
}

ReadyRecords::Part ReadyRecords::TakeBatches(ConsumeAmount credit) {
  credit.bytes = std::min(credit.bytes, int64_t{kConsumeMessageBytesMax});
  Part part = {.is_batches = true};
  std::vector<Batch> pieces;  // batches that follow each other in a run make one
  for (; !batches_.empty(); batches_.pop_front()) {
    const Batch& batch = batches_.front();
    const ConsumeAmount more = {part.amount.records + batch.amount.records,
                                part.amount.bytes + batch.amount.bytes};
    if (!pieces.empty() && !IsWithin(more, credit)) break;
    part.amount = more;
    part.end = batch.end;
    const bool continues =
        !pieces.empty() && pieces.back().run == batch.run &&
        pieces.back().begin + static_cast<size_t>(pieces.back().amount.bytes) == batch.begin;
    continues ? void(pieces.back().amount.bytes += batch.amount.bytes) : pieces.push_back(batch);
  }
  for (const Batch& piece : pieces) {
    part.wire.push_back(runs_[piece.run].Sub(piece.begin, static_cast<size_t>(piece.amount.bytes)));
  }
  if (part.amount.bytes < kSharedPieceBytesMin * std::ssize(pieces)) {
    std::string joined;
    joined.reserve(static_cast<size_t>(part.amount.bytes));
    for (const Buffer& piece : part.wire) joined += piece.view();
    part.wire = {Buffer::FromString(std::move(joined))};
  }
  return part;
}

}  // namespace catamaran::broker
