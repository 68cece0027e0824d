#include "metadata/image/agreed_settings.h"

#include <algorithm>

#include "base/text.h"
#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::metadata {
namespace {

using SettingReports = std::map<BrokerId, const ConfigValues*>;
using BrokersByValue = std::map<std::string, std::set<BrokerId>>;

constexpr char kForEver[] = "9223372036854775807";

// What counts for a setting on which the brokers have never agreed. Any other has its default.
struct Caution {
  enum class Takes : uint8_t { kFixed, kLowest, kHighest };
  std::string_view name;
  Takes takes;
  const char* value = "";  // of kFixed: with it, the setting deletes nothing
};
constexpr Caution kCautions[] = {
    {kOffsetsRetentionName, Caution::Takes::kFixed, "315360000000"},
    {"topic.cleanup.policy", Caution::Takes::kFixed, ""},
    {"topic.delete.retention.ms", Caution::Takes::kFixed, kForEver},
    {"topic.flush.messages", Caution::Takes::kLowest},
    {"topic.flush.ms", Caution::Takes::kLowest},
    {"topic.local.retention.bytes", Caution::Takes::kFixed, "-1"},
    {"topic.local.retention.ms", Caution::Takes::kFixed, "-1"},
    {"topic.max.message.bytes", Caution::Takes::kHighest},
    {"topic.min.compaction.lag.ms", Caution::Takes::kFixed, kForEver},
    {"topic.min.insync.replicas", Caution::Takes::kHighest},
    {"topic.retention.bytes", Caution::Takes::kFixed, "-1"},
    {"topic.retention.ms", Caution::Takes::kFixed, "-1"},
};

bool IsGoverned(std::string_view name) {
  return name.starts_with(kTopicDefaultPrefix) || name == kOffsetsRetentionName;
}

// A default that is spelled out equals one that isn't. That of min.insync.replicas depends on the
// topic, and so is no number.
std::string ReportedValue(const MetadataImage& image, const ConfigValues& settings,
                          const std::string& name) {
  if (const auto it = settings.find(name); it != settings.end()) return it->second;
  const ConfigDefinition* const definition = FindClusterSetting(name);
  const bool has_default = definition != nullptr && name != "topic.min.insync.replicas";
  return has_default ? std::string(BuiltInDefault(image.configs(), *definition)) : "";
}

SettingReports ReportsIn(const MetadataImage& image) {
  SettingReports reports;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.settings) reports[id] = &*broker.settings;
  }
  return reports;
}

std::set<std::string> NamesIn(const SettingReports& reports, const AgreedSettings& agreed) {
  std::set<std::string> names = agreed.disputed;
  for (const auto& [name, value] : agreed.values) names.insert(name);
  for (const auto& [id, settings] : reports) {
    for (const auto& [name, value] : *settings) names.insert(name);
  }
  return names;
}

// A version that lacks a setting of the other kind doesn't report it, and differs from no broker.
BrokersByValue ValuesOf(const MetadataImage& image, const std::string& name,
                        const SettingReports& reports) {
  BrokersByValue values;
  for (const auto& [id, settings] : reports) {
    if (IsGoverned(name) || settings->contains(name))
      values[ReportedValue(image, *settings, name)].insert(id);
  }
  return values;
}

