#include "broker/tier/read/lookups.h"

#include "base/error.h"
#include "storage/log/time_lookup.h"

namespace catamaran::broker::tier {
namespace {

// Loads the next chunk that the visitor enters. If there is none, the result is that of `done`.
void WithNextChunk(const std::shared_ptr<Cursor>& cursor, Cursor::Visitor visitor,
                   Result<Found> done, std::function<void(PieceRef, Result<Found>)> search) {
  cursor->Next(visitor, [cursor, search, done = std::move(done)](
                            const absl::StatusOr<std::optional<Row>>& row) mutable {
    if (!row.ok()) return done(row.status());
    if (!row->has_value()) return done(std::nullopt);
    cursor->Load(**row, [cursor, search,
                         then = std::move(done)](const absl::StatusOr<PieceRef>& chunk) mutable {
      if (!chunk.ok()) return then(chunk.status());
      cursor->MarkRead();
      search(*chunk, std::move(then));
    });
  });
}

absl::StatusOr<Found> SearchChunk(const Piece& chunk, TimestampMs time, Offset start,
                                  Offset limit) {
  for (size_t i = chunk.IndexOf(start); i < chunk.batches.size(); ++i) {
    const Buffer batch = chunk.BytesOf(i);
    const BatchHeader header = *ParseBatchHeader(batch.view());
    if (header.max_timestamp < time || header.is_control()) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const Found found,
                               storage::SearchBatch(batch.view(), time, start, limit));
    if (found.has_value()) return found;
  }
  return std::nullopt;
}

}  // namespace

void FindTime(TierContext* context, std::shared_ptr<Cursor> cursor, TimestampMs time, Offset start,
              Offset limit, Result<Found> done) {
  const auto visit = [time, limit](const Row& row) {
    if (row.base >= limit) return Visit::kEnd;
    return row.max_timestamp < time ? Visit::kSkip : Visit::kEnter;
  };
  WithNextChunk(cursor, visit, std::move(done), [=](PieceRef chunk, Result<Found> then) {
    context->Compute([=] { return SearchChunk(*chunk, time, start, limit); },
                     [=, last = std::move(then)](absl::StatusOr<Found> found) mutable {
                       if (!found.ok() || found->has_value()) return last(std::move(found));
                       FindTime(context, cursor, time, start, limit, std::move(last));
                     });
  });
}

void FindEpochEnd(std::shared_ptr<Cursor> cursor, LeaderEpoch epoch, Offset start, Offset limit,
                  Result<Found> done) {
  const auto end =
      std::make_shared<storage::OffsetAndTimestamp>(storage::OffsetAndTimestamp{start});
  const auto visit = [epoch, limit, end](const Row& row) {
    if (row.base >= limit) return Visit::kEnd;
    if (row.last_epoch > epoch) return Visit::kEnter;
    *end = {row.end, kNoTimestamp, row.last_epoch};
    return Visit::kSkip;
  };
  WithNextChunk(cursor, visit, std::move(done), [=](PieceRef chunk, Result<Found> then) {
    for (const Piece::Batch& batch : chunk->batches) {
      if (batch.epoch > epoch) break;
      if (batch.end > end->offset) *end = {batch.end, kNoTimestamp, batch.epoch};
    }
    then(*end);
  });
}

}  // namespace catamaran::broker::tier
