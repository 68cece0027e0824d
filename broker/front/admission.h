// Limits what all calls together can use: bytes of requests, calls, streams and connections.
//
// Overload stays where it arises. Writes can fill the limit in bytes, but reads and control
// requests (heartbeats, commits, metadata, administration) each have a reserve beside it. Work that
// can wait, such as a stream or a connection of a Kafka client, takes its turn in one queue.
//
// Large writes and large answers each have a limit of their own, and count toward no other limit in
// bytes. So usual work never waits for them.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/budget.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "base/stripes.h"
#include "broker/methods/call.h"
#include "broker/methods/methods.h"
#include "broker/metrics/metrics.h"

namespace catamaran::broker {

// When there is no room, answers that clients haven't read for this long are dropped. So a client
// that sends requests and doesn't read can't lock out the others.
inline constexpr Duration kAnswerTakenWithin = std::chrono::seconds(10);

// The reserves, as divisors of the limits. The control reserve applies to bytes, calls and
// connections, and the read reserve to bytes.
inline constexpr int64_t kControlReservePart = 8;
inline constexpr int64_t kReadingReservePart = 4;

// How large a request is: its bytes, and the memory that it takes once it's decoded.
struct RequestSize {
  // Small parts grow: a record of 20 bytes takes 150 in memory, and an empty one 100 instead of 2.
  // Requests of records that hold something stay within this.
  static constexpr int64_t kDecodedPerByte = 8;

  int64_t bytes = 0;
  int64_t decoded_bytes = 0;

  // The size that counts toward all limits in bytes. So decoded requests take at most
  // kDecodedPerByte times any of these limits.
  int64_t counted() const { return std::max(bytes, decoded_bytes / kDecodedPerByte); }
};

struct AdmissionOptions {
  // One message, until RaiseMessageBytes(). A larger one is REQUEST_TOO_LARGE.
  size_t message_bytes_max = 16u << 20;
  size_t raised_message_bytes_max = 0;  // the most that it can be raised to
  // A write or a read of more bytes is large, once that limit has been raised.
  int64_t usual_bytes_max = 16 << 20;
  // Bytes of requests in progress, of calls and streams together. Past them calls are refused
  // (OVERLOADED) and streams aren't read from: what exceeds the limit is at most the message that
  // each open stream had begun to send.
  int64_t inflight_bytes_max = 256 << 20;
  int64_t connection_inflight_bytes_max = 64 << 20;
  // Calls and streams at the same time.
  int32_t calls_max = 50'000;
  int32_t streams_max = 10'000;
  // Connections with a call or a stream.
  int32_t connections_max = 10'000;
  // Until Open() only calls about the quorum are served; all others get LEADER_UNKNOWN.
  bool closed_at_first = false;
  std::shared_ptr<BudgetBook> budgets = std::make_shared<BudgetBook>();
};

// A connection, and the principal in whose budgets its work counts. A connection with several
// principals counts as one for each.
struct Sender {
  Sender(const char* peer) : key(peer) {}  // NOLINT(google-explicit-constructor)
  Sender(const std::string& peer,
         const std::string& principal = "")  // NOLINT(google-explicit-constructor)
      : key(principal.empty() ? peer : peer + principal), owner(principal) {}

  std::string key;
  std::string owner;  // empty: none
};

// The limits above that can change at run time.
enum class CallLimit : uint8_t { kCalls, kStreams, kConnections };

// Thread-safe. All fronts of a broker share one Admission, and so does every call that it has
// admitted.
//
// Far from all limits, and while nobody waits, a small request takes only the lock of its
// connection's stripe. Near a limit, mu_ makes each check one step with its accounting.
class Admission : public std::enable_shared_from_this<Admission> {
 public:
  Admission(const AdmissionOptions& options, Counters* counters, Clock* clock)
      : options_(options),
        counters_(counters),
        clock_(clock),
        state_(options.closed_at_first ? State::kStarting : State::kOpen),
        message_bytes_max_(options.message_bytes_max),
        calls_max_(options.calls_max),
        streams_max_(options.streams_max),
        connections_max_(options.connections_max) {}

  // The metadata is loaded: every call is served from now on.
  void Open() {
    State starting = State::kStarting;
    state_.compare_exchange_strong(starting, State::kOpen);
  }
  // The cluster has removed this broker, and its metadata is out of date: from now on only calls
  // about the quorum are served, and all other new calls get LEADER_UNKNOWN.
  void Leave() { state_.store(State::kLeft); }
  // kLeaderUnknown before Open() and after Leave().
  absl::Status CheckOpen() const;

  // Changes a limit. Calls, streams and connections above the new limit continue.
  void SetLimit(CallLimit limit, int32_t value);
  // Makes room for large batches, or with 0 takes it back. What a message can grow to
  // by decoding rises only by as much.
  void RaiseMessageBytes(size_t bytes_max) {
    message_bytes_max_ = std::max(bytes_max, options_.message_bytes_max);
    if (bytes_max > 0) expects_large_ = true;
  }

