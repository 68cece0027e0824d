#include "client/cli/backup/pruner.h"
#include "client/cli/command/command.h"
#include "client/cli/record/offset_expression.h"

namespace catamaran::cli {

class BackupPrune : public Command {
  using Plan = backup::Pruner::Plan;

  void Define(Flags& flags) override {
    flags.Help(
        "Remove a backup's oldest points in time, and erase what only they had: deleted topics, "
        "deleted records and former settings. The last point stays, and so does the last complete "
        "one. It needs no cluster. "
        "Shows what it erases, and asks for confirmation. Exit code 8 if something stays that "
        "should be erased",
        "  catamaran backup prune /backups/log --before -30d\n"
        "  catamaran backup prune /backups/log --before -30d --keep 10 --yes");
    flags.Argument("FOLDER", &path_).Path();
    const auto parse = [now = flags.now()](std::string_view word) {
      return ParseTimeOrAgo(word, now, TimeRule::kPlausible);
    };
    flags.Parsed("--before", "TIME", &before_, parse,
                 "Remove the points before this time, such as 2026-12-01 or -30d");
    flags.Number("--keep", &keep_, 1, INT32_MAX,
                 "Keep this many of the latest points, whatever their age");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  bool UsesCluster() const override { return false; }

  absl::Status Validate() override {
    if (before_.has_value() || keep_ > 0) return absl::OkStatus();
    return WrongUsage("Pass --before or --keep, or both.");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto folder, dry_run_ ? backup::Folder::OpenToRead(path_)
                                                           : backup::Folder::OpenToPrune(path_));
    CATAMARAN_ASSIGN_OR_RETURN(const auto points, backup::Points::Open(folder));
    const size_t count = points.numbers().size();
    size_t removed = count - std::min(count, keep_);
    if (before_.has_value()) {
      CATAMARAN_ASSIGN_OR_RETURN(const size_t older, points.CountUpTo(*before_ - 1));
      removed = std::min(removed, older);
    }
    backup::Pruner pruner(folder, points);
    CATAMARAN_RETURN_IF_ERROR(pruner.Prepare(removed));
    const Plan& planned = pruner.plan();
    if (planned.keeps_more)
      console_->Warn(
          Cat("Point ", planned.kept_points.front(), " stays, since no later one is complete."));
    std::vector<std::string> problems;
    if (planned.awaits_upgrade) {
      problems.push_back(
          "Deleted records of topics that still exist stay in the folder, so that the previous "
          "release can read it. Finalize the cluster's upgrade, run a backup, and prune again.");
    }
    const std::string plan = TextOf(planned);
    if (!dry_run_) {
      if (asks()) console_->WriteError(plan);
      if (!plan.empty()) CATAMARAN_RETURN_IF_ERROR(Confirm("Erase this for good?", "erased"));
      CATAMARAN_ASSIGN_OR_RETURN(const auto failures, pruner.Run(console_));
      for (const absl::Status& failure : failures) {
        problems.push_back(Cat("Deleted records stay. ", DescribeFailure(failure).message));
      }
    }
    for (const std::string& problem : problems) console_->Warn(Printable(problem));
    return Show(ReportOf(planned, asks() ? "" : plan, problems),
                problems.empty() || dry_run_ ? ExitCode::kOk : ExitCode::kPartial);
  }

  static std::string RangeOf(const std::vector<int64_t>& points) {
    return points.size() == 1 ? Cat("point ", points.front())
                              : Cat("the points ", points.front(), " to ", points.back());
  }

  static std::string TextOf(const Plan& plan) {
    if (plan.is_empty()) return "";
    std::string lines;
    if (!plan.removed_points.empty()) lines = Cat("- ", RangeOf(plan.removed_points), "\n");
    for (const auto& [number, topic] : plan.erased_copies) {
      lines += Cat("- copy ", number, " of topic ", Printable(topic), "\n");
    }
    if (plan.trimmed_partitions > 0)
      lines += Cat("- the deleted records of ", Plural(plan.trimmed_partitions, "partition"), "\n");
    if (plan.has_progress) lines += "- what an interrupted run has saved\n";
    return lines;
  }

  Report ReportOf(const Plan& plan, const std::string& lines,
                  const std::vector<std::string>& problems) const {
    std::vector<int64_t> copies;
    for (const auto& [number, topic] : plan.erased_copies) copies.push_back(number);
    Report report;
    report.document = Members({{"dry_run", dry_run_},
                               {"complete", problems.empty()},
                               {"problems", problems},
                               {"removed_points", plan.removed_points},
                               {"kept_points", plan.kept_points},
                               {"erased_copies", copies},
                               {"trimmed_partition_count", plan.trimmed_partitions}});
    report.table = Cat(lines, "The backup ", dry_run_ ? "would keep " : "keeps ",
                       RangeOf(plan.kept_points), ".\n");
    if (dry_run_) report.next = kRepeatForReal;
    return report;
  }

  std::string path_;
  std::optional<TimestampMs> before_;
  size_t keep_ = 0;
};

template std::unique_ptr<Command> New<BackupPrune>();

}  // namespace catamaran::cli
