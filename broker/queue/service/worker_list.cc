#include "broker/queue/service/worker_list.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr Duration kPullerTime = std::chrono::minutes(1);
constexpr Duration kWorkerSweepInterval = std::chrono::seconds(1);
// Of one broker. Further ones work, but aren't counted.
constexpr size_t kPullersMax = 50'000;
constexpr size_t kListedWorkersMax = 1'000;

std::pair<std::string, std::string> WorkerNameOf(const Caller& caller) {
  return {std::string(HostOfCaller(caller.address)), Shown(caller.client_id)};
}

}  // namespace

WorkerList::Presence WorkerList::AddStream(const std::string& queue, const Caller& caller,
                                           MonotonicTime now) {
  Presence presence = std::make_shared<std::atomic<int32_t>>(0);
  MutexLock lock(&mu_);
  Sweep(now);
  queues_[queue].streams.emplace_back(WorkerNameOf(caller), presence);
  return presence;
}

void WorkerList::AddPull(const std::string& queue, const Caller& caller, MonotonicTime now,
                         Duration wait) {
  Name name = WorkerNameOf(caller);
  MutexLock lock(&mu_);
  Sweep(now);
  const auto known = queues_.find(queue);
  if (pullers_ >= kPullersMax && (known == queues_.end() || !known->second.pullers.contains(name)))
    return;
  const auto [it, is_new] = queues_[queue].pullers.try_emplace(std::move(name));
  pullers_ += is_new;
  it->second = std::max(it->second, now + wait + kPullerTime);
}

void WorkerList::Sweep(MonotonicTime now) {
  if (now < sweep_at_) return;
  sweep_at_ = now + kWorkerSweepInterval;
  for (auto it = queues_.begin(); it != queues_.end();) {
    auto& [streams, pullers] = it->second;
    std::erase_if(streams, [](const auto& stream) { return stream.second.expired(); });
    pullers_ -= std::erase_if(pullers, [now](const auto& puller) { return puller.second <= now; });
    it = streams.empty() && pullers.empty() ? queues_.erase(it) : std::next(it);
  }
}

std::vector<QueueWorkers> WorkerList::Answer(const WorkersQuestion& question, MonotonicTime now) {
  std::vector<QueueWorkers> answer;
  MutexLock lock(&mu_);
  Sweep(now);
  for (const std::string& queue : question.queues) {
    QueueWorkers& workers = answer.emplace_back();
    const auto found = queues_.find(queue);
    if (found == queues_.end()) continue;
    const auto list = [&](const Name& name, bool pulls, int32_t unsettled) {
      if (!question.lists || workers.listed.size() >= kListedWorkersMax) return;
      workers.listed.push_back({name.second, name.first, self_, pulls, unsettled});
    };
    for (const auto& [name, weak] : found->second.streams) {
      const Presence presence = weak.lock();
      if (presence == nullptr) continue;
      ++workers.streams;
      list(name, /*pulls=*/false, presence->load(std::memory_order_relaxed));
    }
    for (const auto& [name, until] : found->second.pullers) {
      workers.pullers.push_back(std::hash<std::string>()(Cat(name.first, " ", name.second)));
      list(name, /*pulls=*/true, 0);
    }
  }
  return answer;
}

void AddWorkers(QueueWorkers more, QueueWorkers* all) {
  all->streams += more.streams;
  std::vector<uint64_t>& pullers = all->pullers;
  pullers.insert(pullers.end(), more.pullers.begin(), more.pullers.end());
  std::sort(pullers.begin(), pullers.end());
  pullers.erase(std::unique(pullers.begin(), pullers.end()), pullers.end());

  std::vector<QueueWorker>& listed = all->listed;
  for (QueueWorker& worker : more.listed) listed.push_back(std::move(worker));
  using Worker = const QueueWorker&;
  const auto name = [](Worker one) { return std::tie(one.client_host, one.client_id, one.pulls); };
  std::stable_sort(listed.begin(), listed.end(), [&](Worker a, Worker b) {
    return name(a) != name(b) ? name(a) < name(b) : a.broker < b.broker;
  });
  const auto is_same = [&](Worker a, Worker b) { return a.pulls && name(a) == name(b); };
  listed.erase(std::unique(listed.begin(), listed.end(), is_same), listed.end());
}

}  // namespace catamaran::broker
