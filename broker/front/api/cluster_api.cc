#include "broker/front/api/cluster_api.h"

#include <set>
#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "base/text.h"
#include "broker/front/api/cluster_health.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/access.h"

namespace catamaran::broker {
namespace {

using metadata::WatchHub;

absl::Status Cancelled() {
  return MakeError(Reason::kCancelled, "The metadata watch was canceled.");
}

// Shared by the watch and the hub's wake-ups, which may outlive it.
struct WatchState {
  WatchHub* hub = nullptr;
  metadata::MetadataService* service = nullptr;
  Mutex mu;
  WatchHub::WatcherId id ABSL_GUARDED_BY(mu){0};
  MetadataWatch::OnEvent waiting ABSL_GUARDED_BY(mu);
  bool cancelled ABSL_GUARDED_BY(mu) = false;
};

v1::WatchMetadataResponse ToResponse(const WatchHub::Event& event,
                                     metadata::MetadataService* service) {
  v1::WatchMetadataResponse response;
  if (event.snapshot != nullptr) {
    response.set_revision(event.snapshot->revision().value());
    ToProto(*event.snapshot, response.mutable_snapshot());
  } else {
    ToProto(*event.delta, *service->image(), &response);
  }
  return response;
}

absl::StatusOr<metadata::ElectLeadersCommand> ToCommand(const v1::ElectLeadersRequest& request) {
  const bool is_one_way = request.topic().empty() == request.all_topics();
  if (!is_one_way || (request.all_topics() && request.partitions_size() > 0)) {
    return MakeError(Reason::kInvalidArgument,
                     "Set `topic`, and `partitions` unless you mean all its partitions. For all "
                     "topics, set only `all_topics`.",
                     {{"field", "topic"}});
  }
  if (request.partitions_size() > kElectPartitionsPerRequestMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The request has ", request.partitions_size(),
                         " partitions. The limit is ", kElectPartitionsPerRequestMax,
                         ". Leave them out to select all partitions of the topic."),
                     {{"max", Cat(kElectPartitionsPerRequestMax)}});
  }
  metadata::ElectLeadersCommand command;
  command.topic = request.topic();
  for (int32_t index : request.partitions()) command.partitions.push_back(PartitionIndex(index));
  switch (request.election_type()) {
    case v1::ELECTION_TYPE_UNSPECIFIED:
    case v1::ELECTION_TYPE_PREFERRED:
      return command;
    case v1::ELECTION_TYPE_UNCLEAN:
      command.unclean = true;
      return command;
    default:
      return MakeError(Reason::kInvalidArgument,
                       Cat("`election_type` is ", static_cast<int>(request.election_type()),
                           ", which isn't a valid value. Use PREFERRED or UNCLEAN."),
                       {{"field", "election_type"}});
  }
}

// Answers the outstanding Next() when there is something.
void Deliver(const std::shared_ptr<WatchState>& state) {
  MetadataWatch::OnEvent on_event;
  absl::StatusOr<std::optional<WatchHub::Event>> event = std::nullopt;
  {
    MutexLock lock(&state->mu);
    if (!state->waiting) return;
    if (state->cancelled) {
      event = Cancelled();
    } else {
      event = state->hub->Next(state->id);
    }
    if (event.ok() && !event->has_value()) return;  // the hub will wake us
    on_event = std::exchange(state->waiting, nullptr);
  }
  if (!event.ok()) return on_event(event.status());
  on_event(ToResponse(**event, state->service));
}

class MetadataWatchImpl final : public MetadataWatch {
 public:
  explicit MetadataWatchImpl(std::shared_ptr<WatchState> state) : state_(std::move(state)) {}

  ~MetadataWatchImpl() override {
    Unregister();
    MutexLock lock(&state_->mu);
    state_->waiting = nullptr;
  }

  void Next(OnEvent on_event) override {
    {
      MutexLock lock(&state_->mu);
      state_->waiting = std::move(on_event);
    }
    Deliver(state_);
  }

  void Cancel() override {
    Unregister();
    Deliver(state_);
  }

