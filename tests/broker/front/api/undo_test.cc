// The trash, protected topics and previews of deletions, at one broker in virtual time.
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "base/versions/message_text.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/sim_transactions.h"
#include "tests/broker/test_audit.h"

namespace catamaran::broker {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// The topic "t" has the records a, b and c.
class UndoTest : public testing::Test {
 protected:
  using Right = TestAuthorizer::Right;

  void SetUp() override {
    broker_.audit = &audit_;
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t").ok());
    for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(broker_.Produce("t", value).ok());
    id_ = Cat("topic_id: '", absl::CEscape(broker_.TopicIdOf("t")), "' ");
  }
  void Run(int count) { broker_.world.RunFor(std::chrono::seconds(count)); }
  void Restart() {
    broker_.Kill();
    ASSERT_TRUE(broker_.Start().ok());
    Run(1);
  }
  ApiHandlers api() { return broker_.node().handlers(); }

  template <class Api, class Request, class Response>
  absl::StatusOr<Response> Call(Api* handlers,
                                void (Api::*method)(const CallContext&, Request, Reply<Response>),
                                const std::string& text) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    return broker_.Await<Response>(
        [&](auto reply) { (handlers->*method)({.caller = caller_}, request, std::move(reply)); });
  }
  // "OK" and the answer, or the reason of the error.
  template <class Api, class Method>
  std::string Ask(Api* handlers, Method method, const std::string& text) {
    const auto answer = Call(handlers, method, text);
    return answer.ok() ? "OK " + versions::OneLineText(*answer)
                       : std::string(ReasonName(ReasonOf(answer.status())));
  }
  std::string Delete() { return Ask(api().topics, &TopicApi::DeleteTopic, "name: 't'"); }
  std::string Undelete(const std::string& rest = "") {
    return Ask(api().topics, &TopicApi::UndeleteTopic, "name: 't' " + rest);
  }
  std::string Preview(const std::string& change) {
    return Ask(api().topics, &TopicApi::PreviewDeletion, Cat("topics { topic: 't' ", change, "}"));
  }
  std::string Values(const std::string& topic = "t") {
    const auto fetched = broker_.Fetch(topic, 0);
    if (!fetched.ok()) return std::string(ReasonName(ReasonOf(fetched.status())));
    std::string values;
    for (const auto& record : fetched->records()) values += record.value();
    return values;
  }
  // The group "g" has read one record, and the queue "q" has finished two.
  void AddReaders() {
    ASSERT_THAT(
        Ask(api().groups, &GroupApi::CommitOffsets, "group: 'g' offsets { topic: 't' offset: 1 }"),
        StartsWith("OK"));
    ASSERT_THAT(Ask(api().queues, &QueueApi::CreateQueue, "queue: 'q' topics: 't'"),
                StartsWith("OK"));
    ASSERT_EQ(Work(), "a");
    ASSERT_EQ(Work(), "b");
  }
  std::string Work() {
    const auto pulled = Call(api().queues, &QueueApi::Pull, "queue: 'q' max_wait_ms: 5000");
    if (!pulled.ok() || pulled->deliveries().empty()) return "";
    Ask(api().queues, &QueueApi::Settle,
        Cat("queue: 'q' settlements { receipt: '", pulled->deliveries(0).receipt(),
            "' outcome: OUTCOME_ACCEPT }"));
    return pulled->deliveries(0).record().value();
  }
  std::string Offsets() { return Ask(api().groups, &GroupApi::FetchOffsets, "group: 'g'"); }

  TestAudit audit_;
  SimBroker broker_{5};
  Caller caller_{.principal = "User:ada"};
  std::string id_;
};

