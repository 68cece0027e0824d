#include "client/cli/report/quorum_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"

namespace catamaran::cli {
namespace {

using client::QuorumDescription;
using client::QuorumMember;
using client::QuorumNodeState;
using client::QuorumRole;
using std::chrono::milliseconds;
using ::testing::HasSubstr;
using ::testing::Not;

DirectoryId Directory(int number) {
  return DirectoryId{Uuid::FromRandom(1, static_cast<uint64_t>(number))};
}

QuorumMember Member(int node, bool voter) {
  QuorumMember member;
  member.node_id = BrokerId(node);
  member.directory_id = Directory(node);
  member.endpoints = {"peer" + std::to_string(node) + ":7500"};
  member.address = "host" + std::to_string(node) + ":7400";
  member.voter = voter;
  member.connected = true;
  member.caught_up = true;
  member.match_index = 1'000;
  member.lag_entries = 0;
  member.lag_time = Duration(0);
  member.silent_for = milliseconds(40);
  member.phase = "replicating";
  return member;
}

// Three voters and a learner that lags; node 1 leads and answers.
QuorumDescription Canned() {
  QuorumDescription quorum;
  quorum.node_id = BrokerId(1);
  quorum.directory_id = Directory(1);
  quorum.cluster_id = "9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11";
  quorum.state = QuorumNodeState::kRunning;
  quorum.role = QuorumRole::kLeader;
  quorum.term = 7;
  quorum.leader = {BrokerId(1), Directory(1), "host1:7400"};
  quorum.leader_age_max = milliseconds(60);
  quorum.commit_index = 998;
  quorum.applied_index = 997;
  quorum.last_index = 1'000;
  quorum.durable_index = 999;
  quorum.snapshot_index = 500;
  quorum.members = {Member(1, true), Member(2, true), Member(3, true), Member(4, false)};
  quorum.members[0].phase = "self";
  quorum.members[0].silent_for.reset();
  quorum.members[2].connected = false;
  quorum.members[2].caught_up = false;
  quorum.members[2].match_index = 900;
  quorum.members[2].lag_entries = 100;
  quorum.members[2].lag_time = milliseconds(12'340);
  quorum.members[2].silent_for = milliseconds(12'500);
  quorum.members[3].caught_up = false;
  quorum.members[3].phase = "snapshot";
  quorum.members[3].match_index = 0;
  quorum.members[3].lag_entries = 1'000;
  quorum.members[3].silent_for.reset();
  return quorum;
}

// The same group as node 2 sees it, which follows.
QuorumDescription OfAFollower() {
  QuorumDescription quorum = Canned();
  quorum.node_id = BrokerId(2);
  quorum.directory_id = Directory(2);
  quorum.role = QuorumRole::kFollower;
  quorum.leader_age_max = milliseconds(2'000);
  for (QuorumMember& member : quorum.members) {
    const bool self = member.node_id == BrokerId(2);
    if (!self) member.match_index.reset();
    member.lag_entries.reset();
    member.lag_time.reset();
    member.silent_for.reset();
    member.caught_up = false;
    member.phase = self ? "self" : "";
  }
  return quorum;
}

TEST(QuorumReport, TheLeadersView) {
  const Report report = QuorumStatusReport(Canned(), false);
  EXPECT_EQ(report.table,
            "Cluster:  9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11\n"
            "Leader:   broker 1 at host1:7400\n"
            "Term:     7\n"
            "Commit:   998 of 1000 (applied 997)\n"
            "Voters:   3 (1, 2, 3), tolerates 1 failure\n"
            "\n"
            "BROKER  ROLE     MATCH   LAG  LAG-TIME  LAST-CONTACT  STATE\n"
            "     1  leader    1000     0     0.0 s             -  leads\n"
            "     2  voter     1000     0     0.0 s     0.0 s ago  caught up\n"
            "     3  voter      900   100    12.3 s    12.5 s ago  unreachable\n"
            "     4  learner      0  1000     0.0 s         never  receiving a snapshot\n");
  EXPECT_EQ(report.names, (std::vector<std::string>{"1", "2", "3", "4"}));
  EXPECT_THAT(report.wide, HasSubstr("On disk:   999\nSnapshot:  500\n"));
  EXPECT_THAT(report.wide, HasSubstr(Directory(3).uuid.ToString() + "  host3:7400  peer3:7500\n"));
}

TEST(QuorumReport, AFollowersViewSaysHowOldItIs) {
  const Report report = QuorumStatusReport(OfAFollower(), true);
  EXPECT_THAT(report.table, HasSubstr("View:     local view of broker 2 (follower), in contact "
                                      "with the leader within the last 2.0 s\n"
                                      "Leader:   broker 1 at host1:7400\n"));
  EXPECT_THAT(report.table,
              HasSubstr("     1  leader       -    -         -             -  in contact\n"
                        "     2  voter     1000    -         -             -  answers\n"
                        "     3  voter        -    -         -             -  not connected\n"
                        "     4  learner      -    -         -             -  connected\n"));
}

TEST(QuorumReport, WithoutALeader) {
  QuorumDescription quorum = OfAFollower();
  quorum.role = QuorumRole::kPreCandidate;
  quorum.leader.reset();
  quorum.leader_age_max.reset();
  const Report report = QuorumStatusReport(quorum, true);
  EXPECT_THAT(report.table, HasSubstr("View:     local view of broker 2 (pre_candidate)\n"
                                      "Leader:   none\nTerm:     7\n"));
  EXPECT_THAT(report.table, HasSubstr("   1  voter        -"));
  EXPECT_TRUE(report.document.Find("leader")->is_null());
  EXPECT_TRUE(report.document.Find("leader_age_ms_max")->is_null());
}

TEST(QuorumReport, ANodeInNoCluster) {
  QuorumDescription quorum;
  quorum.node_id = BrokerId(2);
  quorum.state = QuorumNodeState::kFounding;
  quorum.founding = "Waits for node 3.";
  EXPECT_EQ(QuorumStatusReport(quorum, true).table,
            "Cluster:    none yet\n"
            "View:       local view of broker 2\n"
            "State:      founding\n"
            "Attention:  Waits for node 3.\n");
}

TEST(QuorumReport, WhatNeedsAttention) {
  QuorumDescription quorum = Canned();
  EXPECT_THAT(QuorumStatusReport(quorum, false).table, Not(HasSubstr("Attention")));
  quorum.joint = true;
  quorum.storage_full = true;
  quorum.removed = true;
  quorum.last_refusal = "bad\x1b[2J";
  quorum.failure = "the disk failed";
  const std::string table = QuorumStatusReport(quorum, false).table;
  EXPECT_THAT(table, HasSubstr("Attention:  a change of voters is in progress\n"));
  EXPECT_THAT(table, HasSubstr("Attention:  the disk of broker 1 is full"));
  EXPECT_THAT(table, HasSubstr("Attention:  broker 1 was removed"));
  EXPECT_THAT(table, HasSubstr("Attention:  a connection was refused: bad\\x1b[2J\n"));
  EXPECT_THAT(
      table,
      HasSubstr("Attention:  broker 1 stopped taking part in the quorum: the disk failed\n"));
}

TEST(QuorumReport, TheDocumentHasTheFieldsOfTheApi) {
  const Value document = QuorumStatusReport(Canned(), false).document;
  EXPECT_EQ(*document.Find("node_id")->integer(), 1);
  EXPECT_EQ(*document.Find("state")->string(), "running");
  EXPECT_EQ(*document.Find("role")->string(), "leader");
  EXPECT_EQ(*document.Find("term")->integer(), 7);
  EXPECT_EQ(*document.Find("leader")->Find("address")->string(), "host1:7400");
  EXPECT_EQ(*document.Find("leader_age_ms_max")->integer(), 60);
  EXPECT_EQ(*document.Find("commit_index")->integer(), 998);
  EXPECT_EQ(*document.Find("applied_index")->integer(), 997);
  EXPECT_EQ(*document.Find("last_index")->integer(), 1'000);
  EXPECT_EQ(*document.Find("durable_index")->integer(), 999);
  EXPECT_EQ(*document.Find("snapshot_index")->integer(), 500);
  EXPECT_FALSE(*document.Find("joint")->boolean());
  const Value::Array& members = *document.Find("members")->array();
  ASSERT_EQ(members.size(), 4u);
  EXPECT_EQ(WriteJsonLine(members[2]),
            R"({"node_id":3,"directory_id":")" + Directory(3).uuid.ToString() +
                R"(","endpoints":["peer3:7500"],"address":"host3:7400","membership":"voter",)"
                R"("connected":false,"caught_up":false,"match_index":900,"lag_entries":100,)"
                R"("lag_ms":12340,"silent_ms":12500,"phase":"replicating"})");
  EXPECT_TRUE(members[0].Find("silent_ms")->is_null());
}

TEST(QuorumReport, HowManyMayBeDown) {
  auto voters = [](std::vector<int> nodes) {
    QuorumDescription quorum = Canned();
    quorum.members.clear();
    for (int node : nodes) quorum.members.push_back(Member(node, true));
    const std::string table = QuorumStatusReport(quorum, false).table;
    const size_t at = table.find("Voters:") + 10;
    return table.substr(at, table.find('\n', at) - at);
  };
  EXPECT_EQ(voters({1}), "1 (1), tolerates no failure");
  EXPECT_EQ(voters({1, 2}), "2 (1, 2), tolerates no failure");
  EXPECT_EQ(voters({1, 2, 3, 4}), "4 (1, 2, 3, 4), tolerates 1 failure");
  EXPECT_EQ(voters({1, 2, 3, 4, 5}), "5 (1, 2, 3, 4, 5), tolerates 2 failures");
}

TEST(QuorumChange, SaysWhatHappened) {
  const QuorumMember learner = Member(4, false);
  auto report = [&](QuorumVerb verb, bool dry_run, bool changed) {
    return QuorumChangeReport({verb, learner, dry_run}, {changed, Canned()});
  };
  auto outcome = [](const Report& of) { return *of.document.Find("outcome")->string(); };
  const Report added = report(QuorumVerb::kAdd, false, true);
  EXPECT_EQ(added.table,
            "Broker 4 is now a voter.\n"
            "Voters: 3 (1, 2, 3), tolerates 1 failure.\n");
  EXPECT_EQ(outcome(added), "promoted");
  EXPECT_EQ(added.names, (std::vector<std::string>{"4"}));
  EXPECT_EQ(*added.document.Find("node_id")->integer(), 4);
  EXPECT_EQ(*added.document.Find("directory_id")->string(), Directory(4).uuid.ToString());
  EXPECT_NE(added.document.Find("quorum")->Find("members"), nullptr);
  EXPECT_EQ(report(QuorumVerb::kAdd, true, true).table, "Would make broker 4 a voter.\n");
  EXPECT_EQ(outcome(report(QuorumVerb::kAdd, true, true)), "would_be_promoted");
  EXPECT_EQ(report(QuorumVerb::kAdd, false, false).table, "Broker 4 is already a voter.\n");
  EXPECT_EQ(outcome(report(QuorumVerb::kAdd, false, false)), "unchanged");
  EXPECT_THAT(report(QuorumVerb::kDemote, false, true).table,
              HasSubstr("Broker 4 is now a learner."));
  EXPECT_THAT(report(QuorumVerb::kRemove, false, true).table,
              HasSubstr("Removed broker 4 from the quorum."));
  EXPECT_EQ(report(QuorumVerb::kTransfer, false, true).table,
            "The new leader is broker 1 at host1:7400, in term 7.\n");
  EXPECT_EQ(report(QuorumVerb::kTransfer, true, true).table,
            "Would transfer the leadership to broker 4.\n");
  EXPECT_EQ(report(QuorumVerb::kTransfer, false, false).table, "Broker 4 is already the leader.\n");
}

TEST(QuorumChange, ATransferToAnyoneNamesWhoLeads) {
  const Report report =
      QuorumChangeReport({QuorumVerb::kTransfer, std::nullopt, false}, {true, Canned()});
  EXPECT_EQ(report.names, (std::vector<std::string>{"1"}));
  EXPECT_EQ(*report.document.Find("outcome")->string(), "transferred");
  const Report dry =
      QuorumChangeReport({QuorumVerb::kTransfer, std::nullopt, true}, {true, Canned()});
  EXPECT_EQ(dry.table, "Would transfer the leadership to the voter with the most recent log.\n");
  EXPECT_TRUE(dry.document.Find("node_id")->is_null());
}

TEST(QuorumMemberSearch, FindsTheOneThatIsMeant) {
  QuorumDescription quorum = Canned();
  EXPECT_EQ(FindQuorumMember(quorum, {BrokerId(3), std::nullopt})->directory_id, Directory(3));
  EXPECT_EQ(FindQuorumMember(quorum, {BrokerId(3), Directory(3)})->node_id, BrokerId(3));
  const absl::Status unknown = FindQuorumMember(quorum, {BrokerId(9), std::nullopt}).status();
  EXPECT_EQ(ExitCodeOf(unknown), ExitCode::kNotFound);
  EXPECT_EQ(DescribeFailure(unknown).reason, "UNKNOWN_MEMBER");
  EXPECT_THAT(DescribeFailure(unknown).message, HasSubstr("1, 2, 3, 4"));
  EXPECT_THAT(DescribeFailure(unknown).hint, HasSubstr("seeds"));
  EXPECT_EQ(ExitCodeOf(FindQuorumMember(quorum, {BrokerId(3), Directory(4)}).status()),
            ExitCode::kNotFound);

  QuorumMember again = Member(3, false);
  again.directory_id = Directory(33);
  quorum.members.push_back(again);
  const absl::Status twice = FindQuorumMember(quorum, {BrokerId(3), std::nullopt}).status();
  EXPECT_EQ(ExitCodeOf(twice), ExitCode::kUsage);
  EXPECT_EQ(DescribeFailure(twice).reason, "AMBIGUOUS_MEMBER");
  EXPECT_THAT(DescribeFailure(twice).message,
              HasSubstr(Directory(3).uuid.ToString() + " (voter, unreachable)"));
  EXPECT_THAT(DescribeFailure(twice).message,
              HasSubstr(Directory(33).uuid.ToString() + " (learner)"));
  EXPECT_THAT(DescribeFailure(twice).hint, HasSubstr("--directory"));
  EXPECT_FALSE(FindQuorumMember(quorum, {BrokerId(3), Directory(33)})->voter);
}

TEST(QuorumRequest, WhatCantBeIsRefusedWithTheWayOut) {
  const QuorumDescription quorum = Canned();
  auto check = [](const QuorumDescription& of, QuorumVerb verb,
                  const std::optional<QuorumMember>& member) {
    const absl::Status status = CheckQuorumRequest(of, {verb, member, false});
    if (status.ok()) return std::string("OK");
    EXPECT_EQ(ExitCodeOf(status), ExitCode::kConflict) << status;
    EXPECT_NE(DescribeFailure(status).hint, "");
    return DescribeFailure(status).reason;
  };
  EXPECT_EQ(check(quorum, QuorumVerb::kAdd, quorum.members[3]), "NOT_CAUGHT_UP");
  EXPECT_EQ(check(quorum, QuorumVerb::kAdd, Member(4, false)), "OK");
  EXPECT_EQ(check(quorum, QuorumVerb::kAdd, quorum.members[2]), "OK");  // is one already
  EXPECT_EQ(check(quorum, QuorumVerb::kDemote, quorum.members[2]), "OK");
  EXPECT_EQ(check(quorum, QuorumVerb::kRemove, quorum.members[2]), "OK");
  EXPECT_EQ(check(quorum, QuorumVerb::kTransfer, quorum.members[3]), "NOT_A_VOTER");
  EXPECT_EQ(check(quorum, QuorumVerb::kTransfer, quorum.members[1]), "OK");
  EXPECT_EQ(check(quorum, QuorumVerb::kTransfer, std::nullopt), "OK");
  QuorumDescription sole = Canned();
  sole.members = {Member(1, true), Member(4, false)};
  EXPECT_EQ(check(sole, QuorumVerb::kDemote, sole.members[0]), "LAST_VOTER");
  EXPECT_EQ(check(sole, QuorumVerb::kRemove, sole.members[0]), "LAST_VOTER");
  EXPECT_EQ(check(sole, QuorumVerb::kRemove, sole.members[1]), "OK");
  EXPECT_EQ(check(sole, QuorumVerb::kTransfer, std::nullopt), "LAST_VOTER");
}

TEST(QuorumRequest, RemovingAsksWithWhatIsLeft) {
  const QuorumDescription quorum = Canned();
  EXPECT_EQ(RemoveQuestion(quorum, quorum.members[2]),
            "Remove broker 3 (voter, directory " + Directory(3).uuid.ToString() +
                ") from the quorum? The remaining voters: 2 (1, 2), tolerates no failure.");
  EXPECT_EQ(
      RemoveQuestion(quorum, quorum.members[3]),
      "Remove broker 4 (learner, directory " + Directory(4).uuid.ToString() + ") from the quorum?");
}

TEST(QuorumFailure, KeepsItsCodeAndGetsAHintThatFits) {
  const absl::Status none =
      WithQuorumHint(MakeError(Reason::kLeaderUnknown, "No leader is known.", {{"term", "7"}}));
  EXPECT_EQ(ExitCodeOf(none), ExitCode::kUnavailable);
  const Failure failure = DescribeFailure(none);
  EXPECT_EQ(failure.reason, "LEADER_UNKNOWN");
  EXPECT_THAT(failure.hint, HasSubstr("--stale"));
  EXPECT_EQ(failure.metadata, (ErrorMetadata{{"term", "7"}}));
  const absl::Status busy = WithQuorumHint(MakeError(Reason::kVersionMismatch, "Busy."));
  EXPECT_EQ(ExitCodeOf(busy), ExitCode::kConflict);
  EXPECT_THAT(DescribeFailure(busy).hint, HasSubstr("quorum status"));
  EXPECT_EQ(ExitCodeOf(WithQuorumHint(MakeError(Reason::kOutcomeUnknown, "?"))),
            ExitCode::kDeadline);
  EXPECT_EQ(ExitCodeOf(WithQuorumHint(MakeError(Reason::kNotSupported, "?"))), ExitCode::kFailure);
  const absl::Status other = absl::UnavailableError("gone");
  EXPECT_EQ(WithQuorumHint(other), other);
}

}  // namespace
}  // namespace catamaran::cli
