#include "broker/front/api/storage_trouble.h"

#include <memory>
#include <utility>

#include "base/mutex.h"

namespace catamaran::broker {
namespace {

class TroubleGatherer {
 public:
  TroubleGatherer(size_t waiting, absl::AnyInvocable<void(StorageTrouble)> done)
      : waiting_(waiting), done_(std::move(done)) {}

  void Add(BrokerId broker, const absl::StatusOr<v1::GetClusterHealthResponse>& health) {
    StorageTrouble all;
    {
      MutexLock lock(&mu_);
      if (health.ok()) Note(broker, *health);
      if (--waiting_ > 0) return;
      all = std::move(trouble_);
    }
    done_(std::move(all));
  }

 private:
  void Note(BrokerId broker, const v1::GetClusterHealthResponse& health)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    for (const v1::HealthFinding& finding : health.findings()) {
      if (finding.kind() == v1::HEALTH_FINDING_KIND_STORAGE_FULL) trouble_.full.insert(broker);
      if (finding.kind() == v1::HEALTH_FINDING_KIND_STORAGE_FAILED) trouble_.failed.insert(broker);
      if (finding.kind() == v1::HEALTH_FINDING_KIND_FILES_EXHAUSTED) {
        trouble_.out_of_files.insert(broker);
      }
      if (finding.kind() == v1::HEALTH_FINDING_KIND_DATA_OUTDATED) {
        for (int32_t id : finding.broker_ids()) trouble_.outdated.insert(BrokerId(id));
      }
      if (finding.kind() == v1::HEALTH_FINDING_KIND_RECORDS_UNREADABLE ||
          finding.kind() == v1::HEALTH_FINDING_KIND_COMMITTED_DATA_MISSING) {
        trouble_.losses[finding.kind()][broker] = finding;
      }
      for (const v1::BrokerClock& clock : finding.clocks()) {
        if (clock.broker_id() == broker.value()) trouble_.clocks[broker] = clock;
      }
      for (const v1::BrokerDisk& disk : finding.disks()) {
        if (disk.broker_id() == broker.value()) trouble_.slow_disks[broker] = disk;
      }
    }
  }

  Mutex mu_;
  size_t waiting_ ABSL_GUARDED_BY(mu_);
  StorageTrouble trouble_ ABSL_GUARDED_BY(mu_);
  absl::AnyInvocable<void(StorageTrouble)> done_;  // called by the last answer
};

}  // namespace

void GatherStorageTrouble(RemoteCalls& calls, const std::vector<BrokerId>& brokers,
                          MonotonicTime deadline, absl::AnyInvocable<void(StorageTrouble)> done) {
  if (brokers.empty()) return done({});
  auto gathered = std::make_shared<TroubleGatherer>(brokers.size(), std::move(done));
  for (BrokerId broker : brokers) {
    CallRemote<v1::GetClusterHealthResponse>(
        calls, broker, Method::kGetClusterHealth, BrokerItself(), v1::GetClusterHealthRequest(),
        deadline, [gathered, broker](const auto& health) { gathered->Add(broker, health); });
  }
}

}  // namespace catamaran::broker
