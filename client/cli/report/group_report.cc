#include "client/cli/report/group_report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/strip.h"
#include "base/error.h"
#include "base/text_file.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::GroupDescription;
using client::GroupMember;
using client::GroupProgress;
using client::GroupState;

constexpr size_t kShortIdCharacters = 8;
constexpr size_t kUuidCharacters = 36;
constexpr size_t kEntryColumnsMax = 80;
// Members send heartbeats and commit offsets every few seconds.
constexpr Duration kSilentAfter = std::chrono::seconds(10);
constexpr Duration kUsualLagMax = std::chrono::seconds(15);
constexpr int64_t kNothingStoredAfterMs = 60'000;

const GroupMember* FindMember(const GroupDescription& group, const std::string& member_id) {
  auto it = std::find_if(group.members.begin(), group.members.end(),
                         [&](const GroupMember& m) { return m.member_id == member_id; });
  return it == group.members.end() ? nullptr : &*it;
}

std::string NameOf(const client::TopicPartition& partition) {
  return Cat(partition.topic.empty() ? "(deleted)" : partition.topic, "-",
             partition.partition.value());
}

// The instance id if there is one: member ids are long and say nothing to the user.
std::string ShortName(const GroupMember& member) {
  if (!member.instance_id.empty()) return member.instance_id;
  // Kafka's classic members have the id CLIENT-UUID, and often the same CLIENT.
  const std::string& id = member.member_id;
  const size_t client = id.size() - std::min(id.size(), kUuidCharacters);
  return id.substr(0, client + kShortIdCharacters);
}

// A partition without records has no lag, whether it has a committed offset or not.
std::optional<int64_t> LagOf(const GroupProgress& position) {
  return position.log_end_offset == Offset(0) ? 0 : position.lag_records;
}

std::string_view CauseText(LagCause cause, bool has_commit) {
  switch (cause) {
    case LagCause::kNone:
      return "";
    case LagCause::kNoLeader:
      return "the partition has no leader, or its leader doesn't answer";
    case LagCause::kNobodyReads:
      return "no member is assigned to it";
    case LagCause::kChangesHands:
      return "it is being assigned to a member";
    case LagCause::kMemberSilent:
      return "the member sends no heartbeats";
    case LagCause::kNothingStored:
      // Some programs are assigned partitions whose offsets they never commit.
      return has_commit ? "the member commits no offsets: it is stuck or slow"
                        : "no offset is committed";
    case LagCause::kReadsTooSlowly:
      return "the member reads more slowly than producers write, or is catching up";
    case LagCause::kOpenTransaction:
      return "the member waits for an open transaction";
  }
  return "";
}

Value PartitionArray(const std::vector<client::TopicPartition>& partitions) {
  Value::Array array;
  for (const client::TopicPartition& partition : partitions) {
    array.push_back(Members({{"topic", partition.topic}, {"partition", partition.partition}}));
  }
  return array;
}

Row MemberRow(const GroupMember& member) {
  std::vector<std::string> reads;
  for (const client::TopicPartition& partition : member.owned) reads.push_back(NameOf(partition));
  const int64_t lacking = std::ssize(member.target) - std::ssize(member.owned);
  if (lacking > 0) reads.push_back(Cat("+", lacking, " being assigned"));
  return {Column("MEMBER", "member_id", member.member_id)
              .As(ShortName(member))
              .AsWide(member.member_id),
          Field("instance_id", member.instance_id),
          Column("HOST", "client_host", member.client_host),
          Column("LAST-HEARTBEAT", Cat(FormatDuration(member.last_heartbeat_ago), " ago")),
          Column("RACK", "rack", member.rack).Wide(),
          Column("EPOCH", "member_epoch", member.member_epoch).Wide(),
          Field("topics", member.topics),
          Field("topic_pattern", member.topic_pattern),
          Column("PARTITIONS", "owned", PartitionArray(member.owned))
              .As(reads.empty() ? "none" : Join(reads, ", ")),
          Field("target", PartitionArray(member.target)),
          Field("last_heartbeat_ago_ms", InMilliseconds(member.last_heartbeat_ago))};
}

