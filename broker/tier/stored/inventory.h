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
  // From the last catalog that has it.
  TimestampMs catalog_at = kNoTimestamp;
  int64_t revision = 0;            // of its last change in the bucket. A clock can have jumped
  bool was_unfinished = false;     // as a restore
  metadata::ConfigValues configs;  // with its cluster's defaults
  std::map<int32_t, metadata::TierState> tiers;
};

struct Inventory {
  std::vector<StoredTopic> topics;  // by name, and then the newest first
  // The last one that has any of them, or else the last of all. Empty: there is none.
  std::string catalog;
  int32_t last_schema_id = 0;  // of all catalogs
  std::vector<std::string> notes;
};

// Only topics with this name, unless it's empty. It has one catalog at a time in memory, besides
// the result.
void TakeInventory(TierContext* context, const Folder& folder, const std::string& name,
                   Result<Inventory> done);

// Null: they are malformed.
std::shared_ptr<const metadata::SchemaState> SchemasOf(const std::string& catalog);

}  // namespace catamaran::broker::tier
