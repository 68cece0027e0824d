// The steps in which a broker starts and stops (broker/README.md), and crashes between them: three
// brokers in virtual time.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/streams/stream.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {
namespace {

using broker::BrokerPhase;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int32_t kStartedPartitions = 6;
constexpr char kStartedTopic[] = "t";
constexpr BrokerPhase kStartPhases[] = {BrokerPhase::kListening,   BrokerPhase::kLoadingMetadata,
                                        BrokerPhase::kRegistering, BrokerPhase::kConverting,
                                        BrokerPhase::kOpeningLogs, BrokerPhase::kUnfencing,
                                        BrokerPhase::kServing};

class StartStopTest : public testing::Test {
 protected:
  StartStopTest() {
    for (int id = 1; id <= 3; ++id) {
      brokers_.push_back(std::make_unique<SimBroker>(&world_, &network_, plan_, id));
    }
  }

  SimBroker& At(int broker) { return *brokers_[static_cast<size_t>(broker - 1)]; }
  void Start(int broker) {
    At(broker).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  }
  bool AwaitUp() {
    return world_.RunUntil(
        [this] {
          for (const auto& broker : brokers_) {
            if (broker->state() != SimBroker::State::kUp) return false;
          }
          return true;
        },
        seconds(60));
  }
  void StartAll() {
    for (int id = 1; id <= 3; ++id) Start(id);
    ASSERT_TRUE(AwaitUp());
  }
  void CreateTopic(int32_t partitions = kStartedPartitions) {
    metadata::CreateTopicCommand create;
    create.name = kStartedTopic;
    create.partition_count = partitions;
    create.replication_factor = 3;
    std::optional<absl::Status> created;
    At(1).metadata()->Submit(
        create, {}, [&](const absl::StatusOr<metadata::Answer>& a) { created = a.status(); });
    ASSERT_TRUE(world_.RunUntil([&] { return created.has_value(); }, seconds(30)));
    ASSERT_TRUE(created->ok()) << *created;
    world_.RunFor(seconds(1));
  }
  // Stores the next value in each partition, acknowledged by all in-sync replicas. While leadership
  // moves, a partition can reject it, and an attempt with an unknown outcome can store it twice.
  void Produce() {
    for (int32_t partition = 0; partition < kStartedPartitions; ++partition) {
      bool stored = false;
      const MonotonicTime end = world_.Now() + seconds(30);
      while (!stored && world_.Now() < end) {
        v1::ProduceRequest request;
        request.set_topic(kStartedTopic);
        request.set_partition(partition);
        request.add_records()->set_value(absl::StrCat(produced_));
        const auto answer = Await<v1::ProduceResponse>([&](auto reply) {
          At(1).broker_node()->produce_api().Produce({}, request, std::move(reply));
        });
        stored = answer.ok() && answer->results(0).has_receipt();
        if (!stored) world_.RunFor(milliseconds(10));
      }
      ASSERT_TRUE(stored) << "partition " << partition;
    }
    ++produced_;
  }
  // Through broker 3, which might forward the call. A new leader serves the last records only once
  // its followers have confirmed them.
  void ExpectAllRecords() {
    for (int32_t partition = 0; partition < kStartedPartitions; ++partition) {
      std::set<std::string> values;
      const MonotonicTime end = world_.Now() + seconds(10);
      while (std::ssize(values) < produced_ && world_.Now() < end) {
        v1::FetchRequest request;
        request.set_topic(kStartedTopic);
        request.set_partition(partition);
        request.set_offset(0);
        const auto page = Await<v1::FetchResponse>([&](auto reply) {
          At(3).broker_node()->fetch_api().Fetch({}, request, std::move(reply));
        });
        if (page.ok()) {
          for (const auto& record : page->records()) values.insert(record.value());
        }
        world_.RunFor(milliseconds(10));
      }
      EXPECT_EQ(std::ssize(values), produced_) << "partition " << partition;
    }
  }
  template <class Response, class Call>
  absl::StatusOr<Response> Await(Call call) {
    auto answer = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    call(broker::Reply<Response>(
        [answer](absl::StatusOr<Response> response) { *answer = std::move(response); }));
    if (!world_.RunUntil([&] { return answer->has_value(); }, seconds(60))) {
      return absl::DeadlineExceededError("no answer");
    }
    return **answer;
  }
  // By its own image: that of another broker can be behind.
  int LedBy(int broker) {
    int led = 0;
    for (const auto& partition :
         At(broker).metadata()->image()->FindTopic(kStartedTopic)->partitions) {
      led += partition.leader == BrokerId(broker) ? 1 : 0;
    }
    return led;
  }
  const metadata::BrokerInfo& InfoOf(int broker) {
    image_ = At(1).metadata()->image();
    return image_->brokers().at(BrokerId(broker));
  }

