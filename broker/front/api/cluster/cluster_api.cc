// ClusterApi: metadata, health, elections and upgrades.
#include <map>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/versions/grpc.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/health_convert.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/access.h"
#include "broker/service/admin/changes.h"
#include "broker/service/admin/doctor.h"
#include "broker/service/admin/health.h"
#include "broker/service/rights.h"
#include "metadata/image/batch_limit.h"

namespace catamaran::broker {
namespace {

// Names and ids in one GetMetadata; more are kInvalidArgument.
constexpr int kMetadataTopicsPerRequestMax = 10'000;
// Partitions in one ElectLeaders; more are kInvalidArgument.
constexpr int kElectPartitionsPerRequestMax = 10'000;

static_assert(static_cast<int>(CheckLevel::kFailure) == v1::CheckLevel_MAX);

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

// By name, each once, without those that don't exist or that the caller can't describe.
absl::StatusOr<std::vector<metadata::TopicRef>> AskedTopics(const ServiceContext& context,
                                                            const metadata::MetadataImage& image,
                                                            const Caller& caller,
                                                            const v1::GetMetadataRequest& request) {
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(*context.authorizer, caller));
  if (request.all_topics()) return TopicsFor(context, image, caller);
  std::map<std::string, metadata::TopicRef> wanted;
  for (const std::string& name : request.topics()) {
    const auto topic = FindTopic(context, image, caller, Operation::kDescribe, name);
    if (topic.ok()) wanted[name] = *topic;
  }
  for (const std::string& bytes : request.topic_ids()) {
    CATAMARAN_ASSIGN_OR_RETURN(const TopicId id, TopicIdFromProto(bytes));
    const auto topic = FindTopic(context, image, caller, Operation::kDescribe, id);
    if (topic.ok()) wanted[(*topic)->name] = *topic;
  }
  std::vector<metadata::TopicRef> topics;
  for (const auto& [name, topic] : wanted) topics.push_back(topic);
  return topics;
}

}  // namespace

void ClusterApi::GetClusterInfo(const CallContext& call, v1::GetClusterInfoRequest,
                                Reply<v1::GetClusterInfoResponse> reply) {
  // Every client needs the limits, and GetMetadata tells the brokers, too.
  const absl::Status admitted = CheckAdmitted(*context_->authorizer, call.caller);
  if (!admitted.ok()) return reply(admitted);
  const metadata::ImageRef image = context_->metadata->image();
  v1::GetClusterInfoResponse response;
  response.set_cluster_id(image->cluster_id().uuid.ToString());
  response.set_broker_id(context_->self.value());
  response.set_controller_id(image->controller().value());
  for (const auto& [id, broker] : image->brokers()) ToProto(broker, response.add_brokers());
  int32_t topics = 0;
  int32_t partitions = 0;
  for (const metadata::TopicRef& topic : TopicsFor(*context_, *image, call.caller)) {
    if (topic->internal) continue;
    ++topics;
    partitions += static_cast<int32_t>(topic->partitions.size());
  }
  response.set_topic_count(topics);
  response.set_partition_count(partitions);
  response.set_revision(image->revision().value());
  response.set_version(context_->version);
  response.set_grpc_version(versions::GrpcVersion());
  if (context_->authorizer->May(call.caller, Operation::kDescribe, kTheCluster))
    response.set_sizing(context_->sizing);
  const int64_t batch_limit = metadata::BatchLimitOf(context_->metadata->image()->configs());
  response.mutable_limits()->set_request_bytes_max(metadata::RequestLimitFor(
      batch_limit, static_cast<int64_t>(context_->limits.request_bytes_max)));
  response.mutable_limits()->set_batch_bytes_max(batch_limit);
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
  const metadata::ImageRef image = context_->metadata->image();
  const auto topics = AskedTopics(*context_, *image, call.caller, request);
  if (!topics.ok()) return reply(topics.status());
  v1::GetMetadataResponse response;
  ToProto(*image, *topics, &response);
  reply(std::move(response));
}

absl::StatusOr<std::unique_ptr<MetadataWatch>> ClusterApi::WatchMetadata(
    const CallContext& call, const v1::WatchMetadataRequest& request) {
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
  return MetadataWatch::Start(context_, &rights_changes_, call.caller, from);
}

void ClusterApi::GetClusterHealth(const CallContext& call, v1::GetClusterHealthRequest,
                                  Reply<v1::GetClusterHealthResponse> reply) {
  const auto fill = [](const HealthReport& report, v1::GetClusterHealthResponse* out) {
    ToProto(report, out);
  };
  CheckHealth(*context_, call, Translating<HealthReport>(std::move(reply), fill));
}

void ClusterApi::DiagnoseCluster(const CallContext& call, v1::DiagnoseClusterRequest,
                                 Reply<v1::DiagnoseClusterResponse> reply) {
  const auto fill = [](const std::vector<CheckResult>& all, v1::DiagnoseClusterResponse* response) {
    for (const CheckResult& result : all) ToProto(result, response->add_results());
  };
  broker::DiagnoseCluster(*context_, call,
                          Translating<std::vector<CheckResult>>(std::move(reply), fill));
}

void ClusterApi::ElectLeaders(const CallContext& call, v1::ElectLeadersRequest request,
                              Reply<v1::ElectLeadersResponse> reply) {
  absl::StatusOr<metadata::ElectLeadersCommand> command = ToCommand(request);
  if (!command.ok()) return reply(command.status());
  const auto fill = [](const metadata::Answer& answer, v1::ElectLeadersResponse* out) {
    out->set_changed_count(std::get<metadata::ElectionAnswer>(answer).changed);
    out->set_leaderless_count(std::get<metadata::ElectionAnswer>(answer).leaderless);
  };
  SubmitChange(*context_, call.caller, *std::move(command),
               {.validate_only = request.validate_only()},
               Translating<metadata::Answer>(std::move(reply), fill));
}

void ClusterApi::FinalizeUpgrade(const CallContext& call, v1::FinalizeUpgradeRequest request,
                                 Reply<v1::FinalizeUpgradeResponse> reply) {
  if (request.feature_level() < 0) {
    return reply(MakeError(Reason::kInvalidArgument,
                           "feature_level is negative. Use a feature level, or 0 for the highest "
                           "that all brokers support.",
                           {{"field", "feature_level"}, {"limit", "0"}}));
  }
  const int32_t before = context_->metadata->image()->feature_level();
  const auto fill = [before](const metadata::Answer& answer, v1::FinalizeUpgradeResponse* out) {
    out->set_feature_level(std::get<metadata::FeatureLevelAnswer>(answer).level);
    out->set_previous_feature_level(before);
  };
  SubmitChange(*context_, call.caller, metadata::RaiseFeatureLevelCommand{request.feature_level()},
               {.validate_only = request.validate_only()},
               Translating<metadata::Answer>(std::move(reply), fill));
}

}  // namespace catamaran::broker
