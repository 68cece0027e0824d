#include "tests/sim/queues/checker.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "tests/sim/queues/evidence.h"

namespace catamaran::sim::queues {
namespace {

// Records of a partition that have died without a worker, in a queue without dead letters.
struct Drops {
  int64_t expired = 0;
  int64_t invalid = 0;
  int64_t all = 0;
};

class Checker {
 public:
  explicit Checker(Chronicle* chronicle) : chronicle_(*chronicle), plan_(chronicle->plan) {}

  void CheckDeliveries(const Job& job);
  void CheckOrder(const Partition& partition);
  void CheckLetter(const DeadLetter& letter);
  void CheckEnds(const Partition& partition);
  std::string WhatIsHeldUp(const Partition& partition, const Rules& rules, int64_t now);

 private:
  Chances ChancesOf(const Job& job, const Span& span) const;
  void CheckTime(const Job& job, const Delivery& delivery);
  void CheckKeptDead(const Partition& partition);
  int64_t CountCompactedUnseen(const Partition& partition) const;
  void CheckDrops(const Partition& partition, const Drops& least);
  bool HasHeadersOf(const Job& job, const v1::StoredRecord& letter) const;
  bool MightBeGone(const Job& job) const;
  void CheckPair(const Job& job, const Delivery& first, const Delivery& second);
  void CheckAfter(const Job& job, const Delivery& settled, const Settlement& settlement,
                  const Delivery& next);
  void CheckBackoff(const Job& job, const Delivery& delivery);
  void CheckOrder(const Job& earlier, const Job& later);
  bool MightBeEarly(const Job& job, const Span& span) const;
  bool MightBeSkipped(const Job& job, const Span& span) const;
  bool MightBeDead(const Job& job, const Span& span) const;
  bool Explains(const Job& job, int32_t count, const std::string& message) const;

