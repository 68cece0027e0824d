// Consume streams on three real brokers in virtual time, with a model of the libraries' consumer.
// broker/service/consume/README.md has the invariants.
#include <gtest/gtest.h>

#include <algorithm>
#include <list>

#include "absl/base/config.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/segment/cache_pool.h"
#include "tests/sim/consume_client.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kConsumeBrokers = 3;
constexpr int32_t kConsumedPartitions = 6;
#if defined(ABSL_HAVE_ADDRESS_SANITIZER)  // ten times slower
constexpr int kConsumeVictims = 1;
constexpr int kConsumeSeeds = 2;
#else
constexpr int kConsumeVictims = kConsumeBrokers;
constexpr int kConsumeSeeds = 12;
#endif

// A producer that never stops, consumers, and an observer that asks the coordinator.
class ConsumeWorld {
 public:
  // With `hangs`, broker 1 leads no partition of the topic, and each read takes it a minute. With
  // `remote_partitions`, the topic has so many, on brokers 2 and 3 alone.
  explicit ConsumeWorld(uint64_t seed, bool hangs = false, int32_t remote_partitions = 0)
      : world(seed), plan_(MakePlan(seed, Sabotage::kNone, kConsumeBrokers)) {
    plan_.kafka.members = 0;
    plan_.session_timeout = seconds(3);
    for (int id = 1; id <= kConsumeBrokers; ++id) {
      SimIoOptions& io = plan_.broker_node.io;
      io = {};  // a slow disk couldn't keep up with the producer
      if (hangs && id == 1) {
        for (const IoLane lane : {IoLane::kRead, IoLane::kOldRead}) {
          io.delay_min[static_cast<size_t>(lane)] = seconds(30);
          io.delay_max[static_cast<size_t>(lane)] = seconds(30);
        }
        io.spike_probability = 0;
      }
      brokers_.push_back(std::make_unique<SimBroker>(&world, &network_, plan_, id));
    }
    At(1).BeforeCalls(
        [this](broker::Method called) { fetches += called == broker::Method::kFetchBatches; });
    Heal(seconds(hangs ? 600 : 60));
    metadata::CreateTopicCommand create;
    create.name = kConsumedTopic;
    create.partition_count = kConsumedPartitions;
    create.replication_factor = kConsumeBrokers;
    if (hangs)
      create.assignments.assign(kConsumedPartitions, {BrokerId(2), BrokerId(3), BrokerId(1)});
    if (remote_partitions > 0) create = {.name = kConsumedTopic};
    for (int32_t p = 0; p < remote_partitions; ++p)
      create.assignments.push_back({BrokerId(2 + p % 2)});
    At(1).metadata()->Submit(create, {}, [](const auto& answer) { ASSERT_TRUE(answer.ok()); });
    world.RunFor(seconds(hangs ? 150 : 2));  // opening a log is a read
    Every(milliseconds(20), [this] { Produce(); });
    Every(milliseconds(100), [this] { Observe(); });
  }

  SimBroker& At(int id) { return *brokers_[static_cast<size_t>(id - 1)]; }
  ConsumeClient& Join(ConsumeClient::Options options) {
    return clients.emplace_back(&world, std::vector{&At(1), &At(2), &At(3)}, &ledger, options);
  }
  // Pauses count from here.
  void Settle() {
    world.RunFor(seconds(8));
    ledger.pause_max = Duration(0);
  }

  void Kill(int id) { At(id).Die(SimBroker::Death::kProcessOnly); }
  void Stop(int id) {
    At(id).StopCleanly([] {});
    EXPECT_TRUE(
        world.RunUntil([&] { return At(id).state() == SimBroker::State::kDown; }, seconds(60)));
  }
  void CutOff(int id) {
    for (int other = 1; other <= kConsumeBrokers; ++other) {
      if (other == id) continue;
      network_.Cut(BrokerHost(id), BrokerHost(other));
      network_.Cut(BrokerHost(other), BrokerHost(id));
    }
  }
  void Heal(Duration within = seconds(60)) {
    network_.HealAll();
    for (auto& broker : brokers_) {
      if (broker->state() == SimBroker::State::kDown) broker->Start([](const absl::Status&) {});
    }
    const auto is_up = [](const auto& broker) { return broker->state() == SimBroker::State::kUp; };
    EXPECT_TRUE(world.RunUntil([&] { return std::all_of(brokers_.begin(), brokers_.end(), is_up); },
                               within));
  }

