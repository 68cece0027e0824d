// A consumer group that reads kTopic, and the check that it skips no record and loses no committed
// offset.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/group_consumer.h"
#include "tests/cluster/kept_records.h"

namespace catamaran::cluster {

// Its members read and commit all the time. They leave and join again every few seconds.
class GroupMembers {
 public:
  GroupMembers(const std::vector<std::string>& brokers, int32_t partitions);
  ~GroupMembers() { stopping_ = true; }

  // Call it after each fault. Checks the committed offsets, and waits for new ones. A new commit
  // would hide a lost one, so even and odd partitions take turns in committing.
  bool AwaitNext(client::Admin& admin);
  // Waits until the group has read these records. Names each Problem.
  void Finish(const Records& stored);

 private:
  using Offsets = std::map<int32_t, int64_t>;  // by partition

  void RunMember(Duration life);
  void ReadAndCommit(client::GroupConsumer& member);
  Offsets committed() const;

  const std::vector<std::string> brokers_;
  const int32_t partitions_;
  std::atomic<bool> stopping_{false};
  std::atomic<int32_t> committing_parity_{0};
  mutable Mutex mu_;
  Records read_ ABSL_GUARDED_BY(mu_);
  Offsets committed_ ABSL_GUARDED_BY(mu_);  // the highest that were acknowledged
  std::vector<std::unique_ptr<Executor>> executors_;
};

}  // namespace catamaran::cluster
