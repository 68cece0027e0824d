#include "broker/service/admin/restart_check.h"

#include <string>
#include <vector>

#include "broker/front/api/health_convert.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/broker/image_fixture.h"

namespace catamaran::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class RestartCheckTest : public ImageTest {
 protected:
  v1::CheckRestartResponse Check(int32_t broker, bool after) {
    const metadata::TopicDefaults defaults;
    std::vector<BrokerId> voters;
    for (int32_t id : voters_) voters.push_back(BrokerId(id));
    const RestartInputs inputs = {.image = *image_,
                                  .defaults = defaults,
                                  .broker = image_->brokers().at(BrokerId(broker)),
                                  .controller_known = controller_known_,
                                  .voters = voters};
    v1::CheckRestartResponse response;
    ToProto(after ? CheckAfterRestart(inputs) : CheckBeforeRestart(inputs), &response);
    EXPECT_EQ(response.may_go_on(), response.obstacles().empty());
    EXPECT_EQ(response.revision(), image_->revision().value());
    return response;
  }
  std::vector<int> Kinds(int32_t broker, bool after = false) {
    std::vector<int> kinds;
    const v1::CheckRestartResponse response = Check(broker, after);
    for (const v1::RestartObstacle& obstacle : response.obstacles()) {
      kinds.push_back(obstacle.kind());
    }
    return kinds;
  }

  std::vector<int32_t> voters_ = {1, 2, 3};
  bool controller_known_ = true;
};

TEST_F(RestartCheckTest, OneOfThreeMayGo) {
  Brokers(3);
  Topic("cars", 8, {1, 2, 3}, "2");
  for (int32_t id : {1, 2, 3}) {
    EXPECT_THAT(Kinds(id), IsEmpty());
    EXPECT_THAT(Kinds(id, /*after=*/true), IsEmpty());
  }
}

TEST_F(RestartCheckTest, TheSecondOfThreeMayNot) {
  Brokers(3);
  Topic("cars", 8, {1, 2, 3}, "2");
  Topic("slack", 1, {1, 2, 3}, "1");
  Fence(3, /*stopped_cleanly=*/true);
  EXPECT_THAT(Kinds(2), ElementsAre(v1::RESTART_OBSTACLE_KIND_QUORUM_LOSES_MAJORITY,
                                    v1::RESTART_OBSTACLE_KIND_PARTITION_BELOW_MIN_IN_SYNC));
  const v1::RestartObstacle below = Check(2, /*after=*/false).obstacles(1);
  EXPECT_EQ(below.count(), 8);
  EXPECT_EQ(below.partitions_size(), 5);
  EXPECT_EQ(below.partitions(0).topic(), "cars");
  EXPECT_THAT(below.message(), HasSubstr("8 partitions would reject writes"));
  EXPECT_THAT(Kinds(3, /*after=*/true), ElementsAre(v1::RESTART_OBSTACLE_KIND_BROKER_NOT_SERVING,
                                                    v1::RESTART_OBSTACLE_KIND_REPLICA_NOT_IN_SYNC));
  ComeBack(3);
  EXPECT_THAT(Kinds(3, /*after=*/true), ElementsAre(v1::RESTART_OBSTACLE_KIND_REPLICA_NOT_IN_SYNC));
  EXPECT_EQ(Check(3, /*after=*/true).obstacles(0).count(), 9);
  // It votes again, but what it holds doesn't count yet.
  EXPECT_THAT(Kinds(2), ElementsAre(v1::RESTART_OBSTACLE_KIND_PARTITION_BELOW_MIN_IN_SYNC));
  EXPECT_THAT(Kinds(3), IsEmpty()) << "who isn't in sync is missed by nobody";
}

TEST_F(RestartCheckTest, APartitionWithOneReplicaLosesItsLeader) {
  Brokers(3);
  Topic("lonely", 1, {2}, "1");
  EXPECT_THAT(Kinds(1), IsEmpty());
  EXPECT_THAT(Kinds(2), ElementsAre(v1::RESTART_OBSTACLE_KIND_PARTITION_LOSES_LEADER));
  EXPECT_THAT(Check(2, /*after=*/false).obstacles(0).message(),
              HasSubstr("1 partition would have no leader until broker 2 is back"));
}

TEST_F(RestartCheckTest, TheQuorumIsMissedOnlyByItsVoters) {
  Brokers(4);
  Fence(3);
  EXPECT_THAT(Kinds(4), IsEmpty());
  EXPECT_THAT(Kinds(1), ElementsAre(v1::RESTART_OBSTACLE_KIND_QUORUM_LOSES_MAJORITY));
  voters_ = {1};
  EXPECT_THAT(Kinds(1), ElementsAre(v1::RESTART_OBSTACLE_KIND_QUORUM_LOSES_MAJORITY));
}

TEST_F(RestartCheckTest, WithoutAControllerNobodyKnows) {
  Brokers(3);
  controller_known_ = false;
  EXPECT_THAT(Kinds(1), ElementsAre(v1::RESTART_OBSTACLE_KIND_NO_CONTROLLER));
  EXPECT_THAT(Kinds(1, /*after=*/true), ElementsAre(v1::RESTART_OBSTACLE_KIND_NO_CONTROLLER));
}

}  // namespace
}  // namespace catamaran::broker
