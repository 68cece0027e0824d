#include "broker/front/kafka/held_requests.h"

#include <chrono>
#include <utility>
#include <vector>

#include "broker/front/kafka/session_home.h"

namespace catamaran::broker::kafka {
namespace {

// While memory is short, a client must send so much of its request in each such interval.
constexpr Duration kStalledCheckInterval = std::chrono::seconds(1);
constexpr size_t kProgressBytesMin = 16 << 10;

}  // namespace

void HeldRequests::Hold(Session* session, size_t bytes) {
  if (bytes == 0) {
    const auto since = held_since_.extract(session);
    if (since.empty()) return;
    bytes_ -= held_.extract(since.mapped()).mapped().bytes;
    paused_.erase(since.mapped());
    return ResumePaused();
  }
  const uint64_t since = held_since_.try_emplace(session, ++last_held_).first->second;
  bytes_ +=
      bytes - std::exchange(held_.try_emplace(since, Held{session}).first->second.bytes, bytes);
  CloseStalledLater();
  while (bytes_ > 2 * (bytes_max_ + home_.request_bytes_max())) {
    held_.begin()->second.session->shared_from_this()->Disconnect(
        "Requests that are arriving or waiting need more memory than limits.inflight_bytes, and "
        "this one was the oldest.");
  }
}

bool HeldRequests::Pauses(Session* session) {
  const uint64_t since = held_since_.at(session);
  if (bytes_ <= bytes_max_ || since == held_.begin()->first) return false;
  paused_.insert(since);
  return true;
}

// Each reads up to kBytesPerTurnMax before it asks again.
void HeldRequests::ResumePaused() {
  for (size_t bytes = bytes_; !paused_.empty(); bytes += kBytesPerTurnMax) {
    const uint64_t next = *paused_.begin();
    if (bytes > bytes_max_ && next != held_.begin()->first) return;
    paused_.erase(next);
    held_.at(next).checked_bytes.reset();
    held_.at(next).session->ResumeReading();
  }
}

void HeldRequests::CloseStalledLater() {
  const bool is_short = bytes_ > bytes_max_ || !paused_.empty();
  if (!is_short || std::exchange(checks_stalled_, true)) return;
  home_.PostAt(home_.Now() + kStalledCheckInterval,
               [this] { CloseStalled(); });  // it keeps `home_`
}

void HeldRequests::CloseStalled() {
  std::vector<std::shared_ptr<Session>> stalled;
  for (auto& [since, held] : held_) {
    const std::optional<size_t> before = std::exchange(held.checked_bytes, held.bytes);
    if (held.session->waits_for_broker()) {
      held.checked_bytes.reset();
    } else if (before && held.bytes > kProgressBytesMin &&
               held.bytes < *before + kProgressBytesMin) {
      stalled.push_back(held.session->shared_from_this());
    }
  }
  for (const auto& session : stalled) {
    session->Disconnect("Its request makes no progress, and others need the memory.");
  }
  checks_stalled_ = false;
  ResumePaused();
  CloseStalledLater();
}

}  // namespace catamaran::broker::kafka
