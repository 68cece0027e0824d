// The connection to the cluster that all commands use.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/admin.h"
#include "client/cli/console.h"
#include "client/cli/contexts.h"
#include "client/cli/record/offset_expression.h"
#include "client/schema_registry.h"

namespace catamaran::cli {

inline constexpr const char* kDefaultBroker = "localhost:7400";
inline constexpr Duration kConnectTimeoutDefault = std::chrono::seconds(3);
inline constexpr Duration kTimeoutDefault = std::chrono::seconds(30);

inline constexpr int32_t kPartitionsMax = 10'000;  // of a topic

struct GlobalOptions {
  std::vector<std::string> brokers = {kDefaultBroker};
  OutputFormat output = OutputFormat::kTable;
  Duration timeout = kTimeoutDefault;  // of one call, or of one record's delivery
  Duration connect_timeout = kConnectTimeoutDefault;
  bool quiet = false;
  bool no_colour = false;
  Context typed;  // the flags for ChooseContext
  // From ApplyContext.
  client::TlsOptions tls;
  client::LoginOptions login;
  bool has_context = false;
};

inline constexpr char kBrokersExpected[] = "list of brokers: use HOST:PORT, separated by commas";
std::optional<std::vector<std::string>> ParseBrokers(std::string_view text);

// Sets brokers, TLS and login from flags, variables and the context. With `asks`, it asks for a
// missing password on the terminal. A second call does nothing, so it doesn't ask again.
absl::Status ApplyContext(GlobalOptions* global, bool asks);

client::ClientOptions MakeClientOptions(const GlobalOptions& global);

// OK if one of the brokers accepts a connection within the connect timeout. Otherwise an error
// (UNAVAILABLE, CONNECT_FAILED) with the problem of each address. The client library would continue
// to retry, which is right for a service but not for a person.
absl::Status CheckReachable(const GlobalOptions& global);

// CheckReachable, then an Admin.
absl::StatusOr<std::unique_ptr<client::Admin>> OpenAdmin(const GlobalOptions& global);

// CheckReachable, then a SchemaRegistry.
absl::StatusOr<std::unique_ptr<client::SchemaRegistry>> OpenRegistry(const GlobalOptions& global);

// It connects only when it's asked, and gives up soon, since records wait for their schema.
absl::StatusOr<std::unique_ptr<client::SchemaRegistry>> OpenRegistryForDecoding(
    GlobalOptions global);

// A second Admin, for values that an answer can do without. Each call gives up after `patience`.
absl::StatusOr<std::unique_ptr<client::Admin>> OpenImpatientAdmin(GlobalOptions global,
                                                                  Duration patience);

// The sizes that brokers report within half a second, so that a list stays quick when a broker
// hangs or is overloaded.
std::map<BrokerId, client::ReplicaSizes> TrySizes(const GlobalOptions& global,
                                                  Duration spent = Duration(0));

// Returns `partitions`, or all partitions of the topic if that is empty. kUnknownPartition: the
// topic doesn't have one of them.
absl::StatusOr<std::vector<PartitionIndex>> SelectPartitions(
    const client::TopicDescription& topic, const std::vector<int32_t>& partitions);

// Returns the start and end offset of each of `partitions`, in their order, or the first error.
absl::StatusOr<std::vector<PartitionBounds>> LookUpBounds(
    client::Admin* admin, const std::string& topic, const std::vector<PartitionIndex>& partitions,
    client::IsolationLevel isolation);

// The bounds of every partition. If they can't be read, they stay unknown, and the command doesn't
// wait for a leader: users run it when a leader is missing.
std::vector<std::optional<PartitionBounds>> TryBounds(client::Admin* admin,
                                                      const client::TopicDescription& topic,
                                                      Console* console);

// Returns the offset of `point` in each of `partitions`. `bounds` has their start and end offsets.
absl::StatusOr<std::vector<Offset>> ResolveAll(client::Admin* admin, const std::string& topic,
                                               const std::vector<PartitionIndex>& partitions,
                                               const std::vector<PartitionBounds>& bounds,
                                               const OffsetPoint& point);

// A point in one partition.
struct Located {
  PartitionIndex partition;
  PartitionBounds bounds;
  Offset offset;
};
// SelectPartitions, LookUpBounds and ResolveAll in one.
absl::StatusOr<std::vector<Located>> Locate(
    client::Admin* admin, const client::TopicDescription& topic,
    const std::vector<int32_t>& partitions, const OffsetPoint& point,
    client::IsolationLevel isolation = client::IsolationLevel::kReadUncommitted);

}  // namespace catamaran::cli
