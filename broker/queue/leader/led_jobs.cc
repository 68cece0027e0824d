// LedPartition: the clock and the limits for jobs with times, and what it reports about them.
#include <algorithm>
#include <chrono>
#include <cstdlib>

#include "base/duration_text.h"
#include "base/periodic.h"
#include "base/text.h"
#include "broker/queue/leader/led_partition.h"

namespace catamaran::broker {
namespace {

// Nothing reports a step of the wall clock, its confirmation, or room that another partition frees.
// So while workers wait, the partition looks so often.
constexpr Duration kWallClockLookInterval = std::chrono::seconds(1);
constexpr int64_t kJobTimerMsMax = 3'600'000;
// Producers' clocks can be a little ahead.
constexpr int64_t kFutureTimestampMs = 60'000;
constexpr int64_t kScheduleWarningPercent = 80;
constexpr int64_t kOneDayMs = 86'400'000;

std::string WaitInWords(int64_t ms) {
  constexpr int64_t kCenturyMs = 100 * kJobWaitMsMax;
  return InWords(std::chrono::milliseconds(std::min(ms, kCenturyMs)));
}

}  // namespace

void LedPartition::Tick() {
  if (!config_->jobs.any()) return session_.core->Tick(now_);
  HoldScheduleRoom(session_.core->runs().scheduled_count());
  session_.core->Tick(now_, {home_->seams->TrustsClock(now_), retention_ms_,
                             home_->schedule_room->RoomOf(session_.owner)});
}

void LedPartition::WakeForJobs(bool is_wanted) {
  const std::optional<TimestampMs> due = session_.core->next_due();
  if (!due.has_value()) return;
  if (is_wanted) WakeBy(NextPeriod(now_.mono, kWallClockLookInterval));
  if (!session_.core->circumstances().trusts_clock) return;
  const int64_t left_ms = std::clamp<int64_t>(*due - now_.wall, 0, kJobTimerMsMax);
  WakeBy(std::max(now_.mono + std::chrono::milliseconds(left_ms), session_.core->wakes_from()));
}

void LedPartition::HoldScheduleRoom(int64_t records) {
  const int64_t growth = records - std::exchange(session_.schedule_held, records);
  if (growth != 0) home_->schedule_room->Add(session_.owner, growth);
}

std::string LedPartition::FullestScheduleLimit(int64_t percent) const {
  struct Use {
    int64_t used = 0;
    int64_t limit = 0;
    const char* whose = "";
    const char* advice = "";
  };
  const ScheduleRoom& room = *home_->schedule_room;
  const Use uses[] = {{session_.core->runs().scheduled_count(), kScheduledPerPartitionMax,
                       "The partition has", "Spread the jobs over more partitions."},
                      {room.used(), room.limit(), "The queues at the partition's leader have",
                       "Spread the partitions over more brokers."},
                      {session_.owner.empty() ? 0 : room.owners().Used(session_.owner),
                       std::max<int64_t>(room.owners().budget(), 1),
                       "The queues of this queue's owner at the partition's leader have",
                       "Spread the partitions over more brokers, or raise limits.user_percent."}};
  const Use& fullest = *std::max_element(
      std::begin(uses), std::end(uses),
      [](const Use& a, const Use& b) { return a.used * b.limit < b.used * a.limit; });
  if (fullest.used * 100 < fullest.limit * percent) return "";
  return Cat(fullest.whose, " ", fullest.used, " scheduled records, and the limit is ",
             fullest.limit, ". ", fullest.advice);
}

std::string LedPartition::WhyJobsWait() const {
  const QueuePartitionCore& core = *session_.core;
  if (!core.next_due().has_value()) return "";
  const std::string name = Cat(topic_, "-", id_.partition.value());
  if (!core.circumstances().trusts_clock) {
    return Cat("Records of ", name, " with times wait, since the clock of broker ",
               home_->self.value(),
               " differs from those of the other brokers, or isn't compared with them yet. If that "
               "lasts, set the clocks.");
  }
  const Obstacle* const obstacle = core.obstacle();
  if (obstacle == nullptr) return "";
  if (obstacle->kind == Obstacle::Kind::kRoom) {
    return Cat("The queue begins no records of ", name, " from offset ", obstacle->offset.value(),
               " on until scheduled ones are finished. ", FullestScheduleLimit(0));
  }
  const int64_t ahead_ms = obstacle->due - now_.wall - config_->jobs.delay_ms;
  if (ahead_ms < kFutureTimestampMs) return "";
  return Cat("The records of ", name, " wait behind offset ", obstacle->offset.value(),
             ", whose timestamp is ", WaitInWords(ahead_ms),
             " ahead. Check the clock of its producer.");
}

bool LedPartition::IsRecent(TimestampMs time) const {
  return time > TimestampMs(0) &&
         std::abs(now_.wall - time) < kLossNamedFor / std::chrono::milliseconds(1);
}

std::string LedPartition::WhyJobsAreAtRisk(const QueueCounts& counts) const {
  if (!config_->jobs.any()) return "";
  const std::string name = Cat(topic_, "-", id_.partition.value());
  std::string all = WhyJobsWait();
  const auto add = [&all](const std::string& more) { all += Cat(all.empty() ? "" : " ", more); };
  const Obstacle* const obstacle = session_.core->obstacle();
  if (const std::string full = FullestScheduleLimit(kScheduleWarningPercent);
      !full.empty() && session_.core->runs().scheduled_count() > 0 &&
      (obstacle == nullptr || obstacle->kind != Obstacle::Kind::kRoom)) {
    add(Cat("The queue will soon begin no more records of ", name, ". ", full));
  }
  if (retention_ms_ >= 0 && counts.longest_wait_ms > retention_ms_) {
    add(Cat("Records of ", name, " wait for up to ", WaitInWords(counts.longest_wait_ms),
            ", but the topic can delete them after ", WaitInWords(retention_ms_),
            ". Run 'catamaran topic alter ", topic_,
            " --set retention.ms=", counts.longest_wait_ms / kOneDayMs + 2, "d'."));
  }
  const DroppedJobs& dropped = session_.core->dropped_jobs();
  if (!IsRecent(dropped.invalid_at)) return all;
  if (dropped.invalid == 0 && counts.dead + counts.dying > 0) {
    add(Cat("Records of ", name, " have died of an invalid time. The time of the last one ",
            ExplainTimeFault(dropped.fault)));
  } else if (dropped.invalid > 0) {
    add(Cat("The queue has no topic for dead letters, and has dropped ", dropped.invalid,
            dropped.invalid == 1 ? " record of " : " records of ", name,
            " with an invalid time. The time of the last one ", ExplainTimeFault(dropped.fault)));
  }
  return all;
}

}  // namespace catamaran::broker
