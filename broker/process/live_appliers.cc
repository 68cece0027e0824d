#include "broker/process/live_appliers.h"

#include <cstdint>
#include <string>

#include "base/text.h"
#include "broker/runtime/logging.h"
#include "metadata/image/batch_limit.h"

namespace catamaran::broker {
namespace {

// The values were validated when they were set.
int64_t NumberOf(const std::string& value) { return ParseNumber<int64_t>(value).value_or(0); }

void TellChange(const std::string& name, const std::string& value, const std::string& before) {
  Log(LogLevel::kInfo, "setting_changed", Cat("Setting ", name, " was changed."),
      {{"setting", name}, {"value", value}, {"before", before}});
}

void AllowBatches(int64_t limit, Admission* admission) {
  admission->RaiseMessageBytes(static_cast<size_t>(metadata::RequestLimitFor(limit, 0)));
  const int64_t inflight = admission->options().inflight_bytes_max;
  if (limit <= inflight) return;
  Log(LogLevel::kWarning, "memory_too_small",
      "One batch can be larger than this broker's limits.inflight_bytes, so it can run out of "
      "memory. Give it at least 20 times as much memory as limits.batch_bytes, or lower that.",
      {{"batch_bytes", Cat(limit)}, {"inflight_bytes", Cat(inflight)}});
}

}  // namespace

std::unique_ptr<LiveSettings> MakeLiveSettings(BrokerId self, const BrokerConfig& config,
                                               ReplicaManager* replicas, Admission* admission) {
  const auto call_limit = [admission](CallLimit limit) {
    return [admission, limit](const std::string& value) {
      admission->SetLimit(limit, static_cast<int32_t>(NumberOf(value)));
    };
  };
  std::map<std::string, LiveSettings::Apply> appliers;
  appliers[metadata::kBatchLimitName] = [admission](const std::string& value) {
    AllowBatches(NumberOf(value), admission);
  };
  appliers["limits.calls"] = call_limit(CallLimit::kCalls);
  appliers["limits.connections"] = call_limit(CallLimit::kConnections);
  appliers["limits.streams"] = call_limit(CallLimit::kStreams);
  appliers["log.level"] = [](const std::string& value) { SetLogLevel(LogLevelOf(value)); };
  appliers["storage.free_bytes_reserve"] = [replicas](const std::string& value) {
    replicas->SetFreeBytesMin(static_cast<uint64_t>(NumberOf(value)));
  };
  appliers["storage.old_reads_percent"] = [replicas](const std::string& value) {
    replicas->SetOldReadsPercent(NumberOf(value));
  };
  return std::make_unique<LiveSettings>(self, LiveValuesOf(config), std::move(appliers),
                                        TellChange);
}

}  // namespace catamaran::broker
