// Watches the transactions that are open in this broker's partitions and groups. It asks their
// coordinators about them, and aborts those that no coordinator will ever end.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "base/mutex.h"
#include "broker/service/transactions/network.h"

namespace catamaran::broker {

// A transaction is asked about if it's open in two rounds.
inline constexpr Duration kInquiryInterval = std::chrono::seconds(2);
inline constexpr size_t kInquiriesPerCallMax = 10'000;

// Thread-safe.
class TransactionWatch : public std::enable_shared_from_this<TransactionWatch> {
 public:
  // `context` must outlive its calls.
  TransactionWatch(const ServiceContext* context, std::shared_ptr<TransactionNetwork> network)
      : context_(context), network_(std::move(network)) {}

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
    LeaderEpoch leader_epoch{0};  // the same
    TransactionNumber number{0};  // in a group
    auto operator<=>(const Sighting&) const = default;
  };

  void Look();
  void OnSeen(const std::vector<Sighting>& open);
  void Ask(PartitionIndex coordinator, std::vector<Sighting> open);
  void AbortOrphan(const Sighting& orphan);

  const ServiceContext* const context_;
  const std::shared_ptr<TransactionNetwork> network_;
  std::atomic<bool> stopped_{false};
  mutable Mutex mu_;
  std::map<Sighting, MonotonicTime> first_seen_ ABSL_GUARDED_BY(mu_);  // those of the last round
};

}  // namespace catamaran::broker
