#include "broker/config/config.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/config/config_keys.h"
#include "broker/config/config_toml.h"
#include "broker/config/kafka/hints.h"
#include "broker/config/listener_keys.h"
#include "broker/config/security_config.h"
#include "broker/config/store_settings.h"
#include "metadata/image/commands.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker {
namespace {

// An unchecked value from one of the sources.
struct RawValue {
  std::string text;
  std::string origin;
};

// "topic.retention.ms" -> "retention.ms"; empty for other sections.
std::string TopicSetting(std::string_view key) {
  if (!key.starts_with(kTopicSection) || key.size() <= kTopicSection.size() ||
      key[kTopicSection.size()] != '.') {
    return "";
  }
  return std::string(key.substr(kTopicSection.size() + 1));
}

bool IsOfListener(std::string_view key) { return key.starts_with(Cat(kListenersSection, ".")); }

bool IsKnown(std::string_view key) {
  if (FindKey(key) != nullptr || IsOfListener(key)) return true;
  std::string setting = TopicSetting(key);
  return !setting.empty() && metadata::FindTopicConfigDefinition(setting) != nullptr;
}

// `meant`: the key that was probably intended, if known.
absl::Status UnknownKey(std::string_view key, std::string_view origin,
                        std::string_view meant = "") {
  std::string shown(key.substr(0, 100));
  KeyHint hint = meant.empty() ? HintForKey(shown)
                               : KeyHint{std::string(meant), Cat("Did you mean '", meant, "'?")};
  // node_id is closer to our key than to Kafka's.
  if (IsKeyOfKafka(shown) && hint.nearest != "node.id") {
    hint = {"", Cat("It's a key of Kafka. ", kFromKafkaHint)};
  } else if (shown == "listeners" || shown == "override") {
    hint.sentence += Cat(" ", kFromKafkaHint);
  }
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", shown, "' (", origin, ") isn't a valid key. ", hint.sentence),
                   {{"key", shown}, {"nearest", hint.nearest}, {"origin", std::string(origin)}});
}

absl::Status WithOrigin(const absl::Status& status, std::string_view origin) {
  std::optional<ErrorDetail> detail = GetErrorDetail(status);
  ErrorMetadata values = detail ? detail->metadata : ErrorMetadata{};
  values.emplace_back("origin", std::string(origin));
  return MakeError(Reason::kInvalidConfig, Cat(FromAbsl(status.message()), " (", origin, ")"),
                   std::move(values));
}

// All keys by environment variable, including topic settings.
std::map<std::string, std::string> KeysByVariable() {
  std::map<std::string, std::string> keys;
  for (const ConfigKey& key : ConfigKeys()) keys[EnvironmentName(FullName(key))] = FullName(key);
  for (const auto& definition : metadata::TopicConfigDefinitions()) {
    std::string name = Cat(kTopicSection, ".", definition.name);
    keys[EnvironmentName(name)] = name;
  }
  return keys;
}

// The key of a variable that is named after a flag, such as cluster.seeds for --seeds. Empty: none.
std::string_view KeyOfShortFlag(std::string_view variable) {
  std::string flag = LowerCase(variable.substr(kEnvironmentPrefix.size()));
  std::replace(flag.begin(), flag.end(), '_', '-');
  while (KeyOfFriendlyFlag(flag).empty() && flag.find('-') != std::string::npos) {
    flag.resize(flag.rfind('-'));
  }
  return KeyOfFriendlyFlag(flag);
}

// Whether a variable is for the broker: it has the prefix of one of the configuration's sections.
// Other CATAMARAN_ variables are for clients.
bool IsOurs(std::string_view variable) {
  if (!variable.starts_with(kEnvironmentPrefix)) return false;
  if (variable.starts_with(Cat(EnvironmentName(kTopicSection), "_"))) return true;
  for (const ConfigKey& key : ConfigKeys()) {
    if (variable.starts_with(Cat(EnvironmentName(key.section), "_"))) return true;
  }
  return !KeyOfShortFlag(variable).empty();
}

