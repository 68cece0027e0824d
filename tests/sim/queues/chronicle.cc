#include "tests/sim/queues/chronicle.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::sim::queues {
namespace {

constexpr size_t kPaddingBytesMax = 200;

std::string ToString(const Span& span) {
  const auto ms = [](MonotonicTime time) {
    return time == kNever ? "?" : absl::StrCat(time.since_start / std::chrono::milliseconds(1));
  };
  return absl::StrCat(ms(span.from), " to ", ms(span.to), " ms");
}

std::string ToString(const Settlement& settlement) {
  std::string text = v1::Settlement::Outcome_Name(settlement.verdict);
  if (settlement.duration.has_value()) {
    absl::StrAppend(&text, " for ", *settlement.duration / std::chrono::milliseconds(1), " ms");
  }
  return absl::StrCat(text, ", ", ToString(settlement.span),
                      settlement.is_refused ? ", refused" : "");
}

}  // namespace

std::string Partition::name() const { return absl::StrCat(topic->name, "-", index); }

std::string Job::reason() const { return absl::StrCat("reason ", number); }

void Chronicle::Blame(const Job& job, const std::string& what) {
  const Partition& partition = *job.partition;
  std::string text = absl::StrCat(what, ": record ", job.number, " at offset ", job.offset, " of ",
                                  partition.name(), ", sent and committed ",
                                  ToString(Span{job.sent_at, job.commit_sent_at}));
  if (job.label.timestamp != 0) absl::StrAppend(&text, "\n  timestamp ", job.label.timestamp);
  for (const auto& [name, value] : job.label.headers) {
    absl::StrAppend(&text, ", ", name, "=", absl::CHexEscape(value));
  }
  for (const Delivery& delivery : job.deliveries) {
    absl::StrAppend(&text, "\n  delivery ", delivery.count, " by ", delivery.way, ", ",
                    ToString(delivery.locked));
    for (const Settlement& settlement : delivery.settlements) {
      absl::StrAppend(&text, "\n    ", ToString(settlement));
    }
  }
  for (const Revival& revival : partition.revivals) {
    if (!revival.is_reset && (job.offset < revival.first || job.offset >= revival.end)) continue;
    absl::StrAppend(&text, "\n  ", revival.is_reset ? "reset to " : "redrive from ", revival.first,
                    revival.is_to_position ? " or its position, " : ", ", ToString(revival.span));
  }
  for (const Span& span : partition.unrest) {
    absl::StrAppend(&text, "\n  no steady leader, ", ToString(span));
  }
  Violate(text);
}

void Chronicle::OnError(std::string_view call, const absl::Status& status) {
  if (!GetErrorDetail(status).has_value()) return;  // of the network
  const Reason reason = ReasonOf(status);
  Count(absl::StrCat(std::string(ReasonName(reason)), " in ", std::string(call)));
  // A broker that lags doesn't know a new topic.
  constexpr Reason kOfFaults[] = {Reason::kOutcomeUnknown, Reason::kStorageFailed,
                                  Reason::kUnknownTopic, Reason::kUnknownPartition};
  if (IsRetriable(reason) || absl::c_linear_search(kOfFaults, reason)) return;
  Violate(absl::StrCat(std::string(call), " has failed without a cause: ",
                       std::string(ReasonName(reason)), ": ", std::string(status.message())));
}

void Chronicle::OnTopic(const TopicPlan& topic, TopicId id, int32_t count) {
  for (int32_t index = 0; index < count; ++index) {
    if (FindPartition(topic.name, index) != nullptr) continue;
    partitions.push_back({.topic = &topic, .index = index, .id = {id, PartitionIndex(index)}});
  }
}

Partition* Chronicle::AnyPartition(Random& random) {
  return &partitions[random.Below(partitions.size())];
}

Partition* Chronicle::FindPartition(TopicPartitionId id) {
  const auto found = absl::c_find_if(partitions, [&](const auto& each) { return each.id == id; });
  return found == partitions.end() ? nullptr : &*found;
}

Partition* Chronicle::FindPartition(std::string_view topic, int32_t index) {
  const auto found = absl::c_find_if(partitions, [&](const auto& each) {
    return each.topic->name == topic && each.index == index;
  });
  return found == partitions.end() ? nullptr : &*found;
}

Job* Chronicle::NewJob(Partition* partition, Random& random) {
  Job& job = jobs.emplace_back(Job{.number = std::ssize(jobs), .partition = partition});
  if (partition->topic->compacted || !random.OneIn(8)) {
    job.key = absl::StrCat("key", random.Between(1, plan.keys));
  }
  job.value = absl::StrCat(job.number, std::string(random.Below(kPaddingBytesMax), ' '));
  job.is_poisoned = random.Chance(plan.poison_chance);
  job.sent_at = Now();
  partition->jobs.push_back(&job);
  return &job;
}

Job* Chronicle::NewJob(Partition* partition, Random& random, TimestampMs now) {
  Job* const job = NewJob(partition, random);
  if (!world.plan->has_jobs) return job;
  job->label = AnyLabel(plan.jobs, now.value(), job_random);
  // Otherwise far jobs would soon hold back all keys.
  if (job->key.has_value() && (job->label.is_far() || job_random.OneIn(30))) {
    job->key = absl::StrCat("far", job_random.Between(1, plan.keys));
  }
  return job;
}

Job* Chronicle::JobOf(std::string_view value) {
  size_t number = 0;
  const bool is_known = absl::SimpleAtoi(std::string(value), &number) && number < jobs.size();
  return is_known ? &jobs[number] : nullptr;
}

Job* Chronicle::OnSeen(const Partition* partition, const v1::StoredRecord& record) {
  Job* const job = JobOf(record.value());
  if (job == nullptr) {
    Violate(absl::StrCat("nobody has written the record at offset ", record.offset()));
    return nullptr;
  }
  const auto key = record.has_key() ? std::optional(record.key()) : std::nullopt;
  if (job->offset < 0) job->offset = record.offset();
  if (job->partition == partition && job->offset == record.offset() && job->key == key &&
      job->value == record.value()) {
    return job;
  }
  Blame(*job, absl::StrCat("a record is shown changed, or elsewhere, at ", record.offset()));
  return nullptr;
}

Delivery* Chronicle::OnDelivered(const Partition* partition, const v1::StoredRecord& record,
                                 Delivery delivery) {
  Job* const job = OnSeen(partition, record);
  if (job == nullptr) return nullptr;
  world.world->Trace(absl::StrCat("! ", delivery.way, " delivers offset ", job->offset, " of ",
                                  partition->name(), " with count ", delivery.count));
  job->partition->has_state_at = std::min(partition->has_state_at, Now());
  job->partition->has_start_at = std::min(partition->has_start_at, Now());
  return &job->deliveries.emplace_back(std::move(delivery));
}

}  // namespace catamaran::sim::queues
