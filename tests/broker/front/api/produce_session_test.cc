// What a ProduceSession tells its client: notices, partition counts and rejections. One broker in
// virtual time. Clusters and faults: tests/sim/produce_session_test.cc.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "google/protobuf/text_format.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;
using Response = v1::ProduceSessionResponse;

class ProduceSessionTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 2, {{"max.message.bytes", "2000"}}).ok());
  }

  // Starts another stream, which resumes after the last answer if there was one.
  void Open(bool notices = true) {
    if (session_ != nullptr) session_->OnClosed();
    writer_ = std::make_shared<TestWriter<Response>>();
    session_ = broker_.node().produce_api().ProduceSession({}, writer_);
    v1::ProduceSessionRequest request;
    *request.mutable_open() = open_;
    request.mutable_open()->set_topic("t");
    request.mutable_open()->set_notices(notices);
    if (resume_.has_value()) *request.mutable_open()->mutable_resume() = *resume_;
    session_->OnMessage(request);
    Run(milliseconds(300));
    if (!writer_->queue.empty()) opened_ = Take();
  }
  void Send(const std::string& text) {
    v1::ProduceSessionRequest request;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, request.mutable_send()));
    session_->OnMessage(request);
  }
  void SendTo(int64_t id, int partition, const std::string& value = "v") {
    Send(absl::StrCat("message_id: ", id, " partition: ", partition, " records { value: '", value,
                      "' }"));
  }
  void Run(Duration duration) { broker_.world.RunFor(duration); }
  Response Take() {
    broker_.world.RunUntil([this] { return !writer_->queue.empty(); }, seconds(5));
    if (writer_->queue.empty()) {
      ADD_FAILURE() << "no response";
      return {};
    }
    Response response = writer_->Take(*session_);
    if (response.has_resume()) resume_ = response.resume();
    return response;
  }
  v1::ProduceResponse::PartitionResult TakeResult() {
    const Response answer = Take();
    EXPECT_EQ(answer.results_size(), 1) << answer.DebugString();
    return answer.results().empty() ? v1::ProduceResponse::PartitionResult() : answer.results(0);
  }
  Response::End TakeEnd() {
    const Response notice = Take();
    EXPECT_TRUE(notice.has_end() && notice.message_id() == -2) << notice.DebugString();
    EXPECT_TRUE(writer_->queue.empty());
    return notice.end();
  }
  std::string_view Ending() const {
    if (!writer_->finished.has_value()) return "none";
    return writer_->finished->ok() ? "OK" : ReasonName(ReasonOf(*writer_->finished));
  }
  void GrowTo(int32_t count) {
    ASSERT_TRUE(broker_.Submit(metadata::CreatePartitionsCommand{"t", count, {}}).ok());
  }
  int Stored(int partition) { return broker_.Fetch("t", 0, 0, partition).value().records_size(); }

  SimBroker broker_{5};
  std::shared_ptr<TestWriter<Response>> writer_;
  std::shared_ptr<StreamSession<ProduceMessage>> session_;
  v1::ProduceSessionRequest::Open open_;  // further fields
  Response opened_;
  std::optional<v1::ProduceSessionResume> resume_;
};

TEST_F(ProduceSessionTest, ABrokerNamesItselfAndItsCluster) {
  Open();
  EXPECT_EQ(opened_.broker_id(), broker_.node().context().self.value());
  EXPECT_FALSE(opened_.has_layout());
  EXPECT_EQ(opened_.cluster_id(), broker_.metadata().image()->cluster_id().uuid.ToString());
}

