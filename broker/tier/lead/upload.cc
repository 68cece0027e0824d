// The jobs that move records: into the bucket, off the disks, and out of the manifest.
#include <algorithm>

#include "base/error.h"
#include "base/join.h"
#include "broker/tier/lead/jobs.h"
#include "storage/compaction/clean_history.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kChunksPerObjectMax = 1'024;
constexpr int kVerifiedAtATime = 16;  // leaves
constexpr size_t kChunksAtATime = 8;  // or one with a large batch

// One upload. It reads the head, fills an object with chunks from the log, adds the leaf and the
// new head, and stores that. Its requests own it.
class Uploader : public Steps<Uploader> {
 public:
  Uploader(TierContext* context, const LedLog& log, size_t bytes_max,
           std::optional<storage::DamagedRange> given_up, Result<Upload> done)
      : context_(context),
        log_(log),
        bytes_max_(bytes_max),
        given_up_(given_up),
        done_(std::move(done)) {}

  void Start() {
    if (!dates_.is_dated(log_.now.wall)) dates_.appended = storage::kUndated;
    if (log_.state->is_empty()) return ReadNext();
    Bucket(context_).Load(log_.partition, DecodeRow(log_.state->manifest).value(),
                          Step(&Uploader::OnHead));
  }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  void OnHead(PieceRef head) {
    rows_ = head->rows;
    std::erase_if(rows_, [this](const Row& row) { return row.end <= log_.state->start; });
    ReadNext();
  }

  void ReadNext() {
    if (next_ >= limit_ || writer_.size() >= bytes_max_ || chunks_.size() == kChunksPerObjectMax)
      return Finish();
    context_->read_log(
        log_.partition,
        {.offset = next_,
         .bytes_max = std::min(context_->options.chunk_bytes, bytes_max_),
         .expected_epoch = log_.epoch,
         .reply = context_->life.Once(std::bind_front(&Uploader::OnRead, shared_from_this()))});
  }

  void OnRead(const absl::Status& status, ReadOutcome outcome) {
    if (status.ok()) {
      return context_->Compute(
          [this, self = shared_from_this(), read = std::move(outcome.data)] {
            return writer_.AddChunk(next_, read, limit_, dates_);
          },
          Step(&Uploader::OnChunk));
    }
    const bool is_given_up = ReasonOf(status) == Reason::kCorruptLog && given_up_ &&
                             next_ >= given_up_->from && next_ < given_up_->to;
    if (!is_given_up) return chunks_.empty() ? Fail(status) : Finish();
    const Offset end = std::min(given_up_->to, limit_);
    OnChunk(writer_.AddFiller(next_, end, EpochBefore(log_, end), dates_,
                              context_->metadata->image()->feature_level()));
  }

  void OnChunk(std::optional<Row> chunk) {
    if (!chunk.has_value()) return Finish();
    chunks_.push_back(*chunk);
    next_ = chunk->end;
    ReadNext();
  }

  void Finish() {
    if (chunks_.empty())
      return Fail(MakeError(Reason::kOverloaded, "The log returned no records to upload."));
    writer_.SetName(context_->NameObject(chunks_.front().base, next_, log_.epoch));
    rows_.push_back(writer_.AddLeaf(chunks_));
    StoreObject(context_, log_, std::move(writer_), rows_, rows_.back(), Step(&Uploader::OnStored));
  }

  void OnStored(Row head) {
    done_(Upload{log_.state->manifest, rows_.back(), head, dates_.appended != storage::kUndated});
  }

  TierContext* const context_;
  const LedLog log_;
  const size_t bytes_max_;
  const std::optional<storage::DamagedRange> given_up_;
  const Offset limit_ = std::min(log_.stable, log_.pending.dated_end);
  Result<Upload> done_;
  storage::RecordDates dates_ = log_.pending.dates;
  Offset next_ = log_.state->end();
  ObjectWriter writer_{std::min(bytes_max_, static_cast<size_t>(log_.pending.bytes)) +
                       2 * context_->options.chunk_bytes};
  std::vector<Row> rows_;  // of the new head
  std::vector<Row> chunks_;
};

// Reads records from the bucket once more before they leave the disks (B1), some leaves at a time.
// Its requests own it.
class Verifier : public Steps<Verifier> {
 public:
  Verifier(TierContext* context, const LedLog& log, Offset wanted, Result<metadata::TimeBound> done)
      : cursor_(std::make_shared<Cursor>(context, nullptr, log.partition, *log.state)),
        wanted_(wanted),
        verified_(log.state->released),
        done_(std::move(done)) {}

