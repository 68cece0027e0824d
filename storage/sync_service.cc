#include "storage/sync_service.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/error.h"
#include "base/mutex.h"
#include "storage/journal/journal.h"
#include "storage/segment/cache_pool.h"

namespace catamaran::storage {
namespace {

// A sync of all pays for each file. So the more files a round has, the more is worth a second
// write, and the more others are worth syncs of their own.
uint64_t JournaledBytesMax(size_t files) {
  return std::clamp<uint64_t>(files * (8 << 10), 4 << 20, 24 << 20);
}
size_t UnjournaledFilesMax(size_t files) {
  return std::clamp<size_t>(files / 64, kAdaptiveFilesMax, 32);
}

struct Request {
  std::vector<std::shared_ptr<File>> files;
  std::vector<JournalEntry> entries;
  Executor* reply_to = nullptr;
  SyncDone done;
};

// Distinct, and in the order of requests, not by address, so that a simulated run can be repeated.
std::vector<File*> FilesOf(const std::vector<Request>& round, bool also_with_entries) {
  absl::flat_hash_set<File*> seen;
  std::vector<File*> files;
  for (const Request& request : round) {
    if (!request.entries.empty() && !also_with_entries) continue;
    for (const auto& file : request.files) {
      if (seen.insert(file.get()).second) files.push_back(file.get());
    }
  }
  return files;
}

// Shared by the service and the running sync, which can outlive it.
class Rounds : public std::enable_shared_from_this<Rounds> {
 public:
  Rounds(SyncStrategy strategy, FileSystem& fs, IoPool& pool, Journal* journal, IoPool& background)
      : strategy_(strategy), fs_(fs), pool_(pool), journal_(journal), background_(background) {}

  void Add(Request request) {
    {
      MutexLock lock(&mu_);
      waiting_.push_back(std::move(request));
      if (in_flight_) return;
      in_flight_ = true;
    }
    Begin();
  }

  bool PrefersSyncAll(size_t count, size_t adaptive_max) const {
    return strategy_ != SyncStrategy::kFdatasync && fs_.SyncAllIsReliable() &&
           count > (strategy_ == SyncStrategy::kAdaptive ? adaptive_max : 0);
  }

 private:
  // A sync is running. Its job takes all requests that wait when it starts, so they share it.
  void Begin() {
    Executor* reply_to = nullptr;
    {
      MutexLock lock(&mu_);
      reply_to = waiting_.front().reply_to;
    }
    pool_.Submit(
        IoLane::kSync, [self = shared_from_this()] { self->Run(); }, reply_to, [] {});
  }

  void Run() {
    std::vector<Request> round;
    absl::Status status;
    {
      MutexLock lock(&mu_);
      round.swap(waiting_);
      status = failed_;
    }
    if (status.ok()) status = SyncRound(round);
    if (status.ok()) MaybeDoChores(round.front().reply_to);
    if (status.ok() && !missing_.empty()) RefuseMissing(round);
    bool more = false;
    {
      MutexLock lock(&mu_);
      if (!status.ok()) failed_ = status;
      more = !waiting_.empty();
      in_flight_ = more;
    }
    if (more) Begin();
    Answer(std::move(round), status);
  }

  absl::Status SyncRound(std::vector<Request>& round) {
    const std::vector<File*> files = FilesOf(round, /*also_with_entries=*/true);
    // A broker that only ever syncs one file at a time gets no journal.
    if (journal_ == nullptr || (files.size() < 2 && !has_journaled_)) return SyncFiles(files);
    const std::vector<File*> others = FilesOf(round, /*also_with_entries=*/false);
    if (others.size() > UnjournaledFilesMax(files.size()) || others.size() == files.size())
      return SyncFiles(files);
    std::vector<JournalEntry> entries;
    for (Request& request : round) {
      std::move(request.entries.begin(), request.entries.end(), std::back_inserter(entries));
    }
    if (JournalRecordBytes(entries) > JournaledBytesMax(files.size())) return SyncFiles(files);
    // First, since entries can follow their bytes. Recovery could take a break there for damage.
    CATAMARAN_RETURN_IF_ERROR(SyncEach(others));
    CATAMARAN_ASSIGN_OR_RETURN(const bool journaled, journal_->Append(entries));
    has_journaled_ |= journaled;
    return journaled ? absl::OkStatus() : SyncFiles(files);
  }

