// Logs one line for each deleted segment: its records, and the reason.
#pragma once

#include <string>

#include "storage/segment/deleted_segment.h"

namespace catamaran::broker {

struct DeletionReasonText {
  std::string key;   // stable: retention.ms, retention.bytes, delete-records or leader
  std::string text;  // a clause with the numbers
};
// `leads`: whether this broker leads the partition. Otherwise the leader decided to delete it.
DeletionReasonText ExplainDeletion(const storage::DeletedSegment& segment, bool leads);

// `partition`: the name of its directory, such as orders-0. Thread-safe; can block.
void LogDeletion(const std::string& partition, const storage::DeletedSegment& segment, bool leads);

struct StartMove;  // broker/replica/driver/node_seams.h
// Thread-safe.
void LogMoveOfStart(const StartMove& move);

}  // namespace catamaran::broker
