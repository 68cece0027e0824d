#include "client/cli/command/command.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "List topics with their size on the disks of all replicas. A size with >= lacks a broker "
        "that didn't answer at once: partition describe waits longer",
        "  catamaran topic list\n"
        "  catamaran topic list -o name | grep '^orders-'");
    flags.Switch("--internal", &internal_, "Include internal topics, such as __consumer_offsets");
  }

  Outcome Run() override {
    const MonotonicTime began = SystemClock().Now();
    CATAMARAN_ASSIGN_OR_RETURN(const auto topics, admin_->ListTopics(internal_));
    return Show(ListReport(topics, TrySizes(global_, SystemClock().Now() - began)));
  }

  bool internal_ = false;
};

template std::unique_ptr<Command> New<TopicList>();

}  // namespace catamaran::cli
