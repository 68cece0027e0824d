// Kafka enforces a fetch quota by an answer without records. Pure.
#pragma once

#include "broker/kafka_wire/records.h"

namespace catamaran::broker::mirror {

// Such an answer is no failure, and says nothing about the log. Ask again after its throttle time.
inline bool IsHeldBackByQuota(const kafka::FetchResponse& response) {
  for (const auto& topic : response.responses) {
    for (const auto& answer : topic.partitions) {
      if (answer.error_code != decltype(answer.error_code){}) return false;
      if (!answer.records) continue;
      for (const auto& run : answer.records->parts) {
        if (run.size() > 0) return false;
      }
    }
  }
  return response.throttle_time_ms > 0 && response.error_code == decltype(response.error_code){};
}

}  // namespace catamaran::broker::mirror
