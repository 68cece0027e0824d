#include "client/cli/backup/partition_saver.h"

#include "base/batch/filter.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

// One call of SavePartition. Each step returns whether the next one can follow.
class PartitionSaver {
 public:
  PartitionSaver(Leaders* leaders, Activity* activity, const SaveOrder& order, SavedPartition saved)
      : leaders_(leaders),
        activity_(activity),
        order_(order),
        saved_(saved),
        writer_(order.files, order.codec, &saved_),
        position_(saved.end) {}

  SaveOutcome Run() {
    for (bool goes = CompareLastBatch(); goes && !activity_->stops;) goes = Step();
    if (outcome_.write.ok() && Publish()) writer_.RemoveLeftovers();
    return outcome_;
  }

 private:
  bool End(Ending ending) {
    outcome_.ending = ending;
    return false;
  }
  bool Fail(const absl::Status& status) {
    outcome_.read = status;
    return false;
  }
  bool Publish() {
    outcome_.write = writer_.Close();
    saved_.log_start = std::min(order_.log_start, saved_.end);
    if (outcome_.write.ok()) order_.publish(saved_);
    return outcome_.write.ok();
  }

  // After a rollback of the data directories, other records can have the same offsets and epochs.
  bool CompareLastBatch() {
    if (order_.target < saved_.end) return End(Ending::kTruncated);
    const std::optional<Front>& front = order_.files.front;  // the topic has erased records again
    if (front.has_value() && order_.log_start < front->start) return End(Ending::kTruncated);
    if (saved_.last_batch < Offset(0)) return true;
    const auto data = leaders_->Fetch(order_.name, {.offset = saved_.last_batch, .bytes_max = 1});
    if (ReasonOf(data.status()) == Reason::kOffsetOutOfRange) return true;
    if (!data.ok()) return Fail(data.status());
    const std::string_view batches = data->batches();
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(batches);
    if (!header.ok() || header->size_bytes() > batches.size() || header->record_count == 0 ||
        IsThinned(*header))
      return true;
    return DigestOf(batches.substr(0, header->size_bytes())) == saved_.last_digest ||
           End(Ending::kTruncated);
  }

  bool Step() {
    const bool continues = saved_.has_begun && position_ == saved_.end;
    absl::StatusOr<v1::PartitionData> data = leaders_->Fetch(
        order_.name, {position_, kFrameBytes, continues ? saved_.epoch : kNoLeaderEpoch,
                      /*waits=*/position_ < order_.target});
    if (ReasonOf(data.status()) == Reason::kOffsetOutOfRange) return Relocate(data.status());
    if (!data.ok()) return Fail(data.status());
    if (!std::exchange(saved_.has_begun, true)) saved_.start = saved_.end = position_;
    if (MissesTombstones(*data)) return End(Ending::kTombstones);
    const absl::StatusOr<Committed> taken = TakeCommitted(&*data, position_);
    if (!taken.ok()) return Fail(taken.status());
    // Only the log's start can lie within a batch.
    if (taken->first >= Offset(0) && taken->first < saved_.end && saved_.end > saved_.start)
      return End(Ending::kTruncated);
    const bool is_all_deleted =
        position_ > saved_.end && position_.value() == data->high_watermark();
    if (taken->frame.next > position_ || is_all_deleted)
      return Add(*taken) && position_ < order_.target;
    if (saved_.end >= order_.target) return false;
    return Wait(*data);
  }

  // The run can be hours old, so only a transaction is measured from its beginning.
  bool Wait(const v1::PartitionData& data) {
    const MonotonicTime now = SystemClock().Now();
    if (data.last_stable_offset() > position_.value() ||
        data.high_watermark() < order_.target.value()) {
      stalls_at_ = std::min(stalls_at_, now + order_.patience);
      return now < stalls_at_ ||
             Fail(MakeError(Reason::kDeadlineExceeded,
                            Cat("Its leader sends no records from offset ", position_.value(),
                                " on. See 'catamaran cluster health'.")));
    }
    if (now < order_.waits_until) return true;
    return Fail(MakeError(Reason::kTransactionPending,
                          Cat("An open transaction hides the records from offset ",
                              position_.value(), " on. See 'catamaran transaction list'.")));
  }

  bool Relocate(const absl::Status& refusal) {
    const Offset log_start(NumberIn(refusal, "log_start"));
    if (NumberIn(refusal, "diverged_at") >= 0 || log_start <= position_)
      return End(Ending::kTruncated);
    position_ = log_start;
    return true;
  }

  // The copy might have a value whose tombstone it will never get.
  bool MissesTombstones(const v1::PartitionData& data) {
    if (!data.has_tombstones_from()) return false;
    const Offset from(data.tombstones_from());
    if (saved_.tally.records > 0 &&
        (position_ > saved_.end || from > std::max(position_, saved_.tombstones_from)))
      return true;
    saved_.tombstones_from = std::max(saved_.tombstones_from, from);
    return false;
  }

  bool Add(const Committed& taken) {
    const int64_t missed = (order_.minds_deletions ? position_ - saved_.end : 0) + taken.given_up;
    if (missed > 0) saved_.missed_before = position_ + taken.given_up;
    saved_.missed += missed;
    saved_.newly_missed += missed;
    outcome_.write = writer_.Add(taken);
    saved_.epoch = taken.epoch;
    position_ = taken.frame.next;
    stalls_at_ = kNever;
    activity_->bytes += std::ssize(taken.frame.batches);
    return outcome_.write.ok() && (!writer_.is_full() || Publish());
  }

  Leaders* const leaders_;
  Activity* const activity_;
  const SaveOrder& order_;
  SavedPartition saved_;
  FileWriter writer_;
  Offset position_;  // Invariant: saved_.end, or the log's start if that is later
  MonotonicTime stalls_at_ = kNever;
  SaveOutcome outcome_;
};

}  // namespace

SaveOutcome SavePartition(Leaders* leaders, Activity* activity, const SaveOrder& order,
                          SavedPartition saved) {
  return PartitionSaver(leaders, activity, order, saved).Run();
}

}  // namespace catamaran::cli::backup
