#include "metadata/service/broker_sessions.h"

#include <algorithm>

namespace catamaran::metadata {

// Gives a broker a whole session, or a short one if this node has just seen its connection close.
void BrokerSessions::Renew(BrokerId broker, Session& session, MonotonicTime now) const {
  const auto closed = closed_.find(broker);
  session.hinted = closed != closed_.end() && now - closed->second <= config_.hint_kept();
  session.deadline = now + (session.hinted ? config_.confirm() : config_.timeout);
}

void BrokerSessions::Begin(const MetadataImage& image, MonotonicTime now) {
  active_ = true;
  last_tick_ = now;
  sessions_.clear();
  OnImage(image, now);
}

void BrokerSessions::End() {
  active_ = false;
  sessions_.clear();
}

void BrokerSessions::OnImage(const MetadataImage& image, MonotonicTime now) {
  if (!active_) return;
  std::erase_if(sessions_, [&image](const auto& entry) {
    const auto it = image.brokers().find(entry.first);
    return it == image.brokers().end() || it->second.fenced ||
           it->second.epoch != entry.second.epoch;
  });
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.fenced) continue;
    const bool is_new = !sessions_.contains(id);
    Session& session = sessions_[id];
    session.marked = broker.slow_disk;
    if (!is_new) continue;
    session.epoch = broker.epoch;
    Renew(id, session, now);
  }
}

// How long a broker's image can lag. Slow disks get more time: a marked broker leads only
// partitions that no other broker can lead, and if most disks are slow, all images lag.
Duration BrokerSessions::ImagePatience(const Session& session) const {
  if (session.disk.pace != DiskPace::kSlow) return config_.timeout;
  const auto slow = std::count_if(sessions_.begin(), sessions_.end(), [](const auto& each) {
    return each.second.disk.pace == DiskPace::kSlow;
  });
  const bool most = 2 * static_cast<size_t>(slow) > sessions_.size();
  return session.marked || most ? config_.slow_image() : config_.timeout;
}

void BrokerSessions::OnHeartbeat(const BrokerHeartbeat& heartbeat, MetadataRevision current,
                                 MonotonicTime now) {
  closed_.erase(heartbeat.broker);
  const auto it = sessions_.find(heartbeat.broker);
  if (it == sessions_.end() || it->second.epoch != heartbeat.epoch) return;
  Session& session = it->second;
  session.disk = heartbeat.disk;
  const bool rose = !session.revision.has_value() || heartbeat.revision > *session.revision;
  if (rose || heartbeat.revision >= current) session.got_on = now;
  session.revision = std::max(session.revision.value_or(heartbeat.revision), heartbeat.revision);
  if (now - session.got_on > ImagePatience(session)) return;
  session.hinted = false;
  session.deadline = now + config_.timeout;
}

void BrokerSessions::OnStreamClosed(BrokerId broker, MonotonicTime now) {
  closed_[broker] = now;
  const auto it = sessions_.find(broker);
  if (it == sessions_.end() || it->second.hinted) return;
  it->second.hinted = true;
  it->second.deadline = std::min(it->second.deadline, now + config_.confirm());
}

std::vector<BrokerSessions::Ended> BrokerSessions::Tick(MonotonicTime now) {
  std::vector<Ended> ended;
  if (!active_) return ended;
  const bool slept = now - last_tick_ > config_.confirm();
  last_tick_ = now;
  if (slept) {
    for (auto& [id, session] : sessions_) {
      session.hinted = false;
      session.deadline = now + config_.timeout;
    }
    return ended;
  }
  for (const auto& [id, session] : sessions_) {
    if (session.deadline <= now) ended.push_back({id, session.epoch, session.hinted});
  }
  return ended;
}

std::vector<BrokerId> BrokerSessions::Unheard() const {
  std::vector<BrokerId> unheard;
  for (const auto& [id, session] : sessions_) {
    if (!session.revision.has_value()) unheard.push_back(id);
  }
  return unheard;
}

std::map<BrokerId, DiskReport> BrokerSessions::DiskReports() const {
  std::map<BrokerId, DiskReport> reports;
  for (const auto& [id, session] : sessions_) {
    const bool is_silent = session.deadline - config_.timeout + config_.confirm() < last_tick_;
    if (session.revision.has_value() && !is_silent) reports[id] = session.disk;
  }
  return reports;
}

std::optional<MetadataRevision> BrokerSessions::RevisionOf(BrokerId broker) const {
  const auto it = sessions_.find(broker);
  return it == sessions_.end() ? std::nullopt : it->second.revision;
}

}  // namespace catamaran::metadata
