#include "broker/tier/read/cold_reader.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/tier/read/lookups.h"

namespace catamaran::broker::tier {
namespace {

constexpr int kChunksAheadMax = 32;
constexpr Duration kTimeWaitMax = std::chrono::seconds(1);

absl::Status RetryError(std::string_view why) {
  return MakeError(Reason::kOverloaded,
                   Cat("These records are in the bucket, and can't be read at the moment. ", why),
                   {{"retry_delay_ms", "500"}});
}

absl::Status LateError() {
  return RetryError("Their download continues. Retry after a short pause.");
}

absl::Status SilenceError() {
  return RetryError(Cat("Nothing has arrived from the bucket for ",
                        kColdWaitMax / std::chrono::seconds(1),
                        " s. Check the store, and the network to it."));
}

// See ReadCommand::wants_only_time.
storage::ReadResult StandIn(Offset offset, TimestampMs time) {
  BatchBuilder builder({});
  builder.Add(time, std::nullopt, std::nullopt);
  std::string batch = builder.Build().value();
  PatchBaseOffset(batch.data(), offset);
  return {{Buffer::Copy(batch)}, batch.size(), /*from_disk=*/true, offset + 1};
}

}  // namespace

// Loads the chunk with an offset, and checks the reader's last epoch as Readers::CheckLastRead
// does. An offset from the tier's end on comes only from a reader whose records were replaced.
class ColdReader::Search : public Steps<Search> {
 public:
  Search(ColdReader* reader, Wish wish, metadata::TierRef state)
      : reader_(*reader), wish_(wish), state_(std::move(state)) {}

  void Start() {
    if (wish_.offset == state_->end()) return FindParting(state_->uploaded.epoch);
    if (wish_.offset > state_->end()) return FindParting(LeaderEpoch(INT32_MAX));
    if (const auto known = reader_.unclaimed_.extract(wish_);
        !known.empty() && known.mapped().state->manifest == state_->manifest) {
      chunk_.row = known.mapped().row;
      chunk_.piece = reader_.cache_->Find(chunk_.row);
      if (chunk_.piece != nullptr) return reader_.OnSearched(wish_, chunk_);
    }
    const auto visit = [this](const Row& row) {
      if (row.end > wish_.offset) return Visit::kEnter;
      epoch_before_ = row.last_epoch;
      return Visit::kSkip;
    };
    NewCursor()->Next(visit, Step(&Search::OnRow));
  }
  void Fail(const absl::Status& error) {
    reader_.OnSearched(wish_, reader_.ForClient(wish_.partition, wish_.offset, error));
  }

 private:
  std::shared_ptr<Cursor> NewCursor() const {
    return std::make_shared<Cursor>(reader_.context_, reader_.cache_, wish_.partition, *state_);
  }

  void OnRow(std::optional<Row> row) {
    chunk_.row = row.value();
    // At the end, there might be only markers and aborted records.
    if (wish_.wants_only_time && row->end < state_->end()) return reader_.OnSearched(wish_, chunk_);
    reader_.cache_->Load(wish_.partition, *row, Step(&Search::OnChunk));
  }

  void OnChunk(PieceRef piece) {
    chunk_.piece = piece;
    const LeaderEpoch theirs = wish_.last_read_epoch;
    const bool is_first = wish_.offset <= chunk_.row.base;
    // After a filler, only the next batch has a true epoch.
    if (theirs.value() < 0 || wish_.offset == state_->start ||
        (is_first && theirs == epoch_before_) ||
        theirs == piece->batches[piece->IndexOf(wish_.offset)].epoch) {
      return reader_.OnSearched(wish_, chunk_);
    }
    if (!is_first) return OnLastRead(piece);
    NewCursor()->Next(
        [this](const Row& row) { return row.end < wish_.offset ? Visit::kSkip : Visit::kEnter; },
        Step(&Search::OnRowBefore));
  }

  void OnRowBefore(std::optional<Row> row) {
    reader_.cache_->Load(wish_.partition, row.value(), Step(&Search::OnLastRead));
  }

  void OnLastRead(PieceRef piece) {
    const size_t last = piece->IndexOf(wish_.offset - 1);
    const LeaderEpoch ours = piece->batches[last].epoch;
    const bool is_filler = piece->BytesOf(last).size() == kBatchHeaderBytes;
    is_filler || ours == wish_.last_read_epoch ? reader_.OnSearched(wish_, chunk_)
                                               : FindParting(ours);
  }

  void FindParting(LeaderEpoch ours) {
    const LeaderEpoch common = std::min(wish_.last_read_epoch, LeaderEpoch(ours.value() - 1));
    FindEpochEnd(NewCursor(), common, state_->start, wish_.offset, Step(&Search::OnParting));
  }

