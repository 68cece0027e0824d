// Queues whose records are in a bucket that fails.
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

class TierQueuesTest : public TieringFixture {
 protected:
  TierQueuesTest() {
    Create();
    WriteAndWait(100);
  }
  void CreateQueue(const std::string& start) {
    v1::CreateQueueRequest request;
    request.set_queue("q");
    request.add_topics("t");
    (*request.mutable_configs())["share.auto.offset.reset"] = start;
    ASSERT_EQ(Call(&broker::QueueApi::CreateQueue, request).status(), absl::OkStatus());
  }
  void SetBucketDown(bool is_down) {
    refuses_ = [is_down](const HttpCall&) { return is_down; };
  }
  // Accepts all that comes. Returns the number of records, and the last error.
  std::string Work() {
    v1::PullRequest request;
    request.set_queue("q");
    request.set_max_records(100);
    request.set_max_wait_ms(10'000);
    for (int count = 0;;) {
      const auto pulled = Call(&broker::QueueApi::Pull, request);
      if (!pulled.ok()) return Cat(count, " ", pulled.status().message());
      if (pulled->deliveries().empty()) return Cat(count);
      count += pulled->deliveries_size();
      v1::SettleRequest settle;
      settle.set_queue("q");
      for (const v1::Delivery& delivery : pulled->deliveries()) {
        v1::Settlement* settlement = settle.add_settlements();
        settlement->set_receipt(delivery.receipt());
        settlement->set_outcome(v1::Settlement::OUTCOME_ACCEPT);
      }
      EXPECT_EQ(Call(&broker::QueueApi::Settle, settle).status(), absl::OkStatus());
    }
  }
  v1::QueueSummary Describe() {
    v1::DescribeQueueRequest request;
    request.set_queue("q");
    return Call(&broker::QueueApi::DescribeQueue, request).value().queue();
  }
};

TEST_F(TierQueuesTest, OnlyANewQueueNeedsTheBucketForItsStart) {
  SetBucketDown(true);
  CreateQueue("by_duration:PT1H");
  EXPECT_THAT(Work(), testing::MatchesRegex("0 .*in the bucket.*"));
  SetBucketDown(false);
  EXPECT_EQ(Work(), "100");
  SetBucketDown(true);
  LeadAt(2);
  Write(10);
  EXPECT_EQ(Work(), "10");
}

TEST_F(TierQueuesTest, ItIsDescribedWhileTheBucketIsDown) {
  SetBucketDown(true);
  CreateQueue("earliest");
  EXPECT_THAT(Work(), testing::MatchesRegex("0 .*AccessDenied.*"));
  const v1::QueueSummary summary = Describe();
  EXPECT_EQ(summary.counts().waiting(), 100);
  EXPECT_THAT(summary.held_up(), HasSubstr("AccessDenied"));
  SetBucketDown(false);
  Run(40s);
  EXPECT_THAT(Describe().held_up(), testing::Not(HasSubstr("AccessDenied")));
}

TEST_F(TierQueuesTest, ItWaitsAtALostObjectAndSaysSo) {
  checker_.Destroy(KeyWith(20));
  CreateQueue("earliest");
  EXPECT_THAT(Work(), testing::MatchesRegex("20 .*is missing from the bucket.*"));
  EXPECT_THAT(Describe().held_up(), HasSubstr("can't read t-0 at offset 20"));
  is_checked_ = false;
  EXPECT_EQ(Repair(false), "20-39");
  EXPECT_EQ(Repair(true), "20-39 given up");
  EXPECT_EQ(Work(), "60");
  EXPECT_EQ(Describe().held_up(), "");
}

}  // namespace
}  // namespace catamaran::sim
