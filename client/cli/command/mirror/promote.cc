#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorPromote : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "End the copy of all topics of a mirror, or of some, and make them writable. Without "
        "--force, it says what is left to do, with exit code 10, until nothing is lost. A group "
        "that has committed here keeps those offsets",
        "  catamaran mirror promote old\n"
        "  catamaran mirror promote old orders payments --writers-stopped\n"
        "  catamaran mirror promote old --force");
    flags.Argument("SOURCE", &source_);
    flags.Topic(&topics_).Required(false);
    flags.Switch("--writers-stopped", &writers_stopped_,
                 "Vouch that nothing writes to the source, if it can't refuse writes");
    flags.Switch("--force", &forces_,
                 "Don't ask the source. What wasn't copied is lost, and offsets continue "
                 "1,000,000,000 later. Asks for confirmation");
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    if (forces_ && asks()) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto losses, Losses(/*is_done=*/false));
      for (const std::string& loss : losses) console_->Warn(loss);
      CATAMARAN_RETURN_IF_ERROR(
          Confirm("Give up what wasn't copied, and abort the open transactions? Groups can get "
                  "records again.",
                  "promoted"));
    }
    v1::PromoteMirrorRequest request;
    request.set_source(source_);
    request.mutable_topics()->Assign(topics_.begin(), topics_.end());
    request.set_force(forces_);
    request.set_writers_stopped(writers_stopped_);
    v1::PromoteMirrorResponse response;
    while (!response.finished()) {
      console_->Progress("Promoting ...");
      CATAMARAN_ASSIGN_OR_RETURN(response, admin_->Call<v1::PromoteMirrorResponse>(request));
    }
    const bool is_done = response.obstacles().empty();
    std::vector<std::string> notes = VectorOf(response.notes());
    if (is_done) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto losses, Losses(/*is_done=*/true));
      notes.insert(notes.begin(), losses.begin(), losses.end());
      if (!losses.empty())
        notes.push_back(
            "Offsets continue 1,000,000,000 later. Lag can count that gap until a group has passed "
            "it.");
    }
    Report report{Members({{"source", source_},
                           {"promoted", is_done},
                           {"obstacles", VectorOf(response.obstacles())},
                           {"notes", notes}}),
                  {source_}};
    report.table = is_done ? Cat("Promoted: the topics are writable.\n", Bulleted(notes))
                           : Cat("This is left to do:\n", Bulleted(VectorOf(response.obstacles())));
    report.next =
        is_done ? "start the clients with this cluster's address" : "then repeat the command";
    return Show(report, is_done ? ExitCode::kOk : ExitCode::kUnhealthy);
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
};

template std::unique_ptr<Command> New<MirrorPromote>();

}  // namespace catamaran::cli
