#include "client/cli/command/commands.h"

namespace catamaran::cli {

const std::vector<CommandEntry> kCommands = {
    {"topic", nullptr, "Create, list, change and delete topics",
     "  catamaran topic list\n"
     "  catamaran topic describe cars -o wide"},
    {"topic create", New<class TopicCreate>},
    {"topic list", New<class TopicList>},
    {"topic describe", New<class TopicDescribe>},
    {"topic alter", New<class TopicAlter>},
    {"topic add-partitions", New<class TopicAddPartitions>},
    {"topic delete", New<class TopicDelete>},
    {"topic delete-records", New<class TopicDeleteRecords>},
    {"produce", New<class Produce>},
    {"consume", New<class Consume>},
    {"group", nullptr, "Show consumer groups, and change where they resume",
     "  catamaran group list\n"
     "  catamaran group describe billing"},
    {"group list", New<class GroupList>},
    {"group describe", New<class GroupDescribe>},
    {"group reset-offsets", New<class GroupResetOffsets>},
    {"group delete", New<class GroupDelete>},
    {"transaction", nullptr, "Show transactions, and abort one that holds back readers",
     "  catamaran transaction list\n"
     "  catamaran transaction describe payments-1"},
    {"transaction list", New<class TransactionList>},
    {"transaction describe", New<class TransactionDescribe>},
    {"transaction abort", New<class TransactionAbort>},
    {"schema", nullptr, "Register, check, compare and delete schemas, and import another registry",
     "  catamaran schema register cars-value car.avsc\n"
     "  catamaran schema check cars-value car-2.avsc\n"
     "  catamaran schema list"},
    {"schema list", New<class SchemaList>},
    {"schema describe", New<class SchemaDescribe>},
    {"schema get", New<class SchemaGet>},
    {"schema register", New<class SchemaRegister>},
    {"schema check", New<class SchemaCheck>},
    {"schema compare", New<class SchemaCompare>},
    {"schema delete", New<class SchemaDelete>},
    {"schema settings", New<class SchemaSettings>},
    {"schema import", New<class SchemaImport>},
    {"cluster", nullptr, "Show the cluster and check its health",
     "  catamaran cluster info\n"
     "  catamaran cluster doctor\n"
     "  catamaran cluster health"},
    {"cluster info", New<class ClusterInfo>},
    {"cluster doctor", New<class ClusterDoctor>},
    {"cluster health", New<class ClusterHealth>},
    {"cluster finalize-upgrade", New<class ClusterFinalizeUpgrade>},
    {"completion", New<class Completion>},
    {"version", New<class Version>},
    {"config", nullptr, "Show and change settings without a restart",
     "  catamaran config list cluster\n"
     "  catamaran config set cluster topic.retention.ms=1d\n"
     "  catamaran config set broker/2 log.level=debug"},
    {"config list", New<class ConfigList>},
    {"config get", New<class ConfigGet>},
    {"config set", New<class ConfigSet>},
    {"config unset", New<class ConfigUnset>},
    {"broker", nullptr, "Show brokers, and prepare them for a restart or removal",
     "  catamaran broker list\n"
     "  catamaran broker drain 2 --wait"},
    {"broker list", New<class BrokerList>},
    {"broker describe", New<class BrokerDescribe>},
    {"broker drain", New<class BrokerDrain>},
    {"broker undrain", New<class BrokerUndrain>},
    {"broker check-restart", New<class BrokerCheckRestart>},
    {"broker decommission", New<class BrokerDecommission>},
    {"broker confirm-clock", New<class BrokerConfirmClock>},
    {"partition", nullptr, "Show partitions, move them to other brokers, and elect their leaders",
     "  catamaran partition describe --moving\n"
     "  catamaran partition rebalance --dry-run"},
    {"partition describe", New<class PartitionDescribe>},
    {"partition reassign", New<class PartitionReassign>},
    {"partition rebalance", New<class PartitionRebalance>},
    {"partition elect-leaders", New<class PartitionElectLeaders>},
    {"quorum", nullptr,
     "Show and change the metadata quorum: the brokers that replicate the cluster metadata",
     "  catamaran quorum status\n"
     "  catamaran quorum add 4 --wait"},
    {"quorum status", New<class QuorumStatus>},
    {"quorum add", New<class QuorumAdd>},
    {"quorum demote", New<class QuorumDemote>},
    {"quorum remove", New<class QuorumRemove>},
    {"quorum transfer", New<class QuorumTransfer>},
    {"user", nullptr, "Create, list, change and delete users",
     "  catamaran user create ada\n"
     "  catamaran user list"},
    {"user create", New<class UserCreate>},
    {"user list", New<class UserList>},
    {"user alter", New<class UserAlter>},
    {"user delete", New<class UserDelete>},
    {"acl", nullptr, "Allow and deny access, and check it",
     "  catamaran acl allow ada --producer-of cars\n"
     "  catamaran acl check ada --producer-of cars"},
    {"acl allow", New<class AclAllow>},
    {"acl deny", New<class AclDeny>},
    {"acl remove", New<class AclRemove>},
    {"acl list", New<class AclList>},
    {"acl check", New<class AclCheck>},
    {"quota", nullptr, "Limit the throughput of users and clients",
     "  catamaran quota set --for-user ada producer_byte_rate=1MB\n"
     "  catamaran quota list"},
    {"quota set", New<class QuotaSet>},
    {"quota unset", New<class QuotaUnset>},
    {"quota list", New<class QuotaList>},
    {"whoami", New<class Whoami>},
    {"token", New<class Token>},
    {"context", nullptr, "Store the brokers, TLS files and login of each cluster under a name",
     "  catamaran context set production --brokers log-1:7400 --tls-ca ca.pem --user ada\n"
     "  catamaran context use production"},
    {"context list", New<class ContextList>},
    {"context use", New<class ContextUse>},
    {"context set", New<class ContextSet>},
    {"context delete", New<class ContextDelete>},
    {"bench", nullptr, "Measure throughput and latency",
     "  catamaran bench produce speed --records 1000000 --size 100\n"
     "  catamaran bench consume speed"},
    {"bench produce", New<class BenchProduce>},
    {"bench consume", New<class BenchConsume>},
    {"dev", nullptr, "Run a cluster on this machine for development",
     "  catamaran dev start\n"
     "  catamaran dev stop"},
    {"dev start", New<class DevStart>},
    {"dev status", New<class DevStatus>},
    {"dev stop", New<class DevStop>},
    {"dev reset", New<class DevReset>},
    {"dev restart", New<class DevRestart>},
    {"dev kill", New<class DevKill>},
};

}  // namespace catamaran::cli
