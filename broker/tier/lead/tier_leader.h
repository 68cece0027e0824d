// One partition's tier, for one leader epoch: starts the jobs that are due, and commits their
// results. Jobs of different kinds run side by side, except for a repair.
#pragma once

#include <array>
#include <memory>

#include "broker/tier/lead/committer.h"
#include "broker/tier/lead/job_limits.h"
#include "broker/tier/lead/jobs.h"
#include "broker/tier/status.h"

namespace catamaran::broker::tier {

class TierLeader : public std::enable_shared_from_this<TierLeader> {
 public:
  TierLeader(TierContext* context, JobLimits* limits, LedLog log);

  void OnReport(LedLog log);
  void OnReadFailed(const absl::Status& error);
  void AskForRepair(bool accepts_loss, Result<TierRepair> done);
  void Advance();  // also call it every second
  void Close();    // its jobs end without a result

  const LedLog& log() const { return log_; }
  TierLeaderStatus status() const;

 private:
  struct Job {
    bool (TierLeader::*is_due)() const;
    void (TierLeader::*run)();
    Semaphore* semaphore;
    int patience = 1;  // its longest pause, in TierOptions::pause_max
    int64_t weight = 1;
    bool is_running = false;  // from the semaphore's queue to its commit
    int failures = 0;
    absl::Status error = {};
    MonotonicTime again = {};
  };
  // A request can wait for several seconds, and is then repeated.
  struct AskedRepair {
    bool accepts_loss = false;
    bool has_begun = false;
    MonotonicTime until;
    std::vector<Result<TierRepair>> waiting;
    std::optional<absl::StatusOr<TierRepair>> outcome;
  };

  const TierState& state() const { return *log_.state; }
  bool is_damaged() const { return notes_loss_ || state().is_damaged(); }
  bool is_contested() const { return context_->metadata->image()->bucket()->is_contested; }
  void MaybeStart(Job& job);
  template <class Value>
  Result<Value> After(Job& job, std::function<void(Value)> next);
  void End(Job& job, const absl::Status& status = {});
  void Commit(std::function<bool(TierState&)> change, Committer::Ended ended);
  void NoteLoss(const storage::DamagedRange& range);
  void Warn(std::string_view text) const;

  void Settle();
  bool IsUploadDue() const;
  void RunUpload();
  bool IsReleaseDue() const;
  void RunRelease();
  bool IsRetentionDue() const;
  void RunRetention();
  void MaybePlanSweep();
  bool IsAuditDue() const;
  void RunAudit();
  bool IsRepairDue() const;
  void RunRepair();
  void OnRebuilt(RepairTerms terms, const std::string& manifest, const Rebuilt& rebuilt);
  void AnswerRepair();

  TierContext* const context_;
  const MonotonicTime since_ = context_->Now();
  LedLog log_;
  bool is_closed_ = false;
  Committer committer_{context_};
  Job upload_;
  Job release_;
  Job retention_;
  Job audit_;
  Job repair_;
  std::optional<Kept> kept_;     // outdated once the start has moved
  std::optional<Sweep> sweep_;   // its time is committed, and it has yet to succeed
  bool is_swept_empty_ = false;  // after the end of tiering
  bool is_settling_ = false;
  bool notes_loss_ = false;
  bool plans_sweep_ = false;
  std::optional<storage::DamagedRange> given_up_;  // of the log
  std::optional<AskedRepair> asked_;
  std::vector<storage::DamagedRange> shown_;  // lost, by the last answer to a repair
  absl::Status read_error_;
  MonotonicTime read_error_until_;
};

}  // namespace catamaran::broker::tier
