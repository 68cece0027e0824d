// ProduceSession on three real brokers in virtual time: single faults, then seeds of many.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/base/config.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "tests/sim/session_producer.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Brokers 1 to 3 with the topic "t", whose partition N prefers the leader N % 3 + 1.
class SessionCluster {
 public:
  explicit SessionCluster(uint64_t seed) : world(seed), plan_(MakePlan(seed, Sabotage::kNone, 3)) {
    for (int id = 1; id <= 3; ++id) {
      brokers_.push_back(std::make_unique<SimBroker>(&world, &network, plan_, id));
    }
    Repair();
    EXPECT_TRUE(Change(1, CreateTopic(3)));
    world.RunFor(seconds(1));
  }
  ~SessionCluster() {
    for (SimBroker* broker : {&At(1), &At(2), &At(3)}) BreakStreams(broker);
  }

  static metadata::CreateTopicCommand CreateTopic(int32_t partitions) {
    metadata::CreateTopicCommand create = {.name = "t"};
    create.configs = {{"max.message.bytes", absl::StrCat(SessionProducer::kBatchBytesMax)},
                      {"min.insync.replicas", "2"}};
    for (int32_t p = 0; p < partitions; ++p) {
      create.assignments.push_back(
          {BrokerId(p % 3 + 1), BrokerId((p + 1) % 3 + 1), BrokerId((p + 2) % 3 + 1)});
    }
    return create;
  }

  SimBroker& At(int id) { return *brokers_[static_cast<size_t>(id - 1)]; }
  bool IsUp(int id) { return At(id).state() == SimBroker::State::kUp; }
  metadata::TopicRef TopicAt(int id) { return At(id).metadata()->image()->FindTopic("t"); }
  bool Change(int id, metadata::Command command) {
    auto done = std::make_shared<std::optional<bool>>();
    At(id).metadata()->Submit(std::move(command), {},
                              [done](const auto& answer) { *done = answer.ok(); });
    return world.RunUntil([&] { return done->has_value(); }, seconds(30)) && **done;
  }

  std::shared_ptr<SessionStream> Watch(std::shared_ptr<SessionStream> stream) {
    return streams_.emplace_back(std::move(stream));
  }
  void TellStopping(SimBroker* broker) {
    for (const auto& stream : streams_) {
      if (stream->broker() == broker) stream->TellStopping();
    }
  }
  void BreakStreams(SimBroker* broker) {
    std::erase_if(streams_, [broker](const auto& stream) {
      if (stream->broker() == broker) stream->Break();
      return stream->broker() == broker;
    });
  }
  void Kill(int id, SimBroker::Death death) {
    BreakStreams(&At(id));
    At(id).Die(death);
  }
  void CutOff(int id) {
    for (const int other : {id % 3 + 1, (id + 1) % 3 + 1}) {
      network.Cut(BrokerHost(id), BrokerHost(other));
      network.Cut(BrokerHost(other), BrokerHost(id));
    }
  }
  void StartIfDown(int id) {
    if (At(id).state() != SimBroker::State::kDown) return;
    At(id).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  }
  void Repair() {
    network.HealAll();
    for (int second = 0; second < 120 && !(IsUp(1) && IsUp(2) && IsUp(3)); ++second) {
      for (int id = 1; id <= 3; ++id) StartIfDown(id);
      world.RunFor(seconds(1));
    }
  }

  // The values up to the high watermark, once the partition has a leader.
  std::vector<std::string> Read(int id, int32_t partition) {
    std::vector<std::string> values;
    for (int failures = 0; failures < 100;) {
      v1::FetchRequest request;
      request.set_topic("t");
      request.set_partition(partition);
      request.set_offset(std::ssize(values));
      std::optional<absl::StatusOr<v1::FetchResponse>> page;
      At(id).broker_node()->fetch_api().Fetch({}, request, [&](auto answer) { page = answer; });
      world.RunUntil([&] { return page.has_value(); }, seconds(600));
      if (!page.value().ok()) {
        ++failures;
        world.RunFor(milliseconds(200));
        continue;
      }
      if ((*page)->records().empty()) return values;
      for (const auto& record : (*page)->records()) values.push_back(record.value());
    }
    ADD_FAILURE() << "partition " << partition << " can't be read";
    return values;
  }