  // After the last fault: the consumers that run are the members, and read and commit everything.
  void ExpectGoodEnd(Duration within) {
    world.RunFor(within);
    std::set<std::string> running;
    for (const ConsumeClient& client : clients) {
      if (client.is_running()) running.insert(client.member_id());
    }
    EXPECT_EQ(members_, running) << "VIOLATION: the members aren't the running consumers";
    produces_ = false;
    world.RunFor(seconds(3));
    EXPECT_EQ(lag_, 0) << "VIOLATION: records aren't committed at the end:\n" << described_;
    ExpectOneMemberForEachConsumer();
    for (const std::string& violation : ledger.violations) FAIL() << "VIOLATION: " << violation;
  }

  void SetProducing(bool produces) { produces_ = produces; }

  World world;
  int fetches = 0;  // the calls of broker 1 to other leaders
  ConsumeLedger ledger;
  std::list<ConsumeClient> clients;

 private:
  void Every(Duration interval, std::function<void()> task) {
    world.Schedule(world.Now() + interval, "consume/every", [=, this] {
      task();
      Every(interval, task);
    });
  }
  broker::BrokerNode* AnyBroker() {
    return At(static_cast<int>(world.random().Between(1, kConsumeBrokers))).broker_node();
  }

  void Produce() {
    broker::BrokerNode* const node = AnyBroker();
    if (node == nullptr || !produces_) return;
    v1::ProduceRequest request;
    request.set_topic(kConsumedTopic);
    request.set_partition(produced_++ % kConsumedPartitions);
    for (int64_t i = world.random().Between(1, 3); i > 0; --i)
      request.add_records()->set_value("v");
    node->produce_api().Produce({}, std::move(request), [](const auto&) {});
  }

  // An answer must have all that was confirmed before its request.
  void Observe() {
    broker::BrokerNode* const node = AnyBroker();
    if (node == nullptr) return;
    v1::FetchOffsetsRequest offsets;
    offsets.set_group(kConsumingGroup);
    node->group_api().FetchOffsets({}, offsets,
                                   [this, before = ledger.partitions](const auto& got) {
                                     if (got.ok()) CheckOffsets(before, *got);
                                   });
    v1::DescribeGroupRequest describe;
    describe.set_group(kConsumingGroup);
    node->group_api().DescribeGroup({}, describe, [this, at = world.Now()](const auto& group) {
      if (group.ok() && at > described_at_) NoteGroup(at, *group);
    });
  }
  void CheckOffsets(const std::map<int32_t, ConsumeLedger::Partition>& before,
                    const v1::FetchOffsetsResponse& stored) {
    for (const v1::PartitionOffset& offset : stored.offsets()) {
      ConsumeLedger::Partition& now = ledger.partitions[offset.partition()];
      if (offset.offset() > now.processed) ledger.Violate("a commit passed unprocessed records");
      const auto then = before.find(offset.partition());
      if (then != before.end() && offset.offset() < then->second.committed) {
        ledger.Violate(
            Cat("a committed offset fell from ", then->second.committed, " to ", offset.offset()));
      }
      now.committed = std::max(now.committed, offset.offset());
    }
  }
  void NoteGroup(MonotonicTime asked_at, const v1::DescribeGroupResponse& group) {
    described_at_ = asked_at;
    if (!produces_) described_ = group.DebugString();
    members_.clear();
    for (const auto& member : group.members()) members_.insert(member.member_id());
    members_ever_.insert(members_.begin(), members_.end());
    lag_ = 0;
    for (const auto& position : group.positions()) lag_ += std::abs(position.lag_records());
  }
  void ExpectOneMemberForEachConsumer() {
    for (const ConsumeClient& client : clients) {
      if (!client.is_resumable()) return;
    }
    EXPECT_LE(members_ever_.size(), clients.size()) << "VIOLATION: a member without a consumer";
  }

