#include "client/cli/report/group_report.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "client/cli/report/table.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::GroupDescription;
using client::GroupMember;
using client::GroupProgress;
using client::GroupState;

constexpr size_t kShortIdCharacters = 8;
constexpr size_t kUuidCharacters = 36;
// Members send heartbeats and commit offsets every few seconds.
constexpr Duration kSilentAfter = std::chrono::seconds(10);
constexpr int64_t kNothingStoredAfterMs = 60'000;

const GroupMember* FindMember(const GroupDescription& group, const std::string& member_id) {
  auto it = std::find_if(group.members.begin(), group.members.end(),
                         [&](const GroupMember& m) { return m.member_id == member_id; });
  return it == group.members.end() ? nullptr : &*it;
}

std::string NameOf(const client::TopicPartition& partition) {
  return Cat(partition.topic.empty() ? "(deleted)" : partition.topic, "-",
             std::to_string(partition.partition.value()));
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

int64_t Milliseconds(Duration duration) { return duration / std::chrono::milliseconds(1); }

std::string_view CauseText(LagCause cause) {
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
      return "the member commits no offsets: it is stuck or slow";
    case LagCause::kReadsTooSlowly:
      return "the member reads more slowly than producers write, or is catching up";
  }
  return "";
}

Value PartitionArray(const std::vector<client::TopicPartition>& partitions) {
  Value::Array array;
  for (const client::TopicPartition& partition : partitions) {
    array.push_back(
        Members({{"topic", partition.topic}, {"partition", partition.partition.value()}}));
  }
  return array;
}

Value MemberDocument(const GroupMember& member) {
  Value::Array topics(member.topics.begin(), member.topics.end());
  return Members({{"member_id", member.member_id},
                  {"instance_id", member.instance_id},
                  {"client_host", member.client_host},
                  {"rack", member.rack},
                  {"member_epoch", member.member_epoch},
                  {"topics", std::move(topics)},
                  {"topic_pattern", member.topic_pattern},
                  {"owned", PartitionArray(member.owned)},
                  {"target", PartitionArray(member.target)},
                  {"last_heartbeat_ago_ms", Milliseconds(member.last_heartbeat_ago)}});
}

Value PositionDocument(const GroupDescription& group, const GroupProgress& position,
                       TimestampMs now) {
  const auto& committed = position.committed;
  return Members(
      {{"topic", position.partition.topic},
       {"partition", position.partition.partition.value()},
       {"offset", committed.has_value() ? Value(committed->offset.value()) : Value()},
       {"leader_epoch", committed.has_value() ? Value(committed->leader_epoch.value()) : Value()},
       {"metadata", committed.has_value() ? committed->metadata : ""},
       {"committed_at_ms", committed.has_value() ? Value(position.committed_at.value()) : Value()},
       {"log_end_offset",
        position.log_end_offset.has_value() ? Value(position.log_end_offset->value()) : Value()},
       {"lag_records", position.lag_records.has_value() ? Value(*position.lag_records) : Value()},
       {"lag_ms", position.lag.has_value() ? Value(Milliseconds(*position.lag)) : Value()},
       {"member_id", position.member_id},
       {"lag_cause", LagCauseName(LagCauseOf(group, position, now))}});
}

Value GroupDocument(const GroupDescription& group, TimestampMs now) {
  Value::Array members, positions;
  for (const GroupMember& member : group.members) members.push_back(MemberDocument(member));
  for (const GroupProgress& position : group.positions) {
    positions.push_back(PositionDocument(group, position, now));
  }
  const std::optional<int64_t> lag = TotalLag(group);
  return Members(
      {{"group", group.group},
       {"state", GroupStateText(group.state)},
       {"group_epoch", group.group_epoch},
       {"assignor", group.assignor},
       {"coordinator_broker_id", group.coordinator.value()},
       {"lag_records", lag.has_value() ? Value(*lag) : Value()},
       {"missing_topics", Value::Array(group.missing_topics.begin(), group.missing_topics.end())},
       {"members", std::move(members)},
       {"offsets", std::move(positions)}});
}

