// A table's plain values as messages.
#pragma once

#include <string>
#include <utility>

#include "broker/table/service/queries.h"
#include "catamaran/v1/table_service.pb.h"

namespace catamaran::broker {

// `state` has a value.
inline void FillEntry(std::string key, KeyState state, PartitionIndex partition,
                      v1::TableEntry* entry) {
  entry->set_key(std::move(key));
  entry->set_value(*std::move(state.value));
  entry->set_version(state.version.value());
  entry->set_token(state.token.value());
  entry->set_ttl_ms(state.ttl_ms);
  entry->set_timestamp_ms(state.timestamp.value());
  entry->set_partition(partition.value());
}

// `moment` has an open transaction.
inline void FillHold(const TableMoment& moment, PartitionIndex partition, v1::TableHold* hold) {
  hold->set_partition(partition.value());
  hold->set_producer_id(moment.unstable_producer.value());
  hold->set_first_offset(moment.bounds.stable_end.value());
}

}  // namespace catamaran::broker
