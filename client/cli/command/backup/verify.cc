#include "base/mutex.h"
#include "client/cli/backup/record_files.h"
#include "client/cli/backup/workers.h"
#include "client/cli/command/backup/copies.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class BackupVerify : public Command {
  void Define(Flags& flags) override {
    flags.Help(
        "Read all files of a backup, check their checksums, count their records, and list the "
        "copies of topics. It needs no cluster. Exit code 10 if a file is changed or missing, or "
        "if the backup is incomplete",
        "  catamaran backup verify /backups/log");
    flags.Argument("FOLDER", &path_).Path();
  }

  bool UsesCluster() const override { return false; }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto folder, backup::Folder::OpenToRead(path_));
    const absl::StatusOr<backup::Manifest> manifest = folder.LoadManifest();
    if (!manifest.ok()) {
      if (!backup::IsDamage(manifest.status())) return manifest.status();
      console_->ShowFailure(manifest.status());
      return ExitCode::kUnhealthy;
    }
    for (const auto& [number, sum] : manifest->file_sums) {
      const absl::Status status = folder.LoadClusterFile(*manifest, number).status();
      if (!status.ok()) Note(status);
    }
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
    return Show(BackupReport(*manifest, nullptr, problems_,
                             Cat("The backup of ", FormatTimestamp(manifest->saved_at),
                                 problems_.empty() ? Cat(" is intact, with ", ContentOf(*manifest))
                                                   : " is damaged or incomplete",
                                 ".")),
                problems_.empty() ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  void ReadRecords(const backup::Folder& folder, const backup::Manifest& manifest) {
    std::vector<std::pair<const backup::Copy*, size_t>> jobs;
    int64_t bytes = 0;
    for (const backup::Copy& copy : manifest.copies) {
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
  std::vector<std::string> problems_;
  int64_t more_ = 0;
};

template std::unique_ptr<Command> New<BackupVerify>();

}  // namespace catamaran::cli
