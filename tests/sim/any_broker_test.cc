// Simple calls through brokers that don't lead: three real brokers in virtual time.
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/error.h"
#include "broker/service/admin/brokers.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {
namespace {

using broker::Reply;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int32_t kPartitions = 6;
constexpr char kTopic[] = "t";

class AnyBrokerTest : public testing::Test {
 protected:
  void SetUp() override {
    for (int id = 1; id <= 3; ++id) {
      brokers_.push_back(std::make_unique<SimBroker>(&world_, &network_, plan_, id));
      brokers_.back()->Start([](const absl::Status& status) { ASSERT_TRUE(status.ok()); });
    }
    ASSERT_TRUE(world_.RunUntil(
        [this] {
          for (auto& broker : brokers_) {
            if (broker->state() != SimBroker::State::kUp) return false;
          }
          return true;
        },
        seconds(60)));
    metadata::CreateTopicCommand create;
    create.name = kTopic;
    create.partition_count = kPartitions;
    create.replication_factor = 3;
    std::optional<absl::Status> created;
    At(1).context().catalog->service()->Submit(
        create, {}, [&](const absl::StatusOr<metadata::Answer>& a) { created = a.status(); });
    ASSERT_TRUE(world_.RunUntil([&] { return created.has_value(); }, seconds(30)));
    ASSERT_TRUE(created->ok()) << *created;
    // Known to all.
    world_.RunFor(seconds(1));
  }

  broker::BrokerNode& At(int broker) {
    return *brokers_[static_cast<size_t>(broker - 1)]->broker_node();
  }
  int LeaderOf(int32_t partition) {
    const auto topic = At(1).context().catalog->service()->image()->FindTopic(kTopic);
    return topic->partitions[static_cast<size_t>(partition)].leader.value();
  }
  template <class Response, class Call>
  absl::StatusOr<Response> Await(Call call) {
    auto answer = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    call(Reply<Response>([answer](absl::StatusOr<Response> response) { *answer = response; }));
    if (!world_.RunUntil([&] { return answer->has_value(); }, seconds(120))) {
      return absl::DeadlineExceededError("no answer");
    }
    return **answer;
  }
  absl::StatusOr<metadata::Answer> Submit(metadata::Command command) {
    return Await<metadata::Answer>([&](auto reply) {
      At(1).context().metadata->Submit(std::move(command), {}, std::move(reply));
    });
  }
  absl::StatusOr<v1::ProduceResponse> Produce(int broker, const v1::ProduceRequest& request,
                                              const broker::CallContext& call = {}) {
    return Await<v1::ProduceResponse>(
        [&](auto reply) { At(broker).produce_api().Produce(call, request, std::move(reply)); });
  }
  absl::StatusOr<v1::FetchResponse> Fetch(int broker, int32_t partition, int64_t offset,
                                          int32_t wait_ms = 0) {
    v1::FetchRequest request;
    request.set_topic(kTopic);
    request.set_partition(partition);
    request.set_offset(offset);
    request.set_max_wait_ms(wait_ms);
    return Await<v1::FetchResponse>(
        [&](auto reply) { At(broker).fetch_api().Fetch({}, request, std::move(reply)); });
  }
  // What `group` has committed for partition 0, as `broker` says itself: the simulation passes no
  // call of a group on.
  absl::StatusOr<v1::FetchOffsetsResponse> FetchOffsets(int broker) {
    v1::FetchOffsetsRequest request;
    request.set_group("g");
    return Await<v1::FetchOffsetsResponse>([&](auto reply) {
      At(broker).group_api().FetchOffsets({.forwarded = true}, request, std::move(reply));
    });
  }
  absl::Status CommitOffset(int broker, int64_t offset) {
    v1::CommitOffsetsRequest request;
    request.set_group("g");
    request.add_offsets()->set_topic(kTopic);
    request.mutable_offsets(0)->set_offset(offset);
    return Await<v1::CommitOffsetsResponse>([&](auto reply) {
             At(broker).group_api().CommitOffsets({.forwarded = true}, request, std::move(reply));
           })
        .status();
  }
  void CutOff(int broker) {
    for (int other = 1; other <= 3; ++other) {
      if (other == broker) continue;
      network_.Cut(BrokerHost(broker), BrokerHost(other));
      network_.Cut(BrokerHost(other), BrokerHost(broker));
    }
  }
  std::vector<std::string> ReadAll(int broker, int32_t partition) {
    std::vector<std::string> values;
    for (int64_t next = 0;;) {
      const auto page = Fetch(broker, partition, next);
      EXPECT_TRUE(page.ok()) << page.status();
      if (!page.ok() || page->next_offset() == next) return values;
      for (const auto& record : page->records()) values.push_back(record.value());
      next = page->next_offset();
    }
  }

