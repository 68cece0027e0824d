// Asks all brokers how large their replicas are, and says what health makes of an imbalance.
#pragma once

#include <chrono>
#include <memory>

#include "broker/service/admin/findings.h"
#include "broker/service/service_context.h"
#include "metadata/controller/imbalance.h"

namespace catamaran::broker {

// A broker that takes longer counts as silent.
inline constexpr Duration kSizeSurveyWait = std::chrono::seconds(4);

// Of all topics, also in the trash. Fenced brokers aren't asked. Calls `done` once, on any thread.
void SurveySizes(const ServiceContext& context,
                 absl::AnyInvocable<void(std::shared_ptr<const metadata::ClusterSizes>)> done);

// Only the controller has an imbalance.
void AddImbalanceFindings(const metadata::Imbalance& imbalance,
                          const metadata::MetadataImage& image, BrokerId self,
                          StorageTrouble* trouble);

}  // namespace catamaran::broker
