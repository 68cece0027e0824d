#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorPromote : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "End the copy of all topics of a mirror, or of some, and make them writable. That is "
        "permanent, so it names what is left out, and asks for confirmation. Without --force, it "
        "says what is left to do, with exit code 10, until nothing is lost",
        "  catamaran mirror promote old --dry-run\n"
        "  catamaran mirror promote old\n"
        "  catamaran mirror promote old orders payments --writers-stopped\n"
        "  catamaran mirror promote old --force");
    flags.Argument("SOURCE", &source_);
    flags.Topic(&topics_).Required(false);
    flags.Switch("--writers-stopped", &writers_stopped_,
                 "Vouch that nothing writes to the source, if it can't refuse writes");
    flags.Switch("--force", &forces_,
                 "Don't ask the source. What wasn't copied is lost, and offsets continue "
                 "1,000,000,000 later");
    flags.Switch(
        "--keep-own", &keeps_own_,
        "Keep group offsets, ACLs, open names, users and topics of this cluster that differ from "
        "the source's");
    flags.DryRun(&dry_run_);
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    // Only a person stops at an obstacle of the dry run. With --yes, the promotion gives the copy
    // some seconds to catch up, and a script without it must learn that it needs the flag.
    const bool has_person = asks() && console_->can_ask() && !forces_;
    if (dry_run_ || asks() || (!forces_ && !global_.quiet)) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto foreseen, Foresee());
      if (dry_run_ || (has_person && !foreseen.obstacles().empty())) return ShowResult(foreseen);
      CATAMARAN_RETURN_IF_ERROR(Announce(VectorOf(foreseen.notes())));
    }
    CATAMARAN_ASSIGN_OR_RETURN(auto response, Ask(/*is_dry_run=*/false));
    if (response.obstacles().empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto losses, Losses(/*is_done=*/true));
      AddLosses(losses, &response);
    }
    return ShowResult(response);
  }

  // What a promotion would say.
  absl::StatusOr<v1::PromoteMirrorResponse> Foresee() const {
    CATAMARAN_ASSIGN_OR_RETURN(auto response, Ask(/*is_dry_run=*/true));
    if (forces_) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto losses, Losses(/*is_done=*/false));
      AddLosses(losses, &response);
    }
    return response;
  }

  absl::Status Announce(const std::vector<std::string>& notes) {
    shown_ = notes;
    if (forces_) {
      for (const std::string& note : notes) console_->Warn(Printable(note));
      return Confirm("Give up what wasn't copied, and abort the open transactions?", "promoted");
    }
    console_->EndProgress();
    if (!notes.empty())
      console_->WriteError(Cat("The promotion leaves this out:\n", Bulleted(notes)));
    return Confirm("End the copy permanently?", "promoted");
  }

  absl::StatusOr<v1::PromoteMirrorResponse> Ask(bool is_dry_run) const {
    v1::PromoteMirrorRequest request;
    request.set_source(source_);
    request.mutable_topics()->Assign(topics_.begin(), topics_.end());
    request.set_force(forces_);
    request.set_writers_stopped(writers_stopped_);
    request.set_keep_own(keeps_own_);
    request.set_validate_only(is_dry_run);
    v1::PromoteMirrorResponse response;
    while (!response.finished()) {
      console_->Progress(is_dry_run ? "Checking ..." : "Promoting ...");
      CATAMARAN_ASSIGN_OR_RETURN(response, admin_->Call<v1::PromoteMirrorResponse>(request));
    }
    return response;
  }

  static void AddLosses(std::vector<std::string> losses, v1::PromoteMirrorResponse* response) {
    if (losses.empty()) return;
    losses.insert(losses.end(), response->notes().begin(), response->notes().end());
    losses.push_back(
        "Offsets continue 1,000,000,000 later. Lag can count that gap until a group has passed "
        "it.");
    response->mutable_notes()->Assign(losses.begin(), losses.end());
  }

  Outcome ShowResult(const v1::PromoteMirrorResponse& response) {
    const bool is_clear = response.obstacles().empty();
    std::vector<std::string> notes = VectorOf(response.notes());
    Report report{Members({{"source", source_},
                           {"promoted", is_clear && !dry_run_},
                           {"obstacles", VectorOf(response.obstacles())},
                           {"notes", notes}}),
                  {source_}};
    std::erase_if(notes, [this](const std::string& note) { return IsIn(shown_, note); });
    const std::string left_out =
        notes.empty() ? "" : Cat("The promotion leaves this out:\n", Bulleted(notes));
    if (!is_clear) {
      report.table = Cat("This is left to do:\n", Bulleted(VectorOf(response.obstacles())),
                         dry_run_ ? left_out : "");
      report.next = "then repeat the command";
    } else if (dry_run_) {
      report.table = Cat("Would promote the topics.\n", left_out);
    } else {
      report.table = Cat("Promoted: the topics are writable.\n", Bulleted(notes));
      report.next = "start the clients with this cluster's address";
    }
    return Show(report, is_clear ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  absl::StatusOr<std::vector<std::string>> Losses(bool is_done) const {
    CATAMARAN_ASSIGN_OR_RETURN(const auto described, Describe());
    std::vector<std::string> losses;
    for (const v1::Mirror& mirror : described.mirrors()) {
      for (const v1::MirroredTopic& topic : mirror.topics()) {
        const v1::MirrorProgress& progress = topic.progress();
        if (!topics_.empty() && !IsIn(topics_, topic.topic())) continue;
        if (is_done ? progress.state() != v1::MIRROR_STATE_FORCED
                    : progress.state() <= v1::MIRROR_STATE_FORCED)
          continue;
        losses.push_back(Cat(
            topic.topic(),
            progress.has_complete_as_of_ms()
                ? " can lack what the source got after " +
                      FormatTimestamp(TimestampMs(progress.complete_as_of_ms()))
                : " has no stored time at which its copy was complete",
            progress.lag() > 0 ? Cat(", and lacks at least ", Plural(progress.lag(), "offset"), ".")
                               : ".",
            progress.aborted_count() > 0
                ? Cat(" Aborted: ", Plural(progress.aborted_count(), "open transaction"), ".")
                : ""));
      }
    }
    return losses;
  }

  bool forces_ = false;
  bool writers_stopped_ = false;
  bool keeps_own_ = false;
  std::vector<std::string> shown_;  // the notes that were printed before the promotion
};

template std::unique_ptr<Command> New<MirrorPromote>();

}  // namespace catamaran::cli
