// One broker, put together from interfaces (seams): it has no thread, file, socket or setting of
// its own. The server process and the simulation run the same object, so the simulation covers the
// order of starting and stopping, too. broker/README.md says why each step has its place.
//
//   Broker broker(seams, options);
//   broker.Start(ready);            ends when every call is served
//   broker.Stop(deadline, done);    closes everything cleanly
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/random.h"
#include "base/transport.h"
#include "broker/disks/disk_watch.h"
#include "broker/front/api/handlers.h"
#include "broker/node/node.h"
#include "broker/observe/serving_state.h"
#include "broker/peer/hub.h"
#include "broker/peer/route.h"
#include "broker/process/front.h"
#include "broker/process/quorum_watch.h"
#include "broker/process/registration.h"
#include "broker/service/admin/quorum.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/service_options.h"
#include "storage/data_directory.h"

namespace catamaran::broker {

class LogConversion;

// The name of the endpoint in a broker's registration for the calls that other brokers forward.
inline constexpr char kCallsEndpoint[] = "calls";

enum class BrokerPhase : uint8_t {
  kListening,        // opens its listeners
  kLoadingMetadata,  // waits for a majority of the quorum
  kRegistering,      // at the controller; in an older cluster, until all brokers are upgraded
  kConverting,       // the logs of earlier releases
  kOpeningLogs,
  kUnfencing,  // waits until it can lead partitions
  kServing,
  kStopping,
};
const char* ToString(BrokerPhase phase);

// All must outlive the broker, except that executors and the pool end before it (see ~Broker).
struct BrokerSeams {
  Clock* clock = nullptr;
  FileSystem* fs = nullptr;                     // of the data directory; latches sync failures
  storage::DataDirectory* directory = nullptr;  // there, open
  IoPool* pool = nullptr;
  DiskWatch* disk = nullptr;  // times the syncs of `pool`
  storage::SyncService* sync = nullptr;
  // Runs the steps of the start and of the stop, and nothing else: so a stop closes the logs even
  // if another executor hangs, and the front can block it.
  Executor* steps = nullptr;
  Executor* metadata = nullptr;
  std::vector<Executor*> shards;       // at least one
  Executor* groups = nullptr;          // null: a shard
  std::vector<Executor*> more_groups;  // they share the coordinators with `groups`
  Transport* quorum_transport = nullptr;
  Transport* replication_transport = nullptr;
  RemoteCalls* remote_calls = nullptr;
  ObjectStore* bucket = nullptr;  // null: none
  Sources* sources = nullptr;     // null: none
  Front* front = nullptr;
  Counters* counters = nullptr;
  ServingState* state = nullptr;

  // Any thread.
  LogFunction log;
  // Any thread. See NodeSeams.
  std::function<void(const std::string&, bool in_doubt)> on_clock;
  std::function<void(const std::string&, const storage::DeletedSegment&, bool)> on_deleted;
  std::function<void(const StartMove&)> on_start_moved;
  // On `steps`, at the start of each phase. Can be empty.
  std::function<void(BrokerPhase)> on_phase;
  // On `metadata`: the controller has fenced or unfenced this run of the broker.
  std::function<void(bool unfenced)> on_fencing;
  // On `metadata`, once: the other brokers reject this data directory permanently. The start
  // doesn't continue. Abandon the directory and start another process, or end this one.
  std::function<void(const raft::RaftNodeStatus&)> on_outdated;
  // On `metadata`: another process runs as this broker. End this one at once, since it must not
  // acknowledge anything any more.
  std::function<void(std::string_view why)> on_displaced;
};

// The broker sets the fields that follow from its seams.
struct BrokerOptions {
  NodeOptions node;
  metadata::MetadataServiceOptions metadata;
  std::string replication_endpoint;  // to listen on
  int64_t copies_in_flight_max = ReplicationHubOptions().copies_in_flight_max;
  int conversion_threads = 1;  // of the pool's lane for old reads
  // Completes the registration with addresses, rack and so on, on `steps`, after the front listens.
  // `replication`: the endpoint with the port that the system chose.
  std::function<void(const std::string& replication, metadata::RegisterBrokerCommand*)> describe;
};

// Thread-safe, except where noted.
class Broker {
 public:
  Broker(BrokerSeams seams, BrokerOptions options, Random random);
  // After Stop() has ended, destroy in this order, after a transport that serves forwarded calls:
  // 1. the pool, whose jobs post their results to the executors
  // 2. the metadata's executor, which posts changes to the shards and limits to the front
  // 3. the front
  // 4. the shards, which post answers to the group coordinators
  // 5. the other executors
  // 6. the broker, then the other seams
  // After a simulated crash, nothing runs any more: destroy the front first, since its connections
  // refer to everything else.
  ~Broker();
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  // Once. `ready` runs on the steps' executor: OK when every call is served, or why the start
  // failed. It waits as long as the quorum has no majority.
  void Start(absl::AnyInvocable<void(absl::Status)> ready);
  // Once, after a start that succeeded. `done` runs on the steps' executor when everything has
  // stopped. That can be after `deadline`, which limits only the steps that can be left out.
  void Stop(MonotonicTime deadline, Task done);

