// The map of keys and the history of runs, without a log.
#include <string>

#include "gtest/gtest.h"
#include "storage/compaction/clean_history.h"
#include "storage/compaction/offset_map.h"

namespace catamaran::storage {
namespace {

TEST(OffsetMapTest, HashesAsSipHashDoes) {
  // The first of the reference's vectors for 128 bits: key 00 to 0f, and messages "", 00, 00 01 ...
  const HashSecret secret{0x0706050403020100, 0x0f0e0d0c0b0a0908};
  EXPECT_EQ(HashKey(secret, ""), (KeyHash{0xe6a825ba047f81a3, 0x930255c71472f66d}));
  EXPECT_EQ(HashKey(secret, std::string(1, '\0')),
            (KeyHash{0x44af996bd8c187da, 0x45fc229b11597634}));
}

TEST(OffsetMapTest, TakesMemoryForItsKeysAndGivesBackTheRestOfItsShare) {
  std::vector<std::unique_ptr<OffsetMap>> maps;
  for (int run = 0; run < 10; ++run) {
    OffsetMap& map = *maps.emplace_back(OffsetMap::Make(100'000'000));
    const auto key = [](int i) { return HashKey({}, std::to_string(i)); };
    for (int i = 0; i < 10'000; ++i) ASSERT_TRUE(map.Put(key(i % 5'000), Offset(i)));
    for (int i = 0; i < 5'000; ++i) ASSERT_EQ(map.Find(key(i)), Offset(5'000 + i));
    EXPECT_LE(map.memory_bytes(), 1u << 20);
    map.EndPuts();
  }
}

TEST(OffsetMapTest, IsBounded) {
  SetOffsetMapBytesMax(24 * 100);
  auto map = OffsetMap::Make(1'000'000);
  int taken = 0;
  while (map->Put({static_cast<uint64_t>(taken) << 57, 1}, Offset(taken))) ++taken;
  EXPECT_EQ(taken, 75);
  EXPECT_TRUE(map->Put({0, 1}, Offset(500))) << "a key that is there needs no room";
  EXPECT_TRUE(map->Put({0, 1}, Offset(7)));
  EXPECT_EQ(map->Find({0, 1}), Offset(500));
  EXPECT_LT(map->Find({0, 2}), Offset(0));
  auto second = OffsetMap::Make(1'000'000);
  auto third = OffsetMap::Make(1'000'000);
  EXPECT_TRUE(second != nullptr && third != nullptr);
  EXPECT_EQ(OffsetMap::Make(1'000'000), nullptr) << "all together are bounded, too";
  EXPECT_NE(OffsetMap::Make(6), nullptr) << "but large runs leave room for small ones";
  second.reset();
  EXPECT_NE(OffsetMap::Make(1'000'000), nullptr);
  SetOffsetMapBytesMax(kOffsetMapBytesDefault);
}

TEST(CleanHistoryTest, RemembersSinceWhen) {
  CleanHistory history;
  EXPECT_TRUE(history.empty());
  for (int64_t i = 1; i <= 200; ++i) history.MarkClean(Offset(10 * i), TimestampMs(100 * i));
  EXPECT_EQ(history.clean_end(), Offset(2'000));
  EXPECT_EQ(history.CleanFor(0, TimestampMs(20'000)), Offset(2'000));
  // Joined marks make it older, never younger.
  for (int64_t age = 0; age <= 20'000; age += 100) {
    EXPECT_LE(history.CleanFor(age, TimestampMs(20'000)), Offset(2'000 - age / 10));
  }
  EXPECT_GT(history.CleanFor(10'000, TimestampMs(20'000)), Offset(900));
  history.NoteMissingBefore(Offset(700));
  std::string bytes;
  history.EncodeTo(&bytes);
  ByteReader reader(bytes);
  EXPECT_EQ(*CleanHistory::DecodeFrom(&reader), history);
  history.TrimBack(Offset(500));
  EXPECT_EQ(history.clean_end(), Offset(500));
  EXPECT_EQ(history.tombstones_complete_from(), Offset(500));
}

TEST(CleanHistoryTest, TimesNeverFallWhenLaterOnesAreDatedAnew) {
  CleanHistory history;
  for (int64_t i = 1; i <= 3; ++i) history.MarkClean(Offset(10 * i), TimestampMs(1'000 * i));
  EXPECT_TRUE(history.DateMarks([](TimestampMs* stamp) {
    const bool ahead = *stamp > TimestampMs(1'500);
    if (ahead) *stamp = TimestampMs(500);
    return ahead;
  }));
  std::string bytes;
  history.EncodeTo(&bytes);
  ByteReader reader(bytes);
  const auto decoded = CleanHistory::DecodeFrom(&reader);
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(*decoded, history);
}

}  // namespace
}  // namespace catamaran::storage
