#include "client/cli/report/topic_report.h"

#include "client/cli/report/config_report.h"
#include "client/cli/report/setting_units.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::TopicDescription;

constexpr size_t kShortTopicIdCharacters = 8;

Report PartitionsOf(const TopicWithOffsets& described) {
  // Compaction removes records and leaves their offsets unused.
  const char* counted = HasPolicy(described.topic, "compact") ? "OFFSETS" : "RECORDS";
  return Tabulate(described.topic.partitions, [&](const client::PartitionDescription& partition) {
    const auto i = static_cast<size_t>(partition.partition.value());
    const bool known = i < described.bounds.size() && described.bounds[i].has_value();
    const PartitionBounds bounds = known ? *described.bounds[i] : PartitionBounds();
    const auto if_known = [known](auto number) {
      return known ? std::optional(number) : std::nullopt;
    };
    return Row{
        Column("PARTITION", "partition", partition.partition),
        Leader(partition.leader),
        Column("EPOCH", "leader_epoch", partition.leader_epoch).Wide(),
        Column("REPLICAS", "replicas", partition.replicas),
        Column("IN-SYNC", "in_sync_replicas", partition.in_sync_replicas),
        Field("eligible_leader_replicas", partition.eligible_leader_replicas),
        Field("target_replicas", partition.target_replicas).If(!partition.target_replicas.empty()),
        Column("START", known ? "log_start_offset" : "", if_known(bounds.start)),
        Column("END", known ? "high_watermark" : "", if_known(bounds.end)),
        Column(counted, if_known(bounds.end - bounds.start))};
  });
}

Report SettingsOf(const std::vector<client::ConfigValue>& configs) {
  const bool has_units = HasUnits(configs);
  return Tabulate(configs, [&](const client::ConfigValue& config) {
    return Row{Column("SETTING", "name", config.name), Column("VALUE", "value", config.value),
               Column("FROM", "origin", OriginName(config.origin)),
               Field("note", config.note).If(!config.note.empty()),
               Column("WITH-UNIT", WithUnit(config.name, config.value)).If(has_units)};
  });
}

Row TopicRow(const TopicWithOffsets& described) {
  const TopicDescription& topic = described.topic;
  const std::string id = topic.topic_id.uuid.ToString();
  return {Column("NAME", "name", topic.name),
          Field("topic_id", id),
          Field("partitions", PartitionsOf(described).document),
          Column("PARTITIONS", std::ssize(topic.partitions)),
          Column("REPLICAS", ReplicationFactorOf(topic)),
          Field("configs", SettingsOf(topic.configs).document).If(!topic.configs.empty()),
          Column("VERSION", "version", topic.version).Wide(),
          Field("internal", topic.internal),
          Column("INTERNAL", TextOf(topic.internal)).Wide(),
          Column("ID", id.substr(0, kShortTopicIdCharacters)).AsWide(id)};
}

// The bytes of the replicas on the brokers in `sizes`, and whether those are all replicas.
std::pair<std::optional<int64_t>, bool> SizeOf(
    const TopicDescription& topic, const std::map<BrokerId, client::ReplicaSizes>& sizes) {
  std::optional<int64_t> bytes;
  bool complete = true;
  for (const client::PartitionDescription& partition : topic.partitions) {
    for (BrokerId broker : partition.replicas) {
      const auto held = sizes.find(broker);
      complete &= held != sizes.end();
      if (held == sizes.end()) continue;
      const auto size = held->second.find({topic.name, partition.partition});
      bytes = bytes.value_or(0) + (size == held->second.end() ? 0 : size->second);
    }
  }
  return {bytes, complete};
}

// Only the wide form has the settings that are defaults.
Report DescribeTopic(const TopicWithOffsets& described) {
  const TopicDescription& topic = described.topic;
  Report report =
      Itemize({Column("Topic", topic.name), Column("Id", topic.topic_id.uuid.ToString()),
               Column("Version", topic.version), Column("Partitions", std::ssize(topic.partitions)),
               Column("Replication", ReplicationFactorOf(topic))});
  report.document = DocumentOf(TopicRow(described));
  report.Append(PartitionsOf(described));
  std::vector<client::ConfigValue> own = topic.configs;
  std::erase_if(own,
                [](const auto& config) { return config.origin == client::ConfigOrigin::kDefault; });
  report.Append({.table = own.empty() ? "All settings have their defaults; -o wide shows them.\n"
                                      : SettingsOf(own).table,
                 .wide = SettingsOf(topic.configs).wide});
  return report;
}

}  // namespace

