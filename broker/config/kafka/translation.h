// Translates a server.properties of Kafka into a broker's configuration and the cluster's settings.
// Pure. README.md has the promises.
#pragma once

#include <string>
#include <vector>

#include "broker/config/kafka/known_keys.h"
#include "broker/config/kafka/properties.h"

namespace catamaran::broker {

// What has become of one property.
struct KeyOutcome {
  int line = 0;     // 0: the property isn't from the file, or this concerns the whole file
  std::string key;  // printable. Empty if it might be a secret, or this concerns the whole file
  KeyFate fate = KeyFate::kUnknown;
  std::string text;  // sentences: as what it's taken, why it isn't needed, or what to do
};

struct Translation {
  std::vector<KeyOutcome> outcomes;  // one for each property, in their order, then the file's
  std::vector<std::string> notes;    // what the operator must know or do besides
  // Invariant: both are empty exactly if an outcome is kRefused. Otherwise the broker's own checks
  // have accepted them.
  std::string broker_toml;   // for catamarand --config
  std::string cluster_yaml;  // for catamaran cluster apply
  bool is_open = false;      // a broker starts with it only if a person adds security.profile=open

  bool has_failed() const { return broker_toml.empty(); }
};

// The last property of a key counts. The file's lines with a key in `ignored` are only reported.
Translation TranslateProperties(const std::vector<Property>& properties,
                                const std::vector<std::string>& ignored = {});

// The outcomes by fate, and the notes, for a person.
std::string TranslationReport(const Translation& translation);

}  // namespace catamaran::broker
