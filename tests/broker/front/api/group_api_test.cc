// Groups at one broker with its real storage, in virtual time.
#include <gtest/gtest.h>

#include <deque>

#include "base/error.h"
#include "broker/service/consume/consume_session.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

class GroupApiTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 2).ok());
  }

  template <class Request, class Response>
  absl::StatusOr<Response> Call(void (GroupApi::*method)(const CallContext&, Request,
                                                         Reply<Response>),
                                Request request) {
    request.set_group("g");
    return broker_.Await<Response>([&](Reply<Response> reply) {
      (broker_.node().group_api().*method)({}, std::move(request), std::move(reply));
    });
  }

  absl::StatusOr<v1::GroupHeartbeatResponse> Beat(const std::string& member, int32_t epoch,
                                                  int32_t max_wait_ms = 0) {
    v1::GroupHeartbeatRequest request;
    request.set_member_id(member);
    request.set_member_epoch(epoch);
    request.set_max_wait_ms(max_wait_ms);
    if (epoch == 0) request.mutable_subscription()->add_topics("t");
    return Call(&GroupApi::GroupHeartbeat, std::move(request));
  }

  absl::StatusOr<v1::CommitOffsetsResponse> Commit(const std::string& member, int32_t epoch,
                                                   int32_t partition, int64_t offset) {
    v1::CommitOffsetsRequest request;
    request.set_member_id(member);
    request.set_member_epoch(epoch);
    v1::PartitionOffset* position = request.add_offsets();
    position->set_topic("t");
    position->set_partition(partition);
    position->set_offset(offset);
    return Call(&GroupApi::CommitOffsets, std::move(request));
  }

  // -1: nothing is stored.
  int64_t Stored(int32_t partition) {
    const auto response = Call(&GroupApi::FetchOffsets, v1::FetchOffsetsRequest());
    EXPECT_TRUE(response.ok()) << response.status();
    if (!response.ok()) return -2;
    for (const v1::PartitionOffset& offset : response->offsets()) {
      EXPECT_EQ(offset.topic(), "t");
      if (offset.partition() == partition) return offset.offset();
    }
    return -1;
  }

  SimBroker broker_{5};
};

TEST_F(GroupApiTest, KnowsNoGroupBeforeOneIsUsed) {
  EXPECT_EQ(Stored(0), -1);
  EXPECT_EQ(ReasonOf(Call(&GroupApi::DescribeGroup, v1::DescribeGroupRequest()).status()),
            Reason::kUnknownGroup);
  EXPECT_EQ(ReasonOf(Beat("m", 3).status()), Reason::kUnknownMember);
  EXPECT_EQ(broker_.metadata().image()->FindTopic(kOffsetsTopic), nullptr);
}

TEST_F(GroupApiTest, PositionsAndMembersOutliveAPowerCut) {
  const auto joined = Beat("m", 0);
  ASSERT_TRUE(joined.ok()) << joined.status();
  ASSERT_EQ(joined->assignment().topics_size(), 1);
  EXPECT_EQ(joined->assignment().topics(0).partitions_size(), 2);
  const int32_t epoch = joined->member_epoch();
  for (int64_t offset = 1; offset <= 20; ++offset) {
    const auto stored = Commit("m", epoch, 1, offset);
    ASSERT_TRUE(stored.ok()) << stored.status();
    EXPECT_FALSE(stored->results(0).has_error()) << stored->DebugString();
  }
  broker_.Kill(sim::SimCrash::kPowerLoss);
  ASSERT_TRUE(broker_.Start().ok());
  EXPECT_EQ(Stored(1), 20);
  EXPECT_TRUE(Beat("m", epoch).ok());
  const auto group = Call(&GroupApi::DescribeGroup, v1::DescribeGroupRequest());
  ASSERT_TRUE(group.ok()) << group.status();
  EXPECT_EQ(group->members_size(), 1);
  EXPECT_TRUE(broker_.Stop());
  EXPECT_TRUE(broker_.stopped_clean);
}

