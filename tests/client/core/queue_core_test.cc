// The test plays the brokers' side of the stream.
#include "client/core/queue_core.h"

#include <gmock/gmock.h>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::client::core {
namespace {

class QueueCoreTest : public testing::Test {
 protected:
  using Kind = Settlement::Kind;
  static constexpr Duration kInterval = std::chrono::seconds(1);

  void Start(QueueConsumerOptions options = {.queue = "q", .max_unsettled = 3}) {
    core_.emplace(ClientOptions{.bootstrap = {"a:1"}}, options, Random(1));
    Advance();
    On(QueueBrokers{{"a:1", "b:1"}});
    On(QueueAlive{kInterval});
    sent_.clear();
  }

  // A canceled stream ends at once.
  void Advance() {
    QueueCore::Output output = core_->Advance(now_);
    ASSERT_GT(output.wake_at, now_);
    wake_at_ = output.wake_at;
    for (auto& [ticket, result] : output.results)
      ASSERT_TRUE(results_.emplace(ticket, result).second);
    for (const std::string& warning : output.warnings) warnings_ += warning + "\n";
    for (const QueueRequest& request : output.requests) {
      sent_ +=
          Cat(sent_.empty() ? "" : "; ", std::visit([this](auto& r) { return Text(r); }, request));
      if (std::holds_alternative<CancelQueue>(request)) On(QueueEnded{absl::CancelledError("")});
    }
  }
  void On(QueueEvent event) {
    core_->OnEvent(std::move(event), now_);
    Advance();
  }
  void Wake() {
    ASSERT_NE(wake_at_, kNever);
    now_ = wake_at_;
    Advance();
  }
  void Pass(Duration time) {
    const MonotonicTime until = now_ + time;
    while (wake_at_ <= until && !HasFatalFailure()) Wake();
    now_ = until;
  }
  // The receipts are the letters of a literal.
  void Deliver(std::string_view receipts) {
    QueueDelivered delivered;
    for (size_t i = 0; i < receipts.size(); ++i) {
      delivered.records.emplace_back().receipt = receipts.substr(i, 1);
    }
    On(delivered);
  }
  std::string Take() { return std::string(core_->Take(now_).value_or(QueueRecord()).receipt); }
  QueueCore::Ticket Settle(std::string receipt, Kind kind = Kind::kAccept) {
    return core_->Settle({std::move(receipt), kind}, now_);
  }
  void Break(Reason reason = Reason::kShuttingDown) { On(QueueEnded{MakeError(reason, "ended")}); }
  // The requests since the last call.
  std::string Sent() {
    Advance();
    return std::exchange(sent_, "");
  }
  std::string ResultOf(QueueCore::Ticket ticket) const {
    if (!results_.contains(ticket)) return "waits";
    const absl::Status& result = results_.at(ticket);
    return std::string(result.ok() ? "OK" : ReasonName(ReasonOf(result)));
  }

  std::string Text(const OpenQueue& open) {
    std::string text = Cat("open ", open.address, " ", open.credit);
    for (const auto& [receipt, age] : open.held)
      text += Cat(" holds ", receipt, " for ", age / std::chrono::seconds(1), " s");
    return text;
  }
  std::string Text(const QueueCredit& credit) { return Cat("credit ", credit.records); }
  std::string Text(const HalfCloseQueue&) { return "half-close"; }
  std::string Text(const CancelQueue&) { return "cancel"; }
  std::string Text(const QueueSettle& settle) {
    constexpr const char* kNames[] = {"", "accept", "release", "reject", "extend", "return"};
    std::string text = Cat("#", settle.settle_id);
    for (const Settlement& each : settle.settlements) {
      text += Cat(" ", kNames[static_cast<int>(each.kind)], " ", each.receipt);
      last_reason_ = each.reason;
    }
    return text;
  }

