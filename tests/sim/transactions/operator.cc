#include "tests/sim/transactions/operator.h"

#include <algorithm>

#include "base/error.h"
#include "catamaran/v1/producer_service.pb.h"
#include "catamaran/v1/topic_service.pb.h"
#include "catamaran/v1/transaction_service.pb.h"

namespace catamaran::sim {
namespace {

constexpr Duration kOperatorTimeout = std::chrono::seconds(2);
constexpr Duration kOperatorRetryPause = std::chrono::milliseconds(200);
constexpr int kLedgerReplicasMax = 3;

bool WasRejected(const absl::Status& status) {
  return GetErrorDetail(status).has_value() && OutcomeOf(status) == Outcome::kRejected;
}

}  // namespace

SimOperator::SimOperator(Stage* stage)
    : SimClient(stage->world, "operator", {}),
      stage_(stage),
      ledger_(stage->ledger),
      delete_at_(ledger_.Now() + Duration(random_.Between(0, world_.plan->safety.count()))) {
  executor_->Post([this] { Create(random_.NextUuid().ToString()); });
}

void SimOperator::Create(const std::string& request_id) {
  if (is_done()) return ActLater();
  const TopicPlan& topic = world_.plan->transactions.topics[created_];
  v1::CreateTopicRequest request;
  request.set_name(topic.name);
  request.set_partition_count(topic.partitions);
  request.set_replication_factor(std::min(world_.plan->brokers, kLedgerReplicasMax));
  for (const auto& [name, value] : topic.configs) (*request.mutable_configs())[name] = value;
  request.set_request_id(request_id);
  carrier_->Call<v1::CreateTopicResponse>(
      AnyBroker(), Method::kCreateTopic, request, kOperatorTimeout,
      [this, &topic, request_id](absl::StatusOr<v1::CreateTopicResponse> response) {
        if (!response.ok()) {
          executor_->PostAt(Now() + kOperatorRetryPause,
                            [this, request_id] { Create(request_id); });
          return;
        }
        ledger_.OnCreated(topic, TopicId{*Uuid::FromBytes(response->topic().topic_id())});
        ++created_;
        Create(random_.NextUuid().ToString());
      });
}

void SimOperator::ActLater() {
  const Duration pause(random_.Between(0, world_.plan->transactions.pause_max.count()));
  executor_->PostAt(Now() + pause, [this] {
    if (stage_->act != Stage::Act::kFaults) return;
    ActLater();
    const Ledger::Partition& any = ledger_.partitions()[random_.Below(ledger_.partitions().size())];
    if (any.topic->recreate && ledger_.Now() >= delete_at_) return DeleteTopic(*any.topic);
    if (any.topic->delete_records && random_.OneIn(2)) return DeleteRecords(any);
    return random_.OneIn(12) ? Abort() : Produce();
  });
}

void SimOperator::DeleteTopic(const TopicPlan& topic) {
  v1::DeleteTopicRequest request;
  request.set_name(topic.name);
  request.set_purge(random_.OneIn(2));  // a topic in the trash still takes markers
  ledger_.OnDeleting(topic);
  carrier_->Call<v1::DeleteTopicResponse>(AnyBroker(), Method::kDeleteTopic, request,
                                          kOperatorTimeout, [this](const auto& response) {
                                            if (response.ok()) ledger_.Count("topic deleted");
                                          });
}

void SimOperator::DeleteRecords(const Ledger::Partition& partition) {
  v1::DeleteRecordsRequest request;
  request.set_topic(partition.topic->name);
  request.set_partition(partition.index());
  request.set_before_offset(random_.OneIn(2) ? -1 : std::ssize(partition.slots));
  carrier_->Call<v1::DeleteRecordsResponse>(AnyBroker(), Method::kDeleteRecords, request,
                                            kOperatorTimeout, [this](const auto& response) {
                                              if (response.ok()) ledger_.Count("records deleted");
                                            });
}

void SimOperator::Abort() {
  auto& [id, rivalry] =
      *std::next(stage_->rivalries.begin(), random_.Between(0, std::ssize(stage_->rivalries) - 1));
  v1::AbortTransactionRequest request;
  request.set_id(id);
  world_.world->Trace("! the operator aborts the transaction of " + id);
  ++rivalry.stray;
  carrier_->Call<v1::AbortTransactionResponse>(
      AnyBroker(), Method::kAbortTransaction, request, kOperatorTimeout,
      [this, stray = &rivalry.stray](const auto& response) {
        if (response.ok()) ledger_.Count("aborted by the operator");
        if (WasRejected(response.status()) && *stray > 0) --*stray;
      });
}

void SimOperator::Produce() {
  Ledger::Transaction* plain = ledger_.BeginPlain(&random_);
  const Ledger::Write& write = plain->writes[0];
  v1::ProduceRequest request;
  request.set_topic(write.partition->topic->name);
  request.set_partition(write.partition->index());
  v1::Record* record = request.add_records();
  record->set_key(write.key);
  record->set_value(write.value);
  carrier_->Call<v1::ProduceResponse>(AnyBroker(), Method::kProduce, request, kOperatorTimeout,
                                      [](const auto&) {});
}

}  // namespace catamaran::sim
