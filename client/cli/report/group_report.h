// Formats consumer groups for the output. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/report/report.h"
#include "client/cli/report/transaction_report.h"
#include "client/group.h"

namespace catamaran::cli {

std::string_view GroupStateText(client::GroupState state);

// Why a group lags in a partition, as far as known.
enum class LagCause : uint8_t {
  kNone,             // it doesn't lag, or no more than between two commits
  kNoLeader,         // the partition's leader can't be reached
  kNobodyReads,      // no member has the partition
  kChangesHands,     // the partition is being assigned to a member
  kMemberSilent,     // the member has sent no heartbeat lately
  kNothingStored,    // the member sends heartbeats, but has committed no offset for a while
  kReadsTooSlowly,   // the member commits offsets, but lags
  kOpenTransaction,  // the member has read up to a transaction that isn't decided
};
LagCause LagCauseOf(const client::GroupDescription& group, const client::GroupProgress& progress,
                    TimestampMs now);
std::string_view LagCauseName(LagCause cause);  // "nobody_reads"; empty for kNone

// The number of records that the group still has to read. nullopt: not known for some partition.
std::optional<int64_t> TotalLag(const client::GroupDescription& group);

// "Topic cars doesn't exist, or the member has no right on it. ..." A member can't tell which.
std::string MissingTopicText(std::string_view topic);

// nullopt: not known.
struct GroupLag {
  std::optional<int64_t> records;
  std::optional<Duration> time;  // the age of the oldest record that it still has to read
  int64_t known_records = 0;     // of the partitions whose lag is known
};
GroupLag LagOfGroup(const client::GroupDescription& group);

Report GroupListReport(const client::GroupList& list, const std::map<std::string, GroupLag>& lags);
Report GroupDescribeReport(const std::vector<client::GroupDescription>& groups, TimestampMs now,
                           const TransactionsByProducer& transactions = {});

// The change of a group's committed offset in one partition.
struct PositionMove {
  client::TopicPartition partition;
  std::optional<Offset> from;  // absent: there was no committed offset
  Offset to{0};
  Offset log_end{0};
  absl::Status status;   // of the commit
  bool removes = false;  // the committed offset is deleted, and `to` has no meaning
};
// A table, and an array that is the "offsets" of ReadMoves.
Report MovesReport(const std::vector<PositionMove>& moves);
Report ResetReport(const std::string& group, const std::vector<PositionMove>& moves, bool dry_run);
// Reads the JSON of ResetReport, or any object with such "offsets". kInvalidArgument: the text is
// invalid. The message says why.
absl::StatusOr<std::vector<PositionMove>> ReadMoves(std::string_view bytes);

}  // namespace catamaran::cli