  World world;
  SimNetwork network{world};

 private:
  Plan plan_;
  std::vector<std::unique_ptr<SimBroker>> brokers_;
  std::vector<std::shared_ptr<SessionStream>> streams_;
};

// ---- single faults ----

class SessionFaultTest : public testing::Test {
 protected:
  void Open(int broker) {
    v1::ProduceSessionRequest::Open open;
    open.set_topic("t");
    open.set_unordered(unordered_);
    open.set_report_layout(true);
    open.set_notices(true);
    if (resume_.has_value()) *open.mutable_resume() = *resume_;
    stream_ = cluster_.Watch(SessionStream::Open(&cluster_.At(broker), open));
    receipts_ = 0;
    end_.Clear();
    Run(milliseconds(500));
  }
  void Write(int64_t id, int32_t partition) {
    v1::ProduceSessionRequest::Send send;
    send.set_message_id(id);
    send.set_partition(partition);
    send.add_records()->set_value(absl::StrCat(id));
    stream_->Write(send);
  }
  // Until the stream ends, at the most for `limit`.
  void Run(Duration limit) {
    cluster_.world.RunUntil([this] { return stream_->status().has_value(); }, limit);
    while (const auto response = stream_->Take()) {
      if (response->has_resume()) resume_ = response->resume();
      if (response->has_layout()) layouts_.push_back(response->layout());
      if (response->has_end()) end_ = response->end();
      for (const auto& result : response->results()) {
        EXPECT_TRUE(result.has_receipt()) << result.DebugString();
        ++receipts_;
      }
    }
  }
  std::string_view Ending() const {
    return stream_->status().has_value() ? ReasonName(ReasonOf(*stream_->status())) : "none";
  }
  // The leader of partition 0 is broker 1, and knows the producer.
  void OpenAndStore(int broker) {
    Open(broker);
    Write(0, 0);
    Run(milliseconds(500));
    ASSERT_EQ(receipts_, 1);
    receipts_ = 0;
  }

  // Partition 0 is on brokers 1 and 3, partition 1 on 1 and 2, and partition 2 on 3 and 2.
  void UseFewerReplicas() {
    ASSERT_TRUE(cluster_.Change(1, metadata::DeleteTopicCommand{"t"}));
    ASSERT_TRUE(cluster_.Change(
        1, metadata::CreateTopicCommand{.name = "t",
                                        .assignments = {{BrokerId(1), BrokerId(3)},
                                                        {BrokerId(1), BrokerId(2)},
                                                        {BrokerId(3), BrokerId(2)}}}));
    cluster_.world.RunFor(seconds(1));
  }

  SessionCluster cluster_{11};
  bool unordered_ = false;
  std::vector<v1::ProduceSessionResponse::Layout> layouts_;
  std::shared_ptr<SessionStream> stream_;
  std::optional<v1::ProduceSessionResume> resume_;
  int receipts_ = 0;
  v1::ProduceSessionResponse::End end_;
};

TEST_F(SessionFaultTest, AFrozenFollowerHoldsBackOnlyItsPartitionsOfAnUnorderedSession) {
  UseFewerReplicas();
  unordered_ = true;
  Open(1);
  cluster_.At(3).node().Pause(seconds(1));
  for (int64_t id = 0; id < 40; ++id) Write(id, static_cast<int32_t>(id % 2));
  Run(milliseconds(900));
  EXPECT_EQ(receipts_, 20);
  Run(seconds(3));
  EXPECT_EQ(receipts_, 40);
  EXPECT_EQ(resume_->next_message_id(), 40);
}

