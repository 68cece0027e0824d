// The loop of read, process and write, against a real broker on loopback.
#include <gmock/gmock.h>

#include <iostream>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "client/admin.h"
#include "client/writer.h"
#include "tests/harness/broker_group.h"

namespace catamaran::client {
namespace {

class ProcessTest : public testing::Test {
 protected:
  using Values = std::vector<std::string>;
  using Bunch = std::span<const ConsumedRecord>;

  static void SetUpTestSuite() {
    broker = new cluster::BrokerGroup(CATAMARAND, 1);
    ASSERT_TRUE(broker->StartAll());
  }
  static void TearDownTestSuite() { delete std::exchange(broker, nullptr); }

  void SetUp() override {
    client.bootstrap = broker->addresses();
    admin = Admin::Create(client).value();
    options.group = testing::UnitTest::GetInstance()->current_test_info()->name();
    source = {options.group + "-source", PartitionIndex(0)};
    target = {options.group + "-target", PartitionIndex(0)};
    ASSERT_TRUE(admin->CreateTopic({.name = source.topic, .partition_count = 1}).ok());
    ASSERT_TRUE(admin->CreateTopic({.name = target.topic, .partition_count = 1}).ok());
    feeder = Writer::Open(client, source.topic).value();
    copies = Consumer::Create(client, {}).value();
    ASSERT_TRUE(copies->Assign({{target, StartPosition::Earliest()}}).ok());
    options.subscription.topics = {source.topic};
    options.on_warning = [this](const std::string& text) { warnings.push_back(text); };
  }
  void TearDown() override {
    if (HasFailure()) std::cout << testing::PrintToString(warnings) << broker->LogTails();
  }

  // A marker follows them.
  void Feed(const Values& values) {
    std::vector<WriterRecord> records;
    for (const std::string& value : values) {
      records.push_back({.topic = source.topic, .value = value});
    }
    const auto written = feeder->Transact(records);
    ASSERT_TRUE(written.ok()) << written.status();
    while (admin->ListOffsets({{source, StartPosition::Latest()}})->at(0).offset <=
           written->at(0).last_offset) {
      ASSERT_LT(SystemClock().Now(), deadline);
    }
  }

  // Copies until the target has `last`. `before` sees each bunch, and can fail it.
  absl::Status CopyUntil(const std::string& last,
                         const std::function<absl::Status(Bunch)>& before = nullptr) {
    options.should_stop = [&] {
      const PolledRecords polled = copies->Poll(Duration(0)).value();
      for (const ConsumedRecord& record : polled) copied.emplace_back(*record.value);
      return (!copied.empty() && copied.back() == last) || SystemClock().Now() > deadline;
    };
    return Process(client, options, [&](Bunch bunch) -> absl::StatusOr<std::vector<WriterRecord>> {
      if (before) CATAMARAN_RETURN_IF_ERROR(before(bunch));
      std::vector<WriterRecord> results;
      for (const ConsumedRecord& record : bunch) {
        if (record.value == "skip") continue;
        results.push_back({.topic = target.topic, .value = std::string(*record.value)});
      }
      return results;
    });
  }

  void SetOffset(int64_t offset) {
    const auto results = admin->AlterGroupPositions(
        options.group, {.set = {{source, {Offset(offset)}}}, .fence_members = true});
    ASSERT_TRUE(results.ok()) << results.status();
    ASSERT_TRUE(results->at(0).status.ok()) << results->at(0).status;
  }

  static inline cluster::BrokerGroup* broker = nullptr;
  const MonotonicTime deadline = SystemClock().Now() + std::chrono::seconds(60);
  ClientOptions client;
  ProcessOptions options;
  TopicPartition source, target;
  std::unique_ptr<Admin> admin;
  std::unique_ptr<Writer> feeder;
  std::unique_ptr<Consumer> copies;
  Values copied;
  Values warnings;
  std::vector<ReadGap> gaps;
};

TEST_F(ProcessTest, BunchesKeepTheirLimitAndTheGroupPassesTheLastMarker) {
  Feed({"a", "b", "skip", "larger", "c"});
  options.bytes_max = 4;
  std::vector<size_t> sizes;
  const absl::Status status = CopyUntil("c", [&](Bunch bunch) {
    sizes.push_back(bunch.size());
    return absl::OkStatus();
  });
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_EQ(copied, (Values{"a", "b", "larger", "c"}));
  EXPECT_EQ(sizes, (std::vector<size_t>{2, 1, 1, 1}));
  EXPECT_EQ(warnings, Values());
  const GroupDescription group = admin->DescribeGroup(options.group).value();
  EXPECT_TRUE(group.members.empty());
  EXPECT_EQ(group.positions.at(0).committed.value().offset, Offset(6));
}

TEST_F(ProcessTest, AnErrorOfTheHandlerEndsItAndItsRecordsAreReadAgain) {
  Feed({"a", "b", "c"});
  options.bytes_max = 1;
  const absl::Status retriable = MakeError(Reason::kOverloaded, "the handler's own");
  EXPECT_EQ(
      CopyUntil("c",
                [&](Bunch bunch) { return bunch[0].value == "b" ? retriable : absl::OkStatus(); }),
      retriable);
  EXPECT_TRUE(CopyUntil("c").ok());
  EXPECT_EQ(copied, (Values{"a", "b", "c"}));
}

TEST_F(ProcessTest, AMemberThatIsFencedWhileItProcessesStoresNothingAndStartsAgain) {
  Feed({"a", "b"});
  int bunches = 0;
  const absl::Status status = CopyUntil("b", [&](Bunch) {
    if (++bunches == 1) SetOffset(0);
    return absl::OkStatus();
  });
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_EQ(bunches, 2);
  EXPECT_EQ(copied, (Values{"a", "b"}));
  EXPECT_THAT(warnings, testing::ElementsAre(testing::HasSubstr("starts again")));
}

TEST_F(ProcessTest, DeletedRecordsEndItUnlessItHasAHandler) {
  Feed({"a", "b", "c"});
  SetOffset(0);
  ASSERT_TRUE(admin->DeleteRecords(source, Offset(2)).ok());
  EXPECT_EQ(NumberIn(CopyUntil("c"), "resumes_at"), 2);
  options.on_gap = [this](const ReadGap& gap) { gaps.push_back(gap); };
  EXPECT_TRUE(CopyUntil("c").ok());
  EXPECT_EQ(copied, Values{"c"});
  EXPECT_EQ(gaps,
            (std::vector<ReadGap>{{source, ReadGap::Cause::kDeleted, Offset(0), Offset(2), 2}}));
}

TEST_F(ProcessTest, ItContinuesBelowTheCommittedOffsetAfterALogHasLostItsEnd) {
  SetOffset(100);
  options.commit_interval = Duration(0);
  options.on_gap = [this](const ReadGap& gap) {
    gaps.push_back(gap);
    if (gaps.size() == 1) Feed({"new"});
  };
  EXPECT_TRUE(CopyUntil("new").ok());
  EXPECT_EQ(copied, Values{"new"});
  EXPECT_THAT(gaps, testing::ElementsAre(testing::Field(&ReadGap::cause, ReadGap::Cause::kLost)));
}

TEST_F(ProcessTest, TheLongestGroupLeavesRoomForTheNameOfItsWriter) {
  Feed({"a"});
  options.group = std::string(249, 'g');
  EXPECT_TRUE(CopyUntil("a").ok());
  EXPECT_EQ(copied, Values{"a"});
}

}  // namespace
}  // namespace catamaran::client
