#include "broker/tier/read/piece_cache.h"

#include "broker/tier/store/object_store.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kDownloadsMax = 96;
static_assert(kDownloadsMax < kStoreOperationsMax / 2, "uploads and audits need the others");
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
  if (PieceRef piece = Find(row)) return done(std::move(piece));
  const auto [it, is_new] =
      entries_.try_emplace(KeyOf(row), Entry{partition, row, row.length + kEntryBytes});
  if (it->second.loaded.has_value()) return done(it->second.loaded->status());
  it->second.waiting.push_back(std::move(done));
  if (!is_new) return;
  (row.is_chunk() ? waiting_chunks_ : waiting_pages_).push_back(it->first);
  StartDownloads();
}

bool PieceCache::LoadAhead(const TopicPartitionId& partition, const Row& row) {
  if (entries_.contains(KeyOf(row))) return true;
  if (downloads_ >= kDownloadsMax / 2 || fresh_bytes_ >= context_->options.cache_bytes / 2)
    return false;
  Load(partition, row, [](const auto&) {});
  return true;
}

void PieceCache::StartDownloads() {
  const int64_t capacity = context_->options.cache_bytes;
  while (downloads_ < kDownloadsMax) {
    const bool takes_chunk = !waiting_chunks_.empty() && fresh_bytes_ < capacity / 4 * 3;
    std::deque<Key>& queue = takes_chunk ? waiting_chunks_ : waiting_pages_;
    if (queue.empty()) break;
    Download(queue.front());
    queue.pop_front();
  }
  // No chunk evicts a page, since a fresh chunk is found only through its pages.
  Evict(pages_, capacity / 4);
  Evict(chunks_, capacity - fresh_bytes_ - pages_.bytes);
}

void PieceCache::Evict(Used& used, int64_t bytes_max) {
  for (; used.bytes > std::max<int64_t>(bytes_max, 0); used.keys.pop_front()) {
    used.bytes -= entries_.extract(used.keys.front()).mapped().cost;
  }
}

void PieceCache::Download(Key key) {
  const Entry& entry = entries_.at(key);
  ++downloads_;
  fresh_bytes_ += entry.cost;
  Bucket(context_).Load(entry.partition, entry.row,
                        std::bind_front(&PieceCache::OnLoaded, this, key));
}

void PieceCache::OnLoaded(Key key, absl::StatusOr<PieceRef> piece) {
  Entry& entry = entries_.at(key);
  --downloads_;
  entry.loaded = piece;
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
  for (auto it = expiring_.begin(); it != expiring_.end();) {
    const auto [key, until] = *it++;
    if (until <= context_->Now()) Release(key);
  }
  StartDownloads();
}

}  // namespace catamaran::broker::tier
