#include "client/member/commit_queue.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace catamaran::client::core {
namespace {

// A consumer that waits for its commit gets no records, so the pauses stay short for as long as the
// coordinator's failover takes.
constexpr int kCommitsPerDoubling = 4;

// Committing an offset twice has the same effect as once, so an attempt with an unknown outcome can
// be repeated.
bool IsRetried(const absl::Status& status) {
  std::optional<ErrorDetail> detail = GetErrorDetail(status);
  if (!detail.has_value() || IsRetriable(detail->reason)) return true;
  return OutcomeOf(detail->reason) == Outcome::kUnknown;
}

// The request failed because of the member. Its heartbeats will show whether it was removed, and
// then Drop the request.
bool AwaitsWord(const absl::Status& whole) {
  const Reason reason = ReasonOf(whole);
  return reason == Reason::kFencedMemberEpoch || reason == Reason::kUnknownMember;
}

std::string NameOf(const TopicPartition& partition) {
  return absl::StrCat(partition.topic, "-", partition.partition.value());
}

}  // namespace

void CommitQueue::Add(CommitId id, const std::vector<PositionOfPartition>& positions,
                      std::vector<PositionResult> refused, MonotonicTime deadline) {
  Commit commit{id, deadline, {}, std::move(refused)};
  for (const PositionOfPartition& position : positions) {
    Entry& entry = entries_[position.partition.name];
    entry.newest = position;
    entry.version = ++last_version_;
    commit.open[position.partition.name] = entry.version;
  }
  commits_.push_back(std::move(commit));
}

void CommitQueue::AlsoAwait(const TopicPartition& name) {
  commits_.back().open[name] = entries_.at(name).version;
}

std::vector<PositionOfPartition> CommitQueue::Take(MonotonicTime now) {
  std::vector<PositionOfPartition> positions;
  if (!sent_.empty() || now < retry_at_) return positions;
  for (const auto& [name, entry] : entries_) {
    if (sent_.size() == kPositionsPerCommitMax) break;
    sent_.push_back({entry.newest, entry.version});
    positions.push_back(entry.newest);
  }
  return positions;
}

std::vector<PositionOfPartition> CommitQueue::OnAnswer(const CommitAnswer& answer,
                                                       MonotonicTime now, Random* random) {
  const std::vector<Sent> sent = std::exchange(sent_, {});
  const bool whole = answer.ok() && answer->size() == sent.size();
  const absl::Status error =
      answer.ok() ? absl::InternalError("the broker returned a wrong number of answers")
                  : answer.status();
  std::vector<PositionOfPartition> stored;
  bool again = false;
  for (size_t i = 0; i < sent.size(); ++i) {
    const TopicPartition& name = sent[i].position.partition.name;
    const absl::Status& status = whole ? (*answer)[i] : error;
    if (status.ok() || !(IsRetried(status) || (!whole && AwaitsWord(status)))) {
      if (status.ok()) stored.push_back(sent[i].position);
      Settle(name, sent[i].version, status);
      continue;
    }
    auto it = entries_.find(name);
    if (it == entries_.end()) continue;
    again = true;
    it->second.last_error = status;
    if (OutcomeOf(status) == Outcome::kUnknown) it->second.maybe_stored = sent[i].version;
  }
  failures_ = again ? failures_ + 1 : 0;
  const int rounds = (failures_ + kCommitsPerDoubling - 1) / kCommitsPerDoubling;
  retry_at_ = again ? now + BackoffAfter(backoff_, rounds, *random) : MonotonicTime();
  return stored;
}

void CommitQueue::Settle(const TopicPartition& name, Version version, const absl::Status& status) {
  for (Commit& commit : commits_) {
    auto it = commit.open.find(name);
    if (it == commit.open.end() || it->second > version) continue;
    commit.results.push_back({name, status});
    commit.open.erase(it);
  }
  auto entry = entries_.find(name);
  if (entry != entries_.end() && entry->second.version <= version) entries_.erase(entry);
}

absl::Status CommitQueue::StatusOfOpen(const TopicPartition& name, Version version,
                                       const absl::Status& why) const {
  const Entry& entry = entries_.at(name);
  const bool under_way = std::any_of(sent_.begin(), sent_.end(), [&](const Sent& sent) {
    return sent.position.partition.name == name && sent.version >= version;
  });
  if (!under_way && entry.maybe_stored < version) return why;
  return MakeError(
      Reason::kOutcomeUnknown,
      absl::StrCat(
          "The offset of ", NameOf(name),
          " might have been committed. Read the committed offset, or commit again. Last error: ",
          why.message()),
      {{"topic", name.topic}, {"partition", absl::StrCat(name.partition.value())}});
}

void CommitQueue::Drop(const TopicPartition& name, const absl::Status& why) {
  if (!entries_.contains(name)) return;
  for (Commit& commit : commits_) {
    auto it = commit.open.find(name);
    if (it == commit.open.end()) continue;
    commit.results.push_back({name, StatusOfOpen(name, it->second, why)});
    commit.open.erase(it);
  }
  entries_.erase(name);
}

void CommitQueue::GiveUp(MonotonicTime now) {
  bool any = false;
  for (Commit& commit : commits_) {
    if (commit.deadline > now) continue;
    for (const auto& [name, version] : commit.open) {
      const absl::Status& last = entries_.at(name).last_error;
      const absl::Status why =
          last.ok() ? MakeError(Reason::kDeadlineExceeded,
                                "The group coordinator didn't answer in time. Commit again.")
                    : last;
      commit.results.push_back({name, StatusOfOpen(name, version, why)});
    }
    any |= !commit.open.empty();
    commit.open.clear();
  }
  if (any) DropUnwanted();
}

void CommitQueue::DropUnwanted() {
  std::set<TopicPartition> wanted;
  for (const Commit& commit : commits_) {
    for (const auto& [name, version] : commit.open) wanted.insert(name);
  }
  for (auto it = entries_.begin(); it != entries_.end();) {
    it = wanted.contains(it->first) ? std::next(it) : entries_.erase(it);
  }
}

std::vector<CommitOutcome> CommitQueue::TakeOutcomes() {
  std::vector<CommitOutcome> outcomes;
  std::vector<Commit> rest;
  for (Commit& commit : commits_) {
    if (!commit.open.empty()) {
      rest.push_back(std::move(commit));
      continue;
    }
    std::sort(commit.results.begin(), commit.results.end(),
              [](const auto& a, const auto& b) { return a.partition < b.partition; });
    outcomes.push_back({commit.id, std::move(commit.results)});
  }
  commits_ = std::move(rest);
  return outcomes;
}

MonotonicTime CommitQueue::next_wake() const {
  MonotonicTime wake = kNever;
  for (const Commit& commit : commits_) wake = std::min(wake, commit.deadline);
  if (sent_.empty() && !entries_.empty()) wake = std::min(wake, retry_at_);
  return wake;
}

void CommitQueue::CheckInvariants() const {
  std::set<TopicPartition> wanted;
  for (const Commit& commit : commits_) {
    for (const auto& [name, version] : commit.open) {
      CATAMARAN_CHECK(entries_.contains(name), name.topic);
      CATAMARAN_CHECK(version <= entries_.at(name).version, name.topic);
      wanted.insert(name);
    }
  }
  CATAMARAN_CHECK(wanted.size() == entries_.size(), "an offset without a waiting commit");
}

}  // namespace catamaran::client::core
