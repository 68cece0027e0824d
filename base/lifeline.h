// "Call back if I still exist."
#pragma once

#include <memory>
#include <optional>
#include <tuple>

#include "base/clock.h"
#include "base/executor.h"

namespace catamaran {

// Lets callbacks and timers use `this`. They run as tasks of their own on the owner's executor, and
// not at all once the lifeline is cut, ended or destroyed. The owner holds it as a member, and
// cuts, ends and destroys it on that executor. What it returns can be called on any thread.
// Other threads can also bind to a lifeline that is never cut.
class Lifeline {
 public:
  Lifeline(Executor* executor, Clock* clock) : executor_(executor), clock_(clock) {}
  Lifeline(const Lifeline&) = delete;

  Lifeline Branch() const { return {executor_, clock_}; }    // an independent one
  void Cut() { token_ = life_ = std::make_shared<char>(); }  // for all that is bound so far
  void End() { life_ = nullptr; }                            // also for all that is bound later
  std::weak_ptr<char> token() const { return token_; }

  // The result can be called many times, each time with a copy of `then`.
  template <class Then>
  auto Bind(Then then) const {
    return [once = Once(std::move(then))](auto... values) {
      auto copy = once;
      copy(std::move(values)...);
    };
  }
  // The result can be called once, so `then` needn't be copyable.
  template <class Then>
  auto Once(Then then) const {
    return [executor = executor_, alive = token(), then = std::move(then)](auto... values) mutable {
      executor->Post(
          [alive, call = std::move(then), all = std::make_tuple(std::move(values)...)]() mutable {
            if (!alive.expired()) std::apply(call, std::move(all));
          });
    };
  }
  void After(Duration time, Task task) const {
    executor_->PostAt(clock_->Now() + time, [alive = token(), task = std::move(task)]() mutable {
      if (!alive.expired()) task();
    });
  }
  // Runs `work` on the pool, which must not use the owner, and continues with its result.
  template <class Work, class Then>
  void Compute(IoPool& pool, Work work, Then then) const {
    const auto result = std::make_shared<std::optional<decltype(work())>>();
    pool.Submit(
        IoLane::kCompute, [result, work = std::move(work)]() mutable { result->emplace(work()); },
        executor_,
        [result, alive = token(), then = std::move(then)]() mutable {
          if (!alive.expired()) then(std::move(**result));
        });
  }

 private:
  Executor* const executor_;
  Clock* const clock_;
  std::shared_ptr<char> life_ = std::make_shared<char>();
  std::weak_ptr<char> token_ = life_;
};

}  // namespace catamaran
