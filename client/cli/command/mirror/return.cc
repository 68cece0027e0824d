#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorReturn : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Make promoted topics read-only, and write their records since the promotion and their "
        "groups' offsets to the source. Asks for confirmation. It says what is left to do, with "
        "exit code 10, and continues when you repeat it",
        "  catamaran mirror return old --dry-run\n"
        "  catamaran mirror return old orders payments --groups 'billing*'");
    flags.Argument("SOURCE", &source_);
    flags.Topic(&topics_).Required(false);
    flags.Plain("--groups", "NAME,...", &groups_,
                "Groups and queues whose offsets to write. A * matches any text, and !NAME leaves "
                "one out. Default: all that read the topics");
    flags.Switch(
        "--allow-scheduled-jobs", &allows_scheduled_jobs_,
        "Return although a queue has scheduled jobs. The source runs them at once, unless "
        "it obeys their times, and repeats the finished jobs that were written after them");
    flags.DryRun(&dry_run_);
    flags.Yes(&yes_);
  }

  // The notes come first, also with --yes: they have the old settings, which no later run knows.
  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto checked, Ask(/*only_checks=*/true));
    if (dry_run_ || !checked.obstacles().empty()) return ShowResult(checked, {});
    for (const std::string& note : checked.notes()) console_->Warn(Printable(note));
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Make ", Plural(checked.topic_count(), "topic"),
                    " read-only here, and write to the source? Those writes can't be undone."),
                "returned"));
    CATAMARAN_ASSIGN_OR_RETURN(const auto returned, Ask(/*only_checks=*/false));
    return ShowResult(returned, VectorOf(checked.notes()));
  }

  absl::StatusOr<v1::ReturnMirrorResponse> Ask(bool only_checks) const {
    v1::ReturnMirrorRequest request;
    request.set_source(source_);
    request.mutable_topics()->Assign(topics_.begin(), topics_.end());
    request.set_validate_only(only_checks);
    request.set_allow_scheduled_jobs(allows_scheduled_jobs_);
    v1::SourceSelection selection;
    Select(&selection);
    *request.mutable_groups() = selection.groups();
    v1::ReturnMirrorResponse response;
    while (!response.finished()) {
      console_->Progress(only_checks
                             ? "Checking ..."
                             : Cat("Returned ", Plural(response.record_count(), "record"), " ..."));
      CATAMARAN_ASSIGN_OR_RETURN(response, admin_->Call<v1::ReturnMirrorResponse>(request));
    }
    return response;
  }

  Outcome ShowResult(const v1::ReturnMirrorResponse& response,
                     const std::vector<std::string>& shown) {
    const bool is_clear = response.obstacles().empty();
    std::vector<std::string> notes = VectorOf(response.notes());
    Report report{Members({{"source", source_},
                           {"returned", is_clear && !dry_run_},
                           {"topic_count", response.topic_count()},
                           {"record_count", response.record_count()},
                           {"group_count", response.group_count()},
                           {"obstacles", VectorOf(response.obstacles())},
                           {"notes", notes}}),
                  {source_}};
    std::erase_if(notes, [&](const std::string& note) { return IsIn(shown, note); });
    const std::string topics = Plural(response.topic_count(), "topic");
    if (!is_clear) {
      report.table = Cat("This is left to do:\n", Bulleted(VectorOf(response.obstacles())));
      report.next = "then repeat the command";
    } else if (dry_run_) {
      report.table = Cat("Would return ", topics, ".\n", Bulleted(notes));
    } else {
      report.table = Cat("Returned: ", topics, ", ", Plural(response.record_count(), "record"),
                         ", ", Plural(response.group_count(), "group"), ".\n", Bulleted(notes));
      report.next = "start the clients with the source's address";
    }
    return Show(report, is_clear ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  bool allows_scheduled_jobs_ = false;
};

template std::unique_ptr<Command> New<MirrorReturn>();

}  // namespace catamaran::cli
