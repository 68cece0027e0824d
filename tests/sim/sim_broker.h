// The real broker (broker/process/broker.h) on a simulated machine, in lives that begin with a
// start from the disk and end by a crash, a kill or a clean stop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metrics/metrics.h"
#include "broker/mirror/source/source.h"
#include "broker/process/broker.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/service_options.h"
#include "storage/data_directory.h"
#include "tests/raft/store/sim_store.h"
#include "tests/sim/saboteur.h"
#include "tests/sim/server_tap.h"
#include "tests/sim/sim_file_system.h"
#include "tests/sim/sim_plan.h"
#include "tests/sim/watched_disk.h"

namespace catamaran::sim {

class SimBucket;

class SimBroker {
 public:
  enum class State : uint8_t { kDown, kStarting, kUp, kStopping, kStartFailed };
  enum class Death : uint8_t { kPowerLoss, kProcessOnly };

  // `id` from 1 to plan.brokers. All must outlive it.
  SimBroker(World* world, SimNetwork* network, const Plan& plan, int id);
  ~SimBroker();

  // A new life; the machine and its disk come up first. `ready` is called once, when it serves or
  // has failed to start; never when it dies before.
  void Start(std::function<void(absl::Status)> ready);
  // From outside the broker's own tasks.
  void Die(Death death);
  // The machine goes down and comes up again while no process runs on it.
  void LosePowerWhileDown();
  // A copy of the machine's disks, as they are now, put back later, while it's down. The broker
  // finds out that the others have refused it, and joins again.
  struct DiskCopy {
    std::map<std::string, std::string> files;  // by path; directories end with "/"
    std::unique_ptr<raft::SimStoreDisk> metadata;
    raft::ReplicaId replica;
    uint64_t start = 0;  // in which it was made
  };
  DiskCopy CopyDisks();
  void PutBack(const DiskCopy& copy);
  // The last start of that directory that this one has noted; 0: none.
  uint64_t StartSeenOf(const raft::ReplicaId& replica);
  raft::ReplicaId replica() const { return replica_; }  // of this life or the last one

  // As SIGTERM: `stopped` is called when everything is on disk and the process has ended.
  void StopCleanly(std::function<void()> stopped);

  // From the next start on, `hook` runs right before each call to another broker is sent.
  void BeforeCalls(std::function<void(broker::Method)> hook) { before_call_ = std::move(hook); }
  // From the next start on. `tap` must outlive the broker's lives.
  void Tap(ServerTap* tap) { tap_ = tap; }
  void UseBucket(SimBucket* bucket) { bucket_ = bucket; }  // likewise
  // Likewise. It decides about the rights of clients, and must outlive that run of the broker.
  void UseAuthorizer(const broker::Authorizer* authorizer) { authorizer_ = authorizer; }
  using OpenSource = std::function<absl::StatusOr<broker::mirror::Source>(Transport*)>;
  void UseSource(SimNetwork* network, OpenSource open) {  // likewise, with a network of its own
    source_network_ = network;
    open_source_ = std::move(open);
  }

  State state() const { return state_; }
  broker::BrokerPhase phase() const { return phase_; }  // of this life or the last one
  BrokerId id() const { return id_; }
  const std::string& host() const { return host_; }
  SimFileSystem& disk() { return disk_; }
  raft::SimStoreDisk& metadata_disk() { return metadata_disk_; }
  SimNode& node() { return node_; }
  const broker::Counters& counters() const { return counters_; }  // over all lives
  broker::BrokerNode* broker_node();                              // null unless up or stopping
  metadata::MetadataService* metadata();                          // null while there is no life
  metadata::ImageRef newest_image() const;  // the latest metadata that any of its lives had
  int64_t epoch() const;                    // of this life's registration; 0 before it has one
  uint64_t starts() const { return starts_; }
  uint64_t power_cuts() const { return power_cuts_; }
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  struct Life;
  absl::Status Boot();
  void MakeMachine();
  void MakeSources();
  void MakeBroker();
  broker::BrokerSeams Seams();
  broker::NodeOptions NodeOptions() const;
  metadata::MetadataServiceOptions MetadataOptions();
  void TracePartitions(const metadata::MetadataDelta& delta);
  void Say(const std::string& text);
  void Log(std::string_view event, std::string_view message, broker::LogFields fields);
  void OnStarted(const absl::Status& status);
  void EndLife();
  void Rejoin(const absl::Status& why, bool is_ahead);
  void OnDisplaced(std::string_view why);
  void OnStopped();

  const BrokerId id_;
  const std::string host_;
  World* const world_;
  SimNetwork* const network_;
  const Plan& plan_;
  SimFileSystem disk_;
  raft::SimStoreDisk metadata_disk_;  // the same machine's: it loses power with the other
  raft::ReplicaId replica_;
  SabotagedFiles files_;
  WatchedDisk watched_;
  SimNode node_;
  Random random_;
  State state_ = State::kDown;
  broker::BrokerPhase phase_ = broker::BrokerPhase::kListening;
  std::unique_ptr<Life> life_;
  std::function<void(absl::Status)> ready_;
  broker::Counters counters_;
  metadata::ImageRef past_image_ = std::make_shared<metadata::MetadataImage>();
  uint64_t starts_ = 0;
  uint64_t power_cuts_ = 0;
  std::function<void(broker::Method)> before_call_ = [](broker::Method) {};
  ServerTap* tap_ = nullptr;
  SimBucket* bucket_ = nullptr;
  SimNetwork* source_network_ = nullptr;
  OpenSource open_source_;
  const broker::Authorizer* authorizer_ = broker::AllowEverything();
  bool has_old_copy_ = false;  // was put back in some life
  std::vector<std::string> warnings_;
  std::map<TopicPartitionId, int32_t> partition_epochs_;  // past those that were traced
};

}  // namespace catamaran::sim
