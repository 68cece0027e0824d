#include "broker/process/process.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/file_system.h"
#include "base/latched_file_system.h"
#include "base/net/event_loop.h"
#include "base/random.h"
#include "base/text.h"
#include "base/thread_executor.h"
#include "broker/config/quorum_setup.h"
#include "broker/config/security_config.h"
#include "broker/config/store_settings.h"
#include "broker/disks/disk_watch.h"
#include "broker/front/grpc/forwarded_server.h"
#include "broker/front/grpc/remote_channels.h"
#include "broker/front/http/http.h"
#include "broker/mirror/real_sources.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/observe/budget_state.h"
#include "broker/observe/deletion_log.h"
#include "broker/observe/fencing_log.h"
#include "broker/observe/in_sync_gate.h"
#include "broker/observe/leadership_log.h"
#include "broker/observe/metrics_export.h"
#include "broker/observe/metrics_login.h"
#include "broker/observe/old_broker_log.h"
#include "broker/observe/partition_count.h"
#include "broker/observe/partition_metrics.h"
#include "broker/observe/probes.h"
#include "broker/observe/process_gauges.h"
#include "broker/observe/quorum_state.h"
#include "broker/observe/security_state.h"
#include "broker/observe/sync_meter.h"
#include "broker/peer/call_tunnels.h"
#include "broker/peer/peer_transport.h"
#include "broker/peer/replication_setup.h"
#include "broker/process/broker.h"
#include "broker/process/displaced.h"
#include "broker/process/grpc_front.h"
#include "broker/process/grpc_setup.h"
#include "broker/process/kafka_front.h"
#include "broker/process/live_appliers.h"
#include "broker/process/process_options.h"
#include "broker/process/security.h"
#include "broker/process/version.h"
#include "broker/process/web_front.h"
#include "broker/runtime/heartbeat.h"
#include "broker/runtime/latch.h"
#include "broker/runtime/listen.h"
#include "broker/runtime/logging.h"
#include "broker/service/admin/loss_findings.h"
#include "broker/service/admin/size_survey.h"
#include "broker/service/admin/table_findings.h"
#include "broker/service/admin/tier_findings.h"
#include "broker/service/admin/work_findings.h"
#include "broker/table/service/tables.h"
#include "broker/tier/tier.h"
#include "metadata/image/budgets.h"
#include "storage/data_directory.h"
#include "storage/disk_scheduler.h"
#include "storage/sync_service.h"

namespace catamaran::broker {
namespace {

// Time limit for sending the last responses. The stopping node has already answered the calls.
constexpr Duration kRpcGrace = std::chrono::milliseconds(500);
// If an event loop hangs for this long, the broker gives up its partition leadership.
constexpr Duration kServingAgeMax = std::chrono::seconds(10);
// The same if one sync or read of the disk takes this long. A busy disk can need many seconds.
constexpr Duration kSyncAgeMax = std::chrono::seconds(30);

Duration RpcGrace(MonotonicTime deadline) {
  return std::clamp<Duration>(deadline - SystemClock().Now(), Duration(0), kRpcGrace);
}

// Makes the real seams for a Broker, and is its front. Threads: the owner's thread starts and stops
// it and waits meanwhile; the broker calls Listen() to Shutdown() on its own.
class BrokerProcessImpl final : public BrokerProcess, private Front {
 public:
  BrokerProcessImpl(const BrokerConfig& config, std::function<bool()> interrupted)
      : config_(config), interrupted_(std::move(interrupted)) {}
  ~BrokerProcessImpl() override;

  absl::Status Run();
  bool IsAlive() const override { return probes_.Live()[0].ok; }
  bool Stop(Duration timeout) override;
  HostPort client_address() const override { return grpc_.address(); }
  HostPort http_address() const override { return http_address_; }
  std::string kafka_address() const override { return kafka_.advertised(); }
  std::string console_address() const override { return web_.address(); }
  std::string schemas_address() const override { return web_.schemas_address(); }
  std::string peer_address() const override {
    const std::vector<std::string> advertised = broker_->quorum().advertised;
    return advertised.empty() ? "" : advertised.front();
  }

