#include "client/cli/cluster_file/advice.h"
#include "client/cli/cluster_file/execute.h"
#include "client/cli/cluster_file/losses.h"
#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/sources.h"
#include "client/cli/command/command.h"
#include "client/cli/command/settings.h"
#include "client/cli/command/validation_advice.h"

namespace catamaran::cli {

class ClusterApply : public Command {
  using Change = cluster_file::Change;

  void Define(Flags& flags) override {
    flags.Help(
        "Make the cluster what files in the format of 'cluster export' say. A FILE can be a "
        "folder. Shows the changes and asks for confirmation. A section that the files leave out "
        "stays as it is. Repeat the command to resume after a failure. Exit code 8 if only some "
        "changes were made",
        "  catamaran cluster apply topics.yaml --dry-run\n"
        "  catamaran cluster apply shop.yaml --delete --yes\n"
        "  catamaran cluster apply teams/ --check\n"
        "  catamaran cluster apply teams/ --fail-on-drift\n"
        "  catamaran cluster apply cluster.yaml --offsets --password-hashes");
    flags.Argument("FILE", &paths_).Path();
    flags.Switch("--delete", &deletes_,
                 "Also delete what the file's sections lack. With the key owns, only what begins "
                 "with one of its prefixes");
    flags.Switch("--delete-records", &deletes_records_,
                 "Allow changes by which a topic keeps fewer records: a shorter retention, "
                 "compaction, the end of its tiering, or its deletion while it has records");
    flags.Switch("--offsets", &offsets_,
                 "Also apply the offsets. Refused for a group or queue that is in use, and past "
                 "the end of a partition");
    flags.Switch("--password-hashes", &hashes_, "Also give users the passwords of the file");
    flags.Switch("--mirrors", &mirrors_,
                 "Also create and change mirrors, and leave to them what they copy. With --delete, "
                 "delete those that copy nothing. It never promotes a mirror");
    const Flag check = flags.Switch(
        "--check", &only_checks_,
        "Only check the files, without a broker. The names and values of settings need one");
    flags
        .Switch("--fail-on-drift", &fails_on_drift_,
                "Like --dry-run, with exit code 10 if the cluster differs from the files")
        .Excludes({check});
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  bool UsesCluster() const override { return !only_checks_; }

  Outcome Run() override {
    dry_run_ |= fails_on_drift_;
    CATAMARAN_ASSIGN_OR_RETURN(auto sources, cluster_file::ReadSources(paths_));
    const int64_t files = std::ssize(sources);
    cluster_file::Parsed parsed = cluster_file::ParseFiles(std::exchange(sources, {}));
    for (const std::string& warning : parsed.warnings) console_->Warn(warning);
    if (!parsed.errors.empty()) return Refuse(parsed.errors);
    cluster_file::Model& file = parsed.model;
    if (const std::vector<std::string> others = cluster_file::NotOwned(file); !others.empty()) {
      console_->Warn(Cat("Outside the prefixes of owns, so this --delete will never remove it: ",
                         cluster_file::SomeOf(others, kShownMax, "; "), "."));
    }
    if (only_checks_) return ShowValid(file, files);
    CATAMARAN_RETURN_IF_ERROR(ApplyFlags(file));
    CATAMARAN_RETURN_IF_ERROR(Connect());
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto clients,
        cluster_file::Clients::Open(MakeClientOptions(global_), admin_.get(), console_));
    CATAMARAN_RETURN_IF_ERROR(MakeCheckedPlan(clients, file));
    if (!plan_.refusals.empty()) return Refuse(plan_.refusals);
    ShowPlan();
    if (dry_run_) AdviseOnTopics();
    if (fails_on_drift_) return ShowDrift(file);
    CATAMARAN_RETURN_IF_ERROR(CheckRecordsStay());
    if (plan_.steps.empty()) return Show(MakeReport("Nothing to change.\n"));
    const std::string all = Plural(Count(/*only_done=*/false), "change");
    if (dry_run_) return Show(MakeReport(Cat("Would make ", all, ".\n")));
    CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Make ", all, "?")));
    if (asks()) CATAMARAN_RETURN_IF_ERROR(CheckRecordsStayAgain());
    return MakeChanges(clients, all);
  }

  ExitCode ShowValid(const cluster_file::Model& file, int64_t files) {
    for (const std::string& doubt : cluster_file::DoubtsOfFile(file)) console_->Warn(doubt);
    return Show({.document = Members({{"valid", true}, {"files", files}}),
                 .table = Cat("Found no errors in ", Plural(files, "file"), ".\n"),
                 .next = "--dry-run also lets a broker check the settings and the schemas"});
  }

