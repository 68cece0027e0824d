// Calls that go on to other brokers, with other brokers that say what a test wants.
#include "broker/routing/router.h"

#include <gtest/gtest.h>

#include <deque>

#include "base/error.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

constexpr BrokerId kOtherBroker{7};

class ScriptedBrokers final : public RemoteCalls {
 public:
  CancelCall Call(BrokerId broker, Method method, const Caller&, std::string, MonotonicTime until,
                  Done reply) override {
    asked.push_back(broker);
    methods.push_back(method);
    deadline = until;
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
  MonotonicTime deadline;  // of the last call
};

class RouterTest : public testing::Test {
 protected:
  using FetchCall = LeaderCall<v1::FetchRequest, v1::FetchResponse>;

  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    const ServiceContext& context = broker_.node().context();
    router_ = Router(
        {context.self, context.clock, context.executor, context.catalog, &others_, &stopping_});
  }
  absl::Status Fetch(bool repeatable = false, CallContext call = {}) {
    FetchCall parts;
    parts.method = Method::kFetch;
    parts.find = [this] { return server_; };
    parts.request = [] { return v1::FetchRequest(); };
    parts.here = [this](const v1::FetchRequest&, Reply<v1::FetchResponse> reply) {
      ++here_;
      reply(answer_here_);
    };
    parts.repeatable = repeatable;
    return broker_
        .Await<v1::FetchResponse>([&](auto reply) {
          router_.AtLeader<v1::FetchRequest, v1::FetchResponse>(call, std::move(parts),
                                                                std::move(reply));
        })
        .status();
  }

  CoordinatorCall<v1::FetchRequest, v1::FetchResponse> CoordinatorParts() {
    const auto here = [this](const v1::FetchRequest&, Reply<v1::FetchResponse> reply) {
      ++here_;
      reply(answer_here_);
    };
    return {Method::kFetch, "group", {}, here, /*wait=*/std::chrono::seconds(2)};
  }
  absl::Status AskCoordinator(const absl::StatusOr<BrokerId>& found, const CallContext& call = {}) {
    absl::Status status = absl::UnknownError("no answer");
    router_.AtCoordinator<v1::FetchRequest, v1::FetchResponse>(
        call, CoordinatorParts(), [&](const auto& answer) { status = answer.status(); })(found);
    return status;
  }
  // The errors among the answers.
  std::vector<Reason> AskAll(const std::set<BrokerId>& coordinators, const CallContext& call = {}) {
    std::vector<Reason> errors;
    router_.AtAllCoordinators(call, coordinators, CoordinatorParts(), [&](const auto& answers) {
      for (const auto& answer : answers) {
        if (!answer.ok()) errors.push_back(ReasonOf(answer.status()));
      }
    });
    return errors;
  }

  SimBroker broker_{5};
  ScriptedBrokers others_;
  std::atomic<bool> stopping_ = false;
  Router router_;
  absl::StatusOr<BrokerId> server_ = kOtherBroker;
  absl::StatusOr<v1::FetchResponse> answer_here_ = v1::FetchResponse();
  int here_ = 0;
};

TEST_F(RouterTest, AsksTheLeader) {
  EXPECT_TRUE(Fetch().ok());
  EXPECT_EQ(others_.asked, std::vector<BrokerId>({kOtherBroker}));
  EXPECT_EQ(others_.methods.front(), Method::kFetch);
  EXPECT_EQ(here_, 0);
}

TEST_F(RouterTest, ServesWhatItLeads) {
  server_ = SimBroker::kSelf;
  EXPECT_TRUE(Fetch().ok());
  EXPECT_TRUE(others_.asked.empty());
  EXPECT_EQ(here_, 1);
}

TEST_F(RouterTest, TriesOnceMoreAfterAPause) {
  others_.answers = {MakeError(Reason::kNotLeader, "Not me.")};
  const MonotonicTime before = broker_.world.Now();
  EXPECT_TRUE(Fetch().ok());
  EXPECT_EQ(others_.asked.size(), 2u);
  EXPECT_GE(broker_.world.Now() - before, kRouteAgainAfter);
}

TEST_F(RouterTest, TellsTheClientToWaitAfterTheSecondTry) {
  others_.answers = {MakeError(Reason::kNotLeader, "Not me."),
                     MakeError(Reason::kUnknownTopic, "Never heard of it."), absl::OkStatus()};
  const absl::Status status = Fetch();
  EXPECT_EQ(ReasonOf(status), Reason::kLeaderUnknown) << status;
  EXPECT_EQ(OutcomeOf(status), Outcome::kRejected);
  EXPECT_EQ(others_.asked.size(), 2u);
}