  void OnParting(Found parting) {
    if (chunk_.piece != nullptr && (!parting || parting->offset >= wish_.offset))
      return reader_.OnSearched(wish_, chunk_);
    if (!parting) parting = {state_->end(), kNoTimestamp, state_->uploaded.epoch};
    reader_.OnSearched(wish_,
                       DivergedError({parting->leader_epoch, parting->offset}, wish_.offset));
  }

  ColdReader& reader_;
  const Wish wish_;
  const metadata::TierRef state_;
  Chunk chunk_{.state = state_};
  LeaderEpoch epoch_before_ = kNoLeaderEpoch;  // of the record before the chunk
};

absl::Status ColdReader::Admit() const {
  if (!context_->is_running)
    return MakeError(Reason::kShuttingDown,
                     "This broker is shutting down. Retry after a short pause.");
  if (std::max({reads_.size(), searches_.size(), running_lookups_}) < kColdRequestsMax)
    return absl::OkStatus();
  return RetryError(Cat("Too many reads wait for it (limit ", kColdRequestsMax, ")."));
}

// No failure of the bucket lets a consumer skip (B5).
absl::Status ColdReader::ForClient(const TopicPartitionId& partition, Offset offset,
                                   const absl::Status& error) const {
  on_error_(partition, error);
  return IsRecordLost(error, offset) ? error : RetryError(FromAbsl(error.message()));
}

// ---- reads ----

void ColdReader::Read(TopicPartitionId partition, ColdRead read, TierSink::ReadDone done) {
  if (absl::Status refusal = Admit(); !refusal.ok()) return done(std::move(read), refusal);
  const ReadCommand& command = read.command;
  const ReadId id{command.token, ++last_id_};
  const Wish wish{partition, command.offset, command.last_read_epoch, command.wants_only_time};
  const bool can_wait = command.deadline != MonotonicTime();
  const MonotonicTime until =
      std::min(can_wait ? command.deadline : kNever,
               context_->Now() + (wish.wants_only_time ? kTimeWaitMax : kColdWaitMax));
  const metadata::TierRef state = read.state;
  reads_.emplace(id, WaitingRead{wish, std::move(read), std::move(done), can_wait});
  const auto [search, is_new] = searches_.try_emplace(wish, RunningSearch{context_->Now()});
  search->second.reads.insert(id);
  if (is_new) std::make_shared<Search>(this, wish, state)->Start();
  if (const auto it = reads_.find(id); it != reads_.end()) {
    it->second.timer = context_->executor->PostAt(
        until, context_->life.Once([this, id] { GiveUp(id, /*is_late=*/true); }));
  }
}

void ColdReader::OnSearched(const Wish& wish, const absl::StatusOr<Chunk>& chunk) {
  const auto search = searches_.extract(wish);
  failures_.erase(wish);
  if (!chunk.ok() && IsRetriable(ReasonOf(chunk.status()))) {
    if (failures_.size() >= kColdRequestsMax) failures_.clear();
    failures_[wish] = {chunk.status(), context_->Now() + context_->options.request_timeout};
  }
  if (search.mapped().reads.empty() && chunk.ok()) {
    if (unclaimed_.size() >= kColdRequestsMax) unclaimed_.clear();
    unclaimed_[wish] = {chunk->row, nullptr, chunk->state};
  }
  for (const ReadId& id : search.mapped().reads) {
    WaitingRead& waiting = reads_.at(id);
    if (wish.wants_only_time && (!chunk.ok() || chunk->piece == nullptr)) {
      Finish(id, StandIn(wish.offset, chunk.ok() ? chunk->row.max_timestamp : kNoTimestamp));
    } else if (chunk.ok()) {
      Finish(id, Take(waiting, *chunk));
    } else if (waiting.can_wait && IsRetriable(ReasonOf(chunk.status()))) {
      waiting.error = chunk.status();
    } else {
      Finish(id, chunk.status());
    }
  }
}

storage::ReadResult ColdReader::Take(const WaitingRead& waiting, const Chunk& chunk) {
  const ReadCommand& command = waiting.read.command;
  auto allowed = static_cast<int64_t>(command.bytes_max);
  if (command.budget != nullptr && (allowed = command.budget->Take(allowed)) == 0) return {};
  storage::ReadResult result = chunk.piece->Read(command.offset, static_cast<size_t>(allowed),
                                                 waiting.read.limit, command.read_committed);
  if (command.budget != nullptr)
    command.budget->GiveBack(allowed - static_cast<int64_t>(result.bytes));
  if (result.next_offset == chunk.row.end || command.bytes_max <= 1) cache_->MarkRead(chunk.row);
  if (result.next_offset == chunk.row.end)
    ReadAhead(waiting.wish.partition, *waiting.read.state, chunk.row);
  return result;
}

// A look at a few records costs one chunk. A reader that goes on gets twice as many each time.
void ColdReader::ReadAhead(const TopicPartitionId& partition, const metadata::TierState& state,
                           const Row& read) {
  const auto run = runs_.extract({partition, read.base});
  int left = run.empty() ? 0 : run.mapped();
  if (runs_.size() >= kColdRequestsMax) runs_.clear();
  runs_[{partition, read.end}] = std::clamp(2 * left, 2, kChunksAheadMax);
  const auto visit = [this, partition, left, from = read.end,
                      to = state.released](const Row& row) mutable {
    if (row.end <= from) return Visit::kSkip;
    if (left == 0 || row.base >= to) return Visit::kEnd;
    if (!row.is_chunk()) return Visit::kEnter;
    --left;
    return cache_->LoadAhead(partition, row) ? Visit::kSkip : Visit::kEnd;
  };
  std::make_shared<Cursor>(context_, cache_, partition, state)->Next(visit, [](const auto&) {});
}

void ColdReader::GiveUp(ReadId id, bool is_late) {
  const auto it = reads_.find(id);
  if (it == reads_.end()) return;
  const WaitingRead& waiting = it->second;
  if (waiting.wish.wants_only_time) return Finish(id, StandIn(waiting.wish.offset, kNoTimestamp));
  if (!waiting.error.ok()) return Finish(id, waiting.error);
  if (const auto failure = failures_.find(waiting.wish);
      failure != failures_.end() && context_->Now() < failure->second.forgotten_at) {
    return Finish(id, failure->second.error);
  }
  if (is_late && !waiting.can_wait) return Finish(id, LateError());
  if (is_late && IsStuck(waiting.wish)) return Finish(id, SilenceError());
  Finish(id, storage::ReadResult());
}

// A search that only waits for its turn or for room in the cache isn't stuck.
bool ColdReader::IsStuck(const Wish& wish) const {
  const auto search = searches_.find(wish);
  return search != searches_.end() &&
         context_->Now() - kColdWaitMax >= std::max(search->second.began, cache_->silent_since());
}

void ColdReader::Cancel(uint64_t token) {
  for (auto it = reads_.lower_bound({token, 0}); it != reads_.end() && it->first.first == token;) {
    GiveUp(it++->first, /*is_late=*/false);
  }
}

void ColdReader::Finish(ReadId id, absl::StatusOr<storage::ReadResult> result) {
  WaitingRead waiting = std::move(reads_.extract(id).mapped());
  if (waiting.timer != kNoTimer) context_->executor->Cancel(waiting.timer);
  if (const auto search = searches_.find(waiting.wish); search != searches_.end())
    search->second.reads.erase(id);
  waiting.done(std::move(waiting.read), std::move(result));
}

// ---- look-ups ----

void ColdReader::Lookup(TopicPartitionId partition, ColdLookup lookup, TierSink::LookupDone done) {
  if (absl::Status refusal = Admit(); !refusal.ok()) return done(std::move(lookup), refusal);
  const uint64_t id = ++last_id_;
  const TimerId timer = context_->executor->PostAt(
      context_->Now() + kColdWaitMax,
      context_->life.Once([this, id] { FinishLookup(id, LateError()); }));
  const ColdLookup& asked =
      lookups_.emplace(id, WaitingLookup{std::move(lookup), std::move(done), timer})
          .first->second.lookup;
  const auto cursor = std::make_shared<Cursor>(context_, cache_, partition, *asked.state);
  ++running_lookups_;
  const auto found = [this, id, partition](const LookupResult& result) {
    --running_lookups_;
    FinishLookup(id, result.ok() ? result : ForClient(partition, Offset(0), result.status()));
  };
  if (const std::optional<TimestampMs> time = asked.command.at_or_after) {
    FindTime(context_, cursor, *time, asked.state->start, asked.limit, found);
  } else {
    FindEpochEnd(cursor, asked.command.end_of, asked.state->start, asked.limit, found);
  }
}

void ColdReader::FinishLookup(uint64_t id, LookupResult result) {
  auto waiting = lookups_.extract(id);
  if (waiting.empty()) return;
  context_->executor->Cancel(waiting.mapped().timer);
  waiting.mapped().done(std::move(waiting.mapped().lookup), std::move(result));
}

void ColdReader::CheckInvariants() const {
  size_t waiting = 0;  // for a search, and not only for their deadline
  for (const auto& [wish, search] : searches_) {
    for (const ReadId& id : search.reads)
      CATAMARAN_CHECK(reads_.contains(id) && reads_.at(id).wish == wish, "a search has its reads");
    waiting += search.reads.size();
  }
  for (const auto& [id, read] : reads_) {
    CATAMARAN_CHECK(read.timer != kNoTimer, "each read ends in time");
    waiting -= read.error.ok();
  }
  CATAMARAN_CHECK(waiting == 0, "a read has a search or an error");
  CATAMARAN_CHECK(running_lookups_ >= lookups_.size(), "a look-up that waits is running");
}

void ColdReader::Stop() {
  while (!reads_.empty()) Finish(reads_.begin()->first, Admit());
  while (!lookups_.empty()) FinishLookup(lookups_.begin()->first, Admit());
}

}  // namespace catamaran::broker::tier
