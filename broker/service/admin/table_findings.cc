#include "broker/service/admin/table_findings.h"

#include <string>

#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kTablesNamedMax = 3;

void AddTableTo(HealthFinding& finding, const TableSample& table, const std::string& what) {
  if (++finding.count > kTablesNamedMax) return;
  finding.message = Cat(finding.message, finding.count > 1 ? " " : "", "Partition ", table.topic,
                        "-", table.shape.partition.value(), " ", what, ".");
}

std::string ReachedLimitText(const TableSample& table) {
  return Cat(
      table.shape.takes_writes && table.is_loaded ? "has refused growth" : "refuses look-ups",
      table.reached == TableSample::Limit::kTable
          ? Cat(", because of its table.bytes of ", table.bytes_max)
          : ", because of its broker's limits.table_bytes");
}

}  // namespace

void AddTableFindings(const std::vector<TableSample>& tables, BrokerId self,
                      StorageTrouble* trouble) {
  HealthFinding full, misplaced;
  full.severity = HealthSeverity::kWarning;
  full.action =
      "Raise the limit: the topic's table.bytes with 'catamaran topic alter', or "
      "limits.table_bytes in the broker's configuration. Or delete keys. A table with table=read "
      "counts deleted keys until compaction has removed their values, which max.compaction.lag.ms "
      "hastens.";
  misplaced.severity = HealthSeverity::kInfo;
  misplaced.action =
      "Look-ups find these keys, but fail for a key that two partitions have. So all producers of "
      "the topic must use the same partitioner, and it must not get more partitions.";
  for (const TableSample& table : tables) {
    if (table.reached != TableSample::Limit::kNone)
      AddTableTo(full, table, ReachedLimitText(table));
    if (const int64_t keys = table.counts.misplaced; keys > 0) {
      AddTableTo(misplaced, table,
                 Cat("has ", keys, keys == 1 ? " key" : " keys", " that murmur2 places elsewhere"));
    }
  }
  for (const auto& [kind, finding] : {std::pair(HealthKind::kTableFull, &full),
                                      std::pair(HealthKind::kTableKeysMisplaced, &misplaced)}) {
    if (finding->count > kTablesNamedMax)
      finding->message += Cat(" There are ", finding->count - kTablesNamedMax, " more.");
    if (finding->count > 0) trouble->losses[kind][self] = *finding;
  }
}

}  // namespace catamaran::broker
