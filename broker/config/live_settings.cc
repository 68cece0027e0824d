#include "broker/config/live_settings.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "broker/config/config_keys.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/hash.h"

namespace catamaran::broker {
namespace {

const metadata::ConfigDefinition& DefinitionOf(const std::string& name) {
  for (const metadata::DynamicSetting& setting : metadata::DynamicSettings()) {
    if (setting.definition.name == name) return setting.definition;
  }
  CATAMARAN_CHECK(false, name);
  return metadata::DynamicSettings().front().definition;
}

// Besides the defaults of topics. With different values, a cluster behaves differently depending on
// which broker is asked, or is the controller.
constexpr const char* kSharedKeys[] = {"cluster.leader_rebalance_interval_ms",
                                       "cluster.rebalance_bytes_per_second",
                                       "cluster.session_timeout_ms",
                                       "groups.offsets_retention_ms",
                                       "kafka.auto_create_topics",
                                       "limits.decompressed_bytes",
                                       "limits.partitions",
                                       "quorum.election_timeout_ms",
                                       "quorum.voters",
                                       "security.admins",
                                       "security.certificate_name",
                                       "security.login",
                                       "security.permissions"};

// The names of administrators aren't for everybody who can see the cluster's health.
std::string ChecksumOfNames(std::string_view list) {
  std::set<std::string_view> names;
  for (const std::string_view name : Split(list, ';')) names.insert(StripSpaces(name));
  names.erase("");
  metadata::StableHash hash;
  for (const std::string_view name : names) hash.AddString(name);
  return Cat("a list of ", names.size(), " (checksum ", hash.value() % 100'000, ")");
}

}  // namespace

metadata::ConfigValues SharedValuesOf(const BrokerConfig& config) {
  metadata::ConfigValues values;
  for (const char* name : kSharedKeys) {
    const ConfigKey& key = *FindKey(name);
    values[name] = key.number != nullptr ? Cat(config.*key.number)
                   : key.text != nullptr ? config.*key.text
                   : config.*key.flag    ? "true"
                                         : "false";
  }
  for (const auto& [name, listener] : config.listeners) {
    if (listener.cleartext_logins == "true")
      values[Cat(kListenersSection, ".", name, ".cleartext_logins")] = "true";
  }
  values["security.admins"] = ChecksumOfNames(values["security.admins"]);
  for (const auto& [name, value] : config.topic_defaults) {
    values.emplace(Cat(metadata::kTopicDefaultPrefix, name), value);
  }
  return values;
}

metadata::ConfigValues LiveValuesOf(const BrokerConfig& config) {
  metadata::ConfigValues values;
  for (const metadata::DynamicSetting& setting : metadata::DynamicSettings()) {
    const ConfigKey* key = FindKey(setting.definition.name);
    if (key == nullptr) continue;  // a setting of the cluster, not of a broker
    const std::string value = key->number != nullptr ? Cat(config.*key->number) : config.*key->text;
    if (value != setting.definition.default_value) values.emplace(setting.definition.name, value);
  }
  for (const auto& [name, value] : config.topic_defaults) {
    values.emplace(Cat(metadata::kTopicDefaultPrefix, name), value);
  }
  return values;
}

LiveSettings::LiveSettings(BrokerId self, metadata::ConfigValues own,
                           std::map<std::string, Apply> appliers, Tell tell)
    : self_(self), own_(std::move(own)), appliers_(std::move(appliers)), tell_(std::move(tell)) {
  const metadata::DynamicConfigs none;
  for (const auto& [name, apply] : appliers_) values_[name] = InForce(name, none);
}

std::string LiveSettings::InForce(const std::string& name,
                                  const metadata::DynamicConfigs& configs) const {
  if (auto value = metadata::DynamicValue(configs, self_, name); value.has_value()) return *value;
  const auto it = own_.find(name);
  return it == own_.end() ? std::string(DefinitionOf(name).default_value) : it->second;
}

void LiveSettings::OnImage(const metadata::MetadataImage& image) {
  if (seen_ == image.shared_configs()) return;
  seen_ = image.shared_configs();
  for (const auto& [name, apply] : appliers_) {
    std::string value = InForce(name, *seen_);
    std::string& before = values_[name];
    if (value == before) continue;
    apply(value);
    tell_(name, value, before);
    before = std::move(value);
  }
}

}  // namespace catamaran::broker
