// The rounds of a mirror: each adds topics and partitions, and copies settings and group offsets.
#pragma once

#include "broker/mirror/controller/comparison.h"
#include "broker/mirror/controller/controller_context.h"
#include "broker/mirror/return/left_behind.h"

namespace catamaran::broker::mirror {

inline constexpr Duration kRoundInterval = std::chrono::seconds(5);

// Keeps all but the records and schemas of a mirror up to date. A round begins every 5 s, or a
// second after a slower one, and has these steps. A failure is a problem in report(), and the round
// continues with the next step.
//
// clang-format off
//   step         | does                                              | next
//   -------------+---------------------------------------------------+-----------------------------
//   Begin        | takes a snapshot of the source                    | UpdateTopics; End if paused
//   (UpdateAcls) | with open names, so that no new topic is open     | UpdateTopics
//   UpdateTopics | creates, adopts and changes topics, 100 at a time | UpdateQueues
//                | and once stores that the first ones are created   |
//   UpdateQueues | copies the settings of queues                     | UpdateAcls
//   UpdateAcls   | adds and removes ACLs                             | TakeOffsets
//   TakeOffsets  | asks how far the copies are                       | OnReport; End without groups
//   OnReport     | stores the offsets if their records are here      | End; TakeOffsets after 1 s
//   End          | publishes the problems                            | Begin
// clang-format on
//
// The MirrorController owns it while this broker is the controller, and replaces it when the
// selection changes. It runs on the executor of the mirrors, and the destructor ends it.
class Rounds {
 public:
  Rounds(ControllerContext* controller, const Lifeline& life)
      : controller_(*controller), life_(life.Branch()) {
    Begin();
  }

  const MirrorReport& report() const { return report_; }  // without feeds
  void CheckInvariants() const;

 private:
  struct Waiting {
    OffsetSet set;
    int64_t stamp = 0;
    TimestampMs read_at{0};
  };

  Comparison Compare() const { return controller_.Compare(snapshot_); }
  void Begin();
  void NoteCautions();
  void UpdateTopics(const std::string& after);
  void EndFirstTopics();
  void UpdateQueues();
  void UpdateAcls(std::function<void()> next);
  void TakeOffsets();
  void OnReport(const MirrorReport& report);
  void End();

  ControllerContext& controller_;
  Lifeline life_;
  MirrorReport report_;
  GroupsLeftBehind left_behind_{&controller_, life_};
  // Only one set waits. If each round replaced it, a copy that lags would never get any.
  // Invariant: it's of this round or an earlier one, and waits for each partition of its offsets.
  std::optional<Waiting> waiting_;
  MonotonicTime search_at_;  // from then on, a round also searches for hidden names

  // Of the current round.
  Waiting begun_;
  MonotonicTime next_at_;
  std::optional<Survey> survey_;
  SourceSnapshot snapshot_;
  Remarks problems_;
};

}  // namespace catamaran::broker::mirror
