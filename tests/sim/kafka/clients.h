// The Kafka clients of one seed: a producer and the members of a group, or none (KafkaPlan).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/sim/kafka/commit_history.h"
#include "tests/sim/sim_clients.h"

namespace catamaran::sim {

class KafkaClient;
class KafkaProducer;

class KafkaClients {
 public:
  explicit KafkaClients(const ClientWorld& world);
  ~KafkaClients();

  std::vector<std::string> hosts() const;
  // The producer adds no more records, and no member restarts.
  void Settle();
  bool has_sent_all() const;
  // A partition whose end the group hasn't committed. Empty: there is none.
  std::string Unread(const SimConsumer::Ends& ends) const;
  void Stop();

 private:
  CommitHistory commits_;
  std::vector<std::unique_ptr<KafkaClient>> all_;
  const KafkaProducer* producer_ = nullptr;
};

}  // namespace catamaran::sim
