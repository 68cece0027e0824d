#include "raft/store/rocks_log_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/wal_filter.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <array>
#include <cstdarg>
#include <cstdio>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/versions/rocksdb.h"
#include "raft/store/kv_log_store.h"
#include "raft/store/rocks_latched_files.h"
#include "raft/store/rocks_small_tables.h"
#include "raft/store/rocks_synced_mark.h"
#include "raft/store/store_errors.h"
#include "raft/store/wal_check.h"

namespace catamaran::raft {
namespace {

using rocksdb::IOOptions;
using rocksdb::IOStatus;

// By family: meta, entries, snapshots.
constexpr size_t kMemtableBytes[kStoreFamilies] = {size_t{1} << 20, size_t{4} << 20,
                                                   size_t{8} << 20};
// Flushes the family whose data is oldest, so that rarely written keys don't keep old logs.
constexpr uint64_t kWalBytesMax = uint64_t{16} << 20;
constexpr uint64_t kWalMemtablesMax = 4;  // for tests that set the memtable's size
constexpr int kMemtablesMax = 4;
constexpr size_t kBlockCacheBytes = size_t{4} << 20;
constexpr int kOpenFilesMax = 64;
constexpr int kBackgroundJobs = 2;
constexpr uint64_t kTableBytes = uint64_t{8} << 20;
constexpr uint64_t kManifestBytesMax = uint64_t{1} << 20;
constexpr size_t kWarningBytesMax = 512;

rocksdb::Slice ToSlice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }
std::string_view FromSlice(const rocksdb::Slice& bytes) { return {bytes.data(), bytes.size()}; }

// Combines these files with the threads and the clock of another Env.
class StoreEnv final : public rocksdb::EnvWrapper {
 public:
  StoreEnv(rocksdb::Env* threads, const std::shared_ptr<rocksdb::FileSystem>& files)
      : EnvWrapper(rocksdb::NewCompositeEnv(files)), threads_(threads) {
    file_system_ = files;
    system_clock_ = threads->GetSystemClock();
  }
  const char* Name() const override { return "CatamaranStoreEnv"; }
  void Schedule(void (*function)(void*), void* argument, Priority priority, void* tag,
                void (*unschedule)(void*)) override {
    threads_->Schedule(function, argument, priority, tag, unschedule);
  }
  int UnSchedule(void* tag, Priority priority) override {
    return threads_->UnSchedule(tag, priority);
  }
  unsigned int GetThreadPoolQueueLen(Priority priority) const override {
    return threads_->GetThreadPoolQueueLen(priority);
  }

 private:
  rocksdb::Env* const threads_;
};

// RocksDB's info log would be a separate, growing file. Only its warnings are useful.
class WarningLogger final : public rocksdb::Logger {
 public:
  explicit WarningLogger(std::function<void(std::string_view)> on_warning)
      : Logger(rocksdb::InfoLogLevel::WARN_LEVEL), on_warning_(std::move(on_warning)) {}
  using Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    if (!on_warning_) return;
    char line[kWarningBytesMax];
    const int length = std::vsnprintf(line, sizeof(line), format, arguments);
    if (length > 0) {
      on_warning_(std::string_view(line, std::min<size_t>(length, sizeof(line) - 1)));
    }
  }
  void LogHeader(const char*, va_list) override {}

 private:
  const std::function<void(std::string_view)> on_warning_;
};

// Turns off RocksDB's own resumption after a full disk, a thread that looks for space and flushes.
// RocksKv resumes instead, at the next write.
class NoResumption final : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status,
                            bool* automatic) override {
    *automatic = false;
  }
};

// Makes a recovery skip the writes after a sequence number.
struct ReplayLimit final : rocksdb::WalFilter {
  const char* Name() const override { return "CatamaranReplayLimit"; }
  WalProcessingOption LogRecord(const rocksdb::WriteBatch& batch, rocksdb::WriteBatch*,
                                bool*) const override {
    return FirstSequenceOf(batch.Data()) > last_sequence ? WalProcessingOption::kIgnoreCurrentRecord
                                                         : WalProcessingOption::kContinueProcessing;
  }
  uint64_t last_sequence = 0;
};

