// A leader's work for one partition in the bucket.
#pragma once

#include <array>
#include <memory>

#include "broker/tier/lead/committer.h"
#include "broker/tier/lead/job_limits.h"
#include "broker/tier/lead/jobs.h"
#include "broker/tier/status.h"

namespace catamaran::broker::tier {

// Starts the jobs of one partition that are due (jobs.h), and commits their results. The Tier keeps
// one for each leader epoch, on its executor, and running jobs keep it alive after Close().
//
// Each of the five jobs has these states:
//
//   state       event                               next
//   idle        it's due, and its pause is over     queued
//   queued      its turn comes                      working; idle if it's no longer due
//   working     its result comes                    committing; after an error idle, with a pause
//   committing  it's committed, or no longer fits   idle
//
//   job        is due while                                     commits
//   upload     enough records wait, or have waited long         the new end and head
//   release    local retention wants uploaded records gone      the released offset
//   retention  the first leaf has expired                       the start
//   audit      a day has passed; its time is committed first    nothing more
//   repair     the bucket has damage, or a person asks          a new manifest, and the damage
//
// Jobs of different kinds run side by side, except that a repair runs alone. While the bucket has
// damage, nothing is released or swept.
class TierLeader : public std::enable_shared_from_this<TierLeader> {
 public:
  TierLeader(TierContext* context, JobLimits* limits, LedLog log);

  void OnReport(LedLog log);
  void OnReadFailed(const absl::Status& error);
  void AskForRepair(const TierRepairOrder& order, Result<TierRepair> done);
  void Advance();  // also call it every second
  void Close();    // its jobs end without a result

  const LedLog& log() const { return log_; }
  TierLeaderStatus status() const;
  void CheckInvariants() const;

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
    TierRepairOrder order;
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
  void OnRebuilt(const RepairTerms& terms, const std::string& manifest, const Rebuilt& rebuilt);
  void EndRepair(const RepairTerms& terms, const Rebuilt& rebuilt, const TierRepair& repair);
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
  std::optional<storage::DamagedRange> given_up_;  // damage in the log, which uploads pass
  std::optional<AskedRepair> asked_;
  // The lost offsets that the last repair has found, and those that a person was last shown. Only
  // these can be given up.
  std::vector<storage::DamagedRange> found_lost_;
  std::vector<storage::DamagedRange> shown_;
  std::set<Offset> suspects_;  // one in each piece that has failed a read. The next repair tries it
  absl::Status read_error_;
  MonotonicTime read_error_until_;
};

}  // namespace catamaran::broker::tier
