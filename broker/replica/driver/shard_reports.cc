// ReplicaShard: what its replicas know, on its way to the controller and to the disk.
#include <algorithm>
#include <utility>

#include "broker/replica/driver/replica_shard.h"
#include "metadata/image/log_comparison.h"

namespace catamaran::broker {
namespace {

// A crash loses the marks of so long. The more partitions have new ones, the longer the pause.
constexpr Duration kMarksPauseMin = std::chrono::milliseconds(20);
constexpr Duration kMarksPauseForEach = std::chrono::microseconds(200);
constexpr Duration kMarksPauseMax = std::chrono::seconds(10);
constexpr Duration kMarksPauseAfterFailure = std::chrono::seconds(1);

}  // namespace

// ---- reports ----

// Lost reports are repeated after a replica's next event, at the latest its maintenance.
void ReplicaShard::MaybeReport(const ReplicaRef& replica) {
  if (stopping_ || std::exchange(replica->awaits_report, true)) return;
  reporting_.push_back(replica);
  if (std::exchange(sends_reports_, true)) return;
  executor_->Post([self = shared_from_this()] { self->SendReports(); });
}

void ReplicaShard::SendReports() {
  const metadata::ImageRef image = catalog_->service()->image();
  const auto self = image->brokers().find(catalog_->self());
  const bool can_report = !stopping_ && self != image->brokers().end() &&
                          image->feature_level() >= metadata::kFeatureLevelOfLogEnds;
  metadata::ReportLogEndsCommand command{catalog_->self(), can_report ? self->second.epoch : 0, {}};
  const Times now = Now();
  while (!reporting_.empty() && command.logs.size() < metadata::kLogEndsPerReport) {
    const ReplicaRef replica = std::move(reporting_.front());
    reporting_.pop_front();
    replica->awaits_report = false;
    if (!can_report) continue;
    auto report = replica->core.TakeReport(command.epoch, now.mono >= has_waited_at_, now);
    if (!report.has_value()) continue;
    if (report->end != metadata::kUnreadableLogEnd || metadata::AllCompareLogs(image->brokers())) {
      command.logs.push_back(*std::move(report));
    }
  }
  sends_reports_ = !command.logs.empty();
  if (!sends_reports_) return;
  seams_.metadata->Submit(std::move(command), {},
                          [shard = shared_from_this()](const absl::StatusOr<metadata::Answer>&) {
                            shard->executor_->Post([shard] { shard->SendReports(); });
                          });
}

void ReplicaShard::OnBrokersChanged(const metadata::MetadataImage& image) {
  RepeatReports();
  const auto self = image.brokers().find(catalog_->self());
  if (has_waited_at_ != kNever || self == image.brokers().end() || self->second.fenced) return;
  has_waited_at_ = seams_.clock->Now() + kAbsentAfter;
  executor_->PostAt(has_waited_at_, [weak = weak_from_this()] {
    if (auto shard = weak.lock()) shard->RepeatReports();
  });
}

void ReplicaShard::RepeatReports() {
  for (const auto& [id, replica] : replicas_) {
    if (!replica->core.might_have_report()) continue;
    replica->core.RepeatReport();
    MaybeReport(replica);
  }
}

// ---- committed marks ----

void ReplicaShard::MaybeMark(const ReplicaRef& replica) {
  const std::pair<Offset, Offset> offsets = replica->core.committed_offsets();
  if (offsets == replica->marked || !replica->core.config().seeks_intact_copies) return;
  replica->marked = offsets;
  if (!std::exchange(replica->awaits_mark, true)) marking_.push_back(replica);
  if (!saves_marks_ && marks_timer_ == kNoTimer && !stopping_) ScheduleMarks();
}

void ReplicaShard::ScheduleMarks() {
  marks_timer_ = executor_->PostAt(std::max(save_marks_again_, seams_.clock->Now()),
                                   [weak = weak_from_this()] {
                                     if (auto self = weak.lock()) self->SaveMarks();
                                   });
}

void ReplicaShard::SaveMarks() {
  if (marks_timer_ != kNoTimer) executor_->Cancel(std::exchange(marks_timer_, kNoTimer));
  storage::CommittedMarks::Changes changes;
  for (const ReplicaRef& replica : std::exchange(marking_, {})) {
    replica->awaits_mark = false;
    const TopicPartitionId& id = replica->core.identity().partition;
    const storage::CommittedMark mark = replica->core.committed();
    // A log that has deleted all its records, or starts over, might know no epoch.
    const bool is_news = mark.end != LogMark() || replica->marked.second == Offset(0);
    if (is_news && mark != marks_->Find(id)) changes.emplace_back(id, mark);
  }
  const bool saves = std::exchange(marks_failed_, false) || !changes.empty();
  if (!saves && !has_unsynced_marks_) return;
  // After a power failure, only the marks show that a sealed log has lost whole batches.
  constexpr Duration kMarksSyncPause = std::chrono::seconds(1);
  const bool syncs = seams_.clock->Now() >= sync_marks_again_ || stopping_;
  if (syncs) sync_marks_again_ = seams_.clock->Now() + kMarksSyncPause;
  has_unsynced_marks_ = !syncs;
  saves_marks_ = true;
  save_marks_again_ =
      seams_.clock->Now() + std::clamp<Duration>(std::ssize(changes) * kMarksPauseForEach,
                                                 kMarksPauseMin, kMarksPauseMax);
  auto saved = std::make_shared<absl::Status>();
  seams_.pool->Submit(
      IoLane::kRead,  // it syncs now and then, and no producer should wait for that
      [saved, saves, syncs, marks = marks_, fs = seams_.fs, changes = std::move(changes),
       image = catalog_->service()->image(), self = catalog_->self()] {
        const auto is_needed = [&](const TopicPartitionId& id) {
          const metadata::PartitionState* state = image->FindPartition(id);
          return state != nullptr && metadata::Holds(state->replicas, self);
        };
        if (saves) *saved = marks->Save(*fs, changes, is_needed);
        if (syncs) marks->Sync(*fs).IgnoreError();  // older marks stay true
      },
      executor_,
      [saved, self = shared_from_this()] {
        self->saves_marks_ = false;
        if (self->stopping_) return self->MaybeFinishStopping();
        self->marks_failed_ = !saved->ok();
        if (!saved->ok())
          self->save_marks_again_ = self->save_marks_again_ + kMarksPauseAfterFailure;
        if (!saved->ok() || !self->marking_.empty() || self->has_unsynced_marks_)
          self->ScheduleMarks();
      });
}

}  // namespace catamaran::broker
