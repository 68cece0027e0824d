// IP addresses and networks, from their texts. Nothing here resolves a name. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace catamaran {

// An IPv6 address, or an IPv4 address that is mapped to one. nullopt: `text` is neither.
using IpAddress = std::array<uint8_t, 16>;
std::optional<IpAddress> ParseIpAddress(std::string_view text);

// The addresses of one family that begin with the same bits, as a value. A mapped address counts
// as IPv4, so "10.0.0.0/8" has ::ffff:10.0.0.1, and "::/0" doesn't.
class IpNetwork {
 public:
  // "10.0.0.0/8", "fd00::/8", or one address. The bits after the prefix are ignored. nullopt: it's
  // none of these, or it's a mapped address with a prefix, whose length could mean two things.
  static std::optional<IpNetwork> Parse(std::string_view text);

  bool Contains(const IpAddress& address) const;
  // The one text of all that mean this network: "10.0.0.0/8", "fd00::/8", "10.0.0.1/32".
  std::string ToString() const;
  bool operator==(const IpNetwork&) const = default;

 private:
  IpNetwork(const IpAddress& address, unsigned bits);

  IpAddress address_;  // Invariant: the bits after the prefix are 0
  uint8_t bits_;       // of all 128, so at least 96 for IPv4
};

}  // namespace catamaran
