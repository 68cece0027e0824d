// Admin's calls about the quorum, by gRPC, to three nodes: real threads, RaftNodes and servers.
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "client/admin.h"
#include "gtest/gtest.h"
#include "tests/client/driver/quorum_servers.h"

namespace catamaran::client {
namespace {

using broker::RpcServer;
using std::chrono::seconds;

class AdminQuorumTest : public QuorumServers {
 protected:
  // Knows this node only.
  std::unique_ptr<Admin> AdminOf(int index, Duration patience = kQuorumPatience) {
    ClientOptions options;
    options.bootstrap = {AddressOf(index)};
    options.request_timeout = patience;
    return Admin::Create(options).value();
  }
  QuorumMemberName NameOf(int index) {
    return {group_.at(index).id.node, group_.at(index).id.directory};
  }
};

TEST_F(AdminQuorumTest, FindsTheLeaderByItself) {
  const int leader = Leader();
  ASSERT_GE(leader, 0);
  ASSERT_TRUE(AwaitAllHeard(leader));
  const auto quorum = AdminOf(OtherThan(leader))->DescribeQuorum();
  ASSERT_TRUE(quorum.ok()) << quorum.status();
  EXPECT_EQ(quorum->node_id, group_.at(leader).id.node);
  EXPECT_EQ(quorum->directory_id, group_.at(leader).id.directory);
  EXPECT_EQ(quorum->role, QuorumRole::kLeader);
  EXPECT_EQ(quorum->state, QuorumNodeState::kRunning);
  ASSERT_TRUE(quorum->leader.has_value());
  EXPECT_EQ(quorum->leader->address, AddressOf(leader));
  EXPECT_GE(quorum->term, 1);
  EXPECT_GE(quorum->commit_index, 1);
  ASSERT_EQ(quorum->members.size(), 3u);
  for (const QuorumMember& member : quorum->members) {
    EXPECT_TRUE(member.voter);
    EXPECT_TRUE(member.match_index.has_value());
    EXPECT_EQ(member.address, AddressOf(member.node_id.value() - 1));
    EXPECT_EQ(member.silent_for.has_value(), member.node_id != quorum->node_id);
  }
  // A stale answer is the asked node's own.
  const int asked = OtherThan(leader);
  const auto stale = AdminOf(asked)->DescribeQuorum(/*stale=*/true);
  ASSERT_TRUE(stale.ok()) << stale.status();
  EXPECT_EQ(stale->node_id, group_.at(asked).id.node);
  EXPECT_NE(stale->role, QuorumRole::kLeader);
  for (const QuorumMember& member : stale->members) {
    EXPECT_FALSE(member.lag_entries.has_value());
    EXPECT_FALSE(member.silent_for.has_value());
  }
}

TEST_F(AdminQuorumTest, ChangesGoToTheLeader) {
  const int leader = Leader();
  ASSERT_GE(leader, 0);
  const int other = OtherThan(leader);
  const std::unique_ptr<Admin> admin = AdminOf(other);
  auto demoted = admin->DemoteMember(NameOf(other));
  ASSERT_TRUE(demoted.ok()) << demoted.status();
  EXPECT_TRUE(demoted->changed);
  demoted = admin->DemoteMember(NameOf(other));
  ASSERT_TRUE(demoted.ok()) << demoted.status();
  EXPECT_FALSE(demoted->changed);
  auto promoted = admin->PromoteMember(NameOf(other), /*validate_only=*/true);
  ASSERT_TRUE(promoted.ok()) << promoted.status();
  EXPECT_TRUE(promoted->changed);
  promoted = admin->PromoteMember(NameOf(other));
  ASSERT_TRUE(promoted.ok()) << promoted.status();
  EXPECT_TRUE(promoted->changed);
  const int third = 3 - leader - other;
  const auto removed = admin->RemoveMember(NameOf(third));
  ASSERT_TRUE(removed.ok()) << removed.status();
  EXPECT_EQ(removed->quorum.members.size(), 2u);
  EXPECT_EQ(ReasonOf(admin->RemoveMember({BrokerId(9), std::nullopt}).status()),
            Reason::kInvalidArgument);

  const auto named = admin->TransferLeadership(NameOf(other));
  ASSERT_TRUE(named.ok()) << named.status();
  EXPECT_TRUE(named->changed);
  ASSERT_TRUE(named->quorum.leader.has_value());
  EXPECT_EQ(named->quorum.leader->node_id, group_.at(other).id.node);
  const auto any = admin->TransferLeadership(std::nullopt);
  ASSERT_TRUE(any.ok()) << any.status();
  EXPECT_NE(any->quorum.leader->node_id, group_.at(other).id.node);
}

TEST_F(AdminQuorumTest, WithoutAMajorityOnlyStaleAnswersCome) {
  const int leader = Leader();
  ASSERT_GE(leader, 0);
  const int survivor = OtherThan(leader);
  for (int i = 0; i < 3; ++i) {
    if (i != survivor) StopNode(i);
  }
  ASSERT_TRUE(AwaitNoLeader(survivor));
  const std::unique_ptr<Admin> admin = AdminOf(survivor, std::chrono::milliseconds(500));
  const absl::Status refusal = admin->DescribeQuorum().status();
  EXPECT_EQ(ReasonOf(refusal), Reason::kLeaderUnknown) << refusal;
  const auto stale = admin->DescribeQuorum(/*stale=*/true);
  ASSERT_TRUE(stale.ok()) << stale.status();
  EXPECT_EQ(stale->members.size(), 3u);
  EXPECT_NE(stale->role, QuorumRole::kLeader);
}

TEST(AdminWithoutQuorum, SaysSo) {
  broker::Counters counters;
  auto server = RpcServer::Start({.listen_address = "127.0.0.1:0"},
                                 {.clock = &SystemClock(),
                                  .counters = &counters,
                                  .admission = std::make_shared<broker::Admission>(
                                      broker::AdmissionOptions(), &counters, &SystemClock())});
  ASSERT_TRUE(server.ok()) << server.status();
  ClientOptions options;
  options.bootstrap = {absl::StrCat("127.0.0.1:", (*server)->port())};
  const auto admin = Admin::Create(options).value();
  EXPECT_EQ(ReasonOf(admin->DescribeQuorum().status()), Reason::kNotSupported);
  EXPECT_EQ(ReasonOf(admin->DemoteMember({BrokerId(1), std::nullopt}).status()),
            Reason::kNotSupported);
  (*server)->Shutdown(seconds(1));
}

}  // namespace
}  // namespace catamaran::client
