#include "client/cli/report/report.h"

#include <gtest/gtest.h>

#include <set>

namespace catamaran::cli {
namespace {

TEST(Report, EveryFormat) {
  Report report;
  report.document = Members({{"topics", Value::Array{Members({{"name", "cars"}})}}});
  report.names = {"cars"};
  report.table = "NAME\ncars\n";
  EXPECT_EQ(RenderReport(report, OutputFormat::kTable), "NAME\ncars\n");
  EXPECT_EQ(RenderReport(report, OutputFormat::kWide), "NAME\ncars\n");
  EXPECT_EQ(RenderReport(report, OutputFormat::kName), "cars\n");
  EXPECT_EQ(RenderReport(report, OutputFormat::kYaml), "topics:\n  - name: cars\n");
  EXPECT_EQ(RenderReport(report, OutputFormat::kJson),
            "{\n  \"topics\": [\n    {\n      \"name\": \"cars\"\n    }\n  ]\n}\n");
}

TEST(Report, OneListOfColumnsGivesEveryFormat) {
  const auto row_of = [](int number) {
    return Row{Column("NAME", "name", "t" + std::to_string(number)),
               Count("RECORDS", "records", number * 1000),
               Field("even", number % 2 == 0),
               Column("ID", "abc").AsWide("abcdef"),
               Bytes("SIZE", "bytes", std::nullopt).Wide(),
               Field("hidden", 1).If(false)};
  };
  const Report report = Within("topics", Tabulate(std::vector{2}, row_of));
  EXPECT_EQ(report.table, "NAME  RECORDS  ID\nt2      2,000  abc\n");
  EXPECT_EQ(report.wide, "NAME  RECORDS  ID      SIZE\nt2      2,000  abcdef     -\n");
  EXPECT_EQ(WriteJsonLine(report.document),
            R"({"topics":[{"name":"t2","records":2000,"even":true,"bytes":null}]})");
  EXPECT_EQ(RenderReport(report, OutputFormat::kName), "t2\n");
  EXPECT_EQ(Tabulate(std::vector<int>(), row_of).table, "NAME  RECORDS  ID\n");
  EXPECT_EQ(Itemize(row_of(1)).table, "NAME:     t1\nRECORDS:  1,000\nID:       abc\n");
}

TEST(Failure, JsonHasAllItsFields) {
  absl::Status status =
      MakeError(Reason::kUnknownTopic, "There is no topic \"x\".", {{"topic", "x"}});
  EXPECT_EQ(RenderFailure(status, OutputFormat::kJson, true),
            R"({"error":{"code":"NOT_FOUND","reason":"UNKNOWN_TOPIC","message":"There is no topic )"
            R"(\"x\".","hint":"catamaran topic list shows all topics, and with --deleted the )"
            R"(trash.","metadata":{)"
            R"("topic":"x"}}})"
            "\n");
  EXPECT_EQ(RenderFailure(absl::UnavailableError("gone"), OutputFormat::kJson, false),
            R"({"error":{"code":"UNAVAILABLE","reason":"UNAVAILABLE","message":"gone","hint":)"
            R"("catamaran cluster doctor shows which brokers can't be reached from this machine, )"
            R"(and why.","metadata":{}}})"
            "\n");
}

TEST(Failure, WhatIsWaitedForHasItsHint) {
  EXPECT_EQ(WaitingNote(absl::UnavailableError("a:1: refused")),
            "Waiting: a:1: refused\nhint: catamaran cluster doctor shows which brokers can't be "
            "reached from this machine, and why.");
  EXPECT_EQ(WaitingNote(absl::InternalError("odd")), "Waiting: odd");
}

TEST(Failure, TextIsSafeForATerminal) {
  absl::Status status = MakeFailure(absl::StatusCode::kUnavailable, "CONNECT_FAILED",
                                    "No answer from \x1b[2J.", "Is it running?");
  EXPECT_EQ(RenderFailure(status, OutputFormat::kTable, false),
            "error: No answer from \\x1b[2J.\nhint: Is it running?\n");
  EXPECT_EQ(RenderFailure(status, OutputFormat::kTable, true).substr(0, 17),
            "\x1b[1;31merror:\x1b[0m");
}

TEST(Failure, WhatCannotBeReadSaysHowToGoOn) {
  absl::Status status =
      MakeError(Reason::kRecordTooLarge, "too large",
                {{"topic", "t"}, {"partition", "3"}, {"offset", "5"}, {"next_offset", "9"}});
  EXPECT_EQ(DescribeFailure(status).hint,
            "catamaran consume t --partition 3 --offset 9 continues after it.");
  // What is stored is nothing that the command line got wrong.
  EXPECT_EQ(ExitCodeOf(status), ExitCode::kFailure);
  EXPECT_EQ(ExitCodeOf(MakeError(Reason::kCorruptBatch, "x")), ExitCode::kFailure);
}

TEST(ExitCode, EveryReasonHasTheCodeOfItsKind) {
  auto code = [](Reason reason) { return ExitCodeOf(MakeError(reason, "x")); };
  EXPECT_EQ(ExitCodeOf(absl::OkStatus()), ExitCode::kOk);
  EXPECT_EQ(code(Reason::kInternal), ExitCode::kFailure);
  EXPECT_EQ(code(Reason::kNotSupported), ExitCode::kFailure);
  EXPECT_EQ(code(Reason::kCorruptLog), ExitCode::kFailure);
  EXPECT_EQ(code(Reason::kInvalidTopicName), ExitCode::kUsage);
  EXPECT_EQ(code(Reason::kInvalidConfig), ExitCode::kUsage);
  EXPECT_EQ(code(Reason::kInvalidRecord), ExitCode::kUsage);
  EXPECT_EQ(code(Reason::kInvalidTimestamp), ExitCode::kUsage);
  EXPECT_EQ(code(Reason::kRecordTooLarge), ExitCode::kUsage);
  EXPECT_EQ(code(Reason::kUnknownTopic), ExitCode::kNotFound);
  EXPECT_EQ(code(Reason::kUnknownPartition), ExitCode::kNotFound);
  EXPECT_EQ(code(Reason::kTopicExists), ExitCode::kConflict);
  EXPECT_EQ(code(Reason::kVersionMismatch), ExitCode::kConflict);
  EXPECT_EQ(code(Reason::kOffsetOutOfRange), ExitCode::kConflict);
  EXPECT_EQ(code(Reason::kLeaderUnknown), ExitCode::kUnavailable);
  EXPECT_EQ(code(Reason::kStorageFull), ExitCode::kUnavailable);
  EXPECT_EQ(code(Reason::kNotLeader), ExitCode::kUnavailable);
  EXPECT_EQ(code(Reason::kOutcomeUnknown), ExitCode::kDeadline);
  EXPECT_EQ(ExitCodeOf(absl::UnauthenticatedError("")), ExitCode::kDenied);
  EXPECT_EQ(ExitCodeOf(absl::PermissionDeniedError("")), ExitCode::kDenied);
  EXPECT_EQ(ExitCodeOf(absl::UnavailableError("")), ExitCode::kUnavailable);
}

}  // namespace
}  // namespace catamaran::cli
