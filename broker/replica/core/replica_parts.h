// A replica behind ReplicaCore: its role, the parts that work in every role, and its life from
// opening to closing.
//
// An event only records what happened. Advance() then does everything that has become possible. No
// role or part calls Advance(), and none changes the role.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "broker/replica/core/giver.h"
#include "broker/replica/core/hole_walk.h"
#include "broker/replica/core/maintainer.h"
#include "broker/replica/core/readers.h"
#include "broker/replica/core/rebuilder.h"
#include "broker/replica/core/replica_state.h"
#include "broker/replica/core/reporter.h"
#include "broker/replica/core/role.h"
#include "broker/replica/core/scrubber.h"
#include "broker/replica/core/syncer.h"
#include "broker/replica/core/tier_link.h"

namespace catamaran::broker {

struct ReplicaParts {
  // One event: sets the time when it begins, and calls Advance() when it ends.
  class Event {
   public:
    Event(ReplicaParts& parts, const Times& now) : parts_(parts) { parts_.SetTime(now); }
    Event(const Event&) = delete;
    ~Event() { parts_.Advance(); }
    ReplicaParts* operator->() const { return &parts_; }

   private:
    ReplicaParts& parts_;
  };

  ReplicaParts(BrokerId self, storage::LogIdentity identity, ReplicaConfig config,
               uint64_t first_session)
      : replica{self, std::move(identity), std::move(config), first_session} {}

  Event At(const Times& now) { return Event(*this, now); }
  void SetTime(const Times& now);

  // Null unless the replica has that role and serves. A follower hears only its own leader.
  Leader* leader() { return replica.serving() ? AsLeader(role) : nullptr; }
  Follower* follower() { return AsFollower(role); }
  Follower* follower_of(BrokerId peer) {
    return peer == replica.partition.leader ? follower() : nullptr;
  }
  // Calls `visit` with the repair of a hole and with that of the scrub, if they exist.
  template <class Visit>
  void ForEachRepair(const Visit& visit) {
    for (Repair* repair : {holes.repair(), scrubber.repair()}) {
      if (repair != nullptr) visit(*repair);
    }
  }
  // The leader for a request. Null: the request was rejected, or waits until the log is open.
  template <class Command>
  Leader* Admit(Command& command) {
    if (Leader* serving = leader()) return serving;
    absl::Status status = WhyNotServed();
    if (status.ok()) status = std::get<Idle>(role).Keep(command);
    if (status.ok()) {
      Open();
    } else if constexpr (std::is_same_v<Command, ReadCommand>) {
      readers.Answer(command, status);
    } else {
      replica.Refuse(command, status);
    }
    return nullptr;
  }

  // ---- events that concern several parts; see ReplicaCore ----
  void Open();
  // Returns the requests that waited for the log and can be served now.
  Idle::Requests OnOpened(absl::StatusOr<std::unique_ptr<storage::PartitionLog>> log,
                          const Times& as_of);
  void SetConfig(const ReplicaConfig& config);
  void SetPartition(const metadata::PartitionState& state, std::string leader_address);
  void OnWriteDone(storage::WriteJob job);
  void OnMaintenanceDone(storage::MaintenanceJob job);
  void OnProposalAnswered(const InSyncProposal& proposal, const absl::Status& status);
  void Tick();
  void Maintain();
  void Close(bool remove, const absl::Status& reason);

  ReplicaState replica;
  Role role{std::in_place_type<Idle>, replica};
  Syncer syncer{replica};
  Maintainer maintainer{replica, role};
  Scrubber scrubber{replica, role};
  Readers readers{replica, role, scrubber};
  Rebuilder rebuilder{replica};
  HoleWalk holes{replica, role, scrubber.known()};
  Giver giver{replica, role, scrubber};
  Reporter reporter{replica, role, scrubber};
  TierLink tier{replica, role, scrubber, syncer};
  int64_t produced_records = 0;  // that this replica has appended as the leader
  bool removes = false;          // the close deletes the directory
  bool might_lose_tail = false;  // from the opening on, until a clean close

 private:
  void Advance();
  bool Quiesce();
  bool FillHoles();
  bool EndLog();
  bool RewindLog();
  bool ReloadIfFilesAreLost();
  void OnLoaded();
  bool WantsSync() const;
  void BeginRole();
  void EndRole(const absl::Status& reason);
  void EndRoleForRepair();
  absl::Status WhyNotServed() const;  // OK: a request can wait for the log
  void FailOpening(const absl::Status& status);
  void RefuseWaiting(const absl::Status& status);
  void MaybeFinishClosing();

  MonotonicTime reload_again_;
  bool has_to_stay_ = false;  // its resignation was refused: the other candidates are down
};

}  // namespace catamaran::broker
