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
  Turns turns;
  {
    MutexLock lock(&mu_);
    if (limit == CallLimit::kCalls) calls_max_ = value;
    if (limit == CallLimit::kStreams) streams_max_ = value;
    if (limit == CallLimit::kConnections) connections_max_ = value;
    own_calls_->SetLimit(calls_max_);
    own_streams_->SetLimit(streams_max_);
    own_connections_->SetLimit(connections_max_);
    turns = NextTurns();
  }
  Tell(std::move(turns));
}

absl::Status Admission::CheckOpen() const {
  const State state = state_.load(std::memory_order_acquire);
  if (state == State::kOpen) return absl::OkStatus();
  if (state == State::kLeft) {
    return MakeError(
        Reason::kLeaderUnknown,
        "This broker was removed from the cluster, or its metadata store failed, so its metadata "
        "is out of date. Send the request to another broker, and check the log of this one.");
  }
  return MakeError(
      Reason::kLeaderUnknown,
      "The broker is starting, and serves no clients yet. Retry after a short pause. Its /readyz "
      "and its log say what it's waiting for, and 'catamaran quorum status --stale' shows its "
      "quorum.");
}

absl::Status Admission::CheckSize(const RequestSize& size) const {
  const auto limit = static_cast<int64_t>(message_bytes_max());
  if (size.bytes > limit) {
    return MakeError(Reason::kRequestTooLarge,
                     absl::StrCat("The request has ", size.bytes, " bytes. The limit is ", limit,
                                  ". The request was rejected. Send smaller requests, or raise the "
                                  "broker's limits.request_bytes. For a large record, raise the "
                                  "cluster's limits.batch_bytes instead."),
                     {{"bytes", absl::StrCat(size.bytes)}, {"limit", absl::StrCat(limit)}});
  }
  const int64_t decoded_limit =
      limit + static_cast<int64_t>(options_.message_bytes_max) * (RequestSize::kDecodedPerByte - 1);
  if (size.decoded_bytes <= decoded_limit) return absl::OkStatus();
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

// ---- limits ----

Admission::Stripe& Admission::StripeOf(const std::string& key) const {
  return stripes_.Of(std::hash<std::string>()(key));
}

std::optional<int64_t> Admission::BytesOfConnection(const std::string& key) const {
  Stripe& stripe = StripeOf(key);
  MutexLock lock(&stripe.mu);
  const auto it = stripe.connections.find(key);
  return it == stripe.connections.end() ? std::nullopt : std::optional(it->second.bytes);
}

// The other half of each limit has room for so many calls that pass this check together.
bool Admission::IsFarFromLimits(const Sender& peer, int64_t bytes) const {
  constexpr int64_t kThreadsAtOnce = 128;
  const auto is_far = [](int64_t used, int64_t more, int64_t max) {
    return used <= max / 2 && more <= max / 2 / kThreadsAtOnce;
  };
  const auto is_own_far = [&](const Ledger& own, int64_t more) {
    return peer.owner.empty() || is_far(own.Used(peer.owner), more, own.budget());
  };
  return waiting_ == 0 && bytes <= options_.usual_bytes_max &&
         is_far(bytes_, bytes, options_.inflight_bytes_max) && is_far(calls_, 1, calls_max_) &&
         is_far(connections_, 1, connections_max_) &&
         is_far(BytesOfConnection(peer.key).value_or(0), bytes,
                options_.connection_inflight_bytes_max) &&
         is_own_far(*own_bytes_, bytes) && is_own_far(*own_calls_, 1) &&
         is_own_far(*own_connections_, 1);
}

// One request always fits, or a limit below the message size would always refuse it.
Admission::Lack Admission::LackOfBytes(const Sender& peer, int64_t bytes, Work work) const {
  const auto fits = [bytes](int64_t held, int64_t max) { return held == 0 || held + bytes <= max; };
  if (IsLarge(bytes, work)) {
    const int64_t held = large_bytes_of_[static_cast<size_t>(work)];
    return fits(held, options_.inflight_bytes_max) ? Lack::kNone : Lack::kLargeBytes;
  }
  const int64_t part = work == Work::kControl ? kControlReservePart : kReadingReservePart;
  const bool in_reserve = work != Work::kWriting && fits(bytes_of_[static_cast<size_t>(work)],
                                                         options_.inflight_bytes_max / part);
  if (in_reserve && work == Work::kControl) return Lack::kNone;
  if (!fits(BytesOfConnection(peer.key).value_or(0), options_.connection_inflight_bytes_max)) {
    return Lack::kConnectionBytes;
  }
  if (!fits(own_bytes_->Used(peer.owner), own_bytes_->budget())) return Lack::kOwnBytes;
  if (in_reserve) return Lack::kNone;
  // Reads and control requests that never end don't keep all writes out either.
  const bool is_first = bytes_of_[static_cast<size_t>(work)] == 0;
  return is_first || fits(bytes_, options_.inflight_bytes_max) ? Lack::kNone : Lack::kBytes;
}

Admission::Lack Admission::LackOfCalls(const Sender& peer, Work work) const {
  const auto with_reserve = [work](int64_t max) {
    return work == Work::kControl ? max + max / kControlReservePart : max;
  };
  const auto is_used_up = [&](const Ledger& own) {
    return own.Used(peer.owner) >= with_reserve(own.budget());
  };
  if (is_used_up(*own_calls_)) return Lack::kOwnCalls;
  const bool is_new = !BytesOfConnection(peer.key).has_value();
  if (is_new && is_used_up(*own_connections_)) return Lack::kOwnConnections;
  if (calls_ >= with_reserve(calls_max_)) return Lack::kCalls;
  return is_new && connections_ >= with_reserve(connections_max_) ? Lack::kConnections
                                                                  : Lack::kNone;
}

// Of work that takes its turn. Any room is enough, so that small requests don't overtake a large
// one forever. Large ones leave half of their limit to the calls that can't wait.
Admission::Lack Admission::LackOf(const Sender& peer, std::optional<int64_t> bytes,
                                  Work work) const {
  if (IsLarge(bytes.value_or(0), work)) {
    const bool has_room =
        large_bytes_of_[static_cast<size_t>(work)] <= options_.inflight_bytes_max / 2;
    return has_room ? LackOfCalls(peer, work) : Lack::kLargeBytes;
  }
  const Lack lack = LackOfBytes(peer, 1, work);
  return lack == Lack::kNone && bytes.has_value() ? LackOfCalls(peer, work) : lack;
}

absl::Status Admission::Refusal(Lack lack, const Sender& peer) {
  if (IsOwn(lack)) counters_->Add(Counter::kRpcRefusedOverload);
  switch (lack) {
    case Lack::kOwnBytes:
      return own_bytes_->Refusal(peer.owner);
    case Lack::kOwnCalls:
      return own_calls_->Refusal(peer.owner);
    case Lack::kOwnConnections:
      return own_connections_->Refusal(peer.owner);
    case Lack::kNone:
      break;
    case Lack::kBytes:
      return Overloaded("bytes of requests and answers in progress", options_.inflight_bytes_max);
    case Lack::kLargeBytes:
      return Overloaded("bytes of large batches in progress", options_.inflight_bytes_max);
    case Lack::kConnectionBytes:
      return Overloaded("bytes of one connection's requests and answers in progress",
                        options_.connection_inflight_bytes_max);
    case Lack::kCalls:
      return Overloaded("calls", calls_max_);
    case Lack::kConnections:
      return Overloaded("connections", connections_max_);
  }
  return absl::OkStatus();
}

// ---- work that is refused at a limit ----

absl::StatusOr<Admission::Ticket> Admission::AdmitCall(const Sender& peer, const RequestSize& size,
                                                       Work work, Needs needs) {
  if (needs == Needs::kMetadata) CATAMARAN_RETURN_IF_ERROR(CheckOpen());
  CATAMARAN_RETURN_IF_ERROR(CheckSize(size));
  if (IsFarFromLimits(peer, size.counted()))
    return TakeTicket(peer, size.counted(), work, /*stream=*/false);
  absl::Status refusal;
  {
    MutexLock lock(&mu_);
    const Lack lack = LackOfBytes(peer, size.counted(), work);
    refusal = Refusal(lack == Lack::kNone ? LackOfCalls(peer, work) : lack, peer);
    if (refusal.ok()) return TakeTicket(peer, size.counted(), work, /*stream=*/false);
  }
  MakeRoom(peer, size.counted(), work);
  return refusal;
}

// A stream has no bytes when it opens: it's just not read from until there is room.
absl::StatusOr<Admission::Ticket> Admission::AdmitStream(const Sender& peer) {
  CATAMARAN_RETURN_IF_ERROR(CheckOpen());
  MutexLock lock(&mu_);
  // Streams last, and would keep the reserve of short calls for themselves.
  CATAMARAN_RETURN_IF_ERROR(Refusal(LackOfCalls(peer, Work::kWriting), peer));
  CATAMARAN_RETURN_IF_ERROR(own_streams_->Check(peer.owner, 1));
  if (streams_ >= streams_max_) return Overloaded("streams", streams_max_);
  return TakeTicket(peer, 0, Work::kWriting, /*stream=*/true);
}

StreamCredit Admission::Account(const Sender& peer, int64_t bytes, Work work) {
  return TakeCredit(peer, bytes, work, nullptr);
}

absl::StatusOr<StreamCredit> Admission::AdmitAnswer(const Sender& peer, int64_t bytes, Work work,
                                                    const std::weak_ptr<Untaken>& answer) {
  if (IsFarFromLimits(peer, bytes)) return TakeCredit(peer, bytes, work, &answer);
  absl::Status refusal;
  {
    MutexLock lock(&mu_);
    const Lack lack = LackOfBytes(peer, bytes, work);
    if (lack == Lack::kNone) return TakeCredit(peer, bytes, work, &answer);
    refusal = IsOwn(lack) || lack == Lack::kLargeBytes ? Refusal(lack, peer)
              : lack == Lack::kBytes
                  ? Overloaded("bytes of answers that clients haven't received",
                               options_.inflight_bytes_max)
                  : Overloaded("bytes of answers that this connection hasn't received",
                               options_.connection_inflight_bytes_max);
  }
  MakeRoom(peer, bytes, work);
  return refusal;
}

void Admission::MakeRoom(const Sender& peer, int64_t bytes, Work work) {
  const MonotonicTime now = clock_->Now();
  const Lack lack = LackOfBytes(peer, bytes, work);
  if (lack == Lack::kNone) return;                                  // another limit was met
  if (lack == Lack::kLargeBytes && work == Work::kWriting) return;  // no answer is in its way
  std::vector<std::shared_ptr<Untaken>> stuck;
  for (Stripe& stripe : stripes_) {
    if (lack == Lack::kConnectionBytes && &stripe != &StripeOf(peer.key)) continue;
    MutexLock lock(&stripe.mu);
    for (const auto& [key, answer] : stripe.untaken) {
      if (now - answer.sent < kAnswerTakenWithin) break;
      if (now < answer.due) continue;
      if (lack == Lack::kConnectionBytes && answer.peer.key != peer.key) continue;
      if (IsOwn(lack) && answer.peer.owner != peer.owner) continue;
      if (auto call = answer.call.lock()) stuck.push_back(std::move(call));
    }
  }
  for (const auto& call : stuck) call->GiveUp();
}

// ---- work that takes its turn ----

std::deque<Admission::Waiting>& Admission::QueueOf(std::optional<int64_t> bytes, Work work) {
  return queues_[static_cast<size_t>(work) + (IsLarge(bytes.value_or(0), work) ? kWorks : 0)];
}

bool Admission::MustWait(const Sender& peer, std::optional<int64_t> bytes, Work work,
                         const std::weak_ptr<Waiter>& waiter) {
  std::deque<Waiting>& queue = QueueOf(bytes, work);
  ++waiting_;
  const Lack lack = LackOf(peer, bytes, work);
  // A stream's message needs no call, which is what the queue might be waiting for.
  if (lack == Lack::kNone && (queue.empty() || !bytes.has_value())) {
    --waiting_;
    return false;
  }
  if (lack == Lack::kConnectionBytes) {
    over_connection_[peer.key].push_back({++waiters_, peer, bytes, work, waiter});
  } else if (IsOwn(lack)) {
    over_budget_[peer.owner].push_back({++waiters_, peer, bytes, work, waiter});
  } else {
    queue.push_back({++waiters_, peer, bytes, work, waiter});
  }
  counters_->Change(Gauge::kAwaitingAdmission, 1);
  return true;
}

absl::StatusOr<Admission::Ticket> Admission::AdmitInTurn(const Sender& peer, int64_t bytes,
                                                         Work work,
                                                         const std::weak_ptr<Waiter>& waiter) {
  CATAMARAN_RETURN_IF_ERROR(CheckOpen());
  if (IsFarFromLimits(peer, bytes)) return TakeTicket(peer, bytes, work, /*stream=*/false);
  {
    MutexLock lock(&mu_);
    if (!MustWait(peer, bytes, work, waiter)) return TakeTicket(peer, bytes, work, false);
  }
  MakeRoom(peer, 1, work);
  return Ticket();
}

bool Admission::MayRead(const Sender& peer, const std::weak_ptr<Waiter>& waiter) {
  if (IsFarFromLimits(peer, 0)) return true;
  MutexLock lock(&mu_);
  return !MustWait(peer, std::nullopt, Work::kWriting, waiter);
}

// Of the waiters that can go on, the one that came first.
std::deque<Admission::Waiting>* Admission::NextQueue() {
  std::deque<Waiting>* next = nullptr;
  for (std::deque<Waiting>& queue : queues_) {
    for (; !queue.empty(); queue.pop_front()) {
      Waiting& first = queue.front();
      const Lack lack = LackOf(first.peer, first.bytes, first.work);
      if (lack == Lack::kConnectionBytes) {
        over_connection_[first.peer.key].push_back(std::move(first));
        continue;
      }
      if (IsOwn(lack)) {
        over_budget_[first.peer.owner].push_back(std::move(first));
        continue;
      }
      const bool goes = lack == Lack::kNone || first.waiter.expired();
      if (goes && (next == nullptr || first.number < next->front().number)) next = &queue;
      break;
    }
  }
  return next;
}

Admission::Turns Admission::NextTurns() {
  Turns turns;
  while (std::deque<Waiting>* const queue = NextQueue()) {
    const Waiting& next = queue->front();
    counters_->Change(Gauge::kAwaitingAdmission, -1);
    if (std::shared_ptr<Waiter> waiter = next.waiter.lock()) {
      turns.emplace_back(
          std::move(waiter),
          next.bytes ? TakeTicket(next.peer, *next.bytes, next.work, false) : Ticket());
    }
    queue->pop_front();
    --waiting_;
  }
  return turns;
}

void Admission::Tell(Turns turns) {
  for (auto& [waiter, ticket] : turns) waiter->OnTurn(std::move(ticket));
}

// ---- accounts ----

std::string Admission::Change(const std::string& key, const std::string& owner,
                              const Held& change) {
  Stripe& stripe = StripeOf(key);
  MutexLock lock(&stripe.mu);
  const auto [it, is_new] = stripe.connections.try_emplace(key, Connection{owner});
  Connection& connection = it->second;
  const int64_t large = change.large ? change.bytes : 0;
  const int64_t usual = change.bytes - large;
  connection.bytes += usual;
  connection.calls += change.calls;
  connection.credits += change.credits;
  const bool is_over = connection.calls == 0 && connection.credits == 0;
  const auto add = [&connection](std::atomic<int64_t>& sum, Ledger& own, int64_t amount) {
    if (amount == 0) return;
    sum += amount;
    own.Add(connection.owner, amount);
  };
  add(connections_, *own_connections_, int64_t{is_new} - int64_t{is_over});
  add(calls_, *own_calls_, change.calls);
  add(streams_, *own_streams_, change.streams);
  add(bytes_, *own_bytes_, usual);
  bytes_of_[static_cast<size_t>(change.work)] += usual;
  if (large != 0) large_bytes_of_[static_cast<size_t>(change.work)] += large;
  if (change.bytes != 0) counters_->Change(Gauge::kInflightBytes, change.bytes);
  if (change.calls != 0) counters_->Change(Gauge::kInflight, change.calls);
  if (change.streams != 0) counters_->Change(Gauge::kOpenStreams, change.streams);
  return is_over ? std::move(stripe.connections.extract(it).mapped().owner) : connection.owner;
}

Admission::Ticket Admission::TakeTicket(const Sender& peer, int64_t bytes, Work work, bool stream) {
  const bool large = IsLarge(bytes, work);
  Change(peer.key, peer.owner,
         {.bytes = bytes, .work = work, .calls = 1, .streams = stream ? 1 : 0, .large = large});
  if (stream) counters_->Add(Counter::kConnections);
  Ticket ticket;
  ticket.admission_ = shared_from_this();
  ticket.peer_ = peer.key;
  ticket.bytes_ = bytes;
  ticket.work_ = work;
  ticket.stream_ = stream;
  ticket.large_ = large;
  return ticket;
}

void Admission::Release(const Ticket& ticket) {
  Free(ticket.peer_, {.bytes = -ticket.bytes_,
                      .work = ticket.work_,
                      .calls = -1,
                      .streams = ticket.stream_ ? -1 : 0,
                      .large = ticket.large_});
}

StreamCredit Admission::TakeCredit(const Sender& peer, int64_t bytes, Work work,
                                   const std::weak_ptr<Untaken>* answer) {
  const bool large = IsLarge(bytes, work);
  Change(peer.key, peer.owner, {.bytes = bytes, .work = work, .credits = 1, .large = large});
  Stripe* const stripe = &StripeOf(peer.key);
  uint64_t number = 0;
  if (answer != nullptr) {
    MutexLock lock(&stripe->mu);
    number = ++stripe->last_answer;
    const MonotonicTime now = clock_->Now();
    const Duration time = kAnswerTakenWithin * (1 + (bytes - 1) / options_.usual_bytes_max);
    stripe->untaken.emplace(number, Answer{now, now + time, peer, *answer});
  }
  return StreamCredit(this, [self = shared_from_this(), stripe, key = peer.key, bytes, work, large,
                             number](const void*) {
    if (number != 0) {
      MutexLock lock(&stripe->mu);
      stripe->untaken.erase(number);
    }
    self->Free(key, {.bytes = -bytes, .work = work, .credits = -1, .large = large});
  });
}

void Admission::Free(const std::string& key, const Held& change) {
  const std::string owner = Change(key, "", change);
  if (waiting_ == 0) return;
  Turns turns;
  {
    MutexLock lock(&mu_);
    turns = OnFreed(key, owner);
  }
  Tell(std::move(turns));
}

Admission::Turns Admission::OnFreed(const std::string& key, const std::string& owner) {
  if (over_connection_.contains(key) &&
      BytesOfConnection(key).value_or(0) < options_.connection_inflight_bytes_max) {
    auto entry = over_connection_.extract(key);
    for (Waiting& waiting : entry.mapped()) {
      QueueOf(waiting.bytes, waiting.work).push_back(std::move(waiting));
    }
  }
  const auto own = over_budget_.find(owner);
  Turns turns = NextTurns();
  if (own == over_budget_.end()) return turns;
  // One at a time, since each can use up the room again.
  std::deque<Waiting>& waiting = own->second;
  while (!waiting.empty() &&
         !IsOwn(LackOf(waiting.front().peer, waiting.front().bytes, waiting.front().work))) {
    QueueOf(waiting.front().bytes, waiting.front().work).push_back(std::move(waiting.front()));
    waiting.pop_front();
    for (auto& turn : NextTurns()) turns.push_back(std::move(turn));
  }
  if (waiting.empty()) over_budget_.erase(own);
  return turns;
}

}  // namespace catamaran::broker
