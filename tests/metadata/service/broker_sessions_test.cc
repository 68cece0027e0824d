#include "metadata/service/broker_sessions.h"

#include <vector>

#include "gtest/gtest.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class SessionsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int32_t id = 1; id <= 3; ++id) machine_.RegisterBroker(id);
  }
  void Begin() { sessions_.Begin(*machine_.image(), now_); }
  void Beat(int32_t id) {
    const MetadataRevision now = machine_.image()->revision();
    sessions_.OnHeartbeat({BrokerId(id), machine_.EpochOf(id), now}, now, now_);
  }
  // Time passes as a controller sees it, in ticks; `beating` send heartbeats.
  std::vector<BrokerId> Run(Duration time, const std::vector<int32_t>& beating) {
    std::vector<BrokerId> ended;
    for (const MonotonicTime end = now_ + time; now_ < end;) {
      now_ = now_ + config_.interval();
      for (int32_t id : beating) Beat(id);
      for (const BrokerSessions::Ended& each : sessions_.Tick(now_)) ended.push_back(each.broker);
      if (!ended.empty()) break;
    }
    return ended;
  }

  Machine machine_;
  SessionConfig config_;
  BrokerSessions sessions_{config_};
  MonotonicTime now_{seconds(100)};
};

TEST_F(SessionsTest, WhoBeatsStaysAndWhoDoesNotEnds) {
  Begin();
  EXPECT_TRUE(Run(seconds(60), {1, 2, 3}).empty());
  const MonotonicTime silent_since = now_;
  EXPECT_EQ(Run(seconds(10), {1, 3}), std::vector<BrokerId>{BrokerId(2)});
  EXPECT_GE(now_ - silent_since, config_.timeout);
  EXPECT_LT(now_ - silent_since, config_.timeout + 2 * config_.interval());
}

TEST_F(SessionsTest, AClosedStreamShortensTheSessionUntilTheNextHeartbeat) {
  Begin();
  ASSERT_TRUE(Run(seconds(1), {1, 2, 3}).empty());
  sessions_.OnStreamClosed(BrokerId(2), now_);
  const MonotonicTime closed = now_;
  EXPECT_EQ(Run(seconds(10), {1, 3}), std::vector<BrokerId>{BrokerId(2)});
  EXPECT_LE(now_ - closed, config_.confirm() + config_.interval());

  sessions_.OnStreamClosed(BrokerId(3), now_);
  Beat(2);
  EXPECT_TRUE(Run(seconds(10), {1, 2, 3}).empty()) << "it has connected again";
}

TEST_F(SessionsTest, ANewControllerFencesNobodyAtOnceButWhomItSawGo) {
  sessions_.OnStreamClosed(BrokerId(1), now_);  // the controller before
  now_ = now_ + milliseconds(300);
  sessions_.OnStreamClosed(BrokerId(3), now_ - seconds(60));  // long ago
  Begin();
  const MonotonicTime began = now_;
  EXPECT_EQ(Run(seconds(10), {2}), std::vector<BrokerId>{BrokerId(1)});
  EXPECT_LE(now_ - began, config_.confirm() + config_.interval());
  machine_.Fence(1);
  sessions_.OnImage(*machine_.image(), now_);
  EXPECT_EQ(Run(seconds(10), {2}), std::vector<BrokerId>{BrokerId(3)});
  EXPECT_GE(now_ - began, config_.timeout);
}

TEST_F(SessionsTest, AControllerThatSleptLetsEverybodySpeakFirst) {
  Begin();
  ASSERT_TRUE(Run(seconds(1), {1, 2, 3}).empty());
  now_ = now_ + seconds(30);  // nobody was heard, since nobody listened
  EXPECT_TRUE(sessions_.Tick(now_).empty());
  EXPECT_TRUE(Run(seconds(10), {1, 2, 3}).empty());
}