  Plan plan_;
  SimNetwork network_{world};
  std::vector<std::unique_ptr<SimBroker>> brokers_;
  bool produces_ = true;
  int32_t produced_ = 0;
  MonotonicTime described_at_;
  std::string described_;
  std::set<std::string> members_;  // these two: as last described
  int64_t lag_ = -1;
  std::set<std::string> members_ever_;
};

TEST(ConsumeHangTest, TheLeaderAnswersWhileAFollowersReadHangs) {
  ConsumeWorld cluster(11, /*hangs=*/true);
  cluster.Settle();
  storage::TailPool().EvictAll();
  cluster.Join({});
  cluster.world.RunFor(seconds(15));
  ASSERT_EQ(cluster.ledger.partitions[0].processed, 0) << "the read doesn't hang";
  cluster.ExpectGoodEnd(seconds(35));
}

TEST(ConsumeCallsTest, AnIdleStreamHasOneCallForEachLeader) {
  ConsumeWorld cluster(11, /*hangs=*/false, /*remote_partitions=*/140);
  cluster.Settle();
  cluster.Join({});
  cluster.world.RunFor(seconds(5));
  for (int round = 0; round < 2; ++round) {
    cluster.SetProducing(false);
    cluster.world.RunFor(seconds(10));
    cluster.fetches = 0;
    cluster.world.RunFor(seconds(30));
    EXPECT_NEAR(cluster.fetches, 2 * 3, 2) << "each call waits for 10 s";
    cluster.SetProducing(true);
    const int64_t before = cluster.ledger.partitions[0].processed;
    cluster.world.RunFor(milliseconds(500));
    EXPECT_GT(cluster.ledger.partitions[0].processed, before) << "a record ends the wait";
  }
  cluster.ExpectGoodEnd(seconds(3));
}

// ---- one fault: the consumer is on broker 1, and each broker fails in turn ----

class ConsumeFaultTest : public testing::TestWithParam<int> {
 protected:
  ConsumeWorld cluster_{11};
  ConsumeLedger& ledger_ = cluster_.ledger;
  const int victim_ = GetParam();
};

TEST_P(ConsumeFaultTest, ACleanRestartPausesBrieflyAndRepeatsNothing) {
  const ConsumeClient& client = cluster_.Join({});
  cluster_.Settle();
  cluster_.Stop(victim_);
  cluster_.Heal();
  cluster_.ExpectGoodEnd(seconds(5));
  EXPECT_LT(ledger_.pause_max, seconds(2));
  EXPECT_EQ(ledger_.repeats, 0);
  EXPECT_EQ(client.ends().count("stopping"), victim_ == 1 ? 1u : 0u);
}

TEST_P(ConsumeFaultTest, AKillPausesBrieflyAndRepeatsNothing) {
  cluster_.Join({});
  cluster_.Settle();
  cluster_.Kill(victim_);
  cluster_.ExpectGoodEnd(seconds(10));
  // The controller's death adds an election, which no consumer can shorten.
  EXPECT_LT(ledger_.pause_max, seconds(2)) << ledger_.pause_max.count();
  EXPECT_EQ(ledger_.repeats, 0);
}

TEST_P(ConsumeFaultTest, ABrokerThatWakesUpDoesNotHarmTheSuccessor) {
  const ConsumeClient& client = cluster_.Join({.broker = victim_});
  cluster_.Settle();
  cluster_.At(victim_).node().Pause(seconds(60));
  cluster_.ExpectGoodEnd(seconds(70));
  EXPECT_EQ(client.ends(), std::multiset<std::string>{"silence"});
  EXPECT_LT(ledger_.pause_max, seconds(8));
  EXPECT_EQ(ledger_.repeats, 0);
}

TEST_P(ConsumeFaultTest, ABrokerThatIsCutOffSendsItsConsumerAway) {
  const ConsumeClient& client = cluster_.Join({.broker = victim_});
  cluster_.Settle();
  cluster_.CutOff(victim_);
  cluster_.world.RunFor(seconds(10));
  EXPECT_EQ(client.ends(), std::multiset<std::string>{"stopping"});
  cluster_.Heal();
  cluster_.ExpectGoodEnd(seconds(15));
  EXPECT_EQ(ledger_.repeats, 0);
}

