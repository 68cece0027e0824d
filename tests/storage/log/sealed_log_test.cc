// What a log's seals and history prove, when its files are damaged, older, lost or another log's.
#include <string>
#include <vector>

#include "base/text.h"
#include "gtest/gtest.h"
#include "storage/aside.h"
#include "storage/log/history_file.h"
#include "storage/salt.h"
#include "storage/segment/binding.h"
#include "storage/segment/checkpoint_file.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_forms.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::storage {
namespace {

constexpr char kHistoryPath[] = "topic-3/history";

// A replica with a disk of its own. Its batches have one record, and five fill a segment.
struct StoredReplica {
  static constexpr BatchSpec kBatch{.value_bytes = 100};

  explicit StoredReplica(LogForm its_form = LogForm::kSealed, uint32_t salt = kTestSalt)
      : form(its_form), h(disk, ConfigOf(form, salt)) {
    EXPECT_TRUE(h.Open().ok());
  }
  static LogConfig ConfigOf(LogForm form, uint32_t salt = kTestSalt) {
    LogConfig config = InForm(form, {.segment_bytes = 900,
                                     .index_interval_bytes = 1,
                                     .opens_damaged = true,
                                     .keeps_behind_breaks = true});
    config.salt = salt;
    return config;
  }
  static uint64_t PositionOf(int batch) { return MakeBatch(kBatch).size() * batch; }

