#include "metadata/service/metadata_service.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "gtest/gtest.h"
#include "tests/metadata/metadata_fixture.h"
#include "tests/metadata/sim_member.h"

namespace catamaran::metadata {
namespace {

constexpr Duration kPatience = std::chrono::seconds(60);

// One life of a metadata service that is a quorum of its own.
class ServiceLife {
 public:
  explicit ServiceLife(SimMember& member, std::function<void(MetadataServiceOptions&)> tune = {})
      : node_(world_, "n"),
        network_(world_),
        transport_(network_.MakeTransport(member.host)),
        executor_(node_.MakeExecutor("metadata")),
        reader_(node_.MakeExecutor("reader")),
        pool_(node_.MakeIoPool()) {
    MetadataServiceOptions options =
        member.Options(node_, transport_.get(), executor_.get(), pool_.get());
    if (tune) tune(options);
    service_ = std::make_unique<MetadataService>(Random(7), std::move(options));
  }
  ~ServiceLife() { node_.Kill(); }

  absl::Status Start() {
    std::optional<absl::Status> started;
    service_->Start([&](absl::Status status) { started = std::move(status); });
    EXPECT_TRUE(world_.RunUntil([&] { return started.has_value(); }, kPatience));
    return started.value_or(absl::UnknownError("it doesn't start"));
  }
  absl::StatusOr<Answer> Run(Command command, CommandOptions options = {}) {
    std::optional<absl::StatusOr<Answer>> result;
    service_->Submit(std::move(command), std::move(options),
                     [&](absl::StatusOr<Answer> answer) { result = std::move(answer); });
    EXPECT_TRUE(world_.RunUntil([&] { return result.has_value(); }, kPatience));
    return result ? *std::move(result) : absl::UnknownError("no answer");
  }
  absl::StatusOr<Answer> TryRegister(const std::string& rack = "") {
    RegisterBrokerCommand command;
    command.broker = BrokerId(1);
    command.directory = DirectoryId{Uuid::FromRandom(3, 4)};
    command.incarnation = IncarnationId{Uuid::FromRandom(4, 5)};
    command.address = "localhost:7400";
    command.rack = rack;
    command.cluster = TestCluster();
    return Run(command);
  }
  // Whether the broker serves then.
  bool TryServe() {
    absl::StatusOr<Answer> answer = TryRegister();
    if (!answer.ok()) return false;
    service_->BeginSession(BrokerId(1), std::get<BrokerAnswer>(*answer).epoch);
    return world_.RunUntil([&] { return !service_->image()->brokers().at(BrokerId(1)).fenced; },
                           kPatience);
  }
  void Register() { ASSERT_TRUE(TryServe()); }
  MetadataService& service() { return *service_; }
  sim::World& world() { return world_; }
  Executor* reader() { return reader_.get(); }

