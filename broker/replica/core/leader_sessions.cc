// Leader: the followers' sessions, and the batches sent to them.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/periodic.h"
#include "broker/replica/core/leader.h"
#include "broker/replica/core/scrubber.h"
#include "metadata/image/partition_rules.h"
#include "storage/segment/binding.h"

namespace catamaran::broker {
namespace {

// The bytes that can be in flight to a follower that isn't in sync.
int64_t CatchUpWindow(const Copying& copying) {
  const int64_t window = std::max(copying.catch_up_window, copying.move_window.bytes());
  if (copying.round_trip == Duration::max()) return window;
  const double seconds = std::chrono::duration<double>(copying.round_trip).count();
  const auto distance = static_cast<int64_t>(seconds * kCatchUpBytesPerSecond);
  return std::min(std::max(window, distance), kCopyWindowBytes);
}

}  // namespace

// ---- sessions ----

Copying* Leader::FindCopying(BrokerId to, uint64_t session) {
  for (Copying& copying : followers_) {
    if (copying.to == to && copying.session == session) return &copying;
  }
  return nullptr;
}

void Leader::EndCopying(BrokerId to) {
  const auto it = std::find_if(followers_.begin(), followers_.end(),
                               [to](const Copying& copying) { return copying.to == to; });
  if (it == followers_.end()) return;
  it->budget->GiveBack(it->in_flight);
  followers_.erase(it);
  in_sync_.EndSession(to);
}

void Leader::DismissFollower(const Copying& copying) {
  replica_.SendToFollower(copying.to, SessionEnd{copying.session});
  EndCopying(copying.to);
}

void Leader::DismissFollowersIf(absl::FunctionRef<bool(const Copying&)> ends) {
  while (true) {
    const auto it = std::find_if(followers_.begin(), followers_.end(), ends);
    if (it == followers_.end()) return;
    DismissFollower(*it);
  }
}

void Leader::DismissFollowers() {
  DismissFollowersIf([](const Copying&) { return true; });
}

void Leader::OnSessionEnd(BrokerId from, uint64_t session) {
  if (FindCopying(from, session) != nullptr) EndCopying(from);
}

// Finds where the two logs diverge. A follower that misses tombstones which a replica has removed
// might still have the deleted records. It starts over, unless it copied its whole log from
// this log after that compaction.
Agreement Leader::AgreeWith(BrokerId follower, const LogOutline& log) {
  const bool held = metadata::Holds(replica_.partition.in_sync_replicas, follower) ||
                    metadata::Holds(replica_.partition.eligible_leader_replicas, follower);
  Agreement agreement = Agree({log_.log_start(), log_.end(), log_.epochs()}, log, held);
  const auto it = began_anew_.find(follower);
  // No replica ever had the tombstones that a mirror's source has removed, unless an unclean
  // election has lost them since this follower copied its last batch.
  const bool is_fed_from_there = agreement.next >= log_.compactor().as_fed_from() &&
                                 !log.epochs.empty() &&
                                 log.epochs.back().epoch >= replica_.partition.unclean_epoch;
  // Nothing shows whether converted batches are a mirror's. They can be above the high watermark.
  const bool knows = (held && replica_.partition.is_fed()) ||
                     agreement.next >= log_.compactor().tombstones_complete_from() ||
                     is_fed_from_there || (it != began_anew_.end() && agreement.next >= it->second);
  if (agreement.next > log.start && !knows) agreement = {log_.log_start(), true};
  return agreement;
}

// Whether the follower's log lacks committed records that the metadata says it has. Then it is an
// older copy, or its disk has lost synced data.
bool Leader::HasForgotten(BrokerId follower, const LogOutline& log) const {
  const bool held = metadata::Holds(replica_.partition.in_sync_replicas, follower) ||
                    metadata::Holds(replica_.partition.eligible_leader_replicas, follower);
  return held && log.end < replica_.high_watermark;
}

bool Leader::OnFollow(BrokerId from, int64_t broker_epoch, const FollowRequest& request,
                      std::shared_ptr<ReadBudget> budget) {
  // A request from another epoch isn't told where the logs diverge: only the leader of that epoch
  // can answer it (KIP-320, P7 in docs/invariants.md).
  const bool same_epoch = request.leader_epoch == replica_.epoch();
  const bool leads = same_epoch && log_.health().ok() && !replica_.has_holes();
  const FollowerState* follower = in_sync().Find(from);
  const bool knows =
      follower != nullptr &&
      request.partition_epoch >= std::max(follower->added_at, tiered_at_.value_or(0));
  if (!leads || !knows || !in_sync_.MayFollow(from, broker_epoch, request.session)) return false;
  const Offset end = log_.end();
  EndCopying(from);
  // After a restart, its directory can be an older copy, from before it started over.
  if (follower->broker_epoch != broker_epoch) began_anew_.erase(from);
  if (HasForgotten(from, request.log)) {
    // The follower must not lead with this log. It asks again, and copies once it is neither in
    // sync nor eligible.
    in_sync_.BeginRemoval(from, broker_epoch, request.session, end, replica_.now.mono);
    ReconsiderInSync();
    return false;
  }
  const Agreement agreement = AgreeWith(from, request.log);
  const bool deletes_copies = agreement.reset && !request.log.empty() &&
                              request.log.end > log_.log_start() && log_.compactor().is_compacted();
  if (deletes_copies && (KnowsDamage(from) || !IsVerifiedFor(from))) return false;
  in_sync_.BeginSession(from, broker_epoch, request.session, end, replica_.now.mono);
  rebuilds_.erase(from);
  scrubber_.OnNewFollower();
  Copying copying;
  copying.to = from;
  copying.session = request.session;
  copying.next = agreement.next;
  copying.begins_anew = agreement.reset || agreement.next == request.log.start;
  copying.begin = agreement.next;
  copying.budget = std::move(budget);
  followers_.push_back(std::move(copying));
  replica_.SendToFollower(from, FollowAnswer{request.session, agreement});
  return true;
}

// Sends the current producer state, limited to the offset where the follower starts to copy.
bool Leader::OnProducersRequest(BrokerId from, const ProducersRequest& request) {
  const Copying* copying = FindCopying(from, request.session);
  if (copying == nullptr || copying->started) return false;
  if (log_.producers().lacks_producers()) {
    producer_search_.Ask(from, request.session, /*knows_all=*/false);
    return true;
  }
  in_sync_.SetMinJoinOffset(from, log_.end());
  storage::ProducerPage page = log_.producers().ProducersPast(request.after, copying->next);
  replica_.SendToFollower(from, ProducersAnswer{request.session, page.next,
                                                Buffer::FromString(std::move(page.producers))});
  return true;
}

bool Leader::OnProducers(BrokerId from, const ProducersAnswer& answer) {
  if (FindCopying(from, answer.session) == nullptr) return false;
  if (producer_search_.OnAnswer(from, answer)) return true;
  EndCopying(from);
  return false;
}

bool Leader::OnPosition(BrokerId from, const FollowerPosition& position) {
  Copying* copying = FindCopying(from, position.session);
  if (copying == nullptr) return false;
  // The first position confirms that the follower has truncated its log as told.
  if (!copying->started && copying->begins_anew) began_anew_[from] = Offset(0);
  if (!std::exchange(copying->started, true) && log_.producers().lacks_producers()) {
    producer_search_.Ask(from, position.session, /*knows_all=*/true);
  }
  while (!copying->sent.empty() && copying->sent.front().end <= position.written_end) {
    const Copying::Sent& first = copying->sent.front();
    copying->round_trip = std::min(copying->round_trip, replica_.now.mono - first.at);
    copying->budget->GiveBack(first.bytes);
    copying->in_flight -= first.bytes;
    copying->sent.erase(copying->sent.begin());
  }
  copying->move_window.OnStored(replica_.config.sync ? position.synced_end : position.written_end,
                                replica_.now.mono);
  in_sync_.Acknowledge(from, position.session, position.written_end, position.synced_end,
                       position.log_start, log_.end(), replica_.config.sync, replica_.now.mono);
  ReconsiderInSync();
  return true;
}

// Records that are damaged on this leader might be intact in the log that a follower would delete.
bool Leader::KnowsDamage(BrokerId follower) {
  if (!scrubber_.known().exists() && !replica_.has_holes()) return false;
  in_sync_.SetStuck(follower, Offset(0));
  scrubber_.VerifyIfDamageIsGone();
  return true;
}

// The same goes for damage that this leader hasn't found yet.
bool Leader::IsVerifiedFor(BrokerId follower) {
  return scrubber_.VerifyAllSince(rebuilds_.try_emplace(follower, replica_.now.mono).first->second);
}

void Leader::OnRebuildRequest(BrokerId from, int64_t broker_epoch, const RebuildRequest& request) {
  const bool leads = request.leader_epoch == replica_.epoch() && log_.health().ok();
  if (!leads || !in_sync_.MayFollow(from, broker_epoch, request.session)) return;
  NoteDamaged(from);
  if (KnowsDamage(from)) {
    const bool stays =
        scrubber_.known().IsLastResort() && scrubber_.known().unreadable().has_value();
    if (stays) replica_.SendToFollower(from, SessionEnd{request.session});
    return;
  }
  EndCopying(from);
  const bool is_verified = IsVerifiedFor(from);
  in_sync_.BeginRemoval(from, broker_epoch, request.session, log_.end(), replica_.now.mono,
                        /*stays_eligible=*/!is_verified);
  if (!in_sync_.IsRemoved(from)) return ReconsiderInSync();
  if (!is_verified) return;
  damaged_.erase(from);
  replica_.SendToFollower(from, RebuildAnswer{request.session});
}

// A follower that goes on with its damage asks again after kVerifyAgainAfter.
bool Leader::IsDamaged(BrokerId follower) const {
  const auto asked = damaged_.find(follower);
  return asked != damaged_.end() && replica_.now.mono < asked->second + 3 * kVerifyAgainAfter;
}

bool Leader::AreSuccessorsDamaged() const {
  const auto is_damaged = [this](BrokerId id) { return id == replica_.self || IsDamaged(id); };
  return absl::c_all_of(replica_.partition.in_sync_replicas, is_damaged) &&
         absl::c_all_of(replica_.partition.eligible_leader_replicas, is_damaged);
}

// Ends the sessions of nonempty followers that miss removed tombstones. AgreeWith() then decides.
void Leader::OnDeletionsForgotten(Offset before) {
  for (auto& [follower, from] : began_anew_) from = std::max(from, before);
  DismissFollowersIf([before](const Copying& copying) {
    const bool is_empty = copying.begins_anew && copying.next == copying.begin && !copying.reading;
    return copying.next < before && !is_empty;
  });
}

void Leader::SendDigest(Offset from, Offset to, uint32_t digest) {
  for (const Copying& copying : followers_) {
    if (!copying.started) continue;
    replica_.SendToFollower(copying.to, LogDigest{copying.session, from, to, digest});
  }
}

// ---- batches ----

Offset Leader::SentToAll() const {
  Offset sent = replica_.high_watermark;
  for (const Copying& copying : followers_) sent = std::min(sent, copying.next);
  return sent;
}

void Leader::CopyMore() {
  const Offset end = log_.end();
  for (size_t i = 0; i < followers_.size();) {
    const BrokerId to = followers_[i].to;
    const auto goes_on = [&] { return i < followers_.size() && followers_[i].to == to; };
    while (goes_on() && followers_[i].next < end && CopyOnce(&followers_[i])) {
    }
    if (!goes_on()) continue;  // the session ended: another one has this index now
    if (MustSync(followers_[i]) || HasNews(followers_[i])) Tell(&followers_[i]);
    ++i;
  }
}

// True for a reassignment's new replica that hasn't caught up and that no producer waits for.
bool Leader::IsThrottled(BrokerId follower) const {
  const auto in_sync = static_cast<int32_t>(replica_.partition.in_sync_replicas.size());
  return replica_.config.throttle != nullptr && in_sync >= replica_.config.min_insync_replicas &&
         replica_.partition.move && !metadata::Holds(replica_.partition.move->origin, follower) &&
         !metadata::Holds(replica_.partition.in_sync_replicas, follower);
}

// True for a canceled move's new replica, which only stays to repair others. It still gets batches
// if commits wait for it, or if this log is damaged: it might then have to take over.
bool Leader::IsPaused(BrokerId follower) const {
  return metadata::IsAbandoned(follower, replica_.partition) && !in_sync_.IsMaximal(follower) &&
         in_sync_.MayCommit(replica_.config.min_insync_replicas) && !scrubber_.suspects_damage();
}

// True when there may be more to do at once.
bool Leader::CopyOnce(Copying* copying) {
  if (!copying->started || copying->reading) return false;
  if (IsPaused(copying->to)) {
    copying->place = nullptr;  // it mustn't keep the others in the line waiting
    return false;
  }
  // Copy at full speed if producers wait for this follower.
  const auto in_sync = static_cast<int32_t>(replica_.partition.in_sync_replicas.size());
  const bool hurries = in_sync < replica_.config.min_insync_replicas ||
                       metadata::Holds(replica_.partition.in_sync_replicas, copying->to);
  const int64_t window = hurries ? kCopyWindowBytes : CatchUpWindow(*copying);
  const int64_t piece = std::max(copying->catch_up_window, copying->move_window.message_bytes());
  const int64_t message = hurries ? kCopyMessageBytes : std::min(piece, kCopyMessageBytes);
  const bool moves = IsThrottled(copying->to);
  if (const MonotonicTime free_at = moves ? replica_.config.throttle->FreeAt() : MonotonicTime();
      free_at > replica_.now.mono) {
    copying->place = nullptr;  // it mustn't keep the others in the line waiting
    replica_.WakeBy(free_at);
    return false;
  }
  const bool is_in_line = copying->place != nullptr;
  if (copying->in_flight > 0 && copying->in_flight + message > window && !is_in_line) {
    if (moves) copying->move_window.OnFull();
    return false;
  }
  const bool is_due = !is_in_line || copying->budget->IsFirst(copying->place);
  const int64_t reserved = is_due ? copying->budget->Take(message) : 0;
  if (reserved == 0) {
    replica_.WakeBy(replica_.now.mono + kCopyAgainAfter);
    return false;
  }
  absl::StatusOr<storage::ReadJob> job =
      log_.PlanRead(copying->next, static_cast<size_t>(reserved), log_.end());
  if (!job.ok()) {  // retention deleted the next batch: the follower must start over
    copying->budget->GiveBack(reserved);
    DismissFollower(*copying);
    return false;
  }
  if (job->in_memory()) {
    SendCopies(copying, *job->Run(), reserved);
    return true;
  }
  if (!is_in_line) job->StopAtLargeBatch();
  copying->reading = true;
  ++replica_.reads_in_flight;
  replica_.Out().copy_reads.push_back({*std::move(job), copying->to, copying->session, reserved,
                                       copying->budget, copying->next, hurries});
  return false;
}

bool Leader::OnCopyRead(const ReplicaOutput::CopyRead& read,
                        absl::StatusOr<storage::ReadResult> result) {
  // A restarted follower reuses session numbers, but has another budget.
  Copying* copying = FindCopying(read.to, read.session);
  if (copying == nullptr || copying->budget != read.budget) return false;
  copying->reading = false;
  if (result.ok() && result->large_bytes > 0) {
    copying->budget->GiveBack(read.reserved);
    copying->place = copying->budget->JoinLine(read.hurries);
  } else if (result.ok()) {
    SendCopies(copying, *std::move(result), read.reserved);
  } else {
    if (ReasonOf(result.status()) == Reason::kCorruptLog) in_sync_.SetStuck(read.to, read.from);
    copying->budget->GiveBack(read.reserved);
    DismissFollower(*copying);
  }
  return true;
}

void Leader::SendCopies(Copying* copying, storage::ReadResult result, int64_t reserved) {
  const auto bytes = static_cast<int64_t>(result.bytes);
  const int64_t counted = copying->place != nullptr ? std::min(bytes, reserved) : bytes;
  copying->budget->GiveBack(reserved - counted);
  if (IsThrottled(copying->to)) {
    replica_.config.throttle->Charge(bytes, replica_.now.mono);
    copying->move_window.OnSent(result.next_offset, replica_.now.mono);
  }
  const bool as_fed = copying->next < log_.compactor().tombstones_complete_from() &&
                      copying->next >= log_.compactor().as_fed_from();
  copying->in_flight += counted;
  copying->next = result.next_offset;
  copying->sent.push_back(
      {result.next_offset, counted, replica_.now.mono, std::move(copying->place)});
  const int64_t behind = log_.end() - copying->next;
  if (behind > copying->behind) {
    copying->catch_up_window = std::min(2 * copying->catch_up_window, kCopyWindowBytes);
  }
  copying->behind = behind;
  CopiedBatches copies = MakeCopies(copying);
  copies.binding = storage::BindingOfRuns(replica_.identity.partition, result.batches_runs);
  copies.runs = std::move(result.batches_runs);
  copies.as_fed = as_fed;
  if (replica_.config.dates_copies &&
      !metadata::Holds(replica_.partition.in_sync_replicas, copying->to)) {
    copies.dates = log_.DatesAt(result.next_offset - 1);
  }
  replica_.SendToFollower(copying->to, std::move(copies));
}

CopiedBatches Leader::MakeCopies(Copying* copying) {
  const bool sync = produces_.wants_followers_synced();
  copying->high_watermark = replica_.high_watermark;
  copying->log_start = wanted_log_start_;
  const Offset promised = std::min(in_sync_.promised_synced(), copying->next);
  copying->sync_before = sync ? copying->next : std::max(copying->sync_before, promised);
  copying->told = replica_.now.mono;
  CopiedBatches copies;
  copies.session = copying->session;
  copies.high_watermark = copying->high_watermark;
  copies.log_start = copying->log_start;
  copies.sync_before = copying->sync_before;
  return copies;
}

// Whether the follower has yet to be told to sync what it was sent.
bool Leader::MustSync(const Copying& copying) const {
  return copying.sync_before < copying.next && copying.next > Offset(0) &&
         produces_.wants_followers_synced();
}

bool Leader::HasNews(const Copying& copying) const {
  return copying.high_watermark < replica_.high_watermark ||
         copying.log_start < wanted_log_start_ ||
         copying.sync_before < std::min(in_sync_.promised_synced(), copying.next);
}

// Sends new offsets without batches, after a short delay in which a batch might carry them.
void Leader::Tell(Copying* copying) {
  if (!copying->started) return;
  const MonotonicTime due = WhenToTell(*copying);
  if (!MustSync(*copying) && replica_.now.mono < due) return replica_.WakeBy(due);
  replica_.SendToFollower(copying->to, MakeCopies(copying));
}

MonotonicTime Leader::WhenToTell(const Copying& copying) const {
  const bool awaited =
      replica_.config.followers_serve_readers || copying.log_start < wanted_log_start_;
  if (awaited) return copying.told + kTellFollowersAfter;
  // All partitions use the same moments, so that they share one wake-up and one frame per link.
  constexpr Duration kPeriod = kTellUnreadFollowersAfter / 2;
  return NextPeriod(copying.told + kPeriod, kPeriod);
}

}  // namespace catamaran::broker
