// What the leader of an older cluster does in place of a controller's work
// (metadata/controller/roll_call.h).
#include <deque>
#include <utility>

#include "metadata/service/call_codec.h"
#include "metadata/service/service_core.h"

namespace catamaran::metadata {
namespace {

// Before a rejected raise is proposed again: the disk might be full.
constexpr Duration kRaiseRetry = std::chrono::seconds(1);

}  // namespace

// Older brokers need a controller of their own version. The transfer is rejected for a learner,
// and while another one is in progress.
void MetadataService::Impl::GiveWayTo(const raft::ReplicaId& older) {
  if (proposed_.empty()) (void)node_->TransferLeadership(older);
}

absl::Status MetadataService::Impl::RefuseInRollCall(const raft::ReplicaId& from,
                                                     const Command& command) {
  roll_call_->OnCommand(from.node, command, Now());
  if (ShowsOlderVersion(command)) GiveWayTo(from);
  absl::Status refusal = roll_call_->RefusalOf(command, Now());
  Pump();
  return refusal;
}

// Refuses this node's own commands. If no broker is awaited, they wait for the raise instead.
void MetadataService::Impl::AdvanceRollCall() {
  if (!proposed_.empty()) return;
  if (stopping) return FailAll(ShuttingDown());
  const MonotonicTime now = Now();
  for (const PendingCommand& pending : queue_) {
    roll_call_->OnCommand(options_.quorum.self.node, pending.command, now);
  }
  if (roll_call_->MayRaise(now) && now >= raise_at_) return ProposeRaise();
  if (roll_call_->Awaited(now).empty()) return;
  for (PendingCommand& pending : std::exchange(queue_, {})) {
    // No earlier leader of an older cluster has accepted a registration of this version.
    const bool is_unknown =
        pending.may_be_done && !std::holds_alternative<RegisterBrokerCommand>(pending.command);
    ReplyTo(pending, is_unknown ? OutcomeUnknown() : roll_call_->RefusalOf(pending.command, now));
  }
}

// The raise is proposed alone. When it's applied, MaybeLead() makes this node the controller.
void MetadataService::Impl::ProposeRaise() {
  raise_at_ = Now() + kRaiseRetry;
  std::deque<PendingCommand> waiting = std::exchange(queue_, {});
  PendingCommand raise;
  raise.command = RaiseFeatureLevelCommand{kFeatureLevelMin};
  ++pending_count;
  queue_.push_back(std::move(raise));
  ProposeQueued();
  queue_ = std::move(waiting);
}

}  // namespace catamaran::metadata