// Kubernetes gives each container variables about the services of its namespace, named after the
// services. Those of a service "catamaran-http" begin like the variables of the section "http".
bool IsMadeByKubernetes(std::string_view variable, std::string_view text) {
  const auto is_url = [&text](std::string_view scheme) { return text.starts_with(scheme); };
  if (variable.ends_with("_SERVICE_HOST") || variable.ends_with("_SERVICE_PORT") ||
      variable.find("_SERVICE_PORT_") != std::string_view::npos) {
    return true;
  }
  if (variable.ends_with("_PORT") && (is_url("tcp://") || is_url("udp://") || is_url("sctp://"))) {
    return true;
  }
  // CATAMARAN_HTTP_PORT_7401_TCP, and the same with _ADDR, _PORT or _PROTO.
  for (std::string_view end : {"_ADDR", "_PORT", "_PROTO"}) {
    if (variable.ends_with(end)) variable.remove_suffix(end.size());
  }
  const size_t protocol = variable.rfind('_');
  if (protocol == std::string_view::npos) return false;
  const std::string_view name = variable.substr(protocol);
  if (name != "_TCP" && name != "_UDP" && name != "_SCTP") return false;
  const std::string_view before = variable.substr(0, protocol);
  const size_t digits = before.find_last_not_of("0123456789") + 1;
  return digits < before.size() && before.substr(0, digits).ends_with("_PORT_");
}

absl::Status TakeEnvironment(const std::map<std::string, std::string>& environment,
                             std::map<std::string, RawValue>* raw) {
  std::map<std::string, std::string> keys = KeysByVariable();
  for (const auto& [variable, text] : environment) {
    std::string origin = Cat("environment ", variable.substr(0, 100));
    const std::string of_listener = ListenerKeyOfVariable(variable);
    if (!of_listener.empty() && !IsMadeByKubernetes(variable, text)) {
      (*raw)[of_listener] = {text, origin};
    }
    if (!IsOurs(variable)) continue;
    auto it = keys.find(variable);
    if (it == keys.end() && IsMadeByKubernetes(variable, text)) continue;
    if (it == keys.end()) {
      std::string guess = LowerCase(std::string_view(variable).substr(kEnvironmentPrefix.size()));
      size_t underscore = guess.find('_');
      if (underscore != std::string::npos) guess[underscore] = '.';
      return UnknownKey(guess, origin, KeyOfShortFlag(variable));
    }
    (*raw)[it->second] = {text, origin};
  }
  return absl::OkStatus();
}

absl::Status TakeFile(const ConfigSources& sources, std::map<std::string, RawValue>* raw) {
  if (sources.file_name.empty()) return absl::OkStatus();
  absl::StatusOr<std::vector<FileValue>> values = ReadToml(sources.file_name, sources.file_text);
  if (!values.ok() && IsServerProperties(sources.file_text)) {
    return MakeError(Reason::kInvalidConfig,
                     Cat(sources.file_name, " has Kafka's keys, and isn't TOML. ", kFromKafkaHint),
                     {{"file", sources.file_name}});
  }
  CATAMARAN_RETURN_IF_ERROR(values.status());
  for (FileValue& value : *values) {
    std::string origin = Cat("file ", sources.file_name, ":", value.line);
    if (!IsKnown(value.key)) return UnknownKey(value.key, origin);
    (*raw)[value.key] = {std::move(value.text), origin};
  }
  return absl::OkStatus();
}

absl::Status TakeFlags(const ConfigSources& sources, std::map<std::string, RawValue>* raw) {
  for (const auto& [key, text] : sources.flags) {
    std::string origin = Cat("flag --", key.substr(0, 100));
    if (!IsKnown(key)) return UnknownKey(key, origin);
    (*raw)[key] = {text, origin};
  }
  return absl::OkStatus();
}

// Amazon's Kubernetes gives these variables to a pod whose service account has a role. The token
// is for Amazon, so no other store gets it by default.
void TakeWebIdentity(const std::map<std::string, std::string>& environment,
                     std::map<std::string, RawValue>* raw) {
  const auto text_of = [raw](const char* key) {
    return raw->contains(key) ? raw->at(key).text : "";
  };
  if (!text_of("tier.url").starts_with("s3://") || !text_of("tier.keys_file").empty()) return;
  for (const auto& [key, variable] : {std::pair("tier.role", "AWS_ROLE_ARN"),
                                      {"tier.token_file", "AWS_WEB_IDENTITY_TOKEN_FILE"}}) {
    if (text_of(key).empty() && environment.contains(variable)) {
      (*raw)[key] = {environment.at(variable), Cat("environment ", variable)};
    }
  }
}