TEST_P(ConsumeFaultTest, AConsumerThatCannotResumeGetsThroughACleanRestart) {
  const ConsumeClient& client = cluster_.Join({.resumable = false, .broker = victim_});
  cluster_.Settle();
  cluster_.Stop(victim_);
  cluster_.ExpectGoodEnd(seconds(5));
  EXPECT_EQ(client.ends(), std::multiset<std::string>{"SHUTTING_DOWN"});
  EXPECT_LT(ledger_.pause_max, seconds(2));
  EXPECT_EQ(ledger_.repeats, 0);
}

TEST_P(ConsumeFaultTest, ABrokerThatWakesUpMakesNoMemberForAConsumerThatCannotResume) {
  const ConsumeClient& client = cluster_.Join({.resumable = false, .broker = victim_});
  cluster_.Settle();
  client.link()->Stall(seconds(100));  // the broker learns late that the client has gone
  cluster_.At(victim_).node().Pause(seconds(60));
  cluster_.ExpectGoodEnd(seconds(85));
  EXPECT_EQ(client.member_ids().size(), 2u);
}

INSTANTIATE_TEST_SUITE_P(Victim, ConsumeFaultTest, testing::Range(1, kConsumeVictims + 1));

// ---- seeded faults ----

class ConsumeSeedTest : public testing::TestWithParam<int> {
 protected:
  static constexpr Duration kSession = seconds(10);
  static constexpr int kFaults = 12;
  static constexpr size_t kConsumersMax = 8;

  Duration UpTo(Duration most) { return Duration(random_.Between(0, most.count())); }
  int AnyBroker() { return static_cast<int>(random_.Between(1, kConsumeBrokers)); }
  void Join() {
    if (cluster_.clients.size() == kConsumersMax) return;
    cluster_.Join({.resumable = all_resume_ || random_.OneIn(2),
                   .broker = AnyBroker(),
                   .session_timeout = kSession,
                   .takes_batches = cluster_.clients.size() % 2 == 0});
  }
  void StrikeBroker() {
    const int id = AnyBroker();
    const Duration duration = UpTo(seconds(15));
    switch (random_.Below(4)) {
      case 0:
        cluster_.Kill(id);
        break;
      case 1:
        cluster_.Stop(id);
        break;
      case 2:
        cluster_.At(id).node().Pause(duration);
        break;
      default:
        cluster_.CutOff(id);
    }
    // Consumers have their own troubles meanwhile.
    const MonotonicTime until = cluster_.world.Now() + duration;
    while (cluster_.world.Now() < until) {
      cluster_.world.RunFor(UpTo(seconds(4)));
      if (random_.OneIn(3)) StrikeConsumer();
    }
    cluster_.Heal();
  }
  // The first consumer runs to the end.
  void StrikeConsumer() {
    const auto index = static_cast<int64_t>(random_.Below(cluster_.clients.size()));
    ConsumeClient& client = *std::next(cluster_.clients.begin(), index);
    const uint64_t kind = random_.Below(6);
    if (kind == 0) Join();
    if (kind == 1 && index > 0) client.Close();
    if (kind == 2 && index > 0 && client.is_running()) client.Crash();
    if (kind == 3 && client.link() != nullptr) client.link()->Stall(UpTo(seconds(15)));
    // Several times, so that some hit a resume.
    for (int i = 0; kind >= 4 && i < 3; ++i) {
      if (client.link() != nullptr) client.link()->shared_from_this()->Break();
      cluster_.world.RunFor(UpTo(milliseconds(40)));
    }
  }

  ConsumeWorld cluster_{static_cast<uint64_t>(GetParam())};
  Random& random_ = cluster_.world.random();
  const bool all_resume_ = GetParam() % 4 != 0;
};

TEST_P(ConsumeSeedTest, NoRecordIsSkippedAndNoMemberIsLeftBehind) {
  Join();
  Join();
  for (int i = 0; i < kFaults; ++i) {
    cluster_.world.RunFor(UpTo(seconds(3)));
    random_.OneIn(3) ? StrikeBroker() : StrikeConsumer();
  }
  cluster_.ExpectGoodEnd(seconds(35) + kSession);
}

INSTANTIATE_TEST_SUITE_P(Seed, ConsumeSeedTest, testing::Range(1, kConsumeSeeds + 1));

}  // namespace
}  // namespace catamaran::sim
