#include "client/cli/command/backup/copies.h"

#include "client/cli/text.h"

namespace catamaran::cli {

Report BackupReport(const backup::Manifest& manifest, const std::map<int64_t, int64_t>* added,
                    const std::vector<std::string>& problems, const std::string& sentence,
                    std::pair<std::string, Value> more) {
  std::vector<backup::Copy> copies = manifest.copies;
  std::stable_sort(copies.begin(), copies.end(),
                   [](const auto& a, const auto& b) { return a.topic < b.topic; });
  Report report = Tabulate(copies, [&](const backup::Copy& copy) -> Row {
    const bool is_new = added != nullptr && added->contains(copy.number);
    int64_t missed = 0;
    for (const backup::SavedPartition& each : copy.partitions) missed += each.missed;
    return {Column("TOPIC", "topic", copy.topic),
            Column("COPY", "copy", copy.number),
            Column("STATE", "state", backup::NameOf(copy.ending)),
            Count("PARTITIONS", "partition_count", std::ssize(copy.partitions)),
            Count("RECORDS", "record_count", manifest.RecordsOf(copy)),
            Count("NEW", "new_record_count", is_new ? added->at(copy.number) : 0).If(added),
            Bytes("SIZE", "file_bytes", manifest.FileBytesOf(copy)),
            Count("MISSED", "missed_offset_count", missed).Wide(),
            Column("SAVED", "saved_at_ms", copy.saved_at).As(FormatTimestamp(copy.saved_at)).Wide(),
            Field("topic_id", copy.topic_id.ToString())};
  });
  report.document = Members({{"complete", problems.empty()},
                             {"problems", problems},
                             {"cluster_id", manifest.cluster_id},
                             {"run", manifest.run},
                             {"saved_at_ms", manifest.saved_at},
                             {"copies", report.document},
                             std::move(more)});
  if (!report.wide.empty()) report.wide += Cat(sentence, "\n");
  report.table += Cat(sentence, "\n");
  return report;
}

std::vector<std::string> LacksOf(const backup::Manifest& manifest) {
  std::vector<std::string> lacks;
  for (const std::string& why : manifest.lacks)
    lacks.push_back(Cat("The cluster's file is incomplete. ", why));
  for (const backup::Copy& copy : manifest.copies) {
    if (copy.ending == backup::Ending::kNone && !copy.lacks.empty())
      lacks.push_back(Cat("The copy of topic ", copy.topic, " is incomplete. ", copy.lacks));
  }
  return lacks;
}

std::string ContentOf(const backup::Manifest& manifest) {
  int64_t records = 0;
  int64_t topics = 0;
  for (const backup::Copy& copy : manifest.copies) {
    if (copy.ending != backup::Ending::kNone) continue;
    records += manifest.RecordsOf(copy);
    ++topics;
  }
  return Cat(Plural(records, "record"), " in ", Plural(topics, "topic"));
}

}  // namespace catamaran::cli
