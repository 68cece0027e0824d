// LedQueueTest for a queue that obeys the times in headers, with a worker that waits.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "tests/broker/queue/fixture.h"

namespace catamaran::broker {

class JobsTest : public LedQueueTest {
 protected:
  struct Job {
    std::vector<std::pair<std::string, std::string>> headers = {};
    std::string key = "k";
  };

  void SetUp() override {
    LedQueueTest::SetUp();
    Configure({{"share.times", "headers"}});
  }
  void Reconfigure(metadata::ConfigValues values) {
    Configure(std::move(values));
    queue_->FollowMetadata();
  }
  void KeepDeadLetters() {
    Configure({{"errors.deadletterqueue.topic.name", "dead"},
               {"errors.deadletterqueue.copy.record.enable", "true"}});
  }

  TimestampMs WallIn(Duration time) { return Now().wall + time / std::chrono::milliseconds(1); }
  static Job DueAt(TimestampMs time, std::string key = "k") {
    return {{{"catamaran.deliver-at", Cat(time.value())}}, std::move(key)};
  }
  Job DueIn(Duration time, std::string key = "k") { return DueAt(WallIn(time), std::move(key)); }
  Job ExpiringIn(Duration time, Job job) {
    job.headers.emplace_back("catamaran.expire-at", Cat(WallIn(time).value()));
    return job;
  }
  // One batch.
  void WriteJobs(const std::vector<Job>& jobs, std::optional<TimestampMs> timestamp = {}) {
    BatchBuilder builder({});
    for (const Job& job : jobs) {
      std::vector<RecordHeader> headers;
      for (const auto& [name, value] : job.headers) headers.push_back({name, value});
      builder.Add(timestamp.value_or(Now().wall), job.key, "value", headers);
    }
    Append(*builder.Build(), std::ssize(jobs));
  }

  // A worker that asks once, as holder 9, and waits for up to 12 hours.
  Later<AcquireAnswer> StartWaiting(Form form = Form::kRecords) {
    const auto later = std::make_shared<Later<AcquireAnswer>::element_type>();
    queue_->Acquire(std::make_shared<PendingAcquire>(PendingAcquire{
        {"q", Holder(9), {id_}, form, 100, 1 << 20, std::chrono::hours(12)}, Into(later)}));
    return later;
  }
  // The first offset that it gets within `time`, or -1.
  int64_t Arrival(const Later<AcquireAnswer>& later, Duration time) {
    if (!world_.RunUntil([&] { return later->has_value(); }, time)) return -1;
    const std::vector<AcquiredPartition>& got = (**later)->partitions;
    return got.empty() ? -1 : got[0].ranges.at(0).first.value();
  }
  // Accepts all that it can get now, and returns the offsets.
  std::vector<int64_t> WorkOff(Form form = Form::kBatches) {
    std::vector<int64_t> offsets;
    for (AcquireAnswer answer; !(answer = Acquire(8, 500, form)).partitions.empty();) {
      for (const AcquiredRange& range : answer.partitions[0].ranges) {
        EXPECT_EQ(Settle(8, range.first.value(), range.end.value() - 1, Verdict::kAccept), "OK");
        for (Offset at = range.first; at < range.end; at += 1) offsets.push_back(at.value());
      }
    }
    return offsets;
  }
  // Returns the report once the queue has read ahead, and has stored that.
  QueueReport Settled() {
    Inspect();
    world_.RunFor(std::chrono::seconds(1));
    return Inspect();
  }
  void ResetTo(Offset start, FinishedJobs finished = {}) {
    const ResetQueueCommand reset = {
        .group = "q", .starts = {{id_, start}}, .finished = {{id_, finished}}};
    ASSERT_TRUE(keeper_.Decide(reset, Now()).ok());
    Inspect();
  }
};

}  // namespace catamaran::broker
