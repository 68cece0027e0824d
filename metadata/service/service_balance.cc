// How the controller keeps an eye on the distribution of the data. It measures the partitions for a
// decommissioning, finds skews, and levels them if it's told to (metadata/controller/rebalance.h).
#include <algorithm>
#include <utility>

#include "metadata/controller/controller_decide.h"
#include "metadata/controller/placement.h"
#include "metadata/controller/rebalance.h"
#include "metadata/service/service_core.h"

namespace catamaran::metadata {
namespace {

constexpr Duration kBalanceLookInterval = std::chrono::seconds(1);
// While a broker is being decommissioned. Each broker lists all its replicas for that.
constexpr Duration kMeasureInterval = std::chrono::seconds(5);
constexpr Duration kMeasureIntervalPerPartition = std::chrono::microseconds(500);
// After a whole plan. A skew that no plan removes must not keep the cluster busy.
constexpr Duration kRebalancePause = std::chrono::hours(1);
// Of one plan. The moves of a decommissioning wait behind it, and its sizes get old.
constexpr int kAutomaticCopiesMax = 256;

}  // namespace

void MetadataService::Impl::LookAtBalance() {
  const MetadataImage& now = *machine_.image();
  const bool leaving = std::any_of(now.brokers().begin(), now.brokers().end(),
                                   [](const auto& each) { return each.second.decommissioning; });
  if (!leaving) {
    limits_.sizes = nullptr;
    balance_.stranded = 0;
  } else if (limits_.sizes == nullptr || Now() >= balance_.measure_at) {
    Measure(&Impl::OnSizesForLeaving);
  }
  if (Now() < balance_.look_at) return;
  balance_.look_at = Now() + kBalanceLookInterval;
  UpdateTimeAndDisks();
  const Imbalance found{FindSkew(now, limits_.log_bytes), balance_.stranded, options_.rebalances};
  {
    MutexLock lock(&mu);
    imbalance = found;
  }
  if (options_.rebalances) MaybeLevel(found.skew.has_value());
}

void MetadataService::Impl::Measure(void (Impl::*then)(SizesRef)) {
  if (!options_.measure || stopping || std::exchange(balance_.is_busy, true)) return;
  options_.measure([weak = weak_from_this(), executor = executor(), then](SizesRef sizes) {
    executor->Post([weak, then, sizes] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      self->balance_.is_busy = false;
      if (self->leading_ && !self->stopping) (*self.*then)(sizes);
    });
  });
}

void MetadataService::Impl::OnSizesForLeaving(SizesRef sizes) {
  const MetadataImage& now = *machine_.image();
  balance_.measure_at =
      Now() + kMeasureInterval + std::ssize(sizes->partitions) * kMeasureIntervalPerPartition;
  // Only when nothing moves any more is it certain, and worth the time.
  const bool is_stuck = limits_.sizes != nullptr && now.moving().empty() && sizes->silent.empty();
  balance_.stranded = is_stuck ? CountStranded(now, *sizes) : 0;
  limits_.sizes = std::move(sizes);
}

// It waits until the brokers have been the same, and have all been running, for a while. So it
// plans once for several new brokers, and not during a rolling restart.
void MetadataService::Impl::MaybeLevel(bool is_skewed) {
  const MetadataImage& now = *machine_.image();
  const std::vector<BrokerId> usable = UsableBrokers(now);
  const bool are_all_usable = usable.size() == now.brokers().size();
  if (are_all_usable && usable != balance_.brokers) {
    balance_.brokers = usable;
    balance_.pauses_until = MonotonicTime();
    balance_.calm_from = kNever;
  }
  const bool is_calm = are_all_usable && now.moving().empty();
  balance_.calm_from = is_calm ? std::min(balance_.calm_from, Now()) : kNever;
  if (!is_calm || Now() < balance_.calm_from + options_.rebalance_after ||
      Now() < balance_.pauses_until || (!is_skewed && !balance_.has_more)) {
    return;
  }
  Measure(&Impl::PlanLeveling);
}

void MetadataService::Impl::PlanLeveling(SizesRef sizes) {
  balance_.calm_from = kNever;  // the next try comes after that time again
  if (!sizes->silent.empty()) return;
  balance_.is_busy = true;
  const auto plan = std::make_shared<std::vector<PlannedMove>>();
  options_.quorum.pool->Submit(
      IoLane::kCompute,
      [plan, sizes, planned_for = machine_.image()] {
        *plan = PlanRebalance(*planned_for, kAutomaticCopiesMax, *sizes);
      },
      executor(),
      [weak = weak_from_this(), plan] {
        if (const auto self = weak.lock()) self->BeginLeveling(*plan);
      });
}

// If anything has changed meanwhile, the command is refused as a whole, and a new plan follows.
void MetadataService::Impl::BeginLeveling(const std::vector<PlannedMove>& plan) {
  balance_.is_busy = false;
  if (!leading_ || stopping) return;
  const auto copies = std::count_if(plan.begin(), plan.end(), std::mem_fn(&PlannedMove::copies));
  balance_.has_more = copies + 1 >= kAutomaticCopiesMax;  // an exchange takes two
  if (!balance_.has_more) balance_.pauses_until = Now() + kRebalancePause;
  if (plan.empty()) return;
  ReassignPartitionsCommand command;
  for (const PlannedMove& move : plan) {
    command.targets.push_back({move.topic,
                               move.partition.topic,
                               move.partition.partition,
                               {move.to.begin(), move.to.end()},
                               {move.from.begin(), move.from.end()}});
  }
  PendingCommand pending;
  pending.command = std::move(command);
  pending.of_member = true;  // the next leader makes its own plan
  pending.reply = [weak = weak_from_this(),
                   count = plan.size()](const absl::StatusOr<Answer>& done) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    if (!done.ok()) self->balance_.pauses_until = MonotonicTime();
    if (done.ok() && self->options_.on_rebalance) self->options_.on_rebalance(count);
  };
  ++pending_count;
  Submit(std::move(pending));
}

}  // namespace catamaran::metadata
