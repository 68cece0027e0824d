// What surrounds coordinators in the simulation: time, and a replicated partition as its leaders
// see it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/clock.h"
#include "base/random.h"
#include "broker/coordinator/group/records.h"
#include "tests/sim/harness/campaign.h"

namespace catamaran::broker {

// Virtual time. Events of one moment run in a seeded order.
class EventQueue {
 public:
  explicit EventQueue(Random* random) : random_(random) {}

  void After(Duration delay, absl::AnyInvocable<void()> event) {
    events_.emplace(Key{now_ + delay, random_->Next(), ++count_}, std::move(event));
  }
  void RunOne() {
    auto first = events_.begin();
    now_ = first->first.when;
    absl::AnyInvocable<void()> event = std::move(first->second);
    events_.erase(first);
    event();
  }
  MonotonicTime now() const { return now_; }
  // Ends a run. Every event draws from the generator, so its next number stands for the trace.
  campaign::SeedResult Finish(const std::string& violation) {
    return {violation, random_->Next(), count_ - events_.size(), now_ - kStart};
  }

 private:
  static constexpr MonotonicTime kStart{std::chrono::hours(1)};

  struct Key {
    MonotonicTime when;
    uint64_t order;
    uint64_t count;
    auto operator<=>(const Key&) const = default;
  };
  Random* const random_;
  std::map<Key, absl::AnyInvocable<void()>> events_;
  MonotonicTime now_ = kStart;
  uint64_t count_ = 0;
};

// One partition of __consumer_offsets: what is acknowledged stays, what was under way when the
// leader changed may or may not have been stored, and a deposed leader stores nothing.
class SimLog {
 public:
  using Records = std::vector<GroupLogRecord>;
  using Done = absl::AnyInvocable<void(const absl::Status&)>;

  SimLog(EventQueue* queue, Random* random) : queue_(queue), random_(random) {}

  int32_t epoch() const { return epoch_; }
  const Records& records() const { return records_; }

  void Append(int32_t epoch, Records records, Done done) {
    const Duration delay = std::chrono::microseconds(random_->Between(200, 20'000));
    if (epoch != epoch_) {
      queue_->After(delay, [done = std::move(done)]() mutable { done(absl::AbortedError("")); });
      return;
    }
    auto write = std::make_shared<Write>(Write{std::move(records), std::move(done)});
    under_way_ = write;
    queue_->After(delay, [this, write] {
      if (under_way_ != write) return;
      under_way_ = nullptr;
      Store(write->records);
      write->done(absl::OkStatus());
    });
  }

  void ChangeLeader() {
    ++epoch_;
    auto write = std::exchange(under_way_, nullptr);
    if (write == nullptr) return;
    // A flight is several batches: any of its first records may be all that was stored.
    if (!random_->OneIn(3)) {
      if (random_->OneIn(2)) write->records.resize(random_->Below(write->records.size() + 1));
      Store(write->records);
    }
    // The old leader hears nothing for a while.
    queue_->After(std::chrono::milliseconds(random_->Between(0, 5'000)),
                  [write] { write->done(absl::UnknownError("")); });
  }

  // Keeps the last record of each key, and drops tombstones now and then.
  void Compact() {
    std::set<std::string> seen;
    Records kept;
    for (auto it = records_.rbegin(); it != records_.rend(); ++it) {
      if (!seen.insert(it->key).second && !random_->OneIn(10)) continue;
      if (!it->value.has_value() && random_->OneIn(2)) {
        // Only when nothing older of the key is left.
        const bool has_older =
            std::any_of(std::next(it), records_.rend(),
                        [&](const GroupLogRecord& record) { return record.key == it->key; });
        if (!has_older) continue;
      }
      kept.push_back(*it);
    }
    records_.assign(kept.rbegin(), kept.rend());
  }

 private:
  struct Write {
    Records records;
    Done done;
  };
  void Store(const Records& records) {
    records_.insert(records_.end(), records.begin(), records.end());
  }

  EventQueue* const queue_;
  Random* const random_;
  int32_t epoch_ = 1;
  Records records_;
  std::shared_ptr<Write> under_way_;
};

}  // namespace catamaran::broker
