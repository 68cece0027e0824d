#include "client/cli/command/partition/moves.h"

namespace catamaran::cli {

class PartitionRebalance : public MoveCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Spread each topic, the bytes and the leaders evenly over brokers and racks, with few "
        "moves. Leaves 15 % of each disk free. Shows the moves and asks for confirmation",
        "  catamaran partition rebalance --dry-run\n"
        "  catamaran partition rebalance --max 10 --yes --wait\n"
        "  catamaran partition rebalance --cancel");
    flags.Number("--max", &copies_max_, 1, kMovesMax,
                 "Maximum number of partitions to copy. Default: no maximum");
    flags.Switch("--cancel", &cancel_,
                 "Cancel all moves: the partitions keep their previous replicas");
    DefineMove(flags);
  }

  Outcome Run() override {
    if (cancel_) return Cancel([](const auto&, const auto&) { return true; });
    CATAMARAN_ASSIGN_OR_RETURN(auto plan, admin_->PlanRebalance(copies_max_));
    if (plan.empty()) {  // it leaves out the partitions that are moving
      CATAMARAN_ASSIGN_OR_RETURN(const bool has_waited, AwaitEarlierMoves());
      if (has_waited) {
        CATAMARAN_ASSIGN_OR_RETURN(plan, admin_->PlanRebalance(copies_max_));
      }
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto moves, Measure(std::move(plan)));
    NoteBrokersLeftOut();
    if (!moves.empty() && asks()) {
      console_->Note(MoveReport(MoveOutcome::kWould, moves).table);
      CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Move ", DescribeMoves(moves), "?")));
    }
    return Carry(moves, /*replaces=*/false);
  }

  void NoteBrokersLeftOut() {
    const auto cluster = admin_->DescribeCluster();
    if (!cluster.ok()) return;
    for (const client::BrokerDescription& broker : cluster->brokers) {
      const bool is_fenced = broker.state == client::BrokerState::kFenced;
      if (broker.decommissioning || (!is_fenced && !broker.draining)) continue;
      console_->Note(Cat("Broker ", broker.broker_id.value(), " gets no replicas, since it is ",
                         is_fenced ? "fenced." : "draining."));
    }
  }

  static constexpr int32_t kMovesMax = 10'000;

  int32_t copies_max_ = 0;  // 0: no limit
};

template std::unique_ptr<Command> New<PartitionRebalance>();

}  // namespace catamaran::cli
