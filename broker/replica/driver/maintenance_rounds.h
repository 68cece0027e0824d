// Decides when a shard checks each of its replicas for maintenance.
//
// A replica gets a turn in every round. One that is idle skips some turns if the shard has many
// replicas: it is in no cache of the processor, and thousands of such checks would be most of the
// load of an idle broker.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace catamaran::broker {

inline constexpr Duration kMaintenanceRound = std::chrono::seconds(2);
inline constexpr int kMaintenanceStepsPerRound = 10;
inline constexpr Duration kMaintenanceStep = kMaintenanceRound / kMaintenanceStepsPerRound;
// A step in which all replicas skip their turn is taken with the one before: the shard sleeps
// longer.
inline constexpr int kStepsTogetherMax = 5;
// An idle replica skips one turn for each so many replicas of its shard, but it is checked at least
// once in kIdleMaintenanceIntervalMax.
inline constexpr size_t kReplicasPerSkippedTurn = 100;
inline constexpr Duration kIdleMaintenanceIntervalMax = std::chrono::seconds(60);

// `Replica` has a member `std::optional<size_t> turn`, which only this class uses.
template <class Replica>
class MaintenanceRounds {
 public:
  struct Step {
    std::vector<std::shared_ptr<Replica>> due;
    bool ends_round = false;
    int steps = 0;  // taken together: so many times kMaintenanceStep pass until the next call
  };

  void Add(std::shared_ptr<Replica> replica) {
    replica->turn = turns_.size();
    turns_.push_back({std::move(replica)});
  }
  // No other replica loses its turn by this.
  void Remove(Replica& replica) {
    if (!replica.turn.has_value()) return;
    if (*replica.turn < next_) Swap(*replica.turn, --next_);
    Swap(*replica.turn, turns_.size() - 1);
    replica.turn.reset();
    turns_.pop_back();
  }

  // Something has happened to the replica: it takes its next turn.
  void Wake(const Replica& replica) { SetSkips(replica, 0); }
  // Only the passing of time can give the replica work.
  void Rest(const Replica& replica) {
    constexpr size_t kSkipsMax = kIdleMaintenanceIntervalMax / kMaintenanceRound - 1;
    SetSkips(replica, std::min(turns_.size() / kReplicasPerSkippedTurn, kSkipsMax));
  }

  Step TakeStep() {
    Step step;
    do {
      Advance(&step);
    } while (step.steps < kStepsTogetherMax && AllSkipNextStep());
    return step;
  }

 private:
  struct Turn {
    std::shared_ptr<Replica> replica;
    size_t skips = 0;
  };

  size_t EndOfNextStep() const {
    const size_t count =
        (turns_.size() + kMaintenanceStepsPerRound - 1) / kMaintenanceStepsPerRound;
    return std::min(next_ + count, turns_.size());
  }
  bool AllSkipNextStep() const {
    return std::all_of(turns_.data() + next_, turns_.data() + EndOfNextStep(),
                       [](const Turn& turn) { return turn.skips > 0; });
  }
  void Advance(Step* step) {
    for (const size_t end = EndOfNextStep(); next_ < end; ++next_) {
      Turn& turn = turns_[next_];
      if (turn.skips == 0) {
        step->due.push_back(turn.replica);
      } else {
        --turn.skips;
      }
    }
    ++step->steps;
    if (next_ < turns_.size()) return;
    step->ends_round = true;
    next_ = 0;
  }
  void SetSkips(const Replica& replica, size_t skips) {
    if (replica.turn.has_value()) turns_[*replica.turn].skips = skips;
  }
  void Swap(size_t a, size_t b) {
    std::swap(turns_[a], turns_[b]);
    turns_[a].replica->turn = a;
    turns_[b].replica->turn = b;
  }

  std::vector<Turn> turns_;  // Invariant: turns_[i].replica->turn == i
  size_t next_ = 0;          // those before it have had their turn in this round
};

}  // namespace catamaran::broker
