// Offsets that are waiting to be committed. Only one request is in progress at a time, so an
// earlier offset can never overwrite a later one. Offsets that are added meanwhile wait, and only
// the newest offset of a partition is sent. A core: its owner sends the requests and passes the
// answers back. One owner.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/random.h"
#include "client/member/backoff.h"
#include "client/member/member_messages.h"

namespace catamaran::client::core {

inline constexpr size_t kPositionsPerCommitMax = 10'000;  // GroupService's limit

struct CommitIdTag : IdTag<false> {};
using CommitId = StrongId<CommitIdTag, int64_t>;
inline constexpr CommitId kAutomaticCommit{0};

// The result of each offset: committed (or a later one of its partition was), not committed, or
// unknown (kOutcomeUnknown). If it's unknown, the next owner of the partition resumes at this
// offset or at the previous one.
struct CommitOutcome {
  CommitId id;
  std::vector<PositionResult> results;  // by partition
};

class CommitQueue {
 public:
  explicit CommitQueue(BackoffOptions backoff) : backoff_(backoff) {}

  // `refused` are results of the same commit that are known already.
  void Add(CommitId id, const std::vector<PositionOfPartition>& positions,
           std::vector<PositionResult> refused, MonotonicTime deadline);

  // Makes the commit that was added last wait for the partition's newest offset, which it Has.
  void AlsoAwait(const TopicPartition& name);

  // The offsets to send now. Empty: none is due, or a request is in flight.
  std::vector<PositionOfPartition> Take(MonotonicTime now);
  // Handles the answer to the request from Take. Returns the offsets that are now committed.
  std::vector<PositionOfPartition> OnAnswer(const CommitAnswer& answer, MonotonicTime now,
                                            Random* random);
  // Retries rejected offsets immediately.
  void RetryNow() { retry_at_ = MonotonicTime(); }
  // Ignores the answer to the request in flight.
  void ForgetRequest() { sent_.clear(); }
  // The partition is lost: sends no more offsets for it.
  void Drop(const TopicPartition& name, const absl::Status& why);
  void GiveUp(MonotonicTime now);  // what is past its deadline

  bool Has(const TopicPartition& name) const { return entries_.contains(name); }
  // Of a partition that it Has.
  const GroupPosition& Newest(const TopicPartition& name) const {
    return entries_.at(name).newest.position;
  }
  std::vector<CommitOutcome> TakeOutcomes();
  MonotonicTime next_wake() const;

  void CheckInvariants() const;

 private:
  // Counts positions: a commit waits until its own or a later one of the partition is stored.
  using Version = int64_t;
  struct Entry {
    PositionOfPartition newest;
    Version version = 0;       // of `newest`
    Version maybe_stored = 0;  // the last one whose attempt wasn't answered
    absl::Status last_error;
  };
  struct Commit {
    CommitId id;
    MonotonicTime deadline;
    std::map<TopicPartition, Version> open;
    std::vector<PositionResult> results;
  };
  struct Sent {
    PositionOfPartition position;
    Version version = 0;
  };

  // Ends the wait for `version` and earlier ones; the entry, unless there is a newer one.
  void Settle(const TopicPartition& name, Version version, const absl::Status& status);
  absl::Status StatusOfOpen(const TopicPartition& name, Version version,
                            const absl::Status& why) const;
  void DropUnwanted();

  const BackoffOptions backoff_;
  std::map<TopicPartition, Entry> entries_;  // Invariant: some commit waits for each
  std::vector<Commit> commits_;              // in the order added
  std::vector<Sent> sent_;                   // under way; empty: nothing is
  Version last_version_ = 0;
  MonotonicTime retry_at_;
  int failures_ = 0;
};

}  // namespace catamaran::client::core
