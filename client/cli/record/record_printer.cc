#include "client/cli/record/record_printer.h"

#include "client/cli/text.h"

namespace catamaran::cli {

void PrintRecord(std::string* out, const std::optional<RecordTemplate>& format, OutputFormat output,
                 const RecordView& view) {
  if (format.has_value()) return AppendRecord(out, *format, view);
  switch (output) {
    case OutputFormat::kTable:
      out->append(view.shown_value().value_or("")).push_back('\n');
      return;
    case OutputFormat::kWide:
      return AppendRecordWide(out, view);
    case OutputFormat::kJson:
      return AppendRecordJson(out, view);
    case OutputFormat::kYaml:
      return AppendRecordYaml(out, view);
    case OutputFormat::kName:
      return AppendRecordName(out, view);
  }
}

std::string_view RecordHeadings(const std::optional<RecordTemplate>& format, OutputFormat output) {
  if (format.has_value() || output != OutputFormat::kWide) return "";
  return "PART  OFFSET      TIME                      KEY           VALUE  [HEADERS]\n";
}

std::string DescribeGap(const client::ReadGap& gap) {
  const std::string partition =
      Cat(gap.partition.topic, "-", std::to_string(gap.partition.partition.value()), ": ");
  const std::string resumes =
      Cat(" Reading resumes at offset ", std::to_string(gap.resumes_at.value()), ".");
  const std::string_view were = gap.records == 1 ? " was" : " were";
  switch (gap.cause) {
    case client::ReadGap::Cause::kDeleted:
      // It counts offsets, and some of them might have been markers.
      return Cat(partition, "up to ", Plural(gap.records, "record"), were,
                 " deleted before they were read.", resumes);
    case client::ReadGap::Cause::kLost:
      return Cat(partition, "the partition lacks ", Plural(gap.records, "record"),
                 " before the offset that was to be read next. Either records that were read "
                 "before are lost, because an unclean leader election or a loss of power truncated "
                 "the partition, or that offset was set past its end.",
                 resumes, " Other records can follow there.");
    case client::ReadGap::Cause::kTombstones:
      return Cat(partition,
                 "compaction removed tombstones before they were read, so keys that were read "
                 "before might be deleted. Read the topic again from its start to be sure.");
  }
  return partition;
}

}  // namespace catamaran::cli
