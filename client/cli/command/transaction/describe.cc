#include "client/cli/command/command.h"
#include "client/cli/report/transaction_report.h"

namespace catamaran::cli {

class TransactionDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show the newest transaction of an id, with its partitions and groups. ID is a writer's "
        "name or a Kafka producer's transactional.id",
        "  catamaran transaction describe payments-1");
    flags.Argument("ID", &id_).Completes(Names::kTransactions);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto description, admin_->DescribeTransaction(id_));
    return Show(TransactionReport(description));
  }

  std::string id_;
};

template std::unique_ptr<Command> New<TransactionDescribe>();

}  // namespace catamaran::cli
