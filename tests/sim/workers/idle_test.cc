// What Receive streams do while their queue has no records. Broker 1 serves them, and must forward.
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <vector>

#include "tests/sim/workers/fixture.h"

namespace catamaran::sim {
namespace {

using IdleReceiveTest = WorkersFixture;

TEST_F(IdleReceiveTest, AStreamRarelyAsksItsLeadersAndStillGetsARecordAtOnce) {
  const auto calls = std::make_shared<int>(0);
  At(1).BeforeCalls(
      [calls](broker::Method method) { *calls += method == broker::Method::kAcquireRecords; });
  At(1).StopCleanly([] {});
  ASSERT_TRUE(
      world_.RunUntil([&] { return At(1).state() == SimBroker::State::kDown; }, seconds(60)));
  At(1).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  ASSERT_TRUE(world_.RunUntil([&] { return At(1).state() == SimBroker::State::kUp; }, seconds(60)));
  Run(2);
  CreateQueue({2, 3});
  StreamWorker worker = Open(1, 1);
  Run(10);

  *calls = 0;
  Run(300);
  EXPECT_EQ(*calls, 2) << "one to each leader";
  Produce(1, 1);
  EXPECT_TRUE(world_.RunUntil([&] { return !worker.Read().empty(); }, seconds(1)));
}

TEST_F(IdleReceiveTest, ADelayThatBeginsDuringALongWaitIsReported) {
  CreateQueue({2});
  Change(metadata::UpdateConfigCommand{.set = {{"share.partition.max.record.locks", "1"}},
                                       .group = "q"});
  StreamWorker worker = Open(1, 9);
  Run(40);
  EXPECT_EQ(worker.Delay(), "");
  Produce(0, 2);
  Run(40);
  EXPECT_EQ(worker.Delay(), "OVERLOADED");
}

TEST_F(IdleReceiveTest, StreamsShareTheWakeUpsForTheirSignsOfLife) {
  using std::chrono::milliseconds;
  constexpr size_t kStreams = 20;
  CreateQueue({2});
  std::vector<StreamWorker> workers;
  for (size_t i = 0; i < kStreams; ++i) {
    workers.push_back(Open(1, 1));
    world_.RunFor(milliseconds(250));  // this spreads them evenly over the interval
  }
  const auto moments = std::make_shared<std::set<int64_t>>();
  for (StreamWorker& worker : workers) {
    worker.writer->signs_of_life.clear();
    worker.writer->on_send = [this, moments](const v1::ReceiveResponse&) {
      moments->insert(world_.Now().since_start / milliseconds(100));
    };
  }
  Run(50);
  for (const StreamWorker& worker : workers) {
    EXPECT_NEAR(static_cast<double>(worker.writer->signs_of_life.size()), 10, 1);
  }
  EXPECT_LE(moments->size(), 100u) << "on their own, they would need 200";
}

}  // namespace
}  // namespace catamaran::sim
