// Writes into the chronicle what each broker is asked about the queue over gRPC, and what it
// answers. So the chronicle also has the deliveries and confirmations that the network loses.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/queues/chronicle.h"
#include "tests/sim/server_tap.h"

namespace catamaran::sim::queues {

class Wiretap final : public ServerTap {
 public:
  // `chronicle` must outlive it.
  explicit Wiretap(Chronicle* chronicle) : chronicle_(*chronicle) {}

  OnAnswer OnCall(Method method, std::string_view request) override;
  std::shared_ptr<StreamTap> OnStream(Method method) override;

 private:
  class Stream;
  template <class Message>
  using Repeated = google::protobuf::RepeatedPtrField<Message>;
  using Settlements = std::vector<Settlement*>;

  Delivery* OnDelivery(const v1::Delivery& delivery, const char* way, MonotonicTime asked_at);
  void OnAcquired(std::string_view response, MonotonicTime asked_at);
  Settlements OnSettle(const Repeated<v1::Settlement>& settlements);
  void OnSettled(const Settlements& settlements, const Repeated<v1::SettleFailure>& failures);
  OnAnswer OnStore(std::string_view request);

  Chronicle& chronicle_;
  std::map<std::string, Delivery*> by_receipt_;
  std::map<uint64_t, int32_t> leader_epochs_;          // by session
  std::map<TopicPartitionId, int32_t> loaded_epochs_;  // the highest that was confirmed
};

}  // namespace catamaran::sim::queues
