#include "tests/sim/kafka/producer.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace catamaran::sim {
namespace {

constexpr size_t kKafkaInFlightMax = 5;
constexpr size_t kKafkaQueuedMax = 8;  // batches of a partition
constexpr Duration kKafkaRetryPause = std::chrono::milliseconds(100);
constexpr int32_t kKafkaProduceTimeoutMs = 2'000;

}  // namespace

KafkaProducer::KafkaProducer(const ClientWorld& world)
    : KafkaClient(world, "kafka-producer", std::chrono::milliseconds(200)),
      codec_(random_.OneIn(4) ? Codec::kLz4 : Codec::kNone) {}

bool KafkaProducer::idle() const {
  return id_ != kNoProducerId &&
         absl::c_all_of(queues_, [](const auto& each) { return each.second.batches.empty(); });
}

void KafkaProducer::Tick() {
  if (id_ == kNoProducerId) return AskForId();
  if (!settling_ && !leaders_.empty()) {
    const auto& [partition, leader] =
        *std::next(leaders_.begin(), random_.Between(0, std::ssize(leaders_) - 1));
    for (int64_t n = random_.Between(0, 3); n > 0; --n) AddBatch(partition, *leader.topic);
  }
  for (int32_t broker = 1; broker <= world_.plan->brokers; ++broker) {
    while (InFlight({broker}) < kKafkaInFlightMax && Produce(broker)) {
    }
  }
}

void KafkaProducer::AskForId() {
  if (std::exchange(asks_id_, true)) return;
  Call({AnyBroker()}, kafka::InitProducerIdRequest(),
       [this](const kafka::InitProducerIdResponse* response) {
         asks_id_ = false;
         if (response == nullptr) return;
         if (response->error_code != kafka::ErrorCode::kNone) {
           return Retry(response->error_code, "InitProducerId");
         }
         id_ = ProducerId(response->producer_id);
       });
}

void KafkaProducer::AddBatch(const Partition& partition, const TopicPlan& topic) {
  Queue& queue = queues_[partition];
  if (queue.batches.size() >= kKafkaQueuedMax) return;
  Batch batch{.number = queue.added++, .sequence = queue.next_sequence};
  BatchBuilder builder({.codec = codec_});
  for (int64_t n = random_.Between(1, 4); n > 0; --n) {
    const ValueId id{static_cast<int32_t>(world_.plan->producers.size()), next_number_++};
    // The history expects each key in one partition.
    const std::string key =
        absl::StrCat("kafka", partition.partition.value(), ".", random_.Below(4));
    builder.Add(node_.clock().WallNow(), key, EncodeValue(id, random_.Below(200)));
    world_.history->OnSend(id, topic.name, /*ordered=*/true, key);
    batch.values.push_back(id);
    ++queue.next_sequence;
  }
  batch.bytes = *builder.Build();
  queue.batches.push_back(std::move(batch));
}

// The end of the queue, if nothing can be sent now.
std::list<KafkaProducer::Batch>::iterator KafkaProducer::NextBatch(Queue* queue, int32_t broker) {
  const auto none = queue->batches.end();
  const auto in_flight = [](const Batch& batch) { return batch.in_flight; };
  const auto next = absl::c_find_if_not(queue->batches, in_flight);
  if (next == none || Now() < queue->retry_at) return none;
  // A partition recognizes the retry of a batch only until it has stored five later ones.
  if (next->number >= queue->batches.front().number + kKafkaInFlightMax) return none;
  if (absl::c_none_of(queue->batches, in_flight)) return next;
  return next->was_sent || broker != queue->broker ? none : next;
}

// One request, with at most one batch of each partition. False: there was none.
bool KafkaProducer::Produce(int32_t broker) {
  kafka::ProduceRequest request{.acks = -1, .timeout_ms = kKafkaProduceTimeoutMs};
  Attempts attempts;
  for (auto& [partition, queue] : queues_) {
    if (leaders_.at(partition).broker != broker) continue;
    const auto batch = NextBatch(&queue, broker);
    if (batch == queue.batches.end()) continue;
    const bool is_oldest = batch == queue.batches.begin();
    if (batch->was_sent) Count("batch sent again");
    if (!is_oldest) Count("batches overlapped");
    Say(absl::StrCat("sends ", ToString(partition), " sequence ", batch->sequence, " to ", broker));
    batch->was_sent = batch->in_flight = true;
    queue.broker = broker;
    RewriteProducer(&batch->bytes, id_, ProducerEpoch(queue.epoch), Sequence(batch->sequence));
    EntryOf(partition.topic, &request.topic_data)
        .partition_data.push_back(
            {partition.partition.value(), kafka::Records{{Buffer::FromString(batch->bytes)}}});
    attempts[partition] = {batch, is_oldest};
  }
  if (attempts.empty()) return false;
  Call({broker}, std::move(request), [this, attempts](const kafka::ProduceResponse* response) {
    OnProduced(attempts, response);
  });
  return true;
}

void KafkaProducer::OnProduced(Attempts attempts, const kafka::ProduceResponse* response) {
  for (const auto& [partition, attempt] : attempts) attempt.batch->in_flight = false;
  if (response == nullptr) return;
  for (const auto& topic : response->responses) {
    for (const auto& result : topic.partition_responses) {
      const auto attempt = attempts.extract({topic.name, PartitionIndex(result.index)});
      if (attempt.empty()) return Violate("got the result of a batch that it didn't send");
      OnResult(attempt.key(), attempt.mapped(), result);
    }
  }
  if (!attempts.empty()) Violate("got no result for a batch");
}

void KafkaProducer::OnResult(const Partition& partition, const Attempt& attempt,
                             const kafka::ProduceResponse::PartitionResponse& result) {
  Queue& queue = queues_.at(partition);
  if (result.error_code == kafka::ErrorCode::kNone) {
    int64_t offset = result.base_offset;
    for (const ValueId value : attempt.batch->values) {
      world_.history->OnAcknowledged(leaders_.at(partition).id, offset++, value);
    }
    queue.batches.erase(attempt.batch);
    return Count("batch acknowledged");
  }
  queue.retry_at = Now() + kKafkaRetryPause;
  if (result.error_code != kafka::ErrorCode::kOutOfOrderSequenceNumber) {
    return Retry(result.error_code, "Produce");
  }
  if (!attempt.is_oldest) return Count("batch behind a failed one");
  // The partition has lost acknowledged batches. Batches that are still in flight fail, too.
  Count("producer epoch bumped");
  Say("raises its epoch for " + ToString(partition));
  ++queue.epoch;
  queue.next_sequence = 0;
  for (Batch& batch : queue.batches) {
    batch.sequence = queue.next_sequence;
    queue.next_sequence += static_cast<int32_t>(batch.values.size());
  }
}

}  // namespace catamaran::sim
