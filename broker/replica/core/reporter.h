// What a replica tells the controller about its log: for the comparison before an election
// (metadata/image/log_comparison.h), as a leader with too few in-sync replicas, and for a move.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/replica/core/replica_state.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {

class Scrubber;

class Reporter {
 public:
  using Report = metadata::ReportLogEndsCommand::Log;

  Reporter(const ReplicaState& replica, const Role& role, const Scrubber& scrubber)
      : replica_(replica), role_(role), scrubber_(scrubber) {}

  // Whether the logs must be compared again: this one isn't what it was elected for, or is known to
  // lack committed records, by the controller's own rule.
  bool MustStepDown() const;
  void OnNewEpoch() { epoch_began_ = replica_.now.mono; }
  // Makes a report due again that an election might depend on.
  void Repeat() { again_ = MonotonicTime(); }
  bool MightHaveReport() const;  // quick, since every event asks
  // See ReplicaCore::TakeReport().
  std::optional<Report> Take(int64_t broker_epoch, bool has_waited, MonotonicTime now);

 private:
  bool ReportsAsLeader() const;  // it can't take up its role, or has too few in sync
  Offset CertainEnd() const;
  metadata::LogEnd Describe() const;
  std::optional<Report> Due(int64_t broker_epoch, bool has_waited, MonotonicTime now) const;

  const ReplicaState& replica_;
  const Role& role_;
  const Scrubber& scrubber_;
  MonotonicTime epoch_began_;
  MonotonicTime again_;       // when the last report counts as lost
  int32_t reported_in_ = -1;  // its partition epoch
};

}  // namespace catamaran::broker
