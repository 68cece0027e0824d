// What the chronicle proves about one record, and what it leaves possible. For checker.cc.
#pragma once

#include <algorithm>

#include "absl/algorithm/container.h"
#include "tests/sim/queues/chronicle.h"

namespace catamaran::sim::queues {

// In true time: a broker's clock runs up to 2% fast, and due times are whole milliseconds.
inline Duration AtLeast(Duration duration) {
  return duration * 98 / 100 - std::chrono::milliseconds(1);
}

inline bool Ends(Verdict verdict) { return verdict == kAccept || verdict == kReject; }

inline bool HasOneLeader(const Job& job, const Span& span) {
  return absl::c_none_of(job.partition->unrest, [&](const Span& each) { return each.Meets(span); });
}

inline bool WasReset(const Job& job, const Span& span) {
  return absl::c_any_of(job.partition->revivals, [&](const Revival& each) {
    return each.is_reset && each.span.Meets(span);
  });
}

inline bool WasRevived(const Job& job, const Span& span) {
  return WasReset(job, span) || absl::c_any_of(job.partition->revivals, [&](const Revival& each) {
           return each.first <= job.offset && job.offset < each.end && each.span.Meets(span);
         });
}

// Its holder surely had the lock from the moment of locking until then.
inline MonotonicTime HeldUntil(const Delivery& delivery, Duration lock) {
  MonotonicTime promised = std::min(delivery.locked.from + AtLeast(lock), delivery.let_go);
  MonotonicTime proven = delivery.locked.from;
  for (const Settlement& settlement : delivery.settlements) {
    if (settlement.verdict != kExtend) promised = std::min(promised, settlement.span.from);
    if (settlement.is_confirmed() && !(delivery.is_repeatable && Ends(settlement.verdict))) {
      proven = std::max(proven, settlement.span.from);
    }
  }
  for (const Settlement& extension : delivery.settlements) {
    if (extension.verdict != kExtend || !extension.is_confirmed()) continue;
    MonotonicTime until = extension.span.from + AtLeast(extension.duration.value_or(lock));
    for (const Settlement& other : delivery.settlements) {
      if (other.verdict != kExtend) until = std::min(until, other.span.from);
    }
    proven = std::max(proven, std::min(until, delivery.let_go));
  }
  return std::max(promised, proven);
}

// Whether `attempts` of the record might have begun by `time`.
inline bool MightHaveHad(const Job& job, int32_t attempts, MonotonicTime time) {
  int64_t had = 0;
  for (const Delivery& delivery : job.deliveries) {
    const auto undoes = [](const auto& each) {
      return each.verdict == kReturn && each.is_confirmed();
    };
    if (delivery.count > attempts || delivery.locked.from > time) continue;
    if (absl::c_none_of(delivery.settlements, undoes)) had = std::max<int64_t>(had, delivery.count);
  }
  for (const auto& [id, sent_at] : job.partition->blind_fetches) had += sent_at <= time;
  return had >= attempts;
}

// Whether a worker might have done that to the record within `span`.
inline bool MightHaveGot(const Job& job, Verdict verdict, const Span& span) {
  return absl::c_any_of(job.deliveries, [&](const Delivery& delivery) {
    return absl::c_any_of(delivery.settlements, [&](const Settlement& each) {
      return each.verdict == verdict && !each.is_refused && each.span.Meets(span);
    });
  });
}

inline bool MightBeDeleted(const Job& job, MonotonicTime time) {
  const Partition& partition = *job.partition;
  return absl::c_any_of(partition.deletions, [&](const auto& each) {
    return each.first <= time && job.offset < each.second;
  });
}

// Each replica compacts at its own time, so the last reader can still have found the record.
inline bool MightBeCompacted(const Job& job) {
  return job.partition->topic->compacted &&
         absl::c_any_of(job.partition->jobs, [&](const Job* other) {
           return other->key == job.key && (other->offset > job.offset || other->offset < 0);
         });
}

// Whether a record that nobody has seen can have had this offset. Only an async topic gives an
// offset twice, and the last reader has seen all records that the log hasn't dropped.
inline bool MightHideRecord(const Partition& partition, int64_t offset) {
  if (!partition.topic->sync) return true;
  return (partition.topic->compacted || offset < partition.log_start) &&
         absl::c_none_of(partition.jobs, [&](const Job* job) { return job->offset == offset; });
}

// What was before a revival doesn't count, unless a reset to an earlier position has undone that.
inline Span SinceLastRevival(const Job& job) {
  const std::deque<Revival>& revivals = job.partition->revivals;
  Span span;
  for (const Revival& each : revivals) {
    if (!each.is_sure || job.offset < each.first || job.offset >= each.end) continue;
    const auto undoes = [&](const Revival& other) {
      return other.is_to_position && other.span.Meets(each.span);
    };
    if (absl::c_none_of(revivals, undoes)) span.from = std::max(span.from, each.span.from);
  }
  return span;
}

}  // namespace catamaran::sim::queues
