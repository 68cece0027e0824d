#include "base/net/event_loop.h"

#include <utility>
// After <utility>, which Asio 1.22 uses without including it.
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "base/check.h"

namespace catamaran {
namespace {

// Events of sockets that are handled while tasks wait.
constexpr int kEventsPerPollMax = 64;
// After a wait, the events that are ready are handled together, for at most this time. Their tasks
// then run together, too, and share their writes to files and sockets.
constexpr Duration kGatherEventsMax = std::chrono::microseconds(200);

thread_local EventLoop* current_loop = nullptr;

}  // namespace

struct EventLoop::Reactor {
  asio::io_context io{/*concurrency_hint=*/1};
  asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
  asio::steady_timer alarm{io};
  MonotonicTime alarm_at = kNever;
};

EventLoop::EventLoop(std::string thread_name, Clock& clock)
    : TaskLoop(clock), reactor_(std::make_unique<Reactor>()) {
  Post([this] { current_loop = this; });
  Start(std::move(thread_name));
}

EventLoop::~EventLoop() { Stop(); }

EventLoop& EventLoop::Of(Executor* executor) {
  auto* const loop = dynamic_cast<EventLoop*>(executor);
  CATAMARAN_CHECK(loop != nullptr, "sockets need an event loop");
  return *loop;
}

EventLoop* EventLoop::Current() { return current_loop; }

void EventLoop::Call(Task task) {
  CATAMARAN_CHECK(!IsCurrent(), "a loop can't wait for itself");
  Mutex mu;
  CondVar ended;
  bool done = false;
  Post([&] {
    task();
    MutexLock lock(&mu);
    done = true;
    ended.Signal();
  });
  MutexLock lock(&mu);
  while (!done) ended.Wait(&mu);
}

asio::io_context& EventLoop::io() { return reactor_->io; }

// The alarm is never set to a later time: setting it for each wait costs more than an early one.
void EventLoop::Wait(MonotonicTime until) {
  Reactor& reactor = *reactor_;
  if (until < reactor.alarm_at) {
    reactor.alarm_at = until;
    reactor.alarm.expires_after(until - Now());
    reactor.alarm.async_wait([&reactor](const asio::error_code& replaced) {
      if (!replaced) reactor.alarm_at = kNever;
    });
  }
  reactor.io.run_one();
  const MonotonicTime end = Now() + kGatherEventsMax;
  for (int i = 1; i < kEventsPerPollMax && reactor.io.poll_one() > 0 && Now() < end; ++i) {
  }
}

void EventLoop::Poll() {
  for (int i = 0; i < kEventsPerPollMax && reactor_->io.poll_one() > 0; ++i) {
  }
}

void EventLoop::Wake() {
  asio::post(reactor_->io, [] {});
}

}  // namespace catamaran
