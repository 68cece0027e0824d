#include "client/cli/command/command.h"
#include "client/cli/command/deletion_preview.h"
#include "client/cli/command/table_warnings.h"
#include "client/cli/report/deletion_report.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicDeleteRecords : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Delete the oldest records of partitions permanently. The trash doesn't keep them",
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
    const bool deletes = std::any_of(trims.begin(), trims.end(), HasRecords);
    // Such a topic promises to keep the last value of each key.
    const bool loses_values = deletes && HasPolicy(topic, "compact") && !HasPolicy(topic, "delete");
    if (deletes) CATAMARAN_RETURN_IF_ERROR(Review(topic, trims, loses_values));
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

  static bool HasRecords(const Located& trim) {
    return std::min(trim.offset, trim.bounds.end) > trim.bounds.start;
  }

  // Says what is deleted, and asks.
  absl::Status Review(const client::TopicDescription& topic, const std::vector<Located>& trims,
                      bool loses_values) {
    // DeleteRecords has no dry run that would say so.
    if (topic.retention.has_value() && topic.retention->is_protected) {
      return WithHint(
          MakeError(Reason::kTopicInUse,
                    Cat("Topic '", topic_, "' is protected. Nothing was deleted."),
                    {{"topic", topic_}, {"config", "protected"}}),
          Cat("catamaran topic alter ", topic_, " --set protected=false ends the protection."));
    }
    if (TableSettingOf(topic) == "write") {
      return WithHint(
          MakeError(Reason::kTopicInUse,
                    Cat("Topic '", topic_, "' has table=write, so its records can't be deleted."),
                    {{"topic", topic_}, {"config", "table"}}),
          Cat("catamaran table delete ", topic_, " KEY deletes a key."));
    }
    v1::PreviewDeletionRequest request;
    v1::PreviewDeletionRequest::TopicChange* const change = request.add_topics();
    change->set_topic(topic_);
    int64_t records = 0;
    for (const Located& trim : trims) {
      if (!HasRecords(trim)) continue;
      records += std::min(trim.offset, trim.bounds.end) - trim.bounds.start;
      if (trim.offset <= trim.bounds.end)  // a later offset is refused
        (*change->mutable_before_offsets())[trim.partition.value()] = trim.offset.value();
    }
    std::vector<std::string> sentences = DescribeDeletions(
        TryPreview(global_, request, console_).value_or(v1::PreviewDeletionResponse()));
    for (const std::string& sentence : sentences) {
      if (!asks()) console_->Note(sentence);
    }
    sentences.push_back(Cat("Delete permanently: up to ", Plural(records, "record"), " of ", topic_,
                            loses_values ? ", including the last values of their keys?" : "?"));
    return Confirm(Join(sentences, "\n"), "deleted");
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
