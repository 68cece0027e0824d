// Verifies this broker's replicas for an operator. That needs Alter on the cluster, since it loads
// the disk and can start repairs, and Describe on a topic that the request names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/replica/driver/replica_check.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

inline constexpr int64_t kVerifyBytesPerSecondDefault = 64 << 20;
inline constexpr int64_t kVerifyBytesPerSecondMin = 1 << 20;  // a step in each call
inline constexpr size_t kVerifyReplicasPerCallMax = 1'000;

// As VerifyReplicasRequest.
struct VerificationRequest {
  std::string topic;
  std::optional<PartitionIndex> partition;
  int64_t bytes_per_second = 0;
  std::string resume_token;
  MonotonicTime deadline = kNever;
};

struct NamedCheck {
  std::string topic;  // empty: the caller can't describe it, or it no longer exists
  bool is_deleted = false;
  ReplicaCheck check;  // concluded
};
// As VerifyReplicasResponse.
struct VerificationPart {
  std::vector<NamedCheck> ended;
  std::optional<NamedCheck> current;  // none: the verification is finished
  std::string resume_token;
};

// Errors: a denial, kInvalidArgument, kUnknownTopic, kUnknownPartition, kTopicIdMismatch, and those
// of ReplicaVerifier::Run().
void VerifyOwnReplicas(const ServiceContext& context, const Caller& caller,
                       const VerificationRequest& request, Reply<VerificationPart> reply);

}  // namespace catamaran::broker
