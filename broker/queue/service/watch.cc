#include "broker/queue/service/watch.h"

#include <utility>

#include "base/periodic.h"
#include "broker/queue/service/admin.h"

namespace catamaran::broker {
namespace {

// Of one list. A round with more queues, or more than kListedPartitionsMax, takes several.
constexpr size_t kWatchedAtOnceMax = 5'000;

}  // namespace

void QueueWatch::Start() {
  MutexLock lock(&mu_);
  if (stopped_) return;
  executor_->PostAt(NextPeriod(context_->clock->Now(), kQueueWatchInterval),
                    [self = shared_from_this()] { self->Inspect({}); });
}

void QueueWatch::Stop() {
  MutexLock lock(&mu_);
  stopped_ = true;
}

std::vector<QueueWatch::Sample> QueueWatch::samples() const {
  MutexLock lock(&mu_);
  return samples_;
}

void QueueWatch::Inspect(std::vector<Sample> found) {
  {
    MutexLock lock(&mu_);
    if (stopped_) return;
  }
  std::string after = found.empty() ? "" : found.back().queue;
  context_->queue_admin->List(
      {.caller = BrokerItself()}, std::move(after), kWatchedAtOnceMax, /*inspects=*/true,
      [self = shared_from_this(), found = std::move(found)](const QueueListing& listing) mutable {
        for (const InspectedQueue& queue : listing.queues) {
          QueueTotals totals = TotalsOf(queue);
          if (totals.workers) *totals.workers += queue.description.outline.member_count;
          found.push_back({queue.description.outline.name, totals.counts, totals.error.ok(),
                           totals.dead_letter_error, totals.workers, std::move(totals.held_up),
                           std::move(totals.jobs_at_risk)});
        }
        if (listing.has_more) return self->Inspect(std::move(found));
        {
          MutexLock lock(&self->mu_);
          self->samples_ = std::move(found);
        }
        self->Start();
      });
}

}  // namespace catamaran::broker
