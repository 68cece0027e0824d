// Each listener for clients becomes a named listener, since only those have their own logins. The
// ports for other brokers and for gRPC get the hosts of Kafka's listeners for controllers and for
// brokers, so they are reachable from the same networks.
#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "broker/config/config.h"
#include "broker/config/config_keys.h"
#include "broker/config/kafka/rules.h"
#include "broker/config/listener_keys.h"

namespace catamaran::broker {
namespace {

constexpr int kTranslatedClientPort = 7400;
constexpr int kTranslatedPeerPort = 7402;
constexpr int kTranslatedReplicationPort = 7403;
constexpr size_t kPropertiesListenersMax = 2 * kNamedListenersMax;
constexpr std::string_view kProtocolMapKey = "listener.security.protocol.map";

using NamedAddress = std::pair<std::string, HostPort>;

std::vector<std::string> SmallItems(std::string_view key, TranslationDraft* draft) {
  std::vector<std::string> items = draft->List(key).value_or(std::vector<std::string>());
  for (std::string& item : items) item = LowerCase(item);
  return items;
}

// "NAME://HOST:PORT". An empty host becomes 0.0.0.0.
std::optional<NamedAddress> ParseEndpoint(std::string_view text) {
  const size_t end = text.find("://");
  if (end == std::string_view::npos) return std::nullopt;
  const std::string name = LowerCase(text.substr(0, end));
  text.remove_prefix(end + 3);
  const absl::StatusOr<HostPort> address =
      ParseHostPort(Cat(text.starts_with(':') ? "0.0.0.0" : "", text));
  const bool is_name =
      !name.empty() && name.size() <= 32 &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") == name.npos;
  if (!is_name || !address.ok()) return std::nullopt;
  return NamedAddress(name, *address);
}

// Empty: `items` is, or `key` is now refused.
std::vector<NamedAddress> ParseEndpoints(std::string_view key,
                                         const std::vector<std::string>& items,
                                         TranslationDraft* draft) {
  std::vector<NamedAddress> endpoints;
  std::set<std::string> names;
  for (const std::string& item : items) {
    const std::optional<NamedAddress> endpoint = ParseEndpoint(item);
    if (!endpoint || !names.insert(endpoint->first).second ||
        names.size() > kPropertiesListenersMax) {
      draft->Refuse(key, Cat("Entry ", endpoints.size() + 1, " isn't valid. Use up to ",
                             kPropertiesListenersMax,
                             " entries NAME://HOST:PORT, with different names of up to 32 letters, "
                             "digits, '_' and '-'."));
      return {};
    }
    endpoints.push_back(*endpoint);
  }
  return endpoints;
}

// The one listener of a file from before Kafka 3.0, which has a key for the host and the port.
std::vector<NamedAddress> OldEndpoint(std::string_view host_key, std::string_view port_key,
                                      const HostPort& otherwise, TranslationDraft* draft) {
  HostPort address = {draft->Text(host_key).value_or(""), otherwise.port};
  if (address.host.empty()) address.host = otherwise.host;
  const int64_t port = draft->Number(port_key).value_or(otherwise.port);
  address.port = static_cast<int>(std::clamp<int64_t>(port, -1, 65'536));
  const bool is_valid = ParseHostPort(JoinHostPort(address)).ok();
  for (const std::string_view key : {host_key, port_key}) {
    is_valid ? draft->Say(key, KeyFate::kTaken, "In [listeners.plaintext].")
             : draft->Refuse(key, Cat(host_key, " and ", port_key, " aren't a valid address."));
  }
  if (!is_valid) return {};
  return {{"plaintext", address}};
}

// Whether a file without `listeners` was written for more than Kafka's default, one open listener.
// Kafka then got its listeners from a variable or a flag.
bool HasSignsOfOtherListeners(TranslationDraft* draft) {
  for (const char* prefix : {"listeners", "listener.name.", "ssl.", "sasl.", "principal.",
                             "authorizer.", "super.users"}) {
    if (draft->Mentions(prefix)) return true;
  }
  const std::vector<std::string> roles = SmallItems("process.roles", draft);
  if (std::count(roles.begin(), roles.end(), "controller") > 0) return true;
  std::vector<std::string> usual = SmallItems("controller.listener.names", draft);
  usual.insert(usual.end(), {"plaintext", "ssl", "sasl_plaintext", "sasl_ssl"});
  const std::vector<std::string> entries = SmallItems(kProtocolMapKey, draft);
  return std::any_of(entries.begin(), entries.end(), [&usual](std::string_view entry) {
    return std::count(usual.begin(), usual.end(), StripSpaces(entry.substr(0, entry.find(':')))) ==
           0;
  });
}

std::vector<NamedAddress> ListeningAddresses(TranslationDraft* draft) {
  if (draft->Has("listeners")) {
    const std::vector<std::string> items = SmallItems("listeners", draft);
    if (items.empty()) draft->Refuse("listeners", "It's empty. Name a listener.");
    return ParseEndpoints("listeners", items, draft);
  }
  for (const char* key : {"port", "host.name", "advertised.listeners", "advertised.host.name"}) {
    if (!draft->Has(key)) continue;
    if (!HasSignsOfOtherListeners(draft)) {
      return OldEndpoint("host.name", "port", {"0.0.0.0", 9092}, draft);
    }
    draft->Refuse(key,
                  Cat(draft->Lacks("listeners", {"listeners"}),
                      ", so this key would open one without TLS or a login, but other keys "
                      "suggest that Kafka has others. Give Kafka's listeners with --override."));
    return {};
  }
  // The file of a managed service doesn't say how its listeners are protected.
  draft->Note(Cat(draft->Lacks("listeners", {"listeners"}),
                  ", so the broker listens only on 127.0.0.1:9092. To open it, add "
                  "Kafka's listeners and their security with --override."));
  return {{"plaintext", {"127.0.0.1", 9092}}};
}

// Kafka's security protocol of each listener, in small letters.
std::map<std::string, std::string> ProtocolsByListener(TranslationDraft* draft) {
  std::map<std::string, std::string> protocols;
  for (const char* name : {"plaintext", "ssl", "sasl_plaintext", "sasl_ssl"})
    protocols[name] = name;
  const std::map<std::string, std::string> valid = protocols;
  std::set<std::string> named;
  for (const std::string& item : SmallItems(kProtocolMapKey, draft)) {
    const std::vector<std::string_view> parts = Split(item, ':');
    const std::string name(StripSpaces(parts.front())), protocol(StripSpaces(parts.back()));
    if (parts.size() != 2 || !valid.contains(protocol) || !named.insert(name).second) {
      draft->Refuse(kProtocolMapKey,
                    "Use entries NAME:PROTOCOL, with different names, and with PLAINTEXT, SSL, "
                    "SASL_PLAINTEXT or SASL_SSL.");
    }
    protocols[name] = protocol;
  }
  draft->Say(kProtocolMapKey, KeyFate::kTaken, "As each listener's tls and login.");
  return protocols;
}

// The listener on which Kafka's brokers copy records. Null: the file doesn't have it.
const PropertiesListener* ListenerOfBrokers(const std::vector<PropertiesListener>& listeners,
                                            TranslationDraft* draft) {
  const std::string_view key = draft->Has("inter.broker.listener.name")
                                   ? "inter.broker.listener.name"
                                   : "security.inter.broker.protocol";
  const std::string name = LowerCase(draft->Text(key).value_or("plaintext"));
  for (const PropertiesListener& listener : listeners) {
    if (listener.name != name) continue;
    draft->Say(key, KeyFate::kTaken, "Its host is that of listen.client and listen.replication.");
    return &listener;
  }
  draft->Refuse(key, "The file has no such listener. Add it to listeners.");
  return nullptr;
}

// Only a voter's file can name the founders: separate controllers don't become brokers.
void TranslateVoters(TranslationDraft* draft) {
  constexpr std::string_view kKey = "controller.quorum.voters";
  const auto id = draft->keys().find("node.id");
  std::vector<std::string> founders;
  std::string own;
  for (const std::string& voter : draft->List(kKey).value_or(std::vector<std::string>())) {
    const size_t at = voter.find('@');
    const std::optional<int32_t> node = ParseNumber<int32_t>(std::string_view(voter).substr(0, at));
    const absl::StatusOr<HostPort> address = ParseHostPort(voter.substr(at + 1));
    if (!node || !address.ok()) return draft->Refuse(kKey, "Use entries ID@HOST:PORT.");
    const std::string peer = JoinHostPort({address->host, kTranslatedPeerPort});
    founders.push_back(Cat(*node, "@", peer));
    if (id != draft->keys().end() && id->second == Cat(*node)) own = peer;
  }
  const std::string list = absl::StrJoin(founders, ",");
  if (!own.empty() && ParseFounders(list).ok()) {
    draft->SetKey("advertised.peer", own);
    return draft->SetKey("cluster.founders", list, kKey);
  }
  draft->Say(kKey, KeyFate::kNoEqual,
             own.empty() ? "No voter has this broker's id, and there are no separate controllers. "
                           "Set cluster.founders or cluster.seeds."
                         : "The voters aren't up to seven different hosts. Set cluster.founders, "
                           "and give brokers on one machine different ports.");
  draft->Note(
      "Before the first start, set cluster.founders on the first brokers, such as "
      "1@a:7402,2@b:7402,3@c:7402, and cluster.seeds on the others. Otherwise each broker founds a "
      "cluster of its own.");
}

void TranslateBrokerPorts(const std::vector<PropertiesListener>& listeners,
                          TranslationDraft* draft) {
  const PropertiesListener* const of_brokers = ListenerOfBrokers(listeners, draft);
  const auto controller = std::find_if(listeners.begin(), listeners.end(),
                                       [](const auto& each) { return each.is_of_controller; });
  const auto set = [draft](const char* port_name, const PropertiesListener& like, int port) {
    draft->SetKey(Cat("listen.", port_name), JoinHostPort({like.listen.host, port}));
    if (IsWildcard(like.advertised.host)) return;
    draft->SetKey(Cat("advertised.", port_name), JoinHostPort({like.advertised.host, port}));
  };
  if (of_brokers == nullptr) {
    return draft->Note(
        Cat(draft->Lacks("listener for other brokers",
                         {"inter.broker.listener.name", "security.inter.broker.protocol"}),
            ". Set listen.peer and listen.client, which are on 127.0.0.1."));
  }
  set("peer", controller == listeners.end() ? *of_brokers : *controller, kTranslatedPeerPort);
  set("replication", *of_brokers, kTranslatedReplicationPort);
  set("client", *of_brokers, kTranslatedClientPort);
  draft->Note(
      "Add three ports to your firewall's rules: 7402 and 7403 only for other brokers, and 7400 "
      "for gRPC, which the command line uses.");
}

void TranslateListener(const PropertiesListener& listener, TranslationDraft* draft) {
  std::string section = Cat(kListenersSection, ".", listener.name);
  std::replace(section.begin(), section.end(), '-', '_');
  if (draft->keys().contains(section + ".listen")) {
    return draft->Refuse("listeners", "Two names differ only in '-' and '_'. Rename one.");
  }
  if (!TranslateLogin(listener, section, draft)) return;
  draft->SetKey(section + ".protocol", "kafka");
  draft->SetKey(section + ".listen", JoinHostPort(listener.listen));
  draft->Say("listeners", KeyFate::kTaken, Cat("As [", section, "]."));
  if (!IsWildcard(listener.advertised.host)) {
    draft->SetKey(section + ".advertised", JoinHostPort(listener.advertised),
                  "advertised.listeners");
  } else if (listener.advertised.port != listener.listen.port ||
             !IsWildcard(listener.listen.host)) {
    draft->Say("advertised.listeners", KeyFate::kNoEqual,
               Cat("Set ", section, ".advertised, with the machine's name."));
  }
}

}  // namespace

std::vector<PropertiesListener> ReadListeners(TranslationDraft* draft) {
  const std::vector<NamedAddress> listening = ListeningAddresses(draft);
  std::vector<NamedAddress> advertised =
      ParseEndpoints("advertised.listeners", SmallItems("advertised.listeners", draft), draft);
  if (!draft->Has("advertised.listeners") && listening.size() == 1 &&
      listening[0].first == "plaintext") {
    advertised = OldEndpoint("advertised.host.name", "advertised.port", listening[0].second, draft);
  }
  draft->Say("advertised.listeners", KeyFate::kNotNeeded, "It names no host for a listener here.");
  const std::map<std::string, std::string> protocols = ProtocolsByListener(draft);
  std::vector<std::string> controllers = SmallItems("controller.listener.names", draft);
  for (std::string& name : SmallItems("control.plane.listener.name", draft)) {
    controllers.push_back(std::move(name));
  }
  // Kafka doesn't start with an advertised listener that it lacks, so it has got other listeners.
  for (const NamedAddress& each : advertised) {
    const auto is_it = [&each](const NamedAddress& other) { return other.first == each.first; };
    const bool is_of_controller =
        std::count(controllers.begin(), controllers.end(), each.first) > 0;
    if (listening.empty() || std::any_of(listening.begin(), listening.end(), is_it) ||
        (is_of_controller && draft->Has("listeners"))) {
      continue;
    }
    draft->Refuse("advertised.listeners",
                  Cat("It names ", each.first,
                      ", which isn't in listeners. Give Kafka's listeners with --override."));
  }

  std::vector<PropertiesListener> listeners;
  for (const auto& [name, address] : listening) {
    PropertiesListener listener = {name, address, address};
    listener.is_of_controller = std::count(controllers.begin(), controllers.end(), name) > 0;
    for (const NamedAddress& each : advertised) {
      if (each.first == name) listener.advertised = each.second;
    }
    // Kafka gives a controller's listener PLAINTEXT unless the file has a map.
    if (const auto protocol = protocols.find(name); protocol != protocols.end()) {
      listener.has_tls = protocol->second.ends_with("ssl");
      listener.has_sasl = protocol->second.starts_with("sasl");
    } else if (!listener.is_of_controller || draft->Has(kProtocolMapKey)) {
      draft->Refuse("listeners", Cat("Add the protocol of ", name, " to ", kProtocolMapKey, "."));
      return {};
    }
    listeners.push_back(std::move(listener));
  }
  return listeners;
}

bool ControllersAreGuarded(TranslationDraft* draft) {
  const std::map<std::string, std::string> protocols = ProtocolsByListener(draft);
  const std::vector<std::string> names = SmallItems("controller.listener.names", draft);
  return std::any_of(names.begin(), names.end(), [&protocols](const std::string& name) {
    return protocols.contains(name) && protocols.at(name) != "plaintext";
  });
}

void TranslateListeners(const std::vector<PropertiesListener>& listeners, TranslationDraft* draft) {
  for (const PropertiesListener& listener : listeners) {
    if (!listener.is_of_controller) TranslateListener(listener, draft);
  }
  for (const PropertiesListener& listener : listeners) {
    if (!listener.is_of_controller) continue;
    draft->Say("listeners", KeyFate::kTaken, Cat("listen.peer replaces ", listener.name, "."));
  }
  if (!listeners.empty()) TranslateBrokerPorts(listeners, draft);
  TranslateVoters(draft);
  draft->Note("/metrics is only on 127.0.0.1:7401. For other machines, set listen.http.");
}

}  // namespace catamaran::broker
