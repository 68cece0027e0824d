#include "broker/config/listener_keys.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/config/config_keys.h"

namespace catamaran::broker {
namespace {

using Named = BrokerConfig::Listener;

constexpr size_t kListenerNameBytesMax = 32;

constexpr ListenerKey OfListener(std::string_view name, KeyType type, std::string_view allowed,
                                 std::string_view meaning, std::string Named::*member) {
  return {{"listeners.NAME", name, type, "", 0, 0, allowed, meaning, nullptr, nullptr, nullptr},
          member};
}

constexpr ListenerKey kListenerKeys[] = {
    OfListener("protocol", KeyType::kEnum, "grpc|kafka",
               "Protocol of a further listener for clients. NAME has up to 32 small letters, "
               "digits and '_'. Give each broker the same listeners, at most 16.",
               &Named::protocol),
    OfListener("listen", KeyType::kAddress, "", "Its address and port.", &Named::listen),
    OfListener("advertised", KeyType::kAddress, "",
               "HOST:PORT at which its clients connect to this broker. Empty: its own address, or "
               "this machine's name if that is a wildcard address.",
               &Named::advertised),
    OfListener("tls", KeyType::kEnum, "off|optional|required", "Empty: tls.client or tls.kafka.",
               &Named::tls),
    OfListener("login", KeyType::kEnum, "off|optional|required", "Empty: security.login.",
               &Named::login),
    OfListener("mechanisms", KeyType::kString, "", "Empty: security.mechanisms.",
               &Named::mechanisms),
    OfListener("cleartext_logins", KeyType::kEnum, "true|false",
               "true: it takes passwords and tokens without TLS (PLAIN and OAUTHBEARER). Only for "
               "a listener whose connections a mesh or a proxy encrypts. Empty: false.",
               &Named::cleartext_logins),
};

}  // namespace

std::span<const ListenerKey> ListenerKeys() { return kListenerKeys; }

std::string ListenerKeyOfVariable(std::string_view variable) {
  const std::string prefix = EnvironmentName(kListenersSection) + "_";
  if (!variable.starts_with(prefix)) return "";
  std::string rest = LowerCase(variable.substr(prefix.size()));
  size_t end_of_name = rest.rfind('_');
  for (const ListenerKey& known : kListenerKeys) {  // a key can have a '_', too
    if (rest.ends_with(Cat("_", known.key.name)))
      end_of_name = rest.size() - known.key.name.size() - 1;
  }
  if (end_of_name != std::string::npos) rest[end_of_name] = '.';
  return Cat(kListenersSection, ".", rest);
}

absl::Status StoreListenerKey(std::string_view full_name, const std::string& text,
                              BrokerConfig* config) {
  const std::vector<std::string_view> parts = Split(full_name, '.');
  const auto refuse = [full_name](std::string_view why) {
    return MakeError(Reason::kInvalidConfig,
                     Cat("'", Shown(full_name.substr(0, 100)), "' isn't a valid key. ", why));
  };
  for (const ListenerKey& known : kListenerKeys) {
    if (parts.size() != 3 || parts[2] != known.key.name) continue;
    const std::string_view name = parts[1];
    if (name.empty() || name.size() > kListenerNameBytesMax ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != std::string_view::npos) {
      return refuse("A listener's name has up to 32 small letters, digits and '_'.");
    }
    ConfigKey key = known.key;
    key.section = full_name.substr(0, full_name.rfind('.'));
    if (!text.empty()) CATAMARAN_RETURN_IF_ERROR(ParseValue(key, text).status());
    config->listeners[std::string(name)].*known.member = text;
    return absl::OkStatus();
  }
  return refuse(
      "The keys of [listeners.NAME] are protocol, listen, advertised, tls, login, mechanisms and "
      "cleartext_logins.");
}

absl::Status CheckNamedListeners(const BrokerConfig& config) {
  if (config.listeners.size() > kNamedListenersMax) {
    return MakeError(Reason::kInvalidConfig,
                     Cat("There are more than ", kNamedListenersMax, " named listeners."));
  }
  for (const auto& [name, listener] : config.listeners) {
    if (!listener.protocol.empty() && !listener.listen.empty()) continue;
    return MakeError(Reason::kInvalidConfig,
                     Cat("[listeners.", name, "] needs 'protocol' (grpc or kafka) and 'listen'."));
  }
  return absl::OkStatus();
}

}  // namespace catamaran::broker
