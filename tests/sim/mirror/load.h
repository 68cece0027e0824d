// The applications at the source, and one that writes to the target too early.
#pragma once

#include "tests/sim/mirror/clusters.h"

namespace catamaran::sim {

using PartitionKey = std::pair<std::string, int>;

// Its step n commits offset n of "in", and writes "job=n" to "in" and to a partition of "out".
inline constexpr char kMirroredJob[] = "job";

class MirrorLoad {
 public:
  MirrorLoad(TwoClusters* both, uint64_t seed) : both_(*both), random_(seed) {}

  // "latest" is compacted, "purged" loses its oldest records, and "unsynced" can lose its newest.
  static metadata::CreateTopicCommand TopicNamed(const std::string& name);
  void Begin();
  void StopJob() { runs_job_ = false; }
  void Stop() { ++stops_; }
  void ResumeAtTarget() {
    Every(100, [this] { Write(&both_.target); });
  }

  // By offset, as in LogContent.
  std::map<PartitionKey, std::map<int64_t, std::string>> acknowledged;
  std::map<PartitionKey, std::map<int64_t, std::string>> intruded;
  Offset purged_before{0};  // as asked. A deletion without an answer can show under a later leader

 private:
  void Every(int64_t mean_ms, std::function<void()> act);
  void Write(SimCluster* cluster);
  void EndLater(const PartitionKey& key, ProducerId producer);
  void RunJob();
  void Administer();

  TwoClusters& both_;
  Random random_;
  int64_t written_ = 0;
  int64_t step_ = 1;
  bool runs_job_ = true;
  int stops_ = 0;
};

}  // namespace catamaran::sim
