// Receive, Pull and Settle. Broker 1 leads no partition unless a test says so, and must forward.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "broker/queue/service/receipt.h"
#include "broker/queue/service/settlements.h"
#include "tests/sim/workers/fixture.h"

namespace catamaran::sim {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

constexpr auto kAccept = v1::Settlement::OUTCOME_ACCEPT;
constexpr auto kRelease = v1::Settlement::OUTCOME_RELEASE;
constexpr auto kExtend = v1::Settlement::OUTCOME_EXTEND;

// "OFFSETxCOUNT ..."
std::string Shape(const Deliveries& deliveries) {
  std::string text;
  for (const v1::Delivery& delivery : deliveries) {
    text +=
        Cat(text.empty() ? "" : " ", delivery.record().offset(), "x", delivery.delivery_count());
  }
  return text;
}

using ReceiveTest = WorkersFixture;

TEST_F(ReceiveTest, CreditBoundsTheUnsettledDeliveries) {
  CreateQueue({2});
  Produce(0, 6);
  StreamWorker worker = Open(1, 2);
  const Deliveries first = worker.Read();
  ASSERT_EQ(Shape(first), "0x1 1x1");
  worker.Settle(Each({first[0]}, kAccept));
  worker.Settle(Each({first[0]}, kAccept));
  worker.Settle(Each({first[1]}, kExtend));
  Run(1);
  EXPECT_EQ(Shape(worker.Read()), "2x1");
  EXPECT_THAT(worker.settled, ElementsAre("", "", ""));
  worker.SetCredit(3);
  Run(1);
  EXPECT_EQ(Shape(worker.Read()), "3x1");
  EXPECT_EQ(Shape(Pull(3, 9)), "4x1 5x1");
}

TEST_F(ReceiveTest, ALoweredCreditEndsTheWait) {
  CreateQueue({2});
  for (const int broker : {1, 2}) {
    StreamWorker worker = Open(broker, 5);
    Run(3);
    worker.SetCredit(0);
    Produce(0, 1);
    Run(1);
    EXPECT_THAT(worker.Read(), IsEmpty());
    const Deliveries pulled = Pull(3, 9);
    EXPECT_EQ(Shape(pulled), Cat(broker - 1, "x1"));
    Settle(3, Each(pulled, kAccept));
  }
}

TEST_F(ReceiveTest, LeadersTakeTurnsAndLockNoMoreThanTheCredit) {
  CreateQueue({1, 2, 3});
  StreamWorker worker = Open(1, 1);
  for (const int32_t partition : {0, 1, 2}) Produce(partition, 4);
  std::multiset<int32_t> partitions;
  Deliveries last = worker.Read();
  for (int i = 0; i < 6; ++i) {
    worker.Settle(Each(last, kAccept));
    Run(1);
    last = worker.Read();
    ASSERT_THAT(last, SizeIs(1));
    partitions.insert(last[0].partition());
  }
  EXPECT_THAT(partitions, ElementsAre(0, 0, 1, 1, 2, 2));
  EXPECT_THAT(Pull(2, 99), SizeIs(5));
}

TEST_F(ReceiveTest, LocksAreRenewedUntilTheProcessingTimeout) {
  CreateQueue({2});
  Produce(0, 2);
  v1::ReceiveRequest::Open open;
  open.set_processing_timeout_ms(20'000);
  StreamWorker worker = Open(1, 2, open);
  const Deliveries held = worker.Read();
  EXPECT_EQ(Shape(Pull(3, 9, 15'000)), "");
  EXPECT_EQ(Shape(Pull(3, 9, 6'000)), "0x2 1x2");
  worker.Settle(Each(held, kAccept));
  Run(1);
  worker.Read();
  EXPECT_THAT(worker.settled, ElementsAre("0:LOCK_LOST 1:LOCK_LOST"));
  EXPECT_EQ(worker.End(), "open");
}

TEST_F(ReceiveTest, AHalfCloseAnswersAndReturnsAndABreakReleases) {
  CreateQueue({2});
  Produce(0, 3);
  StreamWorker closing = Open(1, 9);
  closing.Settle(Each({closing.Read().at(1)}, kAccept));
  closing.session->OnReadsDone();
  world_.RunUntil([&] { return closing.End() != "open"; }, seconds(60));
  closing.Read();
  EXPECT_THAT(closing.settled, ElementsAre(""));
  EXPECT_EQ(closing.End(), "OK");

  StreamWorker breaking = Open(1, 9);
  EXPECT_EQ(Shape(breaking.Read()), "0x1 2x1");
  breaking.session->OnClosed();
  EXPECT_EQ(Shape(Pull(3, 9, 1'000)), "0x2 2x2");
  Run(1);
  EXPECT_EQ(closing.session.use_count() + breaking.session.use_count(), 2);
}

TEST_F(ReceiveTest, ReceiptsOfAStoppingBrokerAreValidOnAnotherStream) {
  CreateQueue({2});
  Produce(0, 2);
  StreamWorker first = Open(1, 2);
  const Deliveries held = first.Read();
  first.session->OnStopping();
  StreamWorker second = Open(3, 2);
  EXPECT_EQ(first.End(), "SHUTTING_DOWN");
  second.Settle(Each({held.at(0)}, kAccept));
  Run(3);
  EXPECT_EQ(Shape(second.Read()), "1x2");
  EXPECT_THAT(second.settled, ElementsAre(""));
}

TEST_F(ReceiveTest, AStoppingBrokerThatLosesALeaderReleasesNoRecord) {
  CreateQueue({2, 3});
  Produce(0, 1);
  StreamWorker worker = Open(1, 9, Holding());
  ASSERT_EQ(Shape(worker.Read()), "0x1");
  At(1).broker_node()->context().activity->stopping = true;
  At(3).Die(SimBroker::Death::kProcessOnly);
  Run(2);
  EXPECT_EQ(worker.End(), "SHUTTING_DOWN");
  EXPECT_EQ(Shape(Pull(2, 9)), "");
}

TEST_F(ReceiveTest, JobsKeepTheirLocksThroughARollingRestart) {
  CreateQueue({1, 2, 3});
  for (const int32_t partition : {0, 1, 2}) Produce(partition, 1);
  StreamWorker worker = Open(2, 3, Holding());
  const Deliveries held = worker.Read();
  ASSERT_THAT(held, SizeIs(3));
  for (const int id : {1, 2, 3}) {
    const int next = id % 3 + 1;
    worker.session->OnStopping();
    worker = Open(next, 9, Holding(held));
    At(id).StopCleanly([] {});
    world_.RunUntil([&] { return At(id).state() == SimBroker::State::kDown; }, seconds(60));
    Run(5);
    At(id).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
    Run(20);
    Change(metadata::ElectLeadersCommand{});
    Run(5);
    EXPECT_EQ(Shape(worker.Read()), "") << "broker " << id;
    EXPECT_THAT(worker.lost, IsEmpty());
    EXPECT_EQ(worker.End(), "open");
  }
  EXPECT_EQ(Settle(2, Each(held, kExtend)), "");
}

TEST_F(ReceiveTest, AWorkerThatResumesKeepsItsLocksThroughABreak) {
  CreateQueue({2});
  Produce(0, 2);
  StreamWorker first = Open(1, 2, Holding());
  const Deliveries held = first.Read();
  first.session->OnClosed();
  Run(4);
  StreamWorker second = Open(3, 1, Holding({held.at(0)}));
  Run(30);
  EXPECT_EQ(Shape(second.Read()), "1x2") << "what it resumes uses no credit";
  second.session->OnReadsDone();
  EXPECT_EQ(Shape(Pull(3, 9, 1'000)), "0x1 1x2");
}

TEST_F(ReceiveTest, ABreakThatIsNoticedLateCostsNoResumedLock) {
  CreateQueue({2});
  Change(metadata::UpdateConfigCommand{.set = {{"share.record.lock.duration.ms", "60000"}},
                                       .group = "q"});
  Produce(0, 1);
  StreamWorker first = Open(1, 1, Holding());
  StreamWorker second = Open(3, 1, Holding(first.Read()));
  first.session->OnClosed();
  Run(30);
  EXPECT_EQ(Shape(second.Read()), "");
  EXPECT_THAT(second.lost, IsEmpty());
}

TEST_F(ReceiveTest, OnlyAWorkerThatResumesIsToldOfLostLocksAndOnlyOnce) {
  CreateQueue({2});
  Produce(0, 3);
  StreamWorker plain = Open(1, 1);
  v1::ReceiveRequest::Open open = Holding();
  open.set_processing_timeout_ms(5'000);
  StreamWorker worker = Open(1, 2, open);
  const Deliveries held = worker.Read();
  SettlementList extension = Each({held.at(1)}, kExtend);
  extension[0].set_duration_ms(60'000);
  worker.Settle(extension);
  EXPECT_EQ(Settle(1, Each(plain.Read(), kRelease)), "");
  Run(20);
  worker.Read();
  plain.Read();
  EXPECT_THAT(worker.lost, ElementsAre(held.at(0).receipt()));
  EXPECT_THAT(plain.lost, IsEmpty());
}

TEST_F(ReceiveTest, AQueueListsTheWorkersOfAllBrokersAndSaysWhenItHasNone) {
  CreateQueue({2});
  const auto describe = [this] {
    v1::DescribeQueueRequest request;
    request.set_queue("q");
    return Call(Api(2).queues, &broker::QueueApi::DescribeQueue, request).value();
  };
  Produce(0, 3);
  StreamWorker busy = Open(1, 2);
  StreamWorker idle = Open(3, 0);
  for (const int broker : {1, 2}) Pull(broker, 1);
  const v1::DescribeQueueResponse described = describe();
  EXPECT_EQ(described.queue().worker_count(), 3);
  EXPECT_EQ(described.queue().held_up(), "");
  std::string listed;
  for (const v1::QueueWorker& each : described.workers()) {
    listed +=
        Cat(each.broker_id(), each.pulls() ? " pulls; " : Cat(" has ", each.unsettled(), "; "));
  }
  EXPECT_EQ(listed, "1 has 2; 3 has 0; 1 pulls; ");
  busy.session->OnReadsDone();
  idle.session->OnClosed();
  Run(70);
  EXPECT_THAT(describe().queue().held_up(), HasSubstr("has no worker"));
}

TEST_F(ReceiveTest, AQueueIsHeldUpAfterAMinuteAtALimit) {
  CreateQueue({2});
  Change(metadata::UpdateConfigCommand{.set = {{"share.partition.max.record.locks", "1"}},
                                       .group = "q"});
  const auto held_up = [this] {
    v1::DescribeQueueRequest request;
    request.set_queue("q");
    return Call(Api(1).queues, &broker::QueueApi::DescribeQueue, request).value().queue().held_up();
  };
  Produce(0, 2);
  StreamWorker worker = Open(1, 9);
  const Deliveries held = worker.Read();
  ASSERT_THAT(held, SizeIs(1));
  EXPECT_EQ(held_up(), "");
  Run(70);
  EXPECT_THAT(held_up(), HasSubstr("share.partition.max.record.locks"));
  worker.Settle(Each(held, kAccept));
  Run(1);
  EXPECT_EQ(held_up(), "");
}

TEST_F(ReceiveTest, TheReturnsOfAHalfCloseWaitForALeader) {
  CreateQueue({2});
  Change(metadata::UpdateConfigCommand{.set = {{"share.record.lock.duration.ms", "600000"}},
                                       .group = "q"});
  CreateTopicOnlyAt("alone", 2);
  v1::ReceiveRequest::Open open;
  open.add_topics("alone");
  StreamWorker leaving = Open(1, 1, open);
  Produce(0, 2, "alone");
  StreamWorker staying = Open(1, 1, open);
  ASSERT_EQ(Shape(leaving.Read()), "0x1");
  ASSERT_EQ(Shape(staying.Read()), "1x1");
  At(2).StopCleanly([] {});
  world_.RunUntil([&] { return At(2).state() == SimBroker::State::kDown; }, seconds(60));
  Run(1);
  leaving.session->OnReadsDone();
  world_.RunFor(4 * broker::kRouteAgainAfter);
  At(2).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  staying.SetCredit(9);
  Run(15);
  EXPECT_EQ(Shape(staying.Read()), "0x1") << "both locks were kept, and one was returned";
}

TEST_F(ReceiveTest, AHalfCloseEndsWithAnErrorIfASettlementHasNoAnswer) {
  CreateQueue({2});
  Produce(0, 1);
  StreamWorker worker = Open(1, 1);
  At(2).node().Pause(seconds(5));
  worker.Settle(Each(worker.Read(), kAccept));
  worker.session->OnReadsDone();
  worker.session->OnStopping();
  Run(1);
  EXPECT_EQ(worker.End(), "LEADER_UNKNOWN");
}

TEST_F(ReceiveTest, AStreamFollowsAFailover) {
  CreateQueue({2, 3});
  StreamWorker worker = Open(1, 9);
  At(2).Die(SimBroker::Death::kPowerLoss);
  Run(30);
  Produce(0, 1);
  Produce(1, 1);
  Run(5);
  EXPECT_EQ(Shape(worker.Read()), "0x1 0x1");
  EXPECT_EQ(worker.Delay(), "");
}

TEST_F(ReceiveTest, ABrokerThatIsCutOffSendsItsWorkersAway) {
  CreateQueue({1, 2});
  StreamWorker worker = Open(1, 1);
  CutOff(1);
  Run(30);
  EXPECT_EQ(worker.End(), "LEADER_UNKNOWN");
}

TEST_F(ReceiveTest, AStreamFollowsItsQueuesTopicsAndPartitions) {
  CreateQueue({2});
  StreamWorker worker = Open(1, 9);
  Change(metadata::CreatePartitionsCommand{"t", 2});
  Produce(1, 1);
  v1::UpdateGroupConfigRequest update;
  update.set_group_id("q");
  (*update.mutable_set_configs())["share.topics"] = "t,later";
  ASSERT_TRUE(Call(Api(1).configs, &broker::ConfigApi::UpdateGroupConfig, update).ok());
  Run(6);
  EXPECT_EQ(worker.Delay(), "UNKNOWN_TOPIC");
  CreateTopic("later", {3});
  Produce(0, 1, "later");
  Run(6);
  const Deliveries deliveries = worker.Read();
  ASSERT_THAT(deliveries, SizeIs(2));
  EXPECT_EQ(deliveries[0].partition(), 1);
  EXPECT_EQ(deliveries[1].topic(), "later");
  EXPECT_EQ(worker.Delay(), "");
}

TEST_F(ReceiveTest, AStreamEndsWithItsNamedTopicOrItsQueue) {
  CreateQueue({2});
  CreateTopic("other", {3});
  v1::ReceiveRequest::Open open;
  open.add_topics("other");
  StreamWorker of_other = Open(1, 1, open);
  open.set_topics(0, "t");
  StreamWorker named = Open(1, 1, open);
  StreamWorker unnamed = Open(3, 0);
  Change(metadata::DeleteTopicCommand{.name = "other"});
  Run(5);
  EXPECT_EQ(of_other.End(), "UNKNOWN_TOPIC");
  EXPECT_EQ(named.End(), "open");
  v1::DeleteQueueRequest request;
  request.set_queue("q");
  ASSERT_TRUE(Call(Api(1).queues, &broker::QueueApi::DeleteQueue, request).ok());
  Run(6);
  EXPECT_EQ(named.End(), "UNKNOWN_QUEUE");
  EXPECT_EQ(unnamed.End(), "UNKNOWN_QUEUE");
  EXPECT_THAT(std::string(Open(1, 1).writer->finished.value().message()),
              HasSubstr("share.topics"));
}

TEST_F(ReceiveTest, DeletedRecordsAreReported) {
  CreateQueue({2});
  Produce(0, 5);
  EXPECT_EQ(Settle(1, Each(Pull(1, 1), kAccept)), "");
  v1::DeleteRecordsRequest request;
  request.set_topic("t");
  request.set_before_offset(4);
  ASSERT_TRUE(Call(Api(2).topics, &broker::TopicApi::DeleteRecords, request).ok());
  Run(10);  // until the leader has dropped what it has read ahead
  StreamWorker worker = Open(1, 9);
  EXPECT_EQ(Shape(worker.Read()), "4x1");
  EXPECT_EQ(worker.deleted, 3);
}

TEST_F(ReceiveTest, AWorkerThatDoesNotReadGetsABoundedAmount) {
  CreateQueue({2});
  for (int i = 0; i < 16; ++i) Produce(0, 5, "t", 100'000);
  StreamWorker worker = Open(1, 10'000);
  Run(5);
  EXPECT_LT(worker.writer->queued_bytes, 6u << 20);
  size_t records = 0;
  for (int i = 0; i < 10; ++i, Run(1)) records += worker.Read().size();
  EXPECT_EQ(records, 80u);
}

TEST_F(ReceiveTest, InvalidMessagesEndTheStream) {
  CreateQueue({2});
  EXPECT_EQ(Open(1, 10'001).End(), "INVALID_ARGUMENT");
  v1::ReceiveRequest::Open open;
  open.set_processing_timeout_ms(INT64_MAX);
  EXPECT_EQ(Open(1, 1, open).End(), "INVALID_ARGUMENT");
  StreamWorker worker = Open(1, 1);
  worker.Settle({});
  Run(1);
  EXPECT_EQ(worker.End(), "INVALID_ARGUMENT");
}

using PullTest = WorkersFixture;

TEST_F(PullTest, ItGathersWhatAllLeadersHaveWithoutWaiting) {
  CreateQueue({1, 2, 3});
  Produce(1, 9);
  Produce(2, 2);
  EXPECT_THAT(Pull(3, 10), SizeIs(10));
  EXPECT_THAT(Pull(3, 10), SizeIs(1));
  EXPECT_THAT(Pull(3, 10), IsEmpty());
}

TEST_F(PullTest, ItWaitsForTheFirstRecord) {
  CreateQueue({2, 3});
  Produce(1, 1);
  SettlementList release = Each(Pull(1, 1), kRelease);
  release.at(0).set_duration_ms(20'000);
  EXPECT_EQ(Settle(3, release), "");
  EXPECT_EQ(Shape(Pull(1, 9, 19'000)), "");
  EXPECT_EQ(Shape(Pull(1, 9, 60'000)), "0x2");
}

TEST_F(PullTest, ACancelledOneKeepsNoRecords) {
  CreateQueue({1});
  const broker::CallContext call{.cancellation = std::make_shared<broker::CallCancellation>()};
  const auto status = std::make_shared<absl::Status>();
  Api(1).queues->Pull(call, PullOf(1, 60'000),
                      [status](auto answer) { *status = answer.status(); });
  Run(5);
  call.cancellation->Cancel();
  Produce(0, 1);
  EXPECT_EQ(ReasonOf(*status), Reason::kCancelled);
  EXPECT_EQ(Shape(Pull(1, 1)), "0x1");
}

TEST_F(PullTest, ALeaderThatCannotBeReachedStopsNoOtherAndIsNoEmptyAnswer) {
  CreateQueue({1, 2});
  Produce(0, 1);
  ASSERT_EQ(Settle(1, Each(Pull(1, 9), v1::Settlement::OUTCOME_RETURN)), "");
  network_.Cut(BrokerHost(3), BrokerHost(2));
  const MonotonicTime began = world_.Now();
  const Deliveries pulled = Pull(3, 9);
  EXPECT_EQ(Shape(pulled), "0x1");
  EXPECT_TRUE(world_.Now() < began + seconds(1)) << "the record waits for a quarter of its lock";
  Settle(1, Each(pulled, kAccept));
  const auto answer = Call(Api(3).queues, &broker::QueueApi::Pull, PullOf(1));
  EXPECT_EQ(ReasonOf(answer.status()), Reason::kLeaderUnknown);
}

using SettleTest = WorkersFixture;

TEST_F(SettleTest, EachOfManyNeighborsGetsItsOwnOutcome) {
  CreateQueue({2});
  Produce(0, 5);
  const Deliveries pulled = Pull(1, 5);
  ASSERT_THAT(pulled, SizeIs(5));
  EXPECT_EQ(Settle(1, Each({pulled[1]}, kRelease)), "");
  EXPECT_EQ(Settle(1, Each({pulled[2], pulled[1]}, kRelease)), "1:LOCK_LOST");
  const Deliveries again = Pull(1, 1);
  EXPECT_EQ(Shape(again), "1x2");
  for (const int broker : {1, 2, 3}) {
    EXPECT_EQ(Settle(broker, Each(pulled, kAccept)), "1:LOCK_LOST 2:LOCK_LOST");
  }
  EXPECT_EQ(Settle(3, Each(again, kAccept)), "");
  EXPECT_EQ(Shape(Pull(1, 9)), "2x2");
}

TEST_F(SettleTest, InvalidSettlementsFailAlone) {
  CreateQueue({2});
  Produce(0, 2);
  const Deliveries pulled = Pull(1, 2);
  ASSERT_THAT(pulled, SizeIs(2));
  EXPECT_EQ(Settle(1, Each(pulled, kAccept), "other"), "0:INVALID_ARGUMENT 1:INVALID_ARGUMENT");
  EXPECT_EQ(Settle(1, {}), "INVALID_ARGUMENT");
  SettlementList list = Each({pulled[0], pulled[0], pulled[0], pulled[1], pulled[1]}, kAccept);
  list[0].set_outcome(kExtend);
  list[2].set_outcome(kRelease);
  list[3].clear_outcome();
  list[4].set_duration_ms(-1);
  EXPECT_EQ(Settle(1, list), "2:INVALID_ARGUMENT 3:INVALID_ARGUMENT 4:INVALID_ARGUMENT");
  EXPECT_EQ(Shape(Pull(1, 9, 5'000)), "1x2");
}

TEST_F(SettleTest, OnlyTheBrokersOwnAreRetriedAndOnlyForTheTimeOfAHandover) {
  using testing::AllOf, testing::Ge, testing::Lt;
  CreateQueue({1});
  CreateTopicOnlyAt("alone", 2);
  const auto ms_until_refusal = [this](const std::string& topic, broker::Outcomes outcomes) {
    const TopicId id = At(1).metadata()->image()->FindTopic(topic)->id;
    const broker::Receipt receipt{{id, PartitionIndex(0)}, broker::Holder(1), Offset(0)};
    const auto status = std::make_shared<absl::Status>();
    const MonotonicTime began = world_.Now();
    broker::SettleAtLeaders(&At(1).broker_node()->context(), broker::BrokerItself(), "unloaded",
                            {receipt.ToRange(broker::Verdict::kReturn)}, outcomes,
                            [status](const std::vector<absl::Status>& all) { *status = all[0]; });
    world_.RunUntil([&] { return !status->ok(); }, seconds(120));
    EXPECT_EQ(ReasonOf(*status), Reason::kLeaderUnknown);
    return (world_.Now() - began) / std::chrono::milliseconds(1);
  };
  At(2).Die(SimBroker::Death::kProcessOnly);
  Run(30);
  EXPECT_THAT(ms_until_refusal("alone", broker::Outcomes::kExact), Lt(1'000));
  EXPECT_THAT(ms_until_refusal("alone", broker::Outcomes::kIgnored), AllOf(Ge(2'900), Lt(4'000)));
  // Without a quorum, the leader can't load the queue, and takes 10 s for each refusal.
  At(3).Die(SimBroker::Death::kProcessOnly);
  Run(10);
  EXPECT_THAT(ms_until_refusal("t", broker::Outcomes::kIgnored), AllOf(Ge(9'000), Lt(25'000)));
}

TEST(ReceiptTest, EveryChangedCharacterIsNoticed) {
  const broker::Receipt receipt{
      {{Uuid::FromRandom(1, 2)}, PartitionIndex(3)}, broker::Holder(UINT64_MAX), Offset(5)};
  const std::string text = receipt.Serialize("q");
  EXPECT_THAT(text, testing::MatchesRegex("A[-_A-Za-z0-9]{59}"));
  EXPECT_EQ(broker::Receipt::Parse("q", text).value(), receipt);
  EXPECT_THAT(broker::Receipt::Parse("r", text).status().ToString(), HasSubstr("another queue"));
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = text[i] == 'B' ? ' ' : 'B';
    for (const std::string& damaged : {changed, text.substr(0, i)}) {
      EXPECT_THAT(broker::Receipt::Parse("q", damaged).status().ToString(),
                  HasSubstr("isn't a valid receipt"));
    }
  }
}

TEST(ReceiptTest, AReasonIsCutBetweenCharacters) {
  const broker::worker::Settlement settlement = {.receipt = broker::Receipt().Serialize("q"),
                                                 .verdict = broker::Verdict::kReject,
                                                 .reason = std::string(255, 'x') + "\u00e4"};
  EXPECT_EQ(broker::ParseSettlements("q", {settlement})[0].value().reason, std::string(255, 'x'));
}

}  // namespace
}  // namespace catamaran::sim
