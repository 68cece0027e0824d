// What a coordinator makes of its leaders' reports, and of the workers that the brokers list.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/admin.h"
#include "broker/queue/service/worker_list.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kMinuteMs = 60'000;

// Of a queue with one worker.
std::string HeldUpWith(const std::vector<QueueReport>& reports) {
  InspectedQueue queue;
  queue.workers = QueueWorkers{.streams = 1};
  for (const QueueReport& report : reports)
    queue.partitions.push_back({"t", TopicPartitionId(), report});
  return TotalsOf(queue).held_up;
}

TEST(HeldUpTest, ABacklogCountsOnceItsOldestRecordIsFifteenMinutesOld) {
  QueueReport report = {.counts = {.waiting = 100, .oldest_age_ms = 15 * kMinuteMs - 1}};
  EXPECT_EQ(HeldUpWith({report}), "");
  ++report.counts.oldest_age_ms;
  EXPECT_THAT(HeldUpWith({QueueReport(), report}), testing::HasSubstr("is 15 min old"));
}

TEST(HeldUpTest, AnOldRecordIsNoBacklogWhileAMinuteIsEnoughForTheWaitingOnes) {
  for (int64_t QueueCounts::*const count :
       {&QueueCounts::locked, &QueueCounts::delayed, &QueueCounts::accepted_last_minute,
        &QueueCounts::behind_transactions}) {
    QueueReport report = {.counts = {.waiting = 100, .oldest_age_ms = 60 * kMinuteMs}};
    report.counts.*count = 100;
    EXPECT_EQ(HeldUpWith({report}), "");
    report.counts.*count = 99;
    EXPECT_THAT(HeldUpWith({report}), testing::HasSubstr("is 60 min old"));
  }
}

TEST(HeldUpTest, AnOldRecordAndAYoungBacklogInAnotherPartitionAreNoOldBacklog) {
  const QueueReport old = {.counts = {.locked = 1, .oldest_age_ms = 60 * kMinuteMs}};
  const QueueReport young = {.counts = {.waiting = 100, .oldest_age_ms = kMinuteMs}};
  EXPECT_EQ(HeldUpWith({old, young}), "");
}

TEST(HeldUpTest, ALimitCountsOnceARecordOfItsPartitionIsAMinuteOld) {
  const QueueReport old = {.counts = {.locked = 1, .oldest_age_ms = 5 * kMinuteMs}};
  QueueReport limited = {.counts = {.waiting = 1, .oldest_age_ms = kMinuteMs - 1},
                         .limit = MakeError(Reason::kOverloaded, "At a limit.")};
  EXPECT_EQ(HeldUpWith({old, limited}), "");
  ++limited.counts.oldest_age_ms;
  EXPECT_EQ(HeldUpWith({old, limited}), "At a limit.");
}

TEST(WorkerListTest, ABrokerCountsAtMostFiftyThousandPullersAndListsAThousand) {
  WorkerList list(BrokerId(1));
  MonotonicTime now;
  const auto pull = [&](const std::string& queue, int client) {
    Caller caller;
    caller.address = "ipv4:10.0.0.7:5000";
    caller.client_id = Cat(client);
    list.AddPull(queue, caller, now, Duration(0));
  };
  // The pullers of the queues "a" and "b".
  const auto counts = [&] {
    const std::vector<QueueWorkers> answer = list.Answer({.queues = {"a", "b"}}, now);
    return Cat(answer[0].pullers.size(), " ", answer[1].pullers.size());
  };
  for (int client = 0; client <= 50'000; ++client) pull("a", client);
  pull("b", 0);
  EXPECT_EQ(counts(), "50000 0");
  EXPECT_EQ(list.Answer({.queues = {"a"}, .lists = true}, now)[0].listed.size(), 1'000u);

  now = now + std::chrono::seconds(30);
  pull("a", 7);
  now = now + std::chrono::seconds(30);
  EXPECT_EQ(counts(), "1 0") << "a known one was renewed at the limit";
  pull("b", 0);
  EXPECT_EQ(counts(), "1 1");
}

}  // namespace
}  // namespace catamaran::broker