  Chronicle& chronicle_;
  const QueuePlan& plan_;
  std::map<const Job*, int64_t> guessed_;  // the offsets that letters have given to unseen records
};

Chances Checker::ChancesOf(const Job& job, const Span& span) const {
  const MonotonicTime known_from = plan_.read_committed ? job.commit_sent_at : job.sent_at;
  const MonotonicTime from = std::max(span.from, known_from);
  if (from == kNever || from > span.to) return {};
  return chronicle_.outlooks.ChancesOf(job.label, job.partition->id, from, span.to);
}

void Checker::CheckTime(const Job& job, const Delivery& delivery) {
  const Chances chances = ChancesOf(job, delivery.locked);
  if (chances.lock) return;
  const char* const how = chances.is_early      ? "before its time"
                          : chances.expire      ? "after its expiry"
                          : chances.refuse      ? "with an invalid time"
                          : chances.filter      ? "that the filter leaves out"
                          : chances.is_in_doubt ? "by a leader that doubts its clock"
                                                : "without a leader";
  chronicle_.Blame(
      job, absl::StrCat("Q8: a record is locked ", how, delivery.count > 1 ? ", in a retry" : ""));
}

// A new leader takes due times by its own wall clock.
bool Checker::MightBeEarly(const Job& job, const Span& span) const {
  const FaultPlan& faults = chronicle_.world.plan->faults;
  const bool clocks_differ = faults.wall_jump != Duration(0) || faults.wrong_clock != Duration(0) ||
                             plan_.jobs.step_mean != Duration(0);
  return WasRevived(job, span) || (clocks_differ && !HasOneLeader(job, span));
}

// It might be before the queue's start, or before that of a reset within `span`.
bool Checker::MightBeSkipped(const Job& job, const Span& span) const {
  const Partition& partition = *job.partition;
  if (plan_.starts_at_latest && job.sent_at < partition.has_start_at &&
      span.from == MonotonicTime()) {
    return true;
  }
  return absl::c_any_of(partition.revivals, [&](const Revival& each) {
    return each.is_reset && job.offset < each.first && each.span.Meets(span);
  });
}

bool Checker::MightBeDead(const Job& job, const Span& span) const {
  return MightHaveGot(job, kReject, span) || MightHaveHad(job, plan_.attempts, span.to);
}

void Checker::CheckDeliveries(const Job& job) {
  for (const Delivery& delivery : job.deliveries) {
    if (plan_.read_committed && delivery.locked.to < job.commit_sent_at) {
      chronicle_.Blame(job, "Q6: a record of an open or aborted transaction is delivered");
    }
    if (delivery.count < 1 || delivery.count > plan_.attempts) {
      return chronicle_.Blame(job, "Q4: a delivery count is outside of its limits");
    }
    if (!MightHaveHad(job, delivery.count - 1, delivery.locked.to)) {
      const bool has_waited = ChancesOf(job, {job.sent_at, job.sent_at}).is_early;
      chronicle_.Blame(job,
                       absl::StrCat(has_waited ? "Q10" : "Q4",
                                    ": a delivery count includes an attempt that nobody has made"));
    }
    if (chronicle_.world.plan->has_jobs) CheckTime(job, delivery);
    for (const Delivery& other : job.deliveries) {
      if (&other != &delivery) CheckPair(job, delivery, other);
    }
    CheckBackoff(job, delivery);
  }
}

void Checker::CheckPair(const Job& job, const Delivery& first, const Delivery& second) {
  for (const Settlement& settlement : first.settlements) {
    if (settlement.is_confirmed()) CheckAfter(job, first, settlement, second);
  }
  const Span both{std::min(first.locked.from, second.locked.from),
                  std::max(first.locked.to, second.locked.to)};
  if (first.locked.to < HeldUntil(second, plan_.lock) &&
      second.locked.to < HeldUntil(first, plan_.lock) && HasOneLeader(job, both) &&
      !WasReset(job, both)) {
    chronicle_.Blame(job, "Q1: a record has two holders under one leader");
  }
}

void Checker::CheckAfter(const Job& job, const Delivery& settled, const Settlement& settlement,
                         const Delivery& next) {
  if (next.locked.to < settled.locked.from) return;
  const Verdict verdict = settlement.verdict;
  // A higher count can be the older one, since a failover loses attempts that weren't stored.
  const Span both{std::min(settled.locked.from, next.locked.from),
                  std::max(settled.locked.to, next.locked.to)};
  if (verdict == kRelease && next.count > settled.count &&
      (next.locked.from > settled.locked.to || HasOneLeader(job, both))) {
    const Duration delay = settlement.duration.value_or(plan_.Backoff(settled.count));
    if (next.locked.to < settlement.span.from + AtLeast(delay) && !MightBeEarly(job, both)) {
      chronicle_.Blame(job, "Q5: a released record is delivered before it's due");
    }
  }
  if (next.locked.from <= settlement.span.to) return;
  // A repeated settlement can be confirmed by a leader that hasn't heard of a revival.
  const Span between{Ends(verdict) ? settled.locked.from : settlement.span.from, next.locked.to};
  if (verdict == kAccept ? WasReset(job, between) : WasRevived(job, between)) return;
  if (Ends(verdict)) {
    chronicle_.Blame(job, "Q2: a record is delivered after its confirmed accept or reject");
  } else if (verdict == kRelease && next.count <= settled.count) {
    chronicle_.Blame(job, "Q4: a delivery count has fallen below a confirmed release");
  }
}

// Also after an attempt that has ended without a confirmed release.
void Checker::CheckBackoff(const Job& job, const Delivery& delivery) {
  if (delivery.count == 1 || !job.partition->blind_fetches.empty()) return;
  Span since{kNever, delivery.locked.to};
  Duration delay = plan_.Backoff(delivery.count - 1);
  for (const Delivery& before : job.deliveries) {
    if (before.count != delivery.count - 1) continue;
    since.from = std::min(since.from, before.locked.from);
    for (const Settlement& each : before.settlements) {
      if (each.verdict == kRelease) delay = std::min(delay, each.duration.value_or(delay));
    }
  }
  if (since.from != kNever && since.to < since.from + AtLeast(delay) && !MightBeEarly(job, since)) {
    chronicle_.Blame(job, "Q5: a record is delivered before its backoff has passed");
  }
}

void Checker::CheckOrder(const Partition& partition) {
  if (partition.topic->compacted) return;  // the later record can have replaced the earlier one
  std::map<std::string, std::vector<const Job*>> by_key;
  for (const Job* job : partition.jobs) {
    // An async topic might have lost the others.
    const bool is_real = job->is_in_log || (job->is_stored && partition.topic->sync);
    if (job->key.has_value() && is_real) by_key[*job->key].push_back(job);
  }
  for (const auto& [key, jobs] : by_key) {
    for (const Job* earlier : jobs) {
      for (const Job* later : jobs) {
        if (earlier->offset < later->offset) CheckOrder(*earlier, *later);
      }
    }
  }
}

void Checker::CheckOrder(const Job& earlier, const Job& later) {
  for (const Delivery& delivery : later.deliveries) {
    const Span until{MonotonicTime(), delivery.locked.to};
    if (MightBeDeleted(earlier, until.to)) continue;
    const bool is_finished = MightHaveGot(earlier, kAccept, until) || MightBeDead(earlier, until) ||
                             MightBeSkipped(earlier, until) || ChancesOf(earlier, until).end();
    const bool comes_again = absl::c_any_of(earlier.deliveries, [&](const Delivery& again) {
      return again.locked.from > delivery.locked.to &&
             !WasRevived(earlier, {delivery.locked.from, again.locked.to});
    });
    if (is_finished && !comes_again) continue;
    return chronicle_.Blame(
        earlier, absl::StrCat("Q5: offset ", later.offset, " is delivered by ", delivery.way,
                              " at ", until.to.since_start / std::chrono::milliseconds(1),
                              " ms, before an earlier record of its key is finished"));
  }
}

// Whether the record might have died at this count, with this message.
bool Checker::Explains(const Job& job, int32_t count, const std::string& message) const {
  const bool has_expired = message.starts_with("It expired before");
  if (has_expired || message.starts_with("Its header ")) {
    const Chances chances = ChancesOf(job, {});
    return count >= 0 && count < plan_.attempts && MightHaveHad(job, count, kNever) &&
           (has_expired ? chances.expire : chances.refuse && message.starts_with(job.label.fault));
  }
  const bool is_ours = message.starts_with("reason ");
  if (is_ours && message != job.reason()) return false;
  if (count == plan_.attempts && MightHaveHad(job, count, kNever)) return true;
  return absl::c_any_of(job.deliveries, [&](const Delivery& delivery) {
    return delivery.count == count && absl::c_any_of(delivery.settlements, [&](const auto& each) {
             return each.verdict == kReject && !each.is_refused && each.reason.empty() != is_ours;
           });
  });
}

// A queue that obeys the two headers renames them.
bool Checker::HasHeadersOf(const Job& job, const v1::StoredRecord& letter) const {
  constexpr int kOwnHeaders = 6;
  constexpr std::string_view kOurs = "catamaran.";
  std::vector<std::pair<std::string, std::string>> copied;
  for (int i = kOwnHeaders; i < letter.headers_size(); ++i) {
    copied.emplace_back(letter.headers(i).key(), letter.headers(i).value());
  }
  if (job.label.headers.empty()) return copied.empty();
  auto renamed = job.label.headers;
  for (auto& [name, value] : renamed) {
    if (name.starts_with(kOurs)) name.replace(0, kOurs.size(), "__dlq.errors.");
  }
  const Outlooks& outlooks = chronicle_.outlooks;
  return (copied == renamed && outlooks.HasHad(/*obeys_headers=*/true)) ||
         (copied == job.label.headers && outlooks.HasHad(/*obeys_headers=*/false));
}

void Checker::CheckLetter(const DeadLetter& letter) {
  std::map<std::string, std::string> headers;
  for (const auto& header : letter.record.headers()) headers[header.key()] = header.value();
  const auto number = [&](const char* name) {
    int32_t value = 0;
    return absl::SimpleAtoi(headers[absl::StrCat("__dlq.errors.", name)], &value) ? value : -1;
  };
  const Partition* partition =
      chronicle_.FindPartition(headers["__dlq.errors.topic"], number("partition"));
  const std::string& message = headers["__dlq.errors.message"];
  const bool has_expired = message.starts_with("It expired before");
  const bool is_invalid = message.starts_with("Its header ");
  const std::string wrong =
      absl::StrCat(has_expired || is_invalid ? "Q12" : "Q3",
                   ": a dead letter is wrong: ", letter.record.ShortDebugString());
  if (partition == nullptr || number("offset") < 0 || headers["__dlq.errors.group"] != kQueue ||
      letter.partition != partition->index % plan_.dead_letter_topic.partitions) {
    return chronicle_.Violate(wrong);
  }
  const int64_t offset = number("offset");
  const v1::StoredRecord& record = letter.record;
  const auto fits = [&](const Job& job) {
    const bool is_copy = record.value() == job.value && record.key() == job.key.value_or("") &&
                         record.has_key() == job.key.has_value() && HasHeadersOf(job, record);
    const bool is_bare = !record.has_key() && !record.has_value();
    // The log might have dropped the record before it was copied.
    const bool might_be_bare =
        !plan_.copies_dead_records || !job.is_in_log || MightBeCompacted(job);
    return ((is_copy && plan_.copies_dead_records) || (is_bare && might_be_bare)) &&
           Explains(job, number("delivery.count"), message);
  };
  const Job* candidate = nullptr;
  bool is_right = false;
  for (Job* job : partition->jobs) {
    if (job->offset != offset) continue;
    candidate = job;
    if (!fits(*job)) continue;
    is_right = true;
    if (std::exchange(job->has_dead_letter, true)) chronicle_.Count("second dead letter");
  }
  if (is_invalid) chronicle_.Count("letter of an invalid time");
  if (has_expired) {
    chronicle_.Count(number("delivery.count") == 0
                         ? "letter of an expired job"
                         : "letter of a job that expired after an attempt");
  }
  if (is_right) return chronicle_.Count("dead letter");
  // A record that nobody has seen can have died in fetches whose answers were lost, at one offset.
  for (const Job* job : partition->jobs) {
    if (job->offset >= 0 || !MightHideRecord(*partition, offset) || !fits(*job)) continue;
    if (record.has_value() || guessed_.try_emplace(job, offset).first->second == offset) {
      return chronicle_.Count("dead letter of an unseen record");
    }
  }
  return candidate == nullptr ? chronicle_.Violate(wrong) : chronicle_.Blame(*candidate, wrong);
}

void Checker::CheckEnds(const Partition& partition) {
  int64_t deleted = 0;
  Drops drops;
  // A position passes records that wait for their letters.
  const bool might_lack_letters =
      absl::c_any_of(partition.revivals, std::mem_fn(&Revival::is_to_position));
  for (const Job* job : partition.jobs) {
    const bool is_deleted = job->is_stored && job->offset < partition.log_start &&
                            partition.topic->sync && !partition.topic->compacted &&
                            job->sent_at > partition.has_state_at;
    if (!job->is_in_log && !is_deleted) continue;
    const Span span = SinceLastRevival(*job);
    const Chances chances = ChancesOf(*job, span);
    if (!job->deliveries.empty()) {
      const Chances at_first = ChancesOf(*job, {job->sent_at, job->sent_at});
      if (at_first.is_early) chronicle_.Count("job delivered after its wait");
      if (chances.expire) chronicle_.Count("job delivered before its expiry");
    } else if (chances.filter) {
      chronicle_.Count("job filtered out");
    }
    const bool has_letter = job->has_dead_letter || might_lack_letters;
    const auto is_within = [&](const Delivery& each) { return each.locked.Meets(span); };
    const bool was_tried =
        absl::c_any_of(job->deliveries, is_within) || !partition.blind_fetches.empty();
    const bool is_dead =
        was_tried && MightBeDead(*job, span) && (has_letter || !plan_.has_dead_letters);
    if (MightHaveGot(*job, kAccept, span) || is_dead || MightBeSkipped(*job, span)) continue;
    if (MightBeCompacted(*job) || chances.filter) continue;
    if (chances.die() && !plan_.has_dead_letters) {
      if (is_deleted) continue;                                  // it's in either count
      if (plan_.keeps_dead_records && chances.refuse) continue;  // see CheckKeptDead
      drops = {drops.expired + !chances.refuse, drops.invalid + !chances.expire, drops.all + 1};
      continue;
    }
    if (chances.die() && has_letter) continue;
    if (chances.die() && !is_deleted) {
      return chronicle_.Blame(*job, "Q12: a record that has expired or is invalid has no letter");
    }
    if (!is_deleted) return chronicle_.Blame(*job, "Q3: the queue has lost a record");
    ++deleted;
  }
  CheckDrops(partition, drops);
  if (plan_.keeps_dead_records) CheckKeptDead(partition);
  deleted += CountCompactedUnseen(partition);
  // Compaction takes offsets above the start, too, and an async topic can give them twice.
  const int64_t reused = partition.topic->sync ? 0 : std::ssize(partition.jobs);
  const int64_t most = partition.topic->compacted
                           ? std::max(partition.log_start, partition.report.end_offset()) + reused
                           : partition.log_start;
  const int64_t counted = partition.report.counts().deleted();
  const bool was_reset = absl::c_any_of(partition.revivals, std::mem_fn(&Revival::is_reset));
  if (deleted > 0) chronicle_.Count("deleted before it was finished");
  if ((counted < deleted && !was_reset) || counted > most) {
    chronicle_.Violate(absl::StrCat("Q3: ", deleted, " unfinished records of ", partition.name(),
                                    " were compacted or deleted below offset ", partition.log_start,
                                    ", and the queue counts ", counted));
  }
}

// Of the records that no worker has had, and that the queue can't have ended itself.
int64_t Checker::CountCompactedUnseen(const Partition& partition) const {
  if (!partition.topic->compacted || !partition.topic->sync || plan_.awaits_upgrade ||
      !partition.blind_fetches.empty()) {
    return 0;
  }
  return absl::c_count_if(partition.jobs, [&](const Job* job) {
    return job->is_stored && !job->is_in_log && job->offset < partition.report.end_offset() &&
           job->sent_at > partition.has_state_at && job->deliveries.empty() &&
           !ChancesOf(*job, {}).end() && !MightBeSkipped(*job, {});
  });
}

// Nothing waits any more, so what the log has and nothing has finished must be dead.
void Checker::CheckKeptDead(const Partition& partition) {
  if (absl::c_any_of(partition.revivals, std::mem_fn(&Revival::is_reset))) return;
  const int64_t dead = absl::c_count_if(partition.jobs, [&](const Job* job) {
    const Chances chances = ChancesOf(*job, {});
    return job->is_in_log && !MightHaveGot(*job, kAccept, {}) && !MightBeSkipped(*job, {}) &&
           !MightBeCompacted(*job) && !chances.filter && !chances.expire;
  });
  if (dead > 0) chronicle_.Count("dead record kept without a letter");
  if (partition.report.counts().dead() >= dead) return;
  chronicle_.Violate(absl::StrCat("Q3: ", dead, " records of ", partition.name(),
                                  " are dead without letters, and the queue keeps ",
                                  partition.report.counts().dead()));
}

void Checker::CheckDrops(const Partition& partition, const Drops& least) {
  const bool was_reset = absl::c_any_of(partition.revivals, std::mem_fn(&Revival::is_reset));
  Drops most;
  for (const Job* job : partition.jobs) {
    if (plan_.has_dead_letters) break;
    // An accept also succeeds for a record that was dropped before.
    Span unfinished;
    for (const Delivery& delivery : job->deliveries) {
      for (const Settlement& each : delivery.settlements) {
        if (each.verdict != kAccept || was_reset) continue;
        unfinished.to = std::min(unfinished.to, each.span.to);
      }
    }
    const Chances chances = ChancesOf(*job, unfinished);
    most = {most.expired + chances.expire, most.invalid + chances.refuse, most.all + chances.die()};
  }
  const v1::QueueCounts& counts = partition.report.counts();
  const Drops counted = {counts.dropped_expired(), counts.dropped_invalid(),
                         counts.dropped_expired() + counts.dropped_invalid()};
  if (counted.expired > 0) chronicle_.Count("expired job dropped");
  if (counted.invalid > 0) chronicle_.Count("invalid time dropped");
  for (const auto& [what, field] : {std::pair("expired", &Drops::expired),
                                    {"invalid", &Drops::invalid},
                                    {"expired or invalid", &Drops::all}}) {
    if ((counted.*field >= least.*field || was_reset) && counted.*field <= most.*field) continue;
    return chronicle_.Violate(absl::StrCat("Q12: ", least.*field, " to ", most.*field, " ", what,
                                           " records of ", partition.name(),
                                           " were dropped, and the queue counts ", counted.*field));
  }
}

// Whether the log or the queue might not have the record any more.
bool Checker::MightBeGone(const Job& job) const {
  return !job.is_stored || !job.partition->topic->sync || MightBeDeleted(job, kNever) ||
         MightBeSkipped(job, {}) || MightHaveGot(job, kAccept, {}) || MightBeDead(job, {}) ||
         ChancesOf(job, {}).end() || MightBeCompacted(job);
}

std::string Checker::WhatIsHeldUp(const Partition& partition, const Rules& rules, int64_t now) {
  const auto is_far = [&](const Job& job) {
    if (!rules.obeys_headers || !job.label.is_far()) return false;
    // A job that was scheduled before a change of the filter is judged again only when it's due.
    return TermsUnder(rules, job.label).is_wanted() || ChancesOf(job, {}).is_early;
  };
  std::set<std::string> held_keys;
  int64_t far_most = 0;
  int64_t far_least = 0;
  int64_t first_due = INT64_MAX;  // of those that are surely left
  for (const Job* job : partition.jobs) {
    if (!is_far(*job)) continue;
    if (plan_.orders_by_key && job->key.has_value()) held_keys.insert(*job->key);
    ++far_most;
    if (MightBeGone(*job)) continue;
    ++far_least;
    first_due = std::min(first_due, job->label.deliver_at);
  }
  int64_t held_most = 0;
  for (const Job* job : partition.jobs) {
    const bool is_held = job->key.has_value() && held_keys.contains(*job->key);
    held_most += is_held && !is_far(*job);
    if (is_held || is_far(*job) || MightBeGone(*job)) continue;
    return absl::StrCat("offset ", job->offset, " of ", partition.name(), " isn't finished: {",
                        partition.report.ShortDebugString(), "}");
  }
  const v1::QueuePartition& report = partition.report;
  const v1::QueueCounts& counts = report.counts();
  const bool is_idle = !report.topic().empty() && !report.has_error() && counts.locked() == 0 &&
                       counts.delayed() == 0 && counts.dying() == 0 &&
                       (!partition.topic->sync || report.end_offset() >= partition.known_end);
  // Behind another one of its key, a record counts as scheduled, and has no time.
  const bool has_counts = counts.scheduled() >= far_least &&
                          counts.scheduled() <= far_most + held_most && counts.waiting() == 0;
  const bool has_next = counts.scheduled() == 0
                            ? counts.next_due_ms() == 0
                            : counts.next_due_ms() > now + kFarMs &&
                                  (counts.next_due_ms() <= first_due || plan_.orders_by_key);
  if (is_idle && has_counts && has_next) {
    if (far_least > 0) chronicle_.Count("far job counted as scheduled");
    return "";
  }
  return absl::StrCat(
      partition.name(), " has ", far_least, " to ", far_most, " far jobs and up to ", held_most,
      " records of their keys, and is described as {", report.ShortDebugString(), "}");
}

}  // namespace

std::string WhatIsHeldUp(Chronicle* chronicle, const Rules& rules, int64_t now) {
  Checker checker(chronicle);
  for (const Partition& partition : chronicle->partitions) {
    std::string what = checker.WhatIsHeldUp(partition, rules, now);
    if (!what.empty()) return what;
  }
  return "";
}

void CheckDeliveries(Chronicle* chronicle) {
  Checker checker(chronicle);
  for (const Job& job : chronicle->jobs) checker.CheckDeliveries(job);
  if (!chronicle->plan.orders_by_key) return;
  for (const Partition& partition : chronicle->partitions) checker.CheckOrder(partition);
}

void CheckEnds(Chronicle* chronicle, const std::vector<DeadLetter>& letters) {
  Checker checker(chronicle);
  for (const DeadLetter& letter : letters) checker.CheckLetter(letter);
  for (const Partition& partition : chronicle->partitions) checker.CheckEnds(partition);
  for (const Job& job : chronicle->jobs) {
    const TopicPlan& topic = *job.partition->topic;
    const bool is_kept = topic.sync && !topic.compacted && job.offset >= job.partition->log_start &&
                         job.offset < job.partition->report.end_offset();
    if (is_kept && !job.is_in_log && !job.deliveries.empty()) {
      chronicle->Blame(job, "Q6: a delivered record isn't among those that a reader gets");
    }
  }
}

}  // namespace catamaran::sim::queues
