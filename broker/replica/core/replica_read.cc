// ReplicaCore: reads, long polls and offset look-ups.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/replica_core.h"

namespace catamaran::broker {
namespace {

// Where this log diverged from one with a record of `epoch` before `offset`, and the epoch that
// ends there (KIP-320). nullopt: this log has or had that record. One leader writes each epoch, in
// one order, so all older records are then the same, too.
std::optional<storage::EpochStart> FindParting(const storage::PartitionLog& log, Offset offset,
                                               LeaderEpoch epoch) {
  if (offset <= log.log_start()) return std::nullopt;
  const storage::EpochStart end = log.EndOfEpoch(epoch);
  if (end.start_offset < offset) return end;
  if (end.epoch == epoch) return std::nullopt;
  // The record before `offset` has another epoch here: the logs diverged in it at the latest.
  storage::EpochStart parting{kNoLeaderEpoch, log.log_start()};
  LeaderEpoch before = kNoLeaderEpoch;
  for (const storage::EpochStart& here : log.epochs()) {
    if (here.start_offset >= offset) break;
    parting = {before, here.start_offset};
    before = here.epoch;
  }
  return parting;
}

}  // namespace

int64_t ReadBudget::Take(int64_t wanted) {
  int64_t left = left_.load(std::memory_order_relaxed);
  while (left > 0) {
    int64_t taken = std::min(left, wanted);
    if (left_.compare_exchange_weak(left, left - taken, std::memory_order_relaxed)) return taken;
  }
  return 0;
}

Offset ReplicaCore::ReadLimit(bool read_committed) const {
  PartitionView bounds = view();
  return read_committed ? bounds.last_stable : bounds.high_watermark;
}

void ReplicaCore::AnswerRead(ReadCommand* command, const absl::Status& status,
                             storage::ReadResult data) {
  ReadOutcome outcome;
  outcome.view = view();
  outcome.past_end = ReasonOf(status) == Reason::kOffsetOutOfRange &&
                     command->offset > outcome.view.high_watermark;
  outcome.data = std::move(data);
  if (outcome.data.batches_runs.empty()) outcome.data.next_offset = command->offset;
  Answer([reply = std::move(command->reply), status, outcome = std::move(outcome)]() mutable {
    reply(status, std::move(outcome));
  });
}

void ReplicaCore::Read(ReadCommand command, const Times& now) {
  if (command.from_follower && following()) {
    if (!MayServeReaders())
      return AnswerRead(&command, refusal_.ok() ? NotLeading() : WhyRefused(), {});
  } else if (DeferOrRefuse(&command)) {
    return;
  }
  ServeRead(std::move(command), now);
}

// A follower serves only records below the high watermark that the leader sent, and only while it
// is copying (P13 in docs/invariants.md). Other reads are redirected to the leader.
bool ReplicaCore::MayServeReaders() const {
  return phase_ == ReplicaPhase::kServing && role_begun_ && copying() && log_->health().ok() &&
         metadata::Holds(state_.in_sync_replicas, self_);
}

// Redirects parked reads to the leader.
void ReplicaCore::RejectWaitingReads() {
  for (ReadCommand& read : std::exchange(parked_, {})) AnswerRead(&read, NotLeading(), {});
}

// False while another in-sync replica, which might lead next, still has records that this one has
// deleted. Clients don't see the new log start offset until then (P15 in docs/invariants.md).
bool ReplicaCore::IsStartKnown() const {
  const Offset start = view().log_start;
  return !leading() || start == Offset(0) || in_sync_.AllBeginAt(start);
}

// A record that a follower lacks might exist on the leader. A new leader reports neither an end
// that it doesn't know yet, nor a start that the next leader might not have.
absl::Status ReplicaCore::WhyNotReadable(Offset offset, const absl::Status& why) const {
  if (!leading()) return NotLeading();
  if (ReasonOf(why) != Reason::kOffsetOutOfRange) return why;
  const PartitionView bounds = view();
  const bool deleted = offset < bounds.log_start;
  if (!(deleted ? IsStartKnown() : bounds.end_known)) return AboutToLead();
  if (!deleted) return why;
  const std::string start = absl::StrCat(bounds.log_start.value());
  ErrorMetadata metadata = {{"log_start", start}};
  if (bounds.end_known) {
    metadata.emplace_back("log_end", absl::StrCat(bounds.high_watermark.value()));
  }
  return MakeError(
      Reason::kOffsetOutOfRange,
      absl::StrCat("The records from offset ", offset.value(), " to ", bounds.log_start.value() - 1,
                   " were deleted. Resume at offset ", start, "."),
      std::move(metadata));
}

// A reader that has read of a later epoch knows a later leader than this one.
absl::Status ReplicaCore::CheckLastRead(Offset offset, LeaderEpoch epoch) const {
  if (epoch.value() < 0) return absl::OkStatus();
  if (epoch > epoch_) return CheckEpoch(epoch);
  const std::optional<storage::EpochStart> parting = FindParting(*log_, offset, epoch);
  if (!parting.has_value()) return absl::OkStatus();
  if (!leading()) return NotLeading();
  const std::string at = absl::StrCat(parting->start_offset.value());
  return MakeError(
      Reason::kOffsetOutOfRange,
      absl::StrCat("The log was truncated after the client read it: records from offset ", at,
                   " to ", offset.value() - 1, " were lost. Resume at offset ", at, "."),
      {{"diverged_at", at}, {"diverged_epoch", absl::StrCat(parting->epoch.value())}});
}

void ReplicaCore::ServeRead(ReadCommand command, const Times& now) {
  if (absl::Status status = CheckEpoch(command.expected_epoch); !status.ok()) {
    AnswerRead(&command, status, {});
    return;
  }
  if (absl::Status status = CheckLastRead(command.offset, command.last_read_epoch); !status.ok()) {
    AnswerRead(&command, status, {});
    return;
  }
  const Offset limit = ReadLimit(command.read_committed);
  // Reads past the limit wait, too: a new leader might not know yet that all in-sync replicas have
  // the records that the reader has seen (KIP-207).
  const bool ahead = command.offset > limit && command.offset <= log_->end();
  if (ahead && command.deadline <= now.mono) {
    AnswerRead(&command, absl::OkStatus(), {});
    return;
  }
  if ((ahead || command.offset == limit) && command.deadline > now.mono) {
    if (parked_.size() >= kParkedReadsMax) {
      AnswerRead(&command, Overloaded("waiting reads", kParkedReadsMax), {});
      return;
    }
    WakeBy(command.deadline);
    parked_.push_back(std::move(command));
    return;
  }
  int64_t reserved = 0;
  size_t bytes_max = command.bytes_max;
  if (command.budget != nullptr && command.offset < limit) {
    reserved = command.budget->Take(static_cast<int64_t>(command.bytes_max));
    if (reserved == 0) {  // the answer is full; the reader asks again
      AnswerRead(&command, absl::OkStatus(), {});
      return;
    }
    bytes_max = static_cast<size_t>(reserved);
  }
  absl::StatusOr<storage::ReadJob> job = log_->PlanRead(command.offset, bytes_max, limit);
  if (!job.ok()) {
    if (command.budget != nullptr) command.budget->GiveBack(reserved);
    AnswerRead(&command, WhyNotReadable(command.offset, job.status()), {});
    return;
  }
  Output::Read read{*std::move(job), std::move(command), reserved};
  if (read.job.in_memory()) {
    ++Out().memory_reads;
    absl::StatusOr<storage::ReadResult> result = read.job.Run();
    FinishRead(std::move(read), std::move(result), now);
    return;
  }
  ++reads_in_flight_;
  Out().reads.push_back(std::move(read));
}

void ReplicaCore::OnReadDone(Output::Read read, absl::StatusOr<storage::ReadResult> result,
                             const Times& now) {
  CATAMARAN_CHECK(reads_in_flight_ > 0 && !closing_job_in_flight_, identity_.directory);
  --reads_in_flight_;
  FinishRead(std::move(read), std::move(result), now);
  MaybeTruncate(now);
  MaybeFinishClosing();
}

void ReplicaCore::FinishRead(Output::Read read, absl::StatusOr<storage::ReadResult> result,
                             const Times& now) {
  ReadCommand& command = read.command;
  if (!result.ok()) {
    if (command.budget != nullptr) command.budget->GiveBack(read.reserved);
    absl::Status status = RepairAfterRead(command.offset, result.status(), now);
    if (ReasonOf(status) == Reason::kOffsetOutOfRange) {  // it was deleted meanwhile
      status = WhyNotReadable(command.offset, status);
    }
    AnswerRead(&command, status, {});
    return;
  }
  if (command.budget != nullptr) {
    command.budget->GiveBack(read.reserved - static_cast<int64_t>(result->bytes));
  }
  if (unreadable_.has_value() && result->from_disk && command.offset <= unreadable_->from &&
      result->next_offset >= unreadable_->to) {
    unreadable_.reset();  // the disk has recovered
  }
  AnswerRead(&command, absl::OkStatus(), *std::move(result));
}

void ReplicaCore::WakeReads(const Times& now) {
  if (parked_.empty()) return;
  auto ready = std::stable_partition(parked_.begin(), parked_.end(), [&](const ReadCommand& read) {
    return read.offset >= ReadLimit(read.read_committed);
  });
  if (ready == parked_.end()) return;
  std::vector<ReadCommand> woken(std::make_move_iterator(ready),
                                 std::make_move_iterator(parked_.end()));
  parked_.erase(ready, parked_.end());
  for (ReadCommand& read : woken) ServeRead(std::move(read), now);
}

void ReplicaCore::CancelReads(uint64_t token) {
  auto cancel = [&](std::vector<ReadCommand>* reads) {
    for (size_t i = 0; i < reads->size();) {
      if ((*reads)[i].token != token) {
        ++i;
        continue;
      }
      ReadCommand read = std::move((*reads)[i]);
      reads->erase(reads->begin() + static_cast<ptrdiff_t>(i));
      AnswerRead(&read, absl::OkStatus(), {});
    }
  };
  cancel(&parked_);
  if (waiting_ != nullptr) cancel(&waiting_->reads);
}

void ReplicaCore::ListOffset(OffsetCommand command) {
  if (DeferOrRefuse(&command)) return;
  ServeOffset(std::move(command));
}

void ReplicaCore::ServeOffset(OffsetCommand command) {
  if (absl::Status status = CheckEpoch(command.expected_epoch); !status.ok()) {
    Refuse(&command, status);
    return;
  }
  // As in ServeRead(): a new leader doesn't know yet what all in-sync replicas have (KIP-207).
  if (!(command.wants_end ? view().end_known : IsStartKnown())) {
    Refuse(&command, AboutToLead());
    return;
  }
  if (!command.at_or_after.has_value()) {
    Answer(
        [reply = std::move(command.reply),
         answer = OffsetAnswer{view(), std::nullopt, log_->EndOfEpoch(command.end_of)}]() mutable {
          reply(std::move(answer));
        });
    return;
  }
  ++reads_in_flight_;
  Out().lookups.push_back(
      {log_->PlanTimestampLookup(*command.at_or_after, ReadLimit(command.read_committed)),
       std::move(command.reply)});
}

void ReplicaCore::OnLookupDone(Output::Lookup lookup,
                               absl::StatusOr<std::optional<storage::OffsetAndTimestamp>> result,
                               const Times& now) {
  CATAMARAN_CHECK(reads_in_flight_ > 0 && !closing_job_in_flight_, identity_.directory);
  --reads_in_flight_;
  if (!result.ok()) {
    // The lookup doesn't report where it found damage, so it can be anywhere.
    const Offset from = log_ == nullptr ? Offset(0) : log_->log_start();
    Answer([reply = std::move(lookup.reply),
            status = RepairAfterRead(from, result.status(), now, /*anywhere=*/true)]() mutable {
      reply(status);
    });
  } else {
    Answer([reply = std::move(lookup.reply), answer = OffsetAnswer{view(), *result}]() mutable {
      reply(std::move(answer));
    });
  }
  MaybeTruncate(now);
  MaybeFinishClosing();
}

}  // namespace catamaran::broker
