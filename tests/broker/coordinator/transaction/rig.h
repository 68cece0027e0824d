// A transaction coordinator with a log in memory, whose markers go nowhere until a test says so.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "broker/coordinator/transaction/coordinator.h"

namespace catamaran::broker {

inline Participant PartitionNumber(int32_t index) {
  return TopicPartitionId{{Uuid::FromRandom(1, 2)}, PartitionIndex(index)};
}

class TransactionRig {
 public:
  // Empty while the command waits.
  template <class Value>
  using Awaited = std::shared_ptr<std::optional<absl::StatusOr<Value>>>;
  struct Sent {
    std::string id;
    MarkerOrder order;
  };

  explicit TransactionRig(TransactionOptions options = {}) : options_(options) { Load(); }

  // As another broker would. Each key keeps only its last record, as after compaction.
  void Load() {
    if (core != nullptr) core->Close(MakeError(Reason::kLeaderUnknown, "It has moved."));
    TransactionSeams seams;
    seams.new_producer_id = [this](const std::string&) {
      return has_producer_ids ? std::optional(ProducerId(next_producer_++)) : std::nullopt;
    };
    seams.deliver = [this](const std::string& id, const MarkerOrder& order) {
      sent.push_back({id, order});
    };
    core = std::make_unique<TransactionCoordinator>(options_, seams);
    for (const auto& [key, value] : log) CATAMARAN_CHECK(core->Replay(key, value).ok(), key);
    core->FinishLoading(nullptr, now);
    Pass(Duration(0));
  }

  // Ticks as often as the core asks.
  void Pass(Duration time) {
    const MonotonicTime until = now.mono + time;
    do {
      const Duration step = std::min(core->tick_interval(), until - now.mono);
      now.mono = now.mono + step;
      now.wall += step / std::chrono::milliseconds(1);
      core->Tick(now);
      Store();
    } while (now.mono < until);
  }

  template <class Value, class Command>
  Awaited<Value> Send(Command command) {
    const auto answer = std::make_shared<std::optional<absl::StatusOr<Value>>>();
    command.reply = [answer](absl::StatusOr<Value> value) { *answer = std::move(value); };
    core->Handle(std::move(command), now);
    Store();
    return answer;
  }

  void Mark(const Sent& markers, bool succeeds = true) {
    core->Handle(MarkedCommand{markers.id, markers.order.marker,
                               succeeds ? markers.order.participants.all : std::set<Participant>(),
                               !succeeds},
                 now);
    Store();
  }
  void MarkAll() {
    while (!sent.empty()) {
      for (const Sent& markers : std::exchange(sent, {})) Mark(markers);
    }
  }

  std::unique_ptr<TransactionCoordinator> core;
  Times now = {.mono = MonotonicTime() + std::chrono::hours(1),
               .wall = TimestampMs(1'800'000'000'000)};
  std::map<std::string, std::optional<std::string>> log;
  std::vector<Sent> sent;
  bool has_producer_ids = true;
  // Otherwise an append fails, and the next coordinator is loaded.
  bool can_store = true;

 private:
  void Store() {
    TransactionCoordinator::Output output = core->TakeOutput(now);
    core->CheckInvariants();
    const bool fails = !output.records.empty() && !std::exchange(can_store, true);
    for (TransactionLogRecord& record : output.records) {
      if (!fails) log[record.key] = std::move(record.value);
    }
    for (auto& answer : output.answers) {
      answer(fails ? MakeError(Reason::kOutcomeUnknown, "It was replaced.") : absl::OkStatus());
    }
    if (fails) Load();
  }

  const TransactionOptions options_;
  int64_t next_producer_ = 100;
};

}  // namespace catamaran::broker
