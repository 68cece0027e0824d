#include "broker/replica/core/tier_link.h"

#include <algorithm>

#include "broker/replica/core/rewind.h"
#include "broker/replica/core/role.h"
#include "broker/replica/core/scrubber.h"
#include "broker/replica/core/syncer.h"

namespace catamaran::broker {
namespace {

// Later records count as old as the last of so many, so a lag is never too low.
constexpr size_t kLagSamplesMax = 32;
// With local.retention.ms=0, each batch would be an object otherwise.
constexpr Duration kUploadAfterMin = std::chrono::seconds(1);

}  // namespace

bool TierLink::Joins() const {
  const LogMark& mark = replica_.partition.tier->uploaded;
  return mark.epoch == kNoLeaderEpoch ? mark.end <= replica_.log->end() : replica_.log->Has(mark);
}

// Without an unclean election, the replica has stepped down instead (Reporter::MustStepDown).
bool TierLink::JoinTier() {
  reported_revision_ = 0;
  seen_.clear();
  const metadata::TierRef& tier = replica_.partition.tier;
  storage::PartitionLog& log = *replica_.log;
  if (!tier || !log.health().ok()) return true;
  if (Joins()) {
    if (!replica_.has_holes()) {
      replica_.high_watermark = std::max(replica_.high_watermark, tier->end());
    }
    return true;
  }
  // Damage can hide an epoch, and a log with later records has joined before.
  const bool has_diverged =
      !replica_.has_holes() && log.last_epoch() < replica_.partition.unclean_epoch;
  if (log.end() >= tier->end() && !has_diverged) return true;
  if (replica_.writing() || replica_.maintaining()) return false;
  if (replica_.reads_in_flight > 0 || replica_.syncs_in_flight > 0) return false;
  if (replica_.now.mono < replica_.keep_aside_again) return false;
  if (tier->is_damaged() && log.log_start() < log.end() && !replica_.kept_aside_from) {
    replica_.KeepAside(log.log_start());
  } else if (auto job = log.ResetTo(tier->end(), replica_.now.wall, storage::Cause::kElsewhere);
             job.ok()) {
    replica_.keep_aside_again = replica_.now.mono + kFollowAgainAfterDamage;  // if it fails
    replica_.StartJob(JobKind::kTruncation, *std::move(job));
  }
  return false;
}

void TierLink::FollowTier() {
  Leader* leader = AsLeader(role_);
  if (leader == nullptr || !replica_.serving()) return;
  const metadata::TierState& tier = *replica_.partition.tier;
  if (leader->wanted_log_start() < tier.released) {
    leader->DeleteBefore(std::min(tier.released, replica_.last_stable()));
  }
  if (tier.revision != reported_revision_ || leader->requested_start() != reported_deleted_ ||
      (awaited_sync_.has_value() && replica_.log->synced_end() >= *awaited_sync_)) {
    Report();
  }
}

void TierLink::Report() {
  const Leader* leader = AsLeader(role_);
  const metadata::TierRef& tier = replica_.partition.tier;
  if (leader == nullptr || !(tier || replica_.config.tier.is_wanted)) return;
  if (replica_.has_holes() || !replica_.log->health().ok()) return;
  auto report = std::make_unique<LedLog>(LedLog{replica_.identity.partition, replica_.epoch(),
                                                replica_.now, replica_.config.tier, tier});
  if (tier) Describe(*leader, report.get());
  replica_.Out().led_log = std::move(report);
}

void TierLink::Describe(const Leader& leader, LedLog* report) {
  storage::PartitionLog& log = *replica_.log;
  const metadata::TierState& tier = *replica_.partition.tier;
  const TierConfig& config = replica_.config.tier;
  const Offset decided = replica_.last_stable();
  reported_revision_ = tier.revision;
  report->local_start = std::max(log.log_start(), leader.inherited_log_start());
  report->stable = std::min(decided, log.synced_end());
  report->epochs = log.epochs();
  report->local_bytes = log.stats().size_bytes;
  if (!tier.has_begun) report->begins_at = BeginsAt(leader);
  report->joins = Joins();

  storage::LogConfig rules = replica_.config.log;
  rules.delete_old_segments &= !MightBeRewound(replica_);
  const auto first_kept = [&] {
    return log.RetentionStart(replica_.now.wall, replica_.high_watermark, &rules)
        .value_or(Offset(0));
  };
  report->deleted = reported_deleted_ = leader.requested_start();
  report->expired = first_kept();
  if (std::exchange(rules.delete_old_segments, true)) {
    report->retention_ms = rules.AgeLimitMs(replica_.now.wall);
    report->retention_bytes = rules.retention_bytes;
  }
  rules.retention_ms = config.local_retention_ms;
  rules.retention_bytes = config.local_retention_bytes;
  // Only uploaded records leave the disks, so a copy of a long history needn't fit on them.
  rules.spares_old_arrivals = false;
  rules.paused_ms = 0;
  report->expired_locally = first_kept();

  report->pending = log.PartFrom(tier.end(), config.object_bytes);
  report->lag = MeasureLag();
  // Behind an open transaction, a few stable records don't make an object.
  const int64_t ready = report->pending.bytes - log.PartFrom(decided, 0).bytes;
  report->is_upload_due =
      decided > tier.end() && config.uploads && !MightBeRewound(replica_) &&
      (ready >= config.object_bytes || report->lag >= config.upload_after ||
       (report->expired_locally > tier.end() && report->lag >= kUploadAfterMin));
  if (const auto unreadable = scrubber_.known().unreadable())
    report->unreadable = unreadable->range;

  // After a power failure, the log must still reach the tier's end.
  const bool has_just_synced = std::exchange(awaited_sync_, std::nullopt).has_value();
  const Offset needed =
      std::max({report->deleted, report->expired, report->begins_at.value_or(Offset(0))});
  const bool syncs_for_upload = report->is_upload_due && !has_just_synced;
  if (report->stable < decided && (needed > report->stable || syncs_for_upload)) {
    report->is_upload_due &= has_just_synced;
    awaited_sync_ = decided;
    syncer_.SyncBefore(decided);
  }
}

// Followers delete first, so any of them can be ahead of an earlier leader's successor.
std::optional<Offset> TierLink::BeginsAt(const Leader& leader) const {
  if (replica_.maintaining() && !replica_.is_replicated()) return std::nullopt;
  Offset start =
      std::max({replica_.log->log_start(), leader.wanted_log_start(), replica_.DeletedBefore()});
  for (const FollowerState& follower : leader.in_sync().followers()) {
    if (follower.log_start < Offset(0) && replica_.epoch() > LeaderEpoch(0)) return std::nullopt;
    start = std::max(start, follower.log_start);
  }
  return start;
}

Duration TierLink::MeasureLag() {
  const Offset decided = replica_.last_stable();
  const Offset uploaded = replica_.partition.tier->end();
  std::erase_if(seen_, [uploaded](const auto& each) { return each.first <= uploaded; });
  if (seen_.size() == kLagSamplesMax) {
    seen_.back().first = decided;
  } else if (decided > (seen_.empty() ? uploaded : seen_.back().first)) {
    seen_.emplace_back(decided, replica_.now.mono);
  }
  return seen_.empty() ? Duration(0) : replica_.now.mono - seen_.front().second;
}

}  // namespace catamaran::broker