  // What a call holds until it is destroyed.
  class Ticket {
   public:
    Ticket() = default;
    Ticket(Ticket&& other) noexcept { *this = std::move(other); }
    Ticket& operator=(Ticket&& other) noexcept {
      std::swap(admission_, other.admission_);
      std::swap(peer_, other.peer_);
      std::swap(bytes_, other.bytes_);
      std::swap(work_, other.work_);
      std::swap(stream_, other.stream_);
      std::swap(large_, other.large_);
      return *this;
    }
    ~Ticket() {
      if (admission_ != nullptr) admission_->Release(*this);
    }
    explicit operator bool() const { return admission_ != nullptr; }

   private:
    friend class Admission;
    std::shared_ptr<Admission> admission_;
    std::string peer_;
    int64_t bytes_ = 0;
    Work work_ = Work::kControl;
    bool stream_ = false;
    bool large_ = false;
  };

  // What must be there before a call can be served.
  enum class Needs : uint8_t { kNothing, kMetadata };
  // kRequestTooLarge, kOverloaded when a limit is reached, kLeaderUnknown before Open() and after
  // Leave().
  absl::StatusOr<Ticket> AdmitCall(const Sender& peer, const RequestSize& size, Work work,
                                   Needs needs = Needs::kMetadata);
  absl::StatusOr<Ticket> AdmitStream(const Sender& peer);
  // Returns kRequestTooLarge if the request must not be decoded.
  absl::Status CheckSize(const RequestSize& size) const;

  // Counts `bytes` of a stream's message until the credit is destroyed. Never refuses, since the
  // bytes have already arrived.
  StreamCredit Account(const Sender& peer, int64_t bytes, Work work = Work::kWriting);
  // An answer on its way, until the client has taken it.
  class Untaken {
   public:
    virtual ~Untaken() = default;
    virtual void GiveUp() = 0;  // any thread, outside of every lock of ours
  };
  // Like Account, for an answer that is about to be sent. Returns kOverloaded if the connection, or
  // all connections together, have too many unsent bytes, as when a client never reads. One answer
  // always fits.
  absl::StatusOr<StreamCredit> AdmitAnswer(const Sender& peer, int64_t bytes, Work work,
                                           const std::weak_ptr<Untaken>& answer);

  // A waiter is called once when its turn has come, on any thread, outside of every lock of ours.
  class Waiter {
   public:
    virtual ~Waiter() = default;
    virtual void OnTurn(Ticket ticket) = 0;  // a stream gets an empty one
  };
  // For a request that is in memory already: it's admitted while the bytes in progress are below
  // their limits. An empty ticket: `waiter` gets the real one later. kLeaderUnknown as above.
  absl::StatusOr<Ticket> AdmitInTurn(const Sender& peer, int64_t bytes, Work work,
                                     const std::weak_ptr<Waiter>& waiter);
  // Whether a writing stream of `peer` can be read from. If not, `waiter` is called when it can.
  bool MayRead(const Sender& peer, const std::weak_ptr<Waiter>& waiter);
  // Ends the calls whose answers have waited too long: those of all connections if the total has no
  // room for `bytes` more, or only those of the peer's connection or owner if that has none.
  void MakeRoom(const Sender& peer, int64_t bytes, Work work);

  const AdmissionOptions& options() const { return options_; }
  size_t message_bytes_max() const { return message_bytes_max_.load(std::memory_order_relaxed); }
  bool IsLarge(int64_t bytes, Work work) const {
    return bytes > options_.usual_bytes_max && work != Work::kControl && expects_large_;
  }

  int64_t calls() const { return calls_.load(std::memory_order_relaxed); }

 private:
  enum class State : uint8_t { kStarting, kOpen, kLeft };
  struct Waiting {
    uint64_t number = 0;  // in the order of arrival
    Sender peer;
    std::optional<int64_t> bytes;  // of a request; none: a stream
    Work work = Work::kWriting;
    std::weak_ptr<Waiter> waiter;
  };
  struct Connection {
    std::string owner;
    int64_t calls = 0;  // streams too
    int64_t bytes = 0;
    int64_t credits = 0;
  };
  struct Answer {
    MonotonicTime sent;
    MonotonicTime due;  // a large one has more time
    Sender peer;
    std::weak_ptr<Untaken> call;
  };
  // The connections whose keys have one hash.
  struct Stripe {
    Mutex mu;  // taken after mu_
    std::map<std::string, Connection> connections ABSL_GUARDED_BY(mu);
    std::map<uint64_t, Answer> untaken ABSL_GUARDED_BY(mu);  // by age
    uint64_t last_answer ABSL_GUARDED_BY(mu) = 0;
  };
  // What a ticket or a credit adds to the accounts. Its release adds the opposite.
  struct Held {
    int64_t bytes = 0;
    Work work = Work::kControl;
    int64_t calls = 0;
    int64_t streams = 0;
    int64_t credits = 0;
    bool large = false;
  };
  // The limit that is reached.
  enum class Lack : uint8_t {
    kNone,
    kBytes,
    kLargeBytes,
    kConnectionBytes,
    kCalls,
    kConnections,
    kOwnBytes,
    kOwnCalls,
    kOwnConnections
  };
  static bool IsOwn(Lack lack) { return lack >= Lack::kOwnBytes; }
  using Turns = std::vector<std::pair<std::shared_ptr<Waiter>, Ticket>>;