  Plan plan_ = MakePlan(11, Sabotage::kNone, 3);
  World world_{11};
  SimNetwork network_{world_};
  std::vector<std::unique_ptr<SimBroker>> brokers_;
  metadata::ImageRef image_;
  int produced_ = 0;
};

TEST_F(StartStopTest, AFirstStartThatCrashesInAnyPhaseIsRepeated) {
  Start(1);
  Start(2);
  for (const BrokerPhase phase : kStartPhases) {
    SCOPED_TRACE(broker::ToString(phase));
    Start(3);
    ASSERT_TRUE(world_.RunUntil([&] { return At(3).phase() == phase; }, seconds(60)));
    At(3).Die(SimBroker::Death::kPowerLoss);
  }
  Start(3);
  ASSERT_TRUE(AwaitUp());
  CreateTopic();
  Produce();
  ExpectAllRecords();
}

TEST_F(StartStopTest, ACrashInAnyPhaseOfAStartLosesNothing) {
  StartAll();
  CreateTopic();
  for (const BrokerPhase phase : kStartPhases) {
    SCOPED_TRACE(broker::ToString(phase));
    Produce();
    At(3).Die(SimBroker::Death::kPowerLoss);
    Start(3);
    ASSERT_TRUE(world_.RunUntil([&] { return At(3).phase() == phase; }, seconds(60)));
    At(3).Die(SimBroker::Death::kPowerLoss);
    Produce();
    Start(3);
    ASSERT_TRUE(AwaitUp());
    ExpectAllRecords();
  }
}

TEST_F(StartStopTest, AStartThatFailsInItsConversionLosesNothing) {
  StartAll();
  CreateTopic();
  Produce();
  At(3).Die(SimBroker::Death::kPowerLoss);
  At(3).Start([](const absl::Status& status) { EXPECT_FALSE(status.ok()); });
  ASSERT_TRUE(
      world_.RunUntil([&] { return At(3).phase() == BrokerPhase::kConverting; }, seconds(60)));
  At(3).disk().SetFaults({.no_descriptor = 1});
  ASSERT_TRUE(world_.RunUntil([&] { return At(3).state() == SimBroker::State::kStartFailed; },
                              seconds(60)));
  EXPECT_EQ(At(3).phase(), BrokerPhase::kConverting);
  At(3).Die(SimBroker::Death::kProcessOnly);
  At(3).disk().SetFaults({});
  Produce();
  Start(3);
  ASSERT_TRUE(AwaitUp());
  ExpectAllRecords();
}

TEST_F(StartStopTest, AStopMovesLeadershipAwayBeforeTheBrokerRejectsRequests) {
  StartAll();
  CreateTopic();
  ASSERT_GT(LedBy(3), 0);
  Produce();
  bool stopped = false;
  At(3).StopCleanly([&] { stopped = true; });
  const auto rejects = [this] {
    return At(3).broker_node() == nullptr || At(3).broker_node()->context().activity->stopping;
  };
  ASSERT_TRUE(world_.RunUntil(rejects, seconds(30)));
  EXPECT_FALSE(stopped);
  EXPECT_FALSE(InfoOf(3).fenced);
  EXPECT_EQ(LedBy(3), 0);
  ASSERT_TRUE(world_.RunUntil([&] { return stopped; }, seconds(30)));
  EXPECT_TRUE(InfoOf(3).fenced);
  EXPECT_TRUE(InfoOf(3).stopped_cleanly);
  Produce();
  Start(3);
  ASSERT_TRUE(AwaitUp());
  ExpectAllRecords();
}

TEST_F(StartStopTest, AStopWaitsForStreamsBeforeItMovesLeadership) {
  StartAll();
  CreateTopic();
  const int led = LedBy(3);
  const auto hand_over = At(3).broker_node()->hand_over();
  int told = 0;
  auto first = hand_over->Add([&] { ++told; });
  auto second = hand_over->Add([&] { ++told; });
  EXPECT_TRUE(hand_over->CheckOpen().ok());
  const MonotonicTime begun = world_.Now();
  At(3).StopCleanly([] {});
  ASSERT_TRUE(world_.RunUntil([&] { return told == 2; }, seconds(30)));
  EXPECT_EQ(ReasonOf(hand_over->CheckOpen()), Reason::kShuttingDown);
  first = nullptr;
  world_.RunFor(broker::kHandOverTime / 4);
  EXPECT_EQ(LedBy(3), led);
  second = hand_over->Add([&] { ++told; });  // passed CheckOpen() just before the stop
  EXPECT_EQ(told, 3);
  second = nullptr;
  ASSERT_TRUE(world_.RunUntil([&] { return LedBy(3) == 0; }, seconds(30)));
  EXPECT_LT(world_.Now() - begun, broker::kHandOverTime);
}

TEST_F(StartStopTest, AStreamThatDoesNotEndDelaysAStopOnlyBriefly) {
  StartAll();
  const auto entry = At(3).broker_node()->hand_over()->Add([] {});
  bool stopped = false;
  At(3).StopCleanly([&] { stopped = true; });
  world_.RunFor(broker::kHandOverTime / 2);
  EXPECT_FALSE(InfoOf(3).fenced);
  ASSERT_TRUE(world_.RunUntil([&] { return stopped; }, seconds(10)));
  EXPECT_TRUE(InfoOf(3).stopped_cleanly);
}

// In turn, so that it also happens to the controller.
TEST_F(StartStopTest, OnlyABrokerThatReachesNoOtherIsCutOff) {
  StartAll();
  const auto cut_off = [this](int id) { return At(id).broker_node()->context().is_cut_off(); };
  for (int id = 1; id <= 3; ++id) {
    SCOPED_TRACE(id);
    const int others[] = {id % 3 + 1, (id + 1) % 3 + 1};
    for (const int other : others) {
      network_.Cut(At(id).host(), At(other).host());
      network_.Cut(At(other).host(), At(id).host());
    }
    EXPECT_FALSE(world_.RunUntil([&] { return cut_off(id); }, seconds(1)));
    EXPECT_FALSE(
        world_.RunUntil([&] { return cut_off(others[0]) || cut_off(others[1]); }, seconds(7)));
    EXPECT_TRUE(cut_off(id));
    network_.HealAll();
    world_.RunFor(seconds(30));
    EXPECT_FALSE(cut_off(id));
  }
}

// Broker 3 is cut off, and then gets a snapshot.
class SnapshotTest : public StartStopTest {
 protected:
  SnapshotTest() {
    plan_.snapshot_after_bytes = 256;
    StartAll();
    world_.RunFor(seconds(10));
  }
  void Change(metadata::Command command) {
    At(1).metadata()->Submit(std::move(command), {}, [](const auto&) {});
    world_.RunFor(seconds(1));
  }
  void CopyMajority() {
    plan_.forks = true;
    for (const int id : {1, 2}) copies_[id] = At(id).CopyDisks();
  }
  // With the copies, if there are any.
  void RestartMajorityAlone() {
    for (const int id : {1, 2}) {
      network_.Cut(At(id).host(), At(3).host());
      network_.Cut(At(3).host(), At(id).host());
      At(id).Die(SimBroker::Death::kPowerLoss);
      if (copies_.contains(id)) At(id).PutBack(copies_[id]);
      Start(id);
    }
    ASSERT_TRUE(AwaitUp());
  }
  // Deletes other topics until the metadata no longer has this one's deletion.
  void ForgetDeletion(TopicId topic) {
    constexpr size_t kTopicsPerRound = 200;
    const auto pending = std::make_shared<int>(0);
    const auto submit = [&](metadata::Command command) {
      ++*pending;
      At(1).metadata()->Submit(std::move(command), {}, [pending](const auto&) { --*pending; });
    };
    for (size_t tried = 0; At(1).newest_image()->WasRemoved(topic); tried += kTopicsPerRound) {
      ASSERT_LT(tried, 2 * metadata::kRemovedTopicsKeptMin);
      for (size_t i = 0; i < kTopicsPerRound; ++i) {
        submit(metadata::CreateTopicCommand{.name = "other", .replication_factor = 1});
        submit(metadata::DeleteTopicCommand{.name = "other", .purge = true});
      }
      ASSERT_TRUE(world_.RunUntil([&] { return *pending == 0; }, seconds(60)));
    }
  }
  void CompactAndHeal(bool restarts = false) {
    for (int i = 0; i < 30; ++i) {
      Change(metadata::CreateTopicCommand{.name = "other", .replication_factor = 1});
      Change(metadata::DeleteTopicCommand{.name = "other", .purge = true});
    }
    if (restarts) {
      At(3).Die(SimBroker::Death::kProcessOnly);
      Start(3);
    }
    network_.HealAll();
    world_.RunFor(seconds(60));
    ASSERT_EQ(At(3).newest_image()->revision(), At(1).newest_image()->revision());
  }

