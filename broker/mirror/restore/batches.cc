#include "broker/mirror/restore/batches.h"

#include "base/batch/filter.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

// The first offset of each, by its producer and its marker.
using Aborts = std::map<std::pair<ProducerId, Offset>, Offset>;

bool IsCommittedData(const BatchHeader& batch, const Aborts& aborts) {
  if (batch.is_control() || batch.record_count == 0) return false;
  const auto next = aborts.lower_bound({batch.producer_id, batch.base_offset});
  return !batch.is_transactional() || next == aborts.end() ||
         next->first.first != batch.producer_id || next->second > batch.last_offset();
}

std::string WithoutProducer(std::string batch, LeaderEpoch epoch) {
  constexpr size_t kFlagsAt = 22;  // the low byte of the attributes
  constexpr char kTransactionalFlag = 16;
  batch[kFlagsAt] &= ~kTransactionalFlag;
  RewriteProducer(&batch, kNoProducerId, kNoProducerEpoch, kNoSequence);
  PatchLeaderEpoch(batch.data(), epoch);
  return batch;
}

// The topic's rules aren't checked: its old records can be from before them.
absl::Status CheckSavedRecords(std::string_view batch) {
  if (!BatchCrcMatches(batch))
    return MakeError(Reason::kCorruptBatch, "A batch has a wrong checksum. Nothing was appended.");
  CATAMARAN_ASSIGN_OR_RETURN(const BatchRecords records,
                             BatchRecords::Open(batch, kBatchBytesLimit));
  RecordIterator reader = records.begin_reading();
  for (Record record; reader.NextWithoutHeaders(&record);)
    reader.ForEachHeader([](const RecordHeader&) {});
  return reader.status();
}

}  // namespace

void PlainBatches::SkipTo(Offset to) {
  while (end < to) {
    const Offset from = std::exchange(end, std::min(to, end + kFillerOffsetsMax));
    bytes += MakeSkipBatch(from, end, epoch);
  }
}

PlainBatches MakePlain(PlainBatches log, Offset origin, const tier::Stretch& stretch) {
  for (const tier::PieceRef& chunk : stretch.chunks) {
    Aborts aborts;
    for (const auto& each : chunk->aborted)
      aborts[{each.producer, each.marker}] = each.first_offset;
    for (size_t i = chunk->IndexOf(std::max(log.end, origin)); i < chunk->batches.size(); ++i) {
      const Buffer batch = chunk->BytesOf(i);
      const BatchHeader header = ParseBatchHeader(batch.view()).value();
      if (header.base_offset >= stretch.end) break;
      const bool is_intact = BatchCrcMatches(batch.view());
      if (is_intact && !IsCommittedData(header, aborts)) continue;
      log.SkipTo(header.base_offset);
      if (!is_intact || header.base_offset < log.end || header.next_offset() > stretch.end) {
        log.lost_to = std::min(header.next_offset(), stretch.end);
        return log;
      }
      log.bytes += WithoutProducer(std::string(batch.view()), log.epoch);
      log.end = header.next_offset();
    }
  }
  if (stretch.chunks.empty()) {
    log.lost_to = stretch.end;
  } else {
    log.SkipTo(stretch.end);
  }
  return log;
}

absl::StatusOr<PlainBatches> MakePlainOfSaved(PlainBatches log, std::string_view batches,
                                              Offset next, int64_t batch_limit) {
  log.bytes.reserve(batches.size());
  for (Offset previous(0); !batches.empty();) {
    CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(batches));
    const size_t size = header.size_bytes();
    if (size <= batches.size() && std::cmp_greater(size, batch_limit)) {
      return MakeError(Reason::kRecordTooLarge,
                       Cat("The batch at offset ", header.base_offset.value(), " has ", size,
                           " bytes. Raise the cluster's limits.batch_bytes to that, and restore "
                           "again. Nothing was appended."));
    }
    if (size > batches.size() || header.is_control() || header.record_count <= 0 ||
        header.last_offset_delta < 0 || header.base_offset < previous ||
        header.base_offset >= next || header.next_offset() > next ||
        (header.base_offset < log.end && header.next_offset() > log.end)) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("The batch at offset ", header.base_offset.value(),
                           " is incomplete, has no committed records, or doesn't "
                           "continue the log. Nothing was appended."));
    }
    const std::string_view batch = batches.substr(0, size);
    batches.remove_prefix(size);
    previous = header.next_offset();
    if (previous <= log.end) continue;
    CATAMARAN_RETURN_IF_ERROR(CheckSavedRecords(batch));
    log.SkipTo(header.base_offset);
    if (header.has_producer() || header.is_transactional()) {
      log.bytes += WithoutProducer(std::string(batch), log.epoch);
    } else {
      log.bytes += batch;
      PatchLeaderEpoch(&log.bytes[log.bytes.size() - size], log.epoch);
    }
    log.end = previous;
  }
  log.SkipTo(next);
  return log;
}

}  // namespace catamaran::broker::mirror
