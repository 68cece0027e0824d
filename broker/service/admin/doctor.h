// The checks of `catamaran cluster doctor` that need only what the cluster knows. Unlike health,
// they also report the checks that pass.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "broker/service/admin/findings.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// A member of the quorum that is silent for longer counts as down.
inline constexpr Duration kMemberSilenceMax = std::chrono::seconds(5);
inline constexpr Duration kLearnerLagMax = std::chrono::seconds(10);

// Numbered as in proto/catamaran/v1/cluster_service.proto.
enum class CheckLevel : uint8_t { kOk = 1, kWarning, kFailure };

struct CheckResult {
  std::string check;    // never renamed: scripts select by it
  std::string subject;  // "broker 2"; empty: the whole cluster
  CheckLevel level = CheckLevel::kOk;
  std::string found;
  std::string advice;
  // The finding of health that this result repeats, if any. Callers get its name as the subject.
  HealthKind finding = HealthKind::kUnspecified;
};

struct QuorumView;  // quorum.h

struct DoctorInputs {
  const metadata::MetadataImage& image;
  const metadata::TopicDefaults& defaults;
  std::vector<metadata::TopicRef> topics;    // the topics to check
  const absl::StatusOr<QuorumView>& quorum;  // as its leader sees it
  const std::vector<HealthFinding>& health;
};
// Pure.
std::vector<CheckResult> Diagnose(const DoctorInputs& inputs);

// Needs Describe on the cluster. Answers also if the quorum has no leader.
void DiagnoseCluster(const ServiceContext& context, const CallContext& call,
                     Reply<std::vector<CheckResult>> reply);

}  // namespace catamaran::broker
