#include <set>

#include "client/cli/backup/points.h"
#include "client/cli/backup/restorer.h"
#include "client/cli/backup/table_leap.h"
#include "client/cli/command/command.h"
#include "client/cli/command/settings.h"
#include "client/cli/command/table_warnings.h"
#include "client/cli/command/topic/trash.h"
#include "client/cli/record/offset_expression.h"

namespace catamaran::cli {

class BackupRestore : public Command {
  using State = backup::RestoredTopic::State;

  void Define(Flags& flags) override {
    flags.Help(
        "Bring back a cluster, or some topics into a running one, as of one point in time, with "
        "the same offsets and "
        "compression, and with their groups and queues. Needs an administrator. Shows the topics "
        "and asks for confirmation. Repeat the command to resume it. Exit code 8 if something is "
        "missing",
        "  catamaran backup restore /backups/log --password-hashes\n"
        "  catamaran backup restore /backups/log --topic orders\n"
        "  catamaran backup restore /backups/log --topic orders --at -2h --as earlier-orders\n"
        "  catamaran backup restore /backups/log --topic orders --copy 3 --as old-orders");
    flags.Argument("FOLDER", &path_).Path();
    flags.Plain("--topic", "TOPIC", &options_.topics,
                "Only this topic, with its schemas, queues and offsets. Repeat it for more");
    flags.Plain("--as", "NAME", &options_.new_name,
                "The name of the new topic, which then gets no queues. Default: TOPIC");
    Flag point =
        flags.Number("--point", &point_, 1, INT32_MAX,
                     "This point in time, as 'backup verify' lists them. Default: the last");
    const auto parse = [now = flags.now()](std::string_view word) {
      return ParseTimeOrAgo(word, now, TimeRule::kPlausible);
    };
    flags
        .Parsed("--at", "TIME", &at_, parse,
                "The last point that began by this time, such as 2026-12-01T09:00Z or -2h")
        .Excludes({point});
    flags.Switch("--include-deleted", &options_.includes_deleted,
                 "Also bring back the saved records that were deleted before the point");
    flags.Plain("--set", "NAME=VALUE", &settings_,
                "Give the new topics this setting in place of the saved one. Repeat it for more");
    flags.Number("--copy", &options_.copy, 1, INT32_MAX,
                 "This copy of the topic, as 'backup verify' lists them. Default: the latest");
    flags.Number("--replication-factor", &options_.replication_factor, 1, INT16_MAX,
                 "For all new topics. Default: the saved one");
    flags.Switch("--password-hashes", &options_.sets_hashes, "Also give users their passwords");
    flags.Switch("--skip-offsets", &options_.skips_offsets,
                 "Leave the offsets of groups and queues as they are");
    flags.Switch("--skip-schemas", &options_.skips_schemas, "Leave the schema registry as it is");
    flags.Switch("--no-gap", &options_.leaves_no_leap,
                 "New records get the offsets right after the backup's, instead of 1,000,000,000 "
                 "later. A consumer that remembers a later offset then skips records");
    flags.Switch("--delete-records", &options_.deletes_records,
                 "Put a retention or compaction back even if it deletes records at once");
    flags.Switch("--accept-loss", &options_.accepts_loss,
                 "Restore what an incomplete or damaged backup has");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    if (options_.topics.size() != 1 && (!options_.new_name.empty() || options_.copy != 0))
      return WrongUsage("--as and --copy need exactly one --topic.");
    if (!options_.topics.empty() && options_.sets_hashes)
      return WrongUsage("With --topic, no users are restored. Leave --password-hashes out.");
    CATAMARAN_RETURN_IF_ERROR(ParseSettings(settings_, &options_.settings));
    if (!options_.settings.contains("table")) return absl::OkStatus();
    return WrongUsage(
        "A restore keeps a table's kind. Change it afterwards, with 'catamaran topic alter'.");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto folder, backup::Folder::OpenToRead(path_));
    CATAMARAN_ASSIGN_OR_RETURN(const auto points, backup::Points::Open(folder));
    CATAMARAN_ASSIGN_OR_RETURN(const backup::Manifest manifest,
                               at_.has_value()
                                   ? points.LoadAt(*at_)
                                   : points.Load(point_ > 0 ? point_ : points.last().run));
    point_ = manifest.run;
    CATAMARAN_RETURN_IF_ERROR(Connect());
    options_.client = MakeClientOptions(global_);
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto clients, cluster_file::Clients::Open(options_.client, admin_.get(), console_));
    backup::Restorer restorer(clients, folder, manifest, points.last(), options_);
    if (const auto refusals = restorer.Prepare(); !refusals.empty()) return Refuse(refusals);
    console_->EndProgress();
    if (manifest.feature_level == 0 && manifest.run > 1 && !options_.includes_deleted)
      console_->Warn("An earlier release has made this point, so deleted records come back, too.");
    WarnOfTrash(restorer);
    WarnOfTables(restorer, points.last());
    const std::string plan =
        Cat("Point ", point_, ", of ", FormatTimestamp(manifest.saved_at), ":\n", PlanOf(restorer));
    if (dry_run_) {
      Report report = ReportOf(restorer, {}, "");
      report.wide = report.table = plan;
      report.next = kRepeatForReal;
      return Show(report);
    }
    if (asks()) console_->WriteError(plan);
    CATAMARAN_RETURN_IF_ERROR(Confirm("Restore this?"));
    const absl::Status status = restorer.Run();
    console_->EndProgress();
    return Conclude(restorer, manifest, status);
  }

  ExitCode Refuse(const std::vector<absl::Status>& all) {
    console_->EndProgress();
    for (size_t i = 0; i < std::min(all.size(), kShownMax); ++i) console_->ShowFailure(all[i]);
    if (IsForPeople(global_.output))
      console_->Note(Cat("Found ", Plural(std::ssize(all), "problem"), ". Nothing was changed."));
    return ExitCodeOf(all.front());
  }

  void WarnOfTrash(const backup::Restorer& restorer) {
    std::set<std::string> names;
    for (const backup::RestoredTopic& topic : restorer.topics()) {
      if (topic.found == State::kNew) names.insert(topic.source.name);
    }
    Trash trash = ListTrash(admin_.get()).value_or(Trash());
    std::erase_if(trash, [&names](const DeletedTopic& one) { return !names.contains(one.name); });
    if (trash.empty()) return;
    console_->Warn(Cat("The trash has ", NameDeletedTopics(trash, SystemClock().WallNow()),
                       ". A deleted topic can have newer records than the backup, and 'catamaran "
                       "topic undelete' brings it back until it's purged."));
  }

  void WarnOfTables(const backup::Restorer& restorer, const backup::Manifest& manifest) {
    using Doubt = backup::TableLeap::Doubt;
    std::map<std::string, std::vector<std::string>> falling;  // by the cause
    for (const backup::RestoredTopic& topic : restorer.topics()) {
      const std::string table = TableSettingOf(topic.source);
      if (table == "off" || topic.found >= State::kFinishing) continue;
      const std::string& name = topic.source.name;
      const Doubt doubt =
          table == "write"
              ? PlanTableLeap(manifest, *topic.source.copy, SystemClock().WallNow()).doubt
              : Doubt::kNone;
      if (options_.leaves_no_leap) {
        falling["because of --no-gap"].push_back(name);
      } else if (doubt == Doubt::kClockIsBehind) {
        falling["because this machine's clock is behind the time of the backup"].push_back(name);
      } else if (doubt == Doubt::kTooOld) {
        falling["because the gap for a backup of this age would end past offset 2^46"].push_back(
            name);
      } else {
        console_->Warn(Cat(
            "Table ", Printable(name), " gets its saved values and versions back. ",
            table == "write"
                ? "New versions and tokens are above those of the original, and of each restore "
                  "since the backup's last run, unless a partition has kept up 1,000,000 records "
                  "each second. "
                  "Stop the clients of those tables, or a lease can have a holder in each."
                : "New versions are above those of the original, unless a partition got over "
                  "1,000,000,000 records since the backup. They can repeat those of an earlier "
                  "restore."));
      }
    }
    for (const auto& [cause, tables] : falling) console_->Warn(FallingVersions(tables, cause));
  }

  static std::string PlanOf(const backup::Restorer& restorer) {
    std::string lines;
    for (const cluster_file::Step& step : restorer.steps()) {
      for (const cluster_file::Change& change : step.changes)
        lines +=
            Cat(change.verb == cluster_file::Change::Verb::kCreate ? "+ " : "~ ", change.What(),
                change.details.empty() ? "" : Cat(" (", Printable(Join(change.details, "; ")), ")"),
                "\n");
    }
    for (const backup::RestoredTopic& topic : restorer.topics()) {
      if (topic.found == State::kFinished) continue;
      const auto& partitions = topic.copy->partitions;
      const bool is_trimmed = std::any_of(partitions.begin(), partitions.end(),
                                          [](const auto& each) { return each.is_trimmed; });
      lines +=
          Cat(topic.found == State::kNew ? "+" : "~", " topic ", Printable(topic.source.name),
              is_trimmed ? " (at most " : " (", Plural(topic.records, "record"), " of copy ",
              topic.source.copy->number, topic.found == State::kNew ? ")\n" : "; continues)\n");
    }
    for (const auto& [name, queue] : *restorer.readers().queues)
      lines += Cat("~ queue ", Printable(name), "\n");
    for (const auto& [reader, positions] : *restorer.readers().offsets)
      lines += Cat("~ offsets of ", reader.is_queue ? "queue " : "group ", Printable(reader.name),
                   " (", Plural(std::ssize(positions), "partition"), ")\n");
    return lines.empty() ? "All topics were restored earlier.\n" : lines;
  }

  ExitCode Conclude(const backup::Restorer& restorer, const backup::Manifest& manifest,
                    const absl::Status& status) {
    std::vector<std::string> problems;
    std::vector<absl::Status> failures;
    if (!status.ok()) failures.push_back(status);
    if (options_.topics.empty()) problems = manifest.lacks;
    int64_t records = 0;
    int64_t topics = 0;
    bool has_write_tables = false;
    std::set<std::string> former_defaults;
    for (const backup::RestoredTopic& topic : restorer.topics()) {
      problems.insert(problems.end(), topic.lost.begin(), topic.lost.end());
      if (!topic.failure.ok()) failures.push_back(topic.failure);
      if (topic.state != State::kFinished || topic.found == State::kFinished) continue;
      records += topic.records;
      ++topics;
      has_write_tables |= TableSettingOf(topic.source) == "write";
      WarnOfRetention(topic);
      for (const auto& [name, value] : topic.former_defaults)
        former_defaults.insert(Printable(Cat(name, "=", value)));
    }
    if (!former_defaults.empty())
      console_->Warn(
          Cat("This cluster's defaults would keep fewer records, so topics now have their former "
              "ones as their own settings: ",
              Join(std::vector(former_defaults.begin(), former_defaults.end()), ", "), "."));
    if (records > 0 && !options_.leaves_no_leap && IsForPeople(global_.output)) {
      console_->Note(Cat(
          "New records begin after a gap of 1,000,000,000 offsets",
          has_write_tables ? ", or more with table=write" : "",
          ". The lag of groups and queues "
          "includes it until they get there. Don't reset them to the end: that skips records."));
    }
    for (const std::string& problem : problems) console_->Warn(Printable(problem));
    for (size_t i = 0; i < failures.size(); ++i) {
      if (i < kShownMax) console_->ShowFailure(failures[i]);
      problems.push_back(DescribeFailure(failures[i]).message);
    }
    Report report =
        ReportOf(restorer, problems,
                 Cat("Restored ", Plural(records, "record"), " in ", Plural(topics, "topic"),
                     problems.empty() ? ".\n" : ", but something is missing.\n"));
    if (!failures.empty())
      report.next = "repeat the command to finish the read-only topics, or delete them";
    return Show(report, problems.empty() ? ExitCode::kOk : ExitCode::kPartial);
  }

  void WarnOfRetention(const backup::RestoredTopic& topic) {
    if (topic.held.empty()) return;
    console_->Warn(Cat("Topic ", topic.source.name, " lacks ", Join(topic.held, " and "),
                       ", which would delete restored records at once. When they can go, run "
                       "'catamaran topic alter ",
                       topic.source.name, " --set ", Join(topic.held, " --set "), "'."));
  }

  Report ReportOf(const backup::Restorer& restorer, const std::vector<std::string>& problems,
                  const std::string& sentence) const {
    const auto row_of = [this](const backup::RestoredTopic& topic) -> Row {
      const backup::Copy* const copy = topic.source.copy;
      const char* const state = topic.found == State::kFinished   ? "restored earlier"
                                : dry_run_                        ? "planned"
                                : topic.state == State::kFinished ? "restored"
                                : topic.state == State::kNew      ? "not begun"
                                                                  : "read-only";
      return {Column("TOPIC", "topic", topic.source.name),
              Column("COPY", "copy", copy ? copy->number : 0),
              Column("STATE", "state", std::string(state)),
              Count("PARTITIONS", "partition_count", copy ? std::ssize(copy->partitions) : 0),
              Count("RECORDS", "record_count", topic.records),
              Field("saved_record_count", topic.saved_records),
              Field("held_settings", topic.held)};
    };
    Report report = Tabulate(restorer.topics(), row_of);
    report.document = Members({{"dry_run", dry_run_},
                               {"point", point_},
                               {"complete", problems.empty()},
                               {"problems", problems},
                               {"topics", report.document}});
    report.wide = report.table += sentence;
    return report;
  }

  static constexpr size_t kShownMax = 20;

  std::string path_;
  int64_t point_ = 0;
  std::optional<TimestampMs> at_;
  std::vector<std::string> settings_;
  backup::RestoreOptions options_;
};

template std::unique_ptr<Command> New<BackupRestore>();

}  // namespace catamaran::cli
