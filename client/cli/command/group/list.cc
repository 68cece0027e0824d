#include "client/cli/command/command.h"
#include "client/cli/report/group_report.h"

namespace catamaran::cli {

class GroupList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("List consumer groups with their lag, in records and in time",
               "  catamaran group list");
    flags.Period(
        "--wait", &wait_,
        "How long to spend on reading the lag of the groups. 0s leaves it out. Default: 3s");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::GroupList list, admin_->ListGroups());
    CATAMARAN_ASSIGN_OR_RETURN(const auto lags, ReadLags(list));
    Show(GroupListReport(list, lags));
    if (list.incomplete.ok()) return ExitCode::kOk;
    console_->ShowFailure(list.incomplete);
    return ExitCode::kPartial;
  }

  // One call for each group. A call that hangs leaves time for the other groups.
  absl::StatusOr<std::map<std::string, GroupLag>> ReadLags(const client::GroupList& list) {
    std::map<std::string, GroupLag> lags;
    if (global_.output == OutputFormat::kName || wait_ == Duration(0)) return lags;
    const MonotonicTime deadline = DeadlineIn(wait_);
    CATAMARAN_ASSIGN_OR_RETURN(const auto admin,
                               OpenImpatientAdmin(global_, std::max(wait_ / 3, kLookAgainAfter)));
    for (const client::GroupSummary& summary : list.groups) {
      if (SystemClock().Now() >= deadline) break;
      const auto group = admin->DescribeGroup(summary.group);
      if (group.ok()) lags[summary.group] = LagOfGroup(*group);
    }
    if (const int64_t unread = std::ssize(list.groups) - std::ssize(lags); unread > 0) {
      console_->Warn(Cat("The lag of ", Plural(unread, "group"),
                         " wasn't read in time. --wait DURATION waits longer."));
    }
    return lags;
  }

  Duration wait_ = std::chrono::seconds(3);
};

template std::unique_ptr<Command> New<GroupList>();

}  // namespace catamaran::cli
