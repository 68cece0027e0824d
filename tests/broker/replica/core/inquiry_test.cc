#include "broker/replica/core/inquiry.h"

#include "gtest/gtest.h"
#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

class InquiryTest : public testing::Test {
 protected:
  using Verdict = BatchAnswer::Verdict;
  static constexpr BrokerId kThird{3};

  InquiryTest() {
    replica_.partition.leader = kFirst;
    replica_.partition.replicas = {kFirst, kSecond, kThird};
  }

  // Returns the requests, by their receivers.
  std::map<BrokerId, BatchRequest> Ask(Inquiry& inquiry) {
    inquiry.Ask({.from = Offset(6),
                 .mark = {LeaderEpoch(2), Offset(20)},
                 .need = BatchRequest::Need::kCommitted});
    std::map<BrokerId, BatchRequest> requests;
    for (const auto& sent : std::exchange(replica_.Out().messages, {}))
      requests[sent.to] = std::get<BatchRequest>(sent.message.body);
    return requests;
  }

  ReplicaState replica_{.self = kFirst};
  Inquiry inquiry_{replica_};
};

// It can have repaired its own damage since.
TEST_F(InquiryTest, AsksADamagedReplicaAgainButNotOneThatLacksTheBatch) {
  const uint64_t session = Ask(inquiry_).at(kSecond).session;
  ASSERT_TRUE(inquiry_.Take(kSecond, {session, Verdict::kDamaged}));
  ASSERT_TRUE(inquiry_.Take(kThird, {session, Verdict::kMissing}));
  EXPECT_TRUE(inquiry_.Awaited().empty());
  const auto again = Ask(inquiry_);
  EXPECT_TRUE(again.contains(kSecond));
  EXPECT_FALSE(again.contains(kThird));
}

TEST_F(InquiryTest, AsksForABatchOfAnEarlierEpochOnlyInItsLastTry) {
  const uint64_t session = Ask(inquiry_).at(kSecond).session;
  const LogMark offer{LeaderEpoch(1), Offset(6)};
  ASSERT_TRUE(
      inquiry_.Take(kSecond, {.session = session, .verdict = Verdict::kMissing, .mark = offer}));
  EXPECT_FALSE(Ask(inquiry_).contains(kSecond));
  ASSERT_TRUE(inquiry_.Reopen());
  const BatchRequest request = Ask(inquiry_).at(kSecond);
  EXPECT_EQ(request.mark.epoch, offer.epoch);
  EXPECT_EQ(request.need, BatchRequest::Need::kUnproven);
}

TEST_F(InquiryTest, AnOfferStaysOpenUntilItsReplicaKnowsThatItIsDeclined) {
  const auto answer = [this](const BatchRequest& request) {
    return inquiry_.Take(kSecond, {.session = request.session,
                                   .verdict = Verdict::kMissing,
                                   .mark = {LeaderEpoch(1), Offset(6)}});
  };
  ASSERT_TRUE(answer(Ask(inquiry_).at(kSecond)));
  ASSERT_TRUE(inquiry_.Reopen());
  const BatchRequest for_proof = Ask(inquiry_).at(kSecond);
  ASSERT_TRUE(answer(for_proof));
  EXPECT_FALSE(answer(for_proof)) << "a repeated answer says nothing about a copy";
  EXPECT_TRUE(inquiry_.is_reopened());
  const BatchRequest declining = Ask(inquiry_).at(kSecond);
  EXPECT_EQ(declining.mark.epoch, kNoLeaderEpoch);
  ASSERT_TRUE(answer(declining));
  EXPECT_FALSE(inquiry_.is_reopened());
}

// The scrub asks while a hole waits for an answer.
TEST_F(InquiryTest, TakesNoAnswerOfAnotherInquiry) {
  Inquiry scrub(replica_);
  Ask(inquiry_);
  const BatchAnswer answer{Ask(scrub).at(kSecond).session, Verdict::kDamaged};
  Ask(inquiry_);
  EXPECT_FALSE(inquiry_.Take(kSecond, answer));
  EXPECT_TRUE(scrub.Take(kSecond, answer));
}

TEST_F(InquiryTest, OnlyBytesOfAReplicaThatIsAwaitedProlongTheWait) {
  const MonotonicTime now{seconds(5)};
  const auto arrivals = std::make_shared<Arrivals>(Arrivals{{{kSecond, false}, now}});
  replica_.config.arrivals = arrivals;
  const uint64_t session = Ask(inquiry_).at(kSecond).session;
  EXPECT_FALSE(inquiry_.IsArriving(now)) << "those are records of partitions that it leads";
  (*arrivals)[{kSecond, /*is_follower=*/true}] = now;
  EXPECT_TRUE(inquiry_.IsArriving(now));
  EXPECT_FALSE(inquiry_.IsArriving(now + seconds(1)));
  ASSERT_TRUE(inquiry_.Take(kSecond, {session, Verdict::kMissing}));
  EXPECT_FALSE(inquiry_.IsArriving(now));
}

}  // namespace
}  // namespace catamaran::broker
