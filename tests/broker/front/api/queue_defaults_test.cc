// The settings of queues that Kafka's clients create, before and after an upgrade, and what health
// says about deleted jobs. One broker with its real storage, in virtual time.
#include <chrono>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/admin.h"
#include "broker/queue/service/watch.h"
#include "broker/service/admin/work_findings.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "metadata/image/group_config.h"
#include "metadata/image/safe_defaults.h"
#include "tests/broker/stored_state.h"

namespace catamaran::broker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

class QueueDefaultsTest : public testing::Test {
 protected:
  static constexpr int32_t kSafe = metadata::kFeatureLevelOfSafeDefaults;

  // The topic "jobs" has three records.
  void StartAt(int32_t level) {
    broker_.controller_limits.first_feature_level = level;
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("jobs").ok());
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(broker_.Produce("jobs", "backlog").ok());
    const auto coordinator = broker_.Await<BrokerId>([&](auto reply) {
      admin().Locate({}, Operation::kRead, "q", /*create=*/true, std::move(reply));
    });
    ASSERT_TRUE(coordinator.ok());
  }
  QueueAdmin& admin() { return *broker_.node().context().queue_admin; }

  // As a Kafka client joins the queue "q" (epoch 0), or leaves it (-1).
  absl::Status Beat(int32_t epoch) {
    return broker_
        .Await<QueueHeartbeatAnswer>([&](auto reply) {
          admin().Heartbeat({}, {.group = "q",
                                 .member_id = "m",
                                 .member_epoch = epoch,
                                 .topics = {{"jobs"}},
                                 .reply = std::move(reply)});
        })
        .status();
  }
  absl::Status DeleteAsKafkaDoes() {
    return broker_
        .Await<QueueOutline>([&](auto reply) {
          admin().Delete({}, {"q", false, std::move(reply)});
        })
        .status();
  }
  template <class Request, class Response>
  absl::StatusOr<Response> Call(void (QueueApi::*method)(const CallContext&, Request,
                                                         Reply<Response>),
                                const std::string& text = "") {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString("queue: 'q' " + text, &request));
    return broker_.Await<Response>([&](auto reply) {
      (broker_.node().handlers().queues->*method)({}, request, std::move(reply));
    });
  }
  // Rejects the next record, and returns its offset, or -1.
  int64_t Reject() {
    const auto pulled = Call(&QueueApi::Pull, "topics: 'jobs' max_wait_ms: 5000").value();
    if (pulled.deliveries().empty()) return -1;
    const std::string reject = Cat("settlements { receipt: '", pulled.deliveries(0).receipt(),
                                   "' outcome: OUTCOME_REJECT }");
    EXPECT_EQ(Call(&QueueApi::Settle, reject).value().failures_size(), 0);
    return pulled.deliveries(0).record().offset();
  }
  metadata::ConfigValues Settings() {
    return broker_.metadata().image()->configs().OfGroup("q").values;
  }
  absl::Status Configure(metadata::ConfigValues values) {
    return broker_.Submit(metadata::UpdateConfigCommand{.set = values, .group = "q"}).status();
  }
  std::string JobsAtRisk() {
    broker_.world.RunFor(kQueueWatchInterval + kInspectTimeMax);
    StorageTrouble trouble;
    AddWorkFindings(broker_.node().queue_watch().samples(), {}, *broker_.metadata().image(),
                    BrokerId(1), &trouble);
    return trouble.losses[HealthKind::kJobsAtRisk][BrokerId(1)].message;
  }

  SimBroker broker_{3};
};

TEST_F(QueueDefaultsTest, AJoinedQueueRunsTheBacklogAndKeepsItsDeadRecords) {
  StartAt(kSafe);
  broker_.authorizer.denies = [](const TestAuthorizer::Right& right) {
    return std::get<Operation>(right) != Operation::kRead &&
           std::get<Operation>(right) != Operation::kDescribe;
  };
  ASSERT_EQ(Beat(0), absl::OkStatus());
  EXPECT_THAT(Settings(), ElementsAre(Pair("share.auto.offset.reset", "earliest"),
                                      Pair("share.dead.records", "keep"),
                                      Pair("share.isolation.level", "read_committed"),
                                      Pair("share.retry.backoff.ms", "1000,5000,30000,120000"),
                                      Pair("share.times", "headers")));
  EXPECT_EQ(broker_.metadata().image()->FindTopic("dlq.q"), nullptr);
  EXPECT_EQ(Reject(), 0);
  EXPECT_EQ(Call(&QueueApi::RedriveQueue).value().records(), 1);
  EXPECT_EQ(Reject(), 0);
}

