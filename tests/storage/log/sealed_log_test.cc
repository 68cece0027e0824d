// What a log's seals and history prove, when its files are damaged, older, lost or another log's.
#include <string>
#include <vector>

#include "base/text.h"
#include "gtest/gtest.h"
#include "storage/aside.h"
#include "storage/log/history_file.h"
#include "storage/log/log_state.h"
#include "storage/salt.h"
#include "storage/segment/checkpoint_file.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::storage {
namespace {

constexpr char kHistoryPath[] = "topic-3/history";

// A replica with a disk of its own. Its batches have one record, and five fill a segment.
struct StoredReplica {
  static constexpr BatchSpec kBatch{.value_bytes = 100};

  explicit StoredReplica(uint32_t salt = kTestSalt) : h(disk, ConfigOf(salt)) {
    EXPECT_TRUE(h.Open().ok());
  }
  static LogConfig ConfigOf(uint32_t salt = kTestSalt) {
    return {
        .segment_bytes = 900, .index_interval_bytes = 1, .keeps_behind_breaks = true, .salt = salt};
  }
  static uint64_t PositionOf(int batch) { return MakeBatch(kBatch).size() * batch; }

  // A batch for each digit, which is its leader epoch.
  void Write(std::string_view epochs, const BatchSpec& batch = kBatch) {
    for (const char digit : epochs) {
      ASSERT_TRUE(h.Append(batch, LeaderEpoch(digit - '0')).ok() && h.Sync().ok());
    }
  }
  void Restart() {
    h.Drop();
    const absl::Status opened = h.Open();
    CATAMARAN_CHECK(opened.ok(), opened.ToString());
  }
  // The epoch of each batch, or '.' if it can't be read.
  std::string Readable() {
    DropCaches();
    std::string epochs;
    for (Offset at(0); at < log().end(); at += 1) {
      const auto read = h.Read(at, 1);
      epochs += read.ok()
                    ? Cat(ParseBatchHeader(read->batches_runs.at(0).view())->leader_epoch.value())
                    : ".";
    }
    return epochs;
  }
  LogFiles Copy(const std::string& path) { return {{path, ReadLogFiles(disk).at(path)}}; }
  PartitionLog& log() { return h.log(); }