  std::optional<QueueCore> core_;
  MonotonicTime now_;
  MonotonicTime wake_at_;
  std::string sent_;
  std::string last_reason_;
  std::string warnings_;
  std::map<QueueCore::Ticket, absl::Status> results_;
};

TEST_F(QueueCoreTest, SettlementsShareAMessageAndFailAlone) {
  Start();
  const auto x = Settle("x"), y = Settle("y"), z = Settle("z", Kind::kReject);
  EXPECT_EQ(Sent(), "#1 accept x accept y reject z");
  EXPECT_EQ(ResultOf(x), "waits");
  On(QueueSettled{1,
                  {{1, MakeError(Reason::kLockLost, "")}, {2, MakeError(Reason::kNotLeader, "")}}});
  EXPECT_EQ(ResultOf(x), "OK");
  EXPECT_EQ(ResultOf(y), "LOCK_LOST");
  EXPECT_EQ(Sent(), "");
  Wake();
  EXPECT_EQ(Sent(), "#2 reject z");
  On(QueueSettled{2});
  EXPECT_EQ(ResultOf(z), "OK");
}

TEST_F(QueueCoreTest, ANewStreamRepeatsSettlementsAndReturnsWhatWasNotTaken) {
  Start();
  Deliver("xy");
  const auto x = Settle(Take());
  EXPECT_EQ(Sent(), "#1 accept x");
  Break();
  EXPECT_EQ(Take(), "");
  Wake();
  EXPECT_EQ(Sent(), "open b:1 3");
  On(QueueAlive{kInterval});
  EXPECT_EQ(Sent(), "#2 accept x return y");
  On(QueueSettled{2});
  EXPECT_EQ(ResultOf(x), "OK");
  EXPECT_EQ(warnings_, "");
}

TEST_F(QueueCoreTest, ANewStreamNamesWhatIsHeldAndLeavesItsShareOfTheCredit) {
  Start();
  Deliver("xy");
  Pass(2 * kInterval);
  Take();
  Take();
  On(QueueLost{{"y"}});
  Break();
  Pass(std::chrono::milliseconds(50));
  EXPECT_EQ(Sent(), "open b:1 1 holds x for 2 s");
  On(QueueAlive{kInterval});
  Settle("y");
  EXPECT_EQ(Sent(), "credit 2; #1 accept y");
  On(QueueSettled{1});
  core_->Stop(now_);
  Break();
  Wake();
  EXPECT_THAT(Sent(), testing::EndsWith("open a:1 0 holds x for 2 s"));
}

TEST_F(QueueCoreTest, TellsOfEachWayToLoseALock) {
  Start({.queue = "q", .max_unsettled = 5});
  Deliver("vwxyz");
  const auto v = core_->LossOf(Take());
  const auto w = core_->LossOf(Take());
  const auto x = core_->LossOf(Take());
  const auto y = core_->LossOf(Take());
  Settle("v");
  Settle("x", Kind::kExtend);
  Advance();
  On(QueueLost{{"v", "w", "z"}});
  EXPECT_TRUE(*w);
  EXPECT_EQ(Take(), "");
  EXPECT_EQ(Sent(), "#1 accept v extend x; #2 return z");
  EXPECT_FALSE(*x);
  On(QueueSettled{1, {{1, MakeError(Reason::kLockLost, "")}}});
  EXPECT_TRUE(*x);
  EXPECT_FALSE(*y);
  Break(Reason::kUnknownQueue);
  EXPECT_TRUE(*y);
  EXPECT_FALSE(*v);
}

TEST_F(QueueCoreTest, LeavesASilentBroker) {
  Start();
  Pass(3 * kInterval - Duration(1));
  EXPECT_EQ(Sent(), "");
  Pass(kInterval);
  EXPECT_EQ(Sent(), "cancel; open b:1 3");
  EXPECT_EQ(core_->trouble().message(), "a:1 doesn't answer.");
  Pass(3 * kInterval);
  EXPECT_EQ(Sent(), "cancel; open a:1 3");
  EXPECT_THAT(warnings_, testing::HasSubstr("No broker serves the queue q"));
}

TEST_F(QueueCoreTest, ItsOwnStandstillIsNoSilence) {
  Start();
  now_ = now_ + std::chrono::minutes(1);
  EXPECT_EQ(Sent(), "");
}

TEST_F(QueueCoreTest, OnlyASentSettlementHasAnUnknownOutcome) {
  Start();
  const auto sent = Settle("x"), refused = Settle("y");
  Advance();
  On(QueueSettled{
      1, {{0, MakeError(Reason::kOutcomeUnknown, "")}, {1, MakeError(Reason::kOverloaded, "")}}});
  Break();
  const auto unsent = Settle("z");
  Pass(kRequestTimeoutDefault);
  EXPECT_EQ(ResultOf(sent), "OUTCOME_UNKNOWN");
  EXPECT_EQ(ResultOf(refused), "DEADLINE_EXCEEDED");
  EXPECT_EQ(ResultOf(unsent), "DEADLINE_EXCEEDED");
}

TEST_F(QueueCoreTest, AFinalErrorEndsIt) {
  Start();
  Deliver("xy");
  const auto x = Settle(Take());
  Break(Reason::kUnknownQueue);
  EXPECT_EQ(ReasonOf(core_->failure()), Reason::kUnknownQueue);
  EXPECT_EQ(ResultOf(x), "UNKNOWN_QUEUE");
  EXPECT_TRUE(core_->is_over());
  EXPECT_EQ(wake_at_, kNever);
}

TEST_F(QueueCoreTest, FailedTlsIsFinalAfterAllBrokersWereTried) {
  Start();
  for (int i = 0; i < 2; ++i) {  // the second address is a learned one
    Break(Reason::kTlsFailed);
    ASSERT_FALSE(core_->is_over());
    Wake();
  }
  Break(Reason::kTlsFailed);
  EXPECT_EQ(ReasonOf(core_->failure()), Reason::kTlsFailed);
}

TEST_F(QueueCoreTest, TheCreditNeverLetsMoreThanTheLimitBeLocked) {
  Start({.queue = "q", .max_unsettled = 3, .records_max = 4});
  Deliver("wxy");
  Settle(Take());
  EXPECT_EQ(Sent(), "#1 accept w");
  Settle(Take());
  EXPECT_EQ(Sent(), "credit 2; #2 accept x");
  On(QueueSettled{1});
  On(QueueSettled{2});
  EXPECT_EQ(Take(), "y");
  Break();
  Wake();
  On(QueueAlive{kInterval});
  Settle("y");
  EXPECT_EQ(Sent(), "open b:1 1 holds y for 0 s; #3 accept y");
  Deliver("z");
  Settle(Take());
  EXPECT_EQ(Sent(), "credit 0; #4 accept z");
  EXPECT_TRUE(core_->is_stopped());
}

TEST_F(QueueCoreTest, ClosingUsesAnAttemptOnlyOfWhatWasTaken) {
  Start();
  Deliver("xy");
  Settle(Take(), Kind::kExtend);
  core_->Close(now_, now_ + kInterval);
  EXPECT_EQ(Sent(), "credit 0; #1 extend x return y release x");
  Deliver("z");
  On(QueueSettled{1});
  EXPECT_EQ(Sent(), "#2 return z");
  On(QueueSettled{2});
  EXPECT_EQ(Sent(), "half-close");
  EXPECT_FALSE(core_->is_over());
  On(QueueEnded{});
  EXPECT_TRUE(core_->is_over());
  EXPECT_TRUE(core_->failure().ok());
}

TEST_F(QueueCoreTest, ClosingEndsAtItsDeadline) {
  Start();
  const auto x = Settle("x");
  core_->Close(now_, now_ + kInterval);
  Advance();
  Pass(kInterval);
  EXPECT_EQ(Sent(), "credit 0; #1 accept x; cancel");
  EXPECT_EQ(ResultOf(x), "OUTCOME_UNKNOWN");
  EXPECT_TRUE(core_->is_over());
}

TEST_F(QueueCoreTest, TellsOfDelaysOnceAndOfDeletedRecords) {
  Start();
  for (int i = 0; i < 2; ++i) On(QueueAlive{kInterval, MakeError(Reason::kOverloaded, "Full.")});
  On(QueueDeleted{{"t", PartitionIndex(1)}, Offset(9), 4});
  EXPECT_EQ(warnings_,
            "Some records of the queue q aren't delivered at present: Full.\n"
            "Up to 4 records of t-1 below offset 9 were deleted before the queue q had finished "
            "them.\n");
  On(QueueAlive{kInterval});
  EXPECT_TRUE(core_->trouble().ok());
}

TEST_F(QueueCoreTest, BadValuesDoNotReachTheStream) {
  Start();
  Deliver("x");
  const auto late = core_->Settle({Take(), Kind::kRelease, std::chrono::hours(13)}, now_);
  EXPECT_EQ(Sent(), "");
  EXPECT_EQ(ResultOf(late), "INVALID_ARGUMENT");
  EXPECT_TRUE(core_->Holds("x"));
  const std::string start(QueueCore::kReasonBytesMax - 1, 'a');
  for (const auto& [given, sent] : {std::pair{start + "\xc3\xa4", start}, {"a\xff", "a?"}}) {
    core_->Settle({"x", Kind::kReject, std::nullopt, given}, now_);
    Advance();
    EXPECT_EQ(last_reason_, sent);
  }
}

}  // namespace
}  // namespace catamaran::client::core
