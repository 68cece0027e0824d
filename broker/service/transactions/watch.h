// Watches the transactions that are open in this broker's partitions and groups. It asks their
// coordinators about them, and aborts those that no coordinator will ever end.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "base/mutex.h"
#include "broker/service/transactions/manager.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker {

// The time between rounds. The watch asks about a transaction that is open in two rounds.
inline constexpr Duration kInquiryInterval = std::chrono::seconds(2);
inline constexpr size_t kInquiriesPerCallMax = 10'000;

// Thread-safe.
class TransactionWatch : public std::enable_shared_from_this<TransactionWatch> {
 public:
  // `context` must outlive its calls.
  TransactionWatch(const ServiceContext* context, std::shared_ptr<TransactionManager> manager)
      : context_(context), manager_(std::move(manager)) {}

  // Runs rounds until Stop().
  void Start();
  void Stop() { stopped_ = true; }
  OpenTransactionStats stats() const;

 private:
  // One transaction at one participant.
  struct Sighting {
    Participant participant;
    ProducerPair producer;
    Offset first_offset{0};       // in a partition
    LeaderEpoch leader_epoch{0};  // in a partition
    TransactionNumber number{0};  // in a group
    auto operator<=>(const Sighting&) const = default;
  };

  void Look();
  void OnSeen(const std::vector<Sighting>& open);
  void Ask(PartitionIndex coordinator, std::vector<Sighting> open);
  void NoteAges(const std::vector<Sighting>& open, const std::vector<Duration>& ages);
  void AbortOrphan(const Sighting& orphan);

  const ServiceContext* const context_;
  const std::shared_ptr<TransactionManager> manager_;
  std::atomic<bool> stopped_{false};
  mutable Mutex mu_;
  // Those of the last round, with the earliest time at which each is known to have been open.
  std::map<Sighting, MonotonicTime> open_since_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
