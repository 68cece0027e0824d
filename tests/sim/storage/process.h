// One life of a broker: real cores, journal and marks. It does the duties of
// broker/replica/driver, but runs each job at once.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/replica/core/replica_core.h"
#include "broker/replica/driver/losses.h"
#include "storage/journal/journal.h"
#include "tests/sim/sim_file_system.h"
#include "tests/sim/storage/controller.h"
#include "tests/sim/storage/history.h"
#include "tests/sim/watched_disk.h"

namespace catamaran::storage_sim {

inline constexpr Duration kMaintenanceEvery = std::chrono::seconds(2);

std::string DirectoryOf(int partition);
uint32_t SaltOf(int broker);

// What all processes share.
struct World {
  void Trace(const std::string& line) const;

  Setting setting;
  PlayOptions options;
  Controller controller;
  Outcome outcome = {};
  std::vector<History> histories = {};          // by partition
  std::vector<sim::SimFileSystem*> disks = {};  // by broker
  Times now{MonotonicTime{std::chrono::seconds(1)}, TimestampMs(1'700'000'000'000)};
  std::vector<std::pair<int, broker::OutgoingMessage>> messages = {};  // with their senders
  uint64_t starts = 0;
  bool compacts_now = false;
  bool was_harmed = false;  // ever
};

class Process {
 public:
  // The broker is registered, and its journal was replayed.
  Process(World* world, int id, sim::SimFileSystem* disk);

  // Does one round of what is due now. Returns false if there was nothing.
  bool Drive();
  void Receive(int from, broker::OutgoingMessage message);
  void OnPeerLost(int peer);
  void OnBrokersChanged(Brokers started);
  void OnTimePassed();
  MonotonicTime next_deadline() const;
  void ApplySetting();
  // Returns whether the stop was clean.
  bool Close();
  // The power fails at this operation of the next sync, counted from 1.
  void FailInNextSync(uint64_t operation) { fails_in_sync_ = operation; }
  // What health reports as set aside, once the partitions are idle. Then confirms it.
  std::vector<broker::Losses::Kept> LookAtAside();

  broker::ReplicaCore& core(int partition) { return *replicas_[partition].core; }
  // Null unless the replica serves.
  storage::PartitionLog* log(int partition);

 private:
  enum class Discard : uint8_t { kNothing, kDelete, kSetAside, kSetAsideAsRival };
  struct Replica {
    std::unique_ptr<broker::ReplicaCore> core;
    int32_t partition_epoch = 0;
    Discard discard = Discard::kNothing;
    std::pair<Offset, Offset> marked{Offset(0), Offset(0)};
  };

  int partitions() const { return world_.setting.partitions; }
  broker::ReplicaConfig Config() const;
  void Create(int partition);
  void CarryOut(int partition, broker::ReplicaOutput out);
  void RunReads(int partition, broker::ReplicaOutput& out);
  void SyncRound();
  absl::Status DiscardLog(int partition);
  void Open(int partition);
  void CountRules(int partition, uint32_t rules);
  void CloseReplica(int partition);
  void Rebuild(int partition);
  absl::Status Propose(int partition, const broker::InSyncProposal& proposal);
  bool Report();
  void SaveMarks();
  void Trace(int partition, const std::string& line) const;

  World& world_;
  const int id_;
  sim::SimFileSystem& disk_;
  sim::WatchedDisk watched_;
  storage::Journal journal_;
  storage::CommittedMarks marks_;
  std::vector<Replica> replicas_;
  std::vector<std::pair<int, storage::SyncTarget>> syncs_;
  std::shared_ptr<broker::ReadBudget> budget_ = std::make_shared<broker::ReadBudget>(1 << 30);
  uint64_t cores_made_ = 0;
  uint64_t fails_in_sync_ = 0;
  const MonotonicTime has_waited_at_;
  bool has_waited_ = false;
  MonotonicTime maintain_at_;
};

}  // namespace catamaran::storage_sim
