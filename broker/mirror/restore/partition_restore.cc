#include "broker/mirror/restore/partition_restore.h"

#include "base/text.h"
#include "broker/mirror/rules/copy.h"
#include "metadata/image/backup_restore.h"

namespace catamaran::broker::mirror {
namespace {

constexpr Duration kRestoreWriteTime = std::chrono::seconds(10);
constexpr Duration kRestoreCommitTime = std::chrono::seconds(3);

}  // namespace

std::string ExplainLoss(const metadata::TopicState& topic, PartitionIndex index) {
  const metadata::FeedState& state = *topic.partitions[static_cast<size_t>(index.value())].feed;
  return Cat("The objects with the offsets ", state.stop.from.value(), " to ",
             state.stop.to.value() - 1, " in ", topic.mirror->cluster_id, "/",
             tier::FolderOf({topic.mirror->source_id, index}),
             " are missing or damaged, or a repair has given them up. Put them back, or repeat "
             "'catamaran tier restore' with --accept-loss.");
}

void PartitionRestore::OnTick(const metadata::TopicState& topic) {
  if (again_ == kNever || change_.has_value()) return;
  if (topic_ != nullptr && (In(topic).feed->revision != state().revision ||
                            topic.mirror->phase != topic_->topic->mirror->phase)) {
    troubled_since_ = kNever;
    again_ = tier_->Now();
  }
  if (tier_->Now() >= again_) Look();
}

RestoreStatus PartitionRestore::status(const metadata::TopicState& topic) const {
  const metadata::FeedState& feed = *In(topic).feed;
  RestoreStatus status{{.partition = id_, .leader_epoch = epoch_, .source_end = feed.source_end},
                       topic.name,
                       feed.stop.reason != metadata::FeedStop::kNone};
  if (end_ >= Offset(0))
    status.report.end = std::min(std::max(end_, feed.copied.origin), feed.source_end);
  if (troubled_since_ != kNever) status.stalled_for = tier_->Now() - troubled_since_;
  if (status.stalled_for > kRestoreCommitTime) status.report.trouble = trouble_;
  if (status.has_stopped) status.report.trouble = ExplainLoss(topic, id_.partition);
  return status;
}

void PartitionRestore::Look() {
  again_ = kNever;
  const absl::StatusOr<CatalogTopicRef> topic = context_.catalog->FindById(id_.topic);
  if (!topic.ok()) return Fail(topic.status());
  topic_ = *topic;
  context_.replicas->ListOffset(*topic_, id_.partition,
                                {.wants_end = true,
                                 .expected_epoch = epoch_,
                                 .reply = tier_->life.Once(Step(&PartitionRestore::OnLooked))});
}

void PartitionRestore::OnLooked(OffsetAnswer answer) {
  const PartitionView& view = answer.view;
  if (view.high_watermark < view.log_end)
    return Fail(absl::UnavailableError("The copied records wait for in-sync replicas."));
  end_ = view.log_end;
  const Offset origin = state().copied.origin;
  if (view.log_start < origin && end_ >= origin) {
    return context_.replicas->DeleteRecords(
        *topic_, id_.partition,
        {origin, tier_->Now() + kRestoreWriteTime,
         tier_->life.Once(Step(&PartitionRestore::OnStartMoved)),
         "the restored records begin there"});
  }
  if (end_ >= state().source_end) return Finish(view);
  if (metadata::IsFromBackup(*topic_->topic->mirror))
    return Fail(absl::UnavailableError("It lacks records. Repeat 'catamaran backup restore'."));
  if (const absl::Status uploads = CheckUploads(); !uploads.ok()) return Fail(uploads);
  if (origin < state().source_end)
    return turns_->Enter(1, std::bind_front(&PartitionRestore::Download, shared_from_this()));
  PlainBatches nothing{epoch_, end_};
  nothing.SkipTo(origin);
  Append(std::move(nothing.bytes), origin);
}

void PartitionRestore::OnStartMoved(Offset) { Rest(Duration(0)); }

// Otherwise the whole topic could pile up on the disks.
absl::Status PartitionRestore::CheckUploads() {
  constexpr int64_t kObjectsPerMark = 4;
  if (bytes_since_mark_ >= kObjectsPerMark * tier_->options.object_bytes) {
    marks_[0] = std::exchange(marks_[1], end_);
    bytes_since_mark_ = 0;
  }
  const metadata::TopicConfig& config = topic_->config;
  if (marks_[0] == Offset(0) || !config.wants_tier() || config.pauses_uploads)
    return absl::OkStatus();
  const metadata::TierRef& tier = In(*topic_->topic).tier;
  if (tier && tier->end() >= marks_[0] && !tier->is_damaged() &&
      !tier_->metadata->image()->bucket()->is_contested)
    return absl::OkStatus();
  return absl::UnavailableError(
      "The copied records can't leave the disks yet. See 'catamaran tier describe'. With "
      "remote.log.copy.disable=true, it continues without uploads.");
}

void PartitionRestore::Download() {
  has_turn_ = true;
  const metadata::ImageRef image = tier_->metadata->image();
  const metadata::PartitionState* now = image->FindPartition(id_);
  if (now == nullptr || now->leader_epoch != epoch_) return Rest(Duration(0));
  const Offset from = std::max(end_, state().copied.origin);
  if (reader_ == nullptr || reader_->position() != from) {
    const metadata::TopicMirror& source = *topic_->topic->mirror;
    reader_ = std::make_shared<tier::StoredReader>(
        tier::Bucket(tier_, Uuid::FromString(source.cluster_id).value()),
        TopicPartitionId{source.source_id, id_.partition},
        tier::RestoreSource::Decode(state().restore.manifest), from);
  }
  // Only its requests own it meanwhile, so a stop frees both.
  const std::weak_ptr reader = reader_;
  std::exchange(reader_, nullptr)
      ->Read([this, self = shared_from_this(), reader](absl::StatusOr<tier::Stretch> stretch) {
        if (!stretch.ok()) return Fail(stretch.status());
        if (!stretch->chunks.empty()) reader_ = reader.lock();
        OnDownloaded(*std::move(stretch));
      });
}

void PartitionRestore::OnDownloaded(tier::Stretch stretch) {
  // A large batch is restored whatever limits.batch_bytes is.
  tier_->Compute(std::bind_front(MakePlain, PlainBatches{epoch_, end_}, state().copied.origin,
                                 std::move(stretch)),
                 Step(&PartitionRestore::OnConverted));
}

// Z3: also accepted offsets are skipped only if they are still lost.
void PartitionRestore::OnConverted(PlainBatches batches) {
  metadata::FeedState next = state();
  next.stop.reason = metadata::FeedStop::kNone;
  if (batches.bytes.empty()) {
    const Offset from = std::max(end_, next.copied.origin);
    if (from < next.stop.from || batches.lost_to > next.copied.skip_to) {
      next.copied.skip_to = next.copied.origin;
      return Propose(Stopped(next, metadata::FeedStop::kUnreadable, from, batches.lost_to));
    }
    batches.SkipTo(batches.lost_to);
  }
  next == state() ? Append(std::move(batches.bytes), batches.end) : Propose(next);
}

void PartitionRestore::Finish(const PartitionView& view) {
  const TimestampMs now = tier_->clock->WallNow();
  metadata::FeedState next = state();
  next.stop.reason = metadata::FeedStop::kNone;
  if (!std::exchange(next.restore.is_done, true)) next.complete_at = now;
  if (topic_->topic->mirror->follows()) return Propose(next);
  Copy seal = PlanSeal(next, {epoch_, end_}, view.log_start, view.last_stable,
                       /*is_forced=*/metadata::EndsWithLeap(*topic_->topic->mirror), now);
  seal.batches.empty() ? Propose(seal.state) : Append(std::move(seal.batches), seal.end);
}

void PartitionRestore::Append(std::string batches, Offset end) {
  bytes_since_mark_ += std::ssize(batches);
  context_.replicas->Produce(*topic_, id_.partition,
                             {.batch = std::move(batches),
                              .raise_to_sync = true,
                              .deadline = tier_->Now() + kRestoreWriteTime,
                              .expected_epoch = epoch_,
                              .mirrored = storage::Appended{end_, end - 1},
                              .reply = tier_->life.Once(Step(&PartitionRestore::OnAppended))});
}

void PartitionRestore::OnAppended(ProduceOutcome) {
  troubled_since_ = kNever;
  EndTurn();
  Look();
}

// Without a change, it waits for a person, for lost objects, or for the other partitions.
void PartitionRestore::Propose(const metadata::FeedState& next) {
  if (next == state()) {
    troubled_since_ = kNever;
    return Rest(2 * tier_->options.pause_max);
  }
  change_ = next;
  trouble_ = "The controller hasn't stored its state yet.";
  troubled_since_ = std::min(troubled_since_, tier_->Now());
  Rest(kRestoreCommitTime);
}

void PartitionRestore::Fail(const absl::Status& error) {
  trouble_ = std::string(error.message());
  troubled_since_ = std::min(troubled_since_, tier_->Now());
  Rest(std::min<Duration>((tier_->Now() - troubled_since_) / 2, tier_->options.pause_max));
}

void PartitionRestore::Rest(Duration time) {
  EndTurn();
  reader_ = nullptr;
  again_ = tier_->Now() + time;
}

void PartitionRestore::EndTurn() {
  if (std::exchange(has_turn_, false)) turns_->Leave(1);
}

}  // namespace catamaran::broker::mirror
