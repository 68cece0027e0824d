// The core of a group's member, step by step against a script that plays the coordinator.
#include "client/member/member_core.h"

#include "base/error.h"
#include "gtest/gtest.h"
#include "tests/client/member/model_coordinator.h"

namespace catamaran::client::core {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const TopicId kTopic{Uuid::FromRandom(1, 2)};
const TopicId kOtherTopic{Uuid::FromRandom(3, 4)};

GroupPartition P(int partition, TopicId id = kTopic) {
  return {{"t", PartitionIndex(partition)}, id};
}
GroupPosition At(int64_t offset) { return {Offset(offset), LeaderEpoch(7), ""}; }
absl::Status Busy() { return MakeError(Reason::kLeaderUnknown, "No coordinator."); }

class MemberCoreTest : public testing::Test {
 protected:
  void Start(MemberOptions options = {}) {
    core = std::make_unique<MemberCore>(options, Random(1));
    core->Subscribe({.topics = {"t"}}, now);
    Advance();
  }
  void Advance(Duration step = Duration(0)) {
    now = now + step;
    out = core->Advance(now);
    core->CheckInvariants();
    if (out.heartbeat.has_value()) beat = *out.heartbeat;
    for (const MemberCore::Taken& taken : out.taken) claims[taken.partition.name] = taken.claim;
  }
  void Answer(int epoch, std::optional<std::vector<GroupPartition>> assignment = std::nullopt) {
    core->OnHeartbeat(beat.request,
                      HeartbeatAnswer{MemberEpoch(epoch), seconds(5), assignment, BrokerId(2)},
                      now);
    Advance();
  }
  // Joins and takes partitions 0 to `count` - 1, and has said so.
  void Join(int count, MemberOptions options = {}) {
    Start(options);
    std::vector<GroupPartition> all;
    for (int i = 0; i < count; ++i) all.push_back(P(i));
    Answer(1, all);
    ASSERT_TRUE(out.fetch_positions.has_value());
    core->OnPositions(out.fetch_positions->request, std::vector<PositionOfPartition>(), now);
    Answer(1);
    ASSERT_EQ(core->Reading(), all);
    ASSERT_TRUE(core->is_settled());
  }
  void Handle(int partition, int64_t offset) {
    core->MarkHandled(P(partition).name, claims[P(partition).name], At(offset));
  }
  void Release(int partition) {
    core->Release(P(partition).name, claims[P(partition).name], now);
    Advance();
  }

