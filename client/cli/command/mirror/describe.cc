#include "absl/strings/ascii.h"
#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorDescribe : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show the lag and the problems of all mirrors, of one, or of the partitions of one topic",
        "  catamaran mirror describe\n"
        "  catamaran mirror describe old orders");
    flags.Argument("SOURCE", &source_).Required(false);
    flags.Topic(&topic_).Required(false);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, Describe(topic_));
    Report all{.table = response.mirrors().empty() ? "There are no mirrors.\n" : ""};
    Value::Array documents;
    for (const v1::Mirror& mirror : response.mirrors()) {
      const Report one = ReportOf(mirror);
      all.table += (documents.empty() ? "" : "\n") + one.table;
      all.names.push_back(mirror.source());
      documents.push_back(one.document);
    }
    all.document = Members({{"mirrors", documents}});
    return Show(all);
  }

  static Report ReportOf(const v1::Mirror& mirror) {
    const std::string state = mirror.promoted() ? "promoted"
                              : mirror.paused() ? "paused"
                                                : "following";
    const bool has_groups = !mirror.selection().groups().empty() && !mirror.promoted();
    Report report = Itemize(
        {Column("Mirror", "source", mirror.source()), Column("State", "state", state),
         Column("Source cluster", "cluster_id", mirror.cluster_id()),
         Column("Selected topics", "selected_topics", VectorOf(mirror.selection().topics())),
         Column("Selected groups", "selected_groups", VectorOf(mirror.selection().groups())),
         Column("Selected subjects", "selected_subjects", VectorOf(mirror.selection().subjects())),
         Column("Copies ACLs", "copies_acls", mirror.selection().acls()),
         Column("Adopts topics", "adopts", mirror.adopt()).If(mirror.adopt()),
         Bytes("Rate per second", "bytes_per_second", mirror.bytes_per_second())
             .If(mirror.bytes_per_second() > 0),
         Time("From", "from_ms", true, mirror.from_ms()).If(mirror.has_from_ms()),
         Count("Copied groups", "group_count", mirror.group_count())
             .If(has_groups && mirror.has_offsets_as_of_ms()),
         Time("Offsets as of", "offsets_as_of_ms", mirror.has_offsets_as_of_ms(),
              mirror.offsets_as_of_ms())
             .If(has_groups),
         Field("problems", VectorOf(mirror.problems()))});
    const Report topics = Tabulate(VectorOf(mirror.topics()), TopicRow);
    report.document.Add("topics", topics.document);
    report.Append(topics);
    std::vector<std::string> lines = VectorOf(mirror.problems());
    for (const v1::MirroredTopic& topic : mirror.topics()) {
      if (!topic.partitions().empty())
        report.Append(Tabulate(VectorOf(topic.partitions()), PartitionRow));
      AddRemarks(topic, &lines);
    }
    for (std::string& line : lines) line = Printable(line);
    if (!lines.empty()) report.Append({.table = Join(lines, "\n") + "\n"});
    return report;
  }

  static void AddRemarks(const v1::MirroredTopic& topic, std::vector<std::string>* lines) {
    if (topic.partitions().empty() && !topic.progress().problem().empty())
      lines->push_back(Cat(topic.topic(), ": ", topic.progress().problem()));
    for (const v1::MirroredPartition& each : topic.partitions()) {
      const std::string name = Cat(topic.topic(), "-", each.partition(), ": ");
      if (!each.progress().problem().empty()) lines->push_back(name + each.progress().problem());
      if (const int64_t aborted = each.progress().aborted_count(); aborted > 0)
        lines->push_back(Cat(name, "The promotion has aborted ",
                             Plural(aborted, "open transaction"), ", from offset ",
                             each.stable_offset(), " on."));
    }
    if (!topic.differing_settings().empty())
      lines->push_back(Cat(topic.topic(), ": The source has ", Join(Differing(topic), " "),
                           ". To follow that, set it with 'catamaran topic alter'."));
  }

  static std::vector<std::string> Differing(const v1::MirroredTopic& topic) {
    std::vector<std::string> all;
    for (const auto& setting : topic.differing_settings())
      all.push_back(setting.first + "=" + setting.second);
    std::sort(all.begin(), all.end());
    return all;
  }

  static Row TopicRow(const v1::MirroredTopic& topic) {
    return WithProgress(
        {Column("TOPIC", "topic", topic.topic()),
         Count("PARTITIONS", "partition_count", topic.partition_count()),
         Field("follows_deletions", topic.follows_deletions()),
         Field("differing_settings", Differing(topic)),
         Field("partitions", Tabulate(VectorOf(topic.partitions()), PartitionRow).document)},
        topic.progress());
  }

  static Row PartitionRow(const v1::MirroredPartition& each) {
    const auto known = [](int64_t offset) {
      return offset < 0 ? std::nullopt : std::optional(offset);
    };
    return WithProgress(
        {Column("PARTITION", "partition", each.partition()),
         Column("START", "start_offset", known(each.start_offset())),
         Field("stable_offset", known(each.stable_offset())),
         Column("END", "end_offset", known(each.end_offset())),
         Column("SOURCE START", "source_start_offset", known(each.source_start_offset())),
         Column("SOURCE END", "source_end_offset", known(each.source_end_offset()))},
        each.progress());
  }

  static Row WithProgress(Row row, const v1::MirrorProgress& progress) {
    const std::string state = absl::AsciiStrToLower(v1::MirrorState_Name(progress.state()));
    const bool knows_lag = progress.has_lag() && progress.state() <= v1::MIRROR_STATE_FOLLOWING;
    row.insert(
        row.end(),
        {Column("STATE", "state", state.substr(state.rfind('_') + 1)),
         Column("LAG", "lag", knows_lag ? std::optional(progress.lag()) : std::nullopt),
         Time("COMPLETE AS OF", "complete_as_of_ms", progress.has_complete_as_of_ms(),
              progress.complete_as_of_ms()),
         Field("aborted_count", progress.aborted_count()), Field("problem", progress.problem())});
    return row;
  }

  static Cell Time(const char* heading, const char* field, bool is_known, int64_t ms) {
    return Column(heading, field, is_known ? Value(ms) : Value())
        .As(FormatRelativeTime(is_known ? TimestampMs(ms) : kNoTimestamp, SystemClock().WallNow()));
  }
};

template std::unique_ptr<Command> New<MirrorDescribe>();

}  // namespace catamaran::cli
