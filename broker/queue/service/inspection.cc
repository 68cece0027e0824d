#include "broker/queue/service/inspection.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/queue/service/queues.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kHeldUpAfterMs = 60'000;
constexpr int64_t kFallenBehindAfterMs = 15 * 60'000;

std::string WhyHeldUp(const InspectedQueue& queue, const QueueTotals& totals) {
  for (const InspectedPartition& partition : queue.partitions) {
    if (!partition.report.ok()) continue;
    const QueueReport& report = *partition.report;
    if (report.unstable_age_ms >= kHeldUpAfterMs) {
      return Cat(
          "Records of ", partition.topic, "-", partition.id.partition.value(),
          " wait behind a transaction of producer ", report.unstable_producer.value(),
          ", which has been open for ", report.unstable_age_ms / 60'000,
          partition.is_mirrored
              ? " min. The topic follows a mirror, so the transaction must end at the source."
              : " min. 'catamaran transaction list' shows it, and 'catamaran transaction "
                "abort' discards its records.");
    }
    // Records that can't be read have no known age.
    const bool is_unreadable = ReasonOf(report.limit) == Reason::kLeaderUnknown;
    if (is_unreadable || (!report.limit.ok() && report.counts.oldest_age_ms >= kHeldUpAfterMs)) {
      return std::string(FromAbsl(report.limit.message()));
    }
  }
  const QueueCounts& counts = totals.counts;
  if (counts.waiting == 0 || counts.oldest_age_ms < kHeldUpAfterMs) return "";
  if (totals.workers == 0 && queue.description.outline.member_count == 0 && counts.locked == 0 &&
      counts.accepted_last_minute == 0) {
    if (absl::c_all_of(queue.partitions, std::mem_fn(&InspectedPartition::is_mirrored))) return "";
    return "Records wait, and the queue has no worker. Start one, or delete the queue if it isn't "
           "used any more.";
  }
  for (const InspectedPartition& partition : queue.partitions) {
    if (!partition.report.ok()) continue;
    const QueueCounts& part = partition.report->counts;
    // An old record in a long job or backoff is no backlog. More than a minute's work is.
    const int64_t begun = part.locked + part.delayed + part.accepted_last_minute;
    if (part.oldest_age_ms < kFallenBehindAfterMs ||
        part.waiting - part.behind_transactions <= begun)
      continue;
    return Cat("Records wait for the workers, and the oldest unfinished one is ",
               counts.oldest_age_ms / 60'000,
               " min old. Check the workers, or start more of them.");
  }
  return "";
}

// Sentences, or nothing.
std::string WhatWasDeleted(const InspectedQueue& queue) {
  int64_t deleted = 0;
  std::set<std::string> topics;
  for (const InspectedPartition& partition : queue.partitions) {
    if (!partition.report.ok() || !partition.report->has_recent_deletion) continue;
    deleted += partition.report->counts.deleted;
    topics.insert(partition.topic);
  }
  if (topics.empty()) return "";
  return Cat("Retention, compaction or a deletion has taken up to ", deleted,
             deleted == 1 ? " record" : " records", " of topic '", *topics.begin(),
             topics.size() > 1 ? "' and others" : "'",
             " before the queue had finished them. Produce those jobs again, and check the "
             "topic's retention.ms, retention.bytes and cleanup.policy. This warning ends ",
             kLossNamedFor / std::chrono::hours(1), " hours after the last such loss.");
}

int64_t StateEpochIn(const QueueOutline& queue, const TopicPartitionId& partition) {
  const auto it = queue.state_epochs.find(partition);
  return it == queue.state_epochs.end() ? 0 : it->second;
}

}  // namespace