struct Machine {
  explicit Machine(const RocksStoreOptions& options)
      : latch(std::make_shared<SyncLatch>()),
        files(std::make_shared<LatchedFiles>(
            (options.env == nullptr ? rocksdb::Env::Default() : options.env)->GetFileSystem(),
            latch)),
        env(options.env == nullptr ? rocksdb::Env::Default() : options.env, files),
        logger(std::make_shared<WarningLogger>(options.on_warning)),
        cache(rocksdb::NewLRUCache(kBlockCacheBytes)),
        memtable_bytes(options.memtable_bytes) {}

  const std::shared_ptr<SyncLatch> latch;
  const std::shared_ptr<LatchedFiles> files;
  StoreEnv env;
  const std::shared_ptr<rocksdb::Logger> logger;
  const std::shared_ptr<rocksdb::Cache> cache;
  const size_t memtable_bytes;
};

rocksdb::DBOptions DatabaseOptions(Machine& machine) {
  rocksdb::DBOptions options;
  options.env = &machine.env;
  options.info_log = machine.logger;
  options.paranoid_checks = true;
  // CheckWal has already distinguished a torn tail from damage, so only an unsynced tail can be
  // left.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  options.track_and_verify_wals_in_manifest = true;  // a missing log file counts as damage
  options.max_open_files = kOpenFilesMax;
  options.max_file_opening_threads = 1;
  options.max_total_wal_size =
      machine.memtable_bytes > 0 ? kWalMemtablesMax * machine.memtable_bytes : kWalBytesMax;
  options.max_manifest_file_size = kManifestBytesMax;
  options.max_background_jobs = kBackgroundJobs;
  options.max_bgerror_resume_count = 0;
  options.listeners = {std::make_shared<NoResumption>()};
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

rocksdb::ColumnFamilyOptions FamilyOptions(size_t memtable_bytes,
                                           const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::ColumnFamilyOptions options;
  options.write_buffer_size = memtable_bytes;
  options.max_write_buffer_number = kMemtablesMax;
  options.compression = rocksdb::kNoCompression;  // small, or compressed by its writer
  options.target_file_size_base = kTableBytes;
  // Rewrites no data because of its age.
  options.ttl = 0;
  options.periodic_compaction_seconds = 0;
  // What RocksDB 7.8 writes by default. Newer ones have other defaults, and a store must open with
  // every build.
  options.level_compaction_dynamic_level_bytes = false;
  rocksdb::BlockBasedTableOptions table;
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  table.block_cache = cache;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

absl::Status InUseError(const std::string& path, const std::string& why) {
  return MakeError(Reason::kDirectoryInUse,
                   absl::StrCat("The store of the metadata quorum in ", path, " is already open: ",
                                why, ". Stop the other process, or use another directory."),
                   {{"path", path}});
}

absl::Status ToStatus(const std::string& path, const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  if (IsFull(status)) return StoreFullError(path);
  const std::string text = status.ToString();
  if (status.IsIOError() && !status.IsPathNotFound()) return StoreFailedError(path, text);
  return CorruptStoreError(text);
}

// For a call that writes. If a sync found no space, it counts as a failed sync: it's unknown what
// was written.
absl::Status ToWriteStatus(Machine& machine, const std::string& path,
                           const rocksdb::Status& status) {
  if (status.ok() || status.IsCorruption()) return ToStatus(path, status);
  const bool full = (IsFull(status) || machine.latch->lacked_space()) && !machine.latch->failed();
  return full ? StoreFullError(path) : StoreFailedError(path, status.ToString());
}

enum class Access : uint8_t { kRead, kWrite, kCreate };

class Database {
 public:
  Database() = default;
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  ~Database() { Close(); }

  // Recovers no write after `last_sequence` from the write-ahead logs.
  absl::Status Open(Machine& machine, const std::string& path, Access access,
                    uint64_t last_sequence = UINT64_MAX);
  void Close() {
    if (db_ == nullptr) return;
    for (rocksdb::ColumnFamilyHandle*& family : families_) {
      if (family != nullptr) db_->DestroyColumnFamilyHandle(family).PermitUncheckedError();
      family = nullptr;
    }
    db_->Close().PermitUncheckedError();
    db_.reset();
  }
  bool is_open() const { return db_ != nullptr; }
  rocksdb::DB& db() { return *db_; }
  // nullptr if creation was interrupted before this family was created.
  rocksdb::ColumnFamilyHandle* family(StoreFamily family) {
    return families_[static_cast<size_t>(family)];
  }

 private:
  ReplayLimit limit_;
  std::unique_ptr<rocksdb::DB> db_;
  std::array<rocksdb::ColumnFamilyHandle*, kStoreFamilies> families_{};
};

absl::Status Database::Open(Machine& machine, const std::string& path, Access access,
                            uint64_t last_sequence) {
  machine.latch->ForgetLackOfSpace();
  rocksdb::DBOptions options = DatabaseOptions(machine);
  limit_.last_sequence = last_sequence;
  options.wal_filter = &limit_;
  std::vector<std::string> names;
  if (access == Access::kRead) {
    const rocksdb::Status listed = rocksdb::DB::ListColumnFamilies(options, path, &names);
    CATAMARAN_RETURN_IF_ERROR(ToStatus(path, listed));
  }
  options.create_if_missing = access == Access::kCreate;
  options.create_missing_column_families = access == Access::kCreate;
  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  std::vector<StoreFamily> opened;
  for (const StoreFamily family :
       {StoreFamily::kMeta, StoreFamily::kEntries, StoreFamily::kSnapshots}) {
    const std::string name(FamilyName(family));
    const bool there = std::find(names.begin(), names.end(), name) != names.end();
    if (access == Access::kRead && !there) continue;
    const size_t memtable_bytes = machine.memtable_bytes > 0
                                      ? machine.memtable_bytes
                                      : kMemtableBytes[static_cast<size_t>(family)];
    descriptors.emplace_back(name, FamilyOptions(memtable_bytes, machine.cache));
    opened.push_back(family);
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  versions::OpenedRocksDb db = nullptr;
  const rocksdb::Status status =
      access == Access::kRead
          ? rocksdb::DB::OpenForReadOnly(options, path, descriptors, &handles, &db)
          : rocksdb::DB::Open(options, path, descriptors, &handles, &db);
  CATAMARAN_RETURN_IF_ERROR(access == Access::kRead ? ToStatus(path, status)
                                                    : ToWriteStatus(machine, path, status));
  db_ = std::unique_ptr<rocksdb::DB>(std::move(db));
  for (size_t i = 0; i < opened.size(); ++i) {
    families_[static_cast<size_t>(opened[i])] = handles[i];
  }
  return absl::OkStatus();
}

class RocksKv final : public Kv {
 public:
  RocksKv(std::shared_ptr<Machine> machine, const RocksStoreOptions& options)
      : machine_(std::move(machine)), path_(options.path), mark_(options) {}

  absl::Status Open(Access access) {
    CATAMARAN_RETURN_IF_ERROR(database_.Open(*machine_, path_, access));
    last_sequence_ = database_.db().GetLatestSequenceNumber();
    return absl::OkStatus();
  }
  // Without space, that waits for a later opening.
  absl::Status MergeTables() {
    if (!NeedSpace(0).ok()) return absl::OkStatus();
    return ToWriteStatus(*machine_, path_,
                         MergeSmallTables(db(), database_.family(StoreFamily::kEntries)));
  }
  rocksdb::DB& db() { return database_.db(); }
  SyncedMark& mark() { return mark_; }
  uint64_t last_sequence() const { return last_sequence_; }

  absl::Status Write(const KvBatch& batch) override;
  absl::StatusOr<std::optional<std::string>> Get(StoreFamily family, std::string_view key) override;
  absl::Status Scan(StoreFamily family, std::string_view from, const Visit& visit) override;
  absl::StatusOr<std::optional<std::pair<std::string, std::string>>> FindLast(
      StoreFamily family, std::string_view at) override;

 private:
  absl::Status NeedSpace(uint64_t bytes);
  absl::Status Resume();
  // nullptr if the family doesn't exist.
  absl::StatusOr<std::unique_ptr<rocksdb::Iterator>> Iterate(StoreFamily family);

  const std::shared_ptr<Machine> machine_;
  const std::string path_;
  SyncedMark mark_;
  Database database_;
  uint64_t last_sequence_ = 0;  // of the last write that succeeded
  bool full_ = false;           // RocksDB itself found the disk full and accepts no writes
};

absl::Status RocksKv::NeedSpace(uint64_t bytes) {
  uint64_t free_bytes = 0;
  const IOStatus status = machine_->files->GetFreeSpace(path_, IOOptions(), &free_bytes, nullptr);
  if (!status.ok()) return StoreFailedError(path_, status.ToString());
  return free_bytes < kStoreFreeBytesMin + bytes ? StoreFullError(path_) : absl::OkStatus();
}

// After a failed write, RocksDB accepts no others. Opening it again recovers the acknowledged
// writes and removes the rejected one. That one can be complete, if RocksDB lacked the space for
// its manifest afterwards.
absl::Status RocksKv::Resume() {
  database_.Close();
  CATAMARAN_RETURN_IF_ERROR(database_.Open(*machine_, path_, Access::kWrite, last_sequence_));
  if (database_.db().GetLatestSequenceNumber() != last_sequence_) {
    return CorruptStoreError("after a full disk it holds other writes than it has acknowledged");
  }
  full_ = false;
  return absl::OkStatus();
}

absl::Status RocksKv::Write(const KvBatch& batch) {
  // Needed twice: in the log, and again when it's flushed.
  CATAMARAN_RETURN_IF_ERROR(NeedSpace(2 * batch.bytes()));
  if (full_) CATAMARAN_RETURN_IF_ERROR(Resume());
  rocksdb::WriteBatch steps(batch.bytes() + 64 * batch.steps().size());
  for (const KvStep& step : batch.steps()) {
    rocksdb::ColumnFamilyHandle* family = database_.family(step.family);
    rocksdb::Status added;
    switch (step.kind) {
      case KvStep::Kind::kPut:
        added = steps.Put(family, step.key, step.value);
        break;
      case KvStep::Kind::kDelete:
        added = steps.Delete(family, step.key);
        break;
      case KvStep::Kind::kDeleteRange:
        added = steps.DeleteRange(family, step.key, step.value);
        break;
    }
    CATAMARAN_CHECK(added.ok(), added.ToString());
  }
  rocksdb::WriteOptions options;
  options.sync = true;
  const absl::Status status =
      ToWriteStatus(*machine_, path_, database_.db().Write(options, &steps));
  if (!status.ok()) {
    full_ = ReasonOf(status) == Reason::kStorageFull;
    return status;
  }
  last_sequence_ = database_.db().GetLatestSequenceNumber();
  const IOStatus marked = mark_.Write(*machine_->latch, last_sequence_);
  return marked.ok() ? absl::OkStatus() : StoreFailedError(path_, marked.ToString());
}

absl::StatusOr<std::unique_ptr<rocksdb::Iterator>> RocksKv::Iterate(StoreFamily family) {
  // Happens only while resuming a full store fails.
  if (!database_.is_open()) return StoreFullError(path_);
  if (database_.family(family) == nullptr) return std::unique_ptr<rocksdb::Iterator>();
  rocksdb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  return std::unique_ptr<rocksdb::Iterator>(
      database_.db().NewIterator(options, database_.family(family)));
}

absl::StatusOr<std::optional<std::string>> RocksKv::Get(StoreFamily family, std::string_view key) {
  if (!database_.is_open()) return StoreFullError(path_);
  if (database_.family(family) == nullptr) return std::nullopt;
  std::string value;
  const rocksdb::Status status =
      database_.db().Get(rocksdb::ReadOptions(), database_.family(family), ToSlice(key), &value);
  if (status.IsNotFound()) return std::nullopt;
  CATAMARAN_RETURN_IF_ERROR(ToStatus(path_, status));
  return value;
}

absl::Status RocksKv::Scan(StoreFamily family, std::string_view from, const Visit& visit) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::unique_ptr<rocksdb::Iterator> at, Iterate(family));
  if (at == nullptr) return absl::OkStatus();
  for (at->Seek(ToSlice(from)); at->Valid(); at->Next()) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool more,
                               visit(FromSlice(at->key()), FromSlice(at->value())));
    if (!more) return absl::OkStatus();
  }
  return ToStatus(path_, at->status());
}

