// Tables through the API of one broker with its real storage, in virtual time.
// tests/sim/keys has what needs three brokers.
#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "broker/service/admin/table_findings.h"
#include "broker/table/service/tables.h"
#include "broker/table/service/write_check.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "tests/broker/sim_transactions.h"

namespace catamaran::broker {
namespace {

using testing::HasSubstr;

class TableApiTest : public testing::Test {
 protected:
  using seconds = std::chrono::seconds;
  using KeyResult = std::shared_ptr<std::optional<absl::StatusOr<v1::GetKeyResponse>>>;

  void Begin(const std::string& mode, int partitions = 1,
             std::map<std::string, std::string> more = {}) {
    ASSERT_TRUE(broker_.Start().ok());
    Create("t", mode, partitions, std::move(more));
  }
  void Create(const std::string& name, const std::string& mode, int partitions = 1,
              std::map<std::string, std::string> more = {}) {
    more.insert({{"table", mode}, {"cleanup.policy", "compact"}});
    ASSERT_EQ(broker_.CreateTopic(name, partitions, more), absl::OkStatus());
  }
  void TearDown() override { Led().CheckInvariants(); }
  Tables& Led() { return *broker_.node().context().tables; }
  void Set(const std::string& name, const std::string& value) {
    ASSERT_EQ(
        broker_.Submit(metadata::UpdateTopicConfigCommand{"t", {{name, value}}, {}, {}}).status(),
        absl::OkStatus());
    broker_.world.RunFor(seconds(1));
  }

  template <class Request>
  static Request Parsed(const std::string& text) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    if (request.topic().empty()) request.set_topic("t");
    return request;
  }
  template <class Request, class Response>
  absl::StatusOr<Response> Call(void (TableApi::*method)(const CallContext&, Request,
                                                         Reply<Response>),
                                const std::string& text) {
    return broker_.Await<Response>([&](auto reply) {
      (broker_.node().handlers().tables->*method)(call_, Parsed<Request>(text), std::move(reply));
    });
  }
  static std::string NameOf(const absl::Status& status) {
    return status.ok() ? "OK" : std::string(ReasonName(ReasonOf(status)));
  }
  static std::string TextOf(const absl::StatusOr<v1::GetKeyResponse>& got) {
    return !got.ok() ? NameOf(got.status()) : got->has_entry() ? got->entry().value() : "none";
  }
  std::string Get(const std::string& text) { return TextOf(Call(&TableApi::GetKey, text)); }
  std::string Write(const std::string& text) {
    return NameOf(Call(&TableApi::WriteKeys, text).status());
  }
  KeyResult BeginGet(const std::string& text) {
    const auto result = std::make_shared<KeyResult::element_type>();
    broker_.node().handlers().tables->GetKey(call_, Parsed<v1::GetKeyRequest>(text),
                                             [result](auto got) { *result = std::move(got); });
    broker_.world.RunFor(seconds(1));
    return result;
  }
  std::string Within(int time, const KeyResult& result) {
    broker_.world.RunUntil([&] { return result->has_value(); }, seconds(time));
    return result->has_value() ? TextOf(**result) : "waits";
  }
  std::string Produce(const std::string& text) {
    const auto answer = broker_.Produce(Parsed<v1::ProduceRequest>(text));
    if (!answer.ok()) return NameOf(answer.status());
    return answer->results(0).has_error() ? answer->results(0).error().reason() : "OK";
  }
  std::string Finding(HealthKind kind) {
    StorageTrouble trouble;
    AddTableFindings(Led().samples(), BrokerId(1), &trouble);
    return trouble.losses[kind][BrokerId(1)].message;
  }
  static std::string PutOf(const std::string& key, size_t bytes) {
    return Cat("{ key: '", key, "' value: '", std::string(bytes, 'v'), "' }");
  }

