#include "broker/replica/core/reporter.h"

#include <algorithm>

#include "broker/replica/core/replica_limits.h"
#include "broker/replica/core/role.h"
#include "broker/replica/core/scrubber.h"
#include "metadata/image/log_comparison.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::broker {
namespace {

// What is in the bucket was committed, too.
LogMark CommittedWithTier(const ReplicaState& replica) {
  const metadata::TierRef& tier = replica.partition.tier;
  const bool counts = tier && tier->uploaded.epoch >= replica.partition.unclean_epoch;
  return std::max(replica.Committed(), counts ? tier->uploaded : LogMark());
}

}  // namespace

// A conversion can have sealed a batch with a damaged epoch, and such a log can't lead. If it lacks
// committed records before that batch, nobody has to wait for it.
Offset Reporter::CertainEnd() const {
  const metadata::PartitionState& state = replica_.partition;
  const Offset end = replica_.log->end();
  if (replica_.log->last_epoch() <= state.leader_epoch || replica_.leading()) return end;
  const Offset valid = replica_.log->EndOfEpoch(state.leader_epoch).start_offset;
  return valid < state.committed.end ? valid : end;
}

metadata::LogEnd Reporter::Describe() const {
  const storage::PartitionLog& log = *replica_.log;
  metadata::LogEnd end{replica_.self, 0, log.last_epoch(), CertainEnd(), log.log_start()};
  std::vector<storage::EpochStart> epochs = log.epochs();
  if (end.end < log.end()) {
    end.last_epoch = log.EpochAt(end.end - 1);
    std::erase_if(epochs, [&end](const auto& each) { return each.start_offset >= end.end; });
  }
  const size_t first = epochs.size() - std::min(epochs.size(), metadata::kEarlierMarksMax);
  for (size_t i = first; i < epochs.size(); ++i) {
    end.earlier.push_back(
        {i == first ? kNoLeaderEpoch : epochs[i - 1].epoch, epochs[i].start_offset});
  }
  end.is_cut = log.damage().is_cut();
  end.is_damaged = scrubber_.suspects_damage() || replica_.has_holes();
  return end;
}

bool Reporter::MustStepDown() const {
  if (replica_.must_be_compared) return true;
  // A rewind has voided the marks, but all below its cut was committed.
  const auto& feed = replica_.partition.feed;
  if (replica_.config.follows_mirror && feed && feed->join.step == metadata::Joining::kCutting &&
      replica_.log->end() < feed->join.parted.end && replica_.partition.in_sync_replicas.size() > 1)
    return true;
  metadata::PartitionState state = replica_.partition;
  metadata::ReportBounds(CommittedWithTier(replica_), Offset(0), state);
  return metadata::LacksCommitted(Describe(), state);
}

bool Reporter::MightHaveReport() const {
  return replica_.partition.leader == kNoBroker || scrubber_.verified_for_move() ||
         ReportsAsLeader();
}

bool Reporter::ReportsAsLeader() const {
  if (!replica_.leading()) return false;
  return AsLeader(role_) == nullptr || !replica_.partition.eligible_leader_replicas.empty();
}

std::optional<Reporter::Report> Reporter::Take(int64_t broker_epoch, bool has_waited,
                                               MonotonicTime now) {
  const int32_t partition_epoch = replica_.partition.partition_epoch;
  if (!MightHaveReport() || (reported_in_ == partition_epoch && now < again_)) return std::nullopt;
  std::optional<Report> report = Due(broker_epoch, has_waited, now);
  if (report.has_value()) {
    reported_in_ = partition_epoch;
    again_ = now + kReportAgainAfter;
  }
  return report;
}

std::optional<Reporter::Report> Reporter::Due(int64_t broker_epoch, bool has_waited,
                                              MonotonicTime now) const {
  const metadata::PartitionState& state = replica_.partition;
  if (replica_.phase >= ReplicaPhase::kClosing) return std::nullopt;
  const bool is_open = replica_.serving() && replica_.log->health().ok();
  metadata::LogEnd end{.end = metadata::kUnreadableLogEnd};
  if (is_open && !replica_.writing() && !replica_.truncating()) end = Describe();
  // A batch can have been converted with a damaged epoch.
  if (end.last_epoch > state.leader_epoch) end = {.end = metadata::kUnreadableLogEnd};
  const bool is_readable = end.end != metadata::kUnreadableLogEnd;
  Report report{.partition = replica_.identity.partition,
                .last_epoch = end.last_epoch,
                .end = end.end,
                .leader_epoch = state.leader_epoch,
                .start = end.start,
                .earlier = std::move(end.earlier),
                .is_cut = end.is_cut,
                .is_damaged = end.is_damaged,
                .has_made_way = end.is_damaged && replica_.has_made_way,
                .committed = CommittedWithTier(replica_)};
  if (state.leader == kNoBroker) {
    const bool is_busy = is_open || replica_.phase < ReplicaPhase::kServing;
    const bool might_pass =
        !is_readable && is_busy && (!has_waited || now < epoch_began_ + kAbsentAfter);
    if (!metadata::Counts(replica_.self, state) || might_pass || metadata::LeadsUncompared(state)) {
      return std::nullopt;
    }
    // The controller doesn't store this, so it must hear it again when anything else changes.
    report.has_waited =
        has_waited && metadata::Holds(state.eligible_leader_replicas, replica_.self);
    const bool is_told =
        std::any_of(state.log_ends.begin(), state.log_ends.end(), [&](const auto& told) {
          return told.broker == replica_.self && told.broker_epoch == broker_epoch &&
                 told.last_epoch == report.last_epoch && told.end == report.end;
        });
    if (is_told && !report.has_waited) return std::nullopt;
    return report;
  }
  if (!is_open) return std::nullopt;
  // These come first, since a verified move can wait long for other replicas.
  if (ReportsAsLeader()) {
    const Leader* leader = AsLeader(role_);
    report.steps_down = leader == nullptr && is_readable && MustStepDown();
    if (leader != nullptr) {
      report.start = std::min(leader->wanted_log_start(), report.committed.end);
    }
    const bool has_news =
        leader != nullptr && (report.committed > state.committed || report.start > state.log_start);
    if (report.steps_down || has_news) return report;
  }
  if (!scrubber_.verified_for_move()) return std::nullopt;
  report.verified_at = state.partition_epoch;
  return report;
}

}  // namespace catamaran::broker
