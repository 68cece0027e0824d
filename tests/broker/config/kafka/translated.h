#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "broker/config/config.h"
#include "broker/config/kafka/translation.h"
#include "gtest/gtest.h"

namespace catamaran::broker {

// A translation of `text`, with questions to its result.
struct Translated : Translation {
  explicit Translated(std::string_view text, const std::vector<std::string>& ignored = {})
      : Translation(TranslateProperties(*ReadProperties(text), ignored)) {}

  std::string report() const { return TranslationReport(*this); }

  // As a broker reads broker.toml.
  BrokerConfig config() const {
    EXPECT_FALSE(has_failed()) << report();
    ConfigSources sources;
    sources.file_name = "broker.toml";
    sources.file_text = broker_toml;
    if (is_open) sources.flags = {{"security.profile", "open"}};
    return LoadConfig(sources).value().config;
  }

  // As cluster.yaml spells it. "none": the file lacks it.
  std::string setting(std::string_view name) const {
    EXPECT_FALSE(has_failed()) << report();
    const std::string start = Cat("  ", name, ": ");
    for (const std::string_view line : Split(cluster_yaml, '\n')) {
      if (line.starts_with(start)) return std::string(line.substr(start.size()));
    }
    return "none";
  }

  // Of the last property with that key.
  KeyOutcome of(std::string_view key) const {
    for (auto it = outcomes.rbegin(); it != outcomes.rend(); ++it) {
      if (it->key == key) return *it;
    }
    ADD_FAILURE() << key << " isn't in\n" << report();
    return {};
  }
};

}  // namespace catamaran::broker
