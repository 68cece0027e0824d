#include "broker/security/doorman.h"

#include <utility>

#include "broker/service/call.h"

namespace catamaran::broker {

std::shared_ptr<Doorman::Pass> Doorman::Admit(std::string_view address) {
  std::string host(HostOfCaller(address));
  {
    MutexLock lock(&mu_);
    const auto known = by_host_.find(host);
    const Count count = known == by_host_.end() ? Count() : known->second;
    if (strangers_ >= limits_.strangers || count.strangers >= limits_.strangers_per_address ||
        (limits_.per_address > 0 && count.open >= limits_.per_address)) {
      counters_->Add(Counter::kConnectionsRefused);
      return nullptr;
    }
    by_host_[host] = {.open = count.open + 1, .strangers = count.strangers + 1};
    ++strangers_;
  }
  return std::make_shared<Pass>(shared_from_this(), std::move(host));
}

Doorman::Pass::Pass(std::shared_ptr<Doorman> doorman, std::string host)
    : doorman_(std::move(doorman)), host_(std::move(host)) {}

Doorman::Pass::~Pass() {
  Identified();
  MutexLock lock(&doorman_->mu_);
  if (--doorman_->by_host_[host_].open == 0) doorman_->by_host_.erase(host_);
}

void Doorman::Pass::Identified() {
  MutexLock lock(&doorman_->mu_);
  if (!std::exchange(stranger_, false)) return;
  --doorman_->by_host_[host_].strangers;
  --doorman_->strangers_;
}

}  // namespace catamaran::broker