absl::StatusOr<std::optional<std::pair<std::string, std::string>>> RocksKv::FindLast(
    StoreFamily family, std::string_view at_most) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::unique_ptr<rocksdb::Iterator> at, Iterate(family));
  if (at == nullptr) return std::nullopt;
  at->SeekForPrev(ToSlice(at_most));
  if (at->Valid()) return std::make_pair(at->key().ToString(), at->value().ToString());
  CATAMARAN_RETURN_IF_ERROR(ToStatus(path_, at->status()));
  return std::nullopt;
}

absl::StatusOr<std::vector<std::string>> FilesIn(Machine& machine, const std::string& path) {
  std::vector<std::string> names;
  const IOStatus status = machine.files->GetChildren(path, IOOptions(), &names, nullptr);
  CATAMARAN_RETURN_IF_ERROR(ToStatus(path, status));
  std::erase_if(names, [](const std::string& name) { return name == "." || name == ".."; });
  return names;
}

// Checks that a directory without CURRENT has only files that an interrupted creation leaves.
// RocksDB would take it for a new database and remove everything else.
absl::Status CheckIsNew(Machine& machine, const std::string& path) {
  if (machine.files->FileExists(path, IOOptions(), nullptr).IsNotFound()) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<std::string> names, FilesIn(machine, path));
  for (const std::string& name : names) {
    const bool harmless = name == "LOCK" || name == "IDENTITY" || name == "MANIFEST-000001" ||
                          name.ends_with(".dbtmp") || name == "lost+found";
    if (!harmless) {
      return CorruptStoreError(absl::StrCat(path, "/CURRENT is missing but ", name, " is there"));
    }
  }
  return absl::OkStatus();
}

