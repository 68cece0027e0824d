// Batches that can wait share one write, once the log's earlier ones are committed.
#include <string>
#include <vector>

#include "base/error.h"
#include "broker/replica/core/replica_limits.h"
#include "gtest/gtest.h"
#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

// Starts with one batch that is written and not committed.
class ReplicaGatherTest : public testing::Test {
 protected:
  ReplicaGatherTest() {
    pair_.Configure({});
    pair_.Admit();
    pair_.far_apart = true;
    pair_.can_wait = true;
    Produce();
  }
  void Produce(Acks acks = Acks::kAll, size_t bytes = 1) {
    const auto note = [this](const absl::StatusOr<ProduceOutcome>& outcome) {
      if (outcome.ok()) return offsets_.push_back(outcome->appended.base_offset.value());
      failures_.push_back(ReasonOf(outcome.status()));
    };
    pair_.Produce("k", std::string(bytes, 'v'), note, acks);
    pair_.Settle();
  }
  int64_t Written() { return pair_.core(kFirst).log()->end().value(); }

  Pair pair_;
  std::vector<int64_t> offsets_;
  std::vector<Reason> failures_;
};

TEST_F(ReplicaGatherTest, TheyGoToTheFollowerInOneMessageAndKeepTheirOrder) {
  int messages = 0;
  pair_.on_copies = [&messages](size_t bytes) { messages += bytes > 0 ? 1 : 0; };
  for (int i = 0; i < 3; ++i) Produce();
  EXPECT_EQ(Written(), 1);
  pair_.Run(4, milliseconds(1));
  EXPECT_EQ(offsets_, (std::vector<int64_t>{0, 1, 2, 3}));
  EXPECT_EQ(messages, 2);
}

TEST_F(ReplicaGatherTest, ABatchThatCannotWaitTakesThemAlong) {
  Produce();
  pair_.can_wait = false;
  Produce();
  EXPECT_EQ(Written(), 3);
}

TEST_F(ReplicaGatherTest, OnlyAcksAllWaitsForFollowers) {
  Produce(Acks::kLeader);
  EXPECT_EQ(offsets_, std::vector<int64_t>{1});
  Produce(Acks::kNone);
  EXPECT_EQ(Written(), 3);
}

TEST_F(ReplicaGatherTest, EnoughBytesDoNotWait) {
  Produce(Acks::kAll, kGatheredBytesMax / 2);
  EXPECT_EQ(Written(), 1);
  Produce(Acks::kAll, kGatheredBytesMax / 2);
  EXPECT_EQ(Written(), 3);
}

TEST_F(ReplicaGatherTest, TheyAreWrittenWhenALostFollowerLeavesTheInSyncSet) {
  Produce();
  pair_.Connect(false);
  EXPECT_EQ(Written(), 1);
  pair_.Tell(kFirst, /*both=*/false);
  EXPECT_EQ(offsets_, (std::vector<int64_t>{0, 1}));
}

TEST_F(ReplicaGatherTest, AtTheirDeadlineTheyAreRejected) {
  Produce();
  pair_.Connect(false);
  pair_.Run(1, seconds(5));
  EXPECT_EQ(failures_, (std::vector{Reason::kDeadlineExceeded, Reason::kOutcomeUnknown}));
  EXPECT_EQ(Written(), 1);
}

TEST_F(ReplicaGatherTest, ADeposedLeaderRejectsThem) {
  Produce();
  pair_.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(failures_, (std::vector{Reason::kNotLeader, Reason::kOutcomeUnknown}));
}

}  // namespace
}  // namespace catamaran::broker
