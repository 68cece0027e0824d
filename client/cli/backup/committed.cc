#include "client/cli/backup/committed.h"

#include <algorithm>
#include <set>

#include "base/batch/filter.h"
#include "base/batch/loss.h"
#include "base/batch/marker.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "catamaran/v1/batch_service.pb.h"

namespace catamaran::cli::backup {
namespace {

absl::StatusOr<BatchHeader> WholeBatchAt(std::string_view rest) {
  CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(rest));
  if (header.size_bytes() <= rest.size() && header.last_offset_delta >= 0 &&
      header.base_offset >= Offset(0) && header.base_offset.value() < INT64_MAX - INT32_MAX)
    return header;
  return MakeError(Reason::kCorruptBatch, "A batch is incomplete, or has invalid offsets.");
}

// Knows which transactions are aborted, while it's shown the batches of one answer in their order.
class AbortFilter {
 public:
  explicit AbortFilter(const v1::PartitionData& data) {
    for (const v1::AbortedTransaction& each : data.aborted_transactions())
      ahead_.emplace_back(each.first_offset(), each.producer_id());
    std::sort(ahead_.rbegin(), ahead_.rend());
  }

  bool IsCommittedData(const BatchHeader& header, std::string_view batch) {
    for (; !ahead_.empty() && ahead_.back().first <= header.last_offset().value();
         ahead_.pop_back())
      aborting_.insert(ahead_.back().second);
    if (header.is_control()) {
      const std::optional<Marker> marker = ParseMarker(batch);
      if (marker.has_value() && !marker->commits) aborting_.erase(header.producer_id.value());
      return false;
    }
    return header.record_count > 0 &&
           !(header.is_transactional() && aborting_.contains(header.producer_id.value()));
  }

 private:
  std::vector<std::pair<int64_t, int64_t>> ahead_;  // first offset and producer, the next one last
  std::set<int64_t> aborting_;
};

absl::StatusOr<std::string> RecordsFrom(std::string_view batch, Offset position) {
  BatchFilter filter(kBatchBytesLimit);
  CATAMARAN_ASSIGN_OR_RETURN(const BatchFilter::Kept kept,
                             filter.Run(batch, [position](const FilteredRecord& record) {
                               return record.offset >= position;
                             }));
  if (kept == BatchFilter::Kept::kSome) return filter.batch();
  return std::string(kept == BatchFilter::Kept::kAll ? batch : "");
}

}  // namespace

absl::StatusOr<Committed> TakeCommitted(v1::PartitionData* data, Offset position) {
  Committed taken{.frame = {.next = std::max(position, Offset(data->next_offset()))}};
  std::string& out = taken.frame.batches;
  const std::string_view all = data->batches();
  if (BeginsWithLoss(all)) taken.given_up = taken.frame.next - position;
  AbortFilter filter(*data);
  size_t kept_from = 0;  // the batches from here to `at` are kept, and not yet in `out`
  size_t uncompressed = 0;
  for (size_t at = 0; at < all.size();) {
    CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, WholeBatchAt(all.substr(at)));
    const std::string_view batch = all.substr(at, header.size_bytes());
    if (!BatchCrcMatches(batch) || header.next_offset() > taken.frame.next)
      return MakeError(Reason::kCorruptBatch,
                       Cat("The batch at offset ", header.base_offset.value(),
                           " is damaged. Check the broker's disk."));
    taken.epoch = header.leader_epoch;
    const bool is_wanted = filter.IsCommittedData(header, batch) && header.next_offset() > position;
    if (is_wanted && taken.first < Offset(0)) taken.first = header.base_offset;
    if (is_wanted && header.codec() == Codec::kNone) uncompressed += batch.size();
    if (!is_wanted || header.base_offset < position) {
      out += all.substr(kept_from, at - kept_from);
      kept_from = at + batch.size();
    }
    if (is_wanted && header.base_offset < position) {
      CATAMARAN_ASSIGN_OR_RETURN(const std::string rest, RecordsFrom(batch, position));
      out += rest;
    }
    at += batch.size();
  }
  if (kept_from == 0) {
    out = std::move(*data->mutable_batches());
  } else {
    out += all.substr(kept_from);
  }
  taken.has_uncompressed = 2 * uncompressed > out.size();
  return taken;
}

absl::Status DropRecordsBefore(Offset start, std::string* batches) {
  std::string_view rest = *batches;
  std::string first;  // what is left of a batch that has the start
  while (!rest.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, WholeBatchAt(rest));
    if (header.base_offset >= start) break;
    if (header.next_offset() > start) {
      CATAMARAN_ASSIGN_OR_RETURN(first, RecordsFrom(rest.substr(0, header.size_bytes()), start));
    }
    rest.remove_prefix(header.size_bytes());
  }
  batches->replace(0, batches->size() - rest.size(), first);
  return absl::OkStatus();
}

uint32_t DigestOf(std::string_view batch) {
  constexpr size_t kLastDeltaAt = 23;  // the timestamps follow, and then the producer
  constexpr size_t kProducerAt = 43;
  uint32_t digest = Crc32c(batch.substr(0, sizeof(int64_t)));
  digest = ExtendCrc32c(digest, batch.substr(kLastDeltaAt, kProducerAt - kLastDeltaAt));
  return ExtendCrc32c(digest, batch.substr(kBatchHeaderBytes));
}

absl::Status CountBatches(std::string_view batches, SavedPartition* partition, Offset end) {
  while (!batches.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, WholeBatchAt(batches));
    if (header.base_offset >= end) break;
    const uint32_t digest = DigestOf(batches.substr(0, header.size_bytes()));
    batches.remove_prefix(header.size_bytes());
    char bytes[sizeof(digest)];
    StoreBigEndian(bytes, digest);
    Tally& tally = partition->tally;
    tally.records += header.record_count;
    tally.bytes += static_cast<int64_t>(header.size_bytes());
    tally.digest = ExtendCrc32c(tally.digest, {bytes, sizeof(bytes)});
    if (header.max_timestamp >= TimestampMs(0) &&
        (partition->oldest == kNoTimestamp || header.max_timestamp < partition->oldest))
      partition->oldest = header.max_timestamp;
    if (IsThinned(header)) continue;
    partition->last_batch = header.base_offset;
    partition->last_digest = digest;
  }
  return absl::OkStatus();
}

}  // namespace catamaran::cli::backup
