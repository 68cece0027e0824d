// Two replicas, of which one believes something wrong: an epoch, a repair or a deletion.
#include "storage/segment/stored_batches.h"
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

// A conversion can have sealed a batch whose epoch was damaged.
TEST_F(IntactCopyTest, NobodyWaitsForALogThatHasAWrongEpochAmongCommittedRecords) {
  const storage::LogKey key{pair_.core(kSecond).identity().partition, config_.log.salt};
  RestartWithAGap([&] {
    storage::StoredBatches last{key, {{Offset(0)}, 9 * batch_bytes_}};
    const std::string batch =
        ReadWholeFile(pair_.disk(kSecond), path_, 1 << 20)->substr(last.next.position);
    BatchHeader header = storage::ParseStoredHeader(key, last.next, batch).value().header;
    header.leader_epoch = LeaderEpoch(65'537);
    last.Add(batch, header);
    ASSERT_TRUE(pair_.disk(kSecond).Damage(path_, 9 * batch_bytes_, last.log));
  });
  pair_.committed = {LeaderEpoch(1), Offset(10)};
  pair_.Lead(kNoBroker);
  EXPECT_EQ(ReportOf(kSecond).end, Offset(9));
}

TEST_F(IntactCopyTest, ARepairThatTheDiskDoesNotKeepIsNotRepeatedWithoutEnd) {
  Rot(kSecond, 4);
  const std::string damaged = ReadWholeFile(pair_.disk(kSecond), path_, 1 << 20).value();
  pair_.holds_job = kSecond;
  for (int jobs = 0; jobs < 100 && pair_.core(kSecond).log()->health().ok(); ++jobs) {
    pair_.core(kSecond).Scrub(pair_.now());
    pair_.Run(1);
    ASSERT_TRUE(pair_.disk(kSecond).Damage(path_, 0, damaged));
    if (pair_.has_held_job()) pair_.FinishHeldJob(/*holds_next=*/true);
  }
  EXPECT_EQ(ReasonOf(pair_.core(kSecond).log()->health()), Reason::kCorruptLog);
}

TEST_F(IntactCopyTest, ADeletionFromBeforeAnUncleanElectionTakesNoLaterRecords) {
  const storage::CommittedMark before{{pair_.core(kFirst).log()->last_epoch(), Offset(20)},
                                      /*log_start=*/Offset(14)};
  pair_.LeadUncleanly(kFirst);
  pair_.Admit();
  for (int i = 0; i < 5; ++i) pair_.Write("later", "value");
  pair_.DeleteBefore(Offset(11));
  pair_.remembers = false;
  pair_.RestartBoth(config_, [this] { RemoveCheckpoints(kFirst); });
  pair_.core(kFirst).Remember(before);
  pair_.Lead(kFirst, /*both=*/true);
  pair_.Run(30);
  EXPECT_EQ(pair_.core(kFirst).log()->log_start(), Offset(11));
  EXPECT_EQ(pair_.core(kFirst).committed().log_start, Offset(11));
}

}  // namespace
}  // namespace catamaran::broker
