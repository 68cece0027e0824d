#include "tests/sim/queues/job_trial.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/clocks/clock_watch.h"
#include "tests/sim/queues/checker.h"

namespace catamaran::sim::queues {
namespace {

using broker::ToMillis;

constexpr Duration kJobsDoneWithin = std::chrono::seconds(300);
// Brokers notice a larger step, and compare their clocks again.
constexpr int64_t kUnnoticedStepMs = 300'000;
// For the workers' last short requests, and their answers.
constexpr Duration kSilenceAfter = std::chrono::seconds(2);
// A leader with waiting workers looks at its wall clock so often.
constexpr Duration kStepSeenWithin = std::chrono::seconds(1);

int64_t WallAheadMs(const SimClock& clock) {
  return clock.WallNow().value() - ToMillis(clock.Now().since_start);
}

}  // namespace

JobTrial::JobTrial(Chronicle* chronicle, Operator* user, const Trial::Brokers* brokers,
                   Trial::RunUntil run_until)
    : chronicle_(*chronicle),
      operator_(*user),
      brokers_(*brokers),
      run_until_(std::move(run_until)),
      world_(*chronicle->world.world),
      random_(chronicle->job_random.Fork()) {
  for (const auto& broker : brokers_) {
    const int64_t ahead_ms = WallAheadMs(broker->node().clock());
    chronicle_.outlooks.Begin(looks_.size(), {});
    looks_.push_back({ahead_ms, ahead_ms});
  }
  if (chronicle_.plan.jobs.step_mean != Duration(0)) StepLater();
}

// ---- clocks ----

void JobTrial::Observe() {
  for (size_t index = 0; index < brokers_.size(); ++index) Observe(index);
}

void JobTrial::Observe(size_t index) {
  SimBroker& broker = *brokers_[index];
  Look& look = looks_[index];
  const MonotonicTime mono = broker.node().clock().Now();
  const TimestampMs wall = broker.node().clock().WallNow();
  const int64_t ahead_ms = wall.value() - ToMillis(mono.since_start);
  // The two clocks are rounded separately.
  bool has_changed = std::abs(ahead_ms - look.ahead_ms) > 1;
  if (has_changed) look.ahead_ms = ahead_ms;

  const metadata::ImageRef image = broker.metadata() ? broker.metadata()->image() : nullptr;
  if (image != look.image) {
    ++images_seen_;
    look.image = image;
    Outlook outlook{.trusts_clock = look.outlook.trusts_clock};
    if (image != nullptr) {
      outlook.rules = Rules::From(image->shared_configs()->OfGroup(kQueue).values);
      // Also of partitions that the operator doesn't know of yet.
      for (const TopicPlan& planned : chronicle_.plan.topics) {
        const metadata::TopicRef topic = image->FindTopic(planned.name);
        for (size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
          if (topic->partitions[i].leader != broker.id()) continue;
          outlook.led.insert({topic->id, PartitionIndex(static_cast<int32_t>(i))});
        }
      }
    }
    has_changed |= std::exchange(look.outlook, outlook) != outlook;
  }
  auto* const node = broker.broker_node();
  const bool trusts = node == nullptr || node->context().clock_watch->IsTrusted(mono, wall);
  if (std::exchange(look.outlook.trusts_clock, trusts) != trusts) {
    has_changed = true;
    if (!trusts && !look.outlook.led.empty()) chronicle_.Count("leader doubts its clock");
  }
  if (has_changed) chronicle_.outlooks.Begin(index, look.outlook);
  chronicle_.outlooks.Note(index, world_.Now(), wall.value());
}

void JobTrial::StepLater() {
  const Duration wait(random_.Between(0, 2 * chronicle_.plan.jobs.step_mean.count()));
  world_.Schedule(world_.Now() + wait, "clock step", [this] {
    if (chronicle_.is_calm) return;
    StepLater();
    SimBroker* const broker =
        random_.OneIn(3) ? nullptr : brokers_[random_.Below(brokers_.size())].get();
    const bool is_large = random_.OneIn(4);
    int64_t ms = is_large ? random_.Between(kUnnoticedStepMs + 1'000, 4 * kUnnoticedStepMs)
                          : random_.Between(5, 4'000);
    if (random_.OneIn(2)) ms = -ms;
    chronicle_.Count(absl::StrCat(is_large ? "large" : "small", " step of a clock ",
                                  ms > 0 ? "forward" : "backward"));
    Step(broker, ms);
    if (!is_large) return;
    const std::chrono::milliseconds lasts(random_.Between(1, 5'000));
    world_.Schedule(world_.Now() + lasts, "clock step back", [this, broker, ms] {
      if (!chronicle_.is_calm) Step(broker, -ms);
    });
  });
}

void JobTrial::Step(SimBroker* broker, int64_t ms) {
  world_.Trace(absl::StrCat("! the clock of ", broker == nullptr ? "each broker" : broker->host(),
                            " steps by ", ms, " ms"));
  for (const auto& each : brokers_) {
    if (broker != nullptr && broker != each.get()) continue;
    each->node().clock().JumpWall(std::chrono::milliseconds(ms));
  }
}

void JobTrial::SetClocksRight() {
  for (size_t index = 0; index < brokers_.size(); ++index) {
    SimBroker* const broker = brokers_[index].get();
    const int64_t ms = looks_[index].right_ahead_ms - WallAheadMs(broker->node().clock());
    if (std::abs(ms) > 1) Step(broker, ms);
  }
}

int64_t JobTrial::EarliestWall() const {
  int64_t wall = INT64_MAX;
  for (const auto& each : brokers_) wall = std::min(wall, each->node().clock().WallNow().value());
  return wall;
}

// ---- after the faults ----

bool JobTrial::Pass(Duration time) {
  return !run_until_([] { return false; }, time);
}

void JobTrial::Finish() {
  if (!AwaitOnlyFarJobs()) return;
  chronicle_.is_silent = true;
  if (!Pass(kSilenceAfter)) return;
  TryInSilence(/*steps=*/false);
  if (chronicle_.plan.jobs.can_step_clocks && rules().obeys_headers) TryInSilence(/*steps=*/true);
  chronicle_.is_silent = false;
  int64_t last = 0;
  for (const Job& job : chronicle_.jobs) {
    if (job.label.is_far()) last = std::max(last, job.label.deliver_at);
  }
  if (last != 0) Step(nullptr, last - EarliestWall());
}

bool JobTrial::AwaitOnlyFarJobs() {
  std::string held_up = "the queue isn't described";
  for (const MonotonicTime end = world_.Now() + kJobsDoneWithin; world_.Now() < end;) {
    const auto is_described = std::make_shared<bool>(false);
    operator_.Inspect([is_described] { *is_described = true; });
    run_until_([&] { return *is_described; }, kJobsDoneWithin);
    if (*is_described) held_up = WhatIsHeldUp(&chronicle_, rules(), EarliestWall());
    if (held_up.empty()) return true;
    if (!Pass(std::chrono::seconds(1))) return false;
  }
  chronicle_.Violate("Q11: after the last fault " + held_up);
  return false;
}

// A read, a write for the lease and a few calls, of which several can meet a spike.
Duration JobTrial::LatenessMax() const {
  const Plan& plan = *chronicle_.world.plan;
  Duration most = std::chrono::milliseconds(100) + 20 * plan.links.delay_max;
  most += 3 * plan.broker_node.io.spike;
  if (plan.links.spike_probability > 0) most += 3 * plan.links.spike;
  // A broken connection is opened again after a pause.
  if (plan.links.reset_probability > 0) most += std::chrono::seconds(2);
  return most;
}

// Writes one job while the workers only wait, and lets its time come, or steps the clocks to it.
void JobTrial::TryInSilence(bool steps) {
  const uint64_t images_before = images_seen_;
  const int64_t now = EarliestWall();
  // Also for longer than a leader keeps what it has read.
  const int64_t wait_ms =
      steps ? random_.Between(60'000, kUnnoticedStepMs - 10'000) : random_.Between(500, 6'500);
  Job* const job = chronicle_.NewJob(chronicle_.AnyPartition(random_), random_);
  job->key = absl::StrCat("alone", job->number);
  job->is_poisoned = false;
  job->label = LabelFor(now, now + wait_ms);
  operator_.Write(job);
  if (!run_until_([job] { return job->is_stored; }, std::chrono::seconds(3))) return;
  const Terms terms = TermsUnder(rules(), job->label);
  if (steps) {
    if (!Pass(std::chrono::milliseconds(random_.Between(0, 1'500)))) return;
    Step(nullptr, terms.due - EarliestWall());
  }
  run_until_([&] { return EarliestWall() >= terms.due; }, kJobsDoneWithin);
  const Duration most = LatenessMax() + (steps ? kStepSeenWithin : Duration(0));
  if (run_until_([job] { return !job->deliveries.empty(); }, most)) {
    return chronicle_.Count(steps ? "job in silence after a step" : "job in silence");
  }
  // The faults can have left a worker's connection dead. Then it waits at no broker until its
  // timeout.
  if (chronicle_.open_request.use_count() == 1) return chronicle_.Count("silence without a worker");
  // A spike has made the cluster change, which is a fault, or the job's expiry was very short.
  if (images_seen_ != images_before || EarliestWall() >= terms.expires) return;
  chronicle_.Blame(*job, absl::StrCat("Q9: no waiting worker gets a due job within ",
                                      ToMillis(most), " ms", steps ? " of a step" : ""));
}

}  // namespace catamaran::sim::queues
