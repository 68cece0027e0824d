// Tries rights at one broker of a source with the requests that need them. They return no records.
// Kafka decides about a right before it looks for the topic or group, so that needn't exist.
#pragma once

#include <span>
#include <string>

#include "broker/mirror/broker_fan_out.h"
#include "broker/mirror/verdict.h"

namespace catamaran::broker::mirror {

// A topic or group.
struct Subject {
  std::string name;
  std::string pattern;   // whose example the name is, or empty
  bool is_here = false;  // the broker leads `partition`, or coordinates the group
  int32_t partition = 0;
  bool is_queue = false;
};

// `verdict` must outlive the visit.
void TryTopics(BrokerFanOut::Visit& visit, std::span<const Subject> topics, Verdict* verdict);
void TryGroup(BrokerFanOut::Visit& visit, const Subject& group, Verdict* verdict);

// For an error that is no denial.
std::string UnexpectedError(const kafka::Api& api, kafka::ErrorCode code);

}  // namespace catamaran::broker::mirror
