#include "broker/observe/probes.h"

#include <chrono>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/open_files.h"
#include "base/text.h"
#include "broker/observe/quorum_state.h"

namespace catamaran::broker {

namespace {

// Longer than the clients' retry interval, so that a lasting shortage is reported without
// interruption.
constexpr Duration kOpenFilesLackTold = std::chrono::minutes(1);

}  // namespace

bool LacksOpenFiles(MonotonicTime now) {
  const std::optional<MonotonicTime> at = OpenFilesExhaustedAt();
  return at.has_value() && now - *at <= kOpenFilesLackTold;
}

std::vector<ProbeCheck> Probes::Live() const {
  const Heartbeats::Age oldest = sources_.heartbeats->Oldest();
  const bool ok = oldest.age <= kHeartbeatAgeMax;
  const int64_t seconds = std::chrono::duration_cast<std::chrono::seconds>(oldest.age).count();
  return {{"event_loops", ok,
           ok ? std::string() : Cat(oldest.name, " hasn't responded for ", seconds, " s")}};
}

std::vector<ProbeCheck> Probes::Started() const {
  const ServingState& state = *sources_.state;
  // A missing quorum doesn't count as a start in progress: without it, there is nothing to recover
  // yet.
  const bool waits = state.store_open && !state.metadata_loaded;
  const std::string awaited = waits ? QuorumWaitsFor(sources_.quorum()) : "";
  // Nor do an upgrade and its conversion, which can take hours. A restart wouldn't help them.
  const int percent = state.converted_percent;
  const std::string delay = waits                  ? "waiting for the metadata"
                            : state.awaits_upgrade ? "waiting until all brokers run this version"
                            : percent >= 0
                                ? Cat("partition logs are being converted: ", percent, " %")
                                : "";
  return {{"metadata", state.store_open,
           state.metadata_loaded ? "loaded"
           : waits               ? awaited
                                 : "being loaded"},
          {"recovery", state.recovered || !delay.empty(),
           state.recovered  ? "ended"
           : !delay.empty() ? delay
                            : "partition logs are being opened"}};
}

std::vector<ProbeCheck> Probes::Ready() const {
  const ServingState& state = *sources_.state;
  std::vector<ProbeCheck> checks = Started();
  checks[0].ok = state.metadata_loaded;
  checks[1].ok = state.recovered;
  const raft::RaftNodeStatus quorum = sources_.quorum();
  checks.push_back({"quorum", !quorum.removed,
                    quorum.removed        ? "this broker was removed from the cluster. Stop it"
                    : quorum.storage_full ? "the disk is full, so metadata changes can't be stored"
                    : !quorum.leader
                        ? "the metadata quorum has no known leader, so metadata changes wait"
                        : ""});
  const absl::Status health = sources_.metadata_health();
  checks.push_back({"metadata_log", health.ok(),
                    health.ok() ? std::string() : std::string(FromAbsl(health.message()))});
  const bool unfenced = state.unfenced;
  checks.push_back(
      {"session", unfenced, unfenced ? "" : "this broker is fenced and leads no partitions"});
  checks.push_back(sources_.in_sync->Check());
  const bool stopping = state.stopping;
  checks.push_back({"serving", !stopping, stopping ? "the broker is stopping" : ""});
  // The following checks stay "ok": other brokers can't replace this one's data, and reads
  // continue.
  checks.push_back(
      {"storage", true,
       sources_.storage_full()
           ? "free disk space is down to storage.free_bytes_reserve, so writes are rejected. "
             "Enlarge the disk. 'catamaran cluster health' names other ways to make room"
           : ""});
  const int64_t failed = sources_.counters->Get(Gauge::kLogsFailed);
  if (failed > 0) checks.push_back({"logs", true, Cat(failed, " partition logs have failed")});
  if (LacksOpenFiles(SystemClock().Now())) {
    checks.push_back(
        {"open_files", true,
         "the process reached its limit of open files. Raise the limit (LimitNOFILE, ulimit -n)"});
  }
  return checks;
}

}  // namespace catamaran::broker
