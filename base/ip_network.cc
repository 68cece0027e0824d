#include "base/ip_network.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/text.h"

namespace catamaran {
namespace {

constexpr unsigned kIpAddressBits = 128;
constexpr size_t kMappedPrefixBytes = 12;
constexpr IpAddress kFirstMapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

bool IsMapped(const IpAddress& address) {
  return std::equal(address.begin(), address.begin() + kMappedPrefixBytes, kFirstMapped.begin());
}

}  // namespace

std::optional<IpAddress> ParseIpAddress(std::string_view text) {
  std::array<char, INET6_ADDRSTRLEN> terminated{};
  if (text.size() >= terminated.size() || text.find('\0') != text.npos) return std::nullopt;
  text.copy(terminated.data(), text.size());
  IpAddress address = kFirstMapped;
  if (inet_pton(AF_INET, terminated.data(), &address[kMappedPrefixBytes]) == 1) return address;
  if (inet_pton(AF_INET6, terminated.data(), address.data()) == 1) return address;
  return std::nullopt;
}

IpNetwork::IpNetwork(const IpAddress& address, unsigned bits)
    : address_(address), bits_(static_cast<uint8_t>(bits)) {
  for (unsigned bit = bits; bit < kIpAddressBits; ++bit)
    address_[bit / 8] &= static_cast<uint8_t>(~(0x80u >> (bit % 8)));
}

std::optional<IpNetwork> IpNetwork::Parse(std::string_view text) {
  const size_t slash = text.find('/');
  const std::optional<IpAddress> address = ParseIpAddress(text.substr(0, slash));
  if (!address) return std::nullopt;
  if (slash == text.npos) return IpNetwork(*address, kIpAddressBits);
  const std::string_view digits = text.substr(slash + 1);
  if (digits.size() > 3 || digits.find_first_not_of("0123456789") != digits.npos)
    return std::nullopt;
  const bool is_four = text.find(':') == text.npos;
  const unsigned width = is_four ? 32 : kIpAddressBits;
  const std::optional<unsigned> bits = ParseNumber<unsigned>(digits);
  if (!bits || *bits > width || is_four != IsMapped(*address)) return std::nullopt;
  return IpNetwork(*address, kIpAddressBits - width + *bits);
}

std::string IpNetwork::ToString() const {
  const size_t skipped = IsMapped(address_) ? kMappedPrefixBytes : 0;
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(skipped > 0 ? AF_INET : AF_INET6, &address_[skipped], text.data(), text.size());
  return Cat(text.data(), "/", bits_ - 8 * skipped);
}

bool IpNetwork::Contains(const IpAddress& address) const {
  const size_t whole = bits_ / 8;
  const int rest = bits_ % 8;
  return IsMapped(address) == IsMapped(address_) &&
         std::equal(address.begin(), address.begin() + whole, address_.begin()) &&
         (rest == 0 || (address[whole] ^ address_[whole]) >> (8 - rest) == 0);
}

}  // namespace catamaran