// Whether two listeners can't both have their address. Names other than localhost aren't resolved.
bool AddressesClash(const HostPort& a, const HostPort& b) {
  const auto plain = [](const std::string& host) {
    return host == "localhost" ? std::string("127.0.0.1") : host;
  };
  return a.port != 0 && a.port == b.port &&
         (plain(a.host) == plain(b.host) || IsWildcard(a.host) || IsWildcard(b.host));
}

absl::Status CheckOwnPorts(const BrokerConfig& config) {
  std::vector<std::pair<std::string, HostPort>> listeners;
  const auto add = [&listeners](std::string_view key, const std::string& address) {
    if (!address.empty()) listeners.emplace_back(Cat("'", key, "'"), *ParseHostPort(address));
  };
  for (const ConfigKey& key : ConfigKeys()) {
    if (key.section == "listen") add(FullName(key), config.*key.text);
  }
  for (const auto& [name, listener] : config.listeners) {
    add(Cat(kListenersSection, ".", name, ".listen"), listener.listen);
  }
  if (config.listen_peer.empty()) {
    listeners.emplace_back("'listen.peer' (by default listen.client's port plus 2)",
                           PeerListenAddress(config));
  }
  if (config.listen_replication.empty()) {
    listeners.emplace_back("'listen.replication' (by default listen.peer's port plus 1)",
                           ReplicationListenAddress(config));
  }
  for (auto a = listeners.begin(); a != listeners.end(); ++a) {
    for (auto b = a + 1; b != listeners.end(); ++b) {
      if (!AddressesClash(a->second, b->second)) continue;
      return MakeError(Reason::kInvalidConfig, Cat(a->first, " and ", b->first, " both have port ",
                                                   a->second.port, ". Use different ports."));
    }
  }
  return absl::OkStatus();
}

// What was "auto" stays so in --print-config, with its number in the note.
void ApplySizing(const Machine& machine, LoadedConfig* loaded) {
  BrokerConfig& config = loaded->config;
  const BrokerConfig asked = config;
  const Sizing& sizing = config.sizing = SizeFor(machine, asked);
  config.cores = sizing.cores;
  config.memory_bytes = sizing.memory_bytes;
  config.shards = sizing.shards;
  config.io_threads = sizing.io_threads;
  config.inflight_bytes = sizing.inflight_bytes;
  config.connection_inflight_bytes = sizing.connection_inflight_bytes;
  config.tier_cache_bytes = sizing.tier_cache_bytes;
  config.table_bytes = sizing.table_bytes;
  for (LoadedConfig::Value& value : loaded->values) {
    const ConfigKey* key = FindKey(value.key);
    if (key == nullptr || key->number == nullptr || asked.*key->number == config.*key->number)
      continue;
    const int64_t number = config.*key->number;
    value.note = Cat(key->type == KeyType::kBytes ? FormatBytes(number / kMiB * kMiB) : Cat(number),
                     " here");
  }
}

// Required logins protect little while each user can do everything, and /metrics names the topics.
void CloseByLogins(LoadedConfig* loaded) {
  BrokerConfig& config = loaded->config;
  for (const LoginDefault& closing : LoginDefaultsOf(config)) {
    LoadedConfig::Value& value =
        *std::find_if(loaded->values.begin(), loaded->values.end(),
                      [&closing](const auto& each) { return each.key == closing.key; });
    if (value.origin != "default") continue;
    const ConfigKey& key = *FindKey(closing.key);
    Store(key, *ParseValue(key, closing.value), &config);
    value.text = AsToml(key, config);
    value.note = "since logins are required";
    config.closed_by_logins.push_back(value.key);
  }
}

