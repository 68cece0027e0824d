// Findings about the bucket, from what one broker knows.
#pragma once

#include <string>

#include "broker/service/admin/findings.h"
#include "broker/tier/status.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

struct ServiceContext;

// By its settings and this broker's defaults.
bool WantsTier(const ServiceContext& context, const metadata::TopicState& topic);

// What is wrong with a partition, and what to do. Empty: nothing.
std::string TierProblemOf(const TierLeaderStatus& led, std::string_view topic);

void AddTierFindings(const TierStatus& status, const metadata::MetadataImage& image, BrokerId self,
                     StorageTrouble* trouble);

}  // namespace catamaran::broker
