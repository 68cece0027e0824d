#include "tests/sim/transactions/stable_offsets.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/driver/replica_shard.h"
#include "tests/sim/replica_checker.h"

namespace catamaran::sim {

void StableOffsets::Check() {
  std::map<Replica, Seen> serving;
  const auto look = [&](const SimBroker& broker, const broker::ReplicaCore& core) {
    for (const Ledger::Partition& partition : ledger_->partitions()) {
      if (partition.id != core.identity().partition) continue;
      if (core.phase() != broker::ReplicaPhase::kServing) continue;
      const Replica replica{partition.id, broker.id(), broker.starts()};
      Seen now{absl::StrCat(partition.name(), " of ", broker.host()), ledger_->Now(), core.view()};
      now.view.log_start = LocalStartOf(core);
      Compare(partition, replica, now);
      serving.emplace(replica, std::move(now));
    }
  };
  for (const auto& broker : *brokers_) {
    if (broker->broker_node() == nullptr) continue;
    for (const auto& shard : broker->broker_node()->replicas().shards()) {
      shard->ForEachReplica([&](const broker::ReplicaCore& core) { look(*broker, core); });
    }
  }
  replicas_ = std::move(serving);
}

void StableOffsets::Compare(const Ledger::Partition& partition, const Replica& replica,
                            const Seen& now) {
  const auto differs = [&](const Seen& other, const char* how) {
    if (ledger_->ExcuseLoss(partition, other.at)) return;
    ledger_->Violate(absl::StrCat(
        "the last stable offset ", how, ": ", now.name, " has ", now.view.last_stable.value(),
        " at the high watermark ", now.view.high_watermark.value(), ", and ", other.name, " had ",
        other.view.last_stable.value(), " at ", other.view.high_watermark.value()));
  };
  // A replica that copies its log again starts over with both.
  if (const auto before = replicas_.find(replica);
      before != replicas_.end() && now.view.last_stable < before->second.view.last_stable &&
      now.view.high_watermark >= before->second.view.high_watermark) {
    differs(before->second, "fell");
  }
  // A replica knows nothing of batches that were deleted before it copied them.
  if (partition.topic->compacted) return;
  Seen& first =
      by_high_watermark_.try_emplace({partition.id, now.view.high_watermark}, now).first->second;
  const Offset start = std::max(first.view.log_start, now.view.log_start);
  if (first.view.last_stable == now.view.last_stable) return;
  if (std::min(first.view.last_stable, now.view.last_stable) < start) return;
  differs(std::exchange(first, now), "isn't the same everywhere");
}

std::string StableOffsets::Unstable() const {
  for (const auto& [replica, seen] : replicas_) {
    if (seen.view.last_stable == seen.view.log_end) continue;
    return absl::StrCat(seen.name, " is stable up to ", seen.view.last_stable.value(), " of ",
                        seen.view.log_end.value(), ", where producer ",
                        seen.view.unstable_producer.value(), " has begun");
  }
  return "";
}

int64_t StableOffsets::EndOf(const Ledger::Partition& partition) const {
  int64_t end = 0;
  for (const auto& [replica, seen] : replicas_) {
    if (std::get<0>(replica) == partition.id) end = std::max(end, seen.view.log_end.value());
  }
  return end;
}

}  // namespace catamaran::sim
