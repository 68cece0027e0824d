// What a cluster's file and a restore make of queues with scheduled jobs (Q13 in
// docs/invariants.md). backup_test.py and cluster_file_test.py have real brokers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/cli/backup/selection.h"
#include "client/cli/cluster_file/parse.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/write.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {
namespace {

constexpr char kJobsPosition[] =
    "offsets:\n  - {queue: q, topic: t, partition: 0, offset: 2, "
    "finished_jobs: {below_offset: 9, before_ms: 1800000000000}}\n";

// As version 0.4.0 writes a queue.
constexpr char kQueueBeforeJobs[] = R"(
format: 1
queues:
  q:
    topics: [t]
    settings:
      errors.deadletterqueue.copy.record.enable: true
      errors.deadletterqueue.topic.name: ""
      share.auto.offset.reset: earliest
      share.isolation.level: read_committed
      share.retry.backoff.ms: ""
)";

// A cluster whose topic "t" has the offsets from `start` to `end`.
Snapshot ClusterWithJobs(const std::string& rest, int64_t start = 0, int64_t end = 9) {
  Snapshot now{.model = ParseFile(Cat("topics: {t: }\ngroups: {}\n", rest)).value()};
  now.partitions["t"] = 1;
  now.bounds[{"t", PartitionIndex(0)}] = {Offset(start), Offset(end)};
  return now;
}

// The details of its changes, and its refusals.
std::string PlanOfJobs(const std::string& file, const Snapshot& now) {
  const Plan plan = MakePlan(ParseFile(file).value(), now, /*deletes=*/false);
  std::vector<std::string> parts;
  for (const Step& step : plan.steps) parts.push_back(Join(step.changes[0].details, "; "));
  for (const absl::Status& each : plan.refusals) parts.emplace_back(each.message());
  return Join(parts, "; ");
}

TEST(CopiedJobs, AFileKeepsTheirPositionAndTheirFilter) {
  const std::string text =
      Cat("format: 1\nqueues:\n  q:\n    topics: [t]\n    settings:\n      share.filter: "
          "\"a=b,ERROR,No\"\n",
          kJobsPosition);
  const Model model = ParseFile(ReadableYaml(FileDocument(ParseFile(text).value()))).value();
  EXPECT_EQ(model.queues->at("q").settings.at("share.filter"), "a=b,ERROR,No");
  EXPECT_EQ(model.offsets->begin()->second.begin()->second.finished,
            (client::FinishedJobs{Offset(9), TimestampMs(1'800'000'000'000)}));
  for (const char* wrong : {"{below_offset: 9}", "9", "{below_offset: 9, before_ms: -1}"}) {
    EXPECT_FALSE(ParseFile(Cat("offsets: [{queue: q, topic: t, partition: 0, offset: 2, "
                               "finished_jobs: ",
                               wrong, "}]"))
                     .ok())
        << wrong;
  }
}

TEST(CopiedJobs, APositionPassesNoRecordThatIsYetToBeWritten) {
  using testing::HasSubstr, testing::StartsWith;
  const std::string queue = "queues: {q: {topics: t, settings: {share.times: headers}}}\n";
  const std::string here = Cat(queue, "offsets: [{queue: q, topic: t, partition: 0, offset: 2}]");
  EXPECT_THAT(PlanOfJobs(kJobsPosition, ClusterWithJobs(here)),
              StartsWith("t-0: 2 -> 2 with finished jobs below 9;"));
  EXPECT_THAT(PlanOfJobs(kJobsPosition, ClusterWithJobs(here, 0, 8)),
              HasSubstr("Offset 9 is past the end of t-0, which is 8"));
  EXPECT_THAT(PlanOfJobs(kJobsPosition, ClusterWithJobs(here, 9, 9)), StartsWith("t-0: 2 -> 9;"));
  const Snapshot same = ClusterWithJobs(Cat(queue, kJobsPosition));
  EXPECT_EQ(PlanOfJobs(kJobsPosition, same), "");
  EXPECT_EQ(PlanOfJobs(here, same), "");
}

TEST(CopiedJobs, AQueueThatIgnoredTheirTimesKeepsDoingSo) {
  using testing::HasSubstr;
  const Snapshot empty = ClusterWithJobs("queues: {}");
  EXPECT_THAT(PlanOfJobs(kQueueBeforeJobs, empty), HasSubstr("share.times: off"));
  EXPECT_EQ(PlanOfJobs("format: 1\nqueues: {q: {topics: t}}", empty), "topics: t");
  const Snapshot changed = ClusterWithJobs(Cat(kQueueBeforeJobs, "      share.times: headers\n"));
  EXPECT_EQ(PlanOfJobs(kQueueBeforeJobs, changed), "") << "or its jobs would run at once";
}

TEST(CopiedJobs, ARestoreEndsTheirPositionWithTheSavedRecords) {
  const Model file = ParseFile(Cat(kQueueBeforeJobs, kJobsPosition)).value();
  const auto restored = [&file](int64_t end) {
    const backup::Copy copy{.topic = "t", .partitions = {{.end = Offset(end)}}};
    const Model readers = backup::ReadersOf({{&copy, &file, "t"}}, Model());
    EXPECT_TRUE(readers.queues->at("q").predates_times);
    const Position& position = readers.offsets->begin()->second.begin()->second;
    return Cat(position.offset.value(),
               position.finished ? Cat(" ", position.finished->below.value()) : "");
  };
  EXPECT_EQ(restored(12), "2 9");
  EXPECT_EQ(restored(5), "2 5");
  EXPECT_EQ(restored(2), "2");
  EXPECT_EQ(restored(1), "1");
}

}  // namespace
}  // namespace catamaran::cli::cluster_file
