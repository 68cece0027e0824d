#include "storage/disk_scheduler.h"

#include <algorithm>
#include <utility>

namespace catamaran::storage {
namespace {

struct LineRule {
  IoLane lane;
  int running_per_two_threads;  // 0: one batch runs, whatever the number of threads

  int RunningMax(int threads) const {
    return std::max(1, running_per_two_threads * std::max(threads, 2) / 2);
  }
};

// In the order of DiskLine. The syncs of first writes must not hold the threads of other writes.
constexpr LineRule kLineRules[kDiskLines] = {
    {IoLane::kRead, 4},       {IoLane::kBackground, 2}, {IoLane::kSync, 2},
    {IoLane::kBackground, 1}, {IoLane::kBackground, 1}, {IoLane::kBackground, 0},
    {IoLane::kBackground, 0},
};
constexpr size_t kJobsPerBatchMax = 1'024;
// Of a write in a batch, whose answers all wait for its last write.
constexpr uint64_t kSharingWriteBytesMax = 256 << 10;

DiskLine LineOf(const DiskScheduler::Job& job) {
  if (std::holds_alternative<DiskScheduler::Sweep>(job)) return DiskLine::kSweep;
  if (std::holds_alternative<OpenJob*>(job)) return DiskLine::kOpening;
  if (std::holds_alternative<WriteJob*>(job)) return DiskLine::kFirstWrite;
  return std::get<MaintenanceJob*>(job)->line();
}

bool CanShareSyncs(const DiskScheduler::Job& job) {
  if (const auto* write = std::get_if<WriteJob*>(&job)) {
    return (*write)->bytes() <= kSharingWriteBytesMax;
  }
  if (const auto* other = std::get_if<MaintenanceJob*>(&job)) return (*other)->can_share_syncs();
  return std::holds_alternative<OpenJob*>(job);
}

}  // namespace

int DiskScheduler::JobsMax(IoLane lane, int threads) {
  int jobs = 0;
  for (const LineRule& rule : kLineRules) jobs += rule.lane == lane ? rule.RunningMax(threads) : 0;
  return jobs;
}

DiskScheduler::Ticket DiskScheduler::Submit(Job job, Task run, Executor* reply_to, Task done) {
  const DiskLine line = LineOf(job);
  Ticket ticket = 0;
  {
    MutexLock lock(&mu_);
    ticket = ++last_ticket_;
    QueueOf(line).waiting.emplace(ticket, Work{job, std::move(run), reply_to, std::move(done)});
  }
  StartWaiting(line);
  return ticket;
}

void DiskScheduler::Hurry(Ticket ticket) {
  {
    MutexLock lock(&mu_);
    auto entry = QueueOf(DiskLine::kRoutine).waiting.extract(ticket);
    if (entry.empty()) return;
    // A failover hurries many long jobs at once. Its truncations still go first.
    entry.key() |= Ticket{1} << 63;
    QueueOf(DiskLine::kAwaited).waiting.insert(std::move(entry));
  }
  StartWaiting(DiskLine::kAwaited);
}

// The oldest job is always in it, so none starves.
DiskScheduler::Batch DiskScheduler::TakeBatch(DiskLine line) {
  std::map<Ticket, Work>& waiting = QueueOf(line).waiting;
  // Recovery also reads, so all of its threads get a part.
  const int parts = line == DiskLine::kOpening ? JobsMax(IoLane::kRead, threads_) : 1;
  size_t window =
      std::clamp<size_t>(waiting.size() / static_cast<size_t>(parts), 1, kJobsPerBatchMax);
  std::vector<Ticket> taken;
  if (CanShareSyncs(waiting.begin()->second.job) && sync_.PrefersSyncAll(window)) {
    for (auto it = waiting.begin(); window > 0; ++it, --window) {
      if (CanShareSyncs(it->second.job)) taken.push_back(it->first);
    }
  }
  Batch batch;
  batch.shares_syncs = sync_.PrefersSyncAll(taken.size());
  if (!batch.shares_syncs) taken.assign(1, waiting.begin()->first);
  for (Ticket ticket : taken) batch.works.push_back(std::move(waiting.extract(ticket).mapped()));
  return batch;
}

// Does nothing if the batch is of another kind.
template <class Kind>
void DiskScheduler::ShareSyncsOf(const Batch& batch) {
  if (!batch.shares_syncs || !std::holds_alternative<Kind*>(batch.works.front().job)) return;
  std::vector<Kind*> jobs;
  for (const Work& work : batch.works) jobs.push_back(std::get<Kind*>(work.job));
  Kind::ShareSyncs(jobs);
}

void DiskScheduler::StartWaiting(DiskLine line) {
  const LineRule& rule = kLineRules[static_cast<size_t>(line)];
  std::shared_ptr<Batch> batch;
  {
    MutexLock lock(&mu_);
    Queue& queue = QueueOf(line);
    if (queue.waiting.empty() || queue.running == rule.RunningMax(threads_)) return;
    ++queue.running;
    batch = std::make_shared<Batch>(TakeBatch(line));
  }
  pool_.Submit(
      rule.lane,
      [batch] {
        ShareSyncsOf<OpenJob>(*batch);
        ShareSyncsOf<WriteJob>(*batch);
        ShareSyncsOf<MaintenanceJob>(*batch);
        for (Work& work : batch->works) std::exchange(work.run, nullptr)();
      },
      batch->works.front().reply_to,
      [self = shared_from_this(), line, batch] { self->OnDone(line, *batch); });
}

void DiskScheduler::OnDone(DiskLine line, Batch& batch) {
  {
    MutexLock lock(&mu_);
    --QueueOf(line).running;
  }
  StartWaiting(line);
  for (Work& work : batch.works) work.reply_to->Post(std::move(work.done));
}

void DiskScheduler::DropRoutine(Executor* reply_to) {
  const auto goes = [reply_to](const Work& work) {
    MaintenanceJob* const* job = std::get_if<MaintenanceJob*>(&work.job);
    return work.reply_to == reply_to && (job == nullptr || (*job)->is_droppable());
  };
  std::vector<Work> dropped;
  {
    MutexLock lock(&mu_);
    for (DiskLine line : {DiskLine::kAwaited, DiskLine::kRoutine, DiskLine::kSweep}) {
      std::map<Ticket, Work>& waiting = QueueOf(line).waiting;
      for (auto next = waiting.begin(); next != waiting.end();) {
        const auto it = next++;
        if (goes(it->second)) dropped.push_back(std::move(waiting.extract(it).mapped()));
      }
    }
  }
  for (Work& work : dropped) {
    if (auto* job = std::get_if<MaintenanceJob*>(&work.job)) (*job)->Drop();
    reply_to->Post(std::move(work.done));
  }
}

}  // namespace catamaran::storage
