// After the promotion, the source adopts its topics, is rewound, and is promoted. Checks N9.
#pragma once

#include "tests/sim/mirror/load.h"
#include "tests/sim/sim_clients.h"

namespace catamaran::sim {

// Repeat each step until it succeeds.
class WayBack {
 public:
  WayBack(TwoClusters* both, Coverage* coverage, std::function<void(const std::string&)> violate)
      : both_(*both), coverage_(*coverage), violate_(std::move(violate)) {}

  absl::Status Prepare(Offset purged_before);  // both sides are at rest
  absl::Status Tend();                         // as a person would
  absl::Status Promote();
  absl::Status Compare();

 private:
  struct Past {
    LogContent log;          // the source's, before the adoption
    int64_t copied_end = 0;  // the target had it up to there, with all outcomes
    std::vector<v1::MirrorRewind> named;
  };

  absl::Status TendTopic(const std::string& name);
  std::string OfCopy(const PartitionKey& key, const LogContent& theirs, const LogContent& ours);
  std::string OfPast(const PartitionKey& key, const LogContent& ours);

  TwoClusters& both_;
  Coverage& coverage_;
  const std::function<void(const std::string&)> violate_;
  std::map<PartitionKey, Past> pasts_;
};

}  // namespace catamaran::sim
