#include "client/cli/command/command.h"
#include "client/cli/command/topic/trash.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "List topics with the size of one copy of their records, and how long they keep them. "
        "-o wide adds the size of all replicas. A size with >= lacks a broker that didn't answer "
        "at once: partition describe waits longer",
        "  catamaran topic list\n"
        "  catamaran topic list -o name | grep '^orders-'\n"
        "  catamaran topic list --deleted");
    Flag internal = flags.Switch("--internal", &internal_,
                                 "Include internal topics, such as __consumer_offsets");
    internal.Excludes({flags.Switch(
        "--deleted", &deleted_, "List the trash: the topics that topic undelete can bring back")});
  }

  Outcome Run() override {
    if (deleted_) {
      CATAMARAN_ASSIGN_OR_RETURN(const Trash trash, ListTrash(admin_.get()));
      return Show(TrashReport(trash, SystemClock().WallNow()));
    }
    const MonotonicTime began = SystemClock().Now();
    CATAMARAN_ASSIGN_OR_RETURN(const auto topics, admin_->ListTopics(internal_));
    return Show(ListReport(topics, TrySizes(global_, SystemClock().Now() - began)));
  }

  bool internal_ = false;
  bool deleted_ = false;
};

template std::unique_ptr<Command> New<TopicList>();

}  // namespace catamaran::cli