 private:
  void Unregister() {
    WatchHub::WatcherId id{0};
    {
      MutexLock lock(&state_->mu);
      if (state_->cancelled) return;
      state_->cancelled = true;
      id = state_->id;
    }
    state_->hub->Remove(id);
  }

  const std::shared_ptr<WatchState> state_;
};

}  // namespace

void ClusterApi::GetClusterInfo(const CallContext&, v1::GetClusterInfoRequest,
                                Reply<v1::GetClusterInfoResponse> reply) {
  metadata::ImageRef image = service_->image();
  v1::GetClusterInfoResponse response;
  response.set_cluster_id(image->cluster_id().uuid.ToString());
  response.set_broker_id(options_.broker.value());
  response.set_controller_id(image->controller().value());
  for (const auto& [id, broker] : image->brokers()) ToProto(broker, response.add_brokers());
  int32_t topics = 0;
  int32_t partitions = 0;
  for (const auto& [name, topic] : image->topics()) {
    if (topic->internal) continue;
    ++topics;
    partitions += static_cast<int32_t>(topic->partitions.size());
  }
  response.set_topic_count(topics);
  response.set_partition_count(partitions);
  response.set_revision(image->revision().value());
  response.set_version(options_.version);
  response.mutable_limits()->set_request_bytes_max(options_.request_bytes_max);
  response.mutable_limits()->set_batch_bytes_max(options_.batch_bytes_max);
  response.set_feature_level(image->feature_level());
  reply(std::move(response));
}

void ClusterApi::GetMetadata(const CallContext& call, v1::GetMetadataRequest request,
                             Reply<v1::GetMetadataResponse> reply) {
  int asked = request.topics_size() + request.topic_ids_size();
  if (asked > kMetadataTopicsPerRequestMax) {
    return reply(MakeError(Reason::kInvalidArgument,
                           Cat("The request has ", asked, " topics. The limit is ",
                               kMetadataTopicsPerRequestMax, ". Split the request."),
                           {{"max", Cat(kMetadataTopicsPerRequestMax)}}));
  }
  metadata::ImageRef image = service_->image();
  v1::GetMetadataResponse response;
  if (request.all_topics()) {
    ToProto(*image, &response);
    return reply(std::move(response));
  }
  std::map<std::string, metadata::TopicRef> wanted;  // by name, each once
  for (const std::string& name : request.topics()) {
    metadata::TopicRef topic = FindTopic(*image, call.caller, Operation::kDescribe, name);
    if (topic != nullptr) wanted[name] = topic;
  }
  for (const std::string& bytes : request.topic_ids()) {
    absl::StatusOr<TopicId> id = TopicIdFromProto(bytes);
    if (!id.ok()) return reply(id.status());
    metadata::TopicRef topic = FindTopic(*image, call.caller, Operation::kDescribe, *id);
    if (topic != nullptr) wanted[topic->name] = topic;
  }
  response.set_cluster_id(image->cluster_id().uuid.ToString());
  response.set_controller_id(image->controller().value());
  response.set_revision(image->revision().value());
  for (const auto& [id, broker] : image->brokers()) ToProto(broker, response.add_brokers());
  for (const auto& [name, topic] : wanted) ToProto(*topic, response.add_topics());
  reply(std::move(response));
}

absl::StatusOr<std::unique_ptr<MetadataWatch>> ClusterApi::WatchMetadata(
    const CallContext&, const v1::WatchMetadataRequest& request) {
  std::optional<MetadataRevision> from;
  if (request.has_from_revision()) {
    if (request.from_revision() < 0) {
      return MakeError(
          Reason::kInvalidArgument,
          Cat("from_revision is ", request.from_revision(),
              ". Use a revision that you have received, or leave it out to get a snapshot."),
          {{"from_revision", Cat(request.from_revision())}});
    }
    from = MetadataRevision(request.from_revision());
  }
  auto state = std::make_shared<WatchState>();
  state->hub = &service_->watch_hub();
  state->service = service_;
  CATAMARAN_ASSIGN_OR_RETURN(WatchHub::WatcherId id,
                             state->hub->Add(from, [state_weak = std::weak_ptr<WatchState>(state)] {
                               if (auto alive = state_weak.lock()) Deliver(alive);
                             }));
  {
    MutexLock lock(&state->mu);
    state->id = id;
  }
  return absl::StatusOr<std::unique_ptr<MetadataWatch>>(
      std::make_unique<MetadataWatchImpl>(std::move(state)));
}

