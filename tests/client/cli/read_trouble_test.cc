#include "client/cli/command/read_trouble.h"

#include "gtest/gtest.h"

namespace catamaran::cli {
namespace {

using namespace std::chrono_literals;

struct ScriptedConsumer {
  absl::Status trouble() const { return error; }
  std::vector<client::PartitionProgress> ProgressOfAll() const { return {progress}; }

  absl::Status error;
  client::PartitionProgress progress = {.position = Offset(5)};
};

class ReadTroubleTest : public testing::Test {
 protected:
  ReadTroubleTest() { Poll(absl::UnavailableError("the bucket is away")); }
  // Whether there is trouble afterwards.
  bool Poll(const absl::Status& error = {}, bool got_records = false) {
    consumer_.error = error;
    now_ = now_ + 1s;
    trouble_.Observe(now_, consumer_, got_records);
    return !trouble_.error().ok();
  }

  ScriptedConsumer consumer_;
  ReadTrouble trouble_;
  MonotonicTime now_;
};

TEST_F(ReadTroubleTest, EmptyAnswersBetweenErrorsDoNotRestartTheTime) {
  EXPECT_TRUE(Poll());
  EXPECT_TRUE(Poll(absl::UnavailableError("again")));
  EXPECT_TRUE(Poll());
  EXPECT_EQ(now_ - trouble_.since(), 3s);
}

TEST_F(ReadTroubleTest, ItEndsWithRecords) { EXPECT_FALSE(Poll({}, /*got_records=*/true)); }

TEST_F(ReadTroubleTest, ItEndsWhenAbortedRecordsArePassed) {
  consumer_.progress.position = Offset(9);
  EXPECT_FALSE(Poll());
}

TEST_F(ReadTroubleTest, ItEndsWhenNothingIsLeftToRead) {
  consumer_.progress.at_end = true;
  EXPECT_FALSE(Poll());
}

}  // namespace
}  // namespace catamaran::cli
