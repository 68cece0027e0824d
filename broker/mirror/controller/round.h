// The rounds of a mirror: each adds topics and partitions, and copies settings and group offsets.
#pragma once

#include "broker/mirror/controller/comparison.h"
#include "broker/mirror/controller/controller_context.h"

namespace catamaran::broker::mirror {

inline constexpr Duration kRoundInterval = std::chrono::seconds(5);

class Rounds {
 public:
  Rounds(ControllerContext* controller, const Lifeline& life)
      : controller_(*controller), life_(life.Branch()) {
    Begin();
  }

  const MirrorReport& report() const { return report_; }  // without feeds

 private:
  struct Waiting {
    OffsetSet set;
    int64_t stamp = 0;
    TimestampMs read_at{0};
  };

  Comparison Compare() const { return controller_.Compare(snapshot_); }
  void Begin();
  void UpdateTopics(const std::string& after);
  void UpdateQueues();
  void UpdateAcls();
  void TakeOffsets();
  void OnReport(const MirrorReport& report);
  void End();

  ControllerContext& controller_;
  Lifeline life_;
  MirrorReport report_;
  // Only one set waits. If each round replaced it, a copy that lags would never get any.
  std::optional<Waiting> waiting_;

  // Of the current round.
  Waiting begun_;
  MonotonicTime next_at_;
  std::optional<Survey> survey_;
  SourceSnapshot snapshot_;
  Remarks problems_;
};

}  // namespace catamaran::broker::mirror
