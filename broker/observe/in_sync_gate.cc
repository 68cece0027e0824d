#include "broker/observe/in_sync_gate.h"

#include "base/text.h"
#include "metadata/image/broker_list.h"

namespace catamaran::broker {

bool IsBehind(const metadata::PartitionState& partition, BrokerId broker) {
  return partition.leader != kNoBroker && metadata::Holds(partition.replicas, broker) &&
         !metadata::Holds(partition.in_sync_replicas, broker);
}

void InSyncGate::OnImage(int64_t behind) {
  if (behind_ == kUnknown) deadline_ = (clock_->Now() + timeout_).since_start.count();
  behind_ = behind;
  if (behind == 0) came_back_ = true;
}

bool InSyncGate::passed() const {
  if (timeout_ == Duration(0) || came_back_) return true;
  return behind_ != kUnknown && clock_->Now().since_start.count() >= deadline_;
}

ProbeCheck InSyncGate::Check() const {
  const int64_t behind = behind_;
  if (came_back_ || behind <= 0) return {"replicas", passed(), ""};
  return {
      "replicas", passed(),
      Cat(behind, behind == 1 ? " replica isn't" : " replicas aren't",
          " in sync yet since the start", passed() ? "; startup.in_sync_timeout_ms is over" : "")};
}

}  // namespace catamaran::broker