absl::Status MakeDirectory(Machine& machine, const std::string& path) {
  CATAMARAN_RETURN_IF_ERROR(
      ToStatus(path, machine.files->CreateDirIfMissing(path, IOOptions(), nullptr)));
  const std::string parent = ParentOf(path) + ".";
  std::unique_ptr<rocksdb::FSDirectory> directory;
  CATAMARAN_RETURN_IF_ERROR(
      ToStatus(path, machine.files->NewDirectory(parent, IOOptions(), &directory, nullptr)));
  return ToStatus(path, directory->Fsync(IOOptions(), nullptr));
}

// Checks that the newest log that is known to be durable is there, or a later one.
absl::Status CheckNewestLog(Machine& machine, const std::string& path, uint64_t first_needed,
                            const std::vector<WalFile>& files) {
  std::string text;
  const IOStatus read = rocksdb::ReadFileToString(machine.files.get(),
                                                  path + std::string(NewestLog::kFileName), &text);
  uint64_t newest = 0;
  if (!read.ok() || !absl::SimpleAtoi(text, &newest)) return absl::OkStatus();  // none was recorded
  if (newest < first_needed || (!files.empty() && files.back().number >= newest)) {
    return absl::OkStatus();
  }
  return CorruptStoreError(absl::StrCat(path, "/", text, ".log is missing: it's no log of events, ",
                                        "but holds what was stored last"));
}

