// Commits a leader's changes of its TierState, one at a time.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "broker/replica/core/tier_messages.h"
#include "broker/tier/context.h"

namespace catamaran::broker::tier {

// A command is repeated until the log reports another revision. So no outcome stays unknown.
class Committer {
 public:
  // Changes the state of that time. False: the change no longer fits.
  using Change = std::function<bool(std::optional<metadata::TierState>&)>;
  using Ended = absl::AnyInvocable<void(bool is_committed)>;

  explicit Committer(TierContext* context) : context_(context) {}

  void Add(Change change, Ended ended) { queue_.push_back({std::move(change), std::move(ended)}); }
  void Advance(const LedLog& log);

  bool is_idle() const { return queue_.empty(); }
  // Why the current command has failed, if that has lasted.
  absl::Status error() const;

 private:
  struct Attempt {
    metadata::UpdateTierCommand command;
    MonotonicTime since;
    MonotonicTime again = {};
    absl::Status error = {};
  };
  void End(bool is_committed);

  TierContext* const context_;
  std::deque<std::pair<Change, Ended>> queue_;
  std::shared_ptr<Attempt> attempt_;  // for the first; null: it isn't sent yet
};

}  // namespace catamaran::broker::tier
