// The client's picture of the cluster: asking, and the watch.
#include "client/core/metadata_core.h"

#include <gtest/gtest.h>

#include <set>

#include "base/error.h"

namespace catamaran::client::core {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr char kKnownTopic[] = "t";

class MetadataCoreTest : public testing::Test {
 protected:
  static MetadataOptions Options() {
    MetadataOptions options;
    options.bootstrap = {"boot:1"};
    return options;
  }
  static TopicInfo Topic(int leader, int epoch, uint64_t id = 1, const char* name = kKnownTopic) {
    return {name, TopicId{Uuid::FromRandom(id, id)}, {{BrokerId(leader), LeaderEpoch(epoch)}}};
  }
  static MetadataAnswer Answer(int64_t revision, std::vector<TopicInfo> topics) {
    return {"cluster",
            {{BrokerId(1), "one:1"}, {BrokerId(2), "two:2"}},
            std::move(topics),
            MetadataRevision(revision)};
  }
  static WatchUpdate Changed(int64_t revision, TopicInfo topic) {
    WatchUpdate update;
    update.revision = MetadataRevision(revision);
    update.topics_updated = {std::move(topic)};
    return update;
  }
  // The next request, answered.
  std::optional<SendMetadata> Ask(MetadataAnswer answer) {
    now_ = std::max(now_, core_.next_wake());
    std::optional<SendMetadata> send = core_.TakeRequest(now_);
    if (send.has_value()) core_.OnAnswer(send->correlation, std::move(answer), now_);
    return send;
  }
  SendWatch Open(int64_t revision = 10) {
    core_.Want(kKnownTopic, now_);
    EXPECT_TRUE(Ask(Answer(revision, {Topic(1, 1)})).has_value());
    const std::optional<SendWatch> watch = core_.TakeWatch(now_);
    EXPECT_TRUE(watch.has_value());
    return watch.value_or(SendWatch());
  }
  int Leader(const char* topic = kKnownTopic) {
    const TopicInfo* info = core_.Find(topic);
    return info == nullptr ? -2 : info->partitions.at(0).leader.value();
  }

