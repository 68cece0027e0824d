// MetadataCore's watch: starts from an answer, and resumes where it was interrupted.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "client/core/metadata_core.h"
#include "client/member/access_error.h"

namespace catamaran::client::core {

MonotonicTime MetadataCore::NextWatchWake() const {
  if (watch_.is_open()) {
    return watch_.missed.has_value() ? watch_.missed->due : kNever;
  }
  return watch_.at.has_value() && !topics_.empty() ? watch_.not_before : kNever;
}

std::optional<SendWatch> MetadataCore::TakeWatch(MonotonicTime now) {
  if (now < NextWatchWake()) return std::nullopt;
  if (watch_.is_open()) {
    std::string ahead = std::move(watch_.missed->known_at);
    if (ahead == watch_.address) ahead.clear();
    EndWatch(absl::DeadlineExceededError("the broker sends no metadata updates"), now);
    watch_.address = std::move(ahead);
    return std::nullopt;
  }
  last_correlation_ = CorrelationId(last_correlation_.value() + 1);
  watch_.correlation = last_correlation_;
  quiet_since_ = watch_.since = now;
  // A new watch starts at the broker that gave the answer. A resumed one can use any broker.
  if (watch_.address.empty()) watch_.address = AnyAddress();
  return SendWatch{watch_.correlation, watch_.address, *watch_.at};
}

MonotonicTime MetadataCore::NextProbeWake() const {
  const bool probes = options_.probe_interval > Duration(0) && watch_.is_open() &&
                      !topics_.empty() && addresses_.size() > 1;
  return probes ? quiet_since_ + options_.probe_interval : kNever;
}

std::optional<SendMetadata> MetadataCore::TakeProbe(MonotonicTime now) {
  if (now < NextProbeWake()) return std::nullopt;
  quiet_since_ = now;
  std::vector<std::string> others = UnfencedAddresses();
  std::erase(others, watch_.address);
  if (others.empty()) return std::nullopt;
  last_correlation_ = CorrelationId(last_correlation_.value() + 1);
  return probe_ = {.correlation = last_correlation_,
                   .address = others[probes_++ % others.size()],
                   .timeout = options_.request_timeout};
}

void MetadataCore::OnWatch(CorrelationId correlation, const absl::StatusOr<WatchUpdate>& update,
                           MonotonicTime now) {
  if (correlation != watch_.correlation || !watch_.is_open()) return;
  if (update.ok()) {
    Follow(*update, now);
  } else {
    EndWatch(update.status(), now);
  }
}

void MetadataCore::EndWatch(const absl::Status& why, MonotonicTime now) {
  const bool was_settled = now - watch_.since >= kWatchSettled;
  watch_.failures = was_settled ? 1 : watch_.failures + 1;
  watch_.correlation = kNoCorrelation;
  watch_.address.clear();
  watch_.missed.reset();
  watch_.not_before = now + BackoffAfter(options_.backoff, watch_.failures, random_);
  const Reason reason = ReasonOf(why);
  if (reason == Reason::kWatchExpired) {
    // The watch was too far behind, or this broker is: the wanted metadata is requested again.
    watch_.at.reset();
    for (auto& [name, topic] : topics_) topic.stale = true;
    not_before_ = std::max(not_before_, watch_.not_before);
  } else if (reason == Reason::kOverloaded || reason == Reason::kNotSupported ||
             IsAccessError(why)) {
    watch_.not_before = now + kWatchRefusedPause + (watch_.not_before - now);
  }
  ++next_address_;
}

void MetadataCore::Follow(const WatchUpdate& update, MonotonicTime now) {
  watch_.at = std::max(*watch_.at, update.revision);
  watch_.failures = 0;
  quiet_since_ = now;
  if (watch_.missed.has_value() && watch_.missed->revision <= update.revision)
    watch_.missed.reset();
  if (update.revision > brokers_revision_) {
    brokers_revision_ = update.revision;
    for (BrokerId id : update.brokers_removed) {
      version_ += addresses_.erase(id);
      fenced_.erase(id);
    }
    for (const BrokerInfo& broker : update.brokers_updated) {
      if (std::exchange(addresses_[broker.id], broker.address) != broker.address) ++version_;
      fenced_.erase(broker.id);
      if (broker.fenced) fenced_.insert(broker.id);
    }
  }
  for (const WatchUpdate::RemovedTopic& removed : update.topics_removed) {
    const auto it = topics_.find(removed.name);
    if (it == topics_.end() || update.revision <= it->second.revision) continue;
    if (!it->second.known || it->second.info.id != removed.id) continue;
    it->second.revision = update.revision;
    Refresh(removed.name, now);  // it's reported as unknown unless it's recreated soon
  }
  for (const TopicInfo& topic : update.topics_updated) {
    const auto it = topics_.find(topic.name);
    if (it == topics_.end()) continue;
    const bool made_again = it->second.known && it->second.info.id != topic.id;
    if (update.revision < it->second.revision ||
        (update.revision == it->second.revision && !made_again)) {
      continue;
    }
    Take(&it->second, topic, update.revision, now);
  }
}

}  // namespace catamaran::client::core
