#include "client/cli/command/command.h"

namespace catamaran::cli {

class TransactionDelete : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete writers with their states, or transactional ids, that have no open transaction. A "
        "program that uses one again begins as a new one, so it can write its records twice",
        "  catamaran transaction delete importer-7 --yes");
    flags.Argument("ID", &ids_).Completes(Names::kTransactions);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(Confirm(
        Cat("Delete ", Printable(Join(ids_, ", ")), " and any state permanently?"), "deleted"));
    Report report;
    Value::Array outcomes;
    std::vector<absl::Status> failures;
    const char* done = dry_run_ ? "would_be_deleted" : "deleted";
    for (const std::string& id : ids_) {
      const absl::Status status =
          dry_run_ ? admin_->DescribeTransaction(id).status() : admin_->DeleteTransactionalId(id);
      outcomes.push_back(Members({{"id", id}, {"outcome", status.ok() ? done : "failed"}}));
      if (!status.ok()) {
        failures.push_back(status);
        continue;
      }
      report.names.push_back(id);
      report.table += Cat(dry_run_ ? "Would delete " : "Deleted ", Printable(id), ".\n");
    }
    report.document = Members({{"ids", std::move(outcomes)}});
    return ShowSeveral(report, ids_.size(), failures, Decides::kLast);
  }

  std::vector<std::string> ids_;
};

template std::unique_ptr<Command> New<TransactionDelete>();

}  // namespace catamaran::cli
