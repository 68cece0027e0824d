#include "tests/sim/queues/writer.h"

#include <algorithm>
#include <utility>

#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/transactions.h"

namespace catamaran::sim::queues {
namespace {

constexpr char kTransactionalId[] = "writer";
constexpr int32_t kTransactionTimeoutMs = 3'000;

}  // namespace

Writer::Writer(Chronicle* chronicle)
    : KafkaClient(chronicle->world, kTransactionalId, std::chrono::milliseconds(500),
                  &chronicle->plan.topics),
      chronicle_(*chronicle) {}

void Writer::Tick() {
  if (is_asking_ || chronicle_.is_calm || !chronicle_.has_queue || Now() < wake_at_) return;
  if (!pair_.has_value()) return Init();
  if (written_.empty() || random_.OneIn(2)) return Produce();
  if (!random_.OneIn(10)) return End();
  chronicle_.Count("transaction left open");
  wake_at_ = Now() + Between(Duration(0), std::chrono::milliseconds(2 * kTransactionTimeoutMs));
}

template <class Request, class Done>
void Writer::Ask(int32_t broker, Request request, Done done) {
  is_asking_ = true;
  Call({broker}, std::move(request), [this, done](const typename Request::Response* response) {
    is_asking_ = false;
    if (response != nullptr && done(*response) == kafka::ErrorCode::kNone) return;
    coordinator_.reset();
    pair_.reset();
  });
}

void Writer::Init() {
  written_.clear();
  sequences_.clear();
  if (!coordinator_.has_value()) {
    return Ask(AnyBroker(),
               kafka::FindCoordinatorRequest{.key_type = 1, .coordinator_keys = {kTransactionalId}},
               [this](const kafka::FindCoordinatorResponse& response) {
                 coordinator_ = response.coordinators.at(0).node_id;
                 return response.coordinators.at(0).error_code;
               });
  }
  Ask(*coordinator_,
      kafka::InitProducerIdRequest{.transactional_id = kTransactionalId,
                                   .transaction_timeout_ms = kTransactionTimeoutMs},
      [this](const kafka::InitProducerIdResponse& response) {
        pair_ = {ProducerId(response.producer_id), ProducerEpoch(response.producer_epoch)};
        return response.error_code;
      });
}

void Writer::Produce() {
  queues::Partition* const partition = chronicle_.AnyPartition(random_);
  const auto leader = leaders_.find({partition->topic->name, partition->id.partition});
  if (leader == leaders_.end() || leader->second.broker < 0) return;
  int32_t& sequence = sequences_[partition->id];
  BatchBuilder builder({.codec = static_cast<Codec>(random_.Below(kCodecs)),
                        .producer_id = pair_->id,
                        .producer_epoch = pair_->epoch,
                        .base_sequence = Sequence(sequence),
                        .transactional = true});
  std::vector<Job*> jobs(static_cast<size_t>(random_.Between(1, 4)));
  const TimestampMs now = node_.clock().WallNow();
  for (Job*& job : jobs) {
    job = written_.emplace_back(chronicle_.NewJob(partition, random_, now));
    std::vector<RecordHeader> headers;
    for (const auto& [name, value] : job->label.headers) headers.push_back({name, value});
    builder.Add(job->label.timestamp != 0 ? TimestampMs(job->label.timestamp) : now, job->key,
                job->value, headers);
    ++sequence;
  }
  kafka::ProduceRequest request{kTransactionalId, -1, kTransactionTimeoutMs};
  EntryOf(partition->topic->name, &request.topic_data)
      .partition_data.push_back(
          {partition->index, kafka::Records{{Buffer::FromString(*builder.Build())}}});
  Ask(leader->second.broker, std::move(request),
      [partition, jobs](const kafka::ProduceResponse& response) {
        const auto& result = response.responses.at(0).partition_responses.at(0);
        if (result.error_code != kafka::ErrorCode::kNone) return result.error_code;
        int64_t offset = result.base_offset;
        for (Job* job : jobs) job->offset = offset++;
        partition->known_end = std::max(partition->known_end, offset);
        return result.error_code;
      });
}

void Writer::End() {
  const bool commits = !random_.OneIn(3);
  for (Job* job : written_) job->commit_sent_at = commits ? chronicle_.Now() : kNever;
  Ask(*coordinator_,
      kafka::EndTxnRequest{kTransactionalId, pair_->id.value(), pair_->epoch.value(), commits},
      [this, commits](const kafka::EndTxnResponse& response) {
        if (response.error_code != kafka::ErrorCode::kNone) return response.error_code;
        chronicle_.Count(commits ? "transaction committed" : "transaction aborted");
        for (Job* job : std::exchange(written_, {})) job->is_stored = commits;
        pair_ = {ProducerId(response.producer_id), ProducerEpoch(response.producer_epoch)};
        sequences_.clear();
        return response.error_code;
      });
}

}  // namespace catamaran::sim::queues
