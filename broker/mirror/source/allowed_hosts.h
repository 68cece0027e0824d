// The hosts that a source can send this broker to, with its login.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "metadata/image/security_rules.h"

namespace catamaran::broker::mirror {

class AllowedHosts {
 public:
  // A host, the end of a name ("*.example.com", "*-1.example.com"), or a network ("10.1.0.0/16").
  // False: it's none of these.
  bool Add(std::string_view rule);
  // It resolves nothing: a network has no names, and a name no addresses.
  bool Allows(std::string_view host) const;

 private:
  struct Network {
    metadata::HostAddress address;
    size_t bits;
  };

  std::vector<std::string> names_;  // in lower case, with their "*"
  std::vector<Network> networks_;
};

}  // namespace catamaran::broker::mirror
