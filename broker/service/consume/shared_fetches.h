// Lets the partitions of one Consume stream share their calls to each leader. An idle stream has
// one call for each leader, and for each kPartitionsPerRequestMax of its partitions.
//
// A call ends when any of its partitions has records, and all the others must then ask again. So
// while a leader has records, its partitions wait in calls of kBusyCallPartitions, which bounds
// what a record costs. Calls that have waited for kQuietTime are joined again.
//
// Invariants:
// 1. Each question is answered once, unless it's cancelled.
// 2. A question waits no longer for new records than in a call of its own. But a slow read at the
//    leader holds back its whole call. If that runs out of time, each question gets Hangs().
// 3. A leader has a bounded number of small calls, which have less than half of
//    kBusyCallPartitions: kYoungCallsMax, of which kSmallCallsMax have waited for kYoungTime.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "broker/service/consume/consume_member.h"
#include "broker/service/consume/leader_fetch.h"

namespace catamaran::broker {

// Used only on the stream's executor, where it also calls the replies. `context` must outlive it.
class SharedFetches {
 public:
  static constexpr size_t kBusyCallPartitions = 32;
  static constexpr size_t kSmallCallsMax = 8;
  // A younger call is rarely ended, since its answer might be on its way.
  static constexpr Duration kYoungTime = std::chrono::milliseconds(100);
  static constexpr size_t kYoungCallsMax = 64;
  static constexpr Duration kQuietTime = std::chrono::seconds(2);

  // Only questions of one kind share a call.
  enum class Kind : uint8_t {
    kBounds,      // wants no records, and doesn't wait
    kWaiting,     // no records are known to be there
    kBehind,      // records are there
    kPassedOver,  // likewise, and the last answer had no room for them
    kAlone,       // shares no call: the last one has hung, perhaps for this partition
  };

  // The error of a read that doesn't end. Ask for that partition with kAlone next.
  static absl::Status Hangs() { return absl::DeadlineExceededError("The read hangs."); }

  // `post` drops its task if this object is gone.
  SharedFetches(const ServiceContext* context, LeaderFetchTerms terms, PostToStream post)
      : context_(context), terms_(std::move(terms)), post_(std::move(post)) {}

  // The question waits for Flush(). A partition's earlier one must be answered or cancelled.
  void Ask(Kind kind, LeaderQuestion question);
  void Flush();
  // Joins quiet calls, and ends those that nobody wants. Call it about once a second, and Flush()
  // afterwards.
  void Tidy();
  void CancelAll();

 private:
  using Questions = std::vector<LeaderQuestion>;
  struct Call {
    Kind kind = Kind::kWaiting;
    MonotonicTime begun;
    MonotonicTime wait_until = kNever;  // the earliest of its questions
    Questions questions;
    Router::CancelCall cancel;
  };
  struct Leader {
    std::map<Kind, Questions> unasked;
    Questions quiet;                // of calls that Tidy() has ended
    std::map<int64_t, Call> calls;  // by id
    MonotonicTime busy_until;
  };

  // Ends these calls if there are at least `count_min`, and moves their questions to `out`.
  template <class Predicate>
  static void Recall(Leader& leader, size_t count_min, Predicate is_meant, Questions* out);
  void StartCalls(Leader& leader, Kind kind, Questions questions, size_t partitions_max);
  void OnAnswers(BrokerId broker, int64_t id, LeaderAnswers answers);

  const ServiceContext* const context_;
  const LeaderFetchTerms terms_;
  const PostToStream post_;
  std::map<BrokerId, Leader> leaders_;
  bool has_unasked_ = false;
  int64_t last_id_ = 0;
};

}  // namespace catamaran::broker
