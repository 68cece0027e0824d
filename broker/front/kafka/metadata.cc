#include "broker/front/kafka/metadata.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "base/error.h"
#include "broker/config/config.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/coordinator/transaction_coordinators.h"
#include "broker/front/kafka/translate.h"
#include "broker/service/access.h"
#include "broker/service/admin/changes.h"

namespace catamaran::broker::kafka {
namespace {

using AskedTopic = MetadataRequest::Topic;
// Why topics that the client asked to create might still be missing.
using CreationErrors = std::map<std::string, ErrorCode>;

absl::StatusOr<metadata::TopicRef> FindAsked(const Call& call, const metadata::MetadataImage& image,
                                             const AskedTopic& asked) {
  return asked.topic_id.is_nil() ? FindTopic(*call.context->service, image, call.caller,
                                             Operation::kDescribe, asked.name.value_or(""))
                                 : FindTopic(*call.context->service, image, call.caller,
                                             Operation::kDescribe, TopicId{asked.topic_id});
}

MetadataResponse::Topic DescribeTopic(const Call& call, const metadata::MetadataImage& image,
                                      const metadata::TopicState& topic, bool with_operations) {
  MetadataResponse::Topic out{
      .name = topic.name, .topic_id = topic.id.uuid, .is_internal = topic.internal};
  if (with_operations) {
    out.topic_authorized_operations = AuthorizedOperations(*call.context->service->authorizer,
                                                           call.caller, TopicNamed(topic.name));
  }
  int32_t index = 0;
  for (const metadata::PartitionState& state : topic.partitions) {
    out.partitions.push_back({.partition_index = index++});
    DescribePartition(image, state, call.caller.listener, &out.partitions.back());
  }
  return out;
}

ErrorCode WhyMissing(const AskedTopic& asked, const absl::Status& status,
                     const CreationErrors& errors) {
  // Also a broker that can't decide about rights must not say that the topic is gone.
  if (!absl::IsNotFound(status)) return DeniedOr(status, ErrorCode::kLeaderNotAvailable);
  if (!asked.topic_id.is_nil()) return ErrorCode::kUnknownTopicId;
  const std::string name = asked.name.value_or("");
  if (const auto it = errors.find(name); it != errors.end()) return it->second;
  return metadata::ValidateTopicName(name, /*internal=*/true).ok()
             ? ErrorCode::kUnknownTopicOrPartition
             : ErrorCode::kInvalidTopic;
}

// librdkafka forgets a partition's new leader if the same answer drops the former one, and asks
// again only a second later. So an answer about some topics keeps a crashed broker for a moment.
bool IsListed(const Call& call, const MetadataRequest& request,
              const metadata::BrokerInfo& broker) {
  constexpr Duration kCrashedListedFor = std::chrono::seconds(3);
  if (!broker.fenced) return true;
  if (broker.stopped_cleanly || !request.topics.has_value() || request.topics->empty())
    return false;
  const ServiceContext& service = *call.context->service;
  return service.catalog->HasLostLeaderSince(broker.id, service.clock->Now() - kCrashedListedFor);
}

MetadataResponse DescribeAsked(const Call& call, const MetadataRequest& request,
                               const CreationErrors& errors) {
  const metadata::ImageRef image = call.context->metadata->image();
  const std::string& listener = call.caller.listener;
  MetadataResponse response{
      .cluster_id = ClusterIdOf(*image),
      .controller_id = ControllerFor(*image, call.context->self, listener).value()};
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations =
        AuthorizedOperations(*call.context->service->authorizer, call.caller, kTheCluster);
  }
  for (const auto& [id, broker] : image->brokers()) {
    const std::optional<HostPort> address = AddressOf(broker, listener);
    if (!address.has_value() || !IsListed(call, request, broker)) continue;
    response.brokers.push_back({id.value(), address->host, address->port});
    if (!broker.rack.empty()) response.brokers.back().rack = broker.rack;
  }
  const bool with_operations = request.include_topic_authorized_operations;
  if (!request.topics.has_value()) {
    for (const auto& topic : TopicsFor(*call.context->service, *image, call.caller)) {
      response.topics.push_back(DescribeTopic(call, *image, *topic, with_operations));
    }
    return response;
  }
  std::set<TopicId> described;
  for (const AskedTopic& asked : *request.topics) {
    const auto topic = FindAsked(call, *image, asked);
    if (!topic.ok()) {
      response.topics.push_back(
          {WhyMissing(asked, topic.status(), errors), asked.name, asked.topic_id});
    } else if (described.insert((*topic)->id).second) {
      response.topics.push_back(DescribeTopic(call, *image, **topic, with_operations));
    }
  }
  return response;
}

// A request that names unknown topics, on its connection's shard. It waits for the controller only
// briefly, since the connection's produce requests wait behind it.
class MissingTopics : public std::enable_shared_from_this<MissingTopics> {
 public:
  MissingTopics(Call call, MetadataRequest request, Respond<MetadataResponse> respond)
      : call_(std::move(call)), request_(std::move(request)), respond_(std::move(respond)) {}