TEST_F(GroupApiTest, PositionsComeInPages) {
  constexpr int kPartitions = 4'000;
  ASSERT_TRUE(broker_.CreateTopic("wide", kPartitions).ok());
  v1::CommitOffsetsRequest commit;
  for (int i = 0; i < kPartitions; ++i) {
    v1::PartitionOffset* position = commit.add_offsets();
    position->set_topic("wide");
    position->set_partition(i);
    position->set_offset(i);
  }
  ASSERT_TRUE(Call(&GroupApi::CommitOffsets, commit).ok());
  std::string token;
  int next = 0;
  int pages = 0;
  do {
    v1::FetchOffsetsRequest request;
    request.set_page_token(token);
    const auto page = Call(&GroupApi::FetchOffsets, request);
    ASSERT_TRUE(page.ok()) << page.status();
    for (const v1::PartitionOffset& offset : page->offsets()) EXPECT_EQ(offset.offset(), next++);
    token = page->next_page_token();
  } while (!token.empty() && ++pages < 10);
  EXPECT_EQ(next, kPartitions);
  EXPECT_EQ(pages, 4);
  v1::FetchOffsetsRequest wrong;
  wrong.set_page_token("12");
  EXPECT_EQ(ReasonOf(Call(&GroupApi::FetchOffsets, wrong).status()), Reason::kInvalidArgument);
}

