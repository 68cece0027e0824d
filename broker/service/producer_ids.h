// Hands out producer ids from blocks that the metadata service allots, so that one request in a
// thousand waits for the metadata log and none is ever given twice, over restarts too (M7).
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "broker/replica/core/producer_successors.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

// Requests that may wait for a block; more are OVERLOADED.
inline constexpr size_t kProducerIdWaitersMax = 10'000;
// Ids that went on to another epoch in this run; past it a new id is handed out instead.
inline constexpr size_t kProducerEpochsMax = 100'000;
// Separate ranges of ids that this run hands out; past it the oldest counts as another's.
inline constexpr size_t kProducerRangesMax = 10'000;
// For so long an id that the image doesn't show may be one that another broker has just given out.
inline constexpr Duration kProducerIdLag = std::chrono::seconds(2);
// Such ids at a time; more are taken for never given out.
inline constexpr size_t kProducerIdsAwaitedMax = 1'000;

// What a producer stamps on its batches.
struct ProducerIdentity {
  ProducerId id{0};
  int32_t epoch = 0;
};

// Thread-safe. `service` must outlive it and its callbacks; it must outlive the batches that ask
// successors().
//
// The one holder of an id may raise its epoch by itself (KIP-360), as our client does: that needs
// no broker, and fences on every one. Who asks for an epoch here, and may have asked before without
// hearing the answer, gets another each time; but only for this run's own ids. The ids of an
// earlier run, and those of the other brokers, go on as new ids: successors() then keeps late
// batches of the old one from where the new one has written, on this broker.
class ProducerIds {
 public:
  using Reply = absl::AnyInvocable<void(absl::StatusOr<ProducerId>)>;

  ProducerIds(metadata::MetadataService* service, BrokerId self, Clock* clock)
      : state_(std::make_shared<State>()), service_(service), self_(self), clock_(clock) {}

  // A new identity, or the next epoch of `current`, which its holder gives up. kUnknownProducer if
  // no broker ever issued `current`. Replies at once or on the metadata service's executor.
  void Issue(ProducerSuccessors::Owner owner, const std::optional<ProducerIdentity>& current,
             absl::AnyInvocable<void(absl::StatusOr<ProducerIdentity>)> reply);

  // The next epoch of `id`, whose holder says that it has `epoch`: above that and every epoch
  // handed out before, so that no two callers get the same one. nullopt: take a new id, by
  // NextInPlaceOf (the id isn't of this run, or its epochs or kProducerEpochsMax are used up).
  // Errors: as Check.
  absl::StatusOr<std::optional<int32_t>> NextEpoch(ProducerId id, int32_t epoch);

  // A new id. Replies at once or on the metadata service's executor.
  void Next(Reply reply) { Hand({std::nullopt, std::move(reply)}); }
  // A new id that leaves `remainder` when divided by `divisor`. nullopt: none is at hand, and more
  // were asked for.
  std::optional<ProducerId> NextAtHand(int64_t divisor, int64_t remainder);
  // The same as Next for who gives up `id`.
  void NextInPlaceOf(ProducerSuccessors::Owner owner, ProducerId id, Reply reply) {
    Hand({id, std::move(reply), owner, clock_->Now()});
  }

  // Of an identity that a client names. kUnknownProducer when it was never issued: else whoever
  // gets the id later would be fenced, or taken for another one's retry. kLeaderUnknown while it
  // may be one that this broker hasn't heard of yet. Once OK, the id stays so, under any epoch.
  absl::Status Check(ProducerId id, int32_t epoch) const;

  const ProducerSuccessors* successors() const { return &state_->successors; }

 private:
  struct Range {
    ProducerId first{0};
    ProducerId end{0};
  };
  struct Waiting {
    std::optional<ProducerId> given_up;
    Reply reply;
    ProducerSuccessors::Owner owner = 0;
    MonotonicTime asked_at = {};
  };
  struct State {
    mutable Mutex mu;
    ProducerId next ABSL_GUARDED_BY(mu){0};
    ProducerId end ABSL_GUARDED_BY(mu){0};
    bool asking ABSL_GUARDED_BY(mu) = false;
    std::vector<Waiting> waiting ABSL_GUARDED_BY(mu);
    // The blocks of this run, rising; adjacent ones are one range.
    std::vector<Range> ranges ABSL_GUARDED_BY(mu);
    // The last epoch that was given for each id in this run, past the first.
    std::map<ProducerId, int32_t> epochs ABSL_GUARDED_BY(mu);
    // Ids that the image doesn't show, and when each was first met.
    std::map<ProducerId, MonotonicTime> awaited ABSL_GUARDED_BY(mu);
    ProducerSuccessors successors;

    // The next id of the block, which must have one. It's written down in whose place it comes
    // before anybody can write under it.
    ProducerId Take(const Waiting& waiting) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
    void AddBlock(const metadata::ProducerIdBlock& block) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
    bool Owns(ProducerId id) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
    int32_t LastEpoch(ProducerId id) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
    // Of an id of this run.
    absl::Status CheckOwn(ProducerId id, int32_t epoch) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  };
  void Hand(Waiting waiting);
  static void Ask(const std::shared_ptr<State>& state, metadata::MetadataService* service,
                  BrokerId self);
  absl::Status CheckShown(ProducerId id, int32_t epoch) const;

  const std::shared_ptr<State> state_;
  metadata::MetadataService* const service_;
  const BrokerId self_;
  Clock* const clock_;
};

}  // namespace catamaran::broker
