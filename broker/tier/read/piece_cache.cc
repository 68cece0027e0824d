#include "broker/tier/read/piece_cache.h"

#include "base/check.h"
#include "broker/tier/store/object_store.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kDownloadsMax = 96;
static_assert(kDownloadsMax < kStoreOperationsMax / 2, "uploads and audits need the others");
// Chunks that are read ahead must not keep those waiting that a consumer needs now.
constexpr size_t kWaitingAheadMax = 4;
constexpr int64_t kEntryBytes = 512;
constexpr Duration kFreshFor = std::chrono::seconds(5);
constexpr Duration kErrorKeptFor = std::chrono::seconds(1);

}  // namespace

PieceRef PieceCache::Find(const Row& row) {
  const auto it = entries_.find(KeyOf(row));
  if (it == entries_.end() || !it->second.loaded.has_value()) return nullptr;
  std::list<Key>& keys = UsedOf(row).keys;
  if (it->second.used.has_value()) keys.splice(keys.end(), keys, *it->second.used);
  return it->second.loaded->value_or(nullptr);
}

void PieceCache::Load(const TopicPartitionId& partition, const Row& row, Result<PieceRef> done) {
  Ask(partition, row, /*is_first=*/false, std::move(done));
}

void PieceCache::LoadFirst(const TopicPartitionId& partition, const Row& row,
                           Result<PieceRef> done) {
  Ask(partition, row, /*is_first=*/true, std::move(done));
}

void PieceCache::Ask(const TopicPartitionId& partition, const Row& row, bool is_first,
                     Result<PieceRef> done) {
  if (PieceRef piece = Find(row)) return done(std::move(piece));
  const auto [it, is_new] =
      entries_.try_emplace(KeyOf(row), Entry{partition, row, row.length + kEntryBytes});
  if (it->second.loaded.has_value()) return done(it->second.loaded->status());
  it->second.waiting.push_back(std::move(done));
  const bool moves_up = !is_new && is_first && std::erase(waiting_chunks_, it->first) > 0;
  if (!is_new && !moves_up) return;
  std::deque<Key>& chunks = is_first ? waiting_first_ : waiting_chunks_;
  (row.is_chunk() ? chunks : waiting_pages_).push_back(it->first);
  StartDownloads();
}

bool PieceCache::LoadAhead(const TopicPartitionId& partition, const Row& row) {
  if (entries_.contains(KeyOf(row))) return true;
  if (downloads_ >= kDownloadsMax / 2 || fresh_bytes_ >= context_->options.cache_bytes / 2 ||
      waiting_chunks_.size() >= kWaitingAheadMax)
    return false;
  Load(partition, row, [](const auto&) {});
  return true;
}

void PieceCache::StartDownloads() {
  const int64_t capacity = context_->options.cache_bytes;
  while (downloads_ < kDownloadsMax) {
    std::deque<Key>& chunks = waiting_first_.empty() ? waiting_chunks_ : waiting_first_;
    const bool takes_chunk = !chunks.empty() && fresh_bytes_ < capacity / 4 * 3 &&
                             TakeTurn(entries_.at(chunks.front()).row);
    std::deque<Key>& queue = takes_chunk ? chunks : waiting_pages_;
    if (queue.empty()) break;
    Download(queue.front());
    queue.pop_front();
  }
  // No chunk evicts a page, since a fresh chunk is found only through its pages.
  Evict(pages_, capacity / 4);
  Evict(chunks_, capacity - fresh_bytes_ - pages_.bytes);
}

bool PieceCache::TakeTurn(const Row& chunk) {
  const MonotonicTime now = context_->Now();
  const int64_t percent = context_->write_load(now).old_reads_percent;
  const MonotonicTime turn = pace_.NextTurn(percent);
  if (turn <= now) {
    pace_.OnStarted(now, percent, chunk.length);
    return true;
  }
  if (std::exchange(awaits_turn_, true)) return false;
  context_->counters->Add(Counter::kFetchDelayed);
  context_->life.After(turn - now, [this] {
    awaits_turn_ = false;
    StartDownloads();
  });
  return false;
}

void PieceCache::Evict(Used& used, int64_t bytes_max) {
  for (; used.bytes > std::max<int64_t>(bytes_max, 0); used.keys.pop_front()) {
    used.bytes -= entries_.extract(used.keys.front()).mapped().cost;
  }
}

void PieceCache::Download(Key key) {
  const Entry& entry = entries_.at(key);
  ++downloads_;
  asked_since_ = std::min(asked_since_, context_->Now());
  fresh_bytes_ += entry.cost;
  Bucket(context_).Load(entry.partition, entry.row,
                        std::bind_front(&PieceCache::OnLoaded, this, key));
}

void PieceCache::OnLoaded(Key key, absl::StatusOr<PieceRef> piece) {
  Entry& entry = entries_.at(key);
  --downloads_;
  entry.loaded = piece;
  if (piece.ok()) asked_since_ = downloads_ > 0 ? context_->Now() : kNever;
  const int64_t more =
      piece.ok() ? static_cast<int64_t>((*piece)->batches.capacity() * sizeof(Piece::Batch))
                 : -entry.cost;
  entry.cost += more;
  fresh_bytes_ += more;
  expiring_[key] = context_->Now() + (piece.ok() ? kFreshFor : kErrorKeptFor);
  if (piece.ok() && !entry.row.is_chunk()) Release(key);
  for (Result<PieceRef>& done : std::exchange(entry.waiting, {})) done(piece);
  StartDownloads();
}

void PieceCache::Release(Key key) {
  if (expiring_.erase(key) == 0) return;
  Entry& entry = entries_.at(key);
  if (!entry.loaded->ok()) {
    entries_.erase(key);
    return;
  }
  fresh_bytes_ -= entry.cost;
  Used& used = UsedOf(entry.row);
  used.bytes += entry.cost;
  entry.used = used.keys.insert(used.keys.end(), key);
}

void PieceCache::MarkRead(const Row& row) {
  Release(KeyOf(row));
  StartDownloads();
}

void PieceCache::ForgetErrors() {
  for (auto& [key, until] : expiring_) {
    if (!entries_.at(key).loaded->ok()) until = {};
  }
  OnTick();
}

void PieceCache::OnTick() {
  pace_.MeasureWrites(context_->Now(), context_->write_load(context_->Now()).written_bytes);
  for (auto it = expiring_.begin(); it != expiring_.end();) {
    const auto [key, until] = *it++;
    if (until <= context_->Now()) Release(key);
  }
  StartDownloads();
}

void PieceCache::CheckInvariants() const {
  size_t unloaded = 0;
  int64_t bytes = 0;  // of all but the waiting entries
  for (const auto& [key, entry] : entries_) {
    const int places = !entry.loaded.has_value() + expiring_.contains(key) + entry.used.has_value();
    CATAMARAN_CHECK(places == 1, "an entry has one state");
    CATAMARAN_CHECK(entry.loaded.has_value() == entry.waiting.empty(),
                    "readers wait for a download");
    unloaded += !entry.loaded.has_value();
    bytes += entry.cost;
  }
  for (const std::deque<Key>* queue : {&waiting_pages_, &waiting_first_, &waiting_chunks_}) {
    unloaded -= queue->size();
    for (const Key& key : *queue) bytes -= entries_.at(key).cost;
  }
  CATAMARAN_CHECK(unloaded == downloads_, "each download is counted");
  CATAMARAN_CHECK(bytes == fresh_bytes_ + pages_.bytes + chunks_.bytes, "each byte is counted");
}

}  // namespace catamaran::broker::tier