  std::map<int, SimBroker::DiskCopy> copies_;
};

TEST_F(SnapshotTest, ADeletedTopicLeavesTheDisk) {
  CreateTopic();
  Produce();
  RestartMajorityAlone();
  Change(metadata::DeleteTopicCommand{.name = kStartedTopic, .purge = true});
  CompactAndHeal();
  EXPECT_FALSE(At(3).disk().Stat("t-0").ok());
}

// The broker can't tell a topic whose deletion is forgotten from one that a majority has lost.
TEST_F(SnapshotTest, ALostTopicStaysOnTheDisk) {
  CreateTopic();
  Produce();
  const TopicId topic = At(1).newest_image()->FindTopic(kStartedTopic)->id;
  RestartMajorityAlone();
  Change(metadata::DeleteTopicCommand{.name = kStartedTopic, .purge = true});
  ASSERT_TRUE(
      world_.RunUntil([&] { return At(1).newest_image()->WasRemoved(topic); }, seconds(30)));
  ASSERT_NO_FATAL_FAILURE(ForgetDeletion(topic));
  CompactAndHeal();
  EXPECT_TRUE(At(3).disk().Stat("t-0").ok()) << "the last copy";
  CreateTopic();
  EXPECT_TRUE(At(3).disk().Stat("stray.0").ok());
}

class ForkedSnapshotTest : public SnapshotTest, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(Restarts, ForkedSnapshotTest, testing::Bool());

TEST_P(ForkedSnapshotTest, AReplicaWhoseMoveWasLostIsSetAside) {
  Change(metadata::CreateTopicCommand{.name = kStartedTopic,
                                      .assignments = {kStartedPartitions, {BrokerId(1)}}});
  CopyMajority();
  Change(
      metadata::ReassignPartitionsCommand{{{.topic = kStartedTopic, .replicas = {BrokerId(3)}}}});
  Produce();
  RestartMajorityAlone();
  CompactAndHeal(GetParam());
  EXPECT_TRUE(At(3).disk().Stat("aside/0/t-0").ok()) << "the last copy";
}

TEST_P(ForkedSnapshotTest, ALostPartitionIsSetAside) {
  CreateTopic(kStartedPartitions - 1);
  CopyMajority();
  Change(metadata::CreatePartitionsCommand{kStartedTopic, kStartedPartitions});
  Produce();
  RestartMajorityAlone();
  CompactAndHeal(GetParam());
  EXPECT_TRUE(At(3).disk().Stat("aside/0/t-5").ok()) << "the last copy";
}

// The stop counts as clean only once all logs are closed.
TEST_F(StartStopTest, ACrashAtAnyTimeOfAStopLosesNothing) {
  StartAll();
  CreateTopic();
  bool stopped = false;
  for (int wait_ms = 0; !stopped; wait_ms += 2) {
    SCOPED_TRACE(wait_ms);
    ASSERT_LT(wait_ms, 2'000);
    Produce();
    At(3).StopCleanly([&] { stopped = true; });
    world_.RunFor(milliseconds(wait_ms));
    if (!stopped) At(3).Die(SimBroker::Death::kPowerLoss);
    Produce();
    Start(3);
    ASSERT_TRUE(AwaitUp());
    ExpectAllRecords();
  }
}

}  // namespace
}  // namespace catamaran::sim
