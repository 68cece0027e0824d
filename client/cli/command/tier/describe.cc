#include "absl/strings/match.h"
#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class TierDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show the sizes, the upload lag and the problems of all tiered topics, or of the "
        "partitions of one",
        "  catamaran tier describe\n"
        "  catamaran tier describe cars -o wide");
    flags.Topic(&topic_).Required(false);
  }

  Outcome Run() override {
    v1::DescribeTierRequest request;
    request.set_topic(topic_);
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::DescribeTierResponse>(request));
    const std::vector<v1::TieredTopic> topics(response.topics().begin(), response.topics().end());
    Report report = Tabulate(topics, TopicRow);
    if (topics.empty()) {
      report = EmptyReport(response.enabled());
    } else if (topic_.empty()) {
      for (const v1::TieredTopic& topic : topics) AddProblem(topic.usage(), topic.topic());
    } else {
      ShowPartitions(topics.front(), &report);
      if (const std::string why = WhyNoUploads(); !why.empty()) report.Append({.table = why});
    }
    for (const auto& [problem, names] : names_by_problem_) {
      report.Append({.table = Printable(Cat(topic_.empty() ? "Topic" : "Partition",
                                            names.size() == 1 ? " " : "s ", Join(names, ", "), ": ",
                                            problem)) +
                              "\n"});
    }
    report.document = Members({{"enabled", response.enabled()},
                               {"contested", response.contested()},
                               {"topics", report.document}});
    Show(report);
    if (response.contested()) {
      console_->Warn(
          "The bucket is contested: a copy of this cluster uses it, or this cluster was rolled "
          "back. Retention deletes no tiered records, so the disks can fill up. When no copy needs "
          "the bucket, run 'catamaran tier confirm'.");
    }
    return ExitCode::kOk;
  }

  Report EmptyReport(bool is_enabled) const {
    if (!is_enabled) {
      return {.document = Value::Array(),
              .table = "Tiering isn't enabled in this cluster.\n",
              .next = "catamaran tier enable --dry-run"};
    }
    const std::string name = Printable(topic_);
    return {.document = Value::Array(),
            .table = name.empty()
                         ? "Tiering is enabled, but no topic that you can describe is tiered.\n"
                         : Cat("Topic ", name, " isn't tiered.\n"),
            .next = Cat("catamaran topic alter ", name.empty() ? "TOPIC" : name,
                        " --set remote.storage.enable=true")};
  }

  // `report` has only this topic.
  void ShowPartitions(const v1::TieredTopic& topic, Report* report) {
    const std::vector<v1::TieredPartition> all(topic.partitions().begin(),
                                               topic.partitions().end());
    for (const v1::TieredPartition& each : all) AddProblem(each.usage(), Cat(each.partition()));
    const Report partitions = Tabulate(all, PartitionRow);
    report->document.array()->front().Add("partitions", partitions.document);
    report->table = partitions.table;
    report->wide = Cat(partitions.wide, "\nFolder: ", Printable(topic.folder()), "\n");
  }

  // Empty also if the caller can't read the topic's settings.
  std::string WhyNoUploads() const {
    const auto topic = admin_->DescribeTopic(topic_);
    if (!topic.ok()) return "";
    std::map<std::string, bool> is_on;
    std::map<std::string, bool> is_own;
    for (const client::ConfigValue& each : topic->configs) {
      is_on[each.name] = absl::EqualsIgnoreCase(each.value, "true");
      is_own[each.name] = each.origin == client::ConfigOrigin::kTopic;
    }
    constexpr char kEnables[] = "remote.storage.enable";
    constexpr char kDeletes[] = "remote.log.delete.on.disable";
    if (is_own[kEnables] && !is_on[kEnables] && is_own[kDeletes] && is_on[kDeletes])
      return "Tiering has ended. The objects are deleted about a day later.\n";
    return is_on["remote.log.copy.disable"] ? "Uploads are paused by remote.log.copy.disable.\n"
                                            : "";
  }

  void AddProblem(const v1::TierUsage& usage, const std::string& name) {
    if (!usage.problem().empty()) names_by_problem_[usage.problem()].push_back(name);
  }

  static Row TopicRow(const v1::TieredTopic& topic) {
    Row row = WithUsage({Column("TOPIC", "topic", topic.topic())}, topic.usage());
    row.push_back(Column("FOLDER", "folder", topic.folder()).Wide());
    return row;
  }

  static Row PartitionRow(const v1::TieredPartition& partition) {
    return WithUsage({Column("PARTITION", "partition", partition.partition()),
                      Column("START", "start_offset", partition.start_offset()),
                      Column("LOCAL FROM", "local_start_offset", partition.local_start_offset()),
                      Column("UPLOADED TO", "uploaded_offset", partition.uploaded_offset())},
                     partition.usage());
  }

  static Row WithUsage(Row row, const v1::TierUsage& usage) {
    const std::string lag =
        usage.lag_ms() == 0 ? "0 s" : FormatDuration(std::chrono::milliseconds(usage.lag_ms()));
    row.insert(row.end(), {Bytes("BUCKET", "bucket_bytes", usage.bucket_bytes()),
                           Bytes("LOCAL", "local_bytes", usage.local_bytes()),
                           Column("BEHIND", "lag_ms", usage.lag_ms()).As(lag),
                           Bytes("PENDING", "pending_bytes", usage.pending_bytes()),
                           Field("problem", usage.problem())});
    return row;
  }

  std::string topic_;  // empty: all
  std::map<std::string, std::vector<std::string>> names_by_problem_;
};

template std::unique_ptr<Command> New<TierDescribe>();

}  // namespace catamaran::cli