TEST_F(UndoTest, ATopicReturnsWithItsOffsetsAndQueuesAlsoAfterACrash) {
  AddReaders();
  for (const bool crashes : {false, true}) {
    ASSERT_THAT(Delete(), HasSubstr("trash_retention_ms: 86400000"));
    if (crashes) Restart();
    EXPECT_THAT(Offsets(), Not(HasSubstr("offset: 1")));
    EXPECT_EQ(Work(), "");
    Run(60);
    EXPECT_THAT(Ask(api().topics, &TopicApi::ListTopics, "deleted: true"),
                testing::ContainsRegex("principal: .User:ada.*size_bytes: [1-9]"));
    ASSERT_THAT(Undelete(), StartsWith("OK"));
    EXPECT_THAT(Offsets(), HasSubstr("offset: 1"));
    EXPECT_EQ(Work(), crashes ? "d" : "c");
    ASSERT_TRUE(broker_.Produce("t", "d").ok());
  }
  EXPECT_EQ(Values(), "abcdd");
}

TEST_F(UndoTest, NoGroupExpiresWhileItsTopicIsInTheTrashOrJustAfterwards) {
  ASSERT_TRUE(broker_.ConfirmClock().ok());
  ASSERT_TRUE(
      broker_
          .Submit(metadata::UpdateConfigCommand{.set = {{"groups.offsets_retention_ms", "90000"}}})
          .ok());
  AddReaders();
  ASSERT_THAT(Delete(), StartsWith("OK"));
  Run(300);
  ASSERT_THAT(Undelete(), StartsWith("OK"));
  Run(80);
  EXPECT_THAT(Offsets(), HasSubstr("offset: 1"));
  Run(80);
  EXPECT_THAT(Offsets(), Not(HasSubstr("offset: 1")));
}

TEST_F(UndoTest, TheTimeInTheTrashDoesNotCountForRetention) {
  ASSERT_TRUE(broker_.ConfirmClock().ok());
  ASSERT_TRUE(
      broker_.Submit(metadata::UpdateTopicConfigCommand{"t", {{"retention.ms", "100000"}}}).ok());
  ASSERT_TRUE(broker_.Produce("t", "d").ok());
  Run(40);
  ASSERT_THAT(Delete(), StartsWith("OK"));
  Run(300);
  ASSERT_THAT(Undelete(), StartsWith("OK"));
  Run(50);
  EXPECT_EQ(Values(), "abcd");
  Run(20);
  EXPECT_EQ(Values(), "OFFSET_OUT_OF_RANGE");
}

TEST_F(UndoTest, ASwapWaitsForGroupsAlsoThoseThatTheCallerCannotDescribe) {
  ASSERT_THAT(Delete(), StartsWith("OK"));
  ASSERT_TRUE(broker_.CreateTopic("t").ok());
  ASSERT_THAT(Ask(api().groups, &GroupApi::GroupHeartbeat,
                  "group: 'g' member_id: 'm' subscription { topics: 't' }"),
              StartsWith("OK"));
  broker_.authorizer.denies = [](const Right& right) {
    return right == Right(Operation::kDescribe, Resource::kGroup, "g");
  };
  EXPECT_EQ(Undelete("swap: true"), "GROUP_NOT_EMPTY");
  EXPECT_THAT(Undelete("swap: true force: true"), StartsWith("OK"));
}

TEST_F(UndoTest, AStreamDoesNotFollowItsTopicToAnotherName) {
  const auto writer = std::make_shared<TestWriter<v1::FetchStreamResponse>>();
  const auto stream = api().batch->FetchStream({}, writer);
  v1::FetchStreamRequest request;
  request.add_positions()->mutable_partition()->set_topic_id(broker_.TopicIdOf("t"));
  stream->OnMessage(request);
  Run(1);
  ASSERT_THAT(Delete(), StartsWith("OK"));
  ASSERT_THAT(Undelete("new_name: 'secret'"), StartsWith("OK"));
  request.Clear();
  request.set_add_credit_bytes(1 << 20);
  stream->OnMessage(request);
  Run(1);
  ASSERT_EQ(writer->queue.size(), 1u);
  EXPECT_THAT(writer->Take(*stream).ShortDebugString(), HasSubstr("UNKNOWN_TOPIC"));
  stream->OnClosed();
}

