#include "broker/mirror/source/allowed_hosts.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "base/text.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kAddressBits = 128;

// Empty: it isn't a name.
std::string PlainName(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  const auto is_valid = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
  };
  return absl::c_all_of(host, is_valid) ? absl::AsciiStrToLower(ToAbsl(host)) : "";
}

}  // namespace

bool AllowedHosts::Add(std::string_view rule) {
  const size_t slash = rule.find('/');
  if (const auto address = metadata::ParseHost(rule.substr(0, slash))) {
    const size_t width = rule.find(':') == rule.npos ? 32 : kAddressBits;
    const size_t bits =
        slash == rule.npos ? width : ParseNumber<size_t>(rule.substr(slash + 1)).value_or(SIZE_MAX);
    if (bits > width) return false;
    networks_.push_back({*address, kAddressBits - width + bits});
    return true;
  }
  const bool is_end = rule.starts_with("*.") || rule.starts_with("*-");
  const std::string name = PlainName(rule.substr(is_end ? 1 : 0));
  // A resolver takes "127.1" and "0x7f.0x1" for addresses.
  const auto top_level = static_cast<unsigned char>(name[name.rfind('.') + 1]);
  if (name.empty() || (is_end && !absl::ascii_isalpha(top_level))) return false;
  names_.push_back(is_end ? "*" + name : name);
  return true;
}

bool AllowedHosts::Allows(std::string_view host) const {
  if (const auto address = metadata::ParseHost(host)) {
    return absl::c_any_of(networks_, [&address](const Network& network) {
      for (size_t bit = 0; bit < network.bits; ++bit) {
        if (((*address)[bit / 8] ^ network.address[bit / 8]) & (0x80 >> bit % 8)) return false;
      }
      return true;
    });
  }
  return absl::c_any_of(names_, [name = PlainName(host)](std::string_view rule) {
    return rule.starts_with('*') ? name.ends_with(rule.substr(1)) : name == rule;
  });
}

}  // namespace catamaran::broker::mirror
