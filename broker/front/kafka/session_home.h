// The sessions of one shard, and the memory of their requests that haven't begun.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "base/net/channel.h"
#include "broker/front/kafka/held_requests.h"
#include "broker/front/kafka/session.h"

namespace catamaran::broker::kafka {

// The same for all shards. Each function can be called on any of them.
struct SessionParts {
  const Context* context = nullptr;
  Clock* clock = nullptr;
  Counters* counters = nullptr;
  std::shared_ptr<Admission> admission;
  std::function<void(const std::string&)> warn;
  size_t request_bytes_max = 100 << 20;
  size_t held_bytes_max =
      0;  // for each shard (HeldRequests); half as much again for large requests
  // Continues a connection on another shard, with a request that has arrived.
  std::function<void(size_t shard, Channel, std::shared_ptr<Conversation>, Buffer request)> move;
};

// As an Executor, it's the shard until Stop(), and drops tasks afterwards: a handler can respond
// while the process is taken apart. Call the other methods on the shard.
class SessionHome final : public Executor, public std::enable_shared_from_this<SessionHome> {
 public:
  SessionHome(SessionParts parts, size_t shard, Executor* executor)
      : parts_(std::move(parts)), shard_(shard), executor_(executor) {}

  void Post(Task task) override;
  TimerId PostAt(MonotonicTime when, Task task) override;
  bool Cancel(TimerId timer) override;
  bool IsCurrent() const override;

  // Closes all connections.
  void Stop();

  const SessionParts& parts() const { return parts_; }
  size_t shard() const { return shard_; }
  MonotonicTime Now() const { return parts_.clock->Now(); }

  // For sessions.
  void Add(std::shared_ptr<Session> session);
  void Remove(Session* session);
  size_t request_bytes_max() const;  // it follows the limit for batches
  HeldRequests& HeldOf(size_t request_bytes);
  void Report(const std::string& address, const std::string& why);

 private:
  Executor* executor() const;  // null after Stop()
  std::vector<std::shared_ptr<Session>> All() const;
  void CheckTimesLater();

  const SessionParts parts_;
  const size_t shard_;
  mutable Mutex mu_;
  Executor* executor_ ABSL_GUARDED_BY(mu_);

  std::list<std::shared_ptr<Session>> sessions_;  // oldest first, so that a simulation repeats
  std::map<Session*, decltype(sessions_)::iterator> places_;
  HeldRequests usual_{this, parts_.held_bytes_max};
  HeldRequests large_{this, parts_.held_bytes_max / 2};  // so that usual ones don't wait for these
  bool checks_times_ = false;                            // a timer is set
  MonotonicTime report_from_;
};

}  // namespace catamaran::broker::kafka