TEST_F(UndoTest, NoClientReachesTheTrash) {
  v1::FetchRequest waiting;
  waiting.set_topic("t");
  waiting.set_offset(3);
  waiting.set_max_wait_ms(20'000);
  absl::Status ended;
  broker_.node().fetch_api().Fetch({}, waiting,
                                   [&](const auto& answer) { ended = answer.status(); });
  const TopicId id = broker_.metadata().image()->FindTopic("t")->id;
  const CatalogTopicRef stale = *broker_.node().context().catalog->FindById(id);
  Run(1);
  ASSERT_THAT(Delete(), StartsWith("OK"));
  Run(1);
  EXPECT_EQ(ReasonOf(ended), Reason::kUnknownTopic);
  EXPECT_EQ(Values(), "UNKNOWN_TOPIC");
  EXPECT_EQ(Ask(api().topics, &TopicApi::GetTopic, id_), "UNKNOWN_TOPIC");
  EXPECT_THAT(Ask(api().batch, &BatchApi::ListOffsets, Cat("queries { partition { ", id_, "} }")),
              HasSubstr("UNKNOWN_TOPIC"));
  EXPECT_THAT(Ask(api().cluster, &ClusterApi::GetMetadata, "all_topics: true"),
              Not(HasSubstr("\"t\"")));
  // As a stream that has looked its topic up before.
  BatchBuilder batch({});
  batch.Add(broker_.node_host.clock().WallNow(), "k", "late");
  const auto late = broker_.Await<ProduceOutcome>([&](auto reply) {
    broker_.node().replicas().Produce(*stale, PartitionIndex(0),
                                      {.batch = *batch.Build(), .reply = std::move(reply)});
  });
  EXPECT_EQ(ReasonOf(late.status()), Reason::kUnknownTopic);
}

TEST_F(UndoTest, TransactionsEndInTheTrash) {
  SimTransactions producers(&broker_);
  producers.Write("commits", "d");
  producers.Write("aborts", "x");
  ASSERT_THAT(Delete(), StartsWith("OK"));
  producers.Abort("aborts");
  producers.Commit("commits");
  ASSERT_THAT(Undelete(), StartsWith("OK"));
  ASSERT_TRUE(broker_.Produce("t", "e").ok());
  EXPECT_EQ(Values(), "abcde");
}

TEST_F(UndoTest, TwoTopicsOfOneNameKeepTheirRecordsUntilAPurge) {
  ASSERT_THAT(Delete(), StartsWith("OK"));
  ASSERT_TRUE(broker_.CreateTopic("t").ok() && broker_.Produce("t", "n").ok());
  const std::string directory = broker_.metadata().image()->FindTopic("t")->directory() + "-0";
  Restart();
  ASSERT_THAT(Undelete("swap: true"), StartsWith("OK"));
  EXPECT_EQ(Values(), "abc");
  ASSERT_THAT(Undelete("new_name: 'u'"), StartsWith("OK"));
  Restart();
  EXPECT_EQ(Values("u"), "n");
  ASSERT_THAT(Delete(), StartsWith("OK"));
  ASSERT_EQ(Ask(api().topics, &TopicApi::PurgeTopic, "name: 't' " + id_), "OK ");
  Run(1);
  EXPECT_FALSE(broker_.disk.Stat("t-0").ok());
  EXPECT_TRUE(broker_.disk.Stat(directory).ok());
  EXPECT_THAT(broker_.warnings, testing::IsEmpty());
  EXPECT_THAT(audit_.lines.back(), StartsWith("User:ada purge_topic topic 't'"));
}

TEST_F(UndoTest, TheTrashYieldsToAFillingDiskOneTopicFirst) {
  ASSERT_THAT(Delete(), StartsWith("OK"));
  ASSERT_TRUE(broker_.CreateTopic("u").ok() && broker_.DeleteTopic("u").ok());
  Run(60);
  broker_.disk_report.is_filling = true;
  const auto has_yielded = [this] { return !broker_.disk.Stat("t-0").ok(); };
  ASSERT_TRUE(broker_.world.RunUntil(has_yielded, std::chrono::seconds(5)));
  broker_.disk_report.is_filling = false;
  Run(60);
  EXPECT_EQ(broker_.metadata().image()->trash().size(), 1u);
}

TEST_F(UndoTest, ANewOwnerOfTheNameGetsNoRecords) {
  ASSERT_THAT(Delete(), StartsWith("OK"));
  broker_.authorizer.denies = [](const Right& right) {
    return right == Right(Operation::kAlter, Resource::kCluster, "");
  };
  EXPECT_EQ(Undelete("new_name: 'mine'"), "PERMISSION_DENIED");
  caller_.principal = "User:bob";
  EXPECT_EQ(Undelete(), "PERMISSION_DENIED");
  caller_.principal = "User:ada";
  EXPECT_THAT(Undelete(), StartsWith("OK"));
}

TEST_F(UndoTest, APreviewCountsRecordsAndReadersAndChangesNothing) {
  AddReaders();
  Run(10);
  ASSERT_TRUE(broker_.Produce("t", "d").ok());
  const std::string by_age = Preview("set_configs { key: 'retention.ms' value: '5000' }");
  EXPECT_THAT(by_age, HasSubstr("retention.ms falls from no limit to 5s\" records: 3 bytes: "));
  EXPECT_THAT(by_age,
              HasSubstr("total_records: 4 readers { name: \"q\" is_queue: true member_count: 1 "
                        "unread_records: 1 } readers { name: \"g\" unread_records: 2 } }"));
  EXPECT_THAT(Preview("set_configs { key: 'retention.bytes' value: '10000000000' }"),
              HasSubstr("retention.bytes falls from no limit to 10GB\""));
  EXPECT_THAT(Preview("delete_topic: true"), HasSubstr(" records: 4 "));
  EXPECT_THAT(Preview("before_offsets { key: 0 value: 2 }"), HasSubstr(" records: 2 "));
  EXPECT_THAT(Preview("set_configs { key: 'cleanup.policy' value: 'compact' }"),
              HasSubstr("is_upper_limit: true"));
  EXPECT_THAT(Ask(api().topics, &TopicApi::PreviewDeletion,
                  "set_cluster_configs { key: 'topic.retention.bytes' value: '0' }"),
              HasSubstr(" records: 4 "));
  EXPECT_EQ(Preview("set_configs { key: 'retention.ms' value: '-1' }"), "OK ");
  EXPECT_EQ(Preview("set_configs { key: 'retention.ms' value: 'soon' }"), "INVALID_CONFIG");
  EXPECT_EQ(Preview("before_offsets { key: 1 value: 2 }"), "UNKNOWN_PARTITION");
  broker_.authorizer.denies = [](const Right& right) {
    return right == Right(Operation::kDescribe, Resource::kGroup, "g");
  };
  EXPECT_THAT(Preview("delete_topic: true"), Not(HasSubstr("\"g\"")));
  EXPECT_EQ(Values(), "abcd");
}

TEST_F(UndoTest, ADeletionOfRecordsIsRefusedOrLogged) {
  const auto protect = [this](const char* value) {
    return broker_.Submit(metadata::UpdateTopicConfigCommand{"t", {{"protected", value}}}).ok();
  };
  const auto delete_before = [this](int offset) {
    return Ask(api().topics, &TopicApi::DeleteRecords, Cat("topic: 't' before_offset: ", offset));
  };
  ASSERT_TRUE(protect("true"));
  EXPECT_EQ(delete_before(1), "TOPIC_IN_USE");
  ASSERT_TRUE(protect("false"));
  for (const int offset : {1, 1, 3}) EXPECT_THAT(delete_before(offset), StartsWith("OK"));
  std::string logged;
  for (const StartMove& move : broker_.moves)
    logged +=
        Cat(move.partition, " ", move.from.value(), "-", move.to.value(), " ", move.cause, ";");
  EXPECT_EQ(logged,
            "t-0 0-1 User:ada asked for it (delete-records);"
            "t-0 1-3 User:ada asked for it (delete-records);");
}

}  // namespace
}  // namespace catamaran::broker
