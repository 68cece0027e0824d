#include "broker/replica/core/follower.h"

#include <algorithm>
#include <utility>

#include "broker/replica/core/readers.h"
#include "broker/replica/core/replica_limits.h"
#include "broker/replica/core/rewind.h"
#include "broker/replica/core/scrubber.h"
#include "storage/segment/binding.h"

namespace catamaran::broker {

// Each step can lead to the phase of a later one.
void Follower::Advance() {
  // A failed log can't delete records either, and the leader must not wait for that.
  if (copying() && !log_.health().ok()) AbandonSession();
  if (session_.phase == Phase::kCutting) MaybeTruncate();
  if (session_.phase == Phase::kLearning) MaybeKeepProducers();
  if (!session_.copies.empty() && !replica_.writing()) StageCopies();
  if (session_.phase == Phase::kCopying) {
    // Only over records that it has copied (P9 in docs/invariants.md).
    const Offset committed = std::min(session_.high_watermark, log_.end());
    replica_.high_watermark = std::max(replica_.high_watermark, committed);
    MaybeSendPosition();
  }
  if (session_.phase == Phase::kWaiting) MaybeAsk();
}

void Follower::Send(decltype(PeerMessage::body) body) {
  replica_.SendToLeader(replica_.partition.leader, std::move(body));
}

void Follower::OnMaintenanceDone(JobKind kind, const absl::Status& status) {
  if (kind == JobKind::kTruncation) OnTruncated(status);
  if (kind == JobKind::kKeepAside && !status.ok()) FollowAgain(kKeepAsideAgainAfter);
  if (session_.phase == Phase::kLearning && !status.ok()) FollowAgain(kFollowAgainAfterDamage);
}

// A follower serves only records below the high watermark that the leader sent, and only while it
// is copying (P13 in docs/invariants.md). Other reads are redirected to the leader.
bool Follower::MayServeReaders() const {
  return copying() && log_.health().ok() &&
         metadata::Holds(replica_.partition.in_sync_replicas, replica_.self);
}

void Follower::OnPartitionChanged() {
  if (!MayServeReaders()) readers_.RejectParked(replica_.NotLeading());
}

// ---- asking ----

// No write, truncation or retention can run between the request and the truncation that follows.
void Follower::MaybeAsk() {
  if (!log_.health().ok() || replica_.writing() || replica_.maintaining()) return;
  if (replica_.has_holes()) return;
  if (replica_.now.mono < session_.again) {
    replica_.WakeBy(session_.again);
    return;
  }
  FollowRequest request;
  request.session = ++replica_.last_session;
  request.leader_epoch = replica_.epoch();
  request.partition_epoch = replica_.partition.partition_epoch;
  request.log = {log_.log_start(), log_.end(), log_.epochs()};
  if (request.log.epochs.size() > kOutlineEpochsMax) {
    request.log.epochs.erase(request.log.epochs.begin(),
                             request.log.epochs.end() - kOutlineEpochsMax);
  }
  session_ = Session();
  session_.phase = Phase::kAsked;
  session_.number = request.session;
  Send(std::move(request));
}

void Follower::FollowAgain(Duration after) {
  readers_.RejectParked(replica_.NotLeading());
  session_ = Session();
  session_.again = replica_.now.mono + after;
}

void Follower::AbandonSession() {
  Send(SessionEnd{session_.number});
  FollowAgain(kFollowAgainAfterDamage);
}

void Follower::OnSessionEnd(uint64_t session) {
  if (session == session_.number) OnLeaderLost();
}

void Follower::OnLeaderLost() {
  if (!replica_.truncating()) FollowAgain(kFollowAgainAfter);
}

// An earlier request used another connection, or was never sent.
void Follower::OnLeaderReady() {
  if (!replica_.truncating()) FollowAgain(Duration(0));
}

// ---- truncating ----

void Follower::OnFollowAnswer(const FollowAnswer& answer) {
  if (session_.phase != Phase::kAsked || answer.session != session_.number) return;
  session_.phase = Phase::kCutting;
  session_.agreement = answer.agreement;
}

// Waits for reads of the records to be truncated. Also waits for syncs: an earlier sync would
// otherwise count for the records that replace them.
void Follower::MaybeTruncate() {
  if (replica_.writing() || replica_.maintaining()) return;
  if (replica_.reads_in_flight > 0 || replica_.syncs_in_flight > 0) return;
  const Agreement& agreement = session_.agreement;
  const bool whole = !agreement.reset && agreement.next >= log_.end();
  if (whole) return OnTruncated(absl::OkStatus());
  if (MustKeepAside() && log_.health().ok()) return replica_.KeepAside(agreement.next);
  // The truncated records might have replaced older values that compaction removed. Then the
  // remaining log is incomplete, so the whole log is copied again.
  session_.begins_anew = !agreement.reset && agreement.next < replica_.high_watermark &&
                         log_.compactor().is_compacted();
  const Offset to = session_.begins_anew ? log_.log_start() : agreement.next;
  const bool starts_over = agreement.reset || session_.begins_anew;
  const storage::Cause cause =
      starts_over ? storage::Cause::kElsewhere
      : replica_.kept_aside_from.has_value() && replica_.kept_aside_from <= to
          ? storage::Cause::kKeptAside
          : storage::Cause::kReplaced;
  absl::StatusOr<storage::MaintenanceJob> job = starts_over
                                                    ? log_.ResetTo(to, replica_.now.wall, cause)
                                                    : log_.TruncateTo(to, replica_.now.wall, cause);
  if (!job.ok()) return FollowAgain(kFollowAgainAfterDamage);
  if (agreement.next < replica_.high_watermark && !PrecedesRewind(replica_))
    ++replica_.Out().cuts_below_high_watermark;
  readers_.RejectParked(replica_.NotLeading());
  replica_.StartJob(JobKind::kTruncation, *std::move(job));
}

// Whether the leader lacks committed records, though no election since they were written was
// allowed to lose any. A replica has then lost its data unnoticed, and this log has the last copy.
bool Follower::MustKeepAside() const {
  const Offset from = std::max(session_.agreement.next, log_.log_start());
  if (replica_.kept_aside_from.has_value() && *replica_.kept_aside_from <= from) return false;
  if ((replica_.might_be_last_copy || PrecedesRewind(replica_)) && from < log_.end()) return true;
  // A log that starts over at a later offset, or for missed tombstones, is only behind.
  const bool is_behind = session_.agreement.next >= log_.log_start() || replica_.config.log.compact;
  if ((session_.agreement.reset && is_behind) || from >= replica_.high_watermark) return false;
  const auto& feed = replica_.partition.feed;  // a rewind gives up nothing below its cut
  if (feed && feed->join.parted.epoch == replica_.partition.unclean_epoch &&
      from < feed->join.parted.end)
    return true;
  const LeaderEpoch before(replica_.partition.unclean_epoch.value() - 1);
  return log_.EndOfEpoch(before).start_offset < replica_.high_watermark;
}

void Follower::OnTruncated(const absl::Status& status) {
  if (!status.ok()) return FollowAgain(kFollowAgainAfterDamage);
  if (session_.begins_anew || replica_.has_holes()) return FollowAgain(Duration(0));
  // A truncation also removes a batch that contains its end, which the leader wouldn't send.
  // This repeats only while the log shrinks: no agreement but a reset is past the log's end.
  const Agreement& agreement = session_.agreement;
  if (!agreement.reset && log_.end() < agreement.next) return FollowAgain(kFollowAgainAfter);
  if (!log_.producers().lacks_producers()) return BeginCopying();
  session_.phase = Phase::kLearning;
  Send(ProducersRequest{session_.number, kNoProducerId});
}

void Follower::BeginCopying() {
  session_.phase = Phase::kCopying;
  replica_.kept_aside_from.reset();
}

// ---- fetching producer state ----

// A producer might retry a batch that retention has deleted, and every leader must detect that (X1
// in docs/invariants.md). So this replica reports no position until it has the producer state.
void Follower::OnProducers(const ProducersAnswer& answer) {
  if (session_.phase != Phase::kLearning || answer.session != session_.number) return;
  const bool more = answer.next != kNoProducerId;
  const bool rises = !more || answer.next > session_.learned_to;
  if (!rises || !log_.producers().LearnProducers(answer.producers.view()).ok())
    return AbandonSession();
  if (more) {
    session_.learned_to = answer.next;
    Send(ProducersRequest{answer.session, answer.next});
    return;
  }
  session_.learned = true;
}

// The leader has lost its checkpoint.
void Follower::OnProducersRequest(const ProducersRequest& request) {
  if (session_.phase < Phase::kLearning || request.session != session_.number) return;
  storage::ProducerPage page = log_.producers().ProducersPast(request.after, log_.end());
  Send(ProducersAnswer{request.session, page.next, Buffer::FromString(std::move(page.producers))});
}

void Follower::MaybeKeepProducers() {
  if (!session_.learned || replica_.maintaining()) return;
  if (!log_.producers().lacks_producers()) return BeginCopying();
  if (log_.health().ok()) replica_.StartJob(JobKind::kRoutine, log_.producers().KeepProducers());
}

// ---- copying ----

bool Follower::OnCopies(CopiedBatches&& copies) {
  if (!copying() || copies.session != session_.number) return false;
  session_.high_watermark = std::max(session_.high_watermark, copies.high_watermark);
  session_.log_start = std::max(session_.log_start, copies.log_start);
  session_.sync_before = std::max(session_.sync_before, copies.sync_before);
  if (!copies.runs.empty()) session_.copies.push_back(std::move(copies));
  return true;
}

void Follower::StageCopies() {
  std::vector<Buffer> runs;
  size_t bytes = 0;
  size_t count = 0;
  const bool as_fed = session_.copies.front().as_fed;
  const std::optional<storage::SegmentDates> dates = session_.copies.front().dates;
  for (CopiedBatches& copies : session_.copies) {
    size_t more = 0;
    for (const Buffer& run : copies.runs) more += run.size();
    const bool is_alike = copies.as_fed == as_fed && copies.dates == dates;
    if (count > 0 && (bytes + more > storage::kStageBytesMax || !is_alike)) break;
    if (storage::BindingOfRuns(replica_.identity.partition, copies.runs) != copies.binding) {
      return AbandonSession();  // the batches have the wrong offsets or are damaged
    }
    runs.insert(runs.end(), copies.runs.begin(), copies.runs.end());
    bytes += more;
    ++count;
  }
  session_.copies.erase(session_.copies.begin(),
                        session_.copies.begin() + static_cast<ptrdiff_t>(count));
  absl::StatusOr<storage::WriteJob> job = log_.StageCopies(
      runs, replica_.epoch(), replica_.now.wall, session_.high_watermark, as_fed, dates);
  if (!job.ok()) return AbandonSession();
  replica_.StartWrite(WriteKind::kCopies, *std::move(job));
}

// A full disk or a damaged copy changed nothing: ask again, from where the log ends.
void Follower::OnCopiesWritten(const absl::Status& status) {
  if (!status.ok()) StopCopying(session_.number);
}

void Follower::StopCopying(uint64_t session) {
  if (copying() && session == session_.number) AbandonSession();
}

// Reports this log's position to the leader, at the requested durability: records that must be
// synced are reported only after the sync.
void Follower::MaybeSendPosition() {
  FollowerPosition position{session_.number, log_.end(), log_.synced_end(), log_.log_start()};
  const bool first = session_.told_end < Offset(0);
  const bool syncs = position.synced_end < std::min(session_.sync_before, position.written_end);
  const bool news = position.synced_end > session_.told_synced ||
                    position.log_start > session_.told_log_start ||
                    (!syncs && position.written_end > session_.told_end);
  if (!first && !news) return;
  session_.told_end = position.written_end;
  session_.told_synced = position.synced_end;
  session_.told_log_start = position.log_start;
  Send(position);
}

void Follower::OnLogDigest(const LogDigest& digest) {
  if (copying() && digest.session == session_.number) scrubber_.Compare(digest);
}

}  // namespace catamaran::broker
