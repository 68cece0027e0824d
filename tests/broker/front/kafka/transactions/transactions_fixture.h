// A producer with the transactional id "x", whose coordinator is ready. "Old" is the protocol in
// which the client adds its partitions, and "new" the one with an epoch per transaction (KIP-890).
#pragma once

#include "base/batch/batch.h"
#include "tests/broker/front/kafka/groups/groups_fixture.h"
#include "tests/broker/front/kafka/sim_connection.h"

namespace catamaran::broker::kafka {

class KafkaTransactionsTest : public KafkaGroupsTest {
 protected:
  // The newest versions of the old protocol, and the first ones of the new one.
  static constexpr int16_t kOldProduce = 11, kNewProduce = 12;
  static constexpr int16_t kOldCommit = 4, kNewCommit = 5;
  static constexpr int16_t kOldEnd = 4, kNewEnd = 5;
  static constexpr int32_t kTimeoutMs = 60'000;

  struct Producer {
    std::string name = "x";
    int64_t id = -1;
    int16_t epoch = -1;
  };

  KafkaTransactionsTest() {
    Ask(FindCoordinatorRequest{.key_type = 1, .coordinator_keys = {"x"}});
    Reconnect();
    EXPECT_EQ(Init(), kNone);
  }

  // The connection is newer than the coordinators and than all earlier ones.
  void Reconnect() {
    RunFor(std::chrono::seconds(1));
    Connect();
  }

  // ---- requests of `producer_`, which takes the pair of each answer ----
  ErrorCode Init(int16_t version = InitProducerIdRequest::kApi.version_max) {
    return Adopt(Ask(
        InitProducerIdRequest{producer_.name, kTimeoutMs, producer_.id, producer_.epoch}, version));
  }
  // As a program that has just started.
  void StartProducer(const std::string& name = "x") {
    producer_ = {name};
    EXPECT_EQ(Init(), kNone);
  }
  std::string AddAll(std::vector<AddPartitionsToTxnRequest::Topic> topics, int16_t version = 3) {
    std::string codes;
    const AddPartitionsToTxnResponse response = Ask(
        AddPartitionsToTxnRequest{producer_.name, producer_.id, producer_.epoch, topics}, version);
    for (const auto& topic : response.results_by_topic_v3_and_below) {
      for (const auto& each : topic.results_by_partition)
        codes += Codes({each.partition_error_code});
    }
    return codes;
  }
  void Add(const Numbers& partitions = {0}, const std::string& topic = "t") {
    std::string expected;
    for (size_t i = 0; i < partitions.size(); ++i) expected += Codes({kNone});
    EXPECT_EQ(AddAll({{topic, partitions}}), expected);
  }
  ErrorCode AddGroup(int16_t version = 4, const std::string& group = "g") {
    return Ask(AddOffsetsToTxnRequest{producer_.name, producer_.id, producer_.epoch, group},
               version)
        .error_code;
  }
  ProduceRequest Writing(const std::string& value, int32_t sequence, int32_t partition = 0,
                         const std::string& topic = "t", bool transactional = true) const {
    BatchBuilder builder({.producer_id = ProducerId(producer_.id),
                          .producer_epoch = ProducerEpoch(producer_.epoch),
                          .base_sequence = Sequence(sequence),
                          .transactional = transactional});
    builder.Add(TimestampMs(1), "key", value);
    const Records records{{Buffer::FromString(*builder.Build())}};
    return {producer_.name, -1, 30'000, {{topic, {{partition, records}}}}};
  }
  static ErrorCode CodeIn(const ProduceResponse& response) {
    return response.responses.at(0).partition_responses.at(0).error_code;
  }
  ErrorCode Write(int16_t version, const std::string& value, int32_t sequence = 0,
                  int32_t partition = 0) {
    return CodeIn(Ask(Writing(value, sequence, partition), version));
  }
  TxnOffsetCommitRequest Committing(int64_t offset, const std::string& member = "",
                                    int32_t generation = -1) const {
    return {producer_.name, "g",    producer_.id, producer_.epoch,
            generation,     member, {},           {{"t", {{0, offset}}}}};
  }
  ErrorCode SendOffset(int16_t version, int64_t offset, const std::string& member = "",
                       int32_t generation = -1) {
    return Ask(Committing(offset, member, generation), version)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  }
  EndTxnRequest Ending(bool commits) const {
    return {producer_.name, producer_.id, producer_.epoch, commits};
  }
  ErrorCode End(int16_t version, bool commits) {
    const EndTxnResponse response = Ask(Ending(commits), version);
    return version >= kNewEnd ? Adopt(response) : response.error_code;
  }

  // ---- what others see, once the markers have arrived ----
  // The values that a reader of committed records gets, in one text.
  std::string Visible(int32_t partition = 0) {
    RunFor(std::chrono::seconds(1));
    std::string values;
    const v1::FetchResponse fetched = broker().Fetch("t", 0, 0, partition).value();
    for (const auto& record : fetched.records()) values += record.value();
    return values;
  }
  OffsetFetchResponse::Partition Stable(int32_t partition = 0) {
    RunFor(std::chrono::seconds(1));
    const OffsetFetchRequest request{
        "g", std::vector{OffsetFetchRequest::Topic{"t", {partition}}}, {}, /*require_stable=*/true};
    return Ask(request, 7).topics.at(0).partitions.at(0);
  }
  DescribeTransactionsResponse::TransactionState Transaction(const std::string& id = "x") {
    RunFor(std::chrono::seconds(1));
    return Ask(DescribeTransactionsRequest{{id}}).transaction_states.at(0);
  }

  // Creates the topic "stuck". Its partition lacks a replica, so no marker is ever acknowledged.
  void CreateStuckTopic() {
    AddBroker();
    const metadata::CreateTopicCommand create{.name = "stuck",
                                              .configs = {{"min.insync.replicas", "2"}},
                                              .assignments = {{BrokerId(0), BrokerId(1)}}};
    ASSERT_TRUE(broker().Submit(create).ok());
  }

  Producer producer_;

 private:
  template <class Response>
  ErrorCode Adopt(const Response& response) {
    if (response.error_code == ErrorCode::kNone) {
      producer_ = {producer_.name, response.producer_id, response.producer_epoch};
    }
    return response.error_code;
  }
};

}  // namespace catamaran::broker::kafka
