// The decisions of a queue's consumer: which broker has its stream, the credit, and when
// settlements are sent, repeated and given up. No threads, clock or sockets. One owner.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "client/member/backoff.h"
#include "client/queue.h"

namespace catamaran::client::core {

struct Settlement {
  // The numbers of the API.
  enum class Kind : uint8_t { kAccept = 1, kRelease, kReject, kExtend, kReturn };
  std::string receipt;
  Kind kind = Kind::kAccept;
  std::optional<Duration> duration = std::nullopt;
  std::string reason = {};
};

// Messages of the client on the stream.
struct OpenQueue {
  std::string address;  // of a new stream; the previous one has ended
  int32_t credit = 0;
  std::vector<std::pair<std::string, Duration>> held = {};  // receipts, and how long ago they came
};
struct QueueCredit {
  int32_t records = 0;
};
struct QueueSettle {
  int64_t settle_id = 0;
  std::vector<Settlement> settlements;
};
struct HalfCloseQueue {};
struct CancelQueue {};
using QueueRequest = std::variant<OpenQueue, QueueCredit, QueueSettle, HalfCloseQueue, CancelQueue>;

// What happens on the stream. Each OpenQueue is followed by exactly one QueueEnded.
struct QueueAlive {
  Duration interval{0};
  absl::Status delay = {};
};
struct QueueDelivered {
  std::vector<QueueRecord> records;
};
struct QueueSettled {
  int64_t settle_id = 0;
  std::map<size_t, absl::Status> failures = {};  // by index
};
struct QueueDeleted {
  TopicPartition partition;
  Offset before{0};
  int64_t records = 0;
};
struct QueueLost {
  std::vector<std::string> receipts;
};
struct QueueBrokers {
  std::vector<std::string> addresses;
};
struct QueueEnded {
  absl::Status status;
};
using QueueEvent = std::variant<QueueAlive, QueueDelivered, QueueSettled, QueueDeleted, QueueLost,
                                QueueBrokers, QueueEnded>;

class QueueCore {
 public:
  using Ticket = int64_t;
  struct Output {
    std::vector<QueueRequest> requests;                    // send them in this order
    std::vector<std::pair<Ticket, absl::Status>> results;  // one for each ticket
    std::vector<std::string> warnings;
    bool has_losses = false;  // a flag of LossOf was set
    MonotonicTime wake_at = kNever;
  };

  static constexpr size_t kSettlementsPerMessageMax = 1'000;
  static constexpr size_t kReasonBytesMax = 256;
  // A broker that is missing for a shorter time isn't worth a warning.
  static constexpr Duration kOutageWarningAfter = std::chrono::seconds(2);

  QueueCore(const ClientOptions& client, const QueueConsumerOptions& options, Random random);

  // Call Advance after each of the next five methods, and at Output::wake_at.
  void OnEvent(QueueEvent event, MonotonicTime now);
  // Hands the next record to the application.
  std::optional<QueueRecord> Take(MonotonicTime now);
  Ticket Settle(Settlement settlement, MonotonicTime now);
  void Stop(MonotonicTime now);
  void Close(MonotonicTime now, MonotonicTime deadline);
  Output Advance(MonotonicTime now);

  bool has_records() const { return !untaken_.empty(); }
  // Whether the application has taken the record and not settled it.
  bool Holds(std::string_view receipt) const { return held_.contains(receipt); }
  // Becomes true when the record's lock is lost before it's settled. Requires Holds.
  std::shared_ptr<const bool> LossOf(std::string_view receipt) const {
    return held_.find(receipt)->second.is_lost;
  }
  bool is_stopped() const { return stopped_; }
  // It's closed or has failed, and has no stream.
  bool is_over() const { return is_done_ && stream_ == Stream::kNone; }
  const absl::Status& failure() const { return failure_; }
  const absl::Status& trouble() const { return trouble_; }
  int64_t deleted_records() const { return deleted_records_; }
  // The result of a settlement that wasn't sent before the end.
  absl::Status Refusal() const;

 private:
  enum class Stream : uint8_t { kNone, kOpening, kOpen, kHalfClosed, kCanceled };
  struct Untaken {
    QueueRecord record;
    MonotonicTime delivered_at;
  };
  struct Held {
    int64_t stream_number = 0;
    MonotonicTime delivered_at;
    std::shared_ptr<bool> is_lost;
  };
  struct Pending {
    Settlement settlement;
    MonotonicTime deadline;
    int doubts = 0;  // attempts that might have been stored
    int failures = 0;
    absl::Status last_error = {};
  };

  void On(QueueAlive& alive, MonotonicTime now);
  void On(QueueDelivered& delivered, MonotonicTime now);
  void On(QueueSettled& settled, MonotonicTime now);
  void On(QueueDeleted& deleted, MonotonicTime now);
  void On(QueueLost& lost, MonotonicTime now);
  void On(QueueBrokers& brokers, MonotonicTime now);
  void On(QueueEnded& ended, MonotonicTime now);

  bool IsFinal(const absl::Status& error) const;
  void ReturnUntaken(MonotonicTime now);
  void Lose(std::string_view receipt);
  void Finish(Ticket ticket, absl::Status result);
  // Ends a settlement without a confirmation. `refusal` counts if no attempt can have been stored.
  void GiveUp(Ticket ticket, const absl::Status& refusal);
  void ExpireSettlements(MonotonicTime now);
  void End();
  void Cancel();
  void WatchSilence(MonotonicTime now);
  void Open(MonotonicTime now);
  void Send(MonotonicTime now);
  int32_t Credit() const;
  Duration SilenceLimit() const;
  MonotonicTime WakeAt() const;
  bool is_listening() const { return stream_ != Stream::kNone && stream_ != Stream::kCanceled; }

  const ClientOptions client_;
  const QueueConsumerOptions options_;
  const BackoffOptions backoff_;
  Random random_;
  Output output_;

  // Brokers.
  std::vector<std::string> addresses_;  // bootstrap, then learned ones
  std::string address_;                 // of the last stream
  int failures_ = 0;                    // streams that have ended since the last `alive`
  int silences_ = 0;                    // since the last delivery or confirmation
  MonotonicTime open_at_;
  MonotonicTime warn_at_ = kNever;
  absl::Status trouble_;
  int64_t deleted_records_ = 0;

  // The stream.
  Stream stream_ = Stream::kNone;
  int64_t stream_number_ = 0;
  int32_t credit_ = 0;
  Duration interval_{0};
  MonotonicTime silent_at_;

  // Records.
  std::deque<Untaken> untaken_;
  std::map<std::string, Held, std::less<>> held_;  // by receipt
  int64_t held_of_stream_ = 0;
  int64_t taken_ = 0;

  // Settlements. A ticket that is no longer in pending_ is skipped in the other two.
  std::map<Ticket, Pending> pending_;                  // Invariant: the deadlines rise
  std::set<std::pair<MonotonicTime, Ticket>> unsent_;  // with the time at which each is due
  std::map<int64_t, std::vector<Ticket>> in_flight_;   // by settle id
  Ticket last_ticket_ = 0;
  int64_t last_settle_id_ = 0;

  bool stopped_ = false;
  MonotonicTime close_by_ = kNever;
  bool is_done_ = false;  // no further stream is opened
  absl::Status failure_;
};

}  // namespace catamaran::client::core
