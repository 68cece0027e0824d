#include "broker/queue/page_codec.h"

#include <algorithm>
#include <iterator>

#include "base/utf8.h"

namespace catamaran::broker {
namespace {

// Far above any time in milliseconds, and far enough from an overflow.
constexpr int64_t kStoredTimeMax = INT64_MAX / 4;

bool IsStoredTime(int64_t ms) { return ms >= 0 && ms <= kStoredTimeMax; }

bool IsPageIndex(int64_t index) { return index >= 0 && index < INT64_MAX / kQueuePageOffsets; }

// Whether its time is all that the run has to store.
bool OnlyWaitsForTime(const StoredRun& run) {
  return run.scheduled > TimestampMs(0) && run.fate == Fate::kWaiting && run.attempts == 0 &&
         run.due == TimestampMs(0) && run.delay_ms == 0 && run.holder == Holder(0);
}

// `previous`: the time of the record that was added last.
void AddToSchedule(const StoredRun& run, TimestampMs previous, internal::v1::PageSchedule* out) {
  std::string& bits = *out->mutable_offsets();
  const auto first = static_cast<size_t>(run.first.value() % kQueuePageOffsets);
  const size_t end = first + static_cast<size_t>(run.end - run.first);
  if (bits.size() * 8 < end) bits.resize((end + 7) / 8);
  for (size_t bit = first; bit < end; ++bit) {
    bits[bit / 8] = static_cast<char>(bits[bit / 8] | 1 << bit % 8);
    out->add_time_steps_ms(bit == first ? run.scheduled - previous : 0);
  }
}

// Appends its records to `runs`, which is empty. Returns false if it's invalid.
bool ParseSchedule(Offset start, const internal::v1::PageSchedule& schedule,
                   std::vector<StoredRun>* runs) {
  const std::string& bits = schedule.offsets();
  if (bits.size() * 8 > kQueuePageOffsets || schedule.time_steps_ms_size() > kQueuePageOffsets)
    return false;
  runs->reserve(static_cast<size_t>(schedule.time_steps_ms_size()));
  int used = 0;
  TimestampMs time(0);
  for (size_t bit = 0; bit < bits.size() * 8; ++bit) {
    if ((bits[bit / 8] >> bit % 8 & 1) == 0) continue;
    if (used == schedule.time_steps_ms_size()) return false;
    const int64_t step = schedule.time_steps_ms(used++);
    if (step <= -time.value() || step > kStoredTimeMax - time.value()) return false;
    time = time + step;
    const Offset offset = start + static_cast<int64_t>(bit);
    if (step == 0 && runs->back().end == offset) {  // the first step is positive
      runs->back().end = offset + 1;
    } else {
      runs->push_back({.first = offset, .end = offset + 1, .scheduled = time});
    }
  }
  return used == schedule.time_steps_ms_size();
}

}  // namespace

bool IsStorable(const QueuePage& page) {
  if (!IsPageIndex(page.index) || !IsStoredTime(page.longest_wait_ms)) return false;
  Offset at(page.index * kQueuePageOffsets);
  const Offset end = at + kQueuePageOffsets;
  for (const StoredRun& run : page.runs) {
    const bool is_in_place = at <= run.first && run.first < run.end && run.end <= end;
    const bool fits = run.fate <= Fate::kDead && run.attempts >= 0 && run.attempts <= INT16_MAX &&
                      run.delay_ms >= 0 && run.delay_ms <= UINT32_MAX &&
                      run.reason.size() <= kDeathReasonBytesMax &&
                      IsStoredTime(run.scheduled.value());
    if (!is_in_place || !fits || (!run.reason.empty() && !IsUtf8(run.reason))) return false;
    at = run.end;
  }
  return true;
}

template <class Message>
void EncodePage(const QueuePage& page, Message* out) {
  Offset at(page.index * kQueuePageOffsets);
  TimestampMs previous(0);
  for (const StoredRun& run : page.runs) {
    if (OnlyWaitsForTime(run)) {
      AddToSchedule(run, std::exchange(previous, run.scheduled), out->mutable_schedule());
      continue;
    }
    internal::v1::QueueRun* const added = out->add_runs();
    added->set_skipped(static_cast<uint32_t>(run.first - at));
    added->set_more(static_cast<uint32_t>(run.end - run.first - 1));
    added->set_fate(static_cast<uint32_t>(run.fate));
    added->set_attempts(static_cast<uint32_t>(run.attempts));
    added->set_due_ms(run.due.value());
    added->set_delay_ms(static_cast<uint32_t>(run.delay_ms));
    if (!run.reason.empty()) added->set_reason(run.reason);
    added->set_holder(run.holder.value());
    added->set_scheduled_ms(run.scheduled.value());
    at = run.end;
  }
  if (page.longest_wait_ms > 0) out->mutable_schedule()->set_longest_wait_ms(page.longest_wait_ms);
}

template <class Message>
std::optional<QueuePage> ParsePage(int64_t index, const Message& message) {
  if (!IsPageIndex(index)) return std::nullopt;
  const Offset start(index * kQueuePageOffsets);
  QueuePage page = {.index = index, .longest_wait_ms = message.schedule().longest_wait_ms()};
  if (!ParseSchedule(start, message.schedule(), &page.runs)) return std::nullopt;
  const auto packed = std::ssize(page.runs);
  int64_t used = 0;
  for (const internal::v1::QueueRun& run : message.runs()) {
    const int64_t first = used + run.skipped();
    used = first + run.more() + 1;
    if (used > kQueuePageOffsets || run.fate() > static_cast<uint32_t>(Fate::kDead) ||
        run.attempts() > INT16_MAX) {
      return std::nullopt;
    }
    page.runs.push_back({start + first, start + used, static_cast<Fate>(run.fate()),
                         static_cast<int32_t>(run.attempts()), TimestampMs(run.due_ms()),
                         run.delay_ms(), run.reason(), Holder(run.holder()),
                         TimestampMs(run.scheduled_ms())});
  }
  std::inplace_merge(page.runs.begin(), page.runs.begin() + packed, page.runs.end(),
                     [](const StoredRun& a, const StoredRun& b) { return a.first < b.first; });
  if (!IsStorable(page)) return std::nullopt;  // also if the two lists overlap
  return page;
}

template void EncodePage(const QueuePage&, internal::v1::QueuePageRecord*);
template void EncodePage(const QueuePage&, internal::v1::QueuePage*);
template std::optional<QueuePage> ParsePage(int64_t, const internal::v1::QueuePageRecord&);
template std::optional<QueuePage> ParsePage(int64_t, const internal::v1::QueuePage&);

void EncodeJobs(const FinishedJobs& jobs, v1::FinishedJobs* out) {
  out->set_below_offset(jobs.below.value());
  out->set_before_ms(jobs.before.value());
}

void EncodeJobs(const DroppedJobs& jobs, internal::v1::DroppedJobs* out) {
  out->set_expired(jobs.expired);
  out->set_invalid(jobs.invalid);
  out->set_invalid_at_ms(jobs.invalid_at.value());
  out->set_fault(static_cast<int32_t>(jobs.fault));
  out->set_deleted_at_ms(jobs.deleted_at.value());
}

std::optional<FinishedJobs> ParseJobs(const v1::FinishedJobs& message) {
  if (message.below_offset() < 0 || message.before_ms() < 0) return std::nullopt;
  return FinishedJobs{Offset(message.below_offset()), TimestampMs(message.before_ms())};
}

std::optional<DroppedJobs> ParseJobs(const internal::v1::DroppedJobs& message) {
  if (message.fault() < 0 || message.fault() > static_cast<int32_t>(kLastTimeFault) ||
      !IsStoredTime(message.deleted_at_ms())) {
    return std::nullopt;
  }
  return DroppedJobs{message.expired(), message.invalid(), TimestampMs(message.invalid_at_ms()),
                     static_cast<TimeFault>(message.fault()), TimestampMs(message.deleted_at_ms())};
}

}  // namespace catamaran::broker