absl::Status CheckTogether(const BrokerConfig& config) {
  auto refuse = [](std::string_view what) { return MakeError(Reason::kInvalidConfig, what); };
  if (config.inflight_bytes < config.request_bytes) {
    return refuse(Cat("'limits.inflight_bytes' is lower than 'limits.request_bytes' (",
                      FormatBytes(config.request_bytes),
                      "), so the largest requests would always be rejected. Raise the first."));
  }
  if (config.connection_inflight_bytes < config.request_bytes) {
    return refuse(
        "'limits.connection_inflight_bytes' is lower than 'limits.request_bytes', so the largest "
        "requests would always be rejected. Raise the first or lower the second.");
  }
  if (config.inflight_bytes < config.connection_inflight_bytes) {
    return refuse(
        "'limits.inflight_bytes' is lower than 'limits.connection_inflight_bytes'. Raise the first "
        "or lower the second.");
  }
  if (!config.advertised_kafka.empty() && config.listen_kafka.empty()) {
    return refuse(
        "'advertised.kafka' is set, but 'listen.kafka' isn't, so the broker would serve no Kafka "
        "clients. Set 'listen.kafka', such as 0.0.0.0:9092, or remove 'advertised.kafka'.");
  }
  if (config.quorum_voters != 0 && config.quorum_voters % 2 == 0) {
    return refuse(
        "'quorum.voters' is even, which tolerates no more failures than one voter less. Use 1, 3, "
        "5 or 7.");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<LoadedConfig> LoadConfig(const ConfigSources& sources) {
  std::map<std::string, RawValue> raw;  // later sources replace earlier ones
  CATAMARAN_RETURN_IF_ERROR(TakeFile(sources, &raw));
  CATAMARAN_RETURN_IF_ERROR(TakeEnvironment(sources.environment, &raw));
  CATAMARAN_RETURN_IF_ERROR(TakeFlags(sources, &raw));
  TakeWebIdentity(sources.environment, &raw);

  LoadedConfig loaded;
  for (const ConfigKey& key : ConfigKeys()) {
    std::string name = FullName(key);
    auto it = raw.find(name);
    std::string origin = it == raw.end() ? "default" : it->second.origin;
    absl::StatusOr<ParsedValue> value =
        ParseValue(key, it == raw.end() ? key.default_value : std::string_view(it->second.text));
    if (!value.ok()) return WithOrigin(value.status(), origin);
    Store(key, *value, &loaded.config);
    loaded.values.push_back({name, AsToml(key, loaded.config), AsNote(key, loaded.config), origin});
  }
  for (const auto& [name, value] : raw) {
    if (IsOfListener(name)) {
      const absl::Status stored = StoreListenerKey(name, value.text, &loaded.config);
      if (!stored.ok()) return WithOrigin(stored, value.origin);
      loaded.values.push_back({name, QuoteToml(value.text), "", value.origin});
    }
    std::string setting = TopicSetting(name);
    if (setting.empty()) continue;
    const absl::StatusOr<std::string> plain = WithoutUnit(setting, value.text);
    absl::Status valid = metadata::CheckCanBeDefault(setting);
    valid.Update(plain.ok() ? metadata::ValidateTopicConfig(setting, *plain) : plain.status());
    if (!valid.ok()) return WithOrigin(valid, value.origin);
    loaded.config.topic_defaults[setting] = *plain;
    loaded.values.push_back(
        {name, QuoteToml(*plain), *plain == value.text ? "" : value.text, value.origin});
  }
  const auto password = sources.environment.find(std::string(kAdminPasswordVariable));
  if (password != sources.environment.end()) loaded.config.admin_password = password->second;
  ApplySizing(sources.machine, &loaded);
  CATAMARAN_RETURN_IF_ERROR(CheckTogether(loaded.config));
  CATAMARAN_RETURN_IF_ERROR(CheckNamedListeners(loaded.config));
  CATAMARAN_RETURN_IF_ERROR(CheckOwnPorts(loaded.config));
  CloseByLogins(&loaded);
  CATAMARAN_RETURN_IF_ERROR(CheckSecurity(loaded.config));
  CATAMARAN_RETURN_IF_ERROR(CheckStoreSettings(StoreSettingsOf(loaded.config)));
  return loaded;
}

std::string PathTrouble(std::string_view path) {
  if (!path.starts_with('~') && !path.starts_with('$')) return "";
  const std::string_view first = path.substr(0, path.find('/'));
  return Cat("'", first,
             "' works only in a shell. Use the full path, such as /home/ada/data, or ./", first,
             " for a directory with this name.");
}

std::string PrintConfig(const LoadedConfig& loaded) {
  std::string out;
  std::string section;
  for (const LoadedConfig::Value& value : loaded.values) {
    size_t dot = IsOfListener(value.key) ? value.key.rfind('.') : value.key.find('.');
    std::string_view key(value.key);
    if (section != key.substr(0, dot)) {
      section = std::string(key.substr(0, dot));
      out += Cat(out.empty() ? "" : "\n", "[", section, "]\n");
    }
    std::string name(key.substr(dot + 1));
    if (name.find('.') != std::string::npos) name = QuoteToml(name);
    out += Cat(name, " = ", value.text, "  # ", value.note, value.note.empty() ? "" : "; ",
               value.origin, "\n");
  }
  return out;
}

}  // namespace catamaran::broker
