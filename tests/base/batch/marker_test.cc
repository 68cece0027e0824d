#include "base/batch/marker.h"

#include "base/batch/batch.h"
#include "base/batch/filter.h"
#include "gtest/gtest.h"
#include "tests/docs/format_example.h"

namespace catamaran {
namespace {

const Marker kExampleMarker{{ProducerId(4711), ProducerEpoch(3)}, TransactionNumber(9), true};

TEST(MarkerTest, IsWhatTheDocsShow) {
  std::string batch = EncodeMarker(kExampleMarker, TimestampMs(1'700'000'000'000));
  PatchBaseOffset(batch.data(), Offset(1002));
  PatchLeaderEpoch(batch.data(), LeaderEpoch(7));
  EXPECT_EQ(batch, FormatExample("marker"));
  EXPECT_TRUE(BatchCrcMatches(batch));
  EXPECT_EQ(ParseMarker(FormatExample("marker")), kExampleMarker);
}

TEST(MarkerTest, AnAbortWithoutANumberRoundTrips) {
  const Marker abort{kExampleMarker.producer, TransactionNumber(0), false};
  EXPECT_EQ(ParseMarker(EncodeMarker(abort, TimestampMs(1))), abort);
}

TEST(MarkerTest, NothingElseIsOne) {
  const std::string marker = FormatExample("marker");
  for (size_t size = 0; size < marker.size(); ++size)
    EXPECT_FALSE(ParseMarker(marker.substr(0, size)));
  EXPECT_FALSE(ParseMarker(MakeEmptiedBatch(*ParseBatchHeader(marker))));
  const auto with = [&marker](size_t at, char byte) {
    return std::string(marker).replace(at, 1, 1, byte);
  };
  EXPECT_FALSE(ParseMarker(with(22, 0x10))) << "a client's record with a marker's key";
  EXPECT_FALSE(ParseMarker(with(69, 2))) << "another type of control record";
}

TEST(MarkerTest, NoClientCanWriteOne) {
  const TimestampMs now(1);
  EXPECT_FALSE(ValidateProducedBatch(EncodeMarker(kExampleMarker, now), {.now = now}).ok());
}

}  // namespace
}  // namespace catamaran
