#include "client/cli/cluster_file/execute.h"
#include "client/cli/cluster_file/parse.h"
#include "client/cli/command/command.h"
#include "client/cli/command/topic/readers.h"

namespace catamaran::cli {

class ClusterApply : public Command {
  using Change = cluster_file::Change;

  void Define(Flags& flags) override {
    flags.Help(
        "Make the cluster what a file of 'cluster export' says. Shows the changes and asks for "
        "confirmation. A section that the file leaves out stays as it is. Repeat the command to "
        "resume after a failure. Exit code 8 if only some changes were made",
        "  catamaran cluster apply topics.yaml --dry-run\n"
        "  catamaran cluster apply topics.yaml --delete --yes\n"
        "  catamaran cluster apply cluster.yaml --offsets --password-hashes");
    flags.Argument("FILE", &path_).Path();
    flags.Switch("--delete", &deletes_,
                 "Also delete what the file's sections lack, such as topics with their records");
    flags.Switch("--delete-records", &deletes_records_,
                 "Allow changes by which a topic keeps fewer records: a shorter retention, "
                 "compaction, or the end of its tiering");
    flags.Switch("--offsets", &offsets_,
                 "Also apply the offsets. Refused for a group or queue that is in use, and past "
                 "the end of a partition");
    flags.Switch("--password-hashes", &hashes_, "Also give users the passwords of the file");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const cluster_file::Model file, ReadFile());
    CATAMARAN_RETURN_IF_ERROR(Connect());
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto clients,
        cluster_file::Clients::Open(MakeClientOptions(global_), admin_.get(), console_));
    CATAMARAN_ASSIGN_OR_RETURN(const auto now, cluster_file::ReadForApply(clients, file, deletes_));
    plan_ = cluster_file::MakePlan(file, now, deletes_);
    done_.resize(plan_.steps.size());
    if (!plan_.refusals.empty()) return Refuse();
    CATAMARAN_RETURN_IF_ERROR(cluster_file::CheckSteps(clients, plan_.steps));
    CATAMARAN_RETURN_IF_ERROR(WarnOfReaders());
    ShowPlan();
    CATAMARAN_RETURN_IF_ERROR(CheckRecordsStay());
    if (plan_.steps.empty()) return Show(MakeReport("Nothing to change.\n"));
    const std::string all = Plural(Count(/*only_done=*/false), "change");
    if (dry_run_) return Show(MakeReport(Cat("Would make ", all, ".\n")));
    CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Make ", all, "?")));
    SetInterruptMode(InterruptMode::kFinish);
    const absl::Status status = cluster_file::RunSteps(clients, plan_.steps, &done_);
    if (!IsIn(done_, false)) return Show(MakeReport(Cat("Made ", all, ".\n")));
    const int64_t made = Count(/*only_done=*/true);
    Report report = MakeReport(Cat("Stopped after ", made, " of ", all, made > 0 ? ":\n" : ".\n",
                                   Lines(/*only_done=*/true)));
    report.next = "repeat the command to make the rest";
    Show(report);
    if (status.ok()) return ExitCode::kInterrupted;
    console_->ShowFailure(status);
    return made > 0 ? ExitCode::kPartial : ExitCodeOf(status);
  }

  // Without what needs a flag that wasn't given.
  absl::StatusOr<cluster_file::Model> ReadFile() const {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string text,
                               ReadSmallFile(path_, cluster_file::kFileBytesMax));
    CATAMARAN_ASSIGN_OR_RETURN(cluster_file::Model file, cluster_file::ParseFile(text));
    for (const std::string& why : file.incomplete) {
      console_->Warn(Cat("The file is an incomplete export: ", Printable(why)));
    }
    if (deletes_ && !file.incomplete.empty()) {
      return WrongUsage(
          "--delete would delete what the export couldn't see. If the file has all that should "
          "stay, remove its key incomplete.");
    }
    if (offsets_ && !file.offsets.has_value()) {
      return WrongUsage("The file has no offsets. 'cluster export --offsets' writes them.");
    }
    if (!offsets_ && file.offsets.has_value()) {
      if (!file.offsets->empty()) {
        console_->Warn(
            "The file's offsets aren't applied without --offsets. In a restore, apply them when "
            "the records are back. Otherwise groups and queues process finished records again.");
      }
      file.offsets.reset();
    }
    bool has_hashes = false;
    if (file.users.has_value()) {
      for (auto& [name, user] : *file.users) {
        has_hashes |= !user.hashes.empty();
        if (!hashes_) user.hashes.clear();
      }
    }
    if (has_hashes != hashes_) {
      console_->Warn(hashes_ ? "The file has no hashes of passwords."
                             : "The file's passwords aren't applied without --password-hashes.");
    }
    return file;
  }

  // A mistyped name deletes a topic, too.
  absl::Status WarnOfReaders() {
    if (!deletes_) return absl::OkStatus();
    CATAMARAN_ASSIGN_OR_RETURN(ReaderSearch search, ReaderSearch::Open(global_, console_));
    for (const cluster_file::Step& step : plan_.steps) {
      const auto* const deletion = std::get_if<cluster_file::DeleteTopic>(&step.action);
      if (deletion == nullptr) continue;
      for (std::string& each :
           ReaderSentences(deletion->topic, search.ReadersOf(deletion->topic))) {
        plan_.warnings.push_back(std::move(each));
      }
    }
    return absl::OkStatus();
  }

  ExitCode Refuse() {
    const std::vector<absl::Status>& all = plan_.refusals;
    console_->EndProgress();
    for (size_t i = 0; i < std::min(all.size(), kShownMax); ++i) console_->ShowFailure(all[i]);
    if (IsForPeople(global_.output)) {
      console_->Note(Cat("Found ", Plural(std::ssize(all), "problem"), ". Nothing was changed."));
    }
    return ExitCodeOf(all.front());
  }

  void ShowPlan() {
    console_->EndProgress();
    if (IsForPeople(global_.output)) {
      console_->WriteOut(Lines(/*only_done=*/false));
      console_->FlushOut();
    } else if (asks()) {
      console_->WriteError(Lines(/*only_done=*/false));
    }
    for (const std::string& warning : plan_.warnings) console_->Warn(warning);
    if (plan_.kept.empty()) return;
    std::vector<std::string> kept;
    for (size_t i = 0; i < std::min(plan_.kept.size(), kShownMax); ++i) {
      kept.push_back(plan_.kept[i].What());
    }
    if (plan_.kept.size() > kShownMax) kept.push_back(Cat(plan_.kept.size() - kShownMax, " more"));
    console_->Warn(Cat("Not in the file, and kept without --delete: ", Join(kept, "; "), "."));
  }

  absl::Status CheckRecordsStay() const {
    for (const cluster_file::Step& step : plan_.steps) {
      if (deletes_records_ || !step.changes[0].deletes_records) continue;
      return MakeFailure(absl::StatusCode::kFailedPrecondition, "DELETES_RECORDS",
                         Cat("The change of ", step.changes[0].What(),
                             " can delete records. Nothing was changed."),
                         "Pass --delete-records to allow such changes.");
    }
    return absl::OkStatus();
  }

  int64_t Count(bool only_done) const {
    int64_t count = 0;
    for (size_t i = 0; i < done_.size(); ++i) {
      if (done_[i] || !only_done) count += std::ssize(plan_.steps[i].changes);
    }
    return count;
  }

  std::string Lines(bool only_done) const {
    constexpr const char* kSigns[] = {"+ ", "~ ", "- "};
    std::string lines;
    for (size_t i = 0; i < done_.size(); ++i) {
      if (only_done && !done_[i]) continue;
      for (const Change& change : plan_.steps[i].changes) {
        lines +=
            Cat(kSigns[static_cast<size_t>(change.verb)], change.What(),
                change.details.empty() ? "" : Cat(" (", Printable(Join(change.details, "; ")), ")"),
                change.deletes_records ? " DELETES RECORDS\n" : "\n");
      }
    }
    return lines;
  }

  Report MakeReport(std::string table) const {
    constexpr const char* kVerbs[] = {"create", "change", "delete"};
    Report report{.table = std::move(table)};
    Value::Array changes;
    for (size_t i = 0; i < done_.size(); ++i) {
      for (const Change& change : plan_.steps[i].changes) {
        changes.push_back(Members({{"action", kVerbs[static_cast<size_t>(change.verb)]},
                                   {"kind", change.kind},
                                   {"name", change.name},
                                   {"details", change.details},
                                   {"deletes_records", change.deletes_records},
                                   {"done", static_cast<bool>(done_[i])}}));
        if (dry_run_ || done_[i]) report.names.push_back(change.What());
      }
    }
    Value::Array kept;
    for (const Change& each : plan_.kept) {
      kept.push_back(Members({{"kind", each.kind}, {"name", each.name}}));
    }
    report.document = Members(
        {{"dry_run", dry_run_}, {"changes", std::move(changes)}, {"kept", std::move(kept)}});
    if (dry_run_ && !done_.empty()) report.next = kRepeatForReal;
    return report;
  }

  static constexpr size_t kShownMax = 10;

  std::string path_;
  bool deletes_ = false;
  bool deletes_records_ = false;
  bool offsets_ = false;
  bool hashes_ = false;
  cluster_file::Plan plan_;
  std::vector<bool> done_;  // by step
};

template std::unique_ptr<Command> New<ClusterApply>();

}  // namespace catamaran::cli
