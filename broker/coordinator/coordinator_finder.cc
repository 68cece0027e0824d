#include "broker/coordinator/coordinator_finder.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/error.h"

namespace catamaran::broker {

absl::StatusOr<CoordinatorFinder::Place> CoordinatorFinder::Find(std::string_view key) const {
  const metadata::ImageRef image = metadata_->image();
  const metadata::TopicRef topic = image->FindTopic(topic_.name);
  if (topic == nullptr) {
    // It might have been created since this broker was cut off.
    if (!metadata_->leadership().leader.has_value()) {
      return CoordinatorChanges(topic_.subject, "this broker can't reach the controller");
    }
    return MakeError(Reason::kUnknownTopic,
                     absl::StrCat("This cluster has no ", topic_.content, " yet."));
  }
  Place place;
  place.partition = PartitionForKey(key, static_cast<int32_t>(topic->partitions.size()));
  place.leader = topic->partitions[static_cast<size_t>(place.partition.value())].leader;
  if (place.leader == kNoBroker) {
    return CoordinatorChanges(topic_.subject,
                              absl::StrCat("its partition of ", topic_.name, " has no leader"));
  }
  return place;
}

void CoordinatorFinder::Locate(const std::string& key, bool create, MonotonicTime deadline,
                               Found found) {
  absl::StatusOr<Place> place = Find(key);
  if (place.ok()) return found(std::move(place));
  // Only current metadata can show that the topic doesn't exist.
  found = [self = shared_from_this(), key,
           to = std::move(found)](absl::StatusOr<Place> first) mutable {
    if (ReasonOf(first.status()) != Reason::kUnknownTopic) return to(std::move(first));
    self->metadata_->Refresh([self, key, to = std::move(to)](bool is_current) mutable {
      absl::StatusOr<Place> again = self->Find(key);
      if (is_current || again.ok()) return to(std::move(again));
      to(CoordinatorChanges(self->topic_.subject, "this broker's metadata might be outdated"));
    });
  };
  deadline = std::min(deadline, clock_->Now() + kCoordinatorWaitMax);
  executor_->Post([self = shared_from_this(),
                   waiter = Waiter{key, create, deadline, std::move(found)}]() mutable {
    if (self->waiters_.size() >= kCoordinatorWaitersMax) {
      return waiter.found(
          MakeError(Reason::kOverloaded,
                    absl::StrCat("Too many requests are waiting for ", self->topic_.subject,
                                 " coordinators. The request was rejected. Retry after a short "
                                 "pause.")));
    }
    const MonotonicTime until = waiter.deadline;
    self->waiters_.push_back(std::move(waiter));
    self->ServeWaiters();
    self->executor_->PostAt(until, [self] { self->ServeWaiters(); });
  });
}

void CoordinatorFinder::ServeWaiters() {
  const MonotonicTime now = clock_->Now();
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    absl::StatusOr<Place> place = Find(waiter.key);
    const bool missing = ReasonOf(place.status()) == Reason::kUnknownTopic;
    if (place.ok() || (missing && !waiter.create)) {
      waiter.found(std::move(place));
    } else if (stopping_) {
      waiter.found(CoordinatorStops());
    } else if (waiter.deadline <= now) {
      waiter.found(CoordinatorChanges(
          topic_.subject, absl::StrCat("its partition of ", topic_.name, " has no leader yet")));
    } else {
      if (missing) CreateTopic();
      waiters_.push_back(std::move(waiter));
    }
  }
}

void CoordinatorFinder::Stop() {
  stopping_ = true;
  ServeWaiters();
}

void CoordinatorFinder::CreateTopic() {
  if (std::exchange(creating_, true)) return;
  metadata::CreateTopicCommand command;
  command.name = topic_.name;
  command.partition_count = topic_.partition_count;
  command.internal = true;
  command.configs = topic_.configs;
  metadata_->Submit(
      std::move(command), {},
      [self = shared_from_this()](const absl::StatusOr<metadata::Answer>& answer) {
        self->executor_->Post([self, status = answer.status()] { self->OnCreated(status); });
      });
}

void CoordinatorFinder::OnCreated(const absl::Status& status) {
  creating_ = false;
  // A change of the metadata follows.
  if (status.ok() || ReasonOf(status) == Reason::kTopicExists) return;
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    if (waiter.create) {
      waiter.found(status);
    } else {
      waiters_.push_back(std::move(waiter));
    }
  }
}

}  // namespace catamaran::broker
