#include "broker/tier/format.h"

#include <gtest/gtest.h>

#include <map>

#include "absl/strings/escaping.h"
#include "base/crc32c.h"
#include "base/random.h"
#include "broker/tier/lead/rules.h"

namespace catamaran::broker::tier {
namespace {

// Appends an object with the offsets [base, base + 10) to the manifest whose head has `rows`.
Buffer NextObject(int64_t base, std::vector<Row> rows, size_t page_rows) {
  ObjectWriter writer;
  const Row chunk =
      writer.AddFiller(Offset(base), Offset(base + 10), LeaderEpoch(2),
                       {TimestampMs(5), TimestampMs(6)}, kFeatureLevelOfMarkedLosses - 1);
  writer.SetName({chunk.base, chunk.end, LeaderEpoch(3), 0xabc});
  rows.push_back(writer.AddLeaf({&chunk, 1}));
  return writer.Finish({{}, std::string(249, 't'), writer.AddHead(rows, page_rows), rows.back()});
}

PieceRef PieceIn(const Buffer& object, const Row& row) {
  return DecodePiece(row, object.Sub(row.position, row.length));
}

TEST(TierFormatTest, TheBytesStayAsTheyAre) {
  const Buffer object = NextObject(20, {}, 64);
  const Trailer trailer =
      DecodeTrailer(object.Sub(object.size() - kTrailerBytesMax).view()).value();
  EXPECT_EQ(trailer.head.object.ToString(),
            "00000000000000000020-00000000000000000030-3-0000000000000abc");
  EXPECT_EQ(ObjectName::Parse(trailer.head.object.ToString()), trailer.head.object);
  EXPECT_EQ(ObjectName::Parse("20-30-3-abc"), std::nullopt);
  EXPECT_EQ(absl::BytesToHexString(EncodeRow(*trailer.leaf)).substr(0, 178),
            "01"
            "0000000000000014"
            "000000000000001e"
            "00000002"
            "000000000000003d"
            "ffffffffffffffff"
            "0000000000000005"
            "0000000000000006"
            "0000000000000014"
            "000000000000001e"
            "00000003"
            "0000000000000abc"
            "0000004d"
            "0000006d");
  EXPECT_EQ(object.size(), 77u + 2 * 109 + 474);
}

TEST(TierFormatTest, EveryWrongBitOfAPieceIsNoticed) {
  const Buffer object = NextObject(0, {}, 64);
  const Trailer trailer = DecodeTrailer(object.view()).value();
  for (const Row& row : {trailer.head, *trailer.leaf, PieceIn(object, *trailer.leaf)->rows[0]}) {
    ASSERT_NE(PieceIn(object, row), nullptr);
    for (size_t bit = 0; bit < row.length * 8; ++bit) {
      std::string changed(object.view());
      changed[row.position + bit / 8] ^= static_cast<char>(1 << bit % 8);
      ASSERT_EQ(PieceIn(Buffer::Copy(changed), row), nullptr) << bit;
    }
    EXPECT_EQ(PieceIn(NextObject(10, {}, 64), row), nullptr) << "another object in its place";
  }
}

TEST(TierFormatTest, AChunkWithTheRightChecksumIsStillCheckedAgainstItsRow) {
  const Buffer object = NextObject(0, {}, 64);
  Row row = PieceIn(object, *DecodeTrailer(object.view())->leaf)->rows[0];
  Random random(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes(object.view().substr(0, row.length));
    bytes[random.Below(bytes.size())] = static_cast<char>(random.Next());
    row.crc = CrcOfPiece(bytes);
    if (const PieceRef chunk = DecodePiece(row, Buffer::Copy(bytes))) {
      ASSERT_EQ(chunk->Read(Offset(5), 1, Offset(10), true).next_offset, Offset(10));
    }
  }
}

TEST(TierFormatTest, TheHeadGrowsWithTheLogarithmOfTheObjects) {
  std::vector<Row> rows;
  for (int64_t i = 0; i < 4'095; ++i) {
    const Buffer object = NextObject(10 * i, rows, 8);
    const Row head = DecodeTrailer(object.view())->head;
    rows = PieceIn(object, head)->rows;
    ASSERT_LE(rows.size(), 4u * 7);
    ASSERT_EQ(head.bytes, (i + 1) * 61);
  }
}

TEST(TierSweepTest, TakesOnlyWhatWasUselessAtTheAuditBefore) {
  const LedLog log{.epoch = LeaderEpoch(5),
                   .state = TierState{.origin = Offset(10), .start = Offset(40)}};
  const auto takes = [&log](int64_t end, int32_t epoch, bool all = false) {
    return Sweep{Offset(30), Offset(60), all}.Takes(
        {Offset(end - 10), Offset(end), LeaderEpoch(epoch)}, log);
  };
  EXPECT_FALSE(takes(10, 1)) << "from before this tier";
  EXPECT_TRUE(takes(30, 1));
  EXPECT_FALSE(takes(40, 1)) << "it has expired since";
  EXPECT_TRUE(takes(60, 5));
  EXPECT_FALSE(takes(65, 5)) << "it might still be committed";
  EXPECT_TRUE(takes(65, 5, /*all=*/true));
  EXPECT_FALSE(takes(60, 6) || takes(65, 6, /*all=*/true)) << "a later leader's";
}

}  // namespace
}  // namespace catamaran::broker::tier
