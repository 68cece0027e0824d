// A transactional producer of Kafka's protocol after KIP-890. It commits, aborts, and leaves
// transactions open past their timeout. After any error it starts again, which aborts.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "tests/sim/kafka/client.h"
#include "tests/sim/queues/chronicle.h"

namespace catamaran::sim::queues {

class Writer final : public KafkaClient {
 public:
  // `chronicle` must outlive it.
  explicit Writer(Chronicle* chronicle);
  ~Writer() override { Stop(); }

 private:
  void Tick() override;
  // `done` gets the response, and returns its error.
  template <class Request, class Done>
  void Ask(int32_t broker, Request request, Done done);
  void Init();
  void Produce();
  void End();

  Chronicle& chronicle_;
  bool is_asking_ = false;
  MonotonicTime wake_at_;
  std::optional<int32_t> coordinator_;
  std::optional<ProducerPair> pair_;
  std::map<TopicPartitionId, int32_t> sequences_;
  std::vector<Job*> written_;  // by the open transaction
};

}  // namespace catamaran::sim::queues
