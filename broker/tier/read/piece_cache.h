// Chunks and pages of the bucket in memory, for consumers' reads.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <tuple>

#include "broker/tier/bucket.h"
#include "broker/tier/read/download_pace.h"

namespace catamaran::broker::tier {

// Downloads each piece once for all readers that wait for it. A download outlives its readers. The
// Tier owns the cache for its whole life, and uses it on its executor.
//
// A chunk is *fresh* from the start of its download until a reader has reached its end. Fresh
// chunks aren't evicted, and further downloads wait for room. Otherwise the chunks of many
// partitions would replace each other before their consumer fetches again.
//
// clang-format off
//   an entry is   and becomes   when
//   absent        waiting       Load(), LoadFirst() or LoadAhead() asks for it
//   waiting       downloading   few enough downloads run. A chunk also needs room, and its turn
//   downloading   fresh         a chunk has arrived
//   downloading   used          a page has arrived
//   downloading   failed        the download has failed
//   fresh         used          MarkRead(), or after 5 s
//   failed        absent        ForgetErrors(), or after 1 s
//   used          absent        it's the least recently used one, and room is needed
// clang-format on
class PieceCache {
 public:
  explicit PieceCache(TierContext* context) : context_(context), pace_(context->processors) {}

  PieceRef Find(const Row& row);  // null: it isn't in memory
  // `done` can run at once. An error of Bucket::Load is repeated for a second.
  void Load(const TopicPartitionId& partition, const Row& row, Result<PieceRef> done);
  // The same for a look-up, which has one short wait. Its chunk passes those that consumers wait
  // for, and is charged to the same pace.
  void LoadFirst(const TopicPartitionId& partition, const Row& row, Result<PieceRef> done);
  // False: there is no room to spare, or other downloads wait for their turn.
  bool LoadAhead(const TopicPartitionId& partition, const Row& row);
  void MarkRead(const Row& row);
  void OnTick();
  void ForgetErrors();
  // Since when the bucket has been asked, and has delivered nothing. kNever: no download runs.
  MonotonicTime silent_since() const { return downloads_ > 0 ? asked_since_ : kNever; }
  void CheckInvariants() const;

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

  void Ask(const TopicPartitionId& partition, const Row& row, bool is_first, Result<PieceRef> done);
  void StartDownloads();
  bool TakeTurn(const Row& chunk);  // False: StartDownloads() runs again at the next turn
  void Evict(Used& used, int64_t bytes_max);
  void Download(Key key);
  void OnLoaded(Key key, absl::StatusOr<PieceRef> piece);
  void Release(Key key);

  TierContext* const context_;
  std::map<Key, Entry> entries_;
  std::deque<Key> waiting_pages_;
  std::deque<Key> waiting_first_;  // the chunks of LoadFirst()
  std::deque<Key> waiting_chunks_;
  std::map<Key, MonotonicTime> expiring_;  // errors, and loaded chunks that are fresh
  Used pages_;
  Used chunks_;
  int64_t fresh_bytes_ = 0;  // Invariant: the cost of the downloading and the fresh entries
  size_t downloads_ = 0;     // Invariant: the number of downloading entries
  DownloadPace pace_;
  bool awaits_turn_ = false;            // a timer is set
  MonotonicTime asked_since_ = kNever;  // only an arrival ends it, and no failure
};

}  // namespace catamaran::broker::tier
