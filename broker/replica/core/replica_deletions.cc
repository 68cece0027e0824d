// ReplicaCore: deletes records on request. In-sync followers delete first, so that no later leader
// serves the records again.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/replica/core/replica_core.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {

void ReplicaCore::DeleteRecords(DeleteRecordsCommand command, const Times& now) {
  if (DeferOrRefuse(&command)) return;
  const Offset before = command.before.value_or(high_watermark_);
  absl::Status status = log_->health();
  if (status.ok()) status = log_->CheckDeletable(before, high_watermark_);
  if (!status.ok()) {
    Refuse(&command, status);
    return;
  }
  if (deletions_.size() >= kWaitingDeletionsMax) {
    Refuse(&command, Overloaded("waiting deletions", kWaitingDeletionsMax));
    return;
  }
  command.before = before;
  WakeBy(command.deadline);
  deletions_.push_back(std::move(command));
  wanted_log_start_ = std::max(wanted_log_start_, before);
  CopyMore(now);
  MaybeMoveLogStart();
  AnswerDeletions();
}

// The in-sync followers first: see wanted_log_start_.
void ReplicaCore::MaybeMoveLogStart() {
  if (maintenance_in_flight_ || deletion_failed_ || phase_ != ReplicaPhase::kServing) return;
  const Offset start = leading()
                           ? std::min(wanted_log_start_, in_sync_.LogStartOfAll(wanted_log_start_))
                           : std::min(follow_.log_start, high_watermark_);
  if (start <= log_->log_start()) return;
  absl::StatusOr<storage::MaintenanceJob> job = log_->DeleteRecordsBefore(start, high_watermark_);
  if (!job.ok()) return;
  deleting_to_ = start;
  TakeMaintenanceJob(*std::move(job));
}

// A deletion waits while a replica that can become the leader still has the records.
void ReplicaCore::ExpireDeletions(const Times& now) {
  std::erase_if(deletions_, [&](DeleteRecordsCommand& command) {
    if (command.deadline > now.mono) {
      WakeBy(command.deadline);
      return false;
    }
    Refuse(&command,
           MakeError(Reason::kOutcomeUnknown,
                     absl::StrCat("The records of partition ", identity_.directory,
                                  " before offset ", command.before->value(),
                                  " aren't deleted yet on all replicas that can become the leader. "
                                  "Repeat the request when all replicas are in sync."),
                     {{"partition", identity_.directory},
                      {"before_offset", absl::StrCat(command.before->value())}}));
    return true;
  });
}

// Followers might have started to delete. Retrying a request for all records isn't harmless: by
// then, there are newer records.
void ReplicaCore::GiveUpDeletions() {
  for (DeleteRecordsCommand& command : std::exchange(deletions_, {})) {
    Refuse(&command,
           MakeError(
               Reason::kOutcomeUnknown,
               absl::StrCat("The leader of partition ", identity_.directory,
                            " changed before all replicas had deleted the records before offset ",
                            command.before->value(),
                            ". The records might have been deleted. Repeat the request."),
               {{"partition", identity_.directory},
                {"before_offset", absl::StrCat(command.before->value())}}));
  }
}

// Under an earlier leader, this replica might have deleted records that others still have.
void ReplicaCore::AnswerDeletions() {
  Offset start = log_->log_start();
  if (leading()) start = std::min(start, in_sync_.LogStartOfAll(start));
  std::erase_if(deletions_, [this, start](DeleteRecordsCommand& command) {
    if (*command.before > start) return false;
    Answer([reply = std::move(command.reply), start]() mutable { reply(start); });
    return true;
  });
}

}  // namespace catamaran::broker
