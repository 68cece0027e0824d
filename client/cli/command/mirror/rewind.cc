#include "client/cli/command/mirror/mirror_command.h"
#include "client/cli/command/table_warnings.h"

namespace catamaran::cli {

class MirrorRewind : public MirrorCommand {
  struct Cut {
    std::string topic;
    int32_t partition = 0;
    v1::MirrorRewind offsets;
  };

  void Define(Flags& flags) override {
    flags.Help(
        "Set aside the records that the source lacks, or a partition whose keys differ, so that "
        "the partitions follow the source again. "
        "Shows their offsets and asks for confirmation",
        "  catamaran mirror rewind west --dry-run\n"
        "  catamaran mirror rewind west orders");
    flags.Argument("SOURCE", &source_);
    flags.Topic(&topic_).Required(false);
    flags.DryRun(&dry_run_);
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto described, Describe(topic_));
    for (const v1::Mirror& mirror : described.mirrors()) {
      for (const v1::MirroredTopic& topic : mirror.topics()) {
        if (topic.progress().state() == v1::MIRROR_STATE_STOPPED)
          CATAMARAN_RETURN_IF_ERROR(FindCuts(topic.topic()));
      }
    }
    const Report list = Tabulate(cuts_, RowOf);
    std::vector<std::string> topics;
    for (const auto& [topic, revision] : revisions_) topics.push_back(topic);
    if (const auto tables = TablesAmong(admin_.get(), topics); !tables.empty())
      console_->Warn(
          FallingVersions(tables, "because the source uses these offsets for other records"));
    const bool changes = !cuts_.empty() && !dry_run_;
    if (changes) CATAMARAN_RETURN_IF_ERROR(Rewind(list.table));
    Report report = Changed(
        changes, cuts_.empty() ? "No partition has stopped at records that the source lacks."
                 : changes     ? "The brokers set these offsets aside:"
                               : "A rewind would set these offsets aside:");
    report.document.Add("partitions", list.document);
    if (!cuts_.empty()) report.Append(list);
    if (changes) report.next = "catamaran mirror describe " + source_;
    return Show(report);
  }

  absl::Status FindCuts(const std::string& name) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto described, Describe(name));
    for (const v1::Mirror& mirror : described.mirrors()) {
      for (const v1::MirroredTopic& topic : mirror.topics()) {
        for (const v1::MirroredPartition& each : topic.partitions()) {
          if (!each.has_rewind()) continue;
          cuts_.push_back({name, each.partition(), each.rewind()});
          revisions_[name] = described.revision();
        }
      }
    }
    return absl::OkStatus();
  }

  // A topic that is refused doesn't hold up the others.
  absl::Status Rewind(const std::string& table) {
    if (asks()) console_->Note(table);
    CATAMARAN_RETURN_IF_ERROR(Confirm(
        "Remove these offsets from the topics? Each broker keeps them in its folder 'aside'."));
    absl::Status failure;
    for (const auto& [topic, revision] : revisions_) {
      v1::ResumeMirrorRequest request;
      request.set_source(source_);
      request.set_topic(topic);
      request.set_rewind_revision(revision);
      const absl::Status status = admin_->Call<v1::ResumeMirrorResponse>(request).status();
      if (!status.ok()) console_->Warn(Cat("Topic ", Printable(topic), " isn't rewound."));
      failure.Update(status);
      if (!status.ok() && !absl::IsInvalidArgument(status)) break;
    }
    if (!failure.ok() && !asks()) console_->Note(table);
    return failure;
  }

  static Row RowOf(const Cut& cut) {
    const bool is_deleted = cut.offsets.first_offset() > cut.offsets.last_offset();
    const Cell first = Column("FIRST", "first_offset", cut.offsets.first_offset());
    return {Column("TOPIC", "topic", cut.topic), Column("PARTITION", "partition", cut.partition),
            is_deleted ? Cell(first).As("all deleted") : first,
            Column("LAST", "last_offset", cut.offsets.last_offset()),
            Column("DIFFERS FROM", "differing_offset", cut.offsets.differing_offset())};
  }

  std::vector<Cut> cuts_;
  std::map<std::string, int64_t> revisions_;  // at which each topic's cuts were known
};

template std::unique_ptr<Command> New<MirrorRewind>();

}  // namespace catamaran::cli
