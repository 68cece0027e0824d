// What the simulations of Kafka's members have in common: virtual time, and real coordinators that
// often change in the middle of a write.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "broker/coordinator/group/coordinator.h"
#include "tests/broker/coordinator/group/sim_log.h"
#include "tests/broker/coordinator/group/topics.h"

namespace catamaran::broker {

class KafkaSim {
 protected:
  static constexpr char kName[] = "g";

  struct Server {
    GroupCoordinator core{{.offsets_retention = std::chrono::seconds(30)}};
    int32_t epoch = 0;
    bool appending = false;
    bool closed = false;
    std::deque<GroupCommand> queue;
  };

  explicit KafkaSim(uint64_t seed) : random_(seed) {}

  Duration Ms(int64_t low, int64_t high) {
    return std::chrono::milliseconds(random_.Between(low, high));
  }
  Times Now() const {
    const int64_t ms = (queue_.now() - MonotonicTime()) / std::chrono::milliseconds(1);
    return {.mono = queue_.now(), .wall = TimestampMs(ms)};
  }
  void RunFor(Duration time) {
    const MonotonicTime end = queue_.now() + time;
    while (queue_.now() < end) queue_.RunOne();
  }
  bool Faulty(uint64_t one_in) { return faults_ && random_.OneIn(one_in); }
  void Expect(bool holds, std::string_view otherwise) {
    if (!holds && failure_.empty()) failure_ = otherwise;
  }

  // ---- coordinators ----

  void Failover() {
    log_.ChangeLeader();
    if (random_.OneIn(2)) log_.Compact();
    if (!servers_.empty()) {
      queue_.After(Ms(0, 8'000), [this, old = &servers_.back()] { Close(*old); });
    }
    Server& server = servers_.emplace_back();
    server.epoch = log_.epoch();
    for (const GroupLogRecord& record : log_.records()) {
      Expect(server.core.Replay(record.key, record.value).ok(), "a record can't be read");
    }
    server.core.FinishLoading(topics_.image(), Now());
    Tick(server);
  }
  void Close(Server& server) {
    if (!std::exchange(server.closed, true)) server.core.Close(absl::UnavailableError(""));
    Serve(server);
  }
  void Tick(Server& server) {
    if (server.closed) return;
    if (!server.appending) server.core.Tick(Now());
    Serve(server);
    queue_.After(Ms(100, 400), [this, &server] { Tick(server); });
  }
  void Serve(Server& server) {
    if (server.appending) return;
    for (; !server.queue.empty(); server.queue.pop_front()) {
      if (server.closed) {
        GroupCoordinator::Reject(std::move(server.queue.front()), absl::UnavailableError(""));
      } else {
        server.core.Handle(std::move(server.queue.front()), Now());
      }
    }
    if (server.closed) return;
    GroupCoordinator::Output output = server.core.TakeOutput(Now());
    server.core.CheckInvariants();
    if (output.records.empty()) {
      replaced_answers_ = server.epoch != log_.epoch();
      for (auto& answer : output.answers) answer(absl::OkStatus());
      replaced_answers_ = false;
      return;
    }
    if (output.records.size() > 1 && Faulty(8)) queue_.After(Duration(0), [this] { Failover(); });
    server.appending = true;
    log_.Append(
        server.epoch, std::move(output.records),
        [this, &server, answers = std::move(output.answers)](const absl::Status& stored) mutable {
          for (auto& answer : answers) answer(stored);
          server.appending = false;
          stored.ok() ? Serve(server) : Close(server);
        });
  }

  Random random_;
  EventQueue queue_{&random_};
  SimLog log_{&queue_, &random_};
  TestTopics topics_;
  std::deque<Server> servers_;  // the last one leads
  bool faults_ = true;
  bool replaced_answers_ = false;  // the present answer is from a replaced coordinator
  std::string failure_;
};

}  // namespace catamaran::broker
