#include "broker/replica/core/leader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/scrubber.h"

namespace catamaran::broker {
namespace {

// A commit is acknowledged before its markers are written, so a transaction that looks open might
// have ended for its producer. A deletion waits this long for the marker.
constexpr Duration kMarkerPatience = std::chrono::seconds(2);

absl::Status BlockedByTransaction(const ReplicaState& replica, Offset before) {
  const storage::StableEnd stable = replica.log->LastStable(replica.high_watermark);
  return MakeError(
      Reason::kOffsetOutOfRange,
      absl::StrCat("The records of partition ", replica.name(), " before offset ", before.value(),
                   " can't be deleted yet: producer ", stable.producer.value(),
                   " has an open transaction from offset ", stable.offset.value(),
                   ". Nothing was deleted. Delete only up to that offset, or retry when the "
                   "transaction has ended. 'catamaran transaction list' shows it."),
      {{"partition", replica.name()},
       {"last_stable_offset", absl::StrCat(stable.offset.value())},
       {"producer_id", absl::StrCat(stable.producer.value())}});
}

}  // namespace

Leader::Leader(ReplicaState& replica, Scrubber& scrubber, Offset deleting_to)
    : replica_(replica),
      log_(*replica.log),
      scrubber_(scrubber),
      first_offset_(log_.end()),
      inherited_log_start_(std::max(deleting_to, replica.KnownLogStart())),
      in_sync_(replica.self),
      produces_(replica, in_sync_),
      producer_search_(replica),
      wanted_log_start_(inherited_log_start_) {
  in_sync_.Commit(replica_.partition, log_.end(), replica_.now.mono);
  in_sync_.PromiseSynced(log_.synced_end());  // earlier leaders might have promised it
  if (replica.partition.tier && replica.partition.tier->has_begun) tiered_at_ = 0;
}

// The high watermark comes early: produces wait for it, a follower must have reached it to join the
// in-sync set, and the batches for the followers carry it.
void Leader::Advance() {
  produces_.ReleaseSynced();  // first, so that a retry isn't answered before its original
  RaiseHighWatermark();
  if (log_.producers().lacks_producers() && producer_search_.Advance(produces_.has_queued())) {
    DismissFollowersIf([](const Copying& copying) { return !copying.started; });  // they ask again
  }
  produces_.Advance();
  if (!replica_.serving()) return;
  if (!held_deletions_.empty()) ReleaseDeletions();
  if (!deletions_.empty()) AnswerDeletions();
  if (std::exchange(reconsider_, false)) ProposeInSync();
  CopyMore();
}

void Leader::Produce(ProduceCommand&& command) {
  if (!replica_.has_holes()) return produces_.Add(std::move(command));
  replica_.Refuse(command, replica_.RetryLater("has to be read from another replica first"));
}

void Leader::RaiseHighWatermark() {
  const Offset own = replica_.config.sync ? log_.synced_end() : log_.end();
  if (own <= replica_.high_watermark || replica_.has_holes()) return;
  if (!in_sync_.MayCommit(replica_.config.min_insync_replicas)) return;
  const Offset all = replica_.config.sync ? in_sync_.SyncedByAll(own) : in_sync_.WrittenByAll(own);
  replica_.high_watermark = std::max(replica_.high_watermark, all);
  // An election can bring a deletion of records that this log didn't know as committed.
  DeleteBefore(std::min(replica_.partition.log_start, replica_.high_watermark));
}

void Leader::ProposeInSync() {
  // This replica was about to give up its damaged log, but no other replica can lead any more.
  if (!OthersMayLead(replica_.partition) && log_.damage().ServeDamaged()) scrubber_.known().Note();
  if (!replica_.is_replicated()) return;
  const ReplicaConfig& config = replica_.config;
  std::optional<InSyncProposal> proposal =
      log_.health().ok()
          ? in_sync_.Propose(wanted_log_start_, replica_.high_watermark, log_.end(), config.sync,
                             config.min_insync_replicas, config.replica_lag_max, replica_.now.mono)
          : in_sync_.Resign();
  if (proposal.has_value()) replica_.Out().proposal = std::move(proposal);
}

void Leader::OnPartitionChanged() {
  in_sync_.Commit(replica_.partition, log_.end(), replica_.now.mono);
  const metadata::TierRef& tier = replica_.partition.tier;
  if (!tier) {
    tiered_at_.reset();
    if (!deletions_.empty()) DeleteBefore(requested_start_);
  } else if (tier->has_begun && !tiered_at_.has_value()) {
    tiered_at_ = replica_.partition.partition_epoch;
    DismissFollowers();
  }
  // The change might have ended sessions. A follower that is still a replica asks again.
  DismissFollowersIf([this](const Copying& copying) {
    const FollowerState* follower = in_sync().Find(copying.to);
    return follower == nullptr || follower->session != copying.session;
  });
  ReconsiderInSync();
}

void Leader::OnTick() {
  produces_.OnTick();
  ExpireDeletions();
  ReconsiderInSync();
}

void Leader::OnMaintenanceDone(JobKind kind, const absl::Status& status, Offset forgotten) {
  if (status.ok() && forgotten > Offset(0)) OnDeletionsForgotten(forgotten);
  if (!status.ok() && (kind == JobKind::kRoutine || kind == JobKind::kDeletion)) {
    // Otherwise the deletion is retried: other replicas might have started it.
    const bool ends =
        !log_.health().ok() || (kind == JobKind::kDeletion && !replica_.is_replicated() &&
                                ReasonOf(status) != Reason::kLimitExceeded);
    if (ends && (replica_.is_replicated() || replica_.partition.tier)) {
      GiveUpDeletions();
    } else if (ends) {
      for (auto& command : std::exchange(deletions_, {})) replica_.Refuse(command, status);
      wanted_log_start_ = log_.log_start();
      requested_start_ = Offset(0);
    }
  }
  DeleteBefore(log_.log_start());
}

void Leader::StopServing(const absl::Status& reason) {
  while (!followers_.empty()) EndCopying(followers_.back().to);
  produces_.RefuseQueued(reason);
  for (auto& held : std::exchange(held_deletions_, {})) replica_.Refuse(held.command, reason);
  GiveUpDeletions();
}

// The outcome of staged batches is unknown: the next leader might keep or truncate them.
void Leader::End(const absl::Status& reason) {
  StopServing(reason);
  const absl::Status unknown = MakeError(
      Reason::kOutcomeUnknown,
      absl::StrCat(
          "The leader of partition ", replica_.name(),
          " changed before the batch was acknowledged. The batch might have been stored. Retry "
          "only with a producer id and sequence number, or read the partition first."),
      {{"partition", replica_.name()}});
  FailStaged(unknown);
}

bool Leader::is_idle() const {
  const auto started = std::count_if(followers_.begin(), followers_.end(),
                                     [](const Copying& copying) { return copying.started; });
  return static_cast<size_t>(started) + 1 == replica_.partition.replicas.size() &&
         in_sync_.unresolved().empty() && held_deletions_.empty() &&
         wanted_log_start_ <= log_.log_start();
}

void Leader::CheckInvariants() const {
  CATAMARAN_CHECK(replica_.leading() && !replica_.truncating(), replica_.name());
  produces_.CheckInvariants();
  for (const Copying& copying : followers_) {
    int64_t sent = 0;
    for (const Copying::Sent& each : copying.sent) sent += each.bytes;
    CATAMARAN_CHECK(sent == copying.in_flight && copying.next <= log_.end(), replica_.name());
  }
}

// ---- deleting records ----

void Leader::DeleteRecords(DeleteRecordsCommand command) {
  const Offset before = command.before.value_or(replica_.high_watermark);
  // The offset of a marker that isn't committed yet can be the end, too.
  const bool lacks_marker = before > replica_.last_stable() &&
                            replica_.last_stable() < replica_.high_watermark &&
                            before <= log_.end();
  if (!lacks_marker || !log_.health().ok() || held_deletions_.size() >= kWaitingDeletionsMax) {
    return StartDeletion(std::move(command));
  }
  const MonotonicTime now = replica_.now.mono;
  const MonotonicTime until =
      now + std::min<Duration>(kMarkerPatience, (command.deadline - now) / 2);
  replica_.WakeBy(until);
  held_deletions_.push_back({std::move(command), before, until});
}

void Leader::ReleaseDeletions() {
  for (HeldDeletion& held : std::exchange(held_deletions_, {})) {
    if (held.stable_end <= replica_.last_stable() || held.until <= replica_.now.mono) {
      StartDeletion(std::move(held.command));
    } else {
      replica_.WakeBy(held.until);
      held_deletions_.push_back(std::move(held));
    }
  }
}

void Leader::StartDeletion(DeleteRecordsCommand command) {
  const Offset before = command.before.value_or(replica_.last_stable());
  absl::Status status = log_.health();
  if (!status.ok() && OthersMayLead(replica_.partition)) {
    status =
        MakeError(Reason::kLeaderUnknown,
                  absl::StrCat("Partition ", replica_.name(),
                               " is failing over. Nothing was deleted. Retry after a short pause."),
                  {{"partition", replica_.name()}});
  }
  if (status.ok()) status = log_.CheckDeletable(before, replica_.high_watermark);
  // A replica that starts over must find every open transaction in the log that it copies.
  if (status.ok() && before > replica_.last_stable())
    status = BlockedByTransaction(replica_, before);
  if (!status.ok()) {
    replica_.Refuse(command, status);
    return;
  }
  if (deletions_.size() >= kWaitingDeletionsMax) {
    replica_.Refuse(command, replica_.Overloaded("waiting deletions", kWaitingDeletionsMax));
    return;
  }
  command.before = before;
  replica_.WakeBy(command.deadline);
  deletions_.push_back(std::move(command));
  requested_start_ = std::max(requested_start_, before);
  if (!replica_.partition.tier) DeleteBefore(before);
}

// The in-sync followers first: see wanted_log_start_.
Offset Leader::LogStartDue() const {
  if (wanted_log_start_ <= log_.log_start()) return Offset(0);
  return in_sync_.LogStartOfAll(wanted_log_start_);
}

// Under an earlier leader, this replica might have deleted records that others still have.
void Leader::AnswerDeletions() {
  const Offset start =
      std::min(in_sync_.LogStartOfAll(log_.log_start()), replica_.StartFor(log_.log_start()));
  std::erase_if(deletions_, [this, start](DeleteRecordsCommand& command) {
    if (*command.before > start) return false;
    replica_.Answer([reply = std::move(command.reply), start]() mutable { reply(start); });
    return true;
  });
}

// A deletion waits while a replica that can become the leader still has the records.
void Leader::ExpireDeletions() {
  std::erase_if(deletions_, [&](DeleteRecordsCommand& command) {
    if (command.deadline > replica_.now.mono) {
      replica_.WakeBy(command.deadline);
      return false;
    }
    replica_.Refuse(
        command,
        MakeError(Reason::kOutcomeUnknown,
                  absl::StrCat("The records of partition ", replica_.name(), " before offset ",
                               command.before->value(),
                               " aren't deleted yet on all replicas that can become the leader. "
                               "Repeat the request when all replicas are in sync."),
                  {{"partition", replica_.name()},
                   {"before_offset", absl::StrCat(command.before->value())}}));
    return true;
  });
}

// Followers might have started to delete. Retrying a request for all records isn't harmless: by
// then, there are newer records.
void Leader::GiveUpDeletions() {
  for (DeleteRecordsCommand& command : std::exchange(deletions_, {})) {
    replica_.Refuse(
        command,
        MakeError(
            Reason::kOutcomeUnknown,
            absl::StrCat("The leader of partition ", replica_.name(),
                         " changed or failed before all replicas had deleted the records before "
                         "offset ",
                         command.before->value(),
                         ". The records might have been deleted. Repeat the request."),
            {{"partition", replica_.name()},
             {"before_offset", absl::StrCat(command.before->value())}}));
  }
}

}  // namespace catamaran::broker
