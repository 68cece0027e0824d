#include "base/polled.h"

#include "tests/base/lifeline_fixture.h"

namespace catamaran {
namespace {

using namespace std::chrono_literals;

// A request is a letter. The test plays the work, and `seen_` gets each answer: the request, the
// steps so far, and "!" if it's final. So "a2! " is the final result of a, after two steps.
class PolledTest : public LifelineFixture {
 protected:
  struct Progress {
    bool is_finished = false;
    int steps = 0;
  };
  struct Work : PolledWork {
    ~Work() override { test->running_.erase(request); }
    PolledTest* test = nullptr;
    char request = 0;
    Progress* result = nullptr;
    Done done;
  };

  void Ask(char request) {
    const auto begin = [&](Progress* result, PolledWork::Done done) {
      auto work = std::make_unique<Work>();
      work->test = this;
      work->request = request;
      work->result = result;
      work->done = std::move(done);
      running_[request] = work.get();
      ++begun_;
      return work;
    };
    polled_->Ask(request, begin, [this, request](const absl::StatusOr<Progress>& answer) {
      seen_ += request;
      seen_ += answer.ok() ? Cat(answer->steps, answer->is_finished ? "! " : " ") : "-failed ";
      failure_ = answer.status();
    });
  }
  void Step(char request) { ++running_.at(request)->result->steps; }
  void Finish(char request, const absl::Status& status = absl::OkStatus()) {
    running_.at(request)->done(status);
  }
  // The answers of the next `time`, and those since the last call.
  std::string Answers(Duration time = 1ms) {
    Run(time);
    return std::exchange(seen_, "");
  }

  std::map<char, Work*> running_;
  int begun_ = 0;
  absl::Status failure_;
  std::optional<Polled<char, Progress>> polled_{
      std::in_place, life_, PollTerms{.name = "counts", .runs_max = 2, .answer_time = 1s}};
};

TEST_F(PolledTest, ARepeatedRequestFollowsOneRunToItsEnd) {
  Ask('a');
  Step('a');
  EXPECT_EQ(Answers(990ms), "");
  EXPECT_EQ(Answers(20ms), "a1 ");
  Ask('a');
  Step('a');
  Finish('a');
  EXPECT_EQ(Answers(), "a2! ");
  EXPECT_EQ(begun_, 1);
  EXPECT_TRUE(running_.empty());
  EXPECT_EQ(Answers(60s), "");

  Ask('a');
  EXPECT_EQ(begun_, 2);
}

TEST_F(PolledTest, AnEndBetweenTwoRequestsWaitsForTheNextOne) {
  Ask('a');
  Ask('b');
  Run(2s);
  seen_.clear();
  Step('a');
  Finish('a');
  Finish('b', absl::DataLossError("lost"));
  EXPECT_EQ(Answers(10s), "");
  Ask('a');
  EXPECT_EQ(Answers(), "a1! ");
  Ask('b');
  EXPECT_EQ(Answers(), "b-failed ");
  EXPECT_EQ(failure_, absl::DataLossError("lost"));
  EXPECT_EQ(begun_, 2);
  EXPECT_TRUE(running_.empty());
}

TEST_F(PolledTest, ASecondCallerTakesOverAndTheFirstIsToldToRepeat) {
  Ask('a');
  Step('a');
  Run(600ms);
  Ask('a');
  EXPECT_EQ(Answers(990ms), "a0 ");
  EXPECT_EQ(Answers(20ms), "a1 ");
}

TEST_F(PolledTest, OnlyANewRequestIsRejectedAtTheLimit) {
  Ask('a');
  Ask('b');
  Ask('c');
  EXPECT_EQ(Answers(), "c-failed ");
  EXPECT_EQ(ReasonOf(failure_), Reason::kOverloaded);
  EXPECT_FALSE(polled_->Has('c'));
  Ask('a');
  Finish('a');
  EXPECT_EQ(Answers(), "a0 a0! ");
  Ask('c');
  EXPECT_TRUE(polled_->Has('c'));
}

TEST_F(PolledTest, ARunEndsThirtySecondsAfterItsLastAnswer) {
  Ask('a');
  Run(30s);
  Ask('a');
  Run(30s);
  EXPECT_TRUE(polled_->Has('a'));
  Run(2s);
  EXPECT_FALSE(polled_->Has('a'));
  EXPECT_TRUE(running_.empty());
  EXPECT_EQ(begun_, 1);
}

TEST_F(PolledTest, ALateEndOfAnEndedRunDoesntFinishTheNextOne) {
  Ask('a');
  const PolledWork::Done late = running_.at('a')->done;
  polled_->EndAll();
  EXPECT_EQ(Answers(), "a0 ");
  Ask('a');
  late(absl::OkStatus());
  EXPECT_EQ(Answers(2s), "a0 ");
  EXPECT_TRUE(polled_->Has('a'));
}

TEST_F(PolledTest, EndAllAnswersThoseWhoWait) {
  Ask('a');
  EXPECT_EQ(Answers(2s), "a0 ");
  Ask('b');
  polled_->EndAll(absl::CancelledError());
  EXPECT_TRUE(running_.empty());
  EXPECT_EQ(Answers(60s), "b-failed ");
}

TEST_F(PolledTest, TheDestructorEndsTheWorkAndAnswersNoCaller) {
  Ask('a');
  Finish('a');
  polled_.reset();
  EXPECT_TRUE(running_.empty());
  EXPECT_EQ(Answers(60s), "");
}

}  // namespace
}  // namespace catamaran
