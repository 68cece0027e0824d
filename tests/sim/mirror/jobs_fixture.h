// Two clusters whose topic "t" has the queue "q", and a record of what became of its jobs.
#pragma once

#include "base/job_times.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {

class JobsFixture : public MirroringFixture {
 protected:
  struct Job {
    int partition = 0;
    int64_t offset = 0;
    TimestampMs due{0};  // 0: it has no header
    bool is_finished = false;
  };

  explicit JobsFixture(int sources = 1, int targets = 1, uint64_t seed = 1)
      : MirroringFixture(sources, targets, std::nullopt, seed) {
    Set(source, {{"durability", "sync"}});
  }

  static TimestampMs WallOf(SimCluster& side) { return side.At(1).node().clock().WallNow(); }
  static void StepClocks(SimCluster& side, Duration by) {
    for (const auto& each : side.brokers) each->node().clock().JumpWall(by);
  }
  void StepAllClocks(Duration by) {
    for (SimCluster* side : {&source, &target}) StepClocks(*side, by);
  }

  void CreateQueue(SimCluster& side, metadata::ConfigValues settings = {}) {
    settings.insert({{"errors.deadletterqueue.topic.name", ""},
                     {"share.delivery.count.limit", "1000"},
                     {"share.record.lock.duration.ms", "2000"},
                     {"share.retry.backoff.ms", "500"}});
    v1::CreateQueueRequest request;
    request.set_queue("q");
    request.add_topics("t");
    request.mutable_configs()->insert(settings.begin(), settings.end());
    ASSERT_EQ(side.Call(&broker::QueueApi::CreateQueue, request).status(), absl::OkStatus());
  }
  metadata::ConfigValues SettingsAt(SimCluster& side) {
    return side.image()->configs().OfGroup("q").values;
  }

  // One batch, with each job's name and how long it has to wait. nullopt: it gets no header.
  using NewJobs = std::vector<std::pair<std::string, std::optional<Duration>>>;
  void Add(SimCluster& side, const NewJobs& jobs, int partition = 0) {
    BatchBuilder builder({});
    for (const auto& [name, wait] : jobs) {
      const TimestampMs due = wait ? WallOf(side) + *wait / 1ms : TimestampMs(0);
      const std::string text = Cat(due.value());
      std::vector<RecordHeader> headers;
      if (wait.has_value()) headers.push_back({kDeliverAtHeader, text});
      builder.Add(WallOf(side), name, "", headers);
      jobs_[name] = {.partition = partition, .due = due};
    }
    const std::string batch = builder.Build().value();
    absl::StatusOr<int64_t> base = Append(side, batch, partition);
    for (int tries = 0; tries < 60 && !base.ok(); ++tries) {  // after a restart
      Run(1s);
      base = Append(side, batch, partition);
    }
    ASSERT_EQ(base.status(), absl::OkStatus());
    int64_t offset = *base;
    for (const auto& [name, wait] : jobs) jobs_[name].offset = offset++;
  }

  // One pull, whose jobs it returns. OUTCOME_UNSPECIFIED leaves them locked.
  std::vector<std::string> Work(SimCluster& side, int32_t count_max = 100,
                                v1::Settlement::Outcome outcome = v1::Settlement::OUTCOME_ACCEPT) {
    v1::PullRequest pull;
    pull.set_queue("q");
    pull.set_max_records(count_max);
    pull.set_max_wait_ms(500);
    const auto pulled = side.Call(&broker::QueueApi::Pull, pull);
    was_served_ = pulled.ok();
    std::vector<std::string> names;
    if (!pulled.ok()) return names;
    for (const v1::Delivery& each : pulled->deliveries()) {
      const std::string& name = names.emplace_back(each.record().key());
      Job& job = jobs_.at(name);
      EXPECT_LE(job.due, WallOf(side)) << "Q8: job " << name << " is early";
      if (job.is_finished) repeated_.insert(name);
      if (outcome == v1::Settlement::OUTCOME_UNSPECIFIED) continue;
      v1::SettleRequest settle;
      settle.set_queue("q");
      settle.add_settlements()->set_receipt(each.receipt());
      settle.mutable_settlements(0)->set_outcome(outcome);
      const auto settled = side.Call(&broker::QueueApi::Settle, settle);
      EXPECT_EQ(settled.status(), absl::OkStatus());
      job.is_finished |=
          outcome == v1::Settlement::OUTCOME_ACCEPT && settled.ok() && settled->failures().empty();
    }
    return names;
  }

  std::vector<std::string> DueJobs(SimCluster& side) const {
    std::vector<std::string> names;
    for (const auto& [name, job] : jobs_) {
      if (!job.is_finished && job.due <= WallOf(side)) names.push_back(name);
    }
    return names;
  }

  // Works until no job is due and nothing more comes. Returns the names of what came, sorted.
  std::string Drain(SimCluster& side) {
    constexpr int kPullsMax = 60;
    constexpr int kQuietPulls = 6;  // they outlast the lease of an earlier leader
    std::multiset<std::string> names;
    for (int pulls = 0, quiet = 0; pulls < kPullsMax && quiet < kQuietPulls; ++pulls) {
      const std::vector<std::string> some = Work(side);
      names.insert(some.begin(), some.end());
      quiet = was_served_ && some.empty() && DueJobs(side).empty() ? quiet + 1 : 0;
      if (!was_served_) Run(500ms);
    }
    return absl::StrJoin(names, "");
  }

  // Of partition 0: the start, and the offset below which jobs are finished.
  std::string PositionAt(SimCluster& side) {
    v1::DescribeQueueRequest request;
    request.set_queue("q");
    const auto queue = side.Call(&broker::QueueApi::DescribeQueue, request);
    if (!queue.ok()) return queue.status().ToString();
    const v1::QueuePartition& one = queue->partitions(0);
    return Cat(one.start_offset(),
               one.has_finished_jobs() ? Cat(" ", one.finished_jobs().below_offset()) : "");
  }

  std::map<std::string, Job> jobs_;
  std::set<std::string> repeated_;  // came again after they were finished

 private:
  bool was_served_ = false;  // the last pull
};

}  // namespace catamaran::sim
