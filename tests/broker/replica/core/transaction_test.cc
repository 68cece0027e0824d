// Transactions on two replicas: both give a reader the same, whichever leads (T2 and T3 in
// docs/invariants.md).
#include <deque>

#include "gtest/gtest.h"
#include "tests/broker/replica/core/pair.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::broker {
namespace {

using storage::AbortOf;
using storage::CommitOf;
using storage::DataOf;

const ProducerPair kWriter = storage::PairOf(1);

class ReplicaTransactionTest : public testing::Test {
 protected:
  using Offsets = std::vector<int64_t>;
  using Answer = absl::StatusOr<ProduceOutcome>;

  // The answer is unknown until it has come.
  const Answer& Submit(BrokerId leader, storage::StageRequest request) {
    Answer& answer = answers_.emplace_back(absl::UnknownError("not answered"));
    ProduceCommand command;
    command.raise_to_sync = ParseMarker(request.bytes).has_value();
    command.batch = std::move(request.bytes);
    command.transaction = request.transaction;
    command.reply = [&answer](Answer outcome) { answer = std::move(outcome); };
    pair_.core(leader).Produce(std::move(command), pair_.now());
    return answer;
  }
  const Answer& Send(BrokerId leader, storage::StageRequest request) {
    const Answer& answer = Submit(leader, std::move(request));
    pair_.Run(2);
    return answer;
  }
  int64_t Stable(BrokerId id) { return pair_.core(id).view().last_stable.value(); }
  Offsets Committed(BrokerId id) {
    auto* const log = const_cast<storage::PartitionLog*>(pair_.core(id).log());
    return ReadCommitted(*log, log->log_start(), Offset(Stable(id)), 1);
  }

