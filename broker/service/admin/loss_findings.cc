#include "broker/service/admin/loss_findings.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/text.h"
#include "broker/coordinator/transaction_coordinators.h"
#include "broker/replica/driver/topic_catalog.h"
#include "broker/service/admin/partition_findings.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/table_rules.h"
#include "metadata/image/topic_places.h"

namespace catamaran::broker {
namespace {

constexpr size_t kLossesNamedMax = 10;

std::string Enumerated(const std::vector<std::string>& items) {
  std::string text;
  for (size_t i = 0; i < std::min(items.size(), kLossesNamedMax); ++i) {
    text += Cat(i == 0 ? "" : "; ", items[i]);
  }
  if (items.size() > kLossesNamedMax)
    text += Cat("; and ", items.size() - kLossesNamedMax, " more");
  return text;
}

std::string OffsetsOf(std::string_view partition, Offset from, Offset to) {
  if (to - from == 1) return Cat(partition, ", offset ", from.value());
  return Cat(partition, ", offsets ", from.value(), " to ", to.value() - 1);
}

bool IsCompacted(const metadata::MetadataImage& image, const metadata::TopicState& topic) {
  const metadata::TopicDefaults defaults = metadata::WithClusterDefaults(image.configs(), {});
  return metadata::EffectiveTopicConfig(topic.configs, defaults).compact;
}

// How readers get past damage that ends before `next`, and what that costs.
std::string WayPast(const metadata::MetadataImage& image, const metadata::TopicState& topic,
                    PartitionIndex partition, Offset next) {
  const std::string where = Cat(topic.name, " --partition ", partition.value());
  if (topic.name == kTransactionsTopic) {
    return Cat(
        "The writers and transactional ids that are stored there have stopped. 'catamaran "
        "topic delete-records ",
        where, " --before ", next.value(),
        "' lets them continue without what was stored up to the damage. Writers can lose "
        "their sequence number and state, and a transaction that was ending can be aborted "
        "in some of its partitions.");
  }
  if (topic.internal) {
    return Cat("The groups that are stored there have stopped. 'catamaran topic delete-records ",
               where, " --before ", next.value(),
               "' lets them continue without the offsets that they committed up to the damage. "
               "Set those with 'catamaran group reset-offsets' before you start their consumers.");
  }
  if (metadata::IsTiered(topic)) {
    return Cat(
        "Check whether the disk is failing. If the bucket has these records, consumers get them "
        "from there. Otherwise uploads wait, and 'catamaran tier repair ",
        where, "' names the lost offsets. With --accept-loss, it gives up only those.");
  }
  const std::string skip =
      Cat("Check whether the disk is failing. To let a group continue after these records, stop it "
          "and run 'catamaran group reset-offsets GROUP --topic ",
          where, " --to-offset ", next.value(),
          "'. This finding lasts until they are repaired or deleted");
  if (metadata::IsProtected(topic.configs))
    return Cat(skip, ". The topic is protected, so only its retention or compaction deletes them.");
  if (metadata::IsWriteTable(topic))
    return Cat(skip,
               ". The topic has table=write, so it can't load until then, and refuses "
               "delete-records. Restore it from a backup, or set table=read to delete them.");
  return Cat(skip, ": 'catamaran topic delete-records ", where, " --before ", next.value(),
             "' deletes them and all earlier ones",
             IsCompacted(image, topic) ? ", including the current values of their keys" : "",
             ". With --dry-run, it says how many those are.");
}

// What to do about damage that ends before `next`. Steps that might lose nothing come first.
std::string AdviceForDamage(const metadata::MetadataImage& image, const metadata::TopicState& topic,
                            const TopicPartitionId& id, Offset next) {
  std::string text;
  const metadata::PartitionState* state = image.FindPartition(id);
  if (IsCompacted(image, topic) && state != nullptr && state->replicas.size() > 1) {
    text =
        "The topic is compacted, so another damaged replica might still have these records. Save "
        "the directories of the partition on all brokers before you delete any. ";
  }
  const std::string way_past = WayPast(image, topic, id.partition, next);
  const bool follows = topic.mirror && topic.mirror->follows() && !topic.mirror->is_restore();
  if (!follows || metadata::IsProtected(topic.configs)) return Cat(text, way_past);
  const std::string copy_again =
      Cat("If the source still has all its records, delete the topic here, and the mirror copies "
          "it again. 'catamaran topic delete ",
          topic.name, " --dry-run' says how many records that erases.");
  if (metadata::IsTiered(topic)) {
    return Cat(
        text, way_past,
        " If it names lost offsets, there is another way, since the topic follows a mirror. ",
        copy_again);
  }
  return Cat(text, "The topic follows a mirror. ", copy_again, " ", way_past);
}

std::set<BrokerId> FencedReplicas(const TopicPartitionId& id,
                                  const metadata::MetadataImage& image) {
  std::set<BrokerId> fenced;
  const metadata::PartitionState* state = image.FindPartition(id);
  for (BrokerId replica : state != nullptr ? state->replicas : metadata::BrokerList()) {
    const auto broker = image.brokers().find(replica);
    if (broker != image.brokers().end() && broker->second.fenced) fenced.insert(replica);
  }
  return fenced;
}

void AddUnreadable(const Losses::View& losses, const metadata::MetadataImage& image, BrokerId self,
                   StorageTrouble* trouble) {
  HealthFinding finding;
  std::vector<std::string> items;
  for (const auto& [id, unreadable] : losses.unreadable) {
    const metadata::TopicRef topic = image.FindTopic(id.topic);
    if (topic == nullptr) continue;
    const std::string name =
        Cat(PartitionName(topic->name, id.partition), topic->deletion ? " (in the trash)" : "");
    const auto& range = unreadable.range;
    items.push_back(range ? OffsetsOf(name, range->from, range->to)
                          : Cat(name, " (", Shown(FromAbsl(unreadable.cause.message())), ")"));
    std::set<BrokerId> awaited(unreadable.awaited.begin(), unreadable.awaited.end());
    if (!awaited.empty()) {
      items.back() +=
          Cat(" (it takes no writes until it has asked ", NamesOf(awaited), " for them)");
    } else if (awaited = FencedReplicas(id, image); range && !awaited.empty()) {
      items.back() += Cat(" (not running, and not asked yet: ", NamesOf(awaited), ")");
    }
    if (range && !awaited.empty()) {
      finding.action =
          "Start the brokers that are named: their replicas might have these records. If the disk "
          "of one is lost, start it with an empty data directory. If one is running, its log says "
          "why it can't read its replica: repair that, or stop it and move the directory of the "
          "partition out of its data directory.";
    }
    if (topic->deletion && finding.action.empty()) {
      finding.action =
          Cat("To read the other records, undelete the topic.", metadata::AdviceIfInTrash(*topic));
    }
    if (range && finding.action.empty()) {
      finding.action = AdviceForDamage(image, *topic, id, range->to);
    }
  }
  if (items.empty()) return;
  if (finding.action.empty()) {
    finding.action =
        "No other replica can take over. Fix the disk or restore the partition's directory, and "
        "restart the broker. To give up only this partition, stop the broker, move that directory "
        "out of the data directory, and start the broker. The finding partition_lost then says "
        "what is missing.";
  }
  finding.message = Cat("Damaged on broker ", self.value(), ": ", Enumerated(items), ".");
  finding.count = std::ssize(items);
  trouble->losses[HealthKind::kRecordsUnreadable][self] = finding;
}

void AddMissing(const Losses::View& losses, const metadata::MetadataImage& image, BrokerId self,
                StorageTrouble* trouble) {
  if (!losses.has_metadata_aside && losses.aside.empty()) return;
  std::vector<std::pair<bool, std::string>> missing;  // users' topics first
  bool is_critical = losses.has_metadata_aside;
  for (const auto& [id, kept] : losses.aside) {
    const storage::AsideLog& log = kept.log;
    const metadata::TopicRef topic = image.FindTopic(id.topic);
    const Offset from = kept.missing_from.value_or(log.start);
    is_critical |= kept.might_be_missing();
    if (log.damage.ok() && from >= log.end) continue;
    std::string text = log.damage.ok() ? OffsetsOf(log.name, from, log.end) : log.name;
    if (topic == nullptr) {
      text += " (the cluster doesn't have this topic)";
    } else if (!log.damage.ok()) {
      text += " (damaged or contradicting batches, which the cluster might have)";
    } else if (!kept.missing_from.has_value()) {
      text += " (not compared yet)";
    }
    missing.emplace_back(topic != nullptr && topic->internal, std::move(text));
  }
  std::sort(missing.begin(), missing.end());
  std::vector<std::string> items;
  if (losses.has_metadata_aside)
    items.push_back("changes of the metadata, such as topics and settings");
  for (auto& [internal, text] : missing) items.push_back(std::move(text));
  if (items.empty()) items.push_back("records that the partitions have deleted since");
  HealthFinding& finding = trouble->losses[HealthKind::kCommittedDataMissing][self];
  finding.count = std::ssize(missing);
  if (!is_critical) {
    finding.severity = HealthSeverity::kWarning;
    finding.message = Cat("Broker ", self.value(), " has set aside ", Enumerated(items),
                          ". The partitions lack no record that is known to be committed.");
    finding.action =
        "If this broker's files were damaged, check its disk. On its machine, 'catamarand aside "
        "list DATA_DIRECTORY' shows what was kept, and 'catamarand inspect-log' reads it. Then run "
        "'catamarand aside confirm DATA_DIRECTORY'.";
    return;
  }
  finding.message =
      Cat("Broker ", self.value(),
          " has set aside committed data that the cluster lacks: ", Enumerated(items), ".");
  finding.action =
      "Another broker has lost data or runs on an older copy of its directory, a mirror was "
      "rewound, or this broker's files were damaged. On the broker's "
      "machine, 'catamarand aside list DATA_DIRECTORY' shows what was kept, and 'catamarand aside "
      "read' prints its records. 'catamarand inspect-log' reads a damaged or contradicting log. "
      "Records that you write again follow the newer ones, so in a compacted topic they replace "
      "newer values. "
      "Then confirm the loss with 'catamarand aside confirm "
      "DATA_DIRECTORY'.";
}

}  // namespace

void AddLosses(const Losses::View& losses, const metadata::MetadataImage& image, BrokerId self,
               StorageTrouble* trouble) {
  AddUnreadable(losses, image, self, trouble);
  AddMissing(losses, image, self, trouble);
}

void AddStuckDeadLetters(const std::vector<QueueWatch::Sample>& queues, BrokerId self,
                         StorageTrouble* trouble) {
  std::vector<std::string> names;
  absl::Status first;
  for (const QueueWatch::Sample& sample : queues) {
    if (sample.dead_letter_error.ok()) continue;
    names.push_back(Cat("'", sample.queue, "'"));
    first.Update(sample.dead_letter_error);
  }
  if (names.empty()) return;
  HealthFinding& finding = trouble->losses[HealthKind::kDeadLettersStuck][self];
  finding.severity = HealthSeverity::kWarning;
  finding.message = Cat("Dead letters can't be written for queue ", Enumerated(names), ". ",
                        names.size() > 1 ? "The first error: " : "", FromAbsl(first.message()));
  finding.action =
      "'catamaran queue describe QUEUE' shows the error of each partition. Fix its cause, or name "
      "another topic in the queue's setting errors.deadletterqueue.topic.name. No record is lost, "
      "but a partition with 10,000 unwritten dead letters delivers nothing.";
  finding.count = std::ssize(names);
}

}  // namespace catamaran::broker