// Checks that the tables have all writes before `sequence`, where the write-ahead logs begin. If
// its manifest has lost the end, RocksDB silently forgets the newest tables.
absl::Status CheckTablesReach(Machine& machine, const std::string& path, uint64_t sequence) {
  Database tables;
  CATAMARAN_RETURN_IF_ERROR(tables.Open(machine, path, Access::kRead, /*last_sequence=*/0));
  const uint64_t last = tables.db().GetLatestSequenceNumber();
  if (last + 1 >= sequence) return absl::OkStatus();
  return CorruptStoreError(absl::StrCat("its tables end at sequence ", last,
                                        " and its write-ahead log begins at ", sequence));
}

// Checks that all write-ahead logs that are still needed are valid up to an unsynced tail, and that
// RocksDB has read all valid records and all acknowledged ones.
absl::Status CheckLogs(Machine& machine, const std::string& path, RocksKv& kv) {
  uint64_t first_needed = 0;
  if (!kv.db().GetIntProperty(rocksdb::DB::Properties::kMinLogNumberToKeep, &first_needed)) {
    return StoreFailedError(path, "RocksDB doesn't tell which logs it needs");
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<std::string> names, FilesIn(machine, path));
  std::vector<WalFile> files;
  for (const std::string& name : names) {
    WalFile file;
    if (!name.ends_with(".log") ||
        !absl::SimpleAtoi(name.substr(0, name.size() - 4), &file.number) ||
        file.number < first_needed) {
      continue;
    }
    CATAMARAN_RETURN_IF_ERROR(ToStatus(
        path, rocksdb::ReadFileToString(machine.files.get(), path + "/" + name, &file.bytes)));
    files.push_back(std::move(file));
  }
  std::sort(files.begin(), files.end(),
            [](const WalFile& a, const WalFile& b) { return a.number < b.number; });
  CATAMARAN_RETURN_IF_ERROR(CheckNewestLog(machine, path, first_needed, files));
  const WalVerdict verdict = CheckWal(files);
  if (verdict.corrupt) return CorruptStoreError(verdict.what);
  if (verdict.last_sequence > kv.last_sequence()) {
    return CorruptStoreError(absl::StrCat("the write-ahead log reaches sequence ",
                                          verdict.last_sequence, " and RocksDB read up to ",
                                          kv.last_sequence()));
  }
  const uint64_t synced = kv.mark().Read(*machine.files);
  if (synced > kv.last_sequence()) {
    return CorruptStoreError(absl::StrCat("it ends at sequence ", kv.last_sequence(),
                                          ", but had synced ", synced, " according to ",
                                          kv.mark().path()));
  }
  return CheckTablesReach(machine, path, verdict.first_sequence);
}