  MonotonicTime now{std::chrono::hours(1)};
  std::unique_ptr<MemberCore> core;
  MemberCore::Output out;
  SendHeartbeat beat;  // the last one
  std::map<TopicPartition, Claim> claims;
};

TEST_F(MemberCoreTest, EndsAtAnErrorOfAccessButNotAtAnExpiredLogin) {
  const absl::Status denied = MakeError(Reason::kPermissionDenied, "No right to the group.");
  Start();
  core->OnHeartbeat(beat.request, MakeError(Reason::kLoginExpired, "Expired."), now);
  Advance(seconds(2));
  ASSERT_TRUE(out.heartbeat.has_value());
  core->OnHeartbeat(beat.request, denied, now);
  EXPECT_EQ(core->status(), denied);

  Start();
  Answer(1, std::vector{P(0)});
  core->OnPositions(out.fetch_positions.value().request, denied, now);
  Advance();
  EXPECT_EQ(core->status(), denied);
}

TEST_F(MemberCoreTest, ACommitIsRepeatedSoonDuringAFailoverAndRarelyAfterIt) {
  Join(1);
  Handle(0, 5);
  core->Commit(now);
  const MonotonicTime start = now;
  MonotonicTime failed_at = now;
  int attempts = 0;
  for (Advance(); now < start + seconds(15); Advance(milliseconds(1))) {
    if (!out.commit.has_value()) continue;
    const int64_t pause_ms = (now - failed_at) / milliseconds(1);
    if (failed_at < start + milliseconds(600)) {
      EXPECT_LE(pause_ms, 200);
    } else if (failed_at > start + seconds(7)) {
      EXPECT_GE(pause_ms, 500);
    }
    core->OnCommit(out.commit->request, Busy(), now);
    failed_at = now;
    ++attempts;
  }
  EXPECT_GT(failed_at, start + seconds(8));
  EXPECT_LE(attempts, 45);
}

TEST_F(MemberCoreTest, JoinsLooksUpPositionsAndSaysWhatItOwns) {
  Start();
  EXPECT_EQ(beat.epoch, kMemberJoins);
  EXPECT_EQ(beat.coordinator, kNoBroker);
  EXPECT_EQ(beat.subscription->topics, std::vector<std::string>{"t"});
  EXPECT_TRUE(beat.owned->empty());
  EXPECT_EQ(beat.wait_max, Duration(0));

  Answer(3, {{P(0), P(1)}});
  EXPECT_EQ(beat.epoch, MemberEpoch(3));
  EXPECT_EQ(beat.coordinator, BrokerId(2));
  EXPECT_FALSE(beat.subscription.has_value());
  EXPECT_EQ(*beat.owned, (std::vector<GroupPartition>{P(0), P(1)}));
  EXPECT_TRUE(out.taken.empty()) << "where to begin isn't known yet";
  ASSERT_TRUE(out.fetch_positions.has_value());

  core->OnPositions(out.fetch_positions->request,
                    std::vector<PositionOfPartition>{{P(1), At(40)}, {P(0, kOtherTopic), At(9)}},
                    now);
  Advance();
  ASSERT_EQ(out.taken.size(), 2u);
  EXPECT_EQ(out.taken[0].position, std::nullopt) << "that one was of a topic of the same name";
  EXPECT_EQ(out.taken[1].position, At(40));
  EXPECT_EQ(core->StoredPosition(P(1).name), At(40));
}

TEST_F(MemberCoreTest, APartitionThatWaitsForATransactionHoldsUpNoOther) {
  using Partitions = std::vector<GroupPartition>;
  const auto refuse = [&](const char* partition) {
    core->OnPositions(out.fetch_positions.value().request,
                      MakeError(Reason::kTransactionPending, "Pending.",
                                {{"topic_id", kTopic.uuid.ToString()}, {"partition", partition}}),
                      now);
    Advance();
  };
  const auto answer = [&] {
    core->OnPositions(out.fetch_positions.value().request, std::vector<PositionOfPartition>(), now);
    Advance();
  };
  Start();
  Answer(1, {{P(0), P(1), P(2)}});
  refuse("0");
  refuse("2");
  EXPECT_EQ(out.fetch_positions.value().coordinator, BrokerId(2));
  answer();
  EXPECT_EQ(core->Reading(), Partitions{P(1)});
  EXPECT_FALSE(core->is_looking_up());

  EXPECT_EQ(out.fetch_positions.value().partitions, (Partitions{P(0), P(2)}));
  refuse("0");
  EXPECT_FALSE(out.fetch_positions.has_value()) << "it pauses";
  Advance(seconds(1));
  answer();
  EXPECT_EQ(core->Reading(), (Partitions{P(1), P(2)}));
  answer();
  EXPECT_EQ(core->Reading(), (Partitions{P(0), P(1), P(2)}));
}

TEST_F(MemberCoreTest, WaitsAtTheCoordinatorBetweenNews) {
  Join(1);
  EXPECT_EQ(beat.wait_max, seconds(5));
  EXPECT_FALSE(beat.owned.has_value());
  const MemberRequest waiting = beat.request;
  Advance(seconds(5));
  EXPECT_EQ(beat.request, waiting) << "one is enough";
  Answer(1);
  EXPECT_NE(beat.request, waiting);
  EXPECT_EQ(beat.wait_max, seconds(5));
  // A coordinator that doesn't wait isn't asked again and again.
  Answer(1);
  EXPECT_FALSE(out.heartbeat.has_value());
  EXPECT_EQ(out.wake_at, now + seconds(5));
  Advance(seconds(5));
  EXPECT_TRUE(out.heartbeat.has_value());
}

TEST_F(MemberCoreTest, GivesUpAPartitionWhenItsReaderHasFinishedAndItsPositionIsStored) {
  Join(2);
  Answer(2, {{P(0)}});
  EXPECT_EQ(out.revoked, std::vector<GroupPartition>{P(1)});
  EXPECT_EQ(*beat.owned, (std::vector<GroupPartition>{P(0), P(1)})) << "it still has both";
  EXPECT_EQ(core->Reading(), std::vector<GroupPartition>{P(0)});
  Answer(2, {{P(0)}});
  EXPECT_EQ(beat.wait_max, seconds(5));
  EXPECT_TRUE(out.revoked.empty()) << "it is said once";

  Handle(1, 12);
  Release(1);
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->positions[0].position, At(12));
  EXPECT_EQ(out.commit->epoch, MemberEpoch(2));
  EXPECT_FALSE(out.heartbeat.has_value()) << "others would begin before the position";
  core->OnCommit(out.commit->request, std::vector<absl::Status>{absl::OkStatus()}, now);
  Advance();
  EXPECT_EQ(*beat.owned, std::vector<GroupPartition>{P(0)});
}

