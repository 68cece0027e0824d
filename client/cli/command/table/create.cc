#include "client/cli/command/settings.h"
#include "client/cli/command/table/table_command.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TableCreate : public TableCommand {
  void Define(Flags& flags) override {
    flags.Help("Create a table: a compacted topic with the setting table=write",
               "  catamaran table create config\n"
               "  catamaran table create sessions -p 6 -c table.bytes=32MiB");
    flags.Argument("TABLE", &table_);
    flags.Number("-p,--partitions", &topic_.partition_count, 1, kPartitionsMax,
                 "Number of partitions, which can't be changed later. One request can only have "
                 "keys of one partition. Default: 1");
    flags.Number("-r,--replication-factor", &topic_.replication_factor, 1, kReplicationFactorMax,
                 "Number of replicas of each partition. Default: the setting "
                 "cluster.default_replication_factor");
    flags.Plain("-c,--config", "NAME=VALUE", &settings_,
                "A topic setting. With table=read, producers fill the table");
    flags.Switch("--if-not-exists", &if_not_exists_,
                 "Succeed if the table already exists, and leave it unchanged");
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    CATAMARAN_RETURN_IF_ERROR(ParseSettings(settings_, &topic_.configs));
    topic_.name = table_;
    mode_ = topic_.configs.try_emplace("table", "write").first->second;
    if (mode_ == "write" || mode_ == "read") return absl::OkStatus();
    return WrongUsage(Cat("\"", PrintableCut(mode_, 100),
                          "\" isn't a valid kind of table: use table=write or table=read."));
  }

  Outcome Run() override {
    const auto created = admin_->CreateTopic(topic_, dry_run_);
    if (ReasonOf(created.status()) == Reason::kTopicExists && if_not_exists_) return ShowExisting();
    CATAMARAN_RETURN_IF_ERROR(created.status());
    WarnOfSettings(admin_.get(), *created, console_);
    for (const std::string& doubt : DoubtsOfSettings(topic_.configs, created->configs))
      console_->Warn(doubt);
    const std::string next =
        mode_ == "write" ? Cat("catamaran table put ", table_, " greeting hello")
                         : Cat("echo hello | catamaran produce ", table_, " --key greeting");
    return Show(OutcomeReport({{table_, dry_run_ ? "would_be_created" : "created",
                                Cat(dry_run_ ? "Would create table " : "Created table ", table_,
                                    ": ", Plural(std::ssize(created->partitions), "partition"),
                                    ", replication factor ", ReplicationFactorOf(*created), "."),
                                *created}},
                              dry_run_ ? kRepeatForReal : next));
  }

  Outcome ShowExisting() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto existing, admin_->DescribeTopic(table_));
    for (const client::ConfigValue& setting : existing.configs) {
      if (setting.name != "table" || setting.value != mode_) continue;
      return Show(OutcomeReport(
          {{table_, "exists", Cat("Table ", table_, " already exists and was left unchanged."),
            existing}},
          ""));
    }
    return WithHint(
        MakeError(Reason::kTopicExists, Cat("Topic ", table_,
                                            " already exists, but doesn't have the setting "
                                            "table=",
                                            mode_, ". Nothing was changed.")),
        "Choose another name for the table.");
  }

  static constexpr int32_t kReplicationFactorMax = 1'000;

  client::NewTopic topic_{.partition_count = 1};
  std::vector<std::string> settings_;
  std::string mode_;
  bool if_not_exists_ = false;
};

template std::unique_ptr<Command> New<TableCreate>();

}  // namespace catamaran::cli