TEST_F(RouterTest, AnotherErrorIsTheAnswer) {
  others_.answers = {MakeError(Reason::kOffsetOutOfRange, "Read from 3.", {{"log_start", "3"}})};
  const absl::Status status = Fetch();
  EXPECT_EQ(ReasonOf(status), Reason::kOffsetOutOfRange);
  EXPECT_EQ(GetErrorDetail(status)->metadata.size(), 1u);
  EXPECT_EQ(others_.asked.size(), 1u);
}

TEST_F(RouterTest, OnlyWhatMayBeDoneTwiceIsRepeatedAfterAnUnknownOutcome) {
  others_.answers = {MakeError(Reason::kOutcomeUnknown, "Gone.")};
  EXPECT_EQ(ReasonOf(Fetch(/*repeatable=*/false)), Reason::kOutcomeUnknown);
  others_.answers = {MakeError(Reason::kOutcomeUnknown, "Gone.")};
  EXPECT_TRUE(Fetch(/*repeatable=*/true).ok());
  EXPECT_EQ(others_.asked.size(), 3u);
}

TEST_F(RouterTest, AForwardedCallIsRefusedAtOnceByTheWrongBroker) {
  server_ = SimBroker::kSelf;
  answer_here_ = MakeError(Reason::kNotLeader, "Not me.");
  EXPECT_EQ(ReasonOf(Fetch(false, {.forwarded = true})), Reason::kNotLeader);
  EXPECT_EQ(here_, 1);
  // One that wasn't forwarded never gets that answer.
  EXPECT_EQ(ReasonOf(Fetch()), Reason::kLeaderUnknown);
  EXPECT_EQ(here_, 3);
}

TEST_F(RouterTest, AStoppingBrokerDoesNotRetry) {
  stopping_ = true;
  others_.answers = {MakeError(Reason::kNotLeader, "Not me.")};
  EXPECT_EQ(ReasonOf(Fetch()), Reason::kLeaderUnknown);
  EXPECT_EQ(others_.asked.size(), 1u);
}

TEST_F(RouterTest, ACallForACoordinatorIsServedOrForwardedOnce) {
  EXPECT_TRUE(AskCoordinator(SimBroker::kSelf).ok());
  EXPECT_EQ(here_, 1);
  EXPECT_TRUE(absl::IsPermissionDenied(AskCoordinator(absl::PermissionDeniedError("No."))));
  EXPECT_EQ(ReasonOf(AskCoordinator(kOtherBroker, {.forwarded = true})), Reason::kLeaderUnknown);
  EXPECT_TRUE(others_.asked.empty());

  others_.answers = {MakeError(Reason::kLeaderUnknown, "Not me.")};
  EXPECT_EQ(ReasonOf(AskCoordinator(kOtherBroker)), Reason::kLeaderUnknown);
  EXPECT_EQ(others_.asked, std::vector<BrokerId>({kOtherBroker}));
  EXPECT_EQ(here_, 1);
}

TEST_F(RouterTest, AnotherBrokerHasTheWaitAndATimeLimitButNoMoreThanTheCaller) {
  const MonotonicTime now = router_.Now();
  EXPECT_TRUE(AskCoordinator(kOtherBroker).ok());
  EXPECT_EQ(others_.deadline - now, std::chrono::seconds(5 + 2 + 10));
  EXPECT_TRUE(AskAll({kOtherBroker}).empty());
  EXPECT_EQ(others_.deadline - now, std::chrono::seconds(2 + 5));
  EXPECT_TRUE(AskCoordinator(kOtherBroker, {.deadline = now + std::chrono::seconds(1)}).ok());
  EXPECT_EQ(others_.deadline - now, std::chrono::seconds(1));
}

TEST_F(RouterTest, AListHasAnErrorForEachCoordinatorThatIsMissingOrFails) {
  const std::set<BrokerId> all = {kNoBroker, SimBroker::kSelf, kOtherBroker};
  others_.answers = {MakeError(Reason::kOutcomeUnknown, "Gone.")};
  EXPECT_EQ(AskAll(all), std::vector({Reason::kLeaderUnknown, Reason::kOutcomeUnknown}));
  EXPECT_EQ(here_, 1);
  EXPECT_TRUE(AskAll(all, {.forwarded = true}).empty());
  EXPECT_EQ(here_, 2);
  EXPECT_EQ(others_.asked.size(), 1u);
}

}  // namespace
}  // namespace catamaran::broker