TEST_F(MemberCoreTest, APartitionThatComesBackWhileItIsGivenUpIsTakenAnew) {
  Join(1);
  const Claim before = claims[P(0).name];
  Answer(2, {std::vector<GroupPartition>{}});
  Answer(3, {{P(0)}});
  EXPECT_TRUE(out.taken.empty());
  Release(0);
  ASSERT_TRUE(out.fetch_positions.has_value());
  core->OnPositions(out.fetch_positions->request, std::vector<PositionOfPartition>{{P(0), At(5)}},
                    now);
  Advance();
  ASSERT_EQ(out.taken.size(), 1u);
  EXPECT_NE(out.taken[0].claim, before);
  core->MarkHandled(P(0).name, before, At(99));
  Advance();
  EXPECT_FALSE(out.commit.has_value()) << "what a reader says of an earlier time doesn't count";
}

TEST_F(MemberCoreTest, AFencedMemberLosesAllAtOnceAndJoinsAnew) {
  Join(2);
  Handle(0, 10);
  const CommitId commit = core->Commit(now);
  core->OnHeartbeat(beat.request, Fenced(), now);
  Advance();
  EXPECT_EQ(out.lost, (std::vector<GroupPartition>{P(0), P(1)}));
  ASSERT_EQ(out.committed.size(), 1u);
  EXPECT_EQ(out.committed[0].id, commit);
  EXPECT_EQ(ReasonOf(out.committed[0].results[0].status), Reason::kFencedMemberEpoch);
  EXPECT_FALSE(out.commit.has_value());
  Advance(milliseconds(50));
  EXPECT_EQ(beat.epoch, kMemberJoins);
  EXPECT_TRUE(beat.subscription.has_value());
  Handle(0, 11);
  Advance();
  EXPECT_FALSE(out.commit.has_value());
}

TEST_F(MemberCoreTest, APausedProcessFindsThatItsSessionHasPassed) {
  Join(1);
  const MonotonicTime heard = now;
  Advance(seconds(44));
  EXPECT_TRUE(out.lost.empty());
  now = heard + seconds(45);
  Advance();
  EXPECT_EQ(out.lost, std::vector<GroupPartition>{P(0)});
  EXPECT_EQ(beat.epoch, kMemberJoins);
}

TEST_F(MemberCoreTest, TheSessionCountsFromWhenTheAnsweredHeartbeatWasSent) {
  Join(1);
  Advance(seconds(4));
  Answer(1);  // sent 4 s ago
  now = now + seconds(41);
  Advance();
  EXPECT_EQ(out.lost.size(), 1u);
}

TEST_F(MemberCoreTest, WhoDoesNotReleaseInTimeLosesAll) {
  Join(2);
  Answer(2, {{P(0)}});
  for (int i = 0; i < 60; ++i) {
    Advance(seconds(5));
    if (!out.lost.empty()) break;
    Answer(2, {{P(0)}});
  }
  EXPECT_EQ(out.lost, (std::vector<GroupPartition>{P(0), P(1)}));
}

TEST_F(MemberCoreTest, WhatIsHandledIsStoredNowAndThen) {
  Join(1);
  Handle(0, 1);
  Advance();
  ASSERT_TRUE(out.commit.has_value()) << "the first at once";
  const SendCommit first = *out.commit;
  Handle(0, 2);
  core->OnCommit(first.request, std::vector<absl::Status>{absl::OkStatus()}, now);
  Advance();
  EXPECT_EQ(core->StoredPosition(P(0).name), At(1));
  EXPECT_FALSE(out.commit.has_value());
  EXPECT_EQ(out.wake_at, now + seconds(5));
  Advance(seconds(5));
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->positions[0].position, At(2));
  EXPECT_TRUE(out.committed.empty()) << "only failures are told of automatic ones";
}