std::string MemberTable(const GroupDescription& group, bool wide) {
  std::vector<Table::Column> columns = {{"MEMBER"}, {"HOST"}, {"LAST-HEARTBEAT"}, {"PARTITIONS"}};
  if (wide) columns.insert(columns.end() - 1, {{"RACK"}, {"EPOCH", kRight}});
  Table table(columns);
  for (const GroupMember& member : group.members) {
    std::vector<std::string> reads;
    for (const client::TopicPartition& partition : member.owned) {
      reads.push_back(NameOf(partition));
    }
    const size_t lacking =
        member.target.size() > member.owned.size() ? member.target.size() - member.owned.size() : 0;
    if (lacking > 0) reads.push_back(Cat("+", std::to_string(lacking), " being assigned"));
    std::vector<std::string> row = {wide ? member.member_id : ShortName(member), member.client_host,
                                    Cat(FormatDuration(member.last_heartbeat_ago), " ago"),
                                    reads.empty() ? "none" : Join(reads, ", ")};
    if (wide) {
      row.insert(row.end() - 1, {member.rack, std::to_string(member.member_epoch)});
    }
    table.AddRow(std::move(row));
  }
  return table.Render();
}

std::string PositionTable(const GroupDescription& group, TimestampMs now) {
  Table table({{"PARTITION"},
               {"COMMITTED", kRight},
               {"END", kRight},
               {"LAG", kRight},
               {"LAG-TIME", kRight},
               {"MEMBER"},
               {"CAUSE"}});
  for (const GroupProgress& position : group.positions) {
    const GroupMember* reader = FindMember(group, position.member_id);
    table.AddRow(
        {NameOf(position.partition),
         position.committed.has_value() ? std::to_string(position.committed->offset.value()) : "",
         position.log_end_offset.has_value() ? std::to_string(position.log_end_offset->value())
                                             : "",
         position.lag_records.has_value() ? std::to_string(*position.lag_records) : "",
         position.lag.has_value() && position.lag_records != 0 ? FormatDuration(*position.lag) : "",
         reader == nullptr ? "" : ShortName(*reader),
         std::string(CauseText(LagCauseOf(group, position, now)))});
  }
  return table.Render();
}

std::string DescribeText(const GroupDescription& group, TimestampMs now, bool wide) {
  const std::optional<int64_t> lag = TotalLag(group);
  std::string text = RenderFields(
      {{"Group", group.group},
       {"State", Cat(GroupStateText(group.state), ", ",
                     Plural(static_cast<int64_t>(group.members.size()), "member"))},
       {"Coordinator", Cat("broker ", std::to_string(group.coordinator.value()))},
       {"Lag", lag.has_value()
                   ? Cat(Plural(*lag, "record"), " in ",
                         Plural(static_cast<int64_t>(group.positions.size()), "partition"))
                   : "unknown for some partitions"}});
  if (!group.members.empty()) text += "\n" + MemberTable(group, wide);
  for (const std::string& topic : group.missing_topics) {
    text += Cat(MissingTopicText(topic), "\n");
  }
  if (!group.positions.empty()) text += "\n" + PositionTable(group, now);
  return text;
}