 private:
  sim::World world_{1};
  sim::SimNode node_;
  sim::SimNetwork network_;
  std::unique_ptr<Transport> transport_;
  std::unique_ptr<Executor> executor_;
  std::unique_ptr<Executor> reader_;
  std::unique_ptr<IoPool> pool_;
  std::unique_ptr<MetadataService> service_;
};

TEST(MetadataService, KeepsEverythingOverARestart) {
  SimMember member(1, "h1", 1);
  uint64_t hash = 0;
  {
    ServiceLife life(member);
    ASSERT_TRUE(life.Start().ok());
    life.Register();
    ASSERT_TRUE(life.Run(CreateTopic("a", 3), {.request_id = "r1"}).ok());
    EXPECT_EQ(ReasonIn(life.Run(CreateTopic("a"))), Reason::kTopicExists);
    hash = life.service().image()->StateHash();
    EXPECT_EQ(life.service().image()->controller(), BrokerId(1));
  }
  member.disk.Restart();
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  EXPECT_EQ(life.service().image()->StateHash(), hash);
  TopicRef again = TopicOf(life.Run(CreateTopic("a", 3), {.request_id = "r1"}));
  ASSERT_NE(again, nullptr) << "the request id outlives the restart";
}

// It could be written, and not read again: by no node, at no start.
TEST(MetadataService, TextThatIsNotUtf8NeverComesIntoTheLog) {
  SimMember member(1, "h1", 1);
  {
    ServiceLife life(member);
    ASSERT_TRUE(life.Start().ok());
    EXPECT_EQ(ReasonIn(life.TryRegister("Z\xfcrich")), Reason::kInvalidArgument);
    EXPECT_TRUE(life.TryRegister("Z\xc3\xbcrich").ok());
  }
  member.disk.Restart();
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  EXPECT_EQ(life.service().image()->brokers().at(BrokerId(1)).rack, "Z\xc3\xbcrich");
}

TEST(MetadataService, DecidesGatheredCommandsInOrder) {
  SimMember member(1, "h1", 1);
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  life.Register();
  std::vector<std::string> answers;
  auto submit = [&](Command command) {
    life.service().Submit(std::move(command), {}, [&](absl::StatusOr<Answer> answer) {
      answers.push_back(answer.ok() ? "ok" : std::string(ReasonName(ReasonOf(answer.status()))));
    });
  };
  submit(CreateTopic("a"));
  submit(CreateTopic("a"));
  submit(DeleteTopicCommand{"a", {}});
  submit(CreateTopic("a", 4));
  submit(CreatePartitionsCommand{"a", 3});
  ASSERT_TRUE(life.world().RunUntil([&] { return answers.size() == 5; }, kPatience));
  EXPECT_EQ(answers,
            (std::vector<std::string>{"ok", "TOPIC_EXISTS", "ok", "ok", "INVALID_ARGUMENT"}));
  EXPECT_EQ(life.service().image()->FindTopic("a")->partitions.size(), 4u);
}

TEST(MetadataService, SubscribersSeeEveryChangeOnce) {
  SimMember member(1, "h1", 1);
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  life.Register();
  ASSERT_TRUE(life.Run(CreateTopic("before")).ok());
  TopicsAndBrokers view;
  MetadataRevision at{0};
  life.service().Subscribe(
      life.reader(), [&](const ImageRef& image, const std::shared_ptr<const MetadataDelta>& delta) {
        EXPECT_EQ(delta->from, at);
        at = delta->to;
        ApplyDelta(*delta, view);
        EXPECT_TRUE(view == ViewOf(*image));
      });
  ASSERT_TRUE(life.Run(CreateTopic("after", 2)).ok());
  ASSERT_TRUE(life.Run(DeleteTopicCommand{"before", {}}).ok());
  ASSERT_TRUE(
      life.world().RunUntil([&] { return at == life.service().image()->revision(); }, kPatience));
  EXPECT_EQ(view.topics.size(), 1u);
}

TEST(MetadataService, TheQueueIsBounded) {
  SimMember member(1, "h1", 1);
  ServiceLife life(member,
                   [](MetadataServiceOptions& options) { options.pending_commands_max = 3; });
  ASSERT_TRUE(life.Start().ok());
  life.Register();
  int ok = 0;
  int overloaded = 0;
  for (int i = 0; i < 10; ++i) {
    life.service().Submit(CreateTopic("t" + std::to_string(i)), {},
                          [&](absl::StatusOr<Answer> answer) {
                            ok += answer.ok() ? 1 : 0;
                            overloaded += ReasonIn(answer) == Reason::kOverloaded ? 1 : 0;
                          });
  }
  ASSERT_TRUE(life.world().RunUntil([&] { return ok + overloaded == 10; }, kPatience));
  EXPECT_EQ(ok, 3);
  EXPECT_EQ(overloaded, 7);
  EXPECT_EQ(life.service().pending_commands(), 0u);
  EXPECT_TRUE(life.Run(CreateTopic("later")).ok());
}

TEST(MetadataService, AFullDiskRefusesAndServiceResumes) {
  SimMember member(1, "h1", 1);
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  life.Register();
  member.disk.SetFull(true);
  // The first one finds it out: it's in the leader's log, and may be written yet.
  EXPECT_EQ(ReasonIn(life.Run(CreateTopic("a"))), Reason::kOutcomeUnknown);
  EXPECT_EQ(ReasonIn(life.Run(CreateTopic("b"))), Reason::kStorageFull);
  EXPECT_EQ(life.service().image()->FindTopic("a"), nullptr);
  EXPECT_TRUE(life.service().health().ok());
  member.disk.SetFull(false);
  ASSERT_TRUE(life.world().RunUntil(
      [&] { return life.service().image()->FindTopic("a") != nullptr; }, kPatience));
  EXPECT_TRUE(life.Run(CreateTopic("b")).ok());
}

TEST(MetadataService, AFailedSyncLatchesAndReadsGoOn) {
  SimMember member(1, "h1", 1);
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  life.Register();
  ASSERT_TRUE(life.Run(CreateTopic("a")).ok());
  member.disk.FailNext();
  EXPECT_EQ(OutcomeOf(life.Run(CreateTopic("b")).status()), Outcome::kUnknown);
  EXPECT_EQ(ReasonIn(life.Run(CreateTopic("c"))), Reason::kStorageFailed);
  EXPECT_EQ(ReasonOf(life.service().health()), Reason::kStorageFailed);
  EXPECT_NE(life.service().image()->FindTopic("a"), nullptr);
  EXPECT_EQ(life.service().image()->FindTopic("b"), nullptr);
}

TEST(MetadataService, StopAnswersWhatWaits) {
  SimMember member(1, "h1", 1);
  uint64_t hash = 0;
  {
    ServiceLife life(member);
    ASSERT_TRUE(life.Start().ok());
    life.Register();
    bool answered = false;
    bool stopped = false;
    life.service().Submit(CreateTopic("a"), {}, [&](absl::StatusOr<Answer> answer) {
      EXPECT_TRUE(answer.ok()) << answer.status();
      EXPECT_FALSE(stopped);
      answered = true;
    });
    life.service().Stop([&] { stopped = true; });
    ASSERT_TRUE(life.world().RunUntil([&] { return stopped; }, kPatience));
    EXPECT_TRUE(answered);
    EXPECT_EQ(ReasonIn(life.Run(CreateTopic("b"))), Reason::kShuttingDown);
    EXPECT_EQ(ReasonOf(life.service().watch_hub().Add(std::nullopt, [] {}).status()),
              Reason::kShuttingDown);
    hash = life.service().image()->StateHash();
  }
  member.disk.Restart();
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  // The new term's leader claims nothing that it hasn't.
  EXPECT_EQ(life.service().image()->StateHash(), hash);
}

TEST(MetadataService, SnapshotsAreTakenAsTheLogGrows) {
  SimMember member(1, "h1", 1);
  member.core.snapshot_after_entries = 20;
  member.core.entries_kept = 5;
  uint64_t hash = 0;
  {
    ServiceLife life(member);
    ASSERT_TRUE(life.Start().ok());
    life.Register();
    for (int i = 0; i < 200; ++i) {
      ASSERT_TRUE(life.Run(CreateTopic("t" + std::to_string(i))).ok());
    }
    hash = life.service().image()->StateHash();
    EXPECT_GT(life.service().node()->status().snapshot, raft::LogIndex(100));
  }
  member.disk.Restart();
  ServiceLife life(member);
  ASSERT_TRUE(life.Start().ok());
  EXPECT_EQ(life.service().image()->StateHash(), hash);
}

// kill -9 and power cuts at many moments: what was answered with OK is there afterwards.
TEST(MetadataServiceCrash, AnsweredChangesAreNeverLost) {
  int answered_before_crash = 0;
  for (uint64_t at = 1; at <= 60; ++at) {
    SimMember member(1, "h1", at);
    member.core.snapshot_after_entries = 10;
    member.core.entries_kept = 2;
    std::vector<std::string> created;
    {
      ServiceLife life(member);
      member.disk.SetCrashAfter(at);
      if (life.Start().ok() && life.TryServe()) {
        for (int i = 1; i < 40 && !member.disk.crashed(); ++i) {
          std::string name = "t" + std::to_string(i);
          if (!life.Run(CreateTopic(name, 3)).ok()) break;
          created.push_back(name);
        }
      }
    }
    member.disk.SetCrashAfter(0);
    member.disk.Restart();
    ServiceLife life(member);
    ASSERT_TRUE(life.Start().ok()) << "crash at " << at;
    for (const std::string& name : created) {
      EXPECT_NE(life.service().image()->FindTopic(name), nullptr) << name << " crash at " << at;
    }
    answered_before_crash += static_cast<int>(created.size());
  }
  EXPECT_GT(answered_before_crash, 50);
}

class WatchHubTest : public ::testing::Test {
 protected:
  WatchHubTest() { machine_.RegisterBroker(1); }

