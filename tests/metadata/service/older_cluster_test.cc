// Nodes of this version on the metadata of an older cluster (metadata/controller/roll_call.h).
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "gtest/gtest.h"
#include "metadata/image/topic_places.h"
#include "tests/metadata/service/quorum_fixture.h"

namespace catamaran::metadata {
namespace {

class OlderClusterTest : public Quorum {
 protected:
  static constexpr int32_t kOldLevel = 17;

  // The controller that founds a cluster stays one at any level, so it acts as the older version.
  void Found(int voters, int learners = 0) {
    adjust_ = [this](MetadataServiceOptions& options) {
      options.limits.first_feature_level = kOldLevel;
      options.missing_brokers = missing_;
      options.quorum.automatic_quorum = keeps_quorum_;
    };
    Make(voters, 1, learners);
    StartAll();
    for (auto& node : nodes_) {
      const absl::StatusOr<Answer> answer = Run(*node, AsOlder(RegistrationOf(*node), kOldLevel));
      ASSERT_TRUE(answer.ok()) << answer.status();
      BeginOldSession(*node);
      ASSERT_TRUE(Await([&] { return !IsFenced(*node); }));
    }
    ASSERT_TRUE(Run(*nodes_[0], CreateTopic("cars")).ok());
  }
  void BeginOldSession(Node& node) {
    const BrokerId id = node.member.id.node;
    node.service->BeginSession(id, node.service->image()->brokers().at(id).epoch);
  }
  // As in a power failure.
  void KillAll() {
    ASSERT_TRUE(Await([this] { return Agree(); }));
    old_revision_ = Image()->revision();
    for (auto& node : nodes_) {
      if (node->service != nullptr) Kill(*node);
    }
  }
  void StartSome(const std::vector<Node*>& nodes) {
    for (Node* node : nodes) Start(*node);
    for (Node* node : nodes) ASSERT_TRUE(Await([node] { return node->caught_up; }));
  }

  // Registers as this version. Returns "OK", the awaited brokers, or else the error.
  std::string Ask(Node& node) {
    const absl::Status status = Run(node, RegistrationOf(node)).status();
    if (status.ok()) return "OK";
    if (ReasonOf(status) != Reason::kUnsupportedVersion) return status.ToString();
    EXPECT_EQ(NumberIn(status, "feature_level"), kOldLevel);
    const ErrorMetadata metadata = GetErrorDetail(status)->metadata;
    return metadata.back().first == "awaited" ? metadata.back().second : status.ToString();
  }
  ImageRef Image() { return Leader()->service->image(); }
  void ExpectNothingWritten() {
    world_->RunFor(std::chrono::minutes(2));
    EXPECT_EQ(Image()->revision(), old_revision_);
  }