TEST_F(SessionFaultTest, ForwardedWritesDoNotWaitForAnotherLeader) {
  UseFewerReplicas();
  Open(2);
  cluster_.At(3).node().Pause(seconds(2));
  Write(0, 2);
  Run(milliseconds(100));
  Write(1, 1);
  Run(milliseconds(500));
  EXPECT_EQ(receipts_, 0) << "answers have the order of the messages";
  EXPECT_THAT(cluster_.Read(1, 1), testing::ElementsAre("1"));
  Run(seconds(3));
  EXPECT_EQ(receipts_, 2);
}

TEST_F(SessionFaultTest, AnIdleSessionLearnsOfNewLeaders) {
  Open(2);
  Run(seconds(5));
  ASSERT_EQ(layouts_.size(), 1u);
  ASSERT_EQ(layouts_[0].leaders_size(), 3);
  EXPECT_EQ(layouts_[0].leaders(2).broker_id(), 3);
  EXPECT_EQ(layouts_[0].leaders(2).address(),
            cluster_.At(2).metadata()->image()->brokers().at(BrokerId(3)).address);
  EXPECT_THAT(layouts_[0].leaders(2).partitions(), testing::ElementsAre(2));
  cluster_.Kill(3, SimBroker::Death::kProcessOnly);
  Run(seconds(20));
  ASSERT_EQ(layouts_.back().leaders_size(), 2);
  EXPECT_THAT(layouts_.back().leaders(0).partitions(), testing::ElementsAre(0, 2));
  EXPECT_GT(layouts_.back().revision(), layouts_[0].revision());
}

TEST_F(SessionFaultTest, ARoundAtAFrozenLeaderEndsSoonAfterItsFencing) {
  OpenAndStore(2);
  cluster_.At(1).node().Pause(seconds(60));
  Write(1, 0);
  ASSERT_TRUE(cluster_.world.RunUntil(
      [this] { return cluster_.TopicAt(2)->partitions[0].leader != BrokerId(1); }, seconds(20)));
  Run(seconds(2));
  EXPECT_THAT(end_.maybe_stored(), testing::ElementsAre(1));
  Open(2);
  Write(1, 0);
  Run(seconds(2));
  EXPECT_EQ(receipts_, 1);
}

