// Runs this broker's transaction coordinators, and connects them and its partitions and groups with
// those of the other brokers.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/coordinator/group_coordinators.h"
#include "broker/coordinator/transaction_coordinators.h"
#include "broker/service/append.h"
#include "broker/service/service_context.h"
#include "broker/service/transactions/permits.h"

namespace catamaran::broker {

// The records of a partition that a transaction has processed.
struct ProcessedRange {
  TopicPartitionId partition;
  Offset first{-1};  // as in CommitTransaction::first_offsets
  StoredOffset next;
};

// The records and offsets of a call of Transact, or the part of them that one broker stores.
struct TransactionPart {
  struct Batch {
    TopicPartitionId partition;
    std::string bytes;
  };
  WriteTicket ticket;
  std::vector<Batch> batches;  // those of one partition are in order
  std::string group;           // empty: no offsets
  std::string member_id;
  int32_t member_epoch = 0;
  std::vector<ProcessedRange> processed;
  std::string owner = {};  // of the group, if it's new
};

// How long a participant has for its part of a writer's transaction.
inline constexpr Duration kWritePartTimeMax = std::chrono::seconds(10);
static_assert(kWritePartTimeMax < kWriteTimeout);

// Inquiries about the producers that one partition of __transaction_state coordinates.
struct Inquiries {
  PartitionIndex coordinator{0};
  std::vector<Inquiry> all;
  bool asks_undecided = false;  // as in InquireCommand
};

struct TransactionManagerOptions {
  const ServiceContext* context = nullptr;  // must outlive the manager's calls
  Executor* executor = nullptr;             // runs the coordinators,
  std::vector<Executor*> more_loops = {};   // together with these
  std::shared_ptr<GroupCoordinators> groups;
  std::function<void(const std::string&)> warn;  // thread-safe; can be empty
  std::shared_ptr<const ClockWatch> clocks;
  TransactionOptions limits;
};

// Thread-safe. Each method replies exactly once, on any thread. Its callers have checked all
// rights.
class TransactionManager : public std::enable_shared_from_this<TransactionManager> {
 public:
  static std::shared_ptr<TransactionManager> Create(TransactionManagerOptions options);
  explicit TransactionManager(TransactionManagerOptions options)
      : options_(std::move(options)), context_(options_.context) {}

  void Start() { coordinators_->Start(); }
  void Stop(absl::AnyInvocable<void()> done);
  void Warn(const std::string& text) const {
    if (options_.warn) options_.warn(text);
  }

  // The leader of a partition of __transaction_state, or kNoBroker.
  BrokerId LeaderOf(PartitionIndex coordinator) const;
  // Has each participant store its part of `whole`, and replies with each batch's base offset.
  void WriteParts(TransactionPart whole, Reply<std::vector<Offset>> reply);
  // Appends a marker to a partition that this broker leads.
  void AppendMarker(const PartitionAddress& address, const Marker& marker,
                    std::optional<Offset> orphan_at, ProduceReply reply);

  // These methods send the calls of peer_calls.h to `broker`. If `broker` isn't remote, this broker
  // serves or rejects the call.
  void Permit(BrokerId broker, PermitCommand command, Reply<TransactionNumber> reply);
  void Inquire(BrokerId broker, Inquiries inquiries, Reply<InquiryAnswer> reply);
  void AbortProducer(BrokerId broker, ProducerPair producer, Reply<bool> reply);
  // Replies with the base offset of each batch, once everything is stored.
  void WritePart(BrokerId broker, TransactionPart part, Reply<std::vector<Offset>> reply);
  // Replies with the participants that have their marker, within kMarkerAttemptMax.
  void WriteMarkers(BrokerId broker, MarkerOrder order, Reply<Participants> reply);

  TransactionCoordinators& coordinators() { return *coordinators_; }
  GroupCoordinators& groups() { return *options_.groups; }
  Permits& permits() { return permits_; }

 private:
  const Router& router() const { return context_->router; }
  void Deliver(const std::string& id, const MarkerOrder& order);
  void WritePartsWith(BrokerId group_coordinator, TransactionPart whole,
                      Reply<std::vector<Offset>> reply);

  const TransactionManagerOptions options_;
  const ServiceContext* const context_;
  std::shared_ptr<TransactionCoordinators> coordinators_;  // set by Create
  Permits permits_;
  std::atomic<bool> stopped_{false};
};

}  // namespace catamaran::broker
