// ClusterService without gRPC: answers from the metadata image, the watch of its changes, and
// changes of the cluster as a whole.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/ids.h"
#include "broker/front/api/cluster_tally.h"
#include "broker/front/api/storage_trouble.h"
#include "broker/service/call.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "metadata/image/topic_config.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

struct ClusterApiOptions {
  BrokerId broker = kNoBroker;  // this one
  std::string version;
  int64_t request_bytes_max = 16 << 20;
  int64_t batch_bytes_max = 8 << 20;
  metadata::TopicDefaults topic_defaults;
  // How many voters the quorum has, as this node knows; nullopt: it doesn't. Empty: never known.
  // Thread-safe and quick.
  std::function<std::optional<int32_t>()> quorum_voters;
  // This broker's storage problems. Also thread-safe and quick. Empty: it has none.
  std::function<StorageTrouble()> storage;
  // Asks other brokers for their storage problems; null: they aren't asked. Needs the clock.
  RemoteCalls* others = nullptr;
  Clock* clock = nullptr;
};

// How long to wait for other brokers to report their storage problems.
inline constexpr Duration kStorageTroubleWait = std::chrono::seconds(2);

// Names and ids in one GetMetadata; more are kInvalidArgument.
inline constexpr int kMetadataTopicsPerRequestMax = 10'000;
// Partitions in one ElectLeaders; more are kInvalidArgument.
inline constexpr int kElectPartitionsPerRequestMax = 10'000;

// One running WatchMetadata. The transport asks for the next event only after it has sent the
// previous one, so a watcher that doesn't read uses no memory. A watcher that falls too far behind
// gets kWatchExpired. Destroying this ends the watch: no callback runs after that, unless one is
// running already. Thread-safe.
class MetadataWatch {
 public:
  // The next event, or an error that ends the watch. Called once for each Next(), on the caller's
  // thread or on the one that publishes metadata.
  using OnEvent = absl::AnyInvocable<void(absl::StatusOr<v1::WatchMetadataResponse>)>;
  virtual ~MetadataWatch() = default;
  // At most one outstanding.
  virtual void Next(OnEvent on_event) = 0;
  // Ends the watch: an outstanding Next() is answered kCancelled. Idempotent.
  virtual void Cancel() = 0;
};

// Thread-safe. `service` must outlive it, the calls and the watches, and this outlives the calls.
class ClusterApi {
 public:
  ClusterApi(metadata::MetadataService* service, ClusterApiOptions options)
      : service_(service), options_(std::move(options)), tallies_(options_.topic_defaults) {}

  void GetClusterInfo(const CallContext& call, v1::GetClusterInfoRequest request,
                      Reply<v1::GetClusterInfoResponse> reply);
  void GetMetadata(const CallContext& call, v1::GetMetadataRequest request,
                   Reply<v1::GetMetadataResponse> reply);
  // kWatchExpired, kOverloaded (too many watchers), kInvalidArgument.
  absl::StatusOr<std::unique_ptr<MetadataWatch>> WatchMetadata(
      const CallContext& call, const v1::WatchMetadataRequest& request);
  void GetClusterHealth(const CallContext& call, v1::GetClusterHealthRequest request,
                        Reply<v1::GetClusterHealthResponse> reply);
  // kInvalidArgument, kUnknownTopic, kUnknownPartition, and what MetadataService::Submit answers.
  void ElectLeaders(const CallContext& call, v1::ElectLeadersRequest request,
                    Reply<v1::ElectLeadersResponse> reply);
  // kInvalidArgument, kUnsupportedVersion, and what MetadataService::Submit answers.
  void FinalizeUpgrade(const CallContext& call, v1::FinalizeUpgradeRequest request,
                       Reply<v1::FinalizeUpgradeResponse> reply);

 private:
  v1::GetClusterHealthResponse Assess(StorageTrouble storage);

  metadata::MetadataService* const service_;
  const ClusterApiOptions options_;
  TallyCache tallies_;
};

}  // namespace catamaran::broker