TEST_F(QueueDefaultsTest, SoDoesAQueueThatAResetCreates) {
  StartAt(kSafe);
  const TopicPartitionId jobs{broker_.metadata().image()->FindTopic("jobs")->id, PartitionIndex(0)};
  const auto created = broker_.Await<QueueOutline>([&](auto reply) {
    admin().Reset(
        {},
        {.group = "q", .starts = {{jobs, Offset(1)}}, .creates = true, .reply = std::move(reply)});
  });
  ASSERT_EQ(created.status(), absl::OkStatus());
  EXPECT_EQ(Settings(), metadata::DefaultsOfNewQueue(kSafe));
  EXPECT_EQ(Reject(), 1);
}

TEST_F(QueueDefaultsTest, ChosenSettingsWinAndOutlastKafkasDeletion) {
  StartAt(kSafe);
  ASSERT_TRUE(Configure({{"share.auto.offset.reset", "latest"}}).ok());
  ASSERT_TRUE(Beat(0).ok());
  EXPECT_EQ(Reject(), -1);
  EXPECT_EQ(Settings().at("share.isolation.level"), "read_committed");
  ASSERT_TRUE(Beat(-1).ok());
  ASSERT_TRUE(DeleteAsKafkaDoes().ok());
  EXPECT_EQ(Settings().at("share.auto.offset.reset"), "latest");
}

TEST_F(QueueDefaultsTest, AThrowawayQueueLeavesNoSettings) {
  StartAt(kSafe);
  ASSERT_TRUE(Beat(0).ok());
  EXPECT_EQ(ReasonOf(DeleteAsKafkaDoes()), Reason::kGroupNotEmpty);
  EXPECT_EQ(Settings(), metadata::DefaultsOfNewQueue(kSafe));
  ASSERT_TRUE(Beat(-1).ok());
  ASSERT_TRUE(DeleteAsKafkaDoes().ok());
  EXPECT_THAT(Settings(), IsEmpty());
}

TEST_F(QueueDefaultsTest, AQueueFromBeforeTheUpgradeKeepsItsBehavior) {
  StartAt(kSafe - 1);
  ASSERT_TRUE(Beat(0).ok());
  EXPECT_EQ(Reject(), -1);
  EXPECT_EQ(ReasonOf(Configure({{"share.dead.records", "keep"}})), Reason::kUnsupportedVersion);
  ASSERT_TRUE(Beat(-1).ok());

  ASSERT_TRUE(broker_.Submit(metadata::RaiseFeatureLevelCommand{}).ok());
  ASSERT_TRUE(Beat(0).ok());
  EXPECT_THAT(Settings(), IsEmpty());
  ASSERT_TRUE(broker_.Produce("jobs", "new").ok());
  EXPECT_EQ(Reject(), 3);
  EXPECT_EQ(Call(&QueueApi::RedriveQueue).value().records(), 0);
}

TEST_F(QueueDefaultsTest, ACreationStoresNothingNewBeforeTheUpgrade) {
  StartAt(kSafe - 1);
  const auto create = [this](const char* value) {
    return Call(&QueueApi::CreateQueue,
                Cat("topics: 'jobs' configs { key: 'share.dead.records' value: '", value, "' }"))
        .status();
  };
  EXPECT_EQ(ReasonOf(create("keep")), Reason::kUnsupportedVersion);
  EXPECT_EQ(broker_.metadata().image()->FindTopic("dlq.q"), nullptr);
  EXPECT_EQ(create("drop"), absl::OkStatus());
  EXPECT_FALSE(Settings().contains("share.dead.records"));
}

TEST_F(QueueDefaultsTest, HealthNamesDeletedJobsForADayAlsoAfterARestart) {
  StartAt(kSafe);
  ASSERT_TRUE(Call(&QueueApi::CreateQueue, "topics: 'jobs'").ok());
  EXPECT_EQ(JobsAtRisk(), "");
  v1::DeleteRecordsRequest deletion;
  deletion.set_topic("jobs");
  deletion.set_before_offset(2);
  const auto deleted = broker_.Await<v1::DeleteRecordsResponse>([&](auto reply) {
    broker_.node().handlers().topics->DeleteRecords({}, deletion, std::move(reply));
  });
  ASSERT_EQ(deleted.status(), absl::OkStatus());
  const auto names_them = HasSubstr(
      "Queue 'q' has jobs at risk. Retention, compaction or a deletion has taken up to 2 records "
      "of topic 'jobs' before");
  EXPECT_THAT(JobsAtRisk(), names_them);
  static_assert(LeavesStatus(HealthKind::kJobsAtRisk), "it blocks no restart");
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  EXPECT_THAT(JobsAtRisk(), names_them);
  broker_.node_host.clock().JumpWall(kLossNamedFor);
  EXPECT_EQ(JobsAtRisk(), "");
  EXPECT_EQ(Call(&QueueApi::DescribeQueue).value().queue().counts().deleted(), 2);
}

}  // namespace
}  // namespace catamaran::broker