  // Returns with its answer, which is before its marker.
  void Commit(int sequence, const std::string& value) {
    v1::TransactRequest request;
    request.set_writer("w");
    request.set_sequence(sequence);
    v1::TransactRequest::Write* const write = request.add_records();
    write->set_topic("t");
    write->mutable_record()->set_key("k");
    write->mutable_record()->set_value(value);
    const auto answer = broker_.Await<v1::TransactResponse>([&](auto reply) {
      broker_.node().transaction_api().Transact({}, request, std::move(reply));
    });
    ASSERT_EQ(answer.status(), absl::OkStatus());
  }
  int64_t CommittedEnd() {
    v1::ListOffsetsRequest request;
    auto* const query = request.add_queries();
    query->mutable_partition()->set_topic_id(
        broker_.metadata().image()->FindTopic("t")->id.uuid.ToBytes());
    query->set_position(v1::OFFSET_POSITION_LATEST);
    const auto answer = broker_.Await<v1::ListOffsetsResponse>(
        [&](auto reply) { broker_.node().batch_api().ListOffsets({}, request, std::move(reply)); });
    return answer.value().results(0).has_error() ? -1 : answer->results(0).offset();
  }

  SimBroker broker_{3};
  CallContext call_;
};

TEST_F(TableApiTest, EachKindOfTopicTakesOnlyItsOwnWriters) {
  Begin("write");
  Create("r", "read");
  ASSERT_TRUE(broker_.CreateTopic("plain").ok());
  EXPECT_EQ(Produce("records { key: 'a' value: '1' }"), "PERMISSION_DENIED");
  EXPECT_EQ(Write("topic: 'r' changes { key: 'a' value: '1' }"), "NOT_A_TABLE");
  EXPECT_EQ(Get("topic: 'plain' key: 'a'"), "NOT_A_TABLE");
  EXPECT_EQ(Write("changes { key: 'a' value: '1' ttl_ms: 9000 }"), "OK");
  const v1::StoredRecord record = broker_.Fetch("t", 0).value().records(0);
  EXPECT_EQ(record.value(), "1");
  EXPECT_EQ(record.headers(0).key(), "catamaran.ttl-ms");
  Set("writes", "off");
  EXPECT_EQ(Write("changes { key: 'a' value: '2' }"), "PERMISSION_DENIED");
  EXPECT_EQ(Get("key: 'a'"), "1");
}

TEST_F(TableApiTest, RequestsPastTheirBoundsAreRefused) {
  Begin("write", 3, {{"max.message.bytes", "9000"}});
  ASSERT_NE(PartitionForKey("a", 3), PartitionForKey("b", 3));
  std::string many;
  for (int i = 0; i < 129; ++i) many += "conditions { key: 'a' exists: false } ";
  for (const std::string& text : std::vector<std::string>{
           "", "changes { key: '' }", "changes " + PutOf(std::string(4097, 'k'), 1),
           "changes { key: 'a' } changes { key: 'a' }", "changes { key: 'a' } changes { key: 'b' }",
           "conditions { key: 'b' exists: false } changes { key: 'a' }",
           "conditions { key: 'a' } changes { key: 'a' }",
           "conditions { key: 'a' version: -1 } changes { key: 'a' }",
           "changes { key: 'a' ttl_ms: 1000 }", "changes { key: 'a' value: '' ttl_ms: 999 }",
           "changes { key: 'a' value: '' ttl_ms: 600001 }", "changes { key: 'a' } timeout_ms: -1",
           Cat("changes { key: 'a' } request_id: '", std::string(129, 'i'), "'"),
           many + "changes { key: 'a' }"})
    EXPECT_EQ(Write(text), "INVALID_ARGUMENT") << text.substr(0, 80);
  EXPECT_EQ(Write("changes " + PutOf("a", 9000)), "RECORD_TOO_LARGE");
  EXPECT_EQ(Get("key: 'a' max_wait_ms: 5"), "INVALID_ARGUMENT");
  EXPECT_EQ(Get("key: 'a' after_version: 0 max_wait_ms: 60001"), "INVALID_ARGUMENT");
  EXPECT_EQ(Get(Cat("key: '", std::string(4097, 'k'), "'")), "INVALID_ARGUMENT");
  EXPECT_EQ(Get("key: 'a' partitions: 3"), "UNKNOWN_PARTITION");
  EXPECT_EQ(NameOf(Call(&TableApi::ListKeys, "page_token: 'x'").status()), "INVALID_ARGUMENT");
  EXPECT_EQ(Get("key: 'a'"), "none");
}

TEST_F(TableApiTest, ARequestIdCountsForOnePrincipalAndOneContentAlsoAfterACrash) {
  Begin("write");
  const auto version = [this](const std::string& value) {
    const auto answer = Call(&TableApi::WriteKeys,
                             Cat("request_id: 'x' changes { key: 'a' value: '", value, "' }"));
    return answer.value().results(0).version();
  };
  EXPECT_EQ(version("1"), 0);
  EXPECT_EQ(version("2"), 1);
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  EXPECT_EQ(version("1"), 0);
  call_.caller.principal = "User:bob";
  EXPECT_EQ(version("1"), 2);
}

TEST_F(TableApiTest, ARepetitionOfWhatIsStoredSucceedsBesideAFailingWrite) {
  Begin("write", 1, {{"compression.type", "zstd"}});
  const std::string first = "request_id: 'x' changes { key: 'a' value: '1' }";
  ASSERT_EQ(Write(first), "OK");
  Set("writes", "off");
  broker_.node().handlers().tables->WriteKeys({},
                                              Parsed<v1::WriteKeysRequest>("changes { key: 'b' }"),
                                              [](auto answer) { EXPECT_FALSE(answer.ok()); });
  EXPECT_EQ(Write(first), "OK");
  EXPECT_EQ(Get("key: 'a'"), "1");
}

TEST_F(TableApiTest, ARoundThatMissesItsOffsetIsDecidedAgainAndKeepsNoLeaseAlive) {
  Begin("write");
  ASSERT_EQ(Write("changes { key: 'lease' value: '1' ttl_ms: 5000 }"), "OK");
  const CatalogTopicRef topic = broker_.node().context().catalog->FindByName("t").value();
  for (int i = 0; i < 60; ++i) {
    // As a former round would, whose outcome was unknown.
    BatchBuilder late({});
    late.Add(TimestampMs(1), Cat("late", i), "1");
    ProduceCommand command;
    command.batch = late.Build().value();
    command.is_table_round = true;
    command.reply = [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); };
    broker_.node().replicas().Produce(*topic, PartitionIndex(0), std::move(command));
    call_.forwarded = true;  // so that the router hides nothing
    ASSERT_EQ(Write(Cat("conditions { key: 'late", i, "' exists: false } changes { key: 'a' }")),
              "VERSION_MISMATCH")
        << i;
    broker_.world.RunFor(std::chrono::milliseconds(100));
  }
  EXPECT_EQ(Get("key: 'lease'"), "none");
}

