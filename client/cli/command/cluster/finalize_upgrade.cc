#include "client/cli/command/command.h"
#include "client/cli/report/health_report.h"

namespace catamaran::cli {

class ClusterFinalizeUpgrade : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Enable the features of a new version after all brokers are upgraded. Afterwards, brokers "
        "can't be downgraded",
        "  catamaran cluster finalize-upgrade --dry-run\n"
        "  catamaran cluster finalize-upgrade --yes");
    flags.Number("--level", &level_, 1, kLevelMax,
                 "New feature level. Default: the highest level that all brokers support");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(auto change,
                               admin_->FinalizeUpgrade(level_, /*validate_only=*/true));
    const bool changes = change.feature_level != change.previous_feature_level;
    if (!changes && level_ == 0) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto cluster, admin_->DescribeCluster());
      if (const std::string rest = UnfinishedUpgrade(cluster.brokers); !rest.empty())
        return MakeError(Reason::kUnsupportedVersion, rest);
    }
    if (changes && !dry_run_) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(FinalizeQuestion(change)));
      // Only up to the level that the user has confirmed, even if a higher one is possible by now.
      CATAMARAN_ASSIGN_OR_RETURN(change, admin_->FinalizeUpgrade(change.feature_level));
    }
    Show(FeatureLevelReport(change, dry_run_));
    if (!dry_run_ && change.previous_feature_level < kFeatureLevelOfSafeDefaults &&
        change.feature_level >= kFeatureLevelOfSafeDefaults) {
      TellRetention();
    }
    return ExitCode::kOk;
  }

  // The upgrade has stored the former default, unless somebody had chosen a retention.
  void TellRetention() {
    const auto config = admin_->DescribeClusterConfig();
    if (!config.ok()) return console_->Warn("Check the default retention: topic.retention.ms.");
    console_->Note(
        "Idle groups now keep their offsets, unless groups.offsets_retention_ms is set.");
    for (const auto& setting : config->settings) {
      if (setting.name != "topic.retention.ms") continue;
      if (setting.value == "-1") {
        console_->Note(
            "Topics without a retention.ms of their own keep their records without a limit, so "
            "disks fill. 'catamaran config set cluster topic.retention.ms=7d' sets one.");
      } else if (setting.origin == client::ConfigOrigin::kCluster) {
        console_->Note(Cat(
            "Topics without a retention.ms of their own still delete old records, by the "
            "cluster's setting topic.retention.ms=",
            setting.value, ". 'catamaran config unset cluster topic.retention.ms' keeps them."));
      }
    }
  }

  static constexpr int32_t kFeatureLevelOfSafeDefaults = 25;
  static constexpr int32_t kLevelMax = 1'000'000;

  int32_t level_ = 0;  // 0: the highest that all brokers support
};

template std::unique_ptr<Command> New<ClusterFinalizeUpgrade>();

}  // namespace catamaran::cli
