#include "broker/service/admin/work_findings.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "broker/service/admin/partition_findings.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kQueuesNamedMax = 3;  // by each broker

// `sentences_of` says what is wrong with a queue, or nothing. The highest `weight` comes first.
template <class SentencesOf>
HealthFinding FindingOfQueues(std::vector<QueueWatch::Sample> queues, int64_t QueueCounts::*weight,
                              const SentencesOf& sentences_of, const char* action) {
  std::stable_sort(queues.begin(), queues.end(), [weight](const auto& a, const auto& b) {
    return a.counts.*weight > b.counts.*weight;
  });
  HealthFinding finding = {.severity = HealthSeverity::kWarning, .action = action};
  for (const QueueWatch::Sample& queue : queues) {
    const std::string sentences = sentences_of(queue);
    if (sentences.empty() || ++finding.count > kQueuesNamedMax) continue;
    finding.message += Cat(finding.message.empty() ? "" : " ", sentences);
  }
  if (finding.count > kQueuesNamedMax) {
    finding.message +=
        Cat(" This also concerns ", Plural(finding.count - kQueuesNamedMax, "other queue"), ".");
  }
  return finding;
}

std::string HeldUpSentences(const QueueWatch::Sample& queue) {
  if (queue.held_up.empty()) return "";
  return Cat("Queue '", Shown(queue.queue), "' is held up. ", queue.held_up);
}

std::string JobsAtRiskSentences(const QueueWatch::Sample& queue) {
  if (queue.jobs_at_risk.empty()) return "";
  return Cat("Queue '", Shown(queue.queue), "' has jobs at risk. ", queue.jobs_at_risk);
}

std::string DeadRecordsSentence(const QueueWatch::Sample& queue) {
  if (queue.counts.dead == 0) return "";
  return Cat("Queue '", Shown(queue.queue), "' has ", Plural(queue.counts.dead, "dead record"),
             ".");
}

std::string WaitingParticipantText(const Participant& participant,
                                   const metadata::MetadataImage& image) {
  const auto* const partition = std::get_if<TopicPartitionId>(&participant);
  if (partition == nullptr) {
    return Cat("the offsets of group '", Shown(std::get<std::string>(participant)), "'");
  }
  const metadata::TopicRef topic = image.FindTopic(partition->topic);
  if (topic == nullptr) return "the readers of a deleted topic";
  return Cat("the readers of ", topic->name, "-", partition->partition.value());
}

HealthFinding FindingOfTransactions(const OpenTransactionStats& stats,
                                    const metadata::MetadataImage& image) {
  if (stats.open_long == 0) return {};
  const int64_t minutes = stats.oldest_age / std::chrono::minutes(1);
  return {
      .severity = HealthSeverity::kWarning,
      .message = Cat("A transaction of producer id ", stats.oldest_producer.value(), ", open for ",
                     Plural(minutes, "minute"), ", holds up ",
                     WaitingParticipantText(stats.oldest_at, image), ".",
                     stats.open_long > 1 ? " Other partitions or groups wait, too." : ""),
      .action =
          "'catamaran transaction list -o wide' shows its id and timeout. If its producer has "
          "failed and won't resume it, end it with 'catamaran transaction abort ID', which "
          "discards all its records. 'catamaran transaction describe ID' shows their partitions.",
      .count = stats.open_long};
}

}  // namespace

void AddWorkFindings(const std::vector<QueueWatch::Sample>& queues,
                     const OpenTransactionStats& transactions, const metadata::MetadataImage& image,
                     BrokerId self, StorageTrouble* trouble) {
  const auto add = [&](HealthKind kind, HealthFinding finding) {
    if (finding.count > 0) trouble->losses[kind][self] = std::move(finding);
  };
  add(HealthKind::kQueueHeldUp,
      FindingOfQueues(queues, &QueueCounts::waiting, HeldUpSentences,
                      "'catamaran queue list' shows all queues, and 'catamaran queue describe "
                      "QUEUE' the workers and partitions of one."));
  add(HealthKind::kQueueHasDeadRecords,
      FindingOfQueues(
          queues, &QueueCounts::dead, DeadRecordsSentence,
          "'catamaran queue describe QUEUE' names the topic with their dead letters, "
          "if it has one. Fix the cause, and then run 'catamaran queue redrive QUEUE'. If they "
          "were rightly rejected, run 'catamaran queue discard QUEUE', after which "
          "they can't be redriven."));
  add(HealthKind::kJobsAtRisk, FindingOfQueues(queues, &QueueCounts::scheduled, JobsAtRiskSentences,
                                               "'catamaran queue describe QUEUE -o wide' shows the "
                                               "scheduled and the deleted jobs of each "
                                               "partition."));
  add(HealthKind::kTransactionOpenLong, FindingOfTransactions(transactions, image));
}

}  // namespace catamaran::broker
