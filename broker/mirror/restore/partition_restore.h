// The restore of one partition from the bucket.
#pragma once

#include "base/semaphore.h"
#include "broker/mirror/restore/batches.h"
#include "broker/mirror/service/mirror_health.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

// Of a partition that has stopped: what has happened, and what a person can do.
std::string ExplainLoss(const metadata::TopicState& topic, PartitionIndex index);

// Appends a stored partition's records to the new topic, and seals it. Restores keeps one for each
// leader epoch of this broker, on the tier's executor. Each step begins with a look at the log and
// the metadata, so another leader can continue at any time:
//
//   the look finds                          the step
//   records that wait for replicas          rests
//   a log that begins before the origin     moves its start
//   a log that lacks records                downloads up to 4 MiB, and appends them
//   the same, and the bucket has lost them  stores the stop. Skips them if a person has accepted it
//   all records                             stores that, and seals after the promotion
class PartitionRestore : public tier::Steps<PartitionRestore> {
 public:
  // Each download and its append pass `turns` together.
  PartitionRestore(const ServiceContext* context, tier::TierContext* tier_context, Semaphore* turns,
                   TopicPartitionId id, LeaderEpoch epoch)
      : context_(*context), tier_(tier_context), turns_(turns), id_(id), epoch_(epoch) {}

  void OnTick(const metadata::TopicState& topic);
  // What the metadata should store. It's proposed again until it does.
  std::optional<metadata::FeedState> TakeChange() { return std::exchange(change_, std::nullopt); }
  RestoreStatus status(const metadata::TopicState& topic) const;
  void Fail(const absl::Status& error);

 private:
  const metadata::PartitionState& In(const metadata::TopicState& topic) const {
    return topic.partitions[static_cast<size_t>(id_.partition.value())];
  }
  const metadata::FeedState& state() const { return *In(*topic_->topic).feed; }
  void Look();
  void OnLooked(OffsetAnswer answer);
  void OnStartMoved(Offset start);
  absl::Status CheckUploads();
  void Download();
  void OnDownloaded(tier::Stretch stretch);
  void OnConverted(PlainBatches batches);
  void Finish(const PartitionView& view);
  void Append(std::string batches, Offset end);
  void OnAppended(ProduceOutcome outcome);
  void Propose(const metadata::FeedState& next);
  void Rest(Duration time);
  void EndTurn();

  const ServiceContext& context_;
  tier::TierContext* const tier_;
  Semaphore* const turns_;
  const TopicPartitionId id_;
  const LeaderEpoch epoch_;
  CatalogTopicRef topic_;  // at the last look
  Offset end_{-1};         // of the log, likewise
  std::shared_ptr<tier::StoredReader> reader_;
  bool has_turn_ = false;
  // The log's ends at intervals of some objects. The copy waits until the earlier one is uploaded.
  Offset marks_[2] = {Offset(0), Offset(0)};
  int64_t bytes_since_mark_ = 0;
  MonotonicTime again_ = tier_->Now();  // kNever during a step
  std::optional<metadata::FeedState> change_;
  std::string trouble_;
  MonotonicTime troubled_since_ = kNever;
};

}  // namespace catamaran::broker::mirror
