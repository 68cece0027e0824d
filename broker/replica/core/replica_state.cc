#include "broker/replica/core/replica_state.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/not_leading.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {
namespace {

// Rows: from; columns: to, in the order of ReplicaPhase.
constexpr bool kTransitions[6][6] = {
    /* unopened */ {false, true, false, false, false, true},
    /* opening  */ {true, false, true, true, true, true},
    /* serving  */ {false, false, false, false, true, false},
    /* failed   */ {true, false, false, false, false, true},
    /* closing  */ {false, false, false, false, false, true},
    /* closed   */ {false, false, false, false, false, false},
};

// How soon a reader retries after it hit damage.
constexpr int64_t kRepairRetryMs = 100;

}  // namespace

std::string_view ReplicaPhaseName(ReplicaPhase phase) {
  switch (phase) {
    case ReplicaPhase::kUnopened:
      return "unopened";
    case ReplicaPhase::kOpening:
      return "opening";
    case ReplicaPhase::kServing:
      return "serving";
    case ReplicaPhase::kFailed:
      return "failed";
    case ReplicaPhase::kClosing:
      return "closing";
    case ReplicaPhase::kClosed:
      return "closed";
  }
  return "?";
}

void ReplicaState::Become(ReplicaPhase next) {
  CATAMARAN_CHECK(kTransitions[static_cast<int>(phase)][static_cast<int>(next)],
                  absl::StrCat(name(), ": ", std::string(ReplicaPhaseName(phase)), " to ",
                               std::string(ReplicaPhaseName(next))));
  phase = next;
  if (phase == ReplicaPhase::kClosed) Out().closed = true;
}

LogMark ReplicaState::Committed() const {
  LogMark mark = remembered.end;
  if (log != nullptr) {
    const Offset end = std::min(high_watermark, log->synced_end());
    const bool is_all_deleted = end == log->end() && end == log->log_start();
    mark = std::max(mark, {is_all_deleted ? log->last_epoch() : log->EpochAt(end - 1), end});
  }
  return mark.epoch >= partition.unclean_epoch ? mark : LogMark();
}

// A mark has no epoch if all committed records were deleted.
bool ReplicaState::IsCurrent(const LogMark& mark) const {
  return std::max(mark.epoch, LeaderEpoch(0)) >= partition.unclean_epoch;
}

Offset ReplicaState::DeletedBefore() const {
  const LogMark& mark = remembered.end;
  const bool is_in_hole =
      absl::c_any_of(log->damage().holes(), [&mark](const storage::LogHole& hole) {
        return mark.end > hole.from && mark.end <= hole.to;
      });
  const bool holds = IsCurrent(mark) && (log->Has(mark) || is_in_hole);
  return std::max(partition.log_start, holds ? remembered.log_start : Offset(0));
}

Offset ReplicaState::KnownLogStart() const {
  return std::max(log->log_start(), std::min(DeletedBefore(), high_watermark));
}

void ReplicaState::RestoreHighWatermark() {
  for (const LogMark& mark : {Committed(), partition.committed}) {
    // The batches before a hole with unknown epochs might be an older copy's, and replaced since.
    const bool is_behind_unnamed = has_holes() && mark.end > log->damage().holes().front().from &&
                                   !log->damage().holes().front().is_named;
    if (!log->Has(mark) || is_behind_unnamed) continue;
    high_watermark = std::max(high_watermark, mark.end);
  }
  if (has_holes()) high_watermark = std::min(high_watermark, log->damage().holes().front().from);
  high_watermark = std::clamp(high_watermark, log->log_start(), log->end());
}

// ---- effects ----

ReplicaOutput& ReplicaState::Out() {
  if (output == nullptr) output = std::make_unique<ReplicaOutput>();
  return *output;
}

void ReplicaState::SendToLeader(BrokerId leader, decltype(PeerMessage::body) body) {
  Out().messages.push_back({leader, true, {identity.partition, std::move(body)}});
}

void ReplicaState::SendToFollower(BrokerId follower, decltype(PeerMessage::body) body) {
  Out().messages.push_back({follower, false, {identity.partition, std::move(body)}});
}

