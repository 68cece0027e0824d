#include "tests/sim/tables/transaction_writer.h"

#include <utility>

#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/transactions.h"

namespace catamaran::sim::tables {
namespace {

constexpr char kWriterId[] = "writer";
constexpr int32_t kWriterTimeoutMs = 2'000;

}  // namespace

TransactionWriter::TransactionWriter(Chronicle* chronicle)
    : KafkaClient(chronicle->world, kWriterId, std::chrono::milliseconds(300),
                  &chronicle->plan.topics),
      chronicle_(*chronicle) {}

void TransactionWriter::Tick() {
  if (is_asking_ || chronicle_.is_calm || chronicle_.read_table.partitions.empty() ||
      Now() < wake_at_)
    return;
  if (!pair_.has_value()) return Init();
  if (sequences_.empty() || random_.OneIn(2)) return Produce();
  if (!random_.OneIn(10)) return End();
  wake_at_ = Now() + Between(Duration(0), std::chrono::milliseconds(2 * kWriterTimeoutMs));
}

template <class Request, class Done>
void TransactionWriter::Ask(int32_t broker, Request request, Done done) {
  is_asking_ = true;
  Call({broker}, std::move(request), [this, done](const typename Request::Response* response) {
    is_asking_ = false;
    if (response != nullptr && done(*response) == kafka::ErrorCode::kNone) return;
    coordinator_.reset();
    pair_.reset();
  });
}

void TransactionWriter::Init() {
  ends_.clear();
  sequences_.clear();
  if (!coordinator_.has_value()) {
    return Ask(AnyBroker(),
               kafka::FindCoordinatorRequest{.key_type = 1, .coordinator_keys = {kWriterId}},
               [this](const kafka::FindCoordinatorResponse& response) {
                 coordinator_ = response.coordinators.at(0).node_id;
                 return response.coordinators.at(0).error_code;
               });
  }
  Ask(*coordinator_,
      kafka::InitProducerIdRequest{.transactional_id = kWriterId,
                                   .transaction_timeout_ms = kWriterTimeoutMs},
      [this](const kafka::InitProducerIdResponse& response) {
        pair_ = {ProducerId(response.producer_id), ProducerEpoch(response.producer_epoch)};
        return response.error_code;
      });
}

void TransactionWriter::Produce() {
  const Table& table = chronicle_.read_table;
  const tables::Partition& partition = table.partitions[random_.Below(table.partitions.size())];
  const auto leader = leaders_.find({table.topic->name, partition.id.partition});
  if (leader == leaders_.end() || leader->second.broker < 0) return;
  int32_t& sequence = sequences_[partition.index];
  BatchBuilder builder({.producer_id = pair_->id,
                        .producer_epoch = pair_->epoch,
                        .base_sequence = Sequence(sequence),
                        .transactional = true});
  const int64_t count = random_.Between(1, 3);
  for (int64_t left = count; left > 0; --left, ++sequence) {
    const auto [key, value] = chronicle_.NewRecord(partition, random_);
    builder.Add(node_.clock().WallNow(), key, value, {});
  }
  kafka::ProduceRequest request{kWriterId, -1, kWriterTimeoutMs};
  EntryOf(table.topic->name, &request.topic_data)
      .partition_data.push_back(
          {partition.index, kafka::Records{{Buffer::FromString(*builder.Build())}}});
  Ask(leader->second.broker, std::move(request),
      [this, index = partition.index, count](const kafka::ProduceResponse& response) {
        const auto& result = response.responses.at(0).partition_responses.at(0);
        ends_[index] = result.base_offset + count;
        return result.error_code;
      });
}

void TransactionWriter::End() {
  const bool commits = random_.OneIn(2);
  Ask(*coordinator_,
      kafka::EndTxnRequest{kWriterId, pair_->id.value(), pair_->epoch.value(), commits},
      [this, commits](const kafka::EndTxnResponse& response) {
        if (response.error_code != kafka::ErrorCode::kNone) return response.error_code;
        chronicle_.Count(commits ? "transaction committed" : "transaction aborted");
        pair_ = {ProducerId(response.producer_id), ProducerEpoch(response.producer_epoch)};
        sequences_.clear();
        // No other producer has transactions, so no open one is before these records.
        for (const auto& [index, end] : std::exchange(ends_, {})) {
          if (commits && chronicle_.awaits_markers)
            chronicle_.read_table.partitions[static_cast<size_t>(index)].now.acknowledged_end = end;
        }
        return response.error_code;
      });
}

}  // namespace catamaran::sim::tables