bool HasPolicy(const TopicDescription& topic, std::string_view policy) {
  return std::any_of(topic.configs.begin(), topic.configs.end(), [&](const auto& config) {
    return config.name == "cleanup.policy" && config.value.find(policy) != std::string::npos;
  });
}

bool RequiresSchema(const TopicDescription& topic, std::string_view side) {
  return std::any_of(topic.configs.begin(), topic.configs.end(), [&](const auto& config) {
    return (config.name == Cat("schema.validation.", side) && config.value != "off") ||
           (config.name == Cat("confluent.", side, ".schema.validation") && config.value == "true");
  });
}

std::string SubjectFor(const TopicDescription& topic, std::string_view side) {
  std::string subject = Cat(topic.name, "-", side);
  // They are sorted by name, so schema.strategy wins over Confluent's name for it.
  for (const auto& config : topic.configs) {
    if (config.name != Cat("schema.strategy.", side) &&
        config.name != Cat("confluent.", side, ".subject.name.strategy")) {
      continue;
    }
    const std::string& strategy = config.value;
    if (strategy == "record" || strategy.ends_with(".RecordNameStrategy")) subject = "RECORD_NAME";
    if (strategy == "topic_record" || strategy.ends_with(".TopicRecordNameStrategy")) {
      subject = Cat(topic.name, "-RECORD_NAME");
    }
  }
  return subject;
}

int64_t ReplicationFactorOf(const TopicDescription& topic) {
  return topic.partitions.empty() ? 0 : std::ssize(topic.partitions[0].replicas);
}

Report ListReport(const std::vector<TopicDescription>& topics,
                  const std::map<BrokerId, client::ReplicaSizes>& sizes) {
  Report report = Tabulate(topics, [&](const TopicDescription& topic) {
    const auto [bytes, complete] = SizeOf(topic, sizes);
    Row row = TopicRow({topic});
    row.push_back(Bytes("SIZE", "size_bytes", bytes));
    if (bytes.has_value() && !complete) row.back().text.insert(0, ">=");
    row.push_back(Field("size_is_complete", complete));
    return row;
  });
  if (topics.empty()) report.next = "catamaran topic create NAME --partitions 3";
  return Within("topics", std::move(report));
}

Report DescribeReport(const std::vector<TopicWithOffsets>& topics) {
  std::vector<Report> reports;
  for (const TopicWithOffsets& topic : topics) reports.push_back(DescribeTopic(topic));
  return Within("topics", Concatenate(reports));
}

Report ChangeReport(const TopicDescription& topic, const std::string& sentence) {
  return {DocumentOf(TopicRow({topic})),
          {topic.name},
          sentence + "\n",
          "",
          Cat("catamaran topic describe ", topic.name)};
}

Report OutcomeReport(const std::vector<TopicOutcome>& outcomes, const std::string& next) {
  Report report;
  Value::Array documents;
  for (const TopicOutcome& outcome : outcomes) {
    Value document = Members({{"name", outcome.name}});
    if (outcome.topic.has_value()) document = DocumentOf(TopicRow({*outcome.topic}));
    document.Add("outcome", outcome.outcome);
    if (!outcome.status.ok()) {
      Failure failure = DescribeFailure(outcome.status);
      document.Add("error", Members({{"code", failure.code},
                                     {"reason", failure.reason},
                                     {"message", failure.message}}));
    } else {
      report.names.push_back(outcome.name);
      report.table += outcome.sentence + "\n";
      report.next = next;
    }
    documents.push_back(std::move(document));
  }
  report.document = Members({{"topics", std::move(documents)}});
  return report;
}

}  // namespace catamaran::cli