 private:
  absl::Status OpenDirectory();
  void MakeDisk();
  std::vector<Executor*> MakeExecutors();
  void MakeLinks();
  absl::Status MakeBroker();
  BrokerSeams MakeSeams();
  metadata::MetadataServiceOptions MakeMetadataOptions();
  StorageTrouble OwnTrouble();
  std::vector<BudgetUse> BudgetUses() const;
  void DescribeSelf(const std::string& replication, metadata::RegisterBrokerCommand* command);
  RpcParts MakeRpcParts();
  absl::Status StartHttp();
  void WatchImage();
  ProbeSources MakeProbeSources() const;

  // Front
  absl::Status Listen() override;
  void Open() override;
  void Leave() override { admission_->Leave(); }
  void AnnounceStop() override { grpc_.SetServing(false); }
  void Shutdown(MonotonicTime deadline, Task done) override;

  const BrokerConfig config_;
  const std::function<bool()> interrupted_;
  Random random_{RandomSeedFromSystem()};
  Counters counters_;
  Security security_{&config_, &counters_};
  Heartbeats heartbeats_{&SystemClock()};
  ServingState state_;
  InSyncGate in_sync_{&SystemClock(),
                      std::chrono::milliseconds(config_.startup_in_sync_timeout_ms)};
  const Probes probes_{MakeProbeSources()};
  const std::shared_ptr<Admission> admission_ = std::make_shared<Admission>(
      MakeAdmissionOptions(config_, security_.budgets()), &counters_, &SystemClock());
  HostPort http_address_;