TEST_F(MemberCoreTest, ManualCommitsAreStoredOnlyWhenAsked) {
  Join(1, {.commit_interval = Duration(0)});
  Handle(0, 5);
  Advance(seconds(4));
  EXPECT_FALSE(out.commit.has_value());
  const CommitId id = core->Commit({{P(0).name, At(3)}, {P(9).name, At(3)}}, now);
  Advance();
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->positions.size(), 1u);
  core->OnCommit(out.commit->request, std::vector<absl::Status>{absl::OkStatus()}, now);
  Advance();
  ASSERT_EQ(out.committed.size(), 1u);
  EXPECT_EQ(out.committed[0].id, id);
  EXPECT_TRUE(out.committed[0].results[0].status.ok());
  EXPECT_EQ(ReasonOf(out.committed[0].results[1].status), Reason::kFencedMemberEpoch) << "not its";
}

TEST_F(MemberCoreTest, AnAutomaticCommitNeverGoesBackBehindWhatTheUserStored) {
  Join(1);
  const auto stored = [&] {
    core->OnCommit(out.commit->request, std::vector<absl::Status>{absl::OkStatus()}, now);
    Advance();
  };
  Handle(0, 100);
  Advance();
  ASSERT_TRUE(out.commit.has_value());
  stored();
  Handle(0, 200);
  core->Commit({{P(0).name, At(250)}}, now);
  Advance();
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->positions[0].position, At(250));
  stored();
  core->Commit({{P(0).name, At(260)}}, now);
  Advance();
  const absl::Status refused = MakeError(Reason::kInvalidArgument, "Too much metadata.");
  core->OnCommit(out.commit->request, std::vector<absl::Status>{refused}, now);
  Advance();
  Handle(0, 200);  // nothing was handled since
  Advance(seconds(6));
  EXPECT_FALSE(out.commit.has_value());
  Handle(0, 300);
  core->CommitSoon();
  Advance();
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->positions[0].position, At(300));
  stored();
  Handle(0, 400);
  Advance();
  EXPECT_FALSE(out.commit.has_value()) << "not due yet";
  core->CommitSoon();
  Advance();
  EXPECT_TRUE(out.commit.has_value());
}

TEST_F(MemberCoreTest, ACommitWithHandledWaitsForTheCommitOfARelease) {
  Join(2);
  Handle(0, 10);
  Handle(1, 20);
  Advance();
  core->OnCommit(out.commit.value().request, std::vector<absl::Status>(2), now);
  Answer(2, {{P(0)}});
  Handle(1, 30);
  Release(1);
  const MemberRequest release = out.commit.value().request;
  const CommitId id = core->Commit({}, /*with_handled=*/true, now);
  Advance();
  EXPECT_TRUE(out.committed.empty());
  EXPECT_TRUE(core->has_uncommitted());
  const absl::Status full = MakeError(Reason::kLimitExceeded, "No room.");
  core->OnCommit(release, std::vector<absl::Status>{full}, now);
  Advance();
  ASSERT_FALSE(out.committed.empty());
  EXPECT_EQ(out.committed.back().id, id);
  ASSERT_EQ(out.committed.back().results.size(), 1u);
  EXPECT_EQ(out.committed.back().results[0].status, full);

  const auto result_of = [&](PositionOfPartition position, bool with_handled) {
    core->Commit({position}, with_handled, now);
    Advance();
    return ReasonOf(out.committed.at(0).results.at(0).status) == Reason::kFencedMemberEpoch
               ? "refused"
               : "committed";
  };
  EXPECT_STREQ(result_of({P(1), At(20)}, /*with_handled=*/true), "committed");
  EXPECT_STREQ(result_of({P(1), At(30)}, /*with_handled=*/true), "refused");
  EXPECT_STREQ(result_of({P(1), At(20)}, /*with_handled=*/false), "refused");
  EXPECT_STREQ(result_of({P(0, kOtherTopic), At(5)}, /*with_handled=*/true), "refused");
}

TEST_F(MemberCoreTest, LeavesForAnEarlierCoreWithoutJoining) {
  MemberCore successor({.was_member = true}, Random(1));
  successor.Subscribe({.topics = {"t"}}, now);
  successor.Leave(/*keep_place=*/false, now, now + seconds(10));
  EXPECT_EQ(successor.Advance(now).heartbeat.value().epoch, kMemberLeaves);
}

