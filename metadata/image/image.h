// The cluster metadata as an immutable value. A new image shares all unchanged parts with the
// previous one. Readers have a shared_ptr<const MetadataImage>. Only replaying records creates the
// next image (metadata/image/replay.h), so all brokers that replay the same records have equal
// images.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/log_mark.h"
#include "metadata/image/broker_list.h"
#include "metadata/image/chunked_list.h"
#include "metadata/image/config_values.h"
#include "metadata/image/feature_level.h"
#include "metadata/image/mirror.h"
#include "metadata/image/schemas.h"
#include "metadata/image/security.h"
#include "metadata/image/tier.h"
#include "metadata/image/topic_index.h"

namespace catamaran::metadata {

// A partition's reassignment to other brokers (KIP-455). metadata/controller/partition_moves.h has
// its rules.
struct PartitionMove {
  // The replicas before the move, and again if it is canceled. A subset of `replicas`.
  BrokerList origin;
  BrokerList target;  // the replicas after the move
  bool operator==(const PartitionMove&) const = default;
};

using PartitionMoveRef = SharedValue<PartitionMove>;

// The end of a replica's log, as its broker reported it while the partition had no leader.
struct LogEnd {
  BrokerId broker = kNoBroker;
  // Of the registration that reported the log end. After a later one, the log might be shorter.
  int64_t broker_epoch = 0;
  LeaderEpoch last_epoch{-1};  // of its last batch
  Offset end{0};               // kUnreadableLogEnd: the log can't be read
  // The others have their defaults in a report that was stored below feature level 11.
  Offset start{0};
  // Where its latest epochs before the last one end, the oldest first. The first mark has no epoch,
  // and says where the oldest of them begins.
  std::vector<LogMark> earlier = {};
  bool is_cut = false;        // it shows a sign that it has lost its end
  bool is_damaged = false;    // it lacks batches before its end
  bool has_made_way = false;  // it has led, couldn't get those batches, and has resigned
  bool operator==(const LogEnd&) const = default;
};

inline constexpr Offset kUnreadableLogEnd{-1};
inline constexpr size_t kEarlierMarksMax = 8;

// One partition of a topic. Invariants: leader is in in_sync_replicas or kNoBroker; the three sets
// of in-sync, eligible and last-known replicas are disjoint subsets of replicas (M3 in
// docs/invariants.md); epochs only rise. metadata/image/partition_rules.h computes the next state
// of a partition.
struct PartitionState {
  BrokerId leader = kNoBroker;
  LeaderEpoch leader_epoch{0};
  int32_t partition_epoch = 0;  // rises with each change of this partition, for compare-and-set
  // The last leader epoch that began with an unclean election. 0: none since feature level 5.
  LeaderEpoch unclean_epoch{0};
  // The brokers that have a replica or are copying one. The preferred leader is first.
  BrokerList replicas;
  BrokerList in_sync_replicas;
  // Left the in-sync set when it was below min.insync.replicas, and have all acknowledged records.
  BrokerList eligible_leader_replicas;
  // Were in one of these two sets, and restarted without proof that they lost no records.
  BrokerList last_known_eligible;
  // The log ends that replicas have reported while the partition has no leader, so that the longest
  // can be elected. Empty while there is a leader.
  std::vector<LogEnd> log_ends;
  // Lower bounds of the high watermark and the log start offset. Replicas report them when fewer
  // than min.insync.replicas are in sync. Only an unclean election lowers them.
  LogMark committed;
  Offset log_start{0};
  // Set while the replicas are reassigned, or wait for that.
  PartitionMoveRef move;
  TierRef tier;  // has its own record and revision. Null: the partition isn't tiered
  SharedValue<FeedState> feed = {};  // likewise. Null: it was never mirrored

  bool is_fed() const { return feed && !feed->seal.is_done; }  // only its mirror writes
  bool operator==(const PartitionState&) const = default;
};

// How a topic came into the trash (metadata/controller/trash.h).
struct TopicDeletion {
  MetadataRevision revision{0};
  std::string principal;
  TimestampMs time{0};  // for people: the clock might have been wrong
  int64_t kept_ms = 0;  // trash.retention.ms at that time
  // `kept_ms` after the first confirmed time since the deletion. 0: there was none yet.
  TimestampMs purge_time{0};
  bool operator==(const TopicDeletion&) const = default;
};

// The time that an undeleted topic has spent in the trash. It doesn't count for its records' age.
struct TrashStay {
  TimestampMs ended{0};
  int64_t length_ms = 0;  // of all its stays. 0: it had none
  bool operator==(const TrashStay&) const = default;
};

struct TopicState {
  // Its partitions' directories are named after this, and it chooses their shards. Invariant: it
  // never changes, and no other topic has it (E3 in docs/invariants.md).
  const std::string& directory() const { return other_directory.empty() ? name : other_directory; }

