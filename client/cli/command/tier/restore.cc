#include "absl/strings/match.h"
#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"
#include "client/cli/command/settings.h"

namespace catamaran::cli {

class TierRestore : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Copy a deleted topic, deleted records, or a topic of a lost cluster from the bucket into "
        "a new topic with the "
        "same offsets. The brokers continue without this command: repeat it to wait again, or "
        "delete the new topic to cancel. The exit code is 10 if records are lost and not given up",
        "  catamaran tier restore cars --dry-run\n"
        "  catamaran tier restore cars --as old-cars --from 2026-12-01\n"
        "  catamaran tier restore cars --as saved --include-deleted\n"
        "  catamaran tier restore cars --folder 9f1c2f4e-8a56-4c5e-9c0d-0f6f5c8a2b11");
    flags.Argument("TOPIC", request_.mutable_topic());
    flags.Plain("--folder", "FOLDER", request_.mutable_folder(),
                "CLUSTER_ID or CLUSTER_ID/TOPIC_ID, below tier.url. Default: this cluster's id");
    flags.Plain("--as", "NAME", request_.mutable_new_name(),
                "The name of the new topic. Default: TOPIC");
    const auto parse = [now = flags.now(), rule = flags.AnyTime()](std::string_view word) {
      return ParseTimeOrAgo(word, now, rule());
    };
    flags.Parsed("--from", "TIME", &from_, parse,
                 "Leave out the objects before this time, such as 2026-12-01 or -24h");
    flags.Plain("-c,--set,--config", "NAME=VALUE", &settings_,
                "A setting of the new topic, in place of the stored one");
    flags.Number("--partitions", &partition_count_, 1, kPartitionsMax,
                 "Create at least this many partitions");
    flags.Switch("--include-deleted", &includes_deleted_,
                 "Also restore the records that retention or a person has deleted, while their "
                 "objects still exist: for at least a day");
    flags.Plain("--history", "ID", &histories_,
                "After a rollback, or beside a copy of the cluster: the history to restore. "
                "--dry-run names them. Repeat it for partitions that end with different ones");
    flags.Switch("--skip-schemas", &skips_schemas_, "Leave the schema registry as it is");
    flags.Switch("--accept-loss", &accepts_loss_,
                 "Continue without the records that the bucket has lost. Shows their offsets and "
                 "asks for confirmation");
    flags.DryRun(&dry_run_);
    flags.Yes(&yes_);
  }

  absl::Status Validate() override {
    std::map<std::string, std::string> configs;
    CATAMARAN_RETURN_IF_ERROR(ParseSettings(settings_, &configs));
    request_.mutable_configs()->insert(configs.begin(), configs.end());
    if (request_.new_name().empty()) request_.set_new_name(request_.topic());
    if (from_.has_value()) request_.set_from_ms(from_->value());
    request_.set_partition_count(partition_count_);
    request_.set_skip_schemas(skips_schemas_);
    request_.set_include_deleted(includes_deleted_);
    request_.mutable_histories()->Add(histories_.begin(), histories_.end());
    request_.set_validate_only(dry_run_);
    return absl::OkStatus();
  }

  Outcome Run() override {
    const std::string name = Printable(request_.new_name());
    while (!response_.has_stored()) {  // the broker waits some seconds before it says no
      console_->Progress("Searching the bucket ...");
      CATAMARAN_RETURN_IF_ERROR(Ask());
    }
    if (response_.stored().partition_count() == 0) {
      CATAMARAN_RETURN_IF_ERROR(CheckSameOptions());
      AddNote(Cat("The restore of ", name,
                  " has begun earlier. This command copies no later records and no schemas."));
    }
    if (!response_.created())
      return Show(ReportOf(
          "planned", Cat("Would restore ", name, " from ", response_.stored().folder(), ".")));
    request_.set_folder(response_.stored().folder());
    while (!response_.finished()) {
      if (dry_run_)
        return Show(ReportOf("running", Cat("The restore of ", name, " isn't finished.")));
      const std::string lost = LostText();
      if (!lost.empty() && !accepts_loss_) {
        Report report = ReportOf("lost", Cat("The bucket has lost these offsets: ", lost,
                                             ". Topic ", name, " stays read-only."));
        report.next =
            "put the objects back and repeat the command after a minute, or give the records up "
            "with --accept-loss";
        return Show(report, ExitCode::kUnhealthy);
      }
      CATAMARAN_RETURN_IF_ERROR(lost.empty() ? Wait() : GiveUp(lost));
      if (!response_.created())
        return MakeError(Reason::kUnknownTopic,
                         Cat("Topic ", name, " was deleted, which has canceled its restore."));
    }
    return Show(ReportOf(
        "restored",
        Cat("Restored ", name, ". New records get offsets from 1,000,000,000 after END.")));
  }

  // A restore keeps the options of its first command, so a repetition must not ask for more. The
  // broker compares the histories.
  absl::Status CheckSameOptions() {
    CATAMARAN_ASSIGN_OR_RETURN(std::string lack, LackOfSettings());
    if (lack.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(lack, LackOfRecords());
    }
    if (lack.empty()) return absl::OkStatus();
    return WithHint(
        MakeError(Reason::kTopicExists, Printable(Cat("Topic ", request_.new_name(),
                                                      " was restored with other options: ", lack,
                                                      ". Nothing was changed."))),
        "Repeat the first options, or choose another name with --as.");
  }

  // Empty: the topic has the partitions and settings of this command.
  absl::StatusOr<std::string> LackOfSettings() const {
    if (response_.partitions_size() < partition_count_)
      return Cat("it has ", Plural(response_.partitions_size(), "partition"));
    if (request_.configs().empty()) return std::string();
    CATAMARAN_ASSIGN_OR_RETURN(const auto topic, admin_->DescribeTopic(request_.new_name()));
    for (const client::ConfigValue& each : topic.configs) {
      const auto wanted = request_.configs().find(each.name);
      if (wanted != request_.configs().end() && !absl::EqualsIgnoreCase(wanted->second, each.value))
        return Cat("it has ", each.name, "=", each.value);
    }
    return std::string();
  }

  // Empty: a new restore with this command's options would begin no earlier. A later beginning is
  // no sign of other options, since objects expire, and --from can be relative.
  absl::StatusOr<std::string> LackOfRecords() const {
    v1::RestoreTopicRequest request = request_;
    request.set_folder(response_.stored().folder());
    request.set_new_name(
        Cat(request_.new_name().substr(0, 200), ".", SystemClock().WallNow().value()));
    request.set_skip_schemas(true);
    request.set_validate_only(true);
    v1::RestoreTopicResponse plan;
    while (!plan.has_stored()) {
      auto answer = admin_->Call<v1::RestoreTopicResponse>(request);
      // The bucket no longer has the topic, or that history.
      if (ReasonOf(answer.status()) == Reason::kInvalidArgument) return std::string();
      CATAMARAN_ASSIGN_OR_RETURN(plan, std::move(answer));
    }
    for (int i = 0; i < std::min(plan.partitions_size(), response_.partitions_size()); ++i) {
      const v1::RestoredPartition& wanted = plan.partitions(i);
      const int64_t start = response_.partitions(i).start_offset();
      if (wanted.start_offset() < std::min(start, wanted.end_offset()))
        return Cat("partition ", i, " begins at offset ", start, " instead of ",
                   wanted.start_offset());
    }
    return std::string();
  }

  absl::Status Ask() {
    auto answer = admin_->Call<v1::RestoreTopicResponse>(request_);
    if (ReasonOf(answer.status()) == Reason::kTopicExists)
      return WithHint(answer.status(), "catamaran tier list shows the stored topics.");
    CATAMARAN_ASSIGN_OR_RETURN(response_, std::move(answer));
    for (const std::string& note : response_.notes()) AddNote(note);
    return absl::OkStatus();
  }

  // It only validates, so that it can't begin again after the new topic is deleted.
  absl::Status Wait() {
    int64_t left = 0;
    std::string problem;
    for (const v1::RestoredPartition& each : response_.partitions()) {
      left += each.end_offset() - std::max(each.start_offset(), each.copied_offset());
      if (problem.empty() && !each.problem().empty())
        problem = Cat("Partition ", each.partition(), " waits. ", Printable(each.problem()));
    }
    if (problem.empty() || warns_at_ == kNever) warns_at_ = DeadlineIn(std::chrono::seconds(5));
    if (SystemClock().Now() > warns_at_) {
      console_->Warn(problem);
      warns_at_ = DeadlineIn(std::chrono::minutes(1));
    }
    Pause(kNever, Cat("Restoring: ", FormatCount(left), " offsets are left ..."));
    request_.set_validate_only(true);
    return Ask();
  }

  absl::Status GiveUp(const std::string& lost) {
    CATAMARAN_RETURN_IF_ERROR(Confirm(
        Cat("The bucket has lost these offsets: ", lost, ". Continue without them?"), "given up"));
    request_.set_validate_only(false);
    request_.set_accept_loss_revision(response_.revision());
    CATAMARAN_RETURN_IF_ERROR(Ask());
    AddNote(Cat("Gave up these offsets: ", lost, "."));
    return absl::OkStatus();
  }

  void AddNote(const std::string& note) {
    console_->Warn(Printable(note));
    notes_.push_back(note);
  }

  std::string LostText() const {
    std::vector<std::string> ranges;
    for (const v1::RestoredPartition& each : response_.partitions()) {
      if (each.has_lost())
        ranges.push_back(Cat(each.lost().first_offset(), " to ", each.lost().last_offset(),
                             " of partition ", each.partition()));
    }
    return Join(ranges, ", ");
  }

  Report ReportOf(const char* outcome, const std::string& sentence) const {
    const std::vector<v1::RestoredPartition> all(response_.partitions().begin(),
                                                 response_.partitions().end());
    const Report partitions = Tabulate(all, PartitionRow);
    return {Members({{"topic", request_.new_name()},
                     {"folder", response_.stored().folder()},
                     {"outcome", outcome},
                     {"notes", notes_},
                     {"partitions", partitions.document}}),
            {request_.new_name()},
            Cat(partitions.table, Printable(sentence), "\n")};
  }

  static Row PartitionRow(const v1::RestoredPartition& each) {
    const Value lost = Members(
        {{"first_offset", each.lost().first_offset()}, {"last_offset", each.lost().last_offset()}});
    return {Column("PARTITION", "partition", each.partition()),
            Column("START", "start_offset", each.start_offset()),
            Column("END", "end_offset", each.end_offset()),
            Column("COPIED TO", "copied_offset", each.copied_offset()),
            Field("problem", each.problem()),
            Field("lost", each.has_lost() ? lost : Value())};
  }

  v1::RestoreTopicRequest request_;
  std::optional<TimestampMs> from_;
  std::vector<std::string> settings_;
  int32_t partition_count_ = 0;
  bool includes_deleted_ = false;
  std::vector<std::string> histories_;
  bool skips_schemas_ = false;
  bool accepts_loss_ = false;
  v1::RestoreTopicResponse response_;  // the last
  Value::Array notes_;
  MonotonicTime warns_at_ = kNever;
};

template std::unique_ptr<Command> New<TierRestore>();

}  // namespace catamaran::cli