  void Start(TierContext* context) { Bucket(context).CheckMarker(Step(&Verifier::Next)); }
  void Next() {
    if (verified_ >= wanted_ || left_-- == 0)
      return done_(metadata::TimeBound{std::min(verified_, wanted_), latest_});
    const auto visit = [this](const Row& row) {
      if (row.end > verified_) return row.is_leaf() ? Visit::kTake : Visit::kEnter;
      latest_ = std::max(latest_, row.max_timestamp);
      return Visit::kSkip;
    };
    cursor_->Next(visit, Step(&Verifier::OnRow));
  }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  void OnRow(std::optional<Row> leaf) { cursor_->Load(leaf.value(), Step(&Verifier::OnLeaf)); }
  void OnLeaf(PieceRef leaf) {
    NoteTimes(*leaf);
    chunks_.assign(leaf->rows.rbegin(), leaf->rows.rend());
    std::erase_if(chunks_,
                  [this](const Row& row) { return row.end <= verified_ || row.base >= wanted_; });
    LoadChunks();
  }
  void LoadChunks() {
    if (chunks_.empty()) {
      verified_ = cursor_->row().end;
      return Next();
    }
    const auto next = std::span(chunks_).last(std::min(chunks_.size(), kChunksAtATime));
    const auto is_large = [](const Row& chunk) { return chunk.bytes > kUsualBatchBytesMax; };
    const size_t count = std::any_of(next.begin(), next.end(), is_large) ? 1 : next.size();
    const auto join = Join<absl::Status>::Of(count, {}, Step(&Verifier::LoadChunks));
    for (size_t i = 0; i < count; ++i, chunks_.pop_back()) {
      cursor_->Load(chunks_.back(), [this, join](const absl::StatusOr<PieceRef>& chunk) {
        if (chunk.ok()) NoteTimes(**chunk);
        join->Add([&chunk](absl::Status& first) { first.Update(chunk.status()); });
      });
    }
  }

  // Of a page's rows or a chunk's batches, as far as they are below `wanted_`.
  void NoteTimes(const Piece& piece) {
    for (const Row& row : piece.rows) {
      if (row.end <= wanted_) latest_ = std::max(latest_, row.max_timestamp);
    }
    for (size_t i = 0; i < piece.batches.size(); ++i) {
      const BatchHeader batch = ParseBatchHeader(piece.BytesOf(i).view()).value();
      if (batch.base_offset < wanted_ && !batch.is_control())
        latest_ = std::max(latest_, batch.max_timestamp);
    }
  }

  const std::shared_ptr<Cursor> cursor_;
  const Offset wanted_;
  Offset verified_;
  TimestampMs latest_ = kNoTimestamp;  // of the records that it has passed
  std::vector<Row> chunks_;            // of the current leaf, the next one last
  int left_ = kVerifiedAtATime;
  Result<metadata::TimeBound> done_;
};

}  // namespace

void UploadObject(TierContext* context, const LedLog& log, int64_t bytes_max,
                  std::optional<storage::DamagedRange> given_up, Result<Upload> done) {
  std::make_shared<Uploader>(context, log, static_cast<size_t>(bytes_max), given_up,
                             std::move(done))
      ->Start();
}

void StoreObject(TierContext* context, const LedLog& log, ObjectWriter writer,
                 std::vector<Row> rows, std::optional<Row> leaf, Result<Row> done) {
  const metadata::TopicRef topic = context->metadata->image()->FindTopic(log.partition.topic);
  if (topic == nullptr) return done(MakeError(Reason::kUnknownTopic, "The topic was deleted."));
  auto finish = [trailer = Trailer{log.partition, topic->name, {}, leaf},
                 writer = std::move(writer), rows = std::move(rows),
                 page_rows = context->options.page_rows]() mutable {
    trailer.head = writer.AddHead(rows, page_rows);
    return std::pair(trailer.head, writer.Finish(trailer));
  };
  context->Compute(
      std::move(finish), [context, folder = FolderOf(log.partition),
                          done = std::move(done)](const std::pair<Row, Buffer>& object) mutable {
        Bucket(context).Store(
            folder + object.first.object.ToString(), object.second,
            [head = object.first, then = std::move(done)](const absl::Status& status) mutable {
              status.ok() ? then(head) : then(status);
            });
      });
}

void VerifyObjects(TierContext* context, const LedLog& log, Offset wanted,
                   Result<metadata::TimeBound> done) {
  std::make_shared<Verifier>(context, log, wanted, std::move(done))->Start(context);
}

void FindKept(TierContext* context, const LedLog& log, Result<Kept> done) {
  const auto cursor = std::make_shared<Cursor>(context, nullptr, log.partition, *log.state);
  const auto kept = std::make_shared<Kept>(Kept{log.state->start});
  const auto visit = [log, kept, at = cursor.get()](const Row& row) {
    if (!row.is_leaf()) return Visit::kEnter;
    const Expiry expiry = ExpiryOf(row, at->bytes_left() - row.bytes, log);
    if (expiry == Expiry::kExpired) {
      *kept = {row.end};
    } else if (!kept->first.has_value()) {
      *kept = {kept->start, at->bytes_left(), row};
    }
    return expiry == Expiry::kKept ? Visit::kEnd : Visit::kSkip;
  };
  cursor->Next(visit, [kept, done = std::move(done)](const auto& end) mutable {
    end.ok() ? done(*kept) : done(end.status());
  });
}

}  // namespace catamaran::broker::tier
