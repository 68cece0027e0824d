// Holds the bucket, the metadata and the disks against B1 to B7 of broker/tier/README.md. What
// readers get (B4, B5) is checked by the clients.
#pragma once

#include <map>
#include <set>

#include "broker/replica/core/replica_core.h"
#include "broker/tier/format.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/tier/sim_bucket.h"

namespace catamaran::sim {

class TierChecker {
 public:
  using Brokers = std::vector<std::unique_ptr<SimBroker>>;
  using Violate = std::function<void(const std::string&)>;
  struct Partition {
    std::string name;
    std::string folder;
    metadata::TierRef state;
    std::set<std::string> named;
    std::vector<broker::tier::Row> leaves;
    bool is_sync = true;
    Offset restarted_at{0};  // a log might have started over there
  };

  // `grace`: no object is deleted so soon after a manifest named it.
  TierChecker(World* world, const Brokers* brokers, SimBucket* bucket, Duration grace,
              Violate violate)
      : world_(*world),
        brokers_(*brokers),
        objects_(bucket->s3.objects),
        grace_(grace),
        violate_(std::move(violate)) {}

  void Observe();                        // after each event
  void OnArrival(const HttpCall& call);  // at the right bucket, before it's served
  // Removes an object. If it `might_be_released`, its leader might have verified it already.
  void Destroy(const std::string& key);
  bool might_be_released(const std::string& key) const { return verified_.contains(key); }

  // What has yet to be uploaded, repaired or swept. Empty: nothing.
  std::string Unsettled(bool expects_sweeps) const;
  const std::map<TopicPartitionId, Partition>& partitions() const { return partitions_; }
  const metadata::MetadataImage& image() const { return *image_; }

 private:
  void Follow(const metadata::PartitionState& state, Partition* partition);
  void Walk(const broker::tier::Row& row, Partition* partition);
  void CheckDisks() const;
  void ForEachReplica(
      const std::function<void(const broker::ReplicaCore&, const Partition&)>& visit) const;

  World& world_;
  const Brokers& brokers_;
  std::map<std::string, Buffer>& objects_;
  const Duration grace_;
  const Violate violate_;
  metadata::ImageRef image_ = std::make_shared<metadata::MetadataImage>();
  std::map<TopicPartitionId, Partition> partitions_;  // also those of deleted topics
  // By key.
  std::map<std::string, Buffer> written_;
  std::map<std::string, MonotonicTime> named_until_;  // kNever: it still is
  std::set<std::string> read_back_;
  std::set<std::string> verified_;
  std::set<std::string> destroyed_;
  std::map<std::pair<std::string, uint32_t>, std::vector<broker::tier::Row>> pieces_;
};

}  // namespace catamaran::sim
