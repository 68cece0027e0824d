// Pieces in memory, with one download for all who wait. A download outlives its readers.
//
// A chunk is *fresh* from the start of its download until a reader has reached its end. Fresh
// chunks aren't evicted, and further downloads wait for room. Otherwise the chunks of many
// partitions would replace each other before their consumer fetches again.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <tuple>

#include "broker/tier/bucket.h"

namespace catamaran::broker::tier {

class PieceCache {
 public:
  explicit PieceCache(TierContext* context) : context_(context) {}

  PieceRef Find(const Row& row);  // null: it isn't in memory
  // `done` can run at once. An error of Bucket::Load is repeated for a second.
  void Load(const TopicPartitionId& partition, const Row& row, Result<PieceRef> done);
  // False: there is no room to spare.
  bool LoadAhead(const TopicPartitionId& partition, const Row& row);
  void MarkRead(const Row& row);
  void OnTick();
  void ForgetErrors();

 private:
  using Key = std::tuple<uint64_t, uint32_t, uint32_t>;
  struct Entry {
    TopicPartitionId partition;
    Row row;
    int64_t cost = 0;
    std::optional<absl::StatusOr<PieceRef>> loaded;
    std::vector<Result<PieceRef>> waiting;
    std::optional<std::list<Key>::iterator> used;  // none: it waits or is fresh
  };
  struct Used {
    std::list<Key> keys;  // the next one to evict first
    int64_t bytes = 0;
  };
  Used& UsedOf(const Row& row) { return row.is_chunk() ? chunks_ : pages_; }
  static Key KeyOf(const Row& row) { return {row.object.random, row.position, row.crc}; }

  void StartDownloads();
  void Evict(Used& used, int64_t bytes_max);
  void Download(Key key);
  void OnLoaded(Key key, absl::StatusOr<PieceRef> piece);
  void Release(Key key);

  TierContext* const context_;
  std::map<Key, Entry> entries_;
  std::deque<Key> waiting_pages_;
  std::deque<Key> waiting_chunks_;
  std::map<Key, MonotonicTime> expiring_;  // errors, and loaded chunks that are fresh
  Used pages_;
  Used chunks_;
  int64_t fresh_bytes_ = 0;
  size_t downloads_ = 0;
};

}  // namespace catamaran::broker::tier
