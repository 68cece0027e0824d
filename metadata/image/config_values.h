// The settings that operators have set at run time, for the cluster, brokers and groups. They
// are part of the image. metadata/image/dynamic_config.h lists the possible settings.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/ids.h"

namespace catamaran::metadata {

using ConfigValues = std::map<std::string, std::string>;

// The settings of the cluster, of one broker or of one group.
struct ScopedConfigs {
  ConfigValues values;
  // Revision of their last change. Invariant: 0 exactly when there are no values, so that nothing
  // needs to be remembered of a scope where nothing is set.
  MetadataRevision version{0};
  std::string owner = {};  // of a group's (base/budget.h)
  bool operator==(const ScopedConfigs&) const = default;
};

// What counts in place of the brokers' own configurations (metadata/image/agreed_settings.h).
struct AgreedSettings {
  ConfigValues values;             // a missing one has its built-in default
  std::set<std::string> disputed;  // the brokers have never agreed on these
  // Every broker has reported once. Until then, `values` has only disputed settings, and for the
  // others each broker uses its own value.
  bool is_complete = false;
  bool operator==(const AgreedSettings&) const = default;
};

struct DynamicConfigs {
  ScopedConfigs cluster;
  std::map<BrokerId, ScopedConfigs> brokers;         // without empty ones
  std::map<std::string, ScopedConfigs> groups = {};  // likewise
  AgreedSettings agreed = {};
  // The built-in defaults still keep records and offsets for a week (safe_defaults.h). It follows
  // from the feature level, so it's neither stored nor hashed.
  bool keeps_a_week = false;
  ScopedConfigs OfGroup(const std::string& group) const {
    const auto it = groups.find(group);
    return it == groups.end() ? ScopedConfigs() : it->second;
  }
  // kNoBroker: the cluster's.
  ScopedConfigs Of(BrokerId broker) const {
    if (broker == kNoBroker) return cluster;
    const auto it = brokers.find(broker);
    return it == brokers.end() ? ScopedConfigs() : it->second;
  }
  // A cheap copy, to try a change on: without the settings of brokers and groups.
  DynamicConfigs OfClusterOnly() const { return {cluster, {}, {}, agreed, keeps_a_week}; }
  bool empty() const { return cluster.values.empty() && brokers.empty() && groups.empty(); }
  bool operator==(const DynamicConfigs&) const = default;
};

}  // namespace catamaran::metadata
