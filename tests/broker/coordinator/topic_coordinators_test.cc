// Coordinators with a core of their own (name_registry.h), over a broker's real replicas and
// storage in virtual time. The guarantees K1 to K9 are those of broker/coordinator/README.md.
#include "broker/coordinator/topic_coordinators.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "tests/broker/coordinator/name_registry.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using Names = TopicCoordinators<NameRegistry>;

class NamesFixture {
 public:
  explicit NamesFixture(uint64_t seed, int32_t feature_level = metadata::kFeatureLevelMax)
      : broker(seed) {
    broker.controller_limits.first_feature_level = feature_level;
    EXPECT_TRUE(broker.Start().ok());
    executor_ = broker.node_host.MakeExecutor("names");
    CoordinatorOptions<NameRegistry> options;
    options.executor = executor_.get();
    options.clock = &broker.node_host.clock();
    options.metadata = &broker.metadata();
    options.catalog = broker.node().context().catalog;
    options.replicas = &broker.node().replicas();
    options.topic = {.name = "__names",
                     .partition_count = 2,
                     .configs = {{"cleanup.policy", "compact"}},
                     .subject = "name",
                     .content = "names"};
    options.make_core = [this] {
      auto core = std::make_unique<NameRegistry>();
      core->on_image = [this](const metadata::ImageRef& image) {
        level_seen = image->feature_level();
      };
      return core;
    };
    names = std::make_shared<Names>(std::move(options));
    names->Start();
  }
  ~NamesFixture() {
    names = nullptr;
    broker.Kill();  // before its executor
  }

  // Creates the topic on first use.
  absl::Status Locate() {
    std::optional<absl::Status> found;
    names->Locate("a", /*create=*/true, kNever,
                  [&](const absl::StatusOr<Names::Place>& place) { found = place.status(); });
    EXPECT_TRUE(broker.world.RunUntil([&] { return found.has_value(); }, minutes(1)));
    return *found;
  }
  // Sends a claim. Its answer goes to `answers`, once.
  void Send(const std::string& name) {
    ++sent;
    names->Submit(name, {name, [this, name](absl::StatusOr<bool> answer) {
                           ++answered;
                           EXPECT_TRUE(answers.emplace(name, std::move(answer)).second) << name;
                         }});
  }
  bool AwaitAnswers() {
    return broker.world.RunUntil([&] { return answered == sent; }, minutes(2));
  }
  // Claims a name as a client does, which repeats what was rejected for now.
  absl::StatusOr<bool> Claim(const std::string& name) {
    for (int i = 0; i < 100; ++i) {
      std::optional<absl::StatusOr<bool>> answer;
      names->Submit(name, {name, [&](absl::StatusOr<bool> of) { answer = std::move(of); }});
      if (!broker.world.RunUntil([&] { return answer.has_value(); }, minutes(1))) break;
      if (answer->ok() || !IsRetriable(ReasonOf(answer->status()))) return *answer;
      broker.world.RunFor(milliseconds(100));
    }
    return absl::DeadlineExceededError("no answer");
  }
  // Takes the broker's leaderships away. Its session then gets them back, in a later leader epoch.
  void LoseLeadership() {
    const int64_t epoch = broker.metadata().image()->brokers().at(SimBroker::kSelf).epoch;
    broker.metadata().Submit(metadata::FenceBrokerCommand{SimBroker::kSelf, epoch}, {},
                             [](const absl::StatusOr<metadata::Answer>&) {});
  }
  LeaderEpoch Epoch() {
    return broker.metadata().image()->FindTopic("__names")->partitions[0].leader_epoch;
  }

  SimBroker broker;
  std::shared_ptr<Names> names;
  std::map<std::string, absl::StatusOr<bool>> answers;
  int sent = 0;
  int answered = 0;
  int32_t level_seen = 0;  // by a core, after it was loaded

 private:
  std::unique_ptr<Executor> executor_;
};

TEST(TopicCoordinatorsTest, TopicIsCreatedOnFirstUse) {
  NamesFixture fixture(1);
  EXPECT_EQ(ReasonOf(fixture.names->Find("a").status()), Reason::kUnknownTopic);
  ASSERT_TRUE(fixture.Locate().ok());
  EXPECT_EQ(fixture.broker.metadata().image()->FindTopic("__names")->partitions.size(), 2u);
  EXPECT_EQ(fixture.Claim("a").value(), true);
  EXPECT_EQ(fixture.Claim("a").value(), false);
}

TEST(TopicCoordinatorsTest, CoreLearnsOfANewFeatureLevel) {
  NamesFixture fixture(1, metadata::kFeatureLevelMax - 1);
  ASSERT_TRUE(fixture.Locate().ok());
  ASSERT_TRUE(fixture.Claim("a").ok());
  ASSERT_TRUE(fixture.broker.Submit(metadata::RaiseFeatureLevelCommand{}).ok());
  fixture.broker.world.RunFor(seconds(1));
  EXPECT_EQ(fixture.level_seen, metadata::kFeatureLevelMax);
}