TEST_F(MemberCoreTest, WhatWasMarkedIsStoredThoughALaterCommitWasRefused) {
  Join(1);
  Handle(0, 100);
  core->Commit({{P(0).name, At(150)}}, now);
  Advance();
  ASSERT_TRUE(out.commit.has_value());
  const absl::Status refused = MakeError(Reason::kInvalidArgument, "Too much metadata.");
  core->OnCommit(out.commit->request, std::vector<absl::Status>{refused}, now);
  Advance();
  Advance(seconds(6));
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->positions[0].position, At(100));
}

TEST_F(MemberCoreTest, WhatWasMarkedIsStoredThoughACommitOfItWasRefused) {
  Join(1);
  Handle(0, 100);
  core->Commit(now);
  Advance();
  ASSERT_TRUE(out.commit.has_value());
  core->OnCommit(out.commit->request,
                 std::vector<absl::Status>{MakeError(Reason::kInvalidArgument, "Not now.")}, now);
  Advance();
  Advance(seconds(6));
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->positions[0].position, At(100));
}

TEST_F(MemberCoreTest, APartitionThatIsNotTheMembersAnyMoreFailsAloneInACommit) {
  Join(2, {.commit_interval = Duration(0)});
  core->Commit({{P(0).name, At(3)}, {P(1).name, At(4)}}, now);
  Advance();
  core->OnCommit(out.commit->request, std::vector<absl::Status>{Fenced(), absl::OkStatus()}, now);
  Advance();
  ASSERT_EQ(out.committed.size(), 1u);
  EXPECT_EQ(ReasonOf(out.committed[0].results[0].status), Reason::kFencedMemberEpoch);
  EXPECT_TRUE(out.committed[0].results[1].status.ok());
  EXPECT_EQ(core->StoredPosition(P(1).name), At(4));
}

TEST_F(MemberCoreTest, ACommitRefusedForAnOldEpochIsRepeatedWithTheNewOne) {
  Join(1);
  Handle(0, 5);
  Advance();
  const SendCommit commit = *out.commit;
  const MemberRequest waiting = beat.request;
  core->OnCommit(commit.request, Fenced(), now);
  Advance();
  EXPECT_NE(beat.request, waiting) << "asks at once what has become of it";
  EXPECT_EQ(beat.wait_max, Duration(0));
  Answer(2);
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_EQ(out.commit->epoch, MemberEpoch(2));
  EXPECT_TRUE(out.lost.empty());
}

TEST_F(MemberCoreTest, ACommitWithoutAWordIsUnknownInTheEnd) {
  Join(1, {.commit_interval = Duration(0), .commit_timeout = seconds(3)});
  core->Commit({{P(0).name, At(3)}}, now);
  Advance();
  core->OnCommit(out.commit->request, absl::UnavailableError("connection reset"), now);
  std::vector<CommitOutcome> committed;
  for (int i = 0; i < 40 && committed.empty(); ++i) {
    Advance(milliseconds(100));
    committed = out.committed;
    if (out.commit.has_value()) core->OnCommit(out.commit->request, Busy(), now);
  }
  ASSERT_EQ(committed.size(), 1u);
  EXPECT_EQ(ReasonOf(committed[0].results[0].status), Reason::kOutcomeUnknown);
}

TEST_F(MemberCoreTest, ACommitThatWasOnlyRefusedIsRejected) {
  Join(1, {.commit_interval = Duration(0), .commit_timeout = seconds(3)});
  core->Commit({{P(0).name, At(3)}}, now);
  std::vector<CommitOutcome> committed;
  for (int i = 0; i < 40 && committed.empty(); ++i) {
    Advance(milliseconds(100));
    committed = out.committed;
    if (out.commit.has_value()) core->OnCommit(out.commit->request, Busy(), now);
  }
  ASSERT_EQ(committed.size(), 1u);
  EXPECT_EQ(ReasonOf(committed[0].results[0].status), Reason::kLeaderUnknown);
}

