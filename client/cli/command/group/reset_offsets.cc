#include "client/cli/command/reset_command.h"

namespace catamaran::cli {

class GroupResetOffsets : public ResetCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Change the committed offsets of a consumer group. Shows the changes, asks for "
        "confirmation, and prints the command that undoes them",
        "  catamaran group reset-offsets billing --to-earliest --dry-run\n"
        "  catamaran group reset-offsets billing --topic cars --to-datetime 2026-11-21T13:00:00Z\n"
        "  catamaran group reset-offsets billing --shift-by -100 --fence --yes\n"
        "  catamaran group describe billing -o json > offsets.json\n"
        "  catamaran group reset-offsets billing --from-file offsets.json\n"
        "  catamaran group reset-offsets billing --to-datetime -1h   # read the last hour again");
    flags.Argument("GROUP", &group_).Completes(Names::kGroups);
    DefineTargets(flags, "Only this topic. Default: all topics with committed offsets",
                  "Resume at these offsets, such as cars:0=1500,1=320. The offset none deletes a "
                  "partition's committed offset");
    flags.Switch("--fence", &fence_,
                 "Change the offsets even if the group has members. They are fenced, join again "
                 "and resume at the new offsets");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(LookAtGroup());
    if (stored_.empty() && !names_topics()) {
      return WrongUsage(
          Cat("Group ", group_,
              " has no committed offsets yet. Pass the topics to set offsets for with --topic."));
    }
    CATAMARAN_RETURN_IF_ERROR(PlanMoves());
    // Errors are reported before the question.
    if (dry_run_ || asks()) CATAMARAN_RETURN_IF_ERROR(Commit(/*validate_only=*/true));
    if (asks()) console_->Note(ResetReport(group_, moves_, /*dry_run=*/true).table);
    const std::string fenced = Cat(" Its ", Plural(members_, "member"),
                                   " will be fenced, join again and resume at the new offsets.");
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Change ", Plural(std::ssize(moves_), "committed offset"), " of group ",
                    Printable(group_), "?", members_ > 0 ? fenced : "")));
    if (asks()) {
      CATAMARAN_RETURN_IF_ERROR(LookAtGroup());
      UpdateOrigins();
    }
    if (!dry_run_) CATAMARAN_RETURN_IF_ERROR(Commit(/*validate_only=*/false));
    UndoneReset reset{.command = "group reset-offsets", .name = group_};
    if (fence_) reset.flags.push_back("--fence");
    return ShowWithUndo(ResetReport(group_, moves_, dry_run_), std::move(reset), moves_,
                        "To undo this:");
  }

  absl::Status LookAtGroup() {
    stored_.clear();
    const auto group = admin_->DescribeGroup(group_);
    // A group can get committed offsets before its first member joins, if the topic is given.
    const bool is_new = ReasonOf(group.status()) == Reason::kUnknownGroup;
    if (is_new && names_topics()) return absl::OkStatus();
    CATAMARAN_RETURN_IF_ERROR(group.status());
    members_ = std::ssize(group->members);
    for (const client::GroupProgress& position : group->positions) {
      if (position.committed.has_value()) stored_[position.partition] = position.committed->offset;
    }
    return absl::OkStatus();
  }

  absl::Status Commit(bool validate_only) {
    client::GroupPositionChange change{.fence_members = fence_};
    for (const PositionMove& move : moves_) {
      if (move.removes) {
        change.remove.push_back(move.partition);
      } else {
        change.set.push_back({move.partition, {move.to, kNoLeaderEpoch, ""}});
      }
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
  bool fence_ = false;
  int64_t members_ = 0;
};

template std::unique_ptr<Command> New<GroupResetOffsets>();

}  // namespace catamaran::cli
