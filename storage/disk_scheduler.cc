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
    {IoLane::kBackground, 1}, {IoLane::kBackground, 1}, {IoLane::kBackground, 1},
    {IoLane::kBackground, 1}, {IoLane::kBackground, 1}, {IoLane::kBackground, 0},
};
constexpr size_t kJobsPerBatchMax = 1'024;
// Beside writes, which a sync of all would hold up, so many routine jobs count as one.
constexpr size_t kRoutineJobsPerLog = 8;
// Of logs that open without shared syncs. Their shards serve others between two batches.
constexpr size_t kOpeningsPerBatchMax = 8;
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
  const auto* opening = std::get_if<OpenJob*>(&job);
  return opening != nullptr && (*opening)->is_at_start;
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

// A sweep can take long, so it must not hold up the followers in the line of hurried jobs.
void DiskScheduler::Hurry(Ticket ticket) {
  DiskLine to = DiskLine::kHurried;
  {
    MutexLock lock(&mu_);
    auto entry = QueueOf(DiskLine::kRoutine).waiting.extract(ticket);
    if (entry.empty()) entry = QueueOf(DiskLine::kCompaction).waiting.extract(ticket);
    if (entry.empty()) {
      entry = QueueOf(DiskLine::kSweep).waiting.extract(ticket);
      to = DiskLine::kDeletion;
    }
    if (entry.empty()) return;
    QueueOf(to).waiting.insert(std::move(entry));
  }
  StartWaiting(to);
}

// The oldest job is always in it, so none starves.
DiskScheduler::Batch DiskScheduler::TakeBatch(DiskLine line) {
  std::map<Ticket, Work>& waiting = QueueOf(line).waiting;
  // Recovery also reads, so all of its threads get a part.
  const int parts = line == DiskLine::kOpening ? JobsMax(IoLane::kRead, threads_) : 1;
  const size_t window =
      std::clamp<size_t>(waiting.size() / static_cast<size_t>(parts), 1, kJobsPerBatchMax);
  const auto are_many = [this, each = line == DiskLine::kRoutine ? kRoutineJobsPerLog : 1](
                            size_t jobs) { return sync_.PrefersSyncAll((jobs + each - 1) / each); };
  const bool can_share = CanShareSyncs(waiting.begin()->second.job);
  const bool opens_new = line == DiskLine::kOpening && !can_share;
  size_t left = opens_new                       ? std::min(window, kOpeningsPerBatchMax)
                : can_share && are_many(window) ? window
                                                : 1;
  std::vector<Ticket> taken;
  for (auto it = waiting.begin(); left > 0; ++it, --left) {
    if (CanShareSyncs(it->second.job) == can_share) taken.push_back(it->first);
  }
  Batch batch;
  batch.shares_syncs = can_share && are_many(taken.size());
  if (!batch.shares_syncs && !opens_new) taken.resize(1);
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
    for (DiskLine line : {DiskLine::kAwaited, DiskLine::kHurried, DiskLine::kRoutine,
                          DiskLine::kCompaction, DiskLine::kSweep}) {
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