  void Start(std::set<std::string> names) {
    const auto self = shared_from_this();
    timer_ = call_.executor->PostAt(call_.context->service->clock->Now() + kCreationWaitMax,
                                    [self] { self->Answer(); });
    if (request_.allow_auto_topic_creation && call_.context->config->kafka_auto_create_topics) {
      // A running client would otherwise take a deleted topic's name, without its settings.
      const metadata::ImageRef image = call_.context->metadata->image();
      for (const auto& [directory, topic] : image->trash()) names.erase(topic->name);
      for (const std::string& name : names) Create(name);
    }
    // A topic might just have been created or deleted through another broker.
    call_.context->metadata->Refresh(OnShard<bool>(call_, [self](bool has_controller) {
      if (--self->awaited_ == 0 || !has_controller) self->Answer();
    }));
  }

 private:
  using Created = absl::StatusOr<metadata::Answer>;

  void Create(const std::string& name) {
    if (name == kOffsetsTopic || name == kTransactionsTopic) return;  // created on first use
    const bool valid =
        name != kQuorumTopic && metadata::ValidateTopicName(name, /*internal=*/false).ok();
    errors_[name] = valid ? ErrorCode::kLeaderNotAvailable : ErrorCode::kInvalidTopic;
    if (!valid || ++submitted_ > kTopicsCreatedMax) return;
    // Past its quota, the client asks again. Its other topics must not wait for that.
    if (Charge(call_, metadata::QuotaKind::kMutations, 0) > Duration(0)) return;
    ++awaited_;
    SubmitChange(*call_.context->service, call_.caller, metadata::CreateTopicCommand{.name = name},
                 {},
                 OnShard<Created>(
                     call_,
                     [self = shared_from_this(), name](const Created& created) {
                       if (created.ok()) {
                         Charge(self->call_, metadata::QuotaKind::kMutations,
                                std::get<metadata::TopicAnswer>(*created).topic->partitions.size());
                       }
                       self->OnCreated(name, CodeOf(created.status()));
                     }),
                 /*is_automatic=*/true);
  }

  void OnCreated(const std::string& name, ErrorCode code) {
    const bool lasts = code == ErrorCode::kInvalidTopic || code == ErrorCode::kPolicyViolation ||
                       code == ErrorCode::kInvalidReplicationFactor ||
                       code == ErrorCode::kTopicAuthorizationFailed;
    if (lasts && respond_ != nullptr) errors_[name] = code;
    if (--awaited_ == 0) Answer();
  }

  void Answer() {
    if (respond_ == nullptr) return;
    call_.executor->Cancel(timer_);
    if (!request_.topics.has_value() && DisconnectIfUndecided(call_)) {
      respond_ = nullptr;
      return;
    }
    // Creations can outlast the answer, and must not keep a large request in memory.
    std::exchange(respond_, nullptr)(
        DescribeAsked(call_, std::exchange(request_, {}), std::exchange(errors_, {})));
  }

  const Call call_;
  MetadataRequest request_;
  Respond<MetadataResponse> respond_;  // null: answered
  CreationErrors errors_;
  TimerId timer_ = kNoTimer;
  size_t submitted_ = 0;
  size_t awaited_ = 1;  // the refresh, and creations
};

}  // namespace

void ServeMetadata(const Call& call, MetadataRequest request, Respond<MetadataResponse> respond) {
  if (call.version == 0 && request.topics->empty()) request.topics.reset();  // all
  if (!request.topics.has_value() && DisconnectIfUndecided(call)) return;
  const metadata::ImageRef image = call.context->metadata->image();
  std::set<std::string> missing;
  for (size_t i = 0; request.topics.has_value() && i < request.topics->size(); ++i) {
    const AskedTopic& asked = (*request.topics)[i];
    if (!absl::IsNotFound(FindAsked(call, *image, asked).status())) continue;
    missing.insert(asked.topic_id.is_nil() ? asked.name.value_or("") : "");
  }
  if (request.topics.has_value() && missing.empty()) {
    return respond(DescribeAsked(call, request, {}));
  }
  std::make_shared<MissingTopics>(call, std::move(request), std::move(respond))
      ->Start(std::move(missing));
}

}  // namespace catamaran::broker::kafka
