// Looks up the addresses of a host name. Each name has a thread while it's looked up. Asio's own
// resolver has one for all names, so a name server that doesn't answer for one would delay the
// rest.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/executor.h"

namespace catamaran {

// Different names that a process looks up at a time. More fail at once.
inline constexpr size_t kLookupsMax = 256;

class NameLookup {
 public:
  using Addresses = absl::StatusOr<std::vector<std::string>>;  // numeric; or UNAVAILABLE
  using Found = absl::AnyInvocable<void(Addresses)>;

  // Posts `found` to `executor`. `host` can be a numeric address, too.
  NameLookup(std::string host, Executor* executor, Found found);
  // Doesn't wait for the name server. Nothing is posted afterwards.
  ~NameLookup();
  NameLookup(const NameLookup&) = delete;
  NameLookup& operator=(const NameLookup&) = delete;

 private:
  static void LookUpForAll(const std::string& host);
  void Answer(Addresses addresses);

  const std::string host_;
  Executor* const executor_;
  Found found_;
};

}  // namespace catamaran
