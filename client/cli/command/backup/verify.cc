#include "base/mutex.h"
#include "client/cli/backup/points.h"
#include "client/cli/backup/record_files.h"
#include "client/cli/backup/workers.h"
#include "client/cli/command/backup/copies.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class BackupVerify : public Command {
  void Define(Flags& flags) override {
    flags.Help(
        "Read all files of a backup, check their checksums, count their records, and list the "
        "points in time and the copies of topics. It needs no cluster. Exit code 10 if a file is "
        "changed or missing, or "
        "if the backup is incomplete",
        "  catamaran backup verify /backups/log");
    flags.Argument("FOLDER", &path_).Path();
  }

  bool UsesCluster() const override { return false; }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto folder, backup::Folder::OpenToRead(path_));
    const absl::StatusOr<backup::Points> points = backup::Points::Open(folder);
    if (!points.ok()) {
      if (!backup::IsDamage(points.status())) return points.status();
      console_->ShowFailure(points.status());
      return ExitCode::kUnhealthy;
    }
    const backup::Manifest* const manifest = &points->last();
    const Report listed = ReadPoints(folder, *points);
    ReadRecords(folder, *manifest);
    std::sort(problems_.begin(), problems_.end());
    const bool is_damaged = !problems_.empty();
    if (more_ > 0) problems_.push_back(Cat("At least ", Plural(more_, "more file"), ", too."));
    for (const std::string& what : LacksOf(*manifest)) problems_.push_back(what);
    for (const std::string& problem : problems_) console_->Warn(Printable(problem));
    if (is_damaged) {
      console_->Warn(
          "Further runs don't repair this backup. Put the files back from another copy, or back "
          "up into a new folder while the cluster has the records.");
    }
    WarnOfUnsaved(*manifest);
    const auto progress = folder.FindProgress();
    if (progress.ok() && progress->has_value() && (*progress)->run > manifest->run)
      console_->Warn(
          "A later run was interrupted. What it has saved isn't part of the backup yet.");
    Report report =
        BackupReport(*manifest, nullptr, problems_,
                     Cat("The backup of ", FormatTimestamp(manifest->saved_at),
                         problems_.empty() ? Cat(" is intact, with ", ContentOf(*manifest))
                                           : " is damaged or incomplete",
                         "."),
                     {"points", listed.document});
    report.table = Cat(listed.table, "\n", report.table);
    if (!report.wide.empty()) report.wide = Cat(listed.table, "\n", report.wide);
    return Show(report, problems_.empty() ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  // Newest first, since a copy has all files that it had at an earlier point. Sets `copies_`.
  Report ReadPoints(const backup::Folder& folder, const backup::Points& points) {
    std::vector<Row> rows;
    std::set<std::string> cluster_files;
    for (auto number = points.numbers().rbegin(); number != points.numbers().rend(); ++number) {
      console_->Progress(Cat("Verifying point ", *number));
      absl::StatusOr<backup::Manifest> point = points.Load(*number);
      if (!point.ok()) {
        Note(point.status());
        continue;
      }
      const auto check = [&](int64_t file) {
        if (!cluster_files.insert(folder.PathOfClusterFile(*point, file)).second) return;
        if (const auto text = folder.LoadClusterFile(*point, file); !text.ok()) Note(text.status());
      };
      check(point->cluster_file);
      int64_t topics = 0;
      for (const backup::Copy& copy : point->copies) {
        check(copy.cluster_file);
        copies_.try_emplace(copy.number, copy);
        topics += copy.ending == backup::Ending::kNone;
      }
      const bool is_complete = point->IsComplete();
      rows.push_back(
          {Column("POINT", "point", *number),
           Column("SAVED", "saved_at_ms", point->saved_at).As(FormatTimestamp(point->saved_at)),
           Count("TOPICS", "topic_count", topics),
           Column("COMPLETE", "complete", is_complete).As(is_complete ? "yes" : "no"),
           Column("CLUSTER'S FILE", "cluster_file",
                  folder.PathOfClusterFile(*point, point->cluster_file))});
    }
    std::reverse(rows.begin(), rows.end());
    return TabulateRows(rows.back(), rows);
  }

  void ReadRecords(const backup::Folder& folder, const backup::Manifest& manifest) {
    std::vector<std::pair<const backup::Copy*, size_t>> jobs;
    int64_t bytes = 0;
    for (const auto& [number, copy] : copies_) {
      for (size_t i = 0; i < copy.partitions.size(); ++i) jobs.emplace_back(&copy, i);
      bytes += copy.Total().bytes;
    }
    backup::Activity activity;
    Mutex mutex;
    const auto job = [&](size_t i) {
      const auto [copy, index] = jobs[i];
      const std::vector<absl::Status> damages =
          VerifyFiles(backup::FileSet::Of(folder, manifest, *copy, index), copy->partitions[index],
                      [&activity](int64_t read) { activity.bytes += read; });
      MutexLock lock(&mutex);
      for (const absl::Status& damage : damages) Note(damage);
    };
    RunWork(console_, &activity,
            {.doing = "Verifying", .partitions = jobs.size(), .bytes = bytes, .job = job});
  }

  // The run that found records missing has failed. No later one can save them.
  void WarnOfUnsaved(const backup::Manifest& manifest) {
    for (const backup::Copy& copy : manifest.copies) {
      int64_t missed = 0;
      for (const backup::SavedPartition& each : copy.partitions) missed += each.missed;
      if (missed == 0) continue;
      console_->Warn(Cat("Copy ", copy.number, " of topic ", copy.topic, " lacks ",
                         Plural(missed, "offset"),
                         ", which the topic had deleted before a run could save them."));
    }
  }

  void Note(const absl::Status& damage) {
    if (problems_.size() < kFilesNamedMax) {
      problems_.push_back(DescribeFailure(damage).message);
    } else {
      ++more_;
    }
  }

  static constexpr size_t kFilesNamedMax = 1'000;

  std::string path_;
  std::map<int64_t, backup::Copy> copies_;  // of all points, by number
  std::vector<std::string> problems_;
  int64_t more_ = 0;
};

template std::unique_ptr<Command> New<BackupVerify>();

}  // namespace catamaran::cli
