#include "tests/sim/kafka/commit_history.h"

#include "absl/strings/str_cat.h"
#include "tests/sim/kafka/client.h"

namespace catamaran::sim {

void CommitHistory::OnSent(const Partition& partition, Moment sent, int64_t offset,
                           const std::string& member, Moment owner_since) {
  commits_[partition][sent] = {offset, member, owner_since};
}

void CommitHistory::OnAcknowledged(const Partition& partition, Moment sent) {
  Commit& commit = commits_.at(partition).at(sent);
  commit.acknowledged = Now();
  CheckNotReplaced(partition, commit, sent, "an earlier owner has committed");
}

void CommitHistory::OnRejected(const Partition& partition, Moment sent) {
  commits_.at(partition).at(sent).rejected = true;
}

void CommitHistory::OnFetched(const Partition& partition, Moment asked, Moment sent,
                              int64_t offset) {
  const Commit none{.acknowledged = 0};
  const auto found = commits_[partition].find(sent);
  const Commit& commit = found == commits_[partition].end() ? none : found->second;
  if (commit.offset != offset || commit.rejected) {
    return history_->Violate(absl::StrCat(
        ToString(partition), ": OffsetFetch returns offset ", offset,
        commit.rejected ? " of a rejected commit" : ", which its commit doesn't have"));
  }
  CheckNotReplaced(partition, commit, asked, "OffsetFetch returns");
}

void CommitHistory::CheckNotReplaced(const Partition& partition, const Commit& commit, Moment known,
                                     const std::string& what) {
  for (const auto& [sent, other] : commits_[partition]) {
    const bool of_later_owner =
        other.member != commit.member && other.owner_since > commit.owner_since;
    if (other.acknowledged > known || !(of_later_owner || sent > commit.acknowledged)) continue;
    return history_->Violate(absl::StrCat(ToString(partition), ": a commit moves back: ", what,
                                          " offset ", commit.offset, " after offset ", other.offset,
                                          " was acknowledged"));
  }
}

int64_t CommitHistory::Committed(const Partition& partition) const {
  const auto commits = commits_.find(partition);
  if (commits == commits_.end()) return -1;
  for (auto it = commits->second.rbegin(); it != commits->second.rend(); ++it) {
    if (it->second.acknowledged != kNotYet) return it->second.offset;
  }
  return -1;
}

}  // namespace catamaran::sim
