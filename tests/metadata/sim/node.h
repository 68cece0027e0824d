// A node of the simulated cluster: a machine with its disk, and on it, life after life, a process
// with the real metadata service, a broker that registers and keeps a session as
// broker/process/registration.cc and process.cc do, and a subscriber that keeps its own view.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "base/random.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/service_options.h"
#include "tests/metadata/sim/plan.h"
#include "tests/metadata/sim_member.h"

namespace catamaran::metasim {

class Cluster;

// One run of a node's process. What is true of it, whatever the cluster thinks.
struct Life {
  int node = 0;
  DirectoryId directory;
  IncarnationId incarnation;
  int64_t epoch = 0;          // 0: not registered, as far as it knows
  bool session = false;       // it has begun
  bool stopping = false;      // an orderly stop is under way
  bool clean = false;         // it has put all on disk and does no more work
  bool over = false;          // another life of the node has begun
  bool accepts_loss = false;  // somebody has read why it was refused
  std::string setting;        // its own value of kAgreedConfig
  MetadataRevision seen{0};   // of its image
  MetadataRevision asked{0};  // of its image when it asked to be registered
};

class Node {
 public:
  Node(Cluster& cluster, int number);
  ~Node();

  void Start();
  // The process is gone; its kernel closes the connections.
  void Kill();
  // The machine is gone: nobody is told.
  void LosePower();
  // Hands over, fences itself as stopped cleanly and stops; then it's down.
  void StopCleanly();
  // While it's down: comes back with another directory.
  void Wipe();
  void Replace();
  void Pause(Duration duration) { process_.Pause(duration); }
  void SlowDown(MonotonicTime until) { slow_until_ = until; }
  raft::SimStoreDisk& disk() { return member_->disk; }

  bool up() const { return service_ != nullptr; }
  int number() const { return number_; }
  BrokerId broker() const { return BrokerId(number_); }
  const raft::ReplicaId& id() const { return member_->id; }
  const std::string& host() const { return host_; }
  metadata::MetadataService* service() const { return service_.get(); }
  const raft::Raft* core() const { return up() ? service_->node()->core() : nullptr; }
  const std::shared_ptr<Life>& life() const { return life_; }
  bool leads() const { return up() && service_->leadership().leads; }
  // It runs and serves, as far as it itself can know.
  bool has_session() const { return up() && life_->session && !life_->stopping; }
  // The image that was last checked.
  metadata::ImageRef checked;

 private:
  class SlowPool;

  void MakeMember();
  void MakeService();
  void Watch(const std::shared_ptr<Life>& life);
  void Register(const std::shared_ptr<Life>& life);
  void OnRegistered(const std::shared_ptr<Life>& life, absl::StatusOr<metadata::Answer> answer);
  void FenceItself(const std::shared_ptr<Life>& life);
  void Destroy();
  // Runs `what` after a random time if this life still goes on.
  void Later(const std::shared_ptr<Life>& life, Duration max, std::function<void()> what);

  Cluster& cluster_;
  const int number_;
  const std::string host_;
  Random random_;
  ::catamaran::sim::SimNode process_;
  std::unique_ptr<metadata::SimMember> member_;  // of the present directory
  bool wiped_ = false;                           // there was another one before
  bool replaced_ = false;
  std::shared_ptr<Life> life_;
  MonotonicTime slow_until_;  // true time

  std::unique_ptr<Transport> transport_;
  std::unique_ptr<Executor> executor_, reader_;
  std::unique_ptr<IoPool> pool_;
  std::unique_ptr<SlowPool> slow_pool_;
  std::unique_ptr<metadata::MetadataService> service_;  // null while it's down
  metadata::TopicsAndBrokers view_;                     // of the subscriber
  MetadataRevision view_at_{0};
};

}  // namespace catamaran::metasim
