#include "storage/disk_scheduler.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace catamaran::storage {
namespace {

struct LineRule {
  IoLane lane;
  int running_max;
};

// In the order of DiskLine. The syncs of first writes must not hold the threads of other writes.
constexpr LineRule kLineRules[kDiskLines] = {
    {IoLane::kRead, 4},       {IoLane::kBackground, 2}, {IoLane::kSync, 2},
    {IoLane::kBackground, 1}, {IoLane::kBackground, 1}, {IoLane::kBackground, 1},
};
constexpr size_t kJobsPerBatchMax = 1'024;
// Of a write in a batch, whose answers all wait for its last write.
constexpr uint64_t kSharingWriteBytesMax = 256 << 10;

DiskLine LineOf(const DiskScheduler::Job& job) {
  if (std::holds_alternative<DiskScheduler::Sweep>(job)) return DiskLine::kRoutine;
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

int DiskScheduler::JobsMax(IoLane lane) {
  int jobs = 0;
  for (const LineRule& rule : kLineRules) jobs += rule.lane == lane ? rule.running_max : 0;
  return jobs;
}

void DiskScheduler::Submit(Job job, Task run, Executor* reply_to, Task done) {
  const DiskLine line = LineOf(job);
  {
    MutexLock lock(&mu_);
    QueueOf(line).waiting.push_back({job, std::move(run), reply_to, std::move(done)});
  }
  StartWaiting(line);
}

// The oldest job is always in it, so none starves.
DiskScheduler::Batch DiskScheduler::TakeBatch(DiskLine line) {
  std::deque<Work>& waiting = QueueOf(line).waiting;
  // Recovery also reads, so all of its threads get a part.
  const int parts = line == DiskLine::kOpening ? JobsMax(IoLane::kRead) : 1;
  const size_t window =
      std::clamp<size_t>(waiting.size() / static_cast<size_t>(parts), 1, kJobsPerBatchMax);
  const auto shares = [](const Work& work) { return CanShareSyncs(work.job); };
  auto end = waiting.begin() + static_cast<ptrdiff_t>(window);
  Batch batch;
  batch.shares_syncs =
      shares(waiting.front()) &&
      sync_.PrefersSyncAll(static_cast<size_t>(std::count_if(waiting.begin(), end, shares)));
  end = batch.shares_syncs ? std::stable_partition(waiting.begin(), end, shares)
                           : waiting.begin() + 1;
  std::move(waiting.begin(), end, std::back_inserter(batch.works));
  waiting.erase(waiting.begin(), end);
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
    if (queue.waiting.empty() || queue.running == rule.running_max) return;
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
  const auto stays = [reply_to](const Work& work) {
    MaintenanceJob* const* job = std::get_if<MaintenanceJob*>(&work.job);
    return work.reply_to != reply_to || job == nullptr || !(*job)->is_droppable();
  };
  std::vector<Work> dropped;
  {
    MutexLock lock(&mu_);
    for (DiskLine line : {DiskLine::kAwaited, DiskLine::kRoutine}) {
      std::deque<Work>& waiting = QueueOf(line).waiting;
      const auto first = std::stable_partition(waiting.begin(), waiting.end(), stays);
      std::move(first, waiting.end(), std::back_inserter(dropped));
      waiting.erase(first, waiting.end());
    }
  }
  for (Work& work : dropped) {
    std::get<MaintenanceJob*>(work.job)->Drop();
    reply_to->Post(std::move(work.done));
  }
}

}  // namespace catamaran::storage
