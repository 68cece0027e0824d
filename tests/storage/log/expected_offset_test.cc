// Batches with an expected offset (K1 in docs/invariants.md#tables).
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

// Stages the batches together, each with its expected offset. Returns what became of them.
std::vector<std::string> StageExpecting(LogHarness& h,
                                        const std::vector<std::pair<BatchSpec, int64_t>>& batches) {
  std::vector<StageRequest> requests;
  for (const auto& [spec, offset] : batches)
    requests.push_back({MakeBatch(spec), {}, Offset(offset)});
  absl::Status written;
  std::vector<std::string> results;
  for (const absl::StatusOr<Appended>& each : h.Stage(std::move(requests), &written)) {
    if (each.ok()) {
      results.push_back((each->duplicate ? "duplicate at " : "stored at ") +
                        std::to_string(each->base_offset.value()));
    } else {
      EXPECT_EQ(ReasonOf(each.status()), Reason::kVersionMismatch) << each.status();
      results.push_back("ends at " + std::to_string(NumberIn(each.status(), "log_end")));
    }
  }
  EXPECT_TRUE(written.ok()) << written;
  return results;
}

TEST(LogExpectedOffsetTest, ABatchIsStoredThereOrNowhere) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk);
  ASSERT_TRUE(h.Open().ok());
  EXPECT_THAT(StageExpecting(h, {{{}, 1}}), testing::ElementsAre("ends at 0"));
  EXPECT_THAT(StageExpecting(h, {{{.records = 2}, 0}}), testing::ElementsAre("stored at 0"));
  // Batches of the same write count, although the log doesn't have them yet.
  EXPECT_THAT(
      StageExpecting(h, {{{}, 0}, {{.records = 3}, 2}, {{}, 2}, {{}, 6}, {{}, 5}}),
      testing::ElementsAre("ends at 2", "stored at 2", "ends at 5", "ends at 5", "stored at 5"))
      << "K1";
  EXPECT_EQ(h.log().end(), Offset(6));
}

TEST(LogExpectedOffsetTest, AConflictUsesNoSequenceAndARetryIsADuplicate) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk);
  ASSERT_TRUE(h.Open().ok());
  const BatchSpec first = {.producer = ProducerId(7)};
  const BatchSpec second = {.producer = ProducerId(7), .sequence = Sequence(1)};
  EXPECT_THAT(StageExpecting(h, {{first, 1}}), testing::ElementsAre("ends at 0"));
  EXPECT_FALSE(h.log().producers().KnowsProducer(ProducerId(7)));
  EXPECT_THAT(StageExpecting(h, {{first, 0}, {first, 0}, {second, 0}, {second, 1}}),
              testing::ElementsAre("stored at 0", "duplicate at 0", "ends at 1", "stored at 1"));
  ASSERT_TRUE(h.Close().ok());
  ASSERT_TRUE(h.Open().ok());
  EXPECT_THAT(StageExpecting(h, {{first, 0}}), testing::ElementsAre("duplicate at 0"));
}

}  // namespace
}  // namespace catamaran::storage
