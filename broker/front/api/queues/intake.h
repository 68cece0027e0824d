// What Receive and Pull share: gets records from the leaders of a queue's partitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/front/api/api_context.h"
#include "broker/front/api/queues/leader_turns.h"
#include "broker/front/api/queues/receipt.h"
#include "broker/front/api/queues/routes.h"
#include "broker/front/api/queues/settlements.h"
#include "catamaran/v1/queue_service.pb.h"

namespace catamaran::broker {

inline constexpr int32_t kDeliveriesMax = 10'000;  // of a credit or a Pull
// A message takes no more deliveries once it has so many bytes.
inline constexpr size_t kDeliveriesBytes = 1 << 20;

// Post() can be called on any thread; everything else runs on one shard. A timer keeps it alive
// while it has work. `context` must outlive it.
class Intake : public std::enable_shared_from_this<Intake> {
 public:
  virtual ~Intake() = default;

 protected:
  Intake(const ApiContext* context, Caller caller);

  // After every event. Returns when it must be called again, or kNever.
  virtual MonotonicTime Advance(MonotonicTime now) = 0;
  // Whether it takes a delivery of about that size. If not, the record is returned.
  virtual bool HasRoomFor(size_t bytes) const = 0;
  virtual void OnDelivery(MonotonicTime now, const Receipt& receipt, v1::Delivery delivery,
                          size_t bytes) = 0;
  virtual void OnDeleted(v1::DeletedRecords deleted) = 0;

  // Runs `event` on the shard, and then Advance().
  void Post(Task event);
  absl::Status Open(const std::string& queue,
                    const google::protobuf::RepeatedPtrField<std::string>& topics);
  // Follows the metadata, and starts and cancels requests. Only between Open() and Close().
  void Ask(MonotonicTime now, Demand demand);
  // No deliveries follow.
  void Close();
  // In the broker's name, and without a look at the outcomes.
  void SettleForWorker(Settlements settlements);
  absl::Status CheckRights() const;

  const std::string& queue() const { return queue_; }
  // Null until the topics are found.
  const QueueRoutes* routes() const { return routes_.has_value() ? &*routes_ : nullptr; }
  const LeaderTurns& turns() const { return turns_; }
  // Why no more records can come.
  const absl::Status& failure() const { return failure_; }
  Duration lock_duration() const { return lock_duration_; }  // in the last answer
  // If a record crashes its worker, the others there fail, too. So a last attempt should go alone.
  bool IsLastRetry(const v1::Delivery& delivery) const {
    return delivery.delivery_count() >= std::max(routes_->attempts_max, 2);
  }
  // Whether a request or a SettleForWorker() has no answer yet.
  bool is_busy() const { return !requests_.empty() || settling_ > 0; }

  const ApiContext* const context_;
  const Caller caller_;

 private:
  enum class Refresh : uint8_t { kNotAsked, kAsked, kConfirmed, kUnconfirmed };

  void Step();
  void FollowMetadata();
  void Send(LeaderTurns::Ask ask);
  void OnAnswer(uint64_t id, BrokerId leader, Holder holder, absl::StatusOr<AcquireAnswer> answer);
  void NoteIfFinal(const absl::Status& status);
  void Deliver(MonotonicTime now, Holder holder, bool is_wanted, AcquiredPartition part,
               Settlements* returned);

  Executor* const executor_;
  std::string queue_;
  std::vector<std::string> named_topics_;
  std::optional<MetadataRevision> revision_;  // of the last look at the metadata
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
