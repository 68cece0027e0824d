// The reading side of a Consume stream: it fetches the member's partitions, gives their records and
// gaps to the outbox, and tells the member what the client has acknowledged.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/service/consume/consume_fetch.h"
#include "broker/service/consume/consume_member.h"
#include "broker/service/consume/consume_outbox.h"
#include "broker/service/consume/gathered_posts.h"
#include "broker/service/consume/shared_fetches.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// Used only on the stream's executor. All that it points to must outlive it.
class ConsumeReaders {
 public:
  using Name = client::TopicPartition;
  struct Options {
    Caller caller;
    consume::OffsetReset offset_reset = consume::OffsetReset::kLatest;
    bool read_committed = true;
    bool report_gaps = false;
    int64_t buffer_bytes = 0;  // for records that are fetched and not sent yet
    CodecSet batch_codecs;
  };

  ConsumeReaders(const ServiceContext* context, Options options, ConsumeMember* member,
                 ConsumeOutbox* outbox, PostToStream post)
      : context_(context),
        options_(std::move(options)),
        member_(member),
        outbox_(outbox),
        posts_(std::move(post)),
        post_(posts_.poster()),
        shared_(context, {options_.caller, options_.read_committed, options_.buffer_bytes}, post_) {
  }

  void Apply(const ConsumeMember::Changes& changes);
  // Sends what the credits allow, and fetches more. Call it after every event, and at wake_at().
  void Pump();
  MonotonicTime wake_at() const;
  // From now on, revoked partitions are released without waiting for acknowledgments.
  void ExpectNoAcknowledgments();
  // Gives up the fetches that hang, so that they are repeated, and joins those that are quiet.
  // Looks at every partition: call it once a second.
  void TidyFetches();
  void CancelFetches();  // permanently: don't call Pump() afterwards

  // These four methods ignore a partition that the member has just lost, since the client can't
  // know that.
  absl::Status Acknowledge(int64_t message_id);
  void Seek(const consume::Positions& offsets, int64_t generation);
  void Pause(const consume::Pause& pause);
  // The client has processed the records below this position, whatever it acknowledges later.
  // Adds what the client can't know to the position.
  void NoteProgress(client::core::PositionOfPartition* progress);

  // Why the stream must end. OK: it can continue.
  const absl::Status& failure() const { return failure_; }
  // Since when all partitions have lacked an answer of their leaders. kNever: not all do.
  MonotonicTime unanswered_since() const;
  std::vector<std::string> Topics() const;

 private:
  using Claim = client::core::Claim;
  using FetchKind = SharedFetches::Kind;
  // A partition that is assigned to the member.
  struct Reader {
    TopicId topic_id;
    Claim claim;
    int64_t next = 0;
    bool needs_start = false;                    // no committed offset: the reset policy decides
    LeaderEpoch epoch = kNoLeaderEpoch;          // of the data just before `next`, if it's known
    std::optional<Offset> tombstones_from;       // of a compacted topic, as last reported
    LeaderEpoch asked_epoch = kNoLeaderEpoch;    // the newest known at the last fetch
    std::optional<MonotonicTime> doubted_since;  // since when the leader has lacked that record
    int64_t generation = 0;                      // of the last Seek
    int64_t turn = 0;    // rises with each restart of reading, which invalidates earlier reads
    Offset progress{0};  // acknowledgments below it don't move the committed offset back
    bool paused = false;
    bool stopped = false;    // the next record is unreadable: stopped until a Seek
    bool finishing = false;  // revoked: released once all sent records are acknowledged
    int32_t unacknowledged = 0;
    std::shared_ptr<CallCancellation> fetch;  // under way; else null
    MonotonicTime fetch_until;                // when it's given up
    std::weak_ptr<CallCancellation> hanging;  // a fetch that was given up, until it ends
    MonotonicTime answer_due = kNever;        // of the first fetch since the last answer
    std::optional<ConsumeFetched> fetched;    // not sent yet: waits for credits
    int64_t expected_bytes = 0;  // the next fetch has this room reserved, since records are there
    bool was_dropped = false;    // the last fetch found no room
    MonotonicTime again_at;      // after a failure
    FetchKind kind = FetchKind::kWaiting;  // of the next fetch, by the last answer
    bool is_idle = false;                  // the last answer had nothing, so no follower is asked

    bool IsRead() const { return !finishing && !paused && !stopped; }
    // Whether the reader has no records and no reserved room, and needs nothing until an answer or
    // a command.
    bool IsAtRest() const {
      if (fetched.has_value() || was_dropped) return false;
      return fetch != nullptr ? expected_bytes == 0 : !IsRead();
    }
    void DropFetch();
  };

  // ---- partitions, and the client's commands (consume_readers.cc) ----
  Reader* FindReader(const client::core::GroupPartition& partition);
  void Begin(const client::core::MemberCore::Taken& taken);
  void End(const Name& name);
  void MaybeRelease(const Name& name);

  // ---- records and gaps (consume_records.cc) ----
  std::vector<Name> InTurn() const;
  void SendFetched(const std::vector<Name>& order);
  void FetchMore(std::vector<Name> order);
  int64_t HeldBytes() const;
  int64_t FetchedBytesMax() const;
  void Fetch(const Name& name, Reader& reader);
  void OnFetched(const Name& name, Reader& reader, absl::StatusOr<ConsumeFetched> fetched);
  void OnBounds(const Name& name, Reader& reader, const FetchedBatches& bounds);
  void Hold(const Name& name, Reader& reader, ConsumeFetched fetched, bool had_room);
  LeaderEpoch KnownEpoch(const Name& name) const;
  void OnOutOfRange(const Name& name, Reader& reader, const absl::Status& status);
  bool MayBeDeposed(Reader& reader) const;
  void Restart(const Name& name, Reader& reader, int64_t log_start, int64_t log_end);
  // Resumes at `position`, and reports the skipped records to the client.
  void Skip(const Name& name, Reader& reader, consume::Gap::Cause cause,
            client::GroupPosition position, int64_t records);
  // Commits `position` as soon as all that was sent of the partition is acknowledged.
  void CommitAfterSent(const Name& name, const Reader& reader, client::GroupPosition position);
  void ReportRemovedTombstones(const Name& name, Reader& reader, std::optional<Offset> reported);
  void SendRecords(const Name& name, Reader& reader);
  void Stop(const Name& name, Reader& reader, const absl::Status& status);

  const ServiceContext* const context_;
  const Options options_;
  ConsumeMember* const member_;
  ConsumeOutbox* const outbox_;
  const GatheredPosts posts_;
  const PostToStream post_;
  SharedFetches shared_;

  std::map<Name, Reader> readers_;
  // An event looks only at these readers. Invariant: until CancelFetches(), the set has all readers
  // that aren't at rest.
  std::set<Name> active_;
  Name last_served_;
  int64_t last_fetched_bytes_ = 0;  // of any partition
  MonotonicTime gather_until_;      // while the credit is low, no records are sent before it
  bool expects_acknowledgments_ = true;
  absl::Status failure_;
};

}  // namespace catamaran::broker
