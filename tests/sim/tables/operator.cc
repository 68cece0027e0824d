#include "tests/sim/tables/operator.h"

#include <algorithm>

#include "catamaran/v1/topic_service.pb.h"

namespace catamaran::sim::tables {
namespace {

constexpr Duration kOperatorTimeout = std::chrono::seconds(2);
constexpr Duration kOperatorPause = std::chrono::milliseconds(300);
constexpr int kReplicasMax = 3;
constexpr int32_t kLastWaitMs = 60'000;
// A get that is answered later than this after the change has only run out of time.
constexpr Duration kWakesWithin = std::chrono::seconds(30);

}  // namespace

Operator::Operator(Chronicle* chronicle) : TableClient(chronicle, "operator", 0) {
  executor_->Post([this] {
    Create(&chronicle_.write_table, [this] { chronicle_.write_table.is_ready = true; });
    Create(&chronicle_.read_table, [this] {
      const auto ready = [this] { chronicle_.read_table.is_ready = true; };
      if (!chronicle_.plan.converts) return ready();
      After(std::chrono::seconds(5),
            [this, ready] { Configure(chronicle_.read_table, "table", "read", ready); });
    });
  });
}

template <class Response, class Request>
void Operator::Insist(Method method, const Request& request,
                      std::function<void(const Response&)> done) {
  carrier_->Call<Response>(
      AnyBroker(), method, request, kOperatorTimeout,
      [=, this](const absl::StatusOr<Response>& response) {
        if (response.ok()) return done(*response);
        awaited_ = request.name() + " isn't set up: " + std::string(response.status().message());
        After(kOperatorPause, [=, this] { Insist<Response>(method, request, done); });
      });
}

void Operator::Create(Table* table, Then then) {
  v1::CreateTopicRequest request;
  request.set_name(table->topic->name);
  request.set_partition_count(table->topic->partitions);
  request.set_replication_factor(std::min(world_.plan->brokers, kReplicasMax));
  request.mutable_configs()->insert(table->topic->configs.begin(), table->topic->configs.end());
  request.set_request_id(random_.NextUuid().ToString());
  Insist<v1::CreateTopicResponse>(
      Method::kCreateTopic, request, [this, table, then](const auto& response) {
        chronicle_.OnTopic(table, TopicId{*Uuid::FromBytes(response.topic().topic_id())});
        then();
      });
}

void Operator::Configure(const Table& table, const std::string& name, const std::string& value,
                         Then then) {
  v1::UpdateTopicConfigRequest request;
  request.set_name(table.topic->name);
  (*request.mutable_set_configs())[name] = value;
  Insist<v1::UpdateTopicConfigResponse>(Method::kUpdateTopicConfig, request,
                                        [then](const auto&) { then(); });
}

void Operator::Conclude() {
  executor_->Post([this] {
    const auto list = [this] {
      ListAll(chronicle_.read_table,
              [this] { ListAll(chronicle_.write_table, [this] { TakeLease(); }); });
    };
    if (chronicle_.plan.read_table_bytes == 0) return list();
    Configure(chronicle_.read_table, "table.bytes", "1000000", list);
  });
}

void Operator::ListAll(const Table& table, Then then) {
  awaited_ = table.topic->name + " can't be listed";
  List(table, {}, nullptr, [this, &table, then](bool is_whole) {
    if (is_whole) return then();
    After(kOperatorPause, [this, &table, then] { ListAll(table, then); });
  });
}

// It deletes the partition's other keys, so that a full table has room.
void Operator::TakeLease() {
  awaited_ = "a write isn't stored";
  const Partition& partition = AnyOf(chronicle_.write_table.partitions);
  Write* const write = NewWrite(partition, /*has_id=*/true);
  AddPut(write, partition.keys.front(), broker::kLeaseMsMin);
  for (size_t i = 1; i < partition.keys.size(); ++i)
    write->request.add_changes()->set_key(partition.keys[i]);
  Submit(write, [this, &partition](const Attempt& attempt) {
    if (attempt.result != Attempt::Result::kStored)
      return After(kOperatorPause, [this] { TakeLease(); });
    awaited_ = "a lease doesn't expire";
    AwaitExpiry(partition.keys.front(), attempt.response.results(0).version());
  });
}

void Operator::AwaitExpiry(const std::string& key, int64_t version) {
  v1::GetKeyRequest request;
  request.set_key(key);
  request.set_after_version(version);
  request.set_max_wait_ms(kLastWaitMs);
  Get(chronicle_.write_table, request, [this, key, version](const v1::GetKeyResponse* response) {
    if (response == nullptr || (response->has_entry() && response->entry().version() == version))
      return After(kOperatorPause, [this, key, version] { AwaitExpiry(key, version); });
    const Sight& sight = chronicle_.sights.back();
    const auto changed = sight.partition->ends.rbegin()->second;
    if (chronicle_.Now() > std::max(changed, sight.call.time) + kWakesWithin)
      chronicle_.Violate("K7: a waiting get has slept through the change of " + key);
    awaited_.clear();
  });
}

}  // namespace catamaran::sim::tables
