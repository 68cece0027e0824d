// The keys of [listeners.NAME].
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "broker/config/config.h"

namespace catamaran::broker {

inline constexpr size_t kNamedListenersMax = 16;

struct ListenerKey {
  ConfigKey key;  // without a member; an empty value is always valid
  std::string BrokerConfig::Listener::*member;
};
std::span<const ListenerKey> ListenerKeys();

// "listeners.outside.listen" for CATAMARAN_LISTENERS_OUTSIDE_LISTEN. Empty for another section.
std::string ListenerKeyOfVariable(std::string_view variable);
// `full_name` begins with "listeners.". kInvalidConfig for an invalid name, key or value.
absl::Status StoreListenerKey(std::string_view full_name, const std::string& text,
                              BrokerConfig* config);
// kInvalidConfig if one lacks a key, or there are too many.
absl::Status CheckNamedListeners(const BrokerConfig& config);

}  // namespace catamaran::broker