  Stripe& StripeOf(const std::string& key) const;
  // nullopt: it has no ticket and no credit.
  std::optional<int64_t> BytesOfConnection(const std::string& key) const;
  // Whether a call of so many bytes fits, whatever the other threads admit at the same time.
  bool IsFarFromLimits(const Sender& peer, int64_t bytes) const;
  Lack LackOfBytes(const Sender& peer, int64_t bytes, Work work) const;
  Lack LackOfCalls(const Sender& peer, Work work) const;
  Lack LackOf(const Sender& peer, std::optional<int64_t> bytes, Work work) const;
  absl::Status Refusal(Lack lack, const Sender& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Queues `waiter` and returns true, unless the work can begin now.
  bool MustWait(const Sender& peer, std::optional<int64_t> bytes, Work work,
                const std::weak_ptr<Waiter>& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Returns the connection's owner. `owner` is for a new connection.
  std::string Change(const std::string& key, const std::string& owner, const Held& change);
  Ticket TakeTicket(const Sender& peer, int64_t bytes, Work work, bool stream);
  // `answer`: null unless the bytes are one.
  StreamCredit TakeCredit(const Sender& peer, int64_t bytes, Work work,
                          const std::weak_ptr<Untaken>* answer);
  void Release(const Ticket& ticket);
  // Adds a negative change, and lets those go on who have waited for that.
  void Free(const std::string& key, const Held& change);
  Turns OnFreed(const std::string& key, const std::string& owner)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::deque<Waiting>& QueueOf(std::optional<int64_t> bytes, Work work)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::deque<Waiting>* NextQueue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Turns NextTurns() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  static void Tell(Turns turns);
  absl::Status Overloaded(const char* what, int64_t limit);

  const AdmissionOptions options_;
  Counters* const counters_;
  Clock* const clock_;
  const LedgerRef own_bytes_ =
      options_.budgets->Open(BudgetKind::kRequestBytes, options_.inflight_bytes_max);
  const LedgerRef own_calls_ = options_.budgets->Open(BudgetKind::kCalls, options_.calls_max);
  const LedgerRef own_streams_ = options_.budgets->Open(BudgetKind::kStreams, options_.streams_max);
  const LedgerRef own_connections_ =
      options_.budgets->Open(BudgetKind::kBusyConnections, options_.connections_max);
  std::atomic<State> state_;
  std::atomic<size_t> message_bytes_max_;
  std::atomic<bool> expects_large_{false};  // it stays, since stored batches do
  std::atomic<int32_t> calls_max_;
  std::atomic<int32_t> streams_max_;
  std::atomic<int32_t> connections_max_;

  mutable Stripes<Stripe> stripes_;
  // The sums of all stripes.
  std::atomic<int64_t> calls_{0};  // streams too
  std::atomic<int64_t> streams_{0};
  std::atomic<int64_t> connections_{0};
  std::atomic<int64_t> bytes_{0};
  std::array<std::atomic<int64_t>, kWorks> bytes_of_ = {};        // parts of bytes_
  std::array<std::atomic<int64_t>, kWorks> large_bytes_of_ = {};  // beside bytes_
  // A waiter counts here before it looks at the accounts, and a release looks here after it has
  // changed them. So one of the two sees the other.
  std::atomic<int64_t> waiting_{0};

  Mutex mu_;
  // Invariant: the first waiter of each queue lacks something that a release gives back. The
  // second half has the large requests.
  std::array<std::deque<Waiting>, 2 * kWorks> queues_ ABSL_GUARDED_BY(mu_);
  // The waiters that need room in their owner's budgets, by owner, so that they delay no other
  // owner. No queue is empty.
  std::map<std::string, std::deque<Waiting>> over_budget_ ABSL_GUARDED_BY(mu_);
  // The waiters for their connection's own limit, by its key.
  std::map<std::string, std::vector<Waiting>> over_connection_ ABSL_GUARDED_BY(mu_);
  uint64_t waiters_ ABSL_GUARDED_BY(mu_) = 0;  // the number queued so far
};

}  // namespace catamaran::broker