// Returns an empty store if there is no database and never was one.
absl::StatusOr<FoundStore> Inspect(const std::shared_ptr<Machine>& machine,
                                   const RocksStoreOptions& options, uint64_t* last_sequence) {
  FoundStore found;
  const IOStatus there =
      machine->files->FileExists(options.path + "/CURRENT", IOOptions(), nullptr);
  if (there.IsNotFound()) {
    CATAMARAN_RETURN_IF_ERROR(CheckIsNew(*machine, options.path));
    found.empty = true;
  } else {
    CATAMARAN_RETURN_IF_ERROR(ToStatus(options.path, there));
    // A read-only database takes no lock itself. While another process writes, missing files would
    // look like damage.
    rocksdb::FileLock* lock = nullptr;
    const IOStatus locked =
        machine->files->LockFile(options.path + "/LOCK", IOOptions(), &lock, nullptr);
    if (!locked.ok()) return InUseError(options.path, locked.ToString());
    const absl::Cleanup unlock = [&] {
      machine->files->UnlockFile(lock, IOOptions(), nullptr).PermitUncheckedError();
    };
    RocksKv kv(machine, options);
    CATAMARAN_RETURN_IF_ERROR(kv.Open(Access::kRead));
    *last_sequence = kv.last_sequence();
    CATAMARAN_ASSIGN_OR_RETURN(found, InspectStore(kv, options.identity));
    CATAMARAN_RETURN_IF_ERROR(CheckLogs(*machine, options.path, kv));
  }
  if (!found.empty || options.create_if_missing) return found;
  return CorruptStoreError(
      absl::StrCat("it is missing in ", options.path, ", although it was created there"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<LogStore>> OpenRocksLogStore(const RocksStoreOptions& options) {
  const auto machine = std::make_shared<Machine>(options);
  uint64_t last_sequence = 0;
  CATAMARAN_ASSIGN_OR_RETURN(FoundStore found, Inspect(machine, options, &last_sequence));
  const bool create = found.empty;
  auto kv = std::make_unique<RocksKv>(machine, options);
  CATAMARAN_RETURN_IF_ERROR(
      ToWriteStatus(*machine, options.path, kv->mark().Open(*machine->files)));
  CATAMARAN_RETURN_IF_ERROR(MakeDirectory(*machine, options.path));  // syncs the mark's name, too
  CATAMARAN_RETURN_IF_ERROR(kv->Open(create ? Access::kCreate : Access::kWrite));
  if (!create && kv->last_sequence() != last_sequence) {
    return InUseError(options.path, "it was changed while it was opened");
  }
  CATAMARAN_RETURN_IF_ERROR(kv->MergeTables());
  return StartStore(std::move(kv), std::move(found), options.identity);
}

absl::StatusOr<OpenedStore> InspectRocksLogStore(const RocksStoreOptions& options) {
  uint64_t last_sequence = 0;
  CATAMARAN_ASSIGN_OR_RETURN(FoundStore found,
                             Inspect(std::make_shared<Machine>(options), options, &last_sequence));
  return std::move(found.opened);
}

}  // namespace catamaran::raft
