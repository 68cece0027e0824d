// The base of Receive and Pull: acquires records from the leaders of a queue's partitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/queue/service/leader_turns.h"
#include "broker/queue/service/receipt.h"
#include "broker/queue/service/routes.h"
#include "broker/queue/service/settlements.h"
#include "broker/queue/service/workers.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

inline constexpr int32_t kDeliveriesMax = 10'000;  // the largest credit or Pull
// A message takes no more deliveries once it has this many bytes.
inline constexpr size_t kDeliveriesBytes = 1 << 20;

// Post() can be called on any thread; everything else runs on one shard. A timer keeps the object
// alive while it has work. `context` must outlive the object.
class Acquirer : public std::enable_shared_from_this<Acquirer> {
 public:
  virtual ~Acquirer() = default;

 protected:
  Acquirer(const ServiceContext* context, Caller caller);

  // Called after every event. Returns when it must be called again, or kNever.
  virtual MonotonicTime Advance(MonotonicTime now) = 0;
  // Whether the worker takes a delivery of about `bytes`. If not, the record is returned.
  virtual bool HasRoomFor(size_t bytes) const = 0;
  virtual void OnDelivery(MonotonicTime now, const Receipt& receipt, worker::Delivery delivery,
                          size_t bytes) = 0;
  virtual void OnDeleted(worker::DeletedRecords deleted) = 0;

  // Runs `event` on the shard, and then Advance().
  void Post(Task event);
  absl::Status Open(const std::string& queue, const std::vector<std::string>& topics);
  // Follows the metadata, and starts and cancels requests. Only between Open() and Close().
  void Ask(MonotonicTime now, Demand demand);
  // Cancels all requests. No deliveries follow.
  void Close();
  // Settles with the broker's own rights, and ignores the outcomes.
  void SettleForWorker(Settlements settlements);
  // Likewise, but calls `then` on the shard with the outcome of each.
  void SettleForWorker(Settlements settlements, Outcomes outcomes,
                       absl::AnyInvocable<void(const std::vector<absl::Status>&)> then);
  absl::Status CheckRights() const;

  const std::string& queue() const { return queue_; }
  // Null until the topics are found.
  const QueueRoutes* routes() const { return routes_.has_value() ? &*routes_ : nullptr; }
  const LeaderTurns& turns() const { return turns_; }
  // The error that has ended all deliveries, or OK.
  const absl::Status& failure() const { return failure_; }
  Duration lock_duration() const { return lock_duration_; }  // in the last answer
  // If a record crashes its worker, the worker's other records fail, too. So a last attempt should
  // be delivered alone.
  bool IsLastRetry(const worker::Delivery& delivery) const {
    return delivery.record.delivery_count >= std::max(routes_->attempts_max, 2);
  }
  // Whether a request or a SettleForWorker() has no answer yet.
  bool is_busy() const { return !requests_.empty() || settling_ > 0; }

  const ServiceContext* const context_;
  const Caller caller_;

 private:
  enum class Refresh : uint8_t { kNotAsked, kAsked, kConfirmed, kUnconfirmed };

  void Step();
  void FollowMetadata();
  void Send(LeaderTurns::Ask ask);
  void OnAnswer(uint64_t id, BrokerId leader, Holder holder, absl::StatusOr<AcquireAnswer> answer);
  void FailIfPermanent(const absl::Status& status);
  void Deliver(MonotonicTime now, Holder holder, bool is_wanted, AcquiredPartition part,
               Settlements* returned);

  Executor* const executor_;
  std::string queue_;
  std::vector<std::string> named_topics_;
  std::optional<MetadataRevision> revision_;  // of the metadata that was last applied
  Refresh refresh_ = Refresh::kNotAsked;
  std::optional<QueueRoutes> routes_;
  LeaderTurns turns_;
  std::map<uint64_t, std::shared_ptr<CallCancellation>> requests_;  // also cancelled ones
  int settling_ = 0;
  Duration lock_duration_{0};
  absl::Status failure_;
  TimerId timer_ = kNoTimer;
  MonotonicTime wake_at_ = kNever;
};

}  // namespace catamaran::broker