  std::string name;  // in the trash: the last one that it had
  TopicId id;
  MetadataRevision version{0};  // revision of the last change of settings or partition count
  bool internal = false;
  // Whether its durability was ever async. Then acknowledged records might not be on disk.
  bool was_async = false;
  ChunkedList<PartitionState> partitions;      // by index
  std::map<std::string, std::string> configs;  // only settings of the topic itself
  SharedValue<TopicMirror> mirror = {};
  std::string other_directory = {};          // Invariant: empty if directory() is the name
  SharedValue<TopicDeletion> deletion = {};  // set while it's in the trash
  TrashStay trash_stay = {};
  bool operator==(const TopicState&) const = default;
};
using TopicRef = std::shared_ptr<const TopicState>;
bool IsTiered(const TopicState& topic);  // some partition is

// The sort orders of TopicIndex.
struct ByTopicName {
  using Ref = TopicRef;
  using Key = std::string;
  using KeyView = std::string_view;
  static const Key& KeyOf(const Ref& topic) { return topic->name; }
};
struct ByTopicId {
  using Ref = TopicRef;
  using Key = TopicId;
  using KeyView = TopicId;
  static const Key& KeyOf(const Ref& topic) { return topic->id; }
};

struct ByTopicDirectory {
  using Ref = TopicRef;
  using Key = std::string;
  using KeyView = std::string_view;
  static const Key& KeyOf(const Ref& topic) { return topic->directory(); }
};

// The topics that have a name, by name, and then those in the trash. A view of an image.
class StoredTopics {
 public:
  class Iterator {
   public:
    const TopicRef& operator*() const { return in_trash() ? (*deleted_).second : (*named_).second; }
    void operator++() { in_trash() ? void(++deleted_) : void(++named_); }
    bool operator==(const Iterator&) const = default;

   private:
    friend class StoredTopics;
    bool in_trash() const { return named_ == named_end_; }
    TopicIndex<ByTopicName>::const_iterator named_, named_end_;
    TopicIndex<ByTopicDirectory>::const_iterator deleted_;
  };

  StoredTopics(const TopicIndex<ByTopicName>& named, const TopicIndex<ByTopicDirectory>& trash) {
    begin_.named_ = named.begin();
    begin_.named_end_ = end_.named_ = end_.named_end_ = named.end();
    begin_.deleted_ = trash.begin();
    end_.deleted_ = trash.end();
  }
  Iterator begin() const { return begin_; }
  Iterator end() const { return end_; }

 private:
  Iterator begin_, end_;
};

// A broker's number of replicas, over all topics.
struct ReplicaCount {
  int64_t replicas = 0;
  int64_t preferred = 0;  // of them, those whose preferred leader is this broker
  bool operator==(const ReplicaCount&) const = default;
};

struct BrokerInfo {
  BrokerId id = kNoBroker;
  int64_t epoch = 0;  // rises at each registration
  DirectoryId directory;
  IncarnationId incarnation;                          // of the process that registered
  std::string address;                                // client listener, "host:port"
  std::map<std::string, std::string> endpoints = {};  // other listeners: "peer", "http"
  std::string rack;
  int32_t feature_level_min = kFeatureLevelMin;
  int32_t feature_level_max = kFeatureLevelMax;
  bool fenced = false;           // leads no partitions and is in no in-sync set
  bool draining = false;         // leads only partitions that no other broker can lead
  bool stopped_cleanly = false;  // all its data was on disk when it stopped; it is then fenced
  // Its replicas move to other brokers, then it is removed. Restarts don't end this.
  bool decommissioning = false;
  // Its syncs are slow, and those of other brokers aren't (slow_disks.h). It is then leader and in
  // sync only where it is needed. A new registration also clears this.
  bool slow_disk = false;
  bool full_disk = false;  // it rejects writes for lack of space; otherwise as `slow_disk`
  // As it has last reported them, also in an earlier run (agreed_settings.h). Null: it never has.
  SharedValue<ConfigValues> settings = {};
  bool operator==(const BrokerInfo&) const = default;
};

// The result of a request with a request id, so that a retry gets the same answer.
struct RequestResult {
  std::string request_id;
  int32_t command = 0;       // RequestResultRecord.command
  uint64_t fingerprint = 0;  // of the command's content
  TopicId topic;
  std::string topic_name;
  bool operator==(const RequestResult&) const = default;
};
// At least this many of the latest results are kept. The oldest are removed first, one chunk at a
// time.
inline constexpr size_t kRequestResultsKeptMin = 10'000;
inline constexpr size_t kRequestResultsPerChunk = 250;

// At least this many of the latest deleted topics are kept. So a broker that was down knows that it
// can delete its replicas of them (M5 in docs/invariants.md).
inline constexpr size_t kRemovedTopicsKeptMin = 10'000;
inline constexpr size_t kRemovedTopicsPerChunk = 250;

class MetadataImage {
 public:
  MetadataImage();  // empty, revision 0

  MetadataRevision revision() const { return revision_; }  // of the last record replayed
  ClusterId cluster_id() const { return cluster_id_; }
  BrokerId controller() const { return controller_; }
  int32_t feature_level() const { return feature_level_; }  // 0: not set yet

