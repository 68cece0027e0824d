// The effects that a replica's core asks its driver to run.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/ids.h"
#include "broker/replica/core/commands.h"
#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/peer_messages.h"
#include "broker/replica/core/tier_messages.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {

// Carry out the fields in this order, except that jobs may run at any time after.
struct ReplicaOutput {
  // Run off the shard, then OnOpened.
  bool open = false;
  // Run on the write lane, then OnWriteDone. At most one in flight.
  std::optional<storage::WriteJob> write;
  // Give to the sync service, then OnSyncDone. At most kSyncsInFlightMax in flight.
  std::optional<storage::SyncTarget> sync;
  // Run on the background lane, then OnMaintenanceDone. At most one in flight.
  std::optional<storage::MaintenanceJob> maintenance;
  // Read from disk: run on the read lane, then OnReadDone; a close waits for it.
  struct Read {
    storage::ReadJob job;
    ReadCommand command;
    int64_t reserved = 0;  // of command.budget
  };
  std::vector<Read> reads;
  // Run on the read lane, then OnLookupDone; a close waits for it.
  struct Lookup {
    absl::AnyInvocable<absl::StatusOr<std::optional<storage::OffsetAndTimestamp>>()> job;
    OffsetReply reply;
  };
  std::vector<Lookup> lookups;
  // For the TierSink, then OnColdRead and OnColdLookup. A close doesn't wait for them.
  std::unique_ptr<LedLog> led_log;
  std::vector<ColdRead> cold_reads;
  std::vector<ColdLookup> cold_lookups;
  // Answers; call each. They're final.
  std::vector<absl::AnyInvocable<void()>> answers;
  int memory_reads = 0;  // answered from the tail cache, for the counters
  // To other replicas' brokers, in order. One that can't be sent ends the sessions with them.
  std::vector<OutgoingMessage> messages;
  // Batches for a follower, from disk: run on the read lane, then OnCopyRead; a close waits.
  struct CopyRead {
    storage::ReadJob job;
    BrokerId to = kNoBroker;
    uint64_t session = 0;
    int64_t reserved = 0;                // of `budget`
    std::shared_ptr<ReadBudget> budget;  // the follower's
    Offset from{0};
    bool hurries = false;  // producers wait for it
  };
  std::vector<CopyRead> copy_reads;
  // Other reads: run `read` on the read lane, then OnReadTaskDone, which runs `then`; a close
  // waits.
  struct ReadTask {
    absl::AnyInvocable<void()> read;
    absl::AnyInvocable<void(const Times&)> then;
  };
  std::vector<ReadTask> read_tasks;
  // What the scrub has verified, found damaged and repaired.
  int64_t scrubbed_bytes = 0;
  int damages_found = 0;
  int damages_repaired = 0;
  // Truncations below the high watermark: a recorded election might have lost those records.
  int cuts_below_high_watermark = 0;
  // No election explains such a truncation, and the records were copied (storage/aside.h).
  bool kept_aside = false;
  bool kept_in_doubt = false;  // that was the rest of a damaged log, not known to be committed
  // Send to the controller, then OnProposalAnswered. If the metadata changes, another proposal can
  // follow before the answer.
  std::optional<InSyncProposal> proposal;
  // The core is kClosed now and may be dropped.
  bool closed = false;
};

}  // namespace catamaran::broker