void ReplicaState::Reply(BrokerId to, bool is_follower, decltype(PeerMessage::body) body) {
  is_follower ? SendToFollower(to, std::move(body)) : SendToLeader(to, std::move(body));
}

void ReplicaState::StartWrite(WriteKind kind, storage::WriteJob work) {
  CATAMARAN_CHECK(!writing(), name());
  write = kind;
  Out().write = std::move(work);
}

void ReplicaState::StartJob(JobKind kind, storage::MaintenanceJob work) {
  CATAMARAN_CHECK(!maintaining(), name());
  job = kind;
  Out().maintenance = std::move(work);
}

void ReplicaState::KeepAside(Offset from) {
  kept_aside_from = from;
  StartJob(JobKind::kKeepAside, log->KeepAside(from));
}

void ReplicaState::EndRead() {
  CATAMARAN_CHECK(reads_in_flight > 0 && job != JobKind::kClose, name());
  --reads_in_flight;
}

// ---- errors ----

absl::Status ReplicaState::CheckEpoch(std::optional<LeaderEpoch> expected) const {
  if (!expected.has_value() || expected->value() < 0 || *expected == epoch()) {
    return absl::OkStatus();
  }
  ErrorMetadata metadata = {{"partition", name()},
                            {"leader_epoch", absl::StrCat(epoch().value())},
                            {"request_epoch", absl::StrCat(expected->value())}};
  if (*expected < epoch()) {
    return MakeError(
        Reason::kFencedEpoch,
        absl::StrCat("Partition ", name(), " has a new leader: the leader epoch is ",
                     epoch().value(), ", not ", expected->value(),
                     ". The request was rejected. Refresh the metadata and send it again."),
        std::move(metadata));
  }
  return MakeError(Reason::kLeaderUnknown,
                   absl::StrCat("This broker doesn't know leader epoch ", expected->value(),
                                " of partition ", name(), " yet, only ", epoch().value(),
                                ". The request was rejected. Retry after a short pause."),
                   std::move(metadata));
}

absl::Status ReplicaState::AboutToLead() const {
  return MakeError(Reason::kLeaderUnknown,
                   absl::StrCat("This broker is becoming the leader of partition ", name(),
                                ". The request was rejected. Retry after a short pause."),
                   {{"partition", name()}});
}

absl::Status ReplicaState::NotLeading() const {
  return NotLeadingError(self, name(), partition, leader_address);
}

absl::Status ReplicaState::Overloaded(std::string_view what, size_t limit) const {
  return MakeError(
      Reason::kOverloaded,
      absl::StrCat("Partition ", name(), " is overloaded: too many ", std::string(what), " (limit ",
                   limit, "). The request was rejected. Retry after a short pause."),
      {{"partition", name()},
       {"limit", absl::StrCat(limit)},
       {"retry_delay_ms", absl::StrCat(kOverloadedRetryMs)}});
}

absl::Status ReplicaState::RetryLater(std::string_view what) const {
  return MakeError(Reason::kOverloaded,
                   absl::StrCat("A damaged place of ", name(), " ", std::string(what),
                                ". Retry after a short pause."),
                   {{"partition", name()}, {"retry_delay_ms", absl::StrCat(kRepairRetryMs)}});
}

absl::Status ReplicaState::DamageAt(Offset offset) const {
  return MakeError(Reason::kCorruptLog,
                   absl::StrCat("The log in ", name(), " is damaged at offset ", offset.value(),
                                ". The replica has to be copied again from another replica."),
                   {{"directory", name()}});
}

// If a corrupt log can't be opened and another replica has the records, the client can retry.
absl::Status ReplicaState::WhyRefused() const {
  bool others = false;
  for (const metadata::BrokerList* holders :
       {&partition.in_sync_replicas, &partition.eligible_leader_replicas,
        &partition.last_known_eligible}) {
    others = others || std::any_of(holders->begin(), holders->end(),
                                   [this](BrokerId id) { return id != self; });
  }
  return others && ReasonOf(refusal) == Reason::kCorruptLog
             ? RetryLater("has to be read from another replica")
             : refusal;
}

}  // namespace catamaran::broker
