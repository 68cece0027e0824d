#include "client/cli/command/setting_notes.h"

#include <algorithm>
#include <set>

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// The setting with the lowest age at which a user wants the topic's records to go. Null: none.
const client::ConfigValue* LowestAge(const client::TopicDescription& topic) {
  const client::ConfigValue* lowest = nullptr;
  for (const client::ConfigValue& setting : topic.configs) {
    const bool is_age = setting.name == "retention.ms" || setting.name == "max.compaction.lag.ms";
    if (!is_age || setting.origin == client::ConfigOrigin::kDefault || !setting.note.empty())
      continue;
    if (ParseInt64(setting.value).value_or(-1) < 0) continue;
    if (lowest == nullptr || ParseInt64(setting.value) < ParseInt64(lowest->value))
      lowest = &setting;
  }
  return lowest;
}

// Whether a partition begins with a record from before `time`. True if that's unknown.
bool HasRecordsBefore(client::Admin* admin, const client::TopicDescription& topic,
                      TimestampMs time) {
  std::vector<client::OffsetQuery> queries;
  for (const client::PartitionDescription& each : topic.partitions) {
    if (each.leader == kNoBroker) continue;
    queries.push_back(
        {{topic.name, each.partition}, client::StartPosition::AtTime(TimestampMs(0))});
  }
  const auto firsts = admin->ListOffsets(queries);
  return !firsts.ok() || std::any_of(firsts->begin(), firsts->end(), [&](const auto& first) {
    return !first.status.ok() || (first.offset.value() >= 0 && first.timestamp < time);
  });
}

void WarnOfClocks(client::Admin* admin, const client::TopicDescription& topic, Console* console) {
  const client::ConfigValue* const age = LowestAge(topic);
  if (age == nullptr) return;
  std::set<BrokerId> leaders;
  for (const client::PartitionDescription& partition : topic.partitions) {
    if (partition.leader != kNoBroker) leaders.insert(partition.leader);
  }
  std::vector<std::string> waiting;
  int64_t wait_ms = 0;
  TimestampMs now{0};
  bool is_contradicted = false;
  for (BrokerId leader : leaders) {
    const absl::StatusOr<client::BrokerClock> clock = admin->DescribeClock(leader);
    if (!clock.ok()) break;  // the next one might take as long to fail
    const bool settles = clock->state == client::ClockState::kSettling;
    if (!settles && clock->state != client::ClockState::kContradicted) continue;
    is_contradicted |= !settles;
    wait_ms = std::max(wait_ms, clock->settles_in_ms);
    now = clock->time;
    waiting.push_back(std::to_string(leader.value()));
  }
  if (waiting.empty()) return;
  // The wait matters only if a record becomes old enough before it ends.
  const int64_t spare_ms = *ParseInt64(age->value) - wait_ms;
  if (!is_contradicted && spare_ms >= 0 && !HasRecordsBefore(admin, topic, now - spare_ms)) return;
  const std::string brokers =
      Cat(waiting.size() == 1 ? "broker " : "brokers ", Join(waiting, ", "));
  console->Warn(
      Cat(topic.name, ": ", age->name, " deletes nothing on ", brokers,
          is_contradicted
              ? " until the clock agrees with those of other brokers."
              : Cat(" for the next ", FormatDuration(std::chrono::seconds((wait_ms + 999) / 1000)),
                    ", since a clock isn't trusted right after a start."),
          " If the clock is right, run 'catamaran broker confirm-clock ",
          waiting.size() == 1 ? waiting[0] : "ID", "'."));
}

}  // namespace

void WarnOfNotes(const std::vector<client::ConfigValue>& settings, const std::string& owner,
                 Console* console) {
  constexpr size_t kValueShownMax = 40;
  for (const client::ConfigValue& setting : settings) {
    if (setting.note.empty()) continue;
    const bool is_long = setting.value.size() > kValueShownMax;
    console->Warn(Printable(Cat(owner, owner.empty() ? "" : ": ", setting.name,
                                is_long ? "" : "=" + setting.value, ": ", setting.note)));
  }
}

void WarnOfSettings(client::Admin* admin, const client::TopicDescription& topic, Console* console) {
  WarnOfNotes(topic.configs, topic.name, console);
  WarnOfClocks(admin, topic, console);
}

}  // namespace catamaran::cli