TEST(WriteIds, TheyStayTheSameInAllVersions) {
  const WriteId id =
      WriteIdOf("User:ada", "x",
                {{{"a", KeyCondition::Kind::kToken, Offset(5)}}, {{"a", "1", 1000}, {"b", {}}}});
  EXPECT_EQ(id, (WriteId{0xb64afdada7dd5bef, 0xe6382f528162a2b4}));
}

TEST_F(TableApiTest, AConditionNeedsTheRightToReadAndAWaitingGetKeepsNeedingIt) {
  Begin("write");
  const KeyResult waiting = BeginGet("key: 'a' after_version: -1 max_wait_ms: 60000");
  broker_.authorizer.denies = [](const auto& right) {
    return std::get<0>(right) == Operation::kRead;
  };
  EXPECT_EQ(Write("conditions { key: 'a' exists: false } changes { key: 'a' }"),
            "PERMISSION_DENIED");
  EXPECT_EQ(Write("changes { key: 'a' value: 'secret' }"), "OK");
  EXPECT_EQ(Within(1, waiting), "PERMISSION_DENIED");
}

TEST_F(TableApiTest, AWaitingGetEndsAtAChangeAtItsTimeOrWithItsCaller) {
  Begin("read", 3);
  const KeyResult change = BeginGet("key: 'a' after_version: -1 max_wait_ms: 60000");
  const KeyResult time = BeginGet("key: 'b' after_version: -1 max_wait_ms: 9000");
  call_.cancellation = std::make_shared<CallCancellation>();
  const KeyResult gone = BeginGet("key: 'c' after_version: -1 max_wait_ms: 60000");
  EXPECT_EQ(Within(1, change), "waits");
  EXPECT_EQ(Produce("partition: 2 records { key: 'a' value: '1' }"), "OK");
  EXPECT_EQ(Within(1, change), "1");
  call_.cancellation->Cancel();
  EXPECT_EQ(Within(1, gone), "CANCELLED");
  EXPECT_EQ(Within(1, time), "waits");
  EXPECT_EQ(Within(9, time), "none");
  call_ = {};
  const KeyResult deleted = BeginGet("key: 'a' after_version: 0 max_wait_ms: 60000");
  ASSERT_TRUE(broker_.DeleteTopic("t").ok());
  EXPECT_EQ(Within(1, deleted), "UNKNOWN_TOPIC");
  EXPECT_EQ(Led().bytes(), 0);
}