// nullopt: the built-in default.
std::optional<std::string> CautiousValue(const std::string& name, const BrokersByValue& values) {
  const Caution* const caution = std::find_if(std::begin(kCautions), std::end(kCautions),
                                              [&](const Caution& one) { return one.name == name; });
  if (caution == std::end(kCautions)) return std::nullopt;
  if (caution->takes == Caution::Takes::kFixed) return caution->value;
  // The default of min.insync.replicas is above 1, and at most 2.
  const auto rank = [](const BrokersByValue::value_type& entry) {
    return ParseNumber<double>(entry.first).value_or(1.5);
  };
  const auto [lowest, highest] =
      std::minmax_element(values.begin(), values.end(),
                          [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  const std::string& value = (caution->takes == Caution::Takes::kLowest ? lowest : highest)->first;
  return value.empty() ? std::nullopt : std::optional(value);
}

template <class Settings>
void WriteSettingRecords(const ConfigValues& values, Settings* out) {
  for (const auto& [name, value] : values) {
    auto* const setting = out->Add();
    setting->set_name(name);
    setting->set_value(value);
  }
}

template <class Settings>
ConfigValues ReadSettingRecords(const Settings& settings) {
  ConfigValues values;
  for (const auto& setting : settings) values[setting.name()] = setting.value();
  return values;
}

}  // namespace

ConfigValues AsReported(const DynamicConfigs& configs, ConfigValues own) {
  const auto kept = own.find(kOffsetsRetentionName);
  if (kept != own.end() && kept->second == "-1")
    kept->second = BuiltInDefault(configs, *FindClusterSetting(kOffsetsRetentionName));
  return own;
}

bool MightBeSet(const MetadataImage& image, const std::string& name) {
  const SettingReports reports = ReportsIn(image);
  return reports.size() < image.brokers().size() || image.configs().cluster.values.contains(name) ||
         NamesIn(reports, image.configs().agreed).contains(name);
}

AgreedSettings AgreedAfterReport(const MetadataImage& image, BrokerId broker,
                                 const ConfigValues& settings,
                                 const std::vector<BrokerId>& members) {
  const AgreedSettings& before = image.configs().agreed;
  const SharedValue<ConfigValues>& former = image.brokers().at(broker).settings;
  SettingReports reports = ReportsIn(image);
  reports[broker] = &settings;
  AgreedSettings after = before;
  after.is_complete |= reports.size() == image.brokers().size() &&
                       std::all_of(members.begin(), members.end(),
                                   [&](BrokerId id) { return reports.contains(id); });
  const auto set = [&after](const std::string& name, const std::optional<std::string>& value) {
    value.has_value() ? void(after.values[name] = *value) : void(after.values.erase(name));
  };
  for (const std::string& name : NamesIn(reports, before)) {
    if (!IsGoverned(name)) continue;
    const BrokersByValue values = ValuesOf(image, name, reports);
    const bool is_disputed = before.disputed.contains(name);
    if (values.size() > 1) {
      if (before.is_complete && !is_disputed) continue;  // the last agreed value holds
      after.disputed.insert(name);
      set(name, CautiousValue(name, values));
      continue;
    }
    // The reports can also be equal because the brokers that differed were removed. So only a
    // broker that has changed its value ends a difference.
    const bool has_changed = former && ReportedValue(image, *former, name) != values.begin()->first;
    if ((before.is_complete || is_disputed) && !has_changed) continue;
    after.disputed.erase(name);
    const bool is_stored = after.is_complete && settings.contains(name);
    set(name, is_stored ? std::optional(settings.at(name)) : std::nullopt);
  }
  return after;
}

ConfigValues InPlaceOfOwn(const AgreedSettings& agreed, const ConfigValues& own,
                          std::string_view prefix) {
  ConfigValues values;
  for (const auto& [name, value] : own) {
    const std::string whole = Cat(prefix, name);
    const bool is_replaced =
        IsGoverned(whole) && (agreed.is_complete || agreed.disputed.contains(whole));
    if (!is_replaced) values.emplace(name, value);
  }
  for (const auto& [name, value] : agreed.values) {
    if (name.starts_with(prefix)) values[name.substr(prefix.size())] = value;
  }
  return values;
}

std::vector<SettingDifference> FindDifferences(const MetadataImage& image) {
  const AgreedSettings& agreed = image.configs().agreed;
  const SettingReports reports = ReportsIn(image);
  std::vector<SettingDifference> differences;
  if (reports.empty()) return differences;
  for (const std::string& name : NamesIn(reports, agreed)) {
    if (image.configs().cluster.values.contains(name)) continue;
    SettingDifference found{
        name, ValuesOf(image, name, reports), {}, agreed.disputed.contains(name)};
    if (IsGoverned(name) && (agreed.is_complete || found.is_disputed))
      found.in_force = ReportedValue(image, agreed.values, name);
    const bool is_overruled = found.in_force && !found.brokers.contains(*found.in_force);
    if (found.brokers.size() > 1 || is_overruled) differences.push_back(std::move(found));
  }
  return differences;
}

void WriteBrokerSettings(BrokerId broker, const ConfigValues& settings,
                         internal::v1::BrokerSettingsRecord* out) {
  out->set_broker_id(broker.value());
  WriteSettingRecords(settings, out->mutable_settings());
}

ConfigValues ReadBrokerSettings(const internal::v1::BrokerSettingsRecord& record) {
  return ReadSettingRecords(record.settings());
}

void WriteAgreedSettings(const AgreedSettings& agreed, internal::v1::AgreedSettingsRecord* out) {
  WriteSettingRecords(agreed.values, out->mutable_values());
  for (const std::string& name : agreed.disputed) out->add_disputed(name);
  out->set_is_complete(agreed.is_complete);
}

AgreedSettings ReadAgreedSettings(const internal::v1::AgreedSettingsRecord& record) {
  return {ReadSettingRecords(record.values()),
          {record.disputed().begin(), record.disputed().end()},
          record.is_complete()};
}

}  // namespace catamaran::metadata
