// A replica doesn't follow a leader that lacks what the replica knows to be committed.
#include <gtest/gtest.h>

#include "tests/raft/core/test_group.h"

namespace catamaran::raft {
namespace {

// Node 2 after a start, in term 3. Its entries have the terms 1, 1, 1, 3.
std::unique_ptr<Raft> RestartedWith(LogPosition committed) {
  Config config;
  config.self = IdOf(2);
  Recovered recovered;
  recovered.hard_state.term = Term(3);
  recovered.snapshot.membership = MembershipOf({1, 2, 3});
  for (int64_t term : {1, 1, 1, 3}) {
    Entry& entry = recovered.entries.emplace_back();
    entry.term = Term(term);
    entry.index = LogIndex(std::ssize(recovered.entries));
  }
  recovered.committed = committed;
  return *Raft::Create(config, std::move(recovered), Random(1), MonotonicTime());
}

// Node 1 leads in `term`, and has its first entry of that term at `index`.
StepResult Offer(Raft& raft, int64_t term, int64_t index, int64_t commit) {
  Entry entry;
  entry.term = Term(term);
  entry.index = LogIndex(index);
  const AppendRequest request{{Term(1), LogIndex(index - 1)}, LogIndex(commit), {entry}};
  return raft.Step(MonotonicTime(), IdOf(1), {ClusterId(), IdOf(1), IdOf(2), Term(term), request});
}

TEST(ForkTest, OnlyCommittedEntriesAreDefended) {
  const LogPosition third{Term(1), LogIndex(3)};
  EXPECT_EQ(Offer(*RestartedWith(third), 4, 3, 0), StepResult::kForked);
  EXPECT_EQ(Offer(*RestartedWith(third), 4, 4, 0), StepResult::kTaken);
  EXPECT_EQ(Offer(*RestartedWith({}), 4, 3, 0), StepResult::kTaken);
  EXPECT_EQ(Offer(*RestartedWith({Term(2), LogIndex(3)}), 4, 3, 0), StepResult::kTaken)
      << "that entry is of another log";
}

TEST(ForkTest, AnEarlierLeaderCountsAsFarAsItHasCommitted) {
  const LogPosition last{Term(3), LogIndex(4)};
  EXPECT_EQ(Offer(*RestartedWith(last), 2, 3, 2), StepResult::kTaken);
  EXPECT_EQ(Offer(*RestartedWith(last), 2, 3, 3), StepResult::kForked);
}

TEST(ForkTest, ATermThatIsUsedAgainShowsInItsEntries) {
  const auto offer = [](std::string payload) {
    Entry entry;
    entry.term = Term(3);
    entry.index = LogIndex(4);
    entry.payload = Buffer::FromString(std::move(payload));
    const AppendRequest request{{Term(1), LogIndex(3)}, LogIndex(4), {entry}};
    return RestartedWith({Term(3), LogIndex(4)})
        ->Step(MonotonicTime(), IdOf(1), {ClusterId(), IdOf(1), IdOf(2), Term(3), request});
  };
  EXPECT_EQ(offer(""), StepResult::kTaken);
  EXPECT_EQ(offer("other"), StepResult::kForked);
}

TEST(ForkTest, WhoMakesALeaderStepDownLetsOthersCampaignFirst) {
  const std::unique_ptr<Raft> raft = RestartedWith({Term(3), LogIndex(4)});
  const MonotonicTime before = raft->NextDeadline();
  raft->Step(MonotonicTime(), IdOf(1), {ClusterId(), IdOf(1), IdOf(2), Term(2), Heartbeat{}});
  EXPECT_GT(raft->NextDeadline(), before + 4 * Config().election_timeout_min);
}

}  // namespace
}  // namespace catamaran::raft
