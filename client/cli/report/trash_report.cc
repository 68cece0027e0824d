#include "client/cli/report/trash_report.h"

#include "base/error.h"
#include "client/cli/report/topic_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

Cell TimeInTrash(const char* heading, const char* field, std::optional<TimestampMs> time,
                 TimestampMs now) {
  return Column(heading, field, time)
      .As(time.has_value() ? FormatRelativeTime(*time, now) : "not dated yet")
      .AsWide(time.has_value() ? FormatTimestamp(*time) : "");
}

}  // namespace

Report TrashReport(const Trash& trash, TimestampMs now) {
  Report report = Tabulate(trash, [now](const DeletedTopic& topic) {
    return Row{Column("NAME", "name", topic.name),
               Column("ID", "topic_id", topic.id.uuid.ToString())
                   .As(ShortId(topic.id))
                   .AsWide(topic.id.uuid.ToString()),
               Column("PARTITIONS", "partition_count", topic.partition_count),
               Bytes("SIZE", "copy_size_bytes", topic.size_bytes),
               TimeInTrash("DELETED", "deletion_time_ms", topic.deleted_at, now),
               Column("BY", "principal", topic.deleted_by),
               TimeInTrash("PURGE", "purge_time_ms", topic.purged_at, now),
               Field("deletion_revision", topic.revision)};
  });
  if (trash.empty()) report.table = report.wide = "The trash is empty.\n";
  if (!trash.empty()) report.next = "catamaran topic undelete NAME";
  return Within("topics", std::move(report));
}

std::string NameDeletedTopics(const Trash& topics, TimestampMs now) {
  constexpr size_t kNamedMax = 10;
  std::vector<std::string> named;
  for (const DeletedTopic& topic : topics) {
    if (named.size() == kNamedMax)
      return Cat(Join(named, ", "), " and ", topics.size() - kNamedMax, " more");
    std::vector<std::string> facts = {"id " + ShortId(topic.id)};
    if (topic.size_bytes.has_value())
      facts.push_back(FormatBytes(static_cast<double>(*topic.size_bytes)));
    if (topic.deleted_at.has_value())
      facts.push_back("deleted " + FormatRelativeTime(*topic.deleted_at, now));
    named.push_back(Cat(Printable(topic.name), " (", Join(facts, ", "), ")"));
  }
  return Join(named, ", ");
}

absl::StatusOr<Trash> FindInTrash(const Trash& trash, const std::string& name,
                                  std::string_view id_prefix) {
  Trash found;
  for (const DeletedTopic& topic : trash) {
    if (topic.name == name && topic.id.uuid.ToString().starts_with(id_prefix))
      found.push_back(topic);
  }
  if (!found.empty()) return found;
  const std::string with_id = id_prefix.empty() ? "" : Cat(" with the id ", id_prefix);
  return WithHint(MakeError(Reason::kUnknownTopic,
                            Printable(Cat("The trash has no topic '", name, "'", with_id, ".")),
                            {{"topic", name}}),
                  "catamaran topic list --deleted shows the trash. It keeps a topic for the "
                  "cluster's trash.retention.ms.");
}

}  // namespace catamaran::cli
