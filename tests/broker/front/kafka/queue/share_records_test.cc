// ShareFetch, ShareAcknowledge and their sessions.
#include "broker/security/quotas.h"
#include "tests/broker/front/kafka/queue/shares_fixture.h"
#include "tests/broker/front/kafka/sim_connection.h"

namespace catamaran::broker::kafka {
namespace {

// "a" has joined, and partition 0 has one batch of ten records.
class KafkaShareRecordsTest : public KafkaSharesTest {
 protected:
  KafkaShareRecordsTest() {
    Set("share.retry.backoff.ms", "0");
    EXPECT_EQ(Join().error_code, kNone);
    EXPECT_EQ(ProduceRecords(10), kNone);
  }

  ShareFetchRequest Limited(int32_t records, const std::string& member = "a") {
    ShareFetchRequest request = Fetching(member);
    request.max_records = records;
    request.share_acquire_mode = 1;
    return request;
  }
  ShareAcknowledgeResponse Renew() {
    ShareAcknowledgeRequest request = Acknowledging({{0, 9, {kRenew}}});
    request.is_renew_ack = true;
    return Ask(request);
  }
};

TEST_F(KafkaShareRecordsTest, ShareFetchLocksWholeBatchesUnlessTheLimitIsStrict) {
  EXPECT_EQ(RangesOf(Ask(Limited(3))), "0-2#1 ");
  ShareFetchRequest request = Fetching("b");
  request.max_records = 3;
  const ShareFetchResponse response = Ask(request, 1);
  EXPECT_EQ(RangesOf(response), "3-9#1 ");
  EXPECT_EQ(response.acquisition_lock_timeout_ms, 30'000);
  EXPECT_EQ(Fetch(), "");
}

TEST_F(KafkaShareRecordsTest, ShareAcknowledgeTakesATypeForEachOffset) {
  Fetch();
  EXPECT_EQ(Acknowledge({{0, 5, {kAccept, kGap, kRelease, kRelease, kReject, kRelease}},
                         {7, 9, {kAccept}}}),
            kNone);
  EXPECT_EQ(Fetch("b"), "2-3#2 5-5#2 ");
  RunFor(std::chrono::seconds(21));
  EXPECT_EQ(Acknowledge({{6, 6, {kRelease}}}), kNone);
  EXPECT_EQ(Fetch("b"), "6-6#2 ");
}

TEST_F(KafkaShareRecordsTest, AFetchAcknowledgesBeforeItAcquires) {
  Fetch();
  const auto response = Ask(Fetching("a", {{0, 7, {kAccept}}, {8, 9, {kRelease}}}));
  EXPECT_EQ(PartitionOf(response).acknowledge_error_code, kNone);
  EXPECT_EQ(RangesOf(response), "8-9#2 ");
  const auto again = Ask(Fetching("a", {{0, 7, {kAccept}}}));
  EXPECT_EQ(PartitionOf(again).acknowledge_error_code, kInvalidRecordState);
  EXPECT_EQ(RangesOf(again), "");
}

TEST_F(KafkaShareRecordsTest, AWaitingFetchGetsANewRecordUnlessItHasForgottenThePartition) {
  Fetch();
  ShareFetchRequest request = Fetching();
  request.topics.clear();
  Send(request);
  RunFor(std::chrono::seconds(1));
  ASSERT_TRUE(broker().Produce("t", "new").ok());
  EXPECT_EQ(RangesOf(Receive<ShareFetchRequest>()), "10-10#1 ");

  ProduceRecords(1);
  request = Fetching("a", {{0, 10, {kAccept}}});
  request.forgotten_topics_data = {{topic_id_, {0}}};
  const ShareFetchResponse response = Ask(request);
  EXPECT_EQ(PartitionOf(response).acknowledge_error_code, kNone);
  EXPECT_EQ(RangesOf(response), "");
}

TEST_F(KafkaShareRecordsTest, AnInvalidAcknowledgmentRefusesAllOfItsPartition) {
  Fetch();
  const ShareFetchRequest::Batch good{0, 1, {kAccept}};
  for (const ShareFetchRequest::Batch& bad : Acknowledged{{1, 2, {kAccept}},
                                                          {3, 2, {kAccept}},
                                                          {-1, 0, {kAccept}},
                                                          {2, INT64_MAX, {kAccept}},
                                                          {2, 3, {}},
                                                          {2, 4, {kAccept, kAccept}},
                                                          {2, 3, {kAccept, 5}},
                                                          {2, 3, {-1}},
                                                          {2, 3, {kRenew}}}) {
    EXPECT_EQ(Acknowledge({good, bad}), kInvalidRequest) << bad.first_offset << bad.last_offset;
  }
  ShareAcknowledgeRequest twice = Acknowledging({good});
  twice.topics.push_back(twice.topics[0]);
  twice.topics[0].partitions.push_back({1});
  EXPECT_EQ(CodesOf(Ask(twice).responses.at(0).partitions), Codes({kInvalidRequest, kNone}));
  EXPECT_EQ(Acknowledge({{10, INT64_MAX - 1, {kAccept}}}), kInvalidRecordState);
  EXPECT_EQ(Acknowledge({{0, 9, {kAccept}}}), kNone) << "all are still locked";
}

TEST_F(KafkaShareRecordsTest, OnlyTheHolderAcknowledges) {
  Fetch();
  Fetch("b");
  EXPECT_EQ(Acknowledge({{0, 9, {kAccept}}}, "b"), kInvalidRecordState);
  RunFor(std::chrono::seconds(30));
  EXPECT_EQ(Fetch("b"), "0-9#2 ");
  EXPECT_EQ(Acknowledge({{0, 9, {kAccept}}}), kInvalidRecordState);
}

TEST_F(KafkaShareRecordsTest, ARenewalKeepsTheLockIfTheGroupAllowsIt) {
  Fetch();
  RunFor(std::chrono::seconds(20));
  const ShareAcknowledgeResponse renewed = Renew();
  EXPECT_EQ(PartitionOf(renewed).error_code, kNone);
  EXPECT_EQ(renewed.acquisition_lock_timeout_ms, 30'000);
  RunFor(std::chrono::seconds(20));

  ProduceRecords(1);
  ShareFetchRequest request = Fetching("a", {{0, 9, {kRenew}}});
  request.is_renew_ack = true;
  EXPECT_EQ(Ask(request).error_code, kInvalidRequest) << "it has limits";
  request.max_wait_ms = request.max_bytes = request.max_records = 0;
  const ShareFetchResponse response = Ask(request);
  EXPECT_EQ(PartitionOf(response).acknowledge_error_code, kNone);
  EXPECT_EQ(RangesOf(response), "");

  Set("share.renew.acknowledge.enable", "false");
  EXPECT_EQ(PartitionOf(Renew()).error_code, kInvalidRecordState);
  EXPECT_EQ(Acknowledge({{0, 9, {kAccept}}}), kNone);
}

TEST_F(KafkaShareRecordsTest, ASessionDemandsItsEpochsAndItsConnection) {
  const auto code_at = [&](auto request, int32_t epoch) {
    request.share_session_epoch = epoch;
    return Ask(request).error_code;
  };
  EXPECT_EQ(code_at(Fetching(), 1), kShareSessionNotFound);
  EXPECT_EQ(code_at(Fetching(), -1), kShareSessionNotFound);
  EXPECT_EQ(code_at(Acknowledging({}), 0), kInvalidShareSessionEpoch);
  EXPECT_EQ(code_at(Fetching("a", {{0, 0, {kAccept}}}), 0), kInvalidRequest);
  EXPECT_EQ(code_at(Fetching(""), 0), kInvalidRequest);
  EXPECT_EQ(Ask(ShareFetchRequest{}).error_code, kInvalidRequest);
  EXPECT_EQ(code_at(Fetching(), 0), kNone);
  EXPECT_EQ(code_at(Fetching(), 2), kInvalidShareSessionEpoch);
  EXPECT_EQ(code_at(Acknowledging({}), -2), kInvalidShareSessionEpoch);
  EXPECT_EQ(code_at(Acknowledging({}), 1), kNone);
  client_->conversation().share_sessions.Find("q", "a")->epoch = INT32_MAX;
  EXPECT_EQ(code_at(Fetching(), INT32_MAX), kNone);
  EXPECT_EQ(code_at(Fetching(), 1), kNone);
  Connect();
  EXPECT_EQ(code_at(Acknowledging({}), 2), kShareSessionNotFound);
}

TEST_F(KafkaShareRecordsTest, AConnectionHasLimitedSessionsAndPartitions) {
  ShareFetchRequest wide = Limited(0, "wide");
  for (size_t i = 1; i < kSharePartitionsMax; ++i) {
    wide.topics[0].partitions.push_back({static_cast<int32_t>(i)});
  }
  EXPECT_EQ(Ask(wide).error_code, kNone);
  EXPECT_EQ(Ask(Limited(0)).error_code, kShareSessionLimitReached);
  EXPECT_EQ(Ask(Limited(0)).error_code, kShareSessionNotFound);
  Connect();
  for (size_t i = 0; i <= kShareSessionsMax; ++i) {
    EXPECT_EQ(Ask(Limited(0, Cat(i))).error_code,
              i < kShareSessionsMax ? kNone : kShareSessionLimitReached);
  }
}

TEST_F(KafkaShareRecordsTest, EachEndOfASessionReleasesItsRecordsAndNoOthers) {  // KAFKA-19953
  Set("share.delivery.count.limit", "100");
  EXPECT_EQ(RangesOf(Ask(Limited(4, "other"))), "0-3#1 ");
  Connect();
  EXPECT_EQ(Fetch(), "4-9#1 ");
  ShareAcknowledgeRequest closing = Acknowledging({{4, 5, {kAccept}}});
  closing.share_session_epoch = -1;
  EXPECT_EQ(PartitionOf(Ask(closing)).error_code, kNone);
  EXPECT_EQ(Ask(Fetching()).error_code, kShareSessionNotFound);
  EXPECT_EQ(Fetch("b"), "6-9#2 ");
  epochs_["b"] = 0;
  EXPECT_EQ(Fetch("b"), "6-9#3 ");
  client_->session->OnClosed("");
  Connect();
  EXPECT_EQ(Fetch("c"), "6-9#4 ");
}

TEST_F(KafkaShareRecordsTest, AFetchOfALostConnectionAcknowledgesAndKeepsNothing) {
  Fetch();
  ProduceRecords(2);
  Send(Fetching("a", {{0, 8, {kAccept}}}));
  client_->session->OnClosed("");
  Connect();
  RunFor(std::chrono::seconds(1));
  ShareFetchResponse::Partition rest = PartitionOf(Ask(Fetching("b")));
  EXPECT_EQ(rest.acquired_records.at(0).first_offset, 9);
  EXPECT_EQ(rest.acquired_records.at(0).delivery_count, 2);
  EXPECT_EQ(rest.acquired_records.back().last_offset, 11);
}

TEST_F(KafkaShareRecordsTest, RecordsThatFindNoMemoryAreReturnedWithoutAnAttempt) {
  Connect(/*inflight_bytes_max=*/100'000);
  Fetch();
  ASSERT_TRUE(broker().Produce("t", std::string(50'000, 'v')).ok());
  StreamCredit other = client_->admission->Account("other", 90'000, Work::kReading);
  EXPECT_EQ(Fetch(), "");
  other = nullptr;
  EXPECT_EQ(Fetch(), "10-10#1 ");
}

TEST_F(KafkaShareRecordsTest, RecordsDoNotWaitOutTheirLocksForASlowAcknowledgment) {
  Set("share.record.lock.duration.ms", "1000");
  Ask(Limited(5));
  broker().node_host.SlowSyncs(std::chrono::milliseconds(1'200));
  const ShareFetchResponse response = Ask(Fetching("a", {{0, 4, {kAccept}}}));
  EXPECT_EQ(PartitionOf(response).acknowledge_error_code, kNone);
  EXPECT_EQ(RangesOf(response), "5-9#1 ");
  EXPECT_EQ(Acknowledge({{5, 9, {kAccept}}}), kNone) << "their locks have expired";
}

TEST_F(KafkaShareRecordsTest, RecordsCountTowardsTheQuota) {
  using All = metadata::SecurityState::Quotas;
  Quotas quotas(&broker().node_host.clock(), &broker().counters());
  quotas.Set(
      std::make_shared<All>(All{{{"ada", kTestClientId}, {{QuotaKind::kConsumedBytes, 10'000}}}}));
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(broker().Produce("t", std::string(50'000, 'v')).ok());
  Connect({.security = {.quotas = &quotas}, .caller = {.principal = "User:ada"}});
  EXPECT_EQ(Fetch(), "0-9#1 ");
  const ShareFetchResponse response = Ask(Fetching());
  EXPECT_EQ(RangesOf(response), "10-10#1 ");
  EXPECT_NEAR(response.throttle_time_ms, 4'000, 500);
}

TEST_F(KafkaShareRecordsTest, AnAcknowledgmentNeedsTheRightToReadItsTopic) {
  Fetch();
  broker().authorizer.denies = [](const TestAuthorizer::Right& right) {
    return std::get<Resource>(right) == Resource::kTopic;
  };
  EXPECT_EQ(Acknowledge({{0, 9, {kAccept}}}), kTopicAuthorizationFailed);
  broker().authorizer.denies = nullptr;
  EXPECT_EQ(Acknowledge({{0, 9, {kAccept}}}), kNone);
}

TEST_F(KafkaShareRecordsTest, ATopicIsDeletedDuringAFetch) {  // KAFKA-20533
  Fetch();
  ShareFetchRequest request = Fetching();
  request.max_wait_ms = 60'000;
  Send(request);
  RunFor(std::chrono::seconds(1));
  ASSERT_TRUE(broker().DeleteTopic("t").ok());
  const ErrorCode code = PartitionOf(Receive<ShareFetchRequest>()).error_code;
  EXPECT_TRUE(code == kUnknownTopicId || code == kNotLeaderOrFollower) << Codes({code});
  EXPECT_EQ(PartitionOf(Ask(Fetching())).error_code, kUnknownTopicId);
}

TEST_F(KafkaShareRecordsTest, ATopicIsDeletedBeforeAnAcknowledgment) {  // KAFKA-20052
  Fetch();
  ASSERT_TRUE(broker().DeleteTopic("t").ok());
  EXPECT_EQ(Acknowledge({{0, 4, {kAccept}}}), kUnknownTopicId);
  EXPECT_EQ(PartitionOf(Ask(Fetching("a", {{5, 9, {kAccept}}}))).acknowledge_error_code,
            kUnknownTopicId);
}

TEST_F(KafkaShareRecordsTest, APartitionWithAnErrorStarvesNoOther) {
  ShareFetchRequest request = Fetching();
  request.topics.push_back({Uuid::FromRandom(9, 9), {{0}}});
  size_t ranges = 0;
  for (int i = 0; i < 3; ++i, ++request.share_session_epoch) {
    for (const auto& topic : Ask(request).responses) {
      EXPECT_EQ(topic.partitions.at(0).error_code,
                topic.topic_id == topic_id_ ? kNone : kUnknownTopicId);
      ranges += topic.partitions.at(0).acquired_records.size();
    }
  }
  EXPECT_EQ(ranges, 1u);
}

TEST_F(KafkaShareRecordsTest, APartitionsErrorIsOneThatJavaSurvives) {
  ShareFetchRequest request = Fetching();
  request.topics[0].partitions[0].partition_index = 7;
  EXPECT_EQ(PartitionOf(Ask(request)).error_code, kUnknownTopicOrPartition);
  request = Fetching("b");
  request.group_id = "missing";
  const ShareFetchResponse::Partition unknown = PartitionOf(Ask(request));
  EXPECT_EQ(unknown.error_code, kUnknownServerError);
  EXPECT_NE(unknown.error_message.value_or("").find("missing"), std::string::npos);
}

TEST_F(KafkaShareRecordsTest, AnotherLeaderIsNamedWithItsAddress) {
  AddBroker();
  const auto created = Ask(CreateTopicsRequest{{{"far", -1, -1, {{0, {1}}}}}}).topics.at(0);
  ASSERT_EQ(created.error_code, kNone);
  topic_id_ = created.topic_id;
  const auto expect_leader = [](const auto& response) {
    EXPECT_EQ(PartitionOf(response).error_code, ErrorCode::kNotLeaderOrFollower);
    EXPECT_EQ(PartitionOf(response).current_leader.leader_id, 1);
    EXPECT_EQ(response.node_endpoints.at(0).host, "other");
    EXPECT_EQ(response.node_endpoints.at(0).rack, "r");
  };
  expect_leader(Ask(Fetching()));
  expect_leader(Ask(Acknowledging({{0, 0, {kAccept}}})));
}

}  // namespace
}  // namespace catamaran::broker::kafka
