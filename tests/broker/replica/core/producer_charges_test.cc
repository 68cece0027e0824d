// A leader counts new producers in their owners' budgets.
#include "base/budget.h"
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class ProducerChargesTest : public IntactCopyTest {
 protected:
  absl::Status Write(const std::string& owner, int64_t producer,
                     std::optional<Offset> expected_offset = std::nullopt) {
    absl::Status status = absl::UnknownError("not answered");
    ProduceCommand command;
    command.batch = storage::MakeBatch({.producer = ProducerId(producer)});
    command.deadline = pair_.now().mono + seconds(5);
    command.producers = producers_.get();
    command.budget_owner = owner;
    command.expected_offset = expected_offset;
    command.reply = [&status](absl::StatusOr<ProduceOutcome> outcome) {
      status = outcome.status();
    };
    pair_.core(kFirst).Produce(std::move(command), pair_.now());
    pair_.Run(1);
    return status;
  }

  const LedgerRef producers_ = std::make_shared<BudgetBook>()->Open(BudgetKind::kProducers, 4);
};

TEST_F(ProducerChargesTest, OnlyANewProducerOfAnOwnerAtItsBudgetIsRefused) {
  for (int64_t producer : {1, 2}) ASSERT_EQ(Write("User:loud", producer), absl::OkStatus());
  EXPECT_EQ(ReasonOf(Write("User:loud", 3)), Reason::kLimitExceeded);
  EXPECT_EQ(Write("User:loud", 2), absl::OkStatus());
  EXPECT_EQ(Write("User:quiet", 4), absl::OkStatus());
  EXPECT_EQ(Write("", 5), absl::OkStatus());
  EXPECT_EQ(Write("User:loud", 5), absl::OkStatus());
  pair_.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(producers_->Used("User:loud"), 0);
}

TEST_F(ProducerChargesTest, ARejectedBatchCostsNothing) {
  ASSERT_EQ(Write("User:loud", 1), absl::OkStatus());
  for (int64_t producer : {2, 3, 4}) {
    EXPECT_EQ(ReasonOf(Write("User:loud", producer, Offset(999))), Reason::kVersionMismatch);
  }
  EXPECT_EQ(producers_->Used("User:loud"), 1);
}

}  // namespace
}  // namespace catamaran::broker
