#include "broker/tier/bucket_check.h"

#include "gmock/gmock.h"
#include "tests/broker/tier/store_rig.h"

namespace catamaran::broker {
namespace {

class BucketCheckTest : public testing::Test {
 protected:
  BucketStep FailedStep(uint64_t shared = 0) {
    return rig_.Wait<BucketVerdict>([&](auto done) { checker_.Check(7, shared, done); }).failed;
  }
  // The server's answer to the check's call with this number, from 1.
  BucketStep FailedStepIf(int number, const std::optional<HttpReply>& reply) {
    rig_.store_calls = 0;
    rig_.server = [=, this](const HttpCall& call) {
      return rig_.store_calls == number ? reply : rig_.s3.Serve(call);
    };
    return FailedStep();
  }

  SimStoreRig rig_;
  const BucketChecker checker_{&rig_.store(), &rig_.clock(), ClusterId()};
};

TEST_F(BucketCheckTest, FindsItsProbeAndAnotherBrokersAndDeletesOnlyItsOwn) {
  rig_.s3.page_objects_max = 1;
  for (uint64_t id = 1; id <= 5; ++id)
    rig_.Wait<BucketVerdict>([&](auto done) { checker_.WriteProbe(id, done); });
  EXPECT_EQ(FailedStep(5), BucketStep::kNone);
  EXPECT_EQ(FailedStep(6), BucketStep::kShare);
  EXPECT_EQ(rig_.s3.objects.size(), 5u);
}

TEST_F(BucketCheckTest, NamesTheStepThatIsRefusedOrHangs) {
  using enum BucketStep;
  int number = 0;
  for (const BucketStep step : {kWrite, kRead, kRead, kList, kDelete, kDelete}) {
    EXPECT_EQ(FailedStepIf(++number, sim::S3Refusal(403, "AccessDenied")), step);
    const MonotonicTime start = rig_.clock().Now();
    EXPECT_EQ(FailedStepIf(number, std::nullopt), step);
    EXPECT_LT(rig_.clock().Now() - start, 2 * kBucketCheckTime);
    EXPECT_EQ(rig_.s3.objects.empty(), number != 5);
  }
}

TEST_F(BucketCheckTest, FindsAStoreThatOnlyPretends) {
  EXPECT_EQ(FailedStepIf(1, HttpReply{200, {{"etag", "1"}}}), BucketStep::kRead);
  EXPECT_EQ(FailedStepIf(2, HttpReply{200, {{"etag", "1"}}, std::string(4096, 'x')}),
            BucketStep::kRead);
  EXPECT_EQ(
      FailedStepIf(
          4,
          HttpReply{.body =
                        "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"}),
      BucketStep::kList);
  EXPECT_EQ(FailedStepIf(5, HttpReply{204}), BucketStep::kDelete);
}

}  // namespace
}  // namespace catamaran::broker