  // A topic more, published.
  void Change(WatchHub& hub) {
    ImageRef before = machine_.image();
    ASSERT_TRUE(machine_.Run(CreateTopic("t" + std::to_string(count_++))).ok());
    auto delta = std::make_shared<MetadataDelta>();
    delta->from = before->revision();
    delta->to = machine_.image()->revision();
    delta->topics_updated.push_back(nullptr);
    hub.Publish(machine_.image(), delta);
  }

  Machine machine_;
  int count_ = 0;
};

TEST_F(WatchHubTest, FollowsFromASnapshotOrARevision) {
  WatchHub hub({}, machine_.image());
  int wakes = 0;
  auto fresh = hub.Add(std::nullopt, [&] { ++wakes; });
  ASSERT_TRUE(fresh.ok());
  auto first = hub.Next(*fresh);
  ASSERT_TRUE(first.ok() && first->has_value());
  EXPECT_EQ((*first)->snapshot, machine_.image());
  MetadataRevision seen = machine_.image()->revision();
  EXPECT_FALSE(hub.Next(*fresh)->has_value());
  Change(hub);
  EXPECT_EQ(wakes, 1);
  Change(hub);
  EXPECT_EQ(wakes, 1) << "once per time that there was nothing";
  auto resumed = hub.Add(seen, [] {});
  ASSERT_TRUE(resumed.ok());
  for (auto watcher : {*fresh, *resumed}) {
    MetadataRevision at = seen;
    for (int i = 0; i < 2; ++i) {
      auto event = hub.Next(watcher);
      ASSERT_TRUE(event.ok() && event->has_value());
      EXPECT_EQ((*event)->delta->from, at);
      at = (*event)->delta->to;
    }
    EXPECT_FALSE(hub.Next(watcher)->has_value());
  }
}

TEST_F(WatchHubTest, ASlowWatcherIsCutOff) {
  WatchHub hub({.deltas_kept_max = 3, .topics_kept_max = 1'000, .watchers_max = 2},
               machine_.image());
  MetadataRevision old = machine_.image()->revision();
  auto slow = hub.Add(old, [] {});
  ASSERT_TRUE(slow.ok());
  for (int i = 0; i < 5; ++i) Change(hub);
  EXPECT_EQ(ReasonOf(hub.Next(*slow).status()), Reason::kWatchExpired);
  hub.Remove(*slow);
  EXPECT_EQ(ReasonOf(hub.Add(old, [] {}).status()), Reason::kWatchExpired);
  EXPECT_EQ(ReasonOf(hub.Add(MetadataRevision(999'999), [] {}).status()), Reason::kWatchExpired);
  ASSERT_TRUE(hub.Add(std::nullopt, [] {}).ok());
  ASSERT_TRUE(hub.Add(std::nullopt, [] {}).ok());
  EXPECT_EQ(ReasonOf(hub.Add(std::nullopt, [] {}).status()), Reason::kOverloaded);
}

TEST_F(WatchHubTest, CloseWakesAndEndsAll) {
  WatchHub hub({}, machine_.image());
  int wakes = 0;
  auto watcher = hub.Add(machine_.image()->revision(), [&] { ++wakes; });
  ASSERT_TRUE(watcher.ok());
  EXPECT_FALSE(hub.Next(*watcher)->has_value());
  hub.Close(MakeError(Reason::kShuttingDown, "Stopping."));
  EXPECT_EQ(wakes, 1);
  EXPECT_EQ(ReasonOf(hub.Next(*watcher).status()), Reason::kShuttingDown);
}

}  // namespace
}  // namespace catamaran::metadata
