#include "broker/front/kafka/session_home.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/text.h"

namespace catamaran::broker::kafka {
namespace {

constexpr Duration kSilenceCheckInterval = std::chrono::seconds(10);
// Any client can cause these lines, and they must not displace important ones.
constexpr Duration kReportInterval = std::chrono::seconds(1);

}  // namespace

// The lock keeps the shard from ending meanwhile.
void SessionHome::Post(Task task) {
  MutexLock lock(&mu_);
  if (executor_ != nullptr) executor_->Post(std::move(task));
}

// The shard outlives the parts that a request uses, so no timer runs after Stop().
TimerId SessionHome::PostAt(MonotonicTime when, Task task) {
  Task guarded = [self = shared_from_this(), task = std::move(task)]() mutable {
    if (self->executor() != nullptr) task();
  };
  MutexLock lock(&mu_);
  return executor_ == nullptr ? kNoTimer : executor_->PostAt(when, std::move(guarded));
}

// Without the lock, since the task's destructor might post.
bool SessionHome::Cancel(TimerId timer) {
  Executor* const shard = executor();
  return shard != nullptr && shard->Cancel(timer);
}

bool SessionHome::IsCurrent() const {
  MutexLock lock(&mu_);
  return executor_ != nullptr && executor_->IsCurrent();
}

Executor* SessionHome::executor() const {
  MutexLock lock(&mu_);
  return executor_;
}

void SessionHome::Stop() {
  for (const auto& session : All()) session->Disconnect("");
  MutexLock lock(&mu_);
  executor_ = nullptr;
}

std::vector<std::shared_ptr<Session>> SessionHome::All() const {
  return {sessions_.begin(), sessions_.end()};
}

void SessionHome::Add(std::shared_ptr<Session> session) {
  places_[session.get()] = sessions_.insert(sessions_.end(), session);
  parts_.counters->Change(Gauge::kKafkaConnections, 1);
  CheckSilenceLater();
}

void SessionHome::Remove(Session* session) {
  Hold(session, 0);
  const auto place = places_.extract(session);
  if (place.empty()) return;
  sessions_.erase(place.mapped());
  parts_.counters->Change(Gauge::kKafkaConnections, -1);
}

void SessionHome::Hold(Session* session, size_t bytes) {
  if (bytes == 0) {
    if (const auto held = held_.extract(session)) held_bytes_ -= held.mapped().bytes;
    return;
  }
  Held& held = held_.try_emplace(session, Held{0, ++last_held_}).first->second;
  held_bytes_ += bytes - std::exchange(held.bytes, bytes);
  while (held_bytes_ > parts_.held_bytes_max) {
    const auto oldest = std::min_element(held_.begin(), held_.end(), [](auto& a, auto& b) {
      return a.second.since < b.second.since;
    });
    oldest->first->shared_from_this()->Disconnect(
        "Requests that are arriving or waiting need more memory than limits.inflight_bytes, and "
        "this one was the oldest.");
  }
}

void SessionHome::Report(const Caller& caller, const std::string& why) {
  parts_.counters->Add(Counter::kKafkaDisconnects);
  if (Now() < report_from_) return;
  report_from_ = Now() + kReportInterval;
  parts_.warn(Cat("Closed the connection of the Kafka client at ", caller.address, ". ", why));
}

void SessionHome::CheckSilenceLater() {
  if (sessions_.empty() || std::exchange(checks_silence_, true)) return;
  PostAt(Now() + kSilenceCheckInterval, [self = shared_from_this()] {
    for (const auto& session : self->All()) session->CheckSilence(self->Now());
    self->checks_silence_ = false;
    self->CheckSilenceLater();
  });
}

}  // namespace catamaran::broker::kafka
