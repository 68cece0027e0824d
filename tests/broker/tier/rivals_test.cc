// What follows from objects of two leaders with a common offset.
#include <gtest/gtest.h>

#include "broker/tier/histories.h"
#include "broker/tier/salvage.h"

namespace catamaran::broker::tier {
namespace {

constexpr uint32_t kHighNumber = 0x9abcdef0;

StoredObject Listed(int64_t base, int64_t end, int32_t epoch, uint32_t history, uint32_t number) {
  const ObjectName name{Offset(base), Offset(end), LeaderEpoch(epoch),
                        uint64_t{history} << 32 | number};
  return {name};
}

TEST(TierRivalsTest, ABrokerBeginsAnotherHistoryBeforeItsNamesLookOld) {
  TierContext context{TierSeams(), TierOptions(), Random(uint64_t{1})};
  context.objects_named = kObjectNumberMax - 1;
  const ObjectName last = context.NameObject(Offset(0), Offset(20), LeaderEpoch(1));
  const ObjectName orphan = context.NameObject(Offset(20), Offset(40), LeaderEpoch(1));
  EXPECT_EQ(static_cast<uint32_t>(last.random), kObjectNumberMax);
  EXPECT_EQ(static_cast<uint32_t>(orphan.random), 1u);
  EXPECT_NE(orphan.history(), last.history());
  EXPECT_FALSE(HaveOldRivals({StoredObject{orphan}, Listed(20, 40, 2, 7, 1)}));
}

// Version 0.5.0 counts past kObjectNumberMax.
TEST(TierRivalsTest, AHistoryOfSeveralObjectsIsNotOld) {
  const StoredObjects objects = {Listed(0, 20, 1, 5, kHighNumber),
                                 Listed(20, 40, 1, 5, kHighNumber + 1), Listed(20, 40, 2, 6, 1)};
  EXPECT_TRUE(HaveRivals(objects));
  EXPECT_FALSE(HaveOldRivals(objects));
}

TEST(TierRivalsTest, ALoneObjectWithAHighNumberIsOld) {
  EXPECT_TRUE(HaveOldRivals({Listed(0, 20, 1, 5, kHighNumber), Listed(0, 20, 2, 6, 1)}));
}

TEST(TierRivalsTest, ALoneObjectWithALowNumberIsOldIfItFollowsAnOldOne) {
  EXPECT_TRUE(HaveOldRivals({Listed(0, 20, 1, 4, kHighNumber), Listed(20, 40, 1, 5, 77),
                             Listed(20, 40, 2, 6, 1), Listed(40, 60, 2, 6, 2)}));
}

TEST(TierRivalsTest, LoneObjectsAfterANewOneAreNotOld) {
  EXPECT_FALSE(HaveOldRivals({Listed(0, 20, 1, 4, kHighNumber), Listed(20, 40, 2, 5, 1),
                              Listed(40, 60, 3, 6, 1), Listed(40, 60, 4, 7, 1)}));
}

// The history that stands in for the offsets 0 to 39, which the head lacks. 0: none does.
// The first `damaged` objects that are tried have no trailer.
uint32_t StandInForDeleted(StoredObjects objects, const Trust& trust, int damaged = 0,
                           int last_upload_from = 40) {
  objects.push_back(Listed(last_upload_from, 60, 4, 9, 1));
  const std::vector<Row> rows = {
      Row{.height = 2, .base = Offset(40), .end = Offset(60), .object = objects.back().name}};
  Salvage salvage(rows, Offset(0), trust);
  salvage.SetObjects(std::move(objects));
  if (salvage.Front() == nullptr) return 0;
  for (int i = 0; i < damaged; ++i) {
    salvage.Replace();
    salvage.OnTrailer(std::nullopt);
  }
  const auto replacement = salvage.Replace();
  const auto* const object = std::get_if<StoredObject>(&replacement);
  return object == nullptr ? 0 : object->name.history();
}

TEST(TierRivalsTest, TheLatestLeaderStandsInForDeletedRecordsUnlessAForkIsKnown) {
  // The head's object contradicts the last one.
  const StoredObjects objects = {Listed(0, 20, 1, 5, 1), Listed(20, 30, 2, 6, 1),
                                 Listed(20, 40, 1, 5, 2), Listed(30, 50, 3, 7, 1)};
  Trust trust{.unproven_below = Offset(60), .unrivaled_from = Offset(0)};
  EXPECT_EQ(StandInForDeleted(objects, trust), 0u) << "the records aren't deleted";
  trust.deleted_below = Offset(40);
  EXPECT_EQ(StandInForDeleted(objects, trust), 6u) << "an orphan hides deleted records";
  EXPECT_EQ(StandInForDeleted(objects, trust, /*damaged=*/1), 0u)
      << "an election might have replaced the orphan's records";
  trust.unrivaled_from.reset();
  EXPECT_EQ(StandInForDeleted(objects, trust), 0u) << "a fork is known";
}

// A repair's object begins at the start, which can be within an upload.
TEST(TierRivalsTest, ALaterLeaderOutdatesNoObjectBehindTheDeletedRecords) {
  const Trust trust{
      .unproven_below = Offset(60), .unrivaled_from = Offset(0), .deleted_below = Offset(40)};
  const StoredObjects objects = {Listed(0, 50, 1, 5, 1), Listed(40, 50, 2, 6, 1)};
  EXPECT_EQ(StandInForDeleted(objects, trust, /*damaged=*/0, /*last_upload_from=*/50), 5u);
}

}  // namespace
}  // namespace catamaran::broker::tier
