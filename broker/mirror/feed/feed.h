// The copy of one partition, on its leader.
#pragma once

#include "broker/mirror/feed/key_check.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/service/calls.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

class Feeds;

// Copies one partition from the source, and seals it after a promotion. rules/copy.h decides what
// to append and what to store; this class asks, waits and repeats. Feeds owns it during one leader
// epoch of this broker, and uses it only on the mirror's executor. What must outlast it is in the
// metadata: FeedState has the table of those states.
//
// It works in *attempts*. Any failure, a promotion, and a person's change of the stored state end
// the attempt, in any step. The next one begins with kLoading.
//
// clang-format off
//   step        | event                                          | next
//   ------------+------------------------------------------------+--------------------------------
//   kLoading    | our log's end and last batch are known         | kFinding
//               | the partition has stopped                      | it rests until a person acts
//               | the topic is promoted, adopted or rewound      | kCommitting, or an append
//   kFinding    | the source's listing names a leader            | kAgreeing
//   kAgreeing   | that leader's bounds and epochs are known      | kFetching, or kCommitting
//   kFetching   | an answer has batches that continue our log    | kFetching, with an append
//               | a new epoch, a doubt, its verdict, or a stop   | kCommitting
//   kCommitting | the metadata has the new state                 | kFetching, or a new attempt
// clang-format on
class Feed {
 public:
  Feed(Feeds* all, CatalogTopicRef topic, PartitionIndex index);
  ~Feed();

  const metadata::TopicState& topic() const { return *topic_->topic; }
  const FeedReport& report() const { return report_; }  // without our offsets
  std::weak_ptr<char> attempt() const { return attempt_.token(); }
  const Bounds& source() const { return source_; }
  const metadata::FeedState& stored() const;
  size_t pending_bytes() const { return pending_bytes_; }
  int64_t LagOffsets() const;
  int64_t LagMs() const;  // since it was complete, or else since it began
  // The time that an earlier leader has stored can be minutes old.
  bool has_just_begun() const { return WallNow() - led_since_ < 10'000; }

  void SetTopic(CatalogTopicRef topic);
  void Tick();
  void Retry(const absl::Status& why);
  void CheckInvariants() const;

  bool seeks_leader() const { return step_ == Step::kFinding; }
  // True: read the bounds of source(), for OnBounds.
  bool OnLeader(const absl::StatusOr<kafka::MetadataResponse::Partition>& found);
  // True: it fetches now.
  bool OnBounds(const Bounds& bounds);

  // Where to fetch. nullopt: not at the moment.
  std::optional<Offset> position() const;
  // `is_crowded`: other partitions might have taken the room for this one's batches.
  void OnFetched(std::string_view batches, Offset start, Offset end, TimestampMs asked_at,
                 bool is_crowded);

 private:
  enum class Step : uint8_t { kLoading, kFinding, kAgreeing, kFetching, kCommitting };

  TimestampMs WallNow() const { return context_.clock->WallNow(); }
  void Restart(Duration pause = Duration(0));
  void Load();
  void OnLoaded(const absl::StatusOr<OffsetAnswer>& answer);
  bool HasJoined(const OffsetAnswer& log);
  void LoadLast();
  void Seal(Offset stable, Offset unread);
  void ReadAt(Offset offset, std::function<void(const BatchHeader&, std::string_view)> then);
  void Seek();
  bool TrustsHoles() const;
  bool Compacts() const;
  metadata::FeedState ReviewDoubt();
  void Commit(metadata::FeedState next, std::function<void()> then);
  void StoreWithCut(metadata::FeedState next);
  void Store(const metadata::FeedState& next, std::function<void()> then);
  void Append(Copy copy);
  void NoteProgress();
  void MoveStart();

  Feeds& all_;
  const ServiceContext& context_;
  const PartitionIndex index_;
  const TimestampMs led_since_ = WallNow();
  CatalogTopicRef topic_;
  Lifeline life_;
  FeedReport report_;
  int failures_ = 0;          // in a row
  size_t pending_bytes_ = 0;  // of appends without an answer
  bool is_deleting_ = false;
  // Invariant: only while a following partition has an open doubt. It outlasts attempts.
  std::optional<KeyCheck> key_check_;

  // Of the attempt.
  Lifeline attempt_;
  Step step_ = Step::kLoading;
  metadata::FeedState state_;   // as it's stored, but for later notes
  Tail tail_;                   // with the pending appends
  Offset start_{0};             // of our log
  Offset committed_{0};         // our high watermark. Invariant: at most tail_.end
  bool was_compacted_ = false;  // our log
  Bounds source_;
  // The source's end at that time. When `committed_` reaches it, the copy was complete then.
  std::optional<std::pair<Offset, TimestampMs>> goal_;
  int bad_answers_ = 0;  // in a row
};

}  // namespace catamaran::broker::mirror
