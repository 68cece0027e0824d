#include <set>

#include "client/cli/command/command.h"

namespace catamaran::cli {

class GroupDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete consumer groups without members, and their committed offsets",
        "  catamaran group delete billing --yes\n"
        "  catamaran group delete billing --topic cars   # keeps the offsets of other topics");
    flags.Argument("GROUP", &groups_).Completes(Names::kGroups);
    flags
        .Plain("-t,--topic", "TOPIC", &topics_,
               "Delete only the committed offsets of this topic, and keep the group")
        .Completes(Names::kTopics);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    const std::string names = Printable(Join(groups_, ", "));
    const std::string part =
        topics_.empty() ? ""
                        : Cat("the committed offsets for ", Printable(Join(topics_, ", ")), " of ");
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Delete ", part, names, topics_.empty() ? " and all committed offsets" : "",
                    " permanently?"),
                "deleted"));
    Report report;
    Value::Array outcomes;
    std::vector<absl::Status> failures;
    const char* done = dry_run_ ? "would_be_deleted" : "deleted";
    for (const std::string& group : groups_) {
      const absl::Status status =
          !topics_.empty() ? DeleteOffsets(group) : admin_->DeleteGroup(group, dry_run_);
      outcomes.push_back(Members({{"group", group}, {"outcome", status.ok() ? done : "failed"}}));
      if (!topics_.empty()) outcomes.back().Add("topics", topics_);
      if (!status.ok()) {
        failures.push_back(status);
        continue;
      }
      report.names.push_back(group);
      report.table +=
          Cat(dry_run_ ? "Would delete " : "Deleted ", part, "group ", Printable(group), ".\n");
    }
    report.document = Members({{"groups", std::move(outcomes)}});
    return ShowSeveral(report, groups_.size(), failures, Decides::kLast);
  }

  absl::Status DeleteOffsets(const std::string& name) {
    CATAMARAN_ASSIGN_OR_RETURN(const client::GroupDescription group, admin_->DescribeGroup(name));
    client::GroupPositionChange change;
    for (const std::string& topic : std::set(topics_.begin(), topics_.end())) {
      const size_t before = change.remove.size();
      for (const client::GroupProgress& position : group.positions) {
        if (position.partition.topic != topic || !position.committed.has_value()) continue;
        change.remove.push_back(position.partition);
      }
      if (change.remove.size() > before) continue;
      return MakeFailure(
          absl::StatusCode::kNotFound, "NO_OFFSETS",
          Cat("Group ", name, " has no committed offsets for ", topic, ". Nothing was deleted."),
          Cat("catamaran group describe ", Printable(name), " shows its offsets."));
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto results,
                               admin_->AlterGroupPositions(name, change, dry_run_));
    const std::vector<absl::Status> refusals = FailuresOf(results);
    return refusals.empty() ? absl::OkStatus() : refusals.front();
  }

  std::vector<std::string> groups_;
  std::vector<std::string> topics_;
};

template std::unique_ptr<Command> New<GroupDelete>();

}  // namespace catamaran::cli