TEST_F(TableApiTest, AKeyOfAnotherPartitionerIsFoundAndNeverOutdatedInSilence) {
  Begin("read", 3);
  ASSERT_EQ(PartitionForKey("a", 3), PartitionIndex(1));
  Produce("partition: 2 records { key: 'a' value: 'old' }");
  const v1::GetKeyResponse got = Call(&TableApi::GetKey, "key: 'a'").value();
  EXPECT_TRUE(got.misplaced());
  EXPECT_EQ(got.entry().partition(), 2);
  EXPECT_THAT(Finding(HealthKind::kTableKeysMisplaced), HasSubstr("t-2 has 1 key that murmur2"));
  EXPECT_EQ(Call(&TableApi::ListKeys, "page_token: '2'").value().misplaced_keys(), 1);
  Produce("records { key: 'a' }");
  EXPECT_EQ(Get("key: 'a' stale: true"), "KEY_AMBIGUOUS");
  EXPECT_THAT(Call(&TableApi::GetKey, "key: 'a'").status().ToString(), HasSubstr("(1, 2)"));
  EXPECT_EQ(Get("key: 'a' partitions: 2"), "old");
}

TEST_F(TableApiTest, PagesHaveEachKeyOnceAndTheOffsetToWatchFrom) {
  Begin("read", 3);
  std::map<std::string, int> seen, expected;
  for (int i = 0; i < 40; ++i) {
    Produce(Cat("records { key: '", i % 2 == 0 ? "k\\377" : "other", i, "' value: '' }"));
    if (i % 2 == 0) expected[Cat("k\377", i)] = 1;
  }
  std::map<int32_t, int64_t> offsets;
  std::string token;
  do {
    const auto page =
        Call(&TableApi::ListKeys, Cat("prefix: 'k' page_size: 3 page_token: '", token, "'"))
            .value();
    for (const v1::TableEntry& entry : page.entries()) ++seen[entry.key()];
    offsets.emplace(page.partition(), page.offset());
    token = page.next_page_token();
  } while (!token.empty());
  EXPECT_EQ(seen, expected);
  EXPECT_EQ(offsets[0] + offsets[1] + offsets[2], 40);
}

TEST_F(TableApiTest, AFullWriteTableRefusesGrowthButStillLoads) {
  Begin("write");
  ASSERT_EQ(Write("changes " + PutOf("a", 3000)), "OK");
  Set("table.bytes", "2000");
  broker_.limits.table_bytes_max = 1000;
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  EXPECT_EQ(Get("key: 'a'").size(), 3000u);
  EXPECT_EQ(Write("changes " + PutOf("b", 1)), "LIMIT_EXCEEDED");
  EXPECT_THAT(Finding(HealthKind::kTableFull),
              HasSubstr("t-0 has refused growth, because of its table.bytes"));
  EXPECT_EQ(Write("changes " + PutOf("a", 1)), "OK");
  EXPECT_EQ(Write("changes " + PutOf("b", 900)), "LIMIT_EXCEEDED");
  EXPECT_THAT(Finding(HealthKind::kTableFull), HasSubstr("limits.table_bytes"));
  broker_.world.RunFor(std::chrono::minutes(6));
  EXPECT_EQ(Finding(HealthKind::kTableFull), "");
}

TEST_F(TableApiTest, ATopicFarAboveBothLimitsIsNotLoadedAsAWriteTable) {
  broker_.limits.table_bytes_max = 2000;
  Begin("off", 1, {{"table.bytes", "2000"}});
  ASSERT_EQ(Produce("records " + PutOf("a", 5000)), "OK");
  Set("table", "write");
  for (int tries = 0; tries < 2; ++tries) {
    EXPECT_EQ(Get("key: 'a'"), "LIMIT_EXCEEDED");
    EXPECT_EQ(Write("changes { key: 'a' }"), "LIMIT_EXCEEDED");
    EXPECT_THAT(Finding(HealthKind::kTableFull), HasSubstr("t-0 refuses look-ups"));
    EXPECT_EQ(Led().bytes(), 0);
    broker_.world.RunFor(std::chrono::minutes(6));
  }
  Set("table.bytes", "6000");
  EXPECT_EQ(Get("key: 'a'").size(), 5000u);
  EXPECT_EQ(Write("changes { key: 'a' }"), "OK");
  EXPECT_EQ(Finding(HealthKind::kTableFull), "");
}

