// Applies settings that operators change at run time (metadata/image/dynamic_config.h) to the
// running broker.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/ids.h"
#include "broker/config/config.h"
#include "metadata/image/config_values.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// The values of `config` that differ from the defaults in metadata/image/dynamic_config.h, by their
// names there.
metadata::ConfigValues LiveValuesOf(const BrokerConfig& config);

// The values of `config` that all brokers must agree on (metadata/image/agreed_settings.h).
// A listener's cleartext_logins is among them only if it's true. The doctor warns of those.
metadata::ConfigValues SharedValuesOf(const BrokerConfig& config);

// One thread.
class LiveSettings {
 public:
  // Called with the setting's effective value when it has changed. The first call happens only if
  // the setting was changed at run time.
  using Apply = std::function<void(const std::string& value)>;
  // Called for each change, for the log.
  using Tell = std::function<void(const std::string& name, const std::string& value,
                                  const std::string& before)>;

  // `appliers`: by the setting's name, which must be one that brokers have.
  LiveSettings(BrokerId self, metadata::ConfigValues own, std::map<std::string, Apply> appliers,
               Tell tell);

  // Call it when the image has changed. Cheap if its settings are the same.
  void OnImage(const metadata::MetadataImage& image);

 private:
  std::string InForce(const std::string& name, const metadata::DynamicConfigs& configs) const;

  const BrokerId self_;
  const metadata::ConfigValues own_;
  const std::map<std::string, Apply> appliers_;
  const Tell tell_;
  std::shared_ptr<const metadata::DynamicConfigs> seen_;
  metadata::ConfigValues values_;  // the effective ones, by name
};

}  // namespace catamaran::broker
