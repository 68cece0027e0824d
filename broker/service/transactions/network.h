// Connects this broker's transaction coordinators, partitions and groups with those of the others.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/coordinator/group_coordinators.h"
#include "broker/coordinator/transaction_coordinators.h"
#include "broker/service/transactions/peer.h"
#include "broker/service/transactions/permits.h"

namespace catamaran::broker {

struct TransactionNetworkOptions {
  const ServiceContext* context = nullptr;  // must outlive the network's calls
  Executor* executor = nullptr;             // runs the coordinators
  std::shared_ptr<GroupCoordinators> groups;
  // Empty: this broker can't call others.
  std::function<std::shared_ptr<TransactionPeer>(BrokerId)> reach;
  std::function<void(const std::string&)> warn;  // thread-safe; can be empty
  std::shared_ptr<const ClockWatch> clocks;
  TransactionOptions limits;
};

// Thread-safe. It's also this broker's side of TransactionPeer (here.cc).
class TransactionNetwork final : public TransactionPeer,
                                 public std::enable_shared_from_this<TransactionNetwork> {
 public:
  static std::shared_ptr<TransactionNetwork> Create(TransactionNetworkOptions options);
  explicit TransactionNetwork(TransactionNetworkOptions options)
      : options_(std::move(options)), context_(options_.context) {}

  void Start() { coordinators_->Start(); }
  void Stop(absl::AnyInvocable<void()> done);
  void Warn(const std::string& text) const {
    if (options_.warn) options_.warn(text);
  }

  // A broker that can't be called, such as kNoBroker, is replaced with this one, which refuses.
  std::shared_ptr<TransactionPeer> Peer(BrokerId broker);
  std::shared_ptr<TransactionPeer> PeerOfCoordinator(PartitionIndex partition);
  // See Transactions::Write.
  void Spread(TransactionPart whole, Reply<std::vector<Offset>> reply);
  // To a partition that this broker leads.
  void AppendMarker(const PartitionAddress& address, const Marker& marker,
                    std::optional<Offset> orphan_at, ProduceReply reply);

  void Permit(PermitCommand command) override;
  void Inquire(PartitionIndex coordinator, InquireCommand command) override;
  void AbortProducer(ProducerPair producer, Reply<bool> reply) override;
  void WritePart(TransactionPart part, Reply<std::vector<Offset>> reply) override;
  void WriteMarkers(MarkerOrder order, Reply<std::set<Participant>> reply) override;

  TransactionCoordinators& coordinators() { return *coordinators_; }
  GroupCoordinators& groups() { return *options_.groups; }
  Permits& permits() { return permits_; }

 private:
  void Deliver(const std::string& id, const MarkerOrder& order);
  void SpreadWith(BrokerId group_coordinator, TransactionPart whole,
                  Reply<std::vector<Offset>> reply);

  const TransactionNetworkOptions options_;
  const ServiceContext* const context_;
  std::shared_ptr<TransactionCoordinators> coordinators_;  // set by Create
  Permits permits_;
  std::atomic<bool> stopped_{false};
};

}  // namespace catamaran::broker
