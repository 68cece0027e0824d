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
  // The server gives `reply` to the calls with this method whose URL has this part.
  BucketStep FailedStepIf(const char* method, const char* part,
                          const std::optional<HttpReply>& reply) {
    rig_.s3.objects.clear();
    rig_.server = [=, this](const HttpCall& call) {
      const bool fits = call.method == method && call.url.find(part) != call.url.npos;
      return fits ? reply : rig_.s3.Serve(call);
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
  for (const auto& [method, part, step] : {std::tuple("PUT", "", kWrite),
                                           {"PUT", "-large", kWrite},
                                           {"GET", "-large", kRead},
                                           {"GET", "07", kRead},
                                           {"GET", "list-type", kList},
                                           {"GET", "continuation-token", kList},
                                           {"DELETE", "", kDelete}}) {
    EXPECT_EQ(FailedStepIf(method, part, sim::S3Refusal(403, "AccessDenied")), step) << part;
    EXPECT_EQ(rig_.s3.objects.empty(), step != kDelete) << part;
    const MonotonicTime start = rig_.clock().Now();
    EXPECT_EQ(FailedStepIf(method, part, std::nullopt), step) << part;
    EXPECT_LE(rig_.clock().Now() - start, checker_.time_max());
  }
}

TEST_F(BucketCheckTest, FindsAStoreThatOnlyPretends) {
  using enum BucketStep;
  EXPECT_EQ(FailedStepIf("PUT", "", HttpReply{200, {{"etag", "1"}}}), kRead);
  EXPECT_EQ(FailedStepIf("GET", "-large", HttpReply{200, {{"etag", "1"}}, "other"}), kRead);
  const HttpReply empty = {
      .body = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"};
  EXPECT_EQ(FailedStepIf("GET", "list-type", empty), kList);
  EXPECT_EQ(FailedStepIf("GET", "continuation-token", empty), kList);
  EXPECT_EQ(FailedStepIf("DELETE", "", HttpReply{204}), kDelete);
}

TEST_F(BucketCheckTest, FindsAProxyThatTakesOnlySmallBodies) {
  rig_.server = [this](const HttpCall& call) {
    return call.body.size() > 1 << 20 ? HttpReply{413} : rig_.s3.Serve(call);
  };
  const auto verdict = rig_.Wait<BucketVerdict>([&](auto done) { checker_.Check(7, 0, done); });
  EXPECT_EQ(verdict.failed, BucketStep::kWrite);
  EXPECT_THAT(verdict.trouble.advice, testing::HasSubstr("tier.object_bytes"));
}

// With a dead first name server, the look-up of each name takes 5 s.
TEST(BucketCheck, PassesWithSlowNameServers) {
  SimStoreRig rig(SimStoreRig::kWebIdentity);
  rig.http.faults.lookup = std::chrono::seconds(5);
  const BucketChecker checker(&rig.store(), &rig.clock(), ClusterId());
  const MonotonicTime start = rig.clock().Now();
  const auto verdict = rig.Wait<BucketVerdict>([&](auto done) { checker.Check(7, 0, done); });
  EXPECT_EQ(verdict.trouble.problem, "");
  EXPECT_GE(rig.clock().Now() - start, 2 * rig.http.faults.lookup);
}

}  // namespace
}  // namespace catamaran::broker
