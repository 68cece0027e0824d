// ReplicaShard: a leader reports each move of its log's start, with the cause. Retention on the
// disks moves it by whole segments, and NodeSeams::on_deleted reports those.
#include <algorithm>
#include <utility>

#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// Kafka Streams deletes the few records that it has processed, several times a second.
constexpr std::string_view kTopicsOfStreams = "-repartition";
constexpr Duration kStartMovesRoutineWithin = std::chrono::minutes(1);

}  // namespace

void ReplicaShard::LogStartMove(Replica& replica, Offset from, Offset to, std::string cause) {
  from = std::max(from, replica.logged_start);
  if (to <= from || !seams_.on_start_moved) return;
  const MonotonicTime now = seams_.clock->Now();
  const bool is_routine =
      now < replica.starts_routine_until &&
      replica.core.identity().directory.find(kTopicsOfStreams) != std::string::npos;
  if (!is_routine) replica.starts_routine_until = now + kStartMovesRoutineWithin;
  replica.logged_start = to;
  seams_.on_start_moved(
      {replica.core.identity().directory, from, to, std::move(cause), is_routine});
}

void ReplicaShard::LogOutcome(const ReplicaRef& replica, DeleteRecordsCommand* command) {
  ++replica->deletions;
  command->reply = [weak = weak_from_this(), of = std::weak_ptr(replica),
                    from = replica->core.view().log_start, cause = std::move(command->cause),
                    reply = std::move(command->reply)](absl::StatusOr<Offset> start) mutable {
    const auto self = weak.lock();
    if (const ReplicaRef deleted_from = of.lock(); self != nullptr && deleted_from != nullptr) {
      --deleted_from->deletions;
      // After an unknown outcome, the start can have moved, too.
      self->LogStartMove(*deleted_from, from, start.value_or(deleted_from->core.view().log_start),
                         std::move(cause));
    }
    reply(std::move(start));
  };
}

// The start of a tiered partition is in the metadata.
void ReplicaShard::MaybeLogTierStart(Replica& replica, const metadata::PartitionState& next,
                                     const ReplicaConfig& config) {
  const metadata::TierRef& before = replica.core.tier();
  if (!before || !before->has_begun || !next.tier || next.tier->start <= before->start ||
      next.leader != catalog_->self() || replica.deletions > 0) {
    return;
  }
  std::string cause = Cat("retention.ms is ", config.log.retention_ms, ", and retention.bytes is ",
                          config.log.retention_bytes);
  if (before->is_damaged() && !next.tier->is_damaged())
    cause = Cat("the bucket had lost records among them, or ", cause);
  if (config.tier.ends) cause = "the topic's tiering ends";
  LogStartMove(replica, before->start, next.tier->start, std::move(cause));
}

}  // namespace catamaran::broker