  // In the order of creation.
  std::unique_ptr<FileSystem> disk_;
  std::unique_ptr<FileSystem> fs_;  // disk_, until a sync fails
  std::unique_ptr<storage::DataDirectory> directory_;
  std::unique_ptr<storage::Journal> journal_;  // fs_, for the logs
  std::unique_ptr<IoPool> pool_;
  std::unique_ptr<DiskWatch> disk_watch_;
  std::unique_ptr<RoundMeter> round_meter_;
  std::unique_ptr<storage::SyncService> sync_;
  std::unique_ptr<Executor> steps_executor_;
  std::unique_ptr<Executor> metadata_executor_;
  std::vector<std::unique_ptr<Executor>> group_loops_;
  std::vector<std::unique_ptr<Executor>> shards_;
  std::unique_ptr<Transport> quorum_transport_;
  std::unique_ptr<CallTunnels> call_tunnels_;  // null without TLS between brokers
  // Started by its first connection, on the thread of the transport.
  std::unique_ptr<ForwardedServer> forwarded_server_;
  std::unique_ptr<Transport> replication_transport_;
  std::unique_ptr<RemoteChannels> remote_calls_;
  std::unique_ptr<RealStore> bucket_;     // null without tier.url
  std::unique_ptr<RealSources> sources_;  // null without mirror.sources
  LeadershipLog leadership_log_{&SystemClock(), &counters_};
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<MetricsExport> metrics_;
  GrpcFront grpc_;
  KafkaFront kafka_;
  WebFront web_;
  std::unique_ptr<LiveSettings> live_settings_;  // used on the metadata executor
  std::unique_ptr<HttpServer> http_;
};

// After Stop(). ~Broker says why in this order.
BrokerProcessImpl::~BrokerProcessImpl() {
  http_.reset();
  web_.Stop(SystemClock().Now());
  replication_transport_.reset();
  // Ends the calls that other brokers forwarded, while the parts that answer them are there.
  forwarded_server_.reset();
  pool_.reset();
  metadata_executor_.reset();
  grpc_.Destroy();
  shards_.clear();
  group_loops_.clear();
  steps_executor_.reset();
  broker_.reset();
}

absl::Status BrokerProcessImpl::OpenDirectory() {
  std::error_code error;
  std::filesystem::create_directories(config_.data_directory, error);
  if (error) {
    return MakeError(
        Reason::kInvalidConfig,
        Cat("The data directory '", config_.data_directory, "' can't be created: ", error.message(),
            ". Create it, or set data.directory to another directory."),
        {{"directory", config_.data_directory}});
  }
  CATAMARAN_ASSIGN_OR_RETURN(disk_, OpenPosixFileSystem(config_.data_directory));
  fs_ = LatchSyncFailures(disk_.get());
  storage::DataDirectory::Expectation expected;
  expected.node = BrokerId(static_cast<int32_t>(config_.node_id));
  if (!config_.cluster_id.empty())
    expected.cluster = ClusterId{*Uuid::FromString(config_.cluster_id)};
  CATAMARAN_ASSIGN_OR_RETURN(directory_, storage::DataDirectory::Open(*fs_, expected, random_));
  const bool alone = config_.cluster_seeds.empty() && config_.cluster_founders.empty();
  if (alone && !config_.cluster_id.empty() && directory_->identity().cluster.uuid.is_nil()) {
    return MakeError(
        Reason::kInvalidConfig,
        "This new broker can't find the cluster with the id in 'cluster.id'. Set cluster.seeds to "
        "join it, or leave cluster.id empty to create a new cluster.");
  }
  return absl::OkStatus();
}

void BrokerProcessImpl::MakeDisk() {
  IoPoolOptions pool;
  // A small request passes the event loops many times, and must not wait for a processor each time.
  pool.bulk_niceness = 10;
  int threads = static_cast<int>(config_.io_threads);
  for (IoLane lane : {IoLane::kWrite, IoLane::kSync, IoLane::kRead}) {
    pool.threads[static_cast<size_t>(lane)] = threads;
  }
  pool.threads[static_cast<size_t>(IoLane::kOldRead)] = config_.sizing.old_read_threads;
  // No sync waits while the journal retires a file.
  ++pool.threads[static_cast<size_t>(IoLane::kSync)];
  pool.threads[static_cast<size_t>(IoLane::kBackground)] +=
      storage::DiskScheduler::JobsMax(IoLane::kBackground, threads);
  // The schema registry can hold one for seconds.
  pool.threads[static_cast<size_t>(IoLane::kCompute)] = std::max(config_.sizing.shards, 2);
  pool_ = MakeIoThreadPool(pool);
  disk_watch_ = MakeDiskWatch(pool_.get(), disk_.get());
  round_meter_ = std::make_unique<RoundMeter>(disk_watch_->pool(), &SystemClock(), &counters_);
  journal_ = std::make_unique<storage::Journal>(
      *fs_, random_.Fork(),
      MakeJournalOptions(*fs_, directory_->identity().start_counter, &counters_));
  sync_ = std::make_unique<SyncFailureMeter>(
      storage::MakeSyncService(SyncStrategyOf(config_.sync_strategy, *fs_), *journal_,
                               *round_meter_, *pool_),
      &counters_);
}

// Each has a thread. The steps' thread is idle while the broker serves.
std::vector<Executor*> BrokerProcessImpl::MakeExecutors() {
  steps_executor_ = MakeThreadExecutor("steps", SystemClock());
  const auto make = [this](const std::string& name) {
    std::unique_ptr<Executor> executor = std::make_unique<EventLoop>(name, SystemClock());
    heartbeats_.Watch(name, executor.get());
    return executor;
  };
  metadata_executor_ = make("metadata");
  std::vector<Executor*> shards;
  for (int i = 0; i < config_.sizing.shards; ++i) {
    shards_.push_back(make(Cat("shard-", i)));
    shards.push_back(shards_.back().get());
  }
  for (int i = 0; i < config_.sizing.group_loops; ++i)
    group_loops_.push_back(make(i == 0 ? "groups" : Cat("groups-", i)));
  return shards;
}

metadata::MetadataServiceOptions BrokerProcessImpl::MakeMetadataOptions() {
  metadata::MetadataServiceOptions options;
  options.limits.partitions_max = config_.partitions;
  options.limits.topic_defaults = config_.topic_defaults;
  options.own_settings = SharedValuesOf(config_);
  options.watch.watchers_max = static_cast<size_t>(config_.metadata_watches);
  options.quorum = MakeQuorumOptions(config_, directory_.get());
  options.quorum.on_leadership = [this](const raft::Leadership& now) {
    leadership_log_.OnLeadership(now, state_.stopping);
  };
  options.sessions.timeout = std::chrono::milliseconds(config_.cluster_session_timeout_ms);
  options.leader_rebalance_interval =
      std::chrono::milliseconds(config_.cluster_leader_rebalance_interval_ms);
  const std::vector<int32_t> missing = *ParseBrokerIds(config_.cluster_missing_brokers);
  for (int32_t id : missing) options.missing_brokers.emplace_back(id);
  options.rebalances = config_.cluster_rebalance_bytes_per_second > 0;
  // Also false if a read or sync hangs, or a sync has failed: then nothing can be stored until a
  // restart.
  options.serving = [this] {
    const bool stores =
        counters_.Get(Counter::kLogSyncErrors) == 0 &&
        std::max(round_meter_->Running(), disk_->LongestRunningRead()) <= kSyncAgeMax;
    const bool alone = broker_->metadata().image()->brokers().size() < 2;
    return (stores || alone) && heartbeats_.Oldest().age <= kServingAgeMax;
  };
  return options;
}

StorageTrouble BrokerProcessImpl::OwnTrouble() {
  StorageTrouble trouble = TroubleOf(broker_->node(), counters_, *disk_watch_, broker_->self());
  trouble.outdated = OutdatedOf(broker_->quorum());
  const metadata::ImageRef image = broker_->metadata().image();
  const BrokerId self = broker_->self();
  AddLosses(broker_->node().replicas().losses()->view(), *image, self, &trouble);
  const std::vector<QueueWatch::Sample> queues = broker_->node().queue_watch().samples();
  AddStuckDeadLetters(queues, self, &trouble);
  AddWorkFindings(queues, broker_->node().context().transactions->stats(), *image, self, &trouble);
  broker_->node().group_metrics().AddFindings(&trouble);
  AddTableFindings(broker_->node().context().tables->samples(), self, &trouble);
  AddTierFindings(*broker_->node().context().tier->status(), *image, self, &trouble);
  broker_->node().context().mirrors->AddFindings(&trouble);
  AddCertificateFinding(StatesOf(security_.certificates()), SystemClock().WallNow(), self,
                        &trouble);
  AddPermissionsFinding(security_.options().permissions, image->security()->acls->size(), self,
                        &trouble);
  AddOptionalFinding(security_.OptionalKeys(), self, &trouble);
  AddImbalanceFindings(broker_->metadata().imbalance(), *image, self, &trouble);
  AddBudgetFinding(BudgetUses(), self, &trouble);
  return trouble;
}

// The controller reports those of the metadata.
std::vector<BudgetUse> BrokerProcessImpl::BudgetUses() const {
  const metadata::ImageRef image = broker_->metadata().image();
  std::vector<BudgetUse> uses = security_.budgets()->Uses();
  if (image->controller() != broker_->self()) return uses;
  for (BudgetUse& use : metadata::BudgetUses(*image)) uses.push_back(std::move(use));
  return uses;
}

BrokerSeams BrokerProcessImpl::MakeSeams() {
  BrokerSeams seams;
  seams.clock = &SystemClock();
  seams.fs = journal_.get();
  seams.directory = directory_.get();
  seams.pool = pool_.get();
  seams.disk = disk_watch_.get();
  seams.sync = sync_.get();
  seams.shards = MakeExecutors();
  seams.steps = steps_executor_.get();
  seams.metadata = metadata_executor_.get();
  seams.groups = group_loops_.front().get();
  for (size_t i = 1; i < group_loops_.size(); ++i)
    seams.more_groups.push_back(group_loops_[i].get());
  seams.quorum_transport = quorum_transport_.get();
  seams.replication_transport = replication_transport_.get();
  seams.remote_calls = remote_calls_.get();
  if (bucket_ != nullptr) seams.bucket = bucket_->store();
  if (sources_ != nullptr) seams.sources = sources_->sources();
  seams.front = this;
  seams.counters = &counters_;
  seams.state = &state_;
  seams.log = Log;
  seams.on_clock = [](const std::string& text, bool in_doubt) {
    Log(in_doubt ? LogLevel::kWarning : LogLevel::kInfo, "clock", text);
  };
  seams.on_deleted = LogDeletion;
  seams.on_start_moved = LogMoveOfStart;
  seams.on_phase = [this](BrokerPhase phase) {
    if (phase == BrokerPhase::kRegistering) WatchImage();
  };
  seams.on_fencing = [this](bool unfenced) {
    LogFencing(unfenced, counters_.Get(Counter::kLogSyncErrors) > 0);
  };
  seams.on_outdated = [this](const raft::RaftNodeStatus& status) {
    RejoinIfOutdated(directory_.get(), status, config_);
  };
  seams.on_displaced = EndDisplaced;
  return seams;
}

void BrokerProcessImpl::MakeLinks() {
  const PeerTls& tls = security_.peer_tls();
  quorum_transport_ = MakePeerTransport({.on_grpc = LogOldBrokers(&SystemClock()), .tls = tls});
  const auto serve = [this](Descriptor connection) {
    if (forwarded_server_ == nullptr) {
      forwarded_server_ = ForwardedServer::Start(MakeRpcParts(), kReplicationMessageBytesMax);
    }
    forwarded_server_->Serve(std::move(connection));
  };
  PeerTransportOptions replication = {.on_grpc = serve, .tls = tls};
  if (tls.mode != TlsMode::kOff) replication.handshake_threads = config_.sizing.handshake_threads;
  RemoteChannelsOptions remote;
  remote.address_of = [this](BrokerId broker) { return broker_->CallsAddressOf(broker); };
  remote.inflight_bytes_max = config_.inflight_bytes;
  if (tls.mode != TlsMode::kOff) {
    call_tunnels_ = std::make_unique<CallTunnels>(tls, config_.sizing.tunnel_loops);
    remote.tunnel_to = [this](const std::string& address) { return call_tunnels_->To(address); };
    replication.on_calls = [this, serve](Channel channel) {
      absl::StatusOr<Tunnel> tunnel = call_tunnels_->From(std::move(channel));
      if (tunnel.ok()) serve(std::move(tunnel->entrance));
    };
  }
  replication_transport_ = MakeReplicationTransport(std::move(replication));
  remote_calls_ = std::make_unique<RemoteChannels>(&SystemClock(), std::move(remote));
}

absl::Status BrokerProcessImpl::MakeBroker() {
  MakeLinks();
  if (!config_.tier_url.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(
        bucket_, RealStore::Open(StoreSettingsOf(config_), Cat("catamaran-", config_.node_id),
                                 random_.Fork()));
  }
  if (!config_.mirror_sources.empty())
    sources_ = std::make_unique<RealSources>(config_.mirror_sources);
  BrokerOptions options;
  options.node = MakeNodeOptions(config_);
  options.metadata = MakeMetadataOptions();
  options.metadata.on_image = [this](const metadata::ImageRef& image) {
    security_.OnImage(*image);
  };
  options.node.authorizer = security_.authorizer();
  options.node.security = security_.security();
  options.node.groups.budgets = options.node.transactions.budgets = security_.budgets();
  options.copies_in_flight_max = config_.sizing.copies_in_flight_bytes;
  options.conversion_threads = static_cast<int>(config_.io_threads);
  options.node.version = VersionText();
  options.node.own_trouble = [this] { return OwnTrouble(); };
  options.node.own_config = LiveValuesOf(config_);
  CATAMARAN_ASSIGN_OR_RETURN(options.replication_endpoint, ReplicationListenEndpoint(config_));
  options.describe = [this](const std::string& replication,
                            metadata::RegisterBrokerCommand* command) {
    DescribeSelf(replication, command);
  };
  broker_ = std::make_unique<Broker>(MakeSeams(), std::move(options), random_.Fork());
  return absl::OkStatus();
}

void BrokerProcessImpl::DescribeSelf(const std::string& replication,
                                     metadata::RegisterBrokerCommand* command) {
  grpc_.Describe(command);
  command->endpoints["peer"] = peer_address();
  command->endpoints[kReplicationEndpoint] =
      AdvertisedReplication(config_, peer_address(), replication);
  command->endpoints[ShardsEndpoint(shards_.size())] = command->endpoints[kReplicationEndpoint];
  command->endpoints[kCallsEndpoint] = command->endpoints[kReplicationEndpoint];
  command->endpoints["http"] =
      JoinHostPort({AdvertisedHost(http_address_.host), http_address_.port});
  kafka_.Describe(command);
  command->rack = config_.node_rack;
  command->accepts_loss = config_.data_accept_loss;
}

// On the metadata executor: applies settings, stops waiting for failed brokers, and updates the
// gauge of the partitions that this broker leads.
void BrokerProcessImpl::WatchImage() {
  security_.KeepConfirming(&broker_->metadata(), metadata_executor_.get());
  live_settings_ =
      MakeLiveSettings(broker_->self(), config_, &broker_->node().replicas(), admission_.get());
  const BrokerId self = broker_->self();
  PartitionCount led([self](const auto& partition) { return partition.leader == self; });
  PartitionCount behind([self](const auto& partition) { return IsBehind(partition, self); });
  auto count = [this, led, behind](
                   const metadata::ImageRef& image,
                   const std::shared_ptr<const metadata::MetadataDelta>& delta) mutable {
    live_settings_->OnImage(*image);
    for (const metadata::BrokerInfo& broker : delta->brokers_updated) {
      if (broker.fenced && !broker.stopped_cleanly) remote_calls_->CancelCallsTo(broker.id);
    }
    counters_.Change(Gauge::kPartitions, led.Apply(*delta));
    behind.Apply(*delta);
    if (!in_sync_.passed() && broker_->IsUnfencedIn(*image)) in_sync_.OnImage(behind.count());
  };
  broker_->metadata().Subscribe(metadata_executor_.get(), std::move(count));
}

ProbeSources BrokerProcessImpl::MakeProbeSources() const {
  return {.state = &state_,
          .heartbeats = &heartbeats_,
          .counters = &counters_,
          .in_sync = &in_sync_,
          .quorum = [this] { return broker_->quorum(); },
          .metadata_health = [this] { return broker_->metadata().health(); },
          .storage_full = [this] { return broker_->node().replicas().storage_full(); }};
}

// ---- the front ----

absl::Status BrokerProcessImpl::Listen() {
  CATAMARAN_RETURN_IF_ERROR(grpc_.Listen(config_, MakeRpcParts()));
  CATAMARAN_RETURN_IF_ERROR(kafka_.Listen(&config_, broker_.get(), admission_));
  metadata::RegisterBrokerCommand self;
  grpc_.Describe(&self);
  kafka_.Describe(&self);
  CATAMARAN_RETURN_IF_ERROR(
      web_.Listen(config_, security_.options().oidc, broker_.get(), self, admission_));
  return StartHttp();
}

RpcParts BrokerProcessImpl::MakeRpcParts() {
  return {.clock = &SystemClock(),
          .counters = &counters_,
          .admission = admission_,
          .handlers = broker_->handlers(),
          .service = &broker_->node().context(),
          .hand_over = broker_->node().hand_over()};
}

absl::Status BrokerProcessImpl::StartHttp() {
  MetricsExportOptions options;
  options.version = VersionText();
  const GaugeSources gauges = {.metadata = &broker_->metadata(),
                               .node = &broker_->node(),
                               .disk = disk_watch_.get(),
                               .topic_defaults = config_.topic_defaults,
                               .quorum = [this] { return broker_->quorum(); },
                               .stopping = &state_.stopping};
  options.gauges = MakeProcessGauges(gauges);
  options.tables.push_back([gauges] { return ProcessTables(gauges); });
  options.tables.push_back(
      [this] { return CertificateMetrics(StatesOf(security_.certificates())); });
  options.tables.push_back([this] { return BudgetMetrics(BudgetUses()); });
  metrics_ = std::make_unique<MetricsExport>(&counters_, std::move(options));
  http_address_ = *ParseHostPort(config_.listen_http);
  const ListenerOptions listener = ListenersOf(config_, ListenerOptions::Protocol::kHttp).front();
  const SecurityServices& security = security_.security();
  const HttpOptions http = {.host = http_address_.host,
                            .port = http_address_.port,
                            .tls = listener.tls,
                            .certificates = security.tls,
                            .counters = &counters_,
                            .audit = security.audit};
  HttpSources sources;
  sources.check_login = MakeMetricsLogin(listener, security.authenticator, security_.authorizer());
  sources.metrics = [this] { return metrics_->Text(); };
  sources.detail = [this] { return MetricText(PartitionMetrics(broker_->node().replicas())); };
  sources.live = [this] { return probes_.Live(); };
  sources.started = [this] { return probes_.Started(); };
  sources.ready = [this] { return probes_.Ready(); };
  CATAMARAN_ASSIGN_OR_RETURN(http_, HttpServer::Start(http, std::move(sources)));
  http_address_.port = http_->port();
  return absl::OkStatus();
}

void BrokerProcessImpl::Open() {
  admission_->Open();
  grpc_.SetServing(true);
}

// Blocks the steps' executor. Calls to the bucket, to sources and to other brokers are first,
// since client calls can be waiting for their answers.
void BrokerProcessImpl::Shutdown(MonotonicTime deadline, Task done) {
  if (bucket_ != nullptr) bucket_->Stop();
  if (sources_ != nullptr) sources_->Stop();
  remote_calls_->Shutdown(RpcGrace(deadline));
  kafka_.Stop();
  web_.Stop(SystemClock().Now() + RpcGrace(deadline));
  grpc_.Shutdown(RpcGrace(deadline));
  done();
}

// ---- the process ----

absl::Status BrokerProcessImpl::Run() {
  SetUpGrpc();
  CATAMARAN_RETURN_IF_ERROR(security_.Load([this] {
    const bool loaded = state_.metadata_loaded;  // first, so that the image is at least as new
    const metadata::ImageRef image = broker_->metadata().image();
    return KnownSecurity{image->security(), image->revision(), loaded};
  }));
  CATAMARAN_RETURN_IF_ERROR(OpenDirectory());
  const HostPort peer = PeerListenAddress(config_);
  CATAMARAN_RETURN_IF_ERROR(CheckListenable(peer.host, peer.port, "listen.peer"));
  MakeDisk();
  CATAMARAN_RETURN_IF_ERROR(MakeBroker());
  auto ready = std::make_shared<Latch>();
  broker_->Start([ready](absl::Status status) { ready->Set(std::move(status)); });
  // Recovery has no time limit, since it would only start over. /startupz reports that it runs.
  return ready->WaitUntil(kNever, interrupted_);
}

bool BrokerProcessImpl::Stop(Duration timeout) {
  const MonotonicTime deadline = SystemClock().Now() + timeout;
  auto stopped = std::make_shared<Latch>();
  broker_->Stop(deadline, [this, stopped] {
    if (const absl::Status cleared = journal_->Clear(); !cleared.ok()) {
      Log(LogLevel::kWarning, "data_plane",
          Cat("The journal stays until the next start: ", cleared.message()));
    }
    if (bucket_ != nullptr) bucket_->Close();
    if (sources_ != nullptr) sources_->Close();
    stopped->Set();
  });
  return stopped->WaitUntil(deadline).ok();
}

}  // namespace

absl::StatusOr<std::unique_ptr<BrokerProcess>> BrokerProcess::Start(
    const BrokerConfig& config, const std::function<bool()>& interrupted) {
  auto process = std::make_unique<BrokerProcessImpl>(config, interrupted);
  if (absl::Status status = process->Run(); !status.ok()) {
    // Threads still use objects that a destructor would destroy.
    [[maybe_unused]] static BrokerProcessImpl* const kept = process.release();
    return status;
  }
  return absl::StatusOr<std::unique_ptr<BrokerProcess>>(std::move(process));
}

}  // namespace catamaran::broker
