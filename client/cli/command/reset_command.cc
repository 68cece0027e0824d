#include "client/cli/command/reset_command.h"

#include <cstdlib>

namespace catamaran::cli {

void ResetCommand::DefineTargets(Flags& flags, const std::string& about_topic,
                                 const std::string& about_offsets) {
  const Flag topic =
      flags.Plain("-t,--topic", "TOPIC", &topics_, about_topic).Completes(Names::kTopics);
  const Flag partition = flags.Partitions(&partitions_);
  std::vector<Flag> ways = {
      flags.Switch("--to-earliest", &to_earliest_,
                   "Read again from the first record that is stored"),
      flags.Switch("--to-latest", &to_latest_, "Skip to the end: read only new records")};
  const auto parse = [now = flags.now(), rule = flags.AnyTime()](std::string_view word) {
    return ParseTimeOrAgo(word, now, rule());
  };
  ways.push_back(flags.Parsed("--to-datetime", "TIME", &to_time_, parse,
                              "Resume at the first record at or after this time: -1h (an hour "
                              "ago), 2026-11-21T13:00:00Z, or milliseconds since 1970"));
  ways.push_back(flags.Number("--to-offset", &to_offset_, 0, INT64_MAX, "Resume at this offset",
                              "offset: use a whole number, such as 1500"));
  ways.push_back(
      flags.Parsed("--shift-by", "N", &shift_, ParseInt64,
                   "Skip this many records, or read them again if the number is negative",
                   "number: use a whole number, such as -100"));
  ways.push_back(flags.Plain("--offsets", "TOPIC:P=N,...", &offset_words_, about_offsets));
  ways.back().Excludes({topic, partition});
  ways.push_back(flags
                     .Plain("--from-file", "FILE", &file_,
                            "Use the offsets in this JSON file (-: standard input)")
                     .Path());
  for (Flag way : ways) way.Excludes(ways);
  ways.back().Excludes({topic, partition});
}

absl::Status ResetCommand::Validate() {
  using Kind = OffsetPoint::Kind;
  if (to_earliest_) point_ = {Kind::kStart, 0};
  if (to_latest_) point_ = {Kind::kEnd, 0};
  if (to_time_.has_value()) point_ = {Kind::kTime, to_time_->value()};
  if (to_offset_.has_value()) point_ = {Kind::kOffset, *to_offset_};
  for (const std::string& word : offset_words_) {
    CATAMARAN_ASSIGN_OR_RETURN(const TopicOffsets parsed, ParseTopicOffsets(word));
    for (const auto& [partition, offset] : parsed.offsets) {
      if (offsets_[parsed.topic].emplace(partition, offset).second) continue;
      return WrongUsage(Cat("--offsets has ", Printable(parsed.topic), "-", partition.value(),
                            " twice. Give each partition one offset."));
    }
  }
  if (!point_.has_value() && !shift_.has_value() && file_.empty() && offsets_.empty()) {
    return WrongUsage(
        "The new offsets are missing. Pass --to-earliest, --to-latest, --to-datetime, "
        "--to-offset, --shift-by, --offsets or --from-file.");
  }
  if (partitions_.empty() || topics_.size() == 1) return absl::OkStatus();
  return WrongUsage("--partition needs --topic: pass the topic of the partition, and only one.");
}

absl::Status ResetCommand::PlanMoves() {
  return !offsets_.empty() ? PlanOffsets() : file_.empty() ? PlanTopics() : PlanFile();
}

void ResetCommand::UpdateOrigins() {
  for (PositionMove& move : moves_) move.from = stored_[move.partition];
}

ExitCode ResetCommand::ShowWithUndo(Report report, UndoneReset reset,
                                    const std::vector<PositionMove>& undone,
                                    std::string_view heading) {
  // These might have been set for this one command, and the undo must reach the same cluster.
  for (const char* name : {"CATAMARAN_BROKERS", "CATAMARAN_CONTEXT", "CATAMARAN_CLIENT_CONFIG"}) {
    const char* const value = std::getenv(name);
    if (value != nullptr && *value != '\0') reset.variables[name] = value;
  }
  reset.typed = global_.typed;
  if (yes_) reset.flags.push_back("--yes");
  const std::string undo = dry_run_ ? "" : UndoCommandOf(reset, undone);
  if (undo.empty()) return Show(report);
  report.document.Add("undo", undo);
  Show(report);
  if (IsForPeople(global_.output)) console_->Note(Cat(heading, "\n  ", undo));
  return ExitCode::kOk;
}

absl::Status ResetCommand::PlanOffsets() {
  for (const auto& [topic, offsets] : offsets_) {
    std::vector<PartitionIndex> partitions;
    for (const auto& [partition, offset] : offsets) partitions.push_back(partition);
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto bounds,
        LookUpBounds(admin_.get(), topic, partitions, client::IsolationLevel::kReadUncommitted));
    for (size_t i = 0; i < partitions.size(); ++i) {
      const std::optional<Offset> offset = offsets.at(partitions[i]);
      Plan({topic, partitions[i]}, offset.value_or(bounds[i].end), bounds[i]);
      moves_.back().removes = !offset.has_value();
    }
  }
  return absl::OkStatus();
}

absl::Status ResetCommand::PlanTopics() {
  std::vector<std::string> topics = topics_;
  for (const auto& [partition, offset] : stored_) {
    if (topics_.empty() && !IsIn(topics, partition.topic)) topics.push_back(partition.topic);
  }
  for (const std::string& name : topics) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto topic, admin_->DescribeTopic(name));
    CATAMARAN_ASSIGN_OR_RETURN(const auto located, Locate(admin_.get(), topic, partitions_,
                                                          point_.value_or(OffsetPoint())));
    for (const Located& each : located) {
      const client::TopicPartition partition{name, each.partition};
      const std::optional<Offset> from = stored_[partition];
      if (!shift_.has_value()) Plan(partition, each.offset, each.bounds);
      if (shift_.has_value() && from.has_value()) Plan(partition, *from + *shift_, each.bounds);
    }
  }
  return absl::OkStatus();
}

absl::Status ResetCommand::PlanFile() {
  constexpr size_t kFileBytesMax = 64 << 20;
  CATAMARAN_ASSIGN_OR_RETURN(const std::string bytes, ReadWholeFile(file_, kFileBytesMax));
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<PositionMove> wanted, ReadMoves(bytes));
  for (const PositionMove& move : wanted) {
    const auto bounds = LookUpBounds(admin_.get(), move.partition.topic, {move.partition.partition},
                                     client::IsolationLevel::kReadUncommitted);
    if (!bounds.ok()) {
      console_->Warn(
          Printable(Cat("The file's entry for ", move.partition.topic, "-",
                        move.partition.partition.value(), " can't be used. Nothing was changed.")));
      return bounds.status();
    }
    Plan(move.partition, move.to, bounds->front());
  }
  return absl::OkStatus();
}

void ResetCommand::Plan(const client::TopicPartition& partition, Offset wanted,
                        const PartitionBounds& bounds) {
  const Offset offset = std::clamp(wanted, bounds.start, bounds.end);
  moves_.push_back({partition, stored_[partition], offset, bounds.end});
  if (offset == wanted) return;
  console_->Note(Cat(partition.topic, "-", partition.partition.value(), " has the offsets ",
                     bounds.start.value(), " to ", bounds.end.value(), ". Using ", offset.value(),
                     " instead of ", wanted.value(), "."));
}

}  // namespace catamaran::cli