TEST_F(ProduceSessionTest, AMessageOfTheLayoutsSizeIsStored) {
  open_.set_report_layout(true);
  Open();
  EXPECT_THAT(opened_.layout().leaders(), IsEmpty()) << "no other broker could be reached better";
  const auto bytes = static_cast<size_t>(opened_.layout().batch_bytes_max());
  ASSERT_GT(bytes, 1'900u);
  SendTo(0, 0, std::string(bytes - 32, 'v'));
  const Response answer = Take();
  EXPECT_TRUE(answer.results(0).has_receipt()) << answer.DebugString();
  EXPECT_FALSE(answer.has_layout()) << "it hasn't changed";
}

TEST_F(ProduceSessionTest, AnUnorderedSessionNeedsNoticesAndNamedPartitions) {
  open_.set_unordered(true);
  Open(/*notices=*/false);
  EXPECT_EQ(Ending(), "INVALID_ARGUMENT");
  Open();
  Send("records { value: 'v' }");
  EXPECT_EQ(TakeResult().error().reason(), "INVALID_ARGUMENT");
  EXPECT_THAT(TakeEnd().maybe_stored(), IsEmpty());
}

TEST_F(ProduceSessionTest, AStreamWithNoticesIsNeverQuietForLongerThanItSays) {
  Open();
  EXPECT_EQ(opened_.alive_interval_ms(), 1'000);
  EXPECT_EQ(opened_.message_bytes_max(), broker_.limits.request_bytes_max);
  EXPECT_EQ(opened_.partition_count(), 2);
  MonotonicTime last = broker_.world.Now();
  writer_->on_send = [&](const Response&) {
    EXPECT_LE(broker_.world.Now() - std::exchange(last, broker_.world.Now()), milliseconds(1'001));
  };
  Run(milliseconds(2'500));
  SendTo(0, 0);
  GrowTo(3);
  broker_.node_host.SlowSyncs(seconds(4));
  SendTo(1, 0);
  Run(seconds(10));
  ASSERT_GE(writer_->signs_of_life.size(), 10u);
  const Response& alive = writer_->signs_of_life.back();
  EXPECT_TRUE(alive.has_alive() && !alive.has_resume());
  EXPECT_EQ(alive.message_id(), -2);
  EXPECT_EQ(alive.partition_count(), 3);
}

TEST_F(ProduceSessionTest, AStreamWithoutNoticesGetsOnlyAnswers) {
  Open(/*notices=*/false);
  EXPECT_EQ(opened_.alive_interval_ms(), 0);
  Run(seconds(5));
  session_->OnReadsDone();
  EXPECT_EQ(Ending(), "OK");
  EXPECT_TRUE(writer_->queue.empty() && writer_->signs_of_life.empty());
}

TEST_F(ProduceSessionTest, EachMessageKeepsItsPartitionCountOverAResume) {
  Open();
  GrowTo(5);
  const std::vector<std::string> messages = {
      "message_id: 0 records {}", "message_id: 1 records {}", "message_id: 2 records {}",
      "message_id: 3 records {} partition_count: 5", "message_id: 4 records {}"};
  const v1::ProduceSessionResume start = *resume_;
  for (const bool again : {false, true}) {
    for (const std::string& message : messages) Send(message);
    for (const int partition : {0, 1, 0, 3, 4}) {
      const auto result = TakeResult();
      EXPECT_EQ(result.partition(), partition);
      EXPECT_EQ(result.receipt().duplicate(), again) << result.DebugString();
    }
    EXPECT_EQ(resume_->partition_count(), 5);
    resume_ = start;
    Open();
    EXPECT_EQ(opened_.partition_count(), 5);
    EXPECT_EQ(opened_.resume().partition_count(), 2);
  }
}

TEST_F(ProduceSessionTest, ASessionThatNamedAnAddedPartitionIsResumed) {
  Open(/*notices=*/false);
  GrowTo(3);
  SendTo(0, 2);
  EXPECT_TRUE(TakeResult().has_receipt());
  Open(/*notices=*/false);
  SendTo(1, 2);
  EXPECT_EQ(TakeResult().receipt().base_offset(), 1);
}

TEST_F(ProduceSessionTest, AMessageThatCanNeverSucceedIsAnswered) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "INVALID_ARGUMENT"},
      {"records {} partition: 2", "UNKNOWN_PARTITION"},
      {"records {} partition: -1", "UNKNOWN_PARTITION"},
      {"records {} partition_count: 3", "INVALID_ARGUMENT"},
      {"records {} partition_count: 1", "INVALID_ARGUMENT"},
      {"records {} partition_count: -1", "INVALID_ARGUMENT"},
      {"records { timestamp_ms: -5 }", "INVALID_TIMESTAMP"}};
  int64_t id = 0;
  for (const auto& [text, reason] : cases) {
    SCOPED_TRACE(text);
    Open();
    SendTo(id++, 0);
    Send(absl::StrCat("message_id: ", id++, " ", text));
    SendTo(id, 1);
    EXPECT_TRUE(TakeResult().has_receipt());
    const auto result = TakeResult();
    EXPECT_EQ(result.error().reason(), reason);
    EXPECT_EQ(result.record_indexes_size(), text.empty() ? 0 : 1);
    EXPECT_THAT(TakeEnd().maybe_stored(), IsEmpty());
    EXPECT_EQ(Ending(), "OK");
  }
  EXPECT_EQ(Stored(1), 0);
}

TEST_F(ProduceSessionTest, WithoutNoticesAnUnknownPartitionIsTheStatusOfTheStream) {
  Open(/*notices=*/false);
  SendTo(0, 2);
  Run(seconds(1));
  EXPECT_EQ(Ending(), "UNKNOWN_PARTITION");
  EXPECT_TRUE(writer_->queue.empty());
}

// The client can give the later ones other ids, and so other partitions and sequences.
TEST_F(ProduceSessionTest, NothingBehindAnInvalidMessageIsStored) {
  Open();
  SendTo(0, 0);  // the others gather behind it, and go together
  SendTo(1, 0, std::string(3'000, 'x'));
  SendTo(2, 1);
  EXPECT_TRUE(TakeResult().has_receipt());
  EXPECT_EQ(TakeResult().error().reason(), "RECORD_TOO_LARGE");
  EXPECT_THAT(TakeEnd().maybe_stored(), IsEmpty());
  EXPECT_EQ(Stored(1), 0);
}

TEST_F(ProduceSessionTest, AMessageThatHasGrownSinceItWasStoredIsNoDuplicate) {
  Open();
  const v1::ProduceSessionResume start = *resume_;
  Send("message_id: 0 partition: 0 records {} records {}");
  ASSERT_TRUE(TakeResult().has_receipt());
  resume_ = start;
  Open();
  Send("message_id: 0 partition: 0 records {} records {} records {}");
  EXPECT_EQ(TakeResult().error().reason(), "OUT_OF_ORDER_SEQUENCE");
  EXPECT_EQ(Stored(0), 2);
}

TEST_F(ProduceSessionTest, TheStreamOfADeletedTopicEnds) {
  Open();
  ASSERT_TRUE(broker_.DeleteTopic("t").ok());
  EXPECT_THAT(TakeEnd().maybe_stored(), IsEmpty());
  EXPECT_EQ(Ending(), "UNKNOWN_TOPIC");
  Open();
  EXPECT_EQ(Ending(), "UNKNOWN_TOPIC");
  ASSERT_TRUE(broker_.CreateTopic("t", 2).ok());
  Open();
  EXPECT_EQ(Ending(), "VERSION_MISMATCH");
}

TEST_F(ProduceSessionTest, AMessageForARecreatedTopicIsNeitherStoredNorFailed) {
  Open();
  ASSERT_TRUE(broker_.DeleteTopic("t").ok());
  ASSERT_TRUE(broker_.CreateTopic("t", 2).ok());
  ASSERT_EQ(Ending(), "none");
  SendTo(0, 0);
  EXPECT_THAT(TakeEnd().maybe_stored(), IsEmpty());
  EXPECT_EQ(Stored(0), 0);
}

TEST_F(ProduceSessionTest, AStoppingBrokerAnswersWhatItHasHandedOver) {
  Open();
  SendTo(0, 0);
  SendTo(1, 0);  // waits, since the partition doesn't know the producer yet
  session_->OnStopping();
  SendTo(2, 1);
  EXPECT_TRUE(TakeResult().has_receipt());
  const Response::End end = TakeEnd();
  EXPECT_THAT(end.maybe_stored(), IsEmpty());
  EXPECT_TRUE(end.use_another_broker());
  EXPECT_EQ(Ending(), "SHUTTING_DOWN");
  EXPECT_EQ(Stored(0) + Stored(1), 1);
}

TEST_F(ProduceSessionTest, AStoppingBrokerNamesWhatIsStillInFlight) {
  Open();
  broker_.node_host.SlowSyncs(seconds(10));
  SendTo(0, 0);
  SendTo(1, 1);
  SendTo(2, 0);
  session_->OnStopping();
  Run(kHandOverTime - milliseconds(100));
  EXPECT_EQ(Ending(), "SHUTTING_DOWN");
  EXPECT_THAT(TakeEnd().maybe_stored(), ElementsAre(0, 1));
}

TEST_F(ProduceSessionTest, WithoutNoticesAStopIsARejectionOnlyIfNothingIsInFlight) {
  Open(/*notices=*/false);
  session_->OnStopping();
  EXPECT_EQ(Ending(), "SHUTTING_DOWN");
  Open(/*notices=*/false);
  broker_.node_host.SlowSyncs(seconds(10));
  SendTo(0, 0);
  session_->OnStopping();
  Run(kHandOverTime);
  EXPECT_EQ(Ending(), "OUTCOME_UNKNOWN");
  EXPECT_TRUE(writer_->queue.empty());
}

TEST_F(ProduceSessionTest, AStopBeforeTheOpeningEndsTheStreamWithoutANotice) {
  writer_ = std::make_shared<TestWriter<Response>>();
  broker_.node().produce_api().ProduceSession({}, writer_)->OnStopping();
  EXPECT_EQ(Ending(), "SHUTTING_DOWN");
  EXPECT_TRUE(writer_->queue.empty());
}

}  // namespace
}  // namespace catamaran::broker
