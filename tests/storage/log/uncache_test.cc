// Which bytes a checkpoint or a scrub takes out of the page cache.
#include "gtest/gtest.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/other_file_system.h"

namespace catamaran::storage {
namespace {

class UncacheWatch final : public OtherFileSystem {
 public:
  explicit UncacheWatch(sim::SimFileSystem* disk) : OtherFileSystem(disk, /*reliable=*/true) {}

  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode mode) override {
    CATAMARAN_ASSIGN_OR_RETURN(auto file, OtherFileSystem::Open(path, mode));
    return std::make_shared<Watched>(std::move(file), &uncached);
  }

  uint64_t uncached = 0;

 private:
  struct Watched final : File {
    Watched(std::shared_ptr<File> inner, uint64_t* bytes) : file(std::move(inner)), sum(bytes) {}
    absl::Status WriteAt(uint64_t at, std::span<const std::string_view> parts) override {
      return file->WriteAt(at, parts);
    }
    absl::StatusOr<size_t> ReadAt(uint64_t at, char* into, size_t length) override {
      return file->ReadAt(at, into, length);
    }
    absl::Status SyncData() override { return file->SyncData(); }
    absl::Status Truncate(uint64_t size) override { return file->Truncate(size); }
    absl::Status Allocate(uint64_t size) override { return file->Allocate(size); }
    absl::StatusOr<uint64_t> Size() override { return file->Size(); }
    void StartWriteback(uint64_t, uint64_t) override {}
    void Uncache(uint64_t end) override { *sum += end; }

    std::shared_ptr<File> file;
    uint64_t* sum;
  };
};

// Of a log with 18 MiB.
uint64_t UncachedMebibytes(bool expects_readers, bool compact) {
  sim::SimFileSystem disk(1);
  UncacheWatch watch(&disk);
  Journal journal(watch, Random(1));
  LogConfig config;
  config.compact = compact;
  LogHarness harness(journal, config);
  EXPECT_TRUE(harness.Open().ok());
  std::vector<StageRequest> requests;
  for (int i = 0; i < 36; ++i) requests.push_back({MakeBatch({.value_bytes = 512 << 10}), {}});
  WriteJob job = *harness.log().Stage(std::move(requests), LeaderEpoch(1), harness.now).job;
  job.Run();
  EXPECT_TRUE(harness.log().FinishWrite(std::move(job), expects_readers).ok());
  harness.log().OnClockStep(harness.now, 1);  // makes a checkpoint due
  EXPECT_TRUE(harness.Maintain().ok());
  return watch.uncached >> 20;
}

TEST(UncacheTest, OnlyALogThatNobodyReadsGivesUpAllButItsEnd) {
  EXPECT_EQ(UncachedMebibytes(/*expects_readers=*/false, /*compact=*/false), 2u);
  EXPECT_EQ(UncachedMebibytes(/*expects_readers=*/true, /*compact=*/false), 0u);
  EXPECT_EQ(UncachedMebibytes(/*expects_readers=*/false, /*compact=*/true), 0u);
}

TEST(UncacheTest, AScrubReadsEachSegmentFromTheDisk) {
  sim::SimFileSystem disk(1);
  UncacheWatch watch(&disk);
  LogHarness harness(watch);
  ASSERT_TRUE(harness.Open().ok());
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(harness.Append(BatchSpec()).ok());
  ASSERT_TRUE(harness.DeleteRecords(Offset(1)).ok());
  for (const int64_t from : {1, 2, 3}) {
    MaintenanceJob step = harness.log().damage().TakeScrub(Offset(from), Offset(4), 1, 0).value();
    step.Run();
    ASSERT_TRUE(harness.log().FinishMaintenance(std::move(step)).ok());
    EXPECT_EQ(watch.uncached, static_cast<uint64_t>(harness.log().stats().size_bytes));
  }
}

}  // namespace
}  // namespace catamaran::storage
