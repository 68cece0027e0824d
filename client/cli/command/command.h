// The base of all commands. README.md shows how to add one.
#pragma once

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "client/cli/command/commands.h"
#include "client/cli/command/flags.h"
#include "client/cli/command/session.h"
#include "client/cli/console.h"

namespace catamaran::cli {

// The exit code, or the error of the whole command, which the caller prints.
using Outcome = absl::StatusOr<ExitCode>;

// Its flags write to its members. It runs at most once.
class Command {
 public:
  virtual ~Command() = default;

  // Declares the help and the flags, in the order of the help.
  virtual void Define(Flags& flags) = 0;
  // Checks that involve several flags. An error is a usage error.
  virtual absl::Status Validate() { return absl::OkStatus(); }
  Outcome Execute(const GlobalOptions& global, Console* console);

 protected:
  // False: it reads no context, and asks for no password.
  virtual bool UsesCluster() const { return true; }
  virtual absl::Status Prepare() { return absl::OkStatus(); }
  virtual Outcome Run() = 0;
  // Can give the failure of Run a hint that has the command's arguments.
  virtual absl::Status Explain(const absl::Status& failure) { return failure; }

  // Sets admin_.
  absl::Status Connect();
  ExitCode Show(const Report& report, ExitCode code = ExitCode::kOk);
  // Shows the result for `count` things. If there is only one, its failure is the command's. If all
  // have failed, the first or the last failure decides the exit code.
  enum class Decides : uint8_t { kFirst, kLast };
  Outcome ShowSeveral(const Report& report, size_t count, const std::vector<absl::Status>& failures,
                      Decides decides = Decides::kFirst);

  bool asks() const { return !yes_ && !dry_run_; }
  // Call it before the first change, for all that can't be undone, and return its error. Unless
  // --yes or --dry-run is given, it asks the user. A "no" ends the command with "Nothing was
  // `done`." and exit code 1, and the lack of a terminal with exit code 2.
  absl::Status Confirm(std::string_view question, std::string_view done = "changed");
  // Shows `progress` and waits until it's time to look again. False: `deadline` has passed.
  bool Pause(MonotonicTime deadline, std::string_view progress = "");

  // Waits, at most for --timeout, until no transaction is open before the `ends` of the partitions.
  // So it waits for none that begins later: a busy topic always has one. Returns the ends for
  // readers of committed records, which are below `ends` where a transaction has stayed open.
  absl::StatusOr<std::vector<Offset>> AwaitTransactions(
      const std::string& topic, const std::vector<PartitionIndex>& partitions,
      const std::vector<PartitionBounds>& ends);

  GlobalOptions global_;
  Console* console_ = nullptr;
  std::unique_ptr<client::Admin> admin_;
  bool yes_ = false;
  bool dry_run_ = false;

 private:
  bool declined_ = false;
};

// A command that is connected when it runs.
class AdminCommand : public Command {
  absl::Status Prepare() override { return Connect(); }
};

template <class T>
std::unique_ptr<Command> New() {
  return std::make_unique<T>();
}

template <class Result>
std::vector<absl::Status> FailuresOf(const std::vector<Result>& results) {
  std::vector<absl::Status> failures;
  for (const Result& result : results) {
    if (!result.status.ok()) failures.push_back(result.status);
  }
  return failures;
}

inline MonotonicTime DeadlineIn(std::optional<Duration> wait) {
  return SystemClock().Now() + wait.value_or(Duration(0));
}

// The error of a --wait that ran out. `progress` continues the sentence.
absl::Status NotFinished(std::string_view reason, Duration wait, std::string_view progress,
                         std::string_view hint);

// kInvalidArgument: what the user passed is wrong.
absl::Status WrongUsage(std::string_view message);

}  // namespace catamaran::cli