QueueTotals TotalsOf(const InspectedQueue& queue) {
  QueueTotals totals;
  QueueCounts& sum = totals.counts;
  for (const InspectedPartition& partition : queue.partitions) {
    totals.error.Update(partition.report.status());
    if (!partition.report.ok()) continue;
    totals.dead_letter_error.Update(partition.report->dead_letter_error);
    const QueueCounts& counts = partition.report->counts;
    sum.waiting += counts.waiting;
    sum.locked += counts.locked;
    sum.delayed += counts.delayed;
    sum.dying += counts.dying;
    sum.dead += counts.dead;
    sum.deleted += counts.deleted;
    sum.oldest_age_ms = std::max(sum.oldest_age_ms, counts.oldest_age_ms);
    sum.behind_transactions += counts.behind_transactions;
    sum.accepted_last_minute += counts.accepted_last_minute;
    sum.failed_last_minute += counts.failed_last_minute;
    sum.died_last_minute += counts.died_last_minute;
    sum.scheduled += counts.scheduled;
    if (counts.next_due_ms > 0 && (sum.next_due_ms == 0 || counts.next_due_ms < sum.next_due_ms))
      sum.next_due_ms = counts.next_due_ms;
    sum.longest_wait_ms = std::max(sum.longest_wait_ms, counts.longest_wait_ms);
    sum.dropped_expired += counts.dropped_expired;
    sum.dropped_invalid += counts.dropped_invalid;
    if (totals.jobs_at_risk.empty()) totals.jobs_at_risk = partition.report->jobs_at_risk;
  }
  if (queue.workers.has_value()) {
    totals.workers = queue.workers->streams + static_cast<int32_t>(queue.workers->pullers.size());
  }
  if (const std::string deleted = WhatWasDeleted(queue); !deleted.empty())
    totals.jobs_at_risk = Cat(deleted, totals.jobs_at_risk.empty() ? "" : " ", totals.jobs_at_risk);
  totals.held_up = WhyHeldUp(queue, totals);
  return totals;
}

std::vector<InspectedPartition> PartitionsToInspect(const ServiceContext& context,
                                                    const Caller& caller,
                                                    const QueueOutline& queue) {
  const metadata::ImageRef image = context.metadata->image();
  std::map<std::string, metadata::TopicRef> topics;
  const auto add = [&](const metadata::TopicRef& topic) {
    if (topic == nullptr) return;
    if (!context.authorizer->May(caller, Operation::kDescribe, TopicNamed(topic->name))) return;
    topics[topic->name] = topic;
  };
  for (const TopicId& id : queue.topics) add(image->FindNamedTopic(id));
  const metadata::QueueConfig config =
      metadata::EffectiveQueueConfig(image->configs().OfGroup(queue.name).values);
  for (const std::string& name : config.topics) add(image->FindTopic(name));
  std::vector<InspectedPartition> partitions;
  for (const auto& [name, topic] : topics) {
    for (int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
      partitions.push_back({name,
                            {topic->id, PartitionIndex(i)},
                            QueueReport(),
                            topic->mirror && topic->mirror->follows()});
    }
  }
  return partitions;
}

void AskLeaders(const ServiceContext& context, std::vector<InspectedQueue> queues,
                QueueInspection model, absl::AnyInvocable<void(std::vector<InspectedQueue>)> done) {
  std::vector<QueueInspection> inspections;
  WorkersQuestion question = {.lists = queues.size() == 1};
  for (const InspectedQueue& queue : queues) {
    model.queue = queue.description.outline.name;
    question.queues.push_back(model.queue);
    for (const InspectedPartition& partition : queue.partitions) {
      model.partition = partition.id;
      model.state_epoch = StateEpochIn(queue.description.outline, partition.id);
      inspections.push_back(model);
    }
  }
  if (inspections.empty()) return done(std::move(queues));
  using Inspected = std::vector<InspectedQueue>;
  const auto join = Join<Inspected>::Of(2, std::move(queues), std::move(done));
  context.queues->Inspect(std::move(inspections), [join](QueueReports reports) {
    join->Add([&](Inspected& all) {
      auto report = reports.begin();
      for (InspectedQueue& queue : all) {
        for (InspectedPartition& one : queue.partitions) one.report = std::move(*report++);
      }
    });
  });
  context.queues->ListWorkers(question, [join](std::vector<QueueWorkers> workers) {
    join->Add([&](Inspected& all) {
      for (size_t i = 0; i < workers.size(); ++i) all[i].workers = std::move(workers[i]);
    });
  });
}

void TellLeaders(const ServiceContext& context, QueueOutline queue, const PartitionSet& reset,
                 const PartitionSet& removed, Reply<QueueOutline> reply) {
  std::vector<QueueInspection> inspections;
  for (const TopicPartitionId& partition : removed) {
    inspections.push_back({queue.name, partition, kRemovedState});
  }
  for (const TopicPartitionId& partition : reset) {
    const int64_t epoch = StateEpochIn(queue, partition);
    inspections.push_back({queue.name, partition, epoch == 0 ? kRemovedState : epoch});
  }
  if (inspections.empty()) return reply(std::move(queue));
  context.queues->Inspect(std::move(inspections),
                          [queue = std::move(queue), reply = std::move(reply)](
                              const QueueReports&) mutable { reply(std::move(queue)); });
}

}  // namespace catamaran::broker
