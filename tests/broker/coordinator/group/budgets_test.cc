// The budgets of groups and queues (SECURITY.md, "Budgets").
#include <gmock/gmock.h>

#include "tests/broker/coordinator/group/queue_rig.h"

namespace catamaran::broker {
namespace {

class GroupBudgetTest : public testing::Test {
 protected:
  GroupBudgetTest() {
    book_->SetPercent(1);
    topics_.Finalize();
    jobs_ = topics_.Create("jobs", 2);
    rig_.SetTopics(topics_.image());
  }

  absl::Status Commit(const std::string& owner, const std::string& group, size_t metadata = 0) {
    StoredOffset offset{.offset = Offset(1)};
    offset.metadata.assign(metadata, 'm');
    CommitCommand command{.group = group, .offsets = {{{jobs_, PartitionIndex(0)}, offset}}};
    command.owner = owner;
    CATAMARAN_ASSIGN_OR_RETURN(const auto results, rig_.Ask(std::move(command)));
    return results.at(0);
  }
  absl::Status Join(const std::string& owner, const std::string& member) {
    HeartbeatCommand command{owner, member, kJoinEpoch, Subscription{{"jobs"}}};
    command.owner = owner;
    return rig_.Ask(std::move(command)).status();
  }
  absl::Status CreateQueue(const std::string& owner, const std::string& name) {
    return rig_.Ask(CreateQueueCommand{.group = name, .owner = owner}).status();
  }

  // Repeats `add` with new names until a budget refuses it. Others can still add, and the next
  // coordinator has the same counts.
  template <class Add>
  void Fill(std::string_view budget, Add add) {
    absl::Status status;
    for (int i = 0; i < 1'000 && status.ok(); ++i) status = add(kLoud, Cat(budget, i));
    EXPECT_EQ(ReasonOf(status), Reason::kLimitExceeded);
    EXPECT_THAT(status.ToString(), testing::HasSubstr("User:loud has reached its budget"));
    const int64_t used = Used(budget);
    EXPECT_GT(used, 0);
    EXPECT_EQ(add("User:quiet", "quiet"), absl::OkStatus());
    rig_.FailOver();
    EXPECT_EQ(Used(budget), used);
    EXPECT_FALSE(add(kLoud, Cat(budget, "-more")).ok());
  }
  int64_t Used(std::string_view budget) const {
    for (const BudgetUse& use : book_->Uses()) {
      if (use.owner == kLoud && BudgetName(use.kind) == budget) return use.used;
    }
    return 0;
  }

  const std::string kLoud = "User:loud";
  const std::shared_ptr<BudgetBook> book_ = std::make_shared<BudgetBook>();
  TestTopics topics_;
  TopicId jobs_;
  QueueRig rig_{
      {},
      topics_.image(),
      kQueueRigStart,
      {.position_bytes_max = 10'000'000, .classic_bytes_max = 1'000'000, .budgets = book_}};
};

TEST_F(GroupBudgetTest, GroupsCountUntilTheyAreDeleted) {
  Fill("groups", [this](auto owner, auto name) { return Commit(owner, name); });
  EXPECT_EQ(Used("groups"), 200);
  EXPECT_EQ(Commit(kLoud, "groups7"), absl::OkStatus());
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(rig_.Ask(DeleteGroupCommand{Cat("groups", i)}).ok());
  EXPECT_EQ(Used("groups") + Used("offset_bytes"), 0);
}

TEST_F(GroupBudgetTest, AnOwnerAboveItsBudgetStillCommits) {
  book_->SetPercent(2);
  Fill("offset_bytes", [this](auto owner, auto name) { return Commit(owner, name, 4'000); });
  book_->SetPercent(1);
  EXPECT_EQ(Commit(kLoud, "offset_bytes0", 4'000), absl::OkStatus());
}

TEST_F(GroupBudgetTest, MembersCountUntilTheirSessionsEnd) {
  Fill("member_bytes", [this](auto owner, auto name) { return Join(owner, name); });
  rig_.Run(std::chrono::minutes(2));
  EXPECT_EQ(Used("member_bytes"), 0);
}

TEST_F(GroupBudgetTest, NeitherAnAbortNorARefusedJoinLeavesAGroup) {
  CommitCommand command{.group = "g", .offsets = {{{jobs_, PartitionIndex(0)}, {Offset(1)}}}};
  command.transaction = {{ProducerId(1), ProducerEpoch(0)}, TransactionNumber(1)};
  command.owner = kLoud;
  ASSERT_TRUE(rig_.Ask(std::move(command)).ok());
  ASSERT_TRUE(rig_.Ask(EndInGroupCommand{"g", ProducerId(1), TransactionNumber(1), false}).ok());
  EXPECT_THAT(rig_.Written(), testing::HasSubstr("-2"));

  HeartbeatCommand join{"h", "m", kJoinEpoch, Subscription()};
  for (int i = 100; i < 200; ++i) join.subscription->topics.push_back(Cat(i));
  join.owner = kLoud;
  EXPECT_EQ(ReasonOf(rig_.Ask(std::move(join)).status()), Reason::kLimitExceeded);
  EXPECT_TRUE(book_->Uses().empty());
}

TEST_F(GroupBudgetTest, QueuesCountUntilTheyAreDeleted) {
  Fill("queues", [this](auto owner, auto name) { return CreateQueue(owner, name); });
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(rig_.Ask(DeleteQueueCommand{Cat("queues", i)}).ok());
  EXPECT_EQ(Used("queues") + Used("queue_bytes"), 0);
}

TEST_F(GroupBudgetTest, WhatHasNoOwnerIsInNoBudget) {
  for (int i = 0; i <= 200; ++i) ASSERT_EQ(Commit("", Cat(i)), absl::OkStatus());
  EXPECT_EQ(Commit(kLoud, "7", 4'000), absl::OkStatus());
  EXPECT_TRUE(book_->Uses().empty());
}

}  // namespace
}  // namespace catamaran::broker
