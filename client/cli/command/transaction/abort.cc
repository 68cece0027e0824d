#include "client/cli/command/command.h"
#include "client/cli/report/transaction_report.h"

namespace catamaran::cli {

class TransactionAbort : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Abort the open transaction of an id, so that the readers of its partitions continue. Its "
        "records and offsets are discarded, and its producer gets an error. Shows the transaction "
        "and asks for confirmation",
        "  catamaran transaction abort payments-1");
    flags.Argument("ID", &id_).Completes(Names::kTransactions);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto description, admin_->DescribeTransaction(id_));
    if (const auto state = description.transaction.state;
        state != client::TransactionState::kOpen) {
      return MakeError(Reason::kInvalidTransactionState,
                       Cat("The id ", id_, " has no open transaction: its state is ",
                           TransactionStateText(state), ". Nothing was aborted."));
    }
    if (asks() && IsForPeople(global_.output)) {
      console_->WriteError(TransactionReport(description).table);
    }
    const std::string what = Cat("the open transaction of ", Printable(id_));
    CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Abort ", what, " and discard its records?"), "aborted"));
    if (!dry_run_) CATAMARAN_RETURN_IF_ERROR(admin_->AbortTransaction(id_));
    return Show(
        {.document = Members({{"id", id_}, {"outcome", dry_run_ ? "would_be_aborted" : "aborted"}}),
         .names = {id_},
         .table = Cat(dry_run_ ? "Would abort " : "Aborted ", what, ".\n"),
         .next = dry_run_ ? kRepeatForReal : ""});
  }

  std::string id_;
};

template std::unique_ptr<Command> New<TransactionAbort>();

}  // namespace catamaran::cli
