// Runs the tasks that are posted at about the same time as one event of a stream. So the partitions
// that one answer has woken also ask again together.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "broker/service/consume/consume_member.h"

namespace catamaran::broker {

// Its owner destroys it on the stream's executor, or when that has no more events of the stream.
class GatheredPosts {
 public:
  explicit GatheredPosts(PostToStream post) : state_(std::make_shared<State>(std::move(post))) {}

  // Can be called on any thread. Tasks run in order, and are dropped once this object is gone.
  PostToStream poster() const {
    return [weak = std::weak_ptr(state_)](Task task) {
      const std::shared_ptr<State> state = weak.lock();
      if (state != nullptr && state->Add(std::move(task))) {
        state->post([state] { state->RunAll(); });
      }
    };
  }

 private:
  struct State {
    explicit State(PostToStream to_stream) : post(std::move(to_stream)) {}

    // Returns whether it's the first of its event.
    bool Add(Task task) {
      MutexLock lock(&mu);
      tasks.push_back(std::move(task));
      return tasks.size() == 1;
    }
    std::vector<Task> TakeAll() {
      MutexLock lock(&mu);
      return std::exchange(tasks, {});
    }
    void RunAll() {
      for (Task& task : TakeAll()) task();
    }

    const PostToStream post;
    Mutex mu;
    std::vector<Task> tasks ABSL_GUARDED_BY(mu);
  };

  const std::shared_ptr<State> state_;
};

}  // namespace catamaran::broker
