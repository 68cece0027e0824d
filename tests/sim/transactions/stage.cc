#include "tests/sim/transactions/stage.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace catamaran::sim {

void Stage::MaybeHold(std::string_view request) {
  const Duration left = world.plan->safety - ledger.Now().since_start;
  // The request that does the most harm is one of the rarest.
  const double chance = world.plan->transactions.hold_chance * (request == "EndTxn" ? 4 : 1);
  if (left <= Duration(0) || !random_.Chance(chance)) return;
  // A short hold reorders requests whose senders still wait.
  const Duration most = random_.OneIn(2) ? left : std::min<Duration>(left, std::chrono::seconds(3));
  const Duration time(random_.Between(0, most.count()));
  const bool of_answer = random_.OneIn(4);
  const std::string what = absl::StrCat(of_answer ? "answer to " : "", std::string(request));
  ledger.Count("held " + (of_answer ? "an answer" : what));
  if (time > std::chrono::minutes(1)) ledger.Count("held for over a minute");
  world.world->Trace(absl::StrCat("! the network holds the next ", what, " until ",
                                  (ledger.Now() + time).since_start.count()));
  world.network->HoldNext(time, of_answer);
}

}  // namespace catamaran::sim
