#include "tests/sim/kafka/member.h"

#include <cstdlib>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace catamaran::sim {
namespace {

constexpr Duration kKafkaBeatInterval = std::chrono::milliseconds(500);
constexpr Duration kKafkaCommitPauseMax = std::chrono::seconds(1);
constexpr Duration kKafkaMemberLifeMax = std::chrono::seconds(60);

}  // namespace

KafkaMember::KafkaMember(const ClientWorld& world, std::string name, CommitHistory* commits)
    : KafkaReader(world, std::move(name)),
      commits_(commits),
      restart_at_(Now() + Between(Duration(0), kKafkaMemberLifeMax)) {}

void KafkaMember::Tick() {
  Read();
  if (busy_) return;
  if (coordinator_ < 0) return FindCoordinator();
  if (!settling_ && Now() >= restart_at_) return Restart();
  if (epoch_ == 0 || Now() >= beat_at_) {
    beat_at_ = Now() + kKafkaBeatInterval;
    return Beat();
  }
  const auto lacks_offset = [](const auto& each) { return each.second.position == kAtCommit; };
  if (absl::c_any_of(assigned_, lacks_offset)) return FetchOffsets();
  if (Now() < commit_at_) return;
  commit_at_ = Now() + Between(Duration(0), kKafkaCommitPauseMax);
  return random_.OneIn(4) ? FetchOffsets() : Commit();
}

bool KafkaMember::Accept(kafka::ErrorCode error, std::string_view api) {
  if (error == kafka::ErrorCode::kNone) return true;
  if (OnMembershipError(error)) {
    Say(absl::StrCat("gets error ", static_cast<int>(error), " in ", std::string(api)));
    return true;
  }
  coordinator_ = -1;
  Retry(error, api);
  return false;
}

void KafkaMember::FindCoordinator() {
  busy_ = true;
  Call({AnyBroker(), true}, kafka::FindCoordinatorRequest{.coordinator_keys = {kGroup}},
       [this](const kafka::FindCoordinatorResponse* response) {
         busy_ = false;
         if (response == nullptr) return;
         const auto& found = response->coordinators.at(0);
         if (Accept(found.error_code, "FindCoordinator")) coordinator_ = found.node_id;
       });
}

// A new process: the old one has left the group, or has crashed.
void KafkaMember::Restart() {
  restart_at_ = Now() + Between(Duration(0), kKafkaMemberLifeMax);
  if (epoch_ == 0) return;
  const bool leaves = !random_.OneIn(3);
  Count(leaves ? "member left" : "member crashed");
  if (leaves) Leave();
  Assign({});
  member_id_.clear();
  epoch_ = 0;
}

void KafkaMember::Assign(const std::set<Partition>& partitions) {
  std::erase_if(assigned_, [&](const auto& each) { return !partitions.contains(each.first); });
  std::string text = absl::StrCat("has in epoch ", epoch_, ":");
  for (const Partition& partition : partitions) {
    assigned_.try_emplace(partition, Assigned{.since = commits_->Now()});
    text += " " + ToString(partition);
  }
  Say(text);
}

// ---- offsets ----

void KafkaMember::Commit() {
  kafka::OffsetCommitRequest request{kGroup, epoch_, member_id_};
  const CommitHistory::Moment sent = commits_->Now();
  std::map<Partition, int64_t> offsets;
  for (const auto& [partition, state] : assigned_) {
    if (state.position < 0 || state.position == state.committed) continue;
    offsets[partition] = state.position;
    commits_->OnSent(partition, sent, state.position, member_id_, state.since);
    EntryOf(partition.topic, &request.topics)
        .partitions.push_back({.partition_index = partition.partition.value(),
                               .committed_offset = state.position,
                               .committed_metadata = absl::StrCat(sent)});
  }
  if (offsets.empty()) return;
  CallCoordinator(
      std::move(request), [this, sent, offsets](const kafka::OffsetCommitResponse& response) {
        for (const auto& topic : response.topics) {
          for (const auto& result : topic.partitions) {
            const Partition partition{topic.name, PartitionIndex(result.partition_index)};
            OnCommitted(partition, sent, offsets.at(partition), result.error_code);
          }
        }
      });
}

void KafkaMember::OnCommitted(const Partition& partition, CommitHistory::Moment sent,
                              int64_t offset, kafka::ErrorCode error) {
  if (!Accept(error, "OffsetCommit")) return;  // it might have been stored
  if (error != kafka::ErrorCode::kNone) {
    Count("commit rejected");
    return commits_->OnRejected(partition, sent);
  }
  Count("commit acknowledged");
  Say(absl::StrCat("has committed ", offset, " of ", ToString(partition)));
  commits_->OnAcknowledged(partition, sent);
  if (const auto it = assigned_.find(partition); it != assigned_.end())
    it->second.committed = offset;
}

// Also of the partitions of other members, for the history.
void KafkaMember::FetchOffsets() {
  kafka::OffsetFetchRequest request{.groups = {{.group_id = kGroup}}, .require_stable = true};
  auto& topics = request.groups[0].topics.emplace();
  for (const auto& [partition, leader] : leaders_) {
    EntryOf(partition.topic, &topics).partition_indexes.push_back(partition.partition.value());
  }
  CallCoordinator(
      std::move(request), [this, asked = commits_->Now(), phase = world_.history->trash_phase()](
                              const kafka::OffsetFetchResponse& response) {
        for (const auto& topic : response.groups[0].topics) {
          for (const auto& found : topic.partitions) {
            if (!Accept(found.error_code, "OffsetFetch")) continue;
            const Partition partition{topic.name, PartitionIndex(found.partition_index)};
            const int64_t offset = found.committed_offset;
            // A deleted topic has no offsets, and a real client doesn't ask for them.
            if (offset < 0 && (phase % 2 == 1 || phase != world_.history->trash_phase())) continue;
            commits_->OnFetched(partition, asked, std::atoll(found.metadata.value_or("").c_str()),
                                offset);
            const auto it = assigned_.find(partition);
            if (it == assigned_.end() || it->second.position != kAtCommit) continue;
            it->second.position = offset;
            it->second.reader = {offset, true};
            if (offset >= 0) Count("member resumed at a commit");
          }
        }
      });
}

}  // namespace catamaran::sim
