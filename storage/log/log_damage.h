// The part of a log (PartitionLog::damage()) that finds damage and writes other replicas' batches
// over it. It decides nothing: the replica says which batches to take, and where a log ends.
// Threads and jobs are as in partition_log.h.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "storage/log/log_jobs.h"

namespace catamaran::storage {

class LogDamage {
 public:
  explicit LogDamage(LogImpl* impl) : impl_(impl) {}

  // ---- finding it ----
  // The readable offsets of the first finished segment that ends above `from` and not above
  // `limit`.
  std::optional<std::pair<Offset, Offset>> NextFinished(Offset from, Offset limit) const;
  // Verifies batches, beginning with the one that contains `from`, within its segment and below
  // `to`, until `bytes_max` are read. nullopt: there is nothing to verify (anymore), or the log is
  // busy. Unless it `skips`, damage on the way to `from` is the result. `damaged_to`: the
  // ScrubResult::following of an earlier step, so that a long damaged range is searched only once.
  std::optional<MaintenanceJob> TakeScrub(Offset from, Offset to, size_t bytes_max, uint32_t digest,
                                          bool skips = false, Offset damaged_to = Offset(0));
  // After a read from `from` has failed: finds where reads succeed again. nullopt: there already.
  // The returned job is blocking.
  absl::AnyInvocable<std::optional<DamagedRange>()> PlanDamageSurvey(Offset from) const;

  // ---- what loading has found ----
  // Whether the log shows a sign that it has lost its end, now or at an earlier start. A power
  // failure leaves the same signs, so only other replicas can tell whether that matters.
  bool is_cut() const;
  // The log is known to have all committed records. Maintenance removes the sign from the disk.
  // `with_torn_end`: no acknowledged record can be missing either. So it also removes the torn end
  // that was cut since the log was opened, unless that has intact batches.
  void ForgetCut(bool with_torn_end = false);
  // What was committed according to a checkpoint whose records are gone.
  LogMark once_committed() const;
  // Offsets among which some are damaged. A scrub finds them.
  std::optional<DamagedRange> TakeSuspect();
  // While there are any, the log takes no appends and does no maintenance.
  const std::vector<LogHole>& holes() const;

  // ---- repairing it ----
  // Repairs the damage at `place` with another replica's batches, the first of which begins there.
  // The logs must be identical byte for byte, so compacted ones need `must_be_proven`: it takes
  // only batches that match their seal or stored bytes, or that neither log has changed. nullopt as
  // for TakeScrub(). The job fails with kCorruptLog if the first doesn't fit.
  std::optional<MaintenanceJob> RepairFrom(const ScrubResult& place, BoundBatches batches,
                                           bool must_be_proven = false);
  // Writes another replica's batches to the beginning of a hole, which shrinks. Once it's empty,
  // the log must be reloaded. kCorruptLog, here or from the job: they don't fit. Nothing can be in
  // flight. `must_be_proven`: only as far as the hole's remains show that it had these batches.
  absl::StatusOr<MaintenanceJob> FillHole(size_t hole, BoundBatches batches,
                                          bool must_be_proven = false);
  // Loads the log again, without the records below `start`, and those from the hole at `end` on.
  // No job or read can be in flight.
  MaintenanceJob Reload(Offset start, TimestampMs now, std::optional<Offset> end = std::nullopt);

  // ---- damage that stays ----
  // No replica has the holes' batches: they become ordinary damage.
  void AcceptHoles();
  // A transaction that was open at such a hole has no known outcome. So reads of committed records
  // fail from its first offset up to the hole. Returns that range, if it has `offset`.
  std::optional<DamagedRange> UndecidedAt(Offset offset) const;
  std::optional<DamagedRange> UndecidedEndingIn(Offset from, Offset to) const;  // before `to`
  // Makes the next maintenance job move the recovery point to the end. Otherwise, after a crash,
  // Open would reject the log at a damaged batch, or take it for a torn end.
  void MoveRecoveryPoint();
  // Gives up the log: latches `status`, a kCorruptLog, as its health.
  void ReportCorruption(const absl::Status& status);
  // Clears that error, as a restart would, for example if no other replica has a complete log. An
  // I/O error stays latched. False: there was nothing to clear.
  bool ServeDamaged();

 private:
  LogImpl* const impl_;
};

}  // namespace catamaran::storage
