#include "client/cli/backup/saver.h"
#include "client/cli/command/backup/copies.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class BackupCreate : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Save the cluster's file and the committed records of all topics in a folder that only you "
        "can read. Each run adds a point in time with what is new, and continues an interrupted "
        "one. Exit code 8 if "
        "something couldn't be saved",
        "  catamaran backup create /backups/log\n"
        "  catamaran backup create /backups/log --password-hashes --exclude 'scratch-*'");
    flags.Argument("FOLDER", &path_).Path();
    flags.Plain(
        "--exclude", "PATTERN", &options_.excluded,
        "Leave out the topics with such a name, in which * matches any text. Repeat it for more");
    flags.Switch("--password-hashes", &options_.saves_hashes,
                 "Also save the hashes of the users' passwords. Needs an administrator, and is "
                 "audited");
    flags.Choice<Codec>("--compression", &options_.codec,
                        {{"zstd", Codec::kZstd}, {"lz4", Codec::kLz4}, {"none", Codec::kNone}},
                        "In the folder, for records that their producers haven't compressed. "
                        "Default: zstd");
  }

  absl::Status Validate() override {
    for (const std::string& pattern : options_.excluded) {
      if (!pattern.empty() &&
          pattern.find_first_not_of(Cat(backup::kTopicLetters, "*")) == pattern.npos)
        continue;
      return WrongUsage(Cat("No topic can match \"", PrintableCut(pattern, 200),
                            "\". Use letters, digits, \".\", \"_\", \"-\" and \"*\", and repeat "
                            "--exclude for each pattern."));
    }
    return absl::OkStatus();
  }

  Outcome Run() override {
    options_.client = MakeClientOptions(global_);
    CATAMARAN_ASSIGN_OR_RETURN(const auto folder, backup::Folder::OpenForRun(path_));
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto clients, cluster_file::Clients::Open(options_.client, admin_.get(), console_));
    CATAMARAN_ASSIGN_OR_RETURN(const backup::Saved saved, backup::Save(clients, folder, options_));
    if (saved.is_interrupted) {
      console_->Warn("The run isn't finished. Repeat the command to continue it.");
      return ExitCode::kInterrupted;
    }
    std::vector<std::string> problems = LacksOf(saved.manifest);
    problems.insert(problems.end(), saved.lost.begin(), saved.lost.end());
    for (const std::string& problem : problems) console_->Warn(Printable(problem));
    return Show(BackupReport(saved.manifest, &saved.added, problems,
                             Cat("The backup has ", ContentOf(saved.manifest),
                                 problems.empty() ? "." : ", but something is missing."),
                             {"vanished", saved.vanished}),
                problems.empty() ? ExitCode::kOk : ExitCode::kPartial);
  }

  std::string path_;
  backup::SaveOptions options_;
};

template std::unique_ptr<Command> New<BackupCreate>();

}  // namespace catamaran::cli