TEST_F(TableApiTest, AFullReadTableRefusesLookUpsButNoProducerAndNoOtherTable) {
  broker_.limits.table_bytes_max = 9000;
  Begin("read", 1, {{"table.bytes", "2000"}});
  Create("other", "read");
  Produce("topic: 'other' records { key: 'a' value: '1' }");
  const KeyResult waiting = BeginGet("key: 'b' after_version: -1 max_wait_ms: 60000");
  EXPECT_EQ(Produce("records " + PutOf("a", 3000)), "OK");
  EXPECT_EQ(Within(1, waiting), "LIMIT_EXCEEDED");
  EXPECT_EQ(Produce("records " + PutOf("b", 1)), "OK");
  EXPECT_EQ(Get("key: 'b'"), "LIMIT_EXCEEDED");
  EXPECT_THAT(Finding(HealthKind::kTableFull), HasSubstr("t-0 refuses look-ups"));
  EXPECT_LT(Led().bytes(), 1000);
  Set("table.bytes", "100000");
  EXPECT_EQ(Get("key: 'b'"), "v");
  EXPECT_EQ(Produce("records " + PutOf("c", 9000)), "OK");
  EXPECT_THAT(Call(&TableApi::GetKey, "key: 'b'").status().ToString(),
              HasSubstr("limits.table_bytes"));
  EXPECT_EQ(Get("topic: 'other' key: 'a'"), "1");
  Produce("records { key: 'c' }");
  broker_.world.RunFor(seconds(60));
  EXPECT_EQ(Get("key: 'b'"), "v");
  EXPECT_EQ(Finding(HealthKind::kTableFull), "");
}

TEST_F(TableApiTest, NoLeaseExpiresWhileTheDiskIsFullNorRightAfterwards) {
  Begin("write");
  ASSERT_EQ(Write("changes { key: 'a' value: '1' ttl_ms: 10000 }"), "OK");
  broker_.disk.SetCapacity(1);
  broker_.world.RunFor(seconds(25));
  const std::string renewal =
      "conditions { key: 'a' token: 0 } changes { key: 'a' value: '2' ttl_ms: 10000 }";
  EXPECT_EQ(Write(renewal), "STORAGE_FULL");
  broker_.disk.SetCapacity(sim::kSimDiskCapacityBytesDefault);
  broker_.world.RunFor(seconds(9));
  EXPECT_EQ(Get("key: 'a'"), "1");
  broker_.world.RunFor(seconds(2));
  EXPECT_EQ(Get("key: 'a'"), "none");
}

TEST_F(TableApiTest, LookUpsAndEndsShowACommitRightAfterItsAnswer) {
  Begin("read");
  for (int round = 0; round < 3; ++round) {
    Commit(3 * round + 1, Cat("got ", round));
    EXPECT_EQ(Get("key: 'k'"), Cat("got ", round));
    Commit(3 * round + 2, Cat("listed ", round));
    EXPECT_EQ(Call(&TableApi::ListKeys, "")->entries(0).value(), Cat("listed ", round));
    Commit(3 * round + 3, "counted");
    EXPECT_EQ(CommittedEnd(), 6 * (round + 1));
  }
}

TEST_F(TableApiTest, LookUpsAndEndsDoNotWaitForAnOpenTransaction) {
  Begin("read");
  Commit(1, "before");
  SimTransactions producers(&broker_);
  producers.Write("p", "open");
  const MonotonicTime began = broker_.world.Now();
  const v1::GetKeyResponse got = Call(&TableApi::GetKey, "key: 'k'").value();
  EXPECT_EQ(got.entry().value(), "before");
  EXPECT_EQ(got.holds_size(), 1);
  EXPECT_EQ(CommittedEnd(), got.holds(0).first_offset());
  EXPECT_LT(broker_.world.Now() - began, std::chrono::milliseconds(500));
}

}  // namespace
}  // namespace catamaran::broker
