// A log that begins later than the partition did knows no producers whose batches are gone, until
// another replica tells.
#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

BatchSpec Numbered(int64_t producer, int32_t sequence) {
  return {.producer = ProducerId(producer), .sequence = Sequence(sequence)};
}

absl::Status Finish(LogHarness& harness, MaintenanceJob job) {
  job.Run();
  return harness.log().FinishMaintenance(std::move(job));
}

// Asks page by page, as a follower does.
void Learn(LogHarness& from, LogHarness& to) {
  ProducerId after = kNoProducerId;
  do {
    const ProducerPage page = from.log().producers().ProducersPast(after, to.log().end());
    ASSERT_TRUE(to.log().producers().LearnProducers(page.producers).ok());
    ASSERT_TRUE(page.next == kNoProducerId || page.next > after);
    after = page.next;
  } while (after != kNoProducerId);
}

class ProducerHandoverTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(leader_.Open().ok());
    ASSERT_TRUE(follower_.Open().ok());
  }
  sim::SimFileSystem leader_disk_{1};
  sim::SimFileSystem follower_disk_{2};
  LogHarness leader_{leader_disk_};
  LogHarness follower_{follower_disk_};
};

TEST_F(ProducerHandoverTest, ARetryOfWhatIsGoneIsKnownAfterwardsAndAfterACrash) {
  ASSERT_TRUE(leader_.Append(Numbered(7, 0)).ok());
  ASSERT_TRUE(leader_.Append(Numbered(8, 0)).ok());
  ASSERT_TRUE(leader_.DeleteRecords(Offset(2)).ok());
  ASSERT_TRUE(leader_.Append(Numbered(8, 1)).ok());

  ASSERT_TRUE(
      Finish(follower_, *follower_.log().ResetTo(Offset(2), follower_.now, Cause::kElsewhere))
          .ok());
  EXPECT_TRUE(follower_.log().producers().lacks_producers());
  EXPECT_FALSE(follower_.log().producers().KnowsProducer(ProducerId(7)));
  Learn(leader_, follower_);
  ASSERT_TRUE(Finish(follower_, follower_.log().producers().KeepProducers()).ok());
  EXPECT_FALSE(follower_.log().producers().lacks_producers());

  follower_.Drop();
  follower_disk_.Crash();
  follower_disk_.Restart();
  ASSERT_TRUE(follower_.Open().ok());
  EXPECT_FALSE(follower_.log().producers().lacks_producers());
  const auto retried = follower_.Append(Numbered(7, 0));
  ASSERT_TRUE(retried.ok()) << retried.status();
  EXPECT_TRUE(retried->duplicate);
  EXPECT_EQ(retried->base_offset, Offset(0));
  // What the leader has past the follower's end isn't stored here.
  const auto next = follower_.Append(Numbered(8, 1));
  ASSERT_TRUE(next.ok()) << next.status();
  EXPECT_FALSE(next->duplicate);
  EXPECT_EQ(next->base_offset, Offset(2));
}

TEST_F(ProducerHandoverTest, ACloseBeforeItLearnedDoesNotHideTheLack) {
  ASSERT_TRUE(
      Finish(follower_, *follower_.log().ResetTo(Offset(2), follower_.now, Cause::kElsewhere))
          .ok());
  MaintenanceJob close = follower_.log().Close(/*may_learn_producers=*/true);
  close.Run();
  ASSERT_TRUE(close.status().ok());
  follower_.Drop();
  ASSERT_TRUE(follower_.Open().ok());
  EXPECT_TRUE(follower_.log().producers().lacks_producers());
  follower_.log().producers().TrustProducers();  // it leads: nobody knows more
  ASSERT_TRUE(follower_.Close().ok());
  ASSERT_TRUE(follower_.Open().ok());
  EXPECT_FALSE(follower_.log().producers().lacks_producers());
}

TEST_F(ProducerHandoverTest, ManyProducersComeInPagesAndGarbageIsRefused) {
  for (int64_t id = 0; id < static_cast<int64_t>(kProducersPerPage) + 10; ++id) {
    ASSERT_TRUE(leader_.Append(Numbered(id, 0)).ok());
  }
  const Offset end = leader_.log().end();
  ASSERT_TRUE(
      Finish(follower_, *follower_.log().ResetTo(end, follower_.now, Cause::kElsewhere)).ok());
  const ProducerPage first = leader_.log().producers().ProducersPast(kNoProducerId, end);
  EXPECT_EQ(first.next, ProducerId(static_cast<int64_t>(kProducersPerPage) - 1));
  EXPECT_FALSE(follower_.log().producers().LearnProducers(first.producers.substr(1)).ok());
  EXPECT_FALSE(follower_.log().producers().LearnProducers(first.producers + "x").ok());
  Learn(leader_, follower_);
  EXPECT_EQ(follower_.log().producers().EncodeProducerState(),
            leader_.log().producers().EncodeProducerState());
}

// The checkpoint goes with what is cut, and the batches that told of the producer are gone too.
TEST_F(ProducerHandoverTest, ATruncationKeepsWhatTheLogKnew) {
  ASSERT_TRUE(leader_.Append(Numbered(7, 0)).ok());
  ASSERT_TRUE(
      Finish(follower_, *follower_.log().ResetTo(Offset(1), follower_.now, Cause::kElsewhere))
          .ok());
  Learn(leader_, follower_);
  ASSERT_TRUE(Finish(follower_, follower_.log().producers().KeepProducers()).ok());
  ASSERT_TRUE(follower_.Append(Numbered(8, 0)).ok());
  ASSERT_TRUE(follower_.Append(Numbered(8, 1)).ok());
  ASSERT_TRUE(follower_.Truncate(Offset(1)).ok());
  EXPECT_TRUE(follower_.log().producers().KnowsProducer(ProducerId(7)));
  EXPECT_FALSE(follower_.log().producers().KnowsProducer(ProducerId(8)));
}

}  // namespace
}  // namespace catamaran::storage
