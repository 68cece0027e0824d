// A running replica gets the files of an older copy, whose segments begin elsewhere.
#include "storage/segment/stored_batches.h"
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class StraySegmentTest : public IntactCopyTest, public ::testing::WithParamInterface<int32_t> {
 protected:
  // Its batches from the offset 6 on are only in a segment that its log doesn't know.
  void Split(BrokerId id) {
    const storage::LogKey key{pair_.core(id).identity().partition, config_.log.salt};
    const storage::SegmentName own{Offset(0)};
    const storage::SegmentName other{Offset(6)};
    const std::string whole = *ReadWholeFile(pair_.disk(id), path_, 1 << 20);
    storage::StoredBatches stray{key, {other, 0}};
    for (uint64_t at = 6 * batch_bytes_; at < whole.size(); at += batch_bytes_) {
      const std::string batch = whole.substr(at, batch_bytes_);
      const BatchHeader header = storage::ParseStoredHeader(key, {own, at}, batch).value().header;
      stray.Add(batch, header);
    }
    stray.log.replace(0, 30, 30, 'x');
    const std::string path = "t-0/" + storage::SegmentFileName(other, storage::kLogSuffix);
    ASSERT_TRUE(WriteFileAtomically(pair_.disk(id), path, stray.log).ok());
    Shorten(id, 6);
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
