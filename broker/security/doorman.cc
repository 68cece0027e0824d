#include "broker/security/doorman.h"

#include <utility>

#include "broker/security/login_limiter.h"

namespace catamaran::broker {

std::shared_ptr<Doorman::Pass> Doorman::Admit(std::string_view address,
                                              const std::string& listener) {
  std::string host = NetworkOf(address);
  {
    MutexLock lock(&mu_);
    const auto known = by_host_.find(host);
    const Count count = known == by_host_.end() ? Count() : known->second;
    if (strangers_[listener] >= limits_.strangers ||
        count.strangers >= limits_.strangers_per_address ||
        (limits_.per_address > 0 && count.open >= limits_.per_address)) {
      counters_->Add(Counter::kConnectionsRefused);
      return nullptr;
    }
    by_host_[host] = {.open = count.open + 1, .strangers = count.strangers + 1};
    ++strangers_[listener];
  }
  return std::make_shared<Pass>(shared_from_this(), std::move(host), listener);
}

Doorman::Pass::Pass(std::shared_ptr<Doorman> doorman, std::string host, std::string listener)
    : doorman_(std::move(doorman)), host_(std::move(host)), listener_(std::move(listener)) {}

Doorman::Pass::~Pass() {
  Identified();
  MutexLock lock(&doorman_->mu_);
  if (--doorman_->by_host_[host_].open == 0) doorman_->by_host_.erase(host_);
}

void Doorman::Pass::Identified() {
  MutexLock lock(&doorman_->mu_);
  if (!std::exchange(stranger_, false)) return;
  --doorman_->by_host_[host_].strangers;
  --doorman_->strangers_[listener_];
}

}  // namespace catamaran::broker
