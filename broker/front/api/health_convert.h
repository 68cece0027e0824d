// Health and the quorum as the public API's messages.
#pragma once

#include <string>
#include <vector>

#include "broker/service/admin/cluster_health.h"
#include "broker/service/admin/restart_check.h"
#include "catamaran/v1/broker_service.pb.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "catamaran/v1/quorum.pb.h"

namespace catamaran::broker {

struct CheckResult;
struct QuorumView;

// "clock_contradicted"
std::string NameOfKind(HealthKind kind);

void ToProto(const CheckResult& result, v1::CheckResult* out);
void ToProto(BrokerId broker, const BrokerClock& clock, v1::BrokerClock* out);
void ToProto(const HealthReport& report, v1::GetClusterHealthResponse* out);
void ToProto(const RestartVerdict& verdict, v1::CheckRestartResponse* out);
void ToProto(const QuorumView& view, v1::Quorum* out);

}  // namespace catamaran::broker
