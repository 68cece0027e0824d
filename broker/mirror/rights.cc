#include "broker/mirror/rights.h"

#include "base/text.h"
#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/mirror/rules/settings.h"

namespace catamaran::broker::mirror {
namespace {

using kafka::ErrorCode;
using Subjects = std::vector<Subject>;
using CodesByTopic = std::map<std::string, ErrorCode>;

constexpr size_t kTopicsPerRequest = 500;
// Numbers of Kafka's protocol.
constexpr int32_t kConsumerId = -1;
constexpr int64_t kLatestTime = -1;

bool IsOfMove(ErrorCode code) {
  using enum ErrorCode;
  return code == kLeaderNotAvailable || code == kNotLeaderOrFollower ||
         code == kUnknownTopicOrPartition ||
         (code >= kCoordinatorLoadInProgress && code <= kNotCoordinator);
}

void Judge(const kafka::Api& api, ErrorCode code, SourceResource resource, const Subject& subject,
           std::string_view operation, Verdict* verdict) {
  const std::string& shown = subject.pattern.empty() ? subject.name : subject.pattern;
  switch (code) {
    case ErrorCode::kNone:
    case ErrorCode::kOffsetOutOfRange:
    case ErrorCode::kGroupIdNotFound:  // also a queue, which has no such offsets
      return;
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kGroupAuthorizationFailed:
      return verdict->Miss({resource, subject.pattern.empty(), shown, operation});
    case ErrorCode::kClusterAuthorizationFailed:  // OffsetForLeaderEpoch before Kafka 2.3
      return verdict->Miss({.operation = "ClusterAction"});
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kNotCoordinator:
      if (!subject.is_here) return;
      break;
    case ErrorCode::kNotLeaderOrFollower:
      // Settings need no leader. Catamaran answers so while it can't decide about rights.
      if (!subject.is_here && api.key != kafka::DescribeConfigsRequest::kApi.key) return;
      break;
    default:
      break;
  }
  verdict->Fail(UnexpectedError(api, code), shown);
}

// The error of each topic's first partition.
template <class Topic>
CodesByTopic CodesOf(const std::vector<Topic>& topics, std::string Topic::*name) {
  CodesByTopic codes;
  for (const Topic& topic : topics) {
    if (!topic.partitions.empty()) codes[topic.*name] = topic.partitions.front().error_code;
  }
  return codes;
}
CodesByTopic CodesOf(const kafka::FetchResponse& response) {
  return CodesOf(response.responses, &kafka::FetchResponse::FetchableTopicResponse::topic);
}
CodesByTopic CodesOf(const kafka::ListOffsetsResponse& response) {
  return CodesOf(response.topics, &kafka::ListOffsetsResponse::Topic::name);
}
CodesByTopic CodesOf(const kafka::OffsetForLeaderEpochResponse& response) {
  return CodesOf(response.topics, &kafka::OffsetForLeaderEpochResponse::Topic::topic);
}
CodesByTopic CodesOf(const kafka::DescribeConfigsResponse& response) {
  CodesByTopic codes;
  for (const auto& result : response.results) codes[result.resource_name] = result.error_code;
  return codes;
}

template <class Request>
void Try(BrokerFanOut::Visit& visit, Request request, const Subjects& topics,
         std::string_view operation, Verdict* verdict) {
  visit.Ask(std::move(request), [=, &visit](const typename Request::Response& response) {
    const CodesByTopic codes = CodesOf(response);
    // Redpanda denies OffsetForLeaderEpoch without the topic's name.
    const bool has_nameless_denial =
        codes.contains("") && codes.at("") == ErrorCode::kTopicAuthorizationFailed;
    for (const Subject& topic : topics) {
      if (codes.contains(topic.name) || has_nameless_denial) {
        const ErrorCode code = codes.at(codes.contains(topic.name) ? topic.name : "");
        Judge(Request::kApi, code, SourceResource::kTopic, topic, operation, verdict);
      } else {
        verdict->Fail(Cat("The source leaves topics out of its answer to ", Request::kApi.name,
                          ", maybe because of a quota. Repeat the check."),
                      visit.address());
      }
    }
  });
}

void TryFewTopics(BrokerFanOut::Visit& visit, const Subjects& topics, Verdict* verdict) {
  kafka::FetchRequest fetch;
  kafka::ListOffsetsRequest offsets{.replica_id = kConsumerId};
  kafka::OffsetForLeaderEpochRequest epochs{.replica_id = kConsumerId};
  kafka::DescribeConfigsRequest configs;
  for (const Subject& topic : topics) {
    fetch.topics.push_back(
        {.topic = topic.name,
         .partitions = {
             {.partition = topic.partition, .fetch_offset = INT64_MAX, .partition_max_bytes = 1}}});
    offsets.topics.push_back(
        {topic.name, {{.partition_index = topic.partition, .timestamp = kLatestTime}}});
    epochs.topics.push_back({topic.name, {{.partition = topic.partition}}});
    configs.resources.push_back({static_cast<int8_t>(SourceResource::kTopic), topic.name,
                                 std::vector<std::string>{"cleanup.policy"}});
  }
  Try(visit, std::move(fetch), topics, "Read", verdict);
  Try(visit, std::move(offsets), topics, "Describe", verdict);
  Try(visit, std::move(epochs), topics, "Describe", verdict);
  Try(visit, std::move(configs), topics, "DescribeConfigs", verdict);
}

}  // namespace

void TryTopics(BrokerFanOut::Visit& visit, std::span<const Subject> topics, Verdict* verdict) {
  while (!topics.empty()) {
    const std::span<const Subject> few = topics.first(std::min(topics.size(), kTopicsPerRequest));
    TryFewTopics(visit, {few.begin(), few.end()}, verdict);
    topics = topics.subspan(few.size());
  }
}

// FindCoordinator would create the source's __consumer_offsets.
void TryGroup(BrokerFanOut::Visit& visit, const Subject& group, Verdict* verdict) {
  kafka::OffsetFetchRequest request{.group_id = group.name};
  request.topics.emplace();
  visit.Ask(std::move(request), [=](const kafka::OffsetFetchResponse& response) {
    Judge(kafka::OffsetFetchRequest::kApi, response.error_code, SourceResource::kGroup, group,
          "Describe", verdict);
  });
  if (!group.is_queue) return;
  visit.Ask(kafka::DescribeConfigsRequest{.resources = {{kGroupSettings, group.name}}},
            [=](const kafka::DescribeConfigsResponse& response) {
              for (const auto& result : response.results)
                Judge(kafka::DescribeConfigsRequest::kApi, result.error_code,
                      SourceResource::kGroup, group, "DescribeConfigs", verdict);
            });
}

std::string UnexpectedError(const kafka::Api& api, ErrorCode code) {
  return Cat(
      "The source answers ", api.name, " with Kafka's error ", static_cast<int>(code),
      IsOfMove(code)
          ? ": a leader or coordinator isn't ready. Repeat the check when the source is healthy."
          : ". Its log might say why.");
}

}  // namespace catamaran::broker::mirror
