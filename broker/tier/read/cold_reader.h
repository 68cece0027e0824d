// Serves the replicas' reads and look-ups from the bucket.
#pragma once

#include <map>
#include <set>
#include <tuple>

#include "broker/replica/core/tier_messages.h"
#include "broker/tier/cursor.h"

namespace catamaran::broker::tier {

// No request waits longer for the bucket.
inline constexpr Duration kColdWaitMax = std::chrono::seconds(4);
inline constexpr size_t kColdRequestsMax = 20'000;

// Finds the chunk for each read in the partition's manifest, answers from the cache, and reads
// ahead. The Tier owns it for its whole life, and uses it on its executor. Each request is answered
// once.
//
// clang-format off
//   a waiting read                                  gets
//   its search finds the chunk                      the batches
//   its records are lost, or its log has diverged   that error
//   its search fails otherwise                      that error: at once if it has no deadline,
//                                                   otherwise at the deadline or a cancel
//   its deadline or a cancel comes first            the error of an earlier search for the same, if
//                                                   none has succeeded since. Otherwise no bytes
//   it's late without a deadline, or nothing has    an error that says to retry
//   come from the bucket for kColdWaitMax
// clang-format on
//
// An empty answer tells a client that all is well, and restarts its time limit. So an outage must
// give none.
class ColdReader {
 public:
  using OnError = std::function<void(const TopicPartitionId&, const absl::Status&)>;
  ColdReader(TierContext* context, PieceCache* cache, OnError on_error)
      : context_(context), cache_(cache), on_error_(std::move(on_error)) {}

  // What is in memory is answered at once, so that no cancel can overtake it.
  void Read(TopicPartitionId partition, ColdRead read, TierSink::ReadDone done);
  void Cancel(uint64_t token);
  void Lookup(TopicPartitionId partition, ColdLookup lookup, TierSink::LookupDone done);
  void Stop();  // after TierContext::Stop()
  void CheckInvariants() const;

 private:
  // Reads that ask the same share a search, which a consumer's next fetch finds under way.
  struct Wish {
    TopicPartitionId partition;
    Offset offset;
    LeaderEpoch last_read_epoch;
    bool wants_only_time;
    auto operator<=>(const Wish&) const = default;
  };
  struct Chunk {
    Row row;
    PieceRef piece;
    metadata::TierRef state;  // that it was found in
  };
  class Search;
  using ReadId = std::pair<uint64_t, uint64_t>;  // its token first
  struct WaitingRead {
    Wish wish;
    ColdRead read;
    TierSink::ReadDone done;
    bool can_wait = false;
    TimerId timer = kNoTimer;
    absl::Status error = {};  // held back, so that the reader doesn't ask again without a pause
  };
  struct RunningSearch {
    MonotonicTime began;
    std::set<ReadId> reads;
  };
  struct Failure {
    absl::Status error;
    MonotonicTime forgotten_at;
  };
  struct WaitingLookup {
    ColdLookup lookup;
    TierSink::LookupDone done;
    TimerId timer;
  };

  absl::Status Admit() const;
  absl::Status ForClient(const TopicPartitionId& partition, Offset offset,
                         const absl::Status& error) const;
  void OnSearched(const Wish& wish, const absl::StatusOr<Chunk>& chunk);
  storage::ReadResult Take(const WaitingRead& waiting, const Chunk& chunk);
  void ReadAhead(const TopicPartitionId& partition, const metadata::TierState& state,
                 const Row& read);
  void GiveUp(ReadId id, bool is_late);
  bool IsStuck(const Wish& wish) const;
  void Finish(ReadId id, absl::StatusOr<storage::ReadResult> result);
  void FinishLookup(uint64_t id, LookupResult result);

  TierContext* const context_;
  PieceCache* const cache_;
  const OnError on_error_;
  uint64_t last_id_ = 0;
  std::map<ReadId, WaitingRead> reads_;
  std::map<Wish, RunningSearch> searches_;  // Invariant: their reads are in reads_
  std::map<Wish, Failure> failures_;        // of the last search, if it can be retried
  // What searches found after their reads had ended, without the pieces. With many partitions, the
  // pages that lead there leave the cache before the next fetch comes.
  std::map<Wish, Chunk> unclaimed_;
  std::map<uint64_t, WaitingLookup> lookups_;
  size_t running_lookups_ = 0;  // Invariant: >= lookups_.size(), since late ones continue
  // Where readers have finished a chunk, and how many to load ahead when they finish the next.
  std::map<std::pair<TopicPartitionId, Offset>, int> runs_;
};

}  // namespace catamaran::broker::tier
