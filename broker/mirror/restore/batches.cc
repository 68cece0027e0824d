#include "broker/mirror/restore/batches.h"

#include "base/batch/filter.h"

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

}  // namespace

void PlainBatches::SkipTo(Offset to) {
  while (end < to) {
    const Offset from = std::exchange(end, std::min(to, end + kGapOffsetsMax));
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

}  // namespace catamaran::broker::mirror
