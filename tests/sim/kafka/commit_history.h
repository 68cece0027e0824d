// The commits of a consumer group, and whether the coordinator's answers agree with them.
//
// It compares commits, and not their offsets, since a member can go back after a loss of data. A
// commit without an answer can be stored late, so it can replace a later one of the same member.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/history.h"

namespace catamaran::sim {

class CommitHistory {
 public:
  using Partition = client::TopicPartition;
  // Orders all events of this history. A commit is named by the moment at which it was sent.
  using Moment = int64_t;

  explicit CommitHistory(History* history) : history_(history) {}

  Moment Now() { return ++now_; }
  // `owner_since`: when the member learned that it has the partition.
  void OnSent(const Partition& partition, Moment sent, int64_t offset, const std::string& member,
              Moment owner_since);
  void OnAcknowledged(const Partition& partition, Moment sent);
  void OnRejected(const Partition& partition, Moment sent);
  // An OffsetFetch that was sent at `asked` has returned this commit. 0: none.
  void OnFetched(const Partition& partition, Moment asked, Moment sent, int64_t offset);

  // The offset of the newest commit that was acknowledged. -1: none.
  int64_t Committed(const Partition& partition) const;

 private:
  static constexpr Moment kNotYet = INT64_MAX;
  struct Commit {
    int64_t offset = -1;
    std::string member;
    Moment owner_since = 0;
    Moment acknowledged = kNotYet;
    bool rejected = false;
  };
  // What was acknowledged before `known` must not have replaced the commit.
  void CheckNotReplaced(const Partition& partition, const Commit& commit, Moment known,
                        const std::string& what);

  History* const history_;
  Moment now_ = 0;
  std::map<Partition, std::map<Moment, Commit>> commits_;
};

}  // namespace catamaran::sim
