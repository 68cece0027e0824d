// An idempotent Kafka producer with acks=all, and its load.
#pragma once

#include <list>
#include <map>
#include <string>
#include <vector>

#include "broker/kafka_wire/records.h"
#include "tests/sim/kafka/client.h"

namespace catamaran::sim {

// As Java's: five requests are in flight, batches that failed are sent again one at a time, and a
// gap in the sequence makes it raise its epoch. It never gives a batch up.
class KafkaProducer final : public KafkaClient {
 public:
  explicit KafkaProducer(const ClientWorld& world);

  bool idle() const;

 private:
  struct Batch {
    std::string bytes;
    std::vector<ValueId> values;
    size_t number = 0;  // counts the batches of its partition
    int32_t sequence = 0;
    bool was_sent = false;
    bool in_flight = false;
  };
  struct Queue {
    std::list<Batch> batches;  // until they are acknowledged
    size_t added = 0;
    int16_t epoch = 0;
    int32_t next_sequence = 0;
    int32_t broker = -1;  // of the batches in flight
    MonotonicTime retry_at;
  };
  struct Attempt {
    std::list<Batch>::iterator batch;
    bool is_oldest = false;  // all earlier batches were acknowledged when it was sent
  };
  using Attempts = std::map<Partition, Attempt>;

  void Tick() override;
  void AskForId();
  void AddBatch(const Partition& partition, const TopicPlan& topic);
  std::list<Batch>::iterator NextBatch(Queue* queue, int32_t broker);
  bool Produce(int32_t broker);
  void OnProduced(Attempts attempts, const kafka::ProduceResponse* response);
  void OnResult(const Partition& partition, const Attempt& attempt,
                const kafka::ProduceResponse::PartitionResponse& result);

  const Codec codec_;
  bool asks_id_ = false;
  ProducerId id_ = kNoProducerId;
  int64_t next_number_ = 0;
  std::map<Partition, Queue> queues_;
};

}  // namespace catamaran::sim
