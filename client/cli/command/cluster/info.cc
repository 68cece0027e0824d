#include "client/cli/command/command.h"
#include "client/cli/report/broker_report.h"

namespace catamaran::cli {

class ClusterInfo : public Command {
  void Define(Flags& flags) override {
    flags.Help("Show the brokers of the cluster, its controller and its limits",
               "  catamaran cluster info -o json\n"
               "  catamaran cluster info --wait 30s   # for a broker that is starting");
    flags.Period("--wait", &wait_, "How long to wait until a broker answers. Default: 0s");
  }

  Outcome Run() override {
    const MonotonicTime deadline = DeadlineIn(wait_);
    auto found = Describe();
    while (found.status().code() == absl::StatusCode::kUnavailable && Pause(deadline))
      found = Describe();
    if (found.ok()) return Show(ReportOf(*found));
    if (wait_ > Duration(0) && ReasonOf(found.status()) == Reason::kLeaderUnknown &&
        Connect().ok()) {
      const auto quorum = admin_->DescribeQuorum(/*stale=*/true);
      if (quorum.ok()) return Show(ReportOf(*quorum));
    }
    return found.status();
  }

  absl::StatusOr<client::ClusterDescription> Describe() {
    CATAMARAN_RETURN_IF_ERROR(Connect());
    return admin_->DescribeCluster();
  }

  static Report ReportOf(const client::ClusterDescription& cluster) {
    const Report brokers = Tabulate(cluster.brokers, [&](const client::BrokerDescription& broker) {
      return Row{Column("BROKER", "broker_id", broker.broker_id),
                 Column("ADDRESS", "address", broker.address),
                 Field("rack", broker.rack),
                 Column("STATE", "state", BrokerStateText(broker.state)),
                 Column("RACK", broker.rack),
                 Column("ROLE", broker.broker_id == cluster.controller ? "controller" : "broker"),
                 Column("EPOCH", "broker_epoch", broker.broker_epoch).Wide()};
    });
    Report report = Itemize(
        {Column("Cluster", "cluster_id", cluster.cluster_id), Column("Version", cluster.version),
         Field("broker_id", cluster.answering_broker), Field("controller_id", cluster.controller),
         Field("brokers", brokers.document),
         Column("Topics", "topic_count", cluster.topic_count)
             .As(Cat(FormatCount(cluster.topic_count), " (",
                     Plural(cluster.partition_count, "partition"), ")")),
         Field("partition_count", cluster.partition_count),
         Column("Revision", "revision", cluster.revision).Wide(), Field("version", cluster.version),
         Column("Feature level", "feature_level", cluster.feature_level).Wide(),
         Field("limits", Members({{"request_bytes_max", cluster.request_bytes_max},
                                  {"batch_bytes_max", cluster.batch_bytes_max}})),
         Bytes("Largest request", "", cluster.request_bytes_max).Wide(),
         Bytes("Largest batch", "", cluster.batch_bytes_max).Wide()});
    report.Append(brokers);
    report.names = brokers.names;
    if (cluster.topic_count == 0) report.next = "catamaran topic create NAME --partitions 3";
    return report;
  }

  // The information that a broker has while the metadata quorum has no majority.
  static Report ReportOf(const client::QuorumDescription& quorum) {
    const Report members = Tabulate(quorum.members, [&](const client::QuorumMember& member) {
      return Row{Column("BROKER", "broker_id", member.node_id),
                 Column("PEER-ADDRESS", "peer_address",
                        member.endpoints.empty() ? "" : member.endpoints.front()),
                 Column("STATE", "state",
                        member.node_id == quorum.node_id ? "waits for a majority" : "unknown")};
    });
    Report report = Itemize({Column("Cluster", "cluster_id", quorum.cluster_id),
                             Column("Quorum", "no majority of the voters is running"),
                             Field("broker_id", quorum.node_id), Field("controller_id", kNoBroker),
                             Field("brokers", members.document)});
    report.Append(members);
    report.names = members.names;
    report.next = "catamaran cluster doctor";
    return report;
  }

  Duration wait_{0};
};

template std::unique_ptr<Command> New<ClusterInfo>();

}  // namespace catamaran::cli