TEST_F(MemberCoreTest, LeavesWhenAllIsHandledStoredAndSaid) {
  Join(1);
  core->Leave(false, now, now + seconds(8));
  Advance();
  EXPECT_EQ(out.revoked, std::vector<GroupPartition>{P(0)});
  Handle(0, 5);
  Release(0);
  ASSERT_TRUE(out.commit.has_value());
  EXPECT_FALSE(core->is_out());
  core->OnCommit(out.commit->request, std::vector<absl::Status>{absl::OkStatus()}, now);
  Advance();
  EXPECT_EQ(beat.epoch, kMemberLeaves);
  core->OnHeartbeat(beat.request, HeartbeatAnswer{}, now);
  EXPECT_TRUE(core->is_out());
  Advance();
  EXPECT_EQ(out.wake_at, kNever);
}

TEST_F(MemberCoreTest, WhoSubscribesWhileItsGoodbyeIsOnTheWayJoinsAnew) {
  Join(1);
  core->Leave(false, now, now + seconds(8));
  Advance();
  Release(0);
  ASSERT_EQ(beat.epoch, kMemberLeaves);
  core->Subscribe({.topics = {"u"}}, now);
  Advance();
  core->OnHeartbeat(beat.request, HeartbeatAnswer{}, now);
  EXPECT_FALSE(core->is_out());
  Advance();
  EXPECT_EQ(beat.epoch, kMemberJoins);
  EXPECT_EQ(beat.subscription->topics, std::vector<std::string>{"u"});
  Answer(3, std::vector<GroupPartition>{P(1)});
  EXPECT_TRUE(out.fetch_positions.has_value());
}

TEST_F(MemberCoreTest, LeavingEndsInTimeThoughNobodyReleases) {
  Join(1);
  core->Leave(true, now, now + seconds(8));
  Advance(seconds(6));
  EXPECT_EQ(out.lost, std::vector<GroupPartition>{P(0)});
  EXPECT_EQ(beat.epoch, kMemberLeavesPlaceOpen);
  Advance(seconds(2));
  EXPECT_TRUE(core->is_out());
}

TEST_F(MemberCoreTest, WhoNeverJoinedNeedNotLeave) {
  core = std::make_unique<MemberCore>(MemberOptions{}, Random(1));
  core->Subscribe({.topics = {"t"}}, now);
  core->Leave(false, now, now + seconds(8));
  Advance();
  EXPECT_FALSE(out.heartbeat.has_value());
  EXPECT_TRUE(core->is_out());
}

TEST_F(MemberCoreTest, ARefusalForGoodStopsItUntilItAsksForSomethingElse) {
  Start();
  core->OnHeartbeat(beat.request, MakeError(Reason::kInvalidArgument, "No such pattern."), now);
  Advance(seconds(60));
  EXPECT_FALSE(out.heartbeat.has_value());
  EXPECT_TRUE(core->is_out());
  EXPECT_EQ(ReasonOf(core->status()), Reason::kInvalidArgument);
  core->Subscribe({.topics = {"u"}}, now);
  Advance();
  EXPECT_EQ(beat.subscription->topics, std::vector<std::string>{"u"});
  EXPECT_TRUE(core->status().ok());
}

TEST_F(MemberCoreTest, AsksAnyBrokerWhenTheCoordinatorFails) {
  Join(1);
  core->OnHeartbeat(beat.request, Busy(), now);
  Advance();
  EXPECT_FALSE(out.heartbeat.has_value());
  EXPECT_EQ(ReasonOf(core->trouble()), Reason::kLeaderUnknown);
  Advance(milliseconds(50));
  EXPECT_EQ(beat.coordinator, kNoBroker);
  Answer(1);
  EXPECT_TRUE(core->trouble().ok());
  EXPECT_TRUE(out.lost.empty());
}

TEST_F(MemberCoreTest, ANewSubscriptionIsToldAtOnceBesideTheHeartbeatThatWaits) {
  Join(1);
  const MemberRequest waiting = beat.request;
  core->Subscribe({.topics = {"t", "u"}}, now);
  Advance();
  EXPECT_NE(beat.request, waiting);
  EXPECT_EQ(beat.subscription->topics.size(), 2u);
  core->OnHeartbeat(waiting, Fenced(), now);
  Advance();
  EXPECT_TRUE(out.lost.empty()) << "only the answer to the newest counts";
  Answer(1);
  EXPECT_FALSE(beat.subscription.has_value());
}

}  // namespace
}  // namespace catamaran::client::core