  std::deque<Answer> answers_;
  Pair pair_;
};

TEST_F(ReplicaTransactionTest, AFollowerWakesItsReadersWhenTheMarkerIsCommitted) {
  pair_.Admit();
  Send(kFirst, DataOf(kWriter, 0, 1));
  pair_.Read(kSecond, Offset(0), kNever);
  EXPECT_EQ(pair_.core(kSecond).view().high_watermark, Offset(1));
  EXPECT_EQ(pair_.core(kSecond).view().unstable_producer, kWriter.id);
  pair_.far_apart = true;
  Submit(kFirst, CommitOf(kWriter, 1));
  pair_.Run(2);
  ASSERT_EQ(pair_.core(kSecond).view().log_end, Offset(2));
  EXPECT_EQ(Stable(kSecond), 0);
  EXPECT_EQ(pair_.core(kSecond).parked_reads(), 1u);
  pair_.Run(3);
  EXPECT_TRUE(pair_.read.ok()) << pair_.read;
  EXPECT_EQ(Stable(kSecond), 2);
  EXPECT_EQ(pair_.core(kSecond).view().unstable_producer, kNoProducerId);
}

// KAFKA-19999
TEST_F(ReplicaTransactionTest, ARepeatedMarkerSucceedsWhenTheFirstIsSyncedEverywhere) {
  pair_.MakeAsync(true);
  pair_.Admit();
  Send(kFirst, DataOf(kWriter, 0, 1));
  pair_.Connect(false);
  Send(kFirst, CommitOf(kWriter, 1));
  const Answer& repeated = Send(kFirst, CommitOf(kWriter, 1));
  EXPECT_TRUE(absl::IsUnknown(repeated.status()));
  pair_.Connect(true);
  ASSERT_TRUE(repeated.ok()) << repeated.status();
  EXPECT_TRUE(repeated->appended.duplicate);
  EXPECT_EQ(repeated->replicas_synced, 2);

  pair_.Lead(kSecond, /*both=*/true);
  EXPECT_TRUE(Send(kSecond, CommitOf(kWriter, 1)).ok());
  EXPECT_EQ(pair_.core(kSecond).view().log_end, Offset(2));
}

TEST_F(ReplicaTransactionTest, ANewLeaderLooksUpNoTimeBeforeItKnowsItsEnd) {
  pair_.Admit();
  Send(kFirst, DataOf(kWriter, 0, 1));
  pair_.Connect(false);
  pair_.Restart(kSecond);
  pair_.Lead(kSecond, /*both=*/true);
  absl::Status status;
  pair_.core(kSecond).ListOffset(
      {.at_or_after = TimestampMs(0),
       .reply = [&status](const absl::StatusOr<OffsetAnswer>& got) { status = got.status(); }});
  pair_.Run(1);
  EXPECT_EQ(ReasonOf(status), Reason::kLeaderUnknown);
}

// Redpanda 7521
TEST_F(ReplicaTransactionTest, ANewLeaderGivesNoLastStableOffsetBelowTheOldOne) {
  const auto latest = [this] {
    absl::StatusOr<Offset> stable = absl::UnknownError("not answered");
    OffsetCommand command;
    command.wants_end = true;
    command.reply = [&stable](const absl::StatusOr<OffsetAnswer>& answer) {
      stable = answer.ok() ? absl::StatusOr<Offset>(answer->view.last_stable) : answer.status();
    };
    pair_.core(kSecond).ListOffset(std::move(command));
    pair_.Run(1);
    return stable;
  };
  pair_.Admit();
  Send(kFirst, DataOf(kWriter, 0, 1));
  Send(kFirst, CommitOf(kWriter, 1));
  Send(kFirst, DataOf(kWriter, 1, 2));
  ASSERT_EQ(Stable(kFirst), 2);
  pair_.Connect(false);
  pair_.Restart(kSecond);
  pair_.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(ReasonOf(latest().status()), Reason::kLeaderUnknown);
  pair_.Connect(true);
  EXPECT_EQ(latest().value_or(Offset(-1)), Offset(2));
}

TEST_F(ReplicaTransactionTest, ATruncatedMarkerLeavesItsTransactionOpen) {
  pair_.Admit();
  Send(kFirst, DataOf(kWriter, 0, 1));
  pair_.Connect(false);
  Send(kFirst, AbortOf(kWriter, 1));
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Connect(true);
  EXPECT_TRUE(pair_.core(kFirst).log()->producers().HasOpenTransaction(kWriter.id));
  EXPECT_TRUE(Send(kSecond, CommitOf(kWriter, 1)).ok());
  EXPECT_EQ(Committed(kFirst), Offsets{0});
}

// Found by Redpanda in Kafka 3.9 to 4.2.
TEST_F(ReplicaTransactionTest, AReplicaThatMissedARemovedMarkerStartsOver) {
  ReplicaConfig config = Compacted();
  config.log.producer_expiry_ms = 0;
  pair_.Configure(config);
  Send(kFirst, DataOf(kWriter, 0, 1, "aborted"));
  ASSERT_EQ(pair_.core(kSecond).view().log_end, Offset(1));
  pair_.Connect(false);
  Send(kFirst, AbortOf(kWriter, 1));
  Send(kFirst, DataOf(kWriter, 1, 2, "committed"));
  Send(kFirst, CommitOf(kWriter, 2));
  for (int i = 0; i < 10; ++i) {
    pair_.Write("filler", std::string(200, 'f'));
    pair_.Run(5);
  }
  auto* const log = const_cast<storage::PartitionLog*>(pair_.core(kFirst).log());
  ASSERT_FALSE(ParseMarker(log->PlanRead(Offset(1), 1, log->end())->Run()->batches_runs[0].view()));
  pair_.Connect(true);
  pair_.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(Committed(kSecond).at(0), 2);
  EXPECT_EQ(Committed(kSecond), Committed(kFirst));
  EXPECT_TRUE(Send(kSecond, AbortOf(kWriter, 2))->appended.duplicate);
}

TEST_F(ReplicaTransactionTest, AReplicaThatStartsOverWithinATransactionGivesTheSameAnswers) {
  const ProducerPair other = storage::PairOf(2);
  pair_.Configure(ReplicaConfig());
  pair_.Connect(false);
  Send(kFirst, CommitOf(other, 7));
  Send(kFirst, DataOf(kWriter, 0, 1));
  Send(kFirst, DataOf(kWriter, 1, 1));
  Send(kFirst, DataOf(other, 0, 0));
  Send(kFirst, AbortOf(kWriter, 1));
  pair_.DeleteBefore(Offset(2));
  pair_.Connect(true);
  pair_.Lead(kSecond, /*both=*/true);
  EXPECT_EQ(Stable(kSecond), 5);
  EXPECT_EQ(Committed(kSecond), Offsets{3});
  EXPECT_EQ(ReasonOf(Send(kSecond, DataOf(other, 1, 7)).status()), Reason::kTransactionPending);
}

TEST_F(ReplicaTransactionTest, AMarkerPassesAFullQueueButNotTooFewReplicas) {
  ReplicaConfig config;
  pair_.Configure(config);
  const storage::StageRequest plain = DataOf({}, -1, 0);
  for (size_t i = 0; i <= kQueuedProducesMax; ++i) Submit(kFirst, plain);
  const Answer& batch = Submit(kFirst, plain);
  EXPECT_TRUE(Send(kFirst, AbortOf(kWriter, 1)).ok());
  EXPECT_EQ(ReasonOf(batch.status()), Reason::kOverloaded);
  config.min_insync_replicas = 2;
  pair_.Configure(config);
  EXPECT_EQ(ReasonOf(Send(kFirst, AbortOf(kWriter, 2)).status()), Reason::kNotEnoughReplicas);
}

}  // namespace
}  // namespace catamaran::broker