TEST_F(SessionFaultTest, ABrokerThatIsCutOffSendsAwayOnlyAClientThatWaits) {
  OpenAndStore(1);
  cluster_.CutOff(1);
  Run(seconds(20));
  EXPECT_EQ(Ending(), "none");
  Write(1, 0);
  Run(milliseconds(1'500));
  EXPECT_EQ(Ending(), "none");
  Run(milliseconds(700));
  EXPECT_EQ(Ending(), "LEADER_UNKNOWN");
  EXPECT_TRUE(end_.use_another_broker());
  EXPECT_THAT(end_.maybe_stored(), testing::ElementsAre(1));
}

TEST_F(SessionFaultTest, WithoutAQuorumAStreamThatWorksGoesOn) {
  ASSERT_TRUE(cluster_.Change(1, metadata::DeleteTopicCommand{"t"}));
  ASSERT_TRUE(cluster_.Change(
      1, metadata::CreateTopicCommand{.name = "t", .assignments = {{BrokerId(1)}}}));
  OpenAndStore(1);
  cluster_.CutOff(1);
  for (int64_t id = 1; id <= 20; ++id) {
    Write(id, 0);
    Run(seconds(1));
  }
  EXPECT_TRUE(cluster_.At(1).broker_node()->context().is_cut_off());
  EXPECT_EQ(receipts_, 20);
}

// A leader recognizes an old batch only by its sequence, also if no follower has it.
TEST_F(SessionFaultTest, ABatchThatOnlyAnIsolatedLeaderHasIsNeverAcknowledged) {
  OpenAndStore(1);
  cluster_.CutOff(1);
  for (int attempt = 0; attempt < 2; ++attempt) {
    for (int64_t id = 1; id <= 20; ++id) Write(id, 0);
    Run(milliseconds(500));
    EXPECT_EQ(receipts_, 0) << "acknowledged without a follower";
    Open(1);
  }
}

TEST_F(SessionFaultTest, ALeaderThatWasReplacedDoesNotEndTheSession) {
  OpenAndStore(1);
  cluster_.CutOff(1);
  cluster_.world.RunFor(seconds(10));
  Open(2);
  Write(1, 0);
  Run(seconds(2));
  ASSERT_EQ(receipts_, 1);
  Open(1);
  Write(2, 0);
  Run(seconds(3));
  EXPECT_EQ(Ending(), "LEADER_UNKNOWN");
}

TEST_F(SessionFaultTest, ABrokerThatLagsRejectsNothingForGood) {
  OpenAndStore(3);
  cluster_.CutOff(3);
  cluster_.world.RunFor(seconds(10));
  ASSERT_TRUE(cluster_.Change(
      1, metadata::CreatePartitionsCommand{"t", 4, {{BrokerId(1), BrokerId(2), BrokerId(3)}}}));
  Write(1, 3);
  Run(seconds(2));
  EXPECT_EQ(Ending(), "LEADER_UNKNOWN");
  Open(1);
  Write(1, 3);
  Run(seconds(2));
  ASSERT_EQ(receipts_, 1);
  Open(3);
  Run(seconds(2));
  EXPECT_EQ(Ending(), "LEADER_UNKNOWN") << "the resume names the new partition";
}

TEST_F(SessionFaultTest, ABrokerThatLagsCatchesUpForANewPartition) {
  const int controller = cluster_.At(1).metadata()->leadership().leader->node.value();
  const int lagging = controller % 3 + 1;
  OpenAndStore(lagging);
  cluster_.network.Clog(BrokerHost(controller), BrokerHost(lagging), milliseconds(300));
  ASSERT_TRUE(cluster_.Change(controller, metadata::CreatePartitionsCommand{"t", 4, {}}));
  ASSERT_EQ(cluster_.TopicAt(lagging)->partitions.size(), 3u);
  Write(1, 3);
  Run(seconds(2));
  EXPECT_EQ(receipts_, 1) << Ending();
}

// ---- seeds ----

class SessionRun {
 public:
  explicit SessionRun(uint64_t seed)
      : cluster_(seed),
        random_(seed),
        producer_("t", random_.Fork(), /*unordered=*/seed % 3 == 0) {}

  // Returns what the producer has seen.
  std::set<std::string> Run() {
    for (int fault = 0; fault < 12; ++fault) {
      Work(milliseconds(random_.Between(20, 300)), /*produces=*/true);
      Disturb(static_cast<int>(random_.Between(1, 3)));
    }
    cluster_.Repair();
    Work(seconds(10), /*produces=*/false);  // until pauses are over
    EXPECT_TRUE(cluster_.TopicAt(1) != nullptr || cluster_.Change(1, cluster_.CreateTopic(2)));
    for (int second = 0; second < 60 && !IsDone(); ++second) Work(seconds(1), /*produces=*/false);
    EXPECT_TRUE(IsDone()) << "the producer is stuck";
    const metadata::TopicRef topic = cluster_.TopicAt(1);
    std::vector<std::vector<std::string>> values;
    for (int32_t p = 0; p < std::ssize(topic->partitions); ++p)
      values.push_back(cluster_.Read(1, p));
    producer_.Check(topic->id.uuid.ToBytes(), values);
    return producer_.seen();
  }

 private:
  bool IsDone() {
    const metadata::TopicRef topic = cluster_.TopicAt(1);
    return producer_.is_idle() && producer_.topic_id() == topic->id.uuid.ToBytes() &&
           producer_.partition_count() == std::ssize(topic->partitions);
  }

  void Work(Duration duration, bool produces) {
    World& world = cluster_.world;
    for (const MonotonicTime end = world.Now() + duration; world.Now() < end;) {
      const int id = static_cast<int>(random_.Between(1, 3));
      if (producer_.stream() == nullptr && cluster_.IsUp(id) && random_.OneIn(3)) {
        producer_.Connect(&cluster_.At(id), world.Now());
        cluster_.Watch(producer_.stream());
      }
      for (int64_t left = produces ? random_.Between(0, 8) : 0; left > 0; --left)
        producer_.Produce();
      producer_.Step(world.Now());
      world.RunFor(std::chrono::microseconds(random_.Between(100, 20'000)));
    }
  }

  // Each fault meets messages in flight.
  void Disturb(int id) {
    for (int i = 0; i < 20; ++i) producer_.Produce();
    producer_.Step(cluster_.world.Now());
    cluster_.world.RunFor(
        std::chrono::microseconds(random_.Between(0, 30'000) >> random_.Below(6)));
    if (!cluster_.IsUp(id)) return cluster_.StartIfDown(id);
    const Duration lasts = milliseconds(random_.Between(100, 7'000));
    switch (random_.Below(8)) {
      case 0:
        cluster_.Kill(
            id, random_.OneIn(2) ? SimBroker::Death::kPowerLoss : SimBroker::Death::kProcessOnly);
        break;
      case 1:
        cluster_.At(id).node().Pause(lasts);
        break;
      case 2:
        Stop(id);
        break;
      case 3:
        cluster_.CutOff(id);
        break;
      case 4:
        return cluster_.BreakStreams(&cluster_.At(id));
      case 5:
        if (producer_.stream() != nullptr) producer_.Abandon();
        return;
      default:
        return ChangeTopic(id);
    }
    Work(lasts, /*produces=*/true);
    cluster_.network.HealAll();
    cluster_.StartIfDown(id);
  }

  void Stop(int id) {
    cluster_.TellStopping(&cluster_.At(id));
    Work(broker::kHandOverTime, /*produces=*/true);
    cluster_.BreakStreams(&cluster_.At(id));
    cluster_.At(id).StopCleanly([] {});
  }

  // Doesn't wait for the change, so that the producer meets brokers that lag.
  void ChangeTopic(int id) {
    const auto submit = [&](metadata::Command command) {
      cluster_.At(id).metadata()->Submit(std::move(command), {}, [](const auto&) {});
    };
    const metadata::TopicRef topic = cluster_.TopicAt(id);
    if (topic != nullptr && !random_.OneIn(6)) {
      const auto count = static_cast<int32_t>(topic->partitions.size());
      return submit(metadata::CreatePartitionsCommand{"t", count + 1, {}});
    }
    submit(metadata::DeleteTopicCommand{"t"});
    Work(milliseconds(random_.Between(1, 50)), /*produces=*/true);
    submit(cluster_.CreateTopic(static_cast<int32_t>(random_.Between(1, 4))));
  }

  SessionCluster cluster_;
  Random random_;
  SessionProducer producer_;
};

// More seeds: --gtest_repeat=N --gtest_shuffle.
TEST(SessionSeedsTest, NothingIsLostOrStoredTwiceAndEveryDenialIsTrue) {
#if defined(ABSL_HAVE_ADDRESS_SANITIZER)  // ten times slower
  constexpr uint64_t kSeeds = 3;
#else
  constexpr uint64_t kSeeds = 30;
#endif
  const bool shuffles = GTEST_FLAG_GET(shuffle);
  const auto first =
      shuffles ? static_cast<uint64_t>(testing::UnitTest::GetInstance()->random_seed()) * kSeeds
               : 1;
  std::set<std::string> seen;
  for (uint64_t seed = first; seed < first + kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    seen.merge(SessionRun(seed).Run());
  }
  if (shuffles || kSeeds < 30) return;
  EXPECT_THAT(
      seen, testing::IsSupersetOf({"duplicate", "forgotten", "maybe stored", "new session",
                                   "not stored", "overtaken", "too large", "use another broker"}));
}

}  // namespace
}  // namespace catamaran::sim
