#include "tests/sim/mirror/load.h"

#include "base/batch/marker.h"

namespace catamaran::sim {

metadata::CreateTopicCommand MirrorLoad::TopicNamed(const std::string& name) {
  metadata::ConfigValues configs = {{"retention.ms", "-1"},
                                    {"segment.bytes", "65536"},
                                    {"delete.retention.ms", Cat(int64_t{1} << 40)}};
  if (name == "latest")
    configs.insert({{"cleanup.policy", "compact"},
                    {"min.cleanable.dirty.ratio", "0"},
                    {"segment.ms", "2000"}});
  if (name == "unsynced") configs["durability"] = "async";
  configs["message.timestamp.after.max.ms"] = Cat(INT64_MAX);
  return {.name = name, .partition_count = name == "out" ? 2 : 1, .configs = configs};
}

void MirrorLoad::Begin() {
  Every(random_.Between(40, 300), [this] { Write(&both_.source); });
  Every(300, [this] { Write(&both_.target); });
  Every(random_.Between(300, 1'500), [this] { RunJob(); });
  Every(3'000, [this] { Administer(); });
}

void MirrorLoad::Every(int64_t mean_ms, std::function<void()> act) {
  both_.world.Schedule(
      both_.world.Now() + std::chrono::milliseconds(random_.Between(1, 2 * mean_ms)), "load",
      [=, this, stops = stops_] {
        if (stops != stops_) return;
        act();
        Every(mean_ms, act);
      });
}

void MirrorLoad::Write(SimCluster* cluster) {
  constexpr const char* kTopics[] = {"out", "latest", "latest", "purged", "unsynced", "late"};
  const bool intrudes = cluster == &both_.target;
  PartitionKey key(kTopics[random_.Below(std::size(kTopics))], 0);
  if (key.first == "out") key.second = static_cast<int>(random_.Below(3));
  BatchBuilderOptions options{.codec = random_.OneIn(4) ? Codec::kLz4 : Codec::kNone};
  // The source aborts those whose marker is lost, once it has coordinators.
  if (!intrudes && step_ > 1 && random_.OneIn(5))
    options = {options.codec, {}, ProducerId(++written_), ProducerEpoch(0), Sequence(0), true};
  BatchBuilder builder(options);
  std::vector<std::string> records;
  for (int64_t left = random_.Between(1, 4); left > 0; --left) {
    const std::string name = intrudes ? Cat("intruder", written_) : Cat(random_.Below(12));
    const std::string value = random_.OneIn(10) ? "" : Cat(++written_);
    const std::string padded = value + std::string(random_.Below(1'500), ' ');
    builder.Add(TimestampMs(written_), name,
                value.empty() ? std::nullopt : std::optional<std::string_view>(padded));
    records.push_back(Cat(name, "=", value));
    ++written_;
  }
  const auto reply = [=, this](const absl::StatusOr<broker::ProduceOutcome>& outcome) {
    if (!outcome.ok()) return;
    int64_t offset = outcome->appended.base_offset.value();
    for (const std::string& record : records)
      (intrudes ? intruded : acknowledged)[key][offset++] = record;
    if (options.transactional) EndLater(key, options.producer_id);
  };
  cluster->AtLeader<broker::ProduceCommand>(
      &broker::ReplicaManager::Produce, key.first, key.second,
      {.batch = builder.Build().value(), .transaction = {TransactionNumber(1)}, .reply = reply});
}

void MirrorLoad::EndLater(const PartitionKey& key, ProducerId producer) {
  const Marker marker{{producer, ProducerEpoch(0)}, TransactionNumber(1), random_.OneIn(2)};
  both_.world.Schedule(
      both_.world.Now() + std::chrono::milliseconds(random_.Below(1'500)), "marker", [=, this] {
        both_.source.AtLeader<broker::ProduceCommand>(
            &broker::ReplicaManager::Produce, key.first, key.second,
            {.batch = EncodeMarker(marker, TimestampMs(0)), .reply = [](const auto&) {}});
      });
}

void MirrorLoad::RunJob() {
  broker::BrokerNode* node = both_.source.Any();
  if (node == nullptr || !runs_job_) return;
  v1::TransactRequest request;
  request.set_writer(kMirroredJob);
  request.set_sequence(step_);
  for (const auto& [topic, partition] : {PartitionKey("in", 0), PartitionKey("out", step_ % 2)}) {
    auto* write = request.add_records();
    write->set_topic(topic);
    write->set_partition(partition);
    write->mutable_record()->set_key(kMirroredJob);
    write->mutable_record()->set_value(Cat(step_));
  }
  request.mutable_progress()->set_group(kMirroredJob);
  v1::PartitionOffset* next = request.mutable_progress()->add_partitions()->mutable_next();
  next->set_topic("in");
  next->set_offset(step_);
  node->transaction_api().Transact({}, request, [this, step = step_](const auto& answer) {
    if (answer.ok()) step_ = std::max(step_, step + 1);
  });
}

void MirrorLoad::Administer() {
  broker::BrokerNode* node = both_.source.Any();
  if (node == nullptr || !runs_job_) return;
  const auto ignore = [](const auto&) {};
  if (random_.OneIn(5)) node->context().metadata->Submit(TopicNamed("late"), {}, ignore);
  if (random_.OneIn(5))
    node->context().metadata->Submit(metadata::CreatePartitionsCommand{"out", 3}, {}, ignore);
  const auto& purged = acknowledged[{"purged", 0}];
  if (purged.empty() || random_.OneIn(2)) return;
  const Offset before(std::max<int64_t>(0, purged.rbegin()->first + 1 - random_.Between(0, 6)));
  purged_before = std::max(purged_before, before);
  both_.source.AtLeader(&broker::ReplicaManager::DeleteRecords, "purged", 0,
                        {before, kNever, ignore});
}

}  // namespace catamaran::sim
