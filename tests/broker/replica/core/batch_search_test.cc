#include "broker/replica/core/batch_search.h"

#include "gtest/gtest.h"
#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

TEST(BatchSearchTest, AsksAgainWithTheEpochThatADamagedReplicaKnows) {
  ReplicaState replica{.self = kFirst};
  replica.partition.leader = kFirst;
  replica.partition.replicas = {kFirst, kSecond, BrokerId(3)};
  const BatchRequest request{.from = Offset(6), .mark = {LeaderEpoch(2), Offset(20)}};
  const auto last = [&] {
    return std::get<BatchRequest>(replica.Out().messages.back().message.body);
  };
  BatchSearch search;
  search.Ask(replica, request);
  const LogMark closer{LeaderEpoch(0), Offset(9)};
  ASSERT_TRUE(search.Take(
      replica, kSecond,
      {.session = last().session, .verdict = BatchAnswer::Verdict::kDamaged, .mark = closer}));
  search.Ask(replica, request);
  EXPECT_EQ(last().mark, request.mark) << "that epoch can be an older copy's";
  ASSERT_TRUE(search.Take(replica, BrokerId(3), {last().session, BatchAnswer::Verdict::kCutOff}));
  ASSERT_EQ(search.Awaited(replica).size(), 2u);
  search.Ask(replica, request);
  EXPECT_EQ(last().mark, closer);
}

// It can vouch for its batches once it has filled its own hole. The third one might never answer.
TEST(BatchSearchTest, AReplicaThatHasOfferedAMarkIsAskedAgain) {
  ReplicaState replica{.self = kFirst};
  replica.partition.leader = kFirst;
  replica.partition.replicas = {kFirst, kSecond, BrokerId(3)};
  const BatchRequest request{.from = Offset(6), .mark = {LeaderEpoch(2), Offset(20)}};
  BatchSearch search;
  search.Ask(replica, request);
  const auto sent = std::get<BatchRequest>(replica.Out().messages.back().message.body);
  ASSERT_TRUE(search.Take(replica, kSecond,
                          {.session = sent.session,
                           .verdict = BatchAnswer::Verdict::kDamaged,
                           .mark = {LeaderEpoch(0), Offset(9)}}));
  replica.Out().messages.clear();
  search.Ask(replica, request);
  ASSERT_EQ(replica.Out().messages.size(), 2u);
  EXPECT_EQ(replica.Out().messages.back().to, kSecond);
}

// The scrub asks for offset 2 while the hole at 6 waits for an answer.
TEST(BatchSearchTest, TakesNoAnswerOfAnotherSearch) {
  ReplicaState replica{.self = kFirst};
  replica.partition.leader = kFirst;
  replica.partition.replicas = {kFirst, kSecond};
  BatchSearch hole;
  BatchSearch scrub;
  hole.Ask(replica, {.from = Offset(6)});
  scrub.Ask(replica, {.from = Offset(2)});
  hole.Ask(replica, {.from = Offset(6)});
  const auto request = std::get<BatchRequest>(replica.Out().messages.at(1).message.body);
  const BatchAnswer answer{request.session, BatchAnswer::Verdict::kDamaged};
  EXPECT_FALSE(hole.Take(replica, kSecond, answer));
  EXPECT_TRUE(scrub.Take(replica, kSecond, answer));
}

}  // namespace
}  // namespace catamaran::broker
