// Produces: who can write to the partition, and the batches that a mirror brings.
#include "base/batch/marker.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/replica/core/not_leading.h"
#include "broker/replica/core/produces.h"

namespace catamaran::broker {

// N2 in docs/invariants.md.
absl::Status Produces::CheckWriter(const ProduceCommand& command) const {
  const bool is_fed = replica_.partition.is_fed();
  if (command.mirrored.has_value())
    return is_fed ? absl::OkStatus()
                  : MakeError(Reason::kFencedEpoch, "The partition is promoted.");
  if (!is_fed && replica_.config.is_write_table != command.is_table_round &&
      !ParseMarker(command.batch)) {
    return command.is_table_round ? replica_.AboutToLead()
                                  : WriteTableError(Cat("Partition ", replica_.name()));
  }
  if (!is_fed && (replica_.config.takes_writes || ParseMarker(command.batch)))
    return absl::OkStatus();
  // An adopted log that waits for a rewind still ends its own transactions.
  const auto& feed = replica_.partition.feed;
  if (is_fed && replica_.config.follows_mirror &&
      feed->join.step == metadata::Joining::kComparing && feed->can_rewind() &&
      ParseMarker(command.batch))
    return absl::OkStatus();
  // Any other marker comes just after a promotion or an adoption.
  if (is_fed && (!replica_.config.follows_mirror || ParseMarker(command.batch)))
    return replica_.AboutToLead();
  return ReadOnlyError(Cat("Partition ", replica_.name()), is_fed);
}

// The mirror's commands that continue the log share one write.
void Produces::StageMirrored() {
  // The log forgets all other producers before it has so many.
  absl::Status refusal;
  if (replica_.config.follows_mirror && log_.stats().producers > storage::kProducersWithMarkersMax)
    refusal = replica_.Overloaded("open transactions", storage::kProducersWithMarkersMax);
  std::vector<Buffer> runs;
  Offset end = log_.end();
  queue_.bytes = 0;
  for (ProduceCommand& command : std::exchange(queue_.commands, {})) {
    if (!command.mirrored || command.mirrored->base_offset != end)
      refusal.Update(MakeError(Reason::kOffsetOutOfRange, "The copy doesn't continue the log."));
    if (!refusal.ok()) {
      replica_.Refuse(command, refusal);
      continue;
    }
    end = command.mirrored->last_offset + 1;
    runs.push_back(Buffer::FromString(std::move(command.batch)));
    writing_.push_back({command.acks, command.raise_to_sync, command.deadline, *command.mirrored,
                        replica_.epoch(), std::move(command.reply)});
  }
  absl::StatusOr<storage::WriteJob> job =
      log_.StageCopies(runs, replica_.epoch(), replica_.now.wall, end, /*as_fed=*/true);
  job.ok() ? replica_.StartWrite(WriteKind::kMirrored, *std::move(job)) : OnWriteDone(job.status());
}

}  // namespace catamaran::broker