absl::Status NoOffsets(std::string_view why) {
  return MakeError(Reason::kInvalidArgument,
                   Cat("The file has no valid offsets: ", why,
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
  if (LagOf(progress) == 0) return LagCause::kNone;
  const GroupMember* reader = FindMember(group, progress.member_id);
  if (reader == nullptr) {
    const bool comes = std::any_of(group.members.begin(), group.members.end(), [&](const auto& m) {
      return std::count(m.target.begin(), m.target.end(), progress.partition) > 0;
    });
    return comes ? LagCause::kChangesHands : LagCause::kNobodyReads;
  }
  if (reader->last_heartbeat_ago > kSilentAfter) return LagCause::kMemberSilent;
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
             " doesn't exist. The group reads it as soon as it is created.");
}

Report GroupListReport(const client::GroupList& list) {
  Report report;
  Value::Array documents;
  Table table({{"GROUP"}, {"STATE"}, {"MEMBERS", kRight}, {"COORDINATOR", kRight}});
  for (const client::GroupSummary& group : list.groups) {
    documents.push_back(Members({{"group", group.group},
                                 {"state", GroupStateText(group.state)},
                                 {"member_count", group.member_count},
                                 {"coordinator_broker_id", group.coordinator.value()}}));
    report.names.push_back(group.group);
    table.AddRow({group.group, std::string(GroupStateText(group.state)),
                  std::to_string(group.member_count), std::to_string(group.coordinator.value())});
  }
  report.document = Members({{"groups", std::move(documents)}});
  report.table = table.Render();
  if (list.groups.empty()) report.next = "catamaran consume TOPIC --group NAME";
  return report;
}

Report GroupDescribeReport(const std::vector<GroupDescription>& groups, TimestampMs now) {
  Report report;
  Value::Array documents;
  for (const GroupDescription& group : groups) {
    documents.push_back(GroupDocument(group, now));
    report.names.push_back(group.group);
    if (!report.table.empty()) {
      report.table += "\n";
      report.wide += "\n";
    }
    report.table += DescribeText(group, now, /*wide=*/false);
    report.wide += DescribeText(group, now, /*wide=*/true);
  }
  report.document = Members({{"groups", std::move(documents)}});
  return report;
}

Report ResetReport(const std::string& group, const std::vector<PositionMove>& moves, bool dry_run) {
  Report report;
  Value::Array documents;
  Table table({{"PARTITION"}, {"FROM", kRight}, {"TO", kRight}, {"LAG", kRight}, {""}});
  for (const PositionMove& move : moves) {
    Value document =
        Members({{"topic", move.partition.topic},
                 {"partition", move.partition.partition.value()},
                 {"offset", move.to.value()},
                 {"previous_offset", move.from.has_value() ? Value(move.from->value()) : Value()}});
    if (!move.status.ok()) document.Add("error", DescribeFailure(move.status).reason);
    documents.push_back(std::move(document));
    report.names.push_back(NameOf(move.partition));
    table.AddRow({NameOf(move.partition),
                  move.from.has_value() ? std::to_string(move.from->value()) : "",
                  std::to_string(move.to.value()), std::to_string(move.log_end - move.to),
                  move.status.ok() ? " " : "failed"});
  }
  report.document =
      Members({{"group", group}, {"dry_run", dry_run}, {"offsets", std::move(documents)}});
  report.table = table.Render();
  report.next = dry_run ? "repeat the command without --dry-run"
                        : Cat("catamaran group describe ", Printable(group));
  return report;
}

absl::StatusOr<std::vector<PositionMove>> ReadMoves(std::string_view json) {
  std::string why;
  const std::optional<Value> document = ReadJson(json, &why);
  if (!document.has_value()) return NoOffsets(why);
  const Value* holder = &*document;
  const Value* groups = document->Find("groups");
  if (groups != nullptr && groups->array() != nullptr && groups->array()->size() == 1) {
    holder = &groups->array()->front();
  }
  const Value* offsets = holder->Find("offsets");
  if (offsets == nullptr || offsets->array() == nullptr) return NoOffsets("\"offsets\" is missing");
  std::vector<PositionMove> moves;
  for (const Value& entry : *offsets->array()) {
    const Value* topic = entry.Find("topic");
    const Value* partition = entry.Find("partition");
    const Value* offset = entry.Find("offset");
    if (offset != nullptr && offset->is_null()) continue;  // no offset was committed there
    const bool whole = topic != nullptr && topic->string() != nullptr && partition != nullptr &&
                       partition->integer() != nullptr && *partition->integer() >= 0 &&
                       *partition->integer() <= INT32_MAX && offset != nullptr &&
                       offset->integer() != nullptr && *offset->integer() >= 0;
    if (!whole) return NoOffsets("each entry needs a topic, a partition and an offset");
    PositionMove& move = moves.emplace_back();
    move.partition = {*topic->string(),
                      PartitionIndex(static_cast<int32_t>(*partition->integer()))};
    move.to = Offset(*offset->integer());
  }
  return moves;
}

}  // namespace catamaran::cli
