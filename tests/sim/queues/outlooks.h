// What each broker went by at each moment: its wall clock, whether it trusted that, the queue's
// settings, and which partitions it led by its own metadata. Pure; job_trial.h fills it.
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "tests/sim/queues/jobs.h"

namespace catamaran::sim::queues {

struct Outlook {
  Rules rules;
  std::set<TopicPartitionId> led;
  bool trusts_clock = true;
  bool operator==(const Outlook&) const = default;
};

// What leaders might have done with a record.
struct Chances {
  bool lock = false;
  bool expire = false;
  bool refuse = false;  // for an invalid time
  bool filter = false;
  // Why one of them couldn't lock it.
  bool is_early = false;
  bool is_in_doubt = false;

  bool die() const { return expire || refuse; }
  bool end() const { return die() || filter; }
};

// The chronicle owns it. It has each value that a broker can have read from its clock, so its
// answers are exact to the millisecond.
class Outlooks {
 public:
  // From now on, the broker has this outlook, or its clock was set.
  void Begin(size_t broker, const Outlook& outlook);
  // After each event, and after Begin.
  void Note(size_t broker, MonotonicTime now, int64_t wall);

  // From `from` to `to`, in true time.
  Chances ChancesOf(const Label& label, TopicPartitionId partition, MonotonicTime from,
                    MonotonicTime to) const;
  bool HasHad(bool obeys_headers) const;

 private:
  struct Reading {
    MonotonicTime at;  // when the clock first showed it
    int64_t wall = 0;
  };
  struct Stint {
    Outlook outlook;
    std::vector<Reading> readings = {};  // Invariant: they rise; none if it leads nothing
    MonotonicTime until = {};
  };

  std::vector<std::deque<Stint>> stints_;  // by broker, in the order of time
};

}  // namespace catamaran::sim::queues
