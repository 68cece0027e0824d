#include "broker/front/kafka/session_home.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/text.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::kafka {
namespace {

constexpr Duration kSilenceCheckInterval = std::chrono::seconds(10);
constexpr Duration kLoginCheckInterval = std::chrono::seconds(1);
// Any client can cause these lines, and they must not displace important ones.
constexpr Duration kReportInterval = std::chrono::seconds(1);

}  // namespace

// The lock keeps the shard from ending meanwhile. A shard that is ending destroys the task at once,
// and what that frees can give another session its turn.
void SessionHome::Post(Task task) {
  thread_local bool is_posting = false;
  if (std::exchange(is_posting, true)) return;
  {
    MutexLock lock(&mu_);
    if (executor_ != nullptr) executor_->Post(std::move(task));
  }
  is_posting = false;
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
  CheckTimesLater();
}

void SessionHome::Remove(Session* session) {
  usual_.Hold(session, 0);
  large_.Hold(session, 0);
  const auto place = places_.extract(session);
  if (place.empty()) return;
  sessions_.erase(place.mapped());
  parts_.counters->Change(Gauge::kKafkaConnections, -1);
}

size_t SessionHome::request_bytes_max() const {
  const Admission& admission = *parts_.admission;
  const bool is_raised = admission.message_bytes_max() > admission.options().message_bytes_max;
  return std::max(parts_.request_bytes_max, is_raised ? admission.message_bytes_max() : 0);
}

HeldRequests& SessionHome::HeldOf(size_t request_bytes) {
  return parts_.admission->IsLarge(static_cast<int64_t>(request_bytes), Work::kWriting) ? large_
                                                                                        : usual_;
}

void SessionHome::Report(const std::string& address, const std::string& why) {
  parts_.counters->Add(Counter::kKafkaDisconnects);
  if (Now() < report_from_) return;
  report_from_ = Now() + kReportInterval;
  parts_.warn(Cat("Closed the connection of the Kafka client at ", address, ". ", why));
}

void SessionHome::CheckTimesLater() {
  if (sessions_.empty() || std::exchange(checks_times_, true)) return;
  const bool has_logins = parts_.context->service->security.authenticator != nullptr;
  const Duration interval = has_logins ? kLoginCheckInterval : kSilenceCheckInterval;
  PostAt(Now() + interval, [self = shared_from_this()] {
    for (const auto& session : self->All()) session->CheckTime(self->Now());
    self->checks_times_ = false;
    self->CheckTimesLater();
  });
}

}  // namespace catamaran::broker::kafka