// Its disk is full or hangs: it would never learn what it's to lead.
TEST_F(SessionsTest, WhoseMetadataStandStillEnds) {
  Begin();
  const MetadataRevision stuck_at = machine_.image()->revision();
  const auto beat = [&](MetadataRevision current) {
    now_ = now_ + config_.interval();
    Beat(1);
    Beat(3);
    sessions_.OnHeartbeat({BrokerId(2), machine_.EpochOf(2), stuck_at}, current, now_);
    return sessions_.Tick(now_);
  };
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(beat(stuck_at).empty()) << "there is nothing newer";
  const MonotonicTime began = now_;
  std::vector<BrokerSessions::Ended> ended;
  while (ended.empty() && now_ - began < seconds(20)) ended = beat(stuck_at + 1);
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].broker, BrokerId(2));
  EXPECT_GE(now_ - began, config_.timeout);
}

TEST_F(SessionsTest, HeartbeatsOfAnotherLifeCountForNothing) {
  Begin();
  const int64_t old_epoch = machine_.EpochOf(2);
  machine_.RegisterBroker(2);
  sessions_.OnImage(*machine_.image(), now_);
  const MonotonicTime began = now_;
  std::vector<BrokerSessions::Ended> ended;
  while (ended.empty() && now_ - began < seconds(10)) {
    now_ = now_ + config_.interval();
    Beat(1);
    Beat(3);
    sessions_.OnHeartbeat({BrokerId(2), old_epoch, MetadataRevision(1)},
                          machine_.image()->revision(), now_);
    ended = sessions_.Tick(now_);
  }
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].epoch, machine_.EpochOf(2));
  EXPECT_FALSE(sessions_.RevisionOf(BrokerId(2)));
  EXPECT_EQ(sessions_.RevisionOf(BrokerId(1)), machine_.image()->revision());
}

TEST_F(SessionsTest, OnlyUnfencedBrokersHaveSessionsAndOnlyAControllerKeepsThem) {
  EXPECT_TRUE(Run(seconds(10), {}).empty());
  machine_.Fence(2);
  Begin();
  EXPECT_TRUE(Run(seconds(10), {1, 3}).empty());
  machine_.Unfence(2);
  sessions_.OnImage(*machine_.image(), now_);
  EXPECT_EQ(Run(seconds(10), {1, 3}), std::vector<BrokerId>{BrokerId(2)});
  sessions_.End();
  EXPECT_TRUE(Run(seconds(10), {}).empty());
}

// Its image stands still while the metadata goes on.
TEST_F(SessionsTest, AnOldImageIsForgivenWhereOthersWouldBeNoBetter) {
  const auto run = [&](Duration time, DiskPace pace, DiskPace others) {
    Begin();
    const MetadataRevision old = machine_.image()->revision();
    for (const MonotonicTime end = now_ + time; now_ < end;) {
      now_ = now_ + config_.interval();
      const auto beat = [&](int32_t id, MetadataRevision revision, DiskPace of) {
        sessions_.OnHeartbeat({BrokerId(id), machine_.EpochOf(id), revision, {of, seconds(5)}},
                              old + 1, now_);
      };
      beat(1, old + 1, others);
      beat(2, old, pace);
      beat(3, old + 1, others);
      if (!sessions_.Tick(now_).empty()) return true;
    }
    return false;
  };
  EXPECT_TRUE(run(seconds(10), DiskPace::kQuick, DiskPace::kQuick));
  EXPECT_TRUE(run(seconds(10), DiskPace::kSlow, DiskPace::kQuick)) << "others can lead";
  EXPECT_FALSE(run(seconds(10), DiskPace::kSlow, DiskPace::kSlow));
  ASSERT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok());
  ASSERT_TRUE(machine_.Run(MarkSlowDisksCommand{{BrokerId(2)}}).ok());
  EXPECT_FALSE(run(seconds(10), DiskPace::kSlow, DiskPace::kQuick)) << "others lead already";
  EXPECT_TRUE(run(seconds(60), DiskPace::kSlow, DiskPace::kQuick)) << "it hangs";
}

}  // namespace
}  // namespace catamaran::metadata
