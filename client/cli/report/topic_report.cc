#include "client/cli/report/topic_report.h"

#include "client/cli/report/config_report.h"
#include "client/cli/report/setting_units.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::TopicDescription;

constexpr size_t kShortTopicIdCharacters = 8;

// Offsets aren't records: markers of transactions take some, and compaction leaves some unused.
Report PartitionsOf(const TopicWithOffsets& described, const TransactionsByProducer& transactions) {
  return Tabulate(described.topic.partitions, [&](const client::PartitionDescription& partition) {
    const auto i = static_cast<size_t>(partition.partition.value());
    const bool known = i < described.bounds.size() && described.bounds[i].has_value();
    const PartitionBounds bounds = known ? *described.bounds[i] : PartitionBounds();
    const auto if_known = [known](auto number) {
      return known ? std::optional(number) : std::nullopt;
    };
    const auto held = described.open_transactions.find(partition.partition);
    const auto open =
        held == described.open_transactions.end() ? std::nullopt : std::optional(held->second);
    const int64_t behind = open.has_value() ? bounds.end - open->first_offset : 0;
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
        Column("OFFSETS", if_known(bounds.end - bounds.start)),
        Column("BEHIND-TRANSACTION", if_known(behind)).If(!described.open_transactions.empty()),
        Field("behind_transactions", behind).If(known),
        Field("open_transaction", OpenTransactionDocument(open, transactions)).If(known)};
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

Report ReadersReport(const TopicReaders& readers) {
  return Tabulate(readers.all, [](const TopicReader& reader) {
    return Row{Column("READ-BY", "name", reader.name),
               Column("KIND", "kind", std::string(reader.is_queue ? "queue" : "group")),
               Column("MEMBERS", "member_count", reader.members),
               Column("UNFINISHED", "unfinished", reader.unfinished)};
  });
}

void AddReaderFields(const TopicReaders& readers, Value* document) {
  document->Add("readers", ReadersReport(readers).document);
  document->Add("dead_letters_of", readers.dead_letters_of);
  document->Add("readers_are_complete", readers.is_complete);
}

// "7d or 1GiB". Empty: no limit.
std::string RetentionLimits(const client::TopicRetention& retention, std::string_view size_suffix) {
  const auto quantity = [](const char* setting, int64_t number, const char* zero) {
    return number == 0 ? zero : WithUnit(setting, Cat(number));
  };
  std::vector<std::string> limits;
  if (retention.age_ms >= 0 && retention.age_ms < INT64_MAX)
    limits.push_back(quantity("retention.ms", retention.age_ms, "0ms"));
  if (retention.partition_bytes >= 0 && retention.partition_bytes < INT64_MAX)
    limits.push_back(
        Cat(quantity("retention.bytes", retention.partition_bytes, "0B"), size_suffix));
  return Join(limits, " or ");
}

// "7d or 1GiB/partition, compacted, protected".
std::string RetentionCell(const std::optional<client::TopicRetention>& retention) {
  if (!retention.has_value()) return "";
  std::vector<std::string> parts;
  if (std::string limits = RetentionLimits(*retention, "/partition"); !limits.empty())
    parts.push_back(std::move(limits));
  if (retention->is_compacted) parts.emplace_back("compacted");
  if (parts.empty()) parts.emplace_back("no limit");
  if (retention->is_protected) parts.emplace_back("protected");
  return Join(parts, ", ");
}

Value RetentionDocument(const client::TopicRetention& retention) {
  return Members({{"age_ms", retention.age_ms},
                  {"partition_bytes", retention.partition_bytes},
                  {"is_compacted", retention.is_compacted},
                  {"is_protected", retention.is_protected}});
}

Row RetentionItems(const client::TopicRetention& retention) {
  const std::string limits = RetentionLimits(retention, " in a partition");
  return {Column("Retention", limits.empty() ? "no limit" : "records are deleted after " + limits),
          Column("Compacted",
                 std::string(retention.is_compacted ? "yes, only the last record of each key stays"
                                                    : "no")),
          Column("Protected", std::string(retention.is_protected ? "yes" : "no"))};
}

Row TopicRow(const TopicWithOffsets& described, const TransactionsByProducer& transactions = {}) {
  const TopicDescription& topic = described.topic;
  const std::string id = topic.topic_id.uuid.ToString();
  return {Column("NAME", "name", topic.name),
          Field("topic_id", id),
          Field("partitions", PartitionsOf(described, transactions).document),
          Column("PARTITIONS", std::ssize(topic.partitions)),
          Column("REPLICAS", ReplicationFactorOf(topic)),
          Field("configs", SettingsOf(topic.configs).document).If(!topic.configs.empty()),
          Column("VERSION", "version", topic.version).Wide(),
          Field("internal", topic.internal),
          Column("INTERNAL", TextOf(topic.internal)).Wide(),
          Column("ID", ShortId(topic.topic_id)).AsWide(id),
          Field("retention", RetentionDocument(topic.retention.value_or(client::TopicRetention())))
              .If(topic.retention.has_value())};
}

// From the replicas on the brokers that have answered. nullopt: none has.
struct TopicSize {
  std::optional<int64_t> one_copy;  // the largest replica of each partition
  std::optional<int64_t> on_disk;   // all replicas
  bool has_all_partitions = true;
  bool has_all_replicas = true;
};

TopicSize SizeOf(const TopicDescription& topic,
                 const std::map<BrokerId, client::ReplicaSizes>& sizes) {
  TopicSize total;
  for (const client::PartitionDescription& partition : topic.partitions) {
    std::optional<int64_t> largest;
    for (BrokerId broker : partition.replicas) {
      const auto held = sizes.find(broker);
      total.has_all_replicas &= held != sizes.end();
      if (held == sizes.end()) continue;
      const auto size = held->second.find({topic.name, partition.partition});
      const int64_t bytes = size == held->second.end() ? 0 : size->second;
      total.on_disk = total.on_disk.value_or(0) + bytes;
      largest = std::max(largest.value_or(0), bytes);
    }
    total.has_all_partitions &= largest.has_value();
    if (largest.has_value()) total.one_copy = total.one_copy.value_or(0) + *largest;
  }
  return total;
}

Cell AtLeast(Cell cell, bool is_exact) {
  if (!is_exact && !cell.text.empty()) cell.text.insert(0, ">=");
  return cell;
}

// Only the wide form has the settings that are defaults.
Report DescribeTopic(const TopicWithOffsets& described,
                     const TransactionsByProducer& transactions) {
  const TopicDescription& topic = described.topic;
  Row items = {Column("Topic", topic.name), Column("Id", topic.topic_id.uuid.ToString()),
               Column("Version", topic.version), Column("Partitions", std::ssize(topic.partitions)),
               Column("Replication", ReplicationFactorOf(topic))};
  if (topic.retention.has_value()) {
    for (Cell& item : RetentionItems(*topic.retention)) items.push_back(std::move(item));
  }
  Report report = Itemize(items);
  report.document = DocumentOf(TopicRow(described, transactions));
  AddReaderFields(described.readers, &report.document);
  report.Append(PartitionsOf(described, transactions));
  HeldPartitions held;
  for (const auto& [index, open] : described.open_transactions)
    held.emplace_back(Cat(topic.name, "-", index.value()), open);
  if (!held.empty()) report.Append({.table = OpenTransactionsText(held, transactions)});
  if (!described.readers.all.empty()) report.Append(ReadersReport(described.readers));
  if (const auto& queues = described.readers.dead_letters_of; !queues.empty())
    report.Append({.table = Cat("Dead letters of: ", Printable(Join(queues, ", ")), "\n")});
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

std::string ShortId(const TopicId& id) {
  return id.uuid.ToString().substr(0, kShortTopicIdCharacters);
}

int64_t ReplicationFactorOf(const TopicDescription& topic) {
  return topic.partitions.empty() ? 0 : std::ssize(topic.partitions[0].replicas);
}

Report ListReport(const std::vector<TopicDescription>& topics,
                  const std::map<BrokerId, client::ReplicaSizes>& sizes) {
  Report report = Tabulate(topics, [&](const TopicDescription& topic) {
    const TopicSize size = SizeOf(topic, sizes);
    Row row = TopicRow({topic});
    row.push_back(
        AtLeast(Bytes("SIZE", "copy_size_bytes", size.one_copy), size.has_all_partitions));
    row.push_back(
        AtLeast(Bytes("ON-DISK", "size_bytes", size.on_disk), size.has_all_replicas).Wide());
    row.push_back(Field("size_is_complete", size.has_all_replicas));
    row.push_back(Column("RETENTION", RetentionCell(topic.retention)));
    return row;
  });
  if (topics.empty()) report.next = "catamaran topic create NAME --partitions 3";
  return Within("topics", std::move(report));
}

Report DescribeReport(const std::vector<TopicWithOffsets>& topics,
                      const TransactionsByProducer& transactions) {
  std::vector<Report> reports;
  for (const TopicWithOffsets& topic : topics)
    reports.push_back(DescribeTopic(topic, transactions));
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
    if (outcome.readers.has_value()) AddReaderFields(*outcome.readers, &document);
    document.Add("outcome", outcome.outcome);
    if (!outcome.tier_folder.empty()) document.Add("tier_folder", outcome.tier_folder);
    for (const auto& [name, value] : outcome.fields) document.Add(name, value);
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
