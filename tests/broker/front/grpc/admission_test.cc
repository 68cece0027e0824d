// The reserves and the queue that all fronts share.
#include "broker/front/admission.h"

#include <gtest/gtest.h>

#include <deque>

#include "base/error.h"

namespace catamaran::broker {
namespace {

class AdmissionTest : public ::testing::Test {
 protected:
  struct Turn : Admission::Waiter {
    void OnTurn(Admission::Ticket given) override {
      has_come = true;
      ticket = std::move(given);
    }
    bool has_come = false;
    Admission::Ticket ticket;
  };

  std::shared_ptr<Turn> Queue(const Sender& peer, int64_t bytes, Work work = Work::kWriting) {
    auto turn = std::make_shared<Turn>();
    EXPECT_FALSE(*admission_->AdmitInTurn(peer, bytes, work, turn));
    return turn;
  }
  absl::StatusOr<Admission::Ticket> Call(Work work, int64_t bytes) {
    return admission_->AdmitCall("caller", {bytes, 0}, work);
  }

  Counters counters_;
  const std::shared_ptr<Admission> admission_ = std::make_shared<Admission>(
      AdmissionOptions{
          .inflight_bytes_max = 800, .connection_inflight_bytes_max = 500, .calls_max = 8},
      &counters_, &SystemClock());
};

TEST_F(AdmissionTest, WritesLeaveReadsAndControlRequestsTheirReserves) {
  const StreamCredit writes = admission_->Account("writer", 5'000);
  EXPECT_FALSE(Call(Work::kWriting, 1).ok());
  const auto read = Call(Work::kReading, 200);
  const auto heartbeat = Call(Work::kControl, 100);
  EXPECT_TRUE(read.ok() && heartbeat.ok());
  EXPECT_FALSE(Call(Work::kReading, 1).ok());
  EXPECT_FALSE(Call(Work::kControl, 1).ok());
}

TEST_F(AdmissionTest, LargeWorkTakesTurnsAndUsualWorkPassesIt) {
  constexpr int64_t kLarge = 50 << 20;
  const Sender peer("caller", "User:ada");
  EXPECT_EQ(ReasonOf(Call(Work::kWriting, kLarge).status()), Reason::kRequestTooLarge);
  admission_->RaiseMessageBytes(kLarge);
  EXPECT_FALSE(admission_->CheckSize({1, kLarge * RequestSize::kDecodedPerByte / 2}).ok());
  Admission::Ticket first = *admission_->AdmitInTurn(peer, kLarge, Work::kWriting, {});
  const auto second = Queue(peer, kLarge);
  const auto third = Queue("other", kLarge);
  EXPECT_EQ(ReasonOf(Call(Work::kWriting, kLarge).status()), Reason::kOverloaded);
  const auto answer = admission_->AdmitAnswer(peer, kLarge, Work::kReading, {});
  EXPECT_TRUE(answer.ok());
  EXPECT_FALSE(admission_->AdmitAnswer("other", kLarge, Work::kReading, {}).ok());
  EXPECT_TRUE(*admission_->AdmitInTurn(peer, 100, Work::kWriting, {}));
  EXPECT_TRUE(admission_->AdmitAnswer(peer, 100, Work::kReading, {}).ok());
  EXPECT_TRUE(admission_->MayRead(peer, {}));
  first = Admission::Ticket();
  EXPECT_TRUE(second->ticket);
  EXPECT_FALSE(third->has_come);
  admission_->RaiseMessageBytes(0);
  EXPECT_EQ(admission_->message_bytes_max(), AdmissionOptions().message_bytes_max);
}

TEST_F(AdmissionTest, ControlRequestsHaveCallsOfTheirOwn) {
  std::deque<Admission::Ticket> fetches;
  for (int i = 0; i < 8; ++i) fetches.push_back(*Call(Work::kReading, 1));
  const auto next = Queue("consumer", 1, Work::kReading);
  EXPECT_TRUE(Call(Work::kControl, 1).ok());
  EXPECT_FALSE(next->has_come);
  admission_->SetLimit(CallLimit::kCalls, 9);
  EXPECT_TRUE(next->ticket);
}

TEST_F(AdmissionTest, ReadsDoNotOvertakeAWriteThatWaitsForACall) {
  std::deque<Admission::Ticket> fetches;
  for (int i = 0; i < 8; ++i) fetches.push_back(*Call(Work::kReading, 1));
  const auto write = Queue("producer", 1);
  const auto read = Queue("consumer", 1, Work::kReading);
  fetches.pop_back();
  EXPECT_TRUE(write->has_come);
  EXPECT_FALSE(read->has_come);
}

TEST_F(AdmissionTest, StreamsAndRequestsTakeTurnsAndWaitingIsNoRejection) {
  StreamCredit writes = admission_->Account("writer", 800);
  const auto large = Queue("a", 10'000);
  const auto stream = std::make_shared<Turn>();
  EXPECT_FALSE(admission_->MayRead("b", stream));
  Queue("gone", 10'000);
  const auto small = Queue("c", 1);
  EXPECT_EQ(counters_.Get(Gauge::kAwaitingAdmission), 4);
  writes = nullptr;
  EXPECT_TRUE(large->ticket);
  EXPECT_FALSE(stream->has_come || small->has_come);
  large->ticket = Admission::Ticket();
  EXPECT_TRUE(stream->has_come && small->ticket);
  EXPECT_EQ(counters_.Get(Gauge::kAwaitingAdmission), 0);
  EXPECT_EQ(counters_.Get(Counter::kRpcRefusedOverload), 0);
}

TEST_F(AdmissionTest, AConnectionAtItsOwnLimitHoldsUpNoOther) {
  StreamCredit own = admission_->Account("a", 500);
  const auto next = Queue("a", 1);
  EXPECT_TRUE(*admission_->AdmitInTurn("b", 1, Work::kWriting, {}));
  EXPECT_FALSE(next->has_come);
  own = nullptr;
  EXPECT_TRUE(next->ticket);
}

TEST_F(AdmissionTest, APrincipalAtItsBudgetOfCallsLeavesTheOthersTheirs) {
  std::deque<Admission::Ticket> fetches;
  for (const std::string peer : {"a", "b", "c", "d"}) {
    fetches.push_back(*admission_->AdmitCall({peer, "User:loud"}, {1, 0}, Work::kReading));
  }
  const Sender loud("e", "User:loud");
  EXPECT_EQ(ReasonOf(admission_->AdmitStream(loud).status()), Reason::kOverloaded);
  const auto next = Queue(loud, 1, Work::kReading);
  EXPECT_TRUE(*admission_->AdmitInTurn({"e", "User:quiet"}, 1, Work::kReading, {}));
  EXPECT_FALSE(next->has_come);
  fetches.pop_back();
  EXPECT_TRUE(next->ticket);
}

TEST_F(AdmissionTest, APrincipalAtItsBudgetOfBytesHoldsUpNoOther) {
  StreamCredit own = admission_->Account({"a", "User:loud"}, 400);
  const auto first = Queue({"b", "User:loud"}, 400);
  const auto second = Queue({"c", "User:loud"}, 1);
  EXPECT_TRUE(*admission_->AdmitInTurn({"d", "User:quiet"}, 300, Work::kWriting, {}));
  own = nullptr;
  EXPECT_TRUE(first->ticket);
  EXPECT_FALSE(second->has_come);
  first->ticket = Admission::Ticket();
  EXPECT_TRUE(second->ticket);
  second->ticket = Admission::Ticket();
  EXPECT_TRUE(admission_->options().budgets->Uses().empty());
}

}  // namespace
}  // namespace catamaran::broker
