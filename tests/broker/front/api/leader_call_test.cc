// Calls that go on to other brokers, with other brokers that say what a test wants.
#include "broker/front/api/leader_call.h"

#include <gtest/gtest.h>

#include <deque>

#include "base/error.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

constexpr BrokerId kOther{7};

class ScriptedBrokers final : public RemoteCalls {
 public:
  CancelCall Call(BrokerId broker, Method method, const Caller&, std::string, MonotonicTime,
                  Done reply) override {
    asked.push_back(broker);
    methods.push_back(method);
    absl::StatusOr<std::string> answer = v1::FetchResponse().SerializeAsString();
    if (!answers.empty()) {
      if (!answers.front().ok()) answer = answers.front();
      answers.pop_front();
    }
    reply(std::move(answer));
    return [] {};
  }
  std::deque<absl::Status> answers;  // then OK
  std::vector<BrokerId> asked;
  std::vector<Method> methods;
};

class LeaderCallTest : public testing::Test {
 protected:
  using FetchCall = LeaderCall<v1::FetchRequest, v1::FetchResponse>;

  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    context_ = std::make_unique<ApiContext>();
    context_->clock = broker_.node().context().clock;
    context_->executor = broker_.node().context().executor;
    context_->catalog = broker_.node().context().catalog;
    context_->remote_calls = &others_;
  }
  absl::Status Fetch(bool repeatable = false, CallContext call = {}) {
    FetchCall::Parts parts;
    parts.method = Method::kFetch;
    parts.find = [this] { return server_; };
    parts.request = [] { return v1::FetchRequest(); };
    parts.here = [this](const CallContext&, const v1::FetchRequest&,
                        Reply<v1::FetchResponse> reply) {
      ++here_;
      reply(answer_here_);
    };
    parts.repeatable = repeatable;
    return broker_
        .Await<v1::FetchResponse>([&](auto reply) {
          FetchCall::Start(context_.get(), call, std::move(parts), std::move(reply));
        })
        .status();
  }

  SimBroker broker_{5};
  ScriptedBrokers others_;
  std::unique_ptr<ApiContext> context_;
  absl::StatusOr<BrokerId> server_ = kOther;
  absl::StatusOr<v1::FetchResponse> answer_here_ = v1::FetchResponse();
  int here_ = 0;
};

TEST_F(LeaderCallTest, AsksTheLeader) {
  EXPECT_TRUE(Fetch().ok());
  EXPECT_EQ(others_.asked, std::vector<BrokerId>({kOther}));
  EXPECT_EQ(others_.methods.front(), Method::kFetch);
  EXPECT_EQ(here_, 0);
}

TEST_F(LeaderCallTest, ServesWhatItLeads) {
  server_ = SimBroker::kSelf;
  EXPECT_TRUE(Fetch().ok());
  EXPECT_TRUE(others_.asked.empty());
  EXPECT_EQ(here_, 1);
}

TEST_F(LeaderCallTest, TriesOnceMoreAfterAPause) {
  others_.answers = {MakeError(Reason::kNotLeader, "Not me.")};
  const MonotonicTime before = broker_.world.Now();
  EXPECT_TRUE(Fetch().ok());
  EXPECT_EQ(others_.asked.size(), 2u);
  EXPECT_GE(broker_.world.Now() - before, kRouteAgainAfter);
}

TEST_F(LeaderCallTest, TellsTheClientToWaitAfterTheSecondTry) {
  others_.answers = {MakeError(Reason::kNotLeader, "Not me."),
                     MakeError(Reason::kUnknownTopic, "Never heard of it."), absl::OkStatus()};
  const absl::Status status = Fetch();
  EXPECT_EQ(ReasonOf(status), Reason::kLeaderUnknown) << status;
  EXPECT_EQ(OutcomeOf(status), Outcome::kRejected);
  EXPECT_EQ(others_.asked.size(), 2u);
}

TEST_F(LeaderCallTest, AnotherErrorIsTheAnswer) {
  others_.answers = {MakeError(Reason::kOffsetOutOfRange, "Read from 3.", {{"log_start", "3"}})};
  const absl::Status status = Fetch();
  EXPECT_EQ(ReasonOf(status), Reason::kOffsetOutOfRange);
  EXPECT_EQ(GetErrorDetail(status)->metadata.size(), 1u);
  EXPECT_EQ(others_.asked.size(), 1u);
}

TEST_F(LeaderCallTest, OnlyWhatMayBeDoneTwiceIsRepeatedAfterAnUnknownOutcome) {
  others_.answers = {MakeError(Reason::kOutcomeUnknown, "Gone.")};
  EXPECT_EQ(ReasonOf(Fetch(/*repeatable=*/false)), Reason::kOutcomeUnknown);
  others_.answers = {MakeError(Reason::kOutcomeUnknown, "Gone.")};
  EXPECT_TRUE(Fetch(/*repeatable=*/true).ok());
  EXPECT_EQ(others_.asked.size(), 3u);
}

TEST_F(LeaderCallTest, AForwardedCallIsRefusedAtOnceByTheWrongBroker) {
  server_ = SimBroker::kSelf;
  answer_here_ = MakeError(Reason::kNotLeader, "Not me.");
  EXPECT_EQ(ReasonOf(Fetch(false, {.forwarded = true})), Reason::kNotLeader);
  EXPECT_EQ(here_, 1);
  // One that wasn't forwarded never gets that answer.
  EXPECT_EQ(ReasonOf(Fetch()), Reason::kLeaderUnknown);
  EXPECT_EQ(here_, 3);
}

}  // namespace
}  // namespace catamaran::broker
