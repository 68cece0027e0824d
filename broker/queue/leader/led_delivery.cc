// LedPartition: takes records from its windows, for workers and for dead letters.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "broker/queue/leader/led_partition.h"

namespace catamaran::broker {
namespace {

// A caller that was told of ready records might not come for them. Others are told after this time.
constexpr Duration kNotifyNextAfter = std::chrono::milliseconds(10);
// Limits for one write of dead letters.
constexpr size_t kDeadLettersMax = 1'000;
constexpr int64_t kDeadLetterBytesMax = 512 << 10;

void AppendBatch(const Buffer& batch, std::vector<Buffer>* all) {
  if (all->empty() || all->back().owner() != batch.owner() ||
      all->back().data() + all->back().size() != batch.data()) {
    return all->push_back(batch);
  }
  all->back() =
      Buffer::Wrap({all->back().data(), all->back().size() + batch.size()}, batch.owner());
}

}  // namespace

void LedPartition::ServeWaiters() {
  for (int64_t told = 0; HasWaiters();) {
    PendingAcquire& waiter = *waiters_.front();
    if (told > 0 && told >= session_.core->runs().ready_count()) {
      return WakeBy(now_.mono + kNotifyNextAfter);
    }
    FillAnswer(waiter);
    if (!waiter.has_something()) return;
    told += waiter.answer.has_ready;
    waiter.Answer(*home_->executor);
  }
}

const LogWindow* LedPartition::FindDeliverable(bool decoded, Offset* offset) {
  QueuePartitionCore& core = *session_.core;
  while (core.can_lock()) {
    LearnFromWindows();
    std::optional<RecordRun> ready = core.runs().FindReady(*offset);
    if (!ready.has_value()) break;
    session_.wants_lease |= now_.mono + kQueueLease / 2 >= session_.lease_until;
    const LogWindow* const window = WindowAt(*offset = ready->first, decoded);
    // Not `now_`: the process might have been paused since.
    if (window == nullptr || home_->clock->Now() >= session_.lease_until) break;
    const Extent* const extent = window->ExtentAt(*offset);
    if (extent == nullptr) {
      core.Verify(window->extents());  // it was locked when the window came
      continue;
    }
    ready->end = std::min(ready->end, extent->end);
    if (core.Screen(window->extents(), &*ready)) return window;
  }
  return nullptr;
}

void LedPartition::FillAnswer(PendingAcquire& pending) {
  const bool as_records = pending.request.form == AcquireRequest::Form::kRecords;
  AcquiredPartition out = {.partition = id_};
  if (as_records) {
    UpdateCounters();
    out.deleted = std::exchange(session_.unreported_deleted, 0);
    out.deleted_before = session_.view.log_start;
  }
  for (Offset offset(0); !pending.is_full();) {
    const LogWindow* const window = FindDeliverable(as_records, &offset);
    if (window == nullptr) break;
    if (pending.request.records_max == 0) {
      pending.answer.has_ready = true;
    } else {
      LockRecords(*window, offset, pending, &out);
      if (!out.ranges.empty()) offset = std::max(offset, out.ranges.back().end);
    }
  }
  if (!out.ranges.empty() || out.deleted > 0) pending.answer.partitions.push_back(std::move(out));
}

// Locks one record, or records of one batch. If nothing is locked, the request is full afterwards.
void LedPartition::LockRecords(const LogWindow& window, Offset offset, PendingAcquire& pending,
                               AcquiredPartition* out) {
  const LogWindow::Batch& batch = *window.BatchFrom(offset);
  std::optional<QueueRecord> record;
  if (pending.request.form == AcquireRequest::Form::kRecords) {
    const Record& stored = *window.RecordAt(offset);
    const int64_t least = std::ssize(stored.value.value_or(""));
    if (pending.allowance.taken > 0 && pending.bytes + least > pending.request.bytes_max) {
      pending.bytes += least;  // without a copy of what might be large
      return;
    }
    record = CopyOf(stored);
  }
  // The core can learn a large batch in several steps.
  const bool has_batch = !out->ranges.empty() && out->ranges.back().end > batch.header.base_offset;
  const int64_t bytes = record ? BytesOf(*record) : has_batch ? 0 : std::ssize(batch.bytes);
  const int32_t before = pending.allowance.taken;
  pending.bytes += bytes;
  if (before > 0 && pending.bytes > pending.request.bytes_max) return;
  // Compaction can have removed records that were locked when the window came.
  const LogExtents log = record ? window.extents() : window.ExtentsOf(batch);
  if (!record && (!has_batch || window.is_narrow()) && window.has_thinned_batch())
    session_.core->Verify(log);
  session_.core->Acquire(pending.request.holder, log, offset, record ? offset + 1 : log.to,
                         now_.mono, &pending.allowance, &out->ranges);
  if (pending.allowance.taken == before) return;
  if (!record.has_value()) {
    if (!has_batch) AppendBatch(batch.bytes, &out->batches);
    return;
  }
  record->leader_epoch = batch.header.leader_epoch;
  record->delivery_count = out->ranges.back().delivery_count;
  out->records.push_back(*std::move(record));
}

void LedPartition::WriteDeadLetters() {
  QueuePartitionCore& core = *session_.core;
  if (session_.is_writing_letters || !core.FindDying().has_value()) return;
  if (now_.mono < session_.dead_letter_pause.until())
    return WakeBy(session_.dead_letter_pause.until());
  DeadLetters dead = {config_->dead_letter_topic, queue_->name(), topic_, id_.partition};
  dead.renames_times = config_->jobs.obeys_headers;
  const bool copies = config_->copies_dead_records && !dead.to.empty();
  // The principal that turned on the copies might not be allowed to read other topics.
  const bool is_named = config_->topics.empty() || absl::c_count(config_->topics, topic_) > 0;
  std::vector<Offset> offsets;
  int64_t bytes = 0;
  for (std::optional<RecordRun> run = core.FindDying();
       run.has_value() && offsets.size() < kDeadLettersMax && bytes < kDeadLetterBytesMax;
       run = core.FindDying(run->first + 1)) {
    DeadLetter letter = {.record = {.offset = run->first}, .reason = run->state.reason};
    if (copies && !is_named) {
      letter.omitted = "not in share.topics";
    } else if (copies) {
      const LogWindow* const window = WindowAt(run->first, /*decoded=*/true);
      const Record* const record = window == nullptr ? nullptr : window->RecordAt(run->first);
      const bool is_gone =
          run->first < session_.view.log_start || run->first == session_.unreadable;
      if (window == nullptr && !is_gone) break;
      if (record != nullptr && window->ExtentAt(run->first)->terms.has_too_many_headers) {
        letter.omitted = "too large";
      } else if (record != nullptr) {
        letter.record = CopyOf(*record);
      } else {
        letter.omitted = run->first == session_.unreadable ? "unreadable" : "deleted";
      }
    }
    letter.record.delivery_count = run->state.attempts;
    bytes += BytesOf(letter.record);
    offsets.push_back(run->first);
    dead.letters.push_back(std::move(letter));
  }
  if (offsets.empty()) return;
  session_.is_writing_letters = true;
  auto done =
      Then([this, offsets](const absl::Status& status) { OnDeadLettersWritten(offsets, status); });
  // A dead letter about a dead letter in the same topic would be delivered, and die, endlessly.
  if (dead.to.empty() || dead.to == topic_) return done(absl::OkStatus());
  home_->seams->WriteDeadLetters(std::move(dead), std::move(done));
}

void LedPartition::OnDeadLettersWritten(const std::vector<Offset>& offsets,
                                        const absl::Status& status) {
  session_.is_writing_letters = false;
  session_.dead_letter_error = status;
  if (!status.ok()) {
    home_->counters->Add(Counter::kQueueDeadLetterErrors);
    return session_.dead_letter_pause.OnFailure(now_.mono);
  }
  session_.dead_letter_pause.OnSuccess();
  if (absl::c_linear_search(offsets, session_.unreadable)) session_.unreadable = Offset(-1);
  const std::string& to = config_->dead_letter_topic;
  if (to != topic_ && !config_->keeps_dead_without_letters()) {
    home_->counters->Add(to.empty() ? Counter::kQueueDropped : Counter::kQueueDeadLetters,
                         std::ssize(offsets));
  }
  for (const Offset offset : offsets) session_.core->OnDeadLettersWritten(offset, offset + 1);
}

}  // namespace catamaran::broker
