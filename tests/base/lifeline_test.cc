#include "base/lifeline.h"

#include "tests/base/lifeline_fixture.h"

namespace catamaran {
namespace {

using namespace std::chrono_literals;

class LifelineTest : public LifelineFixture {};

TEST_F(LifelineTest, ACallbackRunsLaterOnTheOwnersExecutor) {
  const auto bound = life_.Bind([this](const std::string& word, int number) {
    EXPECT_TRUE(executor_->IsCurrent());
    seen_ += word + std::to_string(number);
  });
  const std::unique_ptr<Executor> other = node_.MakeExecutor("other");
  other->Post([&] {
    bound(std::string("a"), 1);
    bound(std::string("b"), 2);
    EXPECT_EQ(seen_, "");
  });
  Run();
  EXPECT_EQ(seen_, "a1b2");
}

TEST_F(LifelineTest, EachCallOfABoundCallbackHasAllItsCaptures) {
  const auto bound = life_.Bind(
      [this, word = std::string("a")]() mutable { seen_ += std::exchange(word, "used up"); });
  bound();
  bound();
  Run();
  EXPECT_EQ(seen_, "aa");
}

TEST_F(LifelineTest, OnceTakesWhatCanOnlyBeMoved) {
  int sum = 0;
  auto once = life_.Once([&sum, first = std::make_unique<int>(1)](std::unique_ptr<int> second) {
    sum = *first + *second;
  });
  once(std::make_unique<int>(2));
  Run();
  EXPECT_EQ(sum, 3);
}

TEST_F(LifelineTest, ATimerRunsAfterItsTime) {
  life_.After(1s, Note("a"));
  Run(990ms);
  EXPECT_EQ(seen_, "");
  Run(20ms);
  EXPECT_EQ(seen_, "a");
}

TEST_F(LifelineTest, ACutDropsOnlyWhatWasBoundBefore) {
  life_.Bind(Note("posted"))();
  const auto bound = life_.Bind(Note("bound"));
  life_.After(1s, Note("timer"));
  life_.Cut();
  bound();
  life_.Bind(Note("a"))();
  life_.After(1s, Note("b"));
  Run(2s);
  EXPECT_EQ(seen_, "ab");
}

TEST_F(LifelineTest, AnEndAlsoDropsWhatIsBoundLater) {
  life_.Bind(Note("before"))();
  life_.End();
  life_.Bind(Note("after"))();
  life_.After(1s, Note("timer"));
  Run(2s);
  EXPECT_EQ(seen_, "");
  EXPECT_TRUE(life_.token().expired());
}

TEST_F(LifelineTest, ACallbackCanOutliveItsLifeline) {
  std::function<void()> bound;
  {
    const Lifeline branch = life_.Branch();
    bound = branch.Bind(Note("bound"));
    branch.After(1s, Note("timer"));
    life_.After(1s, Note("a"));
  }
  bound();
  Run(2s);
  EXPECT_EQ(seen_, "a");
}

TEST_F(LifelineTest, ABranchOutlivesTheEndOfItsOrigin) {
  const Lifeline branch = life_.Branch();
  branch.Bind(Note("a"))();
  life_.End();
  Run();
  EXPECT_EQ(seen_, "a");
}

TEST_F(LifelineTest, ACutDropsTheResultOfAComputation) {
  const std::unique_ptr<IoPool> pool = node_.MakeIoPool();
  const auto compute = [&](const char* word) {
    life_.Compute(
        *pool, [word] { return std::make_unique<std::string>(word); },
        [this](std::unique_ptr<std::string> result) {
          EXPECT_TRUE(executor_->IsCurrent());
          seen_ += *result;
        });
  };
  compute("dropped");
  life_.Cut();
  compute("a");
  Run(1s);
  EXPECT_EQ(seen_, "a");
}

}  // namespace
}  // namespace catamaran
