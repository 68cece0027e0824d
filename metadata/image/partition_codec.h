// Converts a partition's state to a record, and back.
#pragma once

#include <cstddef>

#include "base/ids.h"
#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// `record` is empty before.
void WritePartition(TopicId topic, size_t index, const PartitionState& state,
                    internal::v1::PartitionRecord* record);
PartitionState ReadPartition(const internal::v1::PartitionRecord& record);

// Whether the invariants hold that stand on PartitionState.
bool IsSound(const PartitionState& state);

void WriteLogMark(const LogMark& mark, internal::v1::LogMarkRecord* record);
LogMark ReadLogMark(const internal::v1::LogMarkRecord& record);

// For a LogEnd, and for the report that it's made from. Writes nothing if there are no details.
template <class Log, class Message>
void WriteLogDetails(const Log& log, Message* message) {
  const bool has_flag = log.is_cut || log.is_damaged || log.has_made_way;
  if (log.start == Offset(0) && log.earlier.empty() && !has_flag) return;
  internal::v1::LogDetailsRecord* details = message->mutable_details();
  details->set_start_offset(log.start.value());
  for (const LogMark& mark : log.earlier) WriteLogMark(mark, details->add_earlier());
  details->set_is_cut(log.is_cut);
  details->set_is_damaged(log.is_damaged);
  details->set_has_made_way(log.has_made_way);
}
template <class Log>
void ReadLogDetails(const internal::v1::LogDetailsRecord& details, Log* log) {
  log->start = Offset(details.start_offset());
  for (const auto& mark : details.earlier()) log->earlier.push_back(ReadLogMark(mark));
  log->is_cut = details.is_cut();
  log->is_damaged = details.is_damaged();
  log->has_made_way = details.has_made_way();
}

}  // namespace catamaran::metadata
