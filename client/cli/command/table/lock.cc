#include <unistd.h>

#include <set>

#include "base/mutex.h"
#include "base/random.h"
#include "base/thread_executor.h"
#include "client/cli/command/table/table_command.h"
#include "client/cli/table/lease.h"
#include "client/cli/table/locked_program.h"

namespace catamaran::cli {

// While the command runs, the main thread makes no call, so no broker can delay its signals. If
// that thread is stopped or blocked, the guard kills the command.
class TableLock : public TableCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Wait for a key, hold it as a lease, and run a command meanwhile. The command gets the "
        "fencing token in CATAMARAN_TOKEN, and is killed before the lease can end. Returns the "
        "command's exit code, or 11 if the lock was lost",
        "  catamaran table lock locks billing --exec ./bill.sh\n"
        "  catamaran table lock locks billing --ttl 30s --wait 0s --exec ./bill.sh --month 12");
    DefineKey(flags);
    DefineLifetime(flags, &ttl_,
                   "The lease's lifetime, from 1s to 10m. Without a renewal, the command gets "
                   "SIGTERM after 80% of it, and SIGKILL after 90%. Default: 10s");
    flags.Parsed("--wait", "DURATION", &wait_, ParseDuration,
                 "Give up with exit code 4 if the lock is still held after this time. 0s tries "
                 "once. Default: no limit",
                 "duration: use a number with a unit (ms, s, m, h or d), such as 30s");
    flags.Parsed("--grace", "DURATION", &grace_, ParseDuration,
                 "The time that processes get which outlive the command, before SIGTERM and again "
                 "before SIGKILL. The lock is held meanwhile. Default: 10s",
                 "duration: use a number with a unit (ms, s, m, h or d), such as 30s");
    flags.Exec(&words_, "The command, with all later words as its arguments").Required();
  }

  absl::Status Validate() override {
    CATAMARAN_RETURN_IF_ERROR(TableCommand::Validate());
    if (key_.find('\0') == key_.npos) return absl::OkStatus();
    return WrongUsage("The key of a lock can't have a null byte, since it's passed in a variable.");
  }

  absl::Status Prepare() override {
    CATAMARAN_ASSIGN_OR_RETURN(program_, LockedProgram::Prepare({words_, table_, key_, grace_}));
    CATAMARAN_RETURN_IF_ERROR(CheckReachable(global_));
    // A call that hangs must leave time for its repetition at another broker.
    patience_ = std::min(std::clamp(ttl_ / 6, kCallMin, kCallMax), global_.timeout);
    CATAMARAN_ASSIGN_OR_RETURN(admin_, OpenImpatientAdmin(global_, patience_));
    char host[256] = "";
    gethostname(host, sizeof(host) - 1);
    holder_ = Cat("process ", getpid(), " on ", Printable(host), " (", NewId(), ")");
    return absl::OkStatus();
  }

  absl::Status Explain(const absl::Status& failure) override {
    if (ReasonOf(failure) != Reason::kNotATable) return failure;
    return WithHint(MakeError(Reason::kNotATable,
                              Cat("Topic ", Printable(table_),
                                  " doesn't have the setting table=write, which a lock needs. The "
                                  "command wasn't started.")),
                    "catamaran table create NAME creates such a table.");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(Lease lease, Acquire());
    const absl::Status started = program_->Start(*token_, lease.kill_at());
    if (!started.ok()) {
      Release(lease);
      return started;
    }
    const std::unique_ptr<Executor> caller = MakeThreadExecutor("renewals", SystemClock());
    Supervise(&lease, caller.get());
    const bool is_late = Now() >= lease.kill_at();
    const LockedProgram::End end = program_->Finish();
    if (!end.stopped.empty()) WarnOfStopped(end);
    const bool was_stopped = lease.is_lost() || is_late || end.is_by_guard;
    if (was_stopped) {
      console_->ShowFailure(
          LockLost(Cat("The command was stopped, and had exit code ", end.exit_code, ".")));
    }
    Release(lease);
    if (was_stopped) return ExitCode::kLockLost;
    if (!IsRefusal(renewal_failure_)) {
      program_->FollowInterrupt();
      return static_cast<ExitCode>(end.exit_code);
    }
    console_->ShowFailure(LockLost(
        Cat("The command had ended with exit code ", end.exit_code, " before that was noticed.")));
    return ExitCode::kLockLost;
  }

  // ---- Before the command ----

  // Returns a fresh lease, whose token is token_.
  absl::StatusOr<Lease> Acquire() {
    const MonotonicTime start = Now();
    const MonotonicTime give_up_at = wait_.has_value() ? start + *wait_ : kNever;
    std::optional<v1::WriteKeysRequest> put;  // stays the same until its outcome is known
    MonotonicTime first_sent;
    for (int late_grants = 0; late_grants < kLateGrantsMax;) {
      if (!put.has_value()) {
        put = NewRequest(holder_);
        first_sent = Now();
      }
      const auto granted = admin_->Call<v1::WriteKeysResponse>(*put);
      absl::Status failure = granted.status();
      if (granted.ok()) {
        if (granted->results_size() != 1)
          return MakeError(Reason::kInternal, "The broker's answer has no result.");
        token_ = granted->results(0).token();
        topic_id_ = granted->topic_id();
        const Lease lease(ttl_, first_sent);
        if (lease.IsFresh(Now())) return lease;
        // The key might be another's by now. A renewal finds that out.
        ++late_grants;
        put.reset();
        continue;
      }
      if (token_.has_value() ? IsRefusal(failure) : ReasonOf(failure) == Reason::kVersionMismatch) {
        put.reset();
        token_.reset();
        topic_id_.clear();
        late_grants = 0;
        failure = AwaitTurn(give_up_at);
        if (failure.ok()) continue;
        if (absl::IsAborted(failure) && !GetErrorDetail(failure).has_value()) return failure;
      }
      if (!IsPassingTrouble(failure)) return failure;
      if (Now() >= std::max(give_up_at, start + kTroubleWaitMin)) return NotAnswered(failure);
      if (std::exchange(trouble_, ReasonOf(failure)) != ReasonOf(failure))
        console_->Note(Cat("Waiting: ", CauseOf(failure)));
      WaitInterruptible(kLookAgainAfter);
    }
    Release(Lease(ttl_, first_sent));
    return MakeFailure(absl::StatusCode::kDeadlineExceeded, "LEASE_TOO_SHORT",
                       Cat("The cluster has taken more than half of the lease's lifetime to grant "
                           "it, ",
                           kLateGrantsMax, " times in a row. The command wasn't started."),
                       "Pass a longer --ttl.");
  }

  // Waits until the key is free. Or it's ours, by a put that has taken effect after the rejection
  // of its repetition: that sets token_. Aborted (LOCK_HELD) at `give_up_at`.
  absl::Status AwaitTurn(MonotonicTime give_up_at) {
    v1::GetKeyRequest request;
    request.set_topic(table_);
    request.set_key(key_);
    while (true) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::GetKeyResponse>(request));
      trouble_.reset();
      if (!response.has_entry()) return absl::OkStatus();
      const v1::TableEntry& entry = response.entry();
      if (entry.value() == holder_) {
        token_ = entry.token();
        topic_id_ = response.topic_id();
        return absl::OkStatus();
      }
      const std::string held =
          Cat(NameOfKey(), " is held by \"", PrintableCut(entry.value(), 200), "\" with token ",
              entry.token(), entry.ttl_ms() == 0 ? ", and doesn't expire." : ".");
      const Duration left = give_up_at - Now();
      if (left <= Duration(0)) {
        return MakeFailure(absl::StatusCode::kAborted, "LOCK_HELD",
                           held + " The command wasn't started.",
                           entry.ttl_ms() == 0 ? "Choose another key, or delete this one."
                                               : "--wait sets how long to wait.");
      }
      if (std::exchange(awaited_token_, entry.token()) != entry.token())
        console_->Note("Waiting: " + held);
      request.set_after_version(entry.version());
      request.set_max_wait_ms(static_cast<int32_t>(*InMilliseconds(std::min(left, patience_ / 2))) +
                              1);
    }
  }

  absl::Status NotAnswered(const absl::Status& failure) const {
    return MakeFailure(
        failure.code() == absl::StatusCode::kDeadlineExceeded ? absl::StatusCode::kDeadlineExceeded
                                                              : absl::StatusCode::kUnavailable,
        DescribeFailure(failure).reason,
        Cat("The lock wasn't granted in time, and the command wasn't started. ", CauseOf(failure)),
        "catamaran cluster health shows the cluster's problems.");
  }

  // ---- While it runs ----

  // Returns when all processes of the command have ended.
  void Supervise(Lease* lease, Executor* caller) {
    v1::WriteKeysRequest renewal;
    while (program_->Advance()) {
      TakeAnswer(lease);
      switch (lease->TakeStep(Now())) {
        case Lease::Step::kWait:
          program_->Wait(lease->wake_at());
          break;
        case Lease::Step::kRenew:
          renewal = NewRequest(holder_);
          [[fallthrough]];
        case Lease::Step::kRepeat:
          caller->Post([this, renewal] { Renew(renewal); });
          break;
        case Lease::Step::kTerminate:
          program_->Terminate();
          break;
        case Lease::Step::kKill:
          program_->Kill();
          break;
      }
    }
  }

  // On the thread of the renewals.
  void Renew(const v1::WriteKeysRequest& renewal) {
    const absl::Status status = admin_->Call<v1::WriteKeysResponse>(renewal).status();
    MutexLock lock(&mu_);
    answer_ = status;
    LockedProgram::Wake();
  }

  void TakeAnswer(Lease* lease) {
    std::optional<absl::Status> answer;
    {
      MutexLock lock(&mu_);
      answer.swap(answer_);
    }
    if (!answer.has_value()) return;
    if (!lease->is_lost()) renewal_failure_ = *answer;
    if (answer->ok()) {
      lease->OnRenewed(Now());
    } else if (IsRefusal(*answer)) {
      lease->OnRefused(Now());
    } else {
      lease->OnFailed(Now());
    }
    program_->KillAt(lease->kill_at());
  }

  // ---- After it ----

  void WarnOfStopped(const LockedProgram::End& end) {
    std::string names;
    for (const std::string& name : std::set(end.stopped.begin(), end.stopped.end())) {
      names += Cat(names.empty() ? "" : ", ", name);
    }
    console_->Warn(Cat("The command has left processes that didn't end in time, and got ",
                       end.were_killed ? "SIGKILL: " : "SIGTERM: ", PrintableCut(names, 200),
                       ". Their work might be incomplete. --grace gives them more time."));
  }

  // If the key was taken away while it should have been ours, renewal_failure_ says so.
  void Release(const Lease& lease) {
    const v1::WriteKeysRequest request = NewRequest(std::nullopt);
    const MonotonicTime until = std::min(lease.ends_at(), Now() + kTroubleWaitMin);
    absl::Status status;
    while (true) {
      status = admin_->Call<v1::WriteKeysResponse>(request).status();
      if (status.ok() || !IsPassingTrouble(status) || Now() >= until) break;
      WaitInterruptible(kLookAgainAfter);
    }
    if (IsRefusal(status)) {
      if (Now() < lease.ends_at()) renewal_failure_ = status;
    } else if (!status.ok() && !lease.is_lost()) {
      console_->Warn(Cat("The lock might stay until its lease ends, since its release failed. ",
                         CauseOf(status)));
    }
  }

  absl::Status LockLost(std::string_view consequence) const {
    const std::string cause =
        IsRefusal(renewal_failure_)
            ? " isn't this lock's any more: it has expired, or was deleted or replaced."
            : " wasn't renewed in time.";
    const bool has_error = !renewal_failure_.ok() && !IsRefusal(renewal_failure_);
    return MakeFailure(absl::StatusCode::kAborted, "LOCK_LOST",
                       Cat("The lock was lost. ", NameOfKey(), cause, " ", consequence,
                           has_error ? " " + CauseOf(renewal_failure_) : ""),
                       IsRefusal(renewal_failure_)
                           ? "Another holder might have run at the same time."
                           : "With a longer --ttl, a lock outlasts longer pauses and failovers.");
  }

  // ---- Requests ----

  // A put or a deletion on condition of token_, or of the key's absence before there is one.
  v1::WriteKeysRequest NewRequest(const std::optional<std::string>& value) {
    v1::WriteKeysRequest request;
    request.set_topic(table_);
    request.set_topic_id(topic_id_);
    request.set_request_id(NewId());
    v1::KeyCondition* const condition = request.add_conditions();
    condition->set_key(key_);
    token_.has_value() ? condition->set_token(*token_) : condition->set_exists(false);
    v1::KeyChange* const change = request.add_changes();
    change->set_key(key_);
    if (!value.has_value()) return request;
    change->set_value(*value);
    change->set_ttl_ms(
        static_cast<int32_t>(std::chrono::ceil<std::chrono::milliseconds>(ttl_).count()));
    return request;
  }

  // The key with our token is gone for good.
  static bool IsRefusal(const absl::Status& status) {
    const Reason reason = ReasonOf(status);
    return reason == Reason::kVersionMismatch || reason == Reason::kTopicIdMismatch ||
           reason == Reason::kUnknownTopic;
  }

  // Without the library's advice on unknown outcomes, which this command resolves by itself.
  static std::string CauseOf(const absl::Status& failure) {
    constexpr std::string_view kLast = "Last error: ";
    const std::string message = DescribeFailure(failure).message;
    const size_t last = message.find(kLast);
    return Printable(last == message.npos ? Cat(kLast, message) : message.substr(last));
  }

  std::string NewId() { return random_.NextUuid().ToString(); }
  static MonotonicTime Now() { return SystemClock().Now(); }

  static constexpr Duration kCallMin = std::chrono::seconds(1);
  static constexpr Duration kCallMax = std::chrono::seconds(5);
  // How long calls are repeated for a release, and at least for a grant.
  static constexpr Duration kTroubleWaitMin = std::chrono::seconds(5);
  static constexpr int kLateGrantsMax = 5;

  Duration ttl_ = std::chrono::seconds(10);
  std::optional<Duration> wait_;
  Duration grace_ = std::chrono::seconds(10);
  std::vector<std::string> words_;
  std::unique_ptr<LockedProgram> program_;
  Duration patience_{0};  // of one call
  Random random_{RandomSeedFromSystem()};
  std::string holder_;  // the key's value, which no other holder has
  std::optional<int64_t> token_;
  std::string topic_id_;
  int64_t awaited_token_ = -1;
  absl::Status renewal_failure_;
  Mutex mu_;
  std::optional<absl::Status> answer_ ABSL_GUARDED_BY(mu_);  // of the renewal under way
};

template std::unique_ptr<Command> New<TableLock>();

}  // namespace catamaran::cli
