#include "client/cli/backup/partition_restorer.h"

#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

// Frames are joined up to this size, since each call waits for a sync on all replicas.
constexpr size_t kRestoreCallBytes = 2 * kFrameBytes + (256 << 10);
constexpr int kRewindsMax = 5;

// One call of RestorePartition.
class PartitionRestorer {
 public:
  PartitionRestorer(Leaders* leaders, Activity* activity, const RestoreOrder& order)
      : leaders_(leaders), activity_(activity), order_(order), saved_(order.saved) {}

  RestoreOutcome Run() {
    absl::Status& status = outcome_.status;
    if (saved_.end > Offset(0)) status = SendAll(/*asks_for_end=*/!order_.is_new);
    for (int i = 0; i < kRewindsMax && has_rewound_; ++i) status = SendAll(/*asks_for_end=*/true);
    outcome_.records = outcome_.saved_records = expected_.tally.records;
    outcome_.oldest = expected_.oldest;
    if (status.ok() && order_.counts) status = Count();
    return outcome_;
  }

 private:
  // Only its files say what a trimmed partition has. So they are read even if the log has it all.
  absl::Status SendAll(bool asks_for_end) {
    has_rewound_ = false;
    pending_ = {};
    if (saved_.is_trimmed) expected_ = {};
    log_end_ = order_.sends ? Offset(0) : saved_.end;
    if (order_.sends && asks_for_end) {
      CATAMARAN_ASSIGN_OR_RETURN(
          log_end_, leaders_->Append(order_.name, Offset(0), Offset(0), &pending_.batches));
    }
    if (log_end_ >= saved_.end && !saved_.is_trimmed) return absl::OkStatus();
    const Offset from = saved_.is_trimmed ? saved_.start : log_end_;
    for (int64_t file = FileWith(order_.files, saved_, from); file < saved_.files; ++file) {
      const absl::Status status =
          ReadRecordFile(order_.files, saved_, file, [this](Frame& frame) { return Take(frame); });
      if (status.ok()) continue;
      if (!IsDamage(status) || !order_.accepts_loss) return status;
      if (outcome_.damages.size() < kDamagesShownMax) outcome_.damages.push_back(status);
    }
    pending_.next = saved_.end;
    return Flush();
  }

  absl::Status Take(Frame& frame) {
    if (saved_.is_trimmed) {
      if (frame.next <= saved_.start) return absl::OkStatus();
      CATAMARAN_RETURN_IF_ERROR(DropRecordsBefore(saved_.start, &frame.batches));
      CATAMARAN_RETURN_IF_ERROR(CountBatches(frame.batches, &expected_));
    }
    if (frame.next <= log_end_) return absl::OkStatus();
    if (pending_.batches.size() + frame.batches.size() > kRestoreCallBytes)
      CATAMARAN_RETURN_IF_ERROR(Flush());
    pending_.next = frame.next;
    pending_.batches += frame.batches;
    return absl::OkStatus();
  }

  absl::Status Flush() {
    if (pending_.next <= log_end_) return absl::OkStatus();
    const int64_t bytes = std::ssize(pending_.batches);
    CATAMARAN_ASSIGN_OR_RETURN(
        log_end_, leaders_->Append(order_.name, log_end_, pending_.next, &pending_.batches));
    activity_->bytes += bytes;
    has_rewound_ = log_end_ < pending_.next;
    if (!has_rewound_) return absl::OkStatus();
    return MakeError(
        Reason::kOffsetOutOfRange,
        Cat("The log has lost restored records from offset ", log_end_.value(), " on."));
  }

  absl::Status Count() {
    SavedPartition found;
    MonotonicTime stalls_at = kNever;
    for (Offset position = saved_.start; position < saved_.end;) {
      auto data = leaders_->Fetch(order_.name, {position, kFrameBytes, kNoLeaderEpoch, true});
      if (ReasonOf(data.status()) == Reason::kOffsetOutOfRange) break;
      CATAMARAN_RETURN_IF_ERROR(data.status());
      outcome_.log_bytes += std::ssize(data->batches());
      CATAMARAN_ASSIGN_OR_RETURN(const Committed taken, TakeCommitted(&*data, position));
      CATAMARAN_RETURN_IF_ERROR(CountBatches(taken.frame.batches, &found, saved_.end));
      activity_->bytes += std::ssize(taken.frame.batches);
      // A new leader learns the high watermark from its followers.
      const MonotonicTime now = SystemClock().Now();
      stalls_at = taken.frame.next > position ? kNever : std::min(stalls_at, now + kCountPatience);
      if (now > stalls_at) break;
      position = taken.frame.next;
    }
    outcome_.records = found.tally.records;
    if (found.tally == expected_.tally) return absl::OkStatus();
    if (!order_.sends && found.tally.records < expected_.tally.records) return absl::OkStatus();
    // An earlier attempt can have met the damage.
    if (order_.accepts_loss && found.tally.records < expected_.tally.records && IsLossInFiles())
      return absl::OkStatus();
    return MakeFailure(
        absl::StatusCode::kDataLoss, "COUNT_DIFFERS",
        Cat("It has ", FormatCount(found.tally.records), " of ",
            Plural(expected_.tally.records, "saved record"),
            found.tally.records == expected_.tally.records ? ", but other ones." : "."),
        "Repeat the command. If that doesn't help, delete the new topic first.");
  }

  bool IsLossInFiles() {
    if (outcome_.damages.empty())
      outcome_.damages = VerifyFiles(order_.files, saved_, [](int64_t) {});
    return !outcome_.damages.empty();
  }

  static constexpr Duration kCountPatience = std::chrono::seconds(30);

  Leaders* const leaders_;
  Activity* const activity_;
  const RestoreOrder& order_;
  const SavedPartition& saved_;
  SavedPartition expected_ = saved_;  // only its tally and its oldest time count
  Offset log_end_{0};
  Frame pending_;  // continues the log
  bool has_rewound_ = false;
  RestoreOutcome outcome_;
};

}  // namespace

RestoreOutcome RestorePartition(Leaders* leaders, Activity* activity, const RestoreOrder& order) {
  return PartitionRestorer(leaders, activity, order).Run();
}

}  // namespace catamaran::cli::backup
