#include "base/net/resolver.h"

#include <netdb.h>

#include <map>
#include <set>
#include <thread>
#include <utility>

#include "base/mutex.h"
#include "base/text.h"

namespace catamaran {
namespace {

struct RunningLookups {
  Mutex mu;
  std::map<std::string, std::set<NameLookup*>> by_host ABSL_GUARDED_BY(mu);
};

// Never destroyed: the process ends without waiting for the threads.
RunningLookups& Running() {
  static auto* const running = new RunningLookups();
  return *running;
}

NameLookup::Addresses AddressesOf(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  if (const int error = getaddrinfo(host.c_str(), nullptr, &hints, &found); error != 0) {
    return absl::UnavailableError(Cat("'", host, "' can't be resolved: ", gai_strerror(error)));
  }
  std::vector<std::string> addresses;
  for (const addrinfo* it = found; it != nullptr; it = it->ai_next) {
    char text[NI_MAXHOST];
    const int error =
        getnameinfo(it->ai_addr, it->ai_addrlen, text, sizeof(text), nullptr, 0, NI_NUMERICHOST);
    if (error == 0) addresses.emplace_back(text);
  }
  freeaddrinfo(found);
  return addresses;
}

}  // namespace

NameLookup::NameLookup(std::string host, Executor* executor, Found found)
    : host_(std::move(host)), executor_(executor), found_(std::move(found)) {
  if (Addresses numeric = AddressesOf(host_, AI_NUMERICHOST); numeric.ok()) {
    Answer(std::move(numeric));
    return;
  }
  RunningLookups& running = Running();
  MutexLock lock(&running.mu);
  if (!running.by_host.contains(host_)) {
    if (running.by_host.size() >= kLookupsMax) {
      Answer(absl::UnavailableError(Cat(kLookupsMax, " other names are being resolved")));
      return;
    }
    std::thread(LookUpForAll, host_).detach();
  }
  running.by_host[host_].insert(this);
}

NameLookup::~NameLookup() {
  RunningLookups& running = Running();
  MutexLock lock(&running.mu);
  const auto it = running.by_host.find(host_);
  if (it != running.by_host.end()) it->second.erase(this);
}

void NameLookup::LookUpForAll(const std::string& host) {
  const Addresses addresses = AddressesOf(host, 0);
  RunningLookups& running = Running();
  MutexLock lock(&running.mu);
  for (NameLookup* lookup : running.by_host[host]) lookup->Answer(addresses);
  running.by_host.erase(host);
}

void NameLookup::Answer(Addresses addresses) {
  executor_->Post([found = std::move(found_), addresses = std::move(addresses)]() mutable {
    found(std::move(addresses));
  });
}

}  // namespace catamaran
