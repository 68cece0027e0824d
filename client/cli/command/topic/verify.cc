#include "client/cli/command/verify_command.h"

namespace catamaran::cli {

class TopicVerify : public VerifyCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Read all records of a topic's replicas from the brokers' disks now, check their "
        "checksums, and repair damage from other replicas. The exit code is 10 if damage stays, "
        "and 8 if a replica couldn't be checked",
        "  catamaran topic verify cars\n"
        "  catamaran topic verify cars --partition 0 --rate 200MiB");
    flags.Topic(&topic_);
    flags.Number("-p,--partition", &partition_, 0, kPartitionsMax - 1, "Only this partition");
    DefineRate(flags);
  }

  Outcome Run() override {
    v1::VerifyReplicasRequest request;
    request.set_topic(topic_);
    if (partition_ >= 0) request.set_partition(partition_);
    return Verify(request, std::nullopt, topic_);
  }

  absl::StatusOr<ReplicaNames> ListReplicas() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::TopicDescription topic, admin_->DescribeTopic(topic_));
    std::vector<int32_t> only;
    if (partition_ >= 0) only.push_back(partition_);
    CATAMARAN_ASSIGN_OR_RETURN(const auto selected, SelectPartitions(topic, only));
    ReplicaNames replicas;
    for (const PartitionIndex index : selected) {
      for (const BrokerId broker : topic.partitions[static_cast<size_t>(index.value())].replicas) {
        AddReplica(topic, index, broker, &replicas);
      }
    }
    return replicas;
  }

  std::string topic_;
  int32_t partition_ = -1;  // all
};

template std::unique_ptr<Command> New<TopicVerify>();

}  // namespace catamaran::cli
