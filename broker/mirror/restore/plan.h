// The commands that begin a restore, and what a person should know about it. Pure.
#pragma once

#include <deque>

#include "broker/mirror/rules/remarks.h"
#include "broker/tier/stored/extent.h"
#include "broker/tier/stored/inventory.h"

namespace catamaran::broker::mirror {

// As in tier_service.proto.
struct RestoreOrder {
  // Whether `existing` is the result of such an order.
  bool HasMade(const metadata::TopicState& existing) const;

  tier::Folder folder;
  std::string topic;  // empty: it only lists the folder
  std::string new_name;
  TimestampMs from = kNoTimestamp;
  metadata::ConfigValues configs;
  int32_t partition_count = 0;
  bool skips_schemas = false;
  bool only_describes = false;
  bool includes_deleted = false;
  std::vector<uint32_t> histories;
  auto operator<=>(const RestoreOrder&) const = default;
};

struct RestorePlan {
  std::deque<metadata::Command> schemas;  // they come first
  metadata::MirrorTopicCommand creation;
  Remarks notes;
};

// How to find what the bucket has of a partition of the inventory's topic.
tier::ExtentTerms TermsOfExtent(const RestoreOrder& order, const tier::Inventory& inventory,
                                int32_t partition);

// Whether a person's choice of that history has decided one of them.
bool EndsAPartition(uint32_t history, const std::vector<tier::Extent>& extents);

// Fails unless the inventory has exactly one topic.
absl::Status CheckChoice(const RestoreOrder& order, const tier::Inventory& inventory);

// `defaults` are this broker's. Call it on the pool.
absl::StatusOr<RestorePlan> PlanRestore(const RestoreOrder& order, const tier::Inventory& inventory,
                                        const std::vector<tier::Extent>& extents,
                                        const metadata::MetadataImage& image,
                                        const metadata::ConfigValues& defaults);

}  // namespace catamaran::broker::mirror
