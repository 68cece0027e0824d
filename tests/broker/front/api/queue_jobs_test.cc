// Jobs with times through the API of one broker with its real storage, in virtual time.
// tests/broker/queue/jobs_test.cc has their rules.
#include <chrono>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "base/versions/message_text.h"
#include "broker/queue/service/creation.h"
#include "broker/queue/service/watch.h"
#include "broker/service/admin/work_findings.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "metadata/image/group_config.h"
#include "tests/broker/stored_state.h"

namespace catamaran::broker {
namespace {

using testing::HasSubstr;

class QueueJobsTest : public testing::Test {
 protected:
  static constexpr int64_t kHourMs = 3'600'000;

  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("jobs", 2, {{"retention.ms", Cat(5 * kHourMs)}}).ok());
    ASSERT_TRUE(Call(&QueueApi::CreateQueue, "topics: 'jobs'").ok());
  }

  template <class Request, class Response>
  absl::StatusOr<Response> Call(void (QueueApi::*method)(const CallContext&, Request,
                                                         Reply<Response>),
                                const std::string& text) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString("queue: 'q' " + text, &request));
    return broker_.Await<Response>([&](auto reply) {
      (broker_.node().handlers().queues->*method)({}, request, std::move(reply));
    });
  }
  // Returns the job's time.
  int64_t Schedule(int32_t partition, int64_t in_ms) {
    const int64_t time = broker_.node().context().clock->WallNow().value() + in_ms;
    v1::ProduceRequest request;
    request.set_topic("jobs");
    request.set_partition(partition);
    auto* const header = request.add_records()->add_headers();
    header->set_key("catamaran.deliver-at");
    header->set_value(Cat(time));
    EXPECT_TRUE(broker_.Produce(request).ok());
    broker_.world.RunFor(std::chrono::milliseconds(200));
    return time;
  }
  // Accepts what it gets within 3 s, and returns the number of records.
  int Work() {
    const v1::PullResponse pulled =
        Call(&QueueApi::Pull, "max_records: 9 max_wait_ms: 3000").value();
    for (const v1::Delivery& delivery : pulled.deliveries()) {
      const std::string accept =
          Cat("settlements { receipt: '", delivery.receipt(), "' outcome: OUTCOME_ACCEPT }");
      EXPECT_EQ(Call(&QueueApi::Settle, accept).value().failures_size(), 0);
    }
    return pulled.deliveries_size();
  }
  v1::DescribeQueueResponse Describe() { return Call(&QueueApi::DescribeQueue, "").value(); }

  SimBroker broker_{3};
};

TEST_F(QueueJobsTest, ANewQueueShowsItsScheduleWithoutAWorker) {
  Schedule(0, 2 * kHourMs);
  const int64_t next = Schedule(1, kHourMs);
  const v1::QueueCounts counts = Describe().queue().counts();
  EXPECT_EQ(counts.scheduled(), 2);
  EXPECT_EQ(counts.next_due_ms(), next);
  EXPECT_NEAR(counts.longest_wait_ms(), 2 * kHourMs, 1'000);
  broker_.world.RunFor(std::chrono::minutes(20));
  EXPECT_EQ(Describe().queue().held_up(), "");
  EXPECT_EQ(Describe().queue().counts().oldest_age_ms(), 0);
}

TEST_F(QueueJobsTest, AJobBeyondTheTopicsRetentionGetsADeadLetter) {
  Schedule(0, 6 * kHourMs);
  EXPECT_EQ(Work(), 0);
  const v1::FetchResponse letters = broker_.Fetch("dlq.q", 0).value();
  ASSERT_EQ(letters.records_size(), 1);
  EXPECT_THAT(letters.DebugString(), HasSubstr("Raise the topic\\'s retention.ms"));
  EXPECT_THAT(letters.DebugString(), HasSubstr("__dlq.errors.deliver-at"));
}

TEST_F(QueueJobsTest, HealthNamesAQueueWhoseJobsOutlastALoweredRetention) {
  Schedule(0, 4 * kHourMs);
  metadata::UpdateTopicConfigCommand lower;
  lower.name = "jobs";
  lower.set = {{"retention.ms", Cat(3 * kHourMs)}};
  ASSERT_TRUE(broker_.Submit(lower).ok());
  broker_.world.RunFor(kQueueWatchInterval + kInspectTimeMax);
  StorageTrouble trouble;
  AddWorkFindings(broker_.node().queue_watch().samples(), {}, *broker_.metadata().image(),
                  BrokerId(1), &trouble);
  EXPECT_THAT(trouble.losses[HealthKind::kJobsAtRisk][BrokerId(1)].message,
              HasSubstr("Queue 'q' has jobs at risk. Records of jobs-0 wait for up to 4 hours, but "
                        "the topic can delete them after 3 hours."));
}

TEST_F(QueueJobsTest, AResetToADescribedPositionRepeatsNothing) {
  Schedule(0, kHourMs);
  Schedule(0, 1'000);
  EXPECT_EQ(Work(), 1);
  const v1::QueuePartition position = Describe().partitions(0);
  ASSERT_EQ(position.start_offset(), 0);
  const auto reset = [this](const std::string& jobs) {
    return Call(&QueueApi::ResetQueue, Cat("starts { topic: 'jobs' ", jobs, " }")).status();
  };
  EXPECT_TRUE(
      reset(Cat("finished_jobs { ", versions::OneLineText(position.finished_jobs()), " }")).ok());
  EXPECT_EQ(Work(), 0);
  EXPECT_EQ(Describe().queue().counts().scheduled(), 1);
  EXPECT_EQ(ReasonOf(reset("finished_jobs { below_offset: -1 }")), Reason::kInvalidArgument);
  EXPECT_TRUE(reset("").ok());
  EXPECT_EQ(Work(), 1);
}

TEST(NewQueueTest, ObeysHeadersBeforeTheUpgradeIsFinalized) {
  const NewQueue queue = {"q", {"jobs"}};
  EXPECT_EQ(SettingsOfNewQueue(queue, {}, metadata::kFeatureLevelMin).value().at("share.times"),
            "headers");
}

}  // namespace
}  // namespace catamaran::broker
