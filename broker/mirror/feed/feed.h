// The copy of one partition, during one leader epoch of this broker. An attempt has these steps:
//
//   loading our end --> finding the source's leader --> agreeing with it --> fetching
//          `--> resting after a stop, or sealing after a promotion
//
// Any failure ends the attempt, and the next one begins at the log again.
#pragma once

#include "broker/mirror/rules/copy.h"
#include "broker/mirror/service/calls.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

class Feeds;

class Feed {
 public:
  Feed(Feeds* all, CatalogTopicRef topic, PartitionIndex index);
  ~Feed();

  const metadata::TopicState& topic() const { return *topic_->topic; }
  const FeedReport& report() const { return report_; }  // without our offsets
  std::weak_ptr<char> attempt() const { return attempt_.token(); }
  const Bounds& source() const { return source_; }
  const metadata::FeedState& stored() const;
  int64_t LagOffsets() const;
  int64_t LagMs() const;  // since it was complete, or else since it began
  // The time that an earlier leader has stored can be minutes old.
  bool has_just_begun() const { return WallNow() - led_since_ < 10'000; }

  void SetTopic(CatalogTopicRef topic);
  void Tick();
  void Retry(const absl::Status& why);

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

  // Of the attempt.
  Lifeline attempt_;
  Step step_ = Step::kLoading;
  metadata::FeedState state_;
  Tail tail_;  // with the pending appends
  Offset start_{0};
  Offset committed_{0};
  bool was_compacted_ = false;
  Bounds source_;
  std::optional<std::pair<Offset, TimestampMs>> goal_;  // the source's end at that time
  int bad_answers_ = 0;                                 // in a row
};

}  // namespace catamaran::broker::mirror