  std::vector<BrokerId> missing_;
  bool keeps_quorum_ = false;
  MetadataRevision old_revision_{0};
};

TEST_F(OlderClusterTest, WritesNothingUntilAllHaveAskedAndThenStartsAsAfterAnyStop) {
  Found(3);
  KillAll();
  StartAll();
  EXPECT_EQ(Ask(*nodes_[0]), "2, 3");
  EXPECT_EQ(Ask(*nodes_[1]), "3");
  EXPECT_EQ(ReasonIn(Run(*Leader(), CreateTopic("a"))), Reason::kLeaderUnknown);
  EXPECT_FALSE(Run(Follower(), RaiseFeatureLevelCommand{}).ok());
  ExpectNothingWritten();

  for (const size_t index : {2u, 0u, 1u}) EXPECT_EQ(Ask(*nodes_[index]), "OK");
  const ImageRef image = Image();
  EXPECT_EQ(image->feature_level(), kFeatureLevelMin);
  EXPECT_EQ(image->configs().cluster.values, (ConfigValues{{kTrashRetentionName, "0"}}));
  EXPECT_EQ(image->controller(), Leader()->member.id.node);
  const PartitionState& partition = image->FindTopic("cars")->partitions[0];
  EXPECT_EQ(partition.leader, kNoBroker);
  EXPECT_EQ(partition.eligible_leader_replicas.size(), 3u) << "each has all records";

  ASSERT_TRUE(Run(Follower(), RaiseFeatureLevelCommand{}).ok());
  EXPECT_EQ(Image()->feature_level(), kFeatureLevelMax);
  EXPECT_TRUE(Await([this] { return Agree(); }));
}

TEST_F(OlderClusterTest, ASingleBrokerRegistersAtItsFirstAttempt) {
  Found(1);
  KillAll();
  StartAll();
  ExpectNothingWritten();
  EXPECT_EQ(Ask(*nodes_[0]), "OK");
  EXPECT_EQ(Image()->feature_level(), kFeatureLevelMin);
}

TEST_F(OlderClusterTest, BeingFencedIsNotEnough) {
  Found(3);
  Node& down = Follower();
  Kill(down);
  ASSERT_TRUE(Await([&] { return Image()->brokers().at(down.member.id.node).fenced; }));
  const std::vector<Node*> others = {Leader(), &Follower()};
  KillAll();
  StartSome(others);
  Ask(*others[0]);
  EXPECT_EQ(Ask(*others[1]), Cat(down.member.id.node.value()));
  ExpectNothingWritten();
}

TEST_F(OlderClusterTest, DoesNotWaitForABrokerThatIsNamedAsMissing) {
  Found(3);
  KillAll();
  missing_ = {BrokerId(3)};
  StartSome({nodes_[0].get(), nodes_[1].get()});
  EXPECT_EQ(Ask(*nodes_[0]), "2");
  EXPECT_EQ(Ask(*nodes_[1]), "OK");
  EXPECT_EQ(Ask(*nodes_[0]), "OK");
  EXPECT_TRUE(Await([this] { return Image()->brokers().at(BrokerId(3)).fenced; }));

  StartSome({nodes_[2].get()});
  EXPECT_EQ(Ask(*nodes_[2]), "OK") << "it can come later";
}

TEST_F(OlderClusterTest, ANamedLearnerThatStillRunsIsAwaited) {
  Found(3, /*learners=*/1);
  KillAll();
  missing_ = {BrokerId(4)};
  StartAll();
  BeginOldSession(*nodes_[3]);
  world_->RunFor(std::chrono::seconds(1));
  EXPECT_EQ(Ask(*nodes_[0]), "2, 3, 4");
  EXPECT_EQ(Ask(*nodes_[1]), "3, 4");
  EXPECT_EQ(Ask(*nodes_[2]), "4");
  ExpectNothingWritten();
  Kill(*nodes_[3]);
  world_->RunFor(2 * SessionConfig().timeout);
  EXPECT_EQ(Ask(*nodes_[0]), "OK");
}

TEST_F(OlderClusterTest, TheSenderOfAHeartbeatGetsTheLeadership) {
  Found(3);
  KillAll();
  StartAll();
  Node& old = Follower();
  BeginOldSession(old);
  EXPECT_TRUE(Await([&] { return Leader() == &old; }, std::chrono::seconds(1)));
  ExpectNothingWritten();
  EXPECT_EQ(Leader(), &old);
}

TEST_F(OlderClusterTest, AnOlderBrokerThatRegistersGetsTheLeadershipAndNoFinalRefusal) {
  Found(3);
  KillAll();
  StartAll();
  Node& old = Follower();
  EXPECT_EQ(ReasonIn(Run(old, AsOlder(RegistrationOf(old), kOldLevel))), Reason::kLeaderUnknown);
  EXPECT_EQ(Leader(), &old);
  ExpectNothingWritten();
}

TEST_F(OlderClusterTest, TheNextLeaderMustHearAllBrokersAgain) {
  Found(3);
  KillAll();
  StartAll();
  EXPECT_EQ(Ask(*nodes_[0]), "2, 3");
  EXPECT_EQ(Ask(*nodes_[1]), "3");
  Node* const first = Leader();
  for (Node* next : {&Follower(), first}) {
    ASSERT_TRUE(Leader()->service->node()->TransferLeadership(next->member.id).ok());
    ASSERT_TRUE(Await([&] { return Leader() == next; }));
    EXPECT_EQ(Ask(*nodes_[2]), "1, 2");
  }
  EXPECT_EQ(Ask(*nodes_[0]), "2");
  EXPECT_EQ(Ask(*nodes_[1]), "OK");
}

TEST_F(OlderClusterTest, NoDirectoryLeavesTheQuorumBeforeTheRaise) {
  Found(3);
  KillAll();
  keeps_quorum_ = true;
  Node& wiped = *nodes_.emplace_back(std::make_unique<Node>(*world_, 4, 104));
  wiped.member.id.node = BrokerId(3);
  wiped.member.founders.clear();
  wiped.member.seeds = {"h1:raft", "h2:raft"};
  StartSome({nodes_[0].get(), nodes_[1].get(), &wiped});
  const auto members = [this] { return nodes_[0]->service->node()->status().members.size(); };
  ExpectNothingWritten();
  EXPECT_EQ(members(), 4u);
  EXPECT_EQ(Ask(wiped), "1, 2");
  EXPECT_EQ(Ask(*nodes_[0]), "2");
  EXPECT_EQ(Ask(*nodes_[1]), "OK");
  EXPECT_TRUE(Await([&] { return members() == 3; }));
}

}  // namespace
}  // namespace catamaran::metadata
