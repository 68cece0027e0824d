// Writes to the `read` table in transactions of Kafka's protocol. It commits, aborts, and leaves
// them open past their timeout. After any error it starts again, which aborts.
#pragma once

#include <map>
#include <optional>

#include "tests/sim/kafka/client.h"
#include "tests/sim/tables/chronicle.h"

namespace catamaran::sim::tables {

class TransactionWriter final : public KafkaClient {
 public:
  // `chronicle` must outlive it.
  explicit TransactionWriter(Chronicle* chronicle);
  ~TransactionWriter() override { Stop(); }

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
  std::map<int32_t, int32_t> sequences_;  // of the open transaction, by partition
  std::map<int32_t, int64_t> ends_;       // of its records, likewise
};

}  // namespace catamaran::sim::tables
