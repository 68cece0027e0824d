#include "client/cli/command/command.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicDeleteRecords : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Delete the oldest records of partitions permanently",
               "  catamaran topic delete-records cars -p 0 --before 1500\n"
               "  catamaran topic delete-records cars -p 0 -p 1 --before @-7d --yes\n"
               "  catamaran topic delete-records cars --all-partitions --before end   # empties "
               "the topic");
    flags.Topic(&topic_);
    Flag partition = flags.Partitions(&partitions_, "Partition number");
    partition.Excludes(
        {flags.Switch("--all-partitions", &all_partitions_, "All partitions of the topic")});
    const auto parse = [now = flags.now(), rule = flags.AnyTime()](std::string_view word) {
      return ParseOffsetPoint(word, now, rule());
    };
    flags
        .Parsed("--before", "OFFSET", &before_, parse,
                "Delete all records before this point: an offset, end (all records), -N (all but "
                "the last N), or @TIME")
        .Required();
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    if (all_partitions_ || !partitions_.empty()) return absl::OkStatus();
    return WrongUsage("Pass --partition N, or --all-partitions for the whole topic.");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::TopicDescription topic, admin_->DescribeTopic(topic_));
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Located> trims,
                               Locate(admin_.get(), topic, partitions_, before_));
    int64_t records = 0;
    for (const Located& trim : trims) {
      records += std::max<int64_t>(0, std::min(trim.offset, trim.bounds.end) - trim.bounds.start);
    }
    // Such a topic promises to keep the last value of each key.
    const bool loses_values =
        records > 0 && HasPolicy(topic, "compact") && !HasPolicy(topic, "delete");
    if (records > 0) {
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat("Delete permanently: up to ", Plural(records, "record"), " of ", topic_,
                      loses_values ? ", including the last values of their keys?" : "?"),
                  "deleted"));
    }
    Report report;
    Value::Array documents;
    std::vector<absl::Status> failures;
    for (const Located& trim : trims) {
      const bool has_records = trim.offset > trim.bounds.start;
      const absl::StatusOr<Offset> start =
          has_records ? Delete(trim, trims.size() > 1) : trim.bounds.start;
      const char* done = dry_run_ ? "would_be_deleted" : "deleted";
      documents.push_back(Members({{"partition", trim.partition},
                                   {"outcome", !start.ok()   ? "failed"
                                               : has_records ? done
                                                             : "unchanged"},
                                   {"log_start_offset", start.value_or(trim.bounds.start)},
                                   {"high_watermark", trim.bounds.end}}));
      if (!start.ok()) {
        failures.push_back(start.status());
        continue;
      }
      report.names.push_back(Cat(topic_, "/", trim.partition.value()));
      report.table += SentenceOf(trim) + "\n";
    }
    report.document = Members({{"topic", topic_}, {"partitions", std::move(documents)}});
    if (loses_values && failures.size() < trims.size()) {
      console_->Warn(Cat(
          topic_, " is compacted, to keep the last value of each key. Keys without a later record ",
          dry_run_ ? "would lose" : "have lost", " that value, and new consumers don't see them."));
    }
    return ShowSeveral(report, trims.size(), failures, Decides::kLast);
  }

  // Returns the log start offset afterwards.
  absl::StatusOr<Offset> Delete(const Located& trim, bool is_one_of_several) {
    // The broker would reject it, too, but with "Nothing was deleted".
    if (trim.offset > trim.bounds.end && (dry_run_ || is_one_of_several)) {
      return MakeError(Reason::kOffsetOutOfRange,
                       Cat("Partition ", trim.partition.value(), " of ", topic_, " ends at offset ",
                           trim.bounds.end.value(), "."));
    }
    if (dry_run_) return trim.bounds.start;
    return admin_->DeleteRecords({topic_, trim.partition}, trim.offset);
  }

  std::string SentenceOf(const Located& trim) const {
    const std::string where = Cat(topic_, " partition ", trim.partition.value());
    const int64_t start = trim.bounds.start.value();
    const int64_t count = trim.offset - trim.bounds.start;
    if (count <= 0)
      return Cat("Nothing to delete in ", where, ": it starts at offset ", start, ".");
    return Cat(dry_run_ ? "Would delete " : "Deleted ", Plural(count, "record"), " of ", where,
               ": offsets ", start, " to ", start + count - 1, ".");
  }

  std::string topic_;
  std::vector<int32_t> partitions_;
  bool all_partitions_ = false;
  OffsetPoint before_;
};

template std::unique_ptr<Command> New<TopicDeleteRecords>();

}  // namespace catamaran::cli
