// Caches topics for the data plane: the image's topic with parsed settings, which are parsed once
// per change instead of once per request.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/stripes.h"
#include "broker/replica/core/commands.h"
#include "metadata/image/image.h"
#include "metadata/image/topic_config.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

struct CatalogTopic {
  metadata::TopicRef topic;
  std::shared_ptr<const metadata::DynamicConfigs> configs;  // the ones that `config` was made from
  metadata::TopicConfig config;
};
using CatalogTopicRef = std::shared_ptr<const CatalogTopic>;

// "<topic>-<partition>": a partition's name in messages.
std::string PartitionName(std::string_view topic, PartitionIndex partition);
// Usually the same.
std::string PartitionDirectory(const metadata::TopicState& topic, PartitionIndex partition);
// kUnknownTopic.
absl::Status TopicWasDeleted(const metadata::TopicState& topic);

ReplicaConfig ToReplicaConfig(const CatalogTopic& topic, const metadata::PartitionState& partition);

// The topic's settings for ValidateProducedBatch.
ValidationOptions ToValidationOptions(const metadata::TopicConfig& config, TimestampMs now);

// kInvalidArgument if that isn't 16 bytes.
absl::StatusOr<TopicId> ParseTopicId(std::string_view bytes);

// Thread-safe. `service` must outlive it.
class TopicCatalog {
 public:
  TopicCatalog(metadata::MetadataService* service, BrokerId self, metadata::TopicDefaults defaults)
      : service_(service), self_(self), defaults_(std::move(defaults)) {}

  // Errors: kInvalidArgument (no name, or an id that isn't 16 bytes), kInvalidTopicName,
  // kUnknownTopic, kTopicIdMismatch. `id_bytes` can be empty: then it isn't checked.
  absl::StatusOr<CatalogTopicRef> FindByName(std::string_view name, std::string_view id_bytes = {});
  // Also finds a topic in the trash. Clients go through broker/service/access.h.
  absl::StatusOr<CatalogTopicRef> FindById(TopicId id);

  // OK if this broker leads the partition. Otherwise kUnknownPartition, kNotLeader (metadata:
  // leader, leader_address, leader_epoch) or kLeaderUnknown.
  absl::Status CheckLeader(const CatalogTopic& topic, PartitionIndex partition) const;
  // The address for clients. Empty if the broker isn't registered.
  std::string AddressOf(BrokerId broker) const;

  // A replica for consumers in `rack`: in sync, on a broker that is neither fenced nor draining,
  // preferably this one. kNoBroker: there is none, or `rack` is empty. The partition must exist.
  BrokerId FindNear(const CatalogTopic& topic, PartitionIndex partition,
                    std::string_view rack) const;

  // The link to a broker whose partitions this one copies has ended.
  void NoteLostLeader(BrokerId broker, MonotonicTime now);
  bool HasLostLeaderSince(BrokerId broker, MonotonicTime time);

  BrokerId self() const { return self_; }
  metadata::MetadataService* service() const { return service_; }

 private:
  // What a few threads have looked up in one image.
  struct Recent {
    Mutex mu;                                                            // taken before mu_
    const metadata::MetadataImage* image ABSL_GUARDED_BY(mu) = nullptr;  // only compared
    absl::flat_hash_map<TopicId, CatalogTopicRef> topics ABSL_GUARDED_BY(mu);
  };

  CatalogTopicRef Cached(const metadata::ImageRef& image, const metadata::TopicRef& topic);
  CatalogTopicRef Shared(const metadata::ImageRef& image, const metadata::TopicRef& topic);

  metadata::MetadataService* const service_;
  const BrokerId self_;
  const metadata::TopicDefaults defaults_;
  Stripes<Recent> recent_;  // so that a request takes no lock that all threads share
  Mutex mu_;
  // Invariant: an entry is used only while its topic and settings are the same objects as the
  // image's. Deleted topics are removed when the cache is twice as large as the image.
  std::map<TopicId, CatalogTopicRef> cache_ ABSL_GUARDED_BY(mu_);
  std::map<BrokerId, MonotonicTime> lost_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
