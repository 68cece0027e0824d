#include "client/cli/command/command.h"
#include "client/cli/report/group_report.h"

namespace catamaran::cli {

class GroupResetOffsets : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Change the committed offsets of a consumer group. Shows the changes and asks for "
        "confirmation",
        "  catamaran group reset-offsets billing --to-earliest --dry-run\n"
        "  catamaran group reset-offsets billing --topic cars --to-datetime 2026-11-21T13:00:00Z\n"
        "  catamaran group reset-offsets billing --shift-by -100 --fence --yes\n"
        "  catamaran group describe billing -o json > offsets.json\n"
        "  catamaran group reset-offsets billing --from-file offsets.json\n"
        "  catamaran group reset-offsets billing --to-datetime -1h   # read the last hour again");
    flags.Argument("GROUP", &group_).Completes(Names::kGroups);
    const Flag topic = flags
                           .Plain("-t,--topic", "TOPIC", &topics_,
                                  "Only this topic. Default: all topics with committed offsets")
                           .Completes(Names::kTopics);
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
    ways.push_back(flags
                       .Plain("--from-file", "FILE", &file_,
                              "Use the offsets in this JSON file (-: standard input)")
                       .Path());
    for (Flag way : ways) way.Excludes(ways);
    ways.back().Excludes({topic, partition});
    flags.Switch("--fence", &fence_,
                 "Change the offsets even if the group has members. They are fenced, join again "
                 "and resume at the new offsets");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    using Kind = OffsetPoint::Kind;
    if (to_earliest_) point_ = {Kind::kStart, 0};
    if (to_latest_) point_ = {Kind::kEnd, 0};
    if (to_time_.has_value()) point_ = {Kind::kTime, to_time_->value()};
    if (to_offset_.has_value()) point_ = {Kind::kOffset, *to_offset_};
    if (!point_.has_value() && !shift_.has_value() && file_.empty()) {
      return WrongUsage(
          "The new offsets are missing. Pass --to-earliest, --to-latest, --to-datetime, "
          "--to-offset, --shift-by or --from-file.");
    }
    if (partitions_.empty() || topics_.size() == 1) return absl::OkStatus();
    return WrongUsage("--partition needs --topic: pass the topic of the partition, and only one.");
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(LookAtGroup());
    CATAMARAN_RETURN_IF_ERROR(file_.empty() ? PlanTopics() : PlanFile());
    // Errors are reported before the question.
    if (dry_run_ || asks()) CATAMARAN_RETURN_IF_ERROR(Commit(/*validate_only=*/true));
    if (asks()) console_->Note(ResetReport(group_, moves_, /*dry_run=*/true).table);
    const std::string fenced = Cat(" Its ", Plural(members_, "member"),
                                   " will be fenced, join again and resume at the new offsets.");
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Change ", Plural(std::ssize(moves_), "committed offset"), " of group ",
                    Printable(group_), "?", members_ > 0 ? fenced : "")));
    if (!dry_run_) CATAMARAN_RETURN_IF_ERROR(Commit(/*validate_only=*/false));
    return Show(ResetReport(group_, moves_, dry_run_));
  }

  absl::Status LookAtGroup() {
    const auto group = admin_->DescribeGroup(group_);
    // A group can get committed offsets before its first member joins, if the topic is given.
    const bool is_new = ReasonOf(group.status()) == Reason::kUnknownGroup;
    if (is_new && (!topics_.empty() || !file_.empty())) return absl::OkStatus();
    CATAMARAN_RETURN_IF_ERROR(group.status());
    members_ = std::ssize(group->members);
    for (const client::GroupProgress& position : group->positions) {
      if (position.committed.has_value()) stored_[position.partition] = position.committed->offset;
    }
    return absl::OkStatus();
  }

  absl::Status PlanTopics() {
    std::vector<std::string> topics = topics_;
    for (const auto& [partition, offset] : stored_) {
      if (topics_.empty() && !IsIn(topics, partition.topic)) topics.push_back(partition.topic);
    }
    if (topics.empty()) {
      return WrongUsage(
          Cat("Group ", group_,
              " has no committed offsets yet. Pass the topics to set offsets for with --topic."));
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

  absl::Status PlanFile() {
    constexpr size_t kFileBytesMax = 64 << 20;
    CATAMARAN_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(file_, kFileBytesMax));
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<PositionMove> wanted, ReadMoves(text));
    for (const PositionMove& move : wanted) {
      const auto bounds =
          LookUpBounds(admin_.get(), move.partition.topic, {move.partition.partition},
                       client::IsolationLevel::kReadUncommitted);
      if (!bounds.ok()) {
        console_->Warn(Printable(Cat("The file's entry for ", move.partition.topic, "-",
                                     move.partition.partition.value(),
                                     " can't be used. Nothing was changed.")));
        return bounds.status();
      }
      Plan(move.partition, move.to, bounds->front());
    }
    return absl::OkStatus();
  }

  // Limits the offset to the log's range, and reports this to the user when it matters.
  void Plan(const client::TopicPartition& partition, Offset wanted, const PartitionBounds& bounds) {
    const Offset offset = std::clamp(wanted, bounds.start, bounds.end);
    moves_.push_back({partition, stored_[partition], offset, bounds.end});
    if (offset == wanted) return;
    console_->Note(Cat(partition.topic, "-", partition.partition.value(), " has the offsets ",
                       bounds.start.value(), " to ", bounds.end.value(), ". Using ", offset.value(),
                       " instead of ", wanted.value(), "."));
  }

  absl::Status Commit(bool validate_only) {
    client::GroupPositionChange change{.fence_members = fence_};
    for (const PositionMove& move : moves_) {
      change.set.push_back({move.partition, {move.to, kNoLeaderEpoch, ""}});
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto results,
                               admin_->AlterGroupPositions(group_, change, validate_only));
    const std::vector<absl::Status> refusals = FailuresOf(results);
    if (refusals.empty()) return absl::OkStatus();
    if (!validate_only)
      console_->Note("Nothing was changed: if one offset can't be committed, none is.");
    return refusals.front();
  }

  std::string group_;
  std::vector<std::string> topics_;  // empty: all with committed offsets
  std::vector<int32_t> partitions_;  // of the one topic; empty: all
  bool to_earliest_ = false;
  bool to_latest_ = false;
  std::optional<TimestampMs> to_time_;
  std::optional<int64_t> to_offset_;
  // Exactly one of the next three is set.
  std::optional<OffsetPoint> point_;
  std::optional<int64_t> shift_;
  std::string file_;
  bool fence_ = false;

  std::map<client::TopicPartition, std::optional<Offset>> stored_;
  int64_t members_ = 0;
  std::vector<PositionMove> moves_;
};

template std::unique_ptr<Command> New<GroupResetOffsets>();

}  // namespace catamaran::cli
