#include "tests/broker/front/kafka/kafka_fixture.h"

#include <algorithm>
#include <set>

#include "base/batch/batch.h"
#include "base/text.h"
#include "broker/front/kafka/translate.h"
#include "tests/broker/front/kafka/sim_connection.h"

namespace catamaran::broker::kafka {

std::string Codes(std::initializer_list<ErrorCode> codes) {
  std::string all;
  for (ErrorCode code : codes) all += Cat(static_cast<int>(code), ";");
  return all;
}

struct KafkaTest::Parts {
  SimBroker broker{1};
  std::deque<SimConnection> connections;
  std::set<std::string_view> answered;  // names of APIs
};

KafkaTest::KafkaTest() : parts_(std::make_unique<Parts>()) {
  broker().endpoints[kKafkaEndpoint] = "sim:9092";
  CATAMARAN_CHECK(broker().Start().ok() && broker().CreateTopic("t", 2).ok(), "the broker serves");
  topic_id_ = *Uuid::FromBytes(broker().TopicIdOf("t"));
  Connect();
}

KafkaTest::~KafkaTest() {
  broker().CheckInvariants();
  const std::string_view test = ::testing::UnitTest::GetInstance()->current_test_info()->name();
  std::string_view api;  // the longest name, since one can start with another
  for (const Handler& handler : Handlers()) {
    if (test.starts_with(handler.api.name)) api = std::max(api, handler.api.name);
  }
  EXPECT_TRUE(api.empty() || parts_->answered.contains(api)) << "The test didn't use its API.";
}

SimBroker& KafkaTest::broker() { return parts_->broker; }

void KafkaTest::SendBody(const Api& api, int16_t version, TransferBody body) {
  client_->Send(EncodeRequestOf(api, ++client_->sent, version, body));
}

void KafkaTest::ReceiveBody(const Api& api, int16_t version, TransferBody body) {
  const std::optional<Buffer> frame = client_->Receive();
  ASSERT_TRUE(frame.has_value()) << api.name << " has no answer. " << client_->warning;
  ASSERT_TRUE(DecodeResponseOf(api, *frame, ++client_->received, version, body)) << api.name;
  parts_->answered.insert(api.name);
}

int64_t KafkaTest::OffsetAt(int64_t time) {
  const ListOffsetsRequest request{.topics = {{"t", {{.timestamp = time}}}}};
  const auto found = Ask(request).topics.at(0).partitions.at(0);
  EXPECT_EQ(found.error_code, ErrorCode::kNone);
  return found.offset;
}

ErrorCode KafkaTest::ProduceRecords(int count, const std::string& topic) {
  BatchBuilder builder({});
  for (int i = 0; i < count; ++i) builder.Add(TimestampMs(1), "key", "value");
  const Records records{{Buffer::FromString(*builder.Build())}};
  const ProduceRequest request{.acks = -1, .topic_data = {{topic, {{0, records}}}}};
  return Ask(request).responses.at(0).partition_responses.at(0).error_code;
}

SimConnection* KafkaTest::Connect(int64_t inflight_bytes_max) {
  return Connect(SimDoor(), inflight_bytes_max);
}

SimConnection* KafkaTest::Connect(const SimDoor& door, int64_t inflight_bytes_max) {
  const AdmissionOptions limits{.inflight_bytes_max = inflight_bytes_max};
  return client_ = &parts_->connections.emplace_back(&broker(), limits, door);
}

void KafkaTest::RunFor(Duration time) { broker().world.RunFor(time); }

void KafkaTest::Restart() {
  parts_->connections.clear();
  broker().Kill();
  CATAMARAN_CHECK(broker().Start().ok(), "the broker starts again");
  Connect();
}

void KafkaTest::AddBroker() {
  const auto registered = broker().Submit(
      metadata::RegisterBrokerCommand{.broker = BrokerId(1),
                                      .directory = DirectoryId{Uuid::FromRandom(7, 7)},
                                      .incarnation = IncarnationId{Uuid::FromRandom(8, 8)},
                                      .address = "other:1",
                                      .endpoints = {{kKafkaEndpoint, "other:9092"}},
                                      .rack = "r",
                                      .cluster = broker().metadata().image()->cluster_id()});
  const metadata::UnfenceBrokerCommand unfence{
      BrokerId(1), std::get<metadata::BrokerAnswer>(registered.value()).epoch,
      broker().metadata().image()->revision()};
  EXPECT_TRUE(broker().Submit(unfence).ok());
}

}  // namespace catamaran::broker::kafka
