// A leader that has lost its checkpoint, and with it the producers of deleted batches.
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class ProducerSearchTest : public IntactCopyTest {
 protected:
  // The producer's only batch has the offset 10, and its segment is gone.
  ProducerSearchTest() {
    config_.log.segment_bytes = 1;
    pair_.Configure(config_);
    Send();
    pair_.Write("keyA", "value");
    pair_.DeleteBefore(Offset(11));
    pair_.Run(10);
  }
  void LoseCheckpoints(const std::vector<BrokerId>& losers) {
    pair_.RestartBoth(config_, [&] {
      for (BrokerId id : losers) RemoveCheckpoints(id);
    });
  }
  void Send() {
    stored_at_.reset();
    ProduceCommand command;
    command.batch = storage::MakeBatch({.producer = ProducerId(7)});
    command.deadline = pair_.now().mono + seconds(5);
    command.reply = [this](absl::StatusOr<ProduceOutcome> outcome) {
      stored_at_ = outcome.value().appended.base_offset;
    };
    pair_.core(kFirst).Produce(std::move(command), pair_.now());
    pair_.Run(1);
  }

  std::optional<Offset> stored_at_;
};

TEST_F(ProducerSearchTest, ARetryWaitsForTheStateOfAFollower) {
  LoseCheckpoints({kFirst});
  pair_.Connect(false);
  pair_.Lead(kFirst);
  pair_.Run(100);
  Send();
  EXPECT_EQ(stored_at_, std::nullopt);
  pair_.Connect(true);
  EXPECT_EQ(stored_at_, Offset(10));
}

TEST_F(ProducerSearchTest, AFollowerThatHasTruncatedBelowItsCheckpointStillTellsWhatItKnows) {
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Connect(false);
  for (const char* key : {"keyB", "keyC"}) pair_.Produce(key, "value", [](auto) {});
  pair_.Run(10);
  LoseCheckpoints({kFirst});
  pair_.Lead(kFirst);
  pair_.Connect(true);
  Send();
  EXPECT_EQ(stored_at_, Offset(10));
}

TEST_F(ProducerSearchTest, AnAbsentReplicaDelaysWritesOnlyForAMoment) {
  LoseCheckpoints({kFirst});
  pair_.Connect(false);
  pair_.Lead(kFirst);
  Send();
  pair_.Run(35);
  EXPECT_EQ(stored_at_, Offset(12));
}

TEST_F(ProducerSearchTest, NothingWaitsIfAllHaveLostIt) {
  LoseCheckpoints({kFirst, kSecond});
  pair_.Lead(kFirst, /*both=*/true);
  Send();
  EXPECT_EQ(stored_at_, Offset(12));
}

TEST_F(ProducerSearchTest, AFollowerThatLacksItTooWaitsForTheThirdReplica) {
  LoseCheckpoints({kFirst, kSecond});
  pair_.absent = {BrokerId(3)};
  pair_.Lead(kFirst);
  EXPECT_FALSE(pair_.core(kSecond).copying()) << "it would vouch for an incomplete state";
  pair_.Run(30);
  EXPECT_TRUE(pair_.core(kSecond).copying());
}

}  // namespace
}  // namespace catamaran::broker
