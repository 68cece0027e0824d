// An executor whose thread also waits for sockets. Bytes that arrive are handled on the thread that
// owns the data they are about, without waking another one.
#pragma once

#include <memory>
#include <string>

#include "base/task_loop.h"

namespace asio {
class io_context;
}  // namespace asio

namespace catamaran {

// Runs until destroyed, like the executor of MakeThreadExecutor. Its sockets close with it.
class EventLoop final : public TaskLoop {
 public:
  EventLoop(std::string thread_name, Clock& clock);
  ~EventLoop() override;

  // `executor` must be an EventLoop.
  static EventLoop& Of(Executor* executor);

  // The loop that the calling thread runs, or null.
  static EventLoop* Current();

  // Runs `task` on the loop and waits for it. From another thread.
  void Call(Task task);

  asio::io_context& io();  // see socket.h

 private:
  struct Reactor;

  void Wait(MonotonicTime until) override;
  void Poll() override;
  void Wake() override;

  const std::unique_ptr<Reactor> reactor_;
};

}  // namespace catamaran