  // A topic in the trash has only lost its name. So what goes by names misses it, as clients must.
  // All look-ups return nullptr if there is none.
  TopicRef FindTopic(std::string_view name) const;
  TopicRef FindNamedTopic(TopicId id) const;
  const TopicIndex<ByTopicName>& topics() const { return *topics_; }
  // These include the trash, as everything must that keeps records safe.
  TopicRef FindTopic(TopicId id) const;
  TopicRef FindTopicByDirectory(std::string_view directory) const;
  const PartitionState* FindPartition(TopicPartitionId id) const;
  StoredTopics stored_topics() const { return {*topics_, *trash_}; }
  const TopicIndex<ByTopicDirectory>& trash() const { return *trash_; }

  const std::map<BrokerId, BrokerInfo>& brokers() const { return *brokers_; }
  // Settings of the cluster and of brokers. The same object until a setting changes.
  const DynamicConfigs& configs() const { return *configs_; }
  const std::shared_ptr<const DynamicConfigs>& shared_configs() const { return configs_; }
  // The same object until a user, an ACL or a quota changes.
  const std::shared_ptr<const SecurityState>& security() const { return security_; }
  const SchemaState& schemas() const { return *schemas_; }
  const BucketRef& bucket() const { return bucket_; }  // null until tiering is enabled
  const std::map<std::string, Mirror>& mirrors() const { return *mirrors_; }
  // Producer ids below this were allocated to brokers, in blocks (M7 in docs/invariants.md).
  ProducerId next_producer_id() const { return next_producer_id_; }

  // nullptr if the request id is unknown, or was removed.
  const RequestResult* FindRequestResult(std::string_view request_id) const;
  template <class Visitor>
  void ForEachRequestResult(Visitor visit) const {  // oldest first
    for (const auto& chunk : request_results_) {
      for (const RequestResult& result : *chunk) visit(result);
    }
  }
  // True if the topic is among the latest erased ones. False doesn't mean that it exists.
  bool WasRemoved(TopicId topic) const;
  // In the order of their deletions.
  std::vector<TopicId> removed_topics() const;

  // Partitions with a move. Derived from the partitions.
  const std::set<TopicPartitionId>& moving() const { return *moving_; }
  // Of all topics, including internal ones and the trash.
  int64_t partition_count() const { return partition_count_; }
  // Of brokers that have at least one replica. Derived from the partitions.
  const std::map<BrokerId, ReplicaCount>& replica_counts() const { return *replica_counts_; }

  // A hash of all fields in a fixed order. Equal images have equal hashes on every machine.
  uint64_t StateHash() const;
  bool operator==(const MetadataImage& other) const;

 private:
  friend class ImageBuilder;  // metadata/image/replay.h: the only writer
  MetadataRevision revision_{0};
  ClusterId cluster_id_;
  BrokerId controller_ = kNoBroker;
  int32_t feature_level_ = 0;
  ProducerId next_producer_id_{0};
  std::shared_ptr<const TopicIndex<ByTopicName>> topics_;
  std::shared_ptr<const TopicIndex<ByTopicId>> topics_by_id_;
  std::shared_ptr<const TopicIndex<ByTopicDirectory>> trash_;
  std::shared_ptr<const TopicIndex<ByTopicDirectory>> elsewhere_;  // of topics_: other_directory
  std::shared_ptr<const std::map<BrokerId, BrokerInfo>> brokers_;
  std::shared_ptr<const std::map<BrokerId, ReplicaCount>> replica_counts_;
  std::shared_ptr<const DynamicConfigs> configs_;
  std::shared_ptr<const SecurityState> security_;
  std::shared_ptr<const SchemaState> schemas_;
  BucketRef bucket_;
  SharedValue<std::map<std::string, Mirror>> mirrors_ = std::map<std::string, Mirror>();
  int64_t partition_count_ = 0;
  // Oldest first. All chunks except the last are full, so only the last is ever copied.
  using ResultChunk = std::vector<RequestResult>;
  std::vector<std::shared_ptr<const ResultChunk>> request_results_;
  // Has the same structure.
  std::vector<std::shared_ptr<const std::vector<TopicId>>> removed_topics_;
  std::shared_ptr<const std::set<TopicPartitionId>> moving_;
};
using ImageRef = std::shared_ptr<const MetadataImage>;

// The changes between two images, each kind in the order of the records. Apply removals first: a
// recreated topic is in both lists, with two ids.
struct MetadataDelta {
  MetadataRevision from{0};
  MetadataRevision to{0};
  std::vector<TopicRef> topics_updated;  // new or changed, as they are at `to`, also in the trash
  std::vector<TopicRef> topics_removed;  // erased, as they were
  // As they were: those that had a name at `from`, and are erased, in the trash or renamed at `to`.
  std::vector<TopicRef> names_removed;
  std::vector<BrokerInfo> brokers_updated;
  std::vector<BrokerId> brokers_removed;
  bool controller_changed = false;
  // The brokers whose settings changed (kNoBroker: the cluster's), and all settings as of `to`.
  // Null if none changed, nor a group's. Topics whose defaults changed aren't in `topics_updated`.
  std::vector<BrokerId> configs_changed;
  std::shared_ptr<const DynamicConfigs> configs;
};

}  // namespace catamaran::metadata
