#include "broker/front/kafka/metadata.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/error.h"
#include "broker/config/config.h"
#include "broker/front/kafka/translate.h"
#include "broker/service/access.h"

namespace catamaran::broker::kafka {
namespace {

using AskedTopic = MetadataRequest::Topic;
// Why topics that the client asked to create might still be missing.
using CreationErrors = std::map<std::string, ErrorCode>;

metadata::TopicRef FindAsked(const Call& call, const metadata::MetadataImage& image,
                             const AskedTopic& asked) {
  return asked.topic_id.is_nil()
             ? FindTopic(image, call.caller, Operation::kDescribe, asked.name.value_or(""))
             : FindTopic(image, call.caller, Operation::kDescribe, TopicId{asked.topic_id});
}

MetadataResponse::Topic DescribeTopic(const metadata::MetadataImage& image,
                                      const metadata::TopicState& topic, bool with_operations) {
  MetadataResponse::Topic out{
      .name = topic.name, .topic_id = topic.id.uuid, .is_internal = topic.internal};
  if (with_operations) out.topic_authorized_operations = kAllTopicOperations;
  int32_t index = 0;
  for (const metadata::PartitionState& state : topic.partitions) {
    out.partitions.push_back({.partition_index = index++});
    DescribePartition(image, state, &out.partitions.back());
  }
  return out;
}

ErrorCode WhyMissing(const AskedTopic& asked, const CreationErrors& errors) {
  if (!asked.topic_id.is_nil()) return ErrorCode::kUnknownTopicId;
  const std::string name = asked.name.value_or("");
  if (const auto it = errors.find(name); it != errors.end()) return it->second;
  return metadata::ValidateTopicName(name, name.starts_with("__")).ok()
             ? ErrorCode::kUnknownTopicOrPartition
             : ErrorCode::kInvalidTopic;
}

MetadataResponse DescribeAsked(const Call& call, const MetadataRequest& request,
                               const CreationErrors& errors) {
  const metadata::ImageRef image = call.context->metadata->image();
  MetadataResponse response{.cluster_id = ClusterIdOf(*image),
                            .controller_id = ControllerFor(*image, call.context->self).value()};
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations = kAllClusterOperations;
  }
  for (const auto& [id, broker] : image->brokers()) {
    const std::optional<HostPort> address = AddressOf(*image, id);
    if (!address.has_value()) continue;
    response.brokers.push_back({id.value(), address->host, address->port});
    if (!broker.rack.empty()) response.brokers.back().rack = broker.rack;
  }
  const bool with_operations = request.include_topic_authorized_operations;
  if (!request.topics.has_value()) {
    for (const auto& [name, topic] : image->topics()) {
      if (!CheckAccess(call.caller, Operation::kDescribe, *topic).ok()) continue;
      response.topics.push_back(DescribeTopic(*image, *topic, with_operations));
    }
    return response;
  }
  std::set<TopicId> described;
  for (const AskedTopic& asked : *request.topics) {
    const metadata::TopicRef topic = FindAsked(call, *image, asked);
    if (topic == nullptr) {
      response.topics.push_back({WhyMissing(asked, errors), asked.name, asked.topic_id});
    } else if (described.insert(topic->id).second) {
      response.topics.push_back(DescribeTopic(*image, *topic, with_operations));
    }
  }
  return response;
}

void CreateMissing(const Call& call, const std::set<std::string>& names,
                   const std::shared_ptr<CreationErrors>& errors) {
  for (const std::string& name : names) {
    const absl::Status valid = metadata::ValidateTopicName(name, /*internal=*/false);
    if (valid.ok()) (*errors)[name] = ErrorCode::kLeaderNotAvailable;
  }
  size_t count = 0;
  for (auto& entry : *errors) {
    if (++count > kTopicsCreatedMax) return;
    call.context->metadata->Submit(
        metadata::CreateTopicCommand{.name = entry.first}, {},
        [errors, error = &entry.second](const absl::StatusOr<metadata::Answer>& answer) {
          const ErrorCode code = CodeOf(answer.status());
          const bool lasts = code == ErrorCode::kInvalidTopic ||
                             code == ErrorCode::kPolicyViolation ||
                             code == ErrorCode::kInvalidReplicationFactor;
          if (lasts) *error = code;
        });
  }
}

}  // namespace

void ServeMetadata(const Call& call, MetadataRequest request, Respond<MetadataResponse> respond) {
  if (call.version == 0 && request.topics->empty()) request.topics.reset();  // all
  const metadata::ImageRef image = call.context->metadata->image();
  std::set<std::string> missing;
  for (size_t i = 0; request.topics.has_value() && i < request.topics->size(); ++i) {
    const AskedTopic& asked = (*request.topics)[i];
    if (FindAsked(call, *image, asked) != nullptr) continue;
    missing.insert(asked.topic_id.is_nil() ? asked.name.value_or("") : "");
  }
  if (request.topics.has_value() && missing.empty()) {
    return respond(DescribeAsked(call, request, {}));
  }

  const bool creates =
      request.allow_auto_topic_creation && call.context->config->kafka_auto_create_topics;
  const auto errors = Gather<CreationErrors>(OnShard<CreationErrors>(
      call,
      [call, request = std::move(request), respond = std::move(respond)](
          const CreationErrors& all) mutable { respond(DescribeAsked(call, request, all)); }));
  // A topic might just have been created or deleted through another broker.
  call.context->metadata->Refresh([errors](bool) {});
  if (creates) CreateMissing(call, missing, errors);
}

}  // namespace catamaran::broker::kafka
