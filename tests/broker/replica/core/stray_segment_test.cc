// A running replica gets the files of an older copy, whose segments begin elsewhere.
#include "storage/segment/binding.h"
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class StraySegmentTest : public PlainCopyTest, public ::testing::WithParamInterface<int32_t> {
 protected:
  // Its batches from the offset 6 on are only in a segment that its log doesn't know.
  void Split(BrokerId id) {
    const std::pair<std::string_view, uint64_t> files[] = {
        {storage::kLogSuffix, batch_bytes_}, {storage::kBindSuffix, storage::kBindEntryBytes}};
    for (const auto& [suffix, each] : files) {
      const auto path = [end = suffix](int64_t base) {
        return "t-0/" + storage::SegmentFileName(Offset(base), end);
      };
      const std::string whole = *ReadWholeFile(pair_.disk(id), path(0), 1 << 20);
      ASSERT_TRUE(WriteFileAtomically(pair_.disk(id), path(6), whole.substr(6 * each)).ok());
    }
    Shorten(id, 6);
    ASSERT_TRUE(
        pair_.disk(id).Damage("t-0/" + storage::SegmentFileName(Offset(6), storage::kLogSuffix), 0,
                              std::string(30, 'x')));
  }
};
INSTANTIATE_TEST_SUITE_P(AtBroker, StraySegmentTest, ::testing::Values(1, 2));

TEST_P(StraySegmentTest, ItsBatchesAreStillRead) {
  Split(BrokerId(GetParam()));
  Rot(BrokerId(3 - GetParam()), 8);
  Read(8).IgnoreError();
  pair_.Run(5);
  EXPECT_EQ(Read(8), absl::OkStatus());
}

TEST_P(StraySegmentTest, ANearerOneWithoutThemDoesNotHideThem) {
  Split(BrokerId(GetParam()));
  const std::string nearer = "t-0/" + storage::SegmentFileName(Offset(7), storage::kLogSuffix);
  ASSERT_TRUE(WriteFileAtomically(pair_.disk(BrokerId(GetParam())), nearer, "").ok());
  Rot(BrokerId(3 - GetParam()), 8);
  Read(8).IgnoreError();
  pair_.Run(5);
  EXPECT_EQ(Read(8), absl::OkStatus());
}

TEST_P(StraySegmentTest, ACompactedLogTakesNoneSinceItsValuesMightBeDeleted) {
  config_.log.compact = true;
  pair_.Configure(config_);
  pair_.failures_expected = 100;
  Split(BrokerId(GetParam()));
  Rot(BrokerId(3 - GetParam()), 8);
  Read(8).IgnoreError();
  pair_.Run(5);
  EXPECT_NE(Read(8), absl::OkStatus());
}

}  // namespace
}  // namespace catamaran::broker
