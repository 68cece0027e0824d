#include "metadata/image/partition_codec.h"

#include <algorithm>

namespace catamaran::metadata {
namespace {

using Ids = google::protobuf::RepeatedField<int32_t>;

void WriteBrokers(const BrokerList& brokers, Ids* ids) {
  for (BrokerId broker : brokers) ids->Add(broker.value());
}

BrokerList ReadBrokers(const Ids& ids) {
  BrokerList brokers;
  for (int32_t id : ids) brokers.push_back(BrokerId(id));
  return brokers;
}

bool IsDistinct(BrokerList brokers) {
  std::sort(brokers.begin(), brokers.end());
  return std::adjacent_find(brokers.begin(), brokers.end()) == brokers.end();
}

bool IsPartOf(const BrokerList& brokers, const BrokerList& all) {
  return std::all_of(brokers.begin(), brokers.end(),
                     [&all](BrokerId broker) { return Holds(all, broker); });
}

}  // namespace

void WriteLogMark(const LogMark& mark, internal::v1::LogMarkRecord* record) {
  record->set_epoch(mark.epoch.value());
  record->set_end_offset(mark.end.value());
}

LogMark ReadLogMark(const internal::v1::LogMarkRecord& record) {
  return {LeaderEpoch(record.epoch()), Offset(record.end_offset())};
}

void WritePartition(TopicId topic, size_t index, const PartitionState& state,
                    internal::v1::PartitionRecord* record) {
  record->set_topic_id(topic.uuid.ToBytes());
  record->set_partition(static_cast<int32_t>(index));
  record->set_leader(state.leader.value());
  record->set_leader_epoch(state.leader_epoch.value());
  record->set_partition_epoch(state.partition_epoch);
  record->set_unclean_epoch(state.unclean_epoch.value());
  WriteBrokers(state.replicas, record->mutable_replicas());
  WriteBrokers(state.in_sync_replicas, record->mutable_in_sync_replicas());
  WriteBrokers(state.eligible_leader_replicas, record->mutable_eligible_leader_replicas());
  WriteBrokers(state.last_known_eligible, record->mutable_last_known_eligible_leader_replicas());
  for (const LogEnd& log : state.log_ends) {
    auto* out = record->add_log_ends();
    out->set_broker_id(log.broker.value());
    out->set_broker_epoch(log.broker_epoch);
    out->set_last_epoch(log.last_epoch.value());
    out->set_end_offset(log.end.value());
    WriteLogDetails(log, out);
  }
  if (state.committed != LogMark()) WriteLogMark(state.committed, record->mutable_committed());
  record->set_log_start_offset(state.log_start.value());
  if (!state.move) return;
  WriteBrokers(state.move->origin, record->mutable_move_origin());
  WriteBrokers(state.move->target, record->mutable_move_target());
}

PartitionState ReadPartition(const internal::v1::PartitionRecord& record) {
  PartitionState state;
  state.leader = BrokerId(record.leader());
  state.leader_epoch = LeaderEpoch(record.leader_epoch());
  state.partition_epoch = record.partition_epoch();
  state.unclean_epoch = LeaderEpoch(record.unclean_epoch());
  state.replicas = ReadBrokers(record.replicas());
  state.in_sync_replicas = ReadBrokers(record.in_sync_replicas());
  state.eligible_leader_replicas = ReadBrokers(record.eligible_leader_replicas());
  state.last_known_eligible = ReadBrokers(record.last_known_eligible_leader_replicas());
  for (const auto& log : record.log_ends()) {
    state.log_ends.push_back({BrokerId(log.broker_id()), log.broker_epoch(),
                              LeaderEpoch(log.last_epoch()), Offset(log.end_offset())});
    ReadLogDetails(log.details(), &state.log_ends.back());
  }
  if (record.has_committed()) state.committed = ReadLogMark(record.committed());
  state.log_start = Offset(record.log_start_offset());
  if (record.move_target_size() > 0) {
    state.move =
        PartitionMove{ReadBrokers(record.move_origin()), ReadBrokers(record.move_target())};
  }
  return state;
}

bool IsSound(const PartitionState& state) {
  if (state.leader_epoch.value() < 0 || state.partition_epoch < 0) return false;
  if (state.unclean_epoch.value() < 0 || state.unclean_epoch > state.leader_epoch) return false;
  if (!IsDistinct(state.replicas) || !IsDistinct(state.in_sync_replicas)) return false;
  if (state.leader != kNoBroker && !Holds(state.in_sync_replicas, state.leader)) return false;
  if (state.leader != kNoBroker && !state.log_ends.empty()) return false;
  if (state.move) {
    const PartitionMove& move = *state.move;
    if (move.origin.empty() || !IsDistinct(move.origin) || !IsDistinct(move.target)) return false;
    if (!IsPartOf(move.origin, state.replicas)) return false;
  }
  // If all brokers of the sets are distinct, the sets are disjoint.
  BrokerList all = state.in_sync_replicas;
  for (const auto* set : {&state.eligible_leader_replicas, &state.last_known_eligible}) {
    all.insert(all.end(), set->begin(), set->end());
  }
  return IsDistinct(all) && IsPartOf(all, state.replicas);
}

}  // namespace catamaran::metadata
