#include "broker/mirror/broker_fan_out.h"

namespace catamaran::broker::mirror {

void BrokerFanOut::Add(HostPort address, Begin begin, size_t answer_bytes_max) {
  planned_.push_back({std::move(address), std::move(begin), answer_bytes_max});
}

void BrokerFanOut::Run(Task done) {
  done_ = std::move(done);
  AdvanceSoon();
}

std::vector<std::string> BrokerFanOut::Unfinished() const {
  std::vector<std::string> addresses;
  for (const Visit& visit : running_) addresses.push_back(visit.address());
  for (const Planned& visit : planned_) addresses.push_back(JoinHostPort(visit.address));
  return addresses;
}

void BrokerFanOut::OnEnd(const Visit& visit, const absl::Status& last) {
  if (!last.ok()) failed_(visit.address(), last);
  AdvanceSoon();
}

void BrokerFanOut::AdvanceSoon() {
  source_context_->executor->Cancel(timer_);
  timer_ = source_context_->executor->PostAt(source_context_->clock->Now(), [this] { Advance(); });
}

void BrokerFanOut::Advance() {
  running_.remove_if([](const Visit& visit) { return visit.awaited_ == 0; });
  for (; !planned_.empty() && running_.size() < kFanOutConnectionsMax; planned_.pop_front()) {
    const Planned& next = planned_.front();
    next.begin(running_.emplace_back(this, next.address, next.answer_bytes_max));
  }
  if (running_.empty()) std::exchange(done_, nullptr)();
}

}  // namespace catamaran::broker::mirror
