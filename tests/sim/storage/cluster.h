// Three brokers with their disks, connected directly, in virtual time.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "tests/sim/storage/process.h"

namespace catamaran::storage_sim {

// What a replica takes itself to have.
struct Extent {
  bool Has(const Batch& batch) const;

  Offset start{0};
  Offset synced_end{0};
  Offset end{0};
  std::vector<storage::EpochStart> epochs;
};

// Makes the next reads go to the files.
void DropCaches();

class Cluster {
 public:
  Cluster(const Setting& setting, const PlayOptions& options);

  // A broker with a damaged journal starts only together with all others, as its error demands.
  void Start(Brokers brokers);
  void Stop(Brokers brokers, StopKind kind);
  void FenceBriefly(int broker);
  // The messages of these brokers are lost until they stop.
  void Mute(Brokers brokers) { muted_ = brokers; }
  // The result becomes true when the batch is acknowledged. Call Settle() next.
  std::shared_ptr<bool> Produce(const step::Write& write);
  void Compact();
  void ApplySetting();

  // Does all that is due now.
  void Settle();
  void Run(Duration duration);
  // Returns false if the condition doesn't hold within two minutes, or after a violation.
  bool Await(absl::FunctionRef<bool()> condition);

  World& world() { return world_; }
  sim::SimFileSystem& disk(int broker) { return *disks_[broker]; }
  Process* process(int broker) { return processes_[broker].get(); }  // null while it's down
  Brokers running() const;
  broker::ReplicaCore* leader(int partition);  // null unless one runs, and its log is open
  // Now, or when its broker stopped. Empty if the log has failed.
  Extent ExtentOf(int broker, int partition);

 private:
  bool ReplayJournal(int broker, bool all_start);
  void TakeDown(Brokers brokers, StopKind kind);
  void AnnounceBrokers(Brokers started = {});
  std::string MakeBatch(const step::Write& write, const storage::PartitionLog& log);

  World world_;
  std::array<std::unique_ptr<sim::SimFileSystem>, kBrokers> disks_;
  std::array<std::unique_ptr<Process>, kBrokers> processes_;
  std::array<std::vector<Extent>, kBrokers> last_extents_;
  Brokers muted_;
  int64_t records_ = 0;
  int64_t markers_ = 0;
};

}  // namespace catamaran::storage_sim