  BrokerId self() const { return seams_.directory->identity().node; }
  metadata::MetadataService& metadata() { return metadata_; }
  BrokerNode& node() { return *node_; }
  ApiHandlers handlers() { return node_->handlers(); }  // for the fronts

  raft::RaftNodeStatus quorum() const { return quorum_watch_.Latest(); }  // a recent status
  int64_t epoch() const { return registration_.epoch(); }                 // 0: not registered yet
  // Whether `image` shows this run of the broker as unfenced.
  bool IsUnfencedIn(const metadata::MetadataImage& image) const;
  // From the metadata: where clients reach a broker, and where other brokers forward calls to.
  // Empty: unknown.
  std::string AddressOf(BrokerId broker) const;
  std::string CallsAddressOf(BrokerId broker) const;

 private:
  metadata::MetadataServiceOptions MetadataOptions(metadata::MetadataServiceOptions options);
  ReplicationHubOptions HubOptions(int64_t copies_in_flight_max);
  std::unique_ptr<BrokerNode> MakeNode(NodeOptions options);
  bool IsCutOff() const;
  QuorumWatchOptions WatchOptions();

  // The start, step by step. On the steps' executor.
  void Enter(BrokerPhase phase);
  void Remind(BrokerPhase phase);
  absl::Status LookAtWait(BrokerPhase phase);
  void ListenForFollowers();
  void LoadMetadata(const absl::StatusOr<std::string>& listening);
  void Register();
  void ForgetFormer();
  void TellEpoch();
  void ConvertLogs();
  void OpenLogs();
  void BeginSession();
  void Open();
  void EndStart(absl::Status status);
  // The stop.
  void HandOverLeadership(MonotonicTime deadline);
  void StopNode(MonotonicTime deadline);
  void EndCalls(MonotonicTime deadline);
  void StopMetadata();
  void StopReplication();

  void OnImage(const metadata::MetadataImage& image);

  const BrokerSeams seams_;
  const std::string replication_endpoint_;
  const Duration session_timeout_;
  const int conversion_threads_;
  const std::function<void(const std::string&, metadata::RegisterBrokerCommand*)> describe_;

  // On the steps' executor.
  Random random_;
  BrokerPhase phase_ = BrokerPhase::kListening;
  absl::AnyInvocable<void(absl::Status)> ready_;
  Task stopped_;
  std::string listening_;  // for followers
  std::unique_ptr<LogConversion> conversion_;

  metadata::MetadataService metadata_;
  Registration registration_;
  QuorumWatch quorum_watch_;
  std::unique_ptr<ReplicationHub> hub_;
  Quorum quorum_service_;
  std::unique_ptr<BrokerNode> node_;
};

}  // namespace catamaran::broker
