// Formats brokers for the output. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/admin.h"
#include "client/cli/report/report.h"
#include "client/cluster.h"

namespace catamaran::cli {

std::string_view BrokerStateText(client::BrokerState state);

Report BrokerListReport(const std::vector<client::BrokerDetails>& brokers);
Report BrokerDescribeReport(const std::vector<client::BrokerDetails>& brokers,
                            const std::map<BrokerId, client::ReplicaSizes>& sizes = {});

// The result of `broker drain` or `broker undrain`.
struct DrainRequest {
  bool draining = true;
  bool dry_run = false;
};
Report DrainReport(const DrainRequest& request, const client::BrokerChange& change);

// The partitions that a draining broker still leads, for a person: "Broker 2 leads 5 partitions, 3
// of which others can lead."
std::string DrainProgress(const client::BrokerDetails& broker);

// The state of a broker's clock, and the effect of confirming it.
Report ClockReport(const client::ClockConfirmation& confirmation, bool dry_run);
std::string ClockQuestion(const client::BrokerClock& clock);

// The result of decommissioning a broker, or of canceling that.
enum class Leaving : uint8_t { kWouldLeave, kLeaves, kGone, kWouldStay, kStays };
Report DecommissionReport(Leaving outcome, const client::BrokerChange& change);
std::string DecommissionQuestion(const client::BrokerDetails& broker);
// "Broker 4 holds 12 replicas."
std::string LeavingProgress(const client::BrokerDetails& broker);

}  // namespace catamaran::cli
