#include "broker/process/broker.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/observe/quorum_state.h"
#include "broker/process/log_conversion.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/admin/size_survey.h"
#include "broker/service/streams/stream.h"
#include "metadata/controller/partition_moves.h"

namespace catamaran::broker {
namespace {

// How often a start logs what it is waiting for.
constexpr Duration kWaitLogInterval = std::chrono::seconds(10);

}  // namespace

const char* ToString(BrokerPhase phase) {
  switch (phase) {
    case BrokerPhase::kListening:
      return "listening";
    case BrokerPhase::kLoadingMetadata:
      return "loading metadata";
    case BrokerPhase::kRegistering:
      return "registering";
    case BrokerPhase::kConverting:
      return "converting";
    case BrokerPhase::kOpeningLogs:
      return "opening logs";
    case BrokerPhase::kUnfencing:
      return "unfencing";
    case BrokerPhase::kServing:
      return "serving";
    case BrokerPhase::kStopping:
      return "stopping";
  }
  return "";
}

// ---- the parts ----

Broker::Broker(BrokerSeams seams, BrokerOptions options, Random random)
    : seams_(std::move(seams)),
      replication_endpoint_(std::move(options.replication_endpoint)),
      session_timeout_(options.metadata.sessions.timeout),
      conversion_threads_(options.conversion_threads),
      describe_(std::move(options.describe)),
      random_(random),
      metadata_{random_.Fork(), MetadataOptions(std::move(options.metadata))},
      registration_(&metadata_, seams_.steps, seams_.clock, seams_.state, seams_.log),
      quorum_watch_(WatchOptions()),
      hub_(std::make_unique<ReplicationHub>(HubOptions(options.copies_in_flight_max))),
      quorum_service_(
          options.node.authorizer, seams_.metadata, seams_.clock, metadata_.node(),
          [this](BrokerId broker) { return AddressOf(broker); },
          [this](const raft::ReplicaId& member) {
            return metadata::CheckMayBeRemoved(member.node, member.directory, *metadata_.image(),
                                               metadata_.GoneBrokers());
          },
          options.node.security.audit),
      node_(MakeNode(std::move(options.node))) {}

Broker::~Broker() {
  hub_.reset();  // its links refer to the node
  node_.reset();
}

metadata::MetadataServiceOptions Broker::MetadataOptions(metadata::MetadataServiceOptions options) {
  storage::DataDirectory* const directory = seams_.directory;
  raft::RaftNodeOptions& quorum = options.quorum;
  quorum.self = {self(), directory->identity().directory};
  quorum.load_starts = [directory] { return directory->LoadStarts(); };
  quorum.save_starts = [directory](const std::string& text) { return directory->SaveStarts(text); };
  quorum.load_committed = [directory] { return directory->LoadCommitted(); };
  quorum.save_committed = [this, directory](const std::string& text) {
    // A broker that waits in an older cluster can go back to a version without that file.
    if (metadata_.image()->feature_level() < metadata::kFeatureLevelMin) return;
    directory->SaveCommitted(text);
  };
  quorum.on_cluster = [directory](ClusterId cluster) { return directory->AdoptCluster(cluster); };
  quorum.random_seed = random_.Next();
  quorum.executor = seams_.metadata;
  quorum.pool = seams_.disk->pool();
  quorum.clock = seams_.clock;
  quorum.transport = seams_.quorum_transport;
  if (!options.disk) {
    options.disk = [this, full_since = kNever]() mutable {
      metadata::DiskReport report = seams_.disk->Look(seams_.metadata);
      const MonotonicTime now = seams_.clock->Now();
      full_since = node_->replicas().storage_full() ? std::min(full_since, now) : kNever;
      if (full_since != kNever) report.full_for = now - full_since;
      // Not by storage.free_bytes_reserve: one broker's flag must not erase the trash (E5).
      const FreeSpace space = node_->replicas().free_space();
      report.is_filling =
          space.free_bytes < space.total_bytes / 100 * metadata::kFreePercentForTrash;
      report.log_bytes = seams_.counters->Get(Gauge::kLogBytes);
      return report;
    };
  }
  options.measure = [this](auto done) { SurveySizes(node_->context(), std::move(done)); };
  options.on_rebalance = [this](size_t partitions) {
    const std::string what = Cat(partitions, " partitions get other brokers or leaders");
    seams_.log(LogLevel::kInfo, "rebalance_begun", Cat("The data is spread unevenly: ", what, "."),
               {});
    if (Audit* const audit = node_->context().security.audit)
      audit->Record(BrokerItself(), {"rebalance", "cluster", "", what});
  };
  options.is_time_confirmed = [this](TimestampMs time) {
    return node_->context().clock_watch->MayAge(seams_.clock->Now(), time);
  };
  options.on_purged = [this](const metadata::TopicState& topic, const std::string& cause) {
    const std::string id = topic.id.uuid.ToString();
    seams_.log(LogLevel::kInfo, "topic_purged",
               Cat("Erased topic ", topic.name, " from the trash: ", Shown(cause), "."),
               {{"topic", topic.name}, {"topic_id", id}});
    if (Audit* const audit = node_->context().security.audit)
      audit->Record(BrokerItself(), {"purge_topic", "topic", topic.name, Cat(id, ": ", cause)});
  };
  return options;
}

ReplicationHubOptions Broker::HubOptions(int64_t copies_in_flight_max) {
  ReplicationHubOptions options;
  options.copies_in_flight_max = copies_in_flight_max;
  options.shards = seams_.shards;
  options.clock = seams_.clock;
  options.transport = seams_.replication_transport;
  options.image = [this] { return metadata_.image(); };
  options.warn = [log = seams_.log](const std::string& text) {
    log(LogLevel::kWarning, "replication", text, {});
  };
  return options;
}

std::unique_ptr<BrokerNode> Broker::MakeNode(NodeOptions options) {
  NodeSeams node;
  node.clock = seams_.clock;
  node.fs = seams_.fs;
  node.pool = seams_.pool;
  node.sync = seams_.sync;
  node.metadata = &metadata_;
  node.counters = seams_.counters;
  node.peers = hub_.get();
  node.salt = seams_.directory->salt();
  node.warn = [log = seams_.log](const std::string& text) {
    log(LogLevel::kWarning, "data_plane", text, {});
  };
  node.on_clock = seams_.on_clock;
  node.on_deleted = seams_.on_deleted;
  node.on_start_moved = seams_.on_start_moved;
  options.self = self();
  options.group_executor = seams_.groups;
  options.more_group_loops = seams_.more_groups;
  options.remote_calls = seams_.remote_calls;
  options.bucket = seams_.bucket;
  options.sources = seams_.sources;
  options.first_start = seams_.directory->was_empty();
  options.quorum = &quorum_service_;
  options.voters = [this] { return VotersOf(quorum()); };
  options.is_cut_off = [this] { return IsCutOff(); };
  options.seed = random_.Next();
  return std::make_unique<BrokerNode>(std::move(node), seams_.shards, std::move(options));
}

// A broker that reaches no controller doesn't learn that it was fenced.
bool Broker::IsCutOff() const {
  return !seams_.state->unfenced || quorum_watch_.HasLackedLeaderFor(session_timeout_);
}

QuorumWatchOptions Broker::WatchOptions() {
  QuorumWatchOptions options;
  options.metadata = &metadata_;
  options.executor = seams_.metadata;
  options.clock = seams_.clock;
  options.pool = seams_.pool;
  options.directory = seams_.directory;
  options.front = seams_.front;
  options.state = seams_.state;
  options.registration = &registration_;
  options.log = seams_.log;
  options.logs_lacked_room = [this] { return node_->replicas().TakeMaintenanceRefused(); };
  options.on_outdated = seams_.on_outdated;
  options.on_displaced = seams_.on_displaced;
  return options;
}

std::string Broker::AddressOf(BrokerId broker) const {
  const metadata::ImageRef image = metadata_.image();
  const auto known = image->brokers().find(broker);
  return known == image->brokers().end() ? "" : known->second.address;
}

std::string Broker::CallsAddressOf(BrokerId broker) const {
  const metadata::ImageRef image = metadata_.image();
  const auto known = image->brokers().find(broker);
  if (known == image->brokers().end()) return "";
  const auto endpoint = known->second.endpoints.find(kCallsEndpoint);
  return endpoint == known->second.endpoints.end() ? "" : endpoint->second;
}

bool Broker::IsUnfencedIn(const metadata::MetadataImage& image) const {
  const auto known = image.brokers().find(self());
  return epoch() != 0 && known != image.brokers().end() && known->second.epoch == epoch() &&
         !known->second.fenced;
}

// ---- the start ----

void Broker::Start(absl::AnyInvocable<void(absl::Status)> ready) {
  seams_.steps->Post([this, ready = std::move(ready)]() mutable {
    ready_ = std::move(ready);
    ListenForFollowers();
  });
}

void Broker::Enter(BrokerPhase phase) {
  phase_ = phase;
  if (seams_.on_phase) seams_.on_phase(phase);
}

void Broker::EndStart(absl::Status status) {
  if (ready_) std::exchange(ready_, nullptr)(std::move(status));
}

void Broker::ListenForFollowers() {
  Enter(BrokerPhase::kListening);
  std::vector<PeerSink*> sinks;
  for (const auto& shard : node_->replicas().shards()) sinks.push_back(shard.get());
  hub_->Listen(replication_endpoint_, sinks, [this](absl::StatusOr<std::string> listening) {
    seams_.steps->Post([this, listening = std::move(listening)] { LoadMetadata(listening); });
  });
}

void Broker::LoadMetadata(const absl::StatusOr<std::string>& listening) {
  if (!listening.ok()) return EndStart(listening.status());
  listening_ = *listening;
  if (absl::Status status = seams_.front->Listen(); !status.ok()) return EndStart(status);
  Enter(BrokerPhase::kLoadingMetadata);
  metadata_.Start([this](const absl::Status& status) {
    quorum_watch_.Look();
    if (quorum_watch_.outdated()) return;
    seams_.steps->Post([this, status] {
      if (!status.ok()) return EndStart(status);
      seams_.state->store_open = true;
      seams_.state->metadata_loaded = true;
      if (ready_) Register();
    });
  });
  seams_.metadata->Post([this] { quorum_watch_.Start(); });
  Remind(BrokerPhase::kLoadingMetadata);
}

// Looks at a phase that has no time limit.
void Broker::Remind(BrokerPhase phase) {
  seams_.steps->PostAt(seams_.clock->Now() + kWaitLogInterval, [this, phase] {
    if (phase_ != phase || !ready_) return;
    absl::Status status = LookAtWait(phase);
    if (!status.ok()) return EndStart(std::move(status));
    Remind(phase);
  });
}

absl::Status Broker::LookAtWait(BrokerPhase phase) {
  if (phase == BrokerPhase::kConverting) {
    conversion_->LogProgress();
    return absl::OkStatus();
  }
  if (phase == BrokerPhase::kUnfencing) {
    CATAMARAN_RETURN_IF_ERROR(metadata_.health());
    seams_.log(LogLevel::kWarning, "unfencing_awaited",
               "Waiting until the controller unfences this broker.", {});
    return absl::OkStatus();
  }
  const raft::RaftNodeStatus status = quorum();
  if (status.removed) {
    return MakeError(Reason::kDirectoryMismatch,
                     "This broker was removed from the cluster. To add it again, start it with an "
                     "empty data directory.");
  }
  seams_.log(LogLevel::kWarning, "quorum_awaited", Cat("Waiting: ", QuorumWaitsFor(status), "."),
             {});
  return absl::OkStatus();
}

void Broker::Register() {
  Enter(BrokerPhase::kRegistering);
  metadata_.Subscribe(
      seams_.metadata,
      [this](const metadata::ImageRef& image,
             const std::shared_ptr<const metadata::MetadataDelta>&) { OnImage(*image); });
  const storage::DirectoryIdentity& identity = seams_.directory->identity();
  metadata::RegisterBrokerCommand command;
  command.broker = identity.node;
  command.directory = identity.directory;
  command.incarnation = IncarnationId{random_.NextUuid()};
  command.cluster = identity.cluster;
  if (seams_.directory->former()) command.former = seams_.directory->former()->directory;
  describe_(listening_, &command);
  registration_.Register(std::move(command), [this](absl::Status status) {
    if (!status.ok()) return EndStart(std::move(status));
    ForgetFormer();
  });
}

void Broker::ForgetFormer() {
  if (!seams_.directory->former()) return TellEpoch();
  auto forgotten = std::make_shared<absl::Status>();
  seams_.pool->Submit(
      IoLane::kBackground,
      [directory = seams_.directory, forgotten] { *forgotten = directory->ForgetFormer(); },
      seams_.steps,
      [this, forgotten] {
        if (!forgotten->ok()) return EndStart(*forgotten);
        TellEpoch();
      });
}

void Broker::TellEpoch() {
  const storage::DirectoryIdentity& identity = seams_.directory->identity();
  hub_->Register({identity.cluster, self(), identity.directory, epoch()},
                 [this] { seams_.steps->Post([this] { ConvertLogs(); }); });
}

// Only a cluster of the last release's level or above registers a broker. So no version that it can
// go back to lacks the seals.
void Broker::ConvertLogs() {
  Enter(BrokerPhase::kConverting);
  Remind(BrokerPhase::kConverting);
  conversion_ = std::make_unique<LogConversion>(seams_, *metadata_.image(), conversion_threads_);
  conversion_->Start([this](absl::Status status) {
    if (!status.ok()) return EndStart(std::move(status));
    seams_.steps->Post([this] {
      conversion_.reset();
      OpenLogs();
    });
  });
}

void Broker::OpenLogs() {
  Enter(BrokerPhase::kOpeningLogs);
  node_->Start([this](absl::Status status) {
    seams_.steps->Post([this, status = std::move(status)] {
      if (!status.ok()) return EndStart(status);
      seams_.state->recovered = true;
      BeginSession();
    });
  });
}

// The controller unfences a broker only at its request, which a session sends.
void Broker::BeginSession() {
  Enter(BrokerPhase::kUnfencing);
  Remind(BrokerPhase::kUnfencing);
  metadata_.BeginSession(self(), epoch());
}

void Broker::Open() {
  if (phase_ != BrokerPhase::kUnfencing || !ready_) return;
  seams_.disk->Start();
  seams_.front->Open();
  Enter(BrokerPhase::kServing);
  EndStart(absl::OkStatus());
}

// An image can be older than this broker's registration: it then shows an earlier one, perhaps of a
// directory that was replaced since.
void Broker::OnImage(const metadata::MetadataImage& image) {
  const bool unfenced = IsUnfencedIn(image);
  if (seams_.state->unfenced.exchange(unfenced) != unfenced && !seams_.state->stopping) {
    if (seams_.on_fencing) seams_.on_fencing(unfenced);
    if (unfenced) seams_.steps->Post([this] { Open(); });
  }
  const auto known = image.brokers().find(self());
  if (epoch() == 0 || known == image.brokers().end() || known->second.epoch <= epoch()) return;
  if (known->second.directory == seams_.directory->identity().directory) return;
  seams_.on_displaced(Cat("Broker ", self().value(), " is now running at ", known->second.address,
                          " with another data directory. Set a different node.id for one of the "
                          "two."));
}

// ---- the stop ----

void Broker::Stop(MonotonicTime deadline, Task done) {
  seams_.state->stopping = true;
  seams_.steps->Post([this, deadline, done = std::move(done)]() mutable {
    stopped_ = std::move(done);
    Enter(BrokerPhase::kStopping);
    seams_.front->AnnounceStop();
    // The hand-over can take seconds, and the logs' closes would wait for a step that runs.
    for (const auto& shard : node_->replicas().shards()) shard->DelayCompaction(kNever);
    node_->hand_over()->Begin(seams_.steps, std::min(deadline, seams_.clock->Now() + kHandOverTime),
                              [this, deadline] { HandOverLeadership(deadline); });
  });
}

void Broker::HandOverLeadership(MonotonicTime deadline) {
  registration_.HandOver(deadline, [this, deadline] { StopNode(deadline); });
}

void Broker::StopNode(MonotonicTime deadline) {
  node_->Stop([this, deadline](bool clean) {
    // Immediately: until the stop is recorded, leaders on other brokers wait for this broker's
    // closed replicas.
    seams_.steps->Post([this, deadline, clean] {
      registration_.End(clean, deadline, [this, deadline] { EndCalls(deadline); });
    });
  });
}

void Broker::EndCalls(MonotonicTime deadline) {
  metadata_.watch_hub().Close(MakeError(Reason::kShuttingDown, "The broker is stopping."));
  seams_.front->Shutdown(deadline, [this] { StopMetadata(); });
}

void Broker::StopMetadata() {
  metadata_.Stop([this] {
    // In a task of its own, since the node is still on the stack.
    seams_.metadata->Post([this] {
      seams_.disk->Stop();
      quorum_service_.ForgetNode();
      metadata_.DestroyNode();  // its connections and timers belong to this executor
      StopReplication();
    });
  });
}

void Broker::StopReplication() {
  hub_->Stop([this] {
    // Calls that ended after the node's stop can have posted more to the group coordinators, which
    // would ask the shards.
    node_->groups().Stop(
        [this] { seams_.steps->Post([this] { std::exchange(stopped_, nullptr)(); }); });
  });
}

}  // namespace catamaran::broker
