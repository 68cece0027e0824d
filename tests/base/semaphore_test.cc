#include "base/semaphore.h"

#include <map>

#include "tests/base/lifeline_fixture.h"

namespace catamaran {
namespace {

class SemaphoreTest : public LifelineFixture {
 protected:
  Semaphore semaphore_{&life_, 3};
};

TEST_F(SemaphoreTest, JobsBeginInTasksOfTheirOwnWhileTheirWeightsFit) {
  semaphore_.Enter(1, Note("a"));
  semaphore_.Enter(2, Note("b"));
  semaphore_.Enter(1, Note("c"));
  semaphore_.Enter(1, Note("d"));
  semaphore_.Enter(1, Note("e"));
  EXPECT_EQ(seen_, "");
  Run();
  EXPECT_EQ(seen_, "ab");
  semaphore_.Leave(2);
  Run();
  EXPECT_EQ(seen_, "abcd");
}

TEST_F(SemaphoreTest, ALightJobWaitsBehindAHeavyOne) {
  semaphore_.Enter(1, Note("a"));
  semaphore_.Enter(3, Note("H"));
  semaphore_.Enter(1, Note("b"));
  Run();
  EXPECT_EQ(seen_, "a");
  semaphore_.Leave(1);
  Run();
  EXPECT_EQ(seen_, "aH");
  semaphore_.Leave(3);
  Run();
  EXPECT_EQ(seen_, "aHb");
}

TEST_F(SemaphoreTest, AJobThatWasLetInDoesntBeginAfterACut) {
  semaphore_.Enter(1, Note("a"));
  life_.Cut();
  Run();
  EXPECT_EQ(seen_, "");
}

class InTurnsTest : public LifelineFixture {
 protected:
  // Each letter is an item, which is noted when it begins. "." is the end of all.
  void Begin(size_t at_once, std::string_view letters) {
    const auto begin = [this](char letter, TurnEnd end) {
      seen_ += letter;
      ends_[letter] = std::move(end);
    };
    InTurns(life_, at_once, std::vector(letters.begin(), letters.end()), begin, Note("."));
    Run();
  }
  // Returns all that was noted so far.
  std::string End(char letter) {
    ends_.at(letter)();
    Run();
    return seen_;
  }

  std::map<char, TurnEnd> ends_;
};

TEST_F(InTurnsTest, EachEndBeginsTheNextItemAndTheLastOneEndsAll) {
  Begin(2, "abcd");
  EXPECT_EQ(seen_, "ab");
  EXPECT_EQ(End('b'), "abc");
  EXPECT_EQ(End('c'), "abcd");
  EXPECT_EQ(End('d'), "abcd");
  EXPECT_EQ(End('a'), "abcd.");
}

TEST_F(InTurnsTest, FewerItemsThanTurnsEndOnce) {
  Begin(3, "");
  EXPECT_EQ(seen_, ".");
  Begin(3, "a");
  EXPECT_EQ(seen_, ".a");
  EXPECT_EQ(End('a'), ".a.");
}

TEST_F(InTurnsTest, AnItemCanEndAtOnceWithoutARecursion) {
  bool is_inside = false;
  const auto begin = [&](char letter, const TurnEnd& end) {
    EXPECT_FALSE(std::exchange(is_inside, true));
    seen_ += letter;
    end();
    is_inside = false;
  };
  InTurns(life_, 1, std::vector{'a', 'b', 'c'}, begin, Note("."));
  Run();
  EXPECT_EQ(seen_, "abc.");
}

TEST_F(InTurnsTest, ACutStopsThem) {
  Begin(1, "ab");
  life_.Cut();
  EXPECT_EQ(End('a'), "a");
}

}  // namespace
}  // namespace catamaran
