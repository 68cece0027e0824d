// The command line that undoes a reset of offsets, for a POSIX shell, and its flag --offsets. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/contexts.h"
#include "client/cli/report/group_report.h"
#include "client/queue_admin.h"

namespace catamaran::cli {

// A value of --offsets: "cars:0=1500,1=none".
struct TopicOffsets {
  std::string topic;
  std::vector<std::pair<PartitionIndex, std::optional<Offset>>> offsets;  // absent: "none"
};
// kInvalidArgument.
absl::StatusOr<TopicOffsets> ParseTopicOffsets(std::string_view text);

struct UndoneReset {
  std::string command;             // such as "group reset-offsets"
  std::string name;                // of the group or queue: any bytes
  std::vector<std::string> flags;  // such as "--fence"
  // What chose the cluster: variables by name, and the flags of contexts.h.
  Context variables;
  Context typed;
  // Of a queue: the rest of its former positions. These partitions count as moved.
  std::map<client::TopicPartition, client::FinishedJobs> finished_jobs = {};
};

// Sets each partition that has moved back to its `from`. Empty: none has moved. Many partitions
// take several lines, since terminals limit a line, and Linux limits an argument.
std::string UndoCommandOf(const UndoneReset& reset, const std::vector<PositionMove>& moves);

}  // namespace catamaran::cli