Row PositionRow(const GroupDescription& group, const GroupProgress& position, TimestampMs now,
                const TransactionsByProducer& transactions) {
  const auto& committed = position.committed;
  const GroupMember* reader = FindMember(group, position.member_id);
  const LagCause cause = LagCauseOf(group, position, now);
  const bool lags = position.lag.has_value() && position.lag_records != 0;
  return {
      Column("PARTITION", NameOf(position.partition)),
      Field("topic", position.partition.topic),
      Field("partition", position.partition.partition),
      Column("COMMITTED", "offset", committed.has_value() ? committed->offset : Value()).Right(),
      Field("leader_epoch", committed.has_value() ? committed->leader_epoch : Value()),
      Field("metadata", committed.has_value() ? committed->metadata : ""),
      Field("committed_at_ms", committed.has_value() ? position.committed_at : Value()),
      Column("END", "log_end_offset", position.log_end_offset),
      Column("LAG", "lag_records", position.lag_records),
      Column("LAG-TIME", "lag_ms", InMilliseconds(position.lag))
          .As(lags ? FormatDuration(*position.lag) : ""),
      Column("MEMBER", "member_id", position.member_id)
          .As(reader == nullptr ? "" : ShortName(*reader)),
      Column("CAUSE", "lag_cause", LagCauseName(cause))
          .As(std::string(CauseText(cause, committed.has_value()))),
      Field("missed_records", position.missed_records),
      Field("open_transaction", OpenTransactionDocument(position.open_transaction, transactions))};
}

std::string TotalLagText(const GroupDescription& group) {
  int64_t records = 0, uncommitted = 0;
  for (const GroupProgress& position : group.positions) {
    const std::optional<int64_t> lag = LagOf(position);
    if (!lag.has_value() &&
        (position.committed.has_value() || !position.log_end_offset.has_value())) {
      return "unknown for some partitions";
    }
    records += lag.value_or(0);
    if (!lag.has_value()) ++uncommitted;
  }
  return Cat(Plural(records, "record"), " in ",
             Plural(std::ssize(group.positions) - uncommitted, "partition"),
             uncommitted > 0 ? Cat("; no offset is committed for ", uncommitted, " more") : "");
}

Report DescribeGroup(const GroupDescription& group, TimestampMs now,
                     const TransactionsByProducer& transactions) {
  const std::optional<int64_t> lag = TotalLag(group);
  const Report members = Tabulate(group.members, MemberRow);
  const Report positions = Tabulate(group.positions, [&](const GroupProgress& position) {
    return PositionRow(group, position, now, transactions);
  });
  Report report = Itemize(
      {Column("Group", "group", group.group),
       Column("State", "state", GroupStateText(group.state))
           .As(Cat(GroupStateText(group.state), ", ", Plural(std::ssize(group.members), "member"))),
       Field("group_epoch", group.group_epoch), Field("assignor", group.assignor),
       Column("Coordinator", "coordinator_broker_id", group.coordinator)
           .As(Cat("broker ", group.coordinator.value())),
       Column("Lag", "lag_records", lag).As(TotalLagText(group)),
       Field("missing_topics", group.missing_topics), Field("members", members.document),
       Field("offsets", positions.document)});
  if (!group.members.empty()) report.Append(members);
  for (const std::string& topic : group.missing_topics) {
    report.table += MissingTopicText(topic) + "\n";
    report.wide += MissingTopicText(topic) + "\n";
  }
  if (!group.positions.empty()) report.Append(positions);
  HeldPartitions held;
  for (const GroupProgress& position : group.positions) {
    if (position.open_transaction.has_value())
      held.emplace_back(NameOf(position.partition), *position.open_transaction);
  }
  const std::string open = OpenTransactionsText(held, transactions);
  if (!open.empty()) report.Append({.table = open});
  std::string missed;
  for (const GroupProgress& position : group.positions) {
    if (position.missed_records == 0) continue;
    missed +=
        Cat("The group has missed up to ", Plural(position.missed_records, "record"), " of ",
            NameOf(position.partition), ": they were deleted before it had committed them.\n");
  }
  if (!missed.empty()) report.Append({.table = missed});
  return report;
}

