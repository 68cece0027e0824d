#include "client/cli/command/command.h"
#include "client/cli/command/table_warnings.h"
#include "client/cli/report/health_report.h"

namespace catamaran::cli {

class PartitionElectLeaders : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Elect the preferred leader of partitions. With --unclean, elect a leader for partitions "
        "that have none",
        "  catamaran partition elect-leaders\n"
        "  catamaran partition elect-leaders --topic cars --partition 3\n"
        "  catamaran partition elect-leaders --topic cars --unclean   # might lose records: asks "
        "first");
    flags.Plain("-t,--topic", "TOPIC", &election_.topic, "Only partitions of this topic")
        .Completes(Names::kTopics);
    flags.Partitions(&partitions_);
    flags.Switch("--unclean", &election_.unclean,
                 "Give a partition without a leader the running replica with the longest log. "
                 "Acknowledged records that this replica lacks are lost permanently");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    if (!election_.topic.empty() || partitions_.empty()) return absl::OkStatus();
    return WrongUsage("--partition needs --topic: pass the topic of the partition.");
  }

  Outcome Run() override {
    for (int32_t index : partitions_) election_.partitions.push_back(PartitionIndex(index));
    if (election_.unclean) WarnOfTables();
    const bool ask = election_.unclean && asks();
    CATAMARAN_ASSIGN_OR_RETURN(auto result, admin_->ElectLeaders(election_, dry_run_ || ask));
    if (ask && result.changed_count > 0) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(UncleanQuestion(election_, result.changed_count)));
      CATAMARAN_ASSIGN_OR_RETURN(result, admin_->ElectLeaders(election_));
    }
    // An unclean election that leaves partitions without a leader has failed.
    const bool failed = election_.unclean && !dry_run_ && result.leaderless_count > 0;
    return Show(ElectionReport(election_, dry_run_, result),
                failed ? ExitCode::kPartial : ExitCode::kOk);
  }

  // It doesn't fail, since the election needs no right to describe topics.
  void WarnOfTables() {
    const auto needs_leader = [this](const client::PartitionDescription& each) {
      return each.leader == kNoBroker &&
             (partitions_.empty() || IsIn(partitions_, each.partition.value()));
    };
    const auto topics = admin_->ListTopics();
    if (!topics.ok()) return;
    std::vector<std::string> names;
    for (const client::TopicDescription& topic : *topics) {
      if ((election_.topic.empty() || election_.topic == topic.name) &&
          topic.retention.has_value() && topic.retention->is_compacted &&
          std::any_of(topic.partitions.begin(), topic.partitions.end(), needs_leader))
        names.push_back(topic.name);
    }
    if (const auto tables = TablesAmong(admin_.get(), names); !tables.empty())
      console_->Warn(FallingVersions(tables, "if the new leader lacks records"));
  }

  client::Election election_;
  std::vector<int32_t> partitions_;
};

template std::unique_ptr<Command> New<PartitionElectLeaders>();

}  // namespace catamaran::cli
