// LedPartition: reads the log into windows, one read at a time.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "broker/queue/leader/led_partition.h"

namespace catamaran::broker {
namespace {

// One window is for new records, the others for retries and dead letters.
constexpr size_t kWindowsMax = 4;
// Jobs that are due lie all over the log, so each has a narrow window. These limit them, and so
// how many such jobs one request can get from a partition.
constexpr size_t kNarrowWindowsMax = 32;
constexpr int64_t kNarrowWindowBytesMax = 16 << 20;
// With so many ready records among so many offsets, one read for all of them is faster.
constexpr int64_t kDenseRecords = 16;
constexpr int64_t kDenseOffsets = 256;
constexpr size_t kSmallReadBytes = 64 << 10;
constexpr size_t kLargeReadBytes = 1 << 20;
// Large reads of all partitions of a queue together.
constexpr size_t kQueueReadBytes = 16 << 20;

// Producers change the bounds all the time.
constexpr Duration kBoundsInterval = std::chrono::milliseconds(100);
// Without workers, no read shows that its cause has ended.
constexpr Duration kFailedReadKnownFor = std::chrono::seconds(30);

bool IsLoneJob(const RunTable& runs, const RecordRun& ready) {
  if (ready.state.scheduled == TimestampMs(0)) return false;
  const Offset end = ready.first + kDenseOffsets;
  int64_t near = 0;
  for (auto run = runs.FindReady(ready.first, end); run && near < kDenseRecords;
       run = runs.FindReady(run->end, end)) {
    near += run->size();
  }
  return near < kDenseRecords;
}

// The offset after the last ready record of the range, but at least after `from`.
Offset EndOfReady(const RunTable& runs, Offset from, Offset to) {
  Offset end = from + 1;
  while (const std::optional<RecordRun> run = runs.FindReady(end, to)) end = run->end;
  return end;
}

}  // namespace

Offset LedPartition::readable_end() const {
  return config_->read_committed ? session_.view.last_stable : session_.view.high_watermark;
}

bool LedPartition::knows_oldest() const {
  const Offset oldest = session_.core->oldest_due().unscheduled;
  return knows_bounds() && (session_.probed == oldest || oldest >= readable_end());
}

int64_t LedPartition::behind_transactions() const {
  const PartitionView& view = session_.view;
  if (!config_->read_committed || view.unstable_producer == kNoProducerId) return 0;
  return std::max<int64_t>(view.high_watermark - std::max(view.last_stable, session_.core->next()),
                           0);
}

bool LedPartition::knows_unstable() const {
  return behind_transactions() == 0 || session_.unstable == session_.view.last_stable;
}

// Only the time is taken: the core must not learn of this record.
void LedPartition::OnUnstableRead(Offset offset, const ReadOutcome& outcome) {
  const LogWindow window(offset, outcome.data);
  const LogWindow::Batch* const batch = window.BatchFrom(offset);
  session_.unstable = offset;
  session_.unstable_timestamp = batch == nullptr ? kNoTimestamp : batch->header.max_timestamp;
  session_.unstable_seen_at = now_.mono;
}

const LogWindow* LedPartition::WindowAt(Offset offset, bool decoded) {
  for (KeptWindow& kept : session_.windows) {
    if (!kept.window->Covers(offset) || (decoded && !kept.window->is_decoded())) continue;
    kept.used_at = now_.mono;
    return kept.window.get();
  }
  return nullptr;
}

void LedPartition::LearnFromWindows() {
  QueuePartitionCore& core = *session_.core;
  while (core.runs().ready_count() == 0) {
    const std::optional<Offset> next = core.NextToLearn(!session_.is_over_memory_limit);
    const LogWindow* const window = next ? WindowAt(*next, /*decoded=*/false) : nullptr;
    if (window == nullptr) return;
    core.Learn(window->extents(), !session_.is_over_memory_limit);
  }
}

void LedPartition::MaybeRead() {
  if (session_.is_reading) return;
  if (now_.mono < pause_.until()) return WakeBy(pause_.until());
  QueuePartitionCore& core = *session_.core;
  if (absl::c_any_of(inspections_,
                     [](const PendingInspection& each) { return !each.has_probed; }) &&
      !knows_oldest()) {
    return Read(core.oldest_due().unscheduled, Purpose::kProbe);
  }
  if (absl::c_any_of(inspections_,
                     [](const PendingInspection& each) { return !each.has_probed_unstable; }) &&
      !knows_unstable()) {
    return Read(session_.view.last_stable, Purpose::kUnstable);
  }
  if (!session_.is_writing_letters && now_.mono >= session_.dead_letter_pause.until()) {
    const std::optional<RecordRun> dying = core.FindDying();
    if (dying.has_value() && IsReadable(dying->first))
      return Read(dying->first, Purpose::kDeadLetters);
  }
  MaybeReadForDelivery();
}

void LedPartition::MaybeReadForDelivery() {
  QueuePartitionCore& core = *session_.core;
  // Without room for windows, it reads only what it can deliver at once.
  const bool has_room = home_->window_bytes <= home_->window_bytes_max;
  // Up to its first ready record, so that its counts and its position show what is scheduled.
  const bool reads_ahead =
      config_->jobs.any() && learns_without_workers() && core.runs().ready_count() == 0;
  if (!HasWaiters() && !(has_room && (now_.mono < demand_until_ || reads_ahead))) return;
  LearnFromWindows();
  if (core.runs().ready_count() == 0) {
    const std::optional<Offset> next = core.NextToLearn(!session_.is_over_memory_limit);
    if (next.has_value() && IsReadable(*next)) Read(*next, Purpose::kDelivery);
    return;
  }
  if (!has_room && (!core.can_lock() || now_.mono >= session_.lease_until)) return;
  const std::optional<RecordRun> ready = FirstReadyWithoutWindow();
  if (!ready.has_value() || !IsReadable(ready->first)) return;
  Read(ready->first, IsLoneJob(core.runs(), *ready) ? Purpose::kDueJob : Purpose::kDelivery);
}

std::optional<RecordRun> LedPartition::FirstReadyWithoutWindow() {
  size_t count = 1;
  int64_t bytes = 0;
  for (const KeptWindow& kept : session_.windows) {
    count += kept.window->is_narrow();
    bytes += kept.window->is_narrow() ? kept.window->bytes() : 0;
  }
  const bool can_look_past = count < kNarrowWindowsMax && bytes < kNarrowWindowBytesMax &&
                             home_->window_bytes < home_->window_bytes_max / 2;
  std::optional<RecordRun> ready = session_.core->runs().FindReady();
  while (ready.has_value()) {
    const LogWindow* const window = WindowAt(ready->first, demands_records_);
    if (window == nullptr) break;
    if (!window->is_narrow() || !can_look_past) return std::nullopt;
    ready = session_.core->runs().FindReady(window->extents().to);
  }
  return ready;
}

// Rereads the log's bounds, so that the windows don't keep delivering deleted records.
void LedPartition::MaybeReadBounds() {
  if (session_.windows.empty() || session_.is_reading || session_.is_watched) return;
  const MonotonicTime due = std::max(session_.read_at + kBoundsInterval, pause_.until());
  now_.mono >= due ? Read(readable_end(), Purpose::kBounds) : WakeBy(due);
}

void LedPartition::Read(Offset offset, Purpose purpose) {
  session_.read_at = now_.mono;
  if (session_.watch == nullptr) {
    session_.watch = std::make_shared<BoundsWatch>(Then([this] { session_.is_watched = false; }));
  }
  session_.is_reading = session_.is_watched = true;
  const size_t large =
      std::clamp(kQueueReadBytes / queue_->partition_count(), kSmallReadBytes, kLargeReadBytes);
  // A read of a single batch doesn't wait for the pace of old reads.
  const bool is_look = purpose != Purpose::kDelivery && purpose != Purpose::kDeadLetters;
  const size_t bytes = is_look ? 1 : demands_many_ ? large : kSmallReadBytes;
  home_->seams->Read(
      id_, {.offset = offset,
            .bytes_max = bytes,
            .read_committed = config_->read_committed && purpose != Purpose::kUnstable,
            .expected_epoch = epoch_,
            .watch = session_.watch,
            .reply = Then([this, offset, purpose](const absl::Status& status, ReadOutcome outcome) {
              OnRead(offset, purpose, status, std::move(outcome));
            })});
}

void LedPartition::OnRead(Offset offset, Purpose purpose, const absl::Status& status,
                          ReadOutcome outcome) {
  if (purpose == Purpose::kUnstable) {
    for (PendingInspection& pending : inspections_) pending.has_probed_unstable = true;
  }
  const bool is_deleted =
      ReasonOf(status) == Reason::kOffsetOutOfRange && offset < outcome.view.log_start;
  if (!status.ok() && !is_deleted) return OnReadFailed(offset, purpose, status);
  session_.view = outcome.view;
  session_.core->DeleteBefore(outcome.view.log_start);
  if (purpose == Purpose::kUnstable) OnUnstableRead(offset, outcome);
  if (purpose == Purpose::kBounds || purpose == Purpose::kUnstable) {
    session_.is_reading = false;
    return;
  }
  // A count would change the state that a mirror sets, and the source's workers have their own log.
  auto window = std::make_unique<LogWindow>(offset, outcome.data, names_losses_ && !is_mirrored_);
  if (purpose == Purpose::kDueJob)
    window->Narrow(offset, EndOfReady(session_.core->runs(), offset, window->extents().to));
  const bool keeps_records =
      purpose == Purpose::kDeadLetters || (IsForDelivery(purpose) && demands_records_);
  const bool decodes = keeps_records || window->has_thinned_batch() || window->is_narrow() ||
                       config_->orders_by_key || config_->jobs.any();
  if (!decodes) return OnWindow(offset, purpose, std::move(window));
  struct Decoding {
    std::unique_ptr<LogWindow> window;
    absl::Status status = {};
  };
  const auto job = std::make_shared<Decoding>(Decoding{std::move(window)});
  const auto decode = [job, config = config_, keeps_records,
                       limit = home_->decompressed_bytes_max] {
    job->status = job->window->Decode(*config, keeps_records, limit);
  };
  const auto decoded = [this, job, offset, purpose, config = config_] {
    if (!job->status.ok()) return OnReadFailed(offset, purpose, job->status);
    if (!DecodeAlike(*config, *config_)) {  // it's read again
      session_.is_reading = session_.is_watched = false;
      return;
    }
    OnWindow(offset, purpose, std::move(job->window));
  };
  if (job->window->is_quick_to_decode()) {
    decode();
    return decoded();
  }
  home_->pool->Submit(IoLane::kCompute, decode, home_->executor, Then(decoded));
}

void LedPartition::OnWindow(Offset offset, Purpose purpose, std::unique_ptr<LogWindow> window) {
  QueuePartitionCore& core = *session_.core;
  session_.is_reading = false;
  pause_.OnSuccess();
  if (!session_.writing.has_value()) last_error_ = absl::OkStatus();
  if (IsForDelivery(purpose) || window->Covers(session_.blocked_at))
    session_.blocked_at = Offset(-1);
  core.Verify(window->extents());
  const std::optional<Offset> next = core.NextToLearn(!session_.is_over_memory_limit);
  if (next && window->Covers(*next) && (purpose != Purpose::kProbe || learns_without_workers())) {
    core.Learn(window->extents(), !session_.is_over_memory_limit);
  }
  if (purpose == Purpose::kProbe) OnProbed(offset, *window);
  if (!window->Covers(offset)) {
    // Below the end, only a deletion explains an empty answer. This keeps it from spinning.
    if (offset >= session_.view.log_start && offset < readable_end()) pause_.OnFailure(now_.mono);
    return;
  }
  home_->window_bytes += window->bytes();
  session_.windows.insert(session_.windows.begin(), {std::move(window), now_.mono});
}

void LedPartition::OnProbed(Offset offset, const LogWindow& window) {
  const Offset oldest = session_.core->oldest_due().unscheduled;
  const bool has_batch = window.BatchFrom(offset) != nullptr;
  // If it has only passed offsets without records, it reads on.
  if (has_batch || oldest <= offset) {
    for (PendingInspection& pending : inspections_) pending.has_probed = true;
  }
  if (!has_batch) return;
  // The core can just have scheduled or left out the first records.
  const Offset probed = config_->jobs.any() ? std::max(offset, oldest) : offset;
  const std::span<const Extent> extents = window.extents().From(probed);
  session_.probed = extents.empty() ? Offset(-1) : probed;
  session_.probed_timestamp.reset();
  if (extents.empty()) return;
  const JobTerms& terms = extents.front().terms;
  const TimestampMs timestamp = window.BatchFrom(probed)->header.max_timestamp;
  const TimestampMs due = std::max(terms.scheduled, terms.delayed);
  session_.probed_timestamp = due > TimestampMs(0) ? std::max(timestamp, due) : timestamp;
}

void LedPartition::OnReadFailed(Offset offset, Purpose purpose, const absl::Status& status) {
  session_.is_reading = session_.is_watched = false;
  const Reason reason = ReasonOf(status);
  if (reason == Reason::kOffsetOutOfRange) return StartOver(status);
  if (purpose == Purpose::kDeadLetters) {  // deliveries continue
    if (!IsRetriable(reason) && reason != Reason::kStorageFailed) session_.unreadable = offset;
    return OnDeadLettersWritten({}, status);
  }
  // The oldest record can be in a bucket that is down. Only a redrive needs it.
  if (purpose == Purpose::kProbe && reason == Reason::kOverloaded) {
    for (PendingInspection& pending : inspections_) {
      pending.has_probed |= pending.inspection.redrive_first >= pending.inspection.redrive_end;
    }
    if (absl::c_all_of(inspections_, std::mem_fn(&PendingInspection::has_probed))) return;
  }
  if (IsForDelivery(purpose) && (reason == Reason::kOverloaded || reason == Reason::kCorruptLog)) {
    session_.blocked_at = offset;
    session_.blocked_by = status;
    session_.blocked_until = now_.mono + kFailedReadKnownFor;
  }
  last_error_ = status;
  pause_.OnFailure(now_.mono);
  if (IsRetriable(reason)) return;
  if (IsForDelivery(purpose)) FailWaiters(status);
  if (purpose == Purpose::kProbe) {
    for (PendingInspection& pending : inspections_) pending.has_probed = true;
  }
}

bool LedPartition::IsWorthKeeping(const LogWindow& window) const {
  const QueuePartitionCore& core = *session_.core;
  const LogExtents log = window.extents();
  const auto has = [&](RecordPhase phase) {
    return core.runs().Find(phase, log.from, log.to).has_value();
  };
  if (has(RecordPhase::kWaiting) || has(RecordPhase::kDying)) return true;
  return !window.is_narrow() && (window.Covers(core.next()) || has(RecordPhase::kLocked));
}

void LedPartition::DropWindows(bool all) {
  std::vector<KeptWindow>& windows = session_.windows;
  if (windows.empty()) return;
  const bool has_demand = now_.mono < demand_until_;
  all = all || home_->window_bytes > home_->window_bytes_max || !(has_demand || HasWaiters());
  absl::c_stable_sort(windows, [](const auto& a, const auto& b) { return a.used_at > b.used_at; });
  size_t wide = 0;
  size_t narrow = 0;
  std::erase_if(windows, [&](const KeptWindow& kept) {
    const bool is_narrow = kept.window->is_narrow();
    size_t& count = is_narrow ? narrow : wide;
    if (!all && count < (is_narrow ? kNarrowWindowsMax : kWindowsMax) &&
        IsWorthKeeping(*kept.window)) {
      ++count;
      return false;
    }
    home_->window_bytes -= kept.window->bytes();
    return true;
  });
  if (!windows.empty() && has_demand) WakeBy(demand_until_);
}

}  // namespace catamaran::broker