  // What stays only without --delete might be another team's, unless the file says that it owns it.
  ExitCode ShowDrift(const cluster_file::Model& file) {
    const int64_t count = Count(/*only_done=*/false) + std::ssize(plan_.waiting) +
                          (file.owns ? std::ssize(plan_.kept) : 0);
    Report report = MakeReport(count == 0 ? "Nothing to change.\n"
                                          : Cat("Found ", Plural(count, "difference"), ".\n"));
    report.document.Add("drift", count > 0);
    report.next.clear();
    return Show(report, count > 0 ? ExitCode::kUnhealthy : ExitCode::kOk);
  }

  absl::Status MakeCheckedPlan(const cluster_file::Clients& clients,
                               const cluster_file::Model& file) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto now, cluster_file::ReadForApply(clients, file, deletes_));
    plan_ = cluster_file::MakePlan(file, now, deletes_);
    done_.resize(plan_.steps.size());
    results_ = cluster_file::CheckEachStep(clients, plan_.steps);
    for (const cluster_file::StepResult& each : results_) {
      plan_.refusals.insert(plan_.refusals.end(), each.failures.begin(), each.failures.end());
    }
    if (!plan_.refusals.empty()) return absl::OkStatus();
    for (std::string& each : cluster_file::AdviceOnSteps(plan_.steps, results_)) {
      plan_.warnings.push_back(std::move(each));
    }
    WarnOfDeniedStrangers(file);
    losses_ = cluster_file::PreviewSteps(admin_.get(), plan_.steps);
    if (losses_.ok()) cluster_file::NoteLosses(*losses_, &plan_);
    return absl::OkStatus();
  }

  ExitCode MakeChanges(const cluster_file::Clients& clients, const std::string& all) {
    SetInterruptMode(InterruptMode::kFinish);
    const absl::Status status = cluster_file::RunSteps(clients, plan_.steps, &done_, &results_);
    console_->EndProgress();
    NoteTrash();
    if (!IsIn(done_, false)) {
      AdviseOnTopics();
      return Show(MakeReport(Cat("Made ", all, ".\n")));
    }
    const int64_t made = Count(/*only_done=*/true);
    Report report = MakeReport(Cat("Stopped after ", made, " of ", all, made > 0 ? ":\n" : ".\n",
                                   Lines(/*only_done=*/true)));
    report.next = "repeat the command to make the rest";
    Show(report);
    if (status.ok()) return ExitCode::kInterrupted;
    console_->ShowFailure(status);
    return made > 0 ? ExitCode::kPartial : ExitCodeOf(status);
  }

  // The warnings that depend on a topic's leaders and schemas, which exist only after the changes.
  void AdviseOnTopics() {
    const MonotonicTime deadline = DeadlineIn(kAdvicePatience);
    std::set<std::string> advised;
    bool has_warned_of_clocks = false;  // all topics would get the same advice
    for (auto each = results_.rbegin(); each != results_.rend() && !Interrupted(); ++each) {
      if (!each->topic.has_value() || !advised.insert(each->topic->name).second) continue;
      if (SystemClock().Now() > deadline) {
        return console_->Warn("There was no time to check the clocks and schemas of all topics.");
      }
      if (!has_warned_of_clocks) {
        has_warned_of_clocks = WarnOfClocks(admin_.get(), *each->topic, console_);
      }
      AdviseOnValidation(global_, *each->topic, console_);
    }
  }

  void NoteTrash() {
    std::vector<std::string> topics;
    std::set<std::string> warnings;
    int64_t kept_ms = 0;
    for (size_t i = 0; i < results_.size(); ++i) {
      if (!results_[i].warning.empty()) warnings.insert(results_[i].warning);
      if (results_[i].trash_retention_ms == 0) continue;
      topics.push_back(plan_.steps[i].changes[0].name);
      kept_ms = results_[i].trash_retention_ms;
    }
    for (const std::string& warning : warnings) console_->Warn(Printable(warning));
    if (topics.empty()) return;
    console_->Note(Cat("In the trash for ", FormatDuration(std::chrono::milliseconds(kept_ms)),
                       ": ", cluster_file::SomeOf(topics, kShownMax, ", "),
                       ". 'catamaran topic undelete' brings a topic back."));
  }

  // Takes out what needs a flag that wasn't given.
  absl::Status ApplyFlags(cluster_file::Model& file) const {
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
    ApplyFlagForMirrors(file);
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
    return absl::OkStatus();
  }

  void ApplyFlagForMirrors(cluster_file::Model& file) const {
    if (mirrors_ && !file.mirrors) console_->Warn("The file has no section mirrors.");
    if (mirrors_ || !file.mirrors) return;
    const auto copies = [](const auto& each) { return !each.second.is_promoted; };
    if (std::any_of(file.mirrors->begin(), file.mirrors->end(), copies)) {
      console_->Warn(
          "The file's mirrors aren't applied without --mirrors. A topic that this command creates "
          "is the cluster's own, so no mirror can copy it later.");
    }
    file.mirrors.reset();
  }

  // As `acl deny` does, since a denial for a misspelled name looks like a protection.
  void WarnOfDeniedStrangers(const cluster_file::Model& file) {
    std::set<std::string> names;
    for (const cluster_file::Step& step : plan_.steps) {
      const auto* const set = std::get_if<cluster_file::SetAcls>(&step.action);
      if (set == nullptr || set->removes) continue;
      for (const client::Acl& acl : set->acls) {
        if (acl.effect != client::AclEffect::kDeny || !acl.principal.starts_with("User:")) continue;
        names.insert(acl.principal.substr(5));
      }
    }
    std::erase_if(names, [&file](const std::string& name) {
      return name == "*" || name == "ANONYMOUS" || (file.users && file.users->contains(name));
    });
    if (names.empty()) return;
    const auto users = admin_->ListUsers();
    if (!users.ok()) return;
    for (const client::User& user : *users) names.erase(user.name);
    if (names.empty()) return;
    plan_.warnings.push_back(Printable(
        Cat("There is no user for the denials of: ",
            cluster_file::SomeOf({names.begin(), names.end()}, kShownMax, "; "),
            ". They apply only to a login that catamaran whoami shows with exactly that name.")));
  }

  ExitCode Refuse(const std::vector<absl::Status>& all) {
    console_->EndProgress();
    for (size_t i = 0; i < std::min(all.size(), kErrorsShownMax); ++i)
      console_->ShowFailure(all[i]);
    if (IsForPeople(global_.output) && (all.size() > 1 || admin_ != nullptr)) {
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
    for (const Change& each : plan_.kept) kept.push_back(each.What());
    console_->Warn(Cat("Not in the file, and kept without --delete: ",
                       cluster_file::SomeOf(std::move(kept), kShownMax, "; "), "."));
  }

  absl::Status CheckRecordsStay() const {
    for (const cluster_file::Step& step : plan_.steps) {
      const Change& change = step.changes[0];
      if (deletes_records_ || !change.deletes_records) continue;
      const std::string doubt = losses_.ok() ? ""
                                             : Cat(" Asking a broker whether it does failed: ",
                                                   DescribeFailure(losses_.status()).message);
      return MakeFailure(
          absl::StatusCode::kFailedPrecondition, "DELETES_RECORDS",
          Cat(change.verb == Change::Verb::kDelete ? "The deletion of " : "The change of ",
              change.What(), " can delete records.", doubt, " Nothing was changed."),
          "Pass --delete-records to allow such changes.");
    }
    return absl::OkStatus();
  }

  // An empty topic might have got records while the question was open.
  absl::Status CheckRecordsStayAgain() {
    if (deletes_records_ || !losses_.ok()) return absl::OkStatus();
    losses_ = cluster_file::PreviewSteps(admin_.get(), plan_.steps);
    CATAMARAN_RETURN_IF_ERROR(losses_.status());
    cluster_file::NoteLosses(*losses_, &plan_);
    return CheckRecordsStay();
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
                !change.deletes_records ? "\n"
                : losses_.ok()          ? " DELETES RECORDS\n"
                                        : " MIGHT DELETE RECORDS\n");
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
    report.document =
        Members({{"dry_run", dry_run_},
                 {"changes", std::move(changes)},
                 {"kept", std::move(kept)},
                 {"waiting", plan_.waiting},
                 {"deletions", losses_.ok() ? cluster_file::LossesDocument(*losses_) : Value()}});
    if (dry_run_ && !done_.empty()) report.next = kRepeatForReal;
    return report;
  }

  static constexpr size_t kShownMax = 10;
  static constexpr size_t kErrorsShownMax = 100;
  static constexpr Duration kAdvicePatience = std::chrono::seconds(10);

  std::vector<std::string> paths_;
  bool only_checks_ = false;
  bool fails_on_drift_ = false;
  bool deletes_ = false;
  bool deletes_records_ = false;
  bool offsets_ = false;
  bool hashes_ = false;
  bool mirrors_ = false;
  cluster_file::Plan plan_;
  absl::StatusOr<cluster_file::Losses> losses_;
  std::vector<bool> done_;                         // by step
  std::vector<cluster_file::StepResult> results_;  // likewise: of the check, then of the change
};

template std::unique_ptr<Command> New<ClusterApply>();

}  // namespace catamaran::cli
