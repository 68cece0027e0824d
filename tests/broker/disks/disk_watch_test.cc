// A broker's disk in virtual time: what its reports say when syncs take longer, with and without
// anything to store.
#include "broker/disks/disk_watch.h"

#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_file_system.h"

namespace catamaran::broker {
namespace {

using metadata::DiskPace;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class DiskWatchTest : public ::testing::Test {
 protected:
  void SetUp() override {
    DiskWatchOptions options;
    options.clock = &node_.clock();
    options.pool = pool_.get();
    options.fs = &disk_;
    options.tell = [this](const std::string& text) { news_.push_back(text); };
    watch_ = std::make_unique<DiskWatch>(std::move(options));
  }
  void TearDown() override { node_.Kill(); }

  // Heartbeats go on.
  void RunFor(Duration time) {
    for (const MonotonicTime end = world_.Now() + time; world_.Now() < end;) {
      watch_->Look(executor_.get());
      world_.RunFor(milliseconds(200));
    }
  }
  void Sync() {
    watch_->pool()->Submit(
        IoLane::kSync, [] {}, executor_.get(), [] {});
  }

  sim::World world_{1};
  sim::SimFileSystem disk_{1};
  sim::SimNode node_{world_, "broker"};
  std::unique_ptr<Executor> executor_ = node_.MakeExecutor("metadata");
  std::unique_ptr<IoPool> pool_ = node_.MakeIoPool();
  std::vector<std::string> news_;
  std::unique_ptr<DiskWatch> watch_;
};

TEST_F(DiskWatchTest, OneWriteIsEnoughToFindASlowDiskAndNoneToSeeItQuickAgain) {
  watch_->Start();
  node_.SlowSyncs(seconds(1));
  RunFor(seconds(60));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kQuick) << "nothing waits for it";
  Sync();
  RunFor(seconds(8));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kSlow);
  EXPECT_NEAR(static_cast<double>(watch_->Latency() / milliseconds(1)), 1'000, 50);
  EXPECT_THAT(news_, ElementsAre(HasSubstr("a sync takes 1")));
  RunFor(seconds(60));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kSlow);

  node_.SlowSyncs(Duration(0));
  RunFor(seconds(15));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kSlow);
  RunFor(seconds(6));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kQuick);
  EXPECT_EQ(news_.size(), 2U);
  EXPECT_TRUE(disk_.List("")->empty()) << "the probe's file has no name";
}

TEST_F(DiskWatchTest, SyncsOfTheStartDoNotCount) {
  node_.SlowSyncs(seconds(30));
  Sync();
  RunFor(seconds(20));
  watch_->Start();
  RunFor(seconds(20));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kQuick);
}

TEST_F(DiskWatchTest, WhereNoProbeCanBeWrittenTheDiskCountsAsQuickAfterAWhile) {
  watch_->Start();
  node_.SlowSyncs(seconds(5));
  Sync();
  RunFor(seconds(6));
  ASSERT_EQ(watch_->Report().pace, DiskPace::kSlow);
  node_.SlowSyncs(Duration(0));
  disk_.SetFaults({.write_error = 1, .metadata_error = 1});
  RunFor(seconds(30));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kQuick);
}

TEST_F(DiskWatchTest, AReadThatHangsMakesTheDiskSlow) {
  watch_->Start();
  const auto hang_for = [this](Duration time) {
    for (disk_.hung_read = {}; disk_.hung_read < time; disk_.hung_read += milliseconds(200))
      RunFor(milliseconds(200));
    disk_.hung_read = {};
  };
  for (int i = 0; i < 10; ++i) hang_for(seconds(2));
  EXPECT_THAT(news_, ElementsAre());
  hang_for(seconds(5));
  EXPECT_THAT(news_, ElementsAre(HasSubstr("a read takes 4 s")));
  RunFor(seconds(25));
  EXPECT_EQ(watch_->Report().pace, DiskPace::kQuick);
}

}  // namespace
}  // namespace catamaran::broker
