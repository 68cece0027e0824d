// All coordinators of an internal topic on this broker: one for each partition that this broker
// leads. The partitions are divided among one or more loops (loop_coordinators.h).
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/coordinator/coordinator_finder.h"
#include "broker/coordinator/loop_coordinators.h"

namespace catamaran::broker {

// Thread-safe. Owned by shared_ptr: its posted tasks hold it.
template <CoordinatorCore Core>
class TopicCoordinators : public std::enable_shared_from_this<TopicCoordinators<Core>> {
 public:
  using Command = typename Core::Command;
  using Place = CoordinatorFinder::Place;

  // The first loop is `options.executor`.
  explicit TopicCoordinators(CoordinatorOptions<Core> options,
                             const std::vector<Executor*>& more_loops = {})
      : finder_(std::make_shared<CoordinatorFinder>(options.executor, options.clock,
                                                    options.metadata, options.topic)) {
    const size_t count = 1 + more_loops.size();
    loops_.push_back(
        std::make_shared<Loop>(options, 0, count, [finder = finder_] { finder->ServeWaiters(); }));
    for (Executor* executor : more_loops) {
      options.executor = executor;
      loops_.push_back(std::make_shared<Loop>(options, loops_.size(), count, nullptr));
    }
  }

  // Call it once. Follows the metadata until Stop(), or until this object is destroyed.
  void Start() {
    // The first one last: it tells callers of a new topic, whose commands the others must know.
    for (size_t i = loops_.size(); i-- > 0;) loops_[i]->Start();
  }
  // Rejects all waiting and later requests (SHUTTING_DOWN), then calls `done` on the first loop.
  void Stop(absl::AnyInvocable<void()> done) { StopUpTo(loops_.size() - 1, std::move(done)); }

  // See CoordinatorFinder.
  absl::StatusOr<Place> Find(std::string_view key) const { return finder_->Find(key); }
  void Locate(const std::string& key, bool create, MonotonicTime deadline,
              CoordinatorFinder::Found found) {
    finder_->Locate(key, create, deadline, std::move(found));
  }

  // The answer comes on the loop of the key's partition. kLeaderUnknown: this broker doesn't lead
  // that partition, or can't read it now.
  void Submit(const std::string& key, Command command) {
    const absl::StatusOr<Place> place = Find(key);
    SubmitAt(place.ok() ? place->partition : PartitionIndex(-1), std::move(command));
  }
  // The same for a command that names its partition.
  void SubmitAt(PartitionIndex partition, Command command) {
    const auto index = static_cast<size_t>(std::max(partition.value(), 0));
    loops_[index % loops_.size()]->Submit(partition, std::move(command));
  }
  // Calls `visit` for the core of each partition that is served here, on one loop after the other.
  // Then calls `done` on the first loop. `all` is false if this broker is still loading one.
  void Visit(std::function<void(const Core&)> visit, absl::AnyInvocable<void(bool all)> done) {
    VisitUpTo(loops_.size() - 1, true, std::move(visit), std::move(done));
  }

 private:
  using Loop = LoopCoordinators<Core>;

  void StopUpTo(size_t last, absl::AnyInvocable<void()> done) {
    loops_[last]->Stop([self = this->shared_from_this(), last, done = std::move(done)]() mutable {
      if (last > 0) return self->StopUpTo(last - 1, std::move(done));
      self->finder_->Stop();
      done();
    });
  }
  void VisitUpTo(size_t last, bool all, std::function<void(const Core&)> visit,
                 absl::AnyInvocable<void(bool all)> done) {
    loops_[last]->Visit(visit, [self = this->shared_from_this(), last, all, visit,
                                done = std::move(done)](bool all_here) mutable {
      if (last == 0) return done(all && all_here);
      self->VisitUpTo(last - 1, all && all_here, std::move(visit), std::move(done));
    });
  }

  const std::shared_ptr<CoordinatorFinder> finder_;  // on the first loop
  std::vector<std::shared_ptr<Loop>> loops_;         // constant after the constructor
};

}  // namespace catamaran::broker
