// ReplicaCore: reads, long polls and offset look-ups.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/planted_bugs.h"
#include "broker/replica/core/replica_core.h"

namespace catamaran::broker {
namespace {

// Where the log parted from one that had a record of `epoch` before `offset`, and the epoch of what
// ends there (KIP-320); nullopt: it has that record, or had it. An epoch is written by one leader,
// in one order, so that all that is older is the same, too.
std::optional<storage::EpochStart> FindParting(const storage::PartitionLog& log, Offset offset,
                                               LeaderEpoch epoch) {
  if (offset <= log.log_start()) return std::nullopt;
  const storage::EpochStart end = log.EndOfEpoch(epoch);
  if (end.start_offset < offset) return end;
  if (end.epoch == epoch) return std::nullopt;
  // The record before `offset` is of another epoch here: they parted in that one at the latest.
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
  if (CATAMARAN_REPLICA_BUG(kServesToEnd)) return log_->end();
  PartitionView bounds = view();
  return read_committed ? bounds.last_stable : bounds.high_watermark;
}

void ReplicaCore::AnswerRead(ReadCommand* command, const absl::Status& status,
                             storage::ReadResult data) {
  ReadOutcome outcome;
  outcome.view = view();
  outcome.past_end = ReasonOf(status) == Reason::kOffsetOutOfRange &&
                     command->offset > outcome.view.high_watermark &&
                     !CATAMARAN_REPLICA_BUG(kTrustsItsEnd);
  outcome.data = std::move(data);
  if (outcome.data.batches_runs.empty()) outcome.data.next_offset = command->offset;
  Answer([reply = std::move(command->reply), status, outcome = std::move(outcome)]() mutable {
    reply(status, std::move(outcome));
  });
}

void ReplicaCore::Read(ReadCommand command, const Times& now) {
  if (command.from_follower && following()) {
    if (!MayServeReaders())
      return AnswerRead(&command, refusal_.ok() ? not_leading_ : WhyRefused(), {});
  } else if (DeferOrRefuse(&command)) {
    return;
  }
  ServeRead(std::move(command), now);
}

// Only what is held by all is shown, as far as the leader has told, and only while it does
// (invariants.md P13). Who isn't served so goes to the leader.
bool ReplicaCore::MayServeReaders() const {
  return phase_ == ReplicaPhase::kServing && role_begun_ && copying() && log_->health().ok() &&
         metadata::Holds(state_.in_sync_replicas, self_);
}

// To the leader.
void ReplicaCore::RejectWaitingReads() {
  for (ReadCommand& read : std::exchange(parked_, {})) AnswerRead(&read, not_leading_, {});
}

// Else it has deleted what others in sync still have, one of which may lead next: nobody is told of
// that start yet (invariants.md P15).
bool ReplicaCore::IsStartKnown() const {
  const Offset start = view().log_start;
  return !leading() || start == Offset(0) || in_sync_.AllBeginAt(start);
}

// What a follower doesn't have may well be there. And a new leader doesn't tell of an end that it
// doesn't know yet, nor of a start that the next one may not have.
absl::Status ReplicaCore::WhyNotReadable(Offset offset, const absl::Status& why) const {
  if (!leading()) return not_leading_;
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
  if (!leading()) return not_leading_;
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
  // Past the limit, too: a new leader may still have to learn that what a reader has seen is held
  // by all (KIP-207).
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
    if (reserved == 0) {  // the answer is full; the reader comes again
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
    ++output_.memory_reads;
    absl::StatusOr<storage::ReadResult> result = read.job.Run();
    FinishRead(std::move(read), std::move(result), now);
    return;
  }
  ++reads_in_flight_;
  output_.reads.push_back(std::move(read));
  has_output_ = true;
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
  // As in ServeRead(): what was acknowledged before isn't known to be held by all (KIP-207).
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
  output_.lookups.push_back(
      {log_->PlanTimestampLookup(*command.at_or_after, ReadLimit(command.read_committed)),
       std::move(command.reply)});
  has_output_ = true;
}

void ReplicaCore::OnLookupDone(Output::Lookup lookup,
                               absl::StatusOr<std::optional<storage::OffsetAndTimestamp>> result,
                               const Times& now) {
  CATAMARAN_CHECK(reads_in_flight_ > 0 && !closing_job_in_flight_, identity_.directory);
  --reads_in_flight_;
  if (!result.ok()) {
    // Where it met damage isn't known: anywhere.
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
