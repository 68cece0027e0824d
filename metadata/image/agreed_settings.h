// The settings in the brokers' own configurations that must be the same on all of them, above all
// the defaults of topics. Each broker reports them before it serves. Those that can delete records
// or weaken durability are *governed*: the cluster's AgreedSettings count in place of each broker's
// own. Of the others, health only names the differences. The rules are E7 and E8 in
// docs/invariants.md. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image/image.h"

namespace catamaran::internal::v1 {
class AgreedSettingsRecord;
class BrokerSettingsRecord;
}  // namespace catamaran::internal::v1

namespace catamaran::metadata {

inline constexpr size_t kReportedSettingsMax = 256;

inline constexpr char kOffsetsRetentionName[] = "groups.offsets_retention_ms";

// What a broker with the configuration `own` reports. A broker of 0.5.0 would take -1 for the
// offsets' retention as a time, so below the level of safe_defaults.h it's reported as the week.
ConfigValues AsReported(const DynamicConfigs& configs, ConfigValues own);

// Whether the cluster or any broker sets that setting, or might: one that hasn't reported.
bool MightBeSet(const MetadataImage& image, const std::string& name);

// The agreed settings after `broker` has reported `settings`. `members`: those of the quorum, which
// can include founders that haven't registered yet.
AgreedSettings AgreedAfterReport(const MetadataImage& image, BrokerId broker,
                                 const ConfigValues& settings,
                                 const std::vector<BrokerId>& members);

// What counts on a broker whose configuration has `own`, unless a setting is set at run time. Only
// the settings whose names begin with `prefix`, which the names in `own` and in the result lack.
ConfigValues InPlaceOfOwn(const AgreedSettings& agreed, const ConfigValues& own,
                          std::string_view prefix = "");

// A setting whose reported values differ from each other, or from the one that counts.
struct SettingDifference {
  std::string name;
  std::map<std::string, std::set<BrokerId>> brokers;  // by value; empty for a computed default
  std::optional<std::string> in_force;                // nullopt: each broker uses its own
  bool is_disputed = false;
};
// By name, without the settings that are set for the cluster at run time.
std::vector<SettingDifference> FindDifferences(const MetadataImage& image);

void WriteBrokerSettings(BrokerId broker, const ConfigValues& settings,
                         internal::v1::BrokerSettingsRecord* out);
ConfigValues ReadBrokerSettings(const internal::v1::BrokerSettingsRecord& record);
void WriteAgreedSettings(const AgreedSettings& agreed, internal::v1::AgreedSettingsRecord* out);
AgreedSettings ReadAgreedSettings(const internal::v1::AgreedSettingsRecord& record);

}  // namespace catamaran::metadata
