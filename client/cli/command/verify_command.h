// The base of `topic verify` and `broker verify`: has brokers read their replicas, shows the
// progress, and reports the result.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/mutex.h"
#include "catamaran/v1/broker_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

// Each broker is called from a thread of its own. Only the command's thread uses the console.
//
// Invariant: a replica counts as intact only if its broker has said so. The replicas that the
// metadata has, and that no broker has reported, count as unchecked.
class VerifyCommand : public AdminCommand {
 protected:
  // By topic id, partition and broker. The value is the topic's name.
  using ReplicaNames = std::map<std::tuple<std::string, int32_t, BrokerId>, std::string>;

  void DefineRate(Flags& flags);
  // The replicas that the command is about, as the metadata has them now.
  virtual absl::StatusOr<ReplicaNames> ListReplicas() = 0;
  static void AddReplica(const client::TopicDescription& topic, PartitionIndex partition,
                         BrokerId broker, ReplicaNames* replicas);

  // `request` has the topic and the partition, if any. `broker`: the only one to verify. Otherwise
  // it's each that has one of the replicas. `name` is the output of `-o name`.
  Outcome Verify(v1::VerifyReplicasRequest request, std::optional<BrokerId> broker,
                 const std::string& name);

 private:
  // What one broker has answered so far.
  struct BrokerRun {
    std::vector<v1::ReplicaVerification> ended;
    std::optional<v1::ReplicaVerification> current;
    int64_t ended_bytes = 0;
    int64_t ended_with_damage = 0;
    absl::Status failure;
    // Of its last progress. None: it isn't running, or the user was told that it waits.
    std::optional<MonotonicTime> moved_at;
  };
  struct Replica {
    BrokerId broker = kNoBroker;
    v1::ReplicaVerification result;
  };

  void RunAll(const v1::VerifyReplicasRequest& request, int64_t expected);
  void RunBroker(BrokerId broker, v1::VerifyReplicasRequest request);
  // Returns the progress line, and adds a note for each broker that has begun to wait.
  std::string DescribeProgress(int64_t expected, std::vector<std::string>* notes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  static std::vector<Replica> Collect(const std::map<BrokerId, BrokerRun>& runs,
                                      ReplicaNames missing);
  Outcome Conclude(const std::vector<Replica>& replicas,
                   const std::map<BrokerId, absl::Status>& failures, const std::string& name);
  static std::string TableFor(const std::vector<Replica>& replicas,
                              const std::map<BrokerId, absl::Status>& failures, size_t rows_max);
  static Row ReplicaRow(const Replica& replica);
  static std::string NameOf(const v1::ReplicaVerification& result);
  static std::string VerdictOf(const v1::ReplicaVerification& result);

  int64_t bytes_per_second_ = 0;  // 0: the brokers' default
  Mutex mu_;
  std::map<BrokerId, BrokerRun> runs_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::cli
