#include "client/cli/command/command.h"
#include "client/cli/report/transaction_report.h"

namespace catamaran::cli {

class TransactionList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("List the unfinished transactions of writers and of Kafka producers",
               "  catamaran transaction list\n"
               "  catamaran transaction list --all -o wide");
    flags.Switch("--all", &filter_.include_finished,
                 "Also list the ids that have no unfinished transaction");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::TransactionList list,
                               admin_->ListTransactions(filter_));
    Report report = TransactionListReport(list.transactions);
    if (list.transactions.empty() && !filter_.include_finished) {
      report.next = "catamaran transaction list --all";
    }
    Show(report);
    if (list.incomplete.ok()) return ExitCode::kOk;
    console_->ShowFailure(list.incomplete);
    return ExitCode::kPartial;
  }

  client::TransactionFilter filter_;
};

template std::unique_ptr<Command> New<TransactionList>();

}  // namespace catamaran::cli