  MetadataCore core_{Options(), Random(1)};
  MonotonicTime now_{seconds(100)};
};

TEST_F(MetadataCoreTest, OnlyABootstrapAddressCanLeadToAnotherCluster) {
  core_.Want(kKnownTopic, now_);
  Ask(Answer(10, {Topic(1, 1)}));
  MetadataAnswer foreign = Answer(20, {Topic(2, 2)});
  foreign.cluster_id = "another";
  core_.Refresh(kKnownTopic, now_);
  core_.AddressFailed();
  for (const char* learned : {"one:1", "two:2"}) {
    now_ = now_ + seconds(1);
    EXPECT_EQ(Ask(foreign).value().address, learned);
    EXPECT_EQ(Leader(), 1);
  }
  EXPECT_EQ(Ask(foreign).value().address, "boot:1");
  EXPECT_EQ(Leader(), 2);
}

TEST_F(MetadataCoreTest, ReportsAFailureOfTlsOnlyIfNoOtherBrokerAnswers) {
  const absl::Status tls = MakeError(Reason::kTlsFailed, "Expired.");
  const auto fail = [&](const absl::Status& status) {
    now_ = now_ + seconds(1);
    core_.OnAnswer(core_.TakeRequest(now_).value().correlation, status, now_);
  };
  Open();
  core_.Refresh(kKnownTopic, now_);
  fail(tls);
  EXPECT_TRUE(core_.TopicStatus(kKnownTopic).ok());
  Ask(Answer(10, {Topic(1, 1)}));

  core_.Refresh(kKnownTopic, now_);
  fail(absl::UnavailableError("down"));
  fail(tls);
  EXPECT_TRUE(core_.TopicStatus(kKnownTopic).ok());
  fail(absl::UnavailableError("down"));
  EXPECT_EQ(core_.TopicStatus(kKnownTopic), tls);
}

TEST_F(MetadataCoreTest, ALateHintOfADeletedTopicDoesNotMoveItsSuccessor) {
  core_.Want(kKnownTopic, now_);
  ASSERT_TRUE(Ask(Answer(10, {Topic(1, 0, 2)})).has_value());
  const absl::Status hint =
      MakeError(Reason::kNotLeader, "Ask 2.", {{"leader", "2"}, {"leader_epoch", "7"}});
  const auto of_topic = [](uint64_t id) {
    return TopicPartitionId{Topic(1, 0, id).id, PartitionIndex(0)};
  };
  EXPECT_FALSE(core_.Redirect(kKnownTopic, of_topic(1), BrokerId(1), hint));
  EXPECT_EQ(Leader(), 1);
  EXPECT_TRUE(core_.Redirect(kKnownTopic, of_topic(2), BrokerId(1), hint));
  EXPECT_EQ(Leader(), 2);
}

TEST_F(MetadataCoreTest, ASilentBrokerIsAskedUnderNoneOfItsNames) {
  ASSERT_EQ(Open().address, "boot:1");
  for (int round = 0; round < 4; ++round) {
    core_.AskOtherThan(BrokerId(1), kKnownTopic, now_);
    EXPECT_EQ(Ask(Answer(10, {Topic(1, 1)}))->address, "two:2");
  }
  EXPECT_FALSE(core_.IsLedByOther(kKnownTopic, PartitionIndex(0), BrokerId(1)));

  core_.AskOtherThan(BrokerId(2), kKnownTopic, now_);
  now_ = core_.next_wake();
  ASSERT_EQ(core_.TakeRequest(now_)->address, "one:1");
  core_.AskOtherThan(BrokerId(1), kKnownTopic, now_);
  EXPECT_EQ(core_.next_wake(), now_) << "without waiting for that answer";
  EXPECT_EQ(Ask(Answer(11, {Topic(2, 2)}))->address, "two:2");
  EXPECT_TRUE(core_.IsLedByOther(kKnownTopic, PartitionIndex(0), BrokerId(1)));
}

TEST_F(MetadataCoreTest, AWatchBeginsWhereTheAnswerWasAndTellsOfANewLeaderAtOnce) {
  const SendWatch watch = Open();
  EXPECT_EQ(watch.address, "boot:1");
  EXPECT_EQ(watch.from, MetadataRevision(10));
  EXPECT_FALSE(core_.TakeWatch(now_).has_value()) << "one is enough";
  const uint64_t version = core_.version();
  core_.OnWatch(watch.correlation, Changed(11, Topic(2, 2)), now_);
  EXPECT_EQ(Leader(), 2);
  EXPECT_GT(core_.version(), version);
  // Nothing needs to be asked for.
  EXPECT_FALSE(core_.TakeRequest(now_ + seconds(10)).has_value());
  // Of topics that nobody wants, and late: nothing.
  core_.OnWatch(watch.correlation, Changed(12, Topic(1, 1, 9, "other")), now_);
  core_.OnWatch(watch.correlation, Changed(11, Topic(1, 3)), now_);
  EXPECT_EQ(Leader("other"), -2);
  EXPECT_EQ(Leader(), 2);
  core_.OnWatch(CorrelationId(watch.correlation.value() + 1), Changed(20, Topic(1, 3)), now_);
  EXPECT_EQ(Leader(), 2) << "another watch's";
}

TEST_F(MetadataCoreTest, ABrokenWatchGoesOnFromWhereItWas) {
  const SendWatch first = Open();
  core_.OnWatch(first.correlation, Changed(14, Topic(2, 2)), now_);
  core_.OnWatch(first.correlation, absl::UnavailableError("gone"), now_);
  EXPECT_FALSE(core_.TakeWatch(now_).has_value()) << "not at once: there may be many of us";
  now_ = core_.next_wake();
  const std::optional<SendWatch> second = core_.TakeWatch(now_);
  ASSERT_TRUE(second.has_value());
  EXPECT_EQ(second->from, MetadataRevision(14));
  EXPECT_NE(second->address, first.address) << "another broker is tried";
  core_.OnWatch(second->correlation, Changed(15, Topic(1, 3)), now_);
  EXPECT_EQ(Leader(), 1);
}

TEST_F(MetadataCoreTest, AnExpiredWatchIsBegunAnewWithAnAnswer) {
  const SendWatch first = Open();
  core_.OnWatch(first.correlation, MakeError(Reason::kWatchExpired, "Begin again."), now_);
  const std::optional<SendMetadata> asked = Ask(Answer(5'000, {Topic(2, 7)}));
  ASSERT_TRUE(asked.has_value());
  EXPECT_EQ(Leader(), 2);
  const std::optional<SendWatch> second = core_.TakeWatch(now_);
  ASSERT_TRUE(second.has_value());
  EXPECT_EQ(second->from, MetadataRevision(5'000));
  EXPECT_EQ(second->address, asked->address);
}

TEST_F(MetadataCoreTest, ABrokerWithoutRoomForAWatchIsLeftAloneAndAskingGoesOn) {
  const SendWatch first = Open();
  core_.OnWatch(first.correlation, MakeError(Reason::kOverloaded, "Full."), now_);
  EXPECT_FALSE(core_.TakeWatch(now_ + seconds(29)).has_value());
  core_.AwaitLeader(kKnownTopic, PartitionIndex(0), now_);
  now_ = now_ + seconds(1);
  EXPECT_TRUE(Ask(Answer(11, {Topic(2, 2)})).has_value());
  EXPECT_EQ(Leader(), 2);
  EXPECT_TRUE(core_.TakeWatch(now_ + seconds(31)).has_value());
}

TEST_F(MetadataCoreTest, ATopicWantedLaterIsntTakenFromBeforeTheWatch) {
  const SendWatch watch = Open();
  core_.OnWatch(watch.correlation, Changed(20, Topic(2, 2)), now_);
  core_.Want("late", now_);
  const std::optional<SendMetadata> asked = Ask(Answer(15, {Topic(1, 1, 2, "late")}));
  ASSERT_TRUE(asked.has_value());
  EXPECT_EQ(asked->address, watch.address) << "which isn't behind what it told";
  EXPECT_EQ(Leader("late"), -2) << "a change between 15 and 20 would be missing";
  EXPECT_TRUE(Ask(Answer(20, {Topic(2, 2, 2, "late")})).has_value());
  EXPECT_EQ(Leader("late"), 2);
}

TEST_F(MetadataCoreTest, ATopicIsKnownByTheWatchAsSoonAsItIsMade) {
  const SendWatch watch = Open();
  core_.Want("new", now_);
  EXPECT_TRUE(Ask(Answer(10, {})).has_value());
  EXPECT_EQ(Leader("new"), -2);
  core_.OnWatch(watch.correlation, Changed(11, Topic(2, 1, 2, "new")), now_);
  EXPECT_EQ(Leader("new"), 2);
}

TEST_F(MetadataCoreTest, ADeletedTopicIsReportedAndOneMadeAgainIsTaken) {
  const SendWatch watch = Open();
  WatchUpdate again = Changed(11, Topic(2, 0, /*id=*/2));
  again.topics_removed = {{kKnownTopic, Topic(1, 1).id}};
  core_.OnWatch(watch.correlation, again, now_);
  ASSERT_NE(core_.Find(kKnownTopic), nullptr);
  EXPECT_EQ(core_.Find(kKnownTopic)->id, Topic(1, 1, 2).id);
  WatchUpdate gone;
  gone.revision = MetadataRevision(12);
  gone.topics_removed = {{kKnownTopic, Topic(1, 1, 2).id}};
  core_.OnWatch(watch.correlation, gone, now_);
  for (int i = 0; i < 100 && core_.TopicStatus(kKnownTopic).ok(); ++i) Ask(Answer(12, {}));
  EXPECT_EQ(ReasonOf(core_.TopicStatus(kKnownTopic)), Reason::kUnknownTopic);
}

TEST_F(MetadataCoreTest, AWatchThatStandsStillIsReplaced) {
  const SendWatch watch = Open();
  core_.Refresh(kKnownTopic, now_);
  EXPECT_TRUE(Ask(Answer(30, {Topic(2, 4)})).has_value());
  EXPECT_FALSE(core_.TakeWatch(now_ + kWatchLagMax - milliseconds(1)).has_value());
  now_ = core_.next_wake();
  EXPECT_FALSE(core_.TakeWatch(now_).has_value());
  now_ = core_.next_wake();
  const std::optional<SendWatch> second = core_.TakeWatch(now_);
  ASSERT_TRUE(second.has_value());
  EXPECT_NE(second->correlation, watch.correlation);
}

TEST_F(MetadataCoreTest, BrokersMoveWithTheWatch) {
  const SendWatch watch = Open();
  WatchUpdate update;
  update.revision = MetadataRevision(11);
  update.brokers_removed = {BrokerId(1)};
  update.brokers_updated = {{BrokerId(2), "two:9"}, {BrokerId(3), "three:3"}};
  core_.OnWatch(watch.correlation, update, now_);
  EXPECT_EQ(core_.AddressOf(BrokerId(1)), "");
  EXPECT_EQ(core_.AddressOf(BrokerId(2)), "two:9");
  EXPECT_EQ(core_.AddressOf(BrokerId(3)), "three:3");
}

TEST_F(MetadataCoreTest, AFencedBrokerIsOnlyAskedWhenOthersFail) {
  const SendWatch watch = Open();
  WatchUpdate update;
  update.revision = MetadataRevision(11);
  update.brokers_updated = {{BrokerId(1), "one:1", /*fenced=*/true}};
  core_.OnWatch(watch.correlation, update, now_);
  for (int i = 0; i < 3; ++i, core_.AddressFailed()) EXPECT_EQ(core_.AnyAddress(), "two:2");
  core_.Refresh(kKnownTopic, now_);
  std::set<std::string> asked;
  for (int i = 0; i < 4; ++i) {
    now_ = std::max(now_, core_.next_wake());
    const SendMetadata send = core_.TakeRequest(now_).value();
    asked.insert(send.address);
    core_.OnAnswer(send.correlation, absl::UnavailableError("down"), now_);
  }
  EXPECT_EQ(asked, (std::set<std::string>{"boot:1", "one:1", "two:2"}));
}

// The watch's address is another name of broker 1, which hangs.
TEST_F(MetadataCoreTest, AnIdleClientMovesItsWatchAwayFromAFencedBroker) {
  MetadataOptions options = Options();
  options.probe_interval = kProbeInterval;
  MetadataCore core(options, Random(1));
  core.Want(kKnownTopic, now_);
  core.OnAnswer(core.TakeRequest(now_).value().correlation, Answer(10, {Topic(2, 1)}), now_);
  ASSERT_EQ(core.TakeWatch(now_).value().address, "boot:1");
  MetadataAnswer fenced = Answer(11, {});
  fenced.brokers[0].fenced = true;
  const MonotonicTime end = now_ + seconds(5);
  std::optional<SendWatch> moved;
  while (!moved.has_value() && (now_ = core.next_wake()) < end) {
    if (const std::optional<SendMetadata> probe = core.TakeRequest(now_)) {
      EXPECT_TRUE(probe->request.topics.empty());
      if (probe->address == "two:2") core.OnAnswer(probe->correlation, fenced, now_);
    }
    moved = core.TakeWatch(now_);
  }
  ASSERT_TRUE(moved.has_value());
  EXPECT_EQ(moved->address, "two:2");
  EXPECT_EQ(moved->from, MetadataRevision(10));
  EXPECT_NE(core.Find(kKnownTopic), nullptr);
}

}  // namespace
}  // namespace catamaran::client::core