  Plan plan_ = MakePlan(11, Sabotage::kNone, 3);
  World world_{11};
  // A cut holds the credits of a connection, too. They must not run out before a link's budget.
  SimNetwork network_{world_, SimLinkOptions(), /*send_bytes_max=*/256 << 20};
  std::vector<std::unique_ptr<SimBroker>> brokers_;
};

TEST_F(AnyBrokerTest, OnlyAnAsyncTopicLetsItsLeaderAcknowledgeAlone) {
  const int leader = LeaderOf(0);
  metadata::CreateTopicCommand create{.name = "loose", .configs = {{"durability", "async"}}};
  create.assignments = {{BrokerId(leader), BrokerId(leader % 3 + 1)}};
  ASSERT_TRUE(Submit(create).ok());
  world_.RunFor(seconds(1));
  CutOff(leader);
  const auto is_acknowledged = [&](const char* topic) {
    v1::ProduceRequest request;
    request.set_topic(topic);
    request.set_partition(0);
    request.set_acks(v1::ACKS_LEADER);
    request.set_timeout_ms(500);
    request.add_records()->set_value("v");
    const auto produced = Produce(leader, request);
    return produced.ok() && produced->results(0).has_receipt();
  };
  EXPECT_FALSE(is_acknowledged(kTopic));
  EXPECT_TRUE(is_acknowledged("loose"));
}

TEST_F(AnyBrokerTest, AMoveDoesNotRestartTheAgeOfRecords) {
  for (int broker = 1; broker <= 3; ++broker) {
    ASSERT_TRUE(broker::ConfirmOwnClock(At(broker).context(), broker::BrokerItself(), false).ok());
  }
  metadata::CreateTopicCommand create{.name = "moved", .configs = {{"retention.ms", "60000"}}};
  create.assignments = {{BrokerId(1)}};
  ASSERT_TRUE(Submit(create).ok());
  world_.RunFor(seconds(3));
  v1::ProduceRequest request;
  request.set_topic("moved");
  request.add_records()->set_value("v");
  ASSERT_TRUE(Produce(1, request)->results(0).has_receipt());
  world_.RunFor(seconds(40));
  ASSERT_TRUE(
      Submit(metadata::ReassignPartitionsCommand{{{.topic = "moved", .replicas = {BrokerId(2)}}}})
          .ok());
  const auto read = [this] {
    v1::FetchRequest fetch;
    fetch.set_topic("moved");
    return Await<v1::FetchResponse>([&](auto reply) {
             At(2).fetch_api().Fetch({.forwarded = true}, fetch, std::move(reply));
           })
        .status();
  };
  world_.RunFor(seconds(15));
  EXPECT_EQ(read(), absl::OkStatus());
  world_.RunFor(seconds(15));
  EXPECT_EQ(ReasonOf(read()), Reason::kOffsetOutOfRange);
}

TEST_F(AnyBrokerTest, EveryBrokerServesEveryPartition) {
  std::set<int> leaders;
  for (int32_t p = 0; p < kPartitions; ++p) {
    leaders.insert(LeaderOf(p));
    for (int broker = 1; broker <= 3; ++broker) {
      v1::ProduceRequest request;
      request.set_topic(kTopic);
      request.set_partition(p);
      request.add_records()->set_value(absl::StrCat("by ", broker));
      const auto produced = Produce(broker, request);
      ASSERT_TRUE(produced.ok()) << produced.status();
      ASSERT_TRUE(produced->results(0).has_receipt()) << produced->DebugString();
      EXPECT_EQ(produced->results(0).receipt().base_offset(), broker - 1);
      EXPECT_GE(produced->results(0).receipt().replicas_written(), 2);
    }
    for (int broker = 1; broker <= 3; ++broker) {
      EXPECT_EQ(ReadAll(broker, p), std::vector<std::string>({"by 1", "by 2", "by 3"}));
    }
  }
  EXPECT_EQ(leaders.size(), 3u) << "else the test shows nothing";
}

TEST_F(AnyBrokerTest, OneRequestGoesToAllItsLeaders) {
  v1::ProduceRequest request;
  request.set_topic(kTopic);
  for (int i = 0; i < 60; ++i) {
    auto* record = request.add_records();
    record->set_key(absl::StrCat("key ", i % 20));
    record->set_value(absl::StrCat(i));
  }
  const auto produced = Produce(2, request);
  ASSERT_TRUE(produced.ok()) << produced.status();
  std::set<int> leaders;
  for (const auto& result : produced->results()) {
    ASSERT_TRUE(result.has_receipt()) << result.DebugString();
    leaders.insert(LeaderOf(result.partition()));
    std::vector<std::string> expected;
    for (int32_t index : result.record_indexes()) expected.push_back(absl::StrCat(index));
    EXPECT_EQ(ReadAll(3, result.partition()), expected);
  }
  EXPECT_EQ(leaders.size(), 3u);
  // Without keys none needs another broker.
  v1::ProduceRequest keyless;
  keyless.set_topic(kTopic);
  keyless.add_records()->set_value("x");
  for (int i = 0; i < 20; ++i) {
    const auto stored = Produce(2, keyless);
    ASSERT_TRUE(stored.ok() && stored->results(0).has_receipt());
    EXPECT_EQ(LeaderOf(stored->results(0).partition()), 2);
  }
}

TEST_F(AnyBrokerTest, ARetryThroughAnotherBrokerStoresNothingTwice) {
  const auto id = Await<v1::InitProducerIdResponse>(
      [&](auto reply) { At(1).produce_api().InitProducerId({}, {}, std::move(reply)); });
  ASSERT_TRUE(id.ok()) << id.status();
  for (int32_t p = 0; p < kPartitions; ++p) {
    v1::ProduceRequest request;
    request.set_topic(kTopic);
    request.set_partition(p);
    request.add_records()->set_value("once");
    *request.mutable_producer() = id->producer();
    for (int broker = 1; broker <= 3; ++broker) {
      const auto produced = Produce(broker, request);
      ASSERT_TRUE(produced.ok()) << produced.status();
      ASSERT_TRUE(produced->results(0).has_receipt()) << produced->DebugString();
      EXPECT_EQ(produced->results(0).receipt().duplicate(), broker > 1);
      EXPECT_EQ(produced->results(0).receipt().base_offset(), 0);
    }
  }
}

TEST_F(AnyBrokerTest, EveryBrokerPassesAnExpectedOffsetOnAndConfirmsIt) {
  for (int broker = 1; broker <= 3; ++broker) {
    const auto expecting = [&](int64_t offset) {
      v1::ProduceRequest request;
      request.set_topic(kTopic);
      request.set_partition(0);
      request.set_expected_offset(offset);
      request.add_records()->set_value(absl::StrCat("at ", offset));
      return Produce(broker, request).value().results(0);
    };
    const int64_t end = broker - 1;
    const v1::Error early = expecting(end + 1).error();
    EXPECT_EQ(early.reason(), "VERSION_MISMATCH");
    EXPECT_EQ(early.metadata().at("log_end"), absl::StrCat(end));
    EXPECT_TRUE(expecting(end).receipt().offset_checked());
    EXPECT_EQ(expecting(0).error().reason(), "VERSION_MISMATCH");
  }
  EXPECT_EQ(ReadAll(1, 0), std::vector<std::string>({"at 0", "at 1", "at 2"}));
}

TEST_F(AnyBrokerTest, ALongPollWaitsAtTheLeader) {
  const int leader = LeaderOf(0);
  const int other = leader % 3 + 1;
  std::optional<absl::StatusOr<v1::FetchResponse>> answer;
  v1::FetchRequest request;
  request.set_topic(kTopic);
  request.set_max_wait_ms(30'000);
  At(other).fetch_api().Fetch(
      {}, request, [&](absl::StatusOr<v1::FetchResponse> response) { answer = response; });
  world_.RunFor(seconds(2));
  EXPECT_FALSE(answer.has_value());
  v1::ProduceRequest produce;
  produce.set_topic(kTopic);
  produce.set_partition(0);
  produce.add_records()->set_value("x");
  ASSERT_TRUE(Produce(leader, produce).ok());
  ASSERT_TRUE(world_.RunUntil([&] { return answer.has_value(); }, milliseconds(500)));
  ASSERT_TRUE(answer->ok()) << answer->status();
  EXPECT_EQ((*answer)->records_size(), 1);
  // And when its client has gone, it ends.
  broker::CallContext call;
  call.cancellation = std::make_shared<broker::CallCancellation>();
  answer.reset();
  request.set_offset(1);
  At(other).fetch_api().Fetch(
      call, request, [&](absl::StatusOr<v1::FetchResponse> response) { answer = response; });
  world_.RunFor(seconds(1));
  EXPECT_FALSE(answer.has_value());
  call.cancellation->Cancel();
  EXPECT_TRUE(world_.RunUntil([&] { return answer.has_value(); }, seconds(1)));
}

// The next leader may have what it lacks: who reads that must not be told to begin elsewhere.
TEST_F(AnyBrokerTest, ABrokerThatIsCutOffSendsNoReaderToAnotherOffset) {
  const int cut_off = LeaderOf(0);
  const int other = cut_off % 3 + 1;
  CutOff(cut_off);
  world_.RunFor(seconds(60));
  v1::ProduceRequest request;
  request.set_topic(kTopic);
  request.set_partition(0);
  request.add_records()->set_value("x");
  const auto produced = Produce(other, request);
  ASSERT_TRUE(produced.ok() && produced->results(0).has_receipt()) << produced.status();
  const auto refused = Fetch(cut_off, 0, /*offset=*/1);
  EXPECT_EQ(ReasonOf(refused.status()), Reason::kLeaderUnknown) << refused.status();
  network_.HealAll();
  world_.RunFor(seconds(30));
  EXPECT_TRUE(Fetch(cut_off, 0, /*offset=*/1).ok());
}

// From the moment it's cut off: the broker itself learns of it only later.
TEST_F(AnyBrokerTest, ACoordinatorThatIsCutOffGivesNoOldOffsets) {
  const auto coordinator = [this](int64_t offset, int except) {
    for (int round = 0; round < 100; ++round) {
      for (int broker = 1; broker <= 3; ++broker) {
        if (broker != except && CommitOffset(broker, offset).ok()) return broker;
      }
      world_.RunFor(milliseconds(200));
    }
    return 0;
  };
  const int old = coordinator(/*offset=*/1, /*except=*/0);
  ASSERT_NE(old, 0);
  const auto before = FetchOffsets(old);
  ASSERT_TRUE(before.ok()) << before.status();
  EXPECT_EQ(before->offsets(0).offset(), 1);
  CutOff(old);
  ASSERT_NE(coordinator(/*offset=*/5, /*except=*/old), 0);
  const auto refused = FetchOffsets(old);
  EXPECT_EQ(ReasonOf(refused.status()), Reason::kLeaderUnknown)
      << refused.status() << (refused.ok() ? refused->DebugString() : "");
  network_.HealAll();
  world_.RunFor(seconds(30));
  bool found = false;
  for (int broker = 1; broker <= 3; ++broker) {
    const auto after = FetchOffsets(broker);
    if (!after.ok()) continue;  // it doesn't coordinate the group
    EXPECT_EQ(after->offsets(0).offset(), 5);
    found = true;
  }
  EXPECT_TRUE(found);
}

TEST_F(AnyBrokerTest, ABrokerThatWasCutOffBeforeTheFirstGroupDoesNotSayThatThereIsNone) {
  EXPECT_TRUE(FetchOffsets(3).ok()) << "there is none";
  CutOff(3);
  world_.RunFor(seconds(60));
  ASSERT_TRUE(CommitOffset(1, 0).ok() || CommitOffset(2, 0).ok());
  EXPECT_EQ(ReasonOf(FetchOffsets(3).status()), Reason::kLeaderUnknown);
  network_.HealAll();
  world_.RunFor(seconds(30));
  const absl::Status another = FetchOffsets(3).status();
  EXPECT_TRUE(another.ok() || another.message().find("can't reach") == std::string::npos)
      << another;
}

// It still knows a controller, but can't know what that has committed.
TEST_F(AnyBrokerTest, ABrokerWhoseMetadataMightLagDoesNotSayThatThereIsNoGroup) {
  const int follower = brokers_[0]->metadata()->leadership().leader->node.value() % 3 + 1;
  EXPECT_TRUE(FetchOffsets(follower).ok()) << "there is none";
  CutOff(follower);
  EXPECT_EQ(ReasonOf(FetchOffsets(follower).status()), Reason::kLeaderUnknown);
}

TEST_F(AnyBrokerTest, AForwardedCallGoesNoFurther) {
  v1::ProduceRequest request;
  request.set_topic(kTopic);
  request.set_partition(0);
  request.add_records()->set_value("x");
  const auto produced = Produce(LeaderOf(0) % 3 + 1, request, {.forwarded = true});
  EXPECT_EQ(ReasonOf(produced.status()), Reason::kNotLeader) << produced.status();
}

TEST_F(AnyBrokerTest, LooksUpOffsetsAndDeletesRecordsAnywhere) {
  for (int i = 0; i < 5; ++i) {
    v1::ProduceRequest request;
    request.set_topic(kTopic);
    request.set_partition(1);
    request.add_records()->set_value("x");
    ASSERT_TRUE(Produce(1, request).ok());
  }
  v1::DeleteRecordsRequest remove;
  remove.set_topic(kTopic);
  remove.set_partition(1);
  remove.set_before_offset(2);
  const int other = LeaderOf(1) % 3 + 1;
  const auto removed = Await<v1::DeleteRecordsResponse>(
      [&](auto reply) { At(other).topic_api().DeleteRecords({}, remove, std::move(reply)); });
  ASSERT_TRUE(removed.ok()) << removed.status();
  for (int broker = 1; broker <= 3; ++broker) {
    v1::ListOffsetsRequest request;
    for (auto position : {v1::OFFSET_POSITION_EARLIEST, v1::OFFSET_POSITION_LATEST}) {
      auto* query = request.add_queries();
      query->mutable_partition()->set_topic_id(
          At(1).context().catalog->FindByName(kTopic).value()->topic->id.uuid.ToBytes());
      query->mutable_partition()->set_partition(1);
      query->set_position(position);
    }
    const auto found = Await<v1::ListOffsetsResponse>(
        [&](auto reply) { At(broker).batch_api().ListOffsets({}, request, std::move(reply)); });
    ASSERT_TRUE(found.ok()) << found.status();
    EXPECT_EQ(found->results(0).offset(), 2) << found->DebugString();
    EXPECT_EQ(found->results(1).offset(), 5) << found->DebugString();
  }
}

class BusyLinkTest : public AnyBrokerTest {
 protected:
  // No follower may leave an in-sync set, since a commit then wouldn't need it.
  BusyLinkTest() {
    plan_.session_timeout = seconds(30);
    plan_.replica_lag_max = seconds(30);
    plan_.broker_node = SimNodeOptions();
    plan_.broker_node.io.spike_probability = 0;
  }
};

TEST_F(BusyLinkTest, ACommitDoesNotWaitForRoomThatProducersHaveTaken) {
  int leader = 0;
  ASSERT_TRUE(CommitOffset(1, 0).ok() || CommitOffset(2, 0).ok() || CommitOffset(3, 0).ok());
  for (int id = 1; id <= 3; ++id) leader = CommitOffset(id, 0).ok() ? id : leader;
  ASSERT_NE(leader, 0);
  const int follower = leader % 3 + 1;

  // More than the links to a follower take, with 1, 2 or 3 shards.
  constexpr int kBulkPartitions = 12;
  constexpr int kBatchesEach = 7;
  const auto& context = At(leader).context();
  metadata::CreateTopicCommand create;
  create.name = "bulk";
  create.assignments.assign(kBulkPartitions, {BrokerId(leader), BrokerId(follower)});
  context.catalog->service()->Submit(create, {}, [](const absl::StatusOr<metadata::Answer>&) {});
  world_.RunFor(seconds(2));
  const auto bulk = context.catalog->FindByName("bulk");
  ASSERT_TRUE(bulk.ok()) << bulk.status();
  BatchBuilder builder{BatchBuilderOptions()};
  builder.Add(TimestampMs(1), std::nullopt, std::string(900 << 10, 'x'));
  const std::string batch = builder.Build().value();

  // While the follower's positions don't arrive, no room is given back.
  network_.Cut(BrokerHost(follower), BrokerHost(leader));
  const auto written = std::make_shared<int>(0);
  for (int i = 0; i < kBulkPartitions * kBatchesEach; ++i) {
    broker::ProduceCommand command;
    command.batch = batch;
    command.reply = [written](const absl::StatusOr<broker::ProduceOutcome>& outcome) {
      *written += outcome.ok() ? 1 : 0;
    };
    context.replicas->Produce(**bulk, PartitionIndex(i % kBulkPartitions), std::move(command));
  }
  world_.RunFor(milliseconds(400));
  v1::CommitOffsetsRequest request;
  request.set_group("g");
  request.add_offsets()->set_topic(kTopic);
  request.mutable_offsets(0)->set_offset(1);
  const auto committed = std::make_shared<bool>(false);
  At(leader).group_api().CommitOffsets(
      {.forwarded = true}, request,
      Reply<v1::CommitOffsetsResponse>(
          [committed](const absl::StatusOr<v1::CommitOffsetsResponse>& answer) {
            *committed = answer.ok();
          }));
  world_.RunFor(milliseconds(400));
  ASSERT_FALSE(*committed) << "it needs the follower";

  // Only what was sent by now can be acknowledged.
  network_.Cut(BrokerHost(leader), BrokerHost(follower));
  network_.Heal(BrokerHost(follower), BrokerHost(leader));
  world_.RunFor(milliseconds(400));
  EXPECT_TRUE(*committed);
  EXPECT_GT(*written, 0);
  EXPECT_LT(*written, kBulkPartitions * kBatchesEach) << "else the links weren't full";
}

// A client with nothing but stubs: sends what it may, and resumes elsewhere when the stream ends.
class SessionClient {
 public:
  using Writer = broker::TestWriter<v1::ProduceSessionResponse>;

  void Open(broker::BrokerNode& node) {
    writer_ = std::make_shared<Writer>();
    session_ = node.produce_api().ProduceSession({}, writer_);
    v1::ProduceSessionRequest request;
    request.mutable_open()->set_topic(kTopic);
    if (resume_.has_value()) *request.mutable_open()->mutable_resume() = *resume_;
    session_->OnMessage(request);
    next_ = resume_.has_value() ? resume_->next_message_id() : 0;
  }
  // Whether the stream goes on.
  bool Step(int64_t messages) {
    while (!writer_->queue.empty()) {
      const v1::ProduceSessionResponse response = writer_->Take(*session_);
      resume_ = response.resume();
      for (const auto& result : response.results()) refused_ = refused_ || result.has_error();
    }
    while (writer_->reads > 0 && next_ < messages && !writer_->finished.has_value()) {
      --writer_->reads;
      v1::ProduceSessionRequest request;
      request.mutable_send()->set_message_id(next_);
      request.mutable_send()->add_records()->set_value(absl::StrCat(next_));
      ++next_;
      session_->OnMessage(request);
    }
    return !writer_->finished.has_value();
  }
  void Close() {
    if (session_ != nullptr) session_->OnClosed();
    session_ = nullptr;
  }
  int64_t answered() const { return resume_.has_value() ? resume_->next_message_id() : 0; }
  bool refused() const { return refused_; }

 private:
  std::shared_ptr<Writer> writer_;
  std::shared_ptr<broker::StreamSession<broker::ProduceMessage>> session_;
  std::optional<v1::ProduceSessionResume> resume_;
  int64_t next_ = 0;
  bool refused_ = false;
};

TEST_F(AnyBrokerTest, ASessionKeepsOrderOverAllLeadersAndTheirLoss) {
  constexpr int64_t kMessages = 3'000;
  SessionClient client;
  int at = 1;
  client.Open(At(at));
  bool killed = false;
  const MonotonicTime start = world_.Now();
  while (client.answered() < kMessages && world_.Now() - start < seconds(300)) {
    world_.RunFor(milliseconds(5));
    if (!killed && client.answered() > kMessages / 2) {
      killed = true;
      brokers_[2]->Die(SimBroker::Death::kPowerLoss);  // it leads some of the partitions
    }
    if (client.Step(kMessages) || client.answered() == kMessages) continue;
    client.Close();
    world_.RunFor(milliseconds(200));
    at = 3 - at;  // the other one of the two that live on
    client.Open(At(at));
  }
  ASSERT_EQ(client.answered(), kMessages);
  EXPECT_TRUE(killed);
  EXPECT_FALSE(client.refused());
  client.Close();
  int64_t found = 0;
  for (int32_t p = 0; p < kPartitions; ++p) {
    std::vector<std::string> expected;
    for (int64_t i = p; i < kMessages; i += kPartitions) expected.push_back(absl::StrCat(i));
    const std::vector<std::string> values = ReadAll(at, p);
    EXPECT_EQ(values, expected) << "partition " << p;
    found += static_cast<int64_t>(values.size());
  }
  EXPECT_EQ(found, kMessages);
}

TEST_F(AnyBrokerTest, MessagesGatherWhileARoundIsAway) {
  constexpr int64_t kMessages = 1'200;
  SessionClient client;
  client.Open(At(1));
  const MonotonicTime start = world_.Now();
  while (client.answered() < kMessages && world_.Now() - start < seconds(60)) {
    world_.RunFor(milliseconds(1));
    ASSERT_TRUE(client.Step(kMessages));
  }
  EXPECT_EQ(client.answered(), kMessages);
  EXPECT_FALSE(client.refused());
  // One at a time would take some milliseconds each.
  EXPECT_LT(world_.Now() - start, seconds(3));
  client.Close();
}

}  // namespace
}  // namespace catamaran::sim
