#include "client/cli/command/command.h"
#include "client/cli/report/quorum_report.h"

namespace catamaran::cli {

class QuorumStatus : public Command {
  void Define(Flags& flags) override {
    flags.Help("Show the leader, the term and the lag of each member",
               "  catamaran quorum status\n"
               "  catamaran quorum status --stale -b host2:7400   # host2's local view");
    flags.Switch(
        "--stale", &stale_,
        "Show the local view of the broker that answers, and its age. Works without a leader");
  }

  Outcome Run() override {
    // If the quorum has no leader, the user wants to know it, and not wait until there is one. An
    // election takes less time.
    constexpr Duration kPatience = std::chrono::seconds(5);
    global_.timeout = std::min(global_.timeout, kPatience);
    CATAMARAN_RETURN_IF_ERROR(Connect());
    const auto quorum = admin_->DescribeQuorum(stale_);
    if (!quorum.ok()) return WithQuorumHint(quorum.status());
    return Show(QuorumStatusReport(*quorum, stale_));
  }

  bool stale_ = false;
};

template std::unique_ptr<Command> New<QuorumStatus>();

}  // namespace catamaran::cli
