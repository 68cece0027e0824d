// "So many at a time", for work that ends in a callback.
#pragma once

#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "base/lifeline.h"

namespace catamaran {

// Limits jobs by their weight. They begin in the order in which they came, so a heavy one isn't
// starved. Use it on the lifeline's executor. Once that is cut, no job that it has let in begins.
class Semaphore {
 public:
  Semaphore(const Lifeline* life, int64_t capacity) : life_(life), free_(capacity) {}

  // `begin` runs in a task of its own. Leave() must follow it. `weight` is at most the capacity.
  void Enter(int64_t weight, Task begin) {
    waiting_.emplace_back(weight, std::move(begin));
    Leave(0);
  }
  void Leave(int64_t weight) {
    for (free_ += weight; !waiting_.empty() && waiting_.front().first <= free_;
         waiting_.pop_front()) {
      free_ -= waiting_.front().first;
      life_->Once(std::move(waiting_.front().second))();
    }
  }

 private:
  const Lifeline* const life_;
  int64_t free_;
  std::deque<std::pair<int64_t, Task>> waiting_;
};

using TurnEnd = std::function<void()>;

// Calls `begin(item, end)` for `at_once` items at a time, and `done` when all have called their
// `end`. That can be on any thread. A cut of the lifeline stops it.
template <class Item, class Begin>
void InTurns(const Lifeline& life, size_t at_once, std::vector<Item> items, Begin begin,
             TurnEnd done) {
  struct Turns {
    static void Next(const std::shared_ptr<Turns>& all) {
      if (all->begun < all->items.size())
        return all->begin(all->items[all->begun++], all->life.Bind([all] { Next(all); }));
      if (--all->busy == 0) all->done();
    }
    const Lifeline& life;
    std::vector<Item> items;
    Begin begin;
    TurnEnd done;
    size_t busy;
    size_t begun = 0;
  };
  const auto all = std::make_shared<Turns>(
      Turns{life, std::move(items), std::move(begin), std::move(done), at_once});
  for (size_t i = 0; i < at_once; ++i) Turns::Next(all);
}

}  // namespace catamaran
