#include "client/cli/command/command.h"

namespace catamaran::cli {

Outcome Command::Execute(const GlobalOptions& global, Console* console) {
  global_ = global;
  console_ = console;
  if (UsesCluster()) CATAMARAN_RETURN_IF_ERROR(ApplyContext(&global_, /*asks=*/true));
  CATAMARAN_RETURN_IF_ERROR(Prepare());
  const Outcome outcome = Run();
  if (declined_) return ExitCode::kFailure;
  return outcome.ok() ? outcome : Outcome(Explain(outcome.status()));
}

absl::Status Command::Connect() {
  CATAMARAN_ASSIGN_OR_RETURN(admin_, OpenAdmin(global_));
  return absl::OkStatus();
}

ExitCode Command::Show(const Report& report, ExitCode code) {
  console_->EndProgress();
  console_->Show(report);
  return code;
}

Outcome Command::ShowSeveral(const Report& report, size_t count,
                             const std::vector<absl::Status>& failures, Decides decides) {
  if (count == 1 && !failures.empty()) return failures.front();
  Show(report);
  for (const absl::Status& failure : failures) console_->ShowFailure(failure);
  if (failures.empty()) return ExitCode::kOk;
  if (failures.size() < count) return ExitCode::kPartial;
  return ExitCodeOf(decides == Decides::kFirst ? failures.front() : failures.back());
}

absl::Status Command::Confirm(std::string_view question, std::string_view done) {
  if (!asks()) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const bool yes, console_->Confirm(question));
  if (yes) return absl::OkStatus();
  console_->Note(Cat("Nothing was ", done, "."));
  declined_ = true;
  return absl::CancelledError("declined");
}

bool Command::Pause(MonotonicTime deadline, std::string_view progress) {
  const Duration left = deadline - SystemClock().Now();
  if (left <= Duration(0)) return false;
  if (!progress.empty()) console_->Progress(Printable(progress));
  WaitInterruptible(std::min(kLookAgainAfter, left));
  return true;
}

absl::StatusOr<std::vector<Offset>> Command::AwaitTransactions(
    const std::string& topic, const std::vector<PartitionIndex>& partitions,
    const std::vector<PartitionBounds>& ends) {
  const MonotonicTime deadline = DeadlineIn(global_.timeout);
  std::vector<Offset> stable(partitions.size(), Offset(-1));
  for (bool is_held = true; is_held;) {
    CATAMARAN_ASSIGN_OR_RETURN(
        const std::vector<PartitionBounds> now,
        LookUpBounds(admin_.get(), topic, partitions, client::IsolationLevel::kReadCommitted));
    is_held = false;
    for (size_t i = 0; i < partitions.size(); ++i) {
      if (stable[i] < ends[i].end) stable[i] = now[i].end;  // with what it has written meanwhile
      is_held |= stable[i] < ends[i].end;
    }
    is_held = is_held && Pause(deadline, "Waiting for an open transaction");
  }
  console_->EndProgress();
  return stable;
}

absl::Status NotFinished(std::string_view reason, Duration wait, std::string_view progress,
                         std::string_view hint) {
  return MakeFailure(absl::StatusCode::kDeadlineExceeded, reason,
                     Cat("Not finished within ", FormatDuration(wait), progress), hint);
}

absl::Status WrongUsage(std::string_view message) {
  return MakeError(Reason::kInvalidArgument, message);
}

}  // namespace catamaran::cli