// What is wrong with an entry of a file of offsets. Empty: nothing.
std::string FaultOf(const Value& entry) {
  for (const char* name : {"topic", "partition", "offset"}) {
    if (entry.Find(name) == nullptr) return Cat("has no \"", name, "\"");
  }
  if (entry.Find("topic")->string() == nullptr) return "needs a string as \"topic\"";
  for (const auto& [name, max] :
       {std::pair<const char*, int64_t>{"partition", INT32_MAX}, {"offset", INT64_MAX}}) {
    const int64_t* number = entry.Find(name)->integer();
    if (number == nullptr || *number < 0 || *number > max)
      return Cat("needs a whole number from 0 as \"", name, "\"");
  }
  return "";
}

absl::Status NoOffsets(std::string_view why) {
  return MakeError(Reason::kInvalidArgument,
                   Cat("The file of offsets isn't valid: ", why,
                       ". Use {\"offsets\":[{\"topic\":\"cars\",\"partition\":0,\"offset\":12}]}, "
                       "or the output of group describe -o json or reset-offsets -o json. Nothing "
                       "was changed."));
}

}  // namespace

std::string_view GroupStateText(GroupState state) {
  switch (state) {
    case GroupState::kEmpty:
      return "empty";
    case GroupState::kReconciling:
      return "reconciling";
    case GroupState::kStable:
      return "stable";
    case GroupState::kUnknown:
      return "unknown";
  }
  return "unknown";
}

// ---- lag ----

LagCause LagCauseOf(const GroupDescription& group, const GroupProgress& progress, TimestampMs now) {
  if (!progress.log_end_offset.has_value()) return LagCause::kNoLeader;
  if (progress.open_transaction.has_value() && !progress.member_id.empty()) {
    // Not the committed offset: markers and aborted records can follow that.
    const Offset unread = *progress.log_end_offset - progress.lag_records.value_or(INT64_MAX);
    if (unread >= progress.open_transaction->first_offset) return LagCause::kOpenTransaction;
  }
  if (LagOf(progress) == 0) return LagCause::kNone;
  const GroupMember* reader = FindMember(group, progress.member_id);
  if (reader == nullptr) {
    const bool comes = std::any_of(group.members.begin(), group.members.end(), [&](const auto& m) {
      return std::count(m.target.begin(), m.target.end(), progress.partition) > 0;
    });
    return comes ? LagCause::kChangesHands : LagCause::kNobodyReads;
  }
  if (reader->last_heartbeat_ago > kSilentAfter) return LagCause::kMemberSilent;
  // The records arrived so lately that a healthy member might not have committed them yet.
  if (progress.lag.has_value() && *progress.lag <= kUsualLagMax) return LagCause::kNone;
  const bool stores =
      progress.committed.has_value() && now - progress.committed_at <= kNothingStoredAfterMs;
  return stores ? LagCause::kReadsTooSlowly : LagCause::kNothingStored;
}

std::string_view LagCauseName(LagCause cause) {
  switch (cause) {
    case LagCause::kNone:
      return "";
    case LagCause::kNoLeader:
      return "no_leader";
    case LagCause::kNobodyReads:
      return "nobody_reads";
    case LagCause::kChangesHands:
      return "changes_hands";
    case LagCause::kMemberSilent:
      return "member_silent";
    case LagCause::kNothingStored:
      return "nothing_stored";
    case LagCause::kReadsTooSlowly:
      return "reads_too_slowly";
    case LagCause::kOpenTransaction:
      return "open_transaction";
  }
  return "";
}

std::optional<int64_t> TotalLag(const GroupDescription& group) {
  int64_t total = 0;
  for (const GroupProgress& position : group.positions) {
    const std::optional<int64_t> lag = LagOf(position);
    if (!lag.has_value()) return std::nullopt;
    total += *lag;
  }
  return total;
}

// ---- reports ----

std::string MissingTopicText(std::string_view topic) {
  return Cat("Topic ", Printable(topic),
             " doesn't exist, or the member has no right on it. The group reads it as soon as it "
             "is created or allowed.");
}

GroupLag LagOfGroup(const GroupDescription& group) {
  GroupLag lag{TotalLag(group), std::nullopt};
  for (const GroupProgress& position : group.positions) {
    lag.known_records += LagOf(position).value_or(0);
    if (position.lag_records > 0) lag.time = std::max(lag.time, position.lag);
  }
  if (lag.records == 0) lag.time = Duration(0);
  return lag;
}

