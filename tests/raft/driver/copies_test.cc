// Copies of a directory that are put back: whoever can know refuses them, and what was committed
// stays. CATAMARAN_DRIVER_SEEDS=first:count runs others than the fixed ones.
#include <cstdio>
#include <cstdlib>

#include "base/error.h"
#include "gtest/gtest.h"
#include "raft/driver/start_history.h"
#include "tests/raft/driver/driver_group.h"

namespace catamaran::raft {
namespace {

using std::chrono::seconds;

// ---- the history alone ----

TEST(StartHistory, KnowsItsStartsAndNoneOfACopys) {
  Random random(1);
  StartHistory original = StartHistory::Parse("");
  uint64_t counter = original.Begin(1, &random);
  counter = original.Begin(counter + 1, &random);
  StartHistory copy = StartHistory::Parse(original.ToText());
  const uint64_t last = original.Begin(counter + 1, &random);
  for (int i = 0; i < 5; ++i) counter = copy.Begin(counter + 1, &random);
  EXPECT_TRUE(original.Includes(last));
  EXPECT_FALSE(copy.Includes(last)) << "however often it was started";
  EXPECT_FALSE(original.Includes(counter));
  EXPECT_FALSE(original.Includes(UINT64_MAX));
}

TEST(StartHistory, StartsOfAnOlderVersionCountAsHad) {
  Random random(2);
  StartHistory history = StartHistory::Parse("");
  const uint64_t first = history.Begin(8, &random);
  EXPECT_GE(first, 8u);
  for (uint64_t before : {0, 1, 7}) EXPECT_TRUE(history.Includes(before)) << before;
  // Two starts by a version that only counts.
  const uint64_t next = history.Begin(first + 3, &random);
  EXPECT_TRUE(history.Includes(first + 1) && history.Includes(first + 2));
  EXPECT_GT(next, first + 2);
}

TEST(StartHistory, StaysSmallAndKeepsTheLatest) {
  Random random(3);
  StartHistory history;
  std::vector<uint64_t> starts;
  for (int i = 0; i < 1'000; ++i) {
    starts.push_back(history.Begin(starts.empty() ? 1 : starts.back() + 1, &random));
    const std::string text = history.ToText();
    ASSERT_LT(text.size(), 2'000u);
    ASSERT_EQ(StartHistory::Parse(text).ToText(), text);
  }
  for (uint64_t start : starts) EXPECT_TRUE(history.Includes(start));
  EXPECT_FALSE(history.Includes(starts.back() - 1)) << "the last ones stand by themselves";
}

TEST(StartHistory, UnreadableTextIsNone) {
  for (const char* text : {"x", "1,x", "5,4", "7-3", "1-2-3", "-", "99999999999999999999"}) {
    EXPECT_EQ(StartHistory::Parse(text).ToText(), "") << text;
  }
}

// ---- groups ----

class CopiesTest : public testing::Test {
 protected:
  void Begin(uint64_t seed) {
    group_ = std::make_unique<DriverGroup>(seed);
    group_->AddFounders(3);
    group_->StartAll();
    ASSERT_TRUE(group_->AwaitProgress());
    ASSERT_TRUE(group_->Await([&] { return group_->Converged(); }));
  }
  SimReplica& at(int index) { return group_->at(index); }

  // As the disk is now, with the process on it or without.
  void Copy(const SimReplica& replica) {
    copy_.disk = std::make_unique<SimStoreDisk>(1);
    *copy_.disk = *replica.disk;
    copy_.disk_used = replica.disk_used;
    copy_.starts = replica.starts;
  }
  void Restart(SimReplica& replica) {
    if (replica.up()) group_->Kill(replica);
    group_->Start(replica);
  }
  void ExpectRefused(SimReplica& replica) {
    ASSERT_TRUE(group_->Await([&] { return !replica.failure.ok(); })) << group_->Describe();
    EXPECT_EQ(ReasonOf(replica.failure), Reason::kDirectoryMismatch) << replica.failure;
    EXPECT_TRUE(replica.raft->status().outdated) << replica.failure;
  }
  // It joins as a new replica, and nothing that was committed has gone.
  void ExpectWellAgain(SimReplica& replica) {
    group_->Kill(replica);
    group_->Wipe(replica);
    for (auto& other : group_->replicas) {
      if (!other->up()) group_->Start(*other);
    }
    ASSERT_TRUE(group_->AwaitProgress()) << group_->Describe();
    ASSERT_TRUE(group_->Await([&] { return group_->Converged(); })) << group_->Describe();
    group_->CheckOutcomes();
  }

  std::unique_ptr<DriverGroup> group_;
  SimReplica copy_;
};

// The copy's next start follows the same one as the original's did, and all processes that met the
// original have ended.
TEST_F(CopiesTest, IsRefusedAlsoWhenAllHaveBeenRestarted) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Begin(seed);
    group_->Kill(at(2));
    Copy(at(2));
    group_->Start(at(2));
    ASSERT_TRUE(group_->Await([&] { return group_->Converged(); }));
    group_->world.RunFor(seconds(3));
    group_->Kill(at(0));
    ASSERT_TRUE(group_->AwaitProgress()) << "1 and 2 know what 0 doesn't";
    group_->Kill(at(1));
    group_->Kill(at(2));
    group_->PutBack(at(2), copy_);
    group_->Start(at(0));
    group_->Start(at(2));
    ExpectRefused(at(2));
    EXPECT_EQ(group_->Leader(), nullptr) << "they would have forgotten what was acknowledged";
    ExpectWellAgain(at(2));
  }
}

TEST_F(CopiesTest, IsRefusedHoweverOftenItWasStartedMeanwhile) {
  for (uint64_t seed = 11; seed <= 20; ++seed) {
    Begin(seed);
    Copy(at(2));
    Restart(at(2));
    ASSERT_TRUE(group_->AwaitProgress());
    group_->world.RunFor(seconds(3));
    for (int i = 0; i < 3; ++i) group_->Kill(at(i));
    group_->PutBack(at(2), copy_);
    for (int i = 0; i < 4; ++i) {
      Restart(at(2));
      group_->world.RunFor(seconds(1));
    }
    group_->Start(at(0));
    ExpectRefused(at(2));
    ExpectWellAgain(at(2));
  }
}

// Its start is the one that comes next, so only the leader knows: from what it had confirmed.
TEST_F(CopiesTest, OfARunningDiskIsRefusedByTheLeader) {
  int refused = 0;
  for (uint64_t seed = 21; seed <= 30; ++seed) {
    Begin(seed);
    SimReplica& follower = group_->Leader() == &at(2) ? at(1) : at(2);
    Copy(follower);
    ASSERT_TRUE(group_->AwaitProgress());
    ASSERT_TRUE(group_->Await([&] { return group_->Converged(); }));
    group_->Kill(follower);
    group_->PutBack(follower, copy_);
    SimReplica* const leader = group_->Leader();
    group_->Start(follower);
    ExpectRefused(follower);
    refused += group_->Leader() == leader ? 1 : 0;
    for (const MemberView& member : leader->raft->status().members) {
      EXPECT_EQ(member.shut_out, member.member.id == follower.id);
    }
    ASSERT_TRUE(group_->AwaitProgress()) << "the others are a majority";
    ExpectWellAgain(follower);
  }
  EXPECT_EQ(refused, 10) << "and goes on leading";
}

// A backup of all of them, made while all were down.
TEST_F(CopiesTest, OfAllAtOnceAreTaken) {
  Begin(31);
  for (int i = 0; i < 3; ++i) group_->Kill(at(i));
  std::vector<SimReplica> copies(3);
  for (int i = 0; i < 3; ++i) {
    Copy(at(i));
    copies[static_cast<size_t>(i)].disk = std::move(copy_.disk);
    copies[static_cast<size_t>(i)].disk_used = true;
    copies[static_cast<size_t>(i)].starts = copy_.starts;
  }
  for (int i = 0; i < 3; ++i) group_->Start(at(i));
  ASSERT_TRUE(group_->AwaitLeader());
  for (int i = 0; i < 3; ++i) group_->Kill(at(i));
  for (int i = 0; i < 3; ++i) group_->PutBack(at(i), copies[static_cast<size_t>(i)]);
  for (int i = 0; i < 3; ++i) group_->Start(at(i));
  ASSERT_TRUE(group_->AwaitProgress()) << group_->Describe();
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(at(i).failure.ok()) << at(i).failure;
}

// As it was in version 0.1.0, which shows that these tests can fail: what was acknowledged goes.
TEST_F(CopiesTest, WithoutAHistoryACopyTakesTheOriginalsPlace) {
  int taken = 0;
  for (uint64_t seed = 41; seed <= 50; ++seed) {
    group_ = std::make_unique<DriverGroup>(seed);
    group_->keeps_starts = false;
    group_->AddFounders(3);
    group_->StartAll();
    ASSERT_TRUE(group_->AwaitProgress());
    Copy(at(2));
    Restart(at(2));
    ASSERT_TRUE(group_->Await([&] { return group_->Converged(); }));
    group_->world.RunFor(seconds(3));
    for (int i = 0; i < 3; ++i) group_->Kill(at(i));
    group_->PutBack(at(2), copy_);
    group_->Start(at(0));
    group_->Start(at(2));
    group_->world.RunFor(seconds(5));
    taken += at(2).failure.ok() && group_->Leader() != nullptr ? 1 : 0;
  }
  EXPECT_GT(taken, 0);
}

}  // namespace
}  // namespace catamaran::raft
