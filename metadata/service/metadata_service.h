// The cluster metadata on one broker: a member of the quorum's Raft group whose state machine is
// the image. Any broker accepts commands. The controller decides them.
//
// clang-format off
//   Submit -> leader?  yes: queue -> Handle (pure) -> Propose -> committed -> Replay -> new image
//                      no:  call the leader, wait for its answer, then for the own image
// clang-format on
//
// While some proposals are being committed, new commands wait in the queue. Then all of them are
// decided one after the other, each based on the result of the previous one, and proposed together.
// Nothing is published before it is committed.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/executor.h"
#include "base/random.h"
#include "metadata/controller/imbalance.h"
#include "metadata/image/commands.h"
#include "metadata/image/image.h"
#include "metadata/service/watch_hub.h"
#include "raft/driver/leadership.h"

namespace catamaran::raft {
class RaftNode;
}  // namespace catamaran::raft

namespace catamaran::metadata {

struct MetadataServiceOptions;  // service_options.h

// Thread-safe except where said. Must outlive its callbacks: destroy it only when its executor runs
// no more tasks, or from it.
class MetadataService {
 public:
  using Reply = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;
  // Runs on the subscriber's executor, in the order of revisions, without gaps.
  using DeltaCallback = absl::AnyInvocable<void(const ImageRef& image,
                                                const std::shared_ptr<const MetadataDelta>& delta)>;

  // `random` makes topic ids.
  MetadataService(Random random, MetadataServiceOptions options);
  ~MetadataService();

  // Once, before commands. `caught_up` is called on the executor: OK when the image reflects
  // everything that was committed before the start, which needs a leader and might take any time;
  // or why the node stopped after a failure.
  void Start(absl::AnyInvocable<void(absl::Status)> caught_up);

  // The last published image; never null. Cheap.
  ImageRef image() const;

  // The reply comes on the service's executor, exactly once: the answer, when image() shows it; a
  // refusal of the controller; kLeaderUnknown, kOverloaded, kStorageFull, kShuttingDown (nothing
  // changed); kOutcomeUnknown; or why the node stopped itself, until it is restarted. In an older
  // cluster, the refusals are those of RollCall (metadata/controller/roll_call.h).
  void Submit(Command command, CommandOptions options, Reply reply);
  // The block is issued to `broker` permanently, used or not (M7 in docs/invariants.md).
  void AllocateProducerIds(BrokerId broker,
                           absl::AnyInvocable<void(absl::StatusOr<ProducerIdBlock>)> reply);

  // `done` gets true when image() shows everything that was committed before the call, so that what
  // it says was still true then; false when no controller confirms that within a second. Runs on
  // the service's executor. Calls that come together cost one question.
  using Refreshed = absl::AnyInvocable<void(bool current)>;
  void Refresh(Refreshed done);

  // From here on this node tells the controller that its broker lives under the registration
  // `epoch`, and asks to be unfenced whenever the image shows it fenced; until Stop(), or
  // EndSession().
  void BeginSession(BrokerId broker, int64_t epoch);
  // Before a FenceBrokerCommand by the broker itself.
  void EndSession();

  // The callback gets the image as it is first (with a delta that holds all of it, from revision
  // 0), then every change. Posted to `executor`, which must outlive the service.
  void Subscribe(Executor* executor, DeltaCallback callback);

  // For WatchMetadata (metadata/service/watch_hub.h).
  WatchHub& watch_hub();

  // Refuses new commands (kShuttingDown), lets those that wait end, hands leadership over where
  // there's another voter, then stops the node and calls `done` on the service's executor.
  void Stop(absl::AnyInvocable<void()> done);

  // OK, or why the node stopped itself: it can't change metadata until it is restarted.
  absl::Status health() const;
  size_t pending_commands() const;
  // How many commands given to this node ended how, since the start.
  struct CommandCounts {
    int64_t done = 0;
    int64_t refused = 0;  // by the controller, for good
    int64_t failed = 0;   // no leader, no majority, overloaded, full, or an unknown outcome
  };
  CommandCounts command_counts() const;
  raft::Leadership leadership() const;
  // The revision at which this node's image wasn't what the controller's was (M1 in
  // docs/invariants.md): one of the two is damaged. nullopt: never seen.
  std::optional<MetadataRevision> state_differs() const;
  // Empty unless this node is the controller.
  Imbalance imbalance() const;

  // On the executor only; null after DestroyNode.
  raft::RaftNode* node();
  // On the executor only: brokers that are down and were removed from the quorum, so that what
  // their directories have is lost.
  std::vector<BrokerId> GoneBrokers();
  // On the executor; for who must destroy the executor before the service.
  void DestroyNode();

 private:
  class Impl;
  std::shared_ptr<Impl> core_;
};

}  // namespace catamaran::metadata