Report GroupListReport(const client::GroupList& list, const std::map<std::string, GroupLag>& lags) {
  Report report = Tabulate(list.groups, [&](const client::GroupSummary& group) {
    const GroupLag lag = lags.contains(group.group) ? lags.at(group.group) : GroupLag();
    Cell records = Column("LAG", "lag_records", lag.records);
    if (!lag.records.has_value() && lag.known_records > 0) {
      records = std::move(records).As(Cat(">=", lag.known_records));
    }
    return Row{Column("GROUP", "group", group.group),
               Column("STATE", "state", GroupStateText(group.state)),
               Column("MEMBERS", "member_count", group.member_count),
               Column("COORDINATOR", "coordinator_broker_id", group.coordinator),
               std::move(records),
               Column("LAG-TIME", "lag_ms", InMilliseconds(lag.time))
                   .As(lag.time > Duration(0) ? FormatDuration(*lag.time) : ""),
               Column("OWNER", "owner", group.owner).Wide()};
  });
  if (list.groups.empty()) report.next = "catamaran consume TOPIC --group NAME";
  return Within("groups", report);
}

Report GroupDescribeReport(const std::vector<GroupDescription>& groups, TimestampMs now,
                           const TransactionsByProducer& transactions) {
  std::vector<Report> reports;
  for (const GroupDescription& group : groups) {
    reports.push_back(DescribeGroup(group, now, transactions));
  }
  return Within("groups", Concatenate(reports));
}

Report MovesReport(const std::vector<PositionMove>& moves) {
  return Tabulate(moves, [](const PositionMove& move) {
    return Row{Column("PARTITION", NameOf(move.partition)),
               Field("topic", move.partition.topic),
               Field("partition", move.partition.partition),
               Field("offset", move.removes ? Value() : move.to),
               Column("FROM", "previous_offset", move.from),
               Column("TO", move.to).As(move.removes ? "none" : TextOf(move.to)),
               Column("LAG", move.removes ? std::nullopt : std::optional(move.log_end - move.to)),
               Column("", move.status.ok() ? " " : "failed"),
               Field("error", DescribeFailure(move.status).reason).If(!move.status.ok())};
  });
}

Report ResetReport(const std::string& group, const std::vector<PositionMove>& moves, bool dry_run) {
  Report report = MovesReport(moves);
  report.document = Members({{"group", group}, {"dry_run", dry_run}, {"offsets", report.document}});
  report.next = dry_run ? kRepeatForReal : Cat("catamaran group describe ", Printable(group));
  return report;
}

absl::StatusOr<std::vector<PositionMove>> ReadMoves(std::string_view bytes) {
  const absl::StatusOr<std::string_view> json = DecodeTextFile(bytes);
  if (!json.ok()) return NoOffsets(FromAbsl(absl::StripSuffix(json.status().message(), ".")));
  std::string why;
  const std::optional<Value> document = ReadJson(*json, &why);
  if (!document.has_value()) return NoOffsets(why);
  const Value* holder = &*document;
  const Value* groups = document->Find("groups");
  if (groups != nullptr && groups->array() != nullptr && groups->array()->size() == 1) {
    holder = &groups->array()->front();
  }
  const Value* offsets = holder->Find("offsets");
  if (offsets == nullptr || offsets->array() == nullptr) return NoOffsets("\"offsets\" is missing");
  std::vector<PositionMove> moves;
  std::set<client::TopicPartition> seen;
  int64_t number = 0;
  for (const Value& entry : *offsets->array()) {
    const std::string where =
        Cat("entry ", ++number, ", ", PrintableCut(WriteJsonLine(entry), kEntryColumnsMax), ", ");
    const Value* offset = entry.Find("offset");
    if (offset != nullptr && offset->is_null()) continue;  // no offset was committed there
    if (const std::string fault = FaultOf(entry); !fault.empty()) return NoOffsets(where + fault);
    const auto index = static_cast<int32_t>(*entry.Find("partition")->integer());
    moves.push_back({.partition = {*entry.Find("topic")->string(), PartitionIndex(index)},
                     .to = Offset(*offset->integer())});
    if (!seen.insert(moves.back().partition).second)
      return NoOffsets(where + "repeats a partition");
  }
  return moves;
}

}  // namespace catamaran::cli
