// The store on RocksDB on the simulated disk: failed syncs and writes, full disks, flipped bits,
// missing files (invariants.md S3, S4, S7).
#include <algorithm>
#include <cstdio>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "gtest/gtest.h"
#include "tests/raft/store/store_history.h"

namespace catamaran::raft {
namespace {

using sim::SimCrash;
using sim::SimDiskOperation;

// A failed sync of a file or directory: nothing is acknowledged after it, reads go on, and after a
// restart of the process, whose page cache shows what the disk doesn't have, everything that is
// found is made durable before it's acted on.
void FailSyncAt(int step, SimDiskOperation operation) {
  SCOPED_TRACE("failed sync at step " + std::to_string(step));
  RocksSimFixture fixture(static_cast<uint64_t>(step));
  History history(fixture, 11, 2);
  ASSERT_TRUE(history.Run(step, 1'000));
  fixture.disk().FailNext(operation, 1, "raft");
  absl::Status failed;
  for (int i = 0; i < 200 && failed.ok(); ++i) failed = history.Step();
  ASSERT_EQ(ReasonOf(failed), Reason::kStorageFailed) << failed;
  LogWrite next;
  next.hard_state = HardState{history.acknowledged().hard_state.term + 5, std::nullopt};
  const absl::Status refused = history.store().Write(next);
  EXPECT_EQ(ReasonOf(refused), Reason::kStorageFailed) << refused;
  fixture.Settle();
  const auto readable = ObserveReadable(history.store(), history.acknowledged());
  ASSERT_TRUE(readable.ok()) << readable.status();
  EXPECT_EQ(*readable, history.acknowledged());
  history.Close();
  fixture.Settle();
  fixture.disk().Restart(SimCrash::kProcessOnly);
  const absl::Status opened = history.Open();
  ASSERT_TRUE(opened.ok()) << opened;
  history.Check();
  fixture.disk().Crash();
  history.Close();
  fixture.Settle();
  fixture.disk().Restart(SimCrash::kPowerLoss);
  const absl::Status again = history.Open();
  ASSERT_TRUE(again.ok()) << again;
  history.Check();
  EXPECT_FALSE(history.kept_unacknowledged());
}

TEST(StoreFaultTest, AFailedSyncOfAFileLatches) {
  for (int step = 0; step < 60; ++step) FailSyncAt(step, SimDiskOperation::kSync);
}

TEST(StoreFaultTest, AFailedSyncOfTheDirectoryLatches) {
  for (int step = 0; step < 20; ++step) FailSyncAt(step, SimDiskOperation::kSyncDirectory);
}

// A sync of a flush or a compaction fails, in the background, and would be retried with success.
TEST(StoreFaultTest, AFailedSyncInTheBackgroundLatches) {
  int latched = 0;
  for (int quiet_steps = 0; quiet_steps < 60; ++quiet_steps) {
    SCOPED_TRACE("after step " + std::to_string(quiet_steps));
    RocksSimFixture fixture(static_cast<uint64_t>(quiet_steps));
    History history(fixture, 17, 1);
    ASSERT_TRUE(history.Run(quiet_steps, 1'000));
    for (int i = 0; i < 60 && fixture.env().failed_syncs() == 0; ++i) {
      ASSERT_TRUE(history.StepOnly().ok());
      sim::SimDiskFaults faults;
      faults.sync_error = 1;
      fixture.disk().SetFaults(faults);
      fixture.Settle();
      fixture.disk().SetFaults({});
    }
    ASSERT_GT(fixture.env().failed_syncs(), 0u);
    EXPECT_EQ(fixture.env().failed_syncs(), 1u) << "a second sync reached the disk";
    LogWrite next;
    next.hard_state = HardState{history.acknowledged().hard_state.term + 5, std::nullopt};
    EXPECT_EQ(ReasonOf(history.store().Write(next)), Reason::kStorageFailed);
    ++latched;
    history.Close();
    fixture.Settle();
    fixture.disk().Restart(quiet_steps % 2 == 0 ? SimCrash::kPowerLoss : SimCrash::kProcessOnly);
    const absl::Status opened = history.Open();
    ASSERT_TRUE(opened.ok()) << opened;
    history.Check();
    EXPECT_FALSE(history.kept_unacknowledged());
  }
  EXPECT_EQ(latched, 60);
}

TEST(StoreFaultTest, AFailedWriteLatches) {
  for (int step = 0; step < 20; ++step) FailSyncAt(step, SimDiskOperation::kWrite);
}

// Little space is refused before anything is touched, and the store goes on when there is space.
TEST(StoreFaultTest, LittleSpaceIsRefusedAndResumed) {
  RocksSimFixture fixture;
  History history(fixture, 21, 2);
  ASSERT_TRUE(history.Run(30, 1'000));
  fixture.disk().SetCapacity(fixture.disk().used_bytes() + kStoreFreeBytesMin);
  const uint64_t operations = fixture.disk().operation_count();
  absl::Status full;
  for (int i = 0; i < 20 && full.ok(); ++i) full = history.Step();
  ASSERT_EQ(ReasonOf(full), Reason::kStorageFull) << full;
  EXPECT_EQ(fixture.disk().operation_count(), operations);
  EXPECT_EQ(*ObserveReadable(history.store(), history.acknowledged()), history.acknowledged());
  EXPECT_GT(history.store().stats().refused_full, 0u);
  fixture.disk().SetCapacity(sim::kSimDiskCapacityBytesDefault);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(history.Step().ok());
  EXPECT_EQ(history.store().stats().resumes, 1u);
  ASSERT_TRUE(history.Open().ok());
  history.Check();
}

// RocksDB itself meets the full disk, at any of its writes: quotas don't show as free space.
TEST(StoreFaultTest, AFullDiskIsRefusedAndResumed) {
  int refused = 0;
  for (uint64_t room = 0; room < 400'000; room += 9'000) {
    SCOPED_TRACE("room for " + std::to_string(room) + " bytes");
    RocksSimFixture fixture(room);
    fixture.env().PretendFree(uint64_t{1} << 40);
    History history(fixture, 31, 1);
    ASSERT_TRUE(history.Run(10, 1'000));
    fixture.disk().SetCapacity(fixture.disk().used_bytes() + room);
    absl::Status full;
    for (int i = 0; i < 200 && full.ok(); ++i) full = history.Step();
    ASSERT_EQ(ReasonOf(full), Reason::kStorageFull) << full;
    history.Refused();
    ++refused;
    EXPECT_EQ(*ObserveReadable(history.store(), history.acknowledged()), history.acknowledged());
    // Space comes back, for the same store or for the next start.
    fixture.disk().SetCapacity(sim::kSimDiskCapacityBytesDefault);
    if (room % 2 == 0) {
      for (int i = 0; i < 5; ++i) {
        const absl::Status stepped = history.Step();
        ASSERT_TRUE(stepped.ok()) << stepped;
      }
    } else {
      fixture.disk().Crash();
      history.Close();
      fixture.Settle();
      fixture.disk().Restart();
    }
    const absl::Status opened = history.Open();
    ASSERT_TRUE(opened.ok()) << opened;
    history.Check();
    EXPECT_FALSE(history.kept_unacknowledged()) << "what was refused is there";
  }
  EXPECT_GT(refused, 40);
}

// The disk stays full for a while, so that flushes, compactions and attempts to resume fail, too.
TEST(StoreFaultTest, ALastingLackOfSpaceIsNoFailure) {
  for (uint64_t seed = 0; seed < 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const ScopedQuota quota(seed % 2 == 0);
    RocksSimFixture fixture(seed);
    fixture.env().PretendFree(uint64_t{1} << 40);
    History history(fixture, seed, 1);
    ASSERT_TRUE(history.Run(10, 1'000));
    fixture.disk().SetCapacity(fixture.disk().used_bytes() + seed * 30'000);
    for (int i = 0, refused = 0; i < 200 && refused < 5; ++i) {
      const absl::Status stepped = history.Step();
      if (stepped.ok()) continue;
      ASSERT_EQ(ReasonOf(stepped), Reason::kStorageFull) << stepped;
      history.Refused();
      ++refused;
    }
    fixture.disk().SetCapacity(sim::kSimDiskCapacityBytesDefault);
    for (int i = 0; i < 20; ++i) {
      const absl::Status stepped = history.Step();
      ASSERT_TRUE(stepped.ok()) << stepped;
    }
    ASSERT_TRUE(history.Open().ok());
    history.Check();
  }
}

// Tables pile up until RocksDB stops writes, with an error that doesn't name the cause.
TEST(StoreFaultTest, CompactionsWithoutSpaceAreNoFailure) {
  RocksSimFixture fixture;
  const std::unique_ptr<LogStore> store = fixture.Open(TestIdentity(), true).value();
  const auto write = [&] {
    LogWrite next;
    next.hard_state = HardState{Term(1), std::nullopt};
    next.truncate_from = LogIndex(1);
    next.entries = {MakeEntry(1, 1, std::string(70'000, 'x'))};
    const absl::Status written = store->Write(next);
    fixture.Settle();
    return written;
  };
  fixture.env().SetFullForCompactions(true);
  absl::Status full;
  for (int i = 0; i < 100 && full.ok(); ++i) full = write();
  ASSERT_EQ(ReasonOf(full), Reason::kStorageFull) << full;
  fixture.env().SetFullForCompactions(false);
  fixture.Settle();
  EXPECT_TRUE(write().ok());
}

// A store that has one entry from each of its starts.
struct RestartedStore {
  absl::Status Restart() {
    store.reset();
    CATAMARAN_ASSIGN_OR_RETURN(store, fixture.Open(TestIdentity(), true));
    fixture.Settle();
    return absl::OkStatus();
  }
  void RestartAndWrite() {
    ASSERT_EQ(Restart(), absl::OkStatus());
    LogWrite next;
    next.hard_state = HardState{Term(1), std::nullopt};
    entries.push_back(
        MakeEntry(1, std::ssize(entries) + 1, absl::StrCat("entry ", entries.size())));
    next.entries = {entries.back()};
    ASSERT_TRUE(store->Write(next).ok());
  }
  int64_t Tables() {
    const std::vector<FileInfo> files = fixture.disk().List("raft").value();
    return std::count_if(files.begin(), files.end(),
                         [](auto& each) { return each.name.ends_with(".sst"); });
  }
  void ExpectAllEntries() {
    const auto read = store->ReadEntries(LogIndex(1), LogIndex(std::ssize(entries) + 1), SIZE_MAX);
    ASSERT_TRUE(read.ok()) << read.status();
    ASSERT_EQ(read->size(), entries.size());
    for (size_t i = 0; i < entries.size(); ++i) {
      EXPECT_EQ((*read)[i].payload.view(), entries[i].payload.view());
    }
  }

  RocksSimFixture fixture;
  std::unique_ptr<LogStore> store;
  std::vector<Entry> entries;
};

TEST(StoreFaultTest, RestartsDoNotPileUpTables) {
  RestartedStore it;
  for (int start = 0; start < 80; ++start) {
    it.RestartAndWrite();
    ASSERT_LT(it.Tables(), 35) << "start " << start;
  }
  it.ExpectAllEntries();
}

TEST(StoreFaultTest, APowerFailureWhileTablesAreMergedLosesNothing) {
  int merging = 0;
  for (RestartedStore probe; merging < 80; ++merging) {
    const int64_t before = merging == 0 ? 0 : probe.Tables();
    probe.RestartAndWrite();
    if (probe.Tables() < before - 8) break;
  }
  ASSERT_LT(merging, 80);
  bool has_crashed = true;
  for (uint64_t operation = 1; has_crashed; operation += 3) {
    SCOPED_TRACE(operation);
    RestartedStore it;
    for (int start = 0; start < merging; ++start) it.RestartAndWrite();
    it.store.reset();
    it.fixture.disk().SetCrashAfter(operation);
    it.Restart().IgnoreError();
    has_crashed = it.fixture.disk().crashed();
    it.fixture.disk().Crash();
    it.store.reset();
    it.fixture.Settle();
    it.fixture.disk().SetCrashAfter(0);
    it.fixture.disk().Restart(SimCrash::kPowerLoss);
    ASSERT_EQ(it.Restart(), absl::OkStatus());
    it.ExpectAllEntries();
  }
}

// A write that begins a new log is complete and synced when RocksDB notes the old log in its
// manifest.
TEST(StoreFaultTest, AWriteThatFindsNoSpaceInTheManifestIsUndone) {
  for (uint64_t seed = 0; seed < 10; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const ScopedQuota quota(seed % 2 == 0);
    RocksSimFixture fixture(seed);
    History history(fixture, seed, 1);
    ASSERT_TRUE(history.Run(5, 1'000));
    fixture.env().SetFullFor("MANIFEST");
    absl::Status full;
    for (int i = 0; i < 200 && full.ok(); ++i) full = history.Step();
    ASSERT_EQ(ReasonOf(full), Reason::kStorageFull) << full;
    history.Refused();
    fixture.env().SetFullFor("");
    const absl::Status resumed = history.store().RaiseStartCounter(7);
    ASSERT_TRUE(resumed.ok()) << resumed;
    ASSERT_TRUE(history.Open().ok());
    history.Check();
  }
}

// Each file in turn loses its end, from many positions on: by truncation, or to zeros.
TEST(StoreFaultTest, ALostEndOfAFileIsFoundOrHarmless) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    RocksSimFixture fixture(seed);
    History history(fixture, seed, seed % 2 == 0 ? 2 : 50);
    ASSERT_TRUE(history.Run(static_cast<int>(6 + seed * 2), seed % 3 == 0 ? 1'000 : 8));
    history.Close();
    fixture.Settle();
    RocksStoreOptions options;
    options.path = "raft";
    options.identity = TestIdentity();
    options.env = &fixture.env();
    const OpenedStore intact = InspectRocksLogStore(options).value();
    for (const std::vector<FileInfo> files = *fixture.disk().List("raft");
         const FileInfo& info : files) {
      const std::string path = "raft/" + info.name;
      const std::string bytes = ReadWholeFile(fixture.disk(), path, info.size).value();
      const std::shared_ptr<File> file = fixture.disk().Open(path, OpenMode::kCreate).value();
      const uint64_t parts = info.name.starts_with("MANIFEST") ? 40 : 4;
      for (uint64_t part = 0; part <= parts && info.size > 0; ++part) {
        const uint64_t kept = (info.size - 1) * part / parts;
        SCOPED_TRACE(
            absl::StrCat("seed ", seed, ": ", kept, " of ", info.size, " bytes of ", path));
        ASSERT_TRUE(file->Truncate(kept).ok());
        ASSERT_TRUE(file->Truncate((seed + part) % 2 == 0 ? info.size : kept).ok());
        if (const absl::StatusOr<OpenedStore> found = InspectRocksLogStore(options); found.ok()) {
          EXPECT_TRUE(
              found->hard_state == intact.hard_state && found->log.last() == intact.log.last() &&
              found->snapshot == intact.snapshot && found->start_counter == intact.start_counter &&
              found->peer_start_counters == intact.peer_start_counters)
              << "acknowledged writes are missing";
        } else {
          EXPECT_EQ(ReasonOf(found.status()), Reason::kCorruptLog) << found.status();
        }
        ASSERT_TRUE(file->WriteAt(0, bytes).ok());
      }
    }
  }
}

// A bit anywhere, also in the last write: the store says so, or nothing is wrong.
TEST(StoreFaultTest, AFlippedBitIsFoundOrHarmless) {
  int found = 0;
  int harmless = 0;
  for (uint64_t seed = 1; seed <= 120; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RocksSimFixture fixture(seed);
    History history(fixture, seed % 7, 3);
    ASSERT_TRUE(history.Run(41, 30));
    const StoreImage after = history.acknowledged();
    history.Close();
    fixture.Settle();
    std::vector<FileInfo> files = fixture.disk().List("raft").value();
    std::erase_if(files, [](const FileInfo& file) { return file.size == 0; });
    Random random(seed);
    const auto newest_log = std::find_if(files.rbegin(), files.rend(), [](const FileInfo& file) {
      return file.name.ends_with(".log");
    });
    const bool in_log = newest_log != files.rend() && random.OneIn(4);
    const FileInfo& file = in_log ? *newest_log : files[random.Below(files.size())];
    if (in_log) {
      const uint64_t from_end = 1 + random.Below(std::min<uint64_t>(file.size, 100));
      fixture.disk().FlipBit("raft/" + file.name, file.size - from_end, 5);
    } else {
      fixture.disk().FlipRandomBit("raft/" + file.name);
    }
    const uint64_t operations = fixture.disk().operation_count();
    auto opened = fixture.Open(TestIdentity(), false);
    if (!opened.ok()) {
      EXPECT_EQ(ReasonOf(opened.status()), Reason::kCorruptLog)
          << file.name << ": " << opened.status();
      EXPECT_EQ(fixture.disk().operation_count(), operations) << "a refusal has written";
      ++found;
      continue;
    }
    const auto image = Observe(**opened);
    if (!image.ok()) {  // in a block of what was deleted, which some reads pass over
      EXPECT_EQ(ReasonOf(image.status()), Reason::kCorruptLog) << image.status();
      EXPECT_TRUE(file.name.ends_with(".sst")) << file.name;
      ++found;
      continue;
    }
    EXPECT_EQ(*image, after) << file.name;
    ++harmless;
  }
  std::printf("%d found, %d harmless\n", found, harmless);
  EXPECT_GT(found, 20);
}

TEST(StoreFaultTest, AnOlderCopyOfTheStoreIsFound) {
  RocksFixture fixture;
  const std::string copy = fixture.path() + ".copy";
  ASSERT_TRUE(fixture.Open(TestIdentity(), true).ok());
  std::filesystem::copy(fixture.path(), copy);
  ASSERT_TRUE(fixture.Open(TestIdentity(), false).ok());
  std::filesystem::remove_all(fixture.path());
  std::filesystem::rename(copy, fixture.path());
  EXPECT_EQ(ReasonOf(fixture.Open(TestIdentity(), false).status()), Reason::kCorruptLog);
}

// Else the damage of the mark alone would cost a voter.
TEST(StoreFaultTest, AMarkThatIsDamagedOrOfAnotherDirectoryIsIgnored) {
  RocksSimFixture fixture;
  ASSERT_TRUE(fixture.Open(TestIdentity(), true).ok());
  const std::string mark = ReadWholeFile(fixture.disk(), ".raft.synced", 100).value();
  ASSERT_TRUE(fixture.disk().FlipBit(".raft.synced", mark.find(':') + 5, 0));
  EXPECT_TRUE(fixture.Open(TestIdentity(), false).ok());
  const std::string word = absl::StrCat(Uuid().ToString(), ":", std::string(19, '1'), "0");
  ASSERT_TRUE(
      WriteFileAtomically(fixture.disk(), ".raft.synced",
                          absl::StrCat(word, " ", absl::Hex(Crc32c(word), absl::kZeroPad8), "\n"))
          .ok());
  EXPECT_TRUE(fixture.Open(TestIdentity(), false).ok());
}

// The mark is durable before a write is acknowledged.
TEST(StoreFaultTest, DamageToTheLastWriteIsFoundAfterAPowerFailure) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    RocksSimFixture fixture(seed);
    History history(fixture, seed, 1'000);
    ASSERT_TRUE(history.Run(5, 1'000));
    fixture.disk().Crash();
    history.Close();
    fixture.disk().Restart(SimCrash::kPowerLoss);
    const std::vector<FileInfo> files = fixture.disk().List("raft").value();
    const auto log = std::find_if(files.rbegin(), files.rend(),
                                  [](const FileInfo& file) { return file.name.ends_with(".log"); });
    ASSERT_TRUE(fixture.disk().FlipBit("raft/" + log->name, log->size - 1, 0));
    EXPECT_EQ(ReasonOf(history.Open()), Reason::kCorruptLog) << "a damaged write was cut";
  }
}

// Each file in turn is gone.
TEST(StoreFaultTest, AMissingFileIsFoundOrHarmless) {
  std::set<std::string> harmless;
  for (size_t at = 0; at < 40; ++at) {
    RocksSimFixture fixture(5);
    History history(fixture, 3, 1);
    ASSERT_TRUE(history.Run(60, 1'000));
    history.Close();
    fixture.Settle();
    const std::vector<FileInfo> files = fixture.disk().List("raft").value();
    if (at >= files.size()) break;
    const std::string name = files[at].name;
    ASSERT_TRUE(fixture.disk().Remove("raft/" + name).ok());
    auto opened = fixture.Open(TestIdentity(), false);
    if (!opened.ok()) {
      EXPECT_EQ(ReasonOf(opened.status()), Reason::kCorruptLog) << name << ": " << opened.status();
      continue;
    }
    EXPECT_EQ(*Observe(**opened), history.acknowledged()) << name;
    harmless.insert(name.substr(0, name.find('-')));
  }
  for (const std::string& name : harmless) {
    EXPECT_TRUE(name == "IDENTITY" || name == "LOCK" || name == "OPTIONS" || name == "NEWEST_LOG")
        << name;
  }
}

}  // namespace
}  // namespace catamaran::raft
