// How much a return does at a time, and for how long it retries.
#pragma once

#include <functional>
#include <optional>

#include "broker/mirror/lifeline.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kReturnedAtOnce = 16;  // partitions, groups or commands

class Retries {
 public:
  // The pause before the next try. nullopt: the failures have lasted for 30 s, or keep coming back.
  std::optional<Duration> Next(MonotonicTime now) {
    using namespace std::chrono_literals;
    if (last_ == kNever || now - last_ > 20s) {
      since_ = now;
      ++spells_;
    }
    last_ = now;
    if (now - since_ > 30s || spells_ > kSpellsMax) return std::nullopt;
    return std::clamp<Duration>(now - since_, 20ms, 1s);
  }

 private:
  static constexpr int kSpellsMax = 3;

  int spells_ = 0;
  MonotonicTime last_ = kNever;  // failure
  MonotonicTime since_;
};

using TurnEnd = std::function<void()>;

// Calls `begin(item, end)` for kReturnedAtOnce items at a time, and `done` when all have ended.
template <class Item, class Begin>
void InTurns(const Lifeline& life, std::vector<Item> items, Begin begin, TurnEnd done) {
  struct Turns {
    static void Next(const std::shared_ptr<Turns>& all) {
      if (all->begun < all->items.size())
        return all->begin(all->items[all->begun++], all->life.Bind([all] { Next(all); }));
      if (++all->idle == kReturnedAtOnce) all->done();
    }
    const Lifeline& life;
    std::vector<Item> items;
    Begin begin;
    TurnEnd done;
    size_t begun = 0;
    size_t idle = 0;
  };
  const auto all =
      std::make_shared<Turns>(Turns{life, std::move(items), std::move(begin), std::move(done)});
  for (size_t i = 0; i < kReturnedAtOnce; ++i) Turns::Next(all);
}

}  // namespace catamaran::broker::mirror
