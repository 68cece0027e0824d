#include <algorithm>
#include <set>

#include "client/cli/command/command.h"
#include "client/cli/command/transaction/lookup.h"
#include "client/cli/report/group_report.h"

namespace catamaran::cli {

class GroupDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show the members of consumer groups, their partitions, and their lag with its cause",
        "  catamaran group describe billing\n"
        "  catamaran group describe billing --exit-when-read=5m   # exit code 7 if records are "
        "left");
    flags.Argument("GROUP", &names_).Completes(Names::kGroups);
    flags.Wait("--exit-when-read", &until_read_, "1m",
               "Keep running until the group has read all records");
  }

  Outcome Run() override {
    const MonotonicTime deadline = DeadlineIn(until_read_);
    while (true) {
      std::vector<client::GroupDescription> groups;
      std::optional<int64_t> lag = 0;  // nullopt: unknown for a partition
      for (const std::string& name : names_) {
        CATAMARAN_ASSIGN_OR_RETURN(groups.emplace_back(), admin_->DescribeGroup(name));
        const std::optional<int64_t> more = TotalLag(groups.back());
        lag = lag.has_value() && more.has_value() ? std::optional(*lag + *more) : std::nullopt;
      }
      const bool done = !until_read_.has_value() ||
                        (lag == 0 && std::all_of(groups.begin(), groups.end(), IsSettled));
      const std::string progress = lag > 0 ? Cat(Plural(*lag, "record"), " left to read")
                                           : "The lag of some partitions isn't known";
      if (!done && Pause(deadline, progress)) continue;
      if (lag > 0) WarnOfHeldOffsets(groups);
      return Show(GroupDescribeReport(groups, SystemClock().WallNow(),
                                      TryTransactions(global_, HoldingProducers(groups))),
                  done ? ExitCode::kOk : ExitCode::kDeadline);
    }
  }

  static std::set<ProducerId> HoldingProducers(
      const std::vector<client::GroupDescription>& groups) {
    std::set<ProducerId> ids;
    for (const client::GroupDescription& group : groups) {
      for (const client::GroupProgress& position : group.positions) {
        if (position.open_transaction.has_value())
          ids.insert(position.open_transaction->producer_id);
      }
    }
    return ids;
  }

  // A member that gets a partition waits while a transaction has an offset of it.
  void WarnOfHeldOffsets(const std::vector<client::GroupDescription>& groups) {
    constexpr Duration kAgeMin = std::chrono::seconds(3);
    constexpr size_t kDescribedMax = 20;
    const auto admin = OpenImpatientAdmin(global_, std::chrono::seconds(3));
    auto list = admin.ok() ? (*admin)->ListTransactions() : admin.status();
    if (!list.ok()) return WarnOfUnseenTransactions(list.status());
    WarnOfUnseenTransactions(list->incomplete);
    std::vector<client::TransactionSummary>& all = list->transactions;
    std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.age > b.age; });
    for (size_t i = 0; i < all.size() && all[i].age >= kAgeMin; ++i) {
      if (i == kDescribedMax) {
        return console_->Warn(Cat("Only the ", kDescribedMax,
                                  " oldest transactions were checked for offsets that members "
                                  "wait for. catamaran transaction list shows all."));
      }
      const auto described = (*admin)->DescribeTransaction(all[i].id);
      if (!described.ok()) return WarnOfUnseenTransactions(described.status());
      for (const client::GroupDescription& group : groups) {
        if (std::count(described->groups.begin(), described->groups.end(), group.group) == 0)
          continue;
        console_->Warn(Cat("The transaction of ", Printable(all[i].id), ", begun ",
                           FormatDuration(*all[i].age), " ago, commits offsets of ",
                           Printable(group.group),
                           ". A member that gets their partitions waits until it ends. See "
                           "catamaran transaction describe."));
      }
    }
  }

  void WarnOfUnseenTransactions(const absl::Status& status) {
    if (status.ok()) return;
    console_->Warn(Cat("Not all transactions were checked for offsets that members wait for: ",
                       std::string(status.message())));
  }

  // During a rebalance, some partitions aren't listed.
  static bool IsSettled(const client::GroupDescription& group) {
    const bool settled =
        group.state == client::GroupState::kStable || group.state == client::GroupState::kEmpty;
    return settled && !group.positions.empty();
  }

  std::vector<std::string> names_;
  std::optional<Duration> until_read_;
};

template std::unique_ptr<Command> New<GroupDescribe>();

}  // namespace catamaran::cli
