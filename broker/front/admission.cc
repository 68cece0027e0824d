#include "broker/front/admission.h"

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::broker {

absl::Status Admission::Overloaded(const char* what, int64_t limit) {
  counters_->Add(Counter::kRpcRefusedOverload);
  return MakeError(Reason::kOverloaded,
                   absl::StrCat("The broker is at its limit of ", limit, " ", what,
                                ". The request was rejected. Retry after a short pause."),
                   {{"limit", absl::StrCat(limit)}, {"of", what}});
}

void Admission::SetLimit(CallLimit limit, int32_t value) {
  MutexLock lock(&mu_);
  switch (limit) {
    case CallLimit::kCalls:
      calls_max_ = value;
      return;
    case CallLimit::kStreams:
      streams_max_ = value;
      return;
    case CallLimit::kConnections:
      connections_max_ = value;
      return;
  }
}

absl::Status Admission::CheckOpen() const {
  const Gate gate = gate_.load(std::memory_order_acquire);
  if (gate == Gate::kOpen) return absl::OkStatus();
  if (gate == Gate::kLeft) {
    return MakeError(
        Reason::kLeaderUnknown,
        "This broker was removed from the cluster, or its metadata store failed, so its metadata "
        "is out of date. Send the request to another broker, and check the log of this one.");
  }
  return MakeError(
      Reason::kLeaderUnknown,
      "The broker is starting and hasn't loaded the cluster metadata yet. Retry after a short "
      "pause. 'catamaran quorum status --stale' shows what the broker is waiting for.");
}

absl::Status Admission::CheckSize(const RequestSize& size) const {
  const auto limit = static_cast<int64_t>(options_.message_bytes_max);
  if (size.bytes > limit) {
    return MakeError(Reason::kRequestTooLarge,
                     absl::StrCat("The request has ", size.bytes, " bytes. The limit is ", limit,
                                  ". The request was rejected. Send smaller requests, or raise the "
                                  "broker's limits.request_bytes."),
                     {{"bytes", absl::StrCat(size.bytes)}, {"limit", absl::StrCat(limit)}});
  }
  if (size.counted() <= limit) return absl::OkStatus();
  const int64_t decoded_limit = limit * RequestSize::kDecodedPerByte;
  return MakeError(Reason::kRequestTooLarge,
                   absl::StrCat("The request has ", size.bytes,
                                " bytes, but so many small records, headers or "
                                "other entries that the broker needs ",
                                size.decoded_bytes, " bytes of memory to decode it. The limit is ",
                                decoded_limit,
                                ". The request was rejected: send fewer entries in each request."),
                   {{"bytes", absl::StrCat(size.bytes)},
                    {"decoded_bytes", absl::StrCat(size.decoded_bytes)},
                    {"limit", absl::StrCat(decoded_limit)}});
}

absl::StatusOr<Admission::Ticket> Admission::AdmitCall(const std::string& peer,
                                                       const RequestSize& size, Needs needs) {
  if (needs == Needs::kMetadata) CATAMARAN_RETURN_IF_ERROR(CheckOpen());
  CATAMARAN_RETURN_IF_ERROR(CheckSize(size));
  absl::StatusOr<Ticket> ticket = Admit(peer, size.counted(), /*stream=*/false);
  if (!ticket.ok()) MakeRoom(peer, size.counted());
  return ticket;
}

absl::StatusOr<Admission::Ticket> Admission::AdmitStream(const std::string& peer) {
  CATAMARAN_RETURN_IF_ERROR(CheckOpen());
  return Admit(peer, 0, /*stream=*/true);
}

absl::StatusOr<Admission::Ticket> Admission::Admit(const std::string& peer, int64_t bytes,
                                                   bool stream) {
  {
    MutexLock lock(&mu_);
    // A stream has no bytes when it opens: it's just not read from until there is room.
    if (!stream) {
      CATAMARAN_RETURN_IF_ERROR(
          CheckBytes(peer, bytes, "bytes of requests and answers in progress",
                     "bytes of one connection's requests and answers in progress"));
    }
    if (calls_ >= calls_max_) return Overloaded("calls", calls_max_);
    if (stream && streams_ >= streams_max_) {
      return Overloaded("streams", streams_max_);
    }
    if (!connections_.contains(peer) &&
        static_cast<int64_t>(connections_.size()) >= connections_max_) {
      return Overloaded("connections", connections_max_);
    }
    Connection& connection = connections_[peer];
    ++connection.calls;
    connection.bytes += bytes;
    bytes_ += bytes;
    streams_ += stream ? 1 : 0;
    ++calls_;
  }
  counters_->Change(Gauge::kInflight, 1);
  if (bytes != 0) counters_->Change(Gauge::kInflightBytes, bytes);
  if (stream) {
    counters_->Change(Gauge::kOpenStreams, 1);
    counters_->Add(Counter::kConnections);
  }
  Ticket ticket;
  ticket.admission_ = shared_from_this();
  ticket.peer_ = peer;
  ticket.bytes_ = bytes;
  ticket.stream_ = stream;
  return ticket;
}

void Admission::Release(const Ticket& ticket) {
  Waiters waiters;
  {
    MutexLock lock(&mu_);
    --connections_.at(ticket.peer_).calls;
    waiters = FreeBytes(ticket.peer_, ticket.bytes_);
    streams_ -= ticket.stream_ ? 1 : 0;
    --calls_;
  }
  counters_->Change(Gauge::kInflight, -1);
  if (ticket.bytes_ != 0) counters_->Change(Gauge::kInflightBytes, -ticket.bytes_);
  if (ticket.stream_) counters_->Change(Gauge::kOpenStreams, -1);
  Tell(waiters);
}

// One request always fits, or a limit below the message size would always refuse it.
Admission::Room Admission::RoomFor(const std::string& peer, int64_t bytes) const {
  if (bytes_ > 0 && bytes_ + bytes > options_.inflight_bytes_max) return Room::kNone;
  const auto it = connections_.find(peer);
  const int64_t held = it == connections_.end() ? 0 : it->second.bytes;
  const bool full = held > 0 && held + bytes > options_.connection_inflight_bytes_max;
  return full ? Room::kNoneForConnection : Room::kEnough;
}

absl::Status Admission::CheckBytes(const std::string& peer, int64_t bytes, const char* all,
                                   const char* of_connection) {
  switch (RoomFor(peer, bytes)) {
    case Room::kEnough:
      return absl::OkStatus();
    case Room::kNone:
      return Overloaded(all, options_.inflight_bytes_max);
    case Room::kNoneForConnection:
      return Overloaded(of_connection, options_.connection_inflight_bytes_max);
  }
  return absl::OkStatus();
}

StreamCredit Admission::Account(const std::string& peer, int64_t bytes) {
  MutexLock lock(&mu_);
  return TakeCredit(peer, bytes, 0);
}

absl::StatusOr<StreamCredit> Admission::AdmitAnswer(const std::string& peer, int64_t bytes,
                                                    const std::weak_ptr<Untaken>& answer) {
  absl::Status refusal;
  {
    MutexLock lock(&mu_);
    refusal = CheckBytes(peer, bytes, "bytes of answers that clients haven't received",
                         "bytes of answers that this connection hasn't received");
    if (refusal.ok()) {
      untaken_[++last_answer_] = {clock_->Now(), peer, answer};
      return TakeCredit(peer, bytes, last_answer_);
    }
  }
  MakeRoom(peer, bytes);
  return refusal;
}

void Admission::MakeRoom(const std::string& peer, int64_t bytes) {
  const MonotonicTime now = clock_->Now();
  std::vector<std::shared_ptr<Untaken>> stuck;
  {
    MutexLock lock(&mu_);
    const Room room = RoomFor(peer, bytes);
    if (room == Room::kEnough) return;  // another limit was met
    for (const auto& [key, answer] : untaken_) {
      if (now - answer.sent < kAnswerTakenWithin) break;
      if (room == Room::kNoneForConnection && answer.peer != peer) continue;
      if (auto call = answer.call.lock()) stuck.push_back(std::move(call));
    }
  }
  for (const auto& call : stuck) call->GiveUp();
}

StreamCredit Admission::TakeCredit(const std::string& peer, int64_t bytes, uint64_t answer) {
  Connection& connection = connections_[peer];
  ++connection.credits;
  connection.bytes += bytes;
  bytes_ += bytes;
  counters_->Change(Gauge::kInflightBytes, bytes);
  return StreamCredit(this, [self = shared_from_this(), peer, bytes, answer](const void*) {
    self->ReleaseCredit(peer, bytes, answer);
  });
}

void Admission::ReleaseCredit(const std::string& peer, int64_t bytes, uint64_t answer) {
  Waiters waiters;
  {
    MutexLock lock(&mu_);
    untaken_.erase(answer);
    --connections_.at(peer).credits;
    waiters = FreeBytes(peer, bytes);
  }
  counters_->Change(Gauge::kInflightBytes, -bytes);
  Tell(waiters);
}

bool Admission::HasRoom(const std::string& peer) const {
  if (bytes_ >= options_.inflight_bytes_max) return false;
  auto it = connections_.find(peer);
  return it == connections_.end() || it->second.bytes < options_.connection_inflight_bytes_max;
}

bool Admission::MayRead(const std::string& peer, const std::weak_ptr<RoomWaiter>& waiter) {
  MutexLock lock(&mu_);
  if (HasRoom(peer)) return true;
  waiters_.push_back(waiter);
  return false;
}

Admission::Waiters Admission::FreeBytes(const std::string& peer, int64_t bytes) {
  auto it = connections_.find(peer);
  const bool connection_was_full = it->second.bytes >= options_.connection_inflight_bytes_max;
  const bool all_were_full = bytes_ >= options_.inflight_bytes_max;
  it->second.bytes -= bytes;
  bytes_ -= bytes;
  const bool connection_has_room = it->second.bytes < options_.connection_inflight_bytes_max;
  if (it->second.calls == 0 && it->second.credits == 0) connections_.erase(it);
  if (bytes_ >= options_.inflight_bytes_max) return {};
  // Everybody is told, and those that still find no room wait again.
  const bool news = all_were_full || (connection_was_full && connection_has_room);
  return news ? std::exchange(waiters_, {}) : Waiters();
}

void Admission::Tell(const Waiters& waiters) {
  for (const auto& weak : waiters) {
    if (auto waiter = weak.lock()) waiter->OnRoom();
  }
}

}  // namespace catamaran::broker
