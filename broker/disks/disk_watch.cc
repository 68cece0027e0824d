#include "broker/disks/disk_watch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/duration_text.h"

namespace catamaran::broker {
namespace {

using metadata::DiskPace;
using metadata::DiskReport;

// The block size of most disks.
constexpr size_t kProbeBytes = 4'096;

}  // namespace

struct DiskWatch::State : std::enable_shared_from_this<DiskWatch::State> {
  explicit State(const DiskWatchOptions& options)
      : clock(options.clock), fs(options.fs), pace(options.limits) {}

  // nullopt: the sync isn't measured.
  std::optional<uint64_t> Begin() {
    const MonotonicTime now = clock->Now();
    MutexLock lock(&mu);
    return started ? std::optional(pace.Begin(now)) : std::nullopt;
  }
  void End(std::optional<uint64_t> sync) {
    if (!sync.has_value()) return;
    const MonotonicTime now = clock->Now();
    MutexLock lock(&mu);
    pace.End(*sync, now);
  }

  void MaybeProbe(IoPool* timed, Executor* executor);
  void WriteProbe();

  Clock* const clock;
  FileSystem* const fs;
  std::shared_ptr<File> probe_file;  // of the running probe; only one runs at a time
  mutable Mutex mu;
  bool started ABSL_GUARDED_BY(mu) = false;
  bool stopped ABSL_GUARDED_BY(mu) = false;
  SyncPace pace ABSL_GUARDED_BY(mu);
  bool probing ABSL_GUARDED_BY(mu) = false;  // also true while a timer for the next probe is set
  bool told_slow ABSL_GUARDED_BY(mu) = false;
};

// Writes and syncs like a log. If the disk has no free space, it can't be measured, and counts as
// fast after a while.
void DiskWatch::State::WriteProbe() {
  if (probe_file == nullptr) {
    absl::StatusOr<std::shared_ptr<File>> file = fs->Open(kProbeFile, OpenMode::kCreate);
    if (!file.ok() || !fs->Remove(kProbeFile).ok()) return;
    probe_file = *std::move(file);
  }
  if (probe_file->WriteAt(0, std::string(kProbeBytes, '\0')).ok()) {
    probe_file->SyncData().IgnoreError();  // the logs report a failing disk
  }
}

// Runs one probe after another while the disk might be slow.
void DiskWatch::State::MaybeProbe(IoPool* timed, Executor* executor) {
  {
    MutexLock lock(&mu);
    if (stopped || probing || !pace.IsSuspect(clock->Now())) return;
    probing = true;
  }
  auto again = [self = shared_from_this(), timed, executor] {
    {
      MutexLock lock(&self->mu);
      self->probing = false;
    }
    self->MaybeProbe(timed, executor);
  };
  timed->Submit(
      IoLane::kSync, [self = shared_from_this()] { self->WriteProbe(); }, executor,
      [self = shared_from_this(), executor, again = std::move(again)]() mutable {
        executor->PostAt(self->clock->Now() + kProbeInterval, std::move(again));
      });
}

class DiskWatch::TimedPool final : public IoPool {
 public:
  TimedPool(IoPool* pool, std::shared_ptr<State> state) : pool_(pool), state_(std::move(state)) {}

  // Measured from the request, since the caller also waits until a thread is free.
  void Submit(IoLane lane, Task job, Executor* reply_to, Task done) override {
    if (lane != IoLane::kSync) {
      return pool_->Submit(lane, std::move(job), reply_to, std::move(done));
    }
    auto timed = [state = state_, sync = state_->Begin(), job = std::move(job)]() mutable {
      job();
      state->End(sync);
    };
    pool_->Submit(lane, std::move(timed), reply_to, std::move(done));
  }

 private:
  IoPool* const pool_;
  const std::shared_ptr<State> state_;
};

DiskWatch::DiskWatch(DiskWatchOptions options)
    : options_(std::move(options)),
      state_(std::make_shared<State>(options_)),
      pool_(std::make_unique<TimedPool>(options_.pool, state_)) {}

void DiskWatch::Start() {
  MutexLock lock(&state_->mu);
  state_->started = true;
}

void DiskWatch::Stop() {
  MutexLock lock(&state_->mu);
  state_->stopped = true;
}

DiskReport DiskWatch::Look(Executor* executor) {
  const Duration read = options_.fs->LongestRunningRead();
  const MonotonicTime now = options_.clock->Now();
  DiskReport report;
  Duration latency{0};
  bool is_news = false;
  {
    MutexLock lock(&state_->mu);
    if (state_->started) state_->pace.OnRunningRead(read, now);
    report = state_->pace.Look(now);
    latency = state_->pace.LatencyAt(now);
    const bool is_slow = report.pace == DiskPace::kSlow;
    is_news = std::exchange(state_->told_slow, is_slow) != is_slow;
  }
  state_->MaybeProbe(pool_.get(), executor);
  if (is_news && options_.tell) {
    options_.tell(report.pace == DiskPace::kSlow
                      ? absl::StrCat("The disk of this broker is slow: a ",
                                     read > latency ? "read" : "sync", " takes ",
                                     InWords(std::max(read, latency)),
                                     ". Look at the disk and at the kernel's log.")
                      : "The disk of this broker is quick again.");
  }
  return report;
}

DiskReport DiskWatch::Report() const {
  const MonotonicTime now = options_.clock->Now();
  MutexLock lock(&state_->mu);
  return state_->pace.ReportAt(now);
}

Duration DiskWatch::Latency() const {
  const Duration read = options_.fs->LongestRunningRead();
  const MonotonicTime now = options_.clock->Now();
  MutexLock lock(&state_->mu);
  return std::max(state_->pace.LatencyAt(now), read);
}

}  // namespace catamaran::broker