  void MaybeDoChores(Executor* reply_to) {
    if (journal_ == nullptr || !journal_->has_chores() || does_chores_.exchange(true)) return;
    const auto chores = [self = shared_from_this()] {
      self->journal_->DoChores().IgnoreError();
      self->does_chores_ = false;
    };
    background_.Submit(IoLane::kSync, chores, reply_to, [] {});
  }

  absl::Status SyncFiles(const std::vector<File*>& files) {
    return PrefersSyncAll(files.size(), kAdaptiveFilesMax) ? fs_.SyncAll() : SyncEach(files);
  }

  absl::Status SyncEach(const std::vector<File*>& files) {
    for (File* file : files) {
      absl::Status synced = file->SyncData();
      if (ReasonOf(synced) == Reason::kLimitExceeded) {
        // There is no file descriptor left to open the file. Syncing the whole file system needs
        // none; otherwise the logs' idle descriptors are closed. Nothing was synced, so this isn't
        // a retry.
        if (fs_.SyncAllIsReliable()) return fs_.SyncAll();
        FileHandlePool().EvictAll();
        synced = file->SyncData();
      }
      if (absl::IsNotFound(synced)) {
        missing_.emplace_back(file, synced);
        continue;
      }
      CATAMARAN_RETURN_IF_ERROR(synced);
    }
    return absl::OkStatus();
  }

  // A file that has vanished says nothing about the disk, so only its log fails.
  void RefuseMissing(std::vector<Request>& round) {
    for (const auto& [file, why] : std::exchange(missing_, {})) {
      for (Request& request : round) {
        const auto is_it = [missing = file](const auto& each) { return each.get() == missing; };
        if (std::none_of(request.files.begin(), request.files.end(), is_it)) continue;
        request.done = [done = std::move(request.done), status = why](const absl::Status&) mutable {
          done(status);
        };
      }
    }
  }

  // One task per executor, since each wakes up a thread.
  static void Answer(std::vector<Request> round, const absl::Status& status) {
    while (!round.empty()) {
      Executor* const reply_to = round.front().reply_to;
      const auto others = std::stable_partition(
          round.begin(), round.end(),
          [reply_to](const Request& request) { return request.reply_to == reply_to; });
      std::vector<SyncDone> dones;
      for (auto it = round.begin(); it != others; ++it) dones.push_back(std::move(it->done));
      round.erase(round.begin(), others);
      reply_to->Post([dones = std::move(dones), status]() mutable {
        for (SyncDone& done : dones) done(status);
      });
    }
  }

  const SyncStrategy strategy_;
  FileSystem& fs_;
  IoPool& pool_;
  Journal* const journal_;  // can be null
  IoPool& background_;
  bool has_journaled_ = false;                           // ever; only the running round uses it
  std::vector<std::pair<File*, absl::Status>> missing_;  // in the running round
  std::atomic<bool> does_chores_{false};
  Mutex mu_;
  bool in_flight_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<Request> waiting_ ABSL_GUARDED_BY(mu_);
  absl::Status failed_ ABSL_GUARDED_BY(mu_);
};

class SyncServiceImpl : public SyncService {
 public:
  explicit SyncServiceImpl(std::shared_ptr<Rounds> rounds) : rounds_(std::move(rounds)) {}

  void Sync(std::vector<std::shared_ptr<File>> files, std::vector<JournalEntry> entries,
            Executor* reply_to, SyncDone done) override {
    rounds_->Add({std::move(files), std::move(entries), reply_to, std::move(done)});
  }
  bool PrefersSyncAll(size_t logs) const override {
    return rounds_->PrefersSyncAll(logs, kAdaptiveLogsMax);
  }

 private:
  const std::shared_ptr<Rounds> rounds_;
};

}  // namespace

std::unique_ptr<SyncService> MakeSyncService(SyncStrategy strategy, FileSystem& fs, IoPool& pool) {
  return std::make_unique<SyncServiceImpl>(
      std::make_shared<Rounds>(strategy, fs, pool, nullptr, pool));
}

std::unique_ptr<SyncService> MakeSyncService(SyncStrategy strategy, Journal& journal, IoPool& pool,
                                             IoPool& background) {
  const bool uses = strategy == SyncStrategy::kAdaptive && journal.SyncAllIsReliable();
  return std::make_unique<SyncServiceImpl>(
      std::make_shared<Rounds>(strategy, journal, pool, uses ? &journal : nullptr, background));
}

}  // namespace catamaran::storage
