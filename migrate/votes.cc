#include "migrate/votes.h"

#include <algorithm>
#include <vector>

namespace catamaran::migrate {
namespace {

using Proof = BatchRun::Proof;

// Two unproven batches hardly have the same wrong epoch.
int WeightOf(const BatchRun& run) {
  return run.is_proven() ? 2 : run.end.ordinal - run.begin.ordinal > 1;
}

void RefuseUnlessProven(BatchRun& run) {
  if (!run.is_proven()) run.proof = Proof::kRefused;
}

// Positive if the first of `rest` is more credible than the last of `kept`. 0: nothing tells.
int LeadOver(const std::vector<BatchRun*>& kept, std::span<BatchRun* const> rest) {
  const BatchRun& last = *kept.back();
  const BatchRun& next = *rest.front();
  if (WeightOf(next) != WeightOf(last)) return WeightOf(next) - WeightOf(last);
  if (next.epoch >= last.epoch) return 1;  // they overlap, and the later one has replaced the other
  if (WeightOf(next) > 0) return -1;
  // One epoch has a wrong bit. The other neighbors might tell which.
  if (kept.size() > 1 && next.epoch < kept[kept.size() - 2]->epoch) return -1;
  const bool is_confirmed =
      rest.size() > 1 && rest[1]->begin.offset == next.end.offset && rest[1]->epoch < last.epoch;
  return is_confirmed ? 1 : 0;
}

}  // namespace

void RefuseOutvoted(std::span<BatchRun* const> runs, bool has_replicas) {
  std::vector<BatchRun*> kept;
  for (; !runs.empty(); runs = runs.subspan(1)) {
    BatchRun& next = *runs.front();
    // What disputes a batch can be the wrong part. So the only copy stays.
    bool stays = next.proof != Proof::kRefused && (next.proof != Proof::kDisputed || !has_replicas);
    while (stays && !kept.empty() &&
           (next.epoch < kept.back()->epoch || next.begin.offset < kept.back()->end.offset)) {
      const int lead = LeadOver(kept, runs);
      // Without an election, a raised epoch does no harm.
      if (lead > 0 || (lead == 0 && has_replicas)) {
        RefuseUnlessProven(*kept.back());
        kept.pop_back();
      }
      stays = lead > 0;
    }
    stays ? kept.push_back(&next) : RefuseUnlessProven(next);
  }
}

void SpreadSyncedEnd(std::span<BatchRun* const> runs, Offset synced) {
  for (const BatchRun* run : runs) synced = std::max(synced, run->synced_end);
  Offset reached(0);
  for (BatchRun* run : runs) {
    // A seal can only say it of all earlier batches. So a break counts as synced if its start was.
    run->synced_end = reached < synced ? std::max(synced, run->begin.offset) : synced;
    if (run->proof != Proof::kRefused) reached = run->end.offset;
  }
}

void ContinueEpochs(std::span<BatchRun* const> runs, Offset end, storage::EpochHistory* epochs) {
  const Offset known = end;
  bool has_stopped = false;
  for (const BatchRun* run : runs) {
    if (run->proof == Proof::kRefused || run->end.offset <= known) continue;
    const Offset begin = std::max(run->begin.offset, known);
    const LeaderEpoch last = epochs->last_epoch();
    // A break between two epochs can have either, and any between them.
    const bool is_unclear = begin > end && last != kNoLeaderEpoch && run->epoch != last;
    has_stopped |= is_unclear || begin < end || run->epoch < last;
    if (has_stopped && !run->is_proven() && run->epoch != last) *epochs = {};
    if (has_stopped) continue;
    epochs->Assign(run->epoch, begin);
    end = run->end.offset;
  }
}

}  // namespace catamaran::migrate
