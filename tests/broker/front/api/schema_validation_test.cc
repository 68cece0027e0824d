// A topic's schema.validation settings hold on every way that a record can take.
#include <string>
#include <vector>

#include "base/text.h"
#include "broker/routing/wire_error.h"
#include "broker/service/append.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "schema/wire.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

class SchemaValidationTest : public testing::Test {
 protected:
  static constexpr char kCar[] = R"({"type":"record","name":"Car","namespace":"fleet",)"
                                 R"("fields":[{"name":"plate","type":"string"}]})";
  static constexpr char kPlate[] = "\x04TX";

  void SetUp() override { ASSERT_TRUE(broker_.Start().ok()); }

  v1::Schema Register(const std::string& subject, const std::string& text) {
    v1::RegisterSchemaRequest request;
    request.set_subject(subject);
    request.mutable_schema()->set_text(text);
    return broker_
        .Await<v1::RegisterSchemaResponse>([&](auto reply) {
          broker_.node().handlers().schemas->RegisterSchema({}, request, std::move(reply));
        })
        .value()
        .schema();
  }

  static v1::Record WithValue(const std::string& value) {
    v1::Record record;
    record.set_value(value);
    return record;
  }

  // Sends `first_` and then `record`, in each way. Expects all to be stored,
  // or else all to be refused with these words.
  void Expect(const v1::Record& record, const std::string& refusal = "") {
    const int64_t before = End();
    const std::vector<absl::Status> outcomes = {ByProduce(record), BySession(record),
                                                ByTransact(record), ByBatch(record, Codec::kNone),
                                                ByBatch(record, Codec::kLz4)};
    for (const absl::Status& outcome : outcomes) {
      SCOPED_TRACE(Cat("way ", &outcome - outcomes.data(), ": ", outcome.ToString()));
      EXPECT_EQ(outcome.ok(), refusal.empty());
      if (outcome.ok()) continue;
      EXPECT_EQ(ReasonOf(outcome), Reason::kInvalidRecord);
      EXPECT_EQ(NumberIn(outcome, "record_index"), 1);
      EXPECT_THAT(std::string(outcome.message()), testing::HasSubstr(refusal));
    }
    EXPECT_EQ(End() - before, refusal.empty() ? 10 : 0);
  }

  SimBroker broker_{1};
  v1::Record first_;

 private:
  int64_t End() {
    broker_.world.RunFor(std::chrono::seconds(1));
    return broker_.Fetch("cars", 0).value().records_size();
  }

  absl::Status ByProduce(const v1::Record& record) {
    v1::ProduceRequest request;
    request.set_topic("cars");
    *request.add_records() = first_;
    *request.add_records() = record;
    const auto result = broker_.Produce(request).value().results(0);
    return result.has_error() ? FromProto(result.error()) : absl::OkStatus();
  }

  absl::Status BySession(const v1::Record& record) {
    const auto writer = std::make_shared<TestWriter<v1::ProduceSessionResponse>>();
    const auto session = broker_.node().produce_api().ProduceSession({}, writer);
    v1::ProduceSessionRequest open, send;
    open.mutable_open()->set_topic("cars");
    *send.mutable_send()->add_records() = first_;
    *send.mutable_send()->add_records() = record;
    for (const v1::ProduceSessionRequest& message : {open, send}) {
      session->OnMessage(message);
      broker_.world.RunFor(std::chrono::milliseconds(500));
    }
    session->OnClosed();
    const auto result = writer->queue.at(1).first.results(0);
    return result.has_error() ? FromProto(result.error()) : absl::OkStatus();
  }

  absl::Status ByTransact(const v1::Record& record) {
    v1::TransactRequest request;
    request.set_writer(Cat("writer-", ++writers_));
    request.set_sequence(1);
    for (const v1::Record& each : {first_, record}) {
      request.add_records()->set_topic("cars");
      *request.mutable_records()->rbegin()->mutable_record() = each;
    }
    return broker_
        .Await<v1::TransactResponse>([&](auto reply) {
          broker_.node().transaction_api().Transact({}, request, std::move(reply));
        })
        .status();
  }