// K6, K8, K9, with a change of the leadership at any moment: a name is there afterwards if its
// claim was acknowledged, and isn't if its claim was rejected.
TEST(TopicCoordinatorsTest, LossOfLeadershipLosesAndDuplicatesNothing) {
  int accepted = 0;
  int rejected = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    NamesFixture fixture(seed);
    ASSERT_TRUE(fixture.Locate().ok());
    ASSERT_TRUE(fixture.Claim("first").ok());
    const LeaderEpoch epoch = fixture.Epoch();
    Random random(seed);
    const uint64_t lost_at = random.Below(60);
    for (uint64_t i = 0; i < 60; ++i) {
      if (i == lost_at) fixture.LoseLeadership();
      fixture.Send("n" + std::to_string(i));
      fixture.broker.world.RunFor(std::chrono::microseconds(random.Below(2'000)));
    }
    ASSERT_TRUE(fixture.AwaitAnswers());
    // The last commands can have their answers before the leadership changes. The claims below need
    // answers that are sure.
    fixture.broker.world.RunFor(seconds(1));
    EXPECT_EQ(fixture.Claim("first").value(), false);
    EXPECT_GT(fixture.Epoch(), epoch);
    for (const auto& [name, answer] : fixture.answers) {
      const bool is_free = fixture.Claim(name).value();
      if (answer.ok()) {
        ++accepted;
        EXPECT_TRUE(*answer) << name;
        EXPECT_FALSE(is_free) << name;
      } else if (OutcomeOf(answer.status()) == Outcome::kRejected) {
        ++rejected;
        EXPECT_TRUE(is_free) << name << ": " << answer.status();
      }
    }
  }
  EXPECT_GT(accepted, 100);
  EXPECT_GT(rejected, 100);
}

// K4: a core that decided on a claim which wasn't stored is replaced.
TEST(TopicCoordinatorsTest, FailedAppendLoadsTheCoreAgain) {
  NamesFixture fixture(3);
  ASSERT_TRUE(fixture.Locate().ok());
  ASSERT_TRUE(fixture.Claim("a").value());
  fixture.broker.disk.SetCapacity(fixture.broker.disk.used_bytes());
  fixture.broker.world.RunFor(seconds(2));  // the broker measures its free space
  fixture.Send("b");
  fixture.broker.world.RunFor(seconds(5));
  EXPECT_EQ(fixture.answered, 0) << "a temporary rejection is tried again";
  ASSERT_TRUE(fixture.AwaitAnswers());
  EXPECT_EQ(ReasonOf(fixture.answers.at("b").status()), Reason::kStorageFull);
  fixture.broker.disk.SetCapacity(uint64_t{1} << 40);
  fixture.broker.world.RunFor(seconds(2));
  EXPECT_EQ(fixture.Claim("a").value(), false);
  EXPECT_EQ(fixture.Claim("b").value(), true) << "the core forgot the claim that wasn't stored";
}

TEST(TopicCoordinatorsTest, InternalTopicsCanUseAQuarterOfTheReserve) {
  NamesFixture fixture(3);
  ASSERT_TRUE(fixture.Locate().ok());
  const auto reserve = [&broker = fixture.broker](double share_of_free) {
    const auto free = static_cast<double>(broker.disk.GetFreeSpace()->free_bytes);
    broker.node().replicas().SetFreeBytesMin(static_cast<uint64_t>(free * share_of_free));
    broker.world.RunFor(seconds(2));
  };
  reserve(1.2);
  EXPECT_TRUE(fixture.Claim("a").ok());
  reserve(1.5);
  fixture.Send("b");
  ASSERT_TRUE(fixture.AwaitAnswers());
  EXPECT_EQ(ReasonOf(fixture.answers.at("b").status()), Reason::kStorageFull);
}

TEST(TopicCoordinatorsTest, FullQueueRejectsWithoutLosingOthers) {
  NamesFixture fixture(4);
  ASSERT_TRUE(fixture.Locate().ok());
  ASSERT_TRUE(fixture.Claim("a").value());
  const absl::StatusOr<Names::Place> place = fixture.names->Find("a");
  constexpr int kMore = 100;
  int in_partition = 0;
  for (int i = 0; in_partition < static_cast<int>(kQueuedCommandsMax) + kMore; ++i) {
    const std::string name = "n" + std::to_string(i);
    if (fixture.names->Find(name)->partition != place->partition) continue;
    fixture.Send(name);
    ++in_partition;
  }
  ASSERT_TRUE(fixture.AwaitAnswers());
  int overloaded = 0;
  for (const auto& [name, answer] : fixture.answers) {
    if (answer.ok()) continue;
    EXPECT_EQ(ReasonOf(answer.status()), Reason::kOverloaded);
    ++overloaded;
  }
  // The first one is being appended, so it isn't in the queue any more.
  EXPECT_EQ(overloaded, kMore - 1);
}

TEST(TopicCoordinatorsTest, StopAnswersWhatWaits) {
  NamesFixture fixture(5);
  ASSERT_TRUE(fixture.Locate().ok());
  ASSERT_TRUE(fixture.Claim("a").value());
  for (int i = 0; i < 20; ++i) fixture.Send("n" + std::to_string(i));
  bool stopped = false;
  fixture.names->Stop([&] { stopped = true; });
  fixture.Send("late");
  ASSERT_TRUE(fixture.AwaitAnswers());
  EXPECT_TRUE(stopped);
  EXPECT_EQ(ReasonOf(fixture.answers.at("late").status()), Reason::kShuttingDown);
}

// The metadata service keeps its subscribers, and must not keep the coordinators with them.
TEST(TopicCoordinatorsTest, SubscriptionDoesNotOwnTheCoordinators) {
  NamesFixture fixture(6);
  ASSERT_TRUE(fixture.Locate().ok());
  ASSERT_TRUE(fixture.Claim("a").value());
  const std::weak_ptr<Names> weak = fixture.names;
  fixture.names->Stop([] {});
  fixture.names = nullptr;
  fixture.broker.world.RunFor(minutes(1));
  EXPECT_TRUE(weak.expired());
  ASSERT_TRUE(fixture.broker.CreateTopic("t").ok());  // another change of the metadata
}

}  // namespace
}  // namespace catamaran::broker
