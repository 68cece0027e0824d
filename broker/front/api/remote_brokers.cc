#include "broker/front/api/remote_brokers.h"

#include <utility>

#include "broker/front/api/health_convert.h"
#include "broker/service/admin/quorum.h"

namespace catamaran::broker {

void RemoteBrokers::AskForHealth(BrokerId broker, MonotonicTime deadline,
                                 Reply<std::vector<HealthFinding>> reply) {
  CallRemote<v1::GetClusterHealthResponse>(
      *calls_, broker, Method::kGetClusterHealth, BrokerItself(), v1::GetClusterHealthRequest(),
      deadline,
      [reply = std::move(reply)](absl::StatusOr<v1::GetClusterHealthResponse> response) mutable {
        if (!response.ok()) return reply(response.status());
        reply(FindingsFromProto(*response));
      });
}

void RemoteBrokers::AskForQuorum(BrokerId leader, const Caller& caller, MonotonicTime deadline,
                                 Reply<QuorumView> reply) {
  CallRemote<v1::DescribeQuorumResponse>(
      *calls_, leader, Method::kDescribeQuorum, caller, v1::DescribeQuorumRequest(), deadline,
      [reply = std::move(reply)](absl::StatusOr<v1::DescribeQuorumResponse> response) mutable {
        if (!response.ok()) return reply(response.status());
        reply(LeaderViewFromProto(response->quorum()));
      });
}

void AskForTime(RemoteCalls& calls, BrokerId broker, MonotonicTime deadline,
                ClockWatchOptions::Answer answer) {
  CallRemote<v1::DescribeClockResponse>(
      calls, broker, Method::kDescribeClock, BrokerItself(), v1::DescribeClockRequest(), deadline,
      [answer = std::move(answer)](absl::StatusOr<v1::DescribeClockResponse> response) mutable {
        if (!response.ok()) return answer(response.status());
        answer(TimestampMs(response->clock().time_ms()));
      });
}

}  // namespace catamaran::broker