  // A batch for each digit, which is its leader epoch.
  void Write(std::string_view epochs, const BatchSpec& batch = kBatch) {
    for (const char digit : epochs) {
      if (log().end() >= Offset(2)) MaybeUpgrade(form, h);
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

  const LogForm form;
  sim::SimFileSystem disk{1};
  LogHarness h;
};

// The files of a deleted topic with the same name, on the same broker. It has 12 batches, which are
// a little smaller, and its log starts at 4.
LogFiles FilesOfFormerTopic(LogForm form) {
  sim::SimFileSystem disk(1);
  const TimestampMs now(1'000'000);
  const LogIdentity former{"topic-3", {TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(3)}};
  const auto log = PartitionLog::Open(disk, former, StoredReplica::ConfigOf(form), now).value();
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

// ---- logs of any form ----

class AnyLogTest : public testing::TestWithParam<LogForm> {
 protected:
  StoredReplica it_{GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Forms, AnyLogTest, testing::ValuesIn(kLogForms),
                         testing::PrintToStringParamName());

// Only the torn first segment shows that the later ones were never synced.
TEST_P(AnyLogTest, ACrashWhileRecoveryCutsEverySegmentLeavesNoDamage) {
  LogConfig config = StoredReplica::ConfigOf(GetParam());
  config.keeps_behind_breaks = false;
  for (int i = 0; i < 18; ++i) ASSERT_TRUE(it_.h.Append(StoredReplica::kBatch).ok());
  it_.h.Drop();
  LogFiles torn = ReadLogFiles(it_.disk);
  torn.at(SegmentPath(0)).clear();
  torn.erase(SegmentPath(10, kBindSuffix));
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
TEST_P(AnyLogTest, ARaisedEpochInTheLastBatchButOneDeletesNothing) {
  it_.Write("111");
  it_.h.Drop();
  it_.disk.Remove(SegmentPath(0, kBindSuffix)).IgnoreError();  // it wasn't synced
  ASSERT_TRUE(it_.disk.FlipBit(SegmentPath(0), it_.PositionOf(1) + 15, 2));
  const std::string damaged = ReadLogFiles(it_.disk).at(SegmentPath(0));
  it_.Restart();
  EXPECT_EQ(it_.log().last_epoch(), LeaderEpoch(1));
  const bool is_plain = GetParam() == LogForm::kPlain;
  EXPECT_EQ(it_.Readable(), is_plain ? "1" : "1.1");
  ASSERT_EQ(it_.log().stats().has_set_aside, is_plain);
  if (!is_plain) return;
  EXPECT_TRUE(it_.log().is_cut());
  const std::string place = "aside/" + it_.disk.List("aside")->at(0).name + "/";
  EXPECT_EQ(ReadWholeFile(it_.disk, place + SegmentPath(0), 1 << 20).value(), damaged);
  EXPECT_TRUE(it_.disk.Stat(place + "topic-3/rival").ok());
}

TEST_P(AnyLogTest, ABadSectorFarIntoASegmentCostsOnlyItsBatch) {
  it_.log().SetConfig(InForm(GetParam()));
  it_.Write("11111111", {.value_bytes = 100'000});
  const std::vector<Buffer> copy = it_.h.Read(Offset(6), 1)->batches_runs;
  ASSERT_TRUE(it_.disk.BreakSector(SegmentPath(0), 650'000));
  EXPECT_EQ(it_.Readable(), "111111.1");
  EXPECT_EQ(it_.h.Read(Offset(0)).value().next_offset, Offset(6));
  MaintenanceJob scrub = it_.log().TakeScrub(Offset(0), Offset(8), SIZE_MAX, 0).value();
  scrub.Run();
  const ScrubResult found = *scrub.scrubbed();
  ASSERT_TRUE(it_.log().FinishMaintenance(std::move(scrub)).ok() && found.damaged);
  ASSERT_EQ(RunJob(it_.h, it_.log().RepairFrom(found, copy).value()), absl::OkStatus());
  EXPECT_EQ(it_.Readable(), "11111111");
}

TEST_P(AnyLogTest, ZeroedBindEntriesHideNoBatch) {
  it_.Write("1112222");
  ASSERT_TRUE(it_.h.Close().ok());
  for (const auto& [path, bytes] : ReadLogFiles(it_.disk)) {
    if (path.ends_with(kBindSuffix)) it_.disk.Damage(path, 0, std::string(bytes.size(), '\0'));
  }
  it_.Restart();
  EXPECT_EQ(it_.Readable(), "1112222");
}

TEST_P(AnyLogTest, TheNextMarkerDoesNotDecideForALostOne) {
  it_.Write("11111");
  const ProducerPair producer = PairOf(1);
  absl::Status status;
  it_.h.Stage(
      {DataOf(producer, 0, 1), AbortOf(producer, 1), DataOf(producer, 1, 2), CommitOf(producer, 2)},
      &status);
  ASSERT_TRUE(it_.disk.FlipBit(SegmentPath(5), DataOf(producer, 0, 1).bytes.size() + 70, 0));
  it_.Restart();
  it_.log().AcceptHoles();
  // A plain log's checkpoint has no field for it.
  for (int life = 0; life < (GetParam() == LogForm::kPlain ? 1 : 2); ++life) {
    EXPECT_EQ(it_.Readable(), "111111.11");
    const auto aborted =
        it_.log().PlanRead(Offset(5), 1 << 20, Offset(9), /*lists_aborted=*/true)->Run();
    EXPECT_EQ(ReasonOf(aborted.status()), Reason::kCorruptLog);
    EXPECT_EQ(it_.log().PlanDamageSurvey(Offset(5))(), (DamagedRange{Offset(5), Offset(7)}));
    EXPECT_EQ(ReadCommitted(it_.log(), Offset(7), Offset(9)), std::vector<int64_t>{7});
    ASSERT_TRUE(it_.h.Close().ok() && it_.h.Open().ok());
  }
}

TEST_P(AnyLogTest, NoFileOfAFormerTopicCounts) {
  const bool is_plain = GetParam() == LogForm::kPlain;
  for (const LogForm former : {LogForm::kPlain, LogForm::kSealed}) {
    for (const auto& [path, bytes] : FilesOfFormerTopic(former)) {
      // A plain log can't tell whose its other files are.
      if (is_plain && !path.ends_with(kLogSuffix) && !path.ends_with("topic-id")) continue;
      // Nor has it an entry that could refute a segment just behind its end.
      if (is_plain && path == SegmentPath(10)) continue;
      for (const bool is_clean : {false, true}) {
        SCOPED_TRACE(testing::Message() << former << " " << path << ", clean " << is_clean);
        StoredReplica it(GetParam());
        it.Write("1111111111");
        ASSERT_TRUE(!is_clean || (it.h.Maintain().ok() && it.h.Close().ok()));
        WriteLogFiles(it.disk, {{path, bytes}});
        it.Restart();
        EXPECT_EQ(it.log().log_start(), Offset(0));
        // The bind entries of other batches make its plain ones damaged.
        const bool is_refuted =
            GetParam() == LogForm::kUpgraded && path == SegmentPath(0, kBindSuffix);
        EXPECT_EQ(it.Readable(), is_refuted               ? "..11111111"
                                 : path == SegmentPath(0) ? ".....11111"
                                 : path == SegmentPath(5) ? "11111"
                                                          : "1111111111");
        EXPECT_TRUE(it.log().end() == Offset(10) || it.log().is_cut());
      }
    }
  }
}

TEST_P(AnyLogTest, AWholeDirectoryOfAFormerTopicIsRefused) {
  const LogFiles former = FilesOfFormerTopic(GetParam());
  WriteLogFiles(it_.disk, former);
  EXPECT_EQ(ReasonOf(it_.h.Open()), Reason::kTopicIdMismatch);
  EXPECT_TRUE(ReadLogFiles(it_.disk) == former);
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
    StoredReplica from, to(LogForm::kSealed, kTestSalt + 1);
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
    EXPECT_FALSE(to.log().is_cut() || HasAside(to.disk));
  }
}

TEST(SealedLogTest, BatchesWhoseSaltIsLostAreSetAside) {
  for (const std::string_view epochs : {"1", "111"}) {
    StoredReplica from, to(LogForm::kSealed, kTestSalt + 1);
    from.Write(epochs);
    ASSERT_TRUE(from.disk.Remove(kHistoryPath).ok());
    WriteLogFiles(to.disk, ReadLogFiles(from.disk));
    to.Restart();
    EXPECT_EQ(to.Readable(), "");
    EXPECT_TRUE(to.log().is_cut());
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
  ASSERT_TRUE(it.log().holes().at(0).is_named);
  StoredReplica deposed;
  deposed.Write("1111122222");
  EXPECT_EQ(
      ReasonOf(RunJob(it.h, it.log().FillHole(0, deposed.h.Read(Offset(5))->batches_runs).value())),
      Reason::kCorruptLog);
}

TEST(SealedLogTest, AHistoryThatIsLostOlderOrAnotherReplicasCostsNothing) {
  StoredReplica older, other(LogForm::kSealed, kTestSalt + 1);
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
      EXPECT_FALSE(it.log().is_cut() || HasAside(it.disk));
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
    EXPECT_EQ(it.log().holes().at(0).from, Offset(has_history ? 3 : 4));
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
      ASSERT_EQ(RunJob(it.h, it.log().FillHole(0, copy).value()), absl::OkStatus());
    } else {
      MaintenanceJob scrub = it.log().TakeScrub(Offset(3), Offset(4), SIZE_MAX, 0).value();
      scrub.Run();
      const ScrubResult found = *scrub.scrubbed();
      ASSERT_TRUE(it.log().FinishMaintenance(std::move(scrub)).ok() && found.damaged);
      ASSERT_EQ(RunJob(it.h, it.log().RepairFrom(found, copy).value()), absl::OkStatus());
    }
    it.Restart();
    ASSERT_EQ(it.log().end(), Offset(4));
    ASSERT_EQ(it.log().holes().size(), 1u) << "the replaced batch is back";
    EXPECT_EQ(it.log().holes()[0].from, Offset(2));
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
      EXPECT_FALSE(PartitionLog::Open(it.disk, other, it.ConfigOf(it.form), it.h.now).ok());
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

// ---- before the feature level ----

TEST(PlainLogTest, ItHasNothingThatAnEarlierReleaseCannotRead) {
  StoredReplica it(LogForm::kPlain), unsalted(LogForm::kPlain, 0);
  for (StoredReplica* each : {&it, &unsalted}) {
    for (const std::string_view epochs : {"111222", "333344", "455555"}) {
      each->Write(epochs);
      ASSERT_TRUE(each->h.Truncate(each->log().end() - 1).ok() && each->h.Maintain().ok());
      each->Restart();
    }
    ASSERT_TRUE(each->h.DeleteRecords(Offset(1)).ok() && each->h.Close().ok());
  }
  EXPECT_EQ(it.disk.List("")->size(), 1u);
  EXPECT_TRUE(ReadLogFiles(it.disk) == ReadLogFiles(unsalted.disk));
  it.Restart();
  std::string stored, sent;
  std::vector<std::string> small_files;
  for (const auto& [path, bytes] : ReadLogFiles(it.disk)) {
    if (!path.starts_with("topic-3/0")) small_files.push_back(path.substr(path.find('/') + 1));
    if (path.ends_with(kLogSuffix)) {
      stored += bytes;
    } else if (!path.ends_with(kBindSuffix)) {
      EXPECT_TRUE(DecodeFrame(FileKind{LoadBigEndian<uint16_t>(&bytes[4])}, bytes).ok()) << path;
    }
  }
  EXPECT_EQ(small_files,
            (std::vector<std::string>{"checkpoint", "checkpoint.clean", "log-start", "topic-id"}));
  const std::vector<std::string> batches = it.h.ReadBatches(Offset(1)).value();
  for (const std::string& batch : batches) sent += batch;
  EXPECT_TRUE(stored.substr(it.PositionOf(1)) == sent);
}

TEST(PlainLogTest, ATornFirstBindEntryDoesNotMakeItsSegmentAnotherLogs) {
  for (size_t written = 0; written < kBindEntryBytes; ++written) {
    StoredReplica it(LogForm::kPlain);
    it.Write("111111");
    ASSERT_TRUE(it.disk.Damage(SegmentPath(5, kBindSuffix), written,
                               std::string(kBindEntryBytes - written, '\0')));
    it.Restart();
    EXPECT_EQ(it.Readable(), "111111") << written;
  }
}

TEST(PlainLogTest, ItSealsOnlyFromItsNextWriteOnAndRewritesNothing) {
  StoredReplica it(LogForm::kUpgraded);
  it.Write("11");
  const LogFiles plain = ReadLogFiles(it.disk);
  MaybeUpgrade(it.form, it.h);
  ASSERT_TRUE(it.h.Maintain().ok());
  EXPECT_TRUE(ReadLogFiles(it.disk) == plain);
  it.Write("1111");
  const LogFiles upgraded = ReadLogFiles(it.disk);
  for (const auto& [path, bytes] : plain) EXPECT_TRUE(upgraded.at(path).starts_with(bytes)) << path;
  EXPECT_TRUE(IsSealedMagic(upgraded.at(SegmentPath(0))[it.PositionOf(2) + kMagicPosition]));
  EXPECT_FALSE(upgraded.contains(SegmentPath(5, kBindSuffix)));
  EXPECT_EQ(ReadSalt(it.disk).value(), kTestSalt);
}

// A plain log that seals from a write on which stores nothing, since it's a retry.
struct SealedByARetry : StoredReplica {
  SealedByARetry() : StoredReplica(LogForm::kPlain) {
    LogConfig config = log().config();
    config.compact = true;
    config.min_cleanable_dirty_ratio = 0;
    log().SetConfig(config);
    BatchSpec batch = kBatch;
    batch.producer = ProducerId(7);
    for (int i = 0; i < 12; ++i) {
      batch.sequence = Sequence(i);
      Write("1", batch);
    }
    EXPECT_TRUE(h.Maintain().ok());
    log().SetConfig(InForm(LogForm::kSealed, config));
    Write("1", batch);
    EXPECT_EQ(log().end(), Offset(12));
  }
};

TEST(PlainLogTest, NoCheckpointHasASaltThatTheDirectoryLacks) {
  SealedByARetry it;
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

TEST(PlainLogTest, ALogThatCannotStoreTheSaltDoesNotCompactAndStaysUsable) {
  SealedByARetry it;
  const LogFiles before = ReadLogFiles(it.disk);
  it.disk.SetCapacity(0);
  EXPECT_EQ(ReasonOf(it.h.Compact()), Reason::kStorageFull);
  EXPECT_TRUE(ReadLogFiles(it.disk) == before);
  EXPECT_TRUE(it.log().health().ok());
}

TEST(PlainLogTest, ACompactionBeforeTheFirstSealedWriteSurvivesACrashAtAnyPoint) {
  for (uint64_t operations = 1;; ++operations) {
    SealedByARetry it;
    it.disk.SetCrashAfter(operations);
    it.h.Compact().IgnoreError();
    const bool has_crashed = it.disk.crashed();
    it.h.Drop();
    it.disk.Restart(sim::SimCrash::kProcessOnly);
    // As a start does.
    LogHarness next(it.disk, it.ConfigOf(LogForm::kSealed, ReadSalt(it.disk).value_or(1)));
    ASSERT_TRUE(next.Open().ok()) << operations;
    EXPECT_TRUE(next.log().holes().empty()) << operations;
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