TEST_F(GroupApiTest, AHeartbeatThatWaitsHearsOfAChangeAtOnce) {
  const int32_t epoch = Beat("a", 0)->member_epoch();
  std::optional<v1::GroupHeartbeatResponse> told;
  v1::GroupHeartbeatRequest request;
  request.set_group("g");
  request.set_member_id("a");
  request.set_member_epoch(epoch);
  request.set_max_wait_ms(10'000);
  broker_.node().group_api().GroupHeartbeat(
      {}, request, [&](absl::StatusOr<v1::GroupHeartbeatResponse> answer) { told = *answer; });
  broker_.world.RunFor(std::chrono::seconds(1));
  EXPECT_FALSE(told.has_value());
  ASSERT_TRUE(Beat("b", 0).ok());
  broker_.world.RunFor(std::chrono::milliseconds(100));
  ASSERT_TRUE(told.has_value());
  EXPECT_EQ(told->assignment().topics(0).partitions_size(), 1);
}

TEST_F(GroupApiTest, OnlyCoordinatorsWriteToTheirTopic) {
  ASSERT_TRUE(Beat("m", 0).ok());
  const auto refused = broker_.Produce(kOffsetsTopic, "x");
  EXPECT_EQ(ReasonOf(refused.status()), Reason::kInvalidTopicName) << refused.status();
}

// Each of these partitions is answered at once: "there is none".
TEST_F(GroupApiTest, DescribesAMemberThatSaysToOwnWhatIsNotThere) {
  v1::GroupHeartbeatRequest request;
  request.set_member_id("m");
  request.mutable_subscription()->add_topics("t");
  v1::TopicPartitions* owned = request.mutable_owned()->add_topics();
  owned->set_topic_id(Uuid::FromRandom(1, 2).ToBytes());
  for (int i = 0; i < 100'000; ++i) owned->add_partitions(i);
  ASSERT_TRUE(Call(&GroupApi::GroupHeartbeat, request).ok());
  const auto group = Call(&GroupApi::DescribeGroup, v1::DescribeGroupRequest());
  ASSERT_TRUE(group.ok()) << group.status();
  EXPECT_EQ(group->positions_size(), 2) << "of t";
}

// A client's end of a Consume stream; messages have left when the test says so (Leave).
class Consumer final : public StreamWriter<ConsumeAnswer> {
 public:
  void Send(ConsumeAnswer answer, size_t bytes) override {
    v1::ConsumeResponse response;
    ASSERT_TRUE(response.ParseFromString(answer.SerializeAsString()));
    leaving.push_back(bytes);
    if (response.has_stopped()) stopped.push_back(response.stopped());
    if (response.has_assignment()) assignments.push_back(response.assignment());
    if (response.has_gap()) {
      gaps.push_back(response.gap());
      last_message = response.gap().message_id();
    }
    if (!response.has_records()) return;
    last_message = response.records().message_id();
    for (const v1::StoredRecord& record : response.records().records()) {
      values.push_back(record.value());
    }
  }
  void SendSignOfLife(ConsumeAnswer) override {}
  void ReadMore() override {}
  void Finish(absl::Status status) override {
    if (!finished.has_value()) finished = std::move(status);
  }

  std::deque<size_t> leaving;
  std::vector<v1::ConsumeResponse::Assignment> assignments;
  std::vector<v1::ConsumeResponse::Stopped> stopped;
  std::vector<v1::ConsumeResponse::Gap> gaps;
  std::vector<std::string> values;
  int64_t last_message = 0;
  std::optional<absl::Status> finished;
};

class ConsumeTest : public GroupApiTest {
 protected:
  struct Stream {
    std::shared_ptr<Consumer> client = std::make_shared<Consumer>();
    std::shared_ptr<StreamSession<v1::ConsumeRequest>> session;
  };
  Stream Open(int32_t credit_records = 0) {
    Stream stream;
    stream.session = broker_.node().group_api().Consume({}, stream.client);
    v1::ConsumeRequest request;
    request.mutable_open()->set_group("g");
    request.mutable_open()->add_topics(topic_);
    request.mutable_open()->set_offset_reset(offset_reset_);
    request.mutable_open()->set_report_gaps(report_gaps_);
    request.mutable_open()->set_session_timeout_ms(10'000);
    request.mutable_open()->mutable_credit()->set_records(credit_records);
    request.mutable_open()->mutable_credit()->set_bytes(kConsumeCreditMax.bytes);
    stream.session->OnMessage(request);
    return stream;
  }
  void Acknowledge(Stream& stream) {
    v1::ConsumeRequest request;
    request.mutable_acknowledge()->set_message_id(stream.client->last_message);
    stream.session->OnMessage(request);
  }
  void Leave(Stream& stream) {
    for (; !stream.client->leaving.empty(); stream.client->leaving.pop_front()) {
      stream.session->OnSent(stream.client->leaving.front());
    }
  }
  void Produce(int from, int to) {
    for (int i = from; i < to; ++i) ASSERT_TRUE(broker_.Produce("t", std::to_string(i)).ok());
  }
  void Run(int second_count) { broker_.world.RunFor(std::chrono::seconds(second_count)); }

  v1::OffsetReset offset_reset_ = v1::OFFSET_RESET_EARLIEST;
  std::string topic_ = "t";
  bool report_gaps_ = false;
};

TEST_F(ConsumeTest, SendsAsFarAsTheCreditsGoAndGoesOnWhereItWasAcknowledged) {
  Produce(0, 10);
  Stream first = Open(/*credit_records=*/4);
  Run(5);
  ASSERT_FALSE(first.client->finished.has_value()) << *first.client->finished;
  ASSERT_FALSE(first.client->assignments.empty());
  EXPECT_EQ(first.client->values, (std::vector<std::string>{"0", "1", "2", "3"}));
  Acknowledge(first);
  Run(2);
  EXPECT_EQ(first.client->values.size(), 8u);
  first.session->OnReadsDone();  // leaves; the second four weren't acknowledged
  Run(2);
  ASSERT_TRUE(first.client->finished.has_value());
  EXPECT_TRUE(first.client->finished->ok()) << *first.client->finished;
  first.session->OnClosed();
  EXPECT_EQ(Stored(0), 4);

  Stream second = Open();
  Run(5);
  ASSERT_EQ(second.client->values.size(), 6u);
  EXPECT_EQ(second.client->values.front(), "4");
  Produce(10, 11);
  Run(1);
  EXPECT_EQ(second.client->values.back(), "10");
  second.session->OnClosed();
}

TEST_F(ConsumeTest, HandsAPartitionOverWhenItsRecordsAreAcknowledged) {
  Produce(0, 3);
  Stream first = Open();
  Run(5);
  EXPECT_EQ(first.client->values.size(), 3u);
  Stream second = Open();
  Run(3);
  // Partition 0 stays where it is: the second one gets the other.
  ASSERT_FALSE(second.client->assignments.empty());
  EXPECT_EQ(second.client->assignments.back().partitions_size(), 1);
  first.session->OnClosed();  // the connection breaks: its session has to end
  Run(5);
  EXPECT_TRUE(second.client->values.empty());
  Run(12);
  EXPECT_EQ(second.client->values, (std::vector<std::string>{"0", "1", "2"}));
  second.session->OnClosed();
}

TEST_F(ConsumeTest, WhoBeganAtTheEndLeavesItsPlaceToTheNext) {
  offset_reset_ = v1::OFFSET_RESET_LATEST;
  Produce(0, 3);
  Stream first = Open();
  Run(5);
  first.session->OnClosed();  // before any record came
  Run(1);
  Produce(3, 5);
  Stream second = Open();
  Run(15);
  EXPECT_EQ(second.client->values, (std::vector<std::string>{"3", "4"}));
  second.session->OnClosed();
}

// The only copy has rotted.
TEST_F(ConsumeTest, TellsWhereItCannotReadOnAndGoesOnPastIt) {
  constexpr size_t kCount = 20;  // more than is kept in memory
  constexpr size_t kBytes = 500'000;
  for (size_t i = 0; i < kCount; ++i) {
    ASSERT_TRUE(broker_.Produce("t", std::string(kBytes, 'x')).ok());
  }
  ASSERT_TRUE(broker_.disk.FlipBit("t-0/00000000000000000000.log", 3 * kBytes / 2, 1));
  Stream stream = Open();
  Run(5);
  EXPECT_EQ(stream.client->values.size(), 1u);
  ASSERT_EQ(stream.client->stopped.size(), 1u);
  EXPECT_EQ(stream.client->stopped[0].offset(), 1);
  EXPECT_EQ(stream.client->stopped[0].error().reason(), "CORRUPT_LOG");
  EXPECT_FALSE(stream.client->finished.has_value());

  v1::ConsumeRequest request;
  v1::PartitionOffset* to = request.mutable_seek()->add_offsets();
  to->set_topic("t");
  to->set_offset(2);
  stream.session->OnMessage(request);
  for (int i = 0; i < 10; ++i) {
    Leave(stream);
    Run(1);
  }
  EXPECT_EQ(stream.client->values.size(), kCount - 1);
  stream.session->OnClosed();
}

TEST_F(ConsumeTest, QueuesLittleForWhoStoppedReading) {
  constexpr size_t kCount = 24;
  constexpr size_t kBytes = 500'000;
  for (size_t i = 0; i < kCount; ++i) {
    ASSERT_TRUE(broker_.Produce("t", std::string(kBytes, 'x')).ok());
  }
  Stream stream = Open();
  Run(5);
  EXPECT_GT(stream.client->values.size(), 0u);
  EXPECT_LE(stream.client->values.size() * kBytes, 2u * kConsumeBufferBytesMax);
  for (int i = 0; i < 10; ++i) {
    Leave(stream);
    Run(1);
  }
  EXPECT_EQ(stream.client->values.size(), kCount);
  stream.session->OnClosed();
}

TEST_F(ConsumeTest, CreditsCountUntilTheirRecordsAreAcknowledged) {
  Produce(0, 10);
  Stream stream = Open(/*credit_records=*/kConsumeCreditMax.records);
  Run(5);
  ASSERT_EQ(stream.client->values.size(), 10u);
  v1::ConsumeRequest request;
  request.mutable_credit()->set_records(10);
  stream.session->OnMessage(request);
  Run(1);
  ASSERT_TRUE(stream.client->finished.has_value());
  EXPECT_EQ(ReasonOf(*stream.client->finished), Reason::kInvalidArgument);
  stream.session->OnClosed();
}

// ---- what can't be read any more ----

class GapTest : public ConsumeTest {
 protected:
  void DeleteBefore(int64_t offset) {
    v1::DeleteRecordsRequest request;
    request.set_topic("t");
    request.set_before_offset(offset);
    const auto deleted = broker_.Await<v1::DeleteRecordsResponse>([&](auto reply) {
      broker_.node().topic_api().DeleteRecords({}, request, std::move(reply));
    });
    ASSERT_TRUE(deleted.ok()) << deleted.status();
  }
  void Grow(int partitions) {
    v1::CreatePartitionsRequest request;
    request.set_name("t");
    request.set_partition_count(partitions);
    const auto grown = broker_.Await<v1::CreatePartitionsResponse>(
        [&](auto reply) { broker_.topics().CreatePartitions({}, request, std::move(reply)); });
    ASSERT_TRUE(grown.ok()) << grown.status();
  }
  void ProduceTo(int32_t partition, const std::string& value) {
    v1::ProduceRequest request;
    request.set_topic("t");
    request.set_partition(partition);
    request.add_records()->set_value(value);
    ASSERT_TRUE(broker_.Produce(std::move(request)).ok());
  }
  v1::DescribeGroupResponse Describe() {
    const auto group = Call(&GroupApi::DescribeGroup, v1::DescribeGroupRequest());
    EXPECT_TRUE(group.ok()) << group.status();
    return group.ok() ? *group : v1::DescribeGroupResponse();
  }
};

// Its policy says where a new group begins, not where an old one goes on.
TEST_F(GapTest, ADeletedPositionGoesOnAtTheFirstRecordThatIsThereAndIsToldToWhoAsked) {
  Produce(0, 5);
  ASSERT_TRUE(Commit("", 0, 0, 1).ok());
  DeleteBefore(3);
  offset_reset_ = v1::OFFSET_RESET_LATEST;
  Stream silent = Open();
  Run(5);
  EXPECT_EQ(silent.client->values, (std::vector<std::string>{"3", "4"}));
  EXPECT_TRUE(silent.client->gaps.empty());
  silent.session->OnReadsDone();
  Run(2);

  ASSERT_TRUE(Commit("", 0, 0, 1).ok());
  report_gaps_ = true;
  for (int i = 0; i < 2; ++i) {  // again, since the first one didn't say that it had heard
    Stream stream = Open();
    Run(5);
    EXPECT_EQ(stream.client->values, (std::vector<std::string>{"3", "4"}));
    ASSERT_EQ(stream.client->gaps.size(), 1u);
    const v1::ConsumeResponse::Gap& gap = stream.client->gaps[0];
    EXPECT_EQ(gap.cause(), v1::ConsumeResponse::Gap::CAUSE_DELETED);
    EXPECT_EQ(gap.topic(), "t");
    EXPECT_EQ(gap.position(), 1);
    EXPECT_EQ(gap.resumes_at(), 3);
    EXPECT_EQ(gap.records(), 2);
    EXPECT_EQ(gap.message_id(), 1);
    EXPECT_EQ(stream.client->last_message, 2);
    if (i == 1) Acknowledge(stream);
    Run(1);
    stream.session->OnReadsDone();
    Run(2);
    EXPECT_EQ(Stored(0), i == 0 ? 1 : 5);
  }
}

TEST_F(GapTest, NobodyWaitsForTheAcknowledgementOfAGap) {
  Produce(0, 5);
  ASSERT_TRUE(Commit("", 0, 0, 1).ok());
  DeleteBefore(5);
  report_gaps_ = true;
  Stream first = Open();
  Run(5);
  EXPECT_EQ(first.client->gaps.size(), 1u);
  Stream second = Open();
  Stream third = Open();
  Run(5);
  first.session->OnReadsDone();
  Run(3);
  EXPECT_EQ(second.client->gaps.size() + third.client->gaps.size(), 1u) << "told to the next one";
  second.session->OnClosed();
  third.session->OnClosed();
}

TEST_F(GapTest, WhoMustHaveAPositionIsToldByTheStreamsEnd) {
  Produce(0, 5);
  ASSERT_TRUE(Commit("", 0, 0, 1).ok());
  ASSERT_TRUE(Commit("", 0, 1, 0).ok());
  DeleteBefore(3);
  offset_reset_ = v1::OFFSET_RESET_ERROR;
  Stream stream = Open();
  Run(5);
  ASSERT_TRUE(stream.client->finished.has_value());
  EXPECT_EQ(ReasonOf(*stream.client->finished), Reason::kOffsetOutOfRange);
  EXPECT_EQ(NumberIn(*stream.client->finished, "log_start"), 3);
  stream.session->OnClosed();
}

TEST_F(GapTest, PartitionsThatCameLaterAreReadFromTheirStart) {
  for (const v1::OffsetReset reset : {v1::OFFSET_RESET_LATEST, v1::OFFSET_RESET_ERROR}) {
    Stream first = Open();
    Run(5);
    first.session->OnReadsDone();
    Run(2);
    const int32_t added = 2 + static_cast<int32_t>(reset);
    Grow(added + 1);
    ProduceTo(added, "new");
    const v1::DescribeGroupResponse group = Describe();
    ASSERT_EQ(group.positions_size(), added + 1);
    const v1::DescribeGroupResponse::Position& position = group.positions(added);
    EXPECT_EQ(position.committed().offset(), -1);
    EXPECT_EQ(position.lag_records(), 1) << "it is still to be read";
    offset_reset_ = reset;
    Stream second = Open();
    Run(5);
    EXPECT_EQ(second.client->values, std::vector<std::string>{"new"});
    Acknowledge(second);
    second.session->OnReadsDone();
    Run(2);
  }
}

TEST_F(GapTest, LagCountsRecordsThatAreThere) {
  Produce(0, 10);
  ASSERT_TRUE(Commit("", 0, 0, 1).ok());
  DeleteBefore(7);
  EXPECT_EQ(Describe().positions(0).lag_records(), 3);
  DeleteBefore(10);
  EXPECT_EQ(Describe().positions(0).lag_records(), 0);
  EXPECT_EQ(Describe().positions(0).lag_ms(), 0);
}

TEST_F(GapTest, ADescriptionNamesTopicsThatAreMissing) {
  v1::GroupHeartbeatRequest request;
  request.set_member_id("m");
  for (const char* topic : {"tpyo", "t"}) request.mutable_subscription()->add_topics(topic);
  ASSERT_TRUE(Call(&GroupApi::GroupHeartbeat, request).ok());
  const v1::DescribeGroupResponse group = Describe();
  ASSERT_EQ(group.missing_topics_size(), 1);
  EXPECT_EQ(group.missing_topics(0), "tpyo");
}

// A group that stopped behind a value, and comes back when compaction has forgotten its deletion.
TEST_F(GapTest, TombstonesThatWentBeforeTheyWereReadAreTold) {
  topic_ = "c";
  report_gaps_ = true;
  ASSERT_TRUE(broker_.ConfirmClock().ok());
  ASSERT_TRUE(broker_
                  .CreateTopic("c", 1,
                               {{"cleanup.policy", "compact"},
                                {"min.cleanable.dirty.ratio", "0"},
                                {"delete.retention.ms", "0"},
                                {"segment.ms", "1000"}})
                  .ok());
  const auto produce = [this](const std::string& key, const char* value) {
    v1::ProduceRequest request;
    request.set_topic("c");
    v1::Record* record = request.add_records();
    record->set_key(key);
    if (value != nullptr) record->set_value(value);
    ASSERT_TRUE(broker_.Produce(std::move(request)).ok());
  };
  produce("k", "value");
  Stream first = Open();
  Run(5);
  ASSERT_EQ(first.client->values, std::vector<std::string>{"value"});
  Acknowledge(first);
  first.session->OnReadsDone();
  Run(2);
  produce("k", nullptr);
  for (int i = 0; i < 5; ++i) {
    produce("other", "x");
    Run(120);
  }
  Stream second = Open();
  Run(5);
  EXPECT_EQ(second.client->values.back(), "x");
  ASSERT_EQ(second.client->gaps.size(), 1u);
  EXPECT_EQ(second.client->gaps[0].cause(), v1::ConsumeResponse::Gap::CAUSE_TOMBSTONES);
  EXPECT_EQ(second.client->gaps[0].position(), 1);
  EXPECT_EQ(second.client->gaps[0].resumes_at(), 1);
  second.session->OnClosed();
}

// Without a sync nothing is promised after a loss of power; but the readers hear of it.
TEST_F(GapTest, WhatALossOfPowerTookFromReadersIsTold) {
  ASSERT_TRUE(broker_.CreateTopic("a", 1, {{"durability", "async"}}).ok());
  ASSERT_TRUE(broker_.Produce("a", "0").ok());
  broker_.Kill(sim::SimCrash::kProcessOnly);  // what is there is synced by the next start
  ASSERT_TRUE(broker_.Start().ok());
  for (const char* value : {"1", "2"}) ASSERT_TRUE(broker_.Produce("a", value).ok());
  const auto read = broker_.Fetch("a", 0);
  ASSERT_TRUE(read.ok()) << read.status();
  ASSERT_EQ(read->next_offset(), 3);
  broker_.Kill(sim::SimCrash::kPowerLoss);
  ASSERT_TRUE(broker_.Start().ok());
  for (const char* value : {"one", "two", "three"}) ASSERT_TRUE(broker_.Produce("a", value).ok());
  v1::FetchRequest request;
  request.set_topic("a");
  request.set_offset(3);
  request.set_last_read_epoch(read->next_offset_epoch());
  const auto next = broker_.Await<v1::FetchResponse>(
      [&](auto reply) { broker_.node().fetch_api().Fetch({}, request, std::move(reply)); });
  EXPECT_EQ(ReasonOf(next.status()), Reason::kOffsetOutOfRange) << next.status();
  const int64_t parted = NumberIn(next.status(), "diverged_at");
  EXPECT_GE(parted, 0);
  EXPECT_LT(parted, 3);
}

TEST_F(ConsumeTest, RefusesWhatMakesNoSense) {
  Stream stream;
  stream.session = broker_.node().group_api().Consume({}, stream.client);
  v1::ConsumeRequest request;
  request.mutable_acknowledge()->set_message_id(1);
  stream.session->OnMessage(request);
  Run(1);
  ASSERT_TRUE(stream.client->finished.has_value());
  EXPECT_EQ(ReasonOf(*stream.client->finished), Reason::kInvalidArgument);
  stream.session->OnClosed();
}

}  // namespace
}  // namespace catamaran::broker