  // As Kafka's protocol has it.
  absl::Status ByBatch(const v1::Record& record, Codec codec) {
    const auto view = [](bool has, std::string_view bytes) {
      return has ? std::optional(bytes) : std::nullopt;
    };
    std::vector<RecordHeader> headers;
    for (const auto& header : record.headers()) headers.push_back({header.key(), header.value()});
    BatchBuilder batch({.codec = codec});
    batch.Add(TimestampMs(1), std::nullopt, view(first_.has_value(), first_.value()));
    batch.Add(TimestampMs(1), view(record.has_key(), record.key()),
              view(record.has_value(), record.value()), headers);
    AppendRequest request = {.dialect = Dialect::kKafka};
    request.batches.push_back({{*ParseTopicId(broker_.TopicIdOf("cars"))}, *batch.Build()});
    const absl::Status status =
        broker_
            .Await<AppendAnswer>([&](auto reply) {
              Append(
                  broker_.node().context(), {}, request, [] {}, std::move(reply));
            })
            .value()[0]
            .status();
    EXPECT_EQ(InvalidRecordsOf(status), status.ok() ? std::vector<int32_t>() : std::vector{1});
    return status;
  }

  int writers_ = 0;
};

TEST_F(SchemaValidationTest, AnIdMustBeOfTheTopicsSubject) {
  ASSERT_TRUE(broker_.CreateTopic("cars", 1, {{"schema.validation.value", "id"}}).ok());
  const int32_t own = Register("cars-value", kCar).id();
  const int32_t other = Register("bikes-value", R"("int")").id();
  Expect(WithValue(schema::Frame(own, "the content isn't looked at")));
  Expect(WithValue("plain"), "names no schema");
  Expect(WithValue(""), "names no schema");
  Expect(WithValue(schema::Frame(77, kPlate)), "schema 77, which isn't in this cluster's registry");
  Expect(WithValue(schema::Frame(0, kPlate)), "schema 0, which isn't");
  Expect(WithValue(schema::Frame(other, kPlate)), "no version of subject 'cars-value'");
  EXPECT_EQ(broker_.counters().Get(Counter::kSchemaRefusals), 5 * 5);
}

TEST_F(SchemaValidationTest, AValidRecordVouchesForNoOther) {
  ASSERT_TRUE(broker_.CreateTopic("cars", 1, {{"schema.validation.value", "id"}}).ok());
  const std::string valid = schema::Frame(Register("cars-value", kCar).id(), "");
  v1::Record renamed = WithValue(valid);
  renamed.add_headers()->set_key("__value_schema_id");
  renamed.mutable_headers(0)->set_value(schema::Frame(77, ""));
  first_ = WithValue(valid);
  Expect(first_);
  Expect(renamed, "schema 77");
  Expect(WithValue(schema::Frame(77, "")), "schema 77");
  Expect(WithValue(valid.substr(0, 4)), "names no schema");
}

TEST_F(SchemaValidationTest, FullLooksAtTheContentAndNamesTheField) {
  ASSERT_TRUE(broker_.CreateTopic("cars", 1, {{"schema.validation.value", "full"}}).ok());
  const int32_t id = Register("cars-value", kCar).id();
  Expect(WithValue(schema::Frame(id, kPlate)));
  Expect(WithValue(schema::Frame(id, "\x7fTX")), "plate");
}

TEST_F(SchemaValidationTest, StrictIsFullForAvro) {
  ASSERT_TRUE(broker_.CreateTopic("cars", 1, {{"schema.validation.value", "strict"}}).ok());
  const int32_t id = Register("cars-value", kCar).id();
  Expect(WithValue(schema::Frame(id, kPlate)));
  Expect(WithValue(schema::Frame(id, "\x7fTX")), "plate");
}

TEST_F(SchemaValidationTest, AHeaderCanNameTheSchema) {
  ASSERT_TRUE(broker_.CreateTopic("cars", 1, {{"schema.validation.value", "full"}}).ok());
  v1::Record record = WithValue(kPlate);
  v1::RecordHeader& header = *record.add_headers();
  header.set_key("__value_schema_id");
  header.set_value("\1" + schema::GuidBytes(Register("cars-value", kCar).guid()).value());
  Expect(record);
  header.mutable_value()->back() ^= 1;
  Expect(record, "isn't in this cluster's registry");
}

TEST_F(SchemaValidationTest, ConfluentsNamesCheckKeysByTheNameOfTheirRecord) {
  ASSERT_TRUE(broker_
                  .CreateTopic("cars", 1,
                               {{"confluent.key.schema.validation", "true"},
                                {"confluent.key.subject.name.strategy",
                                 "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy"}})
                  .ok());
  v1::Record record = WithValue("plain");
  record.set_key(schema::Frame(Register("fleet.Car", kCar).id(), kPlate));
  Expect(record, "no version of subject 'cars-NAME'");
  Register("cars-other", kCar);
  Expect(record, "no version of subject 'cars-fleet.Car'");
  Register("cars-fleet.Car", kCar);
  Expect(record);
}

}  // namespace
}  // namespace catamaran::broker
