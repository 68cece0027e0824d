#include "client/cli/report/group_report.h"

#include <gmock/gmock.h>

#include "base/error.h"

namespace catamaran::cli {
namespace {

using client::GroupDescription;
using client::GroupProgress;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::Not;

constexpr TimestampMs kReportTime{1'000'000};

client::TopicPartition P(int partition) { return {"cars", PartitionIndex(partition)}; }

// Two partitions: 0 is read by m1 and is 5 records behind, 1 is read by nobody.
GroupDescription Billing() {
  GroupDescription group;
  group.group = "billing";
  group.state = client::GroupState::kStable;
  group.coordinator = BrokerId(2);
  client::GroupMember member;
  member.member_id = "m1-0123456789";
  member.client_host = "10.0.0.7";
  member.owned = member.target = {P(0)};
  member.last_heartbeat_ago = seconds(1);
  group.members = {member};
  GroupProgress read;
  read.partition = P(0);
  read.committed = client::GroupPosition{Offset(10), LeaderEpoch(1), ""};
  read.committed_at = kReportTime - 1'000;
  read.log_end_offset = Offset(15);
  read.lag_records = 5;
  read.lag = seconds(20);
  read.member_id = member.member_id;
  GroupProgress unread;
  unread.partition = P(1);
  unread.log_end_offset = Offset(3);
  unread.lag_records = 3;
  group.positions = {read, unread};
  return group;
}

LagCause CauseOf(const GroupDescription& group, size_t position = 0) {
  return LagCauseOf(group, group.positions[position], kReportTime);
}

TEST(GroupReport, TellsWhyAGroupLags) {
  GroupDescription group = Billing();
  EXPECT_EQ(CauseOf(group), LagCause::kReadsTooSlowly);
  EXPECT_EQ(CauseOf(group, 1), LagCause::kNobodyReads);
  group.members[0].target.push_back(P(1));
  EXPECT_EQ(CauseOf(group, 1), LagCause::kChangesHands);
  group.positions[0].committed_at = kReportTime - 100'000;
  EXPECT_EQ(CauseOf(group), LagCause::kNothingStored);
  group.members[0].last_heartbeat_ago = seconds(20);
  EXPECT_EQ(CauseOf(group), LagCause::kMemberSilent);
  group.positions[0].log_end_offset.reset();
  EXPECT_EQ(CauseOf(group), LagCause::kNoLeader);
  group.positions[1].lag_records = 0;
  EXPECT_EQ(CauseOf(group, 1), LagCause::kNone);
}

TEST(GroupReport, AnOpenTransactionIsTheCauseOnceTheMemberHasReachedIt) {
  GroupDescription group = Billing();
  group.positions[0].open_transaction = {ProducerId(17), Offset(14)};
  group.positions[1].open_transaction = {ProducerId(17), Offset(0)};
  EXPECT_EQ(CauseOf(group), LagCause::kReadsTooSlowly);
  EXPECT_EQ(CauseOf(group, 1), LagCause::kNobodyReads);
  group.positions[0].lag_records = 1;  // 10 to 13 are markers and aborted records
  EXPECT_EQ(CauseOf(group), LagCause::kOpenTransaction);
}

TEST(GroupReport, NamesAnOpenTransactionAndSaysWhatToDo) {
  GroupDescription group = Billing();
  group.positions[0].open_transaction = {ProducerId(17), Offset(10)};
  group.positions[1].open_transaction = {ProducerId(17), Offset(2)};
  EXPECT_THAT(
      GroupDescribeReport({group}, kReportTime).table,
      HasSubstr("A transaction of producer id 17 holds back readers of cars-0 at offset 10, "
                "cars-1 at offset 2.\n"));

  TransactionsByProducer known;
  known[ProducerId(17)] = {.id = "-a b\n",
                           .state = client::TransactionState::kOpen,
                           .age = seconds(12),
                           .timeout = seconds(45)};
  const Report report = GroupDescribeReport({group}, kReportTime, known);
  EXPECT_THAT(report.table, HasSubstr("The transaction of -a b\\n, begun 12.0 s ago, holds back"));
  EXPECT_THAT(report.wide, HasSubstr("catamaran transaction abort -- '-a b\\n'\n"));
  EXPECT_THAT(WriteJsonLine(report.document),
              HasSubstr(R"({"producer_id":17,"first_offset":10,"id":"-a b\n","age_ms":12000})"));

  known[ProducerId(17)].state = client::TransactionState::kCommitting;
  EXPECT_THAT(GroupDescribeReport({group}, kReportTime, known).table, Not(HasSubstr("abort")));
}

TEST(GroupReport, DescribesWhoReadsWhat) {
  const Report report = GroupDescribeReport({Billing()}, kReportTime);
  EXPECT_THAT(report.table, HasSubstr("8 records"));
  EXPECT_THAT(report.table, HasSubstr("m1-01234  10.0.0.7  1.00 s ago      cars-0"));
  EXPECT_THAT(report.table, HasSubstr("no member is assigned to it"));
  EXPECT_THAT(report.wide, HasSubstr("m1-0123456789"));
  const std::string json = WriteJsonLine(report.document);
  EXPECT_THAT(json, HasSubstr(R"("offset":10,"leader_epoch":1)"));
  EXPECT_THAT(json, HasSubstr(R"("offset":null)"));
  EXPECT_THAT(json, HasSubstr(R"("lag_cause":"nobody_reads")"));
}

TEST(GroupReport, NothingIsBehindWhereAllIsRead) {
  GroupDescription group = Billing();
  EXPECT_THAT(GroupDescribeReport({group}, kReportTime).table, HasSubstr("20.0 s"));
  group.positions[0].lag_records = 0;
  group.positions[0].lag = seconds(0);
  EXPECT_THAT(GroupDescribeReport({group}, kReportTime).table, Not(HasSubstr("0 ns")));
}

TEST(GroupReport, NamesTopicsThatDoNotExist) {
  GroupDescription group = Billing();
  EXPECT_THAT(GroupDescribeReport({group}, kReportTime).table, Not(HasSubstr("There is no topic")));
  group.missing_topics = {"cras"};
  const Report report = GroupDescribeReport({group}, kReportTime);
  EXPECT_THAT(report.table, HasSubstr("Topic cras doesn't exist, or the member has no right on it. "
                                      "The group reads it as soon as it is created or allowed.\n"));
  EXPECT_THAT(WriteJsonLine(report.document), HasSubstr(R"("missing_topics":["cras"])"));
}

TEST(GroupReport, UnknownLagIsNotZero) {
  GroupDescription group = Billing();
  EXPECT_EQ(TotalLag(group), 8);
  group.positions[0].lag_records.reset();
  EXPECT_EQ(TotalLag(group), std::nullopt);
  group.positions[0].log_end_offset = Offset(0);
  EXPECT_EQ(TotalLag(group), 3) << "an empty partition has nothing to be read";
}

TEST(GroupReport, PositionsComeBackFromWhatWasPrinted) {
  const Report described = GroupDescribeReport({Billing()}, kReportTime);
  const auto saved = ReadMoves(WriteJsonPretty(described.document));
  ASSERT_TRUE(saved.ok()) << saved.status();
  ASSERT_EQ(saved->size(), 1u) << "where nothing was stored, there is nothing to go back to";
  EXPECT_EQ((*saved)[0].partition, P(0));
  EXPECT_EQ((*saved)[0].to, Offset(10));

  const Report reset = ResetReport("billing", *saved, /*dry_run=*/true);
  EXPECT_THAT(reset.next, HasSubstr("--dry-run"));
  EXPECT_EQ(ReadMoves(WriteJsonLine(reset.document))->size(), 1u);
}

TEST(GroupReport, AFileWithoutPositionsIsRefused) {
  for (const char* text : {"", "[]", "{}", R"({"offsets":[{"topic":"cars"}]})",
                           R"({"offsets":[{"topic":"cars","partition":0,"offset":-1}]})"}) {
    EXPECT_EQ(ReasonOf(ReadMoves(text).status()), Reason::kInvalidArgument) << text;
  }
}

TEST(GroupReport, AFailedMoveShows) {
  PositionMove move{P(0), Offset(3), Offset(1), Offset(9), absl::OkStatus()};
  EXPECT_THAT(ResetReport("g", {move}, false).table, Not(HasSubstr("failed")));
  move.status = MakeError(Reason::kUnknownPartition, "gone");
  EXPECT_THAT(ResetReport("g", {move}, false).table, HasSubstr("failed"));
}

TEST(GroupReport, AMemberIsNotBlamedForRecordsThatJustArrived) {
  GroupDescription group = Billing();
  group.positions[0].lag = seconds(2);
  EXPECT_EQ(CauseOf(group), LagCause::kNone);
  group.positions[0].committed_at = kReportTime - 100'000;  // the topic was idle
  EXPECT_EQ(CauseOf(group), LagCause::kNone);
}

TEST(GroupReport, AMemberIsNotBlamedForAPartitionWithoutACommit) {
  GroupDescription group = Billing();
  group.positions[1].member_id = group.members[0].member_id;
  group.positions[1].lag_records.reset();
  const std::string table = GroupDescribeReport({group}, kReportTime).table;
  EXPECT_THAT(table, HasSubstr("5 records in 1 partition; no offset is committed for 1 more\n"));
  EXPECT_THAT(table, HasSubstr("  no offset is committed\n"));
  EXPECT_THAT(table, Not(HasSubstr("stuck")));
}

TEST(GroupReport, TheListHasTheLagWhereItIsKnown) {
  const Report report =
      GroupListReport({{{"billing"}, {"other"}}}, {{"billing", LagOfGroup(Billing())}});
  EXPECT_THAT(report.table, HasSubstr("  8    20.0 s\n"));
  EXPECT_THAT(WriteJsonLine(report.document), HasSubstr(R"("lag_records":null,"lag_ms":null)"));
}

TEST(GroupReport, AnErrorOfAFileNamesTheEntryAndItsFault) {
  const std::pair<std::string, std::string> cases[] = {
      {R"({"topic":"a","partition":1})", "has no \"offset\""},
      {R"({"topic":"a","partition":"1","offset":2})",
       "needs a whole number from 0 as \"partition\""},
      {R"({"topic":"a","partition":0,"offset":2})", "repeats a partition"}};
  for (const auto& [entry, fault] : cases) {
    const auto moves =
        ReadMoves(R"({"offsets":[{"topic":"a","partition":0,"offset":1},)" + entry + "]}");
    EXPECT_THAT(std::string(moves.status().message()),
                HasSubstr("entry 2, " + entry + ", " + fault));
  }
  EXPECT_THAT(std::string(ReadMoves("\xFF\xFE{").status().message()),
              HasSubstr("offsets isn't valid: Line 1 isn't text in UTF-8"));
}

}  // namespace
}  // namespace catamaran::cli
