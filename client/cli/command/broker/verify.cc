#include "client/cli/command/verify_command.h"

namespace catamaran::cli {

class BrokerVerify : public VerifyCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Read all records of a broker's replicas from its disk now, check their checksums, and "
        "repair damage from other replicas. The exit code is 10 if damage stays, and 8 if a "
        "replica couldn't be checked",
        "  catamaran broker verify 2\n"
        "  catamaran broker verify 2 --rate 200MiB");
    flags.Broker(&broker_);
    DefineRate(flags);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(admin_->DescribeBroker(broker_).status());
    return Verify(v1::VerifyReplicasRequest(), broker_, Cat(broker_.value()));
  }

  absl::StatusOr<ReplicaNames> ListReplicas() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto topics, admin_->ListTopics(/*include_internal=*/true));
    ReplicaNames replicas;
    for (const client::TopicDescription& topic : topics) {
      for (const client::PartitionDescription& each : topic.partitions) {
        if (IsIn(each.replicas, broker_)) AddReplica(topic, each.partition, broker_, &replicas);
      }
    }
    return replicas;
  }

  BrokerId broker_ = kNoBroker;
};

template std::unique_ptr<Command> New<BrokerVerify>();

}  // namespace catamaran::cli