void ClusterApi::GetClusterHealth(const CallContext& call, v1::GetClusterHealthRequest,
                                  Reply<v1::GetClusterHealthResponse> reply) {
  StorageTrouble here = options_.storage ? options_.storage() : StorageTrouble();
  if (call.forwarded || options_.others == nullptr) return reply(Assess(std::move(here)));
  std::vector<BrokerId> others;
  for (const auto& [id, broker] : service_->image()->brokers()) {
    // A broker with a very slow disk might be fenced for stale metadata, but can still answer.
    const bool answers = !broker.fenced || (broker.slow_disk && !broker.stopped_cleanly);
    if (id != options_.broker && answers) others.push_back(id);
  }
  GatherStorageTrouble(
      *options_.others, others, options_.clock->Now() + kStorageTroubleWait,
      [this, here = std::move(here), reply = std::move(reply)](StorageTrouble all) mutable {
        all.full.merge(here.full);
        all.failed.merge(here.failed);
        all.out_of_files.merge(here.out_of_files);
        all.clocks.merge(here.clocks);
        all.slow_disks.merge(here.slow_disks);
        all.outdated.merge(here.outdated);
        for (auto& [kind, findings] : here.losses) all.losses[kind].merge(findings);
        reply(Assess(std::move(all)));
      });
}

v1::GetClusterHealthResponse ClusterApi::Assess(StorageTrouble storage) {
  const metadata::ImageRef image = service_->image();
  const std::shared_ptr<const ClusterTally> tally = tallies_.Of(*image);
  const raft::Leadership leadership = service_->leadership();
  HealthInputs inputs{.image = *image, .defaults = options_.topic_defaults, .tally = *tally};
  inputs.self = options_.broker;
  if (leadership.leader.has_value()) inputs.controller = leadership.leader->node;
  inputs.metadata_health = service_->health();
  inputs.state_differs = service_->state_differs();
  if (options_.quorum_voters) inputs.voters = options_.quorum_voters();
  inputs.storage = std::move(storage);
  return AssessHealth(inputs);
}

void ClusterApi::ElectLeaders(const CallContext&, v1::ElectLeadersRequest request,
                              Reply<v1::ElectLeadersResponse> reply) {
  absl::StatusOr<metadata::ElectLeadersCommand> command = ToCommand(request);
  if (!command.ok()) return reply(command.status());
  service_->Submit(
      *std::move(command), {.request_id = "", .validate_only = request.validate_only()},
      [reply = std::move(reply)](const absl::StatusOr<metadata::Answer>& answer) mutable {
        if (!answer.ok()) return reply(answer.status());
        const auto& election = std::get<metadata::ElectionAnswer>(*answer);
        v1::ElectLeadersResponse response;
        response.set_changed_count(election.changed);
        response.set_leaderless_count(election.leaderless);
        reply(std::move(response));
      });
}

void ClusterApi::FinalizeUpgrade(const CallContext&, v1::FinalizeUpgradeRequest request,
                                 Reply<v1::FinalizeUpgradeResponse> reply) {
  if (request.feature_level() < 0) {
    return reply(MakeError(Reason::kInvalidArgument,
                           "feature_level is negative. Use a feature level, or 0 for the highest "
                           "that all brokers support.",
                           {{"field", "feature_level"}, {"limit", "0"}}));
  }
  const int32_t before = service_->image()->feature_level();
  service_->Submit(
      metadata::RaiseFeatureLevelCommand{request.feature_level()},
      {.request_id = "", .validate_only = request.validate_only()},
      [before, reply = std::move(reply)](const absl::StatusOr<metadata::Answer>& answer) mutable {
        if (!answer.ok()) return reply(answer.status());
        v1::FinalizeUpgradeResponse response;
        response.set_feature_level(std::get<metadata::FeatureLevelAnswer>(*answer).level);
        response.set_previous_feature_level(before);
        reply(std::move(response));
      });
}

}  // namespace catamaran::broker