  sim::SimFileSystem disk{1};
  LogHarness h;
};

// The files of a deleted topic with the same name, on the same broker. It has 12 batches, which are
// a little smaller, and its log starts at 4.
LogFiles FilesOfFormerTopic() {
  sim::SimFileSystem disk(1);
  const TimestampMs now(1'000'000);
  const LogIdentity former{"topic-3", {TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(3)}};
  const auto log = PartitionLog::Open(disk, former, StoredReplica::ConfigOf(), now).value();
  const std::vector<StageRequest> batches(12, {MakeBatch({.value_bytes = 90, .fill = 'f'})});
  WriteJob write = log->Stage(batches, LeaderEpoch(1), now).job.value();
  write.Run();
  EXPECT_TRUE(log->FinishWrite(std::move(write)).ok());
  const auto run = [&log](MaintenanceJob job) {
    job.Run();
    EXPECT_TRUE(log->FinishMaintenance(std::move(job)).ok());
  };
  run(log->DeleteRecordsBefore(Offset(4), log->end()).value());
  run(log->TakeMaintenance(now, log->end()).value());
  log->Close().Run();
  return ReadLogFiles(disk);
}

// ---- damage, and other logs' files ----

// Only the torn first segment shows that the later ones were never synced.
TEST(SealedLogTest, ACrashWhileRecoveryCutsEverySegmentLeavesNoDamage) {
  StoredReplica it;
  LogConfig config = StoredReplica::ConfigOf();
  config.keeps_behind_breaks = false;
  for (int i = 0; i < 18; ++i) ASSERT_TRUE(it.h.Append(StoredReplica::kBatch).ok());
  it.h.Drop();
  LogFiles torn = ReadLogFiles(it.disk);
  torn.at(SegmentPath(0)).clear();
  bool has_crashed = true;
  for (uint64_t operation = 1; has_crashed; ++operation) {
    for (uint64_t seed = 0; seed < 8; ++seed) {
      sim::SimFileSystem disk(seed);
      WriteLogFiles(disk, torn);
      ASSERT_TRUE(disk.SyncAll().ok());
      disk.SetCrashAfter(operation);
      has_crashed = !LogHarness(disk, config).Open().ok();
      ASSERT_EQ(has_crashed, disk.crashed());
      disk.SetCrashAfter(0);
      disk.Restart(seed == 0 ? sim::SimCrash::kProcessOnly : sim::SimCrash::kPowerLoss);
      LogHarness again(disk, config);
      ASSERT_TRUE(again.Open().ok());
      ASSERT_EQ(again.log().end(), Offset(0)) << "operation " << operation << ", seed " << seed;
    }
  }
}

// With that epoch, the log would win an election, and the other replicas would truncate theirs.
TEST(SealedLogTest, ARaisedEpochInTheLastBatchButOneDeletesNothing) {
  StoredReplica it;
  it.Write("111");
  it.h.Drop();
  ASSERT_TRUE(it.disk.FlipBit(SegmentPath(0), it.PositionOf(1) + 15, 2));
  it.Restart();
  EXPECT_EQ(it.log().last_epoch(), LeaderEpoch(1));
  EXPECT_EQ(it.Readable(), "1.1");
  EXPECT_FALSE(it.log().stats().has_set_aside);
}

TEST(SealedLogTest, ABadSectorFarIntoASegmentCostsOnlyItsBatch) {
  StoredReplica it;
  it.log().SetConfig(Salted());
  it.Write("11111111", {.value_bytes = 100'000});
  const std::vector<Buffer> copy = it.h.Read(Offset(6), 1)->batches_runs;
  ASSERT_TRUE(it.disk.BreakSector(SegmentPath(0), 650'000));
  EXPECT_EQ(it.Readable(), "111111.1");
  EXPECT_EQ(it.h.Read(Offset(0)).value().next_offset, Offset(6));
  MaintenanceJob scrub = it.log().damage().TakeScrub(Offset(0), Offset(8), SIZE_MAX, 0).value();
  scrub.Run();
  const ScrubResult found = *scrub.scrubbed();
  ASSERT_TRUE(it.log().FinishMaintenance(std::move(scrub)).ok() && found.damaged);
  ASSERT_EQ(RunJob(it.h, it.log().damage().RepairFrom(found, Bound(copy)).value()),
            absl::OkStatus());
  EXPECT_EQ(it.Readable(), "11111111");
}

TEST(SealedLogTest, TheNextMarkerDoesNotDecideForALostOne) {
  StoredReplica it;
  it.Write("11111");
  const ProducerPair producer = PairOf(1);
  absl::Status status;
  it.h.Stage(
      {DataOf(producer, 0, 1), AbortOf(producer, 1), DataOf(producer, 1, 2), CommitOf(producer, 2)},
      &status);
  ASSERT_TRUE(it.disk.FlipBit(SegmentPath(5), DataOf(producer, 0, 1).bytes.size() + 70, 0));
  it.Restart();
  it.log().damage().AcceptHoles();
  for (int life = 0; life < 2; ++life) {
    EXPECT_EQ(it.Readable(), "111111.11");
    const auto aborted =
        it.log().PlanRead(Offset(5), 1 << 20, Offset(9), /*lists_aborted=*/true)->Run();
    EXPECT_EQ(ReasonOf(aborted.status()), Reason::kCorruptLog);
    EXPECT_EQ(it.log().damage().PlanDamageSurvey(Offset(5))(),
              (DamagedRange{Offset(5), Offset(7)}));
    EXPECT_EQ(ReadCommitted(it.log(), Offset(7), Offset(9)), std::vector<int64_t>{7});
    ASSERT_TRUE(it.h.Close().ok() && it.h.Open().ok());
  }
}

TEST(SealedLogTest, NoFileOfAFormerTopicCounts) {
  for (const auto& [path, bytes] : FilesOfFormerTopic()) {
    for (const bool is_clean : {false, true}) {
      SCOPED_TRACE(testing::Message() << path << ", clean " << is_clean);
      StoredReplica it;
      it.Write("1111111111");
      ASSERT_TRUE(!is_clean || (it.h.Maintain().ok() && it.h.Close().ok()));
      WriteLogFiles(it.disk, {{path, bytes}});
      it.Restart();
      EXPECT_EQ(it.log().log_start(), Offset(0));
      EXPECT_EQ(it.Readable(), path == SegmentPath(0)   ? ".....11111"
                               : path == SegmentPath(5) ? "11111"
                                                        : "1111111111");
      EXPECT_TRUE(it.log().end() == Offset(10) || it.log().damage().is_cut());
    }
  }
}

TEST(SealedLogTest, AWholeDirectoryOfAFormerTopicIsRefused) {
  StoredReplica it;
  const LogFiles former = FilesOfFormerTopic();
  WriteLogFiles(it.disk, former);
  EXPECT_EQ(ReasonOf(it.h.Open()), Reason::kTopicIdMismatch);
  EXPECT_TRUE(ReadLogFiles(it.disk) == former);
}

// ---- seals ----

TEST(SealedLogTest, ARecordsValueDoesNotPassForABatch) {
  const auto wrap = [](const std::string& value) {
    BatchBuilder builder({});
    builder.Add(TimestampMs(1), std::nullopt, value);
    return builder.Build().value();
  };
  std::string plain = MakeBatch({});
  PatchBaseOffset(plain.data(), Offset(2));
  PatchLeaderEpoch(plain.data(), LeaderEpoch(1));
  const auto sealed = [&](uint32_t salt, uint64_t position) {
    const SealedHead head =
        SealBatch({TestPartition(), salt}, {{Offset(0)}, position}, *ParseBatchHeader(plain), {});
    return std::string(head.data(), head.size()) + plain.substr(head.size());
  };
  const uint64_t outer = StoredReplica::PositionOf(1);
  const uint64_t inner = outer + wrap(plain).find(plain);
  const std::pair<std::string, std::string> cases[] = {
      {plain, "1"},
      {sealed(0, inner), "1"},
      {sealed(kTestSalt, outer), "1"},
      {sealed(kTestSalt, inner), "1.1"},  // it takes both the salt and the place
  };
  for (const auto& [value, readable] : cases) {
    StoredReplica it;
    it.Write("1");
    ASSERT_TRUE(it.h.Append(wrap(value)).ok());
    ASSERT_TRUE(it.disk.Damage(SegmentPath(0), outer, std::string(inner - outer, '\0')));
    it.Restart();
    EXPECT_EQ(it.Readable(), readable);
  }
}

TEST(SealedLogTest, ADirectoryMovesToABrokerWithAnotherSalt) {
  for (const std::string lost : {"", kHistoryPath, "topic-3/checkpoint"}) {
    SCOPED_TRACE(lost);
    StoredReplica from, to(kTestSalt + 1);
    from.Write("111222");
    ASSERT_TRUE(from.h.Maintain().ok());
    from.Write("23");
    LogFiles files = ReadLogFiles(from.disk);
    files.erase(lost);
    WriteLogFiles(to.disk, files);
    to.Restart();
    ASSERT_EQ(to.Readable(), "11122223");
    ASSERT_TRUE(to.h.Truncate(Offset(4)).ok());
    to.Restart();
    to.Write("444");
    to.Restart();
    EXPECT_EQ(to.Readable(), "1112444");
    EXPECT_FALSE(to.log().damage().is_cut() || HasAside(to.disk));
  }
}

TEST(SealedLogTest, BatchesWhoseSaltIsLostAreSetAside) {
  for (const std::string_view epochs : {"1", "111"}) {
    StoredReplica from, to(kTestSalt + 1);
    from.Write(epochs);
    ASSERT_TRUE(from.disk.Remove(kHistoryPath).ok());
    WriteLogFiles(to.disk, ReadLogFiles(from.disk));
    to.Restart();
    EXPECT_EQ(to.Readable(), "");
    EXPECT_TRUE(to.log().damage().is_cut());
    EXPECT_EQ(HasAside(to.disk), epochs.size() > 1) << "a single one looks just like a damaged one";
  }
}

// ---- the history ----

TEST(SealedLogTest, TheHistoryNamesTheEpochsOfAHole) {
  StoredReplica it;
  it.Write("11111123344");
  const std::vector<EpochStart> epochs = it.log().epochs();
  ASSERT_TRUE(it.disk.Remove(SegmentPath(5)).ok());
  it.Restart();
  EXPECT_EQ(it.log().epochs(), epochs);
  ASSERT_TRUE(it.log().damage().holes().at(0).is_named);
  StoredReplica deposed;
  deposed.Write("1111122222");
  EXPECT_EQ(
      ReasonOf(RunJob(
          it.h,
          it.log().damage().FillHole(0, Bound(deposed.h.Read(Offset(5))->batches_runs)).value())),
      Reason::kCorruptLog);
}

TEST(SealedLogTest, AHistoryThatIsLostOlderOrAnotherReplicasCostsNothing) {
  StoredReplica older, other(kTestSalt + 1);
  older.Write("1122");
  other.Write("1113334");
  for (const LogFiles& instead : {LogFiles(), older.Copy(kHistoryPath), other.Copy(kHistoryPath)}) {
    for (const bool is_clean : {false, true}) {
      StoredReplica it;
      it.Write("1122");
      ASSERT_TRUE(it.h.Truncate(Offset(2)).ok());
      it.Write("13334");
      ASSERT_TRUE((!is_clean || it.h.Close().ok()) && it.disk.Remove(kHistoryPath).ok());
      WriteLogFiles(it.disk, instead);
      it.Restart();
      EXPECT_EQ(it.Readable(), "1113334");
      EXPECT_FALSE(it.log().damage().is_cut() || HasAside(it.disk));
      it.Write("4");
      HistoryEnd end;
      const LogHistory stored = DecodeHistory(ReadLogFiles(it.disk).at(kHistoryPath), &end).value();
      EXPECT_EQ(stored.epochs.entries(), it.log().epochs());
      EXPECT_EQ(stored.key.salt, kTestSalt);
    }
  }
}

TEST(SealedLogTest, AnOlderCopyOfASegmentLeavesAHole) {
  for (const bool has_history : {true, false}) {
    StoredReplica it;
    it.Write("11111");
    const LogFiles older = it.Copy(SegmentPath(0));
    ASSERT_TRUE(it.h.Truncate(Offset(3)).ok());
    it.Write("2222");
    WriteLogFiles(it.disk, older);
    EXPECT_EQ(it.Readable(), "111..22");
    ASSERT_TRUE(has_history || it.disk.Remove(kHistoryPath).ok());
    it.Restart();
    // A seal names only its own predecessor.
    EXPECT_EQ(it.log().damage().holes().at(0).from, Offset(has_history ? 3 : 4));
    EXPECT_EQ(it.log().end(), Offset(7));
  }
}

// The history is as old as the segment, so only the repaired batch's seal can tell.
TEST(SealedLogTest, NoRepairContinuesAReplacedBatchOfAnOlderDirectory) {
  for (const bool is_hole : {false, true}) {
    SCOPED_TRACE(is_hole);
    StoredReplica it;
    it.Write("111");
    const LogFiles older = ReadLogFiles(it.disk);
    ASSERT_TRUE(it.h.Truncate(Offset(2)).ok());
    it.Write("222");
    const std::vector<Buffer> copy = it.h.Read(Offset(3), 1)->batches_runs;
    ASSERT_TRUE(it.disk.FlipBit(SegmentPath(0), it.PositionOf(3) + 100, 0));
    if (is_hole) it.Restart();
    WriteLogFiles(it.disk, older);
    if (is_hole) {
      ASSERT_EQ(RunJob(it.h, it.log().damage().FillHole(0, Bound(copy)).value()), absl::OkStatus());
    } else {
      MaintenanceJob scrub = it.log().damage().TakeScrub(Offset(3), Offset(4), SIZE_MAX, 0).value();
      scrub.Run();
      const ScrubResult found = *scrub.scrubbed();
      ASSERT_TRUE(it.log().FinishMaintenance(std::move(scrub)).ok() && found.damaged);
      ASSERT_EQ(RunJob(it.h, it.log().damage().RepairFrom(found, Bound(copy)).value()),
                absl::OkStatus());
    }
    it.Restart();
    ASSERT_EQ(it.log().end(), Offset(4));
    ASSERT_EQ(it.log().damage().holes().size(), 1u) << "the replaced batch is back";
    EXPECT_EQ(it.log().damage().holes()[0].from, Offset(2));
  }
}

TEST(SealedLogTest, TheRemainsOfItsSmallFilesProveWhoseLogItIs) {
  constexpr size_t kIdEnd = kFrameHeaderBytes + 20;
  for (const std::string path : {kHistoryPath, "topic-3/topic-id"}) {
    for (const size_t size : {kIdEnd - 1, kIdEnd}) {
      StoredReplica it;
      it.Write("1");
      it.h.Drop();
      const std::string remains = ReadLogFiles(it.disk).at(path).substr(0, size);
      ASSERT_TRUE(it.disk.Remove(kHistoryPath).ok() && it.disk.Remove("topic-3/topic-id").ok());
      WriteLogFiles(it.disk, {{path, remains}});
      it.disk.Damage(SegmentPath(0), 0, std::string(kSealedHeadBytes, '\0'));
      const LogIdentity other{"topic-3", TestPartition(4)};
      EXPECT_FALSE(PartitionLog::Open(it.disk, other, it.ConfigOf(), it.h.now).ok());
      EXPECT_EQ(it.h.Open().ok(), size == kIdEnd) << path << " with " << size << " bytes";
    }
  }
}

TEST(SealedLogTest, TheHistoryDoesNotKeepTheEpochsOfDeletedRecords) {
  StoredReplica it;
  for (int32_t epoch = 0; epoch <= kAppendedEpochsMax + 1; ++epoch) {
    ASSERT_TRUE(it.h.DeleteRecords(it.log().end()).ok());
    ASSERT_TRUE(it.h.Append(BatchSpec(), LeaderEpoch(epoch)).ok());
  }
  EXPECT_LT(it.disk.Stat(kHistoryPath)->size, 100u);
}

// ---- logs from before seals ----

// Puts Kafka's bytes in place of the first batches, and adds small files that have no seal.
void RemoveSeals(StoredReplica& it, int batches) {
  ASSERT_TRUE(it.h.Maintain().ok());
  LogFiles files = ReadLogFiles(it.disk);
  const std::vector<std::string> sent = it.h.ReadBatches(Offset(0)).value();
  for (int i = 0; i < batches; ++i) {
    const std::string& batch = sent[static_cast<size_t>(i)];
    files.at(SegmentPath(i - i % 5)).replace(it.PositionOf(i % 5), batch.size(), batch);
  }
  std::string& checkpoint = files.at("topic-3/checkpoint");
  checkpoint = UnsealFrame({TestPartition()}, checkpoint);
  files["topic-3/log-start"] = EncodeLogStart(Offset(1));
  it.h.Drop();
  WriteLogFiles(it.disk, files);
}

void RewriteHistory(StoredReplica& it, Offset sealed_from, Offset plain_start) {
  HistoryEnd end;
  LogHistory history = DecodeHistory(ReadLogFiles(it.disk).at(kHistoryPath), &end).value();
  history.key.sealed_from = sealed_from;
  history.plain_start = plain_start;
  WriteLogFiles(it.disk, {{kHistoryPath, EncodeHistory(history, &end)}});
}

// It has begun to seal at offset 2, or it has never sealed, and so has no history.
TEST(SealedLogTest, AnUnconvertedLogDoesNotOpenAndIsNotChanged) {
  for (const bool has_history : {true, false}) {
    for (const bool is_aside : {false, true}) {
      SCOPED_TRACE(testing::Message() << "history " << has_history << ", aside " << is_aside);
      StoredReplica it;
      it.Write("1111122");
      ASSERT_NO_FATAL_FAILURE(RemoveSeals(it, has_history ? 2 : 7));
      RewriteHistory(it, Offset(2), Offset(1));
      ASSERT_TRUE(has_history || it.disk.Remove(kHistoryPath).ok());
      const LogFiles before = ReadLogFiles(it.disk);
      const uint64_t operations = it.disk.operation_count();
      LogConfig config = it.ConfigOf();
      config.is_aside = is_aside;
      // A read error that passes must not make the first batch look damaged.
      if (!has_history) it.disk.FailNext(sim::SimDiskOperation::kRead, 2, SegmentPath(0));
      const absl::Status opened = LogHarness(it.disk, config).Open();
      EXPECT_EQ(ReasonOf(opened), Reason::kCorruptLog);
      EXPECT_NE(std::string(opened.message()).find("an earlier version's format"),
                std::string::npos)
          << opened;
      EXPECT_EQ(it.disk.operation_count(), operations);
      EXPECT_TRUE(ReadLogFiles(it.disk) == before);
    }
  }
}

// A log that has had seals from its first batch on needs no conversion.
TEST(SealedLogTest, AConvertedLogOpensAndKeepsWhereItsOwnSealsBegin) {
  for (const auto& [sealed_from, plain_start] : {std::pair(5, -1), std::pair(0, 0)}) {
    StoredReplica it;
    it.Write("1111122");
    RewriteHistory(it, Offset(sealed_from), Offset(plain_start));
    for (const std::string_view epochs : {"1111122", "11111223"}) {
      it.Restart();
      EXPECT_EQ(it.Readable(), epochs);
      EXPECT_EQ(it.log().compactor().as_fed_from(), Offset(sealed_from));
      it.Write("3");
    }
  }
}

TEST(SealedLogTest, InAConvertedLogWhatHasNoSealIsDamage) {
  StoredReplica it;
  it.Write("1111122");
  ASSERT_NO_FATAL_FAILURE(RemoveSeals(it, 2));
  RewriteHistory(it, Offset(2), Offset(-1));
  it.Restart();
  EXPECT_EQ(it.log().log_start(), Offset(0));
  EXPECT_EQ(it.log().recovery_point(), Offset(0));
  EXPECT_EQ(it.Readable(), "..11122");
}

// ---- the salt ----

// Neither a history nor the data directory has this compacted log's salt.
struct WithoutStoredSalt : StoredReplica {
  WithoutStoredSalt() {
    Write("111111111111");
    EXPECT_TRUE(h.Maintain().ok() && disk.Remove(kHistoryPath).ok() && disk.Remove(kSaltFile).ok());
    Restart();
    LogConfig config = log().config();
    config.compact = true;
    config.min_cleanable_dirty_ratio = 0;
    log().SetConfig(config);
  }
};

TEST(SealedLogTest, NoCheckpointHasASaltThatTheDirectoryLacks) {
  StoredReplica it;
  ASSERT_EQ(RunJob(it.h, it.log().ResetTo(Offset(5), it.h.now, Cause::kElsewhere).value()),
            absl::OkStatus());
  ASSERT_TRUE(it.h.Close().ok());
  EXPECT_EQ(ReadSalt(it.disk).value_or(0), kTestSalt);
}

TEST(SealedLogTest, ALookAtACopyThatIsSetAsideLeavesTheDirectorysSalt) {
  StoredReplica it;
  it.Write("112");
  ASSERT_TRUE(RunJob(it.h, it.log().KeepAside(Offset(0))).ok());
  const Aside aside = ListAside(it.disk).value();
  ASSERT_EQ(aside.logs.size(), 1u);
  // So that the next look finds it incomplete, and stores a checkpoint again.
  for (const std::string_view name : {kHistoryFile, kCleanCheckpointFile}) {
    ASSERT_TRUE(it.disk.Remove(Cat(aside.logs[0].directory, "/", name)).ok());
  }
  ASSERT_TRUE(ListAside(it.disk).ok());
  EXPECT_EQ(ReadSalt(it.disk).value(), kTestSalt);
}

TEST(SealedLogTest, ALogThatCannotStoreTheSaltDoesNotCompactAndStaysUsable) {
  WithoutStoredSalt it;
  const LogFiles before = ReadLogFiles(it.disk);
  it.disk.SetCapacity(0);
  EXPECT_EQ(ReasonOf(it.h.Compact()), Reason::kStorageFull);
  EXPECT_TRUE(ReadLogFiles(it.disk) == before);
  EXPECT_TRUE(it.log().health().ok());
}

TEST(SealedLogTest, ACompactionBeforeTheSaltIsStoredSurvivesACrashAtAnyPoint) {
  for (uint64_t operations = 1;; ++operations) {
    WithoutStoredSalt it;
    it.disk.SetCrashAfter(operations);
    it.h.Compact().IgnoreError();
    const bool has_crashed = it.disk.crashed();
    it.h.Drop();
    it.disk.Restart(sim::SimCrash::kProcessOnly);
    // As a start does.
    LogHarness next(it.disk, it.ConfigOf(ReadSalt(it.disk).value_or(1)));
    ASSERT_TRUE(next.Open().ok()) << operations;
    EXPECT_TRUE(next.log().damage().holes().empty()) << operations;
    EXPECT_EQ(next.log().end(), Offset(12)) << operations;
    EXPECT_TRUE(next.Read(Offset(0), 1 << 20).ok()) << operations;
    if (!has_crashed) {
      EXPECT_TRUE(ReadSalt(it.disk).ok()) << "nothing was compacted";
      break;
    }
  }
}

}  // namespace
}  // namespace catamaran::storage
