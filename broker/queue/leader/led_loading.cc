// LedPartition: what it exchanges with the queue's coordinator.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/queue/leader/led_partition.h"

namespace catamaran::broker {

// The settings decide where a new state starts, so they must be the current ones.
void LedPartition::Load() {
  stage_ = Stage::kLoading;
  home_->seams->Refresh(Then([this](bool current) {
    if (!FollowMetadata()) return;
    if (current) return FindStart();
    StartOver(MakeError(Reason::kLeaderUnknown, "Its leader can't reach the controller."));
  }));
}

void LedPartition::FindStart(bool asks_bucket) {
  OffsetCommand command = {
      .read_committed = config_->read_committed, .wants_end = true, .expected_epoch = epoch_};
  if (config_->starts_at_age_ms.has_value() && asks_bucket) {
    command.at_or_after = std::max(TimestampMs(0), now_.wall - *config_->starts_at_age_ms);
  }
  command.reply = Then([this, asks_bucket](const absl::StatusOr<OffsetAnswer>& answer) {
    OnStart(asks_bucket, answer);
  });
  home_->seams->ListOffset(id_, std::move(command));
}

void LedPartition::OnStart(bool has_asked_bucket, const absl::StatusOr<OffsetAnswer>& answer) {
  const absl::StatusOr<metadata::TopicRef> topic = home_->seams->FindLed(id_);
  const Reason reason = ReasonOf(answer.status());
  if (has_asked_bucket && (reason == Reason::kOverloaded || reason == Reason::kCorruptLog) &&
      topic.ok() && (*topic)->partitions[static_cast<size_t>(id_.partition.value())].tier) {
    return FindStart(/*asks_bucket=*/false);
  }
  if (!answer.ok() || !topic.ok()) return StartOver(answer.ok() ? topic.status() : answer.status());
  session_.view = answer->view;
  session_.id = ++last_session_;
  session_.load = {.partition = id_,
                   .leader_epoch = epoch_,
                   .session = session_.id,
                   .partition_count = static_cast<int32_t>((*topic)->partitions.size()),
                   .log_start = answer->view.log_start,
                   .start = config_->starts_at_earliest ? answer->view.log_start
                            : answer->found.has_value() ? answer->found->offset
                                                        : readable_end()};
  if (!has_asked_bucket) session_.load->start = kUnknownQueueStart;
  session_.load->awaits_handover =
      home_->recent_leaders.MightHandOver(now_.mono, *home_->seams->image(), id_);
  queue_->OnDue(id_);
}

void LedPartition::AddTo(StoreQueueCommand* command) {
  if (session_.load.has_value()) return command->loads.push_back(*std::exchange(session_.load, {}));
  if (stage_ != Stage::kServing) return;
  QueuePartitionCore& core = *session_.core;
  const bool is_stored = core.stored_number() >= core.needed_number();
  if (is_stored && !session_.wants_lease && !session_.wants_check) return;
  QueueWrite write = is_stored ? QueueWrite() : core.TakeWrite();
  write.partition = id_;
  write.session = session_.id;
  session_.writing = write.number;
  session_.is_checking = std::exchange(session_.wants_check, false);
  command->writes.push_back(std::move(write));
}

void LedPartition::OnLoaded(absl::StatusOr<LoadedQueue> loaded, MonotonicTime sent_at,
                            bool is_over_memory_limit) {
  if (!FollowMetadata()) return;
  if (!loaded.ok()) {
    StartOver(loaded.status());
    return Advance();
  }
  session_.lease_until = sent_at + kQueueLease;
  session_.is_over_memory_limit = is_over_memory_limit;
  const MonotonicTime quiet_until = now_.mono + loaded->quiet;
  home_->executor->PostAt(
      quiet_until, Then([this, state = *std::move(loaded)]() mutable {
        OffsetCommand command = {
            .wants_end = true, .end_of = state.end_epoch, .expected_epoch = epoch_};
        command.reply = Then(
            [this, kept = std::move(state)](const absl::StatusOr<OffsetAnswer>& answer) mutable {
              OnEnd(std::move(kept), answer);
            });
        home_->seams->ListOffset(id_, std::move(command));
      }));
}

void LedPartition::OnEnd(LoadedQueue loaded, const absl::StatusOr<OffsetAnswer>& answer) {
  if (!answer.ok()) return StartOver(answer.status());
  session_.view = answer->view;
  Offset log_end = answer->view.high_watermark;
  if (loaded.end_epoch == kNoLeaderEpoch) {  // a reset, which has lost nothing
    loaded.end = std::max(loaded.end, answer->view.log_start);
  } else {
    // Records of later epochs below the end have replaced lost ones.
    log_end = std::min(log_end, answer->end_of_epoch.start_offset);
  }
  session_.state_epoch = loaded.state_epoch;
  session_.owner = loaded.owner;
  session_.core.emplace(config_, loaded, now_);
  session_.core->Truncate(log_end);
  session_.core->DeleteBefore(answer->view.log_start);
  stage_ = Stage::kServing;
  last_error_ = absl::OkStatus();
  pause_.OnSuccess();
}

void LedPartition::OnWritten(const absl::Status& status, MonotonicTime sent_at,
                             bool is_over_memory_limit) {
  if (!FollowMetadata() || !session_.writing.has_value()) return;
  const int64_t number = *std::exchange(session_.writing, std::nullopt);
  const bool was_check = std::exchange(session_.is_checking, false);
  const Reason reason = ReasonOf(status);
  last_error_ = status;
  if (status.ok()) {
    session_.core->OnStored(number);
    // Dead records already have their letters, and mustn't use up the memory of other queues.
    if (is_over_memory_limit)
      session_.core->ForgetDead(session_.core->runs().count(RecordPhase::kDead) / 2);
    session_.lease_until = sent_at + kQueueLease;
    session_.is_over_memory_limit = is_over_memory_limit;
  } else if (reason == Reason::kFencedEpoch || reason == Reason::kUnknownQueue ||
             reason == Reason::kWrongGroupType) {
    StartOver(status);
  } else {  // The next write replaces this one, so the locks can stay.
    session_.wants_check |= was_check;
  }
  session_.wants_lease = false;
  Advance();
}

}  // namespace catamaran::broker
