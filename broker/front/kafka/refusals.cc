#include "broker/front/kafka/refusals.h"

#include <algorithm>

#include "base/text.h"
#include "broker/front/kafka/features.h"
#include "broker/kafka_wire/refused.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker::kafka {
namespace {

constexpr char kNoUnregistering[] =
    "Catamaran doesn't unregister a node through Kafka's protocol. Nothing was changed. Use "
    "'catamaran broker decommission', which first moves the broker's replicas.";
constexpr char kNoVoterChanges[] =
    "Catamaran doesn't change voters through Kafka's protocol. Nothing was changed. Use "
    "'catamaran quorum add' or 'catamaran quorum remove'.";
constexpr char kNoShareState[] =
    "Catamaran has no share coordinator. Use the APIs for the offsets of share groups.";
constexpr char kNoStreamsGroups[] =
    "Catamaran doesn't offer the Streams protocol. Set group.protocol=classic in the application.";

template <class Request>
void RefuseTokens(const Call&, Request, Respond<typename Request::Response> respond) {
  respond({.error_code = ErrorCode::kDelegationTokenAuthDisabled});
}

// Not UNSUPPORTED_VERSION, for which kafka-cluster.sh prints its own text in the place of ours.
template <class Request, const char* why>
void RefuseAsInvalid(const Call&, Request, Respond<typename Request::Response> respond) {
  respond({.error_code = ErrorCode::kInvalidRequest, .error_message = why});
}

// As in Kafka, asking for the versions that are in effect succeeds, so a script can make sure of
// them. One other version fails the whole request.
void ServeUpdateFeatures(const Call&, UpdateFeaturesRequest request,
                         Respond<UpdateFeaturesResponse> respond) {
  UpdateFeaturesResponse response;
  for (const UpdateFeaturesRequest::FeatureUpdateKey& update : request.feature_updates) {
    const auto listed = std::find_if(kKafkaFeatures.begin(), kKafkaFeatures.end(),
                                     [&](const auto& each) { return each.name == update.feature; });
    const int version = listed == kKafkaFeatures.end() ? 0 : listed->version;
    if (update.max_version_level != version) {
      return respond(
          {.error_code = ErrorCode::kInvalidUpdateVersion,
           .error_message =
               Cat("Feature '", Shown(update.feature.substr(0, 100)), "' has the version ", version,
                   ", which follows from Catamaran's release. Nothing was changed. To "
                   "end an upgrade, use 'catamaran cluster finalize-upgrade'.")});
    }
    response.results.push_back({update.feature});
  }
  respond(std::move(response));
}

// Only Kafka's brokers send these. Their responses have errors only for partitions.
template <class Request>
void RefuseShareState(const Call&, Request request, Respond<typename Request::Response> respond) {
  typename Request::Response response;
  for (const auto& topic : request.topics) {
    response.results.push_back({topic.topic_id});
    for (const auto& each : topic.partitions) {
      auto& results = response.results.back().partitions;
      results.push_back({each.partition, ErrorCode::kInvalidRequest});
      if (response.results.size() == 1 && results.size() == 1) {  // once, so it stays small
        results.back().error_message = kNoShareState;
      }
    }
  }
  respond(std::move(response));
}

// The code of a Kafka with streams.version 0. It ends the application at its start.
template <class Request>
void RefuseStreamsMember(const Call&, Request, Respond<typename Request::Response> respond) {
  respond({.error_code = ErrorCode::kUnsupportedVersion, .error_message = kNoStreamsGroups});
}

void RefuseStreamsGroupDescribe(const Call&, StreamsGroupDescribeRequest request,
                                Respond<StreamsGroupDescribeResponse> respond) {
  StreamsGroupDescribeResponse response;
  for (std::string& group : request.group_ids) {
    response.groups.push_back(
        {.error_code = ErrorCode::kUnsupportedVersion, .group_id = std::move(group)});
  }
  if (!response.groups.empty()) response.groups.front().error_message = kNoStreamsGroups;
  respond(std::move(response));
}

}  // namespace

void AddRefusalHandlers(std::vector<Handler>* handlers) {
  handlers->insert(
      handlers->end(),
      {
          RowWithoutRight(RefuseTokens<CreateDelegationTokenRequest>),
          RowWithoutRight(RefuseTokens<RenewDelegationTokenRequest>),
          RowWithoutRight(RefuseTokens<ExpireDelegationTokenRequest>),
          RowWithoutRight(RefuseTokens<DescribeDelegationTokenRequest>),
          RowWithoutRight(ServeUpdateFeatures),
          RowWithoutRight(RefuseAsInvalid<UnregisterBrokerRequest, kNoUnregistering>),
          RowWithoutRight(RefuseAsInvalid<UnregisterControllerRequest, kNoUnregistering>),
          RowWithoutRight(RefuseAsInvalid<AddRaftVoterRequest, kNoVoterChanges>),
          RowWithoutRight(RefuseAsInvalid<RemoveRaftVoterRequest, kNoVoterChanges>),
          RowWithoutRight(RefuseShareState<InitializeShareGroupStateRequest>),
          RowWithoutRight(RefuseShareState<ReadShareGroupStateRequest>),
          RowWithoutRight(RefuseShareState<WriteShareGroupStateRequest>),
          RowWithoutRight(RefuseShareState<DeleteShareGroupStateRequest>),
          RowWithoutRight(RefuseShareState<ReadShareGroupStateSummaryRequest>),
          RowWithoutRight(RefuseStreamsMember<StreamsGroupHeartbeatRequest>),
          RowWithoutRight(RefuseStreamsMember<StreamsGroupTopologyDescriptionUpdateRequest>),
          RowWithoutRight(RefuseStreamsGroupDescribe),
      });
}

}  // namespace catamaran::broker::kafka
