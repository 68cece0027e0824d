// The rules of a translation, by subject. Each reads Kafka's keys from the draft, and sets ours.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/config/kafka/draft.h"
#include "broker/runtime/host_port.h"

namespace catamaran::broker {

// retention_rules.cc: all that says how long records and committed offsets stay.
void TranslateRetention(TranslationDraft* draft);

// setting_rules.cc: the broker's identity and limits, and the other settings of the cluster.
void TranslateSettings(TranslationDraft* draft);
// Takes Kafka's `key` as the cluster's setting `name`, whose values are the same. Refuses the key
// if the setting can't have its value.
void TakeSetting(std::string_view key, const std::string& name, TranslationDraft* draft);

// A listener of the server.properties.
struct PropertiesListener {
  std::string name;  // in small letters, as in Kafka's keys for one listener
  HostPort listen;
  HostPort advertised;  // with a wildcard as its host: the machine's name
  bool has_tls = false;
  bool has_sasl = false;
  bool is_of_controller = false;  // no client uses it
};

// listener_rules.cc. Empty: a key was refused.
std::vector<PropertiesListener> ReadListeners(TranslationDraft* draft);
// Whether Kafka's controllers have TLS or SASL. A broker's file has no listener of theirs.
bool ControllersAreGuarded(TranslationDraft* draft);
// The addresses of the listeners, those for other brokers and gRPC, and the founders. It needs the
// node's id, so it follows TranslateSettings().
void TranslateListeners(const std::vector<PropertiesListener>& listeners, TranslationDraft* draft);

// security_rules.cc: sets who can use one listener, under `section`, such as "listeners.outside".
// False, and nothing is set: Catamaran can't be as strict, so the listener must be left out.
bool TranslateLogin(const PropertiesListener& listener, const std::string& section,
                    TranslationDraft* draft);
// Permissions, the provider of tokens, and the protection of the ports that Kafka doesn't have.
void TranslateSecurity(const std::vector<PropertiesListener>& listeners, TranslationDraft* draft);

}  // namespace catamaran::broker
