// Which topics a cluster's folder has, by its catalogs and its objects.
#pragma once

#include "broker/tier/bucket.h"

namespace catamaran::broker::tier {

struct Folder {
  // "CLUSTER_ID" or "CLUSTER_ID/TOPIC_ID", with or without a last slash. Empty: `own`.
  static absl::StatusOr<Folder> Parse(std::string_view text, Uuid own);
  std::string ToString() const;

  Uuid cluster;
  TopicId topic;  // nil: all
  auto operator<=>(const Folder&) const = default;
};

struct StoredTopic {
  std::string name;  // empty: nothing tells it
  Folder folder;
  int32_t partition_count = 0;
  int64_t bytes = 0;
  TimestampMs newest_record = kNoTimestamp;
  bool is_deleted = false;
  bool is_here = false;  // this cluster's metadata has it, and so has the last word
  // From the last catalog that has it, of the history that counts if there is one.
  TimestampMs catalog_at = kNoTimestamp;
  int64_t revision = 0;            // of its last change in the bucket. A clock can have jumped
  bool was_unfinished = false;     // as a restore
  metadata::ConfigValues configs;  // with its cluster's defaults
  std::map<int32_t, metadata::TierState> tiers;
  bool is_abandoned = false;  // only abandoned catalogs have it
  // By partition: how far each history has come in the abandoned catalogs.
  std::map<int32_t, std::map<uint32_t, Offset>> abandoned;
};

struct Inventory {
  std::vector<StoredTopic> topics;  // by name, and then the newest first
  // The last one that has any of them, or else the last of all. Empty: there is none.
  std::string catalog;
  int32_t last_schema_id = 0;  // of all catalogs
  bool has_fork = false;       // the cluster is known to have been copied or rolled back
  bool is_contested = false;   // and nobody has said since which history counts
  std::vector<std::string> notes;
};

// Only topics with this name, unless it's empty. It has one catalog at a time in memory, besides
// the result.
void TakeInventory(TierContext* context, const Folder& folder, const std::string& name,
                   Result<Inventory> done);

// Null: they are malformed.
std::shared_ptr<const metadata::SchemaState> SchemasOf(const std::string& catalog);

}  // namespace catamaran::broker::tier
